//! Whole sessions: files in memory, their checks, and the results in every format.

use serde_json::Value as Json;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_diagnostics::render::{RunForm, Style, width};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_driver::commands::{check_all, core_of, ladder_all, replay_trace};
use verdi_driver::fs::Memory;
use verdi_driver::options::{CheckOptions, CollapseUse, EngineKind, SearchOrder, SymmetryUse};
use verdi_driver::render::{check_text, junit, ladder_text, report_json, test_text, trace_itf};
use verdi_driver::report::{Exit, Report, TestOutcome, Verdict};
use verdi_driver::session::select_checks;
use verdi_driver::{Reporter, Session, SilentReporter, replay};
use verdi_explore::Stats;

const LOCK: &str = r#"
system LockServ(clients: int = 2) {
  message Lock | Unlock | Locked
  node Server {
    state queue: List<Client> = []
    on message Lock from c: Client {
      if queue.is_empty() { send Locked to c }
      queue.push(c)
    }
    on message Unlock {
      queue.pop_front()
      if let Some(next) = queue.first() { send Locked to next }
    }
  }
  node Client[clients] {
    input Acquire | Release
    output Acquired
    state held: bool = false
    on input Acquire { send Lock to Server }
    on input Release when held {
      held := false
      send Unlock to Server
    }
    on message Locked {
      held := true
      output Acquired
    }
  }
  invariant mutual_exclusion: forall a in Client, b in Client: a.held && b.held ==> a == b
}
"#;

fn session(checks: &str) -> Session {
    Session::load(&Memory::new().with("a.verdi", format!("{LOCK}{checks}")), &[PathBuf::from("a.verdi")])
}

fn run(checks: &str, options: &CheckOptions) -> (Session, Report) {
    let session = session(checks);
    assert_eq!(errors(&session.diagnostics), Vec::<String>::new());
    let found = check_all(&session, options, &mut SilentReporter);
    let Ok(found) = found else { panic!("{found:?}") };
    assert_eq!(errors(&found.diagnostics), Vec::<String>::new());
    (session, found.report)
}

fn errors(diagnostics: &[Diagnostic]) -> Vec<String> {
    diagnostics.iter().filter(|d| d.is_error()).map(|d| format!("{} {}", d.code, d.message)).collect()
}

const DUPLICATED: &str = r#"
check "a duplicated Locked breaks it" LockServ(clients: 2) {
  under busy
  bound input <= 2 per node
  bound drop <= 0
  bound duplicate <= 1
  violates mutual_exclusion
}
"#;

/// What is wrong with a JUnit report: elements and attributes that Jenkins' `junit-10.xsd` does not allow, and wrong
/// totals.
fn unfit_junit(xml: &str) -> Vec<String> {
    const ELEMENTS: &[(&str, &[&str], &[&str])] = &[
        ("testsuites", &["name", "tests", "failures", "errors", "time"], &["testsuite"]),
        ("testsuite", &["name", "tests", "failures", "errors", "time", "skipped"], &["testcase"]),
        ("testcase", &["name", "classname", "time"], &["failure", "error", "skipped"]),
        ("failure", &["type", "message"], &[]),
        ("error", &["type", "message"], &[]),
        ("skipped", &["message"], &[]),
    ];
    let document = match roxmltree::Document::parse(xml) {
        Ok(document) => document,
        Err(wrong) => panic!("{wrong}: {xml}"),
    };
    let mut found = Vec::new();
    for element in document.descendants().filter(roxmltree::Node::is_element) {
        let name = element.tag_name().name();
        let Some((_, attributes, children)) = ELEMENTS.iter().find(|(known, ..)| *known == name) else {
            found.push(format!("there is no <{name}>"));
            continue;
        };
        let given: Vec<&str> = element.attributes().map(|attribute| attribute.name()).collect();
        if given.iter().any(|name| !attributes.contains(name)) || given.len() != attributes.len() {
            found.push(format!("<{name}> has {given:?}"));
        }
        let inner = element.children().filter(roxmltree::Node::is_element);
        found.extend(
            inner
                .filter(|child| !children.contains(&child.tag_name().name()))
                .map(|child| format!("<{}> in <{name}>", child.tag_name().name())),
        );
        for (total, counted) in
            [("tests", "testcase"), ("failures", "failure"), ("errors", "error"), ("skipped", "skipped")]
        {
            let count = element.descendants().filter(|inner| inner.has_tag_name(counted)).count();
            if element.attribute(total).is_some_and(|stated| stated != count.to_string()) {
                found.push(format!("<{name}> states other {total} than {count}"));
            }
        }
    }
    found
}

