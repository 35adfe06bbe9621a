//! Checks with `clocks`: what reports say of time, replays, and the ladder.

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
fn a_counterexample_shows_the_time_and_names_the_assumptions() {
    let folder = Folder::new();
    let path = file(&folder, PING, "Ping", "clocks(delay: 2s); bound input <= 1; holds trusts, no_fault");
    let ended = verdic(&["check", &path, "--width", "200"]);
    assert_eq!(ended.code, 1, "{}", ended.err);
    let assumptions = "\n  time: in steps of 1s, clocks that agree, packets delayed by at most 2s";
    assert!(
        ended.out.contains(assumptions) && ended.out.matches("in steps of").count() == 1,
        "{}",
        ended.out
    );
    assert!(ended.out.contains("2s pass") && ended.out.contains("now 3s"), "{}", ended.out);

    let json = verdic(&["check", &path, "--json"]).json();
    let last = json["checks"][0]["trace"].as_array().and_then(|steps| steps.last()).expect("it has a trace");
    assert_eq!((&last["time_us"], &last["rule"]), (&3_000_000.into(), &"timeout".into()));
    assert_eq!(json["checks"][0]["assumptions"][0], "in steps of 1s");
}

#[test]
fn slips_and_late_timers_are_marked() {
    let folder = Folder::new();
    let path =
        file(&folder, LEASE, "Lease(0s)", "clocks(tick: 1s); bound slip <= 1; bound input <= 1 per node");
    let ended = verdic(&["check", &path, "--width", "200"]);
    assert!(ended.out.contains("1 slip") && ended.out.contains("slip: "), "{}", ended.out);

    let system = "system Late {
      node A { timer t every 1s; state at: Time = now; state ok: bool = true; on timeout t { ok := now < at + 3s; at := now } }
      invariant ok: A.ok
    }";
    let ended = verdic(&["check", &file(&folder, system, "Late", "clocks")]);
    assert!(ended.out.contains("2s late"), "{}", ended.out);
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
fn the_ladder_finds_the_least_delay_that_breaks_a_property() {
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
    assert_eq!(verdic(&["check", &path, "--clocks", "delay=1500ms"]).code, 1);
    let text = verdic(&["check", &path, "--ladder"]).out;
    assert!(text.contains("delay  holds up to 1s (limited by input <= 1); broken by 1.5s"), "{text}");
}

#[test]
fn instants_that_are_compared_for_ever_need_zones_or_a_bound_on_time() {
    let system = "system Stamps {
      node A { input Mark | Look; state one: Time = now; state other: Time = now; state is_later: bool = true
        on input Mark { other := now }
        on input Look { is_later := other >= one }
      }
      invariant later: A.is_later
    }";
    let folder = Folder::new();
    let path = file(&folder, system, "Stamps", "clocks");
    assert_eq!(verdic(&["check", &path]).code, 0);

    let ended = verdic(&["check", &path, "--zones", "off"]);
    assert!(
        ended.code == 2 && ended.err.contains("V0529") && ended.err.contains("bound tick"),
        "{}",
        ended.err
    );
    assert_eq!(verdic(&["check", &file(&folder, system, "Stamps", "clocks; bound tick <= 5")]).code, 0);
}

#[test]
fn without_clocks_a_counterexample_says_that_durations_were_ignored() {
    let system = "system Order {
      node A { timer short after 1s; timer long after 30s; state is_ready: bool = false
        on start { start short; start long }
        on timeout short { is_ready := true }
        on timeout long { assert is_ready }
      }
    }";
    let folder = Folder::new();
    let path = file(&folder, system, "Order", "");
    let ended = verdic(&["check", &path, "--under", "flaky", "--width", "200"]);
    assert!(
        ended.out.contains("durations were ignored: in step 1, `long` (30s) fires before `short` (1s)"),
        "{}",
        ended.out
    );
    assert_eq!(verdic(&["check", &file(&folder, system, "Order", "clocks(late: 1s)")]).code, 0);
}

#[test]
fn a_checkpoint_needs_a_bound_on_time() {
    let folder = Folder::new();
    let path = file(&folder, PING, "Ping", "clocks; bound input <= 1; violates trusts");
    let ended = verdic(&["check", &path, "--checkpoint", &folder.path("saved")]);
    assert!(ended.code == 2 && ended.err.contains("`clocks` without `bound tick`"), "{}", ended.err);
}

