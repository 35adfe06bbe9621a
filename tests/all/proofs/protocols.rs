//! The protocols of `tests/proofs` and the examples are proved, and what has a bug never is.

use super::{load, prove};
use std::path::{Path, PathBuf};
use std::time::Duration;
use verdi_driver::options::CheckOptions;
use verdi_driver::prove::{ProofVerdict, ProveOptions, prove_all};
use verdi_driver::{SilentReporter, commands::check_all, report::Exit};
use verdi_hir::hir::{Claim, ClaimKind, PropertyRef};
use verdi_prove::{Arguments, Claimed, Tested, self_test};
use verdi_tests::{effort, on_all_cores, programs, shown};

/// Protocols of which every invariant is proved within a few seconds, with nothing written by hand.
const QUICK: [&str; 45] = [
    "bank",
    "barrier",
    "broadcast",
    "chain",
    "client_server",
    "client_server_db",
    "consensus_wo_decide",
    "consumers",
    "counted_commit",
    "credits",
    "database_chain_replication",
    "decentralized_lock",
    "exactly_once",
    "german_cache",
    "gossip",
    "hermes",
    "highest_number",
    "hybrid_reliable_broadcast",
    "jobs",
    "kept_permissions",
    "learning_switch",
    "lock_server_sync",
    "lockserv_automaton",
    "long_chain",
    "majority_set_election",
    "multi_lock_server",
    "naive_consensus",
    "numbered_requests",
    "philosophers",
    "quorum_election",
    "raft_election",
    "reader_writer_lock",
    "references",
    "replicated_log",
    "ring_buffer",
    "seats",
    "semaphore",
    "sharded_kv_no_lost_keys",
    "simple_election",
    "stop_and_wait",
    "stored_by_majority",
    "three_phase_commit",
    "ticket_lock",
    "token_on_demand",
    "write_ahead_log",
];

/// Those that take longer.
const SLOW: [&str; 13] = [
    "consensus_forall",
    "consistent_broadcast",
    "distributed_lock",
    "epochs",
    "firewall",
    "majority_lock",
    "paxos",
    "ricart_agrawala",
    "sharded_kv",
    "timed_election",
    "total_order",
    "toy_consensus",
    "view_change",
];

fn has_bug(path: &Path) -> bool {
    shown(path).ends_with("_bug.verdi")
}

fn all_are_proved(names: &[&str]) {
    for name in names.iter().step_by(effort(3, 1)) {
        let path = verdi_tests::root().join(format!("tests/proofs/{name}.verdi"));
        for (invariant, verdict) in prove(&path, &ProveOptions::default()) {
            assert!(matches!(verdict, ProofVerdict::Proved), "{name}: {invariant}: {verdict:?}");
        }
    }
}

#[test]
fn the_checks_of_the_protocols_have_the_expected_verdicts() {
    for path in programs("tests/proofs") {
        let report = check_all(&load(&path), &CheckOptions::default(), &mut SilentReporter).unwrap().report;
        assert_eq!(report.exit(), Exit::AsExpected, "{}", shown(&path));
    }
}

/// Without the search for a run that violates it, an invariant that does not hold must stay without a proof.
fn nothing_wrong_is_proved(paths: impl Iterator<Item = PathBuf>) {
    let paths: Vec<PathBuf> = paths.filter(|path| has_bug(path)).collect();
    on_all_cores(&paths, |path| {
        let session = load(path);
        for check in session.checks() {
            let Some(network) = check.network else { continue };
            let is_invariant =
                |claim: &&Claim| matches!(claim.kind, ClaimKind::Violates(PropertyRef::Property(_)));
            let violated = check.claims.iter().filter(is_invariant);
            for claim in violated {
                let name = session.files.slice(claim.span).trim_start_matches("violates").trim();
                let under = Some(session.program.networks[network].name.to_string());
                let only = Some(name.to_string());
                let system = session.program.system_of(&check.subject);
                let system = system.map(|system| session.program.systems[system].name.to_string());
                // What is false keeps the search for invariants busy until its limit.
                let time = Some(Duration::from_secs(effort(3, 20)));
                let options =
                    ProveOptions { system, under, only, time, skips_search: true, ..ProveOptions::default() };
                let reports = prove_all(&session, &options, &mut SilentReporter).unwrap();
                let mut rows = reports.iter().flat_map(|report| &report.properties);
                let is_proved = rows.any(|row| matches!(row.verdict, ProofVerdict::Proved));
                let is_proved = is_proved || reports.iter().any(|report| report.is_refuted);
                assert!(!is_proved, "{}: `{name}` is violated, and proved", shown(path));
            }
        }
    });
}

