//! The server of the page, as a browser asks it.

use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::Duration;
use verdi_driver::session::Overrides;
use verdi_page::Page;

fn example(name: &str) -> PathBuf {
    verdi_tests::root().join("examples").join(name)
}

/// Sends a request, and returns the status and the content of the answer.
fn send(page: &Page, method: &str, path: &str, headers: &str, body: &str) -> (u16, String) {
    let url = page.url();
    let address = url.trim_start_matches("http://").trim_end_matches('/');
    let mut stream = TcpStream::connect(address).expect("the server listens");
    let host = if headers.contains("Host:") { String::new() } else { format!("Host: {address}\r\n") };
    let length = body.len();
    let head = format!("{method} {path} HTTP/1.0\r\n{host}{headers}Content-Length: {length}\r\n\r\n");
    stream.write_all(head.as_bytes()).expect("it reads");
    stream.write_all(body.as_bytes()).expect("it reads");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("it answers");
    let (head, content) = answer.split_once("\r\n\r\n").expect("an answer has a head");
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
    (status.expect("an answer has a status"), content.to_owned())
}

fn ask(page: &Page, name: &str, question: &Value) -> Result<Value, String> {
    let path = format!("/api/{name}");
    let (status, text) =
        send(page, "POST", &path, "Content-Type: application/json\r\n", &question.to_string());
    if status == 200 { Ok(serde_json::from_str(&text).expect("it is JSON")) } else { Err(text) }
}

fn page(files: Vec<PathBuf>) -> Page {
    Page::new(files, Overrides::default(), Some(0)).expect("there is a free port")
}

