//! Looks for runs that need a moment between two ticks. A check without `tick:` allows them, so they are
//! verdicts.
//!
//! Zones search with a much shorter tick. Their work is limited to about that of the searches before them.
//! Ticks search with half the tick, which also covers the programs and claims that zones do not decide. For
//! these, they also try a quarter of it if that is cheap, and any tick that has found a run for another
//! claim.

use super::pass::{FollowUp, Variant, WORLDS_MAX, is_pass, withdraw};
use crate::check::agenda::LONG_TICKS;
use crate::check::plan;
use crate::check::request::Request;
use crate::check::search::target::{defers_first_worlds, overdue};
use crate::check::time::ticks_max;
use crate::check::why::add_reasons;
use crate::notes::{GapNote, Note, stop_reason};
use crate::options::ZoneUse;
use crate::results::{CheckReport, Row, Verdict};
use crate::trace::ShorterTick;
use verdi_core::{Clocks, DataStyle, Expect, Micros, Program, PropertyKind, Stmt, TICK};
use verdi_explore::Feature;
use verdi_hir::lower;

/// Zones divide the tick into at least this many parts, if it has so many microseconds.
const FINE_PARTS: i64 = 100;

/// The divisions of the tick that a report prefers, because their runs are easier to read.
const FRIENDLY_PARTS: [i64; 5] = [2, 3, 4, 5, 10];

/// The work that zones always get. It takes about as long as compiling a small check.
const BASE_WORK: u64 = 10_000_000;

/// The least and the most work of zones that takes as long as one world of a search with ticks.
const WORLD_WORK_MIN: u64 = 1_000;
const WORLD_WORK_MAX: u64 = 10_000;

/// The most worlds of the search with a quarter of the tick, and of the one with half the tick before it.
const QUARTER_WORLDS_MAX: u64 = 10_000;
const HALF_WORLDS_MAX: u64 = QUARTER_WORLDS_MAX / 4;

/// What a shorter tick does to the claims for which a check has found no run.
enum Finding {
    Holds,
    Undecided,
    Refuted(Runs),
}

/// The rows that a shorter tick violates or reaches.
struct Runs {
    rows: Vec<Row>,
    /// The program with that tick.
    program: Box<Program>,
    /// The number of parts into which the tick was divided.
    parts: i64,
}

/// A check that is repeated with shorter ticks.
#[derive(Clone, Copy)]
struct Subdivision<'a> {
    pass: FollowUp<'a>,
    report: &'a CheckReport,
    program: &'a Program,
    clocks: &'a Clocks,
    /// The division of the tick that has found the latest run.
    refuting_parts: Option<i64>,
}

impl FollowUp<'_> {
    /// Replaces the rows without a run for which a shorter tick has one.
    pub(super) fn try_shorter_ticks(self, report: &mut CheckReport) {
        let program = self.result.machine.program();
        let Some((clocks, clause)) = program.clocks.as_ref().zip(self.check.clocks.as_ref()) else { return };
        let has_tick = clause.tick.is_some() || self.lowering.clocks.tick.is_some();
        if has_tick || clocks.step == 1 || !self.uses_instants(program) {
            return;
        }

        // The other claims may need a still shorter tick.
        let mut refuting_parts = None;
        while report.rows.iter().any(has_no_run) {
            let subdivision = Subdivision { pass: self, report: &*report, program, clocks, refuting_parts };
            match (subdivision.search(), overdue(&self.request.base.budget)) {
                (Finding::Refuted(runs), _) => {
                    refuting_parts = Some(runs.parts);
                    for row in subdivision.finish_rows(runs) {
                        match report.rows.iter_mut().find(|own| own.property == row.property) {
                            Some(own) => *own = row,
                            None => report.rows.push(row),
                        }
                    }
                }
                (_, Some(reason)) => {
                    for row in report.rows.iter_mut().filter(|row| has_no_run(row)) {
                        withdraw(row, format!("{} while it tried a shorter tick", stop_reason(reason)));
                    }
                }
                (Finding::Holds, None) => return,
                (Finding::Undecided, None) => {
                    let parts = if clocks.step % 2 == 0 { 2 } else { fine_parts(clocks.step) };
                    let tick = Micros::exact(clocks.step / refuting_parts.unwrap_or(parts)).to_string();
                    return report.notes.push(Note::Gap(GapNote::ShorterTickUndecided { tick }));
                }
            }
        }
    }

    /// Whether the user's code computes an instant. Timers alone cannot tell a moment between two ticks.
    fn uses_instants(self, program: &Program) -> bool {
        let mut own =
            program.functions.values().filter(|function| !self.session.is_library(function.span.file));
        own.any(|function| {
            let mut assigned = function
                .body
                .walk()
                .filter(|stmt| !self.session.is_library(stmt.span.file))
                .filter_map(Stmt::assigns);
            assigned.any(|local| program.types.style(function.locals[local].ty) == Some(DataStyle::Time))
        })
    }
}

