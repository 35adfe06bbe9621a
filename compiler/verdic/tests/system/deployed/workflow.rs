//! The book's durable workflow, whose orders sleep and are then charged by an HTTP service.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::Signal;

use super::cluster::{Client, Cluster};
use crate::common::book::{shell, texts};
use crate::common::root;
use crate::servers::{PATIENCE, Server, free_port};

const PAGE: &str = "spec/src/deploying/workflow.md";
const EMIT: [&str; 4] = ["--system", "reliable_durable(logged(Shop))", "--extern", "Bank"];

const DESK: u16 = 0;
const BANK: u16 = 1;

/// The price of an order, and what the upgrade adds to it.
const CENTS: i64 = 500;
const FEE: i64 = 50;

#[test]
fn calls_are_repeated_with_their_keys_and_waiting_handlers_are_shown() {
    // Only expensive orders sleep, and a free one divides by zero.
    let source = edited(&example(), "sleep 10s", "if 1000 / cents == 0 { sleep 1h }");
    let place = |code: &str| {
        let line = source.lines().position(|line| line.contains(code)).expect("the example has this code");
        format!("workflow_calls.verdi:{}", line + 1)
    };

    let service = ManualService::new();
    let mut cluster = Cluster::new();
    build(&cluster, "workflow_calls", &source, service.port, &[]);
    cluster.install("workflow_calls");
    restart(&mut cluster, &[DESK, BANK], Signal::KILL);

    let first_key = assert_error_is_retried(&cluster, &service);
    let second_key = assert_kill_repeats_call(&mut cluster, &service);
    assert_ne!(first_key, second_key);

    let (status, body) = cluster.client(DESK).request("POST /input", &order(3, 0)).expect("the node runs");
    assert!(status == 422 && body.contains("a division by zero"), "{status} {body}");
    assert!(body.contains(&place("sleep 1h")), "{body}");

    // While the bank is down, the calls pile up.
    let backlog = 500;
    cluster.stop(&[BANK]);
    let desk = cluster.client(DESK);
    ask(&desk, &order(4, 5_000));
    for id in 0..backlog {
        ask(&desk, &order(1_000 + id, CENTS));
    }

    let status = cluster.succeed(&["status"]);
    let sleeping = format!("1 handler waits at {} ", place("sleep 1h"));
    let calling = format!("{backlog} handlers wait at {} ", place("await Bank.Charge"));
    assert!(status.contains(&sleeping) && status.contains(&calling), "{status}");

    assert_backlog_arrives_about_once(&mut cluster, &service, backlog);
}

/// Returns the key of the call.
fn assert_error_is_retried(cluster: &Cluster, service: &ManualService) -> String {
    ask(&cluster.client(DESK), &order(1, CENTS));
    let failed = service.next_request().answer(503);
    let repeated = service.next_request().answer(200);
    assert_eq!(failed, repeated);
    assert_eq!(failed.path, "/1/500");

    cluster.await_output(DESK, &track(1), &is("Paid"));
    failed.key
}

/// Returns the key of the call.
fn assert_kill_repeats_call(cluster: &mut Cluster, service: &ManualService) -> String {
    ask(&cluster.client(DESK), &order(2, CENTS));
    let interrupted = service.next_request();
    restart(cluster, &[DESK, BANK], Signal::KILL);

    // The replay of the bank's log must not repeat the call that had ended.
    let repeated = service.next_request().answer(402);
    assert_eq!(interrupted.call, repeated);
    assert_eq!(repeated.path, "/2/500");

    cluster.await_output(DESK, &track(2), &is("Declined"));
    repeated.key
}

fn assert_backlog_arrives_about_once(cluster: &mut Cluster, service: &ManualService, backlog: i64) {
    restart(cluster, &[BANK], Signal::KILL);
    for _ in 0..backlog {
        service.next_request().answer(200);
    }
    for id in 0..backlog {
        cluster.await_output(DESK, &track(1_000 + id), &is("Paid"));
    }

    let (_, metrics) = cluster.client(BANK).request("GET /metrics", "").expect("the node runs");
    let received = metrics.lines().find_map(|line| line.strip_prefix("verdi_messages_received_total "));
    let received: i64 = received.expect("there is such a metric").parse().expect("it is a count");

    // Each order takes a request, and the acknowledgement of its answer. Probes add some copies.
    assert!((backlog..4 * backlog).contains(&received), "{received} packets for {backlog} orders");
}

