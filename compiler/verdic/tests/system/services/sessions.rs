//! How statements get to PostgreSQL: on a connection for each session, or through a pool.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdout, Command, Stdio};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::servers::installed;
use crate::servers::postgres::{Connection, Postgres, Rows};
use crate::services::statement::Statement;

/// Where a session is.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
pub(crate) enum Place {
    /// It has the connection that this process serves.
    Backend(i64),
    /// It waits for a connection, and all are taken.
    Queued,
    /// It neither has a connection nor must wait for one.
    Outside,
}

pub(crate) trait Sessions {
    fn send(&mut self, session: usize, statement: Statement);

    /// Takes the answer, if it has arrived.
    fn poll(&mut self, session: usize) -> Option<Rows>;

    fn place(&mut self, session: usize) -> Place;
}

impl Sessions for Vec<Connection> {
    fn send(&mut self, session: usize, statement: Statement) {
        self[session].send(&statement.sql());
    }

    /// Rolls back after an error.
    fn poll(&mut self, session: usize) -> Option<Rows> {
        let connection = &mut self[session];
        let rows = connection.has_answer().then(|| connection.receive())?;
        if rows.is_err() {
            connection.query("ROLLBACK");
        }
        Some(rows)
    }

    fn place(&mut self, session: usize) -> Place {
        Place::Backend(self[session].backend)
    }
}

/// The process of `pool.py`, which has a thread for each session.
pub(crate) struct Pool {
    child: Child,
    replies: BufReader<ChildStdout>,
}

impl Pool {
    pub(crate) fn start(server: &Postgres, size: usize, threads: usize) -> Self {
        let mut child = Command::new(installed("python3", []))
            .args(["-c", include_str!("pool.py")])
            .args([server.connection_string(), size.to_string(), threads.to_string()])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("Python is installed");
        let replies = BufReader::new(child.stdout.take().expect("it is piped"));
        Self { child, replies }
    }

    fn ask<T: DeserializeOwned>(&mut self, request: &Value) -> T {
        let requests = self.child.stdin.as_mut().expect("it is piped");
        requests.write_all(format!("{request}\n").as_bytes()).expect("the pool runs");

        let mut line = String::new();
        self.replies.read_line(&mut line).expect("the pool runs");
        serde_json::from_str(&line).expect("the pool answers")
    }
}

impl Sessions for Pool {
    fn send(&mut self, session: usize, statement: Statement) {
        self.ask::<()>(&json!(["send", session, statement.sql(), statement.is_single()]));
    }

    fn poll(&mut self, session: usize) -> Option<Rows> {
        self.ask(&json!(["poll", session]))
    }

    fn place(&mut self, session: usize) -> Place {
        self.ask(&json!(["place", session]))
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
