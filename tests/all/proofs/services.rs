//! The invariants that nodes from a library bring.

use super::{prove_text, with_verdict};
use verdi_driver::prove::ProofVerdict;
use verdi_prove::Obstacle;

const CACHE: &str = include_str!("../../proofs/services/cache.verdi");
const STORES: &str = include_str!("../../proofs/services/stores.verdi");
const OWN: &str = include_str!("../../proofs/services/own.verdi");

#[test]
fn services_support_inductive_invariants() {
    assert_eq!(with_verdict(&prove_text(CACHE)[0], "proved"), ["owns", "asked", "won"]);
    assert_eq!(with_verdict(&prove_text(STORES)[0], "proved"), ["not_offered_twice", "written"]);
}

#[test]
fn a_false_invariant_of_a_node_is_not_used() {
    let reports = prove_text(OWN);
    assert_eq!(with_verdict(&reports[0], "proved"), ["natural"]);
    assert_eq!(reports[0].properties.len(), 2);
    assert!(reports[0].found.is_empty());
}

#[test]
fn a_proof_block_uses_the_invariants_of_a_node() {
    let text = OWN.replace("inductive ", "") + "proof Visits { without false_small }";
    assert_eq!(with_verdict(&prove_text(&text)[0], "proved"), ["natural"]);
}

#[test]
fn a_counterexample_to_induction_respects_the_invariants_of_a_node() {
    let reports = prove_text(OWN);
    let verdict = &reports[0].properties[1].verdict;
    let ProofVerdict::Inconclusive(Some(obstacle)) = verdict else { panic!("{verdict:?}") };
    let Obstacle::Step(step) = &**obstacle else { panic!("{obstacle:?}") };

    let field = |name: &str| &step.before.states[0].iter().find(|it| it.0 == name).unwrap().1;
    assert_eq!(field("billed"), field("total"));
}
