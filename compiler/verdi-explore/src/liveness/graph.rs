//! The graph of all worlds and steps.

use super::labels::Labels;
use super::pending::Obligation;
use super::record::{Record, Records};
use crate::vec_map::entry_or;
use crate::{Stats, StopReason};
use std::cell::OnceCell;
use std::ops::Range;
use verdi_core::{Eventuality, Fairness, PropertyId, PropertyKind};
use verdi_machine::Fault;

/// The target of steps that are not explored because of a limit of the check or a runtime error.
pub(super) const OUTSIDE: u32 = u32::MAX;

/// The target of steps whose worlds have no number.
pub(super) const NOWHERE: u32 = u32::MAX - 1;

/// The label of an edge that stands for a faulting guard or domain: what is enabled there is unknown.
pub(super) const UNKNOWN: u32 = u32::MAX;

/// The label of an edge to [`OUTSIDE`] from a world in which time waits for a step that a bound forbids.
pub(super) const HORIZON: u32 = u32::MAX - 1;

/// The id of the renaming that changes no node.
pub(super) const IDENTITY: u32 = 0;

/// A step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Edge {
    /// One of [`Graph::labels`], [`UNKNOWN`] or [`HORIZON`].
    pub(super) label: u32,
    /// The world that it leads to, [`OUTSIDE`] or [`NOWHERE`].
    pub(super) to: u32,
}

/// The worlds in breadth-first order, beginning with the initial world 0, and their enabled steps. With a
/// horizon of ticks, those that need fewer ticks come first.
///
/// Self-loops are often the majority. If each choice has a promise of its own, they are left out unless they are
/// strongly fair. A run may stay in any world. And one that returns to a world forever is weakly fair to a step
/// that changes nothing there, because it can take it, just as if the step were not enabled.
#[derive(Debug, Default)]
pub(super) struct Graph {
    edges: Vec<Edge>,
    /// For each world, where its edges end.
    ends: Vec<usize>,
    /// By edge: the id of the renaming that turns the world after its step into its target. Where the list
    /// has ended, that is [`IDENTITY`].
    renamings: Vec<u32>,
    depths: OnceCell<Vec<u32>>,
    pub(super) labels: Labels,
    /// By world: whether it was explored although it lies beyond the horizon of ticks. It may be empty.
    beyond: Vec<bool>,
}

impl Graph {
    /// An empty graph with room for some number of worlds.
    pub(super) fn new(worlds: usize, has_clocks: bool) -> Self {
        let mut graph = Self { ends: Vec::with_capacity(worlds), ..Self::default() };
        graph.labels.has_clocks = has_clocks;
        graph
    }

    /// The number of expanded worlds. Worlds after them are known to exist, but have no edges.
    pub(super) fn len(&self) -> usize {
        self.ends.len()
    }

    /// The enabled steps of an expanded world.
    pub(super) fn edges(&self, world: u32) -> &[Edge] {
        &self.edges[self.positions(world)]
    }

    /// The enabled steps of an expanded world, each with its renaming.
    pub(super) fn renamed_edges(&self, world: u32) -> impl Iterator<Item = (Edge, u32)> {
        self.positions(world).map(|at| (self.edges[at], self.renamings.get(at).copied().unwrap_or(IDENTITY)))
    }

    #[inline]
    fn positions(&self, world: u32) -> Range<usize> {
        let world = world as usize;
        let Some(end) = self.ends.get(world) else { return 0..0 };
        (if world == 0 { 0 } else { self.ends[world - 1] })..*end
    }

    /// Whether any edge renames nodes.
    pub(super) fn has_renamings(&self) -> bool {
        !self.renamings.is_empty()
    }

    /// Whether the target of an edge lies beyond a horizon.
    #[inline]
    pub(super) fn is_outside(&self, to: u32) -> bool {
        to == OUTSIDE || self.beyond.get(to as usize) == Some(&true)
    }

