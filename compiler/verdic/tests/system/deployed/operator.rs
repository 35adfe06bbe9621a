//! Runs a cluster of this store on this machine, and does what operators and loads do to it.

mod store;

use futures_util::future::join_all;
use kv::{Input, Member, Node, Output};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};
use store::{PATIENCE, Store, release_files, store_of_release};
use verdi_runtime::client::{Client, Options};
use verdi_runtime::cluster::Cluster;

impl Store {
    fn file(&self) -> PathBuf {
        self.folder.path().join("cluster.toml")
    }

    fn signal(&self, node: usize, name: &str) {
        let process = self.nodes[node].as_ref().unwrap().id().to_string();
        assert!(Command::new("sh").args(["-c", "kill -s $0 $1", name, &process]).status().unwrap().success());
    }

    /// Waits until a node has ended.
    fn exit_code(&mut self, node: usize) -> Option<i32> {
        let (since, process) = (Instant::now(), self.nodes[node].as_mut().unwrap());
        while process.try_wait().unwrap().is_none() {
            assert!(since.elapsed() < PATIENCE, "the node goes on");
            std::thread::sleep(Duration::from_millis(50));
        }
        process.wait().unwrap().code()
    }

    /// Flips a bit in the last write of a log. The records of its end are in the last two blocks.
    fn damage_last_write(&self, node: usize) {
        let files = std::fs::read_dir(self.data(node)).unwrap().map(|entry| entry.unwrap().path());
        let log = files
            .filter(|path| path.file_name().unwrap().to_string_lossy().starts_with("log-"))
            .max()
            .unwrap();
        let mut bytes = std::fs::read(&log).unwrap();
        let last = bytes[..1 << 20].iter().rposition(|byte| *byte != 0).unwrap();
        bytes[last] ^= 1;
        std::fs::write(log, bytes).unwrap();
    }

    /// Makes an entry with the value of `a` the last write of these nodes. The first input of a node writes more.
    fn end_logs_with(&self, value: &str, nodes: &[&str]) {
        for value in ["earlier", value] {
            self.eventually(&["put", "a", value]);
            nodes.iter().for_each(|node| drop(self.eventually(&["get", "a", "--node", node])));
        }
    }

