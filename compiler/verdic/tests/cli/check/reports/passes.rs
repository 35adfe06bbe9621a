//! A pass says what it has not tested, and claims nothing behind an error.

mod errors;
mod services;
mod settled;
mod time;
mod witnesses;

use crate::{Folder, verdic};
use serde_json::Value;

/// The report of `verdic check` on a text.
struct Report(Value);

fn check(text: &str, flags: &[&str]) -> Report {
    let folder = Folder::new();
    Report(verdic(&[&["check", &folder.file("a.verdi", text), "--json"], flags].concat()).json())
}

impl Report {
    fn column(&self, list: &str, field: &str) -> Vec<&str> {
        let rows = self.0[list].as_array().expect("a report has this list");
        rows.iter().filter_map(|row| row[field].as_str()).collect()
    }

    fn verdicts(&self) -> Vec<&str> {
        self.column("checks", "verdict")
    }

    /// The codes of its diagnostics, apart from lints.
    fn codes(&self) -> Vec<&str> {
        self.column("diagnostics", "code").into_iter().filter(|code| !code.starts_with("V06")).collect()
    }

    #[track_caller]
    fn assert_says(&self, phrase: &str) {
        assert!(self.0.to_string().contains(phrase), "{:#}", self.0);
    }

    /// Asserts that there are these verdicts, and that the report has a phrase.
    #[track_caller]
    fn assert_gives(&self, verdicts: &[&str], phrase: &str) {
        assert_eq!(self.verdicts(), verdicts, "{:#}", self.0);
        self.assert_says(phrase);
    }

    /// Asserts that the exit code is 0, and that there are exactly these warnings.
    #[track_caller]
    fn assert_passes_with(&self, codes: &[&str]) {
        assert_eq!(self.codes(), codes, "{:#}", self.0);
        assert_eq!(self.0["exit_code"], 0, "{:#}", self.0);
    }
}
