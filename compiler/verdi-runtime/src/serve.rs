//! Runs a node on a real machine. Its handlers and all connections are on one thread, and its log is on another.
//!
//! Everything that arrives on a connection is handled as soon as it is read. Its effects are sent in the next turn, after everything
//! available has been read. So the effects of many events share one write to the log, and one write to each connection.

mod blocking;
mod clients;
mod datagrams;
mod engine;
mod handle;
mod http;
mod log;
mod meeting;
mod metrics;
pub(crate) mod operator;
mod packet;
mod peers;
mod requests;
mod standstill;

use crate::cluster::{Cluster, Place, Transport};
use crate::disk::Folder;
use crate::events::{EventLog, Rotated};
use crate::folders::Folders;
use crate::journal::{Journal, Opened};
use crate::net::handshake::{Introduction, Party, UNKNOWN};
use crate::net::operators::Operators;
use crate::net::trust::{Trust, check_uses};
use crate::node::Event;
use crate::process::{Identity, Process};
use anyhow::{Context, Result};
use engine::Engine;
use log::{Done, Log};
use metrics::{Counters, Latencies};
use peers::Peers;
use standstill::Standstill;
use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::Notify;

pub use handle::{Handle, spawn};
pub use requests::Answer;

/// How long a node that stops waits until its last effects are sent.
const FAREWELL: Duration = Duration::from_millis(500);

/// The size at which a file of the event log is full, in bytes.
const EVENTS_MAX: u64 = 256 << 20;

/// A node with its connections, shared by all tasks on its thread.
struct Host<P: Process> {
    me: P::Node,
    cluster: Cluster,
    peers: Rc<Peers>,
    counters: Rc<Counters>,
    latencies: Latencies,
    operators: Operators<P>,
    engine: RefCell<Engine<P>>,
    /// Notified when a turn is due.
    wake: Notify,
    introduction: Introduction,
    /// The data folder, and what nodes know of each other's.
    folder: Folder,
    folders: RefCell<Folders<Folder>>,
    /// Whether the node has not run yet, and what it waits for.
    is_new: Cell<bool>,
    /// Whether another node has run before.
    has_met_others: Cell<bool>,
    waits_for: RefCell<String>,
    standstill: Standstill,
    /// Held while the state is written for a request.
    shows_state: tokio::sync::Mutex<()>,
    /// Notified when the node has started, or has to wait.
    decided: Notify,
}

/// Runs a node until the process gets SIGTERM or SIGINT.
///
/// # Errors
/// If the node cannot start, or has to stop because of a fault or a disk error.
pub fn serve<P: Process>(cluster: Cluster, me: P::Node) -> Result<()> {
    serve_until::<P>(cluster, me, async {
        let (Ok(mut terminate), Ok(mut interrupt)) =
            (signal(SignalKind::terminate()), signal(SignalKind::interrupt()))
        else {
            return std::future::pending().await;
        };
        tokio::select! { _ = terminate.recv() => {}, _ = interrupt.recv() => {} }
    })
}

/// Runs a node until a future completes.
///
/// This blocks the calling thread. Inside tokio, prefer [`spawn`]: `stop` must not wait for a runtime that needs this thread. Timers and
/// signals that `stop` creates while it runs do not.
///
/// # Errors
/// As [`serve`].
pub fn serve_until<P: Process>(cluster: Cluster, me: P::Node, stop: impl Future<Output = ()>) -> Result<()> {
    if tokio::runtime::Handle::try_current().is_ok() {
        return blocking::serve_until::<P>(cluster, me, stop);
    }
    run_here::<P>(cluster, me, stop, |_| {})
}

/// Runs a node on this thread. Calls `opened` when its ports and its data are open.
fn run_here<P: Process>(
    cluster: Cluster,
    me: P::Node,
    stop: impl Future<Output = ()>,
    opened: impl FnOnce(Rc<Host<P>>),
) -> Result<()> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build_local(Default::default())?;
    runtime.block_on(run::<P>(cluster, me, stop, opened))
}

