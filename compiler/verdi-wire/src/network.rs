//! The real side: processes, servers, and a port on loopback for each pair of a process and a service.
//!
//! It knows the rules, but nothing of the model. One thread does all the work, and only within [`Network::pump`], so
//! nothing changes while a run looks at what has been seen.
//!
//! `network/databases.rs` defers the commands of rules until their database is known, and `pump` then runs
//! them. No request reaches a database before `network/precautions.rs` has had it backed up.
//! `network/backup/` has its own blocking connections, so dropping a `Network` restores the data on every way
//! out.

mod activity;
mod address;
mod backup;
mod commits;
mod control;
mod databases;
mod definitions;
mod free_port;
mod link;
mod precautions;
mod process;
mod restore;
mod saved;
mod search_path;
mod servers;
mod socket;
mod spares;
mod start;
mod writes;

pub(crate) use commits::{Fate, Undoing, Write};
pub(crate) use link::{ExchangeId, LinkId};
pub(crate) use servers::TICK;
pub(crate) use start::Restart;

use crate::options::DriveOptions;
use crate::protocols::{Answer, Codec, Outgoing, Session, http, postgres, redis};
use crate::rules::{NodeId, Rules};
use crate::watch::{Halt, Watch};
use address::{Account, Address};
use anyhow::{Context, anyhow, bail, ensure};
use backup::{Logins, Monitor, Visitors};
use commits::Commits;
use databases::Target;
use link::{Link, Origin};
use mio::net::TcpListener;
use mio::{Events, Interest, Poll, Token};
use precautions::{CallPrecautions, Precaution};
use process::{Orphanage, Process};
use restore::History;
use saved::Saved;
use search_path::{SearchPath, Settings};
use socket::Socket;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::rc::Rc;
use std::time::{Duration, Instant};
use verdi_hir::hir::{Protocol, Role};
use verdi_lines::Line;
use verdi_lines::term::Term;

/// The most requests that are remembered of those that have passed since the last step.
const PASSED_MAX: usize = 10_000;

/// Something that the model has to account for.
#[derive(Clone, Debug)]
pub(crate) struct Sighting {
    pub(crate) from: NodeId,
    /// `None` for a response to the driver.
    pub(crate) to: Option<NodeId>,
    pub(crate) line: Rc<Line>,
    pub(crate) what: Seen,
}

#[derive(Clone, Debug)]
pub(crate) enum Seen {
    Request {
        exchange: ExchangeId,
        /// Its position among the calls of the service.
        rule: usize,
        is_poll: bool,
        /// Whether it has come in an earlier step.
        is_old: bool,
        /// The call, if the driver has sent it for a node that the model plays.
        written: Option<Term>,
    },
    Answer {
        exchange: ExchangeId,
        /// The rule of its request.
        rule: Option<usize>,
        is_error: bool,
    },
    /// That of a process to the input of a caller, or to the request of `start` or of a timer.
    Response { caller: Option<u32> },
    /// A process that serves nothing has done its work and ended. This stays until it is started again.
    End,
}

/// An exchange that was not held.
pub(crate) struct Passed {
    pub(crate) asker: NodeId,
    pub(crate) service: NodeId,
    pub(crate) line: Rc<Line>,
    /// It has one only outside a run.
    pub(crate) rule: Option<usize>,
    pub(crate) answer: String,
    /// When the asker got the first part of the answer.
    pub(crate) answered_at: Instant,
}

