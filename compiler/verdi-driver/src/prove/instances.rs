//! Runs that violate invariants: in small instances before a proof, and in larger ones after it.

use super::subject::{Target, expects_violation};
use super::text::arguments_text;
use super::uncovered::checks_of;
use super::watch::Watch;
use super::{Counterexample, ProofReport, ProofRow, ProofVerdict, Prover};
use crate::check::{self, evidence::trace_for, prepare::prepare, request::Request};
use crate::options::{CheckOptions, Layer};
use crate::results::{CheckReport, Row, Verdict};
use crate::session::Session;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use verdi_explore::{FaultSite, Run};
use verdi_hir::hir::{Check, Clocks, ExprKind};
use verdi_hir::lower;
use verdi_prove::{
    Arguments, Claimed, Ignored, Refutation, Tested, Timing, claims_of, self_test, small_check,
    with_other_switches,
};

/// How far a small instance is searched.
pub(super) struct Effort {
    inputs_per_node: u64,
    worlds_max: u64,
}

/// Before a proof is tried.
pub(super) const QUICK: Effort = Effort { inputs_per_node: 2, worlds_max: 50_000 };
/// If no proof was found.
pub(super) const LONG: Effort = Effort { inputs_per_node: 4, worlds_max: 1_000_000 };
/// For the instance of a check without its deadlines.
const WITHOUT_DEADLINES: Effort = Effort { inputs_per_node: 2, worlds_max: 300_000 };

/// How long the test of a proof goes on after the command is stopped, so that what was proved until then is not lost.
pub(super) const GRACE: Duration = Duration::from_millis(300);

/// The invariants that an instance with two nodes of each kind violates, or that of a check with the same arguments and clocks which expects a
/// violation or lacks a kind of nodes. Adds what was found to the report.
pub(super) fn find_violations(
    session: &Session,
    target: &Target<'_>,
    effort: &Effort,
    watch: &Watch<'_>,
    report: &mut ProofReport,
) -> BTreeSet<SmolStr> {
    let program = &session.program;
    let small = small_check(program, &program.systems[target.system], target.check, 2);
    let arguments = Arguments::of(program, &target.check.subject);
    let others = session.checks().filter(|check| {
        check.network == Some(target.network)
            && has_setting_of(session, target, check)
            && Arguments::of(program, &check.subject) == arguments
            && (expects_violation(check) || lacks_nodes(session, check))
    });
    let (mut violations, mut faults) = (Vec::new(), Vec::new());
    for check in std::iter::once(&small).chain(others).take_while(|_| !watch.poll()) {
        let task = format!("searching a small {} for a violation", report.system);
        let searched = watch.during(task, || search_instance(session, target, check.clone(), effort, watch));
        for row in searched.into_iter().flat_map(|it| it.rows).filter(|row| row.verdict == Verdict::Violated)
        {
            let is_fault = row.property == verdi_core::PropertyKind::NO_FAULT;
            if is_fault { &mut faults } else { &mut violations }.push(counterexample(session, check, row));
        }
    }
    // A monitor that an invariant reads is searched, too.
    violations.retain(|it| target.wants(&it.row.property));
    let violated = violations.iter().map(|it| SmolStr::from(it.row.property.as_str())).collect();
    report.faults |= !faults.is_empty();
    if let Some(first) = violations.into_iter().chain(faults).next() {
        report.add_violation(first, target.check);
    }
    violated
}

/// Whether a small instance violates all invariants of a target if a `bool` of its check has the other value. Then none has a proof for all
/// arguments, and a search for one could take minutes.
pub(super) fn is_violated_if_switched(session: &Session, target: &Target<'_>, watch: &Watch<'_>) -> bool {
    let (program, system) = (&session.program, &session.program.systems[target.system]);
    let wanted =
        Vec::from_iter(system.members.safety_properties().map(|it| it.0).filter(|it| target.wants(it)));
    with_other_switches(program, &small_check(program, system, target.check, 2)).into_iter().any(|check| {
        let task = format!("searching a small {} for a violation", system.name);
        let rows =
            watch.during(task, || search_instance(session, target, check, &QUICK, watch)).map(|it| it.rows);
        let is_violated = |name: &str| {
            rows.iter().flatten().any(|it| it.property == name && it.verdict == Verdict::Violated)
        };
        rows.is_some() && wanted.iter().all(|it| is_violated(it))
    })
}

