//! Runs a node on a real machine. Its handlers and all connections are on one thread, and its log is on another.
//!
//! Everything that arrives on a connection is handled as soon as it is read. Its effects are sent in the next turn, after everything
//! available has been read. So the effects of many events share one write to the log, and one write to each connection.

mod blocking;
mod callback;
mod clients;
mod contacts;
mod copy;
mod descriptors;
mod expiry;
mod exposure;
mod external;
mod handle;
mod http;
mod log;
mod meeting;
mod metrics;
pub(crate) mod operator;
mod packet;
mod peers;
pub(crate) mod rehearsal;
mod requests;
mod tasks;

use crate::cluster::{Cluster, Place, Transport};
use crate::disk::Folder;
use crate::engine::{self, Action, Counters, Engine, PacketOf, Refusal, Stop};
use crate::events::{EventLog, Rotated};
use crate::folders::Folders;
use crate::journal::{Journal, JournalError, Opened};
use crate::net::handshake::{Introduction, Party, UNKNOWN};
use crate::net::nonces::Dialled;
use crate::net::operators::Operators;
use crate::net::trust::Trust;
use crate::os::{StopRequests, ignore_hangups};
use crate::process::{self, Identity, Process};
use crate::schema::IssuedNumbers;
use crate::succession::prepare_folder;
use crate::{Fault, Time, clock};
use anyhow::{Context, Result};
use contacts::Contact;
use external::CallPool;
use futures_util::FutureExt;
use log::Log;
use metrics::Latencies;
use peers::Peers;
use requests::{Asker, Connection};
use std::cell::{Cell, RefCell, RefMut};
use std::io::{ErrorKind, Write};
use std::net::SocketAddr;
use std::rc::{Rc, Weak};
use std::time::{Duration, Instant, SystemTime};
use tasks::Tasks;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, oneshot};

pub use crate::engine::Answer;
pub use handle::{Handle, spawn};

/// How long a node that stops waits for another to take the lead, and then until its last effects are sent.
const FAREWELL: Duration = Duration::from_millis(500);

/// The interval at which a leader that stops asks another node to take over.
const HAND_OVER: Duration = Duration::from_millis(10);

/// How long an input without a connection of its own waits for a busy node, before it is declined.
const QUEUED: Duration = Duration::from_secs(1);

/// The longest time between two turns of a node that has a deadline. The host's clock may jump past that.
const ALARM_MAX: Duration = Duration::from_secs(1);

/// The size at which a file of the event log is full, in bytes.
const EVENTS_MAX: u64 = 256 << 20;

/// An engine that keeps its data in a folder, and answers clients.
type ServedEngine<P> = Engine<P, Folder, Asker<<P as Process>::Output>>;

/// A node with its connections, shared by all tasks on its thread.
struct Host<P: Process> {
    me: P::Node,
    cluster: Cluster,
    folder: Folder,
    peers: Rc<Peers>,
    counters: Rc<Counters>,
    latencies: Latencies,
    operators: Operators<P>,
    issued_numbers: IssuedNumbers,
    engine: RefCell<ServedEngine<P>>,
    started: Instant,
    /// Notified when a turn is due.
    wake: Rc<Notify>,
    tasks: Tasks,
    /// The threads for the user's code, if the node is extern.
    call_pool: Option<CallPool>,
    introduction: Introduction,
    /// By node: the connection for visits.
    lines: Vec<Cell<Option<meeting::Line>>>,
    /// By node: how the last attempt to reach it has ended.
    contacts: RefCell<Vec<Contact>>,
    /// The clients that want unrequested outputs.
    listeners: RefCell<Vec<Weak<Connection>>>,
    /// Held while the state is written for a request.
    shows_state: tokio::sync::Mutex<()>,
    /// Notified after each turn.
    turned: Notify,
}

