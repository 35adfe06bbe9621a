//! Decides what it can of an infinite graph.
//!
//! Violations, witnesses and the loops under doubts come from a part of the exact graph, so their runs are
//! real. Passes come from a finite graph with piles (`piled`), which has a path for every real run. A loop of
//! that graph does not count if it would use up a pile (`drain`). Any other fair loop leaves its property
//! undecided.
//!
//! Serials are not renumbered: fairness is owed to a packet by its value, which renumbering would change.

mod drain;
mod piled;

use super::build::build;
use super::graph::EvaluatedGraph;
use super::pending::is_vacuous;
use super::{LivenessOutcome, LivenessQuestion, decide, doubted};
use crate::endless::piles::Piles;
use crate::progress::Progress;
use crate::reference::visited::WORLDS_MAX;
use crate::{Answer, Options, StopReason, Unknown};
use piled::PiledGraph;
use verdi_core::reduce::{PacketUse, packet_uses};
use verdi_core::{Expect, Program, PropertyId};
use verdi_machine::IndexedModel;

/// The work for all graphs with piles together, in steps. It takes about a second.
const WORK_MAX: u64 = 1_500_000;

/// A limit on worlds allows so much work for each world, if that is more.
const WORK_PER_ALLOWED_WORLD: u64 = 16;

/// How often piles are made larger after a graph has failed to prove a property.
const REFINEMENTS_MAX: u32 = 3;

/// Each part of the exact graph has so many times as many worlds as the one before.
const GROWTH: u64 = 8;

/// The answer to a property that a part of the exact graph leaves open.
const OPEN: Answer = Answer::Unknown(Unknown::Stopped(StopReason::Worlds));

/// What is known of a graph that is expected to be infinite.
#[derive(Clone, Copy)]
pub struct EndlessGraph<'a> {
    /// The program of the model, apart from a bound on ticks.
    pub program: &'a Program,
    /// The number of exact worlds to explore first, at least 1.
    pub exact_worlds: u64,
    /// Whether nothing grows but piles of equal packets.
    pub has_only_piles: bool,
}

/// The work that is left, in steps. It is counted and not timed, so verdicts are the same on every machine.
struct Work(u64);

impl Work {
    /// `None` if there is not so much left.
    fn spend(&mut self, steps: usize) -> Option<()> {
        self.0 = self.0.saturating_sub(steps as u64);
        (self.0 > 0).then_some(())
    }
}

pub(super) fn explore(
    model: &dyn IndexedModel,
    question: LivenessQuestion<'_>,
    endless: EndlessGraph<'_>,
    options: &Options,
    progress: &mut Progress<'_>,
) -> LivenessOutcome {
    let limited = |worlds: u64| Options { worlds_max: Some(worlds), ..options.clone() };
    let worlds_max = options.worlds_max.unwrap_or(WORLDS_MAX);
    let mut worlds = endless.exact_worlds.min(worlds_max);
    let (mut exact, ..) = build(model, question, &limited(worlds), None, progress);
    if exact.stopped != Some(StopReason::Worlds) {
        return decide(model, question, &mut exact, progress);
    }
    let mut outcome = decide(model, LivenessQuestion { doubts: &[], ..question }, &mut exact, progress);

    // A graph with piles counts neither ticks nor steps. A model with settled worlds records its witnesses,
    // so it is asked only about real worlds.
    let has_horizon = question.ticks_max.is_some() || model.shape().depth_max.is_some();
    if endless.has_only_piles && !has_horizon && !question.keeps_worlds {
        add_passes(model, endless.program, &exact, options, &mut outcome, progress);
        outcome.doubted = doubted(model, question.doubts, &mut exact, &outcome.answers, progress);
    }
    drop(exact);

    // Larger parts are searched only for a run that the check claims, or up to a limit that was asked for.
    let is_sought = |(id, answer): (&PropertyId, &Answer)| {
        let property = &endless.program.properties[*id];
        let claims_run = property.expect != Expect::Holds || property.kind.is_reach();
        *answer == OPEN && (claims_run || options.worlds_max.is_some())
    };
    while worlds < worlds_max && outcome.answers.iter().any(is_sought) {
        worlds = worlds.saturating_mul(GROWTH).min(worlds_max);
        let (mut exact, ..) = build(model, question, &limited(worlds), None, progress);
        let larger = decide(model, question, &mut exact, progress);
        if exact.stopped.is_none() || larger.answers.is_empty() {
            return larger;
        }
        add_findings(&mut outcome, larger);
    }

    if options.worlds_max.is_none() {
        restate_stop(&mut outcome, progress.check_time().unwrap_or(StopReason::Endless));
    }
    outcome.stats.elapsed = progress.elapsed();
    outcome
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

        // No property has faulted in this graph.
        if outcome.answers.keys().all(|id| ignores_copies(*id)) {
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

/// Adds what a larger part of the exact graph says of the open properties.
fn add_findings(outcome: &mut LivenessOutcome, larger: LivenessOutcome) {
    for (id, answer) in larger.answers {
        if outcome.answers.get(&id) == Some(&OPEN) {
            outcome.answers.insert(id, answer);
        }
    }
    if larger.settling.worlds >= outcome.settling.worlds {
        outcome.settling = larger.settling;
    }
    outcome.awaited.retain(|id| !larger.awaited.contains(id));
    outcome.awaited.extend(larger.awaited);
    outcome.has_forgotten |= larger.has_forgotten;
    outcome.fault = outcome.fault.take().or(larger.fault);
    outcome.stopped = outcome.stopped.and(larger.stopped);
    outcome.stats = larger.stats;
}

/// Gives another reason in place of a limit on worlds that nobody has asked for.
fn restate_stop(outcome: &mut LivenessOutcome, reason: StopReason) {
    for answer in outcome.answers.values_mut().filter(|answer| **answer == OPEN) {
        *answer = Answer::Unknown(Unknown::Stopped(reason));
    }
    if outcome.stopped == Some(StopReason::Worlds) {
        outcome.stopped = Some(reason);
    }
}
