//! Checks in which packets pile up or serials keep rising.

use super::recording::Recording;
use super::setup::{Setup, milestones_of};
use super::task::Task;
use crate::Error;
use crate::check::entries::{Exploration, Report};
use crate::check::plan;
use crate::check::request::Request;
use crate::internal::assert_verified;
use crate::notes::{Note, ReductionNote};
use crate::options::EngineKind;
use indexmap::IndexSet;
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::reduce::{PacketUse, packet_uses, with_compacted_logs};
use verdi_core::{PacketStore, Program};
use verdi_explore::{Coverage, Feature, Growth, IfEndless, explore_endless, find_growth};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_search::Searcher;

/// Whether all properties can be decided however many copies of packets there are.
pub(in crate::check) fn tolerates_piles(program: &Program, request: &Request) -> bool {
    let uses = packet_uses(program);
    plan::of(program, request).uses(Feature::Abstract)
        && program.network.packets == PacketStore::Bag
        && request.base.worlds_max.is_none()
        && !program.properties.values().any(|property| property.kind.needs_graph())
        && uses.properties.iter().chain([&uses.steps]).all(|it| *it != PacketUse::Count)
}

/// The program that is searched in abstract worlds, and the searches of its real ones. It has compacted logs,
/// if it has any.
fn real_runs<'a>(setup: &'a Setup, recording: &'a Recording) -> (&'a Arc<Program>, Searcher<'a>) {
    match recording.of_compacted.get() {
        Some(milestones) => (milestones.program(), Searcher::recording(milestones)),
        None => (setup.searched(), setup.searcher()),
    }
}

/// Takes random runs until one shows that worlds grow.
pub(in crate::check) async fn scout(task: Task<'_>, setup: Rc<Setup>) -> Result<Report, Error> {
    let Some(recording) = &setup.recording else { return Ok(Report::Nothing) };
    if let Some(compacted) = with_compacted_logs(setup.searched()) {
        assert_verified(&compacted);
        recording.of_compacted.get_or_init(|| Arc::new(milestones_of(&Arc::new(compacted), setup.request())));
    }

    let search = async {
        let (program, real) = real_runs(&setup, recording);
        find_growth(&*real.model(EngineKind::Jit), program, &task.desk.turn, &setup.options).await
    };
    let growth = setup.options.budget.spend_in_turns(search).await.ok().flatten();
    Ok(growth.map_or(Report::Nothing, |growth| Report::Grows(Some(Box::new(growth)))))
}

/// Searches the abstract worlds.
pub(in crate::check) async fn search(
    task: Task<'_>,
    setup: Rc<Setup>,
    growth: Rc<Growth>,
) -> Result<Report, Error> {
    let Some(recording) = setup.recording.clone() else { return Ok(Report::Nothing) };
    let search = async {
        let (program, real) = real_runs(&setup, &recording);
        let possible =
            recording.of_abstract_worlds.get_or_init(|| Arc::new(milestones_of(program, setup.request())));
        let question = IfEndless {
            program,
            reference: &|| Machine::without_keys(Interp::new(Arc::clone(program))),
            are_witnesses_real: &|| recording.unconfirmed().is_empty(),
        };

        let scratch = Searcher::recording(possible);
        let model = scratch.model(EngineKind::Jit);
        let make_real = || real.model(EngineKind::Jit);
        explore_endless(
            &make_real,
            &*model,
            (question, &growth),
            &task.desk.turn,
            &setup.options,
            &mut task.progress(),
        )
        .await
    };
    let Ok(Some((mut outcome, forgotten))) = setup.options.budget.spend_in_turns(search).await else {
        return Ok(Report::Nothing);
    };

    if let Some(retry) = setup.restore(&mut outcome, true)? {
        return Ok(Report::Retry(retry, Some(outcome)));
    }
    let Some(forgotten) = forgotten else { return Ok(Report::Runs(outcome)) };

    let has_only_piles = forgotten.serials.is_empty();
    let mut notes = Vec::from_iter(forgotten.piles.then_some(Note::Reduction(ReductionNote::Piles)));
    let serials: IndexSet<String> = forgotten.serials.into_iter().map(|serial| serial.name).collect();
    notes.extend(serials.into_iter().map(|name| Note::Reduction(ReductionNote::Renumbered { name })));
    if matches!(outcome.coverage, Coverage::Complete(_)) {
        notes.extend(task.search.unconfirmed_note(real_runs(&setup, &recording).0, &recording));
    }
    Ok(Report::Explored(Box::new(Exploration { notes, has_only_piles, ..Exploration::new(setup, outcome) })))
}
