//! Coverage: the counts, the reports and the warnings.

use std::collections::{BTreeSet, HashSet};
use std::path::PathBuf;
use verdi_core::{Program, RuleId, Span, is_hidden};
use verdi_diagnostics::render::{Style, width};
use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::commands::{check_all, core_of};
use verdi_driver::coverage::{
    Branch, CoverageCollector, CoverageReport, Exploration, FunctionKind, Mark, RuleState, record,
};
use verdi_driver::fs::{Disk, Memory};
use verdi_driver::options::CheckOptions;
use verdi_driver::render::{coverage_json, coverage_text, lcov};
use verdi_driver::{Reporter, Session};
use verdi_explore::{Go, Options};
use verdi_interp::Interp;
use verdi_machine::{Fired, Machine, Model, NodeEvent, World};
use verdi_tests::{assert_reached, root, sample};

/// A system with much code that its checks do not exercise.
const DEAD: &str = r#"system Shop(clients: int = 2) {
  message Buy(n: int) | Sold | Refund

  node Server {
    state stock: int = 1
    state log: List<int> = []
    on message Buy(n) from c: Client when n > 0 {
      if stock > 0 && n < 100 {
        stock := stock - 1
        send Sold to c
      } else {
        match n {
          1 => log.clear()
          2 => log.push(2)
          _ => send Refund to Server
        }
      }
    }
    on message Refund { stock := stock + 1 }
  }

  node Client[clients] {
    input Order
    output Done
    state happy: bool = false
    state returned: bool = false
    on input Order { send Buy(1) to Server }
    on message Sold {
      happy := true
      output Done
    }
  }

  invariant stocked: Server.stock >= 0
  invariant refunded: forall c in Client: c.returned ==> !c.happy
  invariant logged: forall n in Server.log: n > 2
}

network picky extends async {
  rule lose(p in packets) when nodes.len() > 50 { packets.remove(p) }
}
"#;

const HOLDS: &str = r#"
check "shop" Shop { under picky
  bound input <= 1 per node }
"#;

#[derive(Default)]
struct Listener {
    warnings: Vec<Diagnostic>,
}

impl Reporter for Listener {
    fn warn(&mut self, _files: &Files, diagnostic: Diagnostic) {
        self.warnings.push(diagnostic);
    }
}

fn run(text: &str, options: &CheckOptions) -> (Session, Option<CoverageReport>, Vec<Diagnostic>) {
    let session = Session::load(&Memory::new().with("a.verdi", text), &[PathBuf::from("a.verdi")]);
    let errors: Vec<_> = session.diagnostics.iter().filter(|d| d.is_error()).collect();
    assert!(errors.is_empty(), "{errors:?}");
    let mut listener = Listener::default();
    let found = check_all(&session, options, &mut listener);
    let Ok(found) = found else { panic!("{found:?}") };
    (session, found.report.coverage, listener.warnings)
}

fn covered(text: &str) -> (Session, CoverageReport) {
    let options = CheckOptions { coverage: true, ..CheckOptions::default() };
    let (session, coverage, _) = run(text, &options);
    let Some(coverage) = coverage else { panic!("coverage was asked for") };
    (session, coverage)
}

/// The codes of the warnings, each with the text that it points at.
fn warned(text: &str) -> Vec<(String, String)> {
    let (session, _, warnings) = run(text, &CheckOptions::default());
    let about = |d: &Diagnostic| (d.code.name().to_owned(), session.files.slice(d.primary.span).to_owned());
    warnings.iter().map(about).collect()
}

fn pair(code: &str, about: &str) -> (String, String) {
    (code.to_owned(), about.to_owned())
}

/// The count of the line with this text.
fn ran(session: &Session, report: &CoverageReport, text: &str) -> Option<u64> {
    let file = &report.files[0];
    let lines: Vec<&str> = session.files.text(file.file).lines().collect();
    let Some(number) = lines.iter().position(|line| line.contains(text)) else {
        panic!("no line has {text}")
    };
    file.lines.iter().find(|(line, _)| *line == number + 1).map(|(_, ran)| *ran)
}

