//! Real nodes whose programs an operator exchanges.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::Signal;

use super::{cargo, emit_crate, shared_target};
use crate::ports::free_ports;
use crate::servers::{PATIENCE, Server};
use crate::{Ended, Folder};

/// Each node has three ports, and the last is for HTTP.
const PORTS_PER_NODE: u16 = 3;
const NODES_MAX: u16 = 4;

pub(super) struct Cluster {
    pub(super) folder: Folder,
    /// The program for all commands, and for the nodes that start next.
    program: PathBuf,
    first_port: u16,
    nodes: BTreeMap<u16, Server>,
}

impl Cluster {
    pub(super) fn new() -> Self {
        let first_port = free_ports(NODES_MAX * PORTS_PER_NODE);
        Self { folder: Folder::new(), program: PathBuf::new(), first_port, nodes: BTreeMap::new() }
    }

    /// Emits a crate, whose name must differ from that of all others. `edit` may change its files.
    pub(super) fn build(&self, name: &str, source: &str, args: &[&str], edit: impl FnOnce(&Folder)) {
        let file = self.folder.file(&format!("{name}.verdi"), source);
        let path = emit_crate(&self.folder, name, &[&[file.as_str()], args].concat());
        edit(&self.folder);

        let built = cargo(&path, &["build", "--all-targets", "--quiet"]);
        assert!(built.code == 0 && built.err.is_empty(), "{}", built.err);
    }

    /// Chooses the program, and writes the cluster file for its nodes.
    pub(super) fn install(&mut self, name: &str) {
        self.program = shared_target().join("debug").join(name);
        let _ = std::fs::remove_file(self.folder.path("cluster.toml"));
        self.succeed(&["init", "--port", &self.first_port.to_string()]);
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command.args(args).current_dir(self.folder.0.path());
        command
    }

    pub(super) fn run(&self, args: &[&str]) -> Ended {
        self.command(args).output().expect("the program exists").into()
    }

    /// Returns what a command prints.
    #[track_caller]
    pub(super) fn succeed(&self, args: &[&str]) -> String {
        let Ended { code, out, err } = self.run(args);
        assert_eq!(code, 0, "{args:?}\n{out}{err}");
        out
    }

    /// Starts a node, which will get a signal when it is stopped.
    pub(super) fn launch(&mut self, node: u16, stop: Signal) {
        let server = Server::start(&mut self.command(&["serve", &node.to_string()]), stop);
        self.nodes.insert(node, server);
    }

    /// Starts nodes that will stop cleanly, and waits until they are ready.
    pub(super) fn start(&mut self, nodes: &[u16]) {
        for node in nodes {
            self.launch(*node, Signal::TERM);
        }
        for node in nodes {
            self.await_readiness(*node, 200, "ready");
        }
    }

    pub(super) fn stop(&mut self, nodes: &[u16]) {
        self.nodes.retain(|node, _| !nodes.contains(node));
    }

    pub(super) fn remove_data(&self, folder: &str) {
        std::fs::remove_dir_all(self.folder.path(&format!("data/{folder}"))).expect("the node has run");
    }

    /// Waits until `/ready` has a status and a phrase.
    #[track_caller]
    pub(super) fn await_readiness(&self, node: u16, status: u16, phrase: &str) {
        self.repeat(node, "GET /ready", "", |answer| answer.0 == status && answer.1.contains(phrase));
    }

    /// Sends an input again and again, until its output is the expected one.
    #[track_caller]
    pub(super) fn await_output(&self, node: u16, input: &str, expected: &str) {
        self.repeat(node, "POST /input", input, |answer| answer.1.trim() == expected);
    }

    #[track_caller]
    fn repeat(&self, node: u16, route: &str, body: &str, is_expected: impl Fn(&(u16, String)) -> bool) {
        let since = Instant::now();
        loop {
            let answer = self.request(node, route, body);
            if answer.as_ref().is_some_and(&is_expected) {
                return;
            }
            assert!(since.elapsed() < PATIENCE, "node {node} answers {answer:?} to {route} {body}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// The status of the answer to an input.
    pub(super) fn input(&self, node: u16, input: &str) -> u16 {
        self.request(node, "POST /input", input).expect("the node runs").0
    }

    fn request(&self, node: u16, route: &str, body: &str) -> Option<(u16, String)> {
        self.client(node).request(route, body)
    }

    pub(super) fn client(&self, node: u16) -> Client {
        Client { port: self.first_port + (node + 1) * PORTS_PER_NODE - 1, secret: self.folder.read("secret") }
    }
}

/// An HTTP client of one node, which other threads can use while the cluster changes.
pub(super) struct Client {
    port: u16,
    secret: String,
}

impl Client {
    /// The status and the body of the response. `None` if the node is down, or stops meanwhile.
    pub(super) fn request(&self, route: &str, body: &str) -> Option<(u16, String)> {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).ok()?;
        let head = format!(
            "{route} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nAuthorization: Bearer {}\r\n\
             Content-Length: {}",
            self.secret.trim(),
            body.len()
        );
        write!(stream, "{head}\r\n\r\n{body}").ok()?;

        let mut response = String::new();
        stream.read_to_string(&mut response).ok()?;
        let (head, body) = response.split_once("\r\n\r\n")?;
        Some((head.split(' ').nth(1)?.parse().ok()?, body.to_owned()))
    }
}
