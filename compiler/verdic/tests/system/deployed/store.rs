//! A cluster of an emitted store on this machine. This is a module of the tests of its crate.

#![allow(dead_code, reason = "each crate uses a part")]

mod ports;

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use tempfile::TempDir;

/// How long a busy machine may take for something.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// Three nodes, which are killed in the end.
pub struct Store {
    pub folder: TempDir,
    pub nodes: [Option<Child>; 3],
    first_port: u16,
}

impl Drop for Store {
    fn drop(&mut self) {
        (0..3).for_each(|node| self.kill(node));
    }
}

impl Store {
    pub fn start() -> Self {
        let mut store = Self::new();
        (0..3).for_each(|node| store.serve(node));
        store.wait("takes part", 3);
        store
    }

    /// A cluster file, and no nodes yet.
    pub fn new() -> Self {
        // Each node uses three ports that follow one another.
        let port = ports::free_ports(9);
        let store = Self { folder: TempDir::new().unwrap(), nodes: [None, None, None], first_port: port };
        store.succeeds(&["init", "--port", &port.to_string()]);
        store
    }

    pub fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!(concat!("CARGO_BIN_EXE_", env!("CARGO_PKG_NAME"))));
        command.args(args).current_dir(self.folder.path()).stdin(Stdio::null());
        command
    }

    pub fn serve(&mut self, node: usize) {
        let log = std::fs::File::create(self.folder.path().join(format!("{node}.log"))).unwrap();
        let node_name = node.to_string();
        self.nodes[node] = Some(self.command(&["serve", &node_name]).stderr(log).spawn().unwrap());
    }

    pub fn kill(&mut self, node: usize) {
        if let Some(mut process) = self.nodes[node].take() {
            process.kill().unwrap();
            process.wait().unwrap();
        }
    }

    /// What a command prints, and whether it succeeds.
    pub fn run(&self, args: &[&str]) -> (String, bool) {
        let output = self.command(args).output().unwrap();
        (String::from_utf8([output.stdout, output.stderr].concat()).unwrap(), output.status.success())
    }

    pub fn succeeds(&self, args: &[&str]) -> String {
        let (text, is_right) = self.run(args);
        assert!(is_right, "{args:?}: {text}");
        text
    }

    /// Waits until `status` has a text so many times, and returns all of it.
    pub fn wait(&self, text: &str, times: usize) -> String {
        let since = Instant::now();
        loop {
            // It fails as long as no node answers.
            let (status, _) = self.run(&["status"]);
            if status.matches(text).count() >= times {
                return status;
            }
            assert!(since.elapsed() < PATIENCE, "{text} is not {times} times in\n{status}");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Repeats a command until it succeeds, or the time is up.
    pub fn eventually(&self, args: &[&str]) -> String {
        self.succeeds(&[args, &["--timeout", "60"]].concat())
    }

    pub fn data(&self, node: usize) -> PathBuf {
        self.folder.path().join(format!("data/replica-{node}"))
    }

    /// Kills all nodes, and starts a new cluster with a backup.
    pub fn restore(&mut self, backup: &str) {
        (0..3).for_each(|node| self.kill(node));
        std::fs::remove_dir_all(self.folder.path().join("data")).unwrap();
        self.succeeds(&["restore", backup]);
        (0..3).for_each(|node| self.serve(node));
    }

    /// Connects to the first node's port for HTTP.
    pub fn connect_http(&self) -> TcpStream {
        TcpStream::connect(("127.0.0.1", self.first_port + 2)).unwrap()
    }

    /// The response of the first node to a request, which is given up to its headers.
    pub fn http(&self, start: &str, headers: &str, body: &str) -> String {
        let secret = std::fs::read_to_string(self.folder.path().join("secret")).unwrap();
        let headers =
            format!("{headers}Authorization: Bearer {}\r\nContent-Length: {}", secret.trim(), body.len());
        let mut stream = self.connect_http();
        stream.write_all(format!("{start} HTTP/1.0\r\n{headers}\r\n\r\n{body}").as_bytes()).unwrap();

        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }

    /// What a node has logged since its last start.
    pub fn log(&self, node: usize) -> String {
        std::fs::read_to_string(self.folder.path().join(format!("{node}.log"))).unwrap()
    }
}

pub fn release_files(name: &str) -> PathBuf {
    PathBuf::from(std::env::var_os("RELEASE_FILES").unwrap()).join(name)
}

/// A store whose nodes run on copies of the folders that a release has written. The zeros at the ends of their logs were cut off.
pub fn store_of_release(name: &str) -> Store {
    let (mut store, data) = (Store::new(), release_files(name).join("data"));
    assert!(Command::new("cp").arg("-R").arg(data).arg(store.folder.path()).status().unwrap().success());
    for node in 0..3 {
        let Ok(files) = std::fs::read_dir(store.data(node)) else { continue };
        for log in
            files.map(Result::unwrap).filter(|file| file.file_name().to_string_lossy().starts_with("log-"))
        {
            std::fs::File::options().write(true).open(log.path()).unwrap().set_len(32 << 20).unwrap();
        }
        store.serve(node);
    }
    store
}
