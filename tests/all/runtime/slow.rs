//! Clients that do not read, or do not finish what they send. They do not stop others.

use crate::runtime::cluster::Running;
use crate::runtime::store::Output;
use crate::runtime::strangers::{frame, greeting};
use crate::runtime::{found, get, put};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};
use verdi_runtime::Random;

const VALUE: usize = 100_000;
const INPUTS: u64 = 1_000;

#[test]
fn who_does_not_read_is_not_read() {
    let nodes = Running::start("[limits]\nqueue_bytes = 1000000\nopen_requests = 10");
    let value = "v".repeat(VALUE);
    assert_eq!(nodes.call(put("big", &value)), Ok(Output::Stored));
    let mut slow = TcpStream::connect(&nodes.cluster.nodes[0].clients).unwrap();
    let mut inputs = greeting(&[1, 0], &mut Random::new(1));
    for number in 0..INPUTS {
        inputs.extend(frame(&postcard::to_vec(&(number, get("big"))).unwrap()));
    }
    slow.write_all(&inputs).unwrap();

    let taken = || -> u64 {
        let metrics = nodes.http(0, "GET /metrics", "").1;
        metrics.lines().find_map(|line| line.strip_prefix("verdi_inputs_total ")).unwrap().parse().unwrap()
    };
    let (mut before, mut now) = (0, taken());
    while before < now || now < 10 {
        std::thread::sleep(Duration::from_millis(200));
        (before, now) = (now, taken());
    }
    assert!(now < INPUTS / 2, "{now} inputs were taken, whose outputs nobody reads");
    assert_eq!(nodes.call(get("big")), Ok(found(&value)));

    // All inputs are answered once the client reads.
    slow.set_read_timeout(Some(Duration::from_secs(5))).unwrap();
    let (mut read, mut buffer) = (0, vec![0; 1 << 20]);
    let start = Instant::now();
    while read < VALUE * INPUTS as usize {
        read += slow.read(&mut buffer).unwrap();
        assert!(start.elapsed() < Duration::from_secs(60), "{read} bytes came");
    }
}

#[test]
fn health_is_shown_when_all_connections_are_taken() {
    let nodes = Running::start("[limits]\nconnections = 2");
    let address = nodes.cluster.nodes[0].http.as_ref().unwrap();
    let stall = |_| {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.write_all(b"POST /input HTTP/1.1\r\nhost: localhost\r\ncontent-length: 10\r\n\r\n{").unwrap();
        stream
    };
    // A connection that has just ended may still count when the first of these arrive.
    let is_full = (0..20).any(|_| {
        let _stalled = [0, 1].map(stall);
        assert_eq!(nodes.http(0, "GET /health", "").0, 200);
        assert_eq!(nodes.http(0, "GET /metrics", "").0, 200);
        nodes.http(0, "POST /input", r#"{"Get":{"key":"a"}}"#).0 == 503
    });
    assert!(is_full);
}
