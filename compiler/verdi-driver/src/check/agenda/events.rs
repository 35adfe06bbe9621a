//! What the reports of jobs change on the board, and which events they are.

use super::board::{Board, Book, Entry, Stage};
use super::monitor::Monitor;
use super::shares::{is_last_chance, new_runs_of_round, round_room, worlds_of_round};
use super::status::news_of_zones;
use super::successors::Event;
use super::tuning::{LARGE_REFINEMENT, LAST_WORLDS_MIN, ROUND_WORLDS, last_worlds};
use crate::Error;
use crate::check::advice::size::HINT_FROM;
use crate::check::attempt::Restart;
use crate::check::conclusion::conclude;
use crate::check::entries::{Report, Retry};
use crate::check::job::{Job, Method, Scope};
use crate::check::ledger::stop_reason;
use crate::check::rounds::{Growth, RoundEnd, record};
use crate::check::search::second_opinion;
use crate::check::search::setup::Setup;
use crate::check::search::target::{Search, overdue};
use crate::check::verdict::is_undecided;
use std::rc::Rc;
use std::sync::Arc;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Coverage, Feature, Headway, StopReason, Stride};

type Events = Vec<(Scope, Event)>;

pub(super) fn read_budgets(board: &mut Board) {
    for book in board.round.iter_mut().chain([&mut board.check]) {
        book.overdue = overdue(&book.target.request.base.budget);
    }
}

/// Puts a job on the board, unless one with its method is there. The first one for worlds begins an attempt.
///
/// # Errors
/// The check cannot be searched.
pub(super) fn add(board: &mut Board, job: Job) -> Result<Events, Error> {
    let Job { scope, method, .. } = job;
    if method == Method::Worlds && board.book(scope).stage == Stage::Unbegun {
        drop_carried(board, scope);
        let book = board.book_mut(scope);
        book.stage = Stage::Exploring;
        match Setup::first(&book.target) {
            Ok(setup) => book.setup = Some(Rc::new(setup)),
            Err(error) => return refuse(board, scope, error),
        }
    }

    let is_new = board.entry(scope, method).is_none();
    let book = board.book_mut(scope);
    if method == Method::Zones && book.stage == Stage::Unbegun {
        book.stage = Stage::Partial;
    }
    if is_new && (book.setup.is_some() || !method.is_of_attempt()) {
        let at = board.entries.partition_point(|entry| entry.job.rank() < job.rank());
        board.entries.insert(at, Entry { job, headway: None });
    }
    Ok(Vec::new())
}

/// Spares the search of the check the invariants that refinements have carried by now.
fn drop_carried(board: &mut Board, scope: Scope) {
    if scope == Scope::Check && board.refinements.iter().any(Option::is_some) {
        let mut program = Arc::clone(&board.check.target.program);
        board.refinements.iter().flatten().for_each(|it| it.drop_carried(Arc::make_mut(&mut program)));
        board.check.target = Rc::new(board.check.target.with_program(program));
    }
}

/// Notes how far a job has come, and records what it has found so far.
pub(super) fn pause(board: &mut Board, job: Job, headway: Headway, report: Option<Report>) -> Events {
    let Job { scope, method, .. } = job;
    let mut events = Vec::new();
    let was_small = board.entry(scope, method).is_some_and(|entry| entry.work() < LARGE_REFINEMENT);
    if method.refines() && was_small && headway.work >= LARGE_REFINEMENT {
        events.push((scope, Event::Large(method)));
    }

    let book = board.book_mut(scope);
    if method.explores() {
        book.clock.advance(&headway);
    }
    if !book.is_explored() && book.has_taken_long() && !std::mem::replace(&mut book.is_large, true) {
        events.push((scope, Event::Large(Method::Worlds)));
    }
    match report {
        Some(Report::Graph(graph)) => {
            events.push((scope, Event::News));
            events.extend(book.ledger.record_graph(*graph).then_some((scope, Event::LoopNeedsBound)));
        }
        Some(Report::Bursts(bursts)) => {
            events.extend((!bursts.found.is_empty()).then_some((scope, Event::News)));
            book.ledger.record_bursts(bursts);
        }
        _ => {}
    }

    if let Some(entry) = board.entries.iter_mut().find(|entry| entry.job == job) {
        entry.headway = Some(headway);
    }
    events
}

