//! Runs of systems that wait: the names of threads and handles, what services show, and who waits for what.

use serde_json::json;
use verdi_diagnostics::render::Style;
use verdi_driver::options::CheckOptions;
use verdi_driver::render::{chart, mermaid, steps_json, trace_itf, trace_text};
use verdi_driver::trace::Trace;
use verdi_tests::run::check_text;

/// The run of the first property that has one, or else that of the first test.
fn run_of(program: &str) -> Trace {
    let checked = check_text(program, &CheckOptions::default());
    assert_eq!(checked.surprises(), Vec::<String>::new());
    let rows = checked.report.checks.iter().flat_map(|check| &check.rows);
    let tests = checked.report.tests.iter().map(|test| &test.trace);
    let trace = rows.filter_map(|row| row.trace.as_ref()).chain(tests).next().expect("there is a run");
    super::charts::assert_legible(trace, "a run");
    trace.clone()
}

/// Asserts that the list of steps has some texts in this order, and returns it.
#[track_caller]
fn assert_tells(trace: &Trace, texts: &[&str]) -> String {
    let told = trace_text(trace, &Style { width: 400, ..Style::PLAIN });
    let mut rest = told.as_str();
    for text in texts {
        rest = rest.split_once(text).unwrap_or_else(|| panic!("`{text}` is missing or early in\n{told}")).1;
    }
    assert!(!told.contains('#'), "{told}");
    told
}

const SELF_LOCK: &str = r#"use std.services.{Database, Isolation}
system SelfLock {
  node Db = Database<string, int>(ReadCommitted)
  node App {
    on start {
      let t = await Db.Begin
      await Db.Write(t, "a", 1)
      await audit()
      await Db.Commit(t)
    }
    proc audit() {
      let own = await Db.Begin
      await Db.Write(own, "a", 2)
    }
  }
}
check "stuck" SelfLock { under async; violates deadlock_free }"#;

#[test]
fn a_database_shows_transactions_locks_and_who_is_held_back() {
    let trace = run_of(SELF_LOCK);
    assert_tells(
        &trace,
        &[
            "1-2  App line 6: Db.Begin → t1",
            r#"3-4  App line 7: Db.Write(t1, "a", 1) → true"#,
            r#"Db._open[t1].writes: map[] → map["a": Some(1)]"#,
            r#"Db._open[t1].locks: map[] → map["a": ForNoKeyUpdate]"#,
            r#"7  deliver Write(t2, "a", 2)  App → Db"#,
            "t1 is Transaction(client: App, connection: 0)",
            r#"start at App waits forever at line 13: `await Db.Write(own, "a", 2)`"#,
            "in `await audit()` (line 8)",
            r#"Db holds Write(t2, "a", 2) back at stdlib/services/database.verdi:"#,
            r#"t1: Open(writes: map["a": Some(1)], locks: map["a": ForNoKeyUpdate]), t2: Open(waits: "#,
        ],
    );
    let drawn = chart(&trace, &Style::PLAIN);
    assert!(drawn.lines().any(|line| line.starts_with("1-2") && line.contains("═Begin → t1═")), "{drawn}");
    let diagram = mermaid(&trace, &Style::PLAIN);
    assert!(diagram.contains("n1->>n0: Begin → t1\n") && diagram.contains("waits forever"), "{diagram}");
}

#[test]
fn files_for_other_tools_have_values_in_full() {
    let trace = run_of(SELF_LOCK);
    let steps = steps_json(&trace);
    assert_eq!(steps[1]["text"], "App line 6: Db.Begin → Transaction(client: App, connection: 0)");
    assert_eq!(steps[1]["thread"], "start");
    assert_eq!(steps[2]["changes"], json!([]));
    assert_eq!(steps[3]["changes"][0]["field"], "waits at");
    let itf = trace_itf(&trace, "");
    assert_eq!(itf["states"].as_array().map(Vec::len), Some(8));
    assert!(!format!("{steps}{itf}").contains("t1"));
}

#[test]
fn only_what_a_service_makes_up_is_a_handle() {
    let trace = run_of(
        r#"use std.services.{Broker}
        system Shop {
          type Session(id: int)
          type Job(id: int)
          node Jobs = Broker<Job>(false)
          node Auth {
            state open: Set<Session> = set[]
            on call Login: Option<Session> { open.insert(Session(7)); Some(Session(7)) }
            on call Logout(session: Session) { open.remove(session) }
          }
          node App {
            state done: bool = false
            on start {
              await Jobs.Publish(Job(1))
              await Jobs.Acknowledge(await Jobs.Receive)
              if await Auth.Login is Some(session) { await Auth.Logout(session) }
              done := true
            }
          }
        }
        check "ends" Shop { under async; reaches done: App.done }"#,
    );
    let told = assert_tells(
        &trace,
        &[
            "Jobs.Receive → Job(id: 1)",
            "Auth.Login → Some(s1)",
            "set[] → set[s1]",
            "Logout(s1)",
            "s1 is Session(id: 7)",
        ],
    );
    assert!(!told.contains("_due"), "{told}");
}

