//! Liveness properties.

use crate::{Folder, verdic};

const LIVE: &str = "examples/lock_server_live.verdi";
const BUG: &str = "examples/lock_server_live_bug.verdi";
const STARVES: &str = "one may wait forever";

const CLOCK: &str = "system Clock {\n  node Clock {\n    input Tick\n    state n: int = 0\n    \
                     on input Tick when n < 5 { n := n + 1 }\n  }\n  liveness five: eventually Clock.n == 5\n  \
                     liveness two: eventually Clock.n == 2\n}\n\n";

#[test]
fn engines_and_numbers_of_workers_have_the_same_results() {
    for file in [LIVE, BUG] {
        let output = |flags: &[&str]| {
            let ended = verdic(&[&["check", file], flags].concat());
            assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
            let again = |line: &&str| !line.contains("verdic check");
            ended.out.lines().filter(again).collect::<Vec<_>>().join("\n")
        };
        let one = output(&["--workers", "1"]);
        assert_eq!(one, output(&["--workers", "2"]));
        assert_eq!(one, output(&["--engine", "interp"]));
    }
}

#[test]
fn an_infinite_run_can_be_replayed() {
    let folder = Folder::new();
    let trace = folder.path("trace.json");
    let ended = verdic(&["check", BUG, "--check", STARVES, "--out", &trace, "--format", "json"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    let replayed = verdic(&["check", BUG, "--replay", &trace]);
    assert_eq!(replayed.code, 0, "{}{}", replayed.out, replayed.err);
    assert!(
        replayed.out.contains("granted fails") && replayed.out.contains("repeat forever"),
        "{}",
        replayed.out
    );
    // A run that does not return to the start of its loop is finite, so no liveness property fails.
    let text = folder.read("trace.json");
    let broken = folder.file("broken.json", text.replace("\"loop\": ", "\"loop\": 1"));
    let replayed = verdic(&["check", BUG, "--replay", &broken]);
    assert!(replayed.out.contains("no property fails"), "{}", replayed.out);
}

#[test]
fn every_format_shows_the_start_of_the_loop() {
    let folder = Folder::new();
    for (format, mark) in [
        ("text", "from here on, steps"),
        ("json", "\"loop\""),
        ("itf", "\"loop\""),
        ("mermaid", "loop forever"),
    ] {
        let out = folder.path(format);
        let ended = verdic(&["check", BUG, "--check", STARVES, "--out", &out, "--format", format]);
        assert_eq!(ended.code, 0, "{format}: {}", ended.err);
        assert!(folder.read(format).contains(mark), "{format}: {}", folder.read(format));
    }
    let chart = folder.path("chart.svg");
    assert_eq!(verdic(&["check", BUG, "--check", STARVES, "--chart", &chart]).code, 0);
    assert!(folder.read("chart.svg").contains("repeat forever"));
}

#[test]
fn the_report_shows_why_the_run_is_fair() {
    let ended = verdic(&["check", BUG, "--check", STARVES]);
    assert!(
        ended.out.contains("fair: deliver Lock") && ended.out.contains("is taken in step"),
        "{}",
        ended.out
    );
}

#[test]
fn runs_that_continue_past_a_limit_are_inconclusive() {
    let folder = Folder::new();
    for (limit, code, expected) in [
        ("constraint Clock.n < 4\n  holds five", 3, "beyond constraint"),
        ("bound depth <= 4\n  holds five", 3, "beyond depth <= 4"),
        ("constraint Clock.n < 4\n  holds two", 0, "holds on every fair run within constraint"),
        ("constraint Clock.n < 4\n  violates five", 3, "beyond constraint"),
        ("bound input <= 4\n  violates five", 0, "`bound input <= 4` prevents a fair rule from firing"),
    ] {
        let check = format!("{CLOCK}check \"c\" Clock {{\n  under async\n  {limit}\n}}\n");
        let ended = verdic(&["check", &folder.file("clock.verdi", check)]);
        assert_eq!(ended.code, code, "{limit}: {}{}", ended.out, ended.err);
        assert!(ended.out.contains(expected), "{limit}: {}", ended.out);
    }
}

#[test]
fn stopped_searches_are_inconclusive() {
    for flag in ["--max-worlds=20", "--memory=1"] {
        let ended = verdic(&["check", LIVE, "--check", "everybody", flag]);
        assert_eq!(ended.code, 3, "{flag}: {}{}", ended.out, ended.err);
    }
}

#[test]
fn options_that_leave_out_steps_are_rejected() {
    let folder = Folder::new();
    let disk = folder.path("disk");
    for flags in
        [&["--simulate"][..], &["--swarm"], &["--collapse", "drops"], &["--disk", &disk, "--memory", "2GiB"]]
    {
        let ended = verdic(&[&["check", LIVE], flags].concat());
        assert_eq!(ended.code, 2, "{flags:?}: {}{}", ended.out, ended.err);
        assert!(ended.err.contains("V0706"), "{flags:?}: {}", ended.err);
    }
    let auto = ["--symmetry", "auto", "--collapse", "auto", "--por", "auto"];
    assert_eq!(verdic(&[&["check", LIVE], &auto[..]].concat()).code, 0);
}

#[test]
fn nodes_may_be_declared_symmetric() {
    let program = |goal: u32| {
        format!(
            "system Clocks {{
               node Clock[3] {{
                 input Tick
                 state n: int = 0
                 on input Tick when n < 1 {{ n += 1 }}
               }}
               liveness ticks(c in Clock): eventually c.n == {goal}
             }}
             check \"c\" Clocks {{ under async; symmetric Clock; holds ticks }}"
        )
    };
    let folder = Folder::new();
    for (goal, code) in [(1, 0), (2, 1)] {
        let ended = verdic(&["check", &folder.file("clocks.verdi", program(goal))]);
        assert_eq!(ended.code, code, "{}{}", ended.out, ended.err);
    }
}

