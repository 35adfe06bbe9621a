//! Diagnostics for the editor, whose positions count the UTF-16 code units of one file.

use serde_json::{Value as Json, json};
use std::iter;
use verdi_diagnostics::{Diagnostic, Severity, Span};
use verdi_driver::Session;

/// The most diagnostics that the editor marks. Finding each position takes a pass over the text.
const MARKED_MAX: usize = 200;

pub(crate) fn for_editor(session: &Session, diagnostics: &[Diagnostic]) -> Json {
    let mut errors_first = Vec::from_iter(diagnostics);
    errors_first.sort_by_key(|diagnostic| !diagnostic.is_error());
    errors_first.into_iter().take(MARKED_MAX).map(|diagnostic| diagnostic_json(session, diagnostic)).collect()
}

fn diagnostic_json(session: &Session, diagnostic: &Diagnostic) -> Json {
    // A diagnostic in the library is marked at its first label in the user's file, or else at the top.
    let mut labels = iter::once(&diagnostic.primary).chain(&diagnostic.secondary);
    let marked = labels.find_map(|label| Some((range(session, label.span)?, label.text.as_str())));
    let ([from, to], label) = marked.unwrap_or_default();

    let fix = diagnostic.fix.as_ref().and_then(|fix| {
        let [from, to] = range(session, fix.span)?;
        Some(json!({ "from": from, "to": to, "text": fix.text, "help": fix.help }))
    });
    let severity = match diagnostic.severity {
        Severity::Note => "note",
        Severity::Warning => "warning",
        Severity::Error => "error",
    };

    json!({
        "from": from,
        "to": to,
        "severity": severity,
        "code": diagnostic.code.name(),
        "message": diagnostic.message,
        "label": label,
        "notes": diagnostic.notes,
        "fix": fix,
    })
}

/// The start and the end of a span; `None` if it is not in the user's file.
fn range(session: &Session, span: Span) -> Option<[usize; 2]> {
    let text = session.roots.contains(&span.file).then(|| session.files.text(span.file))?;
    let units_before = |offset: u32| text[..text.floor_char_boundary(offset as usize)].encode_utf16().count();
    Some([span.start, span.end].map(units_before))
}