#[test]
fn lines_are_counted_by_distinct_runs() {
    let (session, report) = covered(&format!("{DEAD}{HOLDS}"));
    let ran = |text: &str| ran(&session, &report, text);
    assert_eq!(ran("on input Order"), Some(1), "it reads nothing, so it is the same at both clients");
    assert_eq!(ran("if stock > 0"), Some(4), "from each of two clients, with something in stock and without");
    assert_eq!(ran("send Sold to c"), Some(2));
    assert_eq!(ran("1 => log.clear()"), Some(2));
    assert_eq!(ran("2 => log.push(2)"), Some(0));
    assert_eq!(ran("_ => send Refund to Server"), Some(0));
    assert_eq!(ran("on message Refund"), Some(0));
    assert_eq!(ran("node Server {"), None, "nothing runs there");
    assert_eq!(ran("message Buy"), None);
}

#[test]
fn the_rules_that_the_compiler_adds_are_counted_apart() {
    let text = r#"system Sessions {
      node Db { on call Join { await until false }; on down _c {} }
      node App { input Go; on input Go { await Db.Join } }
    }
    check "c" Sessions { under crash; without duplicate; bound input <= 1; bound crash <= 1 }"#;
    let (_, report) = covered(text);
    let state = |name: &str| report.rules.iter().find(|rule| rule.name == name).map(|rule| rule.state);
    assert_eq!(state("down"), Some(RuleState::Fired));
    assert_eq!(state("resume"), Some(RuleState::NeverEnabled));
}

#[test]
fn a_step_that_is_not_enabled_counts_for_nothing() {
    let text = r#"system Idle {
      node A {
        input Wait
        timer pick every 1s
        state ready: bool in [false]
        on input Wait { await until ready }
        on timeout pick { choose n in [1] if ready; ready := n > 0 }
      }
    }
    check "idle" Idle { under crash; bound input <= 1; bound crash <= 0 }"#;
    let (session, report) = covered(text);
    let state = |name: &str| report.rules.iter().find(|rule| rule.name == name).map(|rule| rule.state);
    assert_eq!(state("input"), Some(RuleState::Fired));
    assert_eq!(state("crash"), Some(RuleState::HeldBack));
    assert_eq!(state("timeout"), Some(RuleState::NeverEnabled));
    assert_eq!(state("resume"), Some(RuleState::NeverEnabled));
    assert!(report.rules.iter().all(|rule| !is_hidden(&rule.name)));
    assert_eq!(ran(&session, &report, "on timeout pick"), Some(0));
    assert_eq!(warned(text), [pair("V0732", "on timeout pick")], "the user has not written `resume`");
}

/// A system whose node `App` starts with some statements, and has further members.
fn starting_with(stmts: &str, members: &str, subject: &str) -> String {
    format!(
        "system S {{
          node Store {{
            on call Get(n: int): int {{ n }}
          }}
          node App {{
            state seen: int = 0
            on start {{
              {stmts}
            }}
            {members}
          }}
        }}
        check \"c\" {subject} {{ under async }}"
    )
}

/// Each branch as its keyword and how often each side was taken.
fn sides(report: &CoverageReport) -> Vec<(&'static str, Vec<u64>)> {
    let taken = |branch: &Branch| branch.sides.iter().map(|side| side.taken).collect::<Vec<_>>();
    report.branches.iter().map(|branch| (branch.word, taken(branch))).collect()
}

#[test]
fn waits_change_no_count_of_a_branch() {
    // `WAIT` stands for a statement, and `VALUE(e)` for the value of `e`.
    for (stmts, members) in [
        ("for i in 0..3 { if i > 0 { seen += 1 }; WAIT }", ""),
        ("for i in 0..3 { WAIT; if i > 0 { seen += 1 } }", ""),
        ("for i in 0..4 { if i == 1 { WAIT }; if i > 2 { seen += 1 } else { WAIT } }", ""),
        ("for i in 0..2 { for j in 0..3 { if i == j { WAIT } }; if i > 5 { WAIT } }", ""),
        ("for i in 0..3 { match i { 0 => { WAIT }, 7 => { WAIT }, _ => { seen += 1; WAIT } } }", ""),
        ("for i in 0..5 { if i == 1 { continue }; WAIT; if i == 3 { break }; seen += 1 }", ""),
        ("for i in 0..3 { if VALUE(i) > 0 { seen += 1 } }", ""),
        ("for i in 0..4 { if i > 0 && VALUE(i) > 1 { seen += 1 } }", ""),
        ("for i in 0..4 { if i == 0 || VALUE(i) > 2 { seen += 1 } }", ""),
        ("for i in 0..4 { if (i > 0 ==> VALUE(i) > 2) { seen += 1 } }", ""),
        (
            "AWAIT step(0); AWAIT step(1); AWAIT step(2)",
            "proc step(n: int) { if n > 0 { WAIT }; WAIT; if n > 1 { seen += 1 } }",
        ),
    ] {
        let with = |wait: &str, value: &str, before_proc: &str| {
            let text = starting_with(stmts, members, "S").replace("AWAIT ", before_proc);
            sides(&covered(&text.replace("WAIT", wait).replace("VALUE", value)).1)
        };
        let expected = with("seen += 1", "", "");
        assert!(!expected.is_empty(), "{stmts}");
        for wait in ["yield", "let _ = await Store.Get(0)", "await until seen >= 0"] {
            assert_eq!(with(wait, "await Store.Get", "await "), expected, "{stmts} with {wait}");
        }
    }
}

