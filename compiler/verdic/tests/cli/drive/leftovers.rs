//! No process stays, however a drive ends, and only a drive starts one.

use std::time::{Duration, Instant};

use super::stage::{Stage, assert_ends, await_progress};
use crate::servers::PATIENCE;
use crate::{Folder, interrupt, verdic};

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
fn no_process_outlasts_a_verdict_an_error_or_an_interrupt() {
    let Some(stage) = Stage::new() else { return };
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
fn all_processes_end_after_a_drive_is_killed() {
    let Some(stage) = Stage::new() else { return };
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

#[test]
fn only_a_drive_runs_commands() {
    let folder = Folder::new();
    let program = r#"
system S {
  node Web { }
}

check "c" S { under async }

program "p" for S {
  node Web runs "touch started; exit 1 # {port}" { }
}
"#;
    let file = folder.file("a.verdi", program);
    let has_run = || folder.0.path().join("started").exists();
    for command in ["check", "fmt"] {
        assert_eq!(verdic(&[command, &file]).code, 0, "{command}");
        assert!(!has_run(), "{command}");
    }
    assert_eq!(verdic(&["drive", &file, "--patience", "60"]).code, 2);
    assert!(has_run());
}
