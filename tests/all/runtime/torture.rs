//! A few seconds of torture. `verdic` judges whether histories are linearizable. These tests check that nodes fail and recover, and what
//! clients observe.

use crate::runtime::store::{Output, Store};
use crate::runtime::{get, program, put};
use std::path::Path;
use std::time::Duration;
use tempfile::TempDir;
use verdi_runtime::sim::What;
use verdi_runtime::torture::{Settings, run};

#[test]
#[ignore = "long"]
fn a_cluster_that_was_tortured_answers_again() {
    let folder = TempDir::new().unwrap();
    let inputs = (0..100).flat_map(|n| [put("a", &n.to_string()), get("a")]);
    let settings = Settings::<Store> {
        seed: 1,
        time: Duration::from_secs(5),
        recovery: Duration::from_secs(5),
        clients: 3,
        inputs: inputs.map(|input| (input.clone(), input)).collect(),
        program: program(),
        members: Vec::new(),
        successor: None,
        folder: folder.path().to_owned(),
        events: true,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let outcome = runtime.block_on(run(&settings)).unwrap();
    assert!(outcome.wrong.is_empty(), "{:?}", outcome.wrong);
    assert!(!outcome.done.is_empty());
    let stored = outcome.history.iter().filter(|moment| moment.what == What::Ok(Output::Stored)).count();
    assert!(stored > 10, "{stored}");
    assert!(events_of(folder.path(), 0) > 20);
}

/// The number of events of a node. None is missing in its log: after each restart, the node knows only events that are in the log.
fn events_of(folder: &Path, node: usize) -> u64 {
    let log = std::fs::read_to_string(folder.join(format!("{node}.events.jsonl"))).unwrap();
    log.lines().fold(0, |last, line| {
        // An incomplete line of a killed process comes directly before the first line of the next process.
        let line = &line[line.rfind("{\"node\":").unwrap()..];
        let Ok(event) = serde_json::from_str::<serde_json::Value>(line) else { return last };
        let (n, comes_back) = (event["n"].as_u64().unwrap(), event["event"] == "Reboot");
        assert!(n == last + 1 || comes_back && n <= last, "{n} follows {last}");
        n
    })
}
