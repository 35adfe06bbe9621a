//! `--memory`, `--time` and Ctrl-C hold while a history is read and searched.

use crate::limits::HANG_TIMEOUT;
use crate::{Folder, interrupt, verdic};
use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

const NO: &str = "not linearizable";

fn json(args: &[&str]) -> serde_json::Value {
    verdic(&[&["check", "--json"], args].concat()).json()
}

/// Starts a check under a cap on its address space.
fn start(history: &str, machine: &str, limits: &[&str]) -> Child {
    Command::new("sh")
        .args(["-c", "ulimit -v 4000000; exec \"$@\"", "sh", env!("CARGO_BIN_EXE_verdic")])
        .args(["check", "--history", history, "--as", machine])
        .args(limits)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("the binary was built for this test")
}

/// Waits for a check. Returns its exit code, its output, and the peak of its memory in MiB.
fn finish(mut child: Child) -> (Option<i32>, String, u64) {
    let (started, mut peak) = (Instant::now(), 0);
    while child.try_wait().expect("it can be asked").is_none() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
        let kib = status
            .lines()
            .find_map(|line| line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse().ok());
        peak = peak.max(kib.unwrap_or(0) / 1024);
        if started.elapsed() > HANG_TIMEOUT {
            child.kill().expect("it is running");
        }
        std::thread::sleep(Duration::from_millis(1));
    }
    let output = child.wait_with_output().expect("it has ended");
    (output.status.code(), String::from_utf8_lossy(&output.stdout).into(), peak)
}

fn operation(process: u64, function: &str, asked: &str, answer: &str) -> String {
    format!("{process} :invoke :{function} {asked}\n{process} :ok :{function} {answer}\n")
}

/// One client fills a queue and empties it.
fn filled_and_emptied(values: u64) -> String {
    let values = || (0..values).map(|n| n.to_string());
    let enqueues = values().map(|n| operation(0, "enqueue", &n, &n));
    enqueues.chain(values().map(|n| operation(0, "dequeue", "nil", &n))).collect()
}

#[test]
fn an_endless_history_ends_at_the_limit_on_memory() {
    read_endless_history();
}

/// Requires that the memory limit stops the check. Returns the peak in MiB.
fn read_endless_history() -> u64 {
    let mut child = start("/dev/stdin", "Register", &["--memory", "80M"]);
    let mut input = child.stdin.take().expect("it is a pipe");
    let lines = operation(0, "write", "1", "1").repeat(1000);
    let writer = std::thread::spawn(move || while input.write_all(lines.as_bytes()).is_ok() {});
    let (code, out, peak) = finish(child);
    writer.join().expect("it ends with the pipe");
    assert!(code == Some(3) && out.contains("memory limit was reached while the history was read"), "{out}");
    peak
}

#[test]
fn the_states_of_the_machine_count_as_memory() {
    search_many_states();
}

/// Requires that the memory limit stops the check. Returns the peak in MiB.
fn search_many_states() -> u64 {
    let pair = |n: u64| {
        format!("0 :invoke :enqueue {n}\n1 :invoke :enqueue 1{n}\n0 :ok :enqueue {n}\n1 :ok :enqueue 1{n}\n")
    };
    let text = (100..130).map(pair).collect::<String>() + &operation(0, "dequeue", "nil", "7");
    let folder = Folder::new();
    let (code, out, peak) = finish(start(&folder.file("queue", text), "Queue", &["--memory", "60M"]));
    assert!(code == Some(3) && out.contains("more orders than fit into memory"), "{out}");
    peak
}

#[test]
#[ignore = "long"]
fn reading_and_searching_keep_to_the_memory() {
    let reading = read_endless_history();
    assert!((1..=100).contains(&reading), "{reading} MiB");

    let searching = search_many_states();
    assert!((1..=75).contains(&searching), "{searching} MiB");
}

#[test]
fn time_and_interrupts_end_the_wait_for_a_pipe() {
    for (limits, reason) in [(&["--time", "0.1"][..], "time limit"), (&[], "interrupted")] {
        let mut child = start("/dev/stdin", "Register", limits);
        let mut input = child.stdin.take().expect("it is a pipe");
        if limits.is_empty() {
            // No pipe holds so much, so the command has begun to read.
            input.write_all(&[b' '; 1 << 17]).expect("it reads");
            interrupt(&child);
        }
        let (code, out, _) = finish(child);
        assert!(code == Some(3) && out.contains(reason), "{out}");
    }
}

#[test]
#[ignore = "long"]
fn a_long_queue_needs_little_memory() {
    let folder = Folder::new();
    // An open operation overlaps all others, so the search takes them one by one. The program and the search need about half the limit,
    // and all states together twice as much.
    for text in [filled_and_emptied(10_000), "9 :invoke :enqueue 7\n".to_owned() + &filled_and_emptied(5_000)]
    {
        let (code, out, _) = finish(start(&folder.file("queue", text), "Queue", &["--memory", "200M"]));
        assert_eq!(code, Some(0), "{out}");
    }
}

#[test]
fn operations_that_overlap_no_others_are_not_searched() {
    let folder = Folder::new();
    let file =
        folder.file("queue", filled_and_emptied(500).replace(":ok :dequeue 300\n", ":ok :dequeue 7\n"));
    let report = &json(&["--history", &file, "--as", "Queue"])["histories"][0];
    assert_eq!((&report["verdict"], &report["stuck"]["line"]), (&NO.into(), &1601.into()), "{report}");
    assert!(report["remembered"].as_u64() < Some(10), "{report}");
}

#[test]
fn large_states_are_recognized_after_they_were_forgotten() {
    let filled = (0..1000).map(|n| operation(0, "enqueue", &n.to_string(), &n.to_string()));
    // Both orders of a pair lead to the same state. The search tries the second ones when it backtracks.
    let pairs = (0..300).map(|n| {
        format!("0 :invoke :enqueue 7\n1 :invoke :dequeue nil\n0 :ok :enqueue 7\n1 :ok :dequeue {n}\n")
    });
    let text = filled.chain(pairs).collect::<String>() + &operation(0, "dequeue", "nil", "7");
    let folder = Folder::new();
    let report = &json(&["--history", &folder.file("queue", text), "--as", "Queue"])["histories"][0];
    assert_eq!((&report["verdict"], &report["stuck"]["line"]), (&NO.into(), &3201.into()));
    assert!(report["remembered"].as_u64() < Some(2500), "{}", report["remembered"]);
}
