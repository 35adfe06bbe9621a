//! Runs of the model as tests of the emitted crate.

use super::{applied, is_same_system, script};
use crate::Error;
use crate::check::replay::{TraceFile, find_traced_check};
use crate::options::CheckOptions;
use crate::session::Session;
use crate::trace::values::emitted::EXTERNAL;
use anyhow::anyhow;
use smol_str::SmolStr;
use std::fmt::Write;
use verdi_core::Value;
use verdi_diagnostics::render::{human, printable};
use verdi_hir::hir;

/// The maximum length of a test's name, in characters.
const NAME_MAX: usize = 80;

/// A run of the model that the emitted handlers must repeat.
#[derive(Clone, Debug)]
pub struct Regression {
    /// The title of the test or check that the run is from.
    pub title: String,
    /// The events of the run, in the format of [`script`].
    pub script: String,
}

impl Regression {
    /// Whether an `extern` machine takes part, whose state cannot be compared.
    pub fn has_external(&self) -> bool {
        self.script.contains(EXTERNAL)
    }

    /// The tests in a session that are about the same system as a check.
    ///
    /// # Errors
    /// A test does not pass.
    pub fn of_tests(session: &Session, check: &hir::Check) -> Result<Vec<Self>, Error> {
        let mut found = Vec::new();
        for test in session.tests() {
            if is_same_system(
                session,
                (&check.subject, &check.subject_text),
                (&test.subject, &test.subject_text),
            )? {
                found.push(Self { title: test.title.to_string(), script: script::of_test(session, test)? });
            }
        }
        Ok(found)
    }

    /// The run of a trace file. Its check must be about the same system as `check`.
    ///
    /// # Errors
    /// The trace cannot be read or replayed, or is about another system.
    pub fn of_trace(session: &Session, check: &hir::Check, text: &str) -> Result<Self, Error> {
        let options = CheckOptions::default();
        let file = TraceFile::parse(text)?;
        let replaying = session.reload(&file.overrides(&options));
        if let Some(error) = replaying.diagnostics.iter().find(|it| it.is_error()) {
            return Err(anyhow!("the system of the trace does not fit its check: {}", error.message).into());
        }

        let traced = find_traced_check(&replaying, text, &options)?;
        if identity(session, check) != identity(&replaying, traced.check) {
            let (wanted, found) = (&check.subject_text, &traced.check.subject_text);
            return Err(anyhow!("the trace is from {found}, but the program is from {wanted}").into());
        }

        // Diagnostics refer to the files of their own session.
        let script = script::of_trace(&replaying, &traced)
            .or_else(|error| Err(anyhow!(human(&replaying.files, &error.into_diagnostics()?, false))))?;
        Ok(Self { title: traced.check.title.to_string(), script })
    }
}

/// The name of a check's system, with its transformers, and the values of its arguments. Both are the same in every session.
fn identity(session: &Session, check: &hir::Check) -> Option<(SmolStr, Vec<Value>)> {
    let applied = applied(session, &check.subject, &check.subject_text).ok()?;
    Some((session.program.systems[applied.system].name.clone(), applied.params))
}

/// The files of a test target: paths within the crate, and texts. Empty if there are no runs.
pub fn regressions(package: &str, target: &str, doc: &str, all: &[Regression]) -> Vec<(String, String)> {
    if all.is_empty() {
        return Vec::new();
    }
    let (library, target) = (package.replace('-', "_"), name_of(target));
    let doc = printable(doc);
    let mut text = format!("//! {doc}\n\nuse {library}::Member;\n");
    text.push_str(REPEAT);
    let mut files = Vec::new();
    let mut names: Vec<String> = Vec::new();
    for Regression { title, script } in all {
        // The title becomes a comment of one line.
        let title = title.replace(char::is_control, " ");
        let mut name = name_of(&title);
        let title = printable(title.trim());
        while names.contains(&name) {
            name.push_str("_too");
        }
        // Writing to a string cannot fail.
        let _ = write!(
            text,
            "\n/// {title}\n#[test]\nfn {name}() {{\n    repeat(include_str!(\"{target}/{name}.jsonl\"));\n}}\n"
        );
        files.push((format!("tests/{target}/{name}.jsonl"), script.clone()));
        names.push(name);
    }
    files.push((format!("tests/{target}.rs"), text));
    files
}

const REPEAT: &str = r#"
/// The handlers must do what the model did.
fn repeat(run: &str) {
    verdi_runtime::replay::check::<Member>(run).unwrap_or_else(|parting| panic!("{parting}"));
}
"#;

/// A name for a function and a file.
fn name_of(title: &str) -> String {
    let mut name = String::new();
    for letter in title.chars().filter(|letter| *letter != '\'') {
        match letter {
            letter if letter.is_ascii_alphanumeric() => name.push(letter.to_ascii_lowercase()),
            _ if name.ends_with('_') || name.is_empty() => {}
            _ => name.push('_'),
        }
    }
    name.truncate(NAME_MAX);
    let name = name.trim_end_matches('_');
    // A single word may be a keyword of Rust.
    let is_plain = name.contains('_') && !name.starts_with(|letter: char| letter.is_ascii_digit());
    if is_plain { name.to_owned() } else { format!("run_{name}") }
}

#[cfg(test)]
mod tests {
    use super::name_of;

    #[test]
    fn titles_become_names_of_functions() {
        assert_eq!(name_of("the server's queue is kept (twice)"), "the_servers_queue_is_kept_twice");
        assert_eq!(name_of("loop"), "run_loop");
        assert_eq!(name_of("2 clients"), "run_2_clients");
        assert_eq!(name_of("…"), "run_");
    }
}
