//! `check --hosts` and `worker`.

use crate::common::workers::{SECRET, Worker, hosts};
use crate::limits::{Capped, DELAY_MAX, ENDLESS, HANG_TIMEOUT};
use crate::servers::free_port;
use crate::{Folder, verdic};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::time::Duration;

fn free_address() -> String {
    format!("127.0.0.1:{}", free_port())
}

fn start(folder: &Folder, workers: usize) -> Vec<Worker> {
    (0..workers).map(|_| Worker::start(folder, &free_address())).collect()
}

const SEARCH: [&str; 6] =
    ["check", "tests/suite/peers/two_phase.verdi", "--no-tests", "--symmetry", "off", "--check"];

fn check(check: &str, flags: &[&str]) -> crate::Ended {
    verdic(&SEARCH.into_iter().chain([check]).chain(flags.iter().copied()).collect::<Vec<_>>())
}

#[test]
fn two_and_four_processes_have_the_results_of_one() {
    let folder = Folder::new();
    let workers = start(&folder, 3);
    let addresses: Vec<&str> = workers.iter().map(|worker| &*worker.address).collect();
    let counts = |ended: &crate::Ended| {
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
        let line = ended.out.lines().find(|line| line.contains(" worlds · "));
        line.expect("there are counts").to_owned()
    };
    let alone = counts(&check("2pc(8)", &[]));
    for used in [1, 3] {
        let file = hosts(&folder, &addresses[..used]);
        assert_eq!(counts(&check("2pc(8)", &["--hosts", &file])), alone, "{used} workers");
    }
}

#[test]
#[ignore = "long"]
fn a_search_that_is_stopped_says_how_it_continues() {
    let folder = Folder::new();
    let workers = start(&folder, 1);
    let (file, save) = (hosts(&folder, &[&workers[0].address]), folder.path("save"));
    let flags = ["--hosts", &file, "--time", "4", "--checkpoint", &save, "--checkpoint-every", "0.001"];
    let stopped = verdic(&[&["check", ENDLESS, "--check", "lock", "--symmetry", "off"][..], &flags].concat());
    assert!(stopped.out.contains("time limit"), "{}{}", stopped.out, stopped.err);
    // A slow machine has saved nothing by then.
    let is_saved = std::fs::read_dir(folder.path(".")).expect("it exists").flatten();
    let is_saved = is_saved.into_iter().any(|entry| entry.file_name().to_string_lossy().starts_with("save."));
    assert_eq!(stopped.out.contains("continues this search"), is_saved, "{}{}", stopped.out, stopped.err);
}

#[test]
fn a_search_continues_when_a_lost_worker_is_back() {
    // On a busy machine, the search may end before its worker is killed.
    let is_lost = |_| search_and_restart_a_worker().contains("a worker was lost");
    assert!((0..5).any(is_lost));
}

/// Returns the report, which must count all worlds.
fn search_and_restart_a_worker() -> String {
    let folder = Folder::new();
    let mut workers = start(&folder, 2);
    let file = hosts(&folder, &[&workers[0].address, &workers[1].address]);
    let save = folder.path("save");
    let search = std::thread::spawn(move || {
        check("2pc(8)", &["--hosts", &file, "--checkpoint", &save, "--checkpoint-every", "0.001"])
    });

    workers[1].line_with("searching");
    let address = workers[1].address.clone();
    drop(workers.pop());
    workers.push(Worker::start(&folder, &address));

    let ended = search.join().expect("it ends");
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("1,745,408 worlds"), "{}", ended.out);
    ended.out
}

/// Starts a search that takes minutes.
fn start_long(flags: &[&str]) -> Capped {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/suite/peers/two_phase.verdi");
    Capped::start(&[&["check", file, "--symmetry", "off", "--check", "2pc(10)"], flags].concat())
}

#[test]
fn a_worker_that_does_not_answer_prevents_no_limit() {
    stop_with_a_frozen_worker(HANG_TIMEOUT);
}

#[test]
#[ignore = "long"]
fn a_worker_that_does_not_answer_delays_no_limit() {
    stop_with_a_frozen_worker(DELAY_MAX);
}

fn stop_with_a_frozen_worker(delay_max: Duration) {
    let folder = Folder::new();
    let mut worker = start(&folder, 1).remove(0);
    let file = hosts(&folder, &[&worker.address]);
    let mut search = start_long(&["--hosts", &file]);
    worker.line_with("searching");

    let stop =
        Command::new("sh").args(["-c", "kill -STOP \"$0\"", &worker.process.id().to_string()]).status();
    assert!(stop.expect("there is a shell").success());
    search.interrupt();
    let ended = search.end_within(delay_max);
    assert!(ended.code == 3 && ended.out.contains("was interrupted"), "{}{}", ended.out, ended.err);

    // The next search waits for it to accept the connection.
    let time = Duration::from_secs(3);
    let ended = start_long(&["--hosts", &file, "--time", &time.as_secs_f64().to_string()])
        .end_within(time + delay_max);
    assert!(ended.code == 3 && ended.out.contains("time limit"), "{}{}", ended.out, ended.err);
}

