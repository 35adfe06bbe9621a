mod datagrams;

use super::{Host, callback};
use crate::cluster::{Cluster, Limits, Place};
use crate::engine::{Counters, PacketOf, all};
use crate::net::handshake::{Greeted, Incoming, Introduction, Party};
use crate::net::outbox::Outbox;
use crate::process::{Identity, Process};
use crate::translation::Translation;
use anyhow::{Context, Result};
use datagrams::Datagrams;
use serde::Serialize;
use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, Semaphore};

/// While a longer message arrives, the timers of its receiver wait.
const LONG: usize = 4 << 20;

/// The first and the last pause between attempts to reach a node. Each is twice as long as the one before.
const BACK_OFF: (Duration, Duration) = (Duration::from_millis(20), Duration::from_secs(1));

/// The connections with all nodes.
pub(super) enum Peers {
    /// A connection with each node, by index.
    Links(Vec<Link>, Limits),
    Datagrams(Box<Datagrams>),
}

impl Peers {
    pub(super) fn links<P: Process>(cluster: &Cluster) -> Self {
        Self::Links(P::Node::NAMES.iter().map(|_| Link::default()).collect(), cluster.limits.clone())
    }

    pub(super) async fn datagrams<P: Process>(
        place: &Place,
        me: P::Node,
        who: &Introduction,
    ) -> Result<Self> {
        Ok(Self::Datagrams(Box::new(Datagrams::open::<P>(place, me, who).await?)))
    }

    /// Sends a packet. It is dropped if the node is not connected or reads too slowly, because a network may lose messages.
    pub(super) fn send<T: Serialize>(&self, to: usize, packet: &T, counters: &Counters) {
        match self {
            Self::Links(links, limits) => match links.get(to) {
                Some(link) if link.is_up.get() && link.outbox.len() < limits.queue_bytes => {
                    match link.outbox.push_within(packet, limits.message_bytes) {
                        Ok(()) => counters.messages_sent.add(1),
                        Err(len) => {
                            counters.messages_dropped.add(1);
                            link.report_too_long(len);
                        }
                    }
                }
                _ => counters.messages_dropped.add(1),
            },
            Self::Datagrams(datagrams) => datagrams.send(to, packet, counters),
        }
    }

    /// How to understand a node, if it runs the program before this one.
    pub(super) fn before(&self, node: usize) -> Option<Translation> {
        match self {
            Self::Links(links, _) => links.get(node)?.before.get(),
            Self::Datagrams(datagrams) => datagrams.before(node),
        }
    }

    /// Whether there is a connection with a node.
    pub(super) fn is_linked(&self, node: usize) -> bool {
        matches!(self, Self::Links(links, _) if links[node].is_up.get())
    }

    /// The number of connected nodes.
    pub(super) fn connected(&self) -> usize {
        match self {
            Self::Links(links, _) => links.iter().filter(|link| link.is_up.get()).count(),
            Self::Datagrams(_) => 0,
        }
    }

    /// Waits until everything is sent to the connected nodes.
    pub(super) async fn flush(&self) {
        let Self::Links(links, _) = self else { return };
        for link in links.iter().filter(|link| link.is_up.get()) {
            link.outbox.below(0).await;
        }
    }
}

/// Starts the tasks that maintain the connections.
pub(super) fn start<P: Process>(
    host: &Rc<Host<P>>,
    listener: Option<TcpListener>,
    introduction: &Introduction,
) {
    for node in all::<P>() {
        host.engine.borrow_mut().set_link_open(node, false);
        if !P::DURABLE && node != host.me {
            host.tasks.clone().spawn(super::contacts::probe(host.clone(), node));
        }
    }

    if let Some(listener) = listener {
        host.tasks.clone().spawn(accept(host.clone(), listener, introduction.clone()));
        for to in (0..host.me.index()).filter_map(P::Node::from_index) {
            host.tasks.clone().spawn(dial(host.clone(), to, introduction.clone()));
        }
    } else {
        host.tasks.clone().spawn(Datagrams::run(host.clone()));
    }
}

/// The connection with another node. In each pair of nodes, the one with the greater index connects to the other.
#[derive(Default)]
pub(super) struct Link {
    outbox: Outbox,
    is_up: Cell<bool>,
    /// See [`Greeted::before`].
    before: Cell<Option<Translation>>,
    /// The number of connections so far. A new one replaces the one before, which the other end may have lost already.
    connections: Cell<u64>,
    replaced: Notify,
    /// The length of the longest message so far that was too long to be sent.
    too_long: Cell<usize>,
}

impl Link {
    /// Reports a message that is too long, unless one of the same length or longer was reported before.
    fn report_too_long(&self, len: usize) {
        if len > self.too_long.replace(len.max(self.too_long.get())) {
            tracing::error!(
                "a message of {len} bytes is not sent: `message_bytes` in the cluster files of all nodes must allow it"
            );
        }
    }
}

