//! The protocols of `tests/proofs/protocols` and the examples are proved, and what has a bug never is.

use super::sources::{Source, all_protocols, files, protocols_with_bugs};
use super::{builtin, load, load_text, prove};
use std::fmt;
use verdi_driver::options::CheckOptions;
use verdi_driver::prove::{ProofVerdict, ProveOptions, proofs_exit, prove_all};
use verdi_driver::{Session, SilentReporter, commands::check_all, report::Exit};
use verdi_hir::hir::{Claim, ClaimKind, PropertyRef};
use verdi_prove::{Arguments, Claimed, Tested, self_test};
use verdi_tests::{assert_reached, root, shard, shard_by, shown};

/// Protocols of which every invariant is proved within a few seconds, with nothing written by hand.
pub(super) const QUICK: [&str; 44] = [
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

/// Protocols that declare the invariants that their proofs need.
pub(super) const DECLARED: [&str; 2] = ["flexible_paxos", "one_acceptor"];

/// Protocols that take longer, with nothing written by hand.
pub(super) const SLOW: [&str; 14] = [
    "consensus_forall",
    "consistent_broadcast",
    "distributed_lock",
    "epochs",
    "firewall",
    "majority_lock",
    "paxos",
    "raft_election",
    "ricart_agrawala",
    "sharded_kv",
    "timed_election",
    "total_order",
    "toy_consensus",
    "view_change",
];

/// The limits of successive attempts at a false invariant, which keeps the search busy until its limit.
const WORK_LIMITS: [u64; 3] = [300_000, 1_500_000, 10_000_000];

fn files_with_bugs(folder: &str) -> Vec<Source> {
    files(&[folder]).into_iter().filter(|(name, _)| name.ends_with("_bug.verdi")).collect()
}

fn all_are_proved(names: &[&str]) {
    for name in names {
        let path = root().join(format!("tests/proofs/protocols/{name}.verdi"));
        let verdicts = prove(&path, &builtin());
        assert!(!verdicts.is_empty(), "{name} has no invariant");
        for (invariant, verdict) in verdicts {
            assert!(matches!(verdict, ProofVerdict::Proved), "{name}: {invariant}: {verdict:?}");
        }
    }
}

#[test]
fn the_checks_of_the_protocols_have_the_expected_verdicts() {
    for (name, text) in shard(all_protocols()) {
        let session = load_text(&text);
        let report = check_all(&session, &CheckOptions::default(), &mut SilentReporter).unwrap().report;
        assert_eq!(report.exit(), Exit::AsExpected, "{name}");
    }
}

/// An invariant that a check violates.
struct Violated<'s> {
    source: &'s str,
    session: &'s Session,
    options: ProveOptions,
}

fn violated<'s>(source: &'s str, session: &'s Session) -> Vec<Violated<'s>> {
    let mut all = Vec::new();
    for check in session.checks() {
        let Some(network) = check.network else { continue };
        let is_invariant = |claim: &&Claim| {
            matches!(claim.kind, ClaimKind::Violates(PropertyRef::Property(_) | PropertyRef::Monitor(_)))
        };
        for claim in check.claims.iter().filter(is_invariant) {
            let name = session.files.slice(claim.span).trim_start_matches("violates").trim();
            let system = session.program.system_of(&check.subject);
            let options = ProveOptions {
                system: system.map(|system| session.program.systems[system].name.to_string()),
                under: Some(session.program.networks[network].name.to_string()),
                only: Some(name.to_string()),
                skips_search: true,
                ..builtin()
            };
            all.push(Violated { source, session, options });
        }
    }
    all
}

impl Violated<'_> {
    /// Without the search for a run that violates it, it must stay without a proof. Returns whether the
    /// prover has reached a step that it cannot prove: a proof that only runs out of work shows nothing.
    fn fails_at_a_step(&self, limits: &[u64]) -> bool {
        limits.iter().any(|work_max| {
            let options = ProveOptions { work_max: Some(*work_max), ..self.options.clone() };
            let reports = prove_all(self.session, &options, &mut SilentReporter).unwrap();
            let verdicts = || reports.iter().flat_map(|report| &report.properties).map(|row| &row.verdict);
            let is_proved = verdicts().any(|verdict| matches!(verdict, ProofVerdict::Proved));
            let is_refuted = reports.iter().any(|report| report.shows_bug());
            assert!(!is_proved && !is_refuted, "{self} is violated, and proved");
            verdicts().any(|verdict| matches!(verdict, ProofVerdict::Inconclusive(Some(_))))
        })
    }
}

impl fmt::Display for Violated<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: `{}`", self.source, self.options.only.as_deref().unwrap())
    }
}