/// What all links share.
pub(crate) struct Hub<'a> {
    rules: &'a Rules,
    poll: Poll,
    /// Where each node listens. `None` if it is played or down.
    addresses: Vec<Option<SocketAddr>>,
    /// Whether the mapped requests of each node are held. Those of a process that is starting are not.
    holds: Vec<bool>,
    /// Whether nothing is ever held.
    is_recording: bool,
    /// The database that the driver resets and reads, for each server.
    databases: BTreeMap<NodeId, Target>,
    /// The precautions that have been taken, each with its server and database.
    precautions: BTreeSet<(NodeId, String, Precaution)>,
    call_precautions: BTreeMap<(NodeId, String), CallPrecautions>,
    /// The latest binary value in a mapped line of the current run that could not be decoded.
    undecoded: Option<String>,
    /// The latest unmapped statement of the current run that took the snapshot of a mapped transaction.
    pub(crate) early_snapshot: Option<(NodeId, String)>,
    history: History,
    pub(crate) commits: Commits,
    /// For each process that has hung up when a server had no TLS: the error, or `None` once it does without.
    tls_errors: BTreeMap<(NodeId, NodeId), Option<String>>,
    search_paths: BTreeMap<LinkId, SearchPath>,
    /// The servers whose database the current run has found, so that it has begun without their reset.
    late_resets: BTreeSet<NodeId>,
    /// Whether such a reset has come too late, or has closed a connection.
    pub(crate) is_run_spoiled: bool,
    /// What no step has explained yet, in order.
    pub(crate) sightings: Vec<Sighting>,
    /// How many sightings there have been.
    pub(crate) seen: u64,
    pub(crate) passed: VecDeque<Passed>,
}

/// Where a process finds a service.
struct Port {
    listener: TcpListener,
    address: SocketAddr,
    asker: NodeId,
    service: NodeId,
    /// Whether the process has ever connected to it.
    is_used: bool,
}

pub(crate) struct Network<'a, 'w> {
    pub(crate) hub: Hub<'a>,
    options: &'a DriveOptions,
    pub(crate) watch: &'a Watch<'w>,
    /// Where commands run.
    folder: PathBuf,
    /// Their tokens are their positions. Those of links follow.
    ports: Vec<Port>,
    servers: BTreeMap<NodeId, Address>,
    processes: BTreeMap<NodeId, Process>,
    /// The port that each process was last given.
    claimed_ports: BTreeMap<NodeId, free_port::FreePort>,
    links: BTreeMap<LinkId, Link>,
    next_link: LinkId,
    /// The driver's own connections to PostgreSQL and Redis, by server and database.
    sessions: BTreeMap<(NodeId, String), LinkId>,
    /// How the driver logs in at each server, as far as that was known at the first reset.
    accounts: BTreeMap<NodeId, Account>,
    /// The latest login of a process at each server, recorded until the server's database is known.
    logins: BTreeMap<NodeId, Session>,
    /// The settings of processes that have been compared with the driver's, by server.
    compared_settings: BTreeSet<(NodeId, Settings)>,
    saved: Vec<Saved>,
    own_logins: Logins,
    visitors: Visitors,
    /// One for each server and database whose scripts have not left it so far.
    monitors: Vec<(NodeId, String, Monitor)>,
    /// The servers for which a `state` rule was skipped, because their database was not known yet.
    unread: BTreeSet<NodeId>,
    /// Whether each function may write that a mapped statement has called, by server and name.
    writers: BTreeMap<(NodeId, String), bool>,
    /// The scripts of each server of Redis.
    scripts: BTreeMap<NodeId, Rc<RefCell<redis::Scripts>>>,
    /// What a server last said when it refused a process.
    refusal: Option<String>,
    /// The processes that run, and have not answered HTTP yet.
    starting: Vec<NodeId>,
    /// How often a process has been started.
    pub(crate) starts: u64,
    /// `None` once the network is closed.
    orphanage: Option<Orphanage>,
}

impl Sighting {
    /// The exchange whose request or answer it is.
    pub(crate) fn exchange(&self) -> Option<ExchangeId> {
        match self.what {
            Seen::Request { exchange, .. } | Seen::Answer { exchange, .. } => Some(exchange),
            Seen::Response { .. } | Seen::End => None,
        }
    }

    /// Whether a process has responded with an error of its own, or has closed the connection instead.
    pub(crate) fn is_failure(&self) -> bool {
        matches!(self.what, Seen::Response { .. })
            && (self.line.text.starts_with('5') || self.line.text == Answer::CLOSED)
    }