/// Takes a job from the board, and records its last report.
///
/// # Errors
/// The check cannot be searched.
pub(super) fn end(
    board: &mut Board,
    job: Job,
    report: Result<Report, Error>,
    (search, monitor): (Search<'_>, &Monitor<'_>),
) -> Result<Events, Error> {
    let Job { scope, method, .. } = job;
    board.entries.retain(|entry| entry.job != job);
    let report = match report {
        Ok(report) => report,
        Err(error) => return refuse(board, scope, error),
    };

    if !board.refinements.is_empty() {
        release_memory(&board.check);
    }
    if is_crowded_out(board, job, &report) {
        return make_room(board, job, report, monitor);
    }

    let mut events = Vec::new();
    let mut has_passed = false;
    let mut doubt = None;
    let book = board.book_mut(scope);
    match (report, method) {
        (Report::Nothing, Method::Growth) => board.rounds.growth = Growth::NotSeen,
        // A round that is of no use has no successor.
        (Report::Nothing, Method::Round) => {
            take_round(board);
            return Ok(vec![(scope, Event::News)]);
        }
        (Report::Nothing, _) => {}
        (Report::Again(variant), _) => events = add(board, Job { variant, ..job })?,
        (Report::Retry(retry, runs), _) => {
            runs.into_iter().for_each(|runs| book.ledger.record_runs(method, &runs));
            doubt = Some(retry);
        }
        (Report::Explored(exploration), _) => book.ledger.record_exploration(method, *exploration),
        (Report::Runs(runs), _) => book.ledger.record_runs(method, &runs),
        (Report::Bursts(bursts), _) => book.ledger.record_bursts(bursts),
        (Report::Zones(zones), _) => {
            if scope == Scope::Check {
                monitor.news.replace(news_of_zones(search, &book.target, &zones));
            }
            book.ledger.record_zones(*zones);
        }
        (Report::Graph(graph), _) => {
            doubt = book.setup.as_ref().and_then(|setup| setup.retry_if_too_large(graph.cut_by));
            events.extend(book.ledger.record_graph(*graph).then_some((scope, Event::LoopNeedsBound)));
        }
        (Report::RealLoops(loops, next), _) => {
            book.ledger.record_real_loops(loops);
            events = next.map_or(Ok(Vec::new()), |variant| add(board, Job { variant, ..job }))?;
        }
        (Report::Standstill(standstill), _) => book.ledger.record_standstill(standstill),
        (Report::Grows(growth), _) => {
            match growth {
                Some(growth) => book.growth = Some(Rc::from(growth)),
                None => board.rounds.growth = Growth::Seen,
            }
            events.push((scope, Event::Grows(method)));
        }
        (Report::Refinement(result), Method::Refinement(claim)) => {
            has_passed = result.has_passed();
            board.refinements[claim] = Some(*result);
        }
        (Report::Carried(carried), Method::Subject(claim)) => {
            board.refinements[claim].iter_mut().for_each(|result| result.carry(carried.clone()));
        }
        (Report::Refinement(_) | Report::Carried(_), _) => unreachable!("{method:?} decides no refinement"),
    }
    events.push((scope, Event::Ended { method, has_passed }));

    let is_explored = board.book(scope).stage == Stage::Exploring
        && !board.entries.iter().any(|entry| entry.job.scope == scope && entry.job.method.explores());
    if is_explored && doubt.is_none() {
        doubt = second_opinion::retry(board.book(scope).setup.as_deref(), board.book(scope).coverage());
    }
    match doubt {
        Some(retry) => begin_again(board, scope, retry, monitor),
        None if is_explored => Ok([events, explored(board.book_mut(scope), scope)].concat()),
        None => Ok(events),
    }
}

