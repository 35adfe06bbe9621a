//! Invariants that rely on something that a check assumes and a proof ignores.

use super::instances::{counterexample_of, violations_without_deadlines};
use super::subject::Target;
use super::{Counterexample, ProofReport, ProofRow, ProofVerdict, Prover};
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_hir::hir::PropertyKind;
use verdi_prove::{Claimed, Ignored, Limits, find_unprovable};

/// The random runs for each assumption before a proof is tried.
const RUNS_BEFORE: usize = 8;
/// The random runs for each assumption if no proof was found.
const RUNS_AFTER: usize = 64;

/// Why an invariant has no proof, although it may hold in its check.
#[derive(Clone, Debug)]
pub struct Unprovable {
    /// The assumption of the check that the run does not meet.
    pub ignored: Ignored,
    /// A run that violates the invariant, and that a proof would have to cover.
    pub run: Box<Counterexample>,
}

/// Before a proof: the rows of the `wanted` invariants for which none need be tried. An `inductive` invariant
/// is always tried, for the step that breaks its induction.
pub(super) fn rule_out(
    prover: Prover<'_, '_>,
    target: &Target<'_>,
    wanted: &dyn Fn(&str) -> bool,
    report: &mut ProofReport,
) -> Vec<ProofRow> {
    let members = &prover.session.program.systems[target.system].members;
    let properties = members.properties.iter();
    let inductive =
        properties.filter(|it| matches!(it.kind, PropertyKind::Invariant { inductive: true, .. }));
    let inductive = BTreeSet::from_iter(inductive.map(|it| it.name.as_str()));
    let wanted = |name: &str| wanted(name) && !inductive.contains(name);
    let mut rows = search(prover, target, &wanted, RUNS_BEFORE, report);

    // The check may have runs that a proof by hand leaves out.
    let is_left = |name: &str, rows: &[ProofRow]| wanted(name) && rows.iter().all(|row| row.name != name);
    if !prover.options.skips_search
        && report.limits == Limits::default()
        && members.safety_properties().any(|it| is_left(it.0.as_str(), &rows))
    {
        for (ignored, run) in violations_without_deadlines(prover.session, target, prover.watch) {
            if is_left(run.row.property.as_str(), &rows) {
                rows.push(add_run(report, target, ignored, Box::new(run)));
            }
        }
    }
    rows
}

/// After a proof: looks longer for the reason why invariants are still open.
pub(super) fn explain_open(prover: Prover<'_, '_>, target: &Target<'_>, report: &mut ProofReport) {
    let open: BTreeSet<SmolStr> = report.unexplained().map(|row| row.name.clone()).collect();
    for found in search(prover, target, &|name| open.contains(name), RUNS_AFTER, report) {
        if !found.is_open()
            && let Some(row) = report.properties.iter_mut().find(|row| row.name == found.name)
        {
            *row = found;
        }
    }
}

/// The note on an ignored assumption, if no run shows whether an open invariant needs it.
pub(super) fn caveat(assumption: &str) -> String {
    format!(
        "A proof does not rely on {assumption}. If the property does, no invariant can help: use `verdic check`."
    )
}

/// A row for each of the `wanted` invariants that a run violates. Adds the runs to the report.
fn search(
    prover: Prover<'_, '_>,
    target: &Target<'_>,
    wanted: &dyn Fn(&str) -> bool,
    runs: usize,
    report: &mut ProofReport,
) -> Vec<ProofRow> {
    let Prover { session, options, watch, .. } = prover;
    let names = session.program.systems[target.system].members.safety_properties().map(|it| it.0.as_str());
    let invariants = Vec::from_iter(names.filter(|name| wanted(name)));
    if invariants.is_empty() || options.skips_search || options.claim.is_some() || report.shows_bug() {
        return Vec::new();
    }

    let check = target.check_within(&report.limits);
    let claimed = Claimed {
        program: &session.program,
        check: &check,
        network: target.network,
        arguments: &target.arguments,
        time: target.timing.time,
        invariants: &invariants,
        limits: &report.limits,
    };
    let task = format!("searching random runs of {} for a violation", report.system);
    let found = watch.during(task, || find_unprovable(claimed, runs, &|| watch.poll()));

    let runs = found.into_iter().map(|(ignored, it)| (ignored, counterexample_of(session, it)));
    runs.map(|(ignored, run)| add_run(report, target, ignored, run)).collect()
}

/// Adds a run to a report, and returns the row of the invariant that the run violates.
fn add_run(
    report: &mut ProofReport,
    target: &Target<'_>,
    ignored: Option<Ignored>,
    run: Box<Counterexample>,
) -> ProofRow {
    let name = SmolStr::from(run.row.property.as_str());
    let verdict = match ignored {
        Some(ignored) => {
            report.unprovable.push(Unprovable { ignored, run });
            ProofVerdict::Inconclusive(None)
        }
        // As in the search of a small instance, a violation beyond the bounds is a violation.
        None => {
            report.add_violation(run, target.check);
            ProofVerdict::Violated
        }
    };
    ProofRow { name, verdict }
}
