//! Each role that a node can have in HTTP: a process, a real server, or a node that the model plays.

use super::stage::Stage;
use super::transparency::assert_transparent;

#[test]
#[ignore = "needs python"]
fn a_process_calls_another() {
    let stage = Stage::new();
    stage.assert("stock.verdi --program processes --check race", 0, &["agrees 28 of 28", "3 process starts"]);
    stage.assert("stock.verdi --program processes --check losses", 0, &["agrees 22 of 22"]);
    stage.assert("stock.verdi --program processes --check killed", 0, &["agrees 52 of 52"]);
    stage.assert(
        "VARIANT=oversells stock.verdi --program processes --check race",
        1,
        &[
            "4 deliver Take",
            "the model: Stock answers Take of Shop[",
            "with false the program: Stock → Shop[",
        ],
    );
}

#[test]
#[ignore = "needs python"]
fn a_process_calls_a_real_server() {
    let mut stage = Stage::new();
    let mut stock = stage.program("python3");
    let port = stage.serve(stock.args(["-S", "stock.py"]));
    stage.set("HTTP", port.to_string());
    stage.assert("stock.verdi --program server --check race", 0, &["agrees 28 of 28", "2 process starts"]);
    stage.assert("stock.verdi --program server --check losses", 0, &["agrees 22 of 22"]);
    stage.assert("stock.verdi --program server --check killed", 3, &["add `bound crash Stock <= 0`"]);
}

#[test]
#[ignore = "needs python"]
fn a_played_node_calls_a_process() {
    let stage = Stage::new();
    stage.assert("stock.verdi --program played --check race", 0, &["agrees 28 of 28", "1 process start"]);
    stage.assert("stock.verdi --program played --check losses", 0, &["agrees 22 of 22"]);
}

#[test]
#[ignore = "needs python"]
fn a_played_node_calls_a_process_that_is_down() {
    let stage = Stage::new();
    stage.assert("stock.verdi --program played --check killed", 0, &["agrees 52 of 52"]);
}

#[test]
#[ignore = "needs python"]
fn an_answer_to_a_played_node_does_not_outlast_its_run() {
    let stage = Stage::new();
    stage.assert(
        "VARIANT=oversells stock.verdi --program played --check race",
        1,
        &[
            "4 deliver Take",
            "the model: Stock answers Take of Shop[",
            "with false the program: Stock → Shop[",
        ],
    );
}

#[test]
#[ignore = "needs python"]
fn workers_start_by_themselves_and_sleep() {
    let stage = Stage::new();
    stage.assert(
        "workers.verdi --check sleeping",
        0,
        &["agrees 40 of 40 transitions, 8 runs", "16 process starts"],
    );
    stage.assert(
        "VARIANT=twice workers.verdi --check sleeping",
        1,
        &["calls Mail.Send(2)", "POST /send 1 (the rule"],
    );
    stage.assert("VARIANT=quits workers.verdi --check sleeping", 1, &["calls Mail.Send(2)", "has ended"]);
}

#[test]
#[ignore = "needs python"]
fn a_client_of_http_sees_no_difference() {
    let mut stage = Stage::new();
    let mut peer = stage.program("python3");
    let port = stage.serve(peer.args(["-S", "http_peer.py"]));
    assert_transparent(&stage, "talk_http.py", "http", port, "... held ...");
}

/// The program also requires that the played node closes a connection when it is asked to.
#[test]
#[ignore = "needs python"]
fn values_travel_in_compressed_bodies_headers_and_played_text() {
    Stage::new().assert("http_peer.verdi --check right", 0, &["agrees 6 of 6"]);
}

#[test]
#[ignore = "needs python"]
fn a_report_shows_only_the_response_headers_that_rules_name() {
    let stage = Stage::new();
    let ended = stage.assert("http_peer.verdi --check wrong", 1, &["Store → Shop: 200 7 etag: \"3\";"]);
    assert!(!ended.out.contains("cookie") && !ended.out.contains("content-"), "{}", ended.out);
}
