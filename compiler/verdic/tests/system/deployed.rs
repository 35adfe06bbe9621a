//! The store of the examples, as an operator runs it.

#[cfg(unix)]
mod changes;
#[cfg(unix)]
mod cluster;
mod examples;
#[cfg(unix)]
mod extern_kinds;
#[cfg(unix)]
mod extern_machines;
mod faults;
#[cfg(unix)]
mod tutorial;
mod upgrades;
#[cfg(unix)]
mod workflow;

use crate::common::root;
use crate::{Ended, Folder, verdic};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Snapshots are so frequent that a node which was away needs one.
const SYSTEM: &str = "raft(sessions(KV), pre_vote: true, snapshot_every: 50, reads: true, ahead: true)";

/// What the manifest of the crate needs for the tests.
const MORE: &str = r#"
[dev-dependencies]
futures-util = "0.3"
postcard = "2"
tempfile = "3"
tokio = "1"

[profile.dev.package.verdi-runtime]
opt-level = 1
"#;

/// The profile of the emitted crates and their dependencies, which spares the compiler optional work.
const PROFILE: [(&str, &str); 6] = [
    ("CARGO_PROFILE_DEV_CODEGEN_UNITS", "2"),
    ("CARGO_PROFILE_DEV_DEBUG", "false"),
    ("CARGO_PROFILE_DEV_DEBUG_ASSERTIONS", "false"),
    ("CARGO_PROFILE_DEV_INCREMENTAL", "false"),
    ("CARGO_PROFILE_DEV_LTO", "off"),
    ("CARGO_PROFILE_DEV_OVERFLOW_CHECKS", "true"),
];

/// The tests need the types of the emitted crate, so they are compiled as its own.
const TESTS: &str = include_str!("deployed/operator.rs");

/// The folder with what clusters of the releases have written.
const RELEASE_FILES: &str = "compiler/verdic/tests/system/deployed";

#[test]
fn event_logs_of_the_releases_are_explained() {
    for (release, events) in
        [(1, "132 events of 3 nodes"), (2, "101 events of 3 nodes"), (3, "events of 3 nodes")]
    {
        let logs = [0, 1, 2]
            .map(|node| format!("{RELEASE_FILES}/release-{release}/data/replica-{node}.events.jsonl"));
        let check = ["trace", "check", "examples/kv_raft.verdi", "--system", SYSTEM];
        let ended = verdic(&[&check[..], &logs.each_ref().map(String::as_str)].concat());
        assert!(ended.code == 0 && ended.out.contains(events), "{}{}", ended.out, ended.err);
    }
}

#[test]
#[ignore = "long"]
fn an_operator_changes_restores_and_overloads_a_store() {
    passes_as("kv", "examples/kv_raft.verdi", SYSTEM, TESTS, 26);
}

