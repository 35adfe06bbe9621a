//! `verdic trace check` with a `program` whose nodes are logs.

mod forms;
mod generated;
mod keys;
mod networks;
mod oracle;
mod patterns;
mod streams;
mod verdicts;

use crate::common::verdic_with;
use crate::{Ended, Folder, verdic};

const COUNTER: &str = r#"
system Counter {
  node Server {
    input Add(n: int) | Open(id: int) | Close(id: int)
    output Total(n: int)
    state total: int = 0
    durable state open: Set<int> = set[]
    on input Add(n) when n > 0 { total += n; output Total(total) }
    on input Open(id) when id not in open { open.insert(id) }
    on input Close(id) when id in open { open.remove(id) }
  }
  invariant small: Server.total < 100
}
program "counter" for Counter {
  node Server is log {
    input Add(n) = "... add {n}"
    input Add(n) = "op: add; args.0: {n};"
    input Add = "... add something"
    input Open(id) = "open {#id}"
    input Close(id) = "close {#id}"
    output Total(n) = "... total {n}"
    output Total(n) = "result.total: {n};"
  }
}"#;

/// [`COUNTER`] with further rules.
fn counter_with(rules: &str) -> String {
    COUNTER.replace("is log {", &format!("is log {{\n{rules}"))
}

const STORE: &str = r#"
system Store {
  node Db {
    state n: int = 0
    on call Bump(by: int): int { n += by; n }
  }
  node Web[2] {
    input Visit
    output Seen(n: int)
    on input Visit { output Seen(await Db.Bump(1)) }
  }
}
program "both" for Store {
  node Db is log { call Bump(by) = "db: bump {by} for {from}" { n = "db: now {n}" } }
  node Web is log "w{index}" {
    input Visit = "{self}: visit"
    output Seen(n) = "{self}: seen {n}"
  }
}"#;

/// A network that can keep packets, so that tickets are numbered.
const KEEPS: &str = "
network keeps extends crash {
  var held: List<Packet> = []
  rule hold(p in packets) when false { packets.remove(p); held.push(p) }
}";

fn check(program: &str, logs: &[&[u8]], options: &[&str]) -> Ended {
    let folder = Folder::new();
    let mut args = vec!["trace".to_owned(), "check".to_owned(), folder.file("a.verdi", program)];
    args.extend(logs.iter().enumerate().map(|(at, log)| folder.file(&format!("{at}.log"), log)));
    verdic(&[&Vec::from_iter(args.iter().map(String::as_str)), options].concat())
}

/// Checks files with names. `NODE=` may stand before a name, and a folder in it.
fn check_named(program: &str, files: &[(&str, &str)]) -> Ended {
    check_named_with(program, files, "")
}

fn check_named_with(program: &str, files: &[(&str, &str)], options: &str) -> Ended {
    let folder = Folder::new();
    let mut args = vec!["trace".to_owned(), "check".to_owned(), folder.file("a.verdi", program)];
    for (argument, log) in files {
        let name = argument.rsplit('=').next().expect("a name");
        std::fs::create_dir_all(folder.0.path().join(name).with_file_name("")).expect("a folder is made");
        args.push(format!("{}{}", &argument[..argument.len() - name.len()], folder.file(name, log)));
    }
    verdic(&Vec::from_iter(args.iter().map(String::as_str).chain(options.split_whitespace())))
}

#[track_caller]
fn assert_says(ended: &Ended, code: i32, parts: &[&str]) {
    let printed = format!("{}{}", ended.out, ended.err);
    assert!(
        ended.code == code && parts.iter().all(|part| printed.contains(part)),
        "{}: {printed}",
        ended.code
    );
}

#[track_caller]
fn assert_ends(program: &str, log: &str, code: i32, part: &str) {
    assert_says(&check(program, &[log.as_bytes()], &[]), code, &[part]);
}

#[test]
fn the_report_names_the_line_the_step_and_the_value() {
    assert_ends(COUNTER, "add 2\ntotal 2\nhello\nadd 3\ntotal 5\n", 0, "passed unchecked: 1 line");
    for part in
        ["0.log:3: total 6", "the nearest step: input Add(n: 3)", "`n` is 5 in the model, but 6 in the line"]
    {
        assert_ends(COUNTER, "add 2\nadd 3\ntotal 6\n", 1, part);
    }
    assert_ends(COUNTER, "add 2\ntotal 2\ntotal 2\n", 1, "nothing more to report");
    assert_ends(COUNTER, "add 0\n", 1, "a handler needs `n > 0`");
    assert_ends(COUNTER, "add two\n", 1, "`two` is not a value of `Add.n`");
}

#[test]
fn an_explained_log_says_what_was_not_compared() {
    assert_ends(COUNTER, "add 1\ntotal 1\n", 0, "not compared: `Server.open`");
    assert_ends(COUNTER, "add 1\ntotal 1\n", 0, "no line matched: `Open`, `Close`");
    assert_ends(COUNTER, "hello\n", 3, "no rule maps any line");
}

#[test]
fn invariants_are_checked_in_the_run() {
    assert_ends(COUNTER, "add 60\nadd 60\n", 1, "small after");
}

