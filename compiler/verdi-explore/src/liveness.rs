//! Properties of infinite runs, `p ~> q` and `eventually p`, on every fair run.
//!
//! All worlds and steps are built as a graph (`build`, `graph`). A property is violated if a run that is waiting for
//! `q` can reach a strongly connected component in which a fair run may stay forever (`fair`), while it keeps
//! waiting (`pending`). This is the algorithm of Emerson and Lei, "Modalities for model checking" (1987). Most worlds
//! are ruled out beforehand (`suspects`). The counterexample is a path to the component and a cycle in it (`lasso`).
//!
//! `always eventually p` is `true ~> p`. `eventually always p` is violated if `p` is false somewhere in a fair component.
//!
//! A run may also stop forever if no fair step is enabled. So each world has an implicit self-loop.

mod build;
mod fair;
mod fingerprint;
mod graph;
mod lasso;
mod numbers;
mod pending;
mod record;
mod suspects;
#[cfg(test)]
mod tests;
mod truth;

use crate::progress::Go;
use crate::progress::Progress;
use crate::{Answer, FaultSite, Lasso, Options, Phase, Run, Stats, StopReason, Unknown};
use build::build;
use fair::FairComponents;
use graph::{EvaluatedGraph, Graph, OUTSIDE};
use pending::Promise;
use std::ops::ControlFlow;
use suspects::{PROMISES_MAX, Suspects};
use verdi_core::{Eventuality, Fairness, PropertyId, PropertyKind};
use verdi_machine::{IndexedModel, Predicate};

/// The results for the properties of infinite runs.
#[derive(Clone, Debug)]
pub struct LivenessOutcome {
    /// An answer for each of them, by id; never [`Answer::Found`].
    pub answers: Vec<(PropertyId, Answer)>,
    /// Properties that hold, but not under [`FairRules::less`], each with a run that violates it then.
    pub with_less_fairness: Vec<(PropertyId, Lasso)>,
    /// Properties `p ~> q` whose `p` is true in no world.
    pub vacuous: Vec<PropertyId>,
    /// The first fault of such a property.
    pub fault: Option<Run>,
    /// Why not all worlds were checked for faults, if a property may fault.
    pub stopped: Option<StopReason>,
    /// The amount of work.
    pub stats: Stats,
}

/// The fairness of each rule.
#[derive(Clone, Copy, Debug)]
pub struct FairRules<'a> {
    /// That under which properties are decided.
    pub assumed: &'a [Fairness],
    /// The same, except that some rules may not be fair at all. If it differs, properties that hold are decided under it too.
    pub less: &'a [Fairness],
}

