//! No process stays, however a drive ends.

use std::time::{Duration, Instant};

use super::stage::{Stage, assert_ends, await_progress};
use crate::interrupt;
use crate::servers::PATIENCE;

/// The ids of `broken.py`, of its child in its group, and of its child in a session of its own.
fn processes(stage: &Stage) -> Vec<String> {
    let listed: Vec<String> = stage.folder.read("pids").split_whitespace().map(str::to_owned).collect();
    assert_eq!(listed.len(), 3);
    std::fs::remove_file(stage.folder.path("pids")).expect("it was read");
    listed
}

/// A zombie does not run: it only waits until the system takes note of its end.
fn is_running(pid: &str) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

#[track_caller]
fn assert_none_is_left(stage: &Stage) {
    let left: Vec<String> = processes(stage).into_iter().filter(|pid| is_running(pid)).collect();
    assert!(left.is_empty(), "{left:?}");
}

#[test]
#[ignore = "needs python"]
fn no_process_outlasts_a_verdict_an_error_or_an_interrupt() {
    let stage = Stage::new();
    for (variant, code) in [("", 0), ("dies_at_once", 2), ("dies_in_a_run", 2), ("rubbish", 2)] {
        stage.assert(&format!("VARIANT={variant} broken.verdi --program http"), code, &[]);
        assert_none_is_left(&stage);
    }

    let mut child = stage.start("VARIANT=silent broken.verdi --program http");
    await_progress(&mut child, "waiting at step 1");
    interrupt(&child);
    assert_ends(child, 3, &["? undecided the drive was interrupted, after 0 of 3 transitions"]);
    assert_none_is_left(&stage);
}

#[test]
#[ignore = "needs python"]
fn all_processes_end_after_a_drive_is_killed() {
    let stage = Stage::new();
    let mut child = stage.start("VARIANT=silent broken.verdi --program http");
    await_progress(&mut child, "waiting at step 1");
    child.kill().expect("it runs");
    child.wait().expect("it ends");
    let killed_at = Instant::now();
    for (pid, name) in
        processes(&stage).iter().zip(["the program", "its child", "its child in another session"])
    {
        while is_running(pid) {
            assert!(killed_at.elapsed() < PATIENCE, "{name} still runs");
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}
