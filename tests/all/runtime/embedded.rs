//! Nodes inside a program that runs tokio.

use crate::runtime::cluster::Running;
use crate::runtime::store::{Input, LEADER, Output, Server, Store};
use crate::runtime::{found, get, put};
use std::time::Duration;
use verdi_runtime::Fault;
use verdi_runtime::process::Identity;
use verdi_runtime::serve::{Answer, Handle, serve_until, spawn};

/// The answer of a node that no longer waits for others.
async fn answer(node: Handle<Store>, input: Input) -> Answer<Output> {
    for _ in 0..6000 {
        match node.input(input.clone()).await {
            Answer::Declined => tokio::time::sleep(Duration::from_millis(10)).await,
            answer => return answer,
        }
    }
    Answer::Declined
}

#[tokio::test]
async fn a_handle_takes_inputs_shows_the_state_and_stops_its_node() {
    let running = Running::start_some("[limits]\nrequest_ms = 60000", &[]);
    let start =
        async |index| spawn::<Store>(running.cluster.clone(), Server::from_index(index).unwrap()).await;
    let (leader, follower, other) =
        (start(0).await.unwrap(), start(1).await.unwrap(), start(2).await.unwrap());
    assert!(start(0).await.unwrap_err().to_string().contains("cannot listen"));
    // Only what is `Send` can be spawned.
    let stored = tokio::spawn(answer(leader.clone(), put("a", "1")));
    assert_eq!(stored.await.unwrap(), Answer::Output(Output::Stored));
    assert_eq!(follower.input(get("a")).await, Answer::Declined);
    assert_eq!(leader.input(Input::Assert { holds: true }).await, Answer::Accepted);
    let state = serde_json::to_string(&leader.state().await.unwrap()).unwrap();
    assert!(state.contains(r#"["a",[1,"1"]]"#), "{state}");

    leader.shutdown().await.unwrap();
    assert_eq!((leader.input(get("a")).await, leader.state().await), (Answer::Declined, None));
    let leader = start(0).await.unwrap();
    assert_eq!(answer(leader.clone(), get("a")).await, Answer::Output(found("1")));

    assert!(matches!(leader.input(Input::Assert { holds: false }).await, Answer::Failed(_)));
    assert_eq!(leader.input(Input::BreakTimer).await, Answer::TimedOut);
    leader.stopped().await;
    assert!(leader.shutdown().await.unwrap_err().is::<Fault>());
    for node in [leader, follower, other] {
        node.shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn a_node_can_block_a_thread_of_tokio() {
    let running = Running::start_some("", &[]);
    let stop = async { tokio::time::sleep(Duration::from_millis(50)).await };
    serve_until::<Store>(running.cluster.clone(), LEADER, stop).unwrap();
    let _taken = std::net::TcpListener::bind(&running.cluster.nodes[0].clients).unwrap();
    serve_until::<Store>(running.cluster.clone(), LEADER, std::future::pending()).unwrap_err();
}
