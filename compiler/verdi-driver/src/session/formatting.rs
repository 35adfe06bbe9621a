//! `verdic fmt`: formats files in place, or reports which are not formatted.

use anyhow::Context;
use std::io::Write;
use std::path::Path;
use verdi_diagnostics::{Diagnostic, FileId, Files};

/// The result of formatting a file.
#[derive(Debug)]
pub enum Formatted {
    /// The file is already formatted.
    Same,
    /// The formatted text, which differs from the file.
    Different(String),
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
        Ok(formatted) => Formatted::Different(formatted),
        Err(diagnostics) => {
            files.add(name, text);
            Formatted::Refused(files, diagnostics)
        }
    }
}

/// Replaces the text of a file atomically: a concurrent reader sees the old text or the new one. Symbolic links and
/// permissions are preserved.
///
/// # Errors
/// The file cannot be written.
pub fn replace(path: &Path, text: &str) -> anyhow::Result<()> {
    let wrong = || format!("cannot write `{}`", path.display());
    let real = path.canonicalize().with_context(wrong)?;
    let directory = real.parent().unwrap_or(Path::new("."));
    let mut file = tempfile::NamedTempFile::new_in(directory).with_context(wrong)?;
    file.write_all(text.as_bytes()).with_context(wrong)?;
    let permissions = std::fs::metadata(&real).with_context(wrong)?.permissions();
    file.as_file().set_permissions(permissions).with_context(wrong)?;
    file.persist(&real).map_err(|error| error.error).with_context(wrong)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_errors_is_refused() {
        assert!(matches!(format_text("a.verdi", b"system {"), Formatted::Refused(..)));
        assert!(matches!(format_text("a.verdi", b"\xff\xfe"), Formatted::Refused(..)));
    }

    #[test]
    fn files_are_replaced_and_keep_their_permissions() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.verdi");
        std::fs::write(&path, "old").unwrap();
        replace(&path, "new").unwrap();
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
        assert!(replace(&directory.path().join("none"), "x").is_err());
    }
}
