//! What `verdic check` does about a search that is large: the reductions that it keeps or adds, and its advice.

use crate::{Ended, Folder, verdic};

/// Millions of worlds, which differ mostly in the notices that are in flight.
const NOTICES: &str = "
system Notices(watchers: int) {
  message Notify(version: int)
  node Source {
    input Change
    state version: int = 0
    on input Change when version < 5 { version := version + 1; broadcast Notify(version) to Watcher }
  }
  node Watcher[watchers] {
    state latest: int = 0
    on message Notify(v) when v > latest { latest := v }
  }
  invariant follows: forall w in Watcher: w.latest <= Source.version
}";

fn notices(watchers: usize, clause: &str) -> String {
    format!(
        "{NOTICES}\ncheck \"notices\" Notices(watchers: {watchers}) {{ under flaky; holds follows\n{clause} }}"
    )
}

fn check(text: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&["check", &folder.file("a.verdi", text), "--json", "--symbolic", "off"], flags].concat())
}

/// For each claim: its verdict, the counts, and the length of its run.
fn results(ended: &Ended) -> Vec<String> {
    let result = |row: &serde_json::Value| {
        format!("{} {} {} {}", row["verdict"], row["distinct"], row["transitions"], row["length"])
    };
    ended.json()["checks"].as_array().expect("it has rows").iter().map(result).collect()
}

fn notes(ended: &Ended) -> String {
    ended.json()["checks"][0]["notes"].to_string()
}

#[test]
fn the_clause_reduce_is_the_flag() {
    let (clause, flag) = (check(&notices(3, "reduce"), &[]), check(&notices(3, ""), &["--reduce"]));
    assert_eq!((clause.code, results(&clause), notes(&clause)), (0, results(&flag), notes(&flag)));
    assert_ne!(results(&clause), results(&check(&notices(3, ""), &[])));
    assert!(notes(&check(&notices(3, "reduce"), &["--symmetry", "off"])).contains("`reduce` is overridden"));
}

#[test]
fn a_search_that_runs_out_of_memory_begins_again_with_reduce() {
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("a.verdi", notices(5, "")), "--json", "--memory", "40M"]);
    assert_eq!(results(&ended), results(&check(&notices(5, "reduce"), &[])));
    assert!(notes(&ended).contains("the memory was full, so the search began again"), "{}", ended.out);
}

#[test]
#[ignore = "long"]
fn a_search_whose_reductions_were_chosen_does_not_begin_again() {
    let ended = check(&notices(5, ""), &["--memory", "40M", "--symmetry", "off"]);
    assert!(results(&ended)[0].starts_with("\"inconclusive\""), "{}", ended.out);
}

#[test]
fn a_reduction_that_is_left_out_is_named_with_the_reason() {
    let folder = Folder::new();
    let ended = check(&notices(2, "reduce"), &["--checkpoint", &folder.path("saved")]);
    assert_eq!(ended.code, 0, "{}", ended.err);
    assert!(notes(&ended).contains("runs without removing dead packets"), "{}", ended.out);
}

#[test]
fn a_search_that_gives_up_names_what_multiplies_its_worlds_and_one_clause() {
    let notes = notes(&check(&notices(5, ""), &["--max-worlds", "200000"]));
    for part in ["the levels still grow", "only in `Notify` packets", "with `reduce`, this search"] {
        assert!(notes.contains(part), "{notes}");
    }
    assert!(!notes.contains("would make"), "{notes}");
}

#[test]
fn the_field_that_multiplies_worlds_is_named_where_no_reduction_helps() {
    let text = "
        system Diaries {
          node Writer[4] {
            input Write(word: int)
            state words: List<int> = [self.index % 4]
            on input Write(word) { words.push(word) }
          }
          invariant short: forall w in Writer: w.words.len() < 100
        }
        check \"diaries\" Diaries { under async; domain Write.word = [1, 2]; bound input <= 40; holds short }";
    let notes = notes(&check(text, &["--max-worlds", "100000"]));
    assert!(notes.contains("only in `Writer.words`") && !notes.contains("would make"), "{notes}");
}