/// Runs a node until the process gets SIGTERM or SIGINT. A leader then hands over. It ignores SIGHUP.
///
/// # Errors
/// If the node cannot start, or has to stop because of a fault, a disk error or a panic.
pub fn serve<P: Process>(cluster: Cluster, me: P::Node) -> Result<()> {
    // Recovery may take long. The handler outlives the runtime that it is installed with.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let entered = runtime.enter();
    if let Err(error) = ignore_hangups() {
        tracing::warn!("SIGHUP will end this node: {error}");
    }
    drop(entered);
    runtime.shutdown_background();
    serve_until::<P>(cluster, me, async {
        let Ok(mut stop) = StopRequests::listen() else { return std::future::pending().await };
        stop.next().await;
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
    mut cluster: Cluster,
    me: P::Node,
    stop: impl Future<Output = ()>,
    opened: impl FnOnce(Rc<Host<P>>),
) -> Result<()> {
    let place = cluster.nodes.get(me.index()).context("the cluster file has no such node")?.clone();
    exposure::check(&cluster.security, &place).await?;
    descriptors::reserve(&mut cluster);
    let introduction = Introduction {
        cluster: cluster.name.clone(),
        protocol: P::PROTOCOL,
        // A datagram names only its protocol.
        wire: if cluster.transport == Transport::Udp { 0 } else { P::WIRE },
        before: P::BEFORE,
        party: Party::Node(me.index() as u32),
        trust: Trust::of_node(&cluster.security)?,
        dialled: Dialled::default(),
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

    let runs_extern_code = rehearsal::runs_extern_code(&cluster);
    let (call_pool, outcomes) = match P::implementation(me).filter(|_| runs_extern_code) {
        Some(code) => Some(CallPool::start(code, me).await?).unzip(),
        None => (None, None),
    };

    let folder = data_folder(&place)?;
    check_spares::<P>(&cluster, &folder)?;
    let Opened { node, journal, fresh } = match runs_extern_code && process::is_plain_extern::<P>(me) {
        true => Journal::open_extern(folder.clone(), &cluster.name, me, seed()?)?,
        false => open_journal::<P>(&folder, &cluster.name, me)?,
    };
    if cluster.transport == Transport::Udp && node.process().replicated_log().is_some() {
        tracing::warn!(
            "a replicated log needs `transport = \"tcp\"`: entries that do not fit into a datagram never arrive"
        );
    }
    let lead = node.clock_lead(machine_time());
    if lead > clock::RESERVED {
        tracing::warn!(
            "the clock of this host was set back: the clock of {me} stays {:.1?} ahead of it",
            lead - clock::RESERVED
        );
    }
    if !lead.is_zero() {
        tokio::time::sleep(lead.min(clock::RESERVED)).await;
    }
    let latencies = Latencies::new()?;
    let mut log = Log::new(journal, latencies.clone())?;
    let settings = engine::Settings {
        logic: P::LOGIC.to_vec(),
        spare: cluster.nodes.iter().map(|place| place.spare).collect(),
        request_time: cluster.limits.request_time(),
        pending_bytes: cluster.limits.pending_bytes,
        started_us: SystemTime::UNIX_EPOCH.elapsed().map_or(1, |time| time.as_micros() as u64),
        date: machine_time(),
        mark: seed()?,
        events: if cluster.log.events { Some(events(&place)?) } else { None },
        runs_extern_code,
        forgetful: false,
    };
    let started = Instant::now();
    let engine = Engine::start(node, fresh, folder.clone(), settings)?;
    let wake = Rc::new(Notify::new());
    let host = Rc::new(Host {
        me,
        cluster,
        folder,
        peers: Rc::new(peers),
        counters: engine.counters().clone(),
        operators,
        issued_numbers: IssuedNumbers::of::<P::Output>(),
        latencies,
        engine: RefCell::new(engine),
        started,
        tasks: Tasks::new(wake.clone()),
        call_pool,
        wake,
        introduction: introduction.clone(),
        lines: P::Node::NAMES.iter().map(|_| Cell::default()).collect(),
        contacts: RefCell::new(vec![Contact::Untried; P::Node::NAMES.len()]),
        listeners: RefCell::default(),
        shows_state: tokio::sync::Mutex::default(),
        turned: Notify::new(),
    });
    if let Some(outcomes) = outcomes {
        host.tasks.clone().spawn(external::send_answers(host.clone(), outcomes));
    }

    opened(host.clone());
    // Other nodes show their folders at the port for clients.
    host.tasks.clone().spawn(clients::accept(host.clone(), clients, introduction.clone()));
    if let Some(http) = http {
        host.tasks.clone().spawn(http::accept(host.clone(), http, introduction.trust.clone()));
    }
    tracing::info!("{me} of {} {}", P::SYSTEM, if fresh { "starts" } else { "comes back" });
    host.tasks.clone().spawn(expiry::watch(introduction.trust.clone()));
    peers::start(&host, listener, &introduction);
    let ended = host.run_and_finish(&mut log, stop).await;

    let mut engine = host.engine.borrow_mut();
    if ended.as_ref().err().is_none_or(|error| error.is::<Fault>() && engine.node().undoes_faults()) {
        log.close(&mut engine);
    }
    ended
}

/// Checks that no node is marked as spare that has taken part. This one would go on without it.
fn check_spares<P: Process>(cluster: &Cluster, folder: &Folder) -> Result<()> {
    let folders = Folders::inspect(folder.clone())?;
    for (name, place) in P::Node::NAMES.iter().zip(&cluster.nodes) {
        anyhow::ensure!(
            !place.spare || !folders.has_met(name),
            "{name} has run, but is marked as spare: remove its `spare = true` from all cluster files"
        );
    }
    Ok(())
}

fn open_journal<P: Process>(folder: &Folder, cluster: &str, me: P::Node) -> Result<Opened<P, Folder>> {
    if let Some(details) = clock::during(machine_time(), || prepare_folder::<P>(folder, cluster, me)).0? {
        tracing::info!("took over the data of the program before this one{details}");
    }
    Ok(Journal::open(folder.clone(), cluster, me, seed()?)?)
}

/// What the clock of this host shows.
pub(crate) fn machine_time() -> Time {
    Time::from_micros(SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_micros() as i64))
}

impl<P: Process> Host<P> {
    /// The time of the engine.
    fn now(&self) -> Duration {
        self.started.elapsed()
    }

    /// The engine and its time, for something that may run handlers. That time stands still while the machine is suspended, so their
    /// clock is set first.
    fn engine_now(&self) -> (RefMut<'_, ServedEngine<P>>, Duration) {
        let (mut engine, date, now) = (self.engine.borrow_mut(), machine_time(), self.now());
        engine.follow_clock(date, now);
        (engine, now)
    }

    /// Tells the engine of something, and lets a turn follow.
    fn change<T>(&self, change: impl FnOnce(&mut ServedEngine<P>, Duration) -> T) -> T {
        self.wake.notify_one();
        let (mut engine, now) = self.engine_now();
        change(&mut engine, now)
    }

    /// Waits while the node stands still for a backup.
    async fn moving(&self) {
        while self.engine.borrow().held(self.now()).is_some() {
            self.turned.notified().await;
        }
    }

    /// Waits while inputs should.
    async fn can_answer(&self) {
        while self.engine.borrow().is_busy(self.now()) {
            self.turned.notified().await;
        }
    }

    /// Handles an input of about this many bytes, and waits for its answer. `None` if the node stops before.
    async fn call(&self, input: P::Input, bytes: usize) -> Result<Option<Answer<P::Output>>, Refusal> {
        // If it is still busy then, it declines the input.
        let _ = tokio::time::timeout(QUEUED, self.can_answer()).await;
        self.moving().await;
        let (asker, answer) = oneshot::channel();
        let asker = Asker::Http(asker, self.latencies.input());
        let taken = self.change(|engine, now| engine.input(input, bytes, asker, false, now));
        if let Err(Refusal::Harmful(reason)) = &taken {
            tracing::warn!("refused a command: {reason}");
        }
        taken?;
        Ok(answer.await.ok())
    }

    /// Lets the other tasks run if a timer is late: it may have to fire, or be disarmed by what has arrived. Without this, a leader that reads
    /// many large inputs would send no heartbeats.
    async fn give_way(&self) {
        if self.engine.borrow().is_late(self.now()) {
            tokio::task::yield_now().await;
        }
    }

    /// Takes turns until the node is told to stop, and then sends its last effects.
    async fn run_and_finish(self: &Rc<Self>, log: &mut Log, stop: impl Future<Output = ()>) -> Result<()> {
        self.run(log, stop).await?;
        tracing::info!("{} stops", self.me);
        self.run(log, tokio::time::timeout(FAREWELL, self.hand_over()).map(drop)).await?;

        // After the timeout, clients without an answer do not know whether their inputs took effect.
        tokio::time::timeout(FAREWELL, self.finish(log)).await.unwrap_or(Ok(()))
    }

    /// Takes turns.
    async fn run(self: &Rc<Self>, log: &mut Log, stop: impl Future<Output = ()>) -> Result<()> {
        let mut stop = std::pin::pin!(stop);
        let mut alarm = std::pin::pin!(tokio::time::sleep(Duration::ZERO));
        let mut actions = Vec::new();
        loop {
            self.give_way().await;
            let next = self.turn(log, &mut actions)?;
            if let Some(next) = next {
                let next = (self.started + next.min(self.now() + ALARM_MAX)).into();
                // An alarm that goes off too early costs less than resetting it every time.
                if alarm.is_elapsed() || next < alarm.deadline() {
                    alarm.as_mut().reset(next);
                }
            }
            tokio::select! {
                biased;
                () = &mut stop => return Ok(()),
                done = log.done() => log.follow(&done?, &mut self.engine.borrow_mut()),
                () = self.wake.notified() => {}
                () = &mut alarm, if next.is_some() => {}
            }
        }
    }

    /// Lets the engine do what is due, and carries out its actions. Returns the time of the next turn.
    fn turn(
        self: &Rc<Self>,
        log: &Log,
        actions: &mut Vec<Action<P, Asker<P::Output>>>,
    ) -> Result<Option<Duration>> {
        self.tasks.check()?;
        let next = {
            let (mut engine, now) = self.engine_now();
            engine.turn(now, actions)
        };
        let next = next.map_err(|stop| match stop {
            Stop::Fault(fault) => {
                let source = P::source_of(fault.at).map(|source| format!(" at {source}")).unwrap_or_default();
                anyhow::Error::new(fault).context(format!("a handler failed{source}, and the node stops"))
            }
            Stop::Journal(error) => error.into(),
        })?;
        for action in actions.drain(..) {
            match action {
                Action::Send(to, packet) => self.send(to, &packet),
                Action::Answer(asker, Answer::Output(output)) if !asker.is_earlier() => {
                    asker.answer(Answer::Output(P::current_output(output)));
                }
                Action::Answer(asker, answer) => asker.answer(answer),
                Action::Announce(output) => self.announce(&output),
                Action::Write(batch, reach) => log.append(batch, reach),
                Action::Visit(node, standing) => {
                    self.tasks.clone().spawn(meeting::visit(self.clone(), node, *standing));
                }
                Action::Info(line) => tracing::info!("{line}"),
                Action::Warn(line) => tracing::warn!("{line}"),
            }
        }
        self.submit_calls();
        self.turned.notify_waiters();
        Ok(next)
    }

    fn send(&self, to: P::Node, packet: &PacketOf<P>) {
        let before = match &*self.peers {
            Peers::Links(..) => self.peers.before(to.index()),
            // On a connection, the greeting says which program the other end runs.
            Peers::Datagrams(datagrams) => {
                datagrams
                    .set_earlier(to.index(), P::BEFORE.is_some() && self.engine.borrow().runs_earlier(to));
                datagrams.before(to.index())
            }
        };
        match before.map(|before| packet.for_earlier(&before)) {
            None => self.peers.send(to.index(), packet, &self.counters),
            Some(Some(packet)) => self.peers.send(to.index(), &packet, &self.counters),
            Some(None) => self.counters.messages_dropped.add(1),
        }
    }

    /// Passes the requests that have arrived at an extern node to the user's code.
    fn submit_calls(&self) {
        let Some(pool) = &self.call_pool else { return };
        let mut engine = self.engine.borrow_mut();
        let now = self.now();
        for call in engine.take_calls(now) {
            if let Err(dropped) = pool.submit(call) {
                self.counters.calls_failed.add(1);
                engine.finish_call(dropped, None, now);
            }
        }
    }

    fn announce(&self, output: &P::Output) {
        let current = P::current_output(output.clone());
        for listener in self.listeners.borrow().iter().filter_map(Weak::upgrade) {
            if listener.outbox.len() < self.cluster.limits.queue_bytes {
                let output = if listener.before.is_some() { output } else { &current };
                listener.answer(0, &Answer::Output(output));
            }
        }
    }

    /// Hands the lead to another member, so that clients need not wait for an election.
    async fn hand_over(&self) {
        loop {
            let Some(input) = self.engine.borrow().hand_over() else { return };
            // If this is declined, the next round asks another node, or finds none.
            let _ = self.call(input, 0).await;
            tokio::time::sleep(HAND_OVER).await;
        }
    }

    /// Waits until all events are on the disk and all their effects have been sent.
    async fn finish(self: &Rc<Self>, log: &mut Log) -> Result<()> {
        loop {
            self.turn(log, &mut Vec::new())?;
            if !self.engine.borrow().is_writing() {
                break;
            }
            let done = log.done().await?;
            log.follow(&done, &mut self.engine.borrow_mut());
        }
        self.peers.flush().await;
        Ok(())
    }
}

/// Opens the data folder of a node, and creates it if it is missing.
pub(crate) fn data_folder(place: &Place) -> Result<Folder> {
    Folder::create(&place.data).map_err(|source| match source.kind() {
        // This is no error of the disk: the node can start when the other process has ended.
        ErrorKind::ResourceBusy => anyhow::Error::new(source),
        _ => {
            let file = place.data.display().to_string();
            anyhow::Error::new(JournalError::Disk { action: "create the data folder", file, source })
        }
    })
}

/// The event log of a node: a file next to its data folder, and the last few full ones.
fn events(place: &Place) -> Result<EventLog<Box<dyn Write>>> {
    let path = place.data.with_added_extension("events.jsonl");
    let file = Rotated::open(&path, EVENTS_MAX, 4);
    let file = file.with_context(|| format!("cannot write the event log `{}`", path.display()))?;
    Ok(EventLog::new(Box::new(file)))
}

async fn listen(place: &Place, address: &str) -> Result<TcpListener> {
    let address = listen_address(place, address);
    TcpListener::bind(&address).await.with_context(|| {
        format!(
            "cannot listen at {address}: check whether this node is already running, and whether the address \
                 belongs to this host"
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
                tracing::warn!("cannot accept a connection: {error}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

/// The seed for the delays of timers. It is random, because nodes with equal delays would interfere with each other.
pub(crate) fn seed() -> Result<u64> {
    let mut seed = [0; 8];
    ring::rand::SecureRandom::fill(&ring::rand::SystemRandom::new(), &mut seed)
        .ok()
        .context("the operating system provides no random bytes")?;
    Ok(u64::from_le_bytes(seed))
}
