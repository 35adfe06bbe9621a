//! Real nodes on loopback: what clients observe when nodes stop and restart, and when strangers connect.

mod bench;
mod cluster;
mod commands;
mod doubles;
mod embedded;
mod folders;
mod http;
#[path = "../../compiler/verdic/tests/system/ports.rs"]
mod ports;
mod slow;
#[allow(dead_code, reason = "the program is for people as well")]
#[path = "../../compiler/verdi-runtime/examples/store.rs"]
mod store;
mod strangers;
mod succession;
mod torture;
mod trust;

use cluster::Running;
use std::path::PathBuf;
use store::{Input, Output};
use verdi_runtime::Fault;
use verdi_runtime::client::CallError;

/// The program of the store. `cargo test` builds the examples, in a folder above the tests.
fn program() -> PathBuf {
    let tests = std::env::current_exe().unwrap();
    let mut places = tests.ancestors().map(|folder| folder.join("examples/store"));
    places.find(|place| place.exists()).expect("build it: cargo build -p verdi-runtime --example store")
}

fn put(key: &str, value: &str) -> Input {
    Input::Put { key: key.into(), value: value.into() }
}

fn get(key: &str) -> Input {
    Input::Get { key: key.into() }
}

fn found(value: &str) -> Output {
    Output::Found { value: Some(value.into()) }
}

#[test]
fn nodes_that_stop_come_back_with_what_they_stored() {
    let mut nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    nodes.stop(1).unwrap();
    assert_eq!(nodes.call(put("b", "2")), Ok(Output::Stored));
    nodes.resume(1);
    nodes.stop(2).unwrap();
    assert_eq!(nodes.call(put("c", "3")), Ok(Output::Stored));
    nodes.stop(0).unwrap();
    // The follower declines each attempt. The time for the call may end during the last one: then it is unknown what came of it.
    nodes.failed_call(get("a"));
    nodes.resume(0);
    for (key, value) in [("a", "1"), ("b", "2"), ("c", "3")] {
        assert_eq!(nodes.call(get(key)), Ok(found(value)));
    }
}

#[test]
fn without_a_majority_there_is_no_answer() {
    let mut nodes = Running::start("[limits]\nrequest_ms = 1000");
    assert_eq!(nodes.call(put("a", "0")), Ok(Output::Stored));
    nodes.stop(1).unwrap();
    nodes.stop(2).unwrap();
    assert!(matches!(nodes.call(put("a", "1")), Err(CallError::Unknown(_))));
    nodes.resume(2);
    // The nodes may need more than the second that an input has.
    assert!((0..60).any(|_| nodes.call(put("a", "2")) == Ok(Output::Stored)));
}

#[test]
fn an_input_that_is_too_long_is_declined_without_being_sent() {
    let nodes = Running::start("[limits]\ninput_bytes = 100");
    let result = nodes.call(put("a", &"x".repeat(100)));
    assert!(matches!(&result, Err(CallError::Declined(why)) if why.contains("`input_bytes`")), "{result:?}");
    assert_eq!(nodes.call(put("a", &"x".repeat(80))), Ok(Output::Stored));
}

#[test]
fn a_failed_input_is_declined_and_a_failed_timer_stops_its_node() {
    let mut nodes = Running::start("");
    let failed = nodes.call(Input::Assert { holds: false });
    assert!(matches!(&failed, Err(CallError::Declined(why)) if why.contains("says so")), "{failed:?}");

    assert!(matches!(nodes.call(Input::BreakTimer), Err(CallError::Unknown(_))));
    let error = nodes.stop(0).unwrap_err();
    assert!(error.is::<Fault>(), "{error:#}");
    assert!(format!("{error:#}").contains("has broken the timer"), "{error:#}");
    nodes.resume(0);
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored), "what stopped it does not do so again");
}

#[test]
fn messages_go_as_datagrams_where_the_file_says_so() {
    let nodes =
        Running::start("transport = \"udp\"\n[security]\nsecret = { text = \"sixteen letters or more\" }");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    assert_eq!(nodes.call(get("a")), Ok(found("1")));
}

#[test]
fn events_are_written_down_where_the_file_says_so() {
    let mut nodes = Running::start("[log]\nevents = true");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    nodes.stop(0).unwrap();
    let log =
        std::fs::read_to_string(nodes.cluster.nodes[0].data.with_added_extension("events.jsonl")).unwrap();
    let events: Vec<serde_json::Value> =
        log.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!((&events[0]["n"], &events[0]["event"]), (&1.into(), &"Start".into()));
    assert!(events.iter().any(|event| event["event"]["Input"]["input"]["Put"]["key"] == "a"), "{log}");
    assert!(events.iter().any(|event| event["outputs"][0][1] == "Stored"), "{log}");
}

#[test]
fn http_takes_inputs_and_tells_of_the_node() {
    let nodes = Running::start("[log]\nstate = true");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    let (status, body) = nodes.http(0, "POST /input", r#"{"Get":{"key":"a"}}"#);
    assert_eq!((status, body.trim()), (200, r#"{"Found":{"value":"1"}}"#));
    assert_eq!(nodes.http(0, "POST /input", r#"{"Got":1}"#).0, 400);
    assert_eq!(nodes.http(1, "POST /input", r#"{"Get":{"key":"a"}}"#).0, 503);
    assert_eq!(nodes.http(0, "POST /input", r#"{"Assert":{"holds":true}}"#).0, 202);
    assert_eq!(nodes.http(0, "GET /nothing", "").0, 404);
    assert!(nodes.http(0, "GET /state", "").1.contains(r#"["a",[1,"1"]]"#));
    assert!(nodes.http(0, "GET /health", "").1.contains(r#""node":"Server[0]""#));
    let metrics = nodes.http(0, "GET /metrics", "").1;
    assert!(metrics.contains("\nverdi_inputs_total 3\n"), "{metrics}");
}
