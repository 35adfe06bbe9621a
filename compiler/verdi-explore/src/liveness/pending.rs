//! Obligations, and the paths on which they are pending.

use super::graph::{Edge, Graph};
use crate::StopReason;
use crate::progress::Progress;
use std::collections::VecDeque;
use std::ops::ControlFlow;

/// `trigger ~> goal`. Without a trigger, the obligation arises in the initial world only.
#[derive(Clone, Copy)]
pub(super) struct Obligation<'a> {
    pub(super) trigger: Option<&'a [Option<bool>]>,
    pub(super) goal: &'a [Option<bool>],
}

impl Obligation<'_> {
    /// Whether the obligation arises in a world and not met at once. A trigger that faults counts as false, a
    /// goal that faults as true.
    #[inline]
    pub(super) fn is_triggered(&self, world: u32) -> bool {
        let triggered = match self.trigger {
            None => world == 0,
            Some(trigger) => trigger.get(world as usize) == Some(&Some(true)),
        };
        triggered & self.is_pending(world)
    }

    #[inline]
    pub(super) fn is_pending(&self, world: u32) -> bool {
        self.goal.get(world as usize) == Some(&Some(false))
    }
}

/// Whether a property has some cases, and the trigger of none is true in any world.
pub(super) fn is_vacuous(obligations: &[Obligation<'_>]) -> bool {
    let never_arises = |it: &Obligation<'_>| it.trigger.is_some_and(|trigger| !trigger.contains(&Some(true)));
    !obligations.is_empty() && obligations.iter().all(never_arises)
}

/// How a world was first reached while the obligation was pending.
#[derive(Clone, Copy)]
enum Parent {
    /// The obligation arises in this world.
    Triggered,
    Waiting(u32, u32),
}

/// The nearest of some suspects that is reached from one in which the obligation arises, through worlds in which it is pending. Returns it, and
/// the labels of the path to it.
pub(super) fn nearest(
    graph: &Graph,
    obligation: Obligation<'_>,
    is_wanted: impl Fn(u32) -> bool,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, (u32, Vec<u32>)> {
    let (depths, mut parents) = (graph.depths(), vec![None; graph.len()]);
    // Both lists are ordered by depth, so the world that is taken first is the nearest.
    let mut triggered = (0..graph.len() as u32).filter(|world| obligation.is_triggered(*world)).peekable();
    let mut reached: VecDeque<(u32, u32)> = VecDeque::new();
    loop {
        progress.poll()?;
        let is_nearer =
            |world: &u32| reached.front().is_none_or(|(_, depth)| depths[*world as usize] <= *depth);
        let (world, depth) = match triggered.next_if(is_nearer) {
            Some(world) if parents[world as usize].is_some() => continue,
            Some(world) => {
                parents[world as usize] = Some(Parent::Triggered);
                (world, depths[world as usize])
            }
            None => reached.pop_front().unwrap_or_else(|| {
                unreachable!("a run reaches each suspect while the obligation is pending")
            }),
        };
        if is_wanted(world) {
            return ControlFlow::Continue((world, path_to(graph, &parents, world)));
        }
        for &Edge { label, to } in graph.edges(world) {
            if obligation.is_pending(to) && parents.get(to as usize).is_some_and(Option::is_none) {
                parents[to as usize] = Some(Parent::Waiting(world, label));
                reached.push_back((to, depth + 1));
            }
        }
    }
}

/// The labels of a shortest path to a pending world, on which the obligation arises.
fn path_to(graph: &Graph, parents: &[Option<Parent>], world: u32) -> Vec<u32> {
    let (mut labels, mut at) = (Vec::new(), world);
    while let Some(Parent::Waiting(from, label)) = parents[at as usize] {
        labels.push(label);
        at = from;
    }
    labels.reverse();
    let mut path = graph.path_to(at);
    path.append(&mut labels);
    path
}