    pub(crate) fn describe(&self, rules: &Rules) -> String {
        let from = rules.name(self.from);
        match (self.to, &self.what) {
            (Some(to), Seen::Answer { rule, .. }) => {
                format!("{from} → {}: {}", rules.name(to), rules.show_answer(self.from, *rule, &self.line))
            }
            (Some(to), _) => travelling(rules, self.from, to, &self.line),
            (None, Seen::End) => format!("{from} has ended"),
            (None, _) => format!("{from} responds {}", rules.show_response(self.from, &self.line)),
        }
    }
}

impl Passed {
    pub(crate) fn describe(&self, rules: &Rules) -> String {
        travelling(rules, self.asker, self.service, &self.line)
    }
}

/// An empty record of scripts for each server of Redis.
fn scripts(rules: &Rules, is_recording: bool) -> BTreeMap<NodeId, Rc<RefCell<redis::Scripts>>> {
    let servers = rules.nodes.iter().enumerate().filter(|(_, node)| node.protocol() == Protocol::Redis);
    servers
        .map(|(server, node)| {
            let calls = node.calls.iter().map(|call| call.source.line.as_slice());
            (server, Rc::new(RefCell::new(redis::Scripts::new(calls, is_recording))))
        })
        .collect()
}

/// A request on its way from one node to another.
fn travelling(rules: &Rules, from: NodeId, to: NodeId, line: &Line) -> String {
    format!("{} → {}: {}", rules.name(from), rules.name(to), rules.show_request(to, line))
}

impl Hub<'_> {
    fn see(&mut self, sighting: Sighting) {
        self.seen += 1;
        self.sightings.push(sighting);
    }

    fn pass(&mut self, passed: Passed) {
        self.passed.push_back(passed);
        if self.passed.len() > PASSED_MAX {
            self.passed.pop_front();
        }
    }

    /// The error for a process that has asked for TLS, and has not gone on without it.
    pub(crate) fn tls_error(&self) -> Option<anyhow::Error> {
        self.tls_errors.values().flatten().next().map(|text| anyhow!("{text}"))
    }

    fn unreachable(&self, server: NodeId, error: &io::Error) -> anyhow::Error {
        let address = self.addresses[server].map(|it| it.to_string()).unwrap_or_default();
        anyhow!(
            "cannot connect to `{}` at {address}: {error}; `drive` starts no servers, so start it first",
            self.rules.name(server)
        )
    }
}

impl<'a, 'w> Network<'a, 'w> {
    /// Opens the ports, and makes sure that the servers are there. No process runs yet.
    pub(crate) fn open(
        rules: &'a Rules,
        folder: PathBuf,
        options: &'a DriveOptions,
        watch: &'a Watch<'w>,
    ) -> anyhow::Result<Self> {
        let mut servers = BTreeMap::new();
        for (id, node) in rules.nodes.iter().enumerate() {
            if let Role::Server(protocol, written) = &node.mapped.role {
                let count = rules.nodes.iter().filter(|other| other.mapped.kind == node.mapped.kind).count();
                let address =
                    Address::of(written, *protocol, node.index as usize, count, &options.allowed_servers);
                servers
                    .insert(id, address.with_context(|| format!("cannot use the server `{}`", node.name))?);
            }
        }
        let hub = Hub {
            rules,
            poll: Poll::new().context("cannot wait for connections")?,
            addresses: rules.ids().map(|node| servers.get(&node).map(|address| address.socket)).collect(),
            holds: vec![false; rules.nodes.len()],
            is_recording: options.record,
            databases: BTreeMap::new(),
            precautions: BTreeSet::new(),
            call_precautions: BTreeMap::new(),
            undecoded: None,
            early_snapshot: None,
            commits: Commits::default(),
            tls_errors: BTreeMap::new(),
            history: History::default(),
            search_paths: BTreeMap::new(),
            late_resets: BTreeSet::new(),
            is_run_spoiled: false,
            sightings: Vec::new(),
            seen: 0,
            passed: VecDeque::new(),
        };
        let ports = ports(&hub).context("cannot listen on loopback")?;
        for (node, address) in &servers {
            Socket::connect(address.socket, hub.poll.registry(), Token(usize::MAX - 1))
                .map_err(|error| hub.unreachable(*node, &error))?;
        }
        Ok(Self {
            hub,
            options,
            watch,
            folder,
            next_link: ports.len(),
            ports,
            servers,
            processes: BTreeMap::new(),
            claimed_ports: BTreeMap::new(),
            links: BTreeMap::new(),
            sessions: BTreeMap::new(),
            accounts: BTreeMap::new(),
            logins: BTreeMap::new(),
            compared_settings: BTreeSet::new(),
            saved: Vec::new(),
            own_logins: Logins::default(),
            visitors: Visitors::default(),
            monitors: Vec::new(),
            unread: BTreeSet::new(),
            writers: BTreeMap::new(),
            scripts: scripts(rules, options.record),
            refusal: None,
            starting: Vec::new(),
            starts: 0,
            orphanage: Some(Orphanage::open()),
        })
    }