#[test]
fn a_search_is_resumed_only_from_its_own_files_and_removes_no_others() {
    let folder = Folder::new();
    let mut worker = start(&folder, 1).remove(0);
    let (file, save) = (hosts(&folder, &[&worker.address]), folder.path("save"));
    let files = |folder: &str, prefix: &str| {
        let names = std::fs::read_dir(folder)
            .expect("it exists")
            .flatten()
            .map(|entry| entry.file_name().to_string_lossy().into_owned());
        names.filter(|name| name.starts_with(prefix)).collect::<std::collections::BTreeSet<_>>()
    };
    let parts = folder.path(&format!("parts-{}", worker.address.replace(':', "-")));
    let all = || (files(&folder.path("."), "save."), files(&parts, ""));
    let refused = |ended: crate::Ended, why: &str| {
        assert!(ended.code == 2 && ended.err.contains(why), "{why}: {}{}", ended.out, ended.err)
    };
    folder.file("save.9.9", "notes");
    refused(check("2pc(3)", &["--hosts", &file, "--resume", &save]), "no search with `--hosts` was saved");

    let mut search = start_long(&["--hosts", &file, "--checkpoint", &save, "--checkpoint-every", "0.001"]);
    worker.line_with("searching");
    while all().1.is_empty() {
        std::thread::sleep(Duration::from_millis(5));
    }
    search.interrupt();
    assert!(search.end_within(HANG_TIMEOUT).out.contains("continues this search"));
    worker.line_with("`2pc(10)`: ");
    let saved = all();

    refused(check("2pc(3)", &["--hosts", &file, "--resume", &save]), "belongs to another search");
    refused(check("2pc(8)", &["--hosts", &file, "--checkpoint", &save]), "belongs to another search");
    assert_eq!(check("2pc(8)", &["--hosts", &file]).code, 0);
    worker.line_with("done");
    assert_eq!(all(), saved);
    assert_eq!(folder.read("save.9.9"), "notes");

    std::fs::remove_dir_all(&parts).expect("it exists");
    refused(check("2pc(10)", &["--hosts", &file, "--resume", &save]), "does not have its part");
    assert_eq!(files(&folder.path("."), "save."), saved.0);
}

#[test]
fn strangers_are_refused() {
    let folder = Folder::new();
    let mut worker = start(&folder, 1).remove(0);
    let mut stranger = TcpStream::connect(&worker.address).expect("it listens");
    stranger.write_all(b"GET / HTTP/1.1\r\n\r\n").expect("it reads");
    let mut answer = Vec::new();
    // The connection may be reset, because not all was read.
    let _ = stranger.read_to_end(&mut answer);
    assert!(answer.is_empty(), "{answer:?}");
    assert!(worker.line_with("refused").contains("not a `verdic worker`"));

    let file = hosts(&folder, &[&worker.address]);
    folder.file("secret", "another secret for the tests");
    let ended = check("2pc(8)", &["--hosts", &file]);
    assert_eq!(ended.code, 2, "{}", ended.out);
    assert!(ended.err.contains("it uses a different secret"), "{}", ended.err);
}

#[test]
fn mistakes_in_the_file_are_explained() {
    let folder = Folder::new();
    folder.file("secret", SECRET);
    folder.file("short", "secret");
    let cases = [
        ("workers = []", "lists no workers"),
        ("workers = [\"10.0.0.2\"]", "has no port for the worker `10.0.0.2`: write `10.0.0.2:7411`"),
        ("workers = [\"a:1\", \"a:1\"]\nsecret_file = \"secret\"", "lists the worker `a:1` again"),
        ("worker = [\"a:1\"]", "unknown field `worker`"),
        ("workers = [\"a:1\"]\nsecret_file = \"short\"", "needs at least 16 characters"),
        ("workers = [\"a:1\"]\nsecret_file = \"none\"", "cannot read"),
        ("workers = [\"a:1\"]", "there is no secret"),
    ];
    for (text, why) in cases {
        let ended = check("2pc(3)", &["--hosts", &folder.file("hosts.toml", text)]);
        assert_eq!(ended.code, 2, "{text}: {}{}", ended.out, ended.err);
        assert!(ended.err.contains(why), "{why}: {}", ended.err);
    }
    // Nobody listens there.
    let file = hosts(&folder, &[&free_address()]);
    let ended = check("2pc(8)", &["--hosts", &file]);
    assert!(ended.code == 2 && ended.err.contains("cannot connect to the worker"), "{}", ended.err);
    let ended = check("2pc(3)", &["--hosts", &file, "--collapse", "dead"]);
    assert!(ended.code == 2 && ended.err.contains("keep all packets in flight"), "{}", ended.err);
    // A small search needs no help.
    assert_eq!(check("2pc(3)", &["--hosts", &file]).code, 0);
}