#[test]
fn each_round_of_a_loop_and_each_thread_counts() {
    let stmts = "spawn note(1)
      var i = 0
      while i < await limit() { // test
        i += 1 // round
        if i == 2 { continue }
        yield
        seen += 1 // end
      }";
    let members = "proc limit(): int { // limit
        loop { return await Store.Get(3) }
      }
      proc note(n: int) {
        assert n == 1
      }";
    let (session, report) = covered(&starting_with(&stmts.replace("spawn note(1)", ""), members, "S"));
    let counts = ["// test", "// round", "// end"].map(|text| ran(&session, &report, text));
    assert_eq!(counts, [Some(4), Some(3), Some(2)]);
    assert_ne!(ran(&session, &report, "// limit"), Some(0), "its end is never reached, but it runs");
    assert_eq!(sides(&report), [("if", vec![3, 1]), ("if", vec![1, 2])]);
    let (session, report) = covered(&starting_with(stmts, members, "S"));
    assert!(ran(&session, &report, "assert n") > Some(0));
}

#[test]
fn a_block_that_ends_after_a_wait_has_run() {
    let stmts = "if seen > 0 {
        seen := 0
      } else { // else
        await pause()
      }";
    let (session, report) = covered(&starting_with(stmts, "proc pause() { yield }", "S"));
    assert_ne!(ran(&session, &report, "// else"), Some(0));
}

#[test]
fn a_wait_that_never_begins_never_ran() {
    let stmts = "if seen > 0 {
        yield // first
        seen += await Store.Get(1)
      }
      for i in 0..3 {
        yield // second
        seen += await Store.Get(i)
      }";
    for subject in ["S", "seq_num(S)"] {
        let (session, report) = covered(&starting_with(stmts, "", subject));
        let ran = |text: &str| ran(&session, &report, text);
        assert_eq!((ran("// first"), ran("Get(1)")), (Some(0), Some(0)), "{subject}");
        assert_eq!((ran("on start"), ran("// second")), (Some(1), Some(3)), "{subject}");
        assert_eq!(sides(&report), [("if", vec![0, 1]), ("for", vec![3])], "{subject}");
        assert_eq!(report.functions.len(), 2, "{subject}: {:?}", report.functions);
    }
}

#[test]
fn both_sides_of_a_guard_count_where_code_waits() {
    let (_, report) = covered(
        r#"system S {
      node Lock {
        state holder: Option<Node> = None
        on call Take from n when holder == None { holder := Some(n) }
        on call Give when holder != None { holder := None }
      }
      node App[2] {
        input Go
        state is_done: bool = false
        on input Go when !is_done { is_done := true; await Lock.Take; await Lock.Give }
      }
    }
    check "c" S { under async }"#,
    );
    let is_taken = |(_, sides): &(&str, Vec<u64>)| (sides[0] > 0, sides[1] > 0);
    let taken: Vec<_> = sides(&report).iter().map(is_taken).collect();
    assert_eq!(taken, [(true, true), (true, false), (true, true)], "only `Give` is never put off");
}

#[test]
fn a_timer_is_started_while_its_handler_waits() {
    let (session, report) = covered(
        r#"system S {
      node App {
        timer again after 1s
        on start { start again }
        on timeout again {
          start again // held
          yield
        }
      }
    }
    check "c" S { under flaky }"#,
    );
    assert!(ran(&session, &report, "// held") > Some(0));
    assert!(ran(&session, &report, "on timeout again") > Some(0));
}