/// Decides the properties of infinite runs. The search is sequential and deterministic. It makes room for `expected`
/// worlds in advance.
///
/// A firing that a bound on its rule holds back is not enabled. A firing that another limit of the check
/// forbids (a constraint, the bound on depth, the bound on packets) is enabled, but the runs that take it are
/// not explored. If a run may have to take it, the answer is unknown.
pub fn explore_liveness(
    model: &dyn IndexedModel,
    fairness: FairRules<'_>,
    expected: u64,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> LivenessOutcome {
    let mut progress = Progress::new(options, progress);
    progress.begin_phase(Phase::Liveness);
    let mut evaluated = build(model, fairness.assumed, expected, options, &mut progress);
    // Even a part of the graph may have a counterexample.
    progress.grant_grace(evaluated.stopped);
    let is_live = |property: PropertyId| model.shape().properties[property.as_u32() as usize].is_live();
    let may_fault = |predicate: &Predicate| predicate.faults && predicate.property.is_some_and(is_live);
    let mut outcome = LivenessOutcome {
        answers: Vec::new(),
        with_less_fairness: Vec::new(),
        vacuous: Vec::new(),
        fault: evaluated.fault.as_ref().map(|(property, world, fault)| Run {
            choices: choices(model, &evaluated.graph.path_to(*world)),
            fault: Some((fault.clone(), FaultSite::Property(*property))),
        }),
        stopped: evaluated.stopped.filter(|_| model.shape().predicates.iter().any(may_fault)),
        stats: evaluated.stats,
    };
    for property in (0..model.shape().properties.len() as u32).map(PropertyId::from_u32) {
        let Some((answer, trigger)) = answer(model, fairness.assumed, &evaluated, property, &mut progress)
        else {
            continue;
        };
        if !trigger && answer == Answer::NotFound {
            outcome.vacuous.push(property);
        }
        outcome.answers.push((property, answer));
    }
    if fairness.less != fairness.assumed {
        for (label, of_label) in (0..).zip(&mut evaluated.graph.fairness) {
            *of_label = fairness_of(model, fairness.less, label);
        }
        for (property, _) in outcome.answers.iter().filter(|(_, answer)| *answer == Answer::NotFound) {
            if let Some((Answer::Lasso(lasso), _)) =
                answer(model, fairness.less, &evaluated, *property, &mut progress)
            {
                outcome.with_less_fairness.push((*property, lasso));
            }
        }
    }
    outcome.stats.elapsed = progress.elapsed();
    outcome
}

/// The answer to a property, and whether its trigger is true in some world. `None` if it is not one of infinite runs.
fn answer(
    model: &dyn IndexedModel,
    rules: &[Fairness],
    evaluated: &EvaluatedGraph,
    property: PropertyId,
    progress: &mut Progress<'_>,
) -> Option<(Answer, bool)> {
    let kind = model.shape().properties[property.as_u32() as usize];
    let each = kind.case_parts()?;
    let is_repeated = kind == PropertyKind::Eventually(Eventuality::Repeatedly);
    let everywhere = is_repeated.then(|| vec![Some(true); evaluated.graph.len()]);
    let predicates: Vec<usize> = evaluated.predicates_of(property).collect();
    let promise = |predicates: &[usize]| Promise {
        trigger: (each == 2).then(|| evaluated.truth[predicates[0]].as_slice()).or(everywhere.as_deref()),
        goal: &evaluated.truth[predicates[each - 1]],
    };
    let promises: Vec<Promise<'_>> = predicates.chunks_exact(each).map(promise).collect();
    let finding = match kind {
        PropertyKind::Eventually(Eventuality::Forever) => find_relapse(&evaluated.graph, &promises, progress),
        _ => find_violation(&evaluated.graph, &promises, progress),
    };
    let leaves = match finding {
        ControlFlow::Break(reason) => {
            return Some((Answer::Unknown(Unknown::Stopped(evaluated.stopped.unwrap_or(reason))), true));
        }
        ControlFlow::Continue(Finding::Violation { case, mut labels, back }) => {
            lasso::add_self_loops(model, rules, &mut labels, back);
            return Some((Answer::Lasso(Lasso { choices: choices(model, &labels), back, case }), true));
        }
        ControlFlow::Continue(Finding::None { leaves }) => leaves,
    };
    let is_made = |promise: &Promise<'_>| promise.trigger.is_none_or(|trigger| trigger.contains(&Some(true)));
    let trigger = promises.is_empty() || promises.iter().any(is_made);
    let open = match evaluated.stopped {
        Some(stopped) => Some(Unknown::Stopped(stopped)),
        None if evaluated.faulted.contains(&property) => Some(Unknown::Faults),
        None if leaves => Some(Unknown::Leaves),
        None if evaluated.graph.time_stops() => Some(Unknown::TimeStops),
        None => None,
    };
    Some((open.map_or(Answer::NotFound, Answer::Unknown), trigger))
}

/// Whether there is a fair run on which one of some promises is never kept.
#[derive(Debug, PartialEq, Eq)]
enum Finding {
    /// The position of the first such promise, the labels of the run, and how many of them come before the cycle.
    Violation { case: usize, labels: Vec<u32>, back: usize },
    /// `leaves`: whether a step that is not explored is enabled while one is pending.
    None { leaves: bool },
}

fn find_violation(
    graph: &Graph,
    promises: &[Promise<'_>],
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Finding> {
    let mut leaves = false;
    for (batch, promises) in promises.chunks(PROMISES_MAX).enumerate() {
        let suspects = Suspects::of(graph, promises, progress)?;
        for (at, promise) in promises.iter().enumerate() {
            leaves |= suspects.leaves(at);
            if let Some((labels, back)) = fair_run(graph, *promise, &suspects.worlds(at), progress)? {
                return ControlFlow::Continue(Finding::Violation {
                    case: batch * PROMISES_MAX + at,
                    labels,
                    back,
                });
            }
        }
    }
    ControlFlow::Continue(Finding::None { leaves })
}

/// The same for goals that have to stay true from some time on. A run may visit all worlds of a fair component again and again.
fn find_relapse(
    graph: &Graph,
    promises: &[Promise<'_>],
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Finding> {
    let worlds: Vec<u32> = (0..graph.len() as u32).collect();
    let fair = FairComponents::of(graph, &worlds, progress)?;
    for (case, promise) in promises.iter().enumerate() {
        let relapses = |world: &&u32| promise.is_pending(**world) && fair.component_of(**world).is_some();
        if let Some(&world) = worlds.iter().find(relapses) {
            let mut labels = graph.path_to(world);
            let back = labels.len();
            labels.extend(lasso::cycle(graph, &fair, world, progress)?);
            return ControlFlow::Continue(Finding::Violation { case, labels, back });
        }
    }
    let leaves = worlds.iter().flat_map(|world| graph.edges(*world)).any(|edge| edge.to == OUTSIDE);
    ControlFlow::Continue(Finding::None { leaves: leaves && !promises.is_empty() })
}

/// A fair run that stays among some worlds in which a promise is pending: its labels, and how many of them come before the cycle.
fn fair_run(
    graph: &Graph,
    promise: Promise<'_>,
    among: &[u32],
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Option<(Vec<u32>, usize)>> {
    if among.is_empty() {
        return ControlFlow::Continue(None);
    }
    let fair = FairComponents::of(graph, among, progress)?;
    if fair.is_empty() {
        return ControlFlow::Continue(None);
    }
    let (world, mut labels) =
        pending::nearest(graph, promise, |world| fair.component_of(world).is_some(), progress)?;
    let back = labels.len();
    labels.extend(lasso::cycle(graph, &fair, world, progress)?);
    ControlFlow::Continue(Some((labels, back)))
}

/// The fairness of a label, given that of each rule.
#[cold]
fn fairness_of(model: &dyn IndexedModel, rules: &[Fairness], label: u32) -> Fairness {
    let of_rule = || rules.get(model.choice(label).rule.as_u32() as usize).copied();
    model.own_fairness(label).or_else(of_rule).unwrap_or(Fairness::None)
}

fn choices(model: &dyn IndexedModel, labels: &[u32]) -> Vec<verdi_machine::Choice> {
    labels.iter().map(|label| model.choice(*label)).collect()
}
