//! Ticks and zones take turns, and the first to decide a check with clocks gives its result.
//!
//! Work is counted and not timed, so the same search wins on every machine. `pace` says how much of it zones
//! get, `worker` runs them piece by piece, and `merge` combines the results if neither search decides all.
//! `news` tells the user what zones have found while ticks go on.

mod merge;
mod news;
mod pace;
mod worker;

pub(super) use pace::LONG_TICKS;

use super::decide::decide_with_ticks;
use super::limit_first_worlds;
use super::reductions::Reductions;
use super::request::Request;
use super::search::{Search, SearchResult, ZoneOutcome, implicit_no_fault};
use crate::Error;
use crate::notes::Note;
use crate::options::ZoneUse;
use crate::reporter::Reporter;
use news::{News, NewsReporter};
use pace::Pace;
use std::fmt::{self, Debug, Formatter};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use verdi_core::Program;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Coverage, Level, LevelHook, Stats, StopReason};
use verdi_hir::hir;
use verdi_machine::platform::{CAN_UNWIND, Instant};
use verdi_zones::decides;
use worker::Worker;

/// While ticks run, zones may take up one in so many bytes of the memory.
const SHARE_OF_MEMORY: u64 = 4;

/// Whether zones take part in the search of a program.
pub(super) fn has_zones(program: &Program, check: &hir::Check, request: &Request) -> bool {
    let implicit = implicit_no_fault(program, check);
    let has_claim = program.properties.iter().any(|(id, it)| decides(it.kind) && Some(id) != implicit);
    program.clocks.is_some()
        && match request.zones {
            ZoneUse::Auto => has_claim || are_all_for_zones(program),
            ZoneUse::Only => true,
            ZoneUse::Off => false,
        }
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
    reporter: &mut dyn Reporter,
) -> Result<SearchResult, Error> {
    let began = Instant::now();
    let turns = Arc::new(Turns::new(search, program));
    let mut result = if search.request.zones == ZoneUse::Only {
        turns.run_alone(u64::MAX, search, reporter);
        search.result_of_zones(program, turns.finish(StopReason::NeedsTicks))
    } else {
        let ticks = run_ticks(&turns, search, program, requested, reporter);
        conclude(&turns, ticks, search, program, reporter)?
    };

    if result.outcome.stats.counts_zones {
        result.outcome.stats.elapsed = began.elapsed();
    }
    Ok(result)
}

/// Searches with ticks, with zones between their levels. `None` if zones have left ticks nothing to do.
fn run_ticks(
    turns: &Arc<Turns>,
    search: Search<'_>,
    program: &Arc<Program>,
    requested: &Reductions,
    reporter: &mut dyn Reporter,
) -> Option<Result<SearchResult, Error>> {
    let budget = &search.request.base.budget;
    if pace::has_many_offsets(program) {
        let steps = pace::steps_of_start(program);
        let has_won = turns.take_turn(steps, &mut |stats| reporter.progress(search.title, &stats));
        reporter.done();
        if has_won || turns.has_begun() && (budget.is_interrupted() || budget.is_late(Instant::now())) {
            return None;
        }
        if let Err(error) = limit_first_worlds(program, search.check, budget) {
            return Some(Err(error));
        }
    }

    let mut request = search.request.clone();
    request.base.level_hook = Some(Arc::<Turns>::clone(turns));
    if !CAN_UNWIND {
        request.base.budget.interrupt = Arc::clone(&turns.has_overtaken);
    }
    let search = Search { request: &request, ..search };
    let mut reporter = NewsReporter { inner: reporter, search, untold: Some(&turns.news) };
    let ended =
        catch_unwind(AssertUnwindSafe(|| decide_with_ticks(search, program, requested, &mut reporter)));
    match ended {
        Ok(result) if !turns.has_overtaken.load(Ordering::Relaxed) => Some(result),
        Err(payload) if !payload.is::<Overtaken>() => resume_unwind(payload),
        Ok(_) | Err(_) => {
            reporter.done();
            None
        }
    }
}

/// The result of both searches. Zones go on if ticks have refused the program, or have run out of room.
fn conclude(
    turns: &Turns,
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
    if ticks.outcome.is_stopped() || turns.pace.favors_zones {
        ticks.notes.extend(zones.obstacle.map(|obstacle| search.obstacle_note(obstacle)));
    }
    Ok(merge::merge(ticks, search.result_of_zones(program, zones)))
}

/// Gives zones a limited amount of work. The errors of ticks stay unless zones end or refute a claim.
fn after_refusal(
    turns: &Turns,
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

    let note = zones.obstacle.map_or(Note::ZonesDidNotEnd, |obstacle| search.obstacle_note(obstacle));
    Err(Error::Program(errors.into_iter().map(|error| error.note(note.to_string())).collect()))
}

/// Unwinds the search with ticks, with all its attempts and second opinions, once zones have won.
struct Overtaken;

/// The search with zones, as the one with ticks sees it.
struct Turns {
    program: Arc<Program>,
    pace: Pace,
    /// Whether zones can decide all properties.
    may_win: bool,
    /// The most memory of zones while ticks run.
    bytes_max: u64,
    /// Whether zones have won while ticks ran. Where ticks cannot be unwound, this interrupts them. No user
    /// can do that there: the host ends the whole module instead.
    has_overtaken: Arc<AtomicBool>,
    news: OnceLock<News>,
    state: Mutex<State>,
}

struct State {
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
            has_overtaken: Arc::default(),
            news: OnceLock::new(),
            state: Mutex::new(State { worker: Worker::new(search.zones(program, work_max)), tick_steps: 0 }),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn has_begun(&self) -> bool {
        self.state().worker.has_begun()
    }

    /// Runs zones for their share of some steps that ticks are about to take. Returns whether they have won.
    fn take_turn(&self, steps: u64, report: &mut dyn FnMut(Stats)) -> bool {
        let mut state = self.state();
        state.tick_steps = state.tick_steps.saturating_add(steps);
        let work = self.pace.work_after(state.tick_steps);
        state.worker.run_until(work, self.bytes_max, report);

        let Some(zones) = state.worker.outcome() else { return false };
        self.news.get_or_init(|| News::of(&self.program, zones));
        self.may_win && !zones.outcome.is_stopped()
    }

    /// Runs zones until they have done some work in all.
    fn run_alone(&self, work: u64, search: Search<'_>, reporter: &mut dyn Reporter) {
        self.state().worker.run_until(work, u64::MAX, &mut |stats| reporter.progress(search.title, &stats));
        reporter.done();
    }

    /// What zones have found. `reason` stops them if they have not ended.
    fn finish(&self, reason: StopReason) -> ZoneOutcome {
        self.state().worker.finish(reason)
    }
}

impl LevelHook for Turns {
    fn before_level(&self, level: Level, report: &mut dyn FnMut(Stats)) {
        if self.take_turn(pace::steps_of_level(level), report) {
            self.has_overtaken.store(true, Ordering::Relaxed);
            if CAN_UNWIND {
                resume_unwind(Box::new(Overtaken));
            }
        }
    }
}

impl Debug for Turns {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.debug_struct("Turns").finish_non_exhaustive()
    }
}