/// Whether the memory has run out while a refinement and the search for the other claims both had some.
fn is_crowded_out(board: &Board, job: Job, report: &Report) -> bool {
    let is_full = |reason: Option<StopReason>| reason == Some(StopReason::Memory);
    let has_own_search = board.entries.iter().any(|it| it.job.method.is_of_attempt() && it.headway.is_some());
    job.scope == Scope::Check
        && board.check.setup.is_some()
        && match report {
            Report::Explored(own) => board.is_refining() && is_full(stop_reason(&own.outcome)),
            Report::Graph(own) => board.is_refining() && is_full(own.cut_by),
            Report::Refinement(refinement) => {
                has_own_search && !board.is_postponed && is_full(refinement.stopped)
            }
            _ => false,
        }
}

/// Postpones the search for the other claims until the refinements have ended, which then have all the
/// memory.
fn make_room(board: &mut Board, job: Job, report: Report, monitor: &Monitor<'_>) -> Result<Events, Error> {
    board.is_postponed = true;
    take_round(board);
    match report {
        Report::Explored(own) => board.check.ledger.record_runs(job.method, &own.outcome),
        Report::Graph(own) => _ = board.check.ledger.record_graph(*own),
        _ => _ = add(board, job)?,
    }

    // A search of worlds first ends, so that its runs are kept.
    if board.headway(Scope::Check, Method::Worlds).is_some() {
        return Ok(vec![(Scope::Check, Event::News)]);
    }
    begin_again(board, Scope::Check, Retry::Later, monitor)
}

fn explored(book: &mut Book, scope: Scope) -> Events {
    let cover = book.ledger.ticks().map(|ticks| &ticks.outcome);
    book.stage = match cover.filter(|it| matches!(it.coverage, Coverage::Complete(_))) {
        Some(cover) if cover.stats.is_abstract => Stage::Endless,
        Some(_) => Stage::Finite,
        None => Stage::Partial,
    };
    if cover.is_some_and(|cover| cover.is_stopped()) {
        release_memory(book);
    }
    vec![(scope, Event::Explored)]
}

/// Lets the next search have the memory that an earlier one has freed.
pub(super) fn release_memory(book: &Book) {
    if let Some(memory) = book.target.request.base.budget.memory {
        (memory.release)();
    }
}

/// Gives up the attempt of a scope, and prepares the next one.
fn begin_again(
    board: &mut Board,
    scope: Scope,
    retry: Retry,
    monitor: &Monitor<'_>,
) -> Result<Events, Error> {
    board.entries.retain(|entry| entry.job.scope != scope || !entry.job.method.is_of_attempt());
    let book = board.book_mut(scope);
    let Some(setup) = book.setup.take() else { unreachable!("only an attempt is given up") };
    if scope == Scope::Check && matches!(retry, Retry::Restart(Restart::OutOfMemory)) {
        monitor.advise("the memory is full, so the search begins again with `--reduce`");
    }

    book.ledger.retract(&setup, &retry);
    book.stage = Stage::Exploring;
    book.clock.attempt = Stride::default();
    book.is_large = false;
    book.growth = None;
    match setup.after(retry) {
        Ok(next) => book.setup = Some(Rc::new(next)),
        Err(error) => return refuse(board, scope, error),
    }
    Ok(vec![(scope, Event::Retry)])
}

/// Ends the searches with ticks after an error. It ends the check, unless zones may decide the program, or
/// the program is that of a round.
fn refuse(board: &mut Board, scope: Scope, error: Error) -> Result<Events, Error> {
    let is_refusal = |it: &Diagnostic| it.code == codes::V0529 || it.code == codes::V0708;
    let book = board.book_mut(scope);
    let may_go_on = scope == Scope::Check && book.target.has_zones() && book.target.is_all_for_zones();
    book.refusal = match error {
        Error::Program(errors) if may_go_on && errors.iter().all(is_refusal) => Some(errors),
        error if scope == Scope::Check => return Err(error),
        _ => Some(Vec::new()),
    };

    book.setup = None;
    book.stage = Stage::Partial;
    let stays = |job: Job| job.scope != scope || may_go_on && !job.method.is_of_attempt();
    board.entries.retain(|entry| stays(entry.job));
    Ok(vec![(scope, Event::News)])
}

