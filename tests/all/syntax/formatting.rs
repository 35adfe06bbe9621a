//! The programs of the repository are formatted, and the formatter works on all of them.

use std::fs;
use std::path::PathBuf;

use verdi_diagnostics::FileId;
use verdi_tests::{book, laws, programs, right_programs, shown};

fn read(path: &PathBuf) -> String {
    fs::read_to_string(path).expect("a program is readable text")
}

#[test]
fn programs_are_formatted() {
    let mut wrong = Vec::new();
    // The contract keeps its original layout, and the other program tests unusual blanks and line ends.
    let is_exempt =
        |path: &str| path.starts_with("tests/suite/contract") || path == "tests/suite/lang/layout.verdi";
    for path in right_programs().into_iter().filter(|path| !is_exempt(&shown(path))) {
        let text = read(&path);
        match verdi_syntax::format(&text) {
            Ok(formatted) if formatted == text => {}
            Ok(_) => wrong.push(format!("{} is not formatted", shown(&path))),
            Err(errors) => wrong.push(format!("{}: {}", shown(&path), errors[0].message)),
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_contract_parses_and_formats_to_a_fixed_point() {
    let contract = programs("tests/suite/contract");
    assert_eq!(contract.len(), 13);
    for path in contract {
        let text = read(&path);
        let errors = verdi_syntax::parse(FileId(0), &text).diagnostics;
        assert!(errors.is_empty(), "{}: {errors:?}", shown(&path));
        laws::formatting(&text);
    }
}

#[test]
fn the_books_programs_parse() {
    let blocks = book::blocks();
    assert!(blocks.len() > 20, "the book has {} programs", blocks.len());
    for block in blocks {
        let errors = verdi_syntax::parse(FileId(0), &block.text).diagnostics;
        assert!(errors.is_empty() || block.exit == 2, "{}: {errors:?}\n{}", block.place, block.text);
        laws::formatting(&block.text);
    }
}