#[test]
fn a_kind_without_nodes_is_warned_of() {
    let pool = |sizes: &str| {
        format!(
            "system Pool(size: int) {{
              node Worker[size] {{ state is_busy: bool = false }}
              invariant idle: forall w in Worker: !w.is_busy
              invariant numbered: forall i in 0..size: i >= 0
              invariant alone: count(w in Worker if w.is_busy) <= 1
              invariant nobody: !(exists w in Worker: w.is_busy)
              liveness rests(w in Worker): eventually !w.is_busy
              liveness all_rest: eventually forall w in Worker: !w.is_busy
            }}
            check \"c\" Pool(n) for n in {sizes} {{ under async; holds PROPERTY }}"
        )
    };
    for (property, source) in [
        ("idle", "Worker"),
        ("numbered", "0..size"),
        ("alone", "Worker"),
        ("nobody", "Worker"),
        ("rests", "Worker"),
        ("all_rest", "Worker"),
    ] {
        let is_warned =
            |sizes: &str| warned(&pool(sizes).replace("PROPERTY", property)).contains(&pair("V0731", source));
        assert!(is_warned("[0]") && !is_warned("[0, 1]"), "{property}");
    }
}

#[test]
fn a_liveness_property_is_no_line_that_never_ran() {
    let (session, report) = covered(
        r#"system Once {
      node A {
        state done: bool = false
        on start { done := true }
      }
      liveness ends: eventually A.done
      liveness follows(a in [A]): !a.done ~> a.done
    }
    check "once" Once { under async }"#,
    );
    let text = coverage_text(&session.files, &report, &Style::PLAIN);
    assert!(text.contains("lines      2 of 2 ran"), "{text}");
}

#[test]
fn library_code_is_left_out_and_the_instances_of_a_node_are_one() {
    let (session, report) = covered(
        r#"use std.services.{Cache}
        node Counter() {
          state n: int = 0
          on call Add { if n < 1 { n += 1 } }
        }
        system S {
          node Memo = Cache<int, int>()
          node Left = Counter()
          node Right = Counter()
          node A { on start { await Memo.Set(1, 1); await Left.Add; await Right.Add } }
        }
        check "c" S { under async }"#,
    );
    let heads: Vec<&str> = report.functions.iter().map(|it| session.files.slice(it.span)).collect();
    assert_eq!(heads, ["on call Add", "on start"]);
    assert_eq!((report.files.len(), report.branches.len()), (1, 1));
    assert_eq!(ran(&session, &report, "on call Add"), Some(2));
}

#[test]
fn counts_are_of_the_program_and_not_of_the_search() {
    let text = format!("{DEAD}{HOLDS}");
    let lines = |options: CheckOptions| {
        let (_, coverage, _) = run(&text, &CheckOptions { coverage: true, ..options });
        coverage.map(|coverage| coverage.files[0].lines.clone())
    };
    let bfs = lines(CheckOptions::default());
    let dfs = CheckOptions { search: verdi_driver::options::SearchOrder::Dfs, ..CheckOptions::default() };
    assert!(bfs.is_some());
    assert_eq!(bfs, lines(dfs));
}

#[test]
fn every_way_not_taken_is_known() {
    let (session, report) = covered(&format!("{DEAD}{HOLDS}"));
    let untaken: Vec<(&str, &str, Mark)> = report
        .branches
        .iter()
        .filter(|branch| branch.reached)
        .flat_map(|branch| branch.sides.iter().map(move |side| (branch.word, side)))
        .filter(|(_, side)| side.taken == 0)
        .map(|(word, side)| (word, session.files.slice(side.span), side.mark))
        .collect();
    let expected = [
        ("when", "n > 0", Mark::AlwaysHolds),
        ("match", "2 => log.push(2)", Mark::NeverTaken),
        ("match", "_ => send Refund to Server", Mark::NeverTaken),
        ("==>", "c.returned", Mark::NeverHolds),
    ];
    assert_eq!(untaken, expected);
    let idle: Vec<&str> =
        report.functions.iter().filter(|function| function.ran == 0).map(|f| f.name.as_str()).collect();
    assert_eq!(idle, ["Server: on message Refund"]);
    let refund: Vec<_> =
        report.traffic.iter().filter_map(|t| t.missing().map(|what| (&*t.name, what))).collect();
    assert_eq!(refund, [("Refund", "never sent")]);
}

