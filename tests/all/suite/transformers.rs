//! The library's transformers: what they claim holds, and a seeded bug in each is found.

use std::fs;

use verdi_driver::options::{CheckOptions, SearchOrder};
use verdi_driver::report::Exit;
use verdi_tests::run::{check_text, check_with};
use verdi_tests::{on_all_cores, programs, root, shown};

use crate::suite::assert_verdicts;

/// The transformers whose bugs are given as a changed line of the library.
const BUGS_IN_A_LINE: [&str; 2] = ["raft", "sessions"];

#[test]
fn programs_about_transformers_have_their_verdicts() {
    let mut programs = programs("tests/suite/transformers");
    programs.retain(|path| !BUGS_IN_A_LINE.iter().any(|name| shown(path).contains(&format!("{name}/bugs"))));
    let bugs = programs.iter().filter(|path| shown(path).contains("/bugs/")).count();
    assert!(bugs >= 25, "there are only {bugs} bugs to find");
    assert_verdicts(&programs);
}

/// A transformer of the library with the bug that a program states: `//-` the line that is replaced, `//+` its
/// replacement. The program follows, and uses this transformer instead of the library's.
fn with_bug(library: &str, program: &str) -> String {
    let stated = |mark: &str| program.lines().find_map(|line| line.strip_prefix(mark)).map(str::trim);
    let (right, wrong) = stated("//-").zip(stated("//+")).expect("the program states its bug");
    assert_eq!(library.matches(right).count(), 1, "there is one place for {right}");
    format!("{}\n{program}", library.replace(right, wrong))
}

#[test]
fn bugs_in_a_line_are_found() {
    for name in BUGS_IN_A_LINE {
        let library = root().join(format!("stdlib/transformers/{name}.verdi"));
        let library = fs::read_to_string(library).expect("the transformer is in the library");
        let paths = programs(&format!("tests/suite/transformers/{name}/bugs"));
        assert!(paths.len() >= 3, "there are only {} bugs in {name}", paths.len());
        on_all_cores(&paths, |path| {
            let program = fs::read_to_string(path).expect("a program is readable text");
            let checked = check_text(&with_bug(&library, &program), &CheckOptions::default());
            assert_eq!(checked.exit, Exit::AsExpected, "{}: {:?}", shown(path), checked.surprises());
        });
    }
}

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