    /// Moves bytes, and waits at most so long for the first. `waits_for` is for the line of progress.
    pub(crate) fn pump(&mut self, time: Duration, waits_for: impl FnOnce() -> String) -> Result<(), Halt> {
        self.move_bytes(time, waits_for)?;
        self.serve_demands()?;
        self.compare_search_paths()
    }

    /// Like [`Self::pump`], but starts no deferred commands. A query waits with it, so that queries never nest.
    fn move_bytes(&mut self, time: Duration, waits_for: impl FnOnce() -> String) -> Result<(), Halt> {
        self.watch.tick(waits_for)?;
        self.serve_events(time)?;
        self.notice_ends().map_err(Halt::from)
    }

    fn serve_events(&mut self, time: Duration) -> anyhow::Result<()> {
        const EVENTS_MAX: usize = 1024;
        let mut events = Events::with_capacity(EVENTS_MAX);
        match self.hub.poll.poll(&mut events, Some(time)) {
            Err(error) if error.kind() != ErrorKind::Interrupted => {
                bail!("cannot wait for connections: {error}")
            }
            _ => {}
        }
        for Token(id) in events.iter().map(mio::event::Event::token) {
            if id < self.ports.len() { self.accept(id)? } else { self.advance(id)? }
        }
        Ok(())
    }

    fn notice_ends(&mut self) -> anyhow::Result<()> {
        let ended = self.processes.iter_mut().filter_map(|(node, process)| Some((*node, process.status()?)));
        for (node, status) in ended.collect::<Vec<_>>() {
            let name = self.hub.rules.name(node);
            ensure!(status.success(), "`{name}` exited ({status})");
            ensure!(
                !self.hub.rules.nodes[node].listens(),
                "`{name}` exited ({status}); its command must keep running in the foreground"
            );
            if !self.has_ended(node) {
                self.hub.see(Sighting {
                    from: node,
                    to: None,
                    line: Rc::new(Line::new(String::new())),
                    what: Seen::End,
                });
            }
        }
        Ok(())
    }

    /// Whether a process has ended by itself.
    pub(crate) fn has_ended(&self, node: NodeId) -> bool {
        self.hub.sightings.iter().any(|it| it.from == node && matches!(it.what, Seen::End))
    }

    /// Moves bytes for some time.
    pub(crate) fn idle(&mut self, time: Duration) -> Result<(), Halt> {
        let began = Instant::now();
        while began.elapsed() < time {
            self.pump(TICK, String::new)?;
        }
        Ok(())
    }

