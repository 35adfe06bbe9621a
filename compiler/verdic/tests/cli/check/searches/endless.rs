//! Reports of checks whose packets pile up, or whose serials keep rising.

use crate::{Ended, Folder, verdic};

const PILES: &str = "each pile stood for any number of copies";
const RENUMBERED: &str = "which keeps rising";
const UNCONFIRMED: &str = "no run was found that tests the code";

/// Beats pile up. The gifts are a pile too, so abstract worlds have a seventh one.
const BEACON: &str = "
system Beacon {
  message Beat | Gift
  node Source {
    timer again every 1s
    on start { for _ in 0..6 { send Gift to Sink } }
    on timeout again { send Beat to Sink }
  }
  node Sink {
    state heard: bool = false
    state gifts: int = 0
    on message Beat { heard := true }
    on message Gift when gifts < 7 { gifts += 1 }
  }
  invariant modest: Sink.gifts <= 7
  invariant few: packets.len() < 100000
  invariant of_six: Sink.gifts == 6 ==> Sink.gifts > 0
  invariant of_seven: Sink.gifts == 7 ==> Sink.gifts > 0
  liveness hears: eventually Sink.heard && packets.len() != 100000
}
";

/// The limit on memory ends a search that would otherwise have no end.
fn check(text: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    let path = folder.file("a.verdi", text);
    verdic(&[&["check", &path, "--workers", "1", "--memory", "1G", "--verbose"], flags].concat())
}

fn beacon(clauses: &str) -> Ended {
    check(&format!("{BEACON}check \"it\" Beacon {{ under timed; {clauses} }}\n"), &[])
}

#[test]
#[ignore = "long"]
fn claims_that_need_exact_worlds_stay_inconclusive() {
    for claim in ["few", "hears"] {
        let ended = beacon(&format!("holds modest, {claim}"));
        assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
        assert!(ended.says("exhaustive modest") && ended.says(PILES), "{}", ended.out);
        assert!(
            ended.says(&format!("inconclusive {claim}")) && ended.says("cannot be checked while"),
            "{}",
            ended.out
        );
    }
}

#[test]
fn a_premise_that_only_abstract_worlds_satisfy_is_no_witness() {
    let real = beacon("holds of_six");
    assert!(real.code == 0 && real.says(PILES) && !real.says(UNCONFIRMED), "{}", real.out);

    let spurious = beacon("holds of_seven");
    assert!(spurious.code == 0 && spurious.says(&format!("{UNCONFIRMED} on line 18")), "{}", spurious.out);
}

#[test]
fn a_goal_that_only_abstract_worlds_satisfy_is_not_reached() {
    let ended = beacon("holds modest; reaches seven: Sink.gifts == 7");
    assert!(ended.code == 1 && ended.says("unreached seven"), "{}", ended.out);
}

#[test]
#[ignore = "long"]
fn a_runtime_error_that_needs_a_large_pile_is_not_passed_over() {
    let ended = beacon("holds modest; reaches some: 1 / (1000000 - packets.len()) == 0");
    assert!(ended.code == 3 && ended.says("inconclusive no_fault"), "{}", ended.out);
}

#[test]
#[ignore = "long"]
fn a_claimed_run_that_needs_exact_worlds_is_awaited() {
    let ended = beacon("holds modest; reaches flood: packets.len() == 1200");
    assert!(ended.code == 0 && ended.says("reached flood"), "{}", ended.err);
}

#[test]
fn a_quantifier_over_packets_may_compute() {
    let ended =
        beacon("holds modest; reaches odd: exists p in packets: p.dst == Sink && Sink.gifts * 2 == 3");
    assert!(ended.says("unreached odd") && ended.says(PILES), "{}", ended.out);
}

/// Abstract worlds forget the parity of a wide gap.
#[test]
#[ignore = "long"]
fn a_claim_that_no_precision_decides_holds_up_no_other() {
    let text = "system Steps {
      node Main {
        input Lead | Follow
        state ahead: int = 1
        state behind: int = 0
        on input Lead { ahead += 2 }
        on input Follow when behind < ahead { behind += 2 }
      }
      invariant positive: Main.ahead > 0
      invariant apart: Main.ahead != Main.behind
    }
    check \"it\" Steps { under async }";
    let ended = check(text, &["--max-worlds", "200000"]);
    assert!(ended.says("exhaustive positive") && ended.says("inconclusive apart"), "{}", ended.out);
}

