//! The one loop that decides a check.
//!
//! Each search is a [`Job`] on the agenda. One job runs at a time, up to its next pause, and no job starts
//! another. What it reports goes into the ledger, and may be an [`Event`] that other jobs follow.
//!
//! | module | job |
//! | --- | --- |
//! | `board` | the jobs, and what is known in each scope |
//! | `successors`, `situation` | which jobs follow an event |
//! | `shares`, `takeover` | what each job may do next |
//! | `clock`, `tuning`, `zone_pace` | the work so far, and the shares of it |
//! | `running` | the search of a job |
//! | `events` | what a report changes |
//! | `monitor`, `status` | what the user sees meanwhile |

mod board;
mod clock;
mod events;
mod monitor;
mod running;
mod shares;
mod situation;
mod status;
mod successors;
mod takeover;
#[cfg(test)]
mod tests;
mod tuning;
mod zone_pace;

pub(super) use zone_pace::LONG_TICKS;

use super::conclusion::conclude;
use super::entries::Report;
use super::job::{Job, Method, Scope};
use super::reductions::Reductions;
use super::refinement::{self, RefinementResult};
use super::result::SearchResult;
use super::rounds::Rounds;
use super::search::bursts;
use super::search::target::{Search, Target};
use crate::Error;
use crate::reporter::Reporter;
use board::{Board, Book, Entry, Stage};
use monitor::Monitor;
use running::Running;
use shares::{Share, is_ahead_of, share_of};
use situation::situation;
use std::ops::ControlFlow;
use std::sync::Arc;
use successors::{Event, successors};
use verdi_core::{Program, PropertyId};
use verdi_explore::Grant;
use verdi_hir::lower::Refinement;

/// The results for all claims of a check.
pub(super) struct Decision {
    /// `None` if the refinements have left nothing to search for.
    pub(super) result: Option<SearchResult>,
    pub(super) refinements: Vec<RefinementResult>,
}

/// Decides the properties of a program. `requested` are the reductions that the request means for it.
///
/// # Errors
/// No memory of instants is long enough, or a file or a worker cannot be used.
pub(crate) fn decide_properties(
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    let Decision { result, .. } = decide(search, program, requested, &[], reporter)?;
    Ok(result.unwrap_or_else(|| unreachable!("only a refinement can replace the search")))
}

/// Decides the properties of a program, and some refinements.
///
/// # Errors
/// See [`decide_properties`].
pub(super) fn decide(
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    refinements: &[Refinement],
    reporter: &mut dyn Reporter,
) -> Result<Decision, Error> {
    let monitor = Monitor::new(reporter);
    let mut agenda = Agenda::new((search, program, requested), refinements, &monitor);
    let ended = agenda.run(&mut |_| {});
    let Agenda { mut board, running, .. } = agenda;
    drop(running);
    bursts::shorten(search, &board.check.target, &mut board.check.ledger);
    monitor.done();
    ended?;

    let has_search = board.check.stage != Stage::Unbegun && !board.is_all_carried();
    let Book { target, ledger, refusal, overdue, zone_pace, .. } = board.check;
    let result =
        has_search.then(|| conclude(search, &target, &ledger, (refusal, overdue, zone_pace.favors_zones)));
    let mut result = result.transpose()?;
    if let Some(SearchResult { outcome, .. }) = &mut result {
        outcome.stats.elapsed = outcome.stats.elapsed.max(monitor.began.elapsed());
    }
    Ok(Decision { result, refinements: board.refinements.into_iter().flatten().collect() })
}

