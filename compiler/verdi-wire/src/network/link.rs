//! One connection through the driver. Its requests go to the server one at a time, so it can be stopped anywhere.

use super::socket::{MESSAGE_MAX, Socket};
use super::{Hub, Passed, Seen, Sighting};
use crate::lines::Line;
use crate::lines::fill::Filled;
use crate::protocols::{Answer, Breach, Codec, Outgoing, Request, Session, http};
use crate::rules::{NodeId, Rule, first_reading};
use crate::term::Term;
use anyhow::anyhow;
use bytes::BytesMut;
use mio::Token;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Instant;
use verdi_hir::hir::{Piece, Protocol};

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
    codec: Box<dyn Codec>,
    out: Outgoing,
    /// The exchanges that are not over, the oldest first.
    pub(super) open: VecDeque<Exchange>,
    serial: u64,
    transaction: Transaction,
    /// Whether the next statement has to fail, because its transaction was aborted.
    is_doomed: bool,
    /// Whether the client has closed the connection itself.
    pub(super) has_hung_up: bool,
    /// Whether the server keeps the connection without its client, until the run ends.
    pub(super) is_kept: bool,
    /// Whether the server has ended the connection. The client learns it after all that came before.
    is_closing: bool,
    /// For [`Origin::Driver`]: the last answer.
    pub(super) answer: Option<Answer>,
}

/// A `BEGIN` does not tell whose transaction it is. So a transaction counts from its first mapped statement on.
#[derive(Debug, PartialEq, Eq)]
enum Transaction {
    None,
    /// It has begun with this statement.
    Unmapped(String),
    Mapped,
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
    /// Whether the model accounts for it. Others pass.
    pub(super) is_mapped: bool,
    pub(super) holds_request: bool,
    pub(super) holds_answer: bool,
    /// Whether the model has ceased to wait for its answer.
    pub(super) is_abandoned: bool,
    pub(super) since: Instant,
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
            codec,
            out,
            open: VecDeque::new(),
            serial: 0,
            transaction: Transaction::None,
            is_doomed: false,
            has_hung_up: false,
            is_kept: false,
            is_closing: false,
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

    /// The database for which the latest request was sent.
    fn database(&self) -> Option<&str> {
        self.session()?.database.as_deref()
    }

    pub(super) fn has_client(&self) -> bool {
        self.client.is_some()
    }

    pub(super) fn is_before_transaction(&self) -> bool {
        matches!(self.transaction, Transaction::Unmapped(_))
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        self.transaction == Transaction::Mapped
    }

    /// Whether the server has been told to abort the transaction, and has not done it yet.
    pub(super) fn is_aborting(&self) -> bool {
        let has_logged_in = self.session().is_some_and(|session| session.backend.is_some());
        has_logged_in
            && !self.codec.is_ready()
            && self.server.as_ref().is_some_and(|server| !server.has_ended)
    }