#[test]
fn packets_whose_instants_decide_their_order_or_number_need_a_bound_on_time() {
    let system = "network keep { packets: set; rule input(n in nodes, i in inputs(n)) { input i at n } }
    network old extends async {
      var seen: List<Packet> = []
      rule take(p in packets) when seen.is_empty() { seen.push(p); packets.remove(p) }
      rule forget(p in seen) { packets.remove(p) }
    }
    system Stamps {
      message Stamp(at: Time, left: int)
      node A { input Go; state left: int = 3; on input Go { send Stamp(now, left) to self; left -= 1 }; on message _ { } }
      invariant few: packets.len() <= 3
      invariant first: packets.is_empty() || packets[0].body is Stamp(_, _)
    }";
    let folder = Folder::new();
    let path = file(&folder, system, "Stamps", "clocks; bound input <= 2; holds few");
    assert_eq!(verdic(&["check", &path]).code, 0);
    for (network, why) in [("keep", "packets that are in a set"), ("old", "keeps or makes packets")] {
        let ended = verdic(&["check", &path, "--under", network, "--width", "300"]);
        assert!(ended.code == 2 && ended.err.contains(why), "{}", ended.err);
    }
    let ended = verdic(&[
        "check",
        &file(&folder, system, "Stamps", "clocks; bound input <= 2; holds first"),
        "--width",
        "300",
    ]);
    assert!(ended.code == 2 && ended.err.contains("the order of packets"), "{}", ended.err);
}

#[test]
fn a_step_that_time_waits_for_and_a_bound_forbids_is_a_horizon() {
    let system = "system Stuck {
      node A { timer t every 1s; state is_done: bool = false; on timeout t { } }
      liveness ends: eventually A.is_done
    }";
    let folder = Folder::new();
    let ended = verdic(&[
        "check",
        &file(&folder, system, "Stuck", "clocks(late: 0s); bound timeout <= 2"),
        "--width",
        "300",
    ]);
    assert!(ended.code == 3 && ended.out.contains("beyond timeout <= 2"), "{}", ended.out);
}

#[test]
fn no_slip_or_bounded_tick_hides_a_deadlock() {
    let folder = Folder::new();
    let system = "system Stuck {
      node A { on start { await B.Ask } }
      node B { state open: bool = false; on call Ask when open { } }
    }";
    for (bound, verdict) in
        [("", "violated"), ("; bound slip <= 1", "inconclusive"), ("; bound tick <= 4", "inconclusive")]
    {
        let path = file(&folder, system, "Stuck", &format!("clocks; deadlock free{bound}"));
        let ended = verdic(&["check", &path]);
        assert!(ended.code != 0 && ended.out.contains(verdict), "{bound}: {}{}", ended.out, ended.err);
    }
}

#[test]
fn a_bound_that_can_stop_time_is_named() {
    let folder = Folder::new();
    for (clauses, is_named) in [
        ("clocks(late: 0s); bound timeout <= 0", true),
        ("clocks(delay: 1s); bound deliver <= 1", true),
        ("clocks; bound timeout <= 0", false),
        ("clocks(delay: 1s, late: 0s); bound timeout <= 0", false),
    ] {
        let check = format!("check \"c\" Ping {{ under async; bound input <= 1; holds trusts; {clauses} }}");
        let ended = verdic(&["check", &folder.file("ping.verdi", format!("{PING}{check}"))]);
        assert_eq!(
            (ended.code, ended.out.contains("can stop time")),
            (0, is_named),
            "{clauses}: {}",
            ended.out
        );
    }
}

/// A holder that may forget to extend its lease, so that its timer is due at once, beside many worlds of others.
fn renewal(extends: bool, claim: &str) -> String {
    format!(
        "system S {{
          node Holder {{
            state until: Time = now + 12s
            timer renew
            on start {{ start renew after until - now }}
            on timeout renew {{
              if {extends} {{ until := now + 12s }}
              start renew after until - now
            }}
          }}
          node Worker[3] {{
            input Toggle
            state level: int = 0
            on input Toggle {{ level := (level + 1) % 4 }}
          }}
          invariant valid: Holder.now <= Holder.until
          liveness due: always eventually Holder.now == Holder.until
        }}
        check \"c\" S {{ under async; clocks(tick: 1s, late: 0s); {claim} }}"
    )
}

