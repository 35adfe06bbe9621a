//! The claims of checks that `verdic prove` leaves to `verdic check`, unless a short search refutes them.

use super::instances::{counterexample, search_check};
use super::subject::{claims_to_hold, goals, is_proved_for, selected_checks};
use super::watch::Watch;
use super::{ProofReport, ProofRow, ProofVerdict, ProveOptions};
use crate::check::prepare::bound_options;
use crate::check::refinement::claim_name;
use crate::options::CheckOptions;
use crate::results::{Row, Verdict};
use crate::session::Session;
use smol_str::SmolStr;
use verdi_core::{PropertyKind, Span};
use verdi_hir::hir::{Check, Claim, ClaimKind, Expect, Members, Program, PropertyRef, Subject};
use verdi_prove::SearchEnd;

/// The most worlds of the search for a violation of one claim.
const WORLDS_MAX: u64 = 5_000;

/// A claim for which no proof is tried. It does not affect the exit code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkippedClaim {
    /// The claim, such as `reaches done` or `linearizable as Counter`.
    pub name: String,
    /// The title of its check.
    pub check: SmolStr,
    /// Where it is written.
    pub span: Span,
}

/// The claims that have no row in the reports of [`prove_all`](super::prove_all), in source order. There are
/// none if the options ask for a single claim.
pub fn skipped_claims(
    session: &Session,
    options: &ProveOptions,
    reports: &[ProofReport],
) -> Vec<SkippedClaim> {
    let mut skipped = Vec::new();
    for Unproved { check, claim, name } in unproved(session, options) {
        let claim = SkippedClaim { name, check: check.declared_title().into(), span: claim.span };
        // The checks of one `for` share their claims.
        if !skipped.contains(&claim) && reports.iter().all(|report| report.span != claim.span) {
            skipped.push(claim);
        }
    }
    skipped
}

/// A report for each claim without a proof that a short search of its check refutes. It has the claim's span.
pub(super) fn violations(session: &Session, options: &ProveOptions, watch: &Watch<'_>) -> Vec<ProofReport> {
    let mut reports: Vec<ProofReport> = Vec::new();
    if options.skips_search || options.under.is_some() {
        return reports;
    }

    let lowering = bound_options(&CheckOptions::default());
    for Unproved { check, claim, name } in unproved(session, options) {
        if !is_refuted_by_run(claim) || watch.poll() || reports.iter().any(|it| it.span == claim.span) {
            continue;
        }
        let alone = Check { claims: vec![claim.clone()], ..check.clone() };
        let task = format!("searching {} for a violation of `{name}`", check.subject_text);
        let searched = watch.during(task, || search_check(session, alone, &lowering, WORLDS_MAX, watch));
        let Some(searched) = searched else { continue };

        // Without `holds`, a check also claims all properties, and these have their own rows.
        let is_own = |row: &Row| name.trim_start_matches("holds ") == row.property || row.span == claim.span;
        let Some(row) = searched.rows.into_iter().find(|row| row.verdict == Verdict::Violated && is_own(row))
        else {
            continue;
        };
        reports.push(ProofReport {
            properties: vec![ProofRow {
                name: row.property.as_str().into(),
                verdict: ProofVerdict::Violated,
            }],
            counterexample: Some(counterexample(session, check, row)),
            search: SearchEnd::NotTried,
            notes: vec![format!(
                "No proof is tried for this claim, but \"{}\" has a run that violates it.",
                check.title
            )],
            ..ProofReport::new(&check.subject_text, claim.span, &searched.network.as_str().into())
        });
    }
    reports
}

/// A claim for which no proof is tried.
struct Unproved<'s> {
    check: &'s Check,
    claim: &'s Claim,
    name: String,
}

fn unproved<'s>(session: &'s Session, options: &ProveOptions) -> Vec<Unproved<'s>> {
    let mut found = Vec::new();
    if options.only.is_some() || options.claim.is_some() {
        return found;
    }

    let goals = goals(session, options).unwrap_or_default();
    for (check, system) in selected_checks(session, options) {
        let members = &session.program.systems[system].members;
        let has_goal = goals.iter().any(|goal| goal.has_subject_of(&session.program, check));
        let has_all = is_proved_for(session, options, check);
        for claim in &check.claims {
            let is_invariant = matches!(&claim.kind, ClaimKind::Holds(property)
                if claims_to_hold(members, check, property_name(members, property)));
            if has_goal && (is_invariant || has_all && is_about_declared_property(claim)) {
                continue;
            }
            let name = name_of(&session.program, members, check, claim);
            found.extend(name.map(|name| Unproved { check, claim, name }));
        }
    }
    found
}

fn is_refuted_by_run(claim: &Claim) -> bool {
    match &claim.kind {
        ClaimKind::Holds(_) | ClaimKind::DeadlockFree | ClaimKind::Linearizable(_) => true,
        ClaimKind::Refines(_, _, expect, _) => *expect == Expect::Holds,
        ClaimKind::Violates(_) | ClaimKind::Reaches(..) | ClaimKind::ReachesSettled(..) => false,
    }
}

fn is_about_declared_property(claim: &Claim) -> bool {
    let (ClaimKind::Holds(property) | ClaimKind::Violates(property)) = &claim.kind else { return false };
    matches!(property, PropertyRef::Property(_) | PropertyRef::Monitor(_))
}

/// `None` if the claim has an error, or if it only names the machine for `violates linearizable`.
fn name_of(program: &Program, members: &Members, check: &Check, claim: &Claim) -> Option<String> {
    let system = |subject: &Subject| Some(program.systems[program.system_of(subject)?].name.clone());
    let is_denial = |it: &Claim| matches!(it.kind, ClaimKind::Violates(PropertyRef::Linearizable));
    Some(match &claim.kind {
        ClaimKind::Holds(property) => format!("holds {}", property_name(members, property)),
        ClaimKind::Violates(property) => format!("violates {}", property_name(members, property)),
        ClaimKind::Reaches(name, _) | ClaimKind::ReachesSettled(name, _) => format!("reaches {name}"),
        ClaimKind::DeadlockFree => "deadlock free".to_owned(),
        ClaimKind::Linearizable(_) if check.claims.iter().any(is_denial) => return None,
        ClaimKind::Linearizable(machine) => format!("linearizable as {}", system(machine)?),
        ClaimKind::Refines(subject, network, expect, _) => {
            let name = claim_name(&system(subject)?, &program.networks[(*network)?].name);
            if matches!(expect, Expect::Violates) { format!("violates {name}") } else { name.to_string() }
        }
    })
}

fn property_name<'m>(members: &'m Members, property: &PropertyRef) -> &'m str {
    match property {
        PropertyRef::Property(at) => members.properties[*at as usize].name.as_str(),
        PropertyRef::Monitor(at) => members.monitors[*at as usize].name.as_str(),
        PropertyRef::Linearizable => "linearizable",
        PropertyRef::NoFault => PropertyKind::NO_FAULT,
        PropertyRef::DeadlockFree => PropertyKind::DEADLOCK_FREE,
    }
}
