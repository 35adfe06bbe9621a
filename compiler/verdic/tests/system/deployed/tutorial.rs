//! The tutorial, from an empty folder to a lock server that serves its clients from real processes.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use rustix::process::Signal;

use super::{PROFILE, shared_target};
use crate::Ended;
use crate::common::book::reader::Reader;
use crate::common::book::{shell, tutorial};
use crate::servers::{PATIENCE, Server, free_port};

const STATUS: &str = "target/debug/service status";

#[test]
fn the_lock_server_serves_its_clients_and_survives_a_restart() {
    let blocks = tutorial();
    let last =
        blocks.iter().position(|block| block.opening == "text,deployed").expect("it shows the answers");
    let [modelling @ .., starting, calling, answers] = &blocks[..=last] else {
        panic!("the tutorial starts the nodes, and then calls them");
    };

    let mut reader = Reader::new();
    reader.follow(modelling);
    assert!(reader.differences.is_empty(), "{}", reader.differences.join("\n"));

    // The crate shares its compiled dependencies with those of the other tests.
    let service = reader.path().join("service");
    fs::create_dir_all(shared_target()).expect("the folder can be made");
    symlink(shared_target(), service.join("target")).expect("links can be made");

    // The last command runs until it is interrupted.
    let (building, up) = starting.text.trim_end().rsplit_once('\n').expect("there are several commands");
    succeed(building, reader.path());
    use_free_ports(&service.join("cluster.toml"));
    let nodes = start(up, &service);

    let patient_calls = calling.text.replace("--node", &format!("--timeout {} --node", PATIENCE.as_secs()));
    assert_eq!(succeed(&patient_calls, reader.path()), answers.text);

    // Only the holder of the lock answers `Release`.
    drop(nodes);
    let _nodes = start(up, &service);
    let release = format!("target/debug/service release --node 'Client[1]' --timeout {}", PATIENCE.as_secs());
    assert_eq!(succeed(&release, &service), "Released\n");
}

/// Runs commands that must all succeed, and returns their output. Cargo uses the profile of the other emitted crates.
fn succeed(commands: &str, folder: &Path) -> String {
    let output = shell(&format!("set -e\n{commands}"), folder)
        .env("CARGO_TARGET_DIR", shared_target())
        .envs(PROFILE)
        .output();

    let ended = Ended::from(output.expect("there is a shell"));
    assert_eq!(ended.code, 0, "{commands}\n{}{}", ended.out, ended.err);
    ended.out
}

/// Replaces the default ports in a cluster file, which another program may be using.
fn use_free_ports(cluster: &Path) {
    let text = fs::read_to_string(cluster).expect("`init` wrote the file");
    let lines = text.lines().map(|line| match line.split_once("127.0.0.1:") {
        Some((key, _)) => format!("{key}127.0.0.1:{}\"\n", free_port()),
        None => format!("{line}\n"),
    });
    fs::write(cluster, lines.collect::<String>()).expect("the folder can be written to");
}

/// Starts the three nodes, and waits until they are ready. Dropping the result stops them as Ctrl-C does.
fn start(up: &str, service: &Path) -> Server {
    let mut nodes = Server::start(&mut shell(&format!("exec {up}"), service), Signal::INT);
    nodes.connect(|| {
        let status = Ended::from(shell(STATUS, service).output().expect("there is a shell"));
        (status.out.matches("takes part").count() == 3).then_some(())
    });
    nodes
}