    /// Marks the worlds that were first reached with more than so many ticks.
    pub(super) fn mark_beyond(&mut self, ticks_max: u64) {
        let mut ticks: Vec<Option<u64>> = vec![None; self.len()];
        for world in 0..self.len() {
            let here = ticks[world].unwrap_or(0);
            for edge in self.edges(world as u32).iter().filter(|edge| edge.to as usize > world) {
                if let Some(there) = ticks.get_mut(edge.to as usize) {
                    there.get_or_insert(here + u64::from(self.labels.is_tick(edge.label)));
                }
            }
        }
        self.beyond = ticks.into_iter().map(|ticks| ticks > Some(ticks_max)).collect();
    }

    /// The promises that are enabled in a world, some of them several times.
    pub(super) fn enabled(&self, world: u32) -> impl Iterator<Item = u32> {
        self.edges(world).iter().flat_map(|edge| self.labels.enabled_by(edge.label))
    }

    pub(super) fn is_enabled(&self, world: u32, promise: u32) -> bool {
        self.enabled(world).any(|enabled| enabled == promise)
    }

    /// Whether a fair promise is enabled in a world, and no step that stays there keeps it.
    pub(super) fn has_to_leave(&self, world: u32) -> bool {
        // A step that only swaps nodes leads to another real world, in which the promise may be disabled.
        let swaps = |(edge, renaming): (Edge, u32)| edge.to == world && renaming != IDENTITY;
        if self.has_renamings() && self.renamed_edges(world).any(swaps) {
            return false;
        }
        let (edges, labels) = (self.edges(world), &self.labels);
        let stays = |promise: u32| {
            edges.iter().any(|edge| edge.to == world && labels.kept_by(edge.label).any(|it| it == promise))
        };
        let mut leaving =
            edges.iter().filter(|edge| edge.to != world).flat_map(|it| labels.enabled_by(it.label));
        leaving.any(|promise| labels.fairness_of(promise) != Fairness::None && !stays(promise))
    }

    /// Adds an edge to the next world, and returns its position.
    #[inline(always)]
    pub(super) fn push_edge(&mut self, edge: Edge) -> usize {
        let at = self.edges.len();
        if cfg!(unix) && at == self.edges.capacity() {
            // Edges are copied less often. On Unix, memory that is only reserved costs nothing, so it does
            // not matter if there is not so much.
            let _ = self.edges.try_reserve(31 * at);
        }
        self.edges.push(edge);
        at
    }

    /// Sets where the edge at a position leads.
    pub(super) fn set_target(&mut self, edge: usize, world: u32) {
        self.edges[edge].to = world;
    }

    /// Sets the renaming of the edge at a position.
    pub(super) fn set_renaming(&mut self, edge: usize, renaming: u32) {
        if renaming != IDENTITY {
            *entry_or(&mut self.renamings, edge, || IDENTITY) = renaming;
        }
    }

    /// The label of the edge at a position.
    pub(super) fn label_at(&self, edge: usize) -> u32 {
        self.edges[edge].label
    }

    /// Sets the label of the edge at a position.
    pub(super) fn set_label(&mut self, edge: usize, label: u32) {
        self.edges[edge].label = label;
    }

    /// The edges that were added since the last call are those of the next world.
    pub(super) fn end_world(&mut self) {
        self.ends.push(self.edges.len());
    }

    #[cfg(test)]
    pub(super) fn push(&mut self, edges: impl IntoIterator<Item = Edge>) {
        self.edges.extend(edges);
        self.end_world();
    }

    /// The least depth of each world. The graph must be complete.
    pub(super) fn depths(&self) -> &[u32] {
        self.depths.get_or_init(|| {
            let mut depths = vec![u32::MAX; self.len()];
            if let Some(first) = depths.first_mut() {
                *first = 0;
            }
            for world in 0..self.len() {
                let next = depths[world].saturating_add(1);
                for edge in self.edges(world as u32) {
                    if let Some(depth) = depths.get_mut(edge.to as usize) {
                        *depth = next.min(*depth);
                    }
                }
            }
            depths
        })
    }

    /// The labels of a shortest path to a world.
    pub(super) fn path_to(&self, world: u32) -> Vec<u32> {
        self.steps_to(world).into_iter().map(|(label, _)| label).collect()
    }

