//! Repeats a check with the costly behaviours of its services.

use super::{FollowUp, is_pass};
use crate::notes::{GapNote, Note};
use crate::numbers::together;
use crate::results::{CheckReport, Row, Verdict};
use crate::session::strict::StrictCheck;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::hir::ClaimKind;

/// The most worlds of the repeated check, which has its reductions from the start.
const WORLDS_MAX: u64 = 4_000;

impl FollowUp<'_> {
    /// The warning about a pass that `strict` services turn into a violation.
    pub(super) fn lenient_services(self, report: &mut CheckReport) -> Option<Diagnostic> {
        let StrictCheck { session, check, services } = self.session.with_strict_services(self.check)?;
        let mut check = check.clone();
        check.claims.retain(|claim| !claims_run(&claim.kind));
        let repeated = FollowUp { session, ..self }.repeat(check.clone(), self.lowering, WORLDS_MAX);
        let rows = repeated.map(|checked| checked.report.rows).unwrap_or_default();
        let names = together(services.iter().map(|(name, _)| format!("`{name}`")))?;

        // The implicit `no_fault` has a row only where it fails.
        let has_passed =
            |row: &Row| report.rows.iter().all(|own| own.property != row.property || is_pass(own));
        if let Some(row) = rows.iter().find(|row| row.verdict == Verdict::Violated && has_passed(row)) {
            let message = format!("`{}` is violated with `strict: true` for {names}", row.property);
            let warning = Diagnostic::warning(codes::V0754, services[0].1, message)
                .label("this leaves out some behaviours of the real service")
                .note(format!(
                    "add `strict: true` to see the run in \"{}\", or `strict: false` to do without",
                    check.title
                ));
            return Some(warning);
        }

        if rows.is_empty() || rows.iter().any(|row| row.verdict == Verdict::Inconclusive) {
            report.notes.push(Note::Gap(GapNote::StrictUndecided { services: names }));
        }
        None
    }
}

/// Whether a claim says that some run exists. More behaviours cannot refute it.
fn claims_run(claim: &ClaimKind) -> bool {
    matches!(claim, ClaimKind::Violates(_) | ClaimKind::Reaches(..) | ClaimKind::ReachesSettled(..))
}
