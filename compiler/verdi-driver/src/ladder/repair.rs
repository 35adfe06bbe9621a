//! Suggests a transformer of the library for a property that a fault breaks. Only what has passed a trial is suggested.

use super::{Cell, Climb, Ladder, RUNGS, WORLDS_MAX};
use crate::check::prepare::try_lower;
use crate::check::request::Request;
use crate::check::rules::NetworkFault::{self, Crash, Drop, Duplicate, Timeout};
use crate::check::rules::gives_inputs;
use crate::options::{BoundFlag, CheckOptions, CollapseUse, SymmetryUse};
use crate::reporter::Reporter;
use crate::results::{CheckReport, Limit, Row, Verdict};
use crate::session::Overrides;
use crate::trace::{Act, Trace};
use verdi_core::Program;
use verdi_hir::hir::declared_name;
use verdi_hir::known;

/// The transformers that are tried, the simplest first, each with the faults that it tolerates. One without
/// faults tolerates packets that overtake each other.
const TRANSFORMERS: [(&str, &[NetworkFault]); 6] = [
    (known::IN_ORDER, &[]),
    (known::SEQ_NUM, &[Duplicate]),
    (known::RELIABLE, &[Drop, Duplicate]),
    (known::LOGGED, &[Crash]),
    (known::RELIABLE_DURABLE, &[Drop, Duplicate, Crash]),
    (known::PRIMARY_BACKUP_DURABLE, &[Crash]),
];

/// How many steps a trial allows beyond three times those of a counterexample.
const SPARE_STEPS: u64 = 40;

/// A transformer with which broken properties hold.
#[derive(Clone, Debug)]
pub struct Repair {
    /// Its name.
    pub transformer: &'static str,
    /// The search of the transformed system, with the rows of the repaired properties.
    pub trial: CheckReport,
    /// Whether the check says `proves`, which a trial does not attempt.
    pub lacks_proof: bool,
}

/// Tries to repair each property under the weakest network that breaks it.
pub(super) fn find(climb: Climb<'_>, ladder: &Ladder, reporter: &mut dyn Reporter) -> Vec<Repair> {
    let weakest: Vec<Cell<'_>> =
        ladder.rows().iter().filter_map(|row| Some(row.cells[row.weakest()?])).collect();

    let mut repairs = Vec::new();
    for run in &ladder.runs {
        let mut broken: Vec<&Row> =
            weakest.iter().filter(|cell| std::ptr::eq(cell.run, run)).map(|cell| cell.row).collect();
        if broken.is_empty() {
            continue;
        }
        let Some(program) = try_lower(climb.session, climb.check, &run.options) else { continue };

        for (transformer, tolerated) in TRANSFORMERS {
            if !broken.iter().any(|row| has_only_tolerated_faults(tolerated, row, &program)) {
                continue;
            }
            match trial(climb, transformer, run, &broken, reporter) {
                // The later transformers have even more worlds.
                Some(trial) if is_unfinished(&trial) => break,
                Some(mut trial) if !trial.rows.iter().any(|row| is_worse(row, run)) => {
                    let holds = |row: &Row| matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded);
                    let repaired: Vec<&Row> =
                        broken.extract_if(.., |row| namesakes(row, &trial).all(holds)).collect();
                    trial.rows =
                        repaired.iter().filter_map(|row| namesakes(row, &trial).last().cloned()).collect();
                    if !trial.rows.is_empty() {
                        repairs.push(Repair {
                            transformer,
                            trial,
                            lacks_proof: !climb.check.proves.is_empty(),
                        });
                    }
                }
                Some(_) | None => {}
            }
        }
    }
    repairs
}

/// Whether a counterexample has faults, and only tolerated ones. Timeouts do not count.
fn has_only_tolerated_faults(tolerated: &[NetworkFault], row: &Row, program: &Program) -> bool {
    let steps = || row.trace.iter().flat_map(|trace| &trace.steps);
    let fired = program.network.rules.iter().filter(|(_, rule)| steps().any(|step| step.rule == rule.name));
    let faults = fired.filter_map(|(id, _)| NetworkFault::of(program, id));
    let faults: Vec<NetworkFault> = faults.filter(|fault| *fault != Timeout).collect();
    if tolerated.is_empty() {
        return program.network.name == RUNGS[1];
    }
    !faults.is_empty() && faults.iter().all(|fault| tolerated.contains(fault))
}

