//! Shows on a smaller graph that properties hold.
//!
//! | module | job |
//! | --- | --- |
//! | `reductions` | says which apply: [eager steps](crate::reduce::eager), canonical tickets, and symmetry |
//! | `normal` | picks one of the worlds that differ only by swapping nodes; edges say how they rename |
//! | `follow` | follows promises through these renamings |
//! | `cases` | follows the cases of a property through them |
//!
//! The graph with its renamings is the annotated quotient of Emerson and Sistla, "Utilizing symmetry when
//! model-checking under fairness assumptions" (1997). A pair of a world and a renaming stands for a real
//! world, and has the same steps.
//!
//! A bottom component of the own steps has a bottom component here, with the same values of the properties.
//! So this graph has all that a settled world can show.
//!
//! Nothing but a pass comes from here. After a fair loop, a finding in a settled world, a fault or a horizon,
//! the graph of all worlds decides.
//!
//! `verdi-core/src/reduce/symmetry/cases.rs` analyses how renamings act on the cases of a property.

mod cases;
pub(super) mod follow;
mod normal;
pub(super) mod reductions;

use super::build::build;
use super::fair::FairComponents;
use super::graph::{EvaluatedGraph, Graph};
use super::pending::{Obligation, is_vacuous, nearest_fault};
use super::suspects::{OBLIGATIONS_MAX, Suspects};
use super::{Doubt, Doubted, LivenessOutcome, LivenessQuestion, settled};
use crate::progress::{Go, Progress};
use crate::reduce::symmetry_guard::SymmetryGuard;
use crate::{Answer, Options, Phase, Stats, StopReason};
use cases::Unfolded;
use follow::Follower;
use normal::Normalizer;
use reductions::Reductions;
use std::ops::ControlFlow;
use verdi_core::{Eventuality, Fairness, PropertyId, PropertyKind};
use verdi_machine::IndexedModel;

/// The outcome for the properties that hold on the reduced graph. It has no answers for the others. `None` if
/// no reduction applies, or if that graph has a fault or meets a limit. A third of the time is then left.
pub fn prove_reduced(
    model: &dyn IndexedModel,
    question: LivenessQuestion<'_>,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Option<LivenessOutcome> {
    let mut progress = Progress::new(options, progress);
    progress.begin_phase(Phase::Liveness);
    let question = question.for_model(model);

    let groups = reductions::groups(options);
    let guard = SymmetryGuard::new(model, groups, options);
    let reductions = Reductions::of(guard.model(), groups, question, options)?;
    let proved =
        progress.leaving_time(|progress| prove(guard.model(), question, options, reductions, progress));
    proved.filter(|_| guard.asymmetry().is_none())
}

fn prove<'a>(
    model: &'a dyn IndexedModel,
    question: LivenessQuestion<'_>,
    options: &Options,
    reductions: Reductions<'a>,
    progress: &mut Progress<'_>,
) -> Option<LivenessOutcome> {
    let question = LivenessQuestion { expected: question.expected.min(options.large_from), ..question };
    let (mut evaluated, labeller, reductions) = build(model, question, options, Some(reductions), progress);
    if evaluated.stopped.is_some() || evaluated.has_faults || evaluated.fault.is_some() {
        return None;
    }
    let renamings = reductions.and_then(|it| it.normalizer).map_or_else(Vec::new, Normalizer::into_renamings);
    let follower = Follower::new(model, labeller, evaluated.graph.labels.clone(), renamings);
    let room = options.memory_max.unwrap_or(u64::MAX).saturating_sub(evaluated.stats.bytes);
    let mut search = LoopSearch { model, follower, room };

    let mut proved = Vec::new();
    for (property, kind) in (0..).map(PropertyId::from_u32).zip(model.shape().properties.iter().copied()) {
        if !kind.is_live() {
            continue;
        }
        match search.find(&evaluated, property, kind, progress).continue_value()? {
            Found::Nothing { leaves: false } => proved.push((property, kind)),
            Found::Nothing { leaves: true } | Found::Loop { .. } => {}
            Found::Fault => return None,
        }
    }
    let real = real_worlds(&evaluated.graph);
    proved
        .retain(|(id, kind)| has_real_witnesses(&evaluated.graph, &evaluated.obligations(*id, *kind), &real));
    let doubted = search.doubted(question.doubts, &mut evaluated, &mut proved, progress);

    let vacuous = proved.iter().filter(|(id, kind)| is_vacuous(&evaluated.obligations(*id, *kind)));
    let mut outcome = LivenessOutcome {
        answers: proved.iter().map(|(property, _)| (*property, Answer::NotFound)).collect(),
        doubted,
        vacuous: vacuous.map(|(property, _)| *property).collect(),
        awaited: super::awaited(model, &evaluated),
        ..LivenessOutcome::default()
    };
    if question.keeps_worlds {
        settled::decide(model, &evaluated, &mut outcome, progress);
        outcome.answers.retain(|_, answer| *answer == Answer::NotFound);
    }

    outcome.stats = Stats { elapsed: progress.elapsed(), ..evaluated.stats };
    outcome.fault.is_none().then_some(outcome)
}

