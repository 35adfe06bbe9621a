//! `proves p`: from an invariant that holds in the instance of a check to one that holds for any number of nodes.

use super::watch::Watch;
use super::{ProofReport, ProofRow, ProofVerdict, Uncovered, prove_for_check};
use crate::check::prepare::network_for;
use crate::notes::{Note, ProofNote};
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict};
use crate::session::Session;
use verdi_core::Program;
use verdi_hir::hir;
use verdi_machine::Budget;
use verdi_prove::{SearchEnd, Timing};

/// Proves the invariants that a check names with `proves`, unless its search has found a violation.
///
/// # Errors
/// See [`prove_for_check`].
pub(crate) fn prove_claims(
    session: &Session,
    check: &hir::Check,
    network: Option<hir::NetworkId>,
    program: &Program,
    budget: &Budget,
    report: &mut CheckReport,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<()> {
    if check.proves.is_empty() {
        return Ok(());
    }
    let network = network.map(|network| network_for(session, check, network)).or(check.network);
    let open = |row: &Row| {
        row.verdict != Verdict::Violated && check.proves.iter().any(|name| row.property == **name)
    };
    let wanted = |name: &str| report.rows.iter().any(|row| row.property == name && open(row));
    let is_interrupted = budget.is_interrupted();
    // Proofs are about one node of each kind or more.
    let has_nodes = program.kinds.values().all(|kind| !kind.nodes.is_empty());
    let proof = match network.filter(|_| !is_interrupted && has_nodes) {
        Some(network) => {
            let timing = Timing::of_lowered(check, program);
            prove_for_check(session, check, network, timing, &wanted, &Watch::new(budget.clone(), reporter))?
        }
        None => None,
    };
    for row in report.rows.iter_mut().filter(|row| open(row)) {
        let properties = proof.iter().flat_map(|proof| &proof.properties);
        let found = properties.into_iter().find(|property| row.property == *property.name);
        row.time_stops = false;
        if found.is_some_and(ProofRow::is_proved) {
            (row.verdict, row.expected, row.reason) = (Verdict::Proved, true, None);
        } else {
            row.reason = Some(match (is_interrupted, has_nodes) {
                (true, _) => "the check was interrupted before the proof".to_owned(),
                (_, false) => Uncovered::NoNodes.to_string(),
                _ => why_open(session, &report.file, proof.as_ref(), row, found),
            });
            (row.verdict, row.expected) = (Verdict::Inconclusive, false);
        }
    }
    let Some(proof) = proof else { return Ok(()) };
    if !proof.found.is_empty() {
        report.notes.push(Note::Proof(ProofNote::InvariantsFound {
            count: proof.found.len(),
            file: report.file.clone(),
        }));
    }
    report.notes.extend(
        proof.basis().map(|basis| Note::Proof(ProofNote::ProofBasis { scope: proof.scope(), basis })),
    );
    report.notes.extend(
        proof.unvalidated_lines(&session.files).map(|places| Note::Proof(ProofNote::Unvalidated { places })),
    );
    Ok(())
}

/// Why an invariant is not proved, and what the search of the check has found.
fn why_open(
    session: &Session,
    file: &str,
    proof: Option<&ProofReport>,
    row: &Row,
    found: Option<&ProofRow>,
) -> String {
    let refused = match (proof.and_then(|proof| proof.refused.as_ref()), found.map(|found| &found.verdict)) {
        (Some((span, what)), _) | (None, Some(ProofVerdict::Refused(span, what))) => Some((span, what)),
        _ => None,
    };
    let why = match (proof, refused) {
        (None, _) => "proofs do not support this system".to_owned(),
        (Some(proof), _) if proof.is_refuted => format!(
            "a random run in a larger instance refutes a proof. This is a bug in verdic: please report it. `verdic prove {file}` shows the run"
        ),
        (Some(proof), _) if proof.mistranslated.is_some() => format!(
            "the translation of a proof differs from the interpreter. This is a bug in verdic: please report it. `verdic prove {file}` shows where"
        ),
        (Some(ProofReport { uncovered: Some(why), .. }), None) => why.to_string(),
        (Some(proof), None) if proof.stopped.is_some() => proof.why_stopped().unwrap_or_default().to_owned(),
        (_, Some((span, what))) => {
            let (line, _) = session.files.position(span.file, span.start);
            // In other reports, "cannot be proved yet" follows.
            let what = super::split_refusal(what).0.trim_end_matches(',');
            format!("proofs do not support {what} (line {line} of {})", session.files.name(span.file))
        }
        (Some(proof), None) if proof.search == SearchEnd::TooLarge => {
            "no proof was found: the system is too large for the search for supporting invariants".to_owned()
        }
        (Some(proof), None) => {
            let limit = if proof.search == SearchEnd::Limit {
                " before the search for one reached its limit"
            } else {
                ""
            };
            format!(
                "no proof was found{limit}; `verdic prove {file} --only {}` shows what is missing",
                row.property
            )
        }
    };
    match row.verdict {
        Verdict::Exhaustive => format!("it holds in this instance, but {why}"),
        Verdict::Bounded => format!("it holds in this instance within the bounds, but {why}"),
        _ => why,
    }
}