/// Both checks are large enough for the abstract search to be considered.
#[test]
fn finite_checks_keep_their_counts() {
    for (bound, counts) in [("timeout <= 100", "36,057 worlds"), ("packets <= 300", "4,172 worlds")] {
        let ended = beacon(&format!("holds modest; bound {bound}"));
        assert!(ended.code == 0 && ended.says(counts) && !ended.says(PILES), "{}", ended.out);
    }
}

#[test]
fn a_bound_on_depth_is_kept() {
    let ended = beacon("holds modest; bound depth <= 2000");
    assert!(ended.says("holds within depth <= 2000") && ended.says("27,958 worlds"), "{}", ended.out);
}

/// The limit on worlds stops the fast search long before the violation.
#[test]
fn runs_show_the_real_numbers() {
    let text = r#"
system Ledger {
  node Main {
    input Write | Audit
    state version: int = 0
    state audited: int = 0
    state left: int = 60
    on input Write { version += 3 }
    on input Audit when left > 0 && audited < version { audited := version; left -= 1 }
  }
  invariant rises: Main.audited <= Main.version
  invariant lasts: Main.left > 0
}
check "it" Ledger { under async; holds rises; violates lasts }
"#;
    let ended = check(text, &["--json", "--max-worlds", "30000"]);
    assert!(ended.code == 0 && ended.says(RENUMBERED), "{}{}", ended.out, ended.err);

    let report = ended.json();
    let last = report["checks"][1]["trace"].as_array().and_then(|steps| steps.last()).expect("it has a run");
    assert_eq!(last["changes"][0]["before"], "177", "{last}");
    assert_eq!(last["changes"][0]["after"], "180", "{last}");
}

#[test]
fn time_that_stops_is_reported() {
    let text = r#"
system Spin {
  message Beat
  node Main {
    input Hang
    state hangs: bool = false
    timer again every 1s
    on timeout again { send Beat to self }
    on message Beat {}
    on input Hang when !hangs { hangs := true; loop { yield } }
  }
}
check "it" Spin { under timed; clocks(late: 0s) }
"#;
    let ended = check(text, &[]);
    assert!(ended.code == 3 && ended.says("time stops here") && ended.says(PILES), "{}", ended.out);
}

#[test]
fn reports_do_not_depend_on_the_number_of_workers() {
    for (name, note) in [("retries", PILES), ("leases", RENUMBERED)] {
        let path = format!("tests/suite/endless/{name}.verdi");
        let [one, two] = ["1", "2"]
            .map(|workers| verdic(&["check", &path, "--memory", "1G", "--verbose", "--workers", workers]));
        assert!(one.code == 0 && one.says(note), "{}{}", one.out, one.err);
        assert_eq!(one.out, two.out);
    }
}

/// There are too many abstract worlds to end before the restart.
#[test]
#[ignore = "long"]
fn a_large_search_with_piles_begins_again_with_reduce() {
    let text = r#"
system Flood {
  message Note(n: int)
  node Main {
    state sum: int = 0
    on start { for n in 0..20 { send Note(n) to self } }
    on message Note(n) { sum := (sum * 3 + n) % 20011 }
  }
  invariant small: Main.sum < 20011
}
check "it" Flood { under busy }
"#;
    let ended = check(text, &[]);
    assert!(ended.code == 0 && ended.says("20,011 worlds"), "{}{}", ended.out, ended.err);
    assert!(ended.says("pile up without end, so the search began again with `--reduce`"), "{}", ended.out);
}

/// Requests pile up, because each answer may come too late.
const UPLOAD: &str = "
system Upload {
  node Store {
    state has_file: bool = false
    on call Put { has_file := true }
  }
  node User {
    input Begin
    state began: bool = false
    state knows: bool = false
    on input Begin when !began {
      began := true
      while !knows { knows := await Store.Put within 2s != None }
    }
  }
  liveness stored: eventually Store.has_file
  liveness confirmed: eventually User.knows
}
";

#[test]
fn a_pass_of_liveness_names_its_bounds_and_its_fair_inputs() {
    let clauses = "under flaky; bound drop <= 2; holds stored; violates confirmed";
    let ended = check(&format!("{UPLOAD}check \"it\" Upload {{ {clauses} }}\n"), &[]);
    assert!(ended.code == 0 && ended.says(PILES), "{}{}", ended.out, ended.err);
    assert!(ended.says("bounded stored") && ended.says("within drop <= 2"), "{}", ended.out);
    assert!(ended.says("`stored` depends on the fairness of inputs"), "{}", ended.out);
}