#[test]
#[ignore = "long: needs python"]
fn no_order_is_lost_or_charged_twice_through_kills_an_upgrade_and_a_rollback() {
    let mut cluster = Cluster::new();
    let port = free_port();
    let upgraded = edited(&example(), "Charge(id, cents)", &format!("Charge(id, cents + {FEE})"));
    let earlier = cluster.folder.path("workflow_old");
    build(&cluster, "workflow_old", &example(), port, &[]);
    build(&cluster, "workflow_new", &upgraded, port, &["--upgrade-from", &earlier]);

    let _service = start_service(&cluster, port);
    cluster.install("workflow_old");
    restart(&mut cluster, &[DESK, BANK], Signal::KILL);

    let is_over = Arc::new(AtomicBool::new(false));
    let customers = [1, 2, 3].map(|number| {
        let desk = cluster.client(DESK);
        let is_over = Arc::clone(&is_over);
        thread::spawn(move || place_orders(&desk, number * 1_000_000, &is_over))
    });

    let desk = cluster.client(DESK);
    ask(&desk, &order(1, CENTS));
    kill_until_paid(&mut cluster, 1);

    // The upgrade replays the logs of killed nodes.
    ask(&desk, &order(2, CENTS));
    roll_out(&mut cluster, "workflow_new");
    kill_until_paid(&mut cluster, 2);

    // Going back needs a clean stop.
    restart(&mut cluster, &[DESK, BANK], Signal::TERM);
    ask(&desk, &order(3, CENTS));
    roll_out(&mut cluster, "workflow_old");
    kill_until_paid(&mut cluster, 3);

    is_over.store(true, Ordering::Relaxed);
    let mut due = vec![1, 2, 3];
    for customer in customers {
        due.extend(customer.join().expect("every order is accepted"));
    }
    for id in &due {
        cluster.await_output(DESK, &track(*id), &is("Paid"));
    }

    let charges = charges(&cluster.folder.read("requests"));
    assert!(due.len() > 100, "only {} orders were placed", due.len());
    assert_eq!(charges.keys().copied().collect::<Vec<_>>(), due);

    // The handlers that slept through a change of the program have gone on in its code.
    assert_eq!([1, 2, 3].map(|id| charges[&id]), [CENTS, CENTS + FEE, CENTS]);
}

