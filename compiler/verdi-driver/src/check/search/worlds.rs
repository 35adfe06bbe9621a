//! The search that was requested, and the symbolic one.

use super::setup::{Retry, Setup};
use super::task::Task;
use super::{checkpoint, hosts, swarm};
use crate::Error;
use crate::check::attempt::Restart;
use crate::check::entries::{Exploration, Report};
use crate::check::first_worlds::limit_first_worlds;
use crate::check::request::{Method, Request, Storage};
use crate::notes::Note;
use crate::options::EngineKind;
use std::rc::Rc;
use verdi_explore::{Checkpoints, Go, Options, Outcome, Stats, explore_symbolic};

/// Visits the worlds with the method of the request.
pub(in crate::check) async fn search(task: Task<'_>, setup: Rc<Setup>) -> Result<Report, Error> {
    let budget = &setup.options.budget;
    if task.target.defers_first_worlds() {
        limit_first_worlds(&task.target.program, task.search.check, budget)?;
    }

    let storage = &setup.request().storage;
    let storage =
        &Storage { resume_from: storage.resume_from.clone().filter(|_| setup.resumes), ..storage.clone() };
    let mut checkpoints = match checkpoint::open(task.search, storage, &setup.options, setup.searched()) {
        Ok(checkpoints) => checkpoints,
        Err(_) if setup.reductions.is_pruned_or_sliced() => {
            return Ok(Report::Retry(Retry::Restart(Restart::SavedWithAllData), None));
        }
        Err(_) if setup.reductions.has_strict_properties() => {
            return Ok(Report::Retry(Retry::Restart(Restart::SavedWithoutStrictProperties), None));
        }
        Err(error) => return Err(error.into()),
    };

    let mut reported = Stats::default();
    let mut progress = |stats: &Stats| {
        reported = *stats;
        (task.show)(stats);
        Go::On
    };
    let search = explore(&task, &setup, storage, &mut checkpoints, &mut progress);

    // Other hosts would wait for one that abandons its part, and a checkpoint needs all steps of a world or
    // none.
    let may_be_abandoned = storage.hosts.is_none() && storage.save_to.is_none();
    let searched = if may_be_abandoned { budget.spend_in_turns(search).await } else { Ok(search.await) };
    let (mut outcome, notes) = searched.unwrap_or_else(|limit| {
        Ok((Outcome::stopped(setup.program.properties.len(), limit.into(), reported), Vec::new()))
    })?;

    let may_have_detours = outcome.stats.has_detours;
    if let Some(retry) = setup.restore(&mut outcome, may_have_detours)? {
        return Ok(Report::Retry(retry, Some(outcome)));
    }
    let storage_notes = Vec::from_iter(checkpoint::note(storage, &checkpoints, outcome.is_stopped()));
    Ok(Report::Explored(Box::new(Exploration { notes, storage_notes, ..Exploration::new(setup, outcome) })))
}

/// Only the fast search in this process pauses. Some methods also return notes.
async fn explore(
    task: &Task<'_>,
    setup: &Setup,
    storage: &Storage,
    checkpoints: &mut Checkpoints,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> anyhow::Result<(Outcome, Vec<Note>)> {
    let Request { method, engine, .. } = *setup.request();
    let options = &setup.options;
    let outcome = match (method, &storage.hosts) {
        (Method::Fast, Some(file)) => {
            return hosts::share(file, storage, task.search.title, setup.searched(), options, progress);
        }
        (Method::Fast, None) => {
            let searcher = setup.searcher();
            let searched = searcher.fast_in_turns(checkpoints, &task.desk.turn, options, progress).await;
            searched.map_err(|why| checkpoint::cannot_resume(storage, &why))?
        }
        (Method::Reference, _) => setup.searcher().reference(options, progress),
        (Method::Random(sampling), _) => setup.searcher().sample(engine, &sampling, options, progress),
        (Method::Bitstate { searches, bytes }, _) => {
            let options = Options { memory_max: Some(bytes), ..options.clone() };
            return Ok(swarm::run(setup.searched(), engine, searches, &options, progress));
        }
    };
    Ok((outcome, Vec::new()))
}

/// Visits the worlds in sets, in one of `shares` parts of the memory.
pub(in crate::check) async fn search_symbolically(
    task: Task<'_>,
    setup: Rc<Setup>,
    shares: u64,
) -> Result<Report, Error> {
    let options =
        Options { memory_max: setup.options.memory_max.map(|max| max / shares), ..setup.options.clone() };
    let search = async {
        let searcher = setup.searcher();
        explore_symbolic(searcher.model(EngineKind::Jit), &task.desk.turn, &options, &mut task.progress())
            .await
    };
    let Ok(Some(mut outcome)) = options.budget.spend_in_turns(search).await else {
        return Ok(Report::Nothing);
    };

    Ok(match setup.restore(&mut outcome, false)? {
        Some(retry) => Report::Retry(retry, Some(outcome)),
        None if outcome.is_stopped() => Report::Runs(outcome),
        None => Report::Explored(Box::new(Exploration::new(setup, outcome))),
    })
}
