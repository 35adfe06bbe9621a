//! Shows that liveness properties hold although packets pile up.
//!
//! Passes come from a finite graph with piles (`piled`), which has a path for every real run. A loop of that
//! graph does not count if it would use up a pile (`drain`). Any other fair loop leaves its property
//! undecided. Witnesses and the loops under doubts come from a part of the exact graph, so their runs are
//! real.
//!
//! Serials are not renumbered: fairness is owed to a packet by its value, which renumbering would change.

mod drain;
mod piled;

use super::build::build;
use super::graph::EvaluatedGraph;
use super::pending::is_vacuous;
use super::{LivenessOutcome, LivenessQuestion, decide, doubted};
use crate::endless::piles::Piles;
use crate::progress::{Go, Progress};
use crate::{Answer, Options, Phase, Stats, StopReason, Unknown};
use piled::PiledGraph;
use verdi_core::reduce::{PacketUse, packet_uses};
use verdi_core::{Program, PropertyId};
use verdi_machine::IndexedModel;

/// The work for all graphs with piles together, in steps. It takes about a second.
const WORK_MAX: u64 = 1_500_000;

/// A limit on worlds allows so much work for each world, if that is more.
const WORK_PER_ALLOWED_WORLD: u64 = 16;

/// How often piles are made larger after a graph has failed to prove a property.
const REFINEMENTS_MAX: u32 = 3;

/// The answer to a property that a part of the exact graph leaves open.
const OPEN: Answer = Answer::Unknown(Unknown::Stopped(StopReason::Worlds));

/// The work that is left, in steps. It is counted and not timed, so verdicts are the same on every machine.
struct Work(u64);

impl Work {
    /// `None` if there is not so much left.
    fn spend(&mut self, steps: usize) -> Option<()> {
        self.0 = self.0.saturating_sub(steps as u64);
        (self.0 > 0).then_some(())
    }
}

/// The outcome for the liveness properties that hold on a graph with piles. It has no answers for the others.
/// `program` is that of the model, in which nothing may grow but piles. The model is also asked about worlds
/// that are not real. The part of the exact graph has `exact_worlds`, at least 1.
pub fn prove_with_piles(
    model: &dyn IndexedModel,
    program: &Program,
    (question, exact_worlds): (LivenessQuestion<'_>, u64),
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Option<LivenessOutcome> {
    // A graph with piles counts neither ticks nor steps.
    if question.ticks_max.is_some() || model.shape().depth_max.is_some() {
        return None;
    }
    let progress = &mut Progress::new(options, progress);
    progress.begin_phase(Phase::Liveness);

    let worlds_max = Some(exact_worlds.min(options.worlds_max.unwrap_or(u64::MAX)));
    let (mut exact, ..) = build(model, question, &Options { worlds_max, ..options.clone() }, None, progress);
    if exact.stopped != Some(StopReason::Worlds) {
        return None;
    }

    let mut outcome = decide(model, LivenessQuestion { doubts: &[], ..question }, &mut exact, progress);
    if outcome.fault.is_some() {
        return None;
    }

    add_passes(model, program, &exact, options, &mut outcome, progress);
    outcome.answers.retain(|_, answer| *answer == Answer::NotFound);
    outcome.doubted = doubted(model, question.doubts, &mut exact, &outcome.answers, progress);
    Some(outcome)
}

/// Answers the open properties that a graph with piles proves.
fn add_passes(
    model: &dyn IndexedModel,
    program: &Program,
    exact: &EvaluatedGraph,
    options: &Options,
    outcome: &mut LivenessOutcome,
    progress: &mut Progress<'_>,
) {
    // All worlds that one with piles stands for must agree on the enabled steps, and on the property.
    let uses = packet_uses(program);
    if uses.steps == PacketUse::Count {
        return;
    }
    let ignores_copies = |id: PropertyId| uses.properties[id.as_u32() as usize] != PacketUse::Count;
    let is_candidate = |(id, answer): (&PropertyId, &Answer)| *answer == OPEN && ignores_copies(*id);

    let mut work = Work(WORK_MAX.max(options.worlds_max.unwrap_or(0).saturating_mul(WORK_PER_ALLOWED_WORLD)));
    for refinements in 0..=REFINEMENTS_MAX {
        if !outcome.answers.iter().any(is_candidate) {
            return;
        }
        let piles = Piles::for_use(PacketUse::Presence, refinements);
        let Some(piled) = PiledGraph::of(model, piles, options, &mut work, progress) else { continue };

        // No liveness property has faulted in this graph. It does not evaluate those of settled worlds.
        let mut of_graph = program.properties.iter().filter(|(_, property)| property.kind.needs_graph());
        if of_graph.all(|(id, property)| property.kind.is_live() && ignores_copies(id)) {
            outcome.stopped = None;
        }

        for (id, answer) in outcome.answers.iter_mut().filter(|(id, answer)| is_candidate((id, answer))) {
            // The report says whether a pass is vacuous. That is known if the part of the real worlds agrees
            // with their over-approximation.
            let kind = program.properties[*id].kind;
            let never_arises = |graph: &EvaluatedGraph| is_vacuous(&graph.obligations(*id, kind));
            let is_awaited =
                |graph: &EvaluatedGraph| graph.is_awaited(*id, kind, model.shape().start.is_some());
            let knows_vacuity = never_arises(exact) == never_arises(&piled.evaluated)
                && is_awaited(exact) == is_awaited(&piled.evaluated);

            if knows_vacuity && drain::prove(&piled, *id, kind, &mut work, progress).is_some() {
                *answer = Answer::NotFound;
                outcome.vacuous.extend(never_arises(exact).then_some(*id));
                outcome.held_back.extend(&piled.held_back);
            }
        }
    }
}
