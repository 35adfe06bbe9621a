//! One connection through the driver. Its requests go to the server one at a time, so it can be stopped
//! anywhere.
//!
//! A link only delays. The client gets the server's bytes in their order, and then the server's FIN or reset.

mod errors;
mod intake;
mod lingering;
mod relay;
mod transaction;

use super::Hub;
use super::socket::{End, Socket};
use crate::protocols::{Answer, Codec, Outgoing, Request, Session};
use crate::rules::NodeId;
use bytes::BytesMut;
use lingering::Lingering;
use mio::Token;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Instant;
use transaction::Transaction;
use verdi_lines::Line;
use verdi_lines::term::Term;

pub(crate) type LinkId = usize;

/// A request with its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ExchangeId {
    pub(crate) link: LinkId,
    serial: u64,
}

/// Whose requests a link carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// Those of a process, or of a node that the model plays.
    Node(NodeId),
    /// A request of the driver that makes a process act. Its response may be an output.
    Stimulus { caller: Option<u32> },
    /// Those with which the driver looks at a server or resets it.
    Driver,
}

/// A call that the driver sends for a node that the model plays.
pub(super) struct Written {
    /// Its position among the calls of the service.
    pub(super) rule: usize,
    pub(super) term: Term,
    /// What reports show of it.
    pub(super) line: String,
}

pub(super) struct Link {
    id: LinkId,
    pub(super) origin: Origin,
    pub(super) service: NodeId,
    /// `None` if the driver is the client, or the client has gone.
    client: Option<Socket>,
    server: Option<Socket>,
    lingering: Option<Lingering>,
    codec: Box<dyn Codec>,
    out: Outgoing,
    /// The exchanges that are not over, the oldest first.
    pub(super) open: VecDeque<Exchange>,
    serial: u64,
    /// The transaction after the exchanges that are over, as the server has reported it.
    reported: Transaction,
    /// The transaction after the open exchanges, if they succeed. A pipeline is classified before it runs.
    predicted: Transaction,
    /// Whether the next statement has to fail, because its transaction was aborted.
    is_doomed: bool,
    /// Whether [`Self::take_new_login`] has returned its login.
    is_counted: bool,
    /// Whether the client has closed the connection itself, or at least its sending half.
    pub(super) has_hung_up: bool,
    /// Whether the server keeps the connection without its client, until the run ends.
    pub(super) is_kept: bool,
    /// How the server has ended the connection. The client learns it after all that came before.
    end: Option<End>,
    /// For [`Origin::Driver`]: the last answer.
    pub(super) answer: Option<Answer>,
}

pub(super) struct Exchange {
    pub(super) id: ExchangeId,
    request: Request,
    pub(super) line: Option<Rc<Line>>,
    /// The position of its rule among the calls of the service.
    pub(super) rule: Option<usize>,
    /// The database that the request may read or change.
    pub(super) database: Option<String>,
    pub(super) stage: Stage,
    /// Bytes for the client that must not overtake the answer, such as a notification that came after it.
    trailer: BytesMut,
    /// How the server had ended the connection when the answer was complete.
    server_end: Option<End>,
    /// Whether the model accounts for it. Others pass.
    pub(super) is_mapped: bool,
    pub(super) holds_request: bool,
    pub(super) holds_answer: bool,
    /// Whether the model has ceased to wait for its answer.
    pub(super) is_abandoned: bool,
    pub(super) since: Instant,
    /// When the client got the first part of its answer, if that has come in parts.
    pub(super) streams_since: Option<Instant>,
}

pub(super) enum Stage {
    /// It has not gone to its service.
    Waiting,
    Sent(Instant),
    /// No server has it: the model plays its service, or that has crashed.
    Taken,
    Answered(Answer),
}

impl Link {
    pub(super) fn new(
        id: LinkId,
        origin: Origin,
        service: NodeId,
        client: Option<Socket>,
        codec: Box<dyn Codec>,
        out: Outgoing,
    ) -> Self {
        Self {
            id,
            origin,
            service,
            client,
            server: None,
            lingering: None,
            codec,
            out,
            open: VecDeque::new(),
            serial: 0,
            reported: Transaction::default(),
            predicted: Transaction::default(),
            is_doomed: false,
            is_counted: false,
            has_hung_up: false,
            is_kept: false,
            end: None,
            answer: None,
        }
    }

    pub(super) fn asker(&self) -> Option<NodeId> {
        if let Origin::Node(node) = self.origin { Some(node) } else { None }
    }

    pub(super) fn session(&self) -> Option<&Session> {
        self.codec.session()
    }

    /// The session of a process that has logged in to a database.
    pub(super) fn login(&self) -> Option<&Session> {
        self.session().filter(|session| session.has_logged_in && self.asker().is_some())
    }

    /// Whether PostgreSQL has been asked for a login, and has yet to grant or refuse it.
    pub(super) fn is_logging_in(&self) -> bool {
        let is_pending = |it: &Session| it.user.is_some() && !it.has_logged_in && it.refusal.is_none();
        self.session().is_some_and(is_pending) && !self.has_lost_server()
    }

