//! The machine as the specification of a history: an operation is possible in a state if the machine gives the recorded
//! answer there.

use super::Problem;
use super::states::{INITIAL, States};
use super::steps::{Steps, runs};
use crate::histories::answer::Answer;
use crate::histories::calls::RecordedCall;
use crate::linearize::{Call, Effect, Specification};
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use verdi_core::reduce::{Outcome, StateChange, distinguishes_callers, outcomes};
use verdi_core::{FaultKind, Program, Value};
use verdi_machine::Exhausted;
use verdi_machine::{NodeState, Sequential};

/// A cache is emptied when it has so many results.
const CACHED_MAX: usize = 100_000;

/// What the handlers of a machine show.
pub(super) struct Analysis {
    outcomes: Vec<Option<Vec<Outcome>>>,
    distinguishes_callers: bool,
}

impl Analysis {
    pub(super) fn of(program: &Program, is_keyed: bool) -> Self {
        Self { outcomes: outcomes(program, is_keyed), distinguishes_callers: distinguishes_callers(program) }
    }
}

/// The specification of one part.
pub(super) struct Oracle<'a> {
    problem: Problem<'a>,
    part: &'a [usize],
    states: States<'a>,
    /// The distinct pairs of an input and an answer, and the runs.
    operations: Vec<Operation>,
    /// What operations do to the state that neither only read it nor overwrite it.
    changes: StateChange,
    /// For a state and an operation, the state after it if it is possible.
    successors: FxHashMap<(u32, u32), Option<u32>>,
    /// For a state and a read, whether the state can grow to the recorded answer.
    prefixes: FxHashMap<(u32, u32), bool>,
    /// The limit of the interpreter, such as its fuel, that the machine exceeded.
    pub(super) limited: Option<FaultKind>,
}

/// An input with the recorded answer, or several in a row.
struct Operation {
    /// The positions in the part of the calls, or of one that stands for all equal ones.
    calls: Range<usize>,
    /// The position of the last call that the machine has reached from any state.
    reached: usize,
    effect: Effect,
    /// Whether it only returns a part of the state.
    shows: bool,
}

impl<'a> Oracle<'a> {
    /// The specification of a part, and its steps. The calls at the positions in `single` are not joined with others.
    pub(super) fn new(
        problem: Problem<'a>,
        part: &'a [usize],
        analysis: &Analysis,
        single: &BTreeSet<usize>,
    ) -> Result<(Self, Steps), Exhausted> {
        let mut oracle = Self {
            problem,
            part,
            states: States::new(problem.machine),
            operations: Vec::new(),
            changes: StateChange::Kept,
            successors: FxHashMap::default(),
            prefixes: FxHashMap::default(),
            limited: None,
        };
        let operations = oracle.classify(analysis)?;
        // Overwrites are left to the search, which needs them to rule out orders. They also keep the state small.
        let can_join = |at: usize| {
            let effect = oracle.effect(operations[at]);
            oracle.changes != StateChange::Kept
                && matches!(effect, Effect::Reads | Effect::Changes)
                && !single.contains(&at)
        };
        let mut runs = runs(&problem.calls.all, part, can_join).into_iter().peekable();
        let (mut steps, mut at) = (Steps::default(), 0);
        while at < part.len() {
            let (calls, operation) = match runs.next_if(|run| run.start == at) {
                Some(run) => (run.clone(), oracle.add(run, Effect::Changes, false)),
                None => (at..at + 1, operations[at]),
            };
            let (&RecordedCall { invoked, follows, .. }, last) =
                (oracle.call(at), oracle.call(calls.end - 1));
            steps.push(at, Call { invoked, returned: last.returned, operation, follows });
            at = calls.end;
        }
        Ok((oracle, steps))
    }

    /// The operation of each call.
    fn classify(&mut self, analysis: &Analysis) -> Result<Vec<u32>, Exhausted> {
        let mut known = BTreeMap::new();
        let mut operations = Vec::with_capacity(self.part.len());
        for at in 0..self.part.len() {
            self.problem.meter.check()?;
            let call = self.call(at);
            let is_chained = call.follows || at + 1 < self.part.len() && self.call(at + 1).follows;
            let caller = if analysis.distinguishes_callers { call.caller } else { 0 };
            let key = (caller, &call.input, &call.answer, is_chained.then_some(at));
            operations.push(*known.entry(key).or_insert_with(|| {
                let outcomes = analysis.outcomes[call.input.tag() as usize].as_ref().filter(|_| !is_chained);
                let (effect, after, shows) = effect(self.problem.machine.program(), outcomes, &call.answer);
                if effect == Effect::Changes && self.changes != StateChange::Changed {
                    self.changes = after;
                }
                self.add(at..at + 1, effect, shows)
            }));
        }
        Ok(operations)
    }

    fn add(&mut self, calls: Range<usize>, effect: Effect, shows: bool) -> u32 {
        self.operations.push(Operation { reached: calls.start, calls, effect, shows });
        self.operations.len() as u32 - 1
    }