/// Gives rounds and bursts some more work, once, if no job is due and a limit has left some claim undecided.
pub(super) fn begin_last_resort(board: &mut Board, monitor: &Monitor<'_>) -> bool {
    let check = &board.check;
    let is_open = check.is_explored() && check.refusal.is_none() && board.rounds.last_resort.is_none();
    let has_hope = || board.has_next_round() || board.has_claim_for_bursts();
    if !is_open || !check.target.plan.uses(Feature::Rounds) || !has_hope() {
        return false;
    }

    let outcome = check.ledger.outcome(&check.target.program, check.overdue);
    let is_undecided = board.open_claims().any(|id| is_undecided(&check.target.program, &outcome, id));
    let worlds = match check.overdue {
        _ if stop_reason(&outcome).is_none() || !is_undecided => 0,
        // The first rounds get a moment more, if the time has not sufficed for them.
        Some(_) if board.rounds.is_first() && monitor.began.elapsed() >= HINT_FROM => LAST_WORLDS_MIN,
        Some(_) => 0,
        None => last_worlds(&check.clock, check.target.request.base.worlds_max),
    };

    board.rounds.last_resort = Some(if worlds == 0 { 0 } else { board.rounds.spent.saturating_add(worlds) });
    if worlds == 0 {
        board.rounds.give_up();
    } else {
        release_memory(check);
    }
    true
}

/// Opens the scope of the next round, or closes that of the current one and records what it has shown.
pub(super) fn open_or_close_round(board: &mut Board, search: Search<'_>) -> Events {
    let cost = worlds_of_round(board) + ROUND_WORLDS;
    let new_runs = Vec::from_iter(board.round.iter().flat_map(|_| new_runs_of_round(board)));
    let properties = &board.check.target.program.properties;
    if board.round.is_none() && !board.open_claims().any(|id| properties[id].kind.needs_graph()) {
        board.rounds.skip_punctual();
    }

    let worlds_max = is_last_chance(board).then(|| round_room(board));
    let end = match take_round(board) {
        Some(round) => close_round(round, search, &mut board.check, !new_runs.is_empty()),
        None if !board.rounds.has_next() => RoundEnd::Failed,
        None => match board.rounds.next_target(search, &board.check.target, worlds_max) {
            Some(target) => {
                board.round = Some(Book::new(target));
                return vec![(Scope::Round, Event::Start)];
            }
            None => RoundEnd::Failed,
        },
    };

    board.rounds.handed_over.extend(new_runs);
    board.rounds.after(end, cost);
    board.entries.retain(|entry| entry.job.method != Method::Round);
    vec![(Scope::Check, Event::Ended { method: Method::Round, has_passed: false })]
}

fn take_round(board: &mut Board) -> Option<Book> {
    board.entries.retain(|entry| entry.job.scope != Scope::Round);
    board.round.take()
}

fn close_round(round: Book, search: Search<'_>, check: &mut Book, has_new_runs: bool) -> RoundEnd {
    let Book { target, ledger, refusal, overdue, .. } = round;
    let Ok(result) = conclude(search, &target, &ledger, (refusal, overdue, false)) else {
        return RoundEnd::Failed;
    };

    let end = match stop_reason(&result.outcome) {
        None => RoundEnd::Finished,
        Some(_) if has_new_runs || overdue.is_some() => RoundEnd::Interrupted,
        Some(_) => RoundEnd::TooLarge,
    };
    record(&mut check.ledger, &check.target.program, search.files, result);
    end
}
