//! Anyone who does not belong to a cluster is rejected, whatever they send, and the cluster keeps working.

use crate::runtime::cluster::{Running, failed_call};
use crate::runtime::store::{Output, Store};
use crate::runtime::{found, get, put};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;
use verdi_runtime::client::CallError;
use verdi_runtime::cluster::Secret;
use verdi_runtime::{Process, Random};

/// The number of random bytes that each port gets. Set `VERDI_RANDOM_BYTES=10000000` for a long run.
fn amount() -> usize {
    std::env::var("VERDI_RANDOM_BYTES").map_or(200_000, |amount| amount.parse().unwrap())
}

#[test]
fn random_bytes_on_every_port_change_nothing() {
    let nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    let mut random = Random::new(7);
    for place in &nodes.cluster.nodes {
        for (port, address) in
            [&place.peers, &place.clients, place.http.as_ref().unwrap()].into_iter().enumerate()
        {
            let mut left = amount();
            while left > 0 {
                // Short and long sequences are equally likely.
                let magnitude = random.below(16);
                let len = (1 + random.below(1 << magnitude) as usize).min(left);
                left -= len;
                let mut bytes: Vec<u8> = (0..len).map(|_| random.draw() as u8).collect();
                if port < 2 && random.chance(0.5) {
                    disguise(&mut bytes, port, &mut random);
                }
                send(address, &bytes);
            }
        }
    }
    assert_eq!(nodes.call(get("a")), Ok(found("1")));
    assert_eq!(nodes.call(put("a", "2")), Ok(Output::Stored));
    let metrics = nodes.http(0, "GET /metrics", "").1;
    for met in ["verdi_strangers_total", "verdi_frames_malformed_total"] {
        assert!(!metrics.contains(&format!("\n{met} 0\n")), "{metrics}");
    }
}

/// Sends bytes as a stranger who reads for an instant, and usually does not wait for an answer.
fn send(address: &str, bytes: &[u8]) {
    let address: SocketAddr = address.parse().unwrap();
    let mut stream = TcpStream::connect_timeout(&address, Duration::from_secs(5)).unwrap();
    stream.set_read_timeout(Some(Duration::from_millis(1))).unwrap();
    // The other end may have closed the connection already.
    let _ = stream.write_all(bytes);
    let _ = stream.read(&mut [0; 64]);
}

/// Sends a valid greeting first, so that the bytes get to the code that reads messages.
fn disguise(bytes: &mut Vec<u8>, port: usize, random: &mut Random) {
    // The node with the greatest index, or a client.
    let mut front = greeting(if port == 0 { &[0, 2] } else { &[1, 0] }, random);
    let cut = bytes.len() / 2;
    front.extend(frame(&bytes[..cut]));
    front.extend(&bytes[cut..]);
    *bytes = front;
}

/// The greeting of a member of the cluster.
pub(crate) fn greeting(party: &[u8], random: &mut Random) -> Vec<u8> {
    let mut hello = b"vrdi\x01\x04test".to_vec();
    hello.extend(postcard::to_vec(&Store::PROTOCOL).unwrap());
    hello.extend(party);
    hello.push(0);
    hello.extend((0..32).map(|_| random.draw() as u8));
    let mut front = frame(&postcard::to_vec(&hello).unwrap());
    // The answer accepts the other end, without a proof.
    front.extend(frame(&[0, 0]));
    front
}

pub(crate) fn frame(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_le_bytes(), bytes].concat()
}

#[test]
fn the_name_and_the_secret_have_to_be_right() {
    let nodes = Running::start("[security]\nsecret = { text = \"sixteen letters or more\" }");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    let refused = |change: &dyn Fn(&mut verdi_runtime::cluster::Cluster), reason: &str| {
        let mut cluster = nodes.cluster.clone();
        change(&mut cluster);
        match failed_call(&cluster, get("a")) {
            CallError::Declined(told) => assert!(told.contains(reason), "{told}"),
            other @ CallError::Unknown(_) => panic!("{other}"),
        }
    };
    refused(&|cluster| cluster.name = "other".into(), "the cluster `test` meets the cluster `other`");
    refused(&|cluster| cluster.security.secret = None, "one end has a secret");
    let other = || Some(Secret::Text("sixteen other letters".into()));
    refused(&|cluster| cluster.security.secret = other(), "it does not know the cluster's secret");
    assert_eq!(nodes.http(0, "POST /input", r#"{"Get":{"key":"a"}}"#).0, 401);
    assert_eq!(nodes.http(0, "GET /health", "").0, 200);
}