#[test]
fn what_users_write_stays_text_in_a_junit_report() {
    let title = "a <b> & ]]> \\\" \\u{7} \\t tab";
    let check = format!(
        "check \"{title}\" LockServ {{\n  under async\n  bound input <= 1\n  violates mutual_exclusion\n}}\n"
    );
    let (session, report) = run(&check, &CheckOptions::default());
    let xml = junit(&session.files, &[], &report);
    assert_eq!(unfit_junit(&xml), Vec::<String>::new());
    let document = roxmltree::Document::parse(&xml).unwrap();
    let case = document.descendants().find(|node| node.has_tag_name("testcase")).unwrap();
    assert_eq!(case.attribute("name"), Some("a <b> & ]]> \" \\u{7} \t tab: mutual_exclusion"));
    assert!(case.children().any(|child| child.has_tag_name("failure")), "{xml}");
}

#[test]
fn errors_in_the_text_are_errors_of_a_junit_report() {
    let session = session("check \"c\" LockServ { under nowhere }");
    let xml = junit(&session.files, &session.diagnostics, &Report::default());
    assert_eq!(unfit_junit(&xml), Vec::<String>::new());
    assert!(xml.contains("errors=\"1\"") && xml.contains("<error type=\"V0210\""), "{xml}");
}

#[test]
fn a_violation_is_shortest_and_shown_in_every_form() {
    let (session, report) = run(DUPLICATED, &CheckOptions::default());
    assert_eq!(report.exit(), Exit::AsExpected);
    let check = &report.checks[0];
    let [row] = check.rows.as_slice() else { panic!("{:?}", check.rows) };
    assert_eq!((row.verdict, row.expected), (Verdict::Violated, true));
    let trace = row.trace.as_ref().unwrap();
    assert_eq!(trace.len(), 10);
    let listed = Style { run_form: Some(RunForm::List), ..Style::PLAIN };
    for columns in [40, 60, 80, 100] {
        let text = check_text(check, true, &Style { width: columns, ..listed });
        for line in text.lines().filter(|line| !line.contains("to repeat:")) {
            assert!(width(line) <= columns, "{line}");
        }
    }
    insta::assert_snapshot!("violation", check_text(check, false, &listed));
    let itf = trace_itf(trace, "locks");
    assert_eq!(itf["states"].as_array().unwrap().len(), 11);
    assert_eq!(itf["states"][0]["Server"]["queue"], Json::Array(Vec::new()));
    assert_eq!(unfit_junit(&junit(&session.files, &[], &report)), Vec::<String>::new());
    let json = report_json(&session.files, &session.diagnostics, &report, report.exit());
    let keys: Vec<&str> = json["checks"][0].as_object().unwrap().keys().map(String::as_str).collect();
    insta::assert_snapshot!("keys", keys.join(" "));
}

#[test]
fn limits_never_say_that_it_holds() {
    let check = "check \"c\" LockServ(clients: 2) {\n  under async\n  bound input <= 2 per node\n  holds mutual_exclusion\n}\n";
    let (_, report) = run(check, &CheckOptions::default());
    assert_eq!(report.checks[0].rows[0].verdict, Verdict::Bounded);
    assert_eq!(
        report.checks[0].limits.iter().map(ToString::to_string).collect::<Vec<_>>(),
        ["input <= 2 per node"]
    );
    let (_, report) = run(check, &CheckOptions { worlds_max: Some(5), ..CheckOptions::default() });
    assert_eq!(report.checks[0].rows[0].verdict, Verdict::Inconclusive);
    assert_eq!(report.exit(), Exit::Inconclusive);
    let random = CheckOptions { search: SearchOrder::RANDOM, runs: 5, ..CheckOptions::default() };
    let (_, report) = run(check, &random);
    assert_eq!(report.checks[0].rows[0].verdict, Verdict::Sampled);
}

