//! Ticks and zones take turns, and the first to decide a check with clocks gives its result.
//!
//! Zones are a [`Rival`] of the fast search. `pace` says how much work they
//! get, `worker` runs them piece by piece, and `merge` combines the results if neither search decides all.
//! `news` tells the user what zones have found while ticks go on.

mod merge;
mod news;
mod pace;
mod worker;

pub(super) use pace::LONG_TICKS;

use super::decide::decide_with_ticks;
use super::reductions::Reductions;
use super::request::Request;
use super::search::{Search, SearchResult, ZoneOutcome, implicit_no_fault};
use super::{limit_first_worlds, plan};
use crate::Error;
use crate::notes::{Note, TimeNote};
use crate::options::ZoneUse;
use crate::reporter::Reporter;
use news::{News, with_news};
use pace::Pace;
use std::cell::OnceCell;
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::Program;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Coverage, Feature, Lead, Progress, Rival, Standing, Stats, StopReason, followed_by};
use verdi_hir::hir;
use verdi_machine::platform::Instant;
use verdi_zones::{Reason, decides};
use worker::Worker;

/// While ticks run, zones may take up one in so many bytes of the memory.
const SHARE_OF_MEMORY: u64 = 4;

/// Whether zones take part in the search of a program.
pub(super) fn has_zones(program: &Program, check: &hir::Check, request: &Request) -> bool {
    let implicit = implicit_no_fault(program, check);
    let has_claim = program.properties.iter().any(|(id, it)| decides(it.kind) && Some(id) != implicit);
    let plan = plan::of(program, request);
    plan.uses(Feature::ZonesOnly) && plan.uses(Feature::Clocks)
        || plan.uses(Feature::Zones) && (has_claim || are_all_for_zones(program))
}

/// Whether nothing may list the first worlds before zones have had a turn.
pub(super) fn defers_first_worlds(program: &Program, check: &hir::Check, request: &Request) -> bool {
    has_zones(program, check, request) && pace::has_many_offsets(program)
}

fn are_all_for_zones(program: &Program) -> bool {
    program.properties.values().all(|property| decides(property.kind))
}

/// Decides the properties of a program that [has zones](has_zones).
///
/// # Errors
/// Ticks refuse the program, and zones do not decide it.
pub(super) fn decide(
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    rivals: &mut [&mut dyn Rival],
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    let began = Instant::now();
    let mut turns = Turns::new(search, program);
    let mut result = if search.request.zones == ZoneUse::Only {
        turns.run_alone(u64::MAX, search, reporter);
        search.result_of_zones(program, turns.finish(StopReason::NeedsTicks))
    } else {
        let ticks = run_ticks(&mut turns, search, program, requested, rivals, reporter);
        conclude(&mut turns, ticks, search, program, reporter)?
    };

    if result.outcome.stats.counts_zones {
        result.outcome.stats.elapsed = began.elapsed();
    }
    Ok(result)
}

/// Searches with ticks, with zones and other rivals between their levels. `None` if zones have left ticks
/// nothing to do.
fn run_ticks(
    turns: &mut Turns,
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    rivals: &mut [&mut dyn Rival],
    reporter: &mut dyn Reporter,
) -> Option<Result<SearchResult, Error>> {
    let budget = &search.request.base.budget;
    if pace::has_many_offsets(program) {
        let steps = pace::steps_of_start(program);
        turns.run_for(steps, &mut |stats| reporter.progress(search.title, &stats));
        reporter.done();
        if turns.has_won() || turns.has_begun() && (budget.is_interrupted() || budget.is_late(Instant::now()))
        {
            return None;
        }
        if let Err(error) = limit_first_worlds(program, search.check, budget) {
            return Some(Err(error));
        }
    }

    let news = Rc::clone(&turns.news);
    let mut reporter = with_news(reporter, search, &news);
    let mut all = followed_by(Some(&mut *turns), rivals);
    let result = decide_with_ticks(search, program, requested, &mut all, &mut reporter);
    (!turns.has_won()).then_some(result)
}

