//! The steps that a worker has taken before. Most of them make no packet dead, and a few operations on bits show it.
//!
//! Each packet has a bit among those to its destination. A packet that is known to be live in a state stays so.

use crate::bfs::prefetch::prefetch;
use crate::vec_map::entry;

/// The packets to a node in the current world.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct InFlight {
    pub(super) any: u64,
    /// Those of which there are several copies.
    pub(super) several: u64,
    /// Those that are known to be live in the state of the node, whether they are in flight or not.
    pub(super) live: u64,
}

/// What a step does to the packets.
#[derive(Clone, Copy, Debug)]
pub(super) struct TakenStep {
    /// The node whose state changes; one past the last if there is none.
    pub(super) node: u32,
    /// The packets to this node that the step removes and adds, and those that are known to be live afterwards.
    pub(super) removed: u64,
    added: u64,
    pub(super) live: u64,
    /// Where the packets to other nodes that it adds are in [`TakenSteps::sent`].
    sent: (u32, u32),
}

#[derive(Debug, Default)]
pub(super) struct TakenSteps {
    /// By the position of a delta. Other steps have [`TakenSteps::UNKNOWN`].
    steps: Vec<TakenStep>,
    /// Each with its destination.
    sent: Vec<(u32, u64)>,
}

impl Default for TakenStep {
    fn default() -> Self {
        Self { node: TakenSteps::UNKNOWN, removed: 0, added: 0, live: 0, sent: (0, 0) }
    }
}

impl TakenSteps {
    /// The node of a step that was not taken.
    const UNKNOWN: u32 = u32::MAX;

    #[inline(always)]
    pub(super) fn get_mut(&mut self, at: u32) -> Option<&mut TakenStep> {
        self.steps.get_mut(at as usize).filter(|step| step.node != Self::UNKNOWN)
    }

    /// Adds a step at a node, given the destinations and bits of its packets.
    pub(super) fn add(
        &mut self,
        (at, node): (u32, u32),
        removed: Option<(u32, u64)>,
        added: &[(u32, u64)],
    ) -> &mut TakenStep {
        let to_node = |packets: &[(u32, u64)]| {
            packets.iter().filter(|(to, _)| *to == node).fold(0, |all, (_, bit)| all | bit)
        };
        let first = self.sent.len() as u32;
        self.sent.extend(added.iter().filter(|(to, _)| *to != node));
        let step = entry(&mut self.steps, at as usize);
        let sent = (first, self.sent.len() as u32);
        *step =
            TakenStep { node, removed: to_node(removed.as_slice()), added: to_node(added), live: 0, sent };
        step
    }

    /// Whether all packets are known to be live after a step from the current world.
    #[inline(always)]
    pub(super) fn leaves_all_live(&self, at: u32, current: &[InFlight]) -> bool {
        let Some(step) = self.steps.get(at as usize) else { return false };
        let Some(before) = current.get(step.node as usize) else { return false };
        let sent = self.sent.get(step.sent.0 as usize..step.sent.1 as usize).unwrap_or_default();
        let at_node = (before.any & !step.removed | before.several | step.added) & !step.live;
        sent.iter().fold(at_node, |unknown, (to, bit)| unknown | bit & !current[*to as usize].live) == 0
    }

    #[inline(always)]
    pub(super) fn prefetch(&self, at: u32) {
        prefetch(self.steps.as_ptr().wrapping_add(at as usize));
    }

    /// The size in bytes.
    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.steps.as_slice()) + size_of_val(self.sent.as_slice())
    }
}
