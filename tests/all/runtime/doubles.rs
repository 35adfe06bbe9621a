//! A second process that runs under the name of a node, at other addresses.

use crate::runtime::cluster::{Running, free_port};
use crate::runtime::store::Output;
use crate::runtime::{found, get, put};

const SECRETS: &str = r#"[security]
secret = { text = "the secret of all clients" }
operator_secret = { text = "the secret of the operators" }"#;

/// A cluster whose file is that of `nodes`, but for the place of the last node. None of its nodes runs.
fn with_last_node_elsewhere(nodes: &Running) -> Running {
    let mut double = Running::start_some("", &[]);
    let elsewhere = double.cluster.nodes.pop().unwrap();
    double.cluster = nodes.cluster.clone();
    double.cluster.nodes[2] = elsewhere;
    double
}

fn metric(nodes: &Running, index: usize, name: &str) -> u64 {
    let metrics = nodes.http(index, "GET /metrics", "").1;
    metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')).unwrap().parse().unwrap()
}

#[test]
fn a_node_on_a_copy_of_a_folder_does_not_lock_out_the_real_one() {
    let mut nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    nodes.stop(2).unwrap();

    let mut double = with_last_node_elsewhere(&nodes);
    let [real, copy] = [&nodes, &double].map(|it| &it.cluster.nodes[2].data);
    std::fs::create_dir(copy).unwrap();
    for file in std::fs::read_dir(real).unwrap().map(Result::unwrap) {
        std::fs::copy(file.path(), copy.join(file.file_name())).unwrap();
    }

    double.resume(2);
    double.wait_for(2, "Refused by Server[0], Server[1]: Server[2] does not confirm the connection");
    nodes.resume(2);
    nodes.wait_for(2, "ready");
    double.wait_for(2, "Refused by Server[0], Server[1]: Server[2] is another process");

    // Now a write needs the real node, and its connection.
    nodes.stop(1).unwrap();
    assert_eq!(nodes.call(put("a", "2")), Ok(Output::Stored));
    assert_eq!(nodes.call(get("a")), Ok(found("2")));
}

#[test]
fn a_client_cannot_take_the_place_of_a_node_that_has_never_run() {
    let mut nodes = Running::start_some(SECRETS, &[0, 1]);
    let mut double = with_last_node_elsewhere(&nodes);
    double.cluster.security.operator_secret = None;

    double.resume(2);
    double.wait_for(2, "Server[2] does not confirm the connection");
    assert!(metric(&nodes, 0, "verdi_nodes_connected") < 2);

    nodes.resume(2);
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
}

#[test]
fn datagrams_count_only_from_the_address_of_their_node() {
    let mut nodes = Running::start(&format!("transport = \"udp\"\n{SECRETS}"));
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));

    nodes.stop(0).unwrap();
    nodes.cluster.nodes[0].peers = format!("127.0.0.1:{}", free_port());
    nodes.resume(0);
    nodes.wait_for(0, "ready");
    let counts =
        || ["verdi_messages_received_total", "verdi_strangers_total"].map(|it| metric(&nodes, 1, it));
    let [received, strangers] = counts();

    nodes.failed_call(put("a", "2"));
    let [received_later, strangers_later] = counts();
    assert!(received_later == received && strangers_later > strangers);
}
