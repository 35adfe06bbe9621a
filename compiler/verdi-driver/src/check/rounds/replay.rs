//! A run of a round counts only if it has been replayed on the check's own program, without the added bounds.

use crate::check::search::SearchResult;
use crate::check::{lasso, replay};
use std::sync::Arc;
use verdi_core::{Program, PropertyId};
use verdi_diagnostics::Files;
use verdi_explore::Answer;
use verdi_interp::Interp;
use verdi_machine::Machine;

/// A run of the check that answers a property.
pub(super) struct Finding {
    pub(super) answer: Answer,
    /// For a lasso, the engine in which its cycle closes.
    pub(super) looping: Option<Machine>,
    /// Whether it is a lasso in which one of the check's own bounds holds back an own step.
    pub(super) needs_bound: bool,
    /// The limit of the round that has found it. A probe has none.
    pub(super) limit: Option<u64>,
}

/// The run of a round for a property, if it answers that property without the added bounds too.
pub(super) fn confirm(
    program: &Arc<Program>,
    files: &Files,
    round: &SearchResult,
    id: PropertyId,
) -> Option<Finding> {
    let added = &round.machine.program().bounds[program.bounds.len()..];
    let limit = added.first().map(|bound| bound.limit);
    let answer = &round.outcome.answers[id.as_u32() as usize];

    match answer {
        Answer::Found(run) => {
            let machine = Machine::new(Interp::new(Arc::clone(program)));
            let finding = Finding { answer: answer.clone(), looping: None, needs_bound: false, limit };
            replay::answers(&machine, files, id, run).then_some(finding)
        }
        Answer::Lasso(found) => {
            let mut looping = Program::clone(round.machine_of_lassos().program());
            looping.bounds.truncate(looping.bounds.len() - added.len());
            let machine = Machine::new(Interp::new(looping));
            if !lasso::violates(&machine, id, found) {
                return None;
            }
            let needs_bound = lasso::needs_bound(&machine, found, 0);
            Some(Finding { answer: answer.clone(), looping: Some(machine), needs_bound, limit })
        }
        Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => None,
    }
}
