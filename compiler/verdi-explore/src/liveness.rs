//! Properties of infinite runs, `p ~> q` and `eventually p`, on every fair run.
//!
//! All worlds and steps are built as a graph (`build`, `graph`). A property is violated if a run that is waiting for
//! `q` can reach a strongly connected component in which a fair run may stay forever (`fair`), while it keeps
//! waiting (`pending`). This is the algorithm of Emerson and Lei, "Modalities for model checking" (1987). Most worlds
//! are ruled out beforehand (`suspects`). The counterexample is a path to the component and a cycle in it (`lasso`).
//!
//! Fairness is defined on runs without any reduction. The label of each edge says which promises of fairness
//! its step keeps (`labels`).
//!
//! `always eventually p` is `true ~> p`. `eventually always p` is violated if `p` is false somewhere in a fair component.
//!
//! The goal of `p ~> q` is evaluated in every world, but its faults count only where it is owed (`goal_faults`).
//!
//! A run may also stop forever if no fair step is enabled. So each world has an implicit self-loop.
//!
//! The graph can grow, and a part of it may have a counterexample already. Two smaller graphs give only
//! passes: a reduced one (`reduced`), and one with piles for an infinite graph (`endless`).
//!
//! The same graph has the settled worlds (`own_steps`, `settled`), and the threads that hang in them
//! (`hangs`).

mod build;
mod endless;
mod fair;
mod fingerprint;
mod goal_faults;
mod graph;
mod hangs;
mod labeller;
mod labels;
mod lasso;
mod numbers;
mod own_steps;
mod pending;
mod record;
mod reduced;
mod settled;
mod suspects;
#[cfg(test)]
mod tests;
mod truth;

pub use endless::prove_with_piles;
pub use hangs::{Hang, HangQuestion, HangsUnknown, find_hang};
pub use reduced::prove_reduced;
pub use settled::Settling;

use crate::progress::Go;
use crate::progress::Progress;
use crate::{Answer, FaultSite, Lasso, Options, Phase, Run, Stats, StopReason, Unknown};
use build::Builder;
use fair::FairComponents;
use graph::{EvaluatedGraph, Graph};
use pending::{Obligation, is_vacuous};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use suspects::{OBLIGATIONS_MAX, Suspects};
use verdi_core::{Eventuality, Fairness, PropertyId, PropertyKind};
use verdi_machine::{Choice, IndexedModel, Predicate, Promise};

/// The results for the properties of infinite runs and of settled worlds.
#[derive(Clone, Debug, Default)]
pub struct LivenessOutcome {
    /// The answers. A graph that gives only passes has none for the other properties.
    pub answers: BTreeMap<PropertyId, Answer>,
    /// Properties that hold, but not under one of the [doubts](LivenessQuestion::doubts).
    pub doubted: Vec<Doubted>,
    /// Whether the search has met a result that depends on a forgotten instant. With a horizon of ticks, it then
    /// has no answers.
    pub has_forgotten: bool,
    /// Properties `p ~> q` whose `p` is true in no world.
    pub vacuous: Vec<PropertyId>,
    /// The liveness properties for whose goals some run has to wait.
    pub awaited: Vec<PropertyId>,
    /// The settled worlds, if a property is about them.
    pub settling: Settling,
    /// The first fault of such a property.
    pub fault: Option<Run>,
    /// Why not all worlds were checked for faults, if a property may fault.
    pub stopped: Option<StopReason>,
    /// The positions of the bounds that held back a step in a graph with piles, if a pass rests on it.
    pub held_back: Vec<usize>,
    /// The limit that has kept some worlds out of the graph.
    pub cut_by: Option<StopReason>,
    /// The amount of work.
    pub stats: Stats,
}

/// A property that a loop violates under a doubt.
#[derive(Clone, Debug)]
pub struct Doubted {
    /// The property.
    pub property: PropertyId,
    /// The position of the doubt.
    pub doubt: usize,
    /// A run to a world of the loop.
    pub run: Vec<Choice>,
    /// Choices that the loop takes. All are listed that are enabled in that world.
    pub repeated: Vec<Choice>,
}