/// The violations in the instance of a check if it has no `delay` and `late`, and more slips. Random runs
/// often miss them, because they need several steps between two ticks. Timing is blamed only for the
/// invariants that the unchanged check does not violate.
pub(super) fn violations_without_deadlines(
    session: &Session,
    target: &Target<'_>,
    watch: &Watch<'_>,
) -> Vec<(Option<Ignored>, Counterexample)> {
    let assumed = target.timing.assumed.filter(|it| it.slips > 0 || it.delay_us.or(it.late_us).is_some());
    let Some(assumed) = assumed.filter(|_| !watch.poll() && !lacks_nodes(session, target.check)) else {
        return Vec::new();
    };

    let clocks = target.check.clocks.clone().map(|clause| Clocks { delay: None, late: None, ..clause });
    let timed = Check { from: None, ..target.check.clone() };
    let mut relaxed = Check { clocks, ..timed.clone() };
    let slips = u32::try_from(assumed.slips.saturating_mul(4)).unwrap_or(u32::MAX);
    for bound in relaxed.bounds.iter_mut().filter(|it| it.rule == verdi_core::SLIP) {
        bound.limit.body.kind = ExprKind::Int(slips.into());
    }

    let violations = |check: &Check, setting: &str| -> Vec<Counterexample> {
        let task = format!("searching {} {setting} its deadlines", check.subject_text);
        let searched =
            watch.during(task, || search_instance(session, target, check.clone(), &WITHOUT_DEADLINES, watch));
        let rows = searched.into_iter().flat_map(|it| it.rows);
        let violated = rows.filter(|row| row.verdict == Verdict::Violated && target.wants(&row.property));
        violated.map(|row| *counterexample(session, check, row)).collect()
    };
    let mut untimely = violations(&relaxed, "without");
    let timely = if untimely.is_empty() { Vec::new() } else { violations(&timed, "with") };
    untimely.retain(|run| timely.iter().all(|it| it.row.property != run.row.property));

    let blamed = untimely.into_iter().map(|run| (Some(Ignored::Timing), run));
    timely.into_iter().map(|run| (None, run)).chain(blamed).collect()
}

/// After any proof: searches the checks that have zero nodes of some kind, which it does not cover.
pub(super) fn search_without_nodes(prover: Prover<'_, '_>, target: &Target<'_>, report: &mut ProofReport) {
    let Prover { session, options, watch, .. } = prover;
    let program = &session.program;
    if !report.properties.iter().any(ProofRow::is_proved) {
        return;
    }

    let mut uncovered = checks_of(session, options, target);
    uncovered.retain(|check| !expects_violation(check) && lacks_nodes(session, check));
    for check in uncovered.into_iter().take_while(|_| !options.skips_search && !watch.poll()) {
        // The report already says which inputs the proof leaves out.
        let inputs = (0..).zip(&program.systems[target.system].members.inputs);
        let covered = inputs
            .filter(|(at, input)| !check.leaves_out(*at) && !report.limits.without.contains(&input.name));
        let limited = Check { only: Some(covered.map(|(at, _)| at).collect()), ..check.clone() };

        let task = format!("searching {} for a violation", check.subject_text);
        let searched = watch.during(task, || search_instance(session, target, limited, &QUICK, watch));
        let rows = searched.into_iter().flat_map(|it| it.rows);
        for row in rows.filter(|row| row.verdict == Verdict::Violated) {
            let proved = report.properties.iter_mut().find(|it| it.is_proved() && row.property == *it.name);
            if let Some(proved) = proved {
                proved.verdict = ProofVerdict::Violated;
                report.add_violation(counterexample(session, check, row), check);
            }
        }
    }
}

/// Whether a check has the system and the clocks of a target, and begins in a reachable world.
pub(super) fn has_setting_of(session: &Session, target: &Target<'_>, check: &Check) -> bool {
    let program = &session.program;
    program.system_of(&check.subject) == Some(target.system)
        // No run need lead to a world whose packets were taken out.
        && check.from.as_ref().is_none_or(|from| !from.is_quiet)
        && Timing::of(program, check, target.network).is_some_and(|it| it.assumed == target.timing.assumed)
}

/// Whether the instance of a check has no node of some kind, so that a proof says nothing of it.
pub(super) fn lacks_nodes(session: &Session, check: &Check) -> bool {
    let prepared = prepare(session, check, &lower::Options::default());
    prepared.is_ok_and(|it| it.lowered.program.kinds.values().any(|kind| kind.nodes.is_empty()))
}

pub(super) fn counterexample(session: &Session, check: &Check, row: Row) -> Box<Counterexample> {
    let program = &session.program;
    let arguments = Arguments::all(program, &check.subject);
    let named = program.system_of(&check.subject).map(|system| arguments_text(session, system, &arguments));
    Box::new(Counterexample { row, arguments: named.unwrap_or_default() })
}

/// Searches the instance of a check for violations. An instance that cannot be searched shows nothing; the proof does not depend
/// on it.
fn search_instance(
    session: &Session,
    target: &Target<'_>,
    mut check: Check,
    effort: &Effort,
    watch: &Watch<'_>,
) -> Option<CheckReport> {
    check.claims =
        claims_of(&session.program.systems[target.system].members, check.span, |name, _| target.wants(name));
    // A check without claims would claim all properties.
    check.claims.first()?;
    check.network = Some(target.network);
    let input = lower::ExtraBound { rule: "input".into(), limit: effort.inputs_per_node, per_node: true };
    let lowering = lower::Options {
        network: Some(target.network),
        bounds: vec![input],
        faults_max: Some(1),
        ..lower::Options::default()
    };
    search_check(session, check, &lowering, effort.worlds_max, watch)
}

