//! `verdic emit`: a system as a Rust crate.

mod regressions;
pub mod script;

pub use regressions::{Regression, regressions};

use crate::check::prepare::evaluate;
use crate::session::Session;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Files, Span};
pub use verdi_emit::{Earlier, Package, Runtime, crate_name};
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
    let doc_at = |span: Span| doc_before(&session.files, span);
    let applied = applied(session, &check.subject, &check.subject_text)?;
    let earlier = options.earlier.as_ref();
    Package::new(&session.program, &applied, &doc_at, options.name, &options.runtime, earlier)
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
    let doc_at = |span: Span| doc_before(&session.files, span);
    verdi_emit::modules(&session.program, &applied(session, subject, text)?, &doc_at, earlier)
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

fn applied(
    session: &Session,
    subject: &hir::Subject,
    text: &SmolStr,
) -> Result<lower::LoweredSystem, Vec<Diagnostic>> {
    lower::lower_system(&session.program, subject, text, &evaluate)
}

/// The lines of the documentation comment directly before the line of a span.
fn doc_before(files: &Files, span: Span) -> Vec<String> {
    let text = files.text(span.file);
    let start = text[..span.start as usize].rfind('\n').map_or(0, |at| at + 1);
    let mut lines: Vec<String> = text[..start]
        .lines()
        .rev()
        .map_while(|line| line.trim_start_matches('\u{feff}').trim_start().strip_prefix("///"))
        .map(|line| line.strip_prefix(' ').unwrap_or(line).trim_end().to_owned())
        .collect();
    lines.reverse();
    lines
}
