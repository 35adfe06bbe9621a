//! The statuses and headers that RFC 9110 asks for, and metrics.

use crate::runtime::cluster::Running;
use crate::runtime::store::Output;
use crate::runtime::{found, get, put};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};

/// The whole response to a request, in lower case. Each header ends with a line break.
fn response(nodes: &Running, index: usize, request: &str, headers: &str, body: &str) -> String {
    let mut stream = TcpStream::connect(nodes.cluster.nodes[index].http.as_ref().unwrap()).unwrap();
    let request =
        format!("{request} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n{headers}\r\n{body}");
    stream.write_all(request.as_bytes()).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response.to_lowercase()
}

#[test]
fn statuses_come_with_their_headers() {
    let nodes = Running::start(
        "[security]\nsecret = { text = \"sixteen letters or more\" }\n[limits]\ninput_bytes = 20",
    );
    let with = |header: &str| format!("authorization: bEARER  sixteen letters or more\r\n{header}\r\n");
    let get = r#"{"Get":{"key":"a"}}"#;
    for (index, request, headers, body, status, header) in [
        (0, "DELETE /health", String::new(), "", 405, "allow: get, head"),
        (0, "GET /input", String::new(), "", 405, "allow: post"),
        (0, "BREW /input", String::new(), "", 501, ""),
        (0, "POST /input", String::new(), "", 401, "www-authenticate: bearer realm="),
        (0, "POST /input", "authorization: Basic sixteen letters or more\r\n".into(), "", 401, ""),
        (0, "POST /input", with("content-length: 19"), get, 200, ""),
        (0, "POST /input", with("origin: https://other.example"), "", 403, ""),
        (1, "POST /input", with("content-length: 19"), get, 503, "retry-after: 1"),
        (0, "POST /input", with("content-length: 21"), &format!("{get}  "), 413, ""),
        (0, "POST /input", with("transfer-encoding: chunked"), "no chunk\r\n", 400, ""),
        (0, "GET /metrics", String::new(), "", 200, "content-type: text/plain; version=0.0.4"),
    ] {
        let response = response(&nodes, index, request, &headers, body);
        let is_right = response.starts_with(&format!("http/1.1 {status} ")) && response.contains(header);
        assert!(is_right, "{request} with {headers}: {response}");
    }
    let head = response(&nodes, 0, "HEAD /ready", "", "");
    assert!(head.starts_with("http/1.1 200 ") && head.ends_with("\r\n\r\n"), "{head}");
    assert!(head.contains("content-length: 6\r\n"), "{head}");
}

#[test]
fn a_client_that_has_stopped_sending_gets_its_answer() {
    let nodes = Running::start("[limits]\nrequest_ms = 60000");
    let post = |rest: &str| format!("POST /input HTTP/1.1\r\nhost: localhost\r\n{rest}");
    let store = r#"{"Put":{"key":"a","value":"1"}}"#;
    let long = "x".repeat(20_000_000);
    for (request, status) in [
        ("GET /health HTTP/1.1\r\n\r\n".to_owned(), "400"),
        ("GET /health HTTP/1.1\r\nhost: localhost\r\nhost: localhost\r\n\r\n".to_owned(), "400"),
        ("GET /health HTTP/1.0\r\n\r\n".to_owned(), "200"),
        (post(&format!("content-length: {}\r\n\r\n{store}", store.len())), "200"),
        (post("expect: 100-continue\r\ncontent-length: 50000000\r\n\r\n"), "413"),
        (post(&format!("content-length: {}\r\n\r\n{long}", long.len())), "413"),
    ] {
        let mut stream = TcpStream::connect(nodes.cluster.nodes[0].http.as_ref().unwrap()).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        // This fails if the node has answered and closed the connection already.
        let _ = stream.shutdown(Shutdown::Write);
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        assert_eq!(response.split(' ').nth(1), Some(status), "{request:.100}: {response}");
    }
}

#[test]
fn a_web_page_cannot_use_a_node() {
    let nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));

    let body = r#"{"Put":{"key":"a","value":"2"}}"#;
    for headers in ["host: localhost\r\norigin: https://other.example", "host: other.example"] {
        let mut stream = TcpStream::connect(nodes.cluster.nodes[0].http.as_ref().unwrap()).unwrap();
        let request =
            format!("POST /input HTTP/1.1\r\n{headers}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        stream.write_all(request.as_bytes()).unwrap();
        let mut line = [0; 12];
        stream.read_exact(&mut line).unwrap();
        assert_eq!(&line, b"HTTP/1.1 403", "{headers}");
    }
    assert_eq!(nodes.call(get("a")), Ok(found("1")));
}

#[test]
fn each_node_has_histograms_of_its_own_latencies() {
    let nodes = Running::start("[limits]\nrequest_ms = 60000");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    assert_eq!(nodes.http(0, "POST /input", r#"{"Get":{"key":"a"}}"#).0, 200);
    assert_eq!(nodes.http(1, "POST /input", r#"{"Get":{"key":"a"}}"#).0, 503);
    let [leader, follower] = [0, 1].map(|index| nodes.http(index, "GET /metrics", "").1);
    let value = |metrics: &str, name: &str| -> u64 {
        metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')).unwrap().parse().unwrap()
    };
    assert_eq!(value(&leader, "verdi_input_duration_seconds_bucket{le=\"+Inf\"}"), 2);
    assert_eq!(value(&follower, "verdi_input_duration_seconds_count"), 0);
    let writes = value(&leader, "verdi_log_write_duration_seconds_count");
    assert!(writes > 0 && writes == value(&leader, "verdi_log_writes_total"), "{leader}");
}
