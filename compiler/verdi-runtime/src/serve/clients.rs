use super::requests::{Asker, Connection};
use super::{Answer, Host, operator};
use crate::net::frame::{decode, malformed, undecodable};
use crate::net::handshake::{Greeted, Incoming, Introduction, Party, UNKNOWN};
use crate::process::{Process, Wire};
use crate::translation::Translation;
use std::convert::Infallible;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

/// The number of connections of operators beyond the limit of the cluster file. Each other node has one more.
const SPARE: usize = 16;

/// Accepts connections of clients, up to the limit of the cluster file.
pub(super) async fn accept<P: Process>(host: Rc<Host<P>>, listener: TcpListener, introduction: Introduction) {
    let for_clients = Arc::new(Semaphore::new(host.cluster.limits.connections));
    let free = Arc::new(Semaphore::new(host.cluster.limits.connections + SPARE + host.cluster.nodes.len()));
    loop {
        // The semaphore is never closed.
        let Ok(permit) = free.clone().acquire_owned().await else { return };
        let (stream, address) = super::next_connection(&listener).await;
        let backup = host.engine.borrow().epoch().unwrap_or(UNKNOWN);
        let for_clients = for_clients.clone();
        let (host, introduction) = (host.clone(), Introduction { backup, ..introduction.clone() });
        host.tasks.clone().spawn(async move {
            let client = |party| !matches!(party, Party::Node(_));
            match introduction.accept(stream, client).await {
                Ok(greeted) if greeted.party == Party::Operator => {
                    // It disconnects when it has its answers.
                    let _ = operator::serve(&host, greeted).await;
                }
                Ok(greeted) => {
                    // Otherwise the client goes on to the next node.
                    if let Ok(_permit) = for_clients.try_acquire() {
                        serve(&host, greeted).await;
                    }
                }
                Err(error) => {
                    host.counters.strangers.add(1);
                    tracing::warn!("refused {address} at the port for clients: {error:#}");
                }
            }
            drop(permit);
        });
    }
}

/// Reads inputs and sends outputs until the client disconnects. No more inputs are read while the client does not read its outputs, or
/// has too many unanswered inputs.
async fn serve<P: Process>(host: &Host<P>, greeted: Greeted) {
    let is_operator = host.operators.admit(greeted.evidence.certificate.as_ref());
    let connection = Rc::new(Connection { before: greeted.before, is_operator, ..Connection::default() });
    if greeted.party == (Party::Client { listens: true }) {
        let mut listeners = host.listeners.borrow_mut();
        listeners.retain(|listener| listener.strong_count() > 0);
        listeners.push(Rc::downgrade(&connection));
    }
    let error = tokio::select! {
        biased;
        Err(error) = receive(host, &connection, greeted.frames) => error,
        error = connection.outbox.write_to(greeted.writer) => error,
    };
    if error.kind() == io::ErrorKind::InvalidData {
        host.counters.frames_malformed.add(1);
        tracing::warn!("closed the connection of a client: {error}");
    }
}

async fn receive<P: Process>(
    host: &Host<P>,
    connection: &Rc<Connection>,
    mut frames: Incoming,
) -> io::Result<Infallible> {
    let limits = &host.cluster.limits;
    frames.accept(limits.input_bytes);
    loop {
        host.can_answer().await;
        while !take_some(host, connection, &mut frames)? {
            while connection.open.get() >= limits.open_requests {
                connection.answered.notified().await;
            }
            connection.outbox.below(limits.queue_bytes).await;
            host.can_answer().await;
        }
        connection.outbox.below(limits.queue_bytes).await;
        host.give_way().await;
        frames.more().await?;
    }
}

/// Handles the inputs that have arrived. Returns false if it stopped early because too many inputs are unanswered, or the node is busy.
fn take_some<P: Process>(
    host: &Host<P>,
    connection: &Rc<Connection>,
    frames: &mut Incoming,
) -> io::Result<bool> {
    let (mut engine, now) = host.engine_now();
    host.wake.notify_one();
    while connection.open.get() < host.cluster.limits.open_requests && !engine.is_busy(now) {
        let Some(frame) = frames.next()? else { return Ok(true) };
        let (number, input) = request(frame, connection.before)?;
        if !connection.is_operator && host.operators.is_command(&input) {
            operator::log_refusal("a command");
            connection.answer(number, &Answer::<P::Output>::Declined);
            continue;
        }
        connection.open.set(connection.open.get() + 1);
        let asker = || Asker::Connection(connection.clone(), number, host.latencies.input());
        if engine.input(input, frame.len(), asker(), true, now).is_err() {
            asker().answer(Answer::Declined);
        }
    }
    Ok(false)
}

/// Reads an input with its number. `before` is how to understand the client, if it was made for the program before this one.
fn request<I: Wire>(frame: &[u8], before: Option<Translation>) -> io::Result<(u64, I)> {
    let Some(before) = before else { return decode(frame) };
    let (number, input) = postcard::take_from_bytes(frame).map_err(undecodable)?;
    let input = (before.input)(input).ok_or_else(|| malformed("the program does not have this input"))?;
    Ok((number, decode(&input)?))
}