    /// Repeats an input while the node declines it, or has no answer in time.
    fn post_until_taken(&self, headers: &str, input: &str) -> String {
        let since = Instant::now();
        loop {
            let response = self.http("POST /input", headers, input);
            if response.starts_with("HTTP/1.0 200 ") {
                return response;
            }
            assert!(response.starts_with("HTTP/1.0 50") && since.elapsed() < PATIENCE, "{response}");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    fn client(&self) -> Client<Member> {
        let cluster = Cluster::read::<Node>(&self.file()).unwrap();
        Client::new(&cluster, Options { patience: PATIENCE, ..Options::default() }).unwrap()
    }
}

fn put(key: &str, value: &str) -> Input {
    Input::Put { key: key.into(), value: value.into() }
}

fn run(test: impl Future<Output = ()>) {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(test);
}

#[test]
fn a_misspelt_field_is_no_input() {
    let input = r#"{"CompareAndSet":{"key":"a","expect":"old","value":"new"}}"#;
    let (text, is_right) = Store::new().run(&["call", input]);
    assert!(!is_right && text.contains("unknown field `expect`"), "{text}");
}

#[test]
fn members_change_and_leaders_hand_over() {
    let mut store = Store::start();
    store.succeeds(&["put", "a", "1", "--timeout", "60"]);
    assert_eq!(
        store.succeeds(&["remove-server", "Replica[2]", "--timeout", "60"]),
        "Replica[2] is not a member\n"
    );
    store.wait("takes part, and relies on Replica[0], Replica[1]\n", 2);
    assert_eq!(store.succeeds(&["add-server", "Replica[2]", "--timeout", "60"]), "Replica[2] is a member\n");
    for node in ["Replica[1]", "Replica[0]"] {
        assert_eq!(store.succeeds(&["transfer", node, "--timeout", "60"]), format!("{node} leads\n"));
    }
    store.kill(2);
    store.succeeds(&["remove-server", "Replica[2]", "--timeout", "60"]);

    // On a busy machine, the time may be over before a node has answered.
    let attempts = ["4", "8", "16", "60"].into_iter();
    let (told, is_done) = attempts
        .map(|timeout| store.run(&["add-server", "Replica[2]", "--timeout", timeout]))
        .find(|(told, _)| !told.contains("did not answer"))
        .expect("a node answers");
    assert!(!is_done && told.contains("no effect") && told.contains("Replica[2] is down"), "{told}");

    store.serve(2);
    store.succeeds(&["add-server", "Replica[2]", "--timeout", "60"]);
    assert_eq!(store.succeeds(&["get", "a", "--node", "2", "--timeout", "60"]), "Found(value: \"1\")\n");
}

/// The latest term that any node knows.
fn term(status: &str) -> u64 {
    let terms = status.split("term ").skip(1).filter_map(|rest| rest.split(',').next()?.parse().ok());
    terms.max().unwrap()
}

#[test]
fn a_node_that_was_away_gets_a_snapshot() {
    let mut store = Store::start();
    store.succeeds(&["put", "a", "1", "--timeout", "60"]);
    store.succeeds(&["transfer", "Replica[0]", "--timeout", "60"]);
    store.kill(2);
    let before = store.succeeds(&["status"]);
    run(async {
        let client = store.client();
        let value = "v".repeat(100_000);
        for round in 0..10 {
            let keys: Vec<String> = (0..20).map(|key| format!("{round} {key}")).collect();
            for stored in join_all(keys.iter().map(|key| client.call(put(key, &value)))).await {
                assert_eq!(stored, Ok(Output::Stored));
            }
        }
    });
    store.serve(2);
    let found = store.succeeds(&["get", "9 19", "--node", "2", "--timeout", "60"]);
    assert!(found.starts_with("Found"), "{found}");
    let after = store.wait("takes part", 3);
    // A busy machine may cost the leader its role, but not again and again.
    assert!(term(&after) < term(&before) + 5, "{before}{after}");
}

#[test]
fn large_values_of_many_clients_are_stored() {
    let store = Store::start();
    run(async {
        let (client, value) = (store.client(), "v".repeat(1_000_000));
        let keys: Vec<String> = (0..40).map(|key| key.to_string()).collect();
        let stored = join_all(keys.iter().map(|key| client.call(put(key, &value)))).await;
        assert_eq!(stored, vec![Ok(Output::Stored); keys.len()]);
    });
}

#[test]
fn clients_of_a_restored_store_begin_again() {
    let mut store = Store::start();
    run(async {
        assert_eq!(store.client().call(put("a", "1")).await, Ok(Output::Stored));
        // The backup lacks the first node, which clients ask first.
        store.kill(0);
        store.succeeds(&["backup", "copy", "--without", "0"]);
        // This session is lost. Its number will be that of the next client.
        let before = store.client();
        assert_eq!(before.call(put("a", "2")).await, Ok(Output::Stored));

        let toml = std::fs::read_to_string(store.file()).unwrap();
        (0..3).for_each(|node| store.kill(node));
        std::fs::write(store.file(), toml.replace("data = \"", "data = \"restored/")).unwrap();
        store.succeeds(&["restore", "copy"]);
        (0..3).for_each(|node| store.serve(node));
        let after = store.client();
        assert_eq!(after.call(Input::Get { key: "a".into() }).await, Ok(Output::Found { value: "1".into() }));
        assert_eq!(after.call(put("b", "1")).await, Ok(Output::Stored));
        assert_eq!(before.call(put("c", "1")).await, Ok(Output::Stored));
        assert_eq!(after.call(Input::Get { key: "c".into() }).await, Ok(Output::Found { value: "1".into() }));
        assert_eq!(before.call(put("c", "2")).await, Ok(Output::Stored));
        assert_eq!(after.call(put("c", "3")).await, Ok(Output::Stored));
        assert_eq!(after.call(Input::Get { key: "c".into() }).await, Ok(Output::Found { value: "3".into() }));
    });
}

#[test]
fn a_removal_that_loses_the_majority_is_refused() {
    let mut store = Store::start();
    store.eventually(&["put", "a", "1"]);
    store.kill(2);
    std::fs::remove_dir_all(store.data(2)).unwrap();
    store.serve(2);
    store.wait("its data folder is new", 1);
    let (told, is_done) = store.run(&["remove-server", "Replica[1]", "--timeout", "60"]);
    assert!(!is_done && told.contains("no majority of the members would be left"), "{told}");
    store.eventually(&["remove-server", "Replica[2]"]);
    store.eventually(&["add-server", "Replica[2]"]);
    assert_eq!(store.eventually(&["get", "a", "--node", "2"]), "Found(value: \"1\")\n");
}

#[test]
fn one_node_restores_a_cluster_twice() {
    let mut store = Store::start();
    store.eventually(&["put", "a", "1"]);
    store.eventually(&["get", "a", "--node", "0"]);
    (1..3).for_each(|node| store.kill(node));
    let minority = ["backup", "copy", "--without", "1", "--without", "2"];
    let stopped_minority = ["backup", "copy", "--without", "0", "--without", "2"];
    for command in [minority, stopped_minority] {
        let (told, is_made) = store.run(&command);
        assert!(!is_made && told.contains("leave out a majority of the members"), "{told}");
    }
    assert!(!store.folder.path().join("copy").exists());

    store.succeeds(&[&minority[..], &["--accept-loss"]].concat());
    run(async {
        let (first, second) = (store.client(), store.client());
        store.restore("copy");
        assert_eq!(first.call(put("b", "1")).await, Ok(Output::Stored));
        store.restore("copy");
        // It gets the number that the first client had.
        for value in ["1", "2"] {
            assert_eq!(second.call(put("c", value)).await, Ok(Output::Stored));
        }
        assert_eq!(first.call(put("d", "1")).await, Ok(Output::Stored));
    });
    for key in ["a", "d"] {
        assert_eq!(store.eventually(&["get", key]), "Found(value: \"1\")\n");
    }
}

#[test]
fn a_node_stops_rather_than_drop_what_a_majority_has_lost() {
    keeps_what_a_majority_has_lost(false);
}

#[test]
fn a_node_that_was_only_suspended_keeps_what_a_majority_has_lost() {
    keeps_what_a_majority_has_lost(true);
}

fn keeps_what_a_majority_has_lost(is_suspended: bool) {
    let mut store = Store::start();
    store.eventually(&["transfer", "Replica[0]"]);
    // Node 1 is put back to a copy that has its current mark, as one does that is made while it runs.
    (1..3).for_each(|node| store.kill(node));
    let (copy, marks) = (store.folder.path().join("copy"), store.data(1).join("folders"));
    assert!(Command::new("cp").arg("-a").args([store.data(1), copy.clone()]).status().unwrap().success());
    store.serve(1);
    for value in ["1", "2", "3"] {
        store.eventually(&["put", "a", value]);
    }
    if is_suspended {
        store.signal(0, "STOP")
    } else {
        store.kill(0)
    }
    store.kill(1);
    std::fs::copy(marks, copy.join("folders")).unwrap();
    std::fs::remove_dir_all(store.data(1)).unwrap();
    std::fs::rename(copy, store.data(1)).unwrap();
    (1..3).for_each(|node| store.serve(node));
    assert_eq!(store.eventually(&["get", "a", "--node", "1"]), "Missing\n");
    if is_suspended {
        store.signal(0, "CONT")
    } else {
        store.serve(0)
    }
    assert_eq!(store.exit_code(0), Some(3));

    // A service manager starts it again.
    store.serve(0);
    store.wait("talks to nobody", 1);
    store.eventually(&["put", "a", "later"]);
    let (told, is_made) = store.run(&["backup", "mixed"]);
    assert!(!is_made && told.contains("only one history"), "{told}");
    store.succeeds(&["backup", "kept", "--without", "1", "--without", "2", "--accept-loss"]);
    store.restore("kept");
    assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"3\")\n");
}

#[test]
fn damage_to_the_last_write_is_refused_after_a_clean_stop() {
    let mut store = Store::start();
    store.eventually(&["transfer", "Replica[0]"]);
    store.eventually(&["put", "a", "the last value"]);
    store.signal(0, "TERM");
    assert_eq!(store.exit_code(0), Some(0));
    store.damage_last_write(0);
    store.serve(0);
    assert_eq!(store.exit_code(0), Some(4));
    assert!(store.log(0).contains("is damaged"), "{}", store.log(0));
}

#[test]
fn a_node_that_has_lost_its_last_write_elects_nobody_who_lacks_it() {
    let mut store = Store::start();
    store.eventually(&["transfer", "Replica[0]"]);
    store.kill(2);
    store.end_logs_with("kept", &["0", "1"]);
    (0..2).for_each(|node| store.kill(node));
    store.damage_last_write(1);
    (1..3).for_each(|node| store.serve(node));
    store.wait("last log entries may be missing", 1);
    let (told, is_answered) = store.run(&["get", "a", "--timeout", "2"]);
    assert!(!is_answered, "{told}");

    // A volume that is not mounted says nothing about the write.
    let away = store.data(0).with_extension("away");
    std::fs::rename(store.data(0), &away).unwrap();
    store.serve(0);
    let (told, is_answered) = store.run(&["get", "a", "--timeout", "2"]);
    assert!(!is_answered, "{told}");
    store.kill(0);
    std::fs::remove_dir_all(store.data(0)).unwrap();
    std::fs::rename(away, store.data(0)).unwrap();

    store.serve(0);
    assert_eq!(store.eventually(&["get", "a", "--node", "1"]), "Found(value: \"kept\")\n");
    store.eventually(&["transfer", "Replica[1]"]);
}

#[test]
fn a_node_in_doubt_does_not_wait_for_one_that_was_removed() {
    let mut store = Store::start();
    store.eventually(&["remove-server", "Replica[2]"]);
    store.kill(2);
    store.end_logs_with("torn", &["0", "1"]);
    (0..2).for_each(|node| store.kill(node));
    (0..2).for_each(|node| store.damage_last_write(node));
    (0..2).for_each(|node| store.serve(node));
    store.eventually(&["put", "b", "1"]);
}

#[test]
fn a_leader_that_stays_lets_a_lost_write_be_repaired() {
    let mut store = Store::start();
    store.eventually(&["transfer", "Replica[0]"]);
    store.end_logs_with("kept", &["0", "1"]);
    store.kill(1);
    store.damage_last_write(1);
    store.serve(1);
    assert_eq!(store.eventually(&["get", "a", "--node", "1"]), "Found(value: \"kept\")\n");
}

#[test]
fn a_follower_whose_disk_went_back_catches_up() {
    let mut store = Store::start();
    store.eventually(&["transfer", "Replica[0]"]);
    store.end_logs_with("old", &["0", "1", "2"]);
    let copy = store.folder.path().join("copy");
    store.signal(1, "STOP");
    assert!(Command::new("cp").arg("-a").args([store.data(1), copy.clone()]).status().unwrap().success());
    store.signal(1, "CONT");

    store.end_logs_with("new", &["0", "1", "2"]);
    store.kill(1);
    std::fs::remove_dir_all(store.data(1)).unwrap();
    std::fs::rename(copy, store.data(1)).unwrap();

    store.serve(1);
    assert_eq!(store.eventually(&["get", "a", "--node", "1"]), "Found(value: \"new\")\n");
}

#[test]
fn a_cluster_comes_back_if_all_last_writes_are_missing() {
    let mut store = Store::start();
    store.end_logs_with("torn", &["0", "1", "2"]);
    (0..3).for_each(|node| store.kill(node));
    (0..3).for_each(|node| store.damage_last_write(node));
    (0..3).for_each(|node| store.serve(node));
    store.eventually(&["put", "b", "1"]);
}

#[test]
fn a_session_forgets_the_large_answer_of_a_command() {
    let store = Store::start();
    store.eventually(&["put", "a", &"v".repeat(50_000)]);
    // A snapshot follows.
    for _ in 0..26 {
        assert!(store.eventually(&["compare-and-set", "a", "null", "mine"]).starts_with("Differs"));
    }
    store.succeeds(&["backup", "copy"]);
    let bytes = std::fs::metadata(store.folder.path().join("copy")).unwrap().len();
    assert!(bytes < 3 * 12 * 50_000, "{bytes}");
}

#[test]
fn an_http_client_can_tell_that_the_store_was_restored() {
    let mut store = Store::start();
    store.eventually(&["put", "a", "1", "--node", "0"]);
    let nested = r#"{"Request":{"client":1,"number":9,"done":9,"input":"Register"}}"#;
    let response = store.http("POST /input", "", nested);
    assert!(
        response.contains(" 400 ") && response.contains("only carry an input of the machine"),
        "{response}"
    );
    let epoch = response.lines().find(|line| line.starts_with("verdi-epoch")).unwrap().to_owned() + "\r\n";
    assert!(store.http("POST /input", &epoch, nested).contains(" 400 "));

    store.succeeds(&["backup", "copy"]);
    store.restore("copy");
    for node in ["2", "1", "0"] {
        store.eventually(&["get", "a", "--node", node]);
    }
    let response = store.http("POST /input", &epoch, r#"{"Delete":{"key":"a"}}"#);
    assert!(response.contains(" 412 "), "{response}");

    // Only a request with the number of a session needs the header.
    let numbered = r#"{"Request":{"client":1,"number":9,"done":9,"input":{"Delete":{"key":"a"}}}}"#;
    let response = store.http("POST /input", "", numbered);
    assert!(response.contains(" 428 ") && response.contains("`client`"), "{response}");
    assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"1\")\n");

    let registered = store.post_until_taken("", r#""Register""#);
    let epoch = registered.lines().find(|line| line.starts_with("verdi-epoch")).unwrap().to_owned() + "\r\n";
    assert!(store.post_until_taken(&epoch, numbered).ends_with("\"Deleted\"\n"));
}

#[test]
fn silent_connections_do_not_hide_the_metrics() {
    let mut store = Store::new();
    let cluster = std::fs::read_to_string(store.file()).unwrap() + "\n[limits]\nconnections = 4\n";
    std::fs::write(store.file(), cluster).unwrap();
    store.serve(0);
    store.wait("does not take part", 1);
    let _silent: Vec<TcpStream> = (0..40).map(|_| store.connect_http()).collect();
    let metrics = store.http("GET /metrics", "", "");
    for name in
        ["disk_free_bytes", "open_files_limit", "clock_offset_seconds", "log_us_total", "log_seconds_total"]
    {
        assert!(metrics.contains(&format!("\nverdi_{name} ")), "{name}: {metrics}");
    }
    assert!(metrics.contains("verdi_state_elements{field=\"machine.sessions\"} 0"), "{metrics}");
}

#[test]
fn idle_connections_leave_descriptors_for_the_data() {
    let mut store = Store::new();
    let mut limited = Command::new("sh");
    limited.args(["-c", "ulimit -n 180 && exec $0 serve 0 2> 0.log"]).arg(store.command(&[]).get_program());
    store.nodes[0] = Some(limited.current_dir(store.folder.path()).spawn().unwrap());
    (1..3).for_each(|node| store.serve(node));
    store.wait("takes part", 3);
    assert!(store.log(0).contains("takes 20 connections at each port instead of 1024"), "{}", store.log(0));

    let place = Cluster::read::<Node>(&store.file()).unwrap().nodes.remove(0);
    let addresses = [place.http.unwrap(), place.peers];
    let idle: Vec<_> = addresses.iter().cycle().take(200).map(|to| TcpStream::connect(to).unwrap()).collect();
    // It writes the new mark of this node to a file.
    store.kill(1);
    store.serve(1);
    store.wait("takes part", 3);
    assert!(!store.log(0).contains("open files"), "{}", store.log(0));
    drop(idle);
    store.eventually(&["transfer", "Replica[0]"]);
}

#[test]
fn the_simulated_operator_does_no_harm() {
    let report = Store::new().succeeds(&["simulate", "--seeds", "20"]);
    for command in ["lost-disk", "members", "upgrade", "wrong-program", "old-copy", "restore"] {
        assert!(report.contains(command), "{report}");
    }
}

#[test]
fn a_backup_does_not_mix_a_restored_cluster_with_the_one_before() {
    let mut store = Store::start();
    store.eventually(&["put", "a", "1"]);
    store.succeeds(&["backup", "first"]);
    (0..3).for_each(|node| store.kill(node));
    (0..2).for_each(|node| std::fs::remove_dir_all(store.data(node)).unwrap());
    std::fs::create_dir_all(store.data(0).join("lost+found")).unwrap();
    store.succeeds(&["restore", "first", "--node", "0", "--node", "1"]);
    (1..3).for_each(|node| store.serve(node));
    store.wait("takes part", 2);
    let (told, is_made) = store.run(&["backup", "second", "--without", "0"]);
    assert!(!is_made && told.contains("belong to different clusters"), "{told}");
}

/// It ran `put a 1`, `put a 2`, and `kill -9`.
#[test]
fn folders_of_the_first_release_open() {
    assert_eq!(store_of_release("release-1").eventually(&["get", "a"]), "Found(value: \"2\")\n");
}

/// It ran `put early 1`, enough puts for a snapshot, `put a 2`, and `kill -9`. Only one folder is kept.
#[test]
fn a_snapshot_of_the_first_release_opens() {
    let mut store = store_of_release("release-1/with-snapshot");
    let since = Instant::now();
    while !store.run(&["backup", "saved", "--without", "0", "--without", "2", "--accept-loss"]).1 {
        assert!(since.elapsed() < PATIENCE);
    }
    store.restore("saved");
    assert_eq!(store.eventually(&["get", "early"]), "Found(value: \"1\")\n");
    assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"2\")\n");
}

/// It ran `put a 1`, a backup, `put a 2`, and `kill -9`.
#[test]
fn folders_and_backups_of_the_second_release_open() {
    let mut store = store_of_release("release-2");
    assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"2\")\n");
    store.restore(release_files("release-2/backup").to_str().unwrap());
    assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"1\")\n");
}

/// It ran the same.
#[test]
fn folders_and_backups_of_the_third_release_open() {
    let mut store = store_of_release("release-3");
    assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"2\")\n");
    store.restore(release_files("release-3/backup").to_str().unwrap());
    assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"1\")\n");
}

#[test]
fn a_deeply_nested_request_is_no_input() {
    let request = Input::Request { client: 1, number: 1, done: 1, input: Box::new(Input::Register) };
    let mut buffer = [0; 16];
    let (inner, wrapper) = postcard::to_slice(&request, &mut buffer).unwrap().split_last().unwrap();
    let nested = |depth: usize| postcard::from_bytes::<Input>(&[wrapper.repeat(depth), vec![*inner]].concat());
    assert!(nested(100).is_ok() && nested(200_000).is_err());
}
