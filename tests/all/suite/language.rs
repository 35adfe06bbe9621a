//! The programs about the language use everything that it has.

use std::collections::BTreeSet;
use std::fs;

use verdi_core::{Op, Surface};
use verdi_diagnostics::FileId;
use verdi_tests::{models, programs, root, systems, timed};

/// The kinds of statements in a program, by their names in the syntax tree.
fn statements(program: &str) -> BTreeSet<String> {
    let tree = format!("{:?}", verdi_syntax::parse(FileId(0), program).module);
    let kinds = tree.split("Stmt { span: ").skip(1).filter_map(|statement| statement.split_once(", kind: "));
    kinds.map(|(_, kind)| kind.chars().take_while(|letter| letter.is_alphabetic()).collect()).collect()
}

/// The kinds of statements that an engine can run, as the syntax tree declares them.
fn declared_statements() -> BTreeSet<String> {
    let source = include_str!("../../../compiler/verdi-syntax/src/ast/statements.rs");
    let kinds = source.split("pub enum StmtKind {").nth(1).and_then(|rest| rest.split("\n}").next());
    let variants = kinds.expect("the enum is there").lines().filter_map(|line| line.strip_prefix("    "));
    let names = variants.map(|line| line.chars().take_while(|letter| letter.is_alphanumeric()).collect());
    names.filter(|name: &String| !["", "Error", "Proof"].contains(&name.as_str())).collect()
}

#[test]
fn the_suite_and_the_generator_use_every_statement() {
    let text = |path| fs::read_to_string(path).expect("a program is readable text");
    let all = declared_statements();
    assert!(all.len() > 10, "{all:?}");

    let suite = ["tests/suite/lang", "tests/suite/net"]
        .into_iter()
        .flat_map(programs)
        .flat_map(|path| statements(&text(path)))
        .collect();
    let missing: Vec<_> = all.difference(&suite).collect();
    assert!(missing.is_empty(), "no program of tests/suite/lang or net has the statements {missing:?}");
    // Many generated systems run under a network of the library.
    let mut generated = statements(&text(root().join("stdlib/network.verdi")));
    for write in [systems::write, systems::write_with_waits, systems::write_with_functions, timed::write] {
        generated.extend((0..200).flat_map(|seed| statements(&write(seed).text)));
    }
    let missing: Vec<_> = all.difference(&generated).collect();
    assert!(missing.is_empty(), "tests/src/systems/ never writes the statements {missing:?}");
}

#[test]
#[ignore = "long"]
fn the_suite_uses_every_operation() {
    let core: String = programs("tests/suite/lang")
        .iter()
        .flat_map(|path| models::of(path))
        .map(|(_, program)| program.to_string())
        .collect();
    let missing: Vec<_> = Op::ALL
        .iter()
        .filter(|op| !matches!(op.info().surface, Surface::Internal) && !core.contains(&format!("{op:?}(")))
        .collect();
    assert!(missing.is_empty(), "no check of tests/suite/lang uses {missing:?}");
}
