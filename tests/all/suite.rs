//! The programs of the book, and details of the suite's reports.
//!
//! `compiler/verdic/tests/programs` tests the verdicts and errors that each file states.

mod errors;
mod language;
mod reference;
mod specifications;
mod transformers;

use verdi_driver::options::CheckOptions;
use verdi_driver::report::Exit;
use verdi_tests::run::{Checked, check, check_text};
use verdi_tests::{book, root};

#[test]
fn programs_of_the_book_have_their_verdicts() {
    let mut wrong = Vec::new();
    for block in book::blocks() {
        let checked = check_text(&block.text, &CheckOptions::default());
        let has_code = |code: &String| checked.diagnostics.iter().any(|reported| reported.code == *code);
        if checked.exit.code() != block.exit || !block.code.iter().all(has_code) {
            wrong.push(format!(
                "{}: {:?} instead of {} {:?}\n  {}\n{}",
                block.place,
                checked.exit,
                block.exit,
                block.code,
                checked.surprises().join("\n  "),
                block.text
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn check_contract(name: &str) -> Checked {
    check(&root().join("tests/suite/contract").join(name))
}

#[test]
fn the_contracts_lock_server_has_its_verdicts() {
    let checked = check_contract("1_lock_server.verdi");
    let verdicts: Vec<_> = checked
        .report
        .checks
        .iter()
        .map(|check| (check.rows[0].verdict.name(), check.rows[0].expected))
        .collect();
    assert_eq!(verdicts, [("bounded", true), ("violated", true), ("bounded", true)]);
    assert_eq!(checked.exit, Exit::AsExpected);
    let trace = checked.report.checks[1].rows[0].trace.as_ref().expect("a violation has a run");
    // The first step is the start.
    assert_eq!(trace.steps.len(), 1 + 10, "the shortest run to two holders");
}

#[test]
fn the_contracts_threads_and_loops_have_their_verdicts_and_lengths() {
    for (name, property, steps) in
        [("1_spawn", "indexed", 2), ("2_loop", "once", 7), ("3_timed", "honest", 2)]
    {
        let checked = check_contract(&format!("third_{name}.verdi"));
        assert_eq!(checked.exit, Exit::AsExpected, "{name}: {:?}", checked.surprises());
        let row = checked.report.checks[0].rows.iter().find(|row| row.property == property);
        let trace = row.and_then(|row| row.trace.as_ref()).expect("the property has a run");
        assert_eq!(trace.steps.len(), 1 + steps, "{name}");
    }
}

#[test]
fn the_contracts_test_is_run() {
    assert_eq!(check_contract("9_test.verdi").report.tests.len(), 1);
}
