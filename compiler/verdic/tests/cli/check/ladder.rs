//! `check --ladder`: each rung tries its faults, and hides nothing that the check finds.

use crate::{Ended, Folder, counter, verdic};

/// One lost packet breaks `arrives` and `kept`, and one duplicate breaks `once`.
const GREETING: &str = "system S {
  message Hello
  node A { on start { send Hello to B } }
  node B {
    state got: int = 0
    on message Hello { got += 1 }
  }
  liveness arrives: eventually B.got > 0
  invariant once: B.got <= 1
  invariant kept: packets.is_empty() ==> B.got > 0
}
network lossy extends async {
  rule lose(p in packets) { packets.remove(p) }
}";

/// Only a crash of `B` makes it forget.
const MEMORY: &str = "system S {
  node A { state idle: bool = true }
  node B {
    state is_fresh: bool = true
    on reboot { is_fresh := false }
  }
  invariant fresh: A.idle && B.is_fresh
}";

/// It takes two losses to break `kept`.
const TWO_COPIES: &str = "system S {
  message Hello
  node A { on start { send Hello to B; send Hello to B } }
  node B {
    state got: bool = false
    on message Hello { got := true }
  }
  invariant kept: packets.is_empty() ==> B.got
}";

/// It takes two timeouts to break `once`.
const JOB: &str = "system S {
  node App {
    state runs: int = 0
    timer job every 1s
    on timeout job when runs < 2 { runs += 1 }
  }
  invariant once: App.runs <= 1
  liveness begins: eventually App.runs > 0
}";

fn climb(system: &str, clauses: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    let file = folder.file("a.verdi", format!("{system}\ncheck \"c\" S {{ {clauses} }}\n"));
    let ended = verdic(&[&["check", &file, "--ladder", "--width", "400"][..], flags].concat());
    assert_ne!(ended.code, 2, "{clauses}: {}", ended.err);
    ended
}

fn assert_says(ended: &Ended, text: &str) {
    assert!(ended.out.contains(text), "`{text}` is not in\n{}", ended.out);
}

#[test]
fn a_rung_tries_the_faults_that_the_check_excludes() {
    for exclusion in ["without drop", "bound drop <= 0", "bound drop <= 0 per node", "bound drop Hello <= 0"]
    {
        let ended = climb(GREETING, &format!("under flaky; {exclusion}"), &[]);
        assert_says(
            &ended,
            "arrives: holds on every fair run under sync, async; broken from flaky on, in 1 step\n",
        );
        assert_says(&ended, "kept: holds in every reachable world under sync, async; broken from flaky on");
        assert_says(&ended, "the check allows no drop");
        assert_eq!(ended.code, 0);
    }
    let ended = climb(GREETING, "under busy; without drop, duplicate", &[]);
    assert_says(&ended, "once: holds in every reachable world under sync, async, flaky; broken from busy on");
    for exclusion in ["without crash", "without reboot", "bound crash B <= 0"] {
        let ended = climb(MEMORY, &format!("under crash; {exclusion}"), &[]);
        assert_says(
            &ended,
            "fresh: holds in every reachable world under sync, async, flaky, busy; broken from crash on",
        );
    }
    let ended = climb(JOB, "under flaky; without timeout; holds once", &["--faults", "2"]);
    assert_says(&ended, "once: holds in every reachable world under sync, async; broken from flaky on");
}

#[test]
fn the_command_of_a_rung_raises_the_same_bounds() {
    let ended =
        climb(MEMORY, "under crash; bound crash B <= 0; bound crash <= 1; without drop, duplicate", &[]);
    assert_says(&ended, "--under crash --bound drop=1 --bound duplicate=1 --bound \"crash B=1\"");
}

#[test]
fn a_fault_that_the_flags_exclude_is_named_with_the_verdict() {
    let ended = climb(MEMORY, "under crash; bound crash B <= 0", &["--bound", "crash B=0"]);
    assert_says(
        &ended,
        "fresh: holds in every reachable world under sync, async, flaky, busy, without crash B",
    );
    let ended = climb(GREETING, "under async; holds once", &["--faults", "0"]);
    assert_says(&ended, "under crash, without drop, duplicate or crash");
    let ended = climb(GREETING, "under async; bound packets <= 1; holds once", &[]);
    assert_says(&ended, "faults beyond packets <= 1 were not tried");
}

#[test]
fn the_bounds_of_the_ladder_hide_nothing_that_the_check_finds() {
    for network in ["async", "flaky", "crash"] {
        let ended = climb(JOB, &format!("under {network}; holds once; reaches twice: App.runs == 2"), &[]);
        assert_says(
            &ended,
            "once: holds in every reachable world under sync, async; broken from flaky on, in 2 steps",
        );
        assert_says(
            &ended,
            "twice: no world satisfies it under sync, async; reached under flaky, busy, crash",
        );
    }
    let ended = climb(TWO_COPIES, "under flaky", &[]);
    assert_says(
        &ended,
        "kept: holds in every reachable world under sync, async; broken from flaky on, in 2 steps",
    );
}