#[test]
fn a_random_counterexample_is_shrunk() {
    let options = CheckOptions {
        search: SearchOrder::RANDOM,
        runs: 5000,
        steps: 60,
        seed: 1,
        ..CheckOptions::default()
    };
    let (_, report) = run(DUPLICATED, &options);
    let row = &report.checks[0].rows[0];
    assert_eq!(row.verdict, Verdict::Violated);
    assert_eq!(row.trace.as_ref().unwrap().len(), 10);
    assert!(report.checks[0].again.ends_with("--search random --steps 60 --runs 5000 --seed 1"));
}

#[test]
fn traces_are_replayed_and_refused_where_they_do_not_fit() {
    let (session, report) = run(DUPLICATED, &CheckOptions::default());
    let file = replay::trace_file(&report.checks[0], &report.checks[0].rows[0]);
    let replayed = |text: &str| replay_trace(&session, text, &CheckOptions::default(), &mut SilentReporter);
    let found = replayed(&file.to_string()).unwrap();
    let row = &found.report.checks[0].rows[0];
    assert_eq!((row.property.as_str(), row.verdict), ("mutual_exclusion", Verdict::Violated));
    assert_eq!(row.trace.as_ref().unwrap().ending.headline, "mutual_exclusion fails");
    let whole = report_json(&session.files, &[], &report, report.exit());
    assert_eq!(replayed(&whole.to_string()).unwrap().report.checks[0].rows[0].verdict, Verdict::Violated);

    let mut twice = file.clone();
    let steps = twice["steps"].as_array_mut().unwrap();
    let deliver = steps[2].clone();
    steps.insert(3, deliver);
    let error = replayed(&twice.to_string()).unwrap_err().to_string();
    assert!(
        error.starts_with("step 4 of the trace is not possible: deliver Lock from Client[0] to Server"),
        "{error}"
    );
    for wrong in [
        "",
        "{}",
        "[]x",
        r#"{"format":"verdi-trace","steps":[{"rule":"nope"}]}"#,
        r#"[{"rule":"deliver","args":[1]}]"#,
    ] {
        assert!(replayed(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn both_searches_climb_the_ladder_alike() {
    let check = "check \"safe\" LockServ(clients: 2) {\n  under async\n  bound input <= 2 per node\n  holds mutual_exclusion\n  reaches held: exists c in Client: c.held\n}\n";
    let session = session(check);
    let cells = |engine, collapse| {
        let options = CheckOptions { engine, collapse, ..CheckOptions::default() };
        let found = ladder_all(&session, &options, 1, &mut SilentReporter).unwrap();
        let rows = found.report.ladders[0].rows();
        rows.iter()
            .flat_map(|row| row.cells.iter().map(|cell| (cell.row.verdict, cell.steps())))
            .collect::<Vec<_>>()
    };
    let clear = cells(EngineKind::Interp, CollapseUse::Off);
    assert_eq!(clear.len(), 10);
    assert_eq!(cells(EngineKind::Jit, CollapseUse::Off), clear);
    assert_eq!(cells(EngineKind::Jit, CollapseUse::Auto), clear);
}

#[test]
fn a_cell_of_the_ladder_without_its_run_has_no_length() {
    let session = session(
        "check \"c\" LockServ { under async; bound input <= 2 per node; reaches held: Client[0].held }",
    );
    let found = ladder_all(&session, &CheckOptions::default(), 1, &mut SilentReporter).unwrap();
    let mut ladder = found.report.ladders[0].clone();
    // A search that a limit stops can know a verdict before its run.
    ladder.runs.iter_mut().flat_map(|run| &mut run.rows).for_each(|row| row.trace = None);
    for width in [40, 100] {
        let text = ladder_text(&ladder, &Style { width, ..Style::PLAIN });
        assert!(!text.contains("in 0") && !text.contains("X 0"), "{text}");
        assert!(text.contains("broken") && text.contains("reached"), "{text}");
    }
}

#[test]
fn the_ladder_says_which_network_breaks_what() {
    let check = "check \"safe\" LockServ(clients: 2) {\n  under async\n  bound input <= 2 per node\n  holds mutual_exclusion\n}\n";
    let session = session(check);
    let found = ladder_all(&session, &CheckOptions::default(), 1, &mut SilentReporter).unwrap();
    let ladder = &found.report.ladders[0];
    assert_eq!(ladder.rows()[0].weakest(), Some(3));
    assert_eq!(found.report.exit(), Exit::AsExpected);
    let text = ladder_text(ladder, &Style::PLAIN);
    assert!(text.contains("drop <= 1 under flaky; broken from busy on, in 10 steps"), "{text}");
    insta::assert_snapshot!("ladder", text);
    // The printed command finds the same.
    let rows = ladder.rows();
    let cell = &rows[0].cells[3];
    let options = CheckOptions {
        under: Some("busy".into()),
        bounds: vec!["drop=1".parse().unwrap(), "duplicate=1".parse().unwrap()],
        ..CheckOptions::default()
    };
    let again = &cell.run.again;
    assert!(again.contains("--under busy --bound drop=1 --bound duplicate=1"), "{again}");
    let (_, report) = run(check, &options);
    assert_eq!(report.checks[0].rows[0].trace.as_ref().unwrap().len(), 10);
}

#[test]
fn an_endless_model_gets_advice_once() {
    #[derive(Default)]
    struct Warned(Vec<String>);
    impl Reporter for Warned {
        fn warn(&mut self, _: &verdi_diagnostics::Files, diagnostic: Diagnostic) {
            // The other warnings depend on the search.
            if diagnostic.code == codes::V0702 {
                self.0.push(diagnostic.message);
            }
        }
    }
    let check = |bounds: &str| {
        format!(
            "check \"c\" LockServ(clients: 1) {{\n  under busy\n  bound input <= 1\n{bounds}\n  holds mutual_exclusion\n}}\n"
        )
    };
    let options = CheckOptions { worlds_max: Some(500), ..CheckOptions::default() };
    for (bounds, count) in
        [("", 1), ("  bound duplicate <= 1", 0), ("  bound depth <= 3", 0), ("  bound packets <= 3", 0)]
    {
        let session = session(&check(bounds));
        let mut warned = Warned::default();
        let report = check_all(&session, &options, &mut warned).unwrap().report.checks.remove(0);
        let advice = report.notes.iter().filter(|note| note.to_string().contains("add `bound duplicate"));
        let is_open = report.rows.iter().any(|row| !row.expected);
        assert_eq!(warned.0.len() + advice.count(), count * usize::from(is_open), "{bounds}: {:?}", warned.0);
    }
}

#[test]
fn tests_say_what_was_possible() {
    let tests = r#"
test "passes" for LockServ(clients: 1) under async {
  input Acquire at Client[0]
  deliver Lock from Client[0] to Server
  expect Server.queue == [Client[0]]
}
test "fails" for LockServ(clients: 1) under async {
  input Acquire at Client[0]
  expect Client[0].held && Server.queue == []
}
test "is not possible" for LockServ(clients: 2) under async {
  input Acquire at Client[0]
  deliver Lock from Client[1] to Server
}
"#;
    let (session, report) = run(tests, &CheckOptions::default());
    assert_eq!(report.exit(), Exit::Failed);
    assert!(matches!(report.tests[0].outcome, TestOutcome::Passed));
    let text: String =
        report.tests.iter().map(|test| test_text(&session.files, test, &Style::PLAIN)).collect();
    insta::assert_snapshot!("tests", text);
}

#[test]
fn files_use_files_in_circles_and_missing_ones_are_told() {
    let fs = Memory::new()
        .with(
            "dir/a.verdi",
            "use \"b.verdi\".{B}\ntype A = int\ntype UsesB = List<B>\nfn f(x: UsesB): int { x.len() }\n",
        )
        .with("dir/b.verdi", "use \"../dir/a.verdi\".{A}\ntype B(a: A)\n")
        .with("c.verdi", "use \"nowhere.verdi\".{X}\n")
        .with("binary.verdi", vec![0xff, 0x00]);
    let circle = Session::load(&fs, &[PathBuf::from("dir/a.verdi")]);
    assert_eq!(errors(&circle.diagnostics), Vec::<String>::new());
    let missing = Session::load(&fs, &["c.verdi".into(), "absent.verdi".into(), "binary.verdi".into()]);
    let found = errors(&missing.diagnostics).join("\n");
    for wanted in ["cannot read `nowhere.verdi`", "cannot read `absent.verdi`", "not UTF-8"] {
        assert!(found.contains(wanted), "{found}");
    }
}

#[test]
fn names_of_checks_and_networks_are_listed_where_they_are_mistyped() {
    let session = session(DUPLICATED);
    let error =
        |options: &CheckOptions| check_all(&session, options, &mut SilentReporter).unwrap_err().to_string();
    let check = error(&CheckOptions { check: Some("nope".into()), ..CheckOptions::default() });
    assert!(check.contains("a duplicated Locked breaks it"), "{check}");
    let network = error(&CheckOptions { under: Some("bussy".into()), ..CheckOptions::default() });
    assert!(network.contains("sync, async, flaky, busy, crash"), "{network}");
}

#[test]
fn core_is_printed_for_each_check() {
    let session = session(DUPLICATED);
    let programs = core_of(&session, &CheckOptions::default()).unwrap();
    assert_eq!(programs.len(), 1);
    assert!(programs[0].1.to_string().contains("mutual_exclusion"));
}

#[test]
fn an_interrupted_search_is_inconclusive() {
    struct Stopped;
    impl Reporter for Stopped {
        fn interrupt(&self) -> Arc<AtomicBool> {
            Arc::new(true.into())
        }
    }
    let session = session(DUPLICATED);
    let found = check_all(&session, &CheckOptions::default(), &mut Stopped).unwrap();
    assert_eq!(found.report.exit(), Exit::Inconclusive);
    let reason = found.report.checks[0].rows[0].reason.clone().unwrap();
    let xml = junit(&session.files, &[], &found.report);
    assert_eq!(unfit_junit(&xml), Vec::<String>::new());
    assert!(!reason.is_empty() && xml.contains(&format!("<skipped message=\"{reason}\"")), "{xml}");
}

/// So many worlds that a second search has to find the run to the last one.
const GRID: &str = r#"
system Grid {
  node Cell[7] {
    input Step
    state n: int = 0
    on input Step when n < 7 { n := n + 1 }
  }
  invariant not_all: !forall c in Cell: c.n == 7
}
check "corner" Grid {
  under sync
  holds not_all
}
"#;

/// Interrupts the second search, and records its title.
#[derive(Default)]
struct Impatient(Option<String>, Arc<AtomicBool>);

impl Reporter for Impatient {
    fn progress(&mut self, check: &str, _: &Stats) {
        if check.contains("reconstructing") {
            self.0 = Some(check.to_owned());
            self.1.store(true, Ordering::Relaxed);
        }
    }

    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.1)
    }
}

#[test]
fn a_violation_is_told_though_its_run_is_not_found_in_time() {
    let session = Session::load(&Memory::new().with("a.verdi", GRID), &[PathBuf::from("a.verdi")]);
    let mut watch = Impatient::default();
    let options = CheckOptions { symmetry: SymmetryUse::Off, ..CheckOptions::default() };
    let found = check_all(&session, &options, &mut watch).unwrap();
    let [row] = found.report.checks[0].rows.as_slice() else { panic!("{:?}", found.report.checks) };
    assert_eq!((row.verdict, row.expected, found.report.exit()), (Verdict::Violated, false, Exit::Failed));

    // A fast computer may find the run before the first report of progress is due.
    assert_eq!(row.trace.is_some(), watch.0.is_none());
    let Some(title) = watch.0 else { return };
    assert_eq!(title, "corner: `not_all` is violated; reconstructing the run");
    assert_eq!(
        row.reason.as_deref(),
        Some("the search was interrupted before it found a run that shows this")
    );
}

/// A transformer in a system with type parameters.
const GENERIC: &str = r#"
system Store<K>(first: K) {
  node Server {
    input Add
    state keys: List<K> = [first]
    on input Add { keys.push(first) }
  }
}
system Numbered<K>(first: K) = seq_num(Store(first))
check "it" Numbered(3) {
  under async
  bound input <= 1
}
"#;

#[test]
fn a_transformer_that_is_not_applied_is_an_error() {
    let session = Session::load(&Memory::new().with("a.verdi", GENERIC), &[PathBuf::from("a.verdi")]);
    assert_eq!(errors(&session.diagnostics), Vec::<String>::new());
    let found = check_all(&session, &CheckOptions::default(), &mut SilentReporter).unwrap();
    assert_eq!(errors(&found.diagnostics), ["V0515 `seq_num` is not applied to `Store` with these types"]);
}

/// A session with one check for each title.
fn titled(titles: &[&str]) -> Session {
    let checks = titles.iter().map(|title| format!("check {title:?} Idle {{ under async }}\n"));
    let text = format!("system Idle {{\n  node N {{ }}\n}}\n{}", checks.collect::<String>());
    Session::load(&Memory::new().with("a.verdi", text), &[PathBuf::from("a.verdi")])
}

#[test]
fn an_exact_title_wins_over_a_part_of_one() {
    let session = titled(&["the lock is safe", "Lock", "locks are fair"]);
    let select = |text| -> Vec<&str> {
        select_checks(&session, text).unwrap().iter().map(|check| check.title.as_str()).collect()
    };
    assert_eq!(select(Some("Lock")), ["Lock"]);
    assert_eq!(select(Some("lock")), ["the lock is safe", "Lock", "locks are fair"]);
    assert_eq!(select(Some("FAIR")), ["locks are fair"]);
    assert_eq!(select(None).len(), 3);
}

#[test]
fn an_unknown_title_is_an_error_that_lists_the_others() {
    let error = |titles: &[&str]| select_checks(&titled(titles), Some("x")).unwrap_err().to_string();
    assert_eq!(error(&["a", "b"]), "no check has a title that contains `x`; the checks are\n  a\n  b");
    assert_eq!(error(&[]), "no check has a title that contains `x`: there are no checks");
}

/// Its invariant is false after 86 billion ticks. It puts the present in a map, so a replay can skip none.
const AGING: &str = r#"
system Aging {
  node N { state born: Time = now }
  invariant young: map[1: N.now][1] - N.born < 24000h
}
check "alone" Aging { under async; clocks(tick: 1ms); holds young }
"#;

/// Its invariant needs few zones, and its liveness needs billions of worlds.
const SLEEPERS: &str = r#"
system Sleepers {
  node N[3] { state woke: bool = false; input Go; on input Go { sleep 1h; woke := true } }
  invariant asleep: !N[0].woke
  liveness wakes: always eventually N[0].woke
}
check "both" Sleepers { under async; clocks(tick: 1ms); bound input <= 3; holds asleep, wakes }
"#;

/// Interrupts a search when it is told what zones have decided.
#[derive(Default)]
struct Advised(String, Arc<AtomicBool>);

impl Reporter for Advised {
    fn advise(&mut self, text: &str) {
        if text.contains("Ctrl-C") && text.starts_with("zones") {
            self.0.push_str(text);
            self.1.store(true, Ordering::Relaxed);
        }
    }

    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.1)
    }
}

#[test]
fn what_zones_have_decided_is_told_while_ticks_go_on() {
    let session = Session::load(&Memory::new().with("a.verdi", SLEEPERS), &[PathBuf::from("a.verdi")]);
    let mut advised = Advised::default();
    let found = check_all(&session, &CheckOptions::default(), &mut advised).unwrap();
    assert!(advised.0.contains("that `asleep` is violated."), "{}", advised.0);
    assert_eq!(found.report.exit(), Exit::Failed);
}

#[test]
fn the_replay_of_a_long_leap_can_be_interrupted() {
    let session = Session::load(&Memory::new().with("a.verdi", AGING), &[PathBuf::from("a.verdi")]);
    let options = CheckOptions::default();
    let found = check_all(&session, &options, &mut SilentReporter).unwrap();
    let check = &found.report.checks[0];
    let trace = replay::trace_file(check, &check.rows[0]).to_string();

    let mut stopped = Impatient(None, Arc::new(true.into()));
    let replayed = replay_trace(&session, &trace, &options, &mut stopped).unwrap();
    assert_eq!(replayed.report.checks[0].rows[0].verdict, Verdict::Inconclusive);
}
