//! `verdic emit`: a system as a Rust crate.

mod faults;
mod objections;
mod raft_copies;
mod regressions;
pub mod script;

pub use faults::{check_with_faults, unchecked_faults, unnoticed_crashes};
pub use objections::{Choices, Objections, objections};
pub use raft_copies::unrecognized_raft;
pub use regressions::{Regression, regressions};

use crate::options::quote;
use crate::session::constants::evaluate;
use crate::session::{Session, stdlib};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_emit::Source;
pub use verdi_emit::{
    Changes, Compatibility, Earlier, LOCK, Layout, Package, Runtime, Workspace, crate_name,
};
pub use verdi_hir::hir::Check;
use verdi_hir::{hir, lower};

/// Options for a crate.
#[derive(Clone, Debug)]
pub struct PackageOptions<'a> {
    /// The name of the crate.
    pub name: &'a str,
    /// Where the crate finds `verdi-runtime`.
    pub runtime: Runtime,
    /// The crate that it takes over from.
    pub earlier: Option<Earlier>,
    /// The names of the kinds whose calls the user's code answers.
    pub extern_kinds: &'a [String],
    /// What formats its files of Rust.
    pub layout: Layout,
}

/// The crate for the system of a check.
///
/// # Errors
/// Lowering reports an error in the system, or it uses something that cannot be emitted.
pub fn emit(
    session: &Session,
    check: &hir::Check,
    options: &PackageOptions<'_>,
) -> Result<Package, Vec<Diagnostic>> {
    let applied = applied(session, &check.subject, &check.subject_text)?;
    let earlier = options.earlier.as_ref();
    Package::new(
        &session.program,
        &applied,
        &Source { extern_kinds: options.extern_kinds, ..source(session) },
        options.name,
        &options.runtime,
        earlier,
        options.layout,
    )
}

/// Only the modules for a system, without the rest of the crate: names of files and their text. They can take over from those of an
/// earlier crate.
///
/// # Errors
/// As [`emit`].
pub fn modules(
    session: &Session,
    subject: &hir::Subject,
    text: &SmolStr,
    earlier: Option<&Earlier>,
) -> Result<Vec<(String, String)>, Vec<Diagnostic>> {
    verdi_emit::modules(
        &session.program,
        &applied(session, subject, text)?,
        &source(session),
        earlier,
        |text| text,
    )
    .map(|modules| modules.files)
}

/// Whether two subjects are the same system with the same arguments.
///
/// # Errors
/// Lowering reports an error in one of them.
pub fn is_same_system(
    session: &Session,
    (one, one_text): (&hir::Subject, &SmolStr),
    (other, other_text): (&hir::Subject, &SmolStr),
) -> Result<bool, Vec<Diagnostic>> {
    let one = applied(session, one, one_text)?;
    let other = applied(session, other, other_text)?;
    Ok((one.system, one.ty_args, one.params) == (other.system, other.ty_args, other.params))
}

/// The names of the kinds of the innermost system of a check. There are none if lowering reports an error.
pub fn kind_names(session: &Session, check: &hir::Check) -> Vec<String> {
    let Ok(lowered) = applied(session, &check.subject, &check.subject_text) else { return Vec::new() };
    let system = &session.program.systems[verdi_hir::innermost(&session.program, lowered.system)];
    system.members.kinds.values().map(|kind| kind.name.to_string()).collect()
}

/// An error if the system of a check is a variant that its file claims to be broken: in that check, or under
/// a network under which another system is claimed to be right.
fn broken_variant(session: &Session, chosen: &hir::Check) -> Option<Diagnostic> {
    let is_same = |one: &hir::Check, other: &hir::Check| {
        let (one, other) = ((&one.subject, &one.subject_text), (&other.subject, &other.subject_text));
        is_same_system(session, one, other).unwrap_or(false)
    };
    let broken = || session.checks().filter(|check| violation(check).is_some());
    let claiming = broken().find(|check| is_same(check, chosen))?;
    let is_right = |check: &&hir::Check| {
        !is_same(check, chosen) && !broken().any(|it| it.network == check.network && is_same(it, check))
    };
    let other = session.checks().filter(is_right).min_by_key(|check| check.network != claiming.network);
    if violation(chosen).is_none() && other.is_none_or(|other| other.network != claiming.network) {
        return None;
    }
    let message = format!("the file claims that `{}` is broken", chosen.subject_text);
    let advice = match other {
        Some(other) => format!("choose another with `--system {}`", quote(&other.subject_text)),
        None => "choose the system and its arguments with `--system`".to_owned(),
    };
    let error = Diagnostic::error(codes::V0763, violation(claiming)?, message);
    Some(error.label("claimed here").note(format!("it is the system of the first check; {advice}")))
}

/// The first clause of a check that claims a violation.
fn violation(check: &hir::Check) -> Option<Span> {
    let is_violation = |claim: &&hir::Claim| {
        matches!(
            claim.kind,
            hir::ClaimKind::Violates(_) | hir::ClaimKind::Refines(_, _, hir::Expect::Violates, _)
        )
    };
    check.claims.iter().find(is_violation).map(|claim| claim.span)
}

/// The first line of a check, at which reports about its system are shown.
fn heading(session: &Session, check: &hir::Check) -> Span {
    let first_line = session.files.slice(check.span).lines().next().unwrap_or_default();
    Span { end: check.span.start + first_line.len() as u32, ..check.span }
}

fn applied(
    session: &Session,
    subject: &hir::Subject,
    text: &SmolStr,
) -> Result<lower::LoweredSystem, Vec<Diagnostic>> {
    lower::lower_system(&session.program, subject, text, &evaluate)
}

fn source(session: &Session) -> Source<'_> {
    let library = session.files.ids().take(stdlib::in_scope().count()).collect();
    Source { extern_kinds: &[], files: &session.files, library }
}
