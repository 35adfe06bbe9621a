//! The library's transformers: random runs of Raft, and the invariants that a refinement carries over.

use verdi_driver::options::{CheckOptions, SearchOrder};
use verdi_driver::report::Exit;
use verdi_tests::root;
use verdi_tests::run::{check_text, check_with};

#[test]
fn raft_with_all_options_holds_in_random_runs() {
    let options = CheckOptions { search: SearchOrder::RANDOM, runs: 400, ..CheckOptions::default() };
    let checked = check_with(&root().join("tests/suite/large/raft_everything.verdi"), &options);
    assert_eq!(checked.exit, Exit::AsExpected, "{:?}", checked.surprises());
}

/// A system with one bit that is never set and one that is.
const BITS: &str = r#"
system Bits {
  message Ping

  node A {
    input Go
    state sent: bool = false
    state lost: bool = false
    on input Go when !sent { sent := true; send Ping to B }
  }

  node B {
    state got: bool = false
    on message Ping { got := true }
  }

  invariant never_lost: !A.lost
  invariant never_got: !B.got
}
"#;

#[test]
fn only_invariants_that_a_refinement_carries_over_are_not_checked_again() {
    let text = format!(
        r#"{BITS}
check "it is carried over" seq_num(Bits) {{
  under duplicating
  bound duplicate <= 1
  holds never_lost
  refines Bits under async
}}

check "an invariant that the subject violates is searched here" seq_num(Bits) {{
  under duplicating
  bound duplicate <= 1
  holds never_lost
  violates never_got
  refines Bits under async
}}

check "nothing is carried over by a refinement that fails" seq_num(Bits) {{
  under duplicating
  bound duplicate <= 1
  holds never_lost
  violates refines Bits under sync
}}
"#
    );
    let checks = check_text(&text, &CheckOptions::default()).report.checks;
    let rows = |at: usize| {
        let rows = checks[at].rows.iter();
        rows.map(|row| (row.verdict.name(), row.reason.clone().unwrap_or_default())).collect::<Vec<_>>()
    };
    let reason = "by refinement: seq_num(Bits) under duplicating refines Bits under async (duplicate <= 1; 6 worlds), \
                  and it holds in all 3 worlds of Bits under async";
    assert_eq!(rows(0), [("bounded", reason.to_owned()), ("bounded", String::new())]);
    assert_eq!(rows(1)[0], ("bounded", reason.to_owned()));
    assert_eq!(rows(1)[1], ("violated", String::new()));
    assert_eq!(rows(2)[0].1, "", "{:?}", rows(2));
}
