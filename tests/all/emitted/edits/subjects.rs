//! The systems that are edited.

use serde_json::{Value, json};

#[derive(Clone)]
pub(super) struct Subject {
    pub(super) file: String,
    pub(super) system: &'static str,
    /// Pairs of a node and an input, which change the durable state.
    pub(super) inputs: Value,
    pub(super) is_machine: bool,
}

fn example(name: &str, system: &'static str, inputs: Value) -> Subject {
    Subject { file: format!("examples/{name}.verdi"), system, inputs, is_machine: false }
}

fn machine(name: &str, system: &'static str, inputs: Value) -> Subject {
    Subject { is_machine: true, ..example(name, system, inputs) }
}

pub(super) fn till() -> Subject {
    let inputs = json!([["Desk", { "Sell": { "price": 100 } }], ["Desk", { "Sell": { "price": 200 } }]]);
    Subject { file: "tests/all/emitted/edits/till.verdi".into(), system: "Till", inputs, is_machine: false }
}

/// A counter that a transformer replicates.
pub(super) fn counter(system: &'static str) -> Subject {
    let inputs = json!([["0", { "Add": { "n": 40 } }], ["0", { "Add": { "n": 2 } }]]);
    machine("counter_primary_backup", system, inputs)
}

/// The subjects of the long test. Those that compile quickly are listed several times.
pub(super) fn weighted() -> Vec<Subject> {
    let submit = |job: &str| json!(["App", { "Submit": { "job": job } }]);
    let put = |key: &str| json!(["Replica[0]", { "Put": { "key": key, "value": "stored" } }]);
    let restart = |node: &str| json!([node, { "Restart": { "with": [1, 2] } }]);

    let small = vec![
        till(),
        example("abd_register", "Register", json!([["Writer", "Write"], ["Writer", "Write"]])),
        example("paxos", "Paxos", json!([["Proposer[0]", "Propose"], ["Proposer[1]", "Propose"]])),
        example("saga", "Saga", json!([["Shop", "Order"]])),
        example("two_phase_commit", "TwoPhaseCommit", json!([["Coordinator", "Begin"]])),
    ];
    let medium = vec![
        example("damaged_log", "DamagedLog", json!([["0", "Propose"], ["0", "Sync"], ["1", "Sync"]])),
        example(
            "operation_upgrades",
            "Upgrades(replicas: 2, restarts: 2)",
            json!([restart("0"), restart("1")]),
        ),
    ];
    let large = vec![
        example("idempotency_keys", "Payments", json!([["Client", "Pay"]])),
        example("job_queue", "Jobs", json!([submit("resize"), submit("crop")])),
        example("operator", "Operator", json!([["Admin", { "Delete": { "name": 0 } }]])),
        machine("kv_raft", "raft(KV, snapshot_every: 2)", json!([put("a"), put("b"), put("c"), put("d")])),
        counter("raft(Counter)"),
        counter("primary_backup_durable(Counter)"),
    ];
    [&small, &medium, &large, &small, &medium, &small].into_iter().flatten().cloned().collect()
}
