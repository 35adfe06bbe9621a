//! Loads the system that a command is about.

use crate::options::SystemArgs;
use anyhow::Context;
use std::path::Path;
use verdi_driver::Session;
use verdi_driver::emission::Check;
use verdi_driver::fs::Disk;
use verdi_driver::session::appended::{Appended, check_text};

/// What a system is loaded for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The tests of its file.
    Tests,
    /// A run with random inputs.
    RandomRun,
    /// A run whose inputs are given: by a script, a recorded run or real clients.
    GivenRun,
}

/// Loads a file. If no check of it can be used, one is added: for `system`, or else for the first system of the file.
pub(crate) fn load(file: &Path, system: Option<&str>, under: Option<&str>, purpose: Purpose) -> Session {
    let paths = [file.to_owned()];
    let network = under.unwrap_or("async");
    let load_with_check = |system: &str| {
        let text = check_text(system, network, purpose == Purpose::RandomRun);
        let fs = Appended { inner: &Disk, path: file.to_owned(), text };
        Session::load(&fs, &paths)
    };
    if let Some(system) = system {
        return load_with_check(system);
    }
    let session = Session::load(&Disk, &paths);
    let needs_check = session.program.checks.is_empty() && !session.has_errors() && purpose != Purpose::Tests;
    let first = session.program.systems.values().next().map(|system| system.name.to_string());
    match first.filter(|_| needs_check) {
        Some(system) => load_with_check(&system),
        None => session,
    }
}

/// The check whose system a command uses, after [`load`].
///
/// # Errors
/// The file has no system.
pub(crate) fn check_of<'a>(session: &'a Session, args: &SystemArgs) -> anyhow::Result<&'a Check> {
    let check = if args.system.is_some() { session.checks().next_back() } else { session.checks().next() };
    check.with_context(|| format!("there is no system in `{}`: name one with --system", args.file.display()))
}
