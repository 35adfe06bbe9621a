//! Where in the sources something is.

use verdi_core::Span;
use verdi_diagnostics::Files;

/// `at file:line:column`.
pub(crate) fn place(files: &Files, span: Span) -> String {
    let (line, column) = files.position(span.file, span.start);
    format!("at {}:{line}:{column}", files.name(span.file))
}