    fn call(&self, at: usize) -> &'a RecordedCall {
        &self.problem.calls.all[self.part[at]]
    }

    /// The position of the call of a run that the machine did not get past from any state; `None` for a single call.
    pub(super) fn failing_call(&self, operation: u32) -> Option<usize> {
        let operation = &self.operations[operation as usize];
        (operation.calls.len() > 1).then_some(operation.reached)
    }

    /// The state after a call, if the machine gives the recorded answer.
    fn after(&mut self, state: Arc<NodeState>, call: &RecordedCall) -> Option<Arc<NodeState>> {
        let machine = self.problem.machine;
        match machine.apply(state, call.caller, call.input.clone()) {
            Ok(applied) => call.answer.agrees(machine.program(), &applied.outputs).then_some(applied.state),
            Err(fault) => {
                if matches!(fault.kind, FaultKind::OutOfFuel | FaultKind::TooLarge) {
                    self.limited.get_or_insert(fault.kind);
                }
                None
            }
        }
    }

    /// The state after an operation. Once a limit is reached, nothing is possible, and no result of the search is used.
    fn successor(&mut self, before: u32, operation: u32) -> Option<u32> {
        let calls = self.operations[operation as usize].calls.clone();
        let first = self.states.get(before);
        let mut state = Arc::clone(&first);
        for at in calls.clone() {
            self.problem.meter.check().ok()?;
            let reached = &mut self.operations[operation as usize].reached;
            *reached = at.max(*reached);
            state = self.after(state, self.call(at))?;
        }
        if Arc::ptr_eq(&first, &state) {
            return Some(before);
        }
        let origin = (calls.len() == 1).then(|| self.call(calls.start));
        Some(self.states.number(state, before, origin))
    }
}

impl Specification for Oracle<'_> {
    fn initial(&mut self) -> u32 {
        INITIAL
    }

    fn effect(&self, operation: u32) -> Effect {
        self.operations[operation as usize].effect
    }

    fn apply(&mut self, state: u32, operation: u32) -> Option<u32> {
        if let Some(after) = self.successors.get(&(state, operation)) {
            return *after;
        }
        let after = self.successor(state, operation);
        cache(&mut self.successors, (state, operation), after)
    }

    fn can_agree(&mut self, state: u32, operation: u32) -> bool {
        let Operation { ref calls, shows, .. } = self.operations[operation as usize];
        let call = self.call(calls.start);
        match (self.changes, &call.answer) {
            (StateChange::Kept, _) => self.apply(state, operation).is_some(),
            (StateChange::Grown, Answer::OneOf(recorded)) if shows => {
                if let Some(can_grow) = self.prefixes.get(&(state, operation)) {
                    return *can_grow;
                }
                let can_grow = can_grow_to(self.problem.machine, self.states.get(state), call, recorded);
                cache(&mut self.prefixes, (state, operation), can_grow)
            }
            _ => true,
        }
    }
}

fn cache<T: Copy>(results: &mut FxHashMap<(u32, u32), T>, key: (u32, u32), result: T) -> T {
    if results.len() == CACHED_MAX {
        results.clear();
    }
    results.insert(key, result);
    result
}

/// Whether the part of a state that a call returns can grow to one of the recorded answers.
fn can_grow_to(machine: &Sequential, state: Arc<NodeState>, call: &RecordedCall, recorded: &[Value]) -> bool {
    machine.apply(state, call.caller, call.input.clone()).map_or(true, |applied| {
        let [shown] = &applied.outputs[..] else { return false };
        let begins_so = |recorded: &Value| {
            recorded.tag() == shown.tag() && starts_with(&recorded.fields()[0], &shown.fields()[0])
        };
        recorded.iter().any(begins_so)
    })
}

/// What an operation with this answer does to any state, and whether it only returns a part of the state. `outcomes`
/// are those of its input.
fn effect(
    program: &Program,
    outcomes: Option<&Vec<Outcome>>,
    answer: &Answer,
) -> (Effect, StateChange, bool) {
    let Some(outcomes) = outcomes else { return (Effect::Changes, StateChange::Changed, false) };
    let is_possible = |outcome: &&Outcome| outcome.output.is_none_or(|tag| answer.may_be(program, tag));
    let possible: Vec<&Outcome> = outcomes.iter().filter(is_possible).collect();
    let count = |after| possible.iter().filter(|outcome| outcome.state == after).count();
    let (kept, anew, grown) = (count(StateChange::Kept), count(StateChange::Anew), count(StateChange::Grown));
    if kept == possible.len() {
        (Effect::Reads, StateChange::Kept, possible.iter().all(|outcome| outcome.returns_field))
    } else if outcomes.iter().all(|outcome| outcome.state == StateChange::Anew && !outcome.reads_state) {
        (Effect::Overwrites, StateChange::Anew, false)
    } else if anew == 1 && (possible.len() == 1 || *answer == Answer::Any && kept + anew == possible.len()) {
        (Effect::Sets, StateChange::Anew, false)
    } else {
        let after = if kept + grown == possible.len() { StateChange::Grown } else { StateChange::Changed };
        (Effect::Changes, after, false)
    }
}

/// Whether a string or list can grow to `whole` from `part`.
fn starts_with(whole: &Value, part: &Value) -> bool {
    match (whole, part) {
        (Value::Str(whole), Value::Str(part)) => whole.starts_with(&**part),
        (Value::List(whole), Value::List(part)) => whole.starts_with(part),
        _ => whole == part,
    }
}
