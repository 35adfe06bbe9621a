//! Narrows down where obligations may never be met, for several of them at once.
//!
//! Most steps lead to a world with a higher number. So a pass from the first world to the last finds nearly all worlds in which an obligation
//! is pending, and a pass backwards rules out most of those that a fair run cannot stay among. If an obligation is met, usually none are left.

use super::graph::Graph;
use super::pending::Obligation;
use crate::StopReason;
use crate::progress::Progress;
use std::collections::VecDeque;
use std::ops::ControlFlow;

/// A bit for each obligation.
type Obligations = u16;

/// The most obligations that are looked at together.
pub(super) const OBLIGATIONS_MAX: usize = Obligations::BITS as usize;

/// Another pass follows if the last one ruled out more than one in so many suspects.
const WORTH_A_PASS: u64 = 16;

/// The worlds in which a fair run may stay forever while an obligation is pending, and possibly other ones in which it is pending.
pub(super) struct Suspects {
    /// The suspects for any obligation, in descending order.
    worlds: Vec<u32>,
    /// By world: the obligations for which it is one.
    obligations: Vec<Obligations>,
    /// The obligations that are pending in a world with a step that is not explored.
    leaves: Obligations,
}

impl Suspects {
    /// The suspects for at most [`OBLIGATIONS_MAX`] obligations.
    pub(super) fn of(
        graph: &Graph,
        obligations: &[Obligation<'_>],
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Self> {
        let (obligations, leaves) = pending(graph, obligations, progress)?;
        let worlds =
            (0..graph.len() as u32).rev().filter(|world| obligations[*world as usize] != 0).collect();
        let mut suspects = Self { worlds, obligations, leaves };
        while suspects.rule_out(graph, progress)? {}
        ControlFlow::Continue(suspects)
    }

    /// The suspects for the obligation at a position, in ascending order.
    pub(super) fn worlds(&self, obligation: usize) -> Vec<u32> {
        let worlds = self.worlds.iter().rev().copied();
        worlds.filter(|world| self.obligations[*world as usize] >> obligation & 1 == 1).collect()
    }

    /// Whether a run may take a step that is not explored while the obligation at a position is pending.
    pub(super) fn leaves(&self, obligation: usize) -> bool {
        self.leaves >> obligation & 1 == 1
    }

    /// Rules out worlds that a fair run has to leave, and that lead to no other suspect. Returns whether it is worth another pass.
    fn rule_out(&mut self, graph: &Graph, progress: &mut Progress<'_>) -> ControlFlow<StopReason, bool> {
        let (mut ruled_out, mut left) = (0, 0);
        for &world in &self.worlds {
            progress.poll()?;
            // A self-loop does not count.
            let before = std::mem::take(&mut self.obligations[world as usize]);
            let successors =
                graph.edges(world).iter().filter_map(|edge| self.obligations.get(edge.to as usize));
            let further = before & successors.fold(0, |all, obligations| all | obligations);
            let after = if further == before || graph.has_to_leave(world) { further } else { before };
            self.obligations[world as usize] = after;
            ruled_out += u64::from((before ^ after).count_ones());
            left += u64::from(after.count_ones());
        }
        self.worlds.retain(|world| self.obligations[*world as usize] != 0);
        ControlFlow::Continue(ruled_out * WORTH_A_PASS > left)
    }
}

/// By world, the obligations that are pending in it. Also those that are pending in a world with a step that is not explored.
fn pending(
    graph: &Graph,
    obligations: &[Obligation<'_>],
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, (Vec<Obligations>, Obligations)> {
    // By world: the obligations whose goal is false, and those that are known to be pending.
    let mut worlds: Vec<(Obligations, Obligations)> = vec![(0, 0); graph.len()];
    for (at, obligation) in obligations.iter().enumerate() {
        progress.check_time().map_or(ControlFlow::Continue(()), ControlFlow::Break)?;
        for (world, (waiting, pending)) in (0..).zip(&mut worlds) {
            *waiting |= Obligations::from(obligation.is_pending(world)) << at;
            *pending |= Obligations::from(obligation.is_triggered(world)) << at;
        }
    }
    let (mut next, mut again, mut leaves) = (0..graph.len() as u32, VecDeque::new(), 0);
    while let Some(world) = next.next().or_else(|| again.pop_front()) {
        let (_, here) = worlds[world as usize];
        if here == 0 {
            continue;
        }
        progress.poll()?;
        for edge in graph.edges(world) {
            leaves |= if graph.is_outside(edge.to) { here } else { 0 };
            let Some((waiting, pending)) = worlds.get_mut(edge.to as usize) else { continue };
            let new = here & *waiting & !*pending;
            *pending |= new;
            if (new != 0) & (edge.to < next.start) {
                again.push_back(edge.to);
            }
        }
    }
    ControlFlow::Continue((worlds.into_iter().map(|(_, pending)| pending).collect(), leaves))
}