async fn run<P: Process>(
    cluster: Cluster,
    me: P::Node,
    stop: impl Future<Output = ()>,
    opened: impl FnOnce(Rc<Host<P>>),
) -> Result<()> {
    let place = cluster.nodes.get(me.index()).context("the cluster file has no such node")?.clone();
    if let Some(tls) = &cluster.security.tls {
        check_uses(tls)?;
    }
    let introduction = Introduction {
        cluster: cluster.name.clone(),
        protocol: P::PROTOCOL,
        before: P::BEFORE,
        party: Party::Node(me.index() as u32),
        trust: Trust::new(&cluster.security)?,
        backup: UNKNOWN,
    };
    let operators = Operators::new(&cluster.security, &introduction.trust)?;
    // The ports are opened before the data: if they are in use, it may be by this very node, which uses the same data.
    let clients = listen(&place, &place.clients).await?;
    let http = match &place.http {
        Some(address) => Some(listen(&place, address).await?),
        None => None,
    };
    let (peers, listener) = match cluster.transport {
        Transport::Tcp => (Peers::links::<P>(&cluster), Some(listen(&place, &place.peers).await?)),
        Transport::Udp => (Peers::datagrams::<P>(&place, me, &introduction).await?, None),
    };

    let folder = Folder::create(&place.data)
        .with_context(|| format!("cannot create the data folder `{}`", place.data.display()))?;
    if let Some(before) = P::BEFORE
        && (before.take_over)(&folder, &cluster.name, me.index())?
    {
        tracing::info!("took over the data of the program before this one");
    }
    let Opened { node, journal, fresh } = Journal::open::<P>(folder.clone(), &cluster.name, me, seed()?)?;
    let folders = Folders::open(folder.clone(), seed()?)?;
    let latencies = Latencies::new()?;
    let mut log = Log::new(journal, latencies.clone())?;
    let (peers, counters) = (Rc::new(peers), Rc::new(Counters::default()));
    let events = if cluster.log.events { Some(events(&place)?) } else { None };
    let engine = Engine::new(node, peers.clone(), counters.clone(), cluster.limits.clone(), events);
    let host = Rc::new(Host {
        me,
        cluster,
        peers,
        counters,
        latencies,
        operators,
        engine: RefCell::new(engine),
        wake: Notify::new(),
        introduction: introduction.clone(),
        folder,
        folders: RefCell::new(folders),
        is_new: Cell::new(fresh),
        has_met_others: Cell::new(false),
        waits_for: RefCell::default(),
        standstill: Standstill::default(),
        shows_state: tokio::sync::Mutex::default(),
        decided: Notify::new(),
    });
    opened(host.clone());
    // Other nodes show their folders at the port for clients.
    tokio::task::spawn_local(clients::accept(host.clone(), clients, introduction.clone()));
    if let Some(http) = http {
        tokio::task::spawn_local(http::accept(host.clone(), http, introduction.trust.clone()));
    }
    let mut stop = std::pin::pin!(stop);
    if P::DURABLE {
        let left = tokio::select! {
            () = &mut stop => return Ok(()),
            left = meeting::meet_others(&host) => left,
        };
        tokio::task::spawn_local(meeting::meet_later(host.clone(), left));
        let joins = fresh && host.has_met_others.get() && host.engine.borrow().has_members;
        if joins && !meeting::is_relied_on(&host).await {
            host.engine.borrow_mut().is_joining = true;
            tokio::task::spawn_local(meeting::join(host.clone()));
        }
    }
    tracing::info!("{me} of {} {}", P::SYSTEM, if fresh { "starts" } else { "comes back" });
    host.is_new.set(false);
    host.choose_generation();
    host.engine.borrow_mut().begin(if fresh { Event::Start } else { Event::Reboot });
    host.decided.notify_waiters();
    peers::start(&host, listener, &introduction);
    host.run(&mut log, stop).await?;
    tracing::info!("{me} stops");
    // After the timeout, clients without an answer do not know whether their inputs took effect.
    let _ = tokio::time::timeout(FAREWELL, host.finish(&mut log)).await;
    Ok(())
}

