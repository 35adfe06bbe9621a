//! Random runs in bursts, beside a search that does not end soon. They give no pass, and a run counts only
//! after the interpreter has replayed it on the check's own program.

use super::shrinking::shrink_runs;
use super::target::{Search, Target};
use super::task::Task;
use crate::Error;
use crate::check::entries::{BurstsOutcome, Report};
use crate::check::ledger::{Ledger, Source};
use crate::check::replay::verdicts::answers;
use std::collections::BTreeSet;
use std::sync::Arc;
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_explore::{Answer, Options, Outcome, Run, SamplingOptions, Strategy};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_search::Searcher;

/// A longer run would take too long to shrink.
const STEPS_MAX: u64 = 4_000;

/// Whether a single run can answer a property. With clocks, a deadlock needs a search of all worlds.
pub(in crate::check) fn can_answer(program: &Program, id: PropertyId) -> bool {
    let kind = program.properties[id].kind;
    !(kind.needs_graph() || kind == PropertyKind::NoDeadlock && program.clocks.is_some())
}

pub(in crate::check) async fn search(task: Task<'_>) -> Result<Report, Error> {
    let target = &task.target;
    let sampling = SamplingOptions { strategy: Strategy::Bursts, runs: u64::MAX, steps: STEPS_MAX };
    let others = target.program.properties.keys().filter(|id| !can_answer(&target.program, *id));
    let background = others.chain(target.implicit).collect();
    let options = Options { workers: 1, background, ..target.request.base.clone() };

    let mut replayed = BTreeSet::new();
    let mut report = |outcome: Outcome| {
        let mut found = Vec::new();
        for (id, answer) in target.program.properties.keys().zip(outcome.answers) {
            let Answer::Found(run) = answer else { continue };
            if replayed.insert(id) && is_real(task.search, target, id, &run) {
                found.push((id, run));
            }
        }
        Report::Bursts(BurstsOutcome { found, runs: outcome.stats.runs })
    };

    let outcome = {
        let searcher = Searcher::new(&target.program);
        let mut before_pause = |outcome| task.desk.report.set(Some(report(outcome)));
        let mut progress = task.progress();
        let engine = target.request.engine;
        let turn = &task.desk.turn;
        let runs =
            searcher.sample_in_turns(engine, (&sampling, &options), turn, &mut before_pause, &mut progress);
        options.budget.spend_in_turns(runs).await
    };
    Ok(outcome.map_or(Report::Nothing, report))
}

/// Shortens the runs of bursts that no other search has replaced.
pub(in crate::check) fn shorten(search: Search<'_>, target: &Target, ledger: &mut Ledger) {
    let Target { program, request, .. } = target;
    let of_bursts =
        |id| ledger.witness(id).filter(|it| it.source == Source::Bursts).map(|it| it.answer.clone());
    let mut runs =
        Vec::from_iter(program.properties.keys().map(|id| of_bursts(id).unwrap_or(Answer::NotFound)));
    if !runs.iter().any(Answer::is_found) {
        return;
    }

    shrink_runs(&Searcher::new(program), request.engine, &mut runs, &request.base);
    for (id, answer) in program.properties.keys().zip(runs) {
        if let Answer::Found(run) = answer
            && is_real(search, target, id, &run)
        {
            ledger.record_burst(id, run);
        }
    }
}

fn is_real(search: Search<'_>, target: &Target, id: PropertyId, run: &Run) -> bool {
    answers(&Machine::new(Interp::new(Arc::clone(&target.program))), search.files, id, run)
}
