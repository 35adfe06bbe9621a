//! Workers for `check --hosts`.

use std::io::{BufRead, BufReader};
use std::process::{Child, ChildStderr, Command, Stdio};

use super::Folder;

pub(crate) const SECRET: &str = "a secret for the tests";

/// A worker on this machine. It ends with the test.
pub(crate) struct Worker {
    pub(crate) process: Child,
    log: BufReader<ChildStderr>,
    pub(crate) address: String,
}

impl Worker {
    pub(crate) fn start(folder: &Folder, address: &str) -> Self {
        let secret = folder.file("secret", SECRET);
        let checkpoints = folder.path(&format!("parts-{}", address.replace(':', "-")));
        let mut process = Command::new(env!("CARGO_BIN_EXE_verdic"))
            .args(["worker", "--listen", address, "--secret-file", &secret, "--workers", "1"])
            .args(["--checkpoints", &checkpoints])
            .stdin(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the binary was built for this test");
        let log = BufReader::new(process.stderr.take().expect("it is piped"));
        let mut worker = Self { process, log, address: String::new() };
        worker.address = worker.line_with("waiting for searches at ");
        worker
    }

    /// Waits for a line of the log with this text, and returns what comes after it.
    pub(crate) fn line_with(&mut self, text: &str) -> String {
        loop {
            let mut line = String::new();
            assert_ne!(self.log.read_line(&mut line).expect("it can be read"), 0, "no line has `{text}`");
            if let Some((_, rest)) = line.trim_end().split_once(text) {
                return rest.to_owned();
            }
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

pub(crate) fn hosts(folder: &Folder, addresses: &[&str]) -> String {
    folder.file("hosts.toml", format!("workers = {addresses:?}\nsecret_file = \"secret\"\n"))
}
