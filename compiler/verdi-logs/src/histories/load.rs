//! Loads the machine that `--as` names.

use std::path::{Path, PathBuf};
use verdi_core::Program;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_driver::internal::assert_verified;
use verdi_driver::session::Session;
use verdi_driver::session::appended::Appended;
use verdi_driver::session::constants::evaluate;
use verdi_driver::session::fs::{FileSystem, Memory};
use verdi_hir::lower::lower_machine;

/// The name of the file that uses a machine of the library.
const PLACE: &str = "--as";

/// Loads a machine by its name. `KV` and `KV(args)` are in the first of `files` or, without files, in the library.
/// `FILE.verdi:KV` is in that file, and `FILE.verdi` alone means its first system.
///
/// Returns the session for the texts of diagnostics, and the errors if the name, its arguments or the file are wrong or
/// if the system is not a machine.
pub fn load_machine(
    fs: &dyn FileSystem,
    files: &[PathBuf],
    name: &str,
) -> (Session, Result<Program, Vec<Diagnostic>>) {
    let path = file_of(name);
    let system = name[path.map_or(0, str::len)..].trim_start_matches(':');
    let session = match (path.map(Path::new), files.first()) {
        (Some(path), _) if system.is_empty() => first_of(fs, path),
        (Some(path), _) => with(fs, path, system),
        (None, Some(path)) => with(fs, path, system),
        (None, None) => of_library(system),
    };
    let lowered = if session.has_errors() { Err(session.diagnostics.clone()) } else { lower(&session) };
    (session, lowered)
}

/// The file in `FILE.verdi:KV`.
pub fn file_of(name: &str) -> Option<&str> {
    let end = name.find(".verdi")? + ".verdi".len();
    Some(&name[..end])
}

fn with(fs: &dyn FileSystem, path: &Path, system: &str) -> Session {
    let appended = Appended { inner: fs, path: path.to_owned(), text: subject_text(system) };
    Session::load(&appended, &[path.to_owned()])
}

fn first_of(fs: &dyn FileSystem, path: &Path) -> Session {
    let session = Session::load(fs, &[path.to_owned()]);
    let own = |file| session.roots.contains(&file);
    let mut systems = session.program.systems.values().filter(|system| own(system.span.file));
    match systems.next().map(|system| system.name.clone()) {
        Some(system) if !session.has_errors() => with(fs, path, &system),
        _ => session,
    }
}

fn of_library(system: &str) -> Session {
    let bare = system.split(['(', '<']).next().unwrap_or_default().trim();
    let load = |text: String| Session::load(&Memory::new().with(PLACE, text), &[PathBuf::from(PLACE)]);
    if !bare.starts_with(char::is_alphabetic) || !bare.chars().all(|c| c.is_alphanumeric() || c == '_') {
        // Errors in the text around it would speak of code that the user did not write.
        let mut session = load(system.to_owned());
        let span = Span::new(session.roots[0], 0, system.len() as u32);
        let error = Diagnostic::error(codes::V0209, span, "this is not the name of a machine")
            .note("write `--as NAME` for one of `std.machines`, or `--as FILE.verdi:NAME` for your own");
        session.diagnostics = vec![error];
        return session;
    }
    let mut session = load(format!("use std.machines.{{{bare}}}\n{}", subject_text(system)));
    if let Some(unknown) = session.diagnostics.iter().find(|it| it.code == codes::V0209) {
        let mut unknown =
            unknown.clone().note(format!("for a machine of your own, write `--as FILE.verdi:{bare}`"));
        unknown.message = format!("the library has no machine `{bare}`");
        session.diagnostics = vec![unknown];
    }
    session
}

fn lower(session: &Session) -> Result<Program, Vec<Diagnostic>> {
    let Some(check) = session.checks().next_back() else { return Err(session.diagnostics.clone()) };
    let program =
        lower_machine(&session.program, &check.subject, &check.subject_text, check.span, &evaluate)?;
    assert_verified(&program);
    Ok(program)
}

/// The text of a check that only names a subject.
fn subject_text(system: &str) -> String {
    format!("\n\ncheck \"histories\" {system} {{\n  under async\n  bound input <= 0\n}}\n")
}