/// What a search for liveness is asked, besides the properties of its model.
#[derive(Clone, Copy, Default)]
pub struct LivenessQuestion<'a> {
    /// Properties that hold are also decided under each of these.
    pub doubts: &'a [Doubt<'a>],
    /// If it is given, only worlds that a run reaches with so many ticks are explored.
    pub ticks_max: Option<u64>,
    /// The probable number of worlds without reductions. Room is made for them in advance. It may be too low.
    pub expected: u64,
    /// Whether the graph keeps its worlds. Properties of settled worlds imply this.
    pub keeps_worlds: bool,
    /// If it is given, an own step that the bounds from this position on hold back counts as enabled. So no
    /// loop is fair only because of these bounds. It must not be combined with reductions.
    pub horizons_from: Option<usize>,
}

/// Some firings that a run has to take, and a real system may never.
#[derive(Clone, Copy)]
pub struct Doubt<'a> {
    /// Whether a firing is among them.
    pub covers: &'a (dyn Fn(&Choice) -> bool + Sync),
    /// Whether they may be what time waits for. A run that waits with it then counts.
    pub holds_time: bool,
}

impl LivenessQuestion<'_> {
    /// The question with what the properties of a model imply.
    fn for_model(self, model: &dyn IndexedModel) -> Self {
        let has_settled = model.shape().properties.iter().any(|kind| kind.is_settled());
        Self { keeps_worlds: self.keeps_worlds || has_settled, ..self }
    }
}

/// The graph of all worlds and steps, as far as it has been built. The search is sequential and
/// deterministic. A model with clocks must have no bound on ticks.
///
/// A firing that a bound on its rule holds back is not enabled. The other limits of a check are *horizons*: the
/// constraint, the bounds on depth, packets and ticks, a bound on a step that time waits for, and runtime
/// errors. The runs beyond them are not explored. If a run gets there while a property is pending, the
/// answer is unknown.
pub struct GrowingGraph<'a> {
    model: &'a dyn IndexedModel,
    question: LivenessQuestion<'a>,
    builder: Builder<'a>,
}

impl<'a> GrowingGraph<'a> {
    /// A graph without worlds.
    pub fn new(model: &'a dyn IndexedModel, question: LivenessQuestion<'a>, options: &Options) -> Self {
        let question = question.for_model(model);
        Self { model, question, builder: build::begin(model, question, options, None) }
    }

    /// Adds worlds up to the limits of some options, and decides the properties as far as the graph allows.
    /// It can grow further only if a limit has [cut](LivenessOutcome::cut_by) it.
    pub fn grow(&mut self, options: &Options, progress: &mut dyn FnMut(&Stats) -> Go) -> LivenessOutcome {
        let mut progress = Progress::new(options, progress);
        progress.begin_phase(Phase::Liveness);
        self.builder.grow(options, &mut progress);

        // A doubt changes the graph, and concerns only passes.
        let evaluated = &mut self.builder.evaluated;
        let doubts = if evaluated.stopped.is_none() { self.question.doubts } else { &[] };
        decide(self.model, LivenessQuestion { doubts, ..self.question }, evaluated, &mut progress)
    }
}

/// Builds a [`GrowingGraph`] in one piece.
pub fn explore_liveness(
    model: &dyn IndexedModel,
    question: LivenessQuestion<'_>,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> LivenessOutcome {
    GrowingGraph::new(model, question, options).grow(options, progress)
}