impl<P: Process> Host<P> {
    /// Waits until it is known what happens to an input: the node has started, or has to wait for others and declines it.
    async fn can_answer(&self) {
        while !self.engine.borrow().is_running() && self.waits_for.borrow().is_empty() {
            self.decided.notified().await;
        }
        self.standstill.wait().await;
    }

    /// Lets the other tasks run if a timer is late: it may have to fire, or be disarmed by what has arrived. Without this, a leader that reads
    /// many large inputs would send no heartbeats.
    async fn give_way(&self) {
        if self.engine.borrow().is_late() {
            tokio::task::yield_now().await;
        }
    }

    /// Takes turns.
    async fn run(&self, log: &mut Log, stop: impl Future<Output = ()>) -> Result<()> {
        let mut stop = std::pin::pin!(stop);
        let mut alarm = std::pin::pin!(tokio::time::sleep(Duration::ZERO));
        loop {
            self.standstill.wait().await;
            self.give_way().await;
            let next = self.engine.borrow_mut().turn(log)?;
            if let Some(next) = next {
                let next = self.engine.borrow().instant(next).into();
                // An alarm that goes off too early costs less than resetting it every time.
                if alarm.is_elapsed() || next < alarm.deadline() {
                    alarm.as_mut().reset(next);
                }
            }
            tokio::select! {
                biased;
                () = &mut stop => return Ok(()),
                done = log.done() => self.engine.borrow_mut().follow(&done?, log),
                () = self.wake.notified() => {}
                () = &mut alarm, if next.is_some() => {}
            }
        }
    }

    /// Waits until all events are on the disk and all their effects have been sent.
    async fn finish(&self, log: &mut Log) -> Result<()> {
        loop {
            self.engine.borrow_mut().turn(log)?;
            if !log.is_writing() {
                break;
            }
            let done: Done = log.done().await?;
            self.engine.borrow_mut().follow(&done, log);
        }
        self.peers.flush().await;
        Ok(())
    }

    fn gauges(&self) -> [(&'static str, &'static str, u64); 3] {
        let engine = self.engine.borrow();
        [
            ("events", "Events that the node has seen in its life.", engine.node.at()),
            ("inputs_waiting", "Inputs that wait for their output.", engine.requests.len() as u64),
            (
                "nodes_connected",
                "Other nodes that this one is connected with.",
                self.peers.connected() as u64,
            ),
        ]
    }
}

/// The event log of a node: a file next to its data folder, and the last few full ones.
fn events(place: &Place) -> Result<EventLog<Rotated>> {
    let path = place.data.with_added_extension("events.jsonl");
    let file = Rotated::open(&path, EVENTS_MAX, 4);
    Ok(EventLog::new(file.with_context(|| format!("cannot write the log of events `{}`", path.display()))?))
}

async fn listen(place: &Place, address: &str) -> Result<TcpListener> {
    let address = listen_address(place, address);
    TcpListener::bind(&address).await.with_context(|| {
        format!(
            "cannot listen at {address}: check whether this node is already running, and whether the address \
                 belongs to this machine"
        )
    })
}

/// The address to listen at, for an address of the cluster file.
fn listen_address(place: &Place, address: &str) -> String {
    match (place.listen, address.rsplit_once(':').and_then(|(_, port)| port.parse().ok())) {
        (Some(ip), Some(port)) => SocketAddr::new(ip, port).to_string(),
        _ => address.to_owned(),
    }
}

/// Waits for the next incoming connection.
async fn next_connection(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok(accepted) => return accepted,
            Err(error) => {
                // The usual cause is too many open files, which is temporary.
                tracing::warn!("cannot take a connection: {error}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

/// The seed for the delays of timers. It is random, because nodes with equal delays would interfere with each other.
fn seed() -> Result<u64> {
    let mut seed = [0; 8];
    ring::rand::SecureRandom::fill(&ring::rand::SystemRandom::new(), &mut seed)
        .ok()
        .context("the operating system provides no random bytes")?;
    Ok(u64::from_le_bytes(seed))
}
