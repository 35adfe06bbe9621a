//! The warning about properties that no check claims.

use crate::results::CheckReport;
use crate::session::Session;
use std::collections::{BTreeMap, BTreeSet};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_hir::hir::{Check, ClaimKind, PropertyRef};

/// The most properties that the warning points at.
const SHOWN_MAX: usize = 5;

/// A property or monitor of the system of a check.
struct Declared<'s> {
    /// The name in its declaration, which its copies in transformed systems share.
    span: Span,
    name: &'s str,
    is_claimed: bool,
}

/// The warning for the properties in the user's files that no check at all claims, although a check of their
/// system has a pass.
pub(crate) fn warning<'c>(
    session: &Session,
    reports: impl Iterator<Item = (&'c Check, &'c CheckReport)>,
) -> Option<Diagnostic> {
    let all = session.program.checks.iter().flat_map(|check| declared(session, check));
    let claimed: BTreeSet<Span> = all.filter(|it| it.is_claimed).map(|it| it.span).collect();
    let is_wanted = |it: &Declared<'_>| {
        session.roots.contains(&it.span.file) && !claimed.contains(&it.span) && !is_found(it.name)
    };
    let passing = reports.filter(|(_, report)| report.rows.iter().any(|row| row.verdict.is_pass()));
    let unclaimed = passing.flat_map(|(check, _)| declared(session, check)).filter(is_wanted);
    let unclaimed: BTreeMap<Span, &str> = unclaimed.map(|it| (it.span, it.name)).collect();
    let (span, name) = unclaimed.first_key_value()?;
    let message = match unclaimed.len() - 1 {
        0 => format!("no check claims `{name}`"),
        more => format!("no check claims `{name}`, and {more} more"),
    };
    let first = Diagnostic::warning(codes::V0737, *span, message).label("never checked");
    let others = unclaimed.keys().take(SHOWN_MAX).skip(1);
    let warning = others.fold(first, |warning, span| warning.also(*span, "never checked"));
    Some(warning.note(format!("a check that names properties skips the others: add `holds {name}` to one")))
}

fn declared<'s>(session: &'s Session, check: &Check) -> Vec<Declared<'s>> {
    let Some(members) = session.program.members_of(&check.subject) else { return Vec::new() };
    let named = check.claims.iter().filter_map(|claim| match &claim.kind {
        ClaimKind::Holds(property) | ClaimKind::Violates(property) => Some(property),
        _ => None,
    });
    let named: Vec<&PropertyRef> = named.collect();
    let one = |span: Span, property: PropertyRef| Declared {
        span,
        name: session.files.slice(span),
        is_claimed: named.is_empty() || named.contains(&&property),
    };
    let properties =
        members.properties.iter().zip(0..).map(|(it, at)| one(it.span, PropertyRef::Property(at)));
    let monitors = members.monitors.iter().zip(0..).map(|(it, at)| one(it.span, PropertyRef::Monitor(at)));
    properties.chain(monitors).collect()
}

/// Whether a name is one that `verdic prove --write` gives, such as `found_3` or `found1_3`. Such an
/// invariant serves a proof.
fn is_found(name: &str) -> bool {
    let numbers = name.strip_prefix("found").and_then(|rest| rest.split_once('_'));
    numbers.is_some_and(|(round, position)| {
        round.bytes().all(|byte| byte.is_ascii_digit()) && position.parse::<u32>().is_ok()
    })
}
