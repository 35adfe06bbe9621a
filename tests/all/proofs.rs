//! Proofs for any number of nodes: what holds is proved, and what has a bug never is.

mod advice;
mod blame;
mod by_hand;
mod claims;
mod clocks;
mod completion;
mod constructs;
mod deep;
mod faults;
mod linearizable;
mod protocols;
mod services;
mod sessions;
mod solvers;
mod soundness;
mod sources;
mod transformer_forms;
mod transformers;
mod translation;
mod validation;

use std::path::PathBuf;
use verdi_driver::fs::{Disk, Memory};
use verdi_driver::prove::{ProofReport, ProofVerdict, ProveOptions, SolverChoice, prove_all};
use verdi_driver::{Session, SilentReporter};
use verdi_tests::shown;

/// Options with which a verdict does not depend on the solvers that are installed.
fn builtin() -> ProveOptions {
    ProveOptions { solver: SolverChoice::Builtin, ..ProveOptions::default() }
}

fn load(path: &PathBuf) -> Session {
    let session = Session::load(&Disk, std::slice::from_ref(path));
    assert!(!session.has_errors(), "{}: {:?}", shown(path), session.diagnostics);
    session
}

fn load_text(text: &str) -> Session {
    let session = Session::load(&Memory::new().with("program.verdi", text), &["program.verdi".into()]);
    assert!(!session.has_errors(), "{:?}", session.diagnostics);
    session
}

/// The verdicts on all invariants of a file.
fn prove(path: &PathBuf, options: &ProveOptions) -> Vec<(String, ProofVerdict)> {
    let reports = prove_all(&load(path), options, &mut SilentReporter).unwrap();
    assert!(reports.iter().all(|report| report.refused.is_none()), "{}: {reports:?}", shown(path));
    let rows = reports.into_iter().flat_map(|report| report.properties);
    rows.map(|row| (row.name.to_string(), row.verdict)).collect()
}

/// Proves the invariants that the checks of a program name.
fn prove_text(text: &str) -> Vec<ProofReport> {
    let session = load_text(text);
    let options = ProveOptions { skips_search: true, ..builtin() };
    let reports = prove_all(&session, &options, &mut SilentReporter).unwrap();
    assert!(reports.iter().all(|report| !report.shows_bug()), "{reports:?}");
    reports
}

/// The names of the properties with a verdict.
fn with_verdict<'r>(report: &'r ProofReport, verdict: &str) -> Vec<&'r str> {
    report
        .properties
        .iter()
        .filter(|row| row.verdict.name() == verdict)
        .map(|row| row.name.as_str())
        .collect()
}
