//! Follows the cases of a property, such as `served(c in Client)`, through the renamings of a graph.
//!
//! After an edge that renames nodes, the client that waits has another name, so another case is pending. A
//! graph of the pairs of a world and a case has one obligation, which no renaming changes.

use crate::StopReason;
use crate::liveness::graph::{Edge, Graph, IDENTITY, NOWHERE};
use crate::liveness::pending::Obligation;
use crate::progress::Progress;
use rustc_hash::FxHashMap;
use std::ops::ControlFlow;
use verdi_core::{PropertyId, PropertyKind};
use verdi_machine::IndexedModel;

/// The bytes that the search for loops needs for each pair, besides its edges.
const PAIR_BYTES: u64 = 64;

/// Says what renamings make of the cases of a property.
pub(super) struct Renamer<'a> {
    model: &'a dyn IndexedModel,
    renamings: &'a [Vec<u32>],
    /// The first predicate of the property, and how many each case has.
    first: u32,
    each: u32,
    /// By renaming and case.
    images: FxHashMap<(u32, u32), u32>,
}

impl<'a> Renamer<'a> {
    pub(super) fn new(
        model: &'a dyn IndexedModel,
        renamings: &'a [Vec<u32>],
        property: PropertyId,
        kind: PropertyKind,
    ) -> Self {
        let first =
            model.shape().predicates.iter().take_while(|it| it.property != Some(property)).count() as u32;
        let each = kind.case_parts().unwrap_or_else(|| unreachable!("a liveness property has cases")) as u32;
        Self { model, renamings, first, each, images: FxHashMap::default() }
    }

    fn renamed(&mut self, renaming: u32, case: u32) -> u32 {
        if renaming == IDENTITY {
            return case;
        }
        *self.images.entry((renaming, case)).or_insert_with(|| {
            let names = &self.renamings[renaming as usize];
            (self.model.renaming().renamed_predicate(names, self.first + case * self.each) - self.first)
                / self.each
        })
    }
}

/// The graph of all pairs. That of a world and a case has the number `world * cases + case`.
pub(super) struct Unfolded {
    pub(super) graph: Graph,
    trigger: Vec<Option<bool>>,
    goal: Vec<Option<bool>>,
}

impl Unfolded {
    /// Unfolds a graph for the obligations of all cases, in at most `room` bytes.
    pub(super) fn of(
        graph: &Graph,
        obligations: &[Obligation<'_>],
        mut renamer: Renamer<'_>,
        room: u64,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Self> {
        let (cases, pairs) = (obligations.len() as u32, graph.len() as u64 * obligations.len() as u64);
        if pairs >= u64::from(NOWHERE) {
            return ControlFlow::Break(StopReason::Worlds);
        }
        let mut unfolded = Self { graph: Graph::default(), trigger: Vec::new(), goal: Vec::new() };
        unfolded.graph.labels = graph.labels.clone();
        for world in 0..graph.len() as u32 {
            progress.poll()?;
            if pairs * PAIR_BYTES + unfolded.graph.bytes() > room {
                return ControlFlow::Break(StopReason::Memory);
            }
            for (case, obligation) in (0..).zip(obligations) {
                unfolded.trigger.push(Some(obligation.arises(world)));
                unfolded.goal.push(obligation.goal[world as usize]);
                // No loop that matters passes a pair whose goal is true.
                for (Edge { label, to }, renaming) in
                    graph.renamed_edges(world).filter(|_| obligation.is_pending(world))
                {
                    let to = if to < NOWHERE { to * cases + renamer.renamed(renaming, case) } else { to };
                    let edge = unfolded.graph.push_edge(Edge { label, to });
                    unfolded.graph.set_renaming(edge, renaming);
                }
                unfolded.graph.end_world();
            }
        }
        ControlFlow::Continue(unfolded)
    }

    pub(super) fn obligation(&self) -> Obligation<'_> {
        Obligation { trigger: Some(&self.trigger), goal: &self.goal }
    }
}