/// Decides the properties on a graph without reductions.
fn decide(
    model: &dyn IndexedModel,
    question: LivenessQuestion<'_>,
    evaluated: &mut EvaluatedGraph,
    progress: &mut Progress<'_>,
) -> LivenessOutcome {
    // Even a part of the graph may have a counterexample.
    progress.grant_grace(evaluated.stopped);
    let is_own = |property: PropertyId| model.shape().properties[property.as_u32() as usize].needs_graph();
    let may_fault = |predicate: &Predicate| predicate.faults && predicate.property.is_some_and(is_own);
    let mut outcome = LivenessOutcome {
        answers: BTreeMap::new(),
        doubted: Vec::new(),
        has_forgotten: evaluated.has_forgotten,
        vacuous: Vec::new(),
        awaited: awaited(model, evaluated),
        settling: Settling::default(),
        fault: evaluated.fault.as_ref().map(|(property, world, fault)| {
            let labels = evaluated.graph.path_to(*world).into_iter();
            Run {
                choices: labels.map(|label| model.choice(evaluated.graph.labels.choice(label))).collect(),
                fault: Some((fault.clone(), FaultSite::Property(*property))),
            }
        }),
        stopped: evaluated.stopped.filter(|_| model.shape().predicates.iter().any(may_fault)),
        held_back: Vec::new(),
        cut_by: evaluated.stopped,
        stats: evaluated.stats,
    };
    if evaluated.has_forgotten && question.ticks_max.is_some() {
        return outcome;
    }
    for property in (0..model.shape().properties.len() as u32).map(PropertyId::from_u32) {
        let Some((mut answer, trigger)) = answer(model, evaluated, None, property, progress) else {
            continue;
        };

        let unknown = match goal_faults::shortest_run(model, evaluated, property, progress) {
            ControlFlow::Continue(None) => None,
            ControlFlow::Continue(Some(run)) => {
                outcome.fault.get_or_insert(run);
                Some(Unknown::Faults)
            }
            ControlFlow::Break(reason) => Some(Unknown::Stopped(*outcome.stopped.get_or_insert(reason))),
        };
        if let (Some(unknown), Answer::NotFound | Answer::Unknown(Unknown::Leaves)) = (unknown, &answer) {
            answer = Answer::Unknown(unknown);
        }

        if !trigger && answer == Answer::NotFound {
            outcome.vacuous.push(property);
        }
        outcome.answers.insert(property, answer);
    }
    outcome.doubted = doubted(model, question.doubts, evaluated, &outcome.answers, progress);

    if question.keeps_worlds {
        settled::decide(model, evaluated, &mut outcome, progress);
    }
    outcome.stats.elapsed = progress.elapsed();
    outcome
}