    /// Whether a request has been let go, and is still behind the greeting or a request that passes.
    pub(super) fn is_held_up(&self) -> bool {
        let first = self.open.iter().find(|it| it.is_mapped);
        first.is_some_and(|first| !first.holds_request && matches!(first.stage, Stage::Waiting))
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

    /// Adds a request of the driver. `call` is there if the model plays the asker.
    pub(super) fn ask(
        &mut self,
        mut bytes: BytesMut,
        call: Option<Written>,
        hub: &mut Hub<'_>,
    ) -> anyhow::Result<()> {
        while let Some(request) =
            self.codec.request(&mut bytes, &mut self.out).map_err(|it| self.breach(&it, true, hub))?
        {
            let line = call.as_ref().map(|call| Rc::new(Line::new(call.line.clone())));
            self.push(
                request,
                line,
                call.as_ref().map(|call| call.rule),
                call.as_ref().map(|call| &call.term),
                hub,
            );
        }
        self.advance(hub)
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
        if let Some(first) =
            self.open.front_mut().filter(|first| first.is_mapped && matches!(first.stage, Stage::Sent(_)))
        {
            first.stage = Stage::Taken;
        }
    }

    /// Undoes the open transaction and frees all locks. Its next statement fails, but may still be prepared.
    pub(super) fn abort(&mut self) {
        self.is_doomed = self.is_in_transaction() || self.open.iter().any(|exchange| exchange.request.ends);
        let statements = ["ROLLBACK", "SELECT pg_advisory_unlock_all()", "BEGIN"];
        self.codec.interject(&statements[..if self.is_doomed { 3 } else { 2 }], &mut self.out);
    }

    /// Answers the first exchange in place of a service that the model plays.
    pub(super) fn play(&mut self, response: &Filled) -> String {
        let answer = self.codec.answer(&mut http::response(&response.message(1)), true);
        let answer = answer.ok().flatten().unwrap_or_else(Answer::closed);
        let line = answer.line.clone();
        if let Some(first) = self.open.front_mut() {
            first.stage = Stage::Answered(answer);
        }
        line
    }

    /// Does all that can be done without waiting.
    pub(super) fn advance(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        self.read_requests(hub)?;
        while self.step(hub)? {}
        match &mut self.client {
            Some(client) => client.write(&mut self.out.to_client),
            None => self.out.to_client.clear(),
        }
        self.client.take_if(|_| self.is_closing && self.out.to_client.is_empty());
        Ok(())
    }

    fn read_requests(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        let Some(mut client) = self.client.take() else { return Ok(()) };
        client.read();
        while let Some(request) =
            self.codec.request(&mut client.input, &mut self.out).map_err(|it| self.breach(&it, true, hub))?
        {
            self.classify(request, hub)?;
        }
        if client.input.len() > MESSAGE_MAX {
            return Err(self.too_long(true, hub));
        }
        if client.has_ended {
            self.has_hung_up = true;
            self.codec.hang_up().map_err(|it| self.breach(&it, true, hub))?;
        }
        self.client = Some(client).filter(|client| !client.has_ended);
        Ok(())
    }

    /// Finds the rule for a request of a process.
    fn classify(&mut self, request: Request, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        let calls = &hub.rules.nodes[self.service].calls;
        let line = request.line.clone().map(|text| Rc::new(Line::new(text)));
        let mut rule = line.as_ref().and_then(|line| first_reading(calls, line));
        if let Some(begin) = request.begins.as_ref().filter(|_| hub.is_recording) {
            let rule = begin_rule(calls, begin).map(|(rule, _)| rule);
            let begin = Rc::new(Line::new(begin.clone()));
            hub.pass(Passed {
                asker: self.asker().unwrap_or(self.service),
                service: self.service,
                line: begin,
                rule,
                answer: "BEGIN".to_owned(),
            });
        } else if let Some(begin) = &request.begins {
            self.transaction = Transaction::Unmapped(begin.clone());
        }
        let is_only_end = request.ends && line.as_ref().is_some_and(|line| !line.text.contains(';'));
        if is_only_end && self.transaction != Transaction::Mapped && !hub.is_recording {
            rule = None;
        }
        if let (Transaction::Unmapped(begin), Some(_)) = (&self.transaction, rule) {
            // The server has had the `BEGIN`, so only the model takes this step.
            let (rule, line) = begin_rule(calls, begin).unzip();
            let answer = Some(Answer { line: "BEGIN".to_owned(), ..Answer::default() });
            self.push(Request { answer, ..Request::default() }, line, rule, None, hub);
            self.transaction = Transaction::Mapped;
        }
        if request.ends {
            self.transaction = Transaction::None;
        }
        if rule.is_some() {
            hub.compare_databases(self.service, self.database())?;
        }
        self.push(request, line, rule, None, hub);
        Ok(())
    }

    fn push(
        &mut self,
        request: Request,
        line: Option<Rc<Line>>,
        rule: Option<usize>,
        written: Option<&Term>,
        hub: &mut Hub<'_>,
    ) {
        self.serial += 1;
        let id = ExchangeId { link: self.id, serial: self.serial };
        let mut is_mapped = false;
        if let (Some(asker), Some(rule), Some(line)) = (self.asker(), rule, &line) {
            let is_poll =
                hub.rules.nodes[asker].polls_with(&hub.rules.nodes[self.service].calls[rule].source.name);
            is_mapped = !hub.is_recording && (is_poll || hub.holds[asker] || written.is_some());
            if is_mapped {
                let what =
                    Seen::Request { exchange: id, rule, is_poll, is_old: false, written: written.cloned() };
                hub.see(Sighting { from: asker, to: Some(self.service), line: Rc::clone(line), what });
            }
        }

        let database = self.database().filter(|_| request.uses_database).map(str::to_owned);
        self.open.push_back(Exchange {
            id,
            request,
            line,
            rule,
            database,
            stage: Stage::Waiting,
            is_mapped,
            holds_request: is_mapped,
            holds_answer: is_mapped,
            is_abandoned: false,
            since: Instant::now(),
        });
    }

    /// Moves the first exchange on. Returns whether it has.
    fn step(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<bool> {
        let is_sent = self.sent().is_some();
        let mut answer = None;
        let mut has_ended = self.server.is_none() && is_sent;
        if let Some(mut server) = self.server.take() {
            server.read();
            let read = match is_sent {
                true => self.codec.answer(&mut server.input, server.has_ended).map(|found| answer = found),
                false => self.codec.idle(&mut server.input, &mut self.out),
            };
            read.map_err(|it| self.breach(&it, false, hub))?;
            if server.input.len() > MESSAGE_MAX {
                return Err(self.too_long(false, hub));
            }
            server.write(&mut self.out.to_server);
            has_ended = server.has_ended;
            hub.is_run_spoiled |=
                has_ended && !self.open.is_empty() && hub.late_resets.contains(&self.service);
            self.server = Some(server);
        }
        let is_ready = self.codec.is_ready() || has_ended;
        let Some(first) = self.open.front() else {
            self.is_closing |= has_ended;
            return Ok(false);
        };
        match &first.stage {
            Stage::Waiting if !first.holds_request && is_ready && hub.demand(self).is_none() => {
                hub.record_visit(self);
                self.send(hub)?
            }
            Stage::Sent(_) if answer.is_some() || has_ended => {
                self.receive(answer.unwrap_or_else(Answer::closed), hub)
            }
            Stage::Answered(_) if !first.holds_answer => self.finish(hub),
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn send(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        let service = &hub.rules.nodes[self.service];
        let first = &mut self.open[0];
        if let Some(answer) = first.request.answer.take() {
            self.receive(answer, hub);
        } else if first.line.is_some() && std::mem::take(&mut self.is_doomed) {
            self.codec.interject(&["SELECT 1 / 0"], &mut self.out);
        } else if !service.is_played() {
            first.stage = Stage::Sent(Instant::now());
            self.out.to_server.unsplit(first.request.bytes.split());
            // A server of HTTP would close a connection whose request is held.
            if service.protocol() == Protocol::Http
                && let Err(error) = self.connect(hub)
                && !service.is_process()
            {
                return Err(hub.unreachable(self.service, &error));
            }
        } else if first.is_mapped {
            first.stage = Stage::Taken;
        } else {
            let status = if hub.is_recording { "200 {}" } else { "404 {}" };
            let sample = first.rule.map(|rule| service.calls[rule].sample_response());
            self.play(
                &sample
                    .unwrap_or_else(|| hub.rules.scope(self.service).fill(&[Piece::Text(status.to_owned())])),
            );
        }
        Ok(())
    }

    fn receive(&mut self, answer: Answer, hub: &mut Hub<'_>) {
        if hub.rules.nodes[self.service].protocol() == Protocol::Http {
            self.out.to_server.clear();
            self.server.take().into_iter().for_each(Socket::reset);
        }
        let to = self.asker();
        let first = &mut self.open[0];
        let what = match self.origin {
            Origin::Node(_) if first.is_mapped && !first.is_abandoned => {
                Some(Seen::Answer { exchange: first.id, is_error: answer.is_error })
            }
            Origin::Stimulus { caller } => Some(Seen::Response { caller }),
            Origin::Node(_) | Origin::Driver => None,
        };
        if let Some(what) = what {
            hub.see(Sighting { from: self.service, to, line: Rc::new(Line::new(answer.line.clone())), what });
        }
        first.stage = Stage::Answered(answer);
    }

    fn finish(&mut self, hub: &mut Hub<'_>) {
        let Some(Exchange { stage: Stage::Answered(mut answer), line, rule, is_mapped, .. }) =
            self.open.pop_front()
        else {
            return;
        };
        self.out.to_client.unsplit(answer.bytes.split());
        self.is_closing |= answer.is_last;
        match (self.origin, line) {
            (Origin::Driver, _) => self.answer = Some(answer),
            (Origin::Node(asker), Some(line)) if !is_mapped => {
                hub.pass(Passed { asker, service: self.service, line, rule, answer: answer.line });
            }
            _ => {}
        }
    }

    /// Who has sent something: the client if `is_client`, or else the server.
    fn sender(&self, is_client: bool, hub: &Hub<'_>) -> String {
        let service = hub.rules.name(self.service);
        match self.asker().filter(|_| is_client) {
            Some(asker) => format!("`{}`, on a connection to `{service}`,", hub.rules.name(asker)),
            None if is_client => format!("a rule for `{service}`"),
            None => format!("`{service}`"),
        }
    }

    fn breach(&self, breach: &Breach, is_client: bool, hub: &Hub<'_>) -> anyhow::Error {
        let sender = self.sender(is_client, hub);
        let (name, without_tls) = match hub.rules.nodes[self.service].protocol() {
            Protocol::Postgres => ("the protocol of PostgreSQL", "`sslmode=disable`"),
            Protocol::Redis => ("the protocol of Redis", "`redis://`"),
            Protocol::Http => ("HTTP/1.1", "`http://`"),
        };
        match breach {
            Breach::Tls => anyhow!(
                "{sender} demands TLS, which `drive` cannot look into; turn it off for the test, as with {without_tls}"
            ),
            Breach::Garbled(bytes) => anyhow!("{sender} has sent \"{bytes}\", which is not {name}"),
        }
    }

    fn too_long(&self, is_client: bool, hub: &Hub<'_>) -> anyhow::Error {
        anyhow!("{} has sent a message of more than {} MiB", self.sender(is_client, hub), MESSAGE_MAX >> 20)
    }
}

/// The rule for a `BEGIN`, with the line that it reads. One without modes stands for all.
fn begin_rule(calls: &[Rule], begin: &str) -> Option<(usize, Rc<Line>)> {
    [begin, "BEGIN"].into_iter().find_map(|text| {
        let line = Line::new(text.to_owned());
        Some((first_reading(calls, &line)?, Rc::new(line)))
    })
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