#[test]
fn nothing_holds_if_time_can_stop() {
    let folder = Folder::new();
    for (claim, flags) in [
        ("holds valid", &[][..]),
        ("holds valid", &["--engine", "interp"]),
        ("holds valid", &["--reduce"]),
        ("holds valid", &["--simulate", "--runs", "10"]),
        ("holds valid; bound tick <= 20", &[]),
        ("violates valid", &[]),
        ("holds valid, due", &[]),
    ] {
        let ended = verdic(&[&["check", &folder.file("s.verdi", renewal(false, claim))], flags].concat());
        assert_eq!(ended.code, 3, "{claim} {flags:?}: {}{}", ended.out, ended.err);
        assert_eq!(ended.out.matches("time stops here").count(), 1, "{claim} {flags:?}: {}", ended.out);
        assert!(ended.out.contains("time waits for timeout(Holder, renew)"), "{}", ended.out);
    }
    for (extends, claim) in [(true, "holds valid, due"), (false, "holds valid; bound tick <= 11")] {
        let ended = verdic(&["check", &folder.file("s.verdi", renewal(extends, claim))]);
        assert_eq!(ended.code, 0, "{claim}: {}{}", ended.out, ended.err);
    }
}

#[test]
fn time_does_not_stop_if_some_run_leads_to_a_tick() {
    let program = "system S {
      node N {
        input Calm
        state is_calm: bool = false
        timer spin
        on start { for i in 0..50 { yield }; start spin after 0s }
        on timeout spin when !is_calm { start spin after 0s }
        on input Calm { is_calm := true }
      }
      invariant anything: N.is_calm || !N.is_calm
    }
    check \"c\" S { under async; clocks(tick: 1s, late: 0s) }";
    let path = Folder::new();
    let path = path.file("s.verdi", program);
    let ended = verdic(&["check", &path]);
    assert!(ended.code == 0 && ended.out.contains("exhaustive"), "{}{}", ended.out, ended.err);
    assert_eq!(verdic(&["check", &path, "--bound", "input=0"]).code, 3);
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
fn a_verdict_says_what_delay_and_skew_leave_out() {
    let folder = Folder::new();
    let system = "system Jobs {
      node Job[2] { state runs: bool = false; timer t every 2s; on timeout t { runs := !runs } }
      invariant anything: Job[0].runs || !Job[0].runs
    }";
    for (clocks, has_no_pauses, is_in_phase) in
        [("delay: 1s", true, false), ("delay: 1s, late: 1s", false, false), ("skew: 1s", false, true)]
    {
        let ended = verdic(&[
            "check",
            &file(&folder, system, "Jobs", &format!("clocks({clocks})")),
            "--width",
            "300",
        ]);
        let said = (ended.out.contains("no pauses except"), ended.out.contains("in phase"));
        assert_eq!(said, (has_no_pauses, is_in_phase), "{}{}", ended.out, ended.err);
    }
}

#[test]
fn a_specification_reads_no_clock() {
    let program = "system S { node N { input Get; output At(t: Time); on input Get { output At(now) } } }
        check \"c\" S { under async; clocks; bound input <= 1; linearizable as S }";
    let ended = verdic(&["check", &Folder::new().file("clock.verdi", program)]);
    assert!(ended.code == 2 && ended.err.contains("`S` is not a machine"), "{}", ended.err);
}

#[test]
fn random_runs_with_clocks_say_nothing_of_deadlocks() {
    let program = "system S { node A {} }\ncheck \"c\" S { under async; clocks; deadlock free }";
    let folder = Folder::new();
    let file = folder.file("still.verdi", program);
    assert_eq!(verdic(&["check", &file]).code, 1);
    assert_eq!(verdic(&["check", &file, "--simulate", "--runs=2"]).code, 3);
}

#[test]
fn a_runtime_error_is_a_way_out_only_if_time_waits_for_its_step() {
    let folder = Folder::new();
    for (again, stops) in [("start t after 0s", true), ("assert false", false)] {
        let system = format!(
            "system Spin {{
              node A {{
                input Bad
                timer t
                on start {{ start t after 3s }}
                on timeout t {{ {again} }}
                on input Bad {{ assert false }}
              }}
              invariant anything: A.now == A.now
            }}"
        );
        let path = file(&folder, &system, "Spin", "clocks(late: 0s); violates no_fault; holds anything");
        let ended = verdic(&["check", &path]);
        assert_eq!(
            (ended.code == 3, ended.out.contains("time stops")),
            (stops, stops),
            "{}{}",
            ended.out,
            ended.err
        );
    }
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
