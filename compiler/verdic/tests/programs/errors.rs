//! A wrong program gets the errors and warnings that it states, and no others.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::common::Folder;
use crate::expectations::{Reported, differences, expectations, without_expectations};
use crate::{NO_CHECK, check, elements, programs, read};

/// The folder of programs that are about no single code.
const NEWCOMERS: &str = "newcomers";

/// The folder of the files that wrong programs can import.
const IMPORTS: &str = "tests/suite/lang/lib";

/// Tests a program. `subject` is the name of its folder: the code that it is about.
pub(crate) fn assert_stated(path: &str, subject: &str) {
    let expected = expectations(&read(path));
    let has_subject = expected.iter().any(|one| one.code.as_deref() == Some(subject));
    assert!(has_subject || subject == NEWCOMERS, "it is not about {subject}");

    // A comment can change an error, such as one at the end of the file.
    let folder = Folder::new();
    for import in programs(IMPORTS) {
        copy_without_expectations(&import, &folder);
    }
    let ended = check(&copy_without_expectations(path, &folder), &[]);

    let report = ended.json();
    let diagnostics = elements(&report["diagnostics"]).iter().filter(|one| one["severity"] != "note");
    let (without_check, diagnostics): (Vec<&Value>, Vec<&Value>) =
        diagnostics.partition(|one| one["code"] == NO_CHECK);
    let reported: Vec<Reported> = diagnostics.into_iter().map(parse_diagnostic).collect();
    let wrong = differences(&expected, &reported);
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));

    let has_error = !without_check.is_empty() || expected.iter().any(|one| one.severity == "error");
    assert_eq!(ended.code == 2, has_error, "it exits with {}: {}", ended.code, ended.err);
}

/// Copies a file of the repository to the same path in a folder. Returns the path of the copy.
fn copy_without_expectations(path: &str, folder: &Folder) -> String {
    let parent = Path::new(path).parent().expect("a program is in a folder");
    fs::create_dir_all(folder.0.path().join(parent)).expect("the folder can be made");
    folder.file(path, without_expectations(&read(path)))
}

fn parse_diagnostic(diagnostic: &Value) -> Reported {
    let mut parts = vec![&diagnostic["message"], &diagnostic["label"]];
    parts.extend(elements(&diagnostic["labels"]).iter().map(|label| &label["text"]));
    parts.extend(elements(&diagnostic["notes"]));
    parts.push(&diagnostic["mend"]["help"]);

    Reported {
        line: diagnostic["line"].as_u64().expect("a diagnostic has a line") as usize,
        severity: diagnostic["severity"].as_str().expect("a diagnostic has a severity").to_owned(),
        code: diagnostic["code"].as_str().expect("a diagnostic has a code").to_owned(),
        message: parts.into_iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n"),
    }
}
