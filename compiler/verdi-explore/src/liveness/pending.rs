//! The worlds in which a promise is pending.

use super::graph::{Edge, Graph, NOWHERE, OUTSIDE};

/// `trigger ~> goal`. Without a trigger, the promise is made in the initial world only.
#[derive(Clone, Copy)]
pub(super) struct Promise<'a> {
    pub(super) trigger: Option<&'a [Option<bool>]>,
    pub(super) goal: &'a [Option<bool>],
}

impl Promise<'_> {
    /// Whether the promise is made in a world and not kept at once. A trigger that faults counts as false, a
    /// goal that faults as true.
    fn is_triggered(&self, world: u32) -> bool {
        let triggered = match self.trigger {
            None => world == 0,
            Some(trigger) => trigger.get(world as usize) == Some(&Some(true)),
        };
        triggered && self.is_pending(world)
    }

    fn is_pending(&self, world: u32) -> bool {
        self.goal.get(world as usize) == Some(&Some(false))
    }
}

/// The worlds that are reached from one in which the promise is made, through worlds in which it is pending.
pub(super) struct Pending<'g> {
    graph: &'g Graph,
    /// In the order of their discovery: nearest first.
    pub(super) order: Vec<u32>,
    /// Whether a step of one of them is not explored.
    pub(super) leaves: bool,
    /// How each world was first reached while the promise was pending.
    parents: Vec<Option<Parent>>,
}

#[derive(Clone, Copy)]
enum Parent {
    /// The promise is made in this world.
    Triggered,
    Waiting(u32, u32),
}

impl<'g> Pending<'g> {
    pub(super) fn of(graph: &'g Graph, promise: Promise<'_>) -> Self {
        let mut pending = Self { graph, order: Vec::new(), leaves: false, parents: vec![None; graph.len()] };
        let depths = graph.depths();
        let worlds = 0..graph.len() as u32;
        let triggered: Vec<u32> = worlds.filter(|world| promise.is_triggered(*world)).collect();
        // Both lists are ordered by depth, so the world that is taken first is the nearest.
        let (mut next_made, mut next_waiting) = (0, 0);
        let mut reached: Vec<(u32, u32)> = Vec::new();
        loop {
            let (world, depth) = match (triggered.get(next_made), reached.get(next_waiting)) {
                (Some(&world), other) if other.is_none_or(|(_, depth)| depths[world as usize] <= *depth) => {
                    next_made += 1;
                    if pending.parents[world as usize].is_some() {
                        continue;
                    }
                    pending.parents[world as usize] = Some(Parent::Triggered);
                    (world, depths[world as usize])
                }
                (_, Some(&next)) => {
                    next_waiting += 1;
                    next
                }
                (_, None) => break,
            };
            pending.order.push(world);
            for &Edge { label, to } in graph.edges(world) {
                pending.leaves |= to == OUTSIDE;
                let new = to < NOWHERE
                    && promise.is_pending(to)
                    && pending.parents.get(to as usize).is_some_and(Option::is_none);
                if new {
                    pending.parents[to as usize] = Some(Parent::Waiting(world, label));
                    reached.push((to, depth + 1));
                }
            }
        }
        pending
    }

    /// The labels of a shortest path to a pending world, on which the promise is made.
    pub(super) fn path_to(&self, world: u32) -> Vec<u32> {
        let (mut labels, mut at) = (Vec::new(), world);
        while let Some(Parent::Waiting(from, label)) = self.parents[at as usize] {
            labels.push(label);
            at = from;
        }
        labels.reverse();
        let mut path = self.graph.path_to(at);
        path.append(&mut labels);
        path
    }
}