/// Runs a job to its end, and returns what it found.
fn finished(page: &Page, check: usize, kind: &str) -> Value {
    ask(page, "start", &json!({ "check": check, "kind": kind })).expect("it starts");
    loop {
        let state = ask(page, "state", &json!({})).expect("it is there");
        if state["job"]["running"] == false {
            return state["job"]["result"]["found"].clone();
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// A browser opens several connections at once, and keeps them open.
#[test]
fn connections_that_stay_open_are_all_answered() {
    let page = page(vec![example("lock_server.verdi")]);
    let url = page.url();
    let address = url.trim_start_matches("http://").trim_end_matches('/');
    let mut streams: Vec<_> =
        (0..20).map(|_| TcpStream::connect(address).expect("the server listens")).collect();
    for stream in &mut streams {
        write!(stream, "GET /style.css HTTP/1.1\r\nHost: {address}\r\n\r\n").expect("it reads");
    }
    for stream in &mut streams {
        let mut status = [0; 12];
        stream.set_read_timeout(Some(Duration::from_secs(60))).expect("the socket is open");
        stream.read_exact(&mut status).expect("it answers");
        assert_eq!(&status, b"HTTP/1.1 200");
    }
}

#[test]
fn the_cells_of_a_ladder_have_their_runs() {
    let page = page(vec![example("lock_server.verdi")]);
    let ladder = finished(&page, 0, "ladder");
    let row = &ladder["properties"][0];
    assert_eq!((&row["property"], &row["cells"][1]["run"]), (&json!("mutual_exclusion"), &Value::Null));
    let run = &row["cells"][3]["run"];
    assert_eq!(run["under"], "busy");
    let view = ask(&page, "walk", run).expect("it is possible");
    assert_eq!(view["properties"][0]["why"]["headline"], "mutual_exclusion fails");
    assert_eq!(json!(view["steps"].as_array().map(Vec::len)), row["cells"][3]["steps"]);

    // The last step changes one of the two fields that the property reads.
    let reads = view["properties"][0]["why"]["reads"].as_array().expect("it has reads");
    let last = view["steps"].as_array().and_then(|steps| steps.last()).expect("it has steps");
    assert_eq!(reads.len(), 2);
    assert!(reads.contains(&last["changes"][0]["state"]));
}

#[test]
fn the_page_is_there_for_its_own_origin_only() {
    let page = page(vec![example("lock_server.verdi")]);
    let (status, html) = send(&page, "GET", "/", "", "");
    assert!(status == 200 && html.contains("/app.js"), "{status} {html}");
    for file in ["/app.js", "/style.css"] {
        assert!(send(&page, "GET", file, "", "").1.len() > 1000, "{file}");
    }
    assert_eq!(send(&page, "GET", "/nothing", "", "").0, 404);
    assert_eq!(send(&page, "GET", "/", "Host: example.com\r\n", "").0, 403);
    let foreign = "Origin: http://example.com\r\nContent-Type: application/json\r\n";
    assert_eq!(send(&page, "POST", "/api/program", foreign, "{}").0, 403);
    assert_eq!(send(&page, "POST", "/api/program", "Content-Type: text/plain\r\n", "{}").0, 403);
}

#[test]
fn a_search_finds_a_run_that_can_be_walked() {
    let page = page(vec![example("lock_server.verdi")]);
    let program = ask(&page, "program", &json!({})).expect("it is there");
    assert_eq!(program["checks"][2]["network"], "busy");
    let found = &finished(&page, 2, "check")["checks"][0];
    assert_eq!(found["verdict"], "violated");
    let path = ask(&page, "path", &json!({ "check": 2, "steps": found["trace"] })).expect("it is possible");
    let view = ask(&page, "walk", &json!({ "check": 2, "path": path["path"] })).expect("it is possible");
    let truth = view["properties"][0]["truth"].as_array().cloned().unwrap_or_default();
    assert_eq!(truth.iter().filter(|value| **value == false).count(), 1);
    assert_eq!(truth.last(), Some(&json!(false)));
    assert_eq!(view["properties"][0]["why"]["headline"], "mutual_exclusion fails");
    // The step before shows that this one breaks it.
    let mut before = path["path"].as_array().cloned().unwrap_or_default();
    let last = before.pop().and_then(|step| step.as_u64()).expect("it has steps");
    let view = ask(&page, "walk", &json!({ "check": 2, "path": before })).expect("it is possible");
    assert_eq!(view["possible"]["steps"][last as usize]["breaks"], json!(["mutual_exclusion"]));
}

#[test]
fn the_page_opens_on_a_counterexample() {
    let folder = tempfile::tempdir().expect("there is room");
    let file = folder.path().join("a.verdi");
    let text = std::fs::read_to_string(example("lock_server.verdi")).expect("it exists");
    std::fs::write(&file, &text).expect("the folder can be written to");
    let page = page(vec![file.clone()]);
    let opening = |check: Value| ask(&page, "opening", &json!({ "check": check })).expect("it is there");
    let found = opening(Value::Null)["found"].clone();
    assert_eq!((&found["check"], found["path"].as_array().map(Vec::len)), (&json!(2), Some(10)));
    let view = ask(&page, "walk", &found).expect("it is possible");
    assert_eq!(view["properties"][0]["why"]["headline"], "mutual_exclusion fails");
    assert_eq!(opening(json!(0)), json!({ "found": null, "decided": true }));
    // A violation that nobody expects comes before those that the checks claim.
    let wrong = "check \"wrong\" LockServ(clients: 2) {\n  under busy\n  bound input <= 3\n  bound duplicate <= 1\n  \
                 holds mutual_exclusion\n}\n";
    std::fs::write(&file, text + wrong).expect("it can be written to");
    let checks =
        ask(&page, "program", &json!({})).expect("it is there")["checks"].as_array().map_or(0, Vec::len);
    assert_eq!(opening(Value::Null)["found"]["check"], checks - 1);
}

#[test]
fn wrong_questions_get_a_reason() {
    let page = page(vec![example("lock_server.verdi")]);
    let wrong = [
        ("walk", json!({ "check": 99, "path": [] }), "there is no such check"),
        ("walk", json!({ "check": 0, "path": [999] }), "step 1 is not possible any more"),
        ("walk", json!({ "check": 0, "path": "x" }), "`path` must be a list of numbers"),
        ("start", json!({ "check": 0, "kind": "x" }), "there is no job `x`"),
        ("walk", json!({ "check": 0, "path": [], "bounds": [1] }), "`bounds` must be a list of strings"),
        ("evaluate", json!({ "check": 0, "path": [] }), "`property` or `expression` must be a string"),
        ("evaluate", json!({ "check": 0, "path": [], "property": "x" }), "there is no formula `x`"),
        ("nothing", json!({}), "there is nothing here"),
    ];
    for (name, question, reason) in wrong {
        assert_eq!(ask(&page, name, &question), Err(reason.to_owned()));
    }
    // The page accepts JSON, so that it need not read the message.
    let headers = "Content-Type: application/json\r\nAccept: application/json\r\n";
    let (status, text) = send(&page, "POST", "/api/walk", headers, r#"{ "check": 0, "path": [0, 999] }"#);
    assert_eq!(status, 400);
    assert_eq!(
        serde_json::from_str::<Value>(&text).expect("it is JSON"),
        json!({ "message": "step 2 is not possible any more", "possible_steps": 1 })
    );
}

#[test]
fn a_changed_file_is_read_again() {
    let folder = tempfile::tempdir().expect("there is room");
    let file = folder.path().join("a.verdi");
    let text = std::fs::read_to_string(example("lock_server.verdi")).expect("it exists");
    std::fs::write(&file, &text).expect("the folder can be written to");
    let page = page(vec![file.clone()]);
    assert_eq!(ask(&page, "program", &json!({})).expect("it is there")["version"], 1);
    std::fs::write(&file, text.replace("held := true", "held := tru")).expect("it can be written to");
    let program = ask(&page, "program", &json!({})).expect("it is there");
    assert_eq!(program["version"], 2);
    assert!(program["errors"].as_str().is_some_and(|errors| errors.contains("there is no `tru`")));
    assert_eq!(
        ask(&page, "walk", &json!({ "check": 0, "path": [] })),
        Err("the program has errors".to_owned())
    );
}
