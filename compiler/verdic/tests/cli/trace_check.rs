//! `trace check`: compares the logs of deployed systems with their models.

mod foreign_logs;
mod own_networks;

use crate::{Folder, verdic};

const FILE: &str = "examples/lock_server.verdi";
const SERVER: &str = "tests/data/events/server.jsonl";
const FIRST: &str = "tests/data/events/client-0.jsonl";
const SECOND: &str = "tests/data/events/client-1.jsonl";

/// Checks logs of the lock server and two clients.
fn trace_check(logs: &[&str], more: &[&str]) -> crate::Ended {
    let args = [&["trace", "check", FILE, "--system", "LockServ(clients: 2)"], more, logs].concat();
    verdic(&args)
}

/// The log of the first client without the `Locked` that arrived twice.
fn log_without_duplicate(folder: &Folder) -> String {
    let log = std::fs::read_to_string(format!("../../{FIRST}")).expect("the log is there");
    folder.file("client-0.jsonl", log.lines().take(4).map(|line| format!("{line}\n")).collect::<String>())
}

#[test]
fn logs_of_a_run_of_the_model_are_accepted() {
    let folder = Folder::new();
    let first = log_without_duplicate(&folder);
    for network in ["async", "crash"] {
        let ended = trace_check(&[SERVER, &first, SECOND], &["--under", network]);
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
        assert!(ended.out.contains("2 invariants") && ended.out.contains("11 events"), "{}", ended.out);
    }
}

#[test]
fn a_duplicate_needs_a_network_that_duplicates() {
    let strict = trace_check(&[SERVER, FIRST, SECOND], &["--under", "async"]);
    assert_eq!(strict.code, 1, "{}{}", strict.out, strict.err);
    assert!(
        strict.out.contains("unexplained  tests/data/events/client-0.jsonl:5: deliver Locked"),
        "{}",
        strict.out
    );
    assert!(strict.out.contains("V0743"), "{}", strict.out);
    let lax = trace_check(&[SERVER, FIRST, SECOND], &["--under", "busy"]);
    assert_eq!(lax.code, 1, "{}{}", lax.out, lax.err);
    assert!(lax.out.contains("violated     mutual_exclusion"), "{}", lax.out);
    assert!(!lax.out.contains("unexplained"), "{}", lax.out);
}

#[test]
fn differences_in_the_effects_of_handlers_are_found() {
    let folder = Folder::new();
    let first = std::fs::read_to_string(log_without_duplicate(&folder)).expect("it was written");
    let changes = [
        ("\"outputs\":[[0,\"Acquired\"]]", "\"outputs\":[]", "outputs of the model: Acquired"),
        ("\"sent\":1", "\"sent\":2", "sends 1"),
    ];
    for (from, to, expected) in changes {
        let other = folder.file("other.jsonl", first.replacen(from, to, 1));
        let ended = trace_check(&[SERVER, &other, SECOND], &[]);
        assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
        assert!(ended.out.contains("unexplained") && ended.out.contains(expected), "{}", ended.out);
    }
}

#[test]
fn missing_logs_and_events_are_reported() {
    let folder = Folder::new();
    let first = log_without_duplicate(&folder);
    let without = trace_check(&[SERVER, &first], &[]);
    assert_eq!(without.code, 3, "{}{}", without.out, without.err);
    assert!(without.out.contains("there is no log of Client[1]"), "{}", without.out);
    let lines = std::fs::read_to_string(&first).expect("it was written");
    let gap: String =
        lines.lines().enumerate().filter(|(at, _)| *at != 2).map(|(_, line)| format!("{line}\n")).collect();
    let gap = folder.file("gap.jsonl", gap);
    let ended = trace_check(&[SERVER, &gap, SECOND], &[]);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("gap.jsonl:3: events of Client[0] are missing"), "{}", ended.out);
}

