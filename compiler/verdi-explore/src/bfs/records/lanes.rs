//! Divides the worlds of a system with calls among the workers, by the state of its busiest service.
//!
//! Each worker runs the handlers of a state for its own table of steps. A database has about as many states
//! as there are worlds, so without lanes all workers would repeat most of that work. A lane only says who is
//! asked first, and changes no result.

use super::record::RecordLayout;
use crate::bfs::worker::SharedState;
use crate::hash::splitmix64;
use verdi_machine::IndexedModel;

/// Each worker fills a chunk for each lane, so their number is limited.
const LANES_MAX: usize = 8;

#[derive(Clone, Copy, Debug)]
pub(super) struct Lanes {
    /// The position in a record of the state that decides.
    word: usize,
    count: u64,
}

impl Lanes {
    /// `None` if one worker expands the level, or if the kind with the most states has several nodes.
    pub(super) fn new(model: &dyn IndexedModel, shared: &SharedState) -> Option<Self> {
        let shape = model.shape();
        if !shape.has_tickets || shared.worlds_per_worker == u64::MAX {
            return None;
        }

        let (node, kind) =
            shape.kinds.iter().enumerate().max_by_key(|it| model.storage().state_count(*it.1))?;
        let is_single = shape.kinds.iter().filter(|other| *other == kind).count() == 1;
        let count = shared.workers.min(LANES_MAX) as u64;
        is_single.then_some(Self { word: RecordLayout::new(shape).node(node), count })
    }

    /// The lane of a world.
    #[inline]
    pub(super) fn of(self, record: &[u32]) -> usize {
        (splitmix64(record[self.word].into()) % self.count) as usize
    }
}
