//! No history is passed on a guess.

use super::{NO, YES, json, summary};
use crate::{Ended, Folder, verdic};

fn check(text: impl AsRef<[u8]>, machine: &str) -> Ended {
    let folder = Folder::new();
    let machine = if machine.contains('{') { folder.file("machine.verdi", machine) } else { machine.into() };
    verdic(&["check", "--history", &folder.file("history", text), "--as", &machine])
}

#[track_caller]
fn assert_refused(text: &str, machine: &str, expected: &[&str]) {
    let ended = check(text, machine);
    assert_eq!(ended.code, 2, "{text}\n{}{}", ended.out, ended.err);
    for part in expected {
        assert!(ended.err.contains(part), "{part}\n{}", ended.err);
    }
}

#[track_caller]
fn assert_code(text: &str, machine: &str, code: i32) {
    let ended = check(text, machine);
    assert_eq!(ended.code, code, "{text}\n{}{}", ended.out, ended.err);
}

/// A log of operations of one process, each as `:f VALUE -> VALUE`.
fn log(operations: &[&str]) -> String {
    let lines = operations.iter().map(|operation| {
        let (function, values) = operation.split_once(' ').expect("it has a value");
        let (asked, answer) = values.split_once(" -> ").unwrap_or((values, values));
        format!("0 :invoke {function} {asked}\n0 :ok {function} {answer}\n")
    });
    lines.collect()
}

#[test]
fn an_answer_that_the_invocation_repeats_is_compared() {
    assert_code(&log(&[":write 1", ":read 9"]), "Register", 1);
    assert_code(&log(&[":write 1", ":read 1"]), "Register", 0);
    assert_code(&log(&[":write [7 1]", ":read [7 9]"]), "Register", 1);
    assert_code(&log(&[":enqueue 1", ":dequeue 2"]), "Queue", 1);
    // A placeholder is the same everywhere.
    assert_code(&log(&[":write 1", ":read 0 -> 1", ":write 2", ":read 0 -> 2"]), "Register", 0);
}

