//! Begins the search of a job, and holds it between its turns.

use super::board::{Board, Book};
use super::monitor::Monitor;
use super::tuning::SHARE_OF_MEMORY;
use crate::Error;
use crate::check::advice::size::grows_in_run;
use crate::check::entries::Report;
use crate::check::job::{Job, Method};
use crate::check::refinement;
use crate::check::search::setup::Setup;
use crate::check::search::target::Search;
use crate::check::search::task::{Desk, Task};
use crate::check::search::{bursts, endless, graph, second_opinion, worlds, zones};
use crate::check::time::standstill::Standstill;
use std::ops::ControlFlow;
use std::rc::Rc;
use verdi_explore::{Grant, Headway, InTurns, Stats};
use verdi_hir::lower::Refinement;

/// The search of a job that has begun.
pub(super) struct Running<'a> {
    desk: Rc<Desk>,
    search: InTurns<'a, Result<Report, Error>>,
}

impl<'a> Running<'a> {
    pub(super) fn begin(
        job: Job,
        board: &Board,
        (search, refinements): (Search<'a>, &'a [Refinement]),
        monitor: &'a Monitor<'_>,
    ) -> Self {
        let book = board.book(job.scope);
        let target = Rc::clone(&book.target);
        let setup = book.setup.clone().filter(|_| job.method.is_of_attempt());
        let title = match job.method {
            Method::Refinement(claim) | Method::Subject(claim) => {
                format!("{}: refines {}", search.title, refinements[claim].subject.name)
            }
            _ => search.title.to_owned(),
        };

        let show = {
            let target = Rc::clone(&target);
            let setup = setup.clone();
            move |stats: &Stats| {
                let advice = setup.as_deref().map(|setup| (setup, search.files));
                monitor.show(job, (&title, &target.program), stats, advice);
            }
        };
        let desk = Rc::new(Desk::default());
        let task =
            Task { search, target, variant: job.variant, desk: Rc::clone(&desk), show: Box::new(show) };

        let search: InTurns<'a, _> = match (job.method, setup) {
            (Method::Zones, _) => {
                let request = &task.target.request;
                let for_worlds = request.base.worlds_max.map(|worlds| book.zone_pace.work_for_worlds(worlds));
                let work_max = request.trial_of_zones.or(for_worlds).unwrap_or(u64::MAX);
                Box::pin(zones::search(task, work_max))
            }
            (Method::Bursts, _) => Box::pin(bursts::search(task)),
            (Method::Growth, _) => Box::pin(look_for_growth(task)),
            (Method::Refinement(claim), _) => Box::pin(refine(task, &refinements[claim])),
            (Method::Subject(claim), _) => {
                let refined = board.refinements[claim].as_ref().map(|it| it.extent()).unwrap_or_default();
                Box::pin(async move { Ok(carry(&task, &refinements[claim], &refined)) })
            }
            (method, Some(setup)) => begin_in_attempt(method, task, setup, book),
            (method, None) => unreachable!("{method:?} is added only to an attempt"),
        };
        Self { desk, search }
    }

    /// Gives the search a turn. It breaks with its last report, or pauses, perhaps with a report so far.
    pub(super) fn advance(
        &mut self,
        grant: Grant,
    ) -> ControlFlow<Result<Report, Error>, (Headway, Option<Report>)> {
        let headway = self.desk.turn.resume(self.search.as_mut(), grant)?;
        ControlFlow::Continue((headway, self.desk.report.take()))
    }
}

fn begin_in_attempt<'a>(
    method: Method,
    task: Task<'a>,
    setup: Rc<Setup>,
    book: &Book,
) -> InTurns<'a, Result<Report, Error>> {
    let cover = book.ledger.ticks().map(|ticks| ticks.outcome.clone());
    let stats = cover.as_ref().map(|cover| cover.stats).unwrap_or_default();
    match (method, cover, book.growth.clone()) {
        (Method::Worlds, ..) => Box::pin(worlds::search(task, setup)),
        (Method::Symbolic, ..) => Box::pin(worlds::search_symbolically(task, setup, SHARE_OF_MEMORY)),
        (Method::Scout, ..) => Box::pin(endless::scout(task, setup)),
        (Method::Abstract, _, Some(growth)) => Box::pin(endless::search(task, setup, growth)),
        (Method::Graph, ..) => Box::pin(graph::grow(task, setup, stats)),
        (Method::ReducedGraph, ..) => Box::pin(async move { graph::reduce(&task, &setup, &stats) }),
        (Method::PiledGraph, ..) => Box::pin(async move { graph::pile(&task, &setup, &stats) }),
        (Method::RealLoops, ..) => {
            let suspects = book.ledger.loops_that_need_bounds();
            Box::pin(async move { Ok(graph::find_real_loops(&task, &setup, suspects)) })
        }
        (Method::RandomRuns, Some(cover), _) => {
            Box::pin(async move { Ok(second_opinion::test(&setup, &cover)) })
        }
        (Method::Standstill, Some(cover), _) => Box::pin(async move {
            let engine = setup.request().engine;
            let options = task.within_turn(&setup.options);
            let found = Standstill::find(&setup.program, &cover, engine, &options, &mut task.progress());
            Ok(found.map_or(Report::Nothing, |found| Report::Standstill(setup.restore_standstill(found))))
        }),
        _ => unreachable!("{method:?} is added only after the job that it builds on"),
    }
}

/// Takes random runs until one shows growth. The work is their number.
async fn look_for_growth(task: Task<'_>) -> Result<Report, Error> {
    for run in 0.. {
        if run >= task.desk.turn.grant().until {
            task.desk.turn.pause(Headway { work: run, ..Headway::default() }).await;
        }
        match grows_in_run(&task.target.program, run, &task.target.request.base.budget) {
            Some(true) => return Ok(Report::Grows(None)),
            Some(false) => {}
            None => break,
        }
    }
    Ok(Report::Nothing)
}

async fn refine(task: Task<'_>, claim: &Refinement) -> Result<Report, Error> {
    let request = &task.target.request;
    let mut progress = task.progress();
    let question = (&*task.target.program, claim, task.variant);
    let search = refinement::decide(question, request, task.search.files, &task.desk.turn, &mut progress);

    Ok(match request.base.budget.spend_in_turns(search).await {
        Ok(ControlFlow::Break(result)) => Report::Refinement(Box::new(result)),
        Ok(ControlFlow::Continue(variant)) => Report::Again(variant),
        Err(limit) => Report::Refinement(Box::new(refinement::stopped(claim, limit.into()))),
    })
}

fn carry(task: &Task<'_>, claim: &Refinement, refined: &refinement::Extent) -> Report {
    let base = &task.target.request.base;
    let names = (task.target.program.name.as_str(), task.search.network);
    let search = || refinement::carried_invariants(claim, names, refined, base, &mut task.progress());
    base.budget.spend(search).map_or(Report::Nothing, Report::Carried)
}