#[test]
fn older_files_of_a_log_are_read_first() {
    let folder = Folder::new();
    let lines = std::fs::read_to_string(log_without_duplicate(&folder)).expect("it was written");
    let (older, newer) =
        lines.split_at(lines.match_indices('\n').nth(1).expect("there are four lines").0 + 1);
    folder.file("log.jsonl.1", older);
    let log = folder.file("log.jsonl", newer);
    let ended = trace_check(&[SERVER, &log, SECOND], &[]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
}

#[test]
fn invalid_logs_and_programs_are_rejected() {
    let folder = Folder::new();
    let empty = folder.file("empty.jsonl", "");
    let foreign = folder.file(
        "foreign.jsonl",
        "{\"node\":\"Server\",\"n\":1,\"event\":{\"Timeout\":\"t\"},\"sent\":0,\"outputs\":[]}\n",
    );
    for (logs, expected) in [
        (vec![empty.as_str()], "contains no events"),
        (vec![foreign.as_str()], "there is no timer `t`"),
        (vec![SERVER, SERVER], "two logs of Server"),
        (vec!["nowhere.jsonl"], "cannot read"),
    ] {
        let ended = trace_check(&logs, &[]);
        assert_eq!(ended.code, 2, "{}{}", ended.out, ended.err);
        assert!(ended.err.contains(expected), "{}", ended.err);
    }
    let ended = verdic(&["replay", FILE, "--binary", env!("CARGO_BIN_EXE_verdic")]);
    assert_eq!(ended.code, 2, "{}{}", ended.out, ended.err);
    assert!(ended.err.contains("not a program that `verdic emit` wrote"), "{}", ended.err);
}

#[test]
fn logs_are_read_as_editors_and_shells_save_them() {
    let folder = Folder::new();
    let text = std::fs::read_to_string(format!("../../{FIRST}")).expect("the log is there");
    let marked = format!("\u{feff}{text}");
    for saved in [
        text.replace('\n', "\r\n\r\n").into_bytes(),
        text.replace('\n', "").into_bytes(),
        text.replace('\n', "\n\u{feff}").into_bytes(),
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.into_bytes(),
    ] {
        let ended = trace_check(&[SERVER, &folder.file("saved.jsonl", saved), SECOND], &[]);
        assert!(ended.code == 1 && ended.out.contains("12 events"), "{}{}", ended.out, ended.err);
    }
}

#[test]
fn only_an_event_that_a_crash_has_cut_off_is_skipped() {
    let folder = Folder::new();
    let text = std::fs::read_to_string(format!("../../{FIRST}")).expect("the log is there");
    let check = |text: &str| trace_check(&[SERVER, &folder.file("log.jsonl", text), SECOND], &[]);
    let cut = &text[..text.len() - 20];
    let reboot = r#"{"node":"Client[0]","n":5,"at":1,"event":"Reboot","sent":0,"outputs":[]}"#;
    for text in [cut.to_owned(), format!("{cut}{reboot}\n")] {
        let ended = check(&text);
        assert!(ended.code == 0 && ended.out.contains("1 cut off"), "{}{}", ended.out, ended.err);
    }
    for text in
        [format!("{cut}\n"), text.replace("\"n\":5,", "\"n\":5"), text.trim_end().replace("\"n\":5,", "n:5,")]
    {
        let ended = check(&text);
        assert!(
            ended.code == 2 && ended.err.contains("log.jsonl:5 is not JSON"),
            "{}{}",
            ended.out,
            ended.err
        );
    }
}

#[cfg(unix)]
#[test]
fn a_log_in_a_pipe_is_refused() {
    let log = std::fs::read(format!("../../{FIRST}")).expect("the log is there");
    let args = ["trace", "check", FILE, "--system", "LockServ(clients: 2)", SERVER, "/dev/stdin", SECOND];
    let ended = crate::verdic_with(&args, &log);
    assert!(ended.code == 2 && ended.err.contains("not a regular file"), "{}{}", ended.out, ended.err);
}

#[test]
fn a_restart_hides_nothing() {
    let folder = Folder::new();
    let first = std::fs::read_to_string(log_without_duplicate(&folder)).expect("it was written");
    let reboot =
        |n| format!("{{\"node\":\"Client[0]\",\"n\":{n},\"event\":\"Reboot\",\"sent\":0,\"outputs\":[]}}\n");
    for (text, code, expected) in [
        (format!("{first}{first}"), 0, "4 undone"),
        (first.replacen("\"sent\":1", "\"sent\":2", 1) + &first, 1, "the model sends 1"),
        (first.clone() + &reboot(9), 3, "events of Client[0] are missing"),
        (first.clone() + &reboot(5) + &first, 3, "starts without the data"),
    ] {
        let ended = trace_check(&[SERVER, &folder.file("log.jsonl", text), SECOND], &[]);
        assert!(ended.code == code && ended.out.contains(expected), "{expected}\n{}{}", ended.out, ended.err);
    }
}

#[test]
fn invariants_say_if_worlds_were_left_out() {
    let folder = Folder::new();
    let first = log_without_duplicate(&folder);
    for (every, is_sampled) in [("1", false), ("4", true)] {
        let ended = trace_check(&[SERVER, &first, SECOND], &["--every", every]);
        assert_eq!(ended.out.contains("other worlds were left out"), is_sampled, "{}", ended.out);
    }
}

#[test]
fn invariants_are_checked_after_every_event_and_may_read_the_history() {
    let folder = Folder::new();
    let program = r#"
system Dial {
  node A { input Set(n: int); state n: int = 0; on input Set(to) { n := to } }
  invariant small: A.n < 1000
  invariant once: count(e in trace if e is Event.Input(_, _, Set(7))) <= 1
}"#;
    let mut log = String::from(r#"{"node":"A","n":1,"event":"Start","sent":0,"outputs":[]}"#);
    for line in 2..400 {
        let value = match line {
            301 => 1000,
            353 => 7,
            _ => line,
        };
        let event = format!(r#"{{"Input":{{"caller":1,"input":{{"Set":{{"n":{value}}}}}}}}}"#);
        log += &format!("\n{{\"node\":\"A\",\"n\":{line},\"event\":{event},\"sent\":0,\"outputs\":[]}}");
    }

    let ended = verdic(&["trace", "check", &folder.file("a.verdi", program), &folder.file("a.jsonl", log)]);
    assert!(
        ended.code == 1 && ended.says("a.jsonl:301 small fails") && ended.says("a.jsonl:353 once fails"),
        "{}{}",
        ended.out,
        ended.err
    );
}

#[test]
fn the_fairness_of_a_handler_is_no_logged_choice() {
    let folder = Folder::new();
    let program = r#"
system Coin {
  node A {
    output Side(n: int)
    timer toss after 1s
    state is_done: bool = false
    on start { start toss }
    unfair on timeout toss { choose n in [4, 5]; is_done := true; output Side(n) }
  }
  liveness ends: eventually A.is_done
}
check "c" Coin { under timed; violates ends }"#;
    let file = folder.file("coin.verdi", program);

    let start = r#"{"node":"A","n":1,"event":"Start","sent":0,"outputs":[]}"#;
    let toss = r#"{"node":"A","n":2,"event":{"Timeout":"toss"},"chose":[1],"sent":0,"outputs":[[0,{"Side":{"n":5}}]]}"#;
    for (toss, code) in [(toss.to_owned(), 0), (toss.replace("[1]", "[0]"), 1)] {
        let ended = verdic(&["trace", "check", &file, &folder.file("a.jsonl", format!("{start}\n{toss}\n"))]);
        assert_eq!(ended.code, code, "{}{}", ended.out, ended.err);
    }
}

#[test]
fn handlers_read_the_clock_that_was_recorded() {
    let folder = Folder::new();
    let check = |woke_us: u32| {
        let lines = [
            r#""n":1,"event":"Start","now":5000,"sent":0,"outputs":[]"#.to_owned(),
            r#""n":2,"event":{"Input":{"caller":1,"input":{"Nap":{"length":20}}}},"now":6000,"sent":0,"outputs":[]"#.to_owned(),
            format!(
                r#""n":3,"event":{{"Timeout":"sleep"}},"now":{woke_us},"chose":[0],"sent":1,"outputs":[[1,{{"Woke":{{"after":25}}}}]]"#
            ),
        ];
        let log =
            folder.file("front.jsonl", lines.map(|line| format!("{{\"node\":\"Front\",{line}}}\n")).concat());
        verdic(&["trace", "check", "compiler/verdic/tests/system/deployed/clocks.verdi", &log]).out
    };
    for (woke_us, expected) in [
        (6025, "3 events of 1 node"),
        (6030, "outputs of the model: Woke(after: 30us)"),
        (5999, "the clock goes back from 6000 to 5999"),
    ] {
        let out = check(woke_us);
        assert!(out.contains(expected) && out.contains("unexplained") == (woke_us != 6025), "{out}");
    }
}

#[test]
fn a_check_of_logs_that_is_out_of_time_claims_nothing() {
    let ended = trace_check(&[SERVER, FIRST, SECOND], &["--time", "0.000000001", "--memory", "4G"]);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("reached the time limit") && !ended.out.contains("held"), "{}", ended.out);
}