/// Repeats a search with a transformer around the system. `None` if the time is over, the check does not fit that system,
/// or the bounds of the trial hide a counterexample.
fn trial(
    climb: Climb<'_>,
    transformer: &str,
    original: &CheckReport,
    broken: &[&Row],
    reporter: &mut dyn Reporter,
) -> Option<CheckReport> {
    let budget = &climb.request.base.budget;
    if budget.is_interrupted() || budget.is_late(verdi_machine::platform::Instant::now()) {
        return None;
    }

    let options = CheckOptions {
        check: Some(climb.check.title.to_string()),
        system: Some(format!("{transformer}({})", climb.check.declared_subject())),
        ..original.options.clone()
    };
    let session = climb.session.reload(&Overrides::of(&options));
    if session.has_errors() {
        return None;
    }
    let check = session.checks().find(|it| it.span == climb.check.span && it.title == climb.check.title)?;
    let transformed = Climb { session: &session, check, ..climb };
    let program = try_lower(&session, check, &options)?;
    let mut options = with_trial_bounds(&program, options, broken);

    // A pass shows nothing if the new bounds hide the counterexample.
    let control = search(
        climb,
        &CheckOptions { system: original.options.system.clone(), ..options.clone() },
        reporter,
    )?;
    if !broken.iter().all(|row| namesakes(row, &control).any(|it| it.verdict == Verdict::Violated)) {
        return None;
    }

    let mut trial = search(transformed, &options, reporter)?;
    let may_reduce = !options.reduce
        && !options.no_reduce
        && options.symmetry == SymmetryUse::Declared
        && options.collapse == CollapseUse::Off;
    if is_unfinished(&trial) && may_reduce {
        options.reduce = true;
        trial = search(transformed, &options, reporter)?;
    }

    if program.depth_max.is_none() && !trial.limits.iter().any(|limit| matches!(limit, Limit::Depth(_))) {
        options.depth = None;
        trial.again = options.command(&trial.file, &trial.name);
    }
    Some(trial)
}

/// Searches a check within the limits of its ladder.
fn search(climb: Climb<'_>, options: &CheckOptions, reporter: &mut dyn Reporter) -> Option<CheckReport> {
    let mut request = Request::new(options, reporter).for_check(climb.check);
    request.base.budget = climb.request.base.budget.clone();
    request.base.worlds_max = climb.request.base.worlds_max;
    let (report, _) = Climb { request: &request, ..climb }.run(options, reporter).ok()?;
    Some(report)
}

fn is_unfinished(report: &CheckReport) -> bool {
    report.rows.iter().any(|row| row.verdict == Verdict::Inconclusive)
        && report.work.distinct >= u128::from(report.options.worlds_max.unwrap_or(WORLDS_MAX))
}

/// Adds bounds with which the search of a transformed system ends: its sequence numbers and its copies of packets may grow
/// forever. Each bound leaves more room than the counterexamples need.
fn with_trial_bounds(program: &Program, mut options: CheckOptions, broken: &[&Row]) -> CheckOptions {
    let traces = || broken.iter().filter_map(|row| row.trace.as_ref());
    let bound =
        |rule: &str, limit: usize| BoundFlag { rule: rule.into(), limit: limit as u64, per_node: false };

    for (id, rule) in program.network.rules.iter().filter(|(id, _)| program.bounds_on(*id).next().is_none()) {
        let firings = traces().map(|trace| trace.steps.iter().filter(|step| step.rule == rule.name).count());
        let firings = firings.max().unwrap_or(0);
        let fault = NetworkFault::of(program, id);

        // With clocks, a bound on timeouts could stop time.
        let follows_clocks = fault == Some(Timeout) && program.clocks.is_some();
        if fault.is_some() && !follows_clocks || gives_inputs(program, id) && firings > 0 {
            options.bounds.push(bound(&rule.name, firings + 1));
        }
    }

    // A transformer with timers resends. Each packet of a counterexample needs room for its acknowledgement.
    let resends = program.network.rules.keys().any(|id| NetworkFault::of(program, id) == Some(Timeout));
    if resends && (program.clocks.is_some() || program.packets_max.is_some()) {
        let needed = 2 * traces().map(packets_of).max().unwrap_or(0) + 1;
        if program.packets_max.is_none_or(|most| most < needed as u64) {
            options.bounds.push(bound(BoundFlag::PACKETS, needed));
        }
    }

    let needed = 3 * traces().map(Trace::len).max().unwrap_or(0) as u64;
    match program.depth_max {
        Some(most) if most >= needed => {}
        Some(_) => options.depth = Some(needed),
        None => options.depth = Some(needed + SPARE_STEPS),
    }
    options
}

/// The number of packets that a run puts in flight.
fn packets_of(trace: &Trace) -> usize {
    trace
        .steps
        .iter()
        .flat_map(|step| &step.acts)
        .filter(|act| matches!(act, Act::Send(_) | Act::Add(_)))
        .count()
}

/// Whether a row of a trial is a failure that the original search did not have.
fn is_worse(row: &Row, original: &CheckReport) -> bool {
    matches!(row.verdict, Verdict::Violated | Verdict::Unreached | Verdict::Inconclusive)
        && !namesakes(row, original).any(|known| known.verdict == row.verdict)
}

/// The rows of a report for the property of another row. A transformer may have a property of the same name.
fn namesakes<'r>(row: &'r Row, report: &'r CheckReport) -> impl Iterator<Item = &'r Row> {
    report.rows.iter().filter(|other| declared_name(&other.property) == declared_name(&row.property))
}