#[test]
fn rules_fire_or_are_held_back_or_never_enabled() {
    let text = format!(
        "{DEAD}\ncheck \"bounded\" Shop {{ under busy\n bound input <= 1 per node\n bound drop <= 0\n bound duplicate <= 1 }}"
    );
    let (_, report) = covered(&text);
    let rules: Vec<(&str, RuleState, bool)> =
        report.rules.iter().map(|rule| (&*rule.name, rule.state, rule.fired > 0)).collect();
    let expected = [
        ("input", RuleState::Fired, true),
        ("deliver", RuleState::Fired, true),
        ("drop", RuleState::HeldBack, false),
        ("timeout", RuleState::NeverEnabled, false),
        ("duplicate", RuleState::Fired, true),
    ];
    assert_eq!(rules, expected);
}

#[test]
fn handlers_that_fault_ran() {
    let text = "system S { node A { input Go(n: int)\n on input Go(n) when n == 0 { assert n > 0 }\n on input Go(n) { assert n == 1 } } }\n\
        check \"faults\" S { under async\n domain Go.n = [0, 1]\n bound input <= 1\n violates no_fault }";
    let (_, report) = covered(text);
    let ran: Vec<u64> = report.functions.iter().map(|function| function.ran).collect();
    assert_eq!(ran, [1, 0], "the search ends with the first fault");
    let (_, _, warnings) = run(text, &CheckOptions::default());
    assert!(warnings.is_empty(), "a search that was cut short shows nothing of what never ran: {warnings:?}");
}

#[test]
fn what_says_nothing_is_warned_of() {
    assert_eq!(
        warned(&format!("{DEAD}{HOLDS}")),
        [
            pair("V0730", "c.returned"),
            pair("V0731", "Server.log"),
            pair("V0732", "on message Refund"),
            pair("V0733", "lose"),
        ]
    );
}

#[test]
fn another_check_may_show_what_one_does_not() {
    let one = "\ncheck \"one\" Shop(clients: 1) { under async\n bound input <= 0 }";
    let both = format!("{DEAD}{one}{HOLDS}");
    let codes = |text: &str| {
        warned(text).into_iter().map(|(code, about)| format!("{code} {about}")).collect::<Vec<_>>()
    };
    assert_eq!(codes(&both).len(), 4, "{:?}", codes(&both));
    let alone = codes(&format!("{DEAD}{one}"));
    assert!(alone.contains(&"V0732 on message Sold".to_owned()), "{alone:?}");
    assert!(!alone.iter().any(|warning| warning.contains("Order")), "the check itself says so: {alone:?}");
}

#[test]
fn a_large_check_has_the_warnings_of_a_small_one() {
    let large = "\ncheck \"large\" Shop(clients: 4) { under busy\n bound input <= 2 per node\n bound duplicate <= 2\n bound depth <= 9 }";
    let of_claims = |check: &str| {
        let mut warnings = warned(&format!("{DEAD}{check}"));
        warnings.retain(|(code, _)| code == "V0730" || code == "V0731");
        warnings
    };
    assert_ne!(of_claims(large), []);
    assert_eq!(of_claims(large), of_claims(HOLDS));
}

#[test]
fn a_search_that_was_stopped_has_no_warnings() {
    let stopped = CheckOptions { worlds_max: Some(2), coverage: true, ..CheckOptions::default() };
    let (_, report, warnings) = run(&format!("{DEAD}{HOLDS}"), &stopped);
    assert!(warnings.iter().all(|warning| warning.code.name() == "V0736"), "{warnings:?}");
    assert_eq!(report.map(|report| report.partial.len()), Some(1));
}

#[test]
fn the_first_world_and_a_closed_door_are_warned_of() {
    let checks = "\ncheck \"at once\" Shop { under async\n bound input <= 1\n reaches stocked_up: Server.stock == 1\n reaches sold: Server.stock == 0 }\
        \ncheck \"closed\" Shop { under async\n constraint Server.stock > 7\n holds stocked }";
    let warned = warned(&format!("{DEAD}{checks}"));
    assert!(warned.contains(&pair("V0734", "reaches stocked_up: Server.stock == 1")), "{warned:?}");
    assert!(warned.contains(&pair("V0735", "Server.stock > 7")), "{warned:?}");
    assert_eq!(warned.iter().filter(|(code, _)| code == "V0734").count(), 1, "{warned:?}");
}

