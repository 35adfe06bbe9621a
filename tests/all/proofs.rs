//! Proofs for any number of nodes: what has a bug is never proved, and the protocols of `tests/proofs` are.

use std::path::{Path, PathBuf};
use std::time::Duration;
use verdi_core::Expect;
use verdi_driver::options::CheckOptions;
use verdi_driver::prove::{ProofReport, ProofVerdict, ProveOptions, prove_all, prove_generic};
use verdi_driver::{
    Session, SilentReporter,
    commands::check_all,
    fs::{Disk, Memory},
    generic,
    report::Exit,
};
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

fn load(path: &PathBuf) -> Session {
    let session = Session::load(&Disk, std::slice::from_ref(path));
    assert!(!session.has_errors(), "{}: {:?}", shown(path), session.diagnostics);
    session
}

fn has_bug(path: &Path) -> bool {
    shown(path).ends_with("_bug.verdi")
}

/// The verdicts on all invariants of a file.
fn prove(path: &PathBuf, options: &ProveOptions) -> Vec<(String, ProofVerdict)> {
    let reports = prove_all(&load(path), options, &mut SilentReporter).unwrap();
    assert!(reports.iter().all(|report| report.refused.is_none()), "{}: {reports:?}", shown(path));
    let rows = reports.into_iter().flat_map(|report| report.properties);
    rows.map(|row| (row.name.to_string(), row.verdict)).collect()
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

#[test]
fn an_invariant_that_can_fault_is_not_proved() {
    let text = "
system Faulting {
  node S {
    input Go
    state k: int = 0
    state m: Map<bool, int> = map[true: 3, false: 3]
    on input Go { k := k + 1; if k > 2 { m.remove(true) } }
  }
  invariant alone: S.m[true] == 3
  invariant for_all: forall b in [true]: S.m[b] == 3
  invariant for_some: exists b in [true, false]: S.m[b] == 3 || b == false
  invariant excluded_later: forall b in [true, false]: S.m[b] == 4 && b == false ==> false
  invariant negated: forall b in [true, false]: !(S.m[b] == 4 && b == false)
  invariant chosen_later: exists b in [true, false]: S.m[b] == 3 && b == false
}
check \"faulting\" Faulting { under async }";
    let reports = prove_text(text);
    let verdicts = reports.iter().flat_map(|report| &report.properties).map(|row| row.verdict.name());
    assert_eq!(verdicts.collect::<Vec<_>>(), ["inconclusive"; 6]);
}

#[test]
fn an_invariant_that_faults_at_a_node_which_takes_no_step_is_not_proved() {
    for (table, verdict) in [("map[true: 1]", "inconclusive"), ("map[true: 1, false: 1]", "proved")] {
        for invariant in [
            "count(p in P if p.table[H.key] == 1) >= 0",
            "set[p for p in P if p.table[H.key] == 1].len() >= 0",
            "sum(1 for p in P if p.table[H.key] == 1) * 0 == 0",
        ] {
            let reports = prove_text(&format!(
                "
system Faulting(peers: int = 2) {{
  node H {{
    input Turn
    state key: bool = true
    on input Turn {{ key := false }}
  }}
  node P[peers] {{ state table: Map<bool, int> = {table} }}
  inductive invariant defined: {invariant}
  inductive invariant constant: forall p in P: p.table == {table}
}}
check \"faulting\" Faulting {{ under async }}"
            ));
            assert_eq!(reports[0].properties[0].verdict.name(), verdict, "{invariant} with {table}");
        }
    }
}

#[test]
fn no_kind_of_fault_in_an_invariant_is_overlooked() {
    for invariant in [
        "7 % H.slots == 0 || true",
        "count(p in P if 7 % H.slots > 9) >= 0",
        "forall p in packets, b in H.table[true] if p.body == Never: b",
        "count(p in P if writes(p.index)) >= 0",
    ] {
        let reports = prove_text(&format!(
            "
system Faulting(peers: int = 2) {{
  message Never | Sent
  node H {{
    input Cut
    state slots: int = 9
    state table: Map<bool, Set<bool>> = map[]
    on input Cut {{ slots := slots - 1; send Sent to H }}
  }}
  node P[peers] {{}}
  fn writes(at: int): bool {{ var four = [0, 0, 0, 0]; four[at] := 1; true }}
  inductive invariant defined: {invariant}
}}
check \"faulting\" Faulting {{ under async }}"
        ));
        assert_eq!(reports[0].properties[0].verdict.name(), "inconclusive", "{invariant}");
    }
}

#[test]
fn a_guard_that_faults_hides_no_other_rule() {
    let reports = prove_text(
        "
fn is_new(seen: bool): bool { if !seen { return true }; false }
network odd extends async {
  var seen: bool = false
  var table: Map<bool, bool> = map[]
  rule broken() when table[true] { seen := seen }
  rule see() when is_new(seen) { seen := true }
}
system S {
  node A {}
  inductive invariant unseen: !seen
  inductive invariant empty: table.is_empty()
}
check \"odd\" S { under odd }",
    );
    assert_eq!(with_verdict(&reports[0], "proved"), ["empty"]);
}

#[test]
fn selections_and_quantifiers_over_comprehensions_are_proved() {
    let reports = prove_text(
        "
system S(n: int = 2) {
  message Wake
  node Boss {
    input Go
    on input Go { broadcast Wake to set[w for w in W if w.index < 4] }
  }
  node W[n] {
    state woken: int = 0
    on message Wake { woken := woken + 1 }
  }
  invariant first_four: forall p in packets: p.dst.index < 4
  invariant counts: forall k in [w.woken for w in W]: k >= 0
}
check \"c\" S { under async }",
    );
    assert_eq!(with_verdict(&reports[0], "proved"), ["first_four", "counts"], "{reports:?}");
}

#[test]
fn a_machine_that_has_nodes_is_not_proved_by_itself() {
    for (input, owner) in [("who: Node", "who"), ("who: Option<Node>", "who.or(first)")] {
        for applied in ["primary_backup(Owner)", "primary_backup_durable(Owner)"] {
            let reports = prove_text(&format!(
                "
system Owner {{
  node Cell {{
    input Give(first: Node, {input})
    state is_same: bool = true
    on input Give(first, who) {{ is_same := first == {owner} }}
  }}
  invariant same: Cell.is_same
}}
check \"c\" {applied} {{ under async; holds same }}"
            ));
            assert!(with_verdict(&reports[0], "proved").is_empty(), "{applied}: {reports:?}");
        }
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
fn functions_that_only_nodes_can_call_do_not_stop_the_search() {
    let text = "
system Votes(voters: int = 3) {
  message Ask | Yes
  node Voter[voters] {
    state asked: bool = false
    on message Ask from boss: Boss when !asked && weight(self) > 0 { asked := true; send Yes to boss }
    fn weight(voter: Voter): int { voter.index + 1 }
  }
  node Boss {
    input Go
    state yes: Set<Voter> = set[]
    on input Go { broadcast Ask to Voter }
    on message Yes from voter: Voter { yes.insert(voter) }
  }
  invariant counted: forall v in Voter: v in Boss.yes ==> v.asked
}
check \"votes\" Votes { under async; bound input <= 1 }";
    let reports = prove_text(text);
    assert_eq!(reports[0].properties[0].verdict.name(), "proved", "{reports:?}");
}

#[test]
fn a_majority_may_be_written_in_several_ways() {
    for (element, is_majority) in
        [("Node", "yes.len() * 2 > n"), ("P", "yes.len() >= quorum()"), ("P", "yes.len() >= (n + 2) / 2")]
    {
        let reports = prove_text(&format!(
            "
system Terms(n: int = 3) {{
  message Ask(term: int) | Yes(term: int)
  node P[n] {{
    input Stand
    state term: int = 0
    state promised: int = 0
    state yes: Set<{element}> = set[]
    state leads: bool = false
    on input Stand {{ term := term + 1; yes := set[]; leads := false; broadcast Ask(term) to P }}
    on message Ask(t) from p when t > promised {{ promised := t; send Yes(t) to p }}
    on message Yes(t) from p: P when t == term {{ yes.insert(p); if {is_majority} {{ leads := true }} }}
    fn quorum(): int {{ n / 2 + 1 }}
  }}
  invariant one_leader: forall a in P, b in P: a.leads && b.leads && a.term == b.term ==> a == b
}}
check \"terms\" Terms {{ under busy; bound input <= 1 }}"
        ));
        assert_eq!(reports[0].properties[0].verdict.name(), "proved", "{is_majority} of {element}");
    }
}

#[test]
fn a_step_counts_for_a_nested_quantifier_if_it_changes_what_it_reads() {
    let program = |handlers: &str| {
        format!(
            "
system Teams(leaders: int = 2, workers: int = 2) {{
  node Leader[leaders] {{
    input Note | Hire(worker: Worker)
    state team: Set<Worker> = set[]
    state is_ready: bool = false
    state notes: int = 0
    on input Note {{ notes := notes + 1 }}
    on input Hire(worker) {{ {handlers} }}
  }}
  node Worker[workers] {{
    input Work
    state is_busy: bool = false
    on input Work {{ is_busy := true }}
  }}
  inductive invariant one_is_free: forall k in Leader:
    k.is_ready ==> exists l in Leader: l.is_ready && forall w in Worker: w not in l.team
}}
check \"teams\" Teams {{ under async }}"
        )
    };
    for (handlers, verdict) in [("notes := 0", "proved"), ("team.insert(worker)", "inconclusive")] {
        let reports = prove_text(&program(handlers));
        assert_eq!(reports[0].properties[0].verdict.name(), verdict, "{handlers}: {reports:?}");
    }
}

/// What is proved of a transformer around any system.
fn prove_transformer(files: &[PathBuf], name: &str) -> ProofReport {
    let session = generic::load(files, name).unwrap();
    prove_generic(&session, name, &ProveOptions::default(), &mut SilentReporter).unwrap()
}

fn refines(report: &ProofReport) -> bool {
    // It comes after the invariants.
    report.properties.last().is_some_and(|row| matches!(row.verdict, ProofVerdict::Proved))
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

#[test]
fn transformers_are_proved_around_any_system() {
    // `reliable` differs from `reliable_durable` in little more than its networks.
    for name in ["seq_num", "reliable_durable"] {
        let report = prove_transformer(&[], name);
        assert_eq!(with_verdict(&report, "proved").len(), report.properties.len(), "{name}: {report:?}");
    }
    let report = prove_transformer(&[], "ghost");
    let proved = ["received_was_sent", "in_flight_was_sent", "refines S under crash"];
    assert_eq!(with_verdict(&report, "proved"), proved, "{report:?}");
    assert_eq!(with_verdict(&report, "refused"), ["histories_are_the_trace"]);
}

#[test]
fn transformers_are_proved_around_any_machine() {
    for name in ["sessions", "primary_backup", "primary_backup_durable"] {
        assert!(refines(&prove_transformer(&[], name)), "{name}");
    }
}

/// Proves the invariants that the checks of a program name.
fn prove_text(text: &str) -> Vec<ProofReport> {
    let session = Session::load(&Memory::new().with("program.verdi", text), &["program.verdi".into()]);
    assert!(!session.has_errors(), "{:?}", session.diagnostics);
    let options = ProveOptions { skips_search: true, ..ProveOptions::default() };
    let reports = prove_all(&session, &options, &mut SilentReporter).unwrap();
    assert!(reports.iter().all(|report| !report.is_refuted), "{reports:?}");
    reports
}

#[test]
fn invariants_of_a_machine_hold_where_it_is_replicated() {
    let reports = prove_text(
        "
system Counter {
  node Cell {
    input Add(by: int)
    state total: int = 0
    state adds: int = 0
    on input Add(by) when by > 0 {
      total := total + by
      adds := adds + 1
    }
  }
  invariant grows: Cell.total >= Cell.adds
  invariant stays: Cell.total == 0
}
check \"raft\" raft(Counter) {
  under crash
  domain Add.by = [1]
  holds grows, stays
}
check \"two\" primary_backup(Counter) {
  under async
  domain Add.by = [1]
  holds grows, stays, backup_is_level
}",
    );
    for (report, proved) in reports.iter().zip([&["grows"][..], &["backup_is_level", "grows"]]) {
        assert_eq!(with_verdict(report, "proved"), proved, "{report:?}");
    }
    // What is said of the machine is not said of states that it never had.
    let given: Change = (
        "sessions",
        &[
            ("input Register", "input Restore(state: S.State) | Register"),
            ("on input Register", "on input Restore(state) { machine := state }\non input Register"),
        ],
    );
    let report = prove_changed(given);
    assert!(report.notes.is_empty() && !refines(&report), "{report:?}");
}

#[test]
fn an_invariant_about_the_history_is_not_carried_over() {
    for applied in ["primary_backup(Counter)", "seq_num(Counter)"] {
        let reports = prove_text(&format!(
            "
system Counter {{
  node A {{
    input Go
    output Done
    state k: int = 0
    on input Go {{ k := k + 1; output Done }}
  }}
  invariant answered: trace.len() == 2 * A.k
  invariant natural: A.k >= 0
}}
check \"c\" {applied} {{ under async; holds answered, natural }}"
        ));
        assert_eq!(with_verdict(&reports[0], "proved"), ["natural"], "{applied}");
    }
}

#[test]
fn a_rule_that_reads_timers_limits_a_transformer_to_systems_without_them() {
    let report = prove_changed(("ghost", &[("from crash to crash", "from async to jittery")]));
    assert!(report.notes.iter().all(|it| !it.contains("of a system under")), "{report:?}");
}

#[test]
fn a_kind_may_have_no_nodes() {
    let reports = prove_text(
        "
system Spares<T>(first: T, all: int = 2) {
  message Put(value: T)
  node Main {
    input Copy
    state value: T = first
    on input Copy { broadcast Put(value) to Spare }
  }
  node Spare[all - 1] {
    state value: T = first
    on message Put(v) { value := v }
  }
  inductive invariant kept: Main.value == first && forall s in Spare: s.value == first
  inductive invariant sent: forall p in packets: p.body == Put(first)
  inductive invariant some: exists s in Spare: s.value == first
}
check \"c\" Spares(first: 0) { under async }",
    );
    assert_eq!(with_verdict(&reports[0], "proved"), ["kept", "sent"]);
}

#[test]
fn a_kinder_network_loses_no_proof() {
    let path = verdi_tests::root().join("tests/proofs/toy_consensus.verdi");
    let verdicts = prove(&path, &ProveOptions { under: Some("flaky".into()), ..ProveOptions::default() });
    assert!(matches!(verdicts[..], [(_, ProofVerdict::Proved)]), "{verdicts:?}");
}

#[test]
fn what_is_inductive_needs_no_other_invariant() {
    let mark: Change = ("seq_num", &[("invariant had_is_given", "inductive invariant had_is_given")]);
    assert_eq!(with_verdict(&prove_changed(mark), "inconclusive"), ["had_is_given"]);
    let reports = prove_text(
        "
system Once {
  message Ping
  node A {
    input Go
    on input Go { send Ping to B }
  }
  node B {
    state pinged: bool = false
    on message Ping { pinged := true }
  }
  inductive invariant inductive: !B.pinged || B.pinged
  invariant plain: !B.pinged || B.pinged
}
check \"numbered\" seq_num(Once) { under async }",
    );
    assert_eq!(with_verdict(&reports[0], "refused"), ["inductive"], "{reports:?}");
    assert!(with_verdict(&reports[0], "proved").contains(&"plain"), "{reports:?}");
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn what_a_bug_of_a_transformer_violates_is_not_proved() {
    let files = programs("tests/suite/transformers/bugs");
    assert!(!files.is_empty());
    for file in files {
        let session = load(&file);
        let mut transformers = session.program.transformers.values();
        let transformer = transformers.find(|it| session.roots.contains(&it.span.file)).unwrap();
        let report = prove_transformer(std::slice::from_ref(&file), &transformer.name);
        let proved = with_verdict(&report, "proved");
        for claim in session.checks().flat_map(|check| &check.claims) {
            let is_proved = match claim.kind {
                ClaimKind::Refines(_, _, Expect::Violates) => refines(&report),
                // The transformer's properties come first, then those of the subject.
                ClaimKind::Violates(PropertyRef::Property(position)) => {
                    let own = transformer.members.properties.get(position as usize);
                    own.is_some_and(|property| proved.contains(&property.name.as_str()))
                }
                _ => false,
            };
            assert!(!is_proved, "{}: {report:?}", shown(&file));
        }
    }
}

/// A transformer of the library, and what is written in it instead of something else.
type Change = (&'static str, &'static [(&'static str, &'static str)]);

/// Changes that make a transformer wrong.
const MISTAKES: [Change; 28] = [
    (
        "ghost",
        &[
            (
                "node for S.Node",
                "fn sends_of(e: S.Effects): List<(S.Message, Node)> {\nvar all: List<(S.Message, Node)> = []\nfor x in e.sends { all.push(x)\nall.push(x) }\nall }\nnode for S.Node",
            ),
            ("in effects.sends", "in sends_of(effects)"),
        ],
    ),
    (
        "seq_num",
        &[("emit(inner.message(body, src))", "let e = inner.message(body, src)\nif number < 5 { emit(e) }")],
    ),
    ("seq_num", &[("emit(inner.message(body, src))", "emit(inner.message(body, self))")]),
    (
        "seq_num",
        &[(
            "emit(inner.message(body, src))",
            "emit(inner.message(body, src))\nemit(inner.message(body, src))",
        )],
    ),
    ("seq_num", &[("on start { emit(inner.start()) }", "")]),
    ("seq_num", &[("emit(inner.input(i, c))", "emit(inner.start())")]),
    ("seq_num", &[("send Numbered(number, body) to dst", "send Numbered(number, body) to self")]),
    ("seq_num", &[("next[dst] := number + 1", "next[dst] := number")]),
    ("seq_num", &[("for o in effects.outputs { output o }", "next := map[]")]),
    (
        "seq_num",
        &[(
            "let before = had_from(had, src)",
            "let before = had_from(had, src)\nif has(before, number) { had[src] := Had(0, set[]) }",
        )],
    ),
    ("reliable", &[("unacked.remove((src, number))", "unacked := map[]")]),
    ("reliable_durable", &[("on reboot { emit(inner.reboot()) }", "")]),
    ("reliable_durable", &[("emit(inner.reboot())", "emit(inner.start())")]),
    ("reliable_durable", &[("durable state had", "state had")]),
    (
        "seq_num",
        &[
            (
                "message Numbered(number: int, body: S.Message)",
                "message Numbered(number: int, body: S.Message) | Lend(input: S.Input)",
            ),
            (
                "on input i from c { emit(inner.input(i, c)) }",
                "state lent: Option<S.Input> = None\non message Lend(i) { lent := Some(i) }\non input i from c {\nbroadcast Lend(i) to Node\nemit(inner.input(lent.or(i), c))\n}",
            ),
            ("p.body is Numbered(number, _) && number", "p.body is Numbered(number, _) ==> number"),
        ],
    ),
    (
        "seq_num",
        &[
            ("to duplicating", "to upset"),
            ("state next", "durable state next"),
            ("state had", "durable state had"),
            ("on start", "timer tick every 1s\non start"),
        ],
    ),
    ("ghost", &[("send Carried(body) to dst", "send Carried(body) to dst\nsend Carried(body) to dst")]),
    ("ghost", &[("received.push((src, body))", "send Carried(body) to src")]),
    ("ghost", &[("emit(inner.message(body, src))", "if src != self { emit(inner.message(body, src)) }")]),
    ("ghost", &[("if p.body is Carried(body)]", "if p.body is Carried(body) && p.src != p.dst]")]),
    (
        "ghost",
        &[(
            "if p.body is Carried(body)]",
            "if p.body is Carried(body) && (p.src, body) not in p.dst.received]",
        )],
    ),
    ("ghost", &[("from crash to crash", "from async to flaky")]),
    ("ghost", &[("from crash to crash", "from flaky to busy")]),
    ("sessions", &[("machine := after", "machine := S.init")]),
    ("sessions", &[("S.apply(machine, input, c)", "S.apply(S.init, input, c)")]),
    (
        "sessions",
        &[
            (
                "state machine: S.State = S.init",
                "state machine: S.State = S.init\nstate before: S.State = S.init",
            ),
            ("machine := after", "machine := before\nbefore := after"),
        ],
    ),
    ("primary_backup", &[("async to async", "async to crash")]),
    ("primary_backup", &[("from async", "from restarts")]),
];

/// One crashes nodes whose timers expire, and the other repeats the packets of nodes with a timer.
const UPSET: &str = "
network upset extends async {
  var late: bool = false
  rule upset(n in nodes, t in timers(n)) { if late { timeout t at n } else { crash n } }
}
network jittery extends async {
  rule duplicate(p in packets, _t in timers(p.src)) { packets.add(p) }
}
";

/// What is proved of a changed transformer, which is called `changed`.
fn prove_changed((name, changes): Change) -> ProofReport {
    let files = verdi_tests::programs("stdlib/transformers");
    let mut texts = files.iter().map(|path| std::fs::read_to_string(path).unwrap());
    let start = format!("\ntransformer {name}(");
    let (text, start) = texts.find_map(|text| text.find(&start).map(|start| (text, start))).unwrap();
    let end = start + text[start..].find("\n}\n").unwrap() + 3;
    let mut declared = text[start..end].replacen(name, "changed", 1);
    for (right, wrong) in changes {
        assert!(declared.contains(right), "{name} has no `{right}`");
        declared = declared.replacen(right, wrong, 1);
    }
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("changed.verdi");
    std::fs::write(&path, format!("{UPSET}{declared}")).unwrap();
    prove_transformer(&[path], "changed")
}

fn none_is_proved(changes: impl Iterator<Item = Change>) {
    for change in changes {
        let report = prove_changed(change);
        assert!(!refines(&report), "{change:?}: {report:?}");
    }
}

#[test]
fn some_changes_that_make_a_transformer_wrong_are_not_proved() {
    none_is_proved(MISTAKES.into_iter().step_by(4));
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn no_change_that_makes_a_transformer_wrong_is_proved() {
    none_is_proved(MISTAKES.into_iter());
}
