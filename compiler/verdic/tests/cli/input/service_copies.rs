//! A user's copy of a service behaves like the library's.

use crate::{Folder, verdic};
use serde_json::Value;

/// For each service: its name, the other names to import, its arguments, and what a client does.
const USES: &[(&str, &str, &str, &str)] = &[
    ("ObjectStore", "", "<int>()", "await Service.Delete(\"key\")"),
    ("Broker", "", "<int>(true)", "await Service.Publish(1); await Service.Receive"),
    (
        "Database",
        ", Isolation",
        "<int, int>(ReadCommitted)",
        "let t = await Service.Begin; await Service.Write(t, 1, 2); await Service.Commit(t)",
    ),
    ("Cache", "", "<int, int>(evicts: true)", "await Service.Set(1, 2); await Service.Get(1)"),
    ("Watched", "", "<int, int>()", "await Service.ListCached(0)"),
    ("Log", "", "<int>()", "await Service.Append(0, 1); await Service.Join(\"group\")"),
];

fn source_of(service: &str) -> String {
    let ended = verdic(&["stdlib", service]);
    assert_eq!(ended.code, 0, "{}", ended.err);
    ended.out
}

/// A program with two clients of a service. `head` declares or imports the service.
fn program(head: &str, instance: &str, client: &str) -> String {
    format!(
        "{head}
system Clients {{
  node Service = {instance}
  node Client[2] {{
    state runs: int = 0
    on start {{ {client}; runs += 1 }}
  }}
  invariant once: forall client in Client: client.runs <= 1
}}
check \"clients\" Clients {{ under async }}
"
    )
}

/// The first result of a program that passes without warnings.
fn result_of(folder: &Folder, text: &str) -> Value {
    let ended = verdic(&["check", &folder.file("main.verdi", text), "--json"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);

    let report = ended.json();
    assert_eq!(report["diagnostics"], Value::Array(Vec::new()));
    report["checks"][0].clone()
}

fn has_note(text: &str, words: &str) -> bool {
    result_of(&Folder::new(), text)["notes"].to_string().contains(words)
}

#[test]
fn a_copy_of_each_service_has_the_same_worlds() {
    assert_eq!(source_of("services").lines().filter(|line| line.starts_with("node ")).count(), USES.len());

    let folder = Folder::new();
    for (service, names, arguments, client) in USES {
        let source = source_of(service);
        folder.file("copy.verdi", &source);
        let outcome = |head: &str| {
            let result = result_of(&folder, &program(head, &format!("{service}{arguments}"), client));
            ["verdict", "distinct", "transitions"].map(|field| result[field].clone())
        };

        let expected = outcome(&format!("use std.services.{{{service}{names}}}"));
        assert_eq!(outcome(&format!("use \"copy.verdi\".{{{service}{names}}}")), expected, "{service}");
        assert_eq!(outcome(&source), expected, "{service}");
    }
}

#[test]
fn a_pass_says_that_time_stood_still() {
    let clock = "node Clock() { on call Ask: Time { now } }";
    assert!(has_note(&program(clock, "Clock()", "await Service.Ask"), "`now` stands still in `Service`"));
}

#[test]
fn a_pass_mentions_a_row_that_the_map_of_an_update_lacks() {
    for head in ["use std.services.{Database, Isolation}".to_owned(), source_of("Database")] {
        for (rows, is_skipped) in [("1: 9", false), ("1: 10", true), ("2: 10", false)] {
            let instance = format!("Database<int, int>(ReadCommitted, initial: map[{rows}])");
            let text = program(&head, &instance, "await Service.Modify(1, map[n: n - 1 for n in 1..=9])");
            assert_eq!(has_note(&text, "its map has no entry"), is_skipped, "{rows}");
        }
    }
}

#[test]
fn a_failed_comparison_is_not_a_missing_entry_of_a_map() {
    let instance = "Database<int, int>(ReadCommitted, initial: map[1: 2], valid: fn(_, row) { row >= 0 })";
    for (call, is_skipped) in [("CompareAndSet(1, 0, 1)", false), ("Modify(1, map[0: 1])", true)] {
        let text =
            program("use std.services.{Database, Isolation}", instance, &format!("await Service.{call}"));
        assert_eq!(has_note(&text, "its map has no entry"), is_skipped, "{call}");
    }
}

#[test]
fn only_an_unchanged_copy_of_watched_has_its_log_compacted() {
    let ends = |source: &str| {
        let client = "while runs == 0 { await Service.Put(1, self.index, Always) }";
        let folder = Folder::new();
        let file = folder.file("main.verdi", program(source, "Etcd<int, int>()", client));
        let ended = verdic(&["check", &file, "--json", "--reduce", "--max-worlds", "300"]);
        ended.json()["checks"][0]["verdict"].as_str().expect("it has a verdict") == "exhaustive"
    };

    let renamed = source_of("Watched").replace("Watched", "Etcd");
    assert!(ends(&renamed));
    assert!(!ends(&renamed.replace("changes.len() + 1", "changes.len() + 2")));
}