#[test]
fn a_fault_of_the_property_is_reported() {
    let folder = Folder::new();
    let check = CLOCK.replace("eventually Clock.n == 5", "Clock.n == 3 ~> 1 / (Clock.n - 3) == 1")
        + "check \"c\" Clock { under async }\n";
    let ended = verdic(&["check", &folder.file("clock.verdi", check)]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(
        ended.out.contains("violated     no_fault") && ended.out.contains("inconclusive five"),
        "{}",
        ended.out
    );
}

#[test]
fn a_condition_that_is_never_true_is_reported() {
    let folder = Folder::new();
    let check = CLOCK.replace("eventually Clock.n == 5", "Clock.n == 6 ~> Clock.n == 7")
        + "check \"c\" Clock { under async }\n";
    let ended = verdic(&["check", &folder.file("clock.verdi", check)]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("`five` claims nothing"), "{}", ended.out);
}

#[test]
fn a_pass_says_if_it_needs_the_database_to_end_a_transaction() {
    let folder = Folder::new();
    // Only a client that can give up on a call makes the timer fair.
    let impatient = "if false { await Db.Commit(t) within 1s }";
    for (commit, clauses, expected) in [
        ("", "under flaky; without drop", (1, false)),
        (impatient, "under flaky; without drop", (0, true)),
        (impatient, "under async; clocks", (0, true)),
        ("", "under async; clocks(late: 0s)", (1, false)),
        (impatient, "under async; clocks(late: 0s)", (0, true)),
        ("await Db.Commit(t)", "under flaky; without drop", (0, false)),
        ("await Db.Commit(t)", "under async; clocks(delay: 1s, late: 0s)", (0, false)),
    ] {
        let program = format!(
            "use std.services.{{Database, Isolation}}
            system Leak {{
              node Db = Database<int, int>(ReadCommitted, disconnect_after: 10s)
              node First {{ on start {{ let t = await Db.Begin; await Db.Write(t, 0, 1); {commit} }} }}
              node Second {{ state done: bool = false; on start {{ await Db.Put(0, 2); done := true }} }}
              liveness served: eventually Second.done
            }}
            check \"c\" Leak {{ {clauses} }}"
        );
        let ended = verdic(&["check", &folder.file("leak.verdi", program), "--width", "300"]);
        let says_so = ended.out.contains("depends on the timer `disconnect`");
        assert_eq!((ended.code, says_so), expected, "{clauses}: {}{}", ended.out, ended.err);
    }
}

#[test]
fn the_order_of_claims_does_not_swap_their_loops() {
    let folder = Folder::new();
    for claims in ["calm, delivered, collected", "delivered, collected, calm"] {
        // The lifts make the graph large.
        let text = format!(
            "system Parcels {{
               node Locker {{
                 input Collect | Kick
                 state kicks: int = 0
                 state is_empty: bool = false
                 on call Open: bool {{ kicks < 3 }}
                 unfair on input Kick when kicks < 3 {{ kicks += 1 }}
                 unfair on input Collect {{ is_empty := true }}
               }}
               node Courier {{
                 state answer: Option<bool> = None
                 on start {{ while answer == None {{ answer := await Locker.Open within 2s }} }}
               }}
               node Lift[4] {{ input Move; state floor: int = 0; unfair on input Move {{ floor := (floor + 1) % 7 }} }}
               invariant calm: settled ==> Courier.answer != None
               liveness delivered: eventually Courier.answer == Some(true)
               liveness collected: Courier.answer == Some(true) ~> Locker.is_empty
             }}
             check \"c\" Parcels {{ under flaky; bound drop <= 2; bound timeout <= 1; holds {claims} }}"
        );
        let ended = verdic(&["check", &folder.file("s.verdi", text), "--width", "300"]);
        assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
        assert_eq!(ended.out.matches("violated").count(), 2, "{}", ended.out);
        assert!(!ended.out.contains("prevents a fair rule"), "{}", ended.out);
    }
}

#[test]
fn a_counterexample_names_the_bounds_that_hold_back_a_fair_handler() {
    let folder = Folder::new();
    for (rule, handler, is_named) in [("rule", "fair", true), ("fair rule", "unfair", false)] {
        let program = format!(
            "network own {{ packets: bag; {rule} input(n in nodes, i in inputs(n)) {{ input i at n }} }}
            system S {{
              node A {{ input Go; state went: bool = false; {handler} on input Go {{ went := true }} }}
              liveness goes: eventually A.went
            }}
            check \"c\" S {{ under own; bound input <= 0 }}"
        );
        let ended = verdic(&["check", &folder.file("s.verdi", program), "--width", "300"]);
        let named = ended.out.contains("`bound input <= 0` prevents");
        assert_eq!((ended.code, named), (1, is_named), "{}{}", ended.out, ended.err);
    }
}