#[test]
fn threads_keep_their_names_and_only_twins_have_numbers() {
    let trace = run_of(
        r#"system S {
          message Go(id: int, is_fast: bool)
          node App {
            input Upload
            timer poll every 1s
            on start { send Go(0, true) to self; yield }
            on message Go(_, _) { sleep 1s }
            on input Upload { yield; yield }
            on timeout poll { await until false }
          }
        }
        test "names" for S under crash {
          resume App
          deliver Go(0, true) from App to App
          timeout sleep at App
          input Upload at App
          input Upload at App
          resume App
          resume App
          resume App
          timeout poll at App
          crash App
        }"#,
    );
    assert_tells(
        &trace,
        &[
            "resume start at App (line 6)",
            "start ends",
            "Go(0, true) waits at line 7",
            "timeout sleep for Go(0, true) at App (line 7)",
            "  Upload waits at line 8",
            "2nd Upload waits at line 8",
            "resume Upload at App",
            "resume 2nd Upload at App",
            "resume Upload at App",
            "timeout poll waits at line 9",
            "2nd Upload is lost at line 8",
        ],
    );
    // All waits of `resume` have one handler, but each step points at its own.
    assert_ne!(trace.steps[1].span, trace.steps[6].span);
}

#[test]
fn a_spawned_thread_keeps_its_name_in_a_loop() {
    let trace = run_of(
        r#"system S {
          node App {
            state rounds: int = 0
            on start { spawn index(3); spawn index(4); await until false }
            proc index(n: int) {
              await until n == 3
              loop { rounds += 1; yield }
            }
          }
        }
        check "rounds" S { under async; bound resume <= 4; reaches three: App.rounds == 3 }"#,
    );
    let round = "resume index(3) at App (line 7)";
    assert_tells(
        &trace,
        &["App spawns index(3)", "App spawns index(4)", "resume index(3) at App ", round, round],
    );
}

#[test]
fn a_loop_says_which_threads_are_stuck_and_why() {
    let trace = run_of(
        r#"system S {
          node Gate {
            state is_open: bool = false
            on call Pass when is_open {}
          }
          node Peer[2] { on call Ask { await until self.index == 0 } }
          node App {
            state done: bool = false
            on start { await Gate.Pass; done := true }
          }
          node Poll { on start { await all of Peer.Ask } }
          node Idle { on start { loop { yield } } }
          liveness ends: eventually App.done
        }
        check "stuck" S { under async; violates ends }"#,
    );
    let told = assert_tells(
        &trace,
        &[
            "start at App waits forever at line 9: `await Gate.Pass`",
            "no step can deliver Pass to Gate, which takes it only `when is_open`",
            "where Gate.is_open = false",
            "start at Poll waits forever at line 11: `await all of Peer.Ask`",
            "Peer[1] holds Ask back at line 6: `await until self.index == 0`",
            "start at Idle waits at line 12: `yield`",
        ],
    );
    assert!(!told.contains("Peer[0] holds") && !told.contains("neither"), "{told}");
}

#[test]
fn a_lost_request_is_a_reason() {
    let trace = run_of(
        r#"system S {
          node Db { on call Save(n: int) {} }
          node App { on start { await Db.Save(1) } }
          liveness ends: eventually waiting(App) == 0
        }
        check "lost" S { under flaky; violates ends }"#,
    );
    assert_tells(&trace, &["waits forever at line 3", "neither Save(1) nor an answer from Db is in flight"]);
}

#[test]
fn a_guard_is_blamed_only_if_it_refuses_and_with_its_own_values() {
    let trace = run_of(
        r#"type Job(size: int)
        system S {
          node Queue {
            state n: int = 0
            state room: int = 3
            on call Take(n: int) when n < room { }
            on call Look when room > 0 { }
          }
          node App {
            state size: int = 99
            state job: Job = Job(2)
            on start { spawn look(); spawn idle(); await Queue.Take(7) }
            proc look() { await Queue.Look }
            proc idle() { await until job.size > 5 || exists size in [1]: size > 5 }
          }
          invariant reads: App.size > Queue.n
        }
        check "c" S { under sync; violates deadlock_free }"#,
    );
    let told = assert_tells(&trace, &["takes it only `when n < room`", "where n = 7, Queue.room = 3"]);
    assert!(told.contains("no step can deliver Look to Queue\n") && !told.contains("App.size"), "{told}");
}

#[test]
fn a_request_that_starves_is_not_on_its_way() {
    let trace = run_of(
        r#"system S {
          node Lock {
            state held: bool = false
            on call Get when !held { held := true }
            on call Put { held := false }
          }
          node Worker[2] {
            state has: bool = false
            on start { loop { await Lock.Get; has := true; await Lock.Put; has := false } }
          }
          liveness served: always eventually Worker[0].has
        }
        check "c" S { under async; violates served }"#,
    );
    let told = assert_tells(&trace, &["Worker[0] waits forever", "which takes it only `when !held`"]);
    assert_eq!(told.matches("waits forever").count(), 1, "{told}");
}

#[test]
fn threads_that_a_transformer_moves_together_are_not_mixed_up() {
    let trace = run_of(
        r#"transformer paired(S: system) from async to async {
          message Pair(first: S.Message, second: S.Message)
          node for S.Node {
            state kept: Option<S.Message> = None
            on start { pass(inner.start()) }
            on timeout inner t { pass(inner.timeout(t)) }
            on message Pair(first, second) from src { pass(inner.message(first, src)); pass(inner.message(second, src)) }
            proc pass(effects: S.Effects) {
              for (body, dst) in effects.sends {
                if kept is Some(first) { send Pair(first, body) to dst; kept := None } else { kept := Some(body) }
              }
            }
          }
          lift { state n = n.inner; packets = [] }
        }
        system S {
          node Db { on call Echo { } }
          node App {
            on start { spawn quick(); spawn stuck() }
            proc quick() { await Db.Echo }
            proc stuck() { await Db.Echo; await until false }
          }
        }
        check "c" paired(S) { under async; violates deadlock_free }"#,
    );
    let told = assert_tells(&trace, &["thread at App waits forever", "await until false"]);
    assert!(!told.contains("stuck() ends"), "{told}");
}
