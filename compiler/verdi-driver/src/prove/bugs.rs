//! The short search for a bug of a transformer that has no proof as it is written.

use super::instances::{counterexample, search_check};
use super::{Counterexample, ProofReport, ProofVerdict, Prover};
use crate::results::Verdict;
use verdi_core::PropertyKind;
use verdi_hir::hir::Transformer;
use verdi_hir::lower;
use verdi_prove::claims_of;

/// The most worlds of each check.
const WORLDS_MAX: u64 = 2_000;

/// The runs that violate the refinement or an invariant of a transformer, in the checks of its session.
pub(super) fn find_bugs(prover: Prover<'_, '_>, transformer: &Transformer) -> Vec<Counterexample> {
    let Prover { session, options, watch, .. } = prover;
    let program = &session.program;
    if transformer.machine || options.skips_search || options.skips_completion {
        return Vec::new();
    }

    let is_own = |name: &str| transformer.members.properties.iter().any(|it| it.name == name);
    for check in session.checks().take_while(|_| !watch.poll()) {
        let Some(system) = program.system_of(&check.subject) else { continue };
        let mut check = check.clone();
        check.claims.extend(claims_of(&program.systems[system].members, check.span, |name, _| is_own(name)));

        let report = search_check(session, check.clone(), &lower::Options::default(), WORLDS_MAX, watch);
        let mut rows = report.map(|it| it.rows).unwrap_or_default();
        rows.retain(|row| row.verdict == Verdict::Violated && row.property != PropertyKind::NO_FAULT);
        if !rows.is_empty() {
            return rows.into_iter().map(|row| *counterexample(session, &check, row)).collect();
        }
    }
    Vec::new()
}

/// Marks the rows that some runs violate, and shows the first run. The refinement is the last row.
pub(super) fn add_bugs(report: &mut ProofReport, bugs: &[Counterexample]) {
    for bug in bugs {
        let named = report.properties.iter().position(|row| row.name == bug.row.property);
        let position = named.unwrap_or(report.properties.len() - 1);
        // A proof may be for subjects without timers, and the run for one that has some.
        if !report.properties[position].is_proved() {
            report.properties[position].verdict = ProofVerdict::Violated;
            report.counterexample.get_or_insert_with(|| Box::new(bug.clone()));
        }
    }
}