    /// The database of PostgreSQL, the first time that this is asked after the login.
    pub(super) fn take_new_login(&mut self) -> Option<String> {
        let session = self.codec.session().filter(|it| it.backend.is_some() && it.has_logged_in)?;
        let is_new = !std::mem::replace(&mut self.is_counted, true);
        session.database.as_ref().filter(|_| is_new).cloned()
    }

    /// The database in which the first exchange will run. A `SELECT` of Redis that was sent before it may
    /// have failed.
    pub(super) fn next_database(&self) -> Option<&str> {
        self.codec.next_database()
    }

    /// The database for which the latest request was sent.
    fn database(&self) -> Option<&str> {
        self.session()?.database.as_deref()
    }

    pub(super) fn has_client(&self) -> bool {
        self.client.is_some() && !self.has_hung_up
    }

    /// Whether the client has closed the connection, and does not wait for its answers either.
    pub(super) fn has_given_up(&self) -> bool {
        self.has_hung_up && !self.client.as_ref().is_some_and(Socket::is_peer_open)
    }

    pub(super) fn is_before_transaction(&self) -> bool {
        self.predicted.is_open() && !self.predicted.is_mapped()
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        self.predicted.is_mapped()
    }

    /// Whether the server has been told to abort the transaction, and has not done it yet.
    pub(super) fn is_aborting(&self) -> bool {
        let has_logged_in = self.session().is_some_and(|session| session.backend.is_some());
        has_logged_in
            && !self.codec.is_ready()
            && self.server.as_ref().is_some_and(|server| server.end.is_none())
    }

    /// Whether a request has been let go, and is still behind the greeting or a request that passes.
    pub(super) fn is_held_up(&self) -> bool {
        let first = self.open.iter().find(|it| it.is_mapped);
        first.is_some_and(|first| !first.holds_request && matches!(first.stage, Stage::Waiting))
    }

    pub(super) fn has_lost_server(&self) -> bool {
        self.server.as_ref().is_none_or(|server| server.end.is_some())
    }

    /// Whether nothing more can happen on it.
    pub(super) fn is_over(&self) -> bool {
        let is_needed = self.is_kept || self.origin == Origin::Driver;
        self.client.is_none() && self.open.is_empty() && !is_needed
    }

    /// The first exchange, if its request has not gone to the service.
    pub(super) fn waiting(&self) -> Option<&Exchange> {
        self.open.front().filter(|first| matches!(first.stage, Stage::Waiting))
    }

    /// The exchange that the server works on.
    pub(super) fn sent(&self) -> Option<(&Exchange, Instant)> {
        self.open
            .front()
            .and_then(|first| if let Stage::Sent(since) = first.stage { Some((first, since)) } else { None })
    }

    pub(super) fn connect(&mut self, hub: &Hub<'_>) -> std::io::Result<()> {
        let address = hub.addresses[self.service].ok_or(std::io::ErrorKind::ConnectionRefused)?;
        self.server = Some(Socket::connect(address, hub.poll.registry(), Token(self.id))?);
        Ok(())
    }

    /// The client loses the connection. The server keeps it, so a request that is held can still arrive.
    pub(super) fn cut(&mut self) {
        self.is_kept = true;
        if let Some(client) = self.client.take() {
            client.reset();
        }
        self.open.iter_mut().for_each(Exchange::abandon);
    }

    /// The process that has the first request is gone. Nothing will answer it.
    pub(super) fn lose_server(&mut self) {
        self.server = None;
        self.lingering = None;
        if let Some(first) =
            self.open.front_mut().filter(|first| first.is_mapped && matches!(first.stage, Stage::Sent(_)))
        {
            first.stage = Stage::Taken;
        }
    }

    /// Undoes the open transaction and frees all locks. Its next statement fails, but may still be prepared.
    pub(super) fn abort(&mut self) {
        self.is_doomed = self.is_in_transaction() || self.open.iter().any(|it| it.request.boundaries.ends);
        let statements = ["ROLLBACK", "SELECT pg_advisory_unlock_all()", "BEGIN"];
        self.codec.interject(&statements[..if self.is_doomed { 3 } else { 2 }], &mut self.out);
    }

    /// Does all that can be done without waiting.
    pub(super) fn advance(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        // A codec may keep a request back until an earlier one is answered.
        self.read_requests(hub)?;
        while self.step(hub)? {
            while self.step(hub)? {}
            self.read_requests(hub)?;
        }

        match &mut self.client {
            Some(client) => client.write(&mut self.out.to_client),
            None => self.out.to_client.clear(),
        }

        if self.has_hung_up {
            self.pass_hang_up(hub)?;
        }
        let closed = self.client.take_if(|_| self.end.is_some() && self.out.to_client.is_empty());
        if let (Some(client), Some(End::Reset)) = (closed, self.end) {
            client.reset();
        }
        Ok(())
    }
}

impl Exchange {
    /// Its answer is no longer held or compared.
    pub(super) fn abandon(&mut self) {
        self.is_abandoned = true;
        self.holds_answer = false;
    }

    /// Whether the model waits for its answer, or has yet to account for it.
    pub(super) fn is_awaited(&self) -> bool {
        self.is_mapped && !self.is_abandoned
    }
}