/// Searches a check within the limits of a proof, without its `proves`. `None` if it cannot be searched.
pub(super) fn search_check(
    session: &Session,
    mut check: Check,
    lowering: &lower::Options,
    worlds_max: u64,
    mut watch: &Watch<'_>,
) -> Option<CheckReport> {
    check.proves.clear();
    let memory = watch.budget().memory.map(|limit| limit.bytes);
    let options = CheckOptions { worlds_max: Some(worlds_max), memory, ..CheckOptions::default() };
    let mut request = Request::new(&options, &watch).for_check(&check);
    request.base.budget.until = watch.budget().until;
    request.base.budget.interrupt = Arc::clone(&watch.budget().interrupt);
    let prepared = check::prepare::prepare(session, &check, lowering).ok()?;
    let check::Checked { report, .. } =
        check::run(session, &check, prepared, &request, &options, &mut watch).ok()?;
    Some(report)
}

/// Tests what a report calls `proved` with random runs. Nothing stays proved unless all of it passes, because one proof may rest on another.
pub(super) fn test_proofs(
    session: &Session,
    target: &Target<'_>,
    watch: &Watch<'_>,
    report: &mut ProofReport,
) {
    let proved = report.properties.iter().filter(|row| row.is_proved() && target.wants(&row.name));
    let invariants: Vec<&str> = proved.map(|row| row.name.as_str()).collect();
    if invariants.is_empty() {
        return;
    }
    let Target { network, arguments, .. } = target;
    let (program, limits, check) = (&session.program, &report.limits, target.check_within(&report.limits));
    let (network, time) = (*network, target.timing.time);
    let claimed =
        Claimed { program, check: &check, network, arguments, time, invariants: &invariants, limits };
    let task = format!("testing the proofs of {} with random runs", report.system);
    let refutation = match watch.during(task, || self_test(claimed, &|| watch.is_overdue(GRACE))) {
        Tested::Passed => return,
        Tested::Refuted(refutation) => Some(*refutation),
        Tested::Stopped => None,
    };
    report.withdraw_proofs();
    let Some(run) = refutation.map(|it| counterexample_of(session, it)) else { return };
    for ProofRow { verdict, .. } in report.properties.iter_mut().filter(|it| run.row.property == *it.name) {
        *verdict = ProofVerdict::Violated;
    }
    report.is_refuted = true;
    report.counterexample = Some(run);
}

/// A random run, as reports show it.
pub(super) fn counterexample_of(session: &Session, refutation: Refutation) -> Box<Counterexample> {
    let Refutation { check, machine, property, choices, fault } = refutation;
    let run = Run { choices, fault: fault.map(|fault| (fault, FaultSite::Property(property))) };
    let trace = Some(trace_for(&machine, &session.files, property, &run, Layer::default()));
    let row = Row { trace, ..Row::new(&machine.program().properties[property], Verdict::Violated, false) };
    counterexample(session, &check, row)
}

#[cfg(test)]
mod tests {
    use super::super::subject::goals;
    use super::super::{ProveOptions, proofs_exit};
    use super::*;
    use crate::fs::Memory;
    use crate::render::{proofs_json, proofs_text};
    use crate::{SilentReporter, report::Exit};
    use verdi_diagnostics::render::Style;

    #[test]
    fn a_wrong_proof_is_withdrawn_with_all_others() {
        let text = "system S(n: int = 2) {
              node P[n] {}
              invariant few: P.len() < 5
              invariant some: P.len() > 0
            }
            check \"c\" S { under async }";
        let session = Session::load(&Memory::new().with("s.verdi", text), &["s.verdi".into()]);
        let (options, mut reporter) = (ProveOptions::default(), SilentReporter);
        let target = goals(&session, &options).unwrap().remove(0).general;
        let mut report = ProofReport::new(&"S".into(), target.check.span, &"async".into());
        report.properties =
            ["few", "some"].map(|it| ProofRow { name: it.into(), verdict: ProofVerdict::Proved }).into();
        test_proofs(&session, &target, &Watch::of(&options, &mut reporter), &mut report);
        let verdicts: Vec<&str> = report.properties.iter().map(|row| row.verdict.name()).collect();
        assert_eq!(verdicts, ["violated", "inconclusive"]);
        let text = proofs_text(&session.files, std::slice::from_ref(&report), &Style::PLAIN);
        assert!(text.contains("Please report") && text.contains("with n: 8"), "{text}");
        let reports = [report];
        assert_eq!(proofs_exit(&reports), Exit::Failed);
        assert_eq!(proofs_json(&session.files, &reports, Exit::Failed)["proofs"][0]["refuted"], true);
    }
}