#[test]
#[ignore = "long"]
fn keys_of_an_upgraded_store_expire() {
    let (folder, file) = (Folder::new(), format!("{RELEASE_FILES}/release-3/leased.verdi"));
    let ended = verdic(&["emit", &file, "--system", "LeasedStore", "--out", &folder.path("earlier")]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    let emit =
        ["examples/kv_raft.verdi", "--system", "LeasedStore", "--upgrade-from", &folder.path("earlier")];
    passes("leased", &emit, include_str!("deployed/leases.rs"), 4);
}

#[test]
#[ignore = "long"]
fn a_timer_that_faults_stops_no_node() {
    let file = format!("{RELEASE_FILES}/reminders.verdi");
    passes_as("reminding", &file, "raft(Reminders)", include_str!("deployed/reminders.rs"), 1);
}

#[test]
#[ignore = "long"]
fn a_write_behind_a_handler_that_only_reads_is_kept() {
    let file = format!("{RELEASE_FILES}/setting.verdi");
    assert_eq!(verdic(&["check", &file]).code, 0);
    passes_as("setting", &file, "Deployed", include_str!("deployed/setting.rs"), 1);
}

#[test]
fn the_emitted_lock_file_is_complete() {
    let folder = Folder::new();
    for name in ["alpha", "locks", "zulu"] {
        let out = folder.path(name);
        assert_eq!(
            verdic(&["emit", "examples/lock_server.verdi", "--system", "LockServ", "--out", &out]).code,
            0
        );
        let ended = cargo(&folder.path(name), &["tree", "--locked"]);
        assert_eq!(ended.code, 0, "{}", ended.err);
    }
}

#[test]
#[ignore = "long"]
fn nodes_wait_choose_and_are_explained() {
    let file = format!("{RELEASE_FILES}/waits.verdi");
    let folder = passes_as("guarded", &file, "Guarded", include_str!("deployed/waits.rs"), 6);
    let logs = ["Keeper", "Front"].map(|node| folder.path(&format!("guarded/{node}.jsonl")));
    let ended = verdic(&["trace", "check", &file, &logs[0], &logs[1]]);
    assert!(ended.code == 0 && ended.out.contains("events of 2 nodes"), "{}{}", ended.out, ended.err);
}

#[test]
#[ignore = "long"]
fn a_logged_handler_goes_on_after_a_crash() {
    let file = format!("{RELEASE_FILES}/resumed.verdi");
    passes_as("resumed", &file, "logged(Shop)", include_str!("deployed/resumed.rs"), 1);
}

#[test]
#[ignore = "long"]
fn virtual_time_passes_while_a_node_spins() {
    passes_as(
        "spinning",
        &format!("{RELEASE_FILES}/spin.verdi"),
        "Spinning",
        include_str!("deployed/spin.rs"),
        1,
    );
}

#[test]
#[ignore = "long"]
fn a_transformer_does_not_see_a_request_until_it_is_served() {
    let file = format!("{RELEASE_FILES}/guards.verdi");
    passes_as("turnstile", &file, "reliable_durable(Turnstile)", include_str!("deployed/guards.rs"), 5);
}

#[test]
fn a_request_that_a_node_keeps_is_no_waiting_handler() {
    let guest = r#"{"node":"Guest","n":1,"at":0,"event":"Start","sent":0,"outputs":[]}
{"node":"Guest","n":2,"at":1,"event":{"Input":{"caller":1,"input":{"Enter":{"id":7}}}},"sent":1,"outputs":[]}
"#;
    let gate = r##"{"node":"Gate","n":1,"at":0,"event":"Start","sent":0,"outputs":[]}
{"node":"Gate","n":2,"at":2,"event":{"Message":{"source":"Guest","message":{"Pass":{"id":7,"#ticket":{"#number":1}}}}},"sent":0,"outputs":[]}
{"node":"Gate","n":3,"at":3,"event":{"Input":{"caller":2,"input":"Open"}},"sent":0,"outputs":[]}
{"node":"Gate","n":4,"at":4,"event":{"Timeout":"#resume"},"chose":[0],"sent":1,"outputs":[]}
"##;
    let (folder, file) = (Folder::new(), format!("{RELEASE_FILES}/guards.verdi"));
    let logs = [folder.file("Guest.jsonl", guest), folder.file("Gate.jsonl", gate)];
    let ended = verdic(&["trace", "check", &file, "--system", "Turnstile", &logs[0], &logs[1]]);
    assert!(ended.code == 0 && ended.out.contains("6 events of 2 nodes"), "{}{}", ended.out, ended.err);
}

#[test]
#[ignore = "long"]
fn nodes_read_their_clocks_and_are_explained() {
    let file = format!("{RELEASE_FILES}/clocks.verdi");
    let folder = passes_as("rented", &file, "Rented", include_str!("deployed/clocks.rs"), 4);
    let log = |seed: u32, node: u32| folder.path(&format!("rented/runs/{seed}.{node}.events.jsonl"));
    for seed in 0..8 {
        let ended = verdic(&["trace", "check", &file, &log(seed, 0), &log(seed, 1)]);
        assert!(ended.code == 0 && ended.out.contains("events of 2 nodes"), "{}{}", ended.out, ended.err);
        assert!(ended.out.contains("is_not_too_long: a log has the clock"), "{}", ended.out);
    }
}

/// Emits a system as a crate with a name, and runs a number of tests in it. All crates share a target folder, so their names must differ.
fn passes_as(name: &str, file: &str, system: &str, tests: &str, count: usize) -> Folder {
    passes(name, &[file, "--system", system], tests, count)
}

fn shared_target() -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("deployed")
}

/// Runs Cargo in the folder of an emitted crate.
fn cargo(path: &str, args: &[&str]) -> Ended {
    let output = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .args(args)
        .current_dir(path)
        .env("CARGO_TARGET_DIR", shared_target())
        .envs(PROFILE)
        .env("RELEASE_FILES", root().join(RELEASE_FILES))
        .output();
    output.expect("there is a cargo").into()
}

/// Emits a crate with the runtime and the versions of all others, so that dependencies compile once.
/// Returns its path. Build it with its tests, whose dependencies add features to those of the runtime.
fn emit_crate(folder: &Folder, name: &str, args: &[&str]) -> String {
    let path = folder.path(name);
    let ended = verdic(&[&["emit", "--out", &path, "--runtime", "compiler/verdi-runtime"], args].concat());
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);

    let manifest = format!("{name}/Cargo.toml");
    folder.file(&manifest, folder.read(&manifest) + MORE);
    std::fs::copy(root().join("Cargo.lock"), format!("{path}/Cargo.lock")).expect("there is room");
    path
}

/// Emits a crate with any arguments of `emit`, and runs a number of tests in it.
fn passes(name: &str, emit: &[&str], tests: &str, count: usize) -> Folder {
    // Without optimization, nodes are so slow that large values cost them their leader. Only this crate is given such values.
    let profile = if emit.contains(&SYSTEM) {
        format!("\n[profile.dev.package.{name}]\nopt-level = 1\n")
    } else {
        String::new()
    };

    let folder = Folder::new();
    let path = emit_crate(&folder, name, emit);
    let inside = |path: &str| format!("{name}/{path}");
    folder.file(&inside("Cargo.toml"), folder.read(&inside("Cargo.toml")) + profile.as_str());
    std::fs::create_dir_all(folder.path(&inside("tests/store"))).expect("a new folder");
    folder.file(&inside("tests/store/mod.rs"), include_str!("deployed/store.rs"));
    folder.file(&inside("tests/store/ports.rs"), include_str!("ports.rs"));
    folder.file(&inside("tests/operator.rs"), tests);

    let Ended { code, out, err } = cargo(&path, &["test", "--test", "operator"]);
    assert!(code == 0 && out.contains(&format!(" {count} passed")), "{out}{err}");
    folder
}