#[test]
fn what_is_meant_never_to_hold_is_not_warned_of() {
    let text = "system S(n: int = 1) { node A[2] { input Go\n state up: bool = false\n on input Go { up := true } }\n\
        invariant not_both: forall a in A, b in A: a != b && a.up && b.up ==> false\n\
        invariant by_parameter: n > 5 ==> forall a in A: a.up\n\
        invariant applies: forall a in A: a.up ==> a.up }\n\
        check \"quiet\" S { under async\n bound input <= 1 }";
    assert_eq!(warned(text), []);
}

#[test]
fn the_source_is_shown_with_counts() {
    let (session, report) = covered(&format!("{DEAD}{HOLDS}"));
    insta::assert_snapshot!(coverage_text(&session.files, &report, &Style::PLAIN));
}

#[test]
fn narrow_places_are_kept_to() {
    let (session, report) = covered(&format!("{DEAD}{HOLDS}"));
    for columns in [20, 40, 60] {
        let style = Style { width: columns, ascii: true, ..Style::PLAIN };
        let text = coverage_text(&session.files, &report, &style);
        let wide: Vec<&str> = text.lines().filter(|line| width(line) > columns).collect();
        assert!(wide.is_empty(), "{columns}: {wide:#?}");
        assert!(text.is_ascii());
    }
}

#[test]
fn a_terminal_gets_colours_and_the_same_text() {
    let (session, report) = covered(&format!("{DEAD}{HOLDS}"));
    let plain = coverage_text(&session.files, &report, &Style::PLAIN);
    let painted = coverage_text(&session.files, &report, &Style { color: true, ..Style::PLAIN });
    assert!(painted.contains("\x1b[1;31mnever"));
    let mut bare = String::new();
    let mut rest = painted.as_str();
    while let Some((before, after)) = rest.split_once('\x1b') {
        bare.push_str(before);
        rest = after.split_once('m').map_or("", |(_, after)| after);
    }
    bare.push_str(rest);
    assert_eq!(bare, plain);
}

#[test]
fn lcov_is_what_tools_read() {
    let (session, report) = covered(&format!("{DEAD}{HOLDS}"));
    insta::assert_snapshot!(lcov(&session.files, &report));
}

#[test]
fn json_has_it_all() {
    let (session, report) = covered(&format!("{DEAD}{HOLDS}"));
    let json = coverage_json(&session.files, &report);
    assert_eq!(json["files"][0]["file"], "a.verdi");
    assert_eq!(json["functions"].as_array().map(Vec::len), Some(7));
    assert_eq!(json["branches"][0]["word"], "when");
    assert_eq!(json["branches"][0]["sides"][1]["mark"], "always holds");
    assert_eq!(json["rules"][2]["state"], "never enabled");
    assert_eq!(json["partial"], serde_json::json!([]));
}

#[test]
fn code_that_the_compiler_adds_is_not_reported() {
    let options = CheckOptions { coverage: true, worlds_max: Some(50), ..CheckOptions::default() };
    for example in ["workflow", "session_lock"] {
        let text = std::fs::read_to_string(root().join(format!("examples/{example}.verdi"))).unwrap();
        let (session, coverage, _) = run(&text, &options);
        let report = coverage.unwrap();

        let json = coverage_json(&session.files, &report).to_string();
        assert!(!json.contains('#'), "{example}: {json}");
        assert!(report.branches.iter().all(|branch| session.files.slice(branch.span) != "Desk"));
    }
}

#[test]
fn only_what_was_asked_for_is_told() {
    let (_, coverage, _) = run(&format!("{DEAD}{HOLDS}"), &CheckOptions::default());
    assert!(coverage.is_none());
}

#[test]
fn a_search_that_is_cut_says_so() {
    let options = CheckOptions { coverage: true, worlds_max: Some(3), ..CheckOptions::default() };
    let (session, coverage, warnings) = run(&format!("{DEAD}{HOLDS}"), &options);
    let Some(coverage) = coverage else { panic!("coverage was asked for") };
    assert_eq!(coverage.partial, ["shop"]);
    assert!(warnings.is_empty(), "{warnings:?}");
    let text = coverage_text(&session.files, &coverage, &Style::PLAIN);
    assert!(text.contains("note: the search of check \"shop\" is incomplete"), "{text}");
}

/// What the steps of the reference engine ran: handlers by place, and names of rules.
#[derive(Default)]
struct Walked {
    handlers: BTreeSet<Span>,
    fired: BTreeSet<String>,
    enabled: BTreeSet<String>,
}