impl Subdivision<'_> {
    /// Begins with the kind of search that has finished the check itself.
    fn search(self) -> Finding {
        let stats = &self.pass.result.outcome.stats;
        if stats.counts_zones { self.search_after_zones(stats.zone_work) } else { self.search_after_ticks() }
    }

    fn search_after_ticks(self) -> Finding {
        let (half, half_worlds) = self.search_ticks(2, WORLDS_MAX);
        if matches!(half, Finding::Refuted(_)) {
            return half;
        }

        let worlds = self.pass.result.outcome.stats.visited().min(WORLDS_MAX) + half_worlds;
        match self.search_fine(BASE_WORK + worlds * WORLD_WORK_MIN) {
            Finding::Undecided => self.search_beyond_half(half, half_worlds),
            decided => decided,
        }
    }

    fn search_after_zones(self, work: u64) -> Finding {
        // A shorter tick has a few more zones.
        let work_max = BASE_WORK + work + work / 4;
        let fine = self.search_fine(work_max);
        if !matches!(fine, Finding::Undecided)
            || defers_first_worlds(self.program, self.pass.check, self.pass.request)
        {
            return fine;
        }

        // With long durations, ticks are unlikely to get far, and get no more time than zones.
        let is_long = (self.clocks.longest / self.clocks.step).unsigned_abs() >= LONG_TICKS;
        let worlds_max = if is_long { (work_max / WORLD_WORK_MAX).min(WORLDS_MAX) } else { WORLDS_MAX };
        let (half, half_worlds) = self.search_ticks(2, worlds_max);
        self.search_beyond_half(half, half_worlds)
    }

    /// Goes on with ticks where zones have decided nothing, after the search with half the tick.
    fn search_beyond_half(self, half: Finding, half_worlds: u64) -> Finding {
        if matches!(half, Finding::Refuted(_)) {
            return half;
        }
        if matches!(half, Finding::Holds)
            && half_worlds <= HALF_WORLDS_MAX
            && let (quarter @ Finding::Refuted(_), _) = self.search_ticks(4, QUARTER_WORLDS_MAX)
        {
            return quarter;
        }
        match self.refuting_parts {
            Some(parts) if parts > 2 => self.search_ticks(parts, WORLDS_MAX).0,
            _ => half,
        }
    }

    /// Searches with ticks that are divided into `parts`. Also returns the number of visited worlds.
    fn search_ticks(self, parts: i64, worlds_max: u64) -> (Finding, u64) {
        let checked =
            self.lowering(parts).and_then(|it| self.pass.repeat(self.pass.check.clone(), &it, worlds_max));
        let Some(checked) = checked else { return (Finding::Undecided, 0) };

        let worlds = checked.result.outcome.stats.visited();
        (self.finding(checked, parts), worlds)
    }

    /// Searches with zones and a much shorter tick.
    fn search_fine(self, work_max: u64) -> Finding {
        let plan = plan::of(self.program, self.pass.request);
        if !(plan.uses(Feature::Zones) || plan.uses(Feature::ZonesOnly))
            || verdi_zones::obstacle_in(self.program).is_some()
        {
            return Finding::Undecided;
        }

        let mut work_left = work_max;
        match self.search_zones(fine_parts(self.clocks.step), &mut work_left) {
            Finding::Refuted(runs) => Finding::Refuted(self.with_friendly_tick(runs, work_max)),
            // A slip shrinks with the tick, so this pass says nothing about half the tick.
            Finding::Holds if self.clocks.slip.is_some() => Finding::Undecided,
            finding => finding,
        }
    }

    /// Replaces some runs by those with the longest friendly tick, if zones find any.
    fn with_friendly_tick(self, runs: Runs, mut work_left: u64) -> Runs {
        for parts in FRIENDLY_PARTS {
            if parts < runs.parts
                && work_left > 0
                && let Finding::Refuted(friendly) = self.search_zones(parts, &mut work_left)
            {
                return friendly;
            }
        }
        runs
    }

    /// Searches with zones, and subtracts their work.
    fn search_zones(self, parts: i64, work_left: &mut u64) -> Finding {
        let request =
            Request { zones: ZoneUse::Only, trial_of_zones: Some(*work_left), ..self.pass.request.clone() };
        let checked =
            self.lowering(parts).and_then(|it| self.pass.search(self.pass.check.clone(), &it, request));
        let Some(checked) = checked else { return Finding::Undecided };

        *work_left = work_left.saturating_sub(checked.result.outcome.stats.zone_work);
        self.finding(checked, parts)
    }

    /// Sums up a search whose tick is divided into `parts`.
    fn finding(self, Variant { result, mut rows }: Variant, parts: i64) -> Finding {
        rows.retain(|row| self.is_in_question(row));
        if !rows.is_empty() && rows.iter().all(has_no_run) {
            return Finding::Holds;
        }

        rows.retain(|row| matches!(row.verdict, Verdict::Violated | Verdict::Reached) && row.trace.is_some());
        if rows.is_empty() {
            return Finding::Undecided;
        }
        Finding::Refuted(Runs { rows, program: Box::new(result.machine.program().clone()), parts })
    }

    /// Whether the check itself has found no run for a property. The implicit `no_fault` has no row while it
    /// holds.
    fn is_in_question(self, row: &Row) -> bool {
        match self.report.rows.iter().find(|own| own.property == row.property) {
            Some(own) => has_no_run(own),
            None => row.kind == Some(PropertyKind::NoFault) && row.expect == Expect::Holds,
        }
    }

    /// The options that divide the tick, with a `bound tick` that allows as much time as before. `None` if a
    /// check could not have that tick or that bound.
    fn lowering(self, parts: i64) -> Option<lower::Options> {
        let ticks = self.scaled_tick_bound(parts);
        if self.clocks.step % parts != 0 || ticks.is_some_and(|limit| u32::try_from(limit).is_err()) {
            return None;
        }

        let mut lowering = self.pass.lowering.clone();
        lowering.clocks.tick = Some(self.clocks.step / parts);
        if let Some(limit) = ticks {
            lowering.bounds.retain(|bound| bound.rule != TICK);
            lowering.bounds.push(lower::ExtraBound { rule: TICK.into(), limit, per_node: false });
        }
        Some(lowering)
    }

    fn scaled_tick_bound(self, parts: i64) -> Option<u64> {
        ticks_max(self.program).map(|ticks| ticks.saturating_mul(parts.unsigned_abs()))
    }

    /// Explains some runs, and says with which tick they can be repeated.
    fn finish_rows(self, Runs { mut rows, program, parts }: Runs) -> Vec<Row> {
        add_reasons(self.pass.session, &program, &mut rows);

        let tick = ShorterTick { us: self.clocks.step / parts, ticks_max: self.scaled_tick_bound(parts) };
        let bound = tick.ticks_max.map(|ticks| format!(" and `bound tick <= {ticks}`")).unwrap_or_default();
        for row in &mut rows {
            row.reason = Some(format!("with `tick: {}`{bound}", Micros::exact(tick.us)));
            if let Some(trace) = &mut row.trace {
                trace.shorter_tick = Some(tick);
            }
        }
        rows
    }
}

/// Whether a complete search has found no run that violates or reaches a property.
fn has_no_run(row: &Row) -> bool {
    is_pass(row) || row.verdict == Verdict::Unreached
}

/// The number of parts into which zones divide a tick. It is even if the tick is, so that the moments of half
/// the tick are among theirs.
fn fine_parts(step: i64) -> i64 {
    (FINE_PARTS..=10 * FINE_PARTS).find(|parts| step % parts == 0 && parts % 2 == step % 2).unwrap_or(step)
}