#[test]
fn a_pass_within_smaller_bounds_than_those_of_the_check_does_not_count() {
    let endless = "system S {
      node App {
        state runs: int = 0
        timer job every 1s
        on timeout job { runs += 1 }
      }
      invariant few: App.runs < 1000
    }";
    let ended = climb(endless, "under flaky", &["--max-worlds", "100"]);
    assert_says(
        &ended,
        "few: holds in every reachable world under sync, async; not decided under flaky, busy, crash",
    );
    assert_eq!(ended.code, 3);
    let ended = climb(endless, "under async", &["--max-worlds", "100"]);
    assert_says(&ended, "under sync, async; holds within timeout <= 1 under flaky, busy;");
    assert_says(&ended, "the check does not bound drop, timeout, duplicate or crash");
}

#[test]
fn a_timeout_that_the_check_excludes_does_not_hide_its_violation() {
    let ended = climb(JOB, "under flaky; without timeout; holds begins", &[]);
    assert_says(&ended, "broken under sync, async, flaky");
}

#[test]
fn the_network_of_the_check_has_a_column() {
    let ended = climb(GREETING, "under lossy; holds once, kept", &["--json"]);
    let rows = ended.json()["ladder"][0]["properties"].clone();
    assert_eq!(rows[0]["cells"][5]["network"], "lossy");
    assert_eq!(rows[0]["cells"][5]["verdict"], "exhaustive");
    assert_eq!(rows[1]["cells"][5]["verdict"], "violated");
}

#[test]
fn timers_of_a_check_with_clocks_are_not_bounded() {
    for clocks in ["clocks", "clocks(late: 0s)"] {
        let ended = climb(JOB, &format!("under async; {clocks}; holds once"), &[]);
        assert_says(&ended, "once: broken from sync on");
        assert!(!ended.out.contains("timeout"), "{}", ended.out);
    }
}

#[test]
fn a_ladder_says_that_one_caller_has_no_overlapping_operations() {
    let desk = |name: &str, pause: &str| {
        format!(
            "system {name} {{
              node Desk {{
                input Take
                output Ticket(n: int)
                durable state next: int = 0
                on input Take {{ let n = next; {pause} next := (n + 1) % 3; output Ticket(n) }}
              }}
            }}\n"
        )
    };
    let systems = desk("Atomic", "") + &desk("S", "yield;");
    let note = "no operations overlapped: there is one caller; add `clients 2`";
    assert_says(&climb(&systems, "under async; linearizable as Atomic", &[]), note);
    let ended = climb(&systems, "under async; clients 1; linearizable as Atomic", &[]);
    assert!(!ended.out.contains(note), "{}", ended.out);
}

#[test]
fn crashes_do_not_make_a_system_free_of_deadlocks() {
    let ended = climb(GREETING, "under async; holds once; deadlock free", &[]);
    assert_says(&ended, "not decided under crash (a crash counts as a step");
}

#[test]
fn a_ladder_that_decides_nothing_is_inconclusive() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", counter("  holds far\n  reaches many: Server.n == 50"));
    let ended = verdic(&["check", &file, "--ladder", "--max-worlds", "3", "--width", "200"]);
    assert_eq!(ended.code, 3, "{}", ended.err);
    for property in ["far", "many"] {
        let why = "the search reached the limit on worlds";
        assert_says(
            &ended,
            &format!("{property}: not decided under sync, async, flaky, busy, crash ({why})"),
        );
    }
}

#[test]
fn a_narrow_table_does_not_say_that_a_goal_holds() {
    let folder = Folder::new();
    let file =
        folder.file("a.verdi", counter("  bound input <= 1\n  holds low\n  reaches many: Server.n == 50"));
    let ended = verdic(&["check", &file, "--ladder", "--width", "50"]);
    assert_says(&ended, "many  never  never  never  never  never");
}

/// The greeting must arrive in less than 2.4 seconds.
const DEADLINE: &str = "system S {
  message Hello
  node A { on start { send Hello to B } }
  node B {
    state due: Time = now + 2400ms
    state is_late: bool = false
    on message Hello { is_late := now >= due }
  }
  invariant punctual: !B.is_late
  invariant ends_well: settled ==> !B.is_late
}";

#[test]
fn a_margin_has_real_units_on_either_side_of_the_delay_of_the_check() {
    for delay in ["2s", "4s"] {
        let ended = climb(
            DEADLINE,
            &format!("under async; clocks(tick: 400ms, delay: {delay}); holds punctual"),
            &[],
        );
        assert_says(&ended, "if one assumption about time changes, in steps of 400ms");
        assert_says(&ended, "delay  holds up to 2s; broken by 2.4s");
    }
}

#[test]
fn a_margin_names_the_bound_that_hides_a_violation() {
    let ended = climb(DEADLINE, "under async; clocks(delay: 1200ms); bound tick <= 1; holds punctual", &[]);
    assert_says(&ended, "delay  holds up to 7.2s, the most that was tried (limited by tick <= 1)");
}

#[test]
fn a_margin_of_settled_worlds_lists_the_amounts_that_passed() {
    let ended = climb(DEADLINE, "under async; clocks(delay: 800ms); holds ends_well", &[]);
    assert_says(&ended, "delay  holds with 800ms or 1.6s; broken by 2.4s");
}

#[test]
#[ignore = "long"]
fn zones_find_a_margin_of_many_ticks() {
    let system = DEADLINE.replace("2400ms", "1h");
    let flags = ["--zones", "only", "--max-worlds", "1000"];
    let ended = climb(&system, "under async; clocks(delay: 100ms); holds punctual", &flags);
    assert_says(&ended, "delay  holds up to 3584s; broken by 3609.6s");
}
