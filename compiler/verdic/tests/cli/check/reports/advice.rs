//! Notes recommend only what helps, show no hidden name, and point at the line that costs symmetry.

use crate::{Ended, Folder, verdic};

/// The limit on worlds from which on trials are made.
const TRIED: &str = "--max-worlds=64000";

fn check(text: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&["check", &folder.file("a.verdi", text), "--json", "--symbolic", "off"], flags].concat())
}

fn notes(text: &str, flags: &[&str]) -> String {
    check(text, flags).json()["checks"][0]["notes"].to_string()
}

/// Four counters. The field `first` is on line 5.
fn lamps(first: &str, guard: &str, clauses: &str) -> String {
    format!(
        "system Lamps {{
           node Lamp[4] {{
             input Press
             state level: int = 0
             state first: int = {first}
             on input Press when {guard} {{ level := level % 1000000 + 1 }}
           }}
           invariant lit: forall l in Lamp: l.level >= 0 && l.first >= 0
         }}
         check \"lamps\" Lamps {{ under async; {clauses} }}"
    )
}

#[test]
fn nothing_is_recommended_without_a_trial() {
    let notes = notes(&lamps("0", "level < 2", ""), &["--max-worlds=30"]);
    assert_eq!(notes, "[\"there is no bound on `input`\"]");
}

#[test]
fn symmetric_is_recommended_only_where_the_search_would_use_it() {
    let text = lamps("0", "level < 20", "");
    let (usable, off) = (notes(&text, &[TRIED]), notes(&text, &[TRIED, "--symmetry=off"]));
    assert!(usable.contains("`symmetric Lamp` would make this search smaller"), "{usable}");
    assert!(!off.contains("symmetric") && !off.contains("--collapse"), "{off}");
}

#[test]
fn the_line_that_costs_symmetry_is_named() {
    let note = "symmetry reduction does not apply to `Lamp`, because of line 5: `.index` tells";
    let (small, large) =
        (lamps("self.index % 4", "level < 2", ""), lamps("self.index % 4", "level < 12", ""));
    assert!(notes(&large, &[]).contains(note));
    assert!(notes(&small, &["--max-worlds=30"]).contains(note));
    assert_eq!(notes(&small, &[]), "[]");
    assert_eq!(notes(&large, &["--symmetry=off"]), "[]");
}

#[test]
fn notes_do_not_depend_on_the_threads() {
    let text = lamps("self.index % 4", "true", "");
    assert_eq!(notes(&text, &[TRIED, "--workers=1"]), notes(&text, &[TRIED, "--workers=3"]));
}

#[test]
fn the_ends_of_waits_are_not_named_as_unbounded() {
    let text = "
        system Jobs {
          message Go(id: int)
          node App {
            state done: int = 0
            on start { for i in 0..6 { send Go(i) to self } }
            on message Go(_) { yield; done += 1 }
          }
          liveness ends: eventually App.done == 6
        }
        check \"jobs\" Jobs { under async }";
    let ended = check(text, &["--max-worlds=5"]);
    assert_eq!(ended.code, 3, "{}", ended.out);
    assert!(!ended.out.contains("no bound on"), "{}", ended.out);
}

#[test]
fn no_bound_is_recommended_on_timeouts_that_a_check_needs() {
    let system = "system S {
      node A { state term: int = 0; timer t every 1s; on timeout t { term += 1 } }
      invariant positive: 2 * A.term >= 0
      liveness ever: eventually A.term == 1
    }";
    for (clauses, is_recommended) in [
        ("holds positive", true),
        ("holds positive, ever", false),
        ("holds positive; clocks(late: 0s)", false),
    ] {
        let notes = notes(&format!("{system}\ncheck \"c\" S {{ under flaky; {clauses} }}"), &[TRIED]);
        assert!(notes.contains("an integer in `A.term` (line 2) grows"), "{clauses}: {notes}");
        assert_eq!(notes.contains("no bound on `timeout`"), is_recommended, "{clauses}: {notes}");
        assert_eq!(notes.contains("add `bound timeout <= "), is_recommended, "{clauses}: {notes}");
    }
}

