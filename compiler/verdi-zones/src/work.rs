//! Counts the work of a search, and lets the caller pause or stop it.

use crate::Obstacle;
use std::cell::{Cell, RefCell};
use verdi_explore::{Coverage, Headway, StopReason, Turn};

/// The work between two polls.
const POLL_INTERVAL: u64 = 1_000_000;

/// How far a search has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The counted work. A unit takes about a nanosecond.
    pub work: u64,
    /// The zones that the current round has stored.
    pub zones: u64,
    /// The edges that all rounds have taken.
    pub steps: u64,
    /// An estimate of the memory in use.
    pub bytes: u64,
}

/// Receives the progress about once a millisecond, and may stop the search.
pub type Poll<'a> = &'a mut dyn FnMut(Progress) -> Result<(), StopReason>;

/// Why a search ends early.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Halt {
    Stopped(StopReason),
    Obstacle(Obstacle),
}

impl From<Obstacle> for Halt {
    fn from(obstacle: Obstacle) -> Self {
        Self::Obstacle(obstacle)
    }
}

pub(crate) struct Work<'a> {
    poll: RefCell<Poll<'a>>,
    turn: &'a Turn,
    progress: Cell<Progress>,
}

impl<'a> Work<'a> {
    pub(crate) fn new(poll: Poll<'a>, turn: &'a Turn) -> Self {
        Self { poll: RefCell::new(poll), turn, progress: Cell::default() }
    }

    pub(crate) fn progress(&self) -> Progress {
        self.progress.get()
    }

    pub(crate) fn done(&self) -> u64 {
        self.progress.get().work
    }

    pub(crate) fn spend(&self, units: usize) -> Result<(), Halt> {
        let before = self.progress.get();
        let after = Progress { work: before.work + units as u64, ..before };
        self.progress.set(after);
        if before.work / POLL_INTERVAL == after.work / POLL_INTERVAL {
            return Ok(());
        }
        (self.poll.borrow_mut())(after).map_err(Halt::Stopped)
    }

    /// Waits for the next turn if this one is used up.
    pub(crate) async fn pause_if_due(&self) -> Result<(), Halt> {
        let Progress { work, bytes, .. } = self.progress.get();
        if work < self.turn.grant().until {
            return Ok(());
        }
        match self.turn.pause(Headway { work, bytes, ..Headway::default() }).await {
            Some(Coverage::Stopped(reason)) => Err(Halt::Stopped(reason)),
            _ => Ok(()),
        }
    }

    /// Counts an edge, after which the search has so many zones and bytes.
    pub(crate) fn count_step(&self, zones: usize, bytes: usize) {
        let before = self.progress.get();
        self.progress.set(Progress {
            zones: zones as u64,
            steps: before.steps + 1,
            bytes: bytes as u64,
            ..before
        });
    }
}