    /// The labels and the renamings of a shortest path to a world.
    pub(super) fn steps_to(&self, world: u32) -> Vec<(u32, u32)> {
        let mut parents: Vec<Option<(u32, (u32, u32))>> = vec![None; world as usize + 1];
        for from in 0..world {
            for (edge, renaming) in self.renamed_edges(from) {
                if let Some(parent) = parents.get_mut(edge.to as usize).filter(|parent| parent.is_none()) {
                    *parent = Some((from, (edge.label, renaming)));
                }
            }
        }
        let (mut steps, mut at) = (Vec::new(), world);
        // Worlds are numbered breadth-first, so the first edge into a world comes from a lower number.
        while let Some((from, step)) = parents[at as usize].filter(|_| at > 0) {
            steps.push(step);
            at = from;
        }
        steps.reverse();
        steps
    }

    pub(super) fn bytes(&self) -> u64 {
        let edges = self.edges.len() * size_of::<Edge>() + size_of_val(self.renamings.as_slice());
        (edges + self.ends.capacity() * size_of::<usize>()) as u64 + self.labels.bytes()
    }
}

/// The graph, with the values of the predicates in its worlds.
#[derive(Default)]
pub(super) struct EvaluatedGraph {
    pub(super) graph: Graph,
    /// The expanded worlds, if they were asked for.
    pub(super) worlds: Option<Records>,
    /// For each predicate of a property of infinite runs, its value in each world; `None` if it faults.
    pub(super) truth: Vec<Vec<Option<bool>>>,
    /// The values of the predicate `true`, once they are needed.
    pub(super) everywhere: OnceCell<Vec<Option<bool>>>,
    /// The property of each predicate.
    pub(super) properties: Vec<PropertyId>,
    /// The properties that faulted somewhere, apart from their [goals](super::goal_faults).
    pub(super) faulted: Vec<PropertyId>,
    /// The first fault, and the world where it happened.
    pub(super) fault: Option<(PropertyId, u32, Fault)>,
    /// Why not all worlds were explored.
    pub(super) stopped: Option<StopReason>,
    /// Whether a step, a guard or the constraint has faulted.
    pub(super) has_faults: bool,
    /// Whether something has depended on an instant that was forgotten.
    pub(super) has_forgotten: bool,
    pub(super) stats: Stats,
}

impl EvaluatedGraph {
    /// Forgets what was computed for a graph that has grown since.
    pub(super) fn forget_derived(&mut self) {
        self.everywhere.take();
        self.graph.depths.take();
    }

    /// An expanded world, in a graph that keeps them.
    pub(super) fn world(&self, number: u32) -> Record<'_> {
        self.worlds
            .as_ref()
            .unwrap_or_else(|| unreachable!("the question has asked for the worlds"))
            .get(number)
    }

    /// Whether some run has to wait for the goal of a liveness property. `has_start`: whether world 0 only
    /// leads to the initial worlds.
    pub(super) fn is_awaited(&self, property: PropertyId, kind: PropertyKind, has_start: bool) -> bool {
        let worlds = u32::from(has_start)..self.graph.len() as u32;
        let obligations = self.obligations(property, kind);
        obligations.iter().any(|it| match kind {
            PropertyKind::Eventually(Eventuality::Once) if has_start => {
                self.graph.edges(0).iter().any(|edge| it.is_pending(edge.to))
            }
            PropertyKind::Eventually(Eventuality::Forever) => {
                worlds.clone().any(|world| it.is_pending(world))
            }
            _ => worlds.clone().any(|world| it.is_triggered(world)),
        })
    }

    /// The obligation of each case of a property of infinite runs.
    pub(super) fn obligations(&self, property: PropertyId, kind: PropertyKind) -> Vec<Obligation<'_>> {
        let Some(each) = kind.case_parts() else { return Vec::new() };
        let everywhere = (kind == PropertyKind::Eventually(Eventuality::Repeatedly))
            .then(|| self.everywhere.get_or_init(|| vec![Some(true); self.graph.len()]).as_slice());
        let predicates: Vec<usize> =
            (0..self.properties.len()).filter(|at| self.properties[*at] == property).collect();
        let obligation = |predicates: &[usize]| Obligation {
            trigger: (each == 2).then(|| self.truth[predicates[0]].as_slice()).or(everywhere),
            goal: &self.truth[predicates[each - 1]],
        };
        predicates.chunks_exact(each).map(obligation).collect()
    }
}