#[test]
fn a_retry_loop_without_a_bound_is_pointed_out() {
    let text = "system S {
      node Db { on call Get {} }
      node App { on start { while await Db.Get within 1s == None {} } }
      invariant one_thread: waiting(App) <= 1
    }
    check \"c\" S { under timed }";
    let notes = notes(text, &["--max-worlds=100"]);
    assert!(notes.contains("there is no bound on `timeout`"), "{notes}");
}

#[test]
fn the_log_of_a_library_node_is_named_with_the_line_of_its_instance() {
    let text = "use std.services.{Condition, Watched}
    system S {
      node Api = Watched<int, int>()
      node App[2] {
        state at: Time = now
        on start { loop { sleep 1s; at := now; await Api.Put(1, self.index, Always) } }
      }
      invariant logged: Api.changes.len() >= Api.objects.len()
    }
    check \"c\" S { under timed; clocks(delay: 1s, late: 0s) }";
    let notes = notes(text, &["--max-worlds=1000"]);
    assert!(notes.contains("the size of `Api.changes` (line 3) grows"), "{notes}");
    assert!(!notes.contains("`App.at`") && !notes.contains("timeout"), "{notes}");
}

#[test]
fn packets_that_pile_up_only_while_a_node_is_down_are_named() {
    let text = "system S {
      message Beat
      node A { timer t every 1s; on timeout t { send Beat to B } }
      node B { state heard: bool = false; on message Beat { heard := true } }
      liveness hears: eventually B.heard
    }
    check \"c\" S { under restarts; clocks(delay: 1s, late: 0s); bound crash B <= 1; bound crash A <= 0 }";
    let notes = notes(text, &["--max-worlds=1000", "--no-reduce"]);
    assert!(notes.contains("the number of `Beat` packets (line 3) grows"), "{notes}");
    assert!(!notes.contains("timeout"), "{notes}");
}

#[test]
fn a_counter_that_wraps_around_does_not_grow() {
    let text = lamps("self.index % 4", "true", "").replace("level % 1000000 + 1", "(level + 1) % 20");
    let ended = check(&text, &["--max-worlds=1000"]);
    assert!(ended.code == 3 && !ended.out.contains("grows"), "{}", ended.out);
}

#[test]
fn no_note_of_a_stopped_example_has_a_hidden_name() {
    for name in ["cache_aside", "job_queue", "leader_lease", "operator", "outbox", "saga", "threads"] {
        let ended = verdic(&["check", &format!("examples/{name}.verdi"), "--json", "--max-worlds=20"]);
        for row in ended.json()["checks"].as_array().expect("it has rows") {
            let notes = row["notes"].to_string();
            assert!(!notes.contains('#') && !notes.contains("`resume`"), "{name}: {notes}");
        }
    }
}

/// A system without an end whose worlds multiply with each `Put`.
fn diary(members: &str, clauses: &str) -> String {
    format!(
        "system Diary {{
           node A {{
             input Put(x: int) | Reset
             state log: List<int> = []
             on input Put(x) {{ log := log ++ [x] }}
             on input Reset {{ log := [] }}
           }}
           {members}
         }}
         check \"diary\" Diary {{ under async; domain Put.x = 0..3; {clauses} }}"
    )
}

#[test]
fn no_bound_is_recommended_that_loses_an_expected_run() {
    for (length, is_recommended) in [(2, true), (30, false)] {
        let members = format!(
            "invariant short: A.log.len() < {length}
             invariant sane: A.log.len() >= 0"
        );
        for claim in ["violates short".to_owned(), format!("reaches long: A.log.len() == {length}")] {
            let notes = notes(&diary(&members, &format!("holds sane; {claim}")), &[TRIED]);
            assert_eq!(notes.contains("bounded pass"), is_recommended, "{length}, {claim}: {notes}");
        }
    }
}

#[test]
fn no_bound_on_deliveries_is_recommended() {
    let text = "
        system Rally {
          message Ball
          node A {
            state hits: int = 0
            on start { send Ball to self }
            on message Ball { hits += 1; send Ball to self }
          }
          invariant sane: 2 * A.hits >= 0
        }
        check \"rally\" Rally { under async }";
    let notes = notes(text, &[TRIED]);
    assert!(notes.contains("no bound on `deliver`") && !notes.contains("bounded pass"), "{notes}");
}

