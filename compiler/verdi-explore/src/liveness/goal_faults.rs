//! The faults of the goal of `p ~> q`. They count only where a run owes the goal: from a world with `p` on,
//! until `q` is true. Elsewhere, `q` may read what does not exist.

use super::graph::EvaluatedGraph;
use super::pending::nearest_fault;
use crate::cache::{IndexedView, PredicateCache};
use crate::progress::Progress;
use crate::{FaultSite, Run, Sampler, StopReason};
use std::ops::ControlFlow;
use verdi_core::{PropertyId, PropertyKind};
use verdi_machine::{Fault, IndexedModel};

/// The case of a property whose goal faults first while it is owed, and the labels of the path there. The
/// graph must rename no cases.
pub(super) fn shortest_path(
    model: &dyn IndexedModel,
    evaluated: &EvaluatedGraph,
    property: PropertyId,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Option<(usize, Vec<u32>)>> {
    let kind = model.shape().properties[property.as_u32() as usize];
    if kind != PropertyKind::LeadsTo {
        return ControlFlow::Continue(None);
    }

    let mut found = Vec::new();
    for (case, obligation) in evaluated.obligations(property, kind).into_iter().enumerate() {
        let reached = nearest_fault(&evaluated.graph, obligation, progress)?;
        found.extend(reached.map(|reached| (case, reached.path(&evaluated.graph))));
    }
    ControlFlow::Continue(found.into_iter().min_by_key(|(_, labels)| labels.len()))
}

/// The run along the [`shortest_path`] in a graph without reductions, with its fault.
pub(super) fn shortest_run(
    model: &dyn IndexedModel,
    evaluated: &EvaluatedGraph,
    property: PropertyId,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Option<Run>> {
    let Some((case, labels)) = shortest_path(model, evaluated, property, progress)? else {
        return ControlFlow::Continue(None);
    };

    let ids = Vec::from_iter(labels.into_iter().map(|label| evaluated.graph.labels.choice(label)));
    let first = model.shape().predicates.iter().take_while(|it| it.property != Some(property)).count();
    let fault = fault_after(model, &ids, first + 2 * case + 1)
        .unwrap_or_else(|| unreachable!("the goal faults at the end of this path"));
    ControlFlow::Continue(Some(Run {
        choices: ids.into_iter().map(|id| model.choice(id)).collect(),
        fault: Some((fault, FaultSite::Property(property))),
    }))
}

/// The fault of a predicate after some choices. The graph only knows that there is one.
fn fault_after(model: &dyn IndexedModel, choices: &[u32], predicate: usize) -> Option<Fault> {
    let mut sampler = Sampler::new(model).ok()?;
    for choice in choices {
        sampler.find_enabled();
        let step = sampler.enabled().iter().position(|step| step.choice == *choice)?;
        sampler.take(step);
    }
    PredicateCache::new(model.shape()).evaluate(predicate, model, &IndexedView(sampler.world())).err()
}
