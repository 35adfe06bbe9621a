//! Decides liveness properties, after the search for all others.

use crate::check::rules::fires;
use crate::notes::Note;
use crate::options::EngineKind;
use crate::trace::{is_ignored, list};
use std::sync::Arc;
use verdi_core::{Fairness, Fire, Program, PropertyId, PropertyKind};
use verdi_explore::{
    Answer, Coverage, FairRules, Go, Lasso, LivenessOutcome, Options, Outcome, Stats, StopReason, Unknown,
    replay,
};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model};
use verdi_search::Searcher;

/// Adds the answers for liveness properties to an outcome. Returns notes for the reader of the verdicts.
pub(super) fn decide(
    program: &Arc<Program>,
    engine: EngineKind,
    options: &Options,
    outcome: &mut Outcome,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Vec<Note> {
    let live = program.properties.iter().filter(|(_, property)| property.kind.is_live());
    let live: Vec<PropertyId> = live.map(|(id, _)| id).collect();
    if live.is_empty() {
        return Vec::new();
    }
    if let Coverage::Stopped(reason @ (StopReason::Time | StopReason::Interrupted)) = outcome.coverage {
        for id in live {
            outcome.answers[id.as_u32() as usize] = Answer::Unknown(Unknown::Stopped(reason));
        }
        return vec![Note::LivenessNotBegun];
    }
    let assumed: Vec<Fairness> = program.network.rules.values().map(|rule| rule.fairness).collect();
    let fairness = FairRules { assumed: &assumed, less: &fairness_without_inputs(program) };
    let worlds = outcome.stats.visited();
    let search = || Searcher::new(program).liveness(engine, fairness, worlds, options, progress);
    let result =
        options.budget.spend(search).map_err(StopReason::from).unwrap_or_else(|reason| LivenessOutcome {
            answers: live.iter().map(|id| (*id, Answer::Unknown(Unknown::Stopped(reason)))).collect(),
            with_less_fairness: Vec::new(),
            vacuous: Vec::new(),
            fault: None,
            stopped: Some(reason),
            stats: Stats::default(),
        });
    let of_inputs = input_fairness_notes(program, &result);
    let mut notes = merge(program, outcome, result);
    let mut answers = live.iter().map(|id| &outcome.answers[id.as_u32() as usize]);
    if answers.any(is_stopped) && !outcome.is_stopped() {
        notes.extend(crate::check::size::bounds_note(program));
    }
    notes.extend(of_inputs);
    notes
}

fn is_stopped(answer: &Answer) -> bool {
    matches!(answer, Answer::Unknown(Unknown::Stopped(_)))
}

/// The fairness of each rule if clients may stop sending inputs at any time.
fn fairness_without_inputs(program: &Program) -> Vec<Fairness> {
    let rules = program.network.rules.iter();
    rules
        .map(|(id, rule)| match fires(program, id, |fire| matches!(fire, Fire::Input { .. })) {
            true => Fairness::None,
            false => rule.fairness,
        })
        .collect()
}

/// A note for each property that holds only because clients send inputs.
fn input_fairness_notes(program: &Arc<Program>, result: &LivenessOutcome) -> Vec<Note> {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    let note = |(id, lasso): &(PropertyId, Lasso)| Note::NeedsFairInputs {
        property: program.properties[*id].name.to_string(),
        network: program.network.name.to_string(),
        inputs: missing_inputs(&machine, lasso),
    };
    result.with_less_fairness.iter().map(note).collect()
}

/// The inputs that are enabled at the end of a lasso and that some handler would accept, but that its cycle does not
/// have.
fn missing_inputs(machine: &Machine, lasso: &Lasso) -> Option<String> {
    let program = machine.program();
    let without_inputs = fairness_without_inputs(program);
    let worlds = replay(machine, &lasso.choices).ok()?;
    let last = worlds.last()?;
    let is_missing = |choice: &Choice| {
        let rule = choice.rule.as_u32() as usize;
        program.network.rules[choice.rule].fairness != without_inputs[rule]
            && !lasso.choices[lasso.back..].contains(choice)
            && !is_ignored(&machine.step(last, choice).ran)
    };
    let missing: Vec<Choice> = machine.choices(last).enabled.into_iter().filter(is_missing).collect();
    (!missing.is_empty()).then(|| list(program, &missing))
}

/// Adds the result of a liveness search to the outcome. Returns a note for each `~>` whose left side is never true.
fn merge(program: &Program, outcome: &mut Outcome, result: LivenessOutcome) -> Vec<Note> {
    outcome.stats.elapsed += result.stats.elapsed;
    for (id, answer) in result.answers {
        outcome.answers[id.as_u32() as usize] = answer;
    }
    for (id, property) in &program.properties {
        let answer = &mut outcome.answers[id.as_u32() as usize];
        if property.kind == PropertyKind::NoFault && *answer == Answer::NotFound {
            *answer = match (&result.fault, result.stopped) {
                (Some(fault), _) => Answer::Found(fault.clone()),
                (None, Some(reason)) => Answer::Unknown(Unknown::Stopped(reason)),
                (None, None) => Answer::NotFound,
            };
        }
    }
    result
        .vacuous
        .into_iter()
        .map(|id| Note::Vacuous { property: program.properties[id].name.to_string() })
        .collect()
}
