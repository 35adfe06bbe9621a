//! Properties of settled worlds. They are evaluated only there, so a runtime error elsewhere does not count.

use super::LivenessOutcome;
use super::graph::EvaluatedGraph;
use super::own_steps::OwnSteps;
use crate::cache::{Finding, PredicateCache, Tally};
use crate::progress::Progress;
use crate::{Answer, Run, StopReason, Unknown};
use std::ops::ControlFlow;
use verdi_core::{PropertyId, UNDECIDED};
use verdi_machine::{IndexedModel, StepClass};

/// How the runs of a model settle.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settling {
    /// The number of settled worlds.
    pub worlds: usize,
    /// The bounds that have kept other worlds from being settled, by their positions.
    pub bounds: Vec<usize>,
    /// Whether an own step leads beyond a horizon.
    pub meets_horizon: bool,
}

/// Adds the answers for the properties of settled worlds to an outcome.
pub(super) fn decide(
    model: &dyn IndexedModel,
    evaluated: &EvaluatedGraph,
    outcome: &mut LivenessOutcome,
    progress: &mut Progress<'_>,
) {
    let mut tally = Tally::new(model.shape());
    let stopped = match evaluate(model, evaluated, &mut tally, progress) {
        ControlFlow::Break(reason) => evaluated.stopped.or(Some(reason)),
        ControlFlow::Continue(settling) => {
            outcome.settling = settling;
            evaluated.stopped
        }
    };

    let graph = &evaluated.graph;
    let run_to = |finding: &Finding| {
        let labels = graph.path_to(finding.world).into_iter();
        Run {
            choices: labels.map(|label| model.choice(graph.labels.choice(label))).collect(),
            fault: finding.fault.clone(),
        }
    };
    if let Some(finding) = &tally.fault {
        outcome.has_forgotten |= finding.fault.as_ref().is_some_and(|(fault, _)| fault.detail == UNDECIDED);
        outcome.fault.get_or_insert_with(|| run_to(finding));
    }

    for (at, _) in model.shape().properties.iter().enumerate().filter(|(_, kind)| kind.is_settled()) {
        let answer = match (&tally.answers[at], stopped) {
            (Some(finding), _) => Answer::Found(run_to(finding)),
            (None, Some(reason)) => Answer::Unknown(Unknown::Stopped(reason)),
            (None, None) if tally.undecided[at] => Answer::Unknown(Unknown::Faults),
            (None, None) => Answer::NotFound,
        };
        outcome.answers.insert(PropertyId::from_u32(at as u32), answer);
    }
}

/// Evaluates the properties in all settled worlds, the nearest first.
fn evaluate(
    model: &dyn IndexedModel,
    evaluated: &EvaluatedGraph,
    tally: &mut Tally,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Settling> {
    let Some(mut steps) = OwnSteps::new(model, &|_| false) else {
        return ControlFlow::Continue(Settling::default());
    };
    let graph = &evaluated.graph;
    let within: Vec<u32> = (0..graph.len() as u32).filter(|world| !graph.is_outside(*world)).collect();
    let mut settled = steps.settled_components(evaluated, &within, progress)?.concat();
    settled.sort_unstable();

    let mut predicates = PredicateCache::for_settled_worlds(model.shape());
    for &world in &settled {
        progress.poll()?;
        predicates.check_world(
            model,
            &evaluated.world(world),
            world,
            &model.shape().properties,
            |_| false,
            tally,
        );
    }

    let class = steps.classes_in(graph);
    let mut edges = within.iter().flat_map(|world| graph.edges(*world));
    let meets_horizon = edges.any(|edge| graph.is_outside(edge.to) && class(edge) == StepClass::Own);
    ControlFlow::Continue(Settling {
        worlds: settled.len(),
        meets_horizon,
        bounds: steps.bounds.into_iter().collect(),
    })
}
