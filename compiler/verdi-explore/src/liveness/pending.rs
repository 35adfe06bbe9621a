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
        self.arises(world) & self.is_pending(world)
    }

    /// Whether the obligation arises in a world, whatever its goal is there.
    #[inline]
    pub(super) fn arises(&self, world: u32) -> bool {
        match self.trigger {
            None => world == 0,
            Some(trigger) => trigger.get(world as usize) == Some(&Some(true)),
        }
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

/// The nearest world in which a goal faults while a run waits for it.
pub(super) fn nearest_fault(
    graph: &Graph,
    obligation: Obligation<'_>,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Option<Reached>> {
    if !obligation.goal.contains(&None) {
        return ControlFlow::Continue(None);
    }

    let goal = Vec::from_iter(obligation.goal.iter().map(|value| value.or(Some(false))));
    let faults = |world: u32| obligation.goal[world as usize].is_none();
    nearest(graph, Obligation { goal: &goal, ..obligation }, faults, progress)
}

/// How a world was first reached while the obligation was pending.
#[derive(Clone, Copy)]
enum Parent {
    /// The obligation arises in this world.
    Triggered,
    Waiting(u32, u32),
}

/// The nearest wanted world that is reached from one in which the obligation arises, through worlds in which
/// it is pending.
pub(super) fn nearest(
    graph: &Graph,
    obligation: Obligation<'_>,
    is_wanted: impl Fn(u32) -> bool,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Option<Reached>> {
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
            None => match reached.pop_front() {
                Some(next) => next,
                None => return ControlFlow::Continue(None),
            },
        };
        if is_wanted(world) {
            return ControlFlow::Continue(Some(Reached { world, parents }));
        }
        for &Edge { label, to } in graph.edges(world) {
            if obligation.is_pending(to) && parents.get(to as usize).is_some_and(Option::is_none) {
                parents[to as usize] = Some(Parent::Waiting(world, label));
                reached.push_back((to, depth.saturating_add(1)));
            }
        }
    }
}

/// A world in which an obligation is pending.
pub(super) struct Reached {
    pub(super) world: u32,
    parents: Vec<Option<Parent>>,
}

impl Reached {
    /// The labels of a shortest path to it, on which the obligation arises.
    pub(super) fn path(&self, graph: &Graph) -> Vec<u32> {
        let (mut labels, mut at) = (Vec::new(), self.world);
        while let Some(Parent::Waiting(from, label)) = self.parents[at as usize] {
            labels.push(label);
            at = from;
        }
        labels.reverse();
        let mut path = graph.path_to(at);
        path.append(&mut labels);
        path
    }
}