fn purses(coins: &str, invariant: &str) -> String {
    format!(
        "system Purses {{
          node Purse[6] {{
            input Earn | Spend
            state coins: int = 0
            state deals: int = 0
            on input Earn when deals < 2 {{ coins := {coins}; deals := deals + 1 }}
            on input Spend when deals < 2 {{ coins := -{coins}; deals := deals + 1 }}
            on input Spend when deals == 2 {{ coins := 0; deals := 3 }}
          }}
          invariant modest: {invariant}
        }}
        check \"purses\" Purses {{ under async; holds modest }}"
    )
}

#[test]
fn arithmetic_over_nodes_in_a_property_keeps_symmetry() {
    for invariant in
        ["sum(p.coins for p in Purse) <= 6", "forall a in Purse, b in Purse: a.coins + b.coins <= 2"]
    {
        let text = purses("1", invariant);
        let ended = check(&text, &[]);
        assert_eq!((ended.code, results(&ended)), (0, results(&check(&text, &["--symmetry", "off"]))));
        assert!(notes(&ended).contains("by swapping `Purse` nodes"), "{}", ended.out);
    }
}

#[test]
fn a_sum_that_overflows_in_some_orders_of_the_nodes_is_judged_without_symmetry() {
    let text = purses("4611686018427387904", "sum(p.coins for p in Purse) <= 9223372036854775807");
    let plain = check(&text, &["--symmetry", "off"]);
    assert_ne!(plain.code, 0);
    for flags in [&[][..], &["--symmetry", "auto"]] {
        assert_eq!(results(&check(&text, flags)), results(&plain), "{flags:?}");
    }
}

#[test]
#[ignore = "long"]
fn a_large_refinement_swaps_nodes_and_counts_all_worlds() {
    let text = "
        network soup {
          packets: set
          rule input(n in nodes, i in inputs(n)) { input i at n }
          rule deliver(p in packets) { deliver p }
        }
        system Tally {
          message Add
          node Asker[6] { input Go; on input Go { send Add to Counter } }
          node Counter { state total: int = 0; on message Add { total := total + 1 } }
        }
        check \"tally\" seq_num(Tally) { under soup; bound input <= 2 per node; refines Tally under async }";
    let ended = check(text, &["--symmetry", "off"]);
    let swapped = check(text, &[]);
    assert_eq!((swapped.code, results(&swapped)), (0, results(&ended)), "{}", swapped.err);
    assert!(notes(&swapped).contains("by swapping `Asker` nodes"), "{}", swapped.out);
}

/// A system without an end, whose sum keeps its symmetry only as long as nothing faults.
fn endless_sum(step: &str) -> String {
    format!(
        "system Purses {{
           node P[4] {{ input Up; state x: int = 0; on input Up {{ {step} }} }}
           invariant total: sum(p.x for p in P) >= 0
           invariant low: forall p in P: p.x < 200000000000
         }}
         check \"endless\" Purses {{ under async; holds total, low }}"
    )
}

#[test]
#[ignore = "long"]
fn a_violation_is_kept_when_a_search_gives_up_the_symmetry_of_a_sum() {
    for step in ["assert x < 2; x := x + 1", "x := x + 100000000000"] {
        // With `--max-worlds`, the search would not try symmetry at all.
        let ended = check(&endless_sum(step), &["--memory", "8M", "--workers", "1"]);
        assert_eq!(ended.code, 1, "{step}: {}", ended.out);
    }
}

#[test]
fn symmetry_that_would_be_given_up_is_not_advised() {
    let notes = notes(&check(&endless_sum("x := x + 1000000000000"), &["--max-worlds", "100000"]));
    assert!(!notes.contains("`reduce`") && notes.contains("no bound on `input`"), "{notes}");
}
