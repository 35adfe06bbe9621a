//! What is stored stays valid when the lines of a program move.

use crate::common::root;
use crate::{Folder, verdic};
use std::fs;

const TWINS: &str = "compiler/verdic/tests/cli/moved_lines/twins";
const POOL: &str = "compiler/verdic/tests/cli/moved_lines/pool";
const WRAPPED: &str = "compiler/verdic/tests/cli/moved_lines/wrapped";
const TELLER: &str = "compiler/verdic/tests/cli/moved_lines/teller";
const DATABASE: &str = "compiler/verdic/tests/system/services/saved";

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).expect("it is text")
}

/// Copies a program into a folder, with some lines of comments before it.
fn moved(folder: &Folder, path: &str, lines: usize) -> String {
    folder.file("moved.verdi", "// A comment.\n".repeat(lines) + &read(path))
}

/// Returns the output of a replay, which must succeed.
fn replay(program: &str, trace: &str) -> String {
    let ended = verdic(&["check", program, "--replay", trace]);
    assert_eq!(ended.code, 0, "{trace}: {}{}", ended.out, ended.err);
    ended.out
}

#[test]
#[ignore = "long"]
fn the_saved_runs_of_the_examples_replay_after_a_comment() {
    let folder = Folder::new();
    let mut with_places = 0;
    for entry in fs::read_dir(root().join("examples")).expect("it is a folder") {
        let name = entry.expect("it can be listed").file_name().to_string_lossy().into_owned();
        let path = format!("examples/{name}");
        if !name.ends_with(".verdi") || !read(&path).contains("await ") {
            continue;
        }

        let trace = format!("{name}.json");
        let command: &[&str] = if name.contains("_bug") { &["check"] } else { &["run", "--seed", "1"] };
        let saved = verdic(&[command, &[path.as_str(), "--out", folder.path(&trace).as_str()]].concat());
        assert_eq!(saved.code, 0, "{name}: {}", saved.err);
        with_places += usize::from(folder.read(&trace).contains(", after "));

        replay(&moved(&folder, &path, 1), &folder.path(&trace));
    }
    assert!(with_places >= 14, "{with_places}");
}

/// After one comment, the first thread waits in the line by which the trace names the second.
#[test]
fn a_trace_that_names_lines_replays_after_they_have_moved() {
    let folder = Folder::new();
    for (stem, verdict) in [(TWINS, "in_order fails"), (DATABASE, "unfinished fails")] {
        for lines in [0, 1, 40] {
            let out = replay(&moved(&folder, &format!("{stem}.verdi"), lines), &format!("{stem}.json"));
            assert!(out.contains(verdict), "{lines} lines: {out}");
        }
    }
}

#[test]
fn a_trace_that_reuses_the_handle_of_an_aborted_transaction_says_where_it_diverges() {
    let ended = verdic(&["check", &format!("{POOL}.verdi"), "--replay", &format!("{POOL}.json")]);
    assert!(ended.err.contains("step 6 of the trace is not possible: deliver Begin"), "{}", ended.err);
    assert!(ended.err.contains("a connection that its client has not returned"), "{}", ended.err);
}

/// The log is written by hand, and the fourth release accepts it. Its second `Begin` exceeds the pool.
#[test]
fn an_event_log_that_exceeds_the_pool_is_read_up_to_that_event() {
    let ended = verdic(&["trace", "check", &format!("{POOL}.verdi"), &format!("{POOL}.jsonl")]);
    assert!(
        ended.out.contains("unexplained") && ended.out.contains("pool.jsonl:4"),
        "{}{}",
        ended.out,
        ended.err
    );
}

/// The log is written by hand. Its `Begin` has no number of a process, and is inside a transformer's message.
#[test]
fn an_event_log_of_a_transformed_database_that_noticed_no_crashes_is_read() {
    let [program, log] = ["verdi", "jsonl"].map(|extension| format!("{WRAPPED}.{extension}"));
    let ended = verdic(&["trace", "check", &program, "--system", "Wrapped", &log]);
    assert!(
        ended.out.contains("3 events") && !ended.out.contains("unexplained"),
        "{}{}",
        ended.out,
        ended.err
    );
}

/// Version 0.3.0 wrote the logs. Its client did not tell the database of a restart.
#[test]
fn an_event_log_of_an_earlier_database_is_explained_up_to_the_first_restart() {
    let [program, app, db] = [".verdi", "_app.jsonl", "_db.jsonl"].map(|end| format!("{TELLER}{end}"));
    let ended = verdic(&["trace", "check", &program, "--system", "Deployed", &app, &db]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("teller_app.jsonl:12: reboot App"), "{}", ended.out);
}

#[test]
fn an_event_log_that_names_processes_is_not_read_as_an_older_one() {
    let folder = Folder::new();
    let log = read(&format!("{POOL}.jsonl")).replace(r##"{"#ticket""##, r##"{"#process":"x","#ticket""##);
    let ended = verdic(&["trace", "check", &format!("{POOL}.verdi"), &folder.file("db.jsonl", log)]);
    assert!(ended.err.contains("is not an event of Retry"), "{}{}", ended.out, ended.err);
}

#[test]
fn a_trace_replays_after_a_variable_is_renamed() {
    let folder = Folder::new();
    let program = format!("{DATABASE}.verdi");
    let trace = folder.path("run.json");
    let saved = verdic(&["check", &program, "--replay", &format!("{DATABASE}.json"), "--out", &trace]);
    assert_eq!(saved.code, 0, "{}", saved.err);

    let renamed = read(&program).replace("let u ", "let other ").replace("(u)", "(other)");
    assert!(replay(&folder.file("renamed.verdi", renamed), &trace).contains("unfinished fails"));
}

#[test]
fn a_checkpoint_is_resumed_after_a_comment_but_not_after_an_edit() {
    let folder = Folder::new();
    let program = format!("{DATABASE}.verdi");
    let file = folder.path("search");
    assert_eq!(verdic(&["check", &program, "--max-worlds", "5", "--checkpoint", &file]).code, 3);

    let edited = folder.file("edited.verdi", read(&program).replace("\"key\", 2", "\"key\", 3"));
    let refused = verdic(&["check", &edited, "--resume", &file]);
    assert!(refused.code == 2 && refused.err.contains("have changed"), "{}", refused.err);

    let resumed = verdic(&["check", &moved(&folder, &program, 1), "--resume", &file]);
    assert_eq!(resumed.code, 0, "{}", resumed.err);
}

#[test]
fn an_emitted_crate_has_lines_only_in_the_identifiers_of_its_variants() {
    let folder = Folder::new();
    let file = format!("{DATABASE}.verdi");
    let emitted =
        verdic(&["emit", &file, "--system", "Waiting", "--model", "Db", "--out", &folder.path("crate")]);
    assert_eq!(emitted.code, 0, "{}", emitted.err);
    let [types, app, db] =
        ["types", "app", "db"].map(|module| folder.read(&format!("crate/src/{module}.rs")));

    assert!(app.contains("fn after_begin(") && !app.contains("_line_") && !db.contains("_line_"));
    assert!(types.contains("\"App, on start, after Begin 2\"") && !types.contains("\"line "));

    // A released crate has this name.
    assert!(types.contains("Line13 {"));
}
