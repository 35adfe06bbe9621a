//! Other solvers confirm the certificates of the built-in solver, and decide what it leaves undecided.

use super::protocols::{DECLARED, QUICK, SLOW};
use super::sources::protocol;
use super::{builtin, load_text};
use verdi_driver::prove::{ProofReport, ProveOptions, SolverChoice, proofs_exit, prove_all, prove_generic};
use verdi_driver::{SilentReporter, generic, report::Exit};
use verdi_tests::shard;

fn checked_with(solver: &str) -> ProveOptions {
    ProveOptions { check_with: Some(solver.to_owned()), ..builtin() }
}

fn prove_protocol(name: &str, options: &ProveOptions) -> Vec<ProofReport> {
    let (_, text) = protocol(name);
    let reports = prove_all(&load_text(&text), options, &mut SilentReporter);
    reports.unwrap_or_else(|error| panic!("{name}: {error:#}"))
}

fn assert_confirmed(name: &str, reports: &[ProofReport], solver: &str) {
    assert_eq!(proofs_exit(reports), Exit::AsExpected, "{name}: {reports:?}");
    let mut certified = reports.iter().filter_map(|report| report.certified.as_ref());
    assert!(certified.any(|it| it.solver.as_deref() == Some(solver)), "{name} has no certificates");
}

fn confirm_protocols(names: &[&str], solver: &str) {
    for name in names {
        assert_confirmed(name, &prove_protocol(name, &checked_with(solver)), solver);
    }
}

fn confirm_reliable(solver: &str) {
    let session = generic::load(&[], "reliable").unwrap();
    let report = prove_generic(&session, "reliable", &checked_with(solver), &mut SilentReporter).unwrap();
    assert_confirmed("reliable", &[report], solver);
}

fn decide_narrow_strip(solver: SolverChoice, name: &str) {
    let reports = prove_protocol("narrow_strip", &ProveOptions { solver, ..builtin() });
    assert_eq!(proofs_exit(&reports), Exit::AsExpected, "{reports:?}");
    assert_eq!(reports[0].solvers, [name]);
}

#[test]
#[ignore = "long: needs z3"]
fn z3_confirms_the_proofs_of_protocols() {
    confirm_protocols(&shard(QUICK.into_iter().chain(DECLARED)), "z3");
}

#[test]
#[ignore = "soak: needs z3"]
fn z3_confirms_the_proofs_of_larger_protocols() {
    confirm_protocols(&shard(SLOW), "z3");
}

#[test]
#[ignore = "long: needs z3"]
fn z3_confirms_the_proof_of_a_transformer() {
    confirm_reliable("z3");
}

#[test]
#[ignore = "long: needs z3"]
fn z3_decides_what_the_builtin_solver_cannot() {
    decide_narrow_strip(SolverChoice::Z3, "z3");
}

#[test]
#[ignore = "soak: needs cvc5"]
fn cvc5_decides_and_confirms_what_z3_does() {
    decide_narrow_strip(SolverChoice::Cvc5, "cvc5");
    confirm_reliable("cvc5");
    confirm_protocols(&shard(QUICK.into_iter().chain(DECLARED).chain(SLOW)), "cvc5");
}