    fn accept(&mut self, port: usize) -> anyhow::Result<()> {
        let Port { asker, service, .. } = self.ports[port];
        loop {
            let stream = match self.ports[port].listener.accept() {
                Ok((stream, _)) => stream,
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error)
                    if matches!(error.kind(), ErrorKind::Interrupted | ErrorKind::ConnectionAborted) =>
                {
                    continue;
                }
                Err(error) => return Err(error).context("cannot accept a connection"),
            };
            self.ports[port].is_used = true;

            // A process that was killed may have left connections in the queue.
            if self.processes.contains_key(&asker) {
                let client = Socket::new(stream, self.hub.poll.registry(), Token(self.next_link))
                    .context("cannot accept a connection")?;
                let codec = self.codec(service);
                self.add_link(Origin::Node(asker), service, Some(client), codec, Outgoing::default())?;
            }
        }
    }

    fn codec(&self, service: NodeId) -> Box<dyn Codec> {
        match self.hub.rules.nodes[service].protocol() {
            Protocol::Postgres => Box::<postgres::Postgres>::default(),
            Protocol::Redis => Box::new(redis::Redis::new(Rc::clone(&self.scripts[&service]))),
            Protocol::Http => Box::<http::Http>::default(),
        }
    }

    fn add_link(
        &mut self,
        origin: Origin,
        service: NodeId,
        client: Option<Socket>,
        codec: Box<dyn Codec>,
        out: Outgoing,
    ) -> anyhow::Result<LinkId> {
        let id = self.next_link;
        self.next_link += 1;
        let mut link = Link::new(id, origin, service, client, codec, out);
        if self.hub.rules.nodes[service].protocol() != Protocol::Http {
            link.connect(&self.hub).map_err(|error| self.hub.unreachable(service, &error))?;
        }
        if self.hub.rules.nodes[service].protocol() == Protocol::Redis {
            self.own_logins.count(Protocol::Redis, self.servers[&service].socket, redis::DEFAULT_DATABASE);
        }
        self.links.insert(id, link);
        Ok(id)
    }

    fn advance(&mut self, id: LinkId) -> anyhow::Result<()> {
        let Some(link) = self.links.get_mut(&id) else { return Ok(()) };
        link.advance(&mut self.hub)?;

        if let Some(database) = link.take_new_login() {
            self.own_logins.count(Protocol::Postgres, self.servers[&link.service].socket, &database);
        }
        if let Some(asker) = link.asker().filter(|_| link.session().is_some_and(|it| it.user.is_some())) {
            self.hub.tls_errors.insert((asker, link.service), None);
        }
        if let Some(login) = link.login()
            && !matches!(self.hub.databases.get(&link.service), Some(Target::Known(_)))
        {
            self.logins.insert(link.service, login.clone());
        }
        if let Some(refusal) =
            link.session().and_then(|session| session.refusal.as_ref()).filter(|_| link.asker().is_some())
        {
            let shown = self.hub.rules.show_answer(link.service, None, &Line::new(refusal.clone()));
            self.refusal = Some(format!("`{}` replied: {shown}", self.hub.rules.name(link.service)));
        }

        // A process may give up a poll that no timer has asked for yet.
        let is_own_poll = |it: &Sighting| matches!(it.what, Seen::Request { exchange, is_poll: true, .. } if exchange.link == id);
        if link.is_over() || link.has_hung_up && !link.is_kept && self.hub.sightings.iter().any(is_own_poll) {
            self.links.remove(&id);
            self.hub.sightings.retain(|it| !is_own_poll(it));
        }

        Link::free_servers(&mut self.links);
        Ok(())
    }

    /// What the processes have printed last, for an error. If one has ended, only its output.
    pub(crate) fn outputs(&mut self) -> Vec<String> {
        const LINES_SHOWN: usize = 20;

        let secrets = &self.hub.rules.secrets;
        let has_any_ended = self.processes.values_mut().any(|process| process.status().is_some());
        let mut lines = Vec::from_iter(self.refusal.clone());
        for (node, process) in &mut self.processes {
            let text = secrets.scrub_lines(&process.output()).replace('\t', "  ");
            let output = Vec::from_iter(text.lines());
            if !output.is_empty() && process.status().is_some() == has_any_ended {
                lines.push(format!("`{}` printed:", self.hub.rules.name(*node)));
                for line in &output[output.len().saturating_sub(LINES_SHOWN)..] {
                    lines.push(format!("  {line}"));
                }
            }
        }
        lines
    }
}

/// A port for each process and each other node.
fn ports(hub: &Hub<'_>) -> io::Result<Vec<Port>> {
    let mut ports = Vec::new();
    for (asker, service) in
        hub.rules.processes().flat_map(|asker| hub.rules.ids().map(move |service| (asker, service)))
    {
        let mut listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0).into())?;
        hub.poll.registry().register(&mut listener, Token(ports.len()), Interest::READABLE)?;
        ports.push(Port { address: listener.local_addr()?, listener, asker, service, is_used: false });
    }
    Ok(ports)
}
