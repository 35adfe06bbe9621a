//! `--claim`: one claim of a proof by hand, as if the others were true.

use super::{Attempt, line_of};
use crate::prove::{ProofReport, ProofRow, ProofVerdict, ProveOptions, Prover};
use anyhow::bail;
use std::collections::BTreeMap;
use std::path::MAIN_SEPARATOR;
use verdi_core::Span;
use verdi_hir::hir::Code;
use verdi_logic::check_alone;

/// Those of some reports that have the claim which the options ask for, if they ask for one.
///
/// # Errors
/// None has it.
pub(in crate::prove) fn with_claim(
    mut reports: Vec<ProofReport>,
    options: &ProveOptions,
) -> anyhow::Result<Vec<ProofReport>> {
    let Some(claim) = &options.claim else { return Ok(reports) };
    reports.retain(|report| !report.claims.is_empty());
    if reports.is_empty() {
        bail!(
            "no proof by hand has {} `{claim}`: give the name of an invariant or a lemma, or the line on which the condition of \
             an `assert`, a `keeps`, a `requires` or an `ensures` begins. For `keeps invariants`, name the invariants",
            if claim.contains(',') { "all the claims" } else { "a claim" }
        );
    }
    Ok(reports)
}

impl Attempt<'_, '_> {
    /// The report of the claims of some names or lines, which assumes all others. It has no rows if one of them does not exist.
    pub(super) fn check_alone(&self, claim: &str, arguments: &[Option<Code>]) -> anyhow::Result<ProofReport> {
        let Prover { session, watch, .. } = self.prover;
        let is_called = |span: Span, name: &str| {
            let before = |place: String| {
                place.strip_suffix(name).map(|it| it.is_empty() || it.ends_with([':', '/', MAIN_SEPARATOR]))
            };
            self.name_of(span) == name || before(line_of(session, span)) == Some(true)
        };
        let names = Vec::from_iter(claim.split(',').map(str::trim));
        let is_chosen = |span: Span| names.iter().any(|name| is_called(span, name));
        let mut report = self.empty_report(self.system);
        let may_exist = |name: &&str| {
            name.ends_with(|it: char| it.is_ascii_digit())
                || self.claims().iter().any(|it| is_called(it.span, name))
        };
        if !names.iter().all(may_exist) {
            return Ok(report);
        }
        let hints = self.hints()?;
        let check = || {
            self.with_problem(self.system, arguments, |it| {
                check_alone(it, self.checking(&hints, false), &is_chosen)
            })
        };
        let findings = watch.during(format!("checking `{claim}`"), check);
        let open = || ProofVerdict::Inconclusive(None);
        report.claims.extend(findings.is_err().then(|| ProofRow { name: claim.into(), verdict: open() }));
        let findings = self.or_note(findings, &mut report);
        self.keep_hints(hints, &findings)?;
        if !findings.is_empty()
            && !names.iter().all(|name| findings.iter().any(|it| is_called(it.span, name)))
        {
            return Ok(report);
        }
        report.claims.extend(findings.iter().map(|it| ProofRow {
            name: self.name_of(it.span),
            verdict: if it.gap.is_none() { ProofVerdict::Follows } else { open() },
        }));
        if watch.stopped().is_none() {
            report.notes.extend(self.advice(&findings, &BTreeMap::new()));
        }
        self.add_conditions(&mut report);
        if findings.iter().any(|it| it.gap.is_none()) {
            let required = report.assumptions.iter().map(|it| format!(", on `requires {it}`"));
            let conditions =
                required.chain(report.limits.without.iter().map(|it| format!(", on `without {it}`")));
            report.notes.push(format!(
                "Nothing is proved yet: these results assume the other claims, which were not checked{}.",
                conditions.collect::<String>()
            ));
        }
        Ok(report)
    }
}
