//! The claims of checks that `verdic prove` leaves to `verdic check`.

use super::ProveOptions;
use super::subject::{goals, is_proved_for, selected_checks};
use crate::check::refinement::claim_name;
use crate::session::Session;
use smol_str::SmolStr;
use verdi_core::{PropertyKind, Span};
use verdi_hir::hir::{Check, Claim, ClaimKind, Expect, Members, Program, PropertyRef, Subject};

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
pub fn skipped_claims(session: &Session, options: &ProveOptions) -> Vec<SkippedClaim> {
    let mut skipped = Vec::new();
    if options.only.is_some() || options.claim.is_some() {
        return skipped;
    }

    let goals = goals(session, options).unwrap_or_default();
    for (check, system) in selected_checks(session, options) {
        let members = &session.program.systems[system].members;
        let has_rows = is_proved_for(session, options, check)
            && goals.iter().any(|goal| goal.has_subject_of(&session.program, check));
        for claim in check.claims.iter().filter(|claim| !(has_rows && is_about_declared_property(claim))) {
            let Some(name) = name_of(&session.program, members, check, claim) else { continue };
            let claim = SkippedClaim { name, check: check.declared_title().into(), span: claim.span };
            // The checks of one `for` share their claims.
            if !skipped.contains(&claim) {
                skipped.push(claim);
            }
        }
    }
    skipped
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
        ClaimKind::Refines(subject, network, expect) => {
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