/// Visits every world of a small model; `None` if it is not small.
fn walk(program: &Program) -> Option<Walked> {
    let machine = Machine::new(Interp::new(program.clone()));
    let mut walked = Walked::default();
    let (started, first) = machine.initial_step();
    walked.note(program, &started);
    let mut level: Vec<World> = first.into_iter().collect();
    let mut known: HashSet<_> = level.iter().map(|world| machine.key(world)).collect();
    let mut depth = 0;
    while !level.is_empty() {
        let may_go_on = machine.depth_max().is_none_or(|most| depth < most);
        let mut next = Vec::new();
        for world in &level {
            let choices = machine.choices(world);
            let rule_name = |rule: RuleId| program.network.rules[rule].name.to_string();
            let held_back = choices.held_back.iter().map(|bound| program.bounds[*bound].rule);
            walked
                .enabled
                .extend(held_back.chain(choices.enabled.iter().map(|choice| choice.rule)).map(rule_name));
            if !may_go_on || !machine.expandable(world).unwrap_or(false) {
                continue;
            }
            for choice in &choices.enabled {
                let step = machine.step(world, choice);
                walked.fired.insert(rule_name(choice.rule));
                walked.note(program, &step.ran);
                if let Fired::World(after) = machine.fire(world, choice)
                    && known.insert(machine.key(&after))
                {
                    next.push(after);
                }
            }
        }
        if known.len() > 3000 {
            return None;
        }
        level = next;
        depth += 1;
    }
    walked.fired.retain(|name| !is_hidden(name));
    walked.enabled.retain(|name| !is_hidden(name));
    Some(walked)
}

impl Walked {
    fn note(&mut self, program: &Program, ran: &[NodeEvent]) {
        for ran in ran {
            let kind = program.kind_of(ran.node);
            self.handlers.extend(ran.handler.map(|position| kind.handlers[position].span));
        }
    }
}

#[test]
#[ignore = "long"]
fn handlers_and_rules_are_those_that_a_walk_meets() {
    let (mut compared, mut idle) = (0, 0);
    for path in sample("examples") {
        let session = Session::load(&Disk, std::slice::from_ref(&path));
        let Ok(programs) = core_of(&session, &CheckOptions::default()) else { panic!("{}", path.display()) };
        for (title, program) in programs {
            let Some(check) = session.program.checks.iter().find(|check| check.title == title.as_str())
            else {
                panic!("{title}")
            };
            // The handlers of a wrapped system run inside those of the library, which reports do not mention.
            if let verdi_hir::hir::Subject::Transformed(..) = check.subject {
                continue;
            }
            let Some(walked) = walk(&program) else { continue };
            let options = Options { count_all: true, ..Options::default() };
            let (counts, whole) = record(program.clone(), &options, &mut |_| Go::On);
            assert!(whole, "{title}");
            let mut collector = CoverageCollector::new(&session);
            collector.add(&session, check, &program, Exploration::Whole(&counts));
            let report = collector.finish(&session);
            let handlers: BTreeSet<Span> = report
                .functions
                .iter()
                .filter(|function| function.kind == FunctionKind::Handler && function.ran > 0)
                .map(|function| function.span)
                .collect();
            let rules = |least: RuleState| -> BTreeSet<String> {
                report.rules.iter().filter(|rule| rule.state >= least).map(|rule| rule.name.clone()).collect()
            };
            // The compiler adds a handler for each place at which one waits. Reports know only those that were written.
            let is_written = |span: &Span| {
                let function = report.functions.iter().find(|it| it.span == *span);
                function.map_or(!program.chooses_or_releases(), |it| it.kind == FunctionKind::Handler)
            };
            let met: BTreeSet<Span> = walked.handlers.iter().copied().filter(is_written).collect();
            assert_eq!(handlers, met, "{}: {title}", path.display());
            assert_eq!(rules(RuleState::Fired), walked.fired, "{}: {title}", path.display());
            assert_eq!(rules(RuleState::HeldBack), walked.enabled, "{}: {title}", path.display());
            compared += 1;
            let handlers = report.functions.iter().filter(|function| function.kind == FunctionKind::Handler);
            idle +=
                handlers.filter(|handler| handler.ran == 0).count() + report.rules.len() - walked.fired.len();
        }
    }
    assert_reached("checks that are small", compared, 1);
    assert_reached("handlers and rules that have nothing to do", idle, 1);
}
