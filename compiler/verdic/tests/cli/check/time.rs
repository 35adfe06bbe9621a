//! Checks with `clocks`: JSON, checkpoints and replays.

use crate::{Folder, verdic};

/// Two clients may both work if the clocks slip by more than the margin.
const LEASE: &str = r#"
system Lease(margin: Duration) {
  message Ask(at: Time) | Given(until: Time)
  node Keeper {
    state until: Time = now
    on message Ask(at) from c: Client when now >= until {
      until := now + 3s
      send Given(at + 3s - margin) to c
    }
  }
  node Client[2] {
    input Want
    state until: Time = now
    on input Want { send Ask(now) to Keeper }
    on message Given(end) { until := max(until, end) }
  }
  invariant one_works: forall a in Client, b in Client: a.now < a.until && b.now < b.until ==> a == b
}
"#;

/// The watcher gives up on an answer that takes 3s or more.
const PING: &str = r#"
system Ping {
  node Peer { on call Hello { } }
  node Watcher {
    input Go
    state suspects: bool = false
    state last: Time = now
    on input Go {
      last := now
      if await Peer.Hello within 3s == None { suspects := true }
    }
  }
  invariant trusts: !Watcher.suspects
  liveness suspects: eventually Watcher.suspects && Watcher.last < Watcher.now
}
"#;

fn file(folder: &Folder, system: &str, subject: &str, clauses: &str) -> String {
    folder.file("a.verdi", format!("{system}\ncheck \"it\" {subject} {{ under async; {clauses} }}\n"))
}

#[test]
fn json_has_the_time_and_the_assumptions() {
    let folder = Folder::new();
    let path = file(&folder, PING, "Ping", "clocks(delay: 2s); bound input <= 1; holds trusts, no_fault");
    let json = verdic(&["check", &path, "--json"]).json();
    let last = json["checks"][0]["trace"].as_array().and_then(|steps| steps.last()).expect("it has a trace");
    assert_eq!((&last["time_us"], &last["rule"]), (&3_000_000.into(), &"timeout".into()));
    assert_eq!(json["checks"][0]["assumptions"][0], "in steps of 1s");
}

#[test]
fn runs_with_time_are_replayed() {
    let folder = Folder::new();
    let trace = folder.path("trace.json");
    for (system, subject, clauses) in [
        (LEASE, "Lease(0s)", "clocks; bound slip <= 1; bound input <= 1 per node"),
        (PING, "Ping", "clocks(delay: 1s); bound input <= 1; holds suspects"),
        (PING, "Ping", "clocks; holds deadlock_free; without input; clients 0"),
    ] {
        let path = file(&folder, system, subject, clauses);
        let found =
            verdic(&["check", &path, "--clocks", "tick=1s,skew=1s", "--out", &trace, "--format", "json"]);
        assert_eq!(found.code, 1, "{clauses}: {}{}", found.out, found.err);
        let replayed = verdic(&["check", &path, "--replay", &trace]);
        assert!(
            replayed.code == 1 && replayed.out.contains("violated"),
            "{clauses}: {}{}",
            replayed.out,
            replayed.err
        );
    }
}

#[test]
fn json_has_the_tolerances_of_a_ladder() {
    let folder = Folder::new();
    let path = file(&folder, PING, "Ping", "clocks(tick: 500ms, delay: 1s); bound input <= 1; holds trusts");
    let json = verdic(&["check", &path, "--ladder", "--json"]).json();
    let tolerances = json["ladder"][0]["tolerances"].as_array().expect("the check has clocks");
    let of =
        |strain: &str| tolerances.iter().find(|it| it["of"] == strain).expect("the program could notice it");
    assert_eq!(
        (&of("delay")["holds_with"], &of("delay")["broken_by"]),
        (&1_000_000.into(), &1_500_000.into())
    );
    assert_eq!((&of("slips")["holds_with"], &of("slips")["broken_by"]), (&1.into(), &2.into()));
    assert_eq!(of("late")["unlimited"], true);
    assert!(of("skew")["broken_by"].is_null());

    assert!(of("delay")["again"].as_str().is_some_and(|it| it.contains("--clocks tick=500ms,delay=1500ms")));
}

#[test]
fn a_checkpoint_needs_a_bound_on_time() {
    let folder = Folder::new();
    let path = file(&folder, PING, "Ping", "clocks; bound input <= 1; violates trusts");
    let ended = verdic(&["check", &path, "--checkpoint", &folder.path("saved")]);
    assert!(ended.code == 2 && ended.err.contains("`clocks` without `bound tick`"), "{}", ended.err);
}

#[test]
fn a_bound_on_ticks_is_a_horizon_of_liveness() {
    let system = "system Slow {
      node A {
        state is_done: bool = false
        state since: Time = now
        on start { sleep 5s; is_done := now - since >= 5s }
      }
      liveness ends: eventually A.is_done
      liveness stays: eventually always !A.is_done
    }";
    let folder = Folder::new();
    let check = |clauses: &str, flags: &[&str]| {
        let path = file(&folder, system, "Slow", &format!("clocks(tick: 1s, late: 0s); {clauses}"));
        verdic(&[&["check", &path, "--width", "300"], flags].concat())
    };
    let short = check("bound tick <= 4; holds ends", &[]);
    assert!(short.code == 3 && short.out.contains("beyond tick <= 4"), "{}{}", short.out, short.err);
    for clauses in ["bound tick <= 0", "bound tick <= 4; bound depth <= 50"] {
        assert_eq!(check(&format!("{clauses}; holds ends"), &[]).code, 3, "{clauses}");
    }
    let enough = check("bound tick <= 5; holds ends", &[]);
    assert!(enough.code == 0 && enough.out.contains("bounded"), "{}{}", enough.out, enough.err);
    // The loop has a tick of its own, so the run is longer than the bound.
    let trace = folder.path("trace.json");
    let looping = check("bound tick <= 6; holds stays", &["--out", &trace]);
    assert_eq!(looping.code, 1, "{}{}", looping.out, looping.err);
    let replayed = check("bound tick <= 6; holds stays", &["--replay", &trace]);
    assert!(replayed.out.contains("stays fails"), "{}{}", replayed.out, replayed.err);
}

#[test]
fn a_run_with_waits_of_different_durations_is_replayed() {
    let folder = Folder::new();
    let program = "system S {
      node A {
        state done: bool = false
        timer again every 1s
        on timeout again { sleep 2s }
        on start { sleep 1s; done := true }
      }
      invariant busy: !A.done
    }
    check \"c\" S { under flaky }";
    let (path, trace) = (folder.file("s.verdi", program), folder.path("trace.json"));
    assert_eq!(verdic(&["check", &path, "--out", &trace]).code, 1);
    let replayed = verdic(&["check", &path, "--replay", &trace]);
    assert!(replayed.out.contains("busy fails"), "{}{}", replayed.out, replayed.err);
}
