//! The connection with a cluster of `harness/live.rs`.

use super::stored::Executable;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, ChildStdout, Stdio};
use tempfile::TempDir;

/// Enough for nodes that start together to meet.
const MEETING_MS: u64 = 200;
const MEETINGS_MAX: usize = 25;

pub(super) struct Remote {
    process: Child,
    replies: BufReader<ChildStdout>,
    root: TempDir,
}

impl Remote {
    pub(super) fn new(executable: &Executable, seed: u64) -> Self {
        let root = tempfile::tempdir().unwrap();
        let mut command = executable.command();
        command.arg("live").arg(root.path()).arg(seed.to_string());

        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let replies = BufReader::new(process.stdout.take().unwrap());
        Self { process, replies, root }
    }

    pub(super) fn order(&mut self, order: &Value) -> Result<Value, String> {
        let mut reply = String::new();
        let sent = writeln!(self.process.stdin.as_mut().unwrap(), "{order}");
        sent.and_then(|()| self.replies.read_line(&mut reply)).map_err(|error| error.to_string())?;
        serde_json::from_str(&reply).map_err(|_| format!("the cluster has panicked at {order}"))?
    }

    pub(super) fn wait(&mut self, ms: u64) -> Result<(), String> {
        self.order(&json!({ "Run": ms })).map(drop)
    }

    /// Lets time pass until some nodes that have just started serve.
    pub(super) fn wait_for(&mut self, nodes: &[&str]) -> Result<(), String> {
        let mut complaints = Vec::new();
        for _ in 0..MEETINGS_MAX {
            self.wait(MEETING_MS)?;
            let replies = nodes.iter().map(|node| self.order(&json!({ "Complaint": node })));
            complaints = replies.collect::<Result<Vec<Value>, String>>()?;
            if complaints.iter().all(Value::is_null) {
                return Ok(());
            }
        }
        Err(format!("{nodes:?} do not serve: {complaints:?}"))
    }

    /// Sends an input, and returns the output that answers it.
    pub(super) fn ask(&mut self, node: &str, input: &Value) -> Result<Value, String> {
        let answer = self.order(&json!({ "Input": [node, input] }))?;
        answer.get("Output").cloned().ok_or_else(|| format!("{node} answers {answer} to {input}"))
    }

    pub(super) fn folder(&self, node: &str) -> PathBuf {
        self.root.path().join(node)
    }
}

impl Drop for Remote {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        self.process.wait().unwrap();
    }
}
