//! Sleep sets: steps that are counted but not taken, because another order of the same steps leads to their world.
//!
//! Let a step `a` lead from `p` to the new world `s`, and let `b` be a step of an earlier node that is enabled in both. If `a` and `b` commute,
//! then `b` leads from `s` to where `a` leads from `b(p)`, which is no further from the initial world than `s`. There, `a` may sleep in turn,
//! but only because of a step of a still later node. So of all steps into a new world, one of the last node is taken, in whatever order
//! worlds are expanded: every world is visited, in the same level. (Bošnački, Elkind, Genest and Peled, "On Commutativity Based Edge Lean
//! Search", 2007.)
//!
//! Steps at no node count as those of a last node, or of one for each packet.
//!
//! A step sleeps only if it is taken before `a` in `p`. A sequential search has then met its world already, so the parents of worlds
//! are the same as without sleep sets.
//!
//! Two plain steps of different nodes commute if neither changes the variables or takes packets out of a set, and `a` neither sends nor
//! needs the packet that drives `b`. All of this assumes that `b(p)` is expanded, so nothing sleeps if there is a constraint.

use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use std::sync::{Mutex, PoisonError};

/// The steps that sleep after a step, as bits of [`Outline::steps`](super::rows::Outline::steps).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct SleepSet {
    /// The group of the step. Nothing sleeps in later ones.
    pub(super) group: u32,
    pub(super) in_earlier_groups: u64,
    pub(super) in_group: u64,
}

/// The id of a [`SleepSet`], which is the same for all workers. The default is that of the empty one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct SleepId(u32);

/// The sleep sets of a layout.
#[derive(Debug, Default)]
pub(super) struct SleepSets {
    /// The ids up to this one belong to earlier layouts, and stand for the empty set.
    outdated: u32,
    sets: Mutex<IndexSet<SleepSet, FxBuildHasher>>,
}

impl SleepSets {
    pub(super) fn id(&self, set: SleepSet) -> SleepId {
        let mut sets = self.sets.lock().unwrap_or_else(PoisonError::into_inner);
        SleepId(self.outdated + 1 + sets.insert_full(set).0 as u32)
    }

    /// Makes all ids stand for the empty set, because the bits or the groups have changed.
    pub(super) fn clear(&mut self) {
        self.outdated +=
            std::mem::take(self.sets.get_mut().unwrap_or_else(PoisonError::into_inner)).len() as u32;
    }
}

/// A worker's copy of the sleep sets: for the empty one and for each other, the steps that sleep in each group.
#[derive(Debug, Default)]
pub(super) struct SleepMasks {
    outdated: u32,
    masks: Vec<u64>,
}

impl SleepMasks {
    /// Copies the sets that were added since the last call.
    pub(super) fn update(&mut self, from: &SleepSets, groups: usize) {
        self.outdated = from.outdated;
        self.masks.resize(self.masks.len().max(groups), 0);
        let sets = from.sets.lock().unwrap_or_else(PoisonError::into_inner);
        for set in &sets[self.masks.len() / groups - 1..] {
            let end = self.masks.len() + groups;
            self.masks.extend(std::iter::repeat_n(set.in_earlier_groups, set.group as usize));
            self.masks.push(set.in_group);
            self.masks.resize(end, 0);
        }
    }

    /// For an id, the steps that sleep in each group. Those of other ids follow.
    #[inline(always)]
    pub(super) fn view<'m>(&'m self, groups: usize) -> impl Fn(SleepId) -> &'m [u64] {
        let (masks, outdated) = (self.masks.as_slice(), self.outdated);
        move |id| &masks[id.0.saturating_sub(outdated) as usize * groups..]
    }

    pub(super) fn bytes(&self) -> usize {
        self.masks.capacity() * size_of::<u64>()
    }
}
