//! How JSON, saved runs and emitted crates show function literals.

use crate::{Folder, verdic};
use serde_json::json;

const TICKETS: &str = include_str!("../../../../../../tests/transcripts/runs/literals.verdi");

#[test]
fn json_shows_a_literal_as_a_constructor() {
    let folder = Folder::new();
    let report = verdic(&["check", &folder.file("tickets.verdi", TICKETS), "--json"]).json().to_string();

    let field = format!("\"change\":{}", json!({ "Reserve": { "seats": 2 } }));
    assert!(report.contains(&field), "{report}");
}

#[test]
fn a_saved_run_replays_after_a_literal_has_moved_and_changed() {
    let folder = Folder::new();
    let unnamed = TICKETS.replace("fn Reserve", "fn");
    let trace = folder.path("run.json");
    verdic(&["check", &folder.file("tickets.verdi", &unnamed), "--out", &trace]);

    let edited = format!("// A comment.\n{}", unnamed.replace("before + seats", "seats + before"));
    let ended = verdic(&["check", &folder.file("tickets.verdi", edited), "--replay", &trace]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(ended.says("deliver Change(WebStartChange(seats: 3))"), "{}", ended.out);
}

/// The request is a message too, so its type would have no finite size otherwise.
#[test]
fn a_captured_message_is_emitted_in_a_box() {
    let folder = Folder::new();
    let program = TICKETS
        .replace("node Db {", "message Ping\n node Db {")
        .replace("on start {", "on start { let note = Ping")
        .replace("before - 1", "if note == Ping { 0 } else { before }");
    let file = folder.file("tickets.verdi", program);
    let ended =
        verdic(&["emit", &file, "--system", "Tickets", "--out", &folder.path("out"), "--runtime", "."]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);

    let types = folder.read("out/src/types.rs");
    assert!(types.contains("note: Box<Message>"), "{types}");
}
