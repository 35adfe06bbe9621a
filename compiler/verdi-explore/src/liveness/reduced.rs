//! Shows on a smaller graph that all properties hold.
//!
//! | module | job |
//! | --- | --- |
//! | `reductions` | says which of the next two apply |
//! | `fused` | finds the answers that come before all other steps |
//! | `normal` | picks one of the worlds that differ only by swapping nodes; edges say how they rename |
//! | `follow` | follows promises through these renamings |
//! | `cases` | follows the cases of a property through them |
//!
//! The graph with its renamings is the annotated quotient of Emerson and Sistla, "Utilizing symmetry when
//! model-checking under fairness assumptions" (1997). A pair of a world and a renaming stands for a real
//! world, and has the same steps.
//!
//! Nothing but a pass comes from here. After a fair loop, a fault or a horizon, the graph of all worlds
//! decides.

mod cases;
pub(super) mod follow;
mod fused;
mod normal;
pub(super) mod reductions;

use super::build::build;
use super::fair::FairComponents;
use super::graph::{EvaluatedGraph, Graph};
use super::pending::{Obligation, is_vacuous};
use super::suspects::{OBLIGATIONS_MAX, Suspects};
use super::{Doubted, LivenessOutcome, LivenessQuestion};
use crate::progress::Progress;
use crate::{Answer, Options, Stats, StopReason};
use cases::Unfolded;
use follow::Follower;
use normal::Normalizer;
use reductions::Reductions;
use std::ops::ControlFlow;
use verdi_core::{Eventuality, PropertyId, PropertyKind};
use verdi_machine::IndexedModel;

/// The outcome, if the reduced graph shows that every property holds.
pub(super) fn prove<'a>(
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
    let live = (0..).map(PropertyId::from_u32).zip(model.shape().properties.iter().copied());
    let live: Vec<(PropertyId, PropertyKind)> = live.filter(|(_, kind)| kind.is_live()).collect();
    for &(property, kind) in &live {
        let Found::Nothing { leaves: false } =
            search.find(&evaluated, property, kind, progress).continue_value()?
        else {
            return None;
        };
    }
    let (assumed, mut doubted) = (evaluated.graph.labels.fairness.clone(), Vec::new());
    for (at, doubt) in question.doubts.iter().enumerate() {
        if !evaluated.graph.labels.doubt(&assumed, doubt) {
            continue;
        }
        for &(property, kind) in &live {
            let found = search.find(&evaluated, property, kind, progress);
            if let ControlFlow::Continue(Found::Loop { world, repeated }) = found {
                let run = search.follower.run_to(&evaluated.graph, world);
                let [run, repeated] =
                    [run, repeated].map(|ids| ids.into_iter().map(|id| model.choice(id)).collect());
                doubted.push(Doubted { property, doubt: at, run, repeated });
            }
        }
    }
    let vacuous = live.iter().filter(|(property, kind)| is_vacuous(&evaluated.obligations(*property, *kind)));
    Some(LivenessOutcome {
        answers: live.iter().map(|(property, _)| (*property, Answer::NotFound)).collect(),
        doubted,
        has_forgotten: false,
        vacuous: vacuous.map(|(property, _)| *property).collect(),
        awaited: super::awaited(model, &evaluated),
        settling: Default::default(),
        fault: None,
        stopped: None,
        held_back: Vec::new(),
        is_reduced: true,
        stats: Stats { elapsed: progress.elapsed(), ..evaluated.stats },
    })
}

/// Whether a fair loop violates a property.
enum Found {
    /// A world of such a loop, and those of its choices that the loop takes.
    Loop { world: u32, repeated: Vec<u32> },
    /// `leaves`: whether a step that is not explored is enabled while the property is pending.
    Nothing { leaves: bool },
}

struct LoopSearch<'a> {
    model: &'a dyn IndexedModel,
    follower: Follower<'a>,
    /// The bytes that it may use besides the graph.
    room: u64,
}

impl LoopSearch<'_> {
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
                nothing @ Found::Nothing { .. } => nothing,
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
