//! What the book says is complete: operations, keywords and the library.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use verdi_core::{Op, Surface};
use verdi_diagnostics::FileId;
use verdi_diagnostics::codes::V0208;
use verdi_driver::stdlib::{MODULES, PROOFS, Visibility};
use verdi_syntax::ast::Item;
use verdi_tests::{programs, root, shown};

/// Whether a text has a word.
fn has(text: &str, word: &str) -> bool {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').any(|part| part == word)
}

fn page(path: &str) -> String {
    fs::read_to_string(root().join("spec/src").join(path)).expect("the book has this page")
}

/// All pages of the language reference.
fn reference() -> String {
    let pages = fs::read_dir(root().join("spec/src/reference")).expect("the book has a reference");
    let texts = pages.map(|page| fs::read_to_string(page.expect("it can be listed").path()));
    texts.map(|text| text.expect("a page is readable text")).collect()
}

#[test]
fn the_reference_has_every_operation_and_keyword() {
    let reference = reference();
    let mut missing = Vec::new();
    for op in Op::ALL {
        let name = match op.info().surface {
            Surface::Method(name) | Surface::Mutator(name) => {
                if !has(V0208.explanation(), name) {
                    missing.push(format!("the explanation of V0208 does not list `{name}`"));
                }
                name
            }
            Surface::Property(name) | Surface::Function(name) => name,
            Surface::Operator(_) | Surface::Internal => continue,
        };
        if !has(&reference, name) {
            missing.push(format!("no page of spec/src/reference has the operation `{name}`"));
        }
    }
    let keywords = fs::read_to_string(root().join("editors/keywords.json")).expect("it is readable text");
    let keywords: serde_json::Value = serde_json::from_str(&keywords).expect("it is JSON");
    let words = ["hard", "soft"].iter().flat_map(|kind| keywords[kind].as_array().expect("a list of words"));
    for word in words.filter_map(serde_json::Value::as_str).filter(|word| !has(&reference, word)) {
        missing.push(format!("no page of spec/src/reference has the keyword `{word}`"));
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

#[test]
fn every_file_of_the_library_is_embedded_documented_and_tested() {
    let (summary, library) = (page("SUMMARY.md"), page("library.md"));
    let paths = programs("tests/suite/transformers");
    let text = |path: &PathBuf| shown(path) + &fs::read_to_string(path).expect("it is text");
    let suite: String = paths.iter().map(text).collect();
    let bugs: Vec<String> = paths.iter().filter(|path| shown(path).contains("/bugs/")).map(text).collect();
    let mut missing = Vec::new();
    for path in programs("stdlib") {
        let path = shown(&path);
        if !MODULES.iter().chain(PROOFS).any(|module| module.path == path) {
            missing.push(format!("{path} has no row in verdi-driver/src/session/stdlib.rs"));
        }
        let Some(name) =
            path.strip_prefix("stdlib/transformers/").and_then(|file| file.strip_suffix(".verdi"))
        else {
            continue;
        };
        if !summary.contains(&format!("(library/{name}.md)")) {
            missing.push(format!("spec/src/SUMMARY.md has no page library/{name}.md"));
        }
        page(&format!("library/{name}.md"));
        if !has(&library, name) {
            missing.push(format!("spec/src/library.md does not name `{name}`"));
        }
        if !suite.contains(&format!("{name}(")) {
            missing.push(format!("no program of tests/suite/transformers applies `{name}`"));
        }
        if bugs.iter().filter(|bug| has(bug, name)).count() < 3 {
            missing.push(format!(
                "fewer than three programs with a bug of `{name}` are in tests/suite/transformers"
            ));
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

/// The name that an item declares.
fn declared(item: &Item) -> Option<&str> {
    let name = match item {
        Item::Type(item) => &item.name,
        Item::Fn(item) => &item.name,
        Item::Constant(item) => &item.name,
        Item::System(item) => &item.name,
        Item::Network(item) => &item.name,
        Item::Transformer(item) => &item.name,
        Item::Use(_)
        | Item::Proof(_)
        | Item::Check(_)
        | Item::Test(_)
        | Item::Program(_)
        | Item::Error(_) => return None,
    };
    Some(&name.text)
}

#[test]
fn modules_of_the_library_are_loaded_by_each_name_that_they_declare() {
    for module in MODULES {
        let Visibility::Named(names) = module.visibility else { continue };
        let parse = verdi_syntax::parse(FileId(0), module.text);
        let declared: BTreeSet<_> = parse.module.items.iter().filter_map(declared).collect();
        // A module is also loaded for a transformer that uses it.
        let uses_it = |name: &str| {
            let mut files = MODULES.iter().filter(|it| it.name == format!("std.transformers.{name}"));
            files.any(|it| verdi_syntax::names(it.text).any(|used| declared.contains(used)))
        };
        let own = names.iter().copied().filter(|name| declared.contains(name) || !uses_it(name));
        assert_eq!(declared, own.collect(), "{}", module.path);
    }
}

#[test]
fn each_call_of_a_service_has_a_row_with_its_arguments() {
    for service in ["broker", "cache", "database", "log", "object_store", "watched"] {
        let source = fs::read_to_string(root().join(format!("stdlib/services/{service}.verdi"))).unwrap();
        let page = page(&format!("library/{service}.md"));
        let calls = Vec::from_iter(source.split("on call ").skip(1));
        assert!(!calls.is_empty(), "{service}");

        for call in calls {
            let head = call.split('{').next().unwrap();
            let (name, rest) = head.split_at(head.find(|sign: char| !sign.is_alphanumeric()).unwrap());
            let words = rest.split([' ', '(', '\n']).filter(|word| !word.contains(')'));
            let labels = words.filter_map(|word| word.trim_start_matches('_').strip_suffix(':'));
            let arguments = Vec::from_iter(labels.filter(|label| !label.is_empty())).join(", ");

            let usage = if arguments.is_empty() { name.to_owned() } else { format!("{name}({arguments})") };
            assert!(
                page.contains(&format!("| `{usage}` |")),
                "library/{service}.md has no row for `{usage}`"
            );
        }
    }
}