/// The loops that violate a property that holds, under each doubt. This changes the fairness of the graph.
fn doubted(
    model: &dyn IndexedModel,
    doubts: &[Doubt<'_>],
    evaluated: &mut EvaluatedGraph,
    answers: &BTreeMap<PropertyId, Answer>,
    progress: &mut Progress<'_>,
) -> Vec<Doubted> {
    let assumed = evaluated.graph.labels.fairness.clone();
    let mut found = Vec::new();
    for (at, doubt) in doubts.iter().enumerate() {
        if !evaluated.graph.labels.doubt(&assumed, doubt) {
            continue;
        }
        for (&property, _) in answers.iter().filter(|(_, answer)| **answer == Answer::NotFound) {
            if let Some((Answer::Lasso(lasso), _)) = answer(model, evaluated, Some(doubt), property, progress)
            {
                let repeated = lasso.choices[lasso.back..].to_vec();
                found.push(Doubted { property, doubt: at, run: lasso.choices, repeated });
            }
        }
    }
    found
}

/// See [`LivenessOutcome::awaited`].
fn awaited(model: &dyn IndexedModel, evaluated: &EvaluatedGraph) -> Vec<PropertyId> {
    let shape = model.shape();
    let properties = (0..).map(PropertyId::from_u32).zip(&shape.properties);
    properties
        .filter(|(id, kind)| evaluated.is_awaited(*id, **kind, shape.start.is_some()))
        .map(|(id, _)| id)
        .collect()
}

/// The answer to a property, and whether its trigger is true in some world. `None` if it is not one of infinite runs.
fn answer(
    model: &dyn IndexedModel,
    evaluated: &EvaluatedGraph,
    doubt: Option<&Doubt<'_>>,
    property: PropertyId,
    progress: &mut Progress<'_>,
) -> Option<(Answer, bool)> {
    let kind = model.shape().properties[property.as_u32() as usize];
    if !kind.is_live() {
        return None;
    }
    let obligations = evaluated.obligations(property, kind);
    let finding = match kind {
        PropertyKind::Eventually(Eventuality::Forever) => {
            find_relapse(&evaluated.graph, &obligations, progress)
        }
        _ => find_violation(&evaluated.graph, &obligations, progress),
    };
    let leaves = match finding {
        ControlFlow::Break(reason) => {
            return Some((Answer::Unknown(Unknown::Stopped(evaluated.stopped.unwrap_or(reason))), true));
        }
        ControlFlow::Continue(Finding::Violation { case, labels, back }) => {
            let mut ids: Vec<u32> =
                labels.iter().map(|label| evaluated.graph.labels.choice(*label)).collect();
            if !build::keeps_all_self_loops(model) {
                let is_weak = |choice: u32| {
                    let is_doubted = |it: &Promise| doubt.is_some_and(|doubt| (doubt.covers)(&it.firing));
                    let promises = model.promises().of_choice(choice);
                    promises.iter().any(|it| it.fairness == Fairness::Weak && !is_doubted(it))
                };
                lasso::add_self_loops(model, is_weak, &mut ids, back);
            }
            let choices = ids.into_iter().map(|id| model.choice(id)).collect();
            return Some((Answer::Lasso(Lasso { choices, back, case }), true));
        }
        ControlFlow::Continue(Finding::None { leaves }) => leaves,
    };
    let open = match evaluated.stopped {
        Some(stopped) => Some(Unknown::Stopped(stopped)),
        None if evaluated.faulted.contains(&property) => Some(Unknown::Faults),
        None if leaves => Some(Unknown::Leaves),
        None => None,
    };
    Some((open.map_or(Answer::NotFound, Answer::Unknown), !is_vacuous(&obligations)))
}

/// Whether there is a fair run on which one of some obligations is never met.
#[derive(Debug, PartialEq, Eq)]
enum Finding {
    /// The position of the first such obligation, the labels of the run, and how many of them come before the cycle.
    Violation { case: usize, labels: Vec<u32>, back: usize },
    /// `leaves`: whether a step that is not explored is enabled while one is pending.
    None { leaves: bool },
}

fn find_violation(
    graph: &Graph,
    obligations: &[Obligation<'_>],
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Finding> {
    let mut leaves = false;
    for (batch, obligations) in obligations.chunks(OBLIGATIONS_MAX).enumerate() {
        let suspects = Suspects::of(graph, obligations, progress)?;
        for (at, obligation) in obligations.iter().enumerate() {
            leaves |= suspects.leaves(at);
            if let Some((labels, back)) = fair_run(graph, *obligation, &suspects.worlds(at), progress)? {
                return ControlFlow::Continue(Finding::Violation {
                    case: batch * OBLIGATIONS_MAX + at,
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
    obligations: &[Obligation<'_>],
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Finding> {
    let worlds: Vec<u32> = (0..graph.len() as u32).collect();
    let fair = FairComponents::of(graph, &worlds, None, progress)?;
    for (case, obligation) in obligations.iter().enumerate() {
        let relapses = |world: &&u32| obligation.is_pending(**world) && fair.component_of(**world).is_some();
        if let Some(&world) = worlds.iter().find(relapses) {
            let mut labels = graph.path_to(world);
            let back = labels.len();
            labels.extend(lasso::cycle(graph, &fair, world, progress)?);
            return ControlFlow::Continue(Finding::Violation { case, labels, back });
        }
    }
    let leaves = worlds.iter().flat_map(|world| graph.edges(*world)).any(|edge| graph.is_outside(edge.to));
    ControlFlow::Continue(Finding::None { leaves: leaves && !obligations.is_empty() })
}

/// A fair run that stays among some worlds in which an obligation is pending: its labels, and how many of them come before the cycle.
fn fair_run(
    graph: &Graph,
    obligation: Obligation<'_>,
    among: &[u32],
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Option<(Vec<u32>, usize)>> {
    if among.is_empty() {
        return ControlFlow::Continue(None);
    }
    let fair = FairComponents::of(graph, among, None, progress)?;
    if fair.is_empty() {
        return ControlFlow::Continue(None);
    }
    let reached = pending::nearest(graph, obligation, |world| fair.component_of(world).is_some(), progress)?
        .unwrap_or_else(|| unreachable!("a run reaches each suspect while the obligation is pending"));
    let mut labels = reached.path(graph);
    let back = labels.len();
    labels.extend(lasso::cycle(graph, &fair, reached.world, progress)?);
    ControlFlow::Continue(Some((labels, back)))
}
