//! A failed proof names its causes first.

use crate::{Ended, Folder, verdic};
use serde_json::{Value, json};

/// Two handlers break `relayed`, unless an invariant says what is in flight.
const CHAIN: &str = r#"
system Chain(limit: int = 3) {
  message Copy(n: int) | Again(n: int)
  node Head {
    input Up
    state n: int = 0
    on input Up when n < limit { n += 1; send Copy(n) to Tail; send Again(n) to Tail }
  }
  node Tail {
    input Show
    state n: int = 0
    state shown: int = 0
    state printed: int = 0
    on message Copy(new) { n := new }
    on message Again(new) { n := new }
    on input Show { printed := shown; shown := n }
  }
  inductive invariant printed: Tail.printed <= Head.n
  inductive invariant shown: Tail.shown <= Head.n
  inductive invariant natural: Head.n >= 0
  inductive invariant relayed: Tail.n <= Head.n
}
check "c" Chain { under async }"#;

fn prove(text: &str, options: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&["prove", &folder.file("a.verdi", text), "--solver", "builtin"], options].concat())
}

fn rows(ended: &Ended) -> Value {
    ended.json()["proofs"][0]["properties"].take()
}

#[test]
fn the_cause_comes_first_with_its_handlers_and_is_the_only_step() {
    let ended = prove(CHAIN, &[]);
    let lines = Vec::from_iter(ended.out.lines());
    assert!(lines[1].contains("relayed") && ended.code == 3, "{}", ended.out);
    assert!(lines[2].contains("on message Copy") && lines[3].contains("on message Again"), "{}", ended.out);
    assert_eq!(ended.out.matches("fails ").count(), 1, "{}", ended.out);
    assert_eq!(ended.out.matches("inconclusive  rests on `relayed`").count(), 2, "{}", ended.out);

    let rows = rows(&prove(CHAIN, &["--json"]));
    assert_eq!(rows[0]["rests_on"], json!(["relayed"]));
    assert_eq!(rows[2]["verdict"], "proved");
    assert_eq!(rows[3]["violation"]["broken"].as_array().map(Vec::len), Some(2));
}

#[test]
fn a_search_that_succeeds_leaves_no_blame() {
    let ended = prove(&CHAIN.replace("inductive ", ""), &[]);
    assert!(ended.code == 0 && !ended.out.contains("broken"), "{}", ended.out);
    assert!(ended.out.contains("for all values of `limit`"), "{}", ended.out);
}

#[test]
fn an_invariant_without_a_row_is_named_beside_the_step_that_it_excludes() {
    let ended = prove(CHAIN, &["--only", "shown"]);
    assert!(
        ended.out.contains("`relayed` excludes the world") && !ended.out.contains("broken"),
        "{}",
        ended.out
    );
}

#[test]
fn a_stale_cache_loses_no_proof_for_the_arguments_of_a_check() {
    let text = r#"
system Walk(step: int) {
  node A {
    input Go | Up
    state x: int = 0
    state speed: int = 0
    on input Go { x += speed }
    on input Up { if step == 987654 { speed -= 1 } else { speed += 1 } }
  }
  invariant ahead: A.x >= 0
}
check "c" Walk(step: 2) { under async; bound input <= 3 }"#;
    let cache = Folder::new();
    for field in ["speed", "pace"] {
        let ended = prove(&text.replace("speed", field), &["--cache", &cache.0.path().to_string_lossy()]);
        assert_eq!(ended.code, 0, "{}", ended.out);
    }
}
