//! A run of a round counts only if it has been replayed on the check's own program: without the added bounds,
//! and with the check's own lateness.

use crate::check::lasso;
use crate::check::ledger::{Source, Witness};
use crate::check::replay::verdicts::answers;
use crate::check::result::SearchResult;
use crate::check::time;
use std::cmp::Reverse;
use std::sync::Arc;
use verdi_core::{Program, PropertyId};
use verdi_diagnostics::Files;
use verdi_explore::{Answer, Lasso};
use verdi_interp::Interp;
use verdi_machine::Machine;

const UNROLLED_STEPS_MAX: usize = 100_000;

/// The run of a round for a property, if it answers that property without the added bounds too.
pub(super) fn confirm(
    program: &Arc<Program>,
    files: &Files,
    round: &SearchResult,
    id: PropertyId,
) -> Option<Witness> {
    let added = &round.machine.program().bounds[program.bounds.len()..];
    let source = match is_punctual(program, round) {
        true => Source::Punctual,
        false => Source::Round(Reverse(added.first()?.limit)),
    };
    let answer = &round.outcome.answers[id.as_u32() as usize];

    match answer {
        Answer::Found(run) => {
            let machine = Machine::new(Interp::new(Arc::clone(program)));
            answers(&machine, files, id, run).then(|| Witness::new(answer.clone(), source, None))
        }
        Answer::Lasso(found) => {
            let searched = round.looping.get(&id)?;
            let looping = Arc::new(match source {
                Source::Punctual => with_memory_of(program, searched),
                _ => {
                    let bounds = searched.bounds[..searched.bounds.len() - added.len()].to_vec();
                    Program { bounds, ..Program::clone(searched) }
                }
            });
            let machine = Machine::new(Interp::new(Arc::clone(&looping)));
            let later = (source == Source::Punctual).then(|| past_lateness(program, found)).flatten();
            let mut lassos = std::iter::once(found.clone()).chain(later);
            let real = lassos.find(|lasso| lasso::violates(&machine, id, lasso))?;
            Some(Witness::new(Answer::Lasso(real), source, Some(&looping)))
        }
        Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => None,
    }
}

/// Unrolls a lasso until a timer that cannot fire is as late as the check counts, so that its cycle closes.
/// `None` if that takes too many steps.
fn past_lateness(program: &Program, lasso: &Lasso) -> Option<Lasso> {
    let clocks = program.clocks.as_ref()?;
    let cycle = &lasso.choices[lasso.back..];
    let ticks: u64 = cycle.iter().map(|choice| choice.tick_count(program)).sum();
    let turns = (clocks.late.unwrap_or(0) / clocks.step).unsigned_abs().checked_div(ticks)? + 1;

    let steps =
        usize::try_from(turns).ok()?.checked_mul(cycle.len()).filter(|it| *it <= UNROLLED_STEPS_MAX)?;
    let choices = lasso.choices.iter().chain(cycle.iter().cycle().take(steps)).cloned().collect();
    Some(Lasso { choices, back: lasso.back + steps, case: lasso.case })
}

/// The program of a check for a loop in which instants are forgotten as in another program.
fn with_memory_of(program: &Program, other: &Program) -> Program {
    let mut program = time::for_infinite_runs(program.clone());
    if let Some((own, other)) = program.clocks.as_mut().zip(other.clocks.as_ref()) {
        own.memory.clone_from(&other.memory);
    }
    program
}

/// Whether a round has allowed less lateness than the program of its check.
pub(super) fn is_punctual(program: &Program, round: &SearchResult) -> bool {
    late(round.machine.program()) != late(program)
}

fn late(program: &Program) -> Option<i64> {
    program.clocks.as_ref()?.late
}