#[test]
fn a_field_shows_its_old_value_only_until_it_has_shown_the_new() {
    let program = counter_with(r#"state total = "now at {total}""#);
    assert_ends(&program, "add 2\ntotal 2\nnow at 0\nnow at 2\n", 0, "explained");
    assert_ends(&program, "add 2\nnow at 2\nnow at 0\n", 1, "0.log:3");
}

#[test]
fn generated_names_stand_for_different_values() {
    assert_ends(COUNTER, "open x7\nopen y8\nclose x7\nopen x7\n", 0, "explained");
    assert_ends(COUNTER, "open x7\nopen y8\nclose x7\nclose x7\n", 3, "0.log:4");

    let domains = "domain Add.n = [1]; domain Open.id = [1]; domain Close.id = [1]";
    let checked = format!("{COUNTER}\ncheck \"c\" Counter {{ under async; {domains} }}");
    assert_ends(&checked, "open x7\nopen y8\nclose x7\nclose x7\n", 3, "0.log:4");
}

#[test]
fn a_domain_is_a_sample_unless_it_has_all_values() {
    let program = COUNTER.replace("    input Add(n) = \"... add {n}\"\n", "");
    let log = "add something\ntotal 77\n";
    assert_ends(&program, log, 3, "let the lines show `Add.n`");

    let with_domain = |values: &str| {
        let others = "domain Open.id = [1]; domain Close.id = [1]";
        format!("{program}\ncheck \"c\" Counter {{ under async; domain Add.n = {values}; {others} }}")
    };
    assert_ends(&with_domain("[5, 77]"), log, 0, "explained");
    assert_ends(&with_domain("[5, 76]"), log, 3, "let the lines show `Add.n`");

    let lamp = |domain: &str, rule: &str| {
        format!(
            r#"
system Lamp {{ node L {{ input Set(on: bool); state n: int = 0; on input Set(on) when on {{ n := 1 }} }} }}
check "c" Lamp {{ under async; {domain} }}
program "p" for Lamp {{ node L is log {{ state n = "n={{n}}"; {rule} }} }}"#
        )
    };
    // Without a rule, the input is hidden.
    for (rule, log) in [(r#"input Set = "set""#, "set\nn=2\n"), ("", "n=2\n")] {
        assert_ends(&lamp("", rule), log, 1, "unexplained");
        assert_ends(&lamp("domain Set.on = [true, false]", rule), log, 1, "unexplained");
        assert_ends(&lamp("domain Set.on = [false]", rule), log, 3, "`Set.on`");
    }
}

#[test]
fn a_crash_has_a_line_or_is_hidden_only_if_the_network_has_crashes() {
    let log = "add 2\nrestarted\nadd 1\ntotal 1\n";
    assert_ends(COUNTER, log, 1, "0.log:4");
    let with_rule = counter_with(r#"crash = "restarted""#);
    assert_ends(&with_rule, log, 0, "explained");

    let hidden = check(COUNTER, &[log.as_bytes()], &["--under", "crash"]);
    assert!(hidden.code == 0 && hidden.out.contains("without a line: 1 crash, 1 reboot"), "{}", hidden.out);
}

#[test]
fn calls_have_lines_for_requests_and_answers() {
    let log =
        "w0: visit\nw1: visit\ndb: bump 1 for w1\ndb: now 1\ndb: bump 1 for w0\nw0: seen 2\nw1: seen 1\n";
    assert_ends(STORE, log, 0, "explained");
    assert_ends(STORE, &log.replace("now 1", "now 2"), 1, "`answer` is 1 in the model, but 2 in the line");
    assert_ends(STORE, &log.replace("w0: seen 2", "w0: seen 1"), 1, "0.log:6");
    assert_ends(STORE, "w7: visit\n", 1, "no node is called `w7`");
}

#[test]
fn several_files_are_interleaved() {
    let database = b"db: bump 1 for w1\ndb: now 1\ndb: bump 1 for w0\n";
    let ended = check(STORE, &[b"w0: visit\nw0: seen 2\n", b"w1: visit\nw1: seen 1\n", database], &[]);
    assert_eq!(ended.code, 0, "{}", ended.out);
    let ended = check(STORE, &[b"w0: visit\nw0: seen 1\n", b"w1: visit\nw1: seen 1\n", database], &[]);
    assert!(ended.code == 1 && ended.out.contains("0.log:2"), "{}", ended.out);
}

#[test]
fn a_log_is_read_as_people_have_it() {
    let log = b"\xef\xbb\xbf\x1b[32mINFO\x1b[0m add \x1b[1m2\x1b[0m\r\nTraceback:\r\n  \xff\xfe at x\r\n\
                12:00 {main} {\"op\": \"add\", \"args\": [3]}\r\n{\"result\": {\"total\": 5}}";
    let ended = check(COUNTER, &[log], &[]);
    assert!(ended.code == 0 && ended.out.contains("3 mapped lines"), "{}", ended.out);
    assert_ends(COUNTER, "add 12\ntotal 1", 3, "may be cut off");

    // `add 2` and `total 3`, in one stored block of gzip that is cut off before its checksum.
    let compressed = [b"\x1f\x8b\x08\0\0\0\0\0\0\x03\x01\x0e\0\xf1\xff", &b"add 2\ntotal 3\n"[..]].concat();
    let folder = Folder::new();
    let ended = verdic_with(&["trace", "check", &folder.file("a.verdi", COUNTER), "-"], &compressed);
    assert!(ended.code == 1 && ended.out.contains("stdin:2"), "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("`stdin` is cut off"), "{}", ended.out);
}

#[test]
fn a_name_that_fits_two_fields_is_an_error() {
    let log = r#"{"a": {"result": {"total": 1}}, "b": {"result": {"total": 2}}}"#;
    assert_ends(COUNTER, log, 2, "`result.total` could be `a.result.total` or `b.result.total`");
}

#[test]
fn drafts_match_the_lines_that_they_come_from() {
    let log = b"10:01 grow by=3 (fast)\n10:02 grow by=4 (fast)\n{\"op\": \"grow\", \"by\": 5}\n";
    let drafts = check(COUNTER, &[log], &["--record"]).out;
    let rules = drafts
        .lines()
        .filter(|line| line.starts_with("_(by)"))
        .map(|line| line.replacen('_', "input Add", 1));
    let program = counter_with(&Vec::from_iter(rules).join("\n"));
    assert_ends(&program, &format!("{}total 12\n", String::from_utf8_lossy(log)), 0, "4 mapped lines");
}

#[test]
fn drafts_have_placeholders_for_what_varies() {
    let mut log = String::new();
    for (at, (user, role)) in
        [("ada", "leader"), ("bob", "candidate"), ("eve", "candidate")].iter().enumerate()
    {
        let time = format!("2027-01-04T10:00:0{at}Z");
        log += &format!("{time} INFO granted to {user}\n");
        log += &format!(
            r#"{{"level":"info","ts":"{time}","caller":"a.go:{at}","msg":"e{at} became {role} at term {at}"}}"#
        );
        log += &format!("\ntime={time} level=info msg=\"user left\" name={user}\n");
    }

    let drafts = [
        r#"_(id) = "... INFO granted to {id}" // 3 lines"#,
        r#"_(id, term) = "msg: {id} became candidate at term {term};" // 2 lines"#,
        r#"_(name) = "msg: user left; name: {name};" // 3 lines"#,
    ];
    assert_says(&check(COUNTER, &[log.as_bytes()], &["--record"]), 0, &drafts);
}

#[test]
fn the_run_and_the_verdict_are_written() {
    let folder = Folder::new();
    let [page, junit] = ["run.html", "junit.xml"].map(|name| folder.path(name));
    let program = format!("{STORE}\ncheck \"c\" Store {{ under async; bound input <= 2 }}");
    let ended = check(
        &program,
        &[b"w0: visit\ndb: bump 1 for w0\ndb: now 1\nw0: seen 1\n"],
        &["--out", &page, "--junit", &junit],
    );
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(folder.read("run.html").contains("Bump") && folder.read("junit.xml").contains("conformance"));
}

#[test]
fn rules_for_logs_and_for_drives_do_not_mix() {
    assert_ends(&COUNTER.replace("is log {", "is log { reset = \"x\";"), "", 2, "cannot have this rule");
    assert_ends(&counter_with(r#"state total = "now""#), "", 2, "this rule compares nothing");
    assert_ends(&counter_with(r#"key = "order=...""#), "", 2, "this rule finds no key");
    assert_ends(&counter_with(r#"ignore = "{self} is idle""#), "", 2, "`ignore` compares no values");
    assert_ends(&STORE.replace("w{index}", "w"), "", 2, "the number of names is 1");
}

#[test]
#[cfg(unix)]
fn a_drive_refuses_the_rules_of_a_log() {
    let folder = Folder::new();
    let driven = verdic(&["drive", &folder.file("a.verdi", COUNTER)]);
    assert!(driven.code == 2 && driven.err.contains("verdic trace check"), "{}", driven.err);
}

#[test]
fn a_new_name_stands_for_a_value_of_the_domain_first() {
    let program = COUNTER.replace("Server.total < 100", "forall id in Server.open: id > 4 && id < 10");
    let domains = "domain Add.n = [1]; domain Open.id = [5, 6]; domain Close.id = [5]";
    let program = format!("{program}\ncheck \"c\" Counter {{ under async; {domains} }}");
    assert_ends(&program, "open a\nopen b\nopen c\n", 0, "explained");
}

#[test]
fn null_is_no_string() {
    let program = r#"
system Echo {
  node Server {
    input Say(text: Option<string>)
    output Said(text: Option<string>)
    on input Say(text) { output Said(text) }
  }
}
program "p" for Echo {
  node Server is log { input Say(text) = "say: {text};"; output Said(text) = "said: {text};" }
}"#;
    assert_ends(program, "{\"say\": null}\n{\"said\": null}\n", 0, "explained");
    assert_ends(program, "{\"say\": \"null\"}\n{\"said\": null}\n", 1, "0.log:2");
}