/// Accepts connections of nodes with greater indices. Until they have greeted, the limit of the cluster file applies.
async fn accept<P: Process>(host: Rc<Host<P>>, listener: TcpListener, introduction: Introduction) {
    let free = Arc::new(Semaphore::new(host.cluster.limits.connections.max(1)));
    loop {
        // The semaphore is never closed.
        let Ok(permit) = free.clone().acquire_owned().await else { return };
        let (stream, address) = super::next_connection(&listener).await;
        let (host, introduction) = (host.clone(), introduction.clone());
        host.tasks.clone().spawn(async move {
            let greeted = admit(&host, stream, &introduction).await;
            drop(permit);
            match greeted {
                Ok(greeted) => serve(&host, greeted).await,
                Err(error) => {
                    host.counters.strangers.add(1);
                    tracing::warn!("refused {address} at the port for nodes: {error:#}");
                }
            }
        });
    }
}

/// Performs the handshake, and checks that the other end is the node that it names.
async fn admit<P: Process>(
    host: &Host<P>,
    stream: TcpStream,
    introduction: &Introduction,
) -> Result<Greeted> {
    let later = |party| match party {
        Party::Node(from) if from as usize > host.me.index() => P::Node::from_index(from as usize),
        _ => None,
    };
    let greeted = introduction.accept(stream, |party| later(party).is_some()).await?;
    let node = later(greeted.party).context("it is no node")?;
    callback::confirm(host, node, greeted.evidence.nonce).await?;
    Ok(greeted)
}

/// Maintains a connection to a node with a smaller index.
async fn dial<P: Process>(host: Rc<Host<P>>, to: P::Node, introduction: Introduction) {
    let Some(place) = host.cluster.nodes.get(to.index()) else { return };
    let (mut wait, mut last_reason) = (BACK_OFF.0, String::new());
    loop {
        let it = |party| party == Party::Node(to.index() as u32);
        match introduction.greet(&place.peers, it).await {
            Ok(greeted) => {
                let since = Instant::now();
                serve(&host, greeted).await;
                last_reason.clear();
                // A node that cannot confirm the connection closes it at once.
                if since.elapsed() > BACK_OFF.1 {
                    wait = BACK_OFF.0;
                }
            }
            Err(error) => {
                let reason = format!("{error:#}");
                if reason != last_reason {
                    tracing::warn!("cannot reach {to} at {}, still retrying: {reason}", place.peers);
                    last_reason = reason;
                }
            }
        }
        tokio::time::sleep(wait).await;
        wait = (2 * wait).min(BACK_OFF.1);
    }
}

/// Sends and receives until the connection breaks or is replaced.
async fn serve<P: Process>(host: &Host<P>, greeted: Greeted) {
    let Party::Node(index) = greeted.party else { return };
    let Peers::Links(links, _) = &*host.peers else { return };
    let (Some(peer), Some(link)) = (P::Node::from_index(index as usize), links.get(index as usize)) else {
        return;
    };
    let connection = link.connections.get() + 1;
    link.connections.set(connection);
    link.replaced.notify_waiters();
    link.outbox.clear();
    link.is_up.set(true);
    link.before.set(greeted.before);
    host.change(|engine, _| engine.set_link_open(peer, true));
    tracing::info!("connected with {peer}");
    let error = tokio::select! {
        biased;
        () = link.replaced.notified() => io::Error::other("there is a newer connection"),
        error = receive(host, peer, greeted.frames, greeted.before) => error,
        error = link.outbox.write_to(greeted.writer) => error,
    };
    if link.connections.get() == connection {
        link.is_up.set(false);
        host.change(|engine, _| {
            engine.set_link_open(peer, false);
            engine.disconnected(peer);
        });
    }
    tracing::info!("no longer connected with {peer}: {error}");
}

async fn receive<P: Process>(
    host: &Host<P>,
    peer: P::Node,
    mut frames: Incoming,
    before: Option<Translation>,
) -> io::Error {
    frames.accept(host.cluster.limits.message_bytes);
    loop {
        host.moving().await;
        if let Err(error) = take_all(host, peer, &mut frames, before) {
            host.counters.frames_malformed.add(1);
            tracing::warn!("closed the connection with {peer}: {error}");
            return error;
        }
        host.give_way().await;
        if let Err(error) = frames.more().await {
            return error;
        }
        // Inputs that nodes forward are short. While a node receives one, its timers must go on.
        if frames.arriving().is_some_and(|len| len > LONG.max(2 * host.cluster.limits.input_bytes)) {
            host.engine.borrow_mut().hold_timers(host.now());
        }
    }
}

fn take_all<P: Process>(
    host: &Host<P>,
    peer: P::Node,
    frames: &mut Incoming,
    before: Option<Translation>,
) -> io::Result<()> {
    let (mut engine, now) = host.engine_now();
    while let Some(frame) = frames.next()? {
        engine.packet(peer, PacketOf::<P>::read(frame, before)?, now);
    }
    host.wake.notify_one();
    Ok(())
}
