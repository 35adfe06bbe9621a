//! Proofs end at `--time`, at `--memory` and at the first Ctrl-C, and show their progress until then.

use crate::{Folder, interrupt, verdic};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// A second would do on a machine that runs nothing else.
const PATIENCE: Duration = Duration::from_secs(10);

/// A file with Paxos and some more text, but without its proof by hand. The search for one takes minutes and gigabytes.
fn endless(folder: &Folder, more: &str) -> String {
    let example = include_str!("../../../../examples/paxos.verdi");
    let (system, _) = example.split_once("\nproof Paxos").expect("the example has a proof");
    folder.file("paxos.verdi", format!("{system}\n{more}"))
}

/// Why the first proof of a report stopped. None of its invariants has a result.
fn stopped(report: &Value) -> &Value {
    let proof = &report["proofs"][0];
    let properties = proof["properties"].as_array().expect("a list");
    assert!(
        !properties.is_empty() && properties.iter().all(|it| it["verdict"] == "inconclusive"),
        "{report}"
    );
    assert_eq!((&proof["refused"], &report["exit_code"]), (&Value::Null, &3.into()));
    &proof["stopped"]
}

#[test]
fn a_proof_ends_at_its_time() {
    let (folder, began) = (Folder::new(), Instant::now());
    let ended = verdic(&["prove", &endless(&folder, ""), "--only", "agreement", "--time", "0.5", "--json"]);
    assert!(began.elapsed() < PATIENCE);
    assert_eq!(stopped(&ended.json()), "time");
    let ended = verdic(&["prove", "--generic", "seq_num", "--time", "0.01", "--json"]);
    assert_eq!((&ended.json()["proofs"][0]["stopped"], ended.code), (&"time".into(), 3));
}

#[cfg(target_os = "linux")]
fn ends_at_its_memory(cap_kib: u64, flags: &str) {
    let script = format!("ulimit -v {cap_kib} && exec \"$0\" prove \"$1\" --only agreement --json {flags}");
    let folder = Folder::new();
    let out = Command::new("sh")
        .args(["-c", &script, env!("CARGO_BIN_EXE_verdic"), &endless(&folder, "")])
        .output();
    let out = out.expect("there is a shell");
    assert_eq!(stopped(&serde_json::from_slice(&out.stdout).expect("a report")), "memory");
}

#[test]
#[cfg(target_os = "linux")]
fn a_proof_ends_at_its_memory_under_a_cap() {
    ends_at_its_memory(2_000_000, "--memory 100M");
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "takes a while: tests/long runs it"]
fn the_default_limit_of_a_proof_is_below_a_cap() {
    ends_at_its_memory(1_000_000, "");
}

#[test]
fn a_proof_shows_its_progress_and_ends_at_the_first_interrupt() {
    let folder = Folder::new();
    let mut child = Command::new(env!("CARGO_BIN_EXE_verdic"))
        .args(["prove", &endless(&folder, ""), "--only", "agreement", "--time", "60", "--json"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary was built for this test");
    let mut lines = BufReader::new(child.stderr.take().expect("it is a pipe")).lines();
    let line = lines.next().expect("a line of progress").expect("it is text");
    assert!(line.contains("Paxos") && line.contains(" s, "), "{line}");
    interrupt(&child);
    let began = Instant::now();
    let out = child.wait_with_output().expect("it ends");
    assert!(began.elapsed() < PATIENCE);
    assert_eq!(stopped(&serde_json::from_slice(&out.stdout).expect("a report")), "interrupted");
}

#[test]
fn the_limits_of_a_check_hold_for_its_proofs() {
    let folder = Folder::new();
    let check = "check \"endless\" Paxos(1, 1) { under busy; bound depth <= 1; proves agreement }";
    let file = endless(&folder, check);
    for (flag, value, limit) in [("--time", "0.5", "time limit"), ("--memory", "100M", "memory limit")] {
        let ended = verdic(&["check", &file, "--check", "endless", "--no-tests", flag, value, "--json"]);
        let reason = ended.json()["checks"][0]["reason"].to_string();
        assert!(ended.code == 3 && reason.contains(&format!("the proof reached the {limit}")), "{reason}");
    }
}

#[test]
fn a_solver_that_does_not_answer_is_stopped() {
    use std::os::unix::fs::PermissionsExt;
    let folder = Folder::new();
    let solver = folder.file("solver", "#!/bin/sh\nexec sleep 60\n");
    std::fs::set_permissions(&solver, std::fs::Permissions::from_mode(0o755)).expect("a file of this test");
    let began = Instant::now();
    let file = "tests/proofs/bank.verdi";
    let ended = verdic(&["prove", file, "--check-with", &solver, "--time", "1", "--json"]);
    assert!(began.elapsed() < PATIENCE);
    assert_eq!(stopped(&ended.json()), "time");
}
