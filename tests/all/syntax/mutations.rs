//! Checks the properties of the fuzz targets on mutations of programs, with fixed seeds.

use std::fs;

use verdi_tests::mutate::{Random, mutate};
use verdi_tests::{laws, programs, right_programs, seeds};

/// Checks a property on mutants of all programs. If it is violated, the message has the seed.
fn check(property: fn(&str), mutants: u64) {
    let texts: Vec<String> = right_programs()
        .iter()
        .chain(&programs("tests/suite/errors"))
        .chain(&programs("tests/suite/transformers"))
        .map(|path| fs::read_to_string(path).expect("a program is readable text"))
        .collect();
    assert!(texts.len() > 10, "found only {} programs", texts.len());
    for seed in seeds(mutants) {
        let mut random = Random::new(seed);
        let donor = &texts[random.below(texts.len())];
        let mutant = mutate(&texts[seed as usize % texts.len()], donor, &mut random);
        let result = std::panic::catch_unwind(|| property(&mutant));
        assert!(result.is_ok(), "seed {seed} violates a property:\n{mutant}");
    }
}

#[test]
fn the_parser_accepts_all_mutants() {
    check(laws::parsing, 3000);
}

#[test]
fn the_formatter_accepts_all_mutants() {
    check(laws::formatting, 3000);
}

#[test]
fn checks_accept_all_mutants() {
    check(laws::checking, 3000);
}

#[test]
fn the_parser_and_the_formatter_accept_texts_that_are_no_programs() {
    let deep = 10_000;
    for text in [
        String::new(),
        "\u{feff}system S {}".to_owned(),
        "\0\u{1}\u{7f}é🦀".to_owned(),
        "{".repeat(deep),
        "}".repeat(deep),
        "(".repeat(deep) + &")".repeat(deep),
        "fn f() { ".to_owned() + &"[".repeat(deep) + &"]".repeat(deep) + " }",
        "fn f() { ".to_owned() + &"if a { ".repeat(deep) + &"}".repeat(deep) + " }",
        "fn f() { ".to_owned() + &"!".repeat(deep) + "a }",
        "fn f() { ".to_owned() + &"-".repeat(deep) + "1 }",
        "fn f() { ".to_owned() + &"a ==> ".repeat(deep) + "a }",
        "fn f() { ".to_owned() + &"a + ".repeat(deep) + "a }",
        "fn f() { a".to_owned() + &".b".repeat(deep) + " }",
        "fn f() { a".to_owned() + &"(1)".repeat(deep) + " }",
        "type A = ".to_owned() + &"List<".repeat(deep) + "int" + &">".repeat(deep),
        "fn f() { match a { ".to_owned() + &"Some(".repeat(deep) + "x" + &")".repeat(deep) + " => 1 } }",
        "fn f() { let a = \"".to_owned() + &"x".repeat(1 << 20),
        "// ".to_owned() + &"x".repeat(1 << 20),
        "x ".repeat(1 << 19),
        "9".repeat(100_000),
    ] {
        laws::parsing(&text);
        laws::formatting(&text);
    }
}
