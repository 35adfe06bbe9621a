//! Evaluates the predicates of the properties of infinite runs, in one world after the other.

use super::graph::EvaluatedGraph;
use crate::bfs::{Delta, NONE};
use crate::cache::{PredicateCache, WorldView};
use verdi_core::{PropertyId, PropertyKind, UNDECIDED};
use verdi_machine::{IndexedModel, Predicate, Shape};

/// How a world differs from one that is evaluated already.
#[derive(Clone, Copy, Debug)]
pub(super) struct Change {
    /// The number of that world.
    from: u32,
    /// The position in [`Evaluator::affected`].
    kind: u32,
}

impl Change {
    /// Anything may differ.
    pub(super) const ANY: Self = Self { from: 0, kind: 0 };

    /// By a step from the world with this number.
    pub(super) fn by(from: u32, delta: &Delta) -> Self {
        match (delta.vars, delta.node) {
            (NONE, NONE) => Self { from, kind: 1 },
            (NONE, node) => Self { from, kind: 2 + node },
            _ => Self::ANY,
        }
    }
}

/// Evaluates only the predicates that read something which has changed.
pub(super) struct Evaluator {
    /// Each with its property.
    predicates: Vec<(usize, PropertyId)>,
    /// The positions of the predicates that may change: with anything, with packets alone, and with packets and the state of each node.
    affected: Vec<Vec<usize>>,
}

impl Evaluator {
    pub(super) fn new(shape: &Shape) -> Self {
        let is_live = |property: &PropertyId| shape.properties[property.as_u32() as usize].is_live();
        let live = |(at, predicate): (usize, &Predicate)| Some((at, predicate.property.filter(is_live)?));
        let predicates: Vec<_> = shape.predicates.iter().enumerate().filter_map(live).collect();
        let affected_by = |node: u32| {
            let is_affected = |at: &usize| {
                let Predicate { nodes, packets, packet_contents, trace, .. } =
                    &shape.predicates[predicates[*at].0];
                *packets || *packet_contents || *trace || nodes.contains(&node)
            };
            (0..predicates.len()).filter(is_affected).collect()
        };
        let mut affected = vec![(0..predicates.len()).collect(), affected_by(NONE)];
        affected.extend((0..shape.kinds.len() as u32).map(affected_by));
        Self { predicates, affected }
    }

    /// The property of each predicate.
    pub(super) fn properties(&self) -> Vec<PropertyId> {
        self.predicates.iter().map(|(_, property)| *property).collect()
    }

    /// Whether the predicate at a position is the right side of a `~>`; see [`super::goal_faults`].
    fn is_goal(&self, shape: &Shape, at: usize) -> bool {
        let (_, property) = self.predicates[at];
        let first = self.predicates.partition_point(|(_, other)| *other < property);
        shape.properties[property.as_u32() as usize] == PropertyKind::LeadsTo && (at - first) % 2 == 1
    }

    /// Adds the values in the next world of a graph.
    #[inline]
    pub(super) fn add_world(
        &self,
        (model, cache): (&dyn IndexedModel, &mut PredicateCache),
        view: &impl WorldView,
        change: Change,
        evaluated: &mut EvaluatedGraph,
    ) {
        let world = evaluated.graph.len();
        for truth in &mut evaluated.truth {
            truth.push(truth.get(change.from as usize).copied().flatten());
        }
        for &at in &self.affected[change.kind as usize] {
            let (predicate, property) = self.predicates[at];
            evaluated.truth[at][world] = match cache.evaluate(predicate, model, view) {
                Ok(holds) => Some(holds),
                Err(fault) if self.is_goal(model.shape(), at) && fault.detail != UNDECIDED => None,
                Err(fault) => {
                    evaluated.has_forgotten |= fault.detail == UNDECIDED;
                    if !evaluated.faulted.contains(&property) {
                        evaluated.faulted.push(property);
                    }
                    evaluated.fault.get_or_insert((property, world as u32, fault));
                    None
                }
            };
        }
    }
}
