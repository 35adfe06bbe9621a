//! `watch`, `explore` and `check --only-types`.

use crate::{Folder, counter, verdic};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, ChildStdout, Command, Stdio};

/// A command that runs until the test ends.
struct Running {
    process: Child,
    out: BufReader<ChildStdout>,
}

impl Running {
    fn start(args: &[&str]) -> Self {
        let mut process = Command::new(env!("CARGO_BIN_EXE_verdic"))
            .args(args)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("the binary was built for this test");
        let out = BufReader::new(process.stdout.take().expect("it is piped"));
        Self { process, out }
    }

    /// The output up to a line with this text.
    fn read_to(&mut self, text: &str) -> String {
        let mut read = String::new();
        while !read.lines().last().unwrap_or_default().contains(text) {
            let before = read.len();
            self.out.read_line(&mut read).expect("it can be read");
            assert_ne!(read.len(), before, "no line has `{text}`:\n{read}");
        }
        read
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn watch_shows_what_a_change_makes_different() {
    let folder = Folder::new();
    let text = counter("  bound input <= 4\n  holds low\n");
    let file = folder.file("a.verdi", &text);
    // A rename is atomic, so `watch` never sees a half-written file.
    let save = |text: String| std::fs::rename(folder.file("draft", text), &file).expect("it was written");

    let mut watch = Running::start(&["watch", &file]);
    let first = watch.read_to("1 check ");
    assert!(first.contains("✗ violated     low"), "{first}");
    save(text.replace("Server.n < 3", "Server.n < 9"));
    let second = watch.read_to("1 check ");
    assert!(second.contains("changed: low was violated, and is now bounded"), "{second}");
    // A change that makes no difference is reported in one line.
    save(text.replace("Server.n < 3", "Server.n < 9 // as before"));
    let third = watch.read_to("1 check ");
    assert!(third.starts_with("1 unchanged\n"), "{third}");
}

#[test]
fn explore_prints_the_address_of_its_page() {
    let mut explore =
        Running::start(&["explore", "--port", "0", concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")]);
    assert!(explore.read_to("http://").starts_with("http://127.0.0.1:"));
    let missing = verdic(&["explore", "nothing.verdi"]);
    assert_eq!((missing.code, missing.out.as_str()), (2, ""));
    assert!(missing.err.contains("cannot read `nothing.verdi`"), "{}", missing.err);
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/lock_server.verdi");
    let mut explore = Running::start(&["explore", "--port", "0", "--check", "duplicated", example]);
    assert!(explore.read_to("http://").ends_with("/#check=2\n"));
}

#[test]
fn explore_serves_its_page() {
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/lock_server.verdi");
    let mut explore = Running::start(&["explore", "--port", "0", example]);
    let url = explore.read_to("http://");
    let address = url.split('/').nth(2).expect("the URL has a host");

    let mut stream = TcpStream::connect(address).expect("it listens");
    let request = format!("GET / HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).expect("it reads");

    let mut response = String::new();
    stream.read_to_string(&mut response).expect("it answers");
    assert!(response.starts_with("HTTP/1.1 200") && response.contains("<!doctype html>"), "{response}");
}

#[test]
fn a_forgotten_command_or_ending_is_suggested() {
    let ended = verdic(&["examples/lock_server.verdi"]);
    assert!(ended.err.contains("use `verdic check examples/lock_server.verdi`"), "{}", ended.err);
    let ended = verdic(&["check", "examples/lock_server"]);
    assert!(ended.err.contains("did you mean `examples/lock_server.verdi`?"), "{}", ended.err);
}

#[test]
fn only_types_reports_errors_and_checks_nothing() {
    let folder = Folder::new();
    let right = folder.file("right.verdi", counter("  bound input <= 40\n  holds low\n"));
    let ended = verdic(&["check", "--only-types", &right]);
    assert_eq!((ended.code, ended.out.as_str()), (0, "no errors\n"), "{}", ended.err);
    let wrong = folder.file("wrong.verdi", counter("  bound input <= 40\n  holds lo\n"));
    let ended = verdic(&["check", "--only-types", &wrong]);
    assert_eq!((ended.code, ended.out.as_str()), (2, ""));
    assert!(ended.err.contains("V0501") && ended.err.contains("did you mean `low`?"), "{}", ended.err);
    // Lowering finds this one.
    let bound = folder.file("bound.verdi", counter("  bound input <= 1 / 0\n  holds low\n"));
    let ended = verdic(&["check", "--only-types", "--json", &bound]);
    assert_eq!(ended.code, 2);
    assert_eq!(ended.json()["diagnostics"].as_array().map(Vec::len), Some(1), "{}", ended.out);
    assert_eq!(verdic(&["check", "--only-types", "--ladder", &right]).code, 2);
}
