//! The causes of a failed proof are known before the search for invariants, and survive its end.

use super::{builtin, load_text, with_verdict};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_diagnostics::Files;
use verdi_driver::Reporter;
use verdi_driver::prove::{ProofReport, ProofVerdict, prove_all};
use verdi_prove::Obstacle;

const HANDOVER: &str = include_str!("../../proofs/blame/handover.verdi");
const CAUSES: [&str; 2] = ["release_is_current", "adopt_is_current"];

/// Presses Ctrl-C when it sees the causes.
#[derive(Default)]
struct Impatient {
    seen: Vec<String>,
    is_interrupted: Arc<AtomicBool>,
}

impl Reporter for Impatient {
    fn blamed(&mut self, _: &Files, report: &ProofReport) {
        self.seen.extend(with_step(report).into_iter().map(str::to_owned));
        self.is_interrupted.store(true, Ordering::Relaxed);
    }

    fn interrupt(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.is_interrupted)
    }
}

fn with_step(report: &ProofReport) -> Vec<&str> {
    let has_step = |verdict: &ProofVerdict| matches!(verdict, ProofVerdict::Inconclusive(Some(it)) if matches!(**it, Obstacle::Step(_)));
    report.rows().filter(|row| has_step(&row.verdict)).map(|row| row.name.as_str()).collect()
}

#[test]
fn the_causes_are_reported_at_once_and_survive_an_interrupt() {
    let session = load_text(&HANDOVER.replace("  inductive invariant", "  invariant"));
    let mut reporter = Impatient::default();
    let reports = prove_all(&session, &builtin(), &mut reporter).unwrap();

    assert_eq!(reporter.seen, CAUSES);
    assert!(reports[0].stopped.is_some(), "{reports:?}");
    assert_eq!(with_step(&reports[0]), CAUSES);
}

#[test]
fn what_holds_without_the_causes_is_proved() {
    let options = verdi_driver::prove::ProveOptions { skips_search: true, ..builtin() };
    let reports = prove_all(&load_text(HANDOVER), &options, &mut verdi_driver::SilentReporter).unwrap();
    assert_eq!(with_step(&reports[0]), CAUSES);
    assert_eq!(with_verdict(&reports[0], "proved"), ["one_move"]);
}
