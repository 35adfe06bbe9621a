//! Counts the work of the fast search, and pauses it between two levels.

use super::setups::renaming_count;
use crate::cache::Tally;
use crate::tuning::SYMMETRIC_STEP;
use crate::turn::{Headway, Level, Stride, Turn};
use crate::{Coverage, Options};
use std::cell::Cell;

/// The cost in steps of a level besides its worlds, and of beginning a search.
const STEPS_PER_LEVEL: u64 = 64;
const STEPS_PER_BEGINNING: u64 = 2_000;

/// The [work](Headway::work) of the fast search is the sum of what it has [foreseen](Stride::foreseen).
pub(crate) struct Pacer<'a> {
    turn: &'a Turn,
    gain: u64,
    /// The steps of the current setup that are counted.
    counted: Cell<u128>,
    work: Cell<u64>,
    stride: Cell<Stride>,
    /// Whether the search only looks for the runs to what it has found. It then takes no new steps, and is
    /// not ended early.
    pub(super) is_retracing: Cell<bool>,
}

impl<'a> Pacer<'a> {
    pub(super) fn new(turn: &'a Turn, options: &Options) -> Self {
        Self {
            turn,
            gain: symmetry_gain(options),
            counted: Cell::new(0),
            work: Cell::new(0),
            stride: Cell::default(),
            is_retracing: Cell::new(false),
        }
    }

    /// Counts a level that has led to the next one, or to the end. Returns whether the search has to pause.
    pub(super) fn count(&self, found: &Tally, next_level: Option<Level>) -> bool {
        let mut stride = self.stride.get();
        let gain = if found.omitted > 0 { self.gain } else { 1 };
        let steps = found.transitions.saturating_sub(self.counted.replace(found.transitions));
        if steps > 0 && !self.is_retracing.get() {
            let steps = u64::try_from(steps.div_ceil(gain.into())).unwrap_or(u64::MAX);
            let worlds = next_level.map_or(0, |level| level.worlds);
            stride += Stride { steps, foreseen: 0, levels: 1, worlds };
        }

        if let Some(level) = next_level {
            let overhead = if level.depth == 0 { STEPS_PER_BEGINNING } else { STEPS_PER_LEVEL };
            let foreseen = level.steps.saturating_add(overhead);
            stride += Stride { foreseen, ..Stride::default() };
            self.work.set(self.work.get().saturating_add(foreseen));
        }
        self.stride.set(stride);
        next_level.is_none() || self.work.get() >= self.turn.grant().until
    }

    /// Waits for the next turn. Returns what the search has covered if it has to end early.
    pub(super) async fn pause(
        &self,
        found: &Tally,
        next_level: Option<Level>,
        bytes: u64,
    ) -> Option<Coverage> {
        let headway = Headway {
            work: self.work.get(),
            bytes,
            found: found.answers.iter().map(Option::is_some).collect(),
            transitions: u64::try_from(found.transitions).unwrap_or(u64::MAX),
            stride: self.stride.take(),
            next_level,
            prospects: None,
        };
        let end = self.turn.pause(headway).await;
        end.filter(|_| next_level.is_some() && !self.is_retracing.get())
    }
}

/// How many times faster automatic symmetry makes a search, at best.
pub(crate) fn symmetry_gain(options: &Options) -> u64 {
    (renaming_count(options.interchangeable.iter().map(Vec::len)) / SYMMETRIC_STEP).max(1)
}
