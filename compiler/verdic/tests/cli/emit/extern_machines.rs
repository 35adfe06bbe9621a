//! `extern` machines, with the example in the book.

use crate::{Folder, verdic};

const PAGE: &str = include_str!("../../../../../spec/src/deploying/own.md");

/// The first block of the page with this opening.
fn block(opening: &str) -> &'static str {
    let (_, rest) = PAGE.split_once(&format!("```{opening}\n")).expect("the page has such a block");
    rest.split_once("```").expect("it ends").0
}

/// Emits the system of the page into the folder `booking`. Returns the output.
fn emit(folder: &Folder) -> String {
    let file = folder.file("seats.verdi", block("verdi,name=seats"));
    let runtime = ["--runtime", "compiler/verdi-runtime"];
    let ended = verdic(
        &[&["emit", &file, "--system", "Booking", "--out", &folder.path("booking")], &runtime[..]].concat(),
    );
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    ended.out
}

#[test]
fn files_of_the_user_are_not_overwritten() {
    let folder = Folder::new();
    assert!(!emit(&folder).contains("kept"));
    for file in ["Cargo.toml", "src/seats.rs"] {
        folder.file(&format!("booking/{file}"), "// mine");
    }
    folder.file("booking/src/machine.rs", "// not mine");
    assert!(emit(&folder).contains("kept your Cargo.toml and src/seats.rs"));
    assert_eq!(folder.read("booking/src/seats.rs"), "// mine");
    assert_eq!(folder.read("booking/Cargo.toml"), "// mine");
    assert!(folder.read("booking/src/machine.rs").contains("pub trait Seats"));
}

#[test]
fn an_extern_machine_without_a_transformer_is_rejected() {
    let folder = Folder::new();
    let file = folder.file("seats.verdi", block("verdi,name=seats"));
    for system in ["Seats", "ghost(Seats)"] {
        let ended = verdic(&["emit", &file, "--system", system, "--out", &folder.path("out")]);
        assert_eq!(ended.code, 2, "{}{}", ended.out, ended.err);
        assert!(ended.err.contains("V0761"), "{}", ended.err);
    }
}

#[test]
fn trace_check_stops_at_the_state_of_an_extern_machine() {
    let folder = Folder::new();
    let line = |node: &str, n: u32, event: &str, then: &str| {
        format!("{{\"node\":\"{node}\",\"n\":{n},\"at\":{n},\"event\":{event},{then}}}\n")
    };
    let input = r#"{"Input":{"caller":7,"input":{"Turn":{"on":false}}}}"#;
    let state = r#"{"Message":{"source":"Primary","message":{"Now":{"state":{"turns":[1]}}}}}"#;
    let quiet = r#""sent":0,"outputs":[]"#;
    let primary =
        [line("Primary", 1, "\"Start\"", quiet), line("Primary", 2, input, r#""sent":1,"outputs":[]"#)];
    let backup = [line("Backup", 1, "\"Start\"", quiet), line("Backup", 2, state, quiet)];
    let (primary, backup) =
        (folder.file("primary.jsonl", primary.concat()), folder.file("backup.jsonl", backup.concat()));
    let file = "tests/suite/lang/extern_machine.verdi";
    let ended =
        verdic(&["trace", "check", file, "--system", "told(Service)", "--under", "async", &primary, &backup]);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("Backup receives the state of an extern machine"), "{}", ended.out);
}
