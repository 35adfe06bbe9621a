//! Proofs by hand that lack invariants: these are found, and an open claim gets a counterexample.

use super::{builtin, load, load_text};
use verdi_driver::options::CheckOptions;
use verdi_driver::prove::{ProofReport, ProofVerdict, ProveOptions, proofs_exit, prove_all, with_found};
use verdi_driver::{Session, SilentReporter, commands::check_all, report::Exit};
use verdi_prove::Obstacle;
use verdi_tests::{on_all_cores, programs, root, shown};

const FOLDER: &str = "tests/proofs/by_hand/incomplete";

fn text_of(name: &str) -> String {
    std::fs::read_to_string(root().join(FOLDER).join(name)).unwrap()
}

fn reports(session: &Session, options: &ProveOptions) -> Vec<ProofReport> {
    prove_all(session, options, &mut SilentReporter).unwrap()
}

#[test]
fn missing_invariants_are_found_and_written() {
    on_all_cores(&programs(FOLDER), |path| {
        let session = load(path);
        let first = reports(&session, &builtin());
        assert_eq!(proofs_exit(&first), Exit::AsExpected, "{}: {first:?}", shown(path));
        assert!(!first[0].found.is_empty(), "{}: {first:?}", shown(path));

        let (_, written) = with_found(&session, &first).unwrap().remove(0);
        let second = reports(&load_text(&written), &builtin());
        assert_eq!(proofs_exit(&second), Exit::AsExpected, "{written}");
        assert!(second[0].found.is_empty(), "{written}");
    });
}

#[test]
fn a_check_completes_the_proof() {
    let session = load_text(&text_of("limits.verdi"));
    let checked = check_all(&session, &CheckOptions::default(), &mut SilentReporter).unwrap();
    assert_eq!(checked.report.exit(), Exit::AsExpected);
}

#[test]
fn the_cache_adds_only_invariants() {
    let folder = tempfile::tempdir().unwrap();
    let options = ProveOptions { cache: Some(folder.path().into()), ..builtin() };
    let session = load_text(&text_of("assertion.verdi"));
    let file = folder.path().join("Relay.async.txt");
    std::fs::write(&file, "packets.is_empty(); without Go\n").unwrap();

    let found = reports(&session, &options).remove(0).found;
    assert!(matches!(&found[..], [only] if only.contains("Put")), "{found:?}");
    assert_eq!(std::fs::read_to_string(file).unwrap().trim_end(), found[0]);
}

#[test]
fn an_open_claim_gets_a_step_with_its_ghost_state() {
    let proof = "proof Relay {
      ghost state last: int = 0
      after \"total += value\" { last := value }
      invariant small: last < 2
    }";
    let report = reports(&load_text(&(text_of("empty.verdi") + proof)), &builtin()).remove(0);
    assert_eq!(report.properties[0].verdict.name(), "proved");

    let ProofVerdict::Inconclusive(Some(obstacle)) = &report.claims[0].verdict else { panic!("{report:?}") };
    let Obstacle::Step(violation) = &**obstacle else { panic!("{obstacle:?}") };
    assert_eq!(violation.after.vars, [("ghost last".into(), "2".to_owned())]);
}
