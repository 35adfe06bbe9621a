//! How reports and emitted crates show function literals.

use crate::{Folder, verdic};
use serde_json::json;

/// The run to the violation sends `Reserve` twice, and never `Refund`.
const TICKETS: &str = r#"
system Tickets {
  node Db {
    state sold: int = 0
    on call Change(change: fn(int): int) { sold := change(sold) }
  }

  node Web {
    on start {
      for seats in [2, 3] { await Db.Change(fn Reserve(before) { before + seats }) }
      await Db.Change(fn Refund(before) { before - 1 })
    }
  }

  invariant fits: Db.sold <= 4
}

check "sales" Tickets { under async }
"#;

#[test]
fn a_text_report_shows_the_source_of_each_literal_of_its_run_once() {
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("tickets.verdi", TICKETS)]);

    assert_eq!(ended.code, 1, "{}", ended.err);
    assert!(ended.says("Change(Reserve(seats: 2))"), "{}", ended.out);
    assert!(ended.says("deliver Change(Reserve(seats: 3))"), "{}", ended.out);
    assert_eq!(ended.out.matches("before + seats").count(), 1, "{}", ended.out);
    assert!(!ended.says("before - 1"), "{}", ended.out);
}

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

#[test]
fn each_property_that_matches_a_function_is_reported() {
    let folder = Folder::new();
    let claim = "exists p in packets: p.body is Change(Refund)";
    let program = TICKETS.replace("Db.sold <= 4", &format!("{claim}\n invariant again: {claim}"));
    let ended = verdic(&["check", &folder.file("tickets.verdi", program)]);

    assert_eq!((ended.out + &ended.err).matches("error[V0340]").count(), 2);
}