struct Agenda<'a, 'r> {
    search: Search<'a>,
    refinements: &'a [Refinement],
    monitor: &'a Monitor<'r>,
    board: Board,
    /// The searches of the jobs that have begun.
    running: Vec<(Job, Running<'a>)>,
}

impl<'a, 'r> Agenda<'a, 'r> {
    fn new(
        (search, program, requested): (Search<'a>, &Arc<Program>, &Reductions),
        refinements: &'a [Refinement],
        monitor: &'a Monitor<'r>,
    ) -> Self {
        let target = Target::new(search, Arc::clone(program), search.request.clone(), requested.clone());
        let board = Board {
            entries: Vec::new(),
            round: None,
            rounds: Rounds::new(program, zone_pace::has_long_durations(program)),
            refinements: refinements.iter().map(|_| None).collect(),
            may_carry_all: refinement::may_carry_all(refinements, program, target.implicit),
            is_postponed: false,
            check: Book::new(target),
        };
        Self { search, refinements, monitor, board, running: Vec::new() }
    }

    /// Serves jobs until none is due. `observe` sees the board after each turn.
    fn run(&mut self, observe: &mut dyn FnMut(&Board)) -> Result<(), Error> {
        let mut events = vec![(Scope::Check, Event::Start)];
        loop {
            self.follow(events)?;
            observe(&self.board);
            events::read_budgets(&mut self.board);

            let own = self.next_own_job();
            events = if own.is_none() && events::begin_last_resort(&mut self.board, self.monitor) {
                vec![(Scope::Check, Event::Idle)]
            } else if let Some((job, share)) = self.beside_refinements(own) {
                self.serve(job, share)?
            } else {
                return Ok(());
            };
        }
    }

    /// The first job that does not have to wait, apart from those of refinements.
    fn next_own_job(&self) -> Option<(Job, Share)> {
        let entries = self.board.entries.iter().filter(|entry| !entry.job.method.refines());
        entries
            .map(|entry| (entry.job, share_of(&self.board, entry)))
            .find(|(_, share)| *share != Share::Wait)
    }

    /// A refinement goes on instead of another job, if that one has had its share. Large refinements run in
    /// order, so that none takes memory from another.
    fn beside_refinements(&self, own: Option<(Job, Share)>) -> Option<(Job, Share)> {
        let refinements = self.board.entries.iter().filter(|entry| entry.job.method.refines());
        let refinement = refinements.min_by_key(|entry| entry.work() >= tuning::LARGE_REFINEMENT);
        match (refinement, &own) {
            (Some(next), Some((_, Share::Until(_)))) if !is_ahead_of(&self.board, next) => own,
            (Some(next), None | Some((_, Share::Until(_)))) => Some((next.job, share_of(&self.board, next))),
            _ => own,
        }
    }

    /// Gives a job its turn, and records what it reports.
    fn serve(&mut self, job: Job, share: Share) -> Result<Vec<(Scope, Event)>, Error> {
        let grant = match share {
            Share::Drop | Share::Wait => return self.end(job, Ok(Report::Nothing)),
            _ if job.method == Method::Round => {
                return Ok(events::open_or_close_round(&mut self.board, self.search));
            }
            Share::Until(until) => Grant { until, end: None, answered: self.found_for(job) },
            Share::End(coverage, until) => Grant { until, end: Some(coverage), answered: Vec::new() },
        };

        let at = self.running.iter().position(|(other, _)| *other == job).unwrap_or_else(|| {
            let search = Running::begin(job, &self.board, (self.search, self.refinements), self.monitor);
            self.running.push((job, search));
            self.running.len() - 1
        });
        match self.running[at].1.advance(grant) {
            ControlFlow::Continue((headway, report)) => {
                Ok(events::pause(&mut self.board, job, headway, report))
            }
            ControlFlow::Break(report) => self.end(job, report),
        }
    }

    fn end(&mut self, job: Job, report: Result<Report, Error>) -> Result<Vec<(Scope, Event)>, Error> {
        self.running.retain(|(other, _)| *other != job);
        events::end(&mut self.board, job, report, (self.search, self.monitor))
    }

    /// By property: whether a job need not look for a run. Only bursts find no better ones than a round.
    fn found_for(&self, Job { scope, method, .. }: Job) -> Vec<bool> {
        let is_found = |id: PropertyId| match method {
            Method::Bursts => self.board.has_real_run(scope, id),
            _ => self.board.is_found(scope, id.as_u32() as usize),
        };
        self.board.book(scope).target.program.properties.keys().map(is_found).collect()
    }

    /// Adds the jobs that follow some events, and ends the searches of those that have left the board.
    fn follow(&mut self, mut events: Vec<(Scope, Event)>) -> Result<(), Error> {
        if events.is_empty() {
            return Ok(());
        }
        let has_begun = |entry: &Entry, job: &Job| entry.job == *job && entry.headway.is_some();
        let count = self.running.len();
        self.running.retain(|(job, _)| self.board.entries.iter().any(|entry| has_begun(entry, job)));
        if self.running.len() < count && self.board.is_postponed {
            events::release_memory(&self.board.check);
        }

        while !events.is_empty() {
            let (scope, event) = events.remove(0);
            for method in successors(event, &situation(&self.board, scope)) {
                events.extend(events::add(&mut self.board, Job { scope, method, variant: 0 })?);
            }
        }

        self.monitor.is_exploring.set(self.board.entry(Scope::Check, Method::Worlds).is_some());
        if let Some(ticks) = self.board.check.ledger.ticks() {
            self.monitor.figures.set(ticks.outcome.stats);
        }
        self.monitor.status.replace(status::status(&self.board));
        Ok(())
    }
}
