use crate::vec_map::entry;
use rustc_hash::FxHashSet;

/// The worlds that answer a property first: all have the same distance from the initial world.
#[derive(Clone, Debug, Default)]
pub(crate) struct Goal {
    /// The number of steps that lead there, once their level has ended.
    pub(crate) distance: Option<u64>,
    /// By kind: how many of the steps of single nodes were known then. So it makes no difference how far the search went on.
    pub(crate) known: Vec<usize>,
    /// By node: its states in these worlds.
    pub(crate) states: Vec<FxHashSet<u32>>,
}

impl Goal {
    /// Adds a world with these states.
    pub(crate) fn add(&mut self, nodes: impl Iterator<Item = u32>) {
        for (node, state) in nodes.enumerate() {
            entry(&mut self.states, node).insert(state);
        }
    }

    /// Adds the worlds that another worker found, unless they are further away.
    pub(crate) fn absorb(&mut self, other: Self) {
        if self.distance.is_some() {
            return;
        }
        self.states.resize_with(other.states.len(), FxHashSet::default);
        for (mine, theirs) in self.states.iter_mut().zip(other.states) {
            mine.extend(theirs);
        }
    }

    /// Sets the distance, when the level with these worlds has ended.
    pub(crate) fn end(&mut self, distance: u64, known: Vec<usize>) {
        self.distance = Some(distance);
        self.known = known;
    }
}
