//! Invariants and guards that can fault.

use super::{prove_text, with_verdict};

#[test]
fn an_invariant_that_can_fault_is_not_proved() {
    let text = "
system Faulting {
  node S {
    input Go
    state k: int = 0
    state m: Map<bool, int> = map[true: 3, false: 3]
    on input Go { k := k + 1; if k > 2 { m.remove(true) } }
  }
  invariant alone: S.m[true] == 3
  invariant for_all: forall b in [true]: S.m[b] == 3
  invariant for_some: exists b in [true, false]: S.m[b] == 3 || b == false
  invariant excluded_later: forall b in [true, false]: S.m[b] == 4 && b == false ==> false
  invariant negated: forall b in [true, false]: !(S.m[b] == 4 && b == false)
  invariant chosen_later: exists b in [true, false]: S.m[b] == 3 && b == false
}
check \"faulting\" Faulting { under async }";
    let reports = prove_text(text);
    let verdicts = reports.iter().flat_map(|report| &report.properties).map(|row| row.verdict.name());
    assert_eq!(verdicts.collect::<Vec<_>>(), ["inconclusive"; 6]);
}

#[test]
fn an_invariant_that_faults_at_a_node_which_takes_no_step_is_not_proved() {
    for (table, verdict) in [("map[true: 1]", "inconclusive"), ("map[true: 1, false: 1]", "proved")] {
        for invariant in [
            "count(p in P if p.table[H.key] == 1) >= 0",
            "set[p for p in P if p.table[H.key] == 1].len() >= 0",
            "sum(1 for p in P if p.table[H.key] == 1) * 0 == 0",
        ] {
            let reports = prove_text(&format!(
                "
system Faulting(peers: int = 2) {{
  node H {{
    input Turn
    state key: bool = true
    on input Turn {{ key := false }}
  }}
  node P[peers] {{ state table: Map<bool, int> = {table} }}
  inductive invariant defined: {invariant}
  inductive invariant constant: forall p in P: p.table == {table}
}}
check \"faulting\" Faulting {{ under async }}"
            ));
            assert_eq!(reports[0].properties[0].verdict.name(), verdict, "{invariant} with {table}");
        }
    }
}

#[test]
fn no_kind_of_fault_in_an_invariant_is_overlooked() {
    for invariant in [
        "7 % H.slots == 0 || true",
        "count(p in P if 7 % H.slots > 9) >= 0",
        "forall p in packets, b in H.table[true] if p.body == Never: b",
        "count(p in P if writes(p.index)) >= 0",
    ] {
        let reports = prove_text(&format!(
            "
system Faulting(peers: int = 2) {{
  message Never | Sent
  node H {{
    input Cut
    state slots: int = 9
    state table: Map<bool, Set<bool>> = map[]
    on input Cut {{ slots := slots - 1; send Sent to H }}
  }}
  node P[peers] {{}}
  fn writes(at: int): bool {{ var four = [0, 0, 0, 0]; four[at] := 1; true }}
  inductive invariant defined: {invariant}
}}
check \"faulting\" Faulting {{ under async }}"
        ));
        assert_eq!(reports[0].properties[0].verdict.name(), "inconclusive", "{invariant}");
    }
}

#[test]
fn a_guard_that_faults_hides_no_other_rule() {
    let reports = prove_text(
        "
fn is_new(seen: bool): bool { if !seen { return true }; false }
network odd extends async {
  var seen: bool = false
  var table: Map<bool, bool> = map[]
  rule broken() when table[true] { seen := seen }
  rule see() when is_new(seen) { seen := true }
}
system S {
  node A {}
  inductive invariant unseen: !seen
  inductive invariant empty: table.is_empty()
}
check \"odd\" S { under odd }",
    );
    assert_eq!(with_verdict(&reports[0], "proved"), ["empty"]);
}