#[test]
fn a_trial_has_only_the_reductions_that_a_checkpoint_allows() {
    let text = "
        system Lamps {
          node Lamp[7] {
            input Press
            state level: int = 0
            on input Press when level < 4 { level += 1 }
          }
          invariant lit: forall l in Lamp: l.level >= 0
        }
        check \"lamps\" Lamps { under flaky }";
    let folder = Folder::new();
    let notes = notes(text, &[TRIED, "--checkpoint", &folder.path("stopped")]);
    let reduced = check(text, &[TRIED, "--reduce", "--checkpoint", &folder.path("reduced")]).json();
    let worlds = &reduced["checks"][0]["distinct"];
    assert!(notes.replace(',', "").contains(&format!("visit only {worlds} worlds")), "{worlds}: {notes}");
}

#[test]
fn a_line_is_blamed_only_if_the_nodes_would_be_swapped_without_it() {
    let four = lamps("self.index % 4", "level < 12", "");
    let two = four.replace("Lamp[4]", "Lamp[2]");
    assert!(!notes(&two, &["--max-worlds=30"]).contains("symmetry reduction does not apply"));
    assert!(
        notes(&two, &["--max-worlds=30", "--symmetry=auto"]).contains("symmetry reduction does not apply")
    );
    let clause = "It also needs `symmetric Lamp`";
    assert!(notes(&four, &["--max-worlds=30"]).contains(clause));
    assert!(!notes(&four, &["--max-worlds=30", "--reduce"]).contains(clause));
    assert!(!notes(&four, &[]).contains(clause));
}

#[test]
fn no_line_is_blamed_for_a_short_memory_of_instants() {
    let text = "
        system Votes {
          message Ballot(n: int)
          node Counter { state n: int = 0; on message Ballot(_) { n += 1 } }
          node Voter[3] {
            input Cast
            state cast: int = 0
            state last: Time = now
            on input Cast when cast < 2 { cast += 1; last := now; send Ballot(cast) to Counter }
          }
          invariant ok: Counter.n == 6 ==> forall v in Voter: v.now - v.last > 20s || v.cast == 2
        }
        check \"votes\" Votes { under async; clocks(tick: 1s) }";
    // The limit stops the attempt that has given up strict properties.
    let notes = notes(text, &["--reduce", "--max-worlds=1000"]);
    assert!(!notes.contains("symmetry reduction does not apply"), "{notes}");
}

#[test]
fn a_bound_that_costs_lazy_steps_is_named() {
    let text = "
        system Sums {
          node Db { state n: int = 0; on call Add(d: int): int { n += d; n } }
          node App { input Go; state seen: int = 0; on input Go { seen := await Db.Add(1) } }
          invariant sane: Db.n >= 0
        }
        check \"sums\" Sums { under async; CLAUSES }";
    let notes =
        |clauses: &str, flag: &str| notes(&text.replace("CLAUSES", clauses), &["--max-worlds=30", flag]);
    assert!(notes("bound packets <= 1", "--reduce").contains("every step, because `bound packets`"));
    assert!(!notes("bound packets <= 200", "--reduce").contains("every step"));
    assert!(notes("bound depth <= 200", "--workers=1").contains("every step, because `bound depth`"));
    assert!(notes("", "--depth=200").contains("every step, because `bound depth`"));
    assert!(!notes("bound depth <= 200", "--no-reduce").contains("every step"));
    assert!(!notes("clocks(tick: 1s)", "--workers=1").contains("every step"));
    assert!(notes("clocks(delay: 1s)", "--workers=1").contains("`delay` limits how long"));
}

#[test]
fn a_bound_on_some_inputs_does_not_hide_the_others() {
    for (bounds, is_named) in [
        ("bound input Reset <= 1", true),
        ("bound input Reset <= 1; bound input Put <= 9", false),
        ("bound input Put <= 9; only Put", false),
        ("bound input A <= 9", false),
    ] {
        let ended = check(&diary("invariant sane: A.log.len() >= 0", bounds), &["--max-worlds=30"]);
        assert_eq!(ended.code, 3, "{bounds}: {}{}", ended.out, ended.err);
        assert_eq!(ended.out.contains("no bound on `input` as a whole"), is_named, "{bounds}: {}", ended.out);
    }
}

#[test]
fn no_reduce_overrides_the_clause_without_a_note() {
    assert_eq!(notes(&lamps("0", "level < 2", "reduce"), &["--no-reduce"]), "[]");
}
