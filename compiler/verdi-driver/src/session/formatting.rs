//! `verdic fmt`: the formatted text of a file.

use verdi_diagnostics::{Diagnostic, FileId, Files};

/// The result of formatting a file.
#[derive(Debug)]
pub enum Formatted {
    /// The file is already formatted.
    Same,
    /// The formatted text differs from the file.
    Different {
        /// The text of the file.
        old: String,
        /// The formatted text.
        new: String,
    },
    /// The file has errors, so it was not formatted.
    Refused(Files, Vec<Diagnostic>),
}

/// Formats a text. Diagnostics use `name` as the name of its file.
pub fn format_text(name: &str, bytes: &[u8]) -> Formatted {
    let mut files = Files::new();
    let text = match verdi_syntax::decode(FileId(0), bytes) {
        Ok(text) => text,
        Err(diagnostic) => {
            files.add(name, "");
            return Formatted::Refused(files, vec![*diagnostic]);
        }
    };
    match verdi_syntax::format(&text) {
        Ok(formatted) if formatted.as_bytes() == bytes => Formatted::Same,
        Ok(new) => Formatted::Different { old: text.into_owned(), new },
        Err(diagnostics) => {
            files.add(name, text);
            Formatted::Refused(files, diagnostics)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_errors_is_refused() {
        assert!(matches!(format_text("a.verdi", b"system {"), Formatted::Refused(..)));
        assert!(matches!(format_text("a.verdi", b"\xff\xfe"), Formatted::Refused(..)));
    }
}