#[test]
fn an_answer_under_an_unknown_key_is_an_error() {
    let text = |input: &str, rest: &str| {
        format!(
            "{{\"process\": 0, \"type\": \"invoke\", \"input\": {input}}}\n{{\"process\": 0, \"type\": \"ok\"{rest}}}"
        )
    };
    let write = r#"{"Write": {"value": 1}}"#;
    assert_refused(
        &text("\"Read\"", r#", "result": {"Value": {"value": 9}}"#),
        "Register",
        &["V0744", "`result`"],
    );
    assert_refused(&text(write, r#", "ouput": "Failed""#), "Register", &["V0744", "`ouput`"]);
    assert_refused(&text("\"Read\"", ""), "Register", &["V0744", "no `output`"]);
    assert_refused(&text(r#"{"Cas": {"from": 1, "to": 2}}"#, ""), "Register", &["V0744"]);
    assert_code(&text(write, r#", "node": "n1""#), "Register", 0);
    let read = |rest: &str| {
        format!("{{:process 0 :type :invoke :f :read}} {{:process 0 :type :ok :f :read {rest}}}")
    };
    assert_refused(&read(":val 9"), "Register", &["V0744", "`val`"]);
    assert_refused(&read(":value nil :result 9"), "Register", &["V0744", "`result`"]);
    assert_refused(&read(""), "Register", &["V0744"]);
    assert_code(&read(":value nil"), "Register", 0);
}

/// A set whose answers have no fields.
const SET: &str = "system Set {
  node Store {
    input Add(n: int) | Has(n: int)
    output Added | Yes | No
    state all: List<int> = []
    on input Add(n) { all.push(n); output Added }
    on input Has(n) { if all.contains(n) { output Yes } else { output No } }
  }
}";

#[test]
fn answers_that_are_not_recorded_are_an_error() {
    let text = log(&[":put [\"a\" \"x\"]", ":get \"a\""]);
    assert_refused(&text, "KV", &["V0744", "only repeats the input"]);
    // With loops, the handlers do not show which outputs answer an input.
    let opaque = SET.replace("all.push(n);", "for m in [n] { all.push(m) };").replace(
        "if all.contains(n) { output Yes } else { output No }",
        "for m in all { if m == n { output Yes; return } }; output No",
    );
    for machine in [SET, &opaque] {
        assert_refused(&log(&[":add 1", ":has 1"]), machine, &["V0744"]);
        assert_refused(&log(&[":add 1", ":has 1 -> false"]), machine, &["V0742", "`Yes` or `No`"]);
        assert_code(&log(&[":add 1", ":has 1 -> :yes"]), machine, 0);
        assert_code(&log(&[":add 1", ":has 1 -> :no"]), machine, 1);
    }
    assert_refused(&log(&[":write 1", ":cas [1 2] -> false"]), "Register", &["V0742"]);
    assert_refused(&log(&[":write 1 -> 2"]), "Register", &["V0742"]);
    assert_code(&log(&[":write 1 -> :ok", ":cas [1 2] -> true"]), "Register", 0);
}

#[test]
fn keys_are_not_dropped() {
    let two = "0 :invoke :acquire [:a nil]\n0 :ok :acquire [:a nil]\n1 :invoke :acquire [:b nil]\n1 :ok :acquire [:b nil]\n";
    assert!(check(two, "Lock").out.contains("2 parts"));
    assert_code(two, "Lock", 0);
    assert_code(&two.replace(":b", ":a"), "Lock", 1);
    assert_code(&log(&[":acquire [{:id 1} nil]", ":release [{:id 2} nil]"]), "Lock", 1);
    assert_refused(&log(&[":acquire :a", ":release :b"]), "Lock", &["V0744", ":b would be dropped"]);
    assert_refused(&log(&[":write 1", ":read 7 -> 1", ":read 8 -> 1"]), "Register", &["V0744"]);
    assert_refused(&log(&[":get [\"a\" nil] -> [\"b\" \"\"]"]), "KV", &["another operation"]);
    assert_refused(&log(&[":write [7 1] -> [8 1]"]), "Register", &["V0742"]);
    assert_refused("0 :invoke :write 1\n0 :ok :read 1\n", "Register", &["another operation"]);
    let keyed = r#"{"process": 0, "type": "invoke", "input": {"Write": {"key": "a", "value": 1}}}"#;
    assert_refused(keyed, "Register", &["no field `key`"]);
    let beside = |process| {
        format!(r#"{{"process": {process}, "type": "invoke", "key": "k{process}", "input": "Read"}}"#)
    };
    assert_refused(&(beside(0) + &beside(1)), "Register", &["V0744"]);
    assert_refused(
        r#"{"process": 0, "type": "invoke", "f": "write", "value": 1, "value": 2}"#,
        "Register",
        &["twice"],
    );
}

#[test]
fn values_with_two_spellings_are_an_error() {
    assert_code(&log(&[":get [1 nil]", ":put [1 5]", ":get [1 nil] -> [1 5]"]), "KV", 0);
    assert_code(&log(&[":put [1 5]", ":get [1 nil]"]), "KV", 1);
    assert_refused(
        &log(&[":put [1 \"x\"]", ":get [\"1\" nil] -> [\"1\" \"x\"]"]),
        "KV",
        &["V0744", "read as one"],
    );
    assert_refused(&log(&[":put [1 \"\"]", ":get [1 nil]"]), "KV", &["V0744", "read as one"]);
}

#[test]
fn an_order_that_the_entries_contradict_is_an_error() {
    let joined = |key: &str, stamps: [&str; 4], read: &str| {
        let entries = [
            ":invoke :f :read".into(),
            format!(":ok :f :read :value {read}"),
            ":invoke :f :write :value 1".into(),
            ":ok :f :write :value 1".into(),
        ];
        let entry =
            |at: usize| format!("{{:process {} :type {} :{key} {}}}\n", at / 2, entries[at], stamps[at]);
        (0..4).map(entry).collect::<String>()
    };
    let (numbers, dates) =
        (["3", "4", "1", "2"], [3, 4, 1, 2].map(|n| format!("#inst \"2026-01-05T10:00:0{n}Z\"")));
    for read in ["nil", "1"] {
        assert_refused(&joined("time", numbers, read), "Register", &["V0744", "`time` runs backwards"]);
        assert_refused(&joined("index", numbers, read), "Register", &["V0744", "`index` runs backwards"]);
        assert_refused(&joined("at", dates.each_ref().map(String::as_str), read), "Register", &["V0744"]);
    }
    assert_refused(&joined("time", ["2", "1", "3", "4"], "nil"), "Register", &["V0744"]);
    assert_refused(&joined("time", ["3", "nil", "1", "2"], "nil"), "Register", &["V0744"]);
    let harmless = check(joined("time", ["1", "3", "2.5", "4"], "nil"), "Register");
    assert!(
        harmless.code == 0 && harmless.out.contains("holds for both"),
        "{}{}",
        harmless.out,
        harmless.err
    );
    let lines = [
        (3, "0 :invoke :read nil"),
        (4, "0 :ok :read nil"),
        (1, "1 :invoke :write 1"),
        (2, "1 :ok :write 1"),
    ];
    let logged =
        lines.map(|(second, line)| format!("INFO [2017-03-30 22:26:0{second},322] jepsen.util {line}\n"));
    assert_refused(&logged.concat(), "Register", &["V0744"]);
}

#[test]
fn a_verdict_says_if_it_depends_on_the_meaning_of_fail() {
    let notes = |prefix: &str, cas: &str| {
        let lines = [
            "0 :invoke :write 1".into(),
            "0 :ok :write 1".into(),
            format!("1 :invoke :cas {cas}"),
            format!("1 :fail :cas {cas}"),
        ];
        let folder = Folder::new();
        let file = folder.file("h", lines.map(|line| format!("{prefix}{line}\n")).concat());
        let report = &json(&["--history", &file, "--as", "Register"])["histories"][0];
        (report["verdict"].clone(), report["notes"].to_string())
    };
    let (verdict, note) = notes("", "[1 2]");
    assert!(
        verdict == YES && note.contains("with `--history-fail answer`, the history is not linearizable"),
        "{note}"
    );
    let (verdict, note) = notes("INFO  jepsen.util - ", "[1 2]");
    assert!(
        verdict == NO && note.contains("with `--history-fail nothing`, the history is linearizable"),
        "{note}"
    );
    for prefix in ["", "INFO  jepsen.util - "] {
        assert_eq!(notes(prefix, "[3 2]"), (YES.into(), "[]".into()));
    }
}

#[test]
fn a_line_that_may_be_an_operation_is_not_skipped() {
    let write = log(&[":write 1"]);
    for rest in [
        "p1 :invoke :read nil\np1 :ok :read 9",
        "1 :invoke :read nil\n1 :OK :read 9",
        "10:00 1 :invoke :read nil\n10:01 1 :ok :read 9",
        "1 :invoke :read nil 1 :ok :read 9",
        "1 :invoke :read nil\n1 :ok :read 1 000",
        "{:process 1, :type :invoke, :f :read, :value nil}",
    ] {
        assert_refused(&format!("{write}{rest}"), "Register", &["V0741"]);
    }
    assert_refused(&format!("{write}1\0 \0:\0o\0k\0"), "Register", &["line 3"]);
    assert_eq!(
        summary(format!("{write}INFO the disk is\u{a0}full :info follows"), &["Register"]),
        (YES.into(), [1, 0, 1, 0])
    );
    assert_code(&format!("{write}1 :invoke :read nil\n1 ok read 9"), "Register", 1);
    assert_code(&format!("{write}{{:count 5 :ok 3}}\n :process 3 :type :ok :f :read"), "Register", 0);
    let commented = "; jepsen 0 :invoke :write 1\n{:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :value 9}";
    assert_code(commented, "Register", 1);
}

#[test]
fn a_drain_is_a_row_of_dequeues() {
    let filled = log(&[":enqueue 1", ":enqueue 2", ":enqueue 3"]);
    let drains = |first: &str, second: &str| {
        format!(
            "{filled}0 :invoke :drain nil\n1 :invoke :drain nil\n0 :ok :drain {first}\n1 :ok :drain {second}\n"
        )
    };
    assert_code(&drains("[1 3]", "[2]"), "Queue", 0);
    assert_code(&drains("[3 1]", "[2]"), "Queue", 1);
    assert_code(&drains("[1]", "[2]"), "Queue", 1);
    assert_refused(&format!("{filled}0 :invoke :drain nil\n0 :info :drain nil\n"), "Queue", &["V0744"]);
}

/// Operations of one process, each as its `f` and the further pairs of its invocation and of its `ok`.
fn edn(operations: &[(&str, &str, &str)]) -> String {
    let entries = operations.iter().map(|(f, asked, answer)| {
        format!("{{:process 0 :type :invoke :f :{f} {asked}}}\n{{:process 0 :type :ok :f :{f} {answer}}}\n")
    });
    entries.collect()
}

#[test]
fn nothing_beside_the_value_of_an_ok_is_lost() {
    let write = ("write", ":value 1", ":value 1");
    for beside in [":output :Failed", ":result :failed", ":result false"] {
        let cas = ("cas", ":value [1 2]", &*format!(":value [1 2] {beside}"));
        assert_refused(&edn(&[write, cas]), "Register", &["V0744"]);
    }
    let reads = [("read", "", ":value nil :output 5"), write, ("read", "", ":value 1")];
    assert_refused(&edn(&reads), "Register", &["V0744", "`output`"]);
    assert_refused(&edn(&[("acquire", "", ":key :a"), ("release", "", ":key :b")]), "Lock", &["V0744"]);
    assert_refused(&log(&[":write [1 nil]", ":read [2 nil] -> [2 1]"]), "Register", &[]);
    let failed = r#"{"process": 0, "type": "invoke", "input": {"Write": {"value": 1}}} {"process": 0, "type": "ok"}
        {"process": 0, "type": "invoke", "input": {"Cas": {"from": 1, "to": 2}}}
        {"process": 0, "type": "fail", "output": "Failed"}"#;
    assert_code(failed, "Register", 1);
}

#[test]
fn the_node_of_an_ok_is_no_answer() {
    assert_code(&edn(&[("read", "", r#":value nil :node "n1""#)]), "Register", 0);
    let (missing, found) = (r#":value nil :node "n1""#, r#":value "x" :node "n1""#);
    let (get, put) = (r#":key "a""#, ("put", r#":key "a" :value "x""#, found));
    assert_code(&edn(&[("get", get, missing), put, ("get", get, found)]), "KV", 0);
    assert_code(&edn(&[put, ("get", get, found), ("get", get, missing)]), "KV", 1);
}

#[test]
fn times_of_day_and_indexes_in_quotes_show_that_logs_were_joined() {
    for before in [":time \"10:00:0", ":index \""] {
        let [first, second, third, fourth] = [(1, "1"), (2, "1"), (3, "nil"), (4, "nil")]
            .map(|(at, value)| format!(":value {value} {before}{at}\""));
        let joined = edn(&[("read", &third, &fourth), ("write", &first, &second)]);
        assert_refused(&joined, "Register", &["runs backwards"]);
    }
}
