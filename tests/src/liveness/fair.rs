//! Whether there is a fair run.
//!
//! Some packets and waits of a run may live forever. All others end, so from some moment on the immortal
//! ones are the oldest, and their numbers no longer change. Nothing is owed to the others. So it suffices to
//! try each number of immortals, and each promise then has one name in all worlds.

use std::collections::BTreeSet;

use super::family::{Fairness, System};
use super::graph::{Edge, Graph, closure};
use super::steps::{Creditor, Promise};

/// What a run has to do again and again.
#[derive(Clone, Copy)]
enum Duty {
    /// It is in one of the worlds that it has to visit.
    Visit,
    Tick,
    /// The oldest packet or wait that is not immortal ends, unless there is none.
    Mortality,
    /// It keeps a promise, or is where the promise is not enabled.
    Weak(Promise),
    /// It keeps a promise, if that is enabled again and again.
    Strong(Promise),
}

/// The question whether a fair run, in which time passes, can stay in some worlds forever.
pub(super) struct FairRun<'a> {
    pub(super) system: &'a System,
    pub(super) graph: &'a Graph,
    /// The worlds in which it stays.
    pub(super) stays: &'a [bool],
    /// It has to be in one of these again and again.
    pub(super) visits: &'a [bool],
}

impl FairRun<'_> {
    pub(super) fn exists(&self) -> bool {
        let most = self.graph.vertices.iter().map(|vertex| vertex.world.next).fold(0, usize::max);
        (0..=most).any(|immortals| self.exists_with(immortals))
    }

    /// Removes the worlds from which a duty cannot be done any more, until nothing changes. A fair run loses
    /// none of the worlds that it repeats. And if worlds remain, a run can go on until it is in a component
    /// that it cannot leave, where it is fair to take all edges in turn.
    fn exists_with(&self, immortals: usize) -> bool {
        let graph = self.graph;
        let mut among = graph.set(|at| self.stays[at] && graph.vertices[at].world.next >= immortals);
        let duties = self.duties(&among, immortals);
        while among.contains(&true) {
            let before = among.clone();
            let is_allowed = |edge: &&Edge| {
                before[edge.from] && before[edge.to] && edge.ended.is_none_or(|ended| ended >= immortals)
            };
            let edges: Vec<&Edge> = graph.edges.iter().filter(is_allowed).collect();
            for &duty in &duties {
                let mut is_done_here = vec![false; among.len()];
                for edge in &edges {
                    is_done_here[edge.from] |= self.is_done_by(duty, edge, immortals);
                }
                let can_be_done = closure(is_done_here, edges.iter().map(|edge| (edge.to, edge.from)));
                among = graph.set(|at| among[at] && (can_be_done[at] || !self.applies(duty, at)));
            }
            if among == before {
                return true;
            }
        }
        false
    }

    fn duties(&self, among: &[bool], immortals: usize) -> Vec<Duty> {
        let vertices = self.graph.vertices.iter().zip(among).filter(|(_, is_member)| **is_member);
        let promises: BTreeSet<Promise> =
            vertices.flat_map(|(vertex, _)| vertex.owed.iter().copied()).collect();
        let mut duties = vec![Duty::Visit, Duty::Mortality];
        duties.extend(self.system.clocks.map(|_| Duty::Tick));
        for promise in promises {
            match (promise.creditor, promise.fairness) {
                (Creditor::Single(number), _) if number >= immortals => {}
                (_, Fairness::Strong) => duties.push(Duty::Strong(promise)),
                _ => duties.push(Duty::Weak(promise)),
            }
        }
        duties
    }

    /// Whether a run that repeats a world has a duty.
    fn applies(&self, duty: Duty, at: usize) -> bool {
        match duty {
            Duty::Strong(promise) => self.graph.vertices[at].owed.contains(&promise),
            Duty::Visit | Duty::Tick | Duty::Mortality | Duty::Weak(_) => true,
        }
    }

    fn is_done_by(&self, duty: Duty, edge: &Edge, immortals: usize) -> bool {
        let from = &self.graph.vertices[edge.from];
        match duty {
            Duty::Visit => self.visits[edge.from],
            Duty::Tick => edge.is_tick,
            Duty::Mortality => edge.ended == Some(immortals) || from.world.next == immortals,
            Duty::Weak(promise) => edge.kept.contains(&promise) || !from.owed.contains(&promise),
            Duty::Strong(promise) => edge.kept.contains(&promise),
        }
    }
}