#[test]
fn protocols_with_a_bug_are_not_proved() {
    let names = [
        "assumptions",
        "chain",
        "client_server",
        "computed",
        "consequences",
        "consumers",
        "corner_cases",
        "counted_commit",
        "counts",
        "credits",
        "database_chain_replication",
        "decentralized_lock",
        "epochs",
        "highest_number",
        "lists",
        "long_chain",
        "majority_set_election",
        "many_nodes",
        "not_reached",
        "numbered_requests",
        "one_acceptor",
        "replicated_log",
        "ring_buffer",
        "semaphore",
        "stored_by_majority",
        "totals",
        "write_ahead_log",
    ];
    let names = names.map(|name| format!("/{name}_bug.verdi"));
    let quick = |path: &PathBuf| names.iter().any(|name| shown(path).ends_with(name));
    nothing_wrong_is_proved(programs("tests/proofs").into_iter().filter(quick).step_by(effort(3, 1)));
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn no_program_with_a_bug_is_proved() {
    nothing_wrong_is_proved(programs("examples").into_iter().chain(programs("tests/proofs")));
}

#[test]
fn protocols_are_proved_with_nothing_written_by_hand() {
    all_are_proved(&QUICK);
}

#[test]
fn invariants_of_the_examples_are_proved() {
    for (name, under, invariants) in [
        ("counter_backup", "async", &["acknowledged_is_safe", "never_ahead", "nothing_lost"][..]),
        ("lock_server", "async", &["mutual_exclusion", "holder_is_first"]),
        ("lock_server_live", "patient", &["mutual_exclusion"]),
        ("ping_pong", "async", &["in_step", "one_in_flight"]),
        ("ping_pong", "busy", &["in_step"]),
        ("token_ring", "async", &["mutual_exclusion", "one_token"]),
        ("token_ring", "flaky", &["mutual_exclusion"]),
    ] {
        let path = verdi_tests::root().join(format!("examples/{name}.verdi"));
        let options = ProveOptions { under: Some(under.into()), ..ProveOptions::default() };
        let verdicts = prove(&path, &options);
        let proved = verdicts.iter().filter(|(_, verdict)| matches!(verdict, ProofVerdict::Proved));
        let proved: Vec<&str> = proved.map(|(invariant, _)| invariant.as_str()).collect();
        assert_eq!(proved, invariants, "{name} under {under}");
    }
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn larger_protocols_are_too() {
    all_are_proved(&SLOW);
}

#[test]
fn protocols_are_proved_with_the_invariants_that_they_declare() {
    all_are_proved(&["flexible_paxos", "one_acceptor"]);
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn the_election_on_a_ring_is_proved() {
    let path = verdi_tests::root().join("examples/ring_election.verdi");
    for (invariant, verdict) in prove(&path, &ProveOptions::default()) {
        assert!(matches!(verdict, ProofVerdict::Proved), "{invariant}: {verdict:?}");
    }
}

/// The test that follows each proof finds these violations without any help from the translation.
#[test]
fn random_runs_refute_what_a_wrong_translation_would_prove() {
    let session = load(&verdi_tests::root().join("tests/proofs/computed_bug.verdi"));
    for check in session.checks() {
        for claim in &check.claims {
            let name = session.files.slice(claim.span).trim_start_matches("violates").trim();
            let (program, network, arguments) =
                (&session.program, check.network.unwrap(), &Arguments::default());
            let tested = self_test(
                Claimed {
                    program,
                    check,
                    network,
                    arguments,
                    time: Default::default(),
                    invariants: &[name],
                    limits: &Default::default(),
                },
                &|| false,
            );
            assert!(matches!(tested, Tested::Refuted(_)), "{name}");
        }
    }
}

#[test]
fn a_kinder_network_loses_no_proof() {
    let path = verdi_tests::root().join("tests/proofs/toy_consensus.verdi");
    let verdicts = prove(&path, &ProveOptions { under: Some("flaky".into()), ..ProveOptions::default() });
    assert!(matches!(verdicts[..], [(_, ProofVerdict::Proved)]), "{verdicts:?}");
}
