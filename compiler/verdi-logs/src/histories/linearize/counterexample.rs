//! Explains why a history is not linearizable.

use super::Problem;
use super::steps::Steps;
use crate::histories::calls::RecordedCall;
use crate::histories::report::{Candidate, Counterexample, Lane, OrderedOperation};
use crate::linearize::DeadEnd;
use std::sync::Arc;
use verdi_core::{FieldId, show};
use verdi_machine::Exhausted;
use verdi_machine::NodeState;

/// The most operations of an order, and of a history, that are shown.
const OPERATIONS_MAX: usize = 12;
/// The most candidates without a return that are shown.
const OPEN_MAX: usize = 4;

/// The counterexample for a search that got stuck in a part of a history.
pub(super) fn counterexample(
    problem: Problem<'_>,
    part: &[usize],
    steps: &Steps,
    stuck: &DeadEnd,
) -> Result<Counterexample, Exhausted> {
    let calls = &problem.calls.all;
    let (ordered, blocked) = (steps.calls_of(part, &stuck.order), steps.calls_of(part, &[stuck.blocked])[0]);
    let mut order = Vec::new();
    let mut state = problem.machine.initial();
    for (place, &call) in (1..).zip(&ordered) {
        problem.meter.check()?;
        #[expect(clippy::expect_used, reason = "handlers are deterministic")]
        let applied = problem
            .machine
            .apply(state, calls[call].caller, calls[call].input.clone())
            .expect("it had no fault before");
        state = applied.state;
        if place + OPERATIONS_MAX > ordered.len() {
            let (process, text) = (problem.process(call), problem.input_text(call));
            order.push(OrderedOperation { place, process, text, state: problem.state_text(&state) });
        }
    }
    let candidates = candidates(calls, steps.calls_of(part, &stuck.candidates));
    let (lanes, left_out) = lanes(problem, part, &ordered, blocked, &candidates);
    let before = &problem.text[..calls[blocked].span.start as usize];
    Ok(Counterexample {
        lanes,
        left_out,
        order_length: ordered.len(),
        order,
        state: problem.state_text(&state),
        next: candidates.iter().map(|&call| problem.candidate(&state, call)).collect(),
        blocked: problem.input_text(blocked),
        line: before.bytes().filter(|byte| *byte == b'\n').count() + 1,
    })
}

/// The candidates to show: those that returned, and the last of the others, most of which were abandoned long ago.
fn candidates(calls: &[RecordedCall], all: Vec<usize>) -> Vec<usize> {
    let (mut shown, open): (Vec<usize>, Vec<usize>) =
        all.iter().partition(|call| calls[**call].returned.is_some());
    shown.extend(open.iter().rev().take(OPEN_MAX));
    shown.sort_by_key(|call| calls[*call].invoked);
    shown
}

/// The candidates, and the last operations that began before the blocked one returned. Also returns the number of
/// earlier operations.
fn lanes(
    problem: Problem<'_>,
    part: &[usize],
    order: &[usize],
    blocked: usize,
    candidates: &[usize],
) -> (Vec<Lane>, usize) {
    let calls = &problem.calls.all;
    let end = calls[blocked].returned;
    let has_begun = |call: &&usize| end.is_none_or(|end| calls[**call].invoked < end);
    let mut last: Vec<usize> = part.iter().filter(has_begun).copied().collect();
    let earlier: Vec<usize> = last.drain(..last.len().saturating_sub(OPERATIONS_MAX)).collect();
    let is_candidate = |call: &usize| candidates.contains(call);
    let left_out = earlier.iter().filter(|call| !is_candidate(call)).count();
    let shown: Vec<usize> = earlier.into_iter().filter(is_candidate).chain(last).collect();
    let mut moments: Vec<u64> = shown
        .iter()
        .flat_map(|&call| [Some(calls[call].invoked), calls[call].returned])
        .flatten()
        .filter(|moment| end.is_none_or(|end| *moment <= end))
        .collect();
    moments.sort_unstable();
    moments.dedup();
    let position = |moment: u64| moments.binary_search(&moment).ok();
    let lane = |call: usize| {
        let RecordedCall { answer, invoked, returned, .. } = &calls[call];
        Lane {
            process: problem.process(call),
            text: format!("{} -> {}", problem.input_text(call), answer.show(problem.machine.program())),
            from: position(*invoked).unwrap_or(0),
            to: returned.and_then(position),
            place: order.iter().rposition(|ordered| *ordered == call).map(|place| place + 1),
            blocked: call == blocked,
        }
    };
    (shown.into_iter().map(lane).collect(), left_out)
}

impl Problem<'_> {
    fn process(self, call: usize) -> String {
        self.calls.processes[self.calls.all[call].caller as usize].clone()
    }

    fn input_text(self, call: usize) -> String {
        let program = self.machine.program();
        show(program, program.special.input, &self.calls.all[call].input)
    }

    fn state_text(self, state: &NodeState) -> String {
        let program = self.machine.program();
        let fields = program.kind_of(0).fields.iter();
        let fields: Vec<String> = fields
            .map(|(id, field): (FieldId, _)| {
                format!("{} = {}", field.name, show(program, field.ty, state.field(id)))
            })
            .collect();
        fields.join(", ")
    }

    /// Compares the recorded answer of a call with that of the machine in a state.
    fn candidate(self, state: &Arc<NodeState>, call: usize) -> Candidate {
        let (program, recorded) = (self.machine.program(), &self.calls.all[call]);
        let (machine, agrees) =
            match self.machine.apply(Arc::clone(state), recorded.caller, recorded.input.clone()) {
                Ok(applied) => {
                    let output = program.special.output;
                    let texts: Vec<_> =
                        applied.outputs.iter().map(|value| show(program, output, value)).collect();
                    let text = if texts.is_empty() { "nothing".into() } else { texts.join(", ") };
                    (text, recorded.answer.agrees(program, &applied.outputs))
                }
                Err(fault) => (format!("a runtime error: {}", fault.kind), false),
            };
        Candidate {
            process: self.process(call),
            text: self.input_text(call),
            recorded: recorded.answer.show(program),
            machine,
            agrees,
        }
    }
}
