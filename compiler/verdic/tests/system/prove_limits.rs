//! Proofs end at `--time`, at `--memory` and at the first Ctrl-C, and show their progress until then.

use crate::common::solvers::path_without_solvers;
use crate::{Folder, interrupt, verdic};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

/// `verdic` under a `ulimit`.
fn limited(limit: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("ulimit {limit} && exec \"$0\" \"$@\""), env!("CARGO_BIN_EXE_verdic")]);
    command.env("PATH", path_without_solvers());
    command
}

/// Kills a proof that goes on after it is stopped. It counts processor seconds, which a busy machine does not
/// use up, and one of them would do.
const PATIENCE: &str = "-t 20";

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

/// The report of an [endless] proof under a `ulimit`.
fn report_of_endless(limit: &str, flags: &[&str]) -> Value {
    let folder = Folder::new();
    let args = ["prove", &endless(&folder, ""), "--only", "agreement", "--json"];
    let out = limited(limit).args(args).args(flags).output().expect("there is a shell");
    serde_json::from_slice(&out.stdout).expect("a report")
}

#[test]
fn a_proof_ends_at_its_time() {
    assert_eq!(stopped(&report_of_endless(PATIENCE, &["--time", "0.5"])), "time");
    let ended = verdic(&["prove", "--generic", "seq_num", "--time", "0.000001", "--json"]);
    assert_eq!((&ended.json()["proofs"][0]["stopped"], ended.code), (&"time".into(), 3));
}

#[test]
#[cfg(target_os = "linux")]
fn a_proof_ends_at_its_memory_under_a_cap() {
    assert_eq!(stopped(&report_of_endless("-v 2000000", &["--memory", "60M"])), "memory");
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "long"]
fn the_default_limit_of_a_proof_is_below_a_cap() {
    assert_eq!(stopped(&report_of_endless("-v 1000000", &[])), "memory");
}

#[test]
fn a_proof_shows_its_progress_and_ends_at_the_first_interrupt() {
    let folder = Folder::new();
    let mut child = limited(PATIENCE)
        .args(["prove", &endless(&folder, ""), "--only", "agreement", "--json"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary was built for this test");
    let mut lines = BufReader::new(child.stderr.take().expect("it is a pipe")).lines();
    // The causes of the failed induction may come first.
    let progress = lines.by_ref().map_while(Result::ok).find(|line| line.contains(" s, "));
    assert!(progress.as_ref().is_some_and(|line| line.contains("Paxos")), "{progress:?}");
    interrupt(&child);
    let out = child.wait_with_output().expect("it ends");
    assert_eq!(stopped(&serde_json::from_slice(&out.stdout).expect("a report")), "interrupted");
}

#[test]
fn the_limits_of_a_check_hold_for_its_proofs() {
    let folder = Folder::new();
    let check = "check \"endless\" Paxos(1, 1) { under busy; bound depth <= 1; proves agreement }";
    let file = endless(&folder, check);
    let stops_the_proof = |flag: &str, value: &str, limit: &str| {
        let ended = verdic(&["check", &file, "--check", "endless", "--no-tests", flag, value, "--json"]);
        assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
        ended.json()["checks"][0]["reason"].to_string().contains(&format!("the proof reached the {limit}"))
    };
    // On a slow machine, the time may be over before the proof begins.
    assert!(["0.5", "4", "30"].into_iter().any(|seconds| stops_the_proof("--time", seconds, "time limit")));
    assert!(stops_the_proof("--memory", "100M", "memory limit"));
}

#[test]
fn a_solver_that_does_not_answer_is_stopped() {
    use std::os::unix::fs::PermissionsExt;
    let folder = Folder::new();
    let log = folder.file("log", "");
    let script = format!(
        "#!/bin/sh\necho asked >> '{log}'\nfor _ in $(seq 600); do sleep 0.1; done\necho ended >> '{log}'\n"
    );
    let solver = folder.file("solver", script);
    std::fs::set_permissions(&solver, std::fs::Permissions::from_mode(0o755)).expect("a file of this test");
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/proofs/protocols/bank.verdi");
    let mut child = limited(PATIENCE)
        .args(["prove", file, "--check-with", &solver, "--json"])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("there is a shell");
    while folder.read("log").is_empty() {
        assert!(child.try_wait().expect("it is a child").is_none(), "the solver was not asked");
        std::thread::sleep(Duration::from_millis(10));
    }
    interrupt(&child);
    let out = child.wait_with_output().expect("it ends");
    assert_eq!(stopped(&serde_json::from_slice(&out.stdout).expect("a report")), "interrupted");
    assert!(!folder.read("log").contains("ended"));
}
