//! The turns of ticks and zones, and `verdic check --zones`.

use crate::{Ended, Folder, verdic};

/// The watcher gives up on an answer that takes 3s or more.
const PING: &str = "system S {
  node Peer { on call Hello { } }
  node Watcher {
    input Go
    state suspects: bool = false
    on input Go {
      if await Peer.Hello within 3s == None { suspects := true }
    }
  }
  invariant trusts: !Watcher.suspects
  liveness calm: always eventually !Watcher.suspects
}";

/// The sum on line 6 has four instants.
const SUM: &str = "system S {
  node A {
    input Mark; state one: Time = now; state other: Time = now
    on input Mark { other := now }
  }
  invariant sane: (A.now - A.one) + (A.now - A.other) >= 0s
}";

const FINE: &str = "clocks(tick: 1ms, delay: 1s); holds trusts";

fn check(system: &str, clauses: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    let text = format!("{system}\ncheck \"it\" S {{ under async; bound input <= 1; {clauses} }}");
    verdic(&[&["check", &folder.file("a.verdi", text)], flags].concat())
}

/// The verdict of each claim, with the search that it comes from.
fn verdicts(system: &str, clauses: &str, flags: &[&str]) -> Vec<String> {
    let json = check(system, clauses, &[flags, &["--json"]].concat()).json();
    let rows = json["checks"].as_array().expect("a report has checks");
    rows.iter().map(|row| format!("{} {}", row["verdict"], row["time_search"]).replace('"', "")).collect()
}

#[test]
fn small_checks_stay_with_ticks() {
    let coarse = "clocks(delay: 1s); holds trusts";
    assert_eq!(verdicts(PING, coarse, &[]), ["bounded ticks"]);
    assert_eq!(verdicts(PING, coarse, &["--zones", "only"]), ["bounded zones"]);
}

#[test]
fn zones_decide_long_durations_with_any_number_of_workers() {
    for workers in ["1", "3"] {
        assert_eq!(verdicts(PING, FINE, &["--workers", workers]), ["bounded zones"]);
    }
}

#[test]
fn a_report_counts_zones_and_has_no_depth() {
    let ended =
        check(PING, "clocks(tick: 1ms, delay: 1500ms); holds trusts", &["--zones", "only", "--verbose"]);
    assert_eq!(ended.code, 1, "{}", ended.out);
    assert!(ended.says(" zones ") && !ended.says("depth"), "{}", ended.out);
    assert!(ended.says("may not be the shortest") && ended.says("--zones only"), "{}", ended.out);
}

#[test]
fn zones_go_on_at_the_limit_on_worlds_unless_a_flag_asks_for_ticks() {
    assert_eq!(verdicts(PING, FINE, &["--max-worlds=500"]), ["bounded zones"]);
    for flag in ["--zones=off", "--no-reduce", "--count-all", "--engine=interp"] {
        assert_eq!(verdicts(PING, FINE, &["--max-worlds=500", flag]), ["inconclusive ticks"], "{flag}");
    }
}

#[test]
fn liveness_stays_with_ticks() {
    for flag in ["--max-worlds=500", "--zones=only"] {
        let found = verdicts(PING, &format!("{FINE}, calm"), &[flag]);
        assert_eq!(found, ["bounded zones", "inconclusive ticks"], "{flag}");
    }
}

#[test]
fn zones_decide_a_check_with_too_many_first_worlds() {
    let fleet = "system S {
      node Server[3] { state booted: Time = now }
      invariant past: forall s in Server: s.booted <= s.now
    }";
    let clocks = "clocks(tick: 1ms, skew: 1s)";
    assert_eq!(verdicts(fleet, clocks, &[]), ["exhaustive zones"]);
    assert!(check(fleet, clocks, &["--zones=off"]).err.contains("V0708"));
}

#[test]
fn a_note_names_the_line_that_rules_out_zones() {
    let clauses = "clocks(tick: 1s); bound tick <= 3";
    let ended = check(SUM, clauses, &["--zones=only"]);
    assert!(ended.code == 3 && ended.says("zones do not apply because of line 6"), "{}", ended.out);

    let small = check(SUM, clauses, &[]);
    assert!(small.code == 0 && !small.says("zones do not"), "{}", small.out);
}

#[test]
fn zones_alone_make_no_random_runs() {
    let ended = check(PING, FINE, &["--zones=only", "--simulate"]);
    assert!(ended.code == 2 && ended.err.contains("cannot be combined"), "{}", ended.err);
}

/// `risky` divides by zero unless the lamp that is lit comes first.
const LAMPS: &str = "system S {
  node Lamp[3] {
    input Press; state since: Time = now; state level: int = 0
    on input Press { since := now; level := 1 }
  }
  invariant sane: forall l in Lamp: l.since <= l.now
  invariant risky: (exists l in Lamp: l.level == 1) ==> exists l in Lamp: 1 / l.level == 1
}";

#[test]
fn claims_that_compare_instants_keep_their_symmetry() {
    let zones = |flags: &[&str]| check(LAMPS, "clocks; holds sane", &[&["--zones", "only"], flags].concat());
    assert!(zones(&[]).says("2 zones") && zones(&["--no-reduce"]).says("4 zones"), "{}", zones(&[]).out);

    let ended = check(LAMPS, "clocks; holds risky", &["--zones", "only"]);
    assert!(ended.code == 1 && ended.says("Press at Lamp[1]"), "{}", ended.out);
}