/// Places orders with rising ids, and cancels every fifth. Returns those that have to be charged.
fn place_orders(desk: &Client, mut id: i64, is_over: &AtomicBool) -> Vec<i64> {
    let mut due = Vec::new();
    while !is_over.load(Ordering::Relaxed) {
        id += 1;
        ask(desk, &order(id, CENTS));
        thread::sleep(Duration::from_millis(50));

        if id % 5 == 0 && ask(desk, &format!(r#"{{"Cancel":{{"id":{id}}}}}"#)) == is("Cancelled") {
            continue;
        }
        due.push(id);
    }
    due
}

/// The desk never runs for as long as an order sleeps, so the sleep ends only if it keeps its deadline.
fn kill_until_paid(cluster: &mut Cluster, id: i64) {
    let victims: [&[u16]; 3] = [&[DESK], &[BANK], &[DESK, BANK]];
    let since = Instant::now();
    for (nodes, pause_ms) in victims.into_iter().cycle().zip([310, 570, 830, 440].into_iter().cycle()) {
        thread::sleep(Duration::from_millis(pause_ms));
        restart(cluster, nodes, Signal::KILL);

        let status = ask(&cluster.client(DESK), &track(id));
        if status == is("Paid") {
            return;
        }
        assert!(since.elapsed() < PATIENCE, "order {id} stays {status}");
    }
}

/// Restarts one node after the other with a program.
fn roll_out(cluster: &mut Cluster, program: &str) {
    cluster.install(program);
    restart(cluster, &[DESK], Signal::KILL);
    restart(cluster, &[BANK], Signal::KILL);
}

/// Stops nodes if they run, and starts them. `next_stop` is the signal that will end these processes.
fn restart(cluster: &mut Cluster, nodes: &[u16], next_stop: Signal) {
    cluster.stop(nodes);
    for node in nodes {
        cluster.launch(*node, next_stop);
    }
    for node in nodes {
        cluster.await_readiness(*node, 200, "ready");
    }
}

fn example() -> String {
    std::fs::read_to_string(root().join("examples/workflow.verdi")).expect("the example is text")
}

#[track_caller]
fn edited(text: &str, old: &str, new: &str) -> String {
    assert_eq!(text.matches(old).count(), 1, "{old} in\n{text}");
    text.replace(old, new)
}

/// The page's code in a language, for a service at a port.
fn code_of_page(language: &str, port: u16) -> String {
    edited(&texts(PAGE, language)[0], "8080", &port.to_string())
}

fn build(cluster: &Cluster, name: &str, source: &str, port: u16, options: &[&str]) {
    cluster.build(name, source, &[&EMIT[..], options].concat(), |folder| {
        folder.file(&format!("{name}/src/externs/bank.rs"), code_of_page("rust", port));
    });
}

/// Starts the page's service, which prints to the file `requests`.
fn start_service(cluster: &Cluster, port: u16) -> Server {
    cluster.folder.file("service.py", code_of_page("python", port));
    let mut command = shell("exec python3 service.py > requests", cluster.folder.0.path());
    let mut service = Server::start(&mut command, Signal::KILL);
    service.connect(|| TcpStream::connect(("127.0.0.1", port)).ok());
    service
}

/// What the page's service has charged for each order. No order may be charged twice.
fn charges(printed: &str) -> BTreeMap<i64, i64> {
    let mut charges = BTreeMap::new();
    for line in printed.lines() {
        let words: Vec<&str> = line.split([' ', '/']).collect();
        let ["charged", "", id, cents, _key] = words[..] else { continue };
        let [id, cents] = [id, cents].map(|word| word.parse::<i64>().expect("the path has two numbers"));

        let earlier = charges.insert(id, cents);
        assert_eq!(earlier, None, "order {id} is charged twice");
    }
    charges
}

fn order(id: i64, cents: i64) -> String {
    format!(r#"{{"Order":{{"id":{id},"cents":{cents}}}}}"#)
}

fn track(id: i64) -> String {
    format!(r#"{{"Track":{{"id":{id}}}}}"#)
}

/// The output for an order with a status.
fn is(status: &str) -> String {
    format!(r#"{{"Is":{{"status":"{status}"}}}}"#)
}

/// Repeats an input until it has an output, and returns that.
#[track_caller]
fn ask(desk: &Client, input: &str) -> String {
    let since = Instant::now();
    loop {
        match desk.request("POST /input", input) {
            Some((200, output)) if !output.is_empty() => return output.trim().to_owned(),
            answer => assert!(since.elapsed() < PATIENCE, "the desk answers {answer:?} to {input}"),
        }
        thread::sleep(Duration::from_millis(20));
    }
}

/// A payment service whose requests the test answers one by one.
struct ManualService {
    listener: TcpListener,
    port: u16,
}

struct Request {
    stream: TcpStream,
    call: Call,
}

#[derive(Debug, PartialEq)]
struct Call {
    path: String,
    key: String,
}

impl ManualService {
    fn new() -> Self {
        let port = free_port();
        let listener = TcpListener::bind(("127.0.0.1", port)).expect("the port is free");
        listener.set_nonblocking(true).expect("the socket is open");
        Self { listener, port }
    }

    #[track_caller]
    fn next_request(&self) -> Request {
        let since = Instant::now();
        loop {
            if let Ok((stream, _)) = self.listener.accept() {
                return Request::read(stream);
            }
            assert!(since.elapsed() < PATIENCE, "the service gets no request");
            thread::sleep(Duration::from_millis(1));
        }
    }
}

impl Request {
    fn read(stream: TcpStream) -> Self {
        stream.set_nonblocking(false).expect("the socket is open");
        let lines = BufReader::new(&stream).lines().map(|line| line.expect("a request is text"));
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();

        let path = head[0].split(' ').nth(1).expect("a request has a path").to_owned();
        let key = head[1].strip_prefix("Idempotency-Key: ").expect("a request has a key").to_owned();
        Self { stream, call: Call { path, key } }
    }

    fn answer(mut self, status: u16) -> Call {
        write!(self.stream, "HTTP/1.0 {status} \r\n\r\n").expect("the bank waits for the response");
        self.call
    }
}
