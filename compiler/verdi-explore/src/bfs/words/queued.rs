//! Plain steps, which are listed for many worlds and then taken in one loop.
//!
//! How many steps a row has in a world cannot be predicted, and a wrong prediction costs a processor more than several steps. So neither
//! listing them nor going through them has a branch that depends on it.

use super::rows::rank_of_lowest;
use crate::bfs::visited::LOOKUP_BATCH;
use std::hint::select_unpredictable;

/// The steps of a row that are enabled in a world.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct EnabledSteps {
    pub(super) world: u64,
    /// Some of the bits of `all`.
    pub(super) enabled: u64,
    /// See [`Outline::steps`](super::rows::Outline::steps).
    pub(super) all: u64,
    /// The position of the row's first step.
    pub(super) first: u32,
    /// The number of the world.
    pub(super) number: u32,
}

/// Steps that are still to be taken.
#[derive(Debug)]
pub(super) struct QueuedSteps {
    /// There is room for the rows of one more world as long as there are fewer steps than a batch has.
    rows: Box<[EnabledSteps]>,
    end: QueueEnd,
}

/// How many rows are queued, each with at least one step, and how many steps they have.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct QueueEnd {
    rows: usize,
    pub(super) steps: usize,
}

impl QueueEnd {
    /// Writes the steps of a row, and returns their number.
    #[inline(always)]
    pub(super) fn push(&mut self, rows: &mut [EnabledSteps], steps: EnabledSteps) -> u32 {
        rows[self.rows] = steps;
        self.rows += usize::from(steps.enabled != 0);
        self.steps += steps.enabled.count_ones() as usize;
        steps.enabled.count_ones()
    }
}

impl QueuedSteps {
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            rows: vec![EnabledSteps::default(); LOOKUP_BATCH + nodes + 2].into(),
            end: QueueEnd::default(),
        }
    }

    /// The number of steps.
    pub(super) fn len(&self) -> usize {
        self.end.steps
    }

    /// Adds the steps of a row, and returns their number.
    #[inline(always)]
    pub(super) fn push(&mut self, steps: EnabledSteps) -> u32 {
        self.end.push(&mut self.rows, steps)
    }

    /// The parts, for a loop that adds many rows and keeps the end in registers.
    #[inline(always)]
    pub(super) fn parts(&mut self) -> (&mut [EnabledSteps], &mut QueueEnd) {
        (&mut self.rows, &mut self.end)
    }

    /// Removes all steps, in order: the row of each, and its position.
    #[inline(always)]
    pub(super) fn drain(&mut self) -> impl Iterator<Item = (&EnabledSteps, usize)> {
        let (rows, mut at) = (&*self.rows, 0);
        let mut enabled = rows[0].enabled;
        (0..std::mem::take(&mut self.end).steps).map(move |_| {
            let (next, row) = (rows[at + 1].enabled, &rows[at]);
            let (rank, rest) = rank_of_lowest(enabled, row.all);
            at += usize::from(rest == 0);
            enabled = select_unpredictable(rest == 0, next, rest);
            (row, row.first as usize + rank)
        })
    }
}
