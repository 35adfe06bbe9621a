//! The protocol of PostgreSQL, simple and extended.
//!
//! A batch is cut after each `Execute`, and gets a `Flush` there, so that each statement can be held alone. Every
//! message of the client expects certain messages of the server; an answer is complete when all have come.

mod answers;
mod domains;
mod frames;
mod greeting;
mod portions;
mod requests;
mod transactions;
mod values;

pub(crate) use greeting::Login;

use super::{Answer, Breach, Codec, Outgoing, Request, Session};
use answers::{Answering, Awaited, Due, Expected};
use bytes::BytesMut;
use frames::Frame;
use greeting::Greeting;
use postgres_protocol::message::frontend;
use requests::Requests;
use std::collections::VecDeque;

#[derive(Default)]
pub(crate) struct Postgres {
    greeting: Greeting,
    requests: Requests,
    /// What each request without an answer expects, the oldest first.
    unanswered: VecDeque<Due>,
    answering: Answering,
    /// How many `ReadyForQuery` are due for statements of ours.
    own_syncs: usize,
}

impl Postgres {
    /// A connection of the driver itself.
    pub(crate) fn logging_in(login: Login, out: &mut Outgoing) -> Self {
        Self { greeting: Greeting::of_driver(login, out), ..Self::default() }
    }
}

/// The bytes of a simple query.
pub(crate) fn query(sql: &str) -> BytesMut {
    let mut bytes = BytesMut::new();
    frontend::query(&sql.replace('\0', " "), &mut bytes)
        .unwrap_or_else(|_| unreachable!("the text has no NUL"));
    bytes
}

/// Writes a statement that leaves the client's unnamed statement and portal as they are.
fn own_statement(sql: &str, bytes: &mut BytesMut) -> [Expected; 5] {
    const NAME: &str = "verdic";
    let no_values = |(): (), _: &mut BytesMut| Ok(postgres_protocol::IsNull::Yes);
    let is_written = frontend::close(b'S', NAME, bytes).is_ok()
        && frontend::parse(NAME, sql, [], bytes).is_ok()
        && frontend::bind(NAME, NAME, [], [], no_values, [], bytes).is_ok()
        && frontend::execute(NAME, 0, bytes).is_ok()
        && frontend::close(b'P', NAME, bytes).is_ok();
    assert!(is_written, "a statement that was read from a message fits into one");
    [
        Awaited::Close,
        Awaited::Parse(Default::default()),
        Awaited::Bind,
        Awaited::Execute(Default::default()),
        Awaited::Close,
    ]
    .map(Expected::own)
}

impl Codec for Postgres {
    fn request(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<Option<Request>, Breach> {
        if !self.greeting.read_client(input, out)? {
            return Ok(None);
        }
        let Some((request, due)) = self.requests.next(input, out)? else { return Ok(None) };
        self.unanswered.push_back(due);
        Ok(Some(Request { uses_database: !request.is_farewell, ..request }))
    }

    fn answer(&mut self, input: &mut BytesMut, _: bool) -> Result<Option<Answer>, Breach> {
        let Some(due) = self.unanswered.front_mut() else { return Ok(None) };
        let answer = self.answering.read(input, due)?;
        if let Some(answer) = &answer {
            self.unanswered.pop_front();
            self.requests.opening.note(answer, self.unanswered.is_empty());
        }
        Ok(answer)
    }

    fn stream(&mut self, _: &mut BytesMut, out: &mut Outgoing) {
        out.to_client.unsplit(self.answering.take_bytes());
    }

    fn idle(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<(), Breach> {
        while let Some(frame) = Frame::take(input)? {
            if self.own_syncs > 0 && !frame.is_asynchronous() {
                self.own_syncs -= usize::from(frame.tag() == b'Z');
            } else {
                self.greeting.read_server(&frame, out)?;
                self.answering.read_unasked(&frame);
                out.to_client.extend_from_slice(frame.bytes());
            }
        }
        Ok(())
    }

    fn is_ready(&self) -> bool {
        self.greeting.is_over() && self.own_syncs == 0 && self.answering.is_ready()
    }

    fn hang_up(&self) -> Result<(), Breach> {
        if self.greeting.was_refused_tls() { Err(Breach::Tls) } else { Ok(()) }
    }

    fn session(&self) -> Option<&Session> {
        Some(&self.greeting.session)
    }

    fn interject(&mut self, statements: &[&str], out: &mut Outgoing) {
        for sql in statements {
            own_statement(sql, &mut out.to_server);
        }
        frontend::sync(&mut out.to_server);
        self.own_syncs += 1;
    }
}
