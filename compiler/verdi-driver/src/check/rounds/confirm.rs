//! A run of a round counts only if it has been replayed on the check's own program, without the added bounds.

use crate::check::lasso;
use crate::check::ledger::{Source, Witness};
use crate::check::replay::verdicts::answers;
use crate::check::result::SearchResult;
use std::cmp::Reverse;
use std::sync::Arc;
use verdi_core::{Program, PropertyId};
use verdi_diagnostics::Files;
use verdi_explore::Answer;
use verdi_interp::Interp;
use verdi_machine::Machine;

/// The run of a round for a property, if it answers that property without the added bounds too.
pub(super) fn confirm(
    program: &Arc<Program>,
    files: &Files,
    round: &SearchResult,
    id: PropertyId,
) -> Option<Witness> {
    let added = &round.machine.program().bounds[program.bounds.len()..];
    let source = Source::Round(Reverse(added.first()?.limit));
    let answer = &round.outcome.answers[id.as_u32() as usize];

    match answer {
        Answer::Found(run) => {
            let machine = Machine::new(Interp::new(Arc::clone(program)));
            answers(&machine, files, id, run).then(|| Witness::new(answer.clone(), source, None))
        }
        Answer::Lasso(found) => {
            let mut looping = Program::clone(round.looping.get(&id)?);
            looping.bounds.truncate(looping.bounds.len() - added.len());
            let looping = Arc::new(looping);
            let machine = Machine::new(Interp::new(Arc::clone(&looping)));
            lasso::violates(&machine, id, found).then(|| Witness::new(answer.clone(), source, Some(&looping)))
        }
        Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => None,
    }
}