/// The result of both searches. Zones go on if ticks have refused the program, or have run out of room.
fn conclude(
    turns: &mut Turns,
    ticks: Option<Result<SearchResult, Error>>,
    search: Search<'_>,
    program: &Arc<Program>,
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    let is_refusal = |it: &Diagnostic| it.code == codes::V0529 || it.code == codes::V0708;
    let mut ticks = match ticks {
        None => {
            let is_interrupted = search.request.base.budget.is_interrupted();
            let reason = if is_interrupted { StopReason::Interrupted } else { StopReason::Time };
            return Ok(search.result_of_zones(program, turns.finish(reason)));
        }
        Some(Err(Error::Program(errors))) if turns.may_win && errors.iter().all(is_refusal) => {
            return after_refusal(turns, errors, search, program, reporter);
        }
        Some(result) => result?,
    };

    if let Coverage::Stopped(StopReason::Worlds | StopReason::Memory) = ticks.outcome.coverage
        && (turns.has_begun() || turns.pace.favors_zones)
    {
        if let Some(memory) = search.request.base.budget.memory {
            (memory.release)();
        }
        turns.run_alone(u64::MAX, search, reporter);
    }
    if !turns.has_begun() {
        return Ok(ticks);
    }

    let zones = turns.finish(StopReason::Interrupted);
    let has_bug = zones.obstacle.is_some_and(|obstacle| obstacle.reason == Reason::Uncovered);
    if ticks.outcome.is_stopped() || turns.pace.favors_zones || has_bug {
        ticks.notes.extend(zones.obstacle.map(|obstacle| search.obstacle_note(obstacle)));
    }
    Ok(merge::merge(ticks, search.result_of_zones(program, zones)))
}

/// Gives zones a limited amount of work. The errors of ticks stay unless zones end or refute a claim.
fn after_refusal(
    turns: &mut Turns,
    errors: Vec<Diagnostic>,
    search: Search<'_>,
    program: &Arc<Program>,
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    turns.run_alone(turns.pace.work_after_refusal, search, reporter);
    let zones = turns.finish(StopReason::Worlds);
    if !zones.outcome.is_stopped() || zones.refutes_claim(program) {
        return Ok(search.result_of_zones(program, zones));
    }

    let note = zones
        .obstacle
        .map_or(Note::Time(TimeNote::ZonesDidNotEnd), |obstacle| search.obstacle_note(obstacle));
    Err(Error::Program(errors.into_iter().map(|error| error.note(note.to_string())).collect()))
}

/// The search with zones, as the one with ticks sees it.
struct Turns {
    program: Arc<Program>,
    pace: Pace,
    /// Whether zones can decide all properties.
    may_win: bool,
    /// The most memory of zones while ticks run.
    bytes_max: u64,
    news: Rc<OnceCell<News>>,
    worker: Worker,
    /// What ticks have cost in all their attempts.
    tick_steps: u64,
}

impl Turns {
    fn new(search: Search<'_>, program: &Arc<Program>) -> Self {
        let base = &search.request.base;
        let pace = Pace::of(program, search.request.zones);
        let work_max = base.worlds_max.map_or(u64::MAX, |worlds| pace.work_for_worlds(worlds));
        Self {
            program: Arc::clone(program),
            pace,
            may_win: are_all_for_zones(program),
            bytes_max: base.memory_max.map_or(u64::MAX, |max| max / SHARE_OF_MEMORY),
            news: Rc::default(),
            worker: Worker::new(search.zones(program, work_max)),
            tick_steps: 0,
        }
    }

    fn has_begun(&self) -> bool {
        self.worker.has_begun()
    }

    fn has_won(&self) -> bool {
        self.may_win && self.worker.outcome().is_some_and(|zones| !zones.outcome.is_stopped())
    }

    /// Runs zones for their share of some steps that ticks are about to take.
    fn run_for(&mut self, steps: u64, report: &mut dyn FnMut(Stats)) {
        self.tick_steps = self.tick_steps.saturating_add(steps);
        self.worker.run_until(self.pace.work_after(self.tick_steps), self.bytes_max, report);
        if let Some(zones) = self.worker.outcome() {
            self.news.get_or_init(|| News::of(&self.program, zones));
        }
    }

    /// Runs zones until they have done some work in all.
    fn run_alone(&mut self, work: u64, search: Search<'_>, reporter: &mut dyn Reporter) {
        self.worker.run_until(work, u64::MAX, &mut |stats| reporter.progress(search.title, &stats));
        reporter.done();
    }

    /// What zones have found. `reason` stops them if they have not ended.
    fn finish(&mut self, reason: StopReason) -> ZoneOutcome {
        self.worker.finish(reason)
    }
}

impl Rival for Turns {
    fn take_turn(&mut self, lead: Lead<'_>, progress: &mut Progress<'_>) -> Standing<'_> {
        if let Some(level) = lead.next_level {
            self.run_for(pace::steps_of_level(level), &mut |stats| progress.report(stats));
        }
        if self.has_won() { Standing::Won } else { Standing::Behind }
    }
}
