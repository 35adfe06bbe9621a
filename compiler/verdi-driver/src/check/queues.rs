//! Claims that read `packets.queued()` under a network without queues. Their verdicts would mean nothing.

use crate::session::Session;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::UnorderedClaim;
use verdi_hir::hir::{Check, Claim, ClaimKind, PropertyRef};

/// The error for such a claim of a check that the user wrote.
pub(super) fn refusal(session: &Session, check: &Check, claim: &UnorderedClaim) -> Diagnostic {
    let network = &session.program.networks[claim.network].name;
    let message = format!("`{network}` has no queues, so this order of packets is arbitrary");
    Diagnostic::error(codes::V0613, claim.span, message).note(format!(
        "check \"{}\" under a network such as `sync`, use `in_order`, or name its other properties with `holds`",
        check.title
    ))
}

/// A check without such claims.
pub(crate) fn without_claims(session: &Session, check: &Check, left_out: &[UnorderedClaim]) -> Check {
    let mut check = check.clone();
    let Some(members) = session.program.members_of(&check.subject).filter(|_| !left_out.is_empty()) else {
        return check;
    };
    let span = check.span;
    let holds = |property| Claim { span, kind: ClaimKind::Holds(property) };

    if !check.names_properties() {
        check.claims.extend((0..members.properties.len() as u32).map(PropertyRef::Property).map(holds));
        check.claims.extend((0..members.monitors.len() as u32).map(PropertyRef::Monitor).map(holds));
    }
    for claim in left_out {
        check.claims.retain(|it| !matches!(&it.kind, ClaimKind::Holds(held) if *held == claim.property));
        check.proves.retain(|name| *name != claim.name);
    }

    // A check that names no property would claim all of them again.
    if !check.names_properties() {
        check.claims.push(holds(PropertyRef::NoFault));
    }
    check
}
