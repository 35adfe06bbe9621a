//! `extern` machines, with the example in the book.

use crate::{Folder, verdic};
use std::path::PathBuf;
use std::process::Command;

const PAGE: &str = include_str!("../../../../spec/src/deploying/own.md");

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
    assert!(emit(&folder).contains("kept Cargo.toml and src/seats.rs, which are yours"));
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

/// Runs `cargo` in the emitted crate. Returns whether it succeeded, and its output.
fn cargo(folder: &Folder, args: &[&str]) -> (bool, String) {
    let output = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .args(args)
        .current_dir(folder.path("booking"))
        .env("CARGO_TARGET_DIR", target())
        .output()
        .expect("there is a cargo");
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    (output.status.success(), format!("{out}{err}"))
}

fn target() -> PathBuf {
    PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("own")
}

#[test]
#[ignore = "takes minutes to build: tests/long runs it"]
fn code_of_the_user_replaces_the_model() {
    let folder = Folder::new();
    emit(&folder);
    let (passed, told) = cargo(&folder, &["test"]);
    assert!(passed, "the model is not as itself: {told}");

    let own = block("rust");
    folder.file("booking/src/seats.rs", own);
    let (passed, told) = cargo(&folder, &["test"]);
    assert!(passed && told.contains("the_leader_answers_once_a_majority_knows ... ok"), "{told}");
    assert!(cargo(&folder, &["build"]).0);
    let program = target().join("debug/booking").display().to_string();
    let ended = verdic(&["replay", &folder.path("seats.verdi"), "--binary", &program]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("was not compared"), "{}", ended.out);

    let wrong = own.replace("self.people.remove(&seat);", "");
    assert_ne!(own, wrong);
    folder.file("booking/src/seats.rs", wrong);
    let (passed, told) = cargo(&folder, &["test", "--test", "seats"]);
    assert!(!passed && told.contains("the model answers [Booked], but the code answers [Taken]"), "{told}");
    assert!(told.contains("  3. Book") && !told.contains("  4. "), "{told}");
}
