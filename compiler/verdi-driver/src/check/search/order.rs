//! Orders the steps of a run so that it is easy to read.

use verdi_core::Program;
use verdi_explore::{Answer, Outcome, reorder};
use verdi_machine::{Choice, Machine};

/// Lets each answer follow its request where that changes nothing else. A report shows such a call in one line.
pub(super) fn answer_calls_early(machine: &Machine, outcome: &mut Outcome) {
    let program = machine.program();
    for answer in outcome.answers.iter_mut().filter(|_| program.calls.is_some()) {
        if let Answer::Found(run) = answer {
            reorder(machine, &mut run.choices, |choice| (!draws_answer(program, choice), choice.clone()));
        }
    }
}

fn draws_answer(program: &Program, choice: &Choice) -> bool {
    let Some(calls) = &program.calls else { return false };
    let binders = program.network.rules[choice.rule].binders.iter().zip(&choice.args);
    let packets = binders.filter(|(binder, _)| binder.ty == program.special.packet);
    let mut bodies = packets.map(|(_, packet)| &packet.fields()[2]);
    bodies.any(|body| calls.ticket(body).is_some() && calls.is_answer(body))
}