/// By world: whether a run reaches it in which no crash loses a request.
fn real_worlds(graph: &Graph) -> Vec<bool> {
    let has_losses = graph.labels.labels.iter().any(|label| label.is_lossy);
    let mut is_real = vec![!has_losses; graph.len()];
    let mut open = vec![0];
    while let Some(world) = open.pop() {
        if is_real.get_mut(world as usize).is_some_and(|it| !std::mem::replace(it, true)) {
            let edges = graph.edges(world).iter().filter(|edge| !graph.labels.is_lossy(edge.label));
            open.extend(edges.map(|edge| edge.to));
        }
    }
    is_real
}

/// Whether a real world shows all that the graph does of a property being put to the test.
fn has_real_witnesses(graph: &Graph, obligations: &[Obligation<'_>], is_real: &[bool]) -> bool {
    let tests: [fn(&Obligation<'_>, u32) -> bool; 3] = [
        |it, world| it.trigger.is_some_and(|trigger| trigger.get(world as usize) == Some(&Some(true))),
        |it, world| it.is_triggered(world),
        |it, world| it.is_pending(world),
    ];
    tests.iter().all(|test| {
        let worlds = 0..graph.len() as u32;
        let mut witnesses = worlds.filter(|world| obligations.iter().any(|it| test(it, *world))).peekable();
        witnesses.peek().is_none() || witnesses.any(|world| is_real[world as usize])
    })
}

/// Whether a fair loop violates a property.
enum Found {
    /// A world of such a loop, and those of its choices that the loop takes.
    Loop { world: u32, repeated: Vec<u32> },
    /// `leaves`: whether a step that is not explored is enabled while the property is pending.
    Nothing { leaves: bool },
    /// A goal faults while it is owed.
    Fault,
}

struct LoopSearch<'a> {
    model: &'a dyn IndexedModel,
    follower: Follower<'a>,
    /// The bytes that it may use besides the graph.
    room: u64,
}

impl LoopSearch<'_> {
    /// The loops that violate a proved property under each doubt. A loop may not be real if it needs a loss,
    /// or breaks a promise that this graph does not owe. Its property then no longer counts as proved. This
    /// changes the fairness of the graph.
    fn doubted(
        &mut self,
        doubts: &[Doubt<'_>],
        evaluated: &mut EvaluatedGraph,
        proved: &mut Vec<(PropertyId, PropertyKind)>,
        progress: &mut Progress<'_>,
    ) -> Vec<Doubted> {
        let owed = evaluated.graph.labels.fairness.clone();
        let declared = evaluated.graph.labels.declared.clone();
        let mut doubted: Vec<Doubted> = Vec::new();
        for (at, doubt) in doubts.iter().enumerate() {
            for (property, kind) in proved.clone() {
                let mut find_loop = |assumed: &[Fairness]| {
                    evaluated.graph.labels.doubt(assumed, doubt).then_some(())?;
                    match self.find(evaluated, property, kind, progress).continue_value()? {
                        Found::Loop { world, repeated } => Some((world, repeated)),
                        Found::Nothing { .. } | Found::Fault => None,
                    }
                };
                let Some(found) = find_loop(&owed) else { continue };
                let found = if owed == declared { Some(found) } else { find_loop(&declared) };

                let graph = &evaluated.graph;
                let is_real = |world: u32| !graph.path_to(world).iter().any(|it| graph.labels.is_lossy(*it));
                let Some((world, repeated)) = found.filter(|(world, _)| is_real(*world)) else {
                    proved.retain(|(id, _)| *id != property);
                    doubted.retain(|it| it.property != property);
                    continue;
                };
                let [run, repeated] = [self.follower.run_to(graph, world), repeated]
                    .map(|ids| ids.into_iter().map(|id| self.model.choice(id)).collect());
                doubted.push(Doubted { property, doubt: at, run, repeated });
            }
        }
        doubted
    }

    fn find(
        &mut self,
        evaluated: &EvaluatedGraph,
        property: PropertyId,
        kind: PropertyKind,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Found> {
        let (graph, obligations) = (&evaluated.graph, evaluated.obligations(property, kind));
        if kind == PropertyKind::Eventually(Eventuality::Forever) {
            return self.find_relapse(graph, &obligations, progress);
        }
        if obligations.len() < 2 || !graph.has_renamings() {
            return self.find_pending(graph, &obligations, progress);
        }
        let renamings = self.follower.renamings();
        let cases = cases::Renamer::new(self.model, renamings, property, kind);
        let unfolded = Unfolded::of(graph, &obligations, cases, self.room, progress)?;
        ControlFlow::Continue(
            match self.find_pending(&unfolded.graph, &[unfolded.obligation()], progress)? {
                Found::Loop { world, repeated } => {
                    Found::Loop { world: world / obligations.len() as u32, repeated }
                }
                other @ (Found::Nothing { .. } | Found::Fault) => other,
            },
        )
    }

    /// Looks for a loop on which an obligation stays pending. No renaming may turn it into another.
    fn find_pending(
        &mut self,
        graph: &Graph,
        obligations: &[Obligation<'_>],
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Found> {
        for obligation in obligations {
            if nearest_fault(graph, *obligation, progress)?.is_some() {
                return ControlFlow::Continue(Found::Fault);
            }
        }

        let mut leaves = false;
        for obligations in obligations.chunks(OBLIGATIONS_MAX) {
            let suspects = Suspects::of(graph, obligations, progress)?;
            for at in 0..obligations.len() {
                leaves |= suspects.leaves(at);
                if let Some(found) = self.find_among(graph, &suspects.worlds(at), |_| true, progress)? {
                    return ControlFlow::Continue(found);
                }
            }
        }
        ControlFlow::Continue(Found::Nothing { leaves })
    }

    /// Looks for a loop on which a goal is false again and again. There are finitely many, so it does not
    /// matter which.
    fn find_relapse(
        &mut self,
        graph: &Graph,
        obligations: &[Obligation<'_>],
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Found> {
        let worlds: Vec<u32> = (0..graph.len() as u32).collect();
        let relapses = |world: u32| obligations.iter().any(|it| it.is_pending(world));
        let found = self.find_among(graph, &worlds, relapses, progress)?;
        let leaves =
            worlds.iter().flat_map(|world| graph.edges(*world)).any(|edge| graph.is_outside(edge.to));
        ControlFlow::Continue(found.unwrap_or(Found::Nothing { leaves }))
    }

    /// A fair loop that stays among some worlds, and passes a wanted one.
    fn find_among(
        &mut self,
        graph: &Graph,
        among: &[u32],
        is_wanted: impl Fn(u32) -> bool,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Option<Found>> {
        if among.is_empty() {
            return ControlFlow::Continue(None);
        }
        let fair = FairComponents::of(graph, among, Some(&mut self.follower), progress)?;
        let Some(world) = among.iter().copied().find(|it| fair.component_of(*it).is_some() && is_wanted(*it))
        else {
            return ControlFlow::Continue(None);
        };
        let is_inside = |other: u32| fair.component_of(other) == fair.component_of(world);
        let repeated = self.follower.taken_from(graph, world, &is_inside, progress)?;
        ControlFlow::Continue(Some(Found::Loop { world, repeated }))
    }
}
