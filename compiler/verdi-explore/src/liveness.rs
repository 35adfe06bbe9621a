//! Properties of infinite runs, `p ~> q` and `eventually p`, on every fair run.
//!
//! All worlds and steps are built as a graph (`build`, `graph`). A property is violated if a run that is waiting for
//! `q` can reach a strongly connected component in which a fair run may stay forever (`fair`), while it keeps
//! waiting (`pending`). This is the algorithm of Emerson and Lei, "Modalities for model checking" (1987). The
//! counterexample is a path to the component and a cycle in it (`lasso`).
//!
//! A run may also stop forever if no fair step is enabled. So each world has an implicit self-loop.

mod build;
mod fair;
mod fingerprint;
mod graph;
mod lasso;
mod numbers;
mod pending;
#[cfg(test)]
mod tests;

use crate::progress::Go;
use crate::progress::Progress;
use crate::{Answer, FaultSite, Lasso, Options, Phase, Run, Stats, StopReason, Unknown};
use build::build;
use fair::FairComponents;
use graph::{EvaluatedGraph, Graph};
use pending::{Pending, Promise};
use verdi_core::{Fairness, PropertyId};
use verdi_machine::{IndexedModel, Predicate};

/// The results for the properties of infinite runs.
#[derive(Clone, Debug)]
pub struct LivenessOutcome {
    /// An answer for each of them, by id; never [`Answer::Found`].
    pub answers: Vec<(PropertyId, Answer)>,
    /// Properties `p ~> q` whose `p` is true in no world.
    pub vacuous: Vec<PropertyId>,
    /// The first fault of such a property.
    pub fault: Option<Run>,
    /// Why not all worlds were checked for faults, if a property may fault.
    pub stopped: Option<StopReason>,
    /// The amount of work.
    pub stats: Stats,
}

/// Decides the properties of infinite runs. `fairness` is the fairness of each rule. The search is sequential
/// and deterministic.
///
/// A firing that a bound on its rule holds back is not enabled. A firing that another limit of the check
/// forbids (a constraint, the bound on depth, the bound on packets) is enabled, but the runs that take it are
/// not explored. If a run may have to take it, the answer is unknown.
pub fn explore_liveness(
    model: &dyn IndexedModel,
    fairness: &[Fairness],
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> LivenessOutcome {
    let mut progress = Progress::new(options.until, progress);
    progress.set_phase(Phase::Liveness);
    let evaluated = build(model, fairness, options, &mut progress);
    let is_live = |property: PropertyId| model.shape().properties[property.as_u32() as usize].is_live();
    let may_fault = |predicate: &Predicate| predicate.faults && predicate.property.is_some_and(is_live);
    let mut outcome = LivenessOutcome {
        answers: Vec::new(),
        vacuous: Vec::new(),
        fault: evaluated.fault.as_ref().map(|(property, world, fault)| Run {
            choices: choices(model, &evaluated.graph.path_to(*world)),
            fault: Some((fault.clone(), FaultSite::Property(*property))),
        }),
        stopped: evaluated.stopped.filter(|_| model.shape().predicates.iter().any(may_fault)),
        stats: evaluated.stats,
    };
    for (at, kind) in model.shape().properties.iter().enumerate() {
        let Some(each) = kind.case_parts() else { continue };
        let property = PropertyId::from_u32(at as u32);
        let (answer, trigger) = answer(model, &evaluated, property, each);
        if !trigger && answer == Answer::NotFound {
            outcome.vacuous.push(property);
        }
        outcome.answers.push((property, answer));
    }
    outcome.stats.elapsed = progress.elapsed();
    outcome
}

/// The answer to one property, and whether its trigger is true in some world.
fn answer(
    model: &dyn IndexedModel,
    evaluated: &EvaluatedGraph,
    property: PropertyId,
    each: usize,
) -> (Answer, bool) {
    let predicates: Vec<usize> = evaluated.predicates_of(property).collect();
    let (mut leaves, mut trigger) = (false, predicates.is_empty());
    for (case, predicates) in predicates.chunks_exact(each).enumerate() {
        let promise = Promise {
            trigger: (each == 2).then(|| evaluated.truth[predicates[0]].as_slice()),
            goal: &evaluated.truth[predicates[each - 1]],
        };
        let (pending, lasso) = find_violation(&evaluated.graph, promise);
        leaves |= pending.leaves;
        trigger |= each == 1 || promise.trigger.is_some_and(|trigger| trigger.contains(&Some(true)));
        if let Some((labels, back)) = lasso {
            return (Answer::Lasso(Lasso { choices: choices(model, &labels), back, case }), true);
        }
    }
    let open = match evaluated.stopped {
        Some(stopped) => Some(Unknown::Stopped(stopped)),
        None if evaluated.faulted.contains(&property) => Some(Unknown::Faults),
        None if leaves => Some(Unknown::Leaves),
        None => None,
    };
    (open.map_or(Answer::NotFound, Answer::Unknown), trigger)
}

/// The worlds in which a promise is pending, and a fair run on which it is never kept, if there is one: its
/// labels, and how many of them come before the cycle.
fn find_violation<'g>(graph: &'g Graph, promise: Promise<'_>) -> (Pending<'g>, Option<(Vec<u32>, usize)>) {
    let pending = Pending::of(graph, promise);
    let fair = FairComponents::of(graph, &pending.order);
    let found = pending.order.iter().find(|world| fair.component_of(**world).is_some()).map(|world| {
        let mut labels = pending.path_to(*world);
        let back = labels.len();
        labels.extend(lasso::cycle(graph, &fair, *world));
        (labels, back)
    });
    (pending, found)
}

fn choices(model: &dyn IndexedModel, labels: &[u32]) -> Vec<verdi_machine::Choice> {
    labels.iter().map(|label| model.choice(*label)).collect()
}
