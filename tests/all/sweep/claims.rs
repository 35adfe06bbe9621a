//! The result for a claim depends neither on the other claims of its check, nor on their order.

use super::Tally;
use std::collections::BTreeMap;
use verdi_core::PropertyKind;
use verdi_driver::commands::check_all;
use verdi_driver::fs::Memory;
use verdi_driver::internal::on_large_stack;
use verdi_driver::options::{BoundFlag, CheckOptions};
use verdi_driver::report::{Row, Verdict};
use verdi_driver::{Session, SilentReporter};
use verdi_hir::hir::{Check, Claim, ClaimKind, PropertyRef};
use verdi_tests::{liveness, on_all_cores, seeds, systems, timed, waiting};

const WORLDS_MAX: u64 = 3_000;

/// Small systems take the paths of large ones.
const LARGE_FROM: u64 = 8;

const COMPARED: &str = "decided claims that were compared";
const RUNS: &str = "claims with a run";

/// The program of a seed. One with liveness also gets a true claim about settled worlds, which the same graph
/// decides.
fn program(seed: u64) -> String {
    let text = match seed % 6 {
        0 => systems::write(seed).formatted().text,
        1 => timed::write(seed).formatted().text,
        2 => waiting::write(seed),
        3 => liveness::services(seed),
        _ => liveness::with_clients(seed, 3),
    };
    text.replacen("  liveness ", "  invariant calm: settled ==> packets.len() >= 0\n  liveness ", 1)
}

/// The claims of a check, after one for each property that it does not name.
fn all_claims(session: &Session, check: &Check) -> Vec<Claim> {
    let system = session.program.system_of(&check.subject).expect("a check has a system");
    let mut claims = Vec::new();
    for property in
        (0..session.program.systems[system].members.properties.len() as u32).map(PropertyRef::Property)
    {
        let names_it = |claim: &Claim| matches!(&claim.kind, ClaimKind::Holds(it) | ClaimKind::Violates(it) if *it == property);
        if !check.claims.iter().any(names_it) {
            claims.push(Claim { span: check.span, kind: ClaimKind::Holds(property) });
        }
    }
    claims.extend(check.claims.iter().cloned());
    claims
}

/// Whether a row has a run. `None` if the claim is undecided, or is `no_fault`, for whose sake no search goes
/// on.
fn has_run(row: &Row) -> Option<bool> {
    let is_decided = row.verdict != Verdict::Inconclusive && row.kind != Some(PropertyKind::NoFault);
    is_decided.then_some(matches!(row.verdict, Verdict::Violated | Verdict::Reached))
}

/// For each decided property of a check with some claims, whether it has a run. A report fails on a run that
/// is none for its claim.
fn findings(session: &mut Session, check: &Check, claims: Vec<Claim>) -> BTreeMap<String, bool> {
    session.program.checks = vec![Check { claims, ..check.clone() }];
    let options = CheckOptions {
        tests: false,
        workers: Some(1),
        // Loops that need a bound are searched for again.
        bounds: vec![BoundFlag { rule: "timeout".into(), limit: 1, per_node: false }],
        worlds_max: Some(WORLDS_MAX),
        large_from: Some(LARGE_FROM),
        ..CheckOptions::default()
    };
    let result = check_all(session, &options, &mut SilentReporter).expect("no check and no network is named");
    let rows = result.report.checks.iter().flat_map(|report| &report.rows);
    rows.filter_map(|row| Some((row.property.clone(), has_run(row)?))).collect()
}

fn compare(text: &str) -> Tally {
    let mut session = Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]);
    assert!(!session.has_errors(), "{:?}\n{text}", session.diagnostics);
    let check = session.checks().next().expect("a generated program has a check").clone();
    let claims = all_claims(&session, &check);
    let together = findings(&mut session, &check, claims.clone());

    let reversed = claims.iter().rev().cloned().collect();
    let mut tally = Tally::default();
    for variant in std::iter::once(reversed).chain(claims.into_iter().map(|claim| vec![claim])) {
        for (property, found) in findings(&mut session, &check, variant) {
            let Some(expected) = together.get(&property) else { continue };
            assert_eq!(found, *expected, "`{property}`\n{text}");
            tally.count(COMPARED, true);
            tally.count(RUNS, found);
        }
    }
    tally
}

#[test]
#[ignore = "long"]
fn a_claim_has_the_same_result_alone_and_in_any_order() {
    let compare = |seed: &u64| on_large_stack(|| compare(&program(*seed))).expect("the results agree");
    let tally: Tally = on_all_cores(&seeds(96), compare).into_iter().collect();
    tally.require(&[(COMPARED, 20), (RUNS, 5)]);
}