fn all_fail_at_a_step(invariants: &[Violated<'_>]) {
    assert!(!invariants.is_empty(), "no check violates an invariant");
    for invariant in invariants {
        assert!(invariant.fails_at_a_step(&WORK_LIMITS), "{invariant}: the proof has ended before its step");
    }
}

#[test]
fn protocols_with_a_bug_are_not_proved() {
    let protocols = protocols_with_bugs();
    assert_eq!(protocols.len(), QUICK.len() + DECLARED.len() + SLOW.len(), "each protocol has one bug");

    for (name, text) in shard(protocols) {
        all_fail_at_a_step(&violated(&name, &load_text(&text)));
    }
}

#[test]
fn no_invariant_is_found_that_proves_a_false_one() {
    let cases = files_with_bugs("tests/proofs/protocols");
    let sessions: Vec<Session> = cases.iter().map(|(_, text)| load_text(text)).collect();
    let all = cases.iter().zip(&sessions).flat_map(|((name, _), session)| violated(name, session));

    // The invariants of several systems in a file may have one name.
    let sample = shard_by(all, |it: &Violated<'_>| format!("{it} of {:?}", it.options.system));
    all_fail_at_a_step(&sample);
}

#[test]
#[ignore = "long"]
fn missing_invariants_are_found_and_bugs_are_not_proved() {
    assert_inferred(shard(["versions", "receipts", "tickets", "leases", "fenced", "optimistic"]));
}

#[test]
#[ignore = "long"]
fn invariants_about_requests_and_answers_are_found() {
    assert_inferred(shard(["letters", "stock"]));
}

/// Proves programs with invariants that are found, and fails to prove them with their bugs.
fn assert_inferred(names: Vec<&str>) {
    for name in names {
        let path = root().join(format!("tests/proofs/inferred/{name}.verdi"));
        let reports = prove_all(&load(&path), &builtin(), &mut SilentReporter).unwrap();
        assert_eq!(proofs_exit(&reports), Exit::AsExpected, "{}: {reports:?}", shown(&path));
        assert!(!reports[0].found.is_empty(), "{}", shown(&path));
        let text = std::fs::read_to_string(&path).unwrap().replace("has_bug: false", "has_bug: true");
        all_fail_at_a_step(&violated(&shown(&path), &load_text(&text)));
    }
}

#[test]
#[ignore = "long"]
fn invariants_about_quorums_and_semaphores_are_found() {
    assert_inferred(shard(["revocation", "election", "commit", "read_write", "semaphore"]));
}

/// Tries to prove each invariant that a check of the programs violates.
fn assert_no_bug_is_proved(sources: &[Source], limits: &[u64]) {
    let mut reached = 0;
    for (name, text) in sources {
        let session = load_text(text);
        reached += violated(name, &session).iter().filter(|it| it.fails_at_a_step(limits)).count();
    }
    assert_reached("proofs that fail at a step", reached, 1);
}

#[test]
#[ignore = "long"]
fn no_small_example_with_a_bug_is_proved() {
    let mut examples = files_with_bugs("examples");
    examples.retain(|(_, text)| !text.contains("std.services") && !text.contains("raft("));

    // Not every bug violates an invariant. The lock server's does, so it is in every shard.
    let (mut sample, others): (Vec<Source>, Vec<Source>) =
        examples.into_iter().partition(|(name, _)| name == "examples/lock_server_bug.verdi");
    sample.extend(shard(others));
    assert_no_bug_is_proved(&sample, &WORK_LIMITS[..2]);
}

#[test]
#[ignore = "soak"]
fn no_program_with_a_bug_is_proved() {
    let mut sample = shard(protocols_with_bugs());
    sample.extend(shard(files_with_bugs("examples")));
    sample.extend(shard(files_with_bugs("tests/proofs/protocols")));
    assert_no_bug_is_proved(&sample, &WORK_LIMITS[2..]);
}

#[test]
#[ignore = "long"]
fn protocols_are_proved() {
    all_are_proved(&shard(QUICK.into_iter().chain(DECLARED)));
}

#[test]
fn invariants_of_the_examples_are_proved() {
    for (name, under, invariants) in shard([
        ("lock_server", "async", &["mutual_exclusion", "holder_is_first"][..]),
        ("counter_backup", "async", &["acknowledged_is_safe", "never_ahead", "nothing_lost"]),
        ("lock_server_live", "patient", &["mutual_exclusion"]),
        ("ping_pong", "async", &["in_step", "one_in_flight"]),
        ("ping_pong", "busy", &["in_step"]),
        ("token_ring", "async", &["mutual_exclusion", "one_token"]),
        ("token_ring", "flaky", &["mutual_exclusion"]),
    ]) {
        let path = root().join(format!("examples/{name}.verdi"));
        let options = ProveOptions { under: Some(under.into()), ..builtin() };
        let verdicts = prove(&path, &options);
        let proved = verdicts.iter().filter(|(_, verdict)| matches!(verdict, ProofVerdict::Proved));
        let proved: Vec<&str> = proved.map(|(invariant, _)| invariant.as_str()).collect();
        assert_eq!(proved, invariants, "{name} under {under}");
    }
}

#[test]
#[ignore = "long"]
fn examples_that_wait_are_proved() {
    for name in ["fencing", "job_queue", "operator", "saga", "threads"] {
        let verdicts = prove(&root().join(format!("examples/{name}.verdi")), &builtin());
        // Liveness properties are refused.
        let tried = Vec::from_iter(verdicts.iter().map(|it| it.1.name()).filter(|it| *it != "refused"));
        assert!(!tried.is_empty() && tried.iter().all(|it| *it == "proved"), "{name}: {verdicts:?}");
    }
}

#[test]
#[ignore = "long"]
fn larger_protocols_are_too() {
    all_are_proved(&shard(SLOW));
}

#[test]
#[ignore = "soak"]
fn the_election_on_a_ring_is_proved() {
    let path = root().join("examples/ring_election.verdi");
    for (invariant, verdict) in prove(&path, &builtin()) {
        assert!(matches!(verdict, ProofVerdict::Proved), "{invariant}: {verdict:?}");
    }
}

/// The test that follows each proof finds these violations without any help from the translation.
#[test]
fn random_runs_refute_what_a_wrong_translation_would_prove() {
    let session = load(&root().join("tests/proofs/protocols/computed_bug.verdi"));
    assert!(session.checks().any(|check| !check.claims.is_empty()));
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
    let path = root().join("tests/proofs/protocols/toy_consensus.verdi");
    let verdicts = prove(&path, &ProveOptions { under: Some("flaky".into()), ..builtin() });
    assert!(matches!(verdicts[..], [(_, ProofVerdict::Proved)]), "{verdicts:?}");
}
