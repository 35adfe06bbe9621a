//! All worlds of a system, and the steps between them.
//!
//! The worlds are [normalized](World::normalized), so the number of a packet or a wait is its rank by age. A
//! number keeps its meaning along an edge, unless something older ends there.

use std::collections::{BTreeSet, HashMap};

use super::family::{Rule, System};
use super::steps::{Fate, Promise};
use super::world::{Number, World};

/// The reachable worlds. The first world is at position 0. A set of worlds is a `bool` for each position.
pub(super) struct Graph {
    pub(super) vertices: Vec<Vertex>,
    /// The possible steps. Each world also has an edge to itself, because a run may do nothing.
    pub(super) edges: Vec<Edge>,
    /// Whether a bound excludes some step.
    pub(super) is_limited: bool,
}

pub(super) struct Vertex {
    pub(super) world: World,
    /// The promises that are enabled.
    pub(super) owed: BTreeSet<Promise>,
    pub(super) can_tick: bool,
    /// Whether a step exceeds `bound packets`, or time waits for a step that a bound holds back.
    pub(super) is_horizon: bool,
}

pub(super) struct Edge {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) is_tick: bool,
    /// Whether nothing obliges a run to take it.
    pub(super) is_optional: bool,
    pub(super) kept: Vec<Promise>,
    /// The oldest packet or wait that ends.
    pub(super) ended: Option<Number>,
}

impl Graph {
    /// The graph of a system, or `None` if it has more than `worlds_max` worlds.
    pub(super) fn of(system: &System, worlds_max: usize) -> Option<Self> {
        let mut graph = Self { vertices: Vec::new(), edges: Vec::new(), is_limited: false };
        let mut worlds = vec![World::first(system).normalized(system)];
        let mut positions: HashMap<World, usize> = HashMap::from([(worlds[0].clone(), 0)]);
        while let Some(world) = worlds.get(graph.vertices.len()).cloned() {
            graph.push(system, world, |after| {
                *positions.entry(after.clone()).or_insert_with(|| {
                    worlds.push(after);
                    worlds.len() - 1
                })
            });
            if worlds.len() > worlds_max {
                return None;
            }
        }
        Some(graph)
    }

    /// Adds the next world and its edges. `position_of` finds or assigns the position of a successor.
    fn push(&mut self, system: &System, world: World, mut position_of: impl FnMut(World) -> usize) {
        let from = self.vertices.len();
        let steps = world.steps(system);
        let mut vertex = Vertex { world, owed: BTreeSet::new(), can_tick: false, is_horizon: false };
        self.edges.push(Edge {
            from,
            to: from,
            is_tick: false,
            is_optional: true,
            kept: Vec::new(),
            ended: None,
        });
        for step in steps {
            self.is_limited |= step.fate != Fate::Possible;
            if step.fate != Fate::HeldBack {
                vertex.owed.extend(step.promises.iter().copied());
            }
            match step.fate {
                Fate::HeldBack => vertex.is_horizon |= step.is_urgent,
                Fate::Outside => vertex.is_horizon = true,
                Fate::Possible => {
                    let is_tick = step.rule == Rule::Tick;
                    vertex.can_tick |= is_tick;
                    let alive = step.after.numbers();
                    let ended = (0..vertex.world.next).find(|number| !alive.contains(number));
                    let to = position_of(step.after.normalized(system));
                    let is_optional = step.promises.is_empty();
                    self.edges.push(Edge { from, to, is_tick, is_optional, kept: step.kept(system), ended });
                }
            }
        }
        self.vertices.push(vertex);
    }

    /// The set of the worlds whose positions pass a test.
    pub(super) fn set(&self, is_member: impl Fn(usize) -> bool) -> Vec<bool> {
        (0..self.vertices.len()).map(is_member).collect()
    }

    /// Whether the position of some world passes a test.
    pub(super) fn has(&self, is_wanted: impl Fn(usize) -> bool) -> bool {
        (0..self.vertices.len()).any(is_wanted)
    }

    /// The worlds of a set, and those that can be reached from them without leaving `among`.
    pub(super) fn reachable(&self, begin: Vec<bool>, among: &[bool]) -> Vec<bool> {
        closure(begin, self.edges.iter().filter(|edge| among[edge.to]).map(|edge| (edge.from, edge.to)))
    }

    /// For each world, the fewest ticks of a run that leads to it.
    pub(super) fn fewest_ticks(&self) -> Vec<usize> {
        let mut ticks = vec![usize::MAX; self.vertices.len()];
        ticks[0] = 0;
        loop {
            let before = ticks.clone();
            for edge in &self.edges {
                ticks[edge.to] =
                    ticks[edge.to].min(ticks[edge.from].saturating_add(usize::from(edge.is_tick)));
            }
            if ticks == before {
                return ticks;
            }
        }
    }

    /// For each world, the most ticks of a run that leads to it, counted up to `enough`. Runs begin in the
    /// worlds that have a number in `ticks`, with that many, and stay in `among`.
    pub(super) fn most_ticks(
        &self,
        mut ticks: Vec<Option<usize>>,
        among: &[bool],
        enough: usize,
    ) -> Vec<Option<usize>> {
        loop {
            let before = ticks.clone();
            for edge in self.edges.iter().filter(|edge| among[edge.to]) {
                let after = ticks[edge.from].map(|it| enough.min(it + usize::from(edge.is_tick)));
                ticks[edge.to] = ticks[edge.to].max(after);
            }
            if ticks == before {
                return ticks;
            }
        }
    }
}

/// The smallest superset of a set that has the second world of each pair whose first one it has.
pub(super) fn closure(mut set: Vec<bool>, pairs: impl Iterator<Item = (usize, usize)>) -> Vec<bool> {
    let mut neighbours: Vec<Vec<usize>> = vec![Vec::new(); set.len()];
    for (first, second) in pairs {
        neighbours[first].push(second);
    }
    let mut todo: Vec<usize> = (0..set.len()).filter(|at| set[*at]).collect();
    while let Some(at) = todo.pop() {
        for &next in &neighbours[at] {
            if !set[next] {
                set[next] = true;
                todo.push(next);
            }
        }
    }
    set
}
