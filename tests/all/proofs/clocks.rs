//! A proof assumes of time what the check does, or less, and says what.

use super::{prove_text, with_verdict};
use verdi_driver::prove::{ProofReport, ProofVerdict};
use verdi_prove::Obstacle;

const NEAR: &str = "system Near(n: int = 2) {
  node A[n] {}
  invariant near: forall a in A, b in A: a.now <= b.now + 1s
}
";

/// The step that breaks the first invariant, and the world before it.
fn breaking_step(report: &ProofReport) -> (&str, String) {
    match &report.properties[0].verdict {
        ProofVerdict::Inconclusive(Some(obstacle)) if let Obstacle::Step(violation) = &**obstacle => {
            (violation.step.as_str(), violation.lines(&violation.before).join("; "))
        }
        other => panic!("there is no step: {other:?}"),
    }
}

#[test]
fn checks_with_other_clocks_have_proofs_of_their_own() {
    let clauses =
        ["clocks(skew: 1s)", "clocks(skew: 2s)", "clocks; bound slip <= 1", "clocks; bound slip <= 0"];
    let checks = clauses.map(|it| format!("check \"{it}\" Near {{ under async; {it} }}\n"));
    let reports = prove_text(&format!("{NEAR}{}", checks.concat()));
    let proved = Vec::from_iter(reports.iter().map(|it| with_verdict(it, "proved") == ["near"]));
    assert_eq!(proved, [true, false, false, true]);
    assert_eq!(reports[0].surroundings(), "async with clocks (skew: 1s)");
    assert!(reports[0].basis().unwrap().contains("clocks that are at most 1s apart and never slip"));
    assert!(reports[2].notes.concat().starts_with("A proof does not rely on the bound on slips."));
}

#[test]
fn a_step_that_breaks_an_induction_may_be_a_tick() {
    let reports = prove_text(
        "system Young {
           node A { state born: Time = now }
           inductive invariant young: A.now < A.born + 3s
         }
         check \"c\" Young { under async; clocks(tick: 1s, delay: 1s) }",
    );
    let (step, before) = breaking_step(&reports[0]);
    assert!(step == "tick" && before.contains("now = "), "{step} from {before}");
    assert!(reports[0].notes.concat().starts_with("A proof does not rely on `delay`."));
}

#[test]
fn durations_need_no_clocks() {
    let system = |invariant: &str| {
        format!(
            "system Backoff(least: Duration = 100ms) {{
               requires least >= 0s
               node A {{
                 input Fail
                 state pause: Duration = least
                 state next: Duration = least
                 on input Fail {{ pause := next; next := next * 2 }}
               }}
               invariant p: {invariant}
             }}
             check \"c\" Backoff {{ under async }}"
        )
    };
    let reports = prove_text(&system("A.pause >= least"));
    assert_eq!((with_verdict(&reports[0], "proved"), reports[0].open.len()), (vec!["p"], 1));
    assert!(!reports[0].found.is_empty() && reports[0].clocks.is_none());
    let reports = prove_text(&system("A.pause <= least"));
    let (step, before) = breaking_step(&reports[0]);
    assert!(step == "input Fail at A" && before.contains("next = "), "{step} from {before}");
}

#[test]
fn a_clock_is_refused_without_clocks() {
    let reports = prove_text(&format!("{NEAR}check \"c\" Near {{ under async }}"));
    assert_eq!(reports[0].refused.as_ref().map(|it| it.1.as_str()), Some("a clock without `clocks`"));
}

#[test]
fn the_proof_of_a_transformer_is_used_only_where_clocks_make_no_difference() {
    let with = |invariant: &str| {
        let system = format!("system S {{ node A {{ state n: int = 0 }}\n invariant p: {invariant} }}\n");
        let reports = prove_text(&format!("{system}check \"c\" seq_num(S) {{ under duplicating; clocks }}"));
        assert!(with_verdict(&reports[0], "proved").contains(&"p"));
        reports[0].notes.concat()
    };
    assert!(with("A.n == 0").contains("is proved for any system"));
    assert!(with("A.now - A.now == 0s").contains("does not cover `clocks`"));
}
