//! Connections of nodes that start, and of the tools of operators. They use the port for clients.

use super::requests::{Answer, Asker};
use super::{Host, standstill::HOLD_MAX};
use crate::cluster::Cluster;
use crate::disk::Disk;
use crate::folders::Meeting;
use crate::journal::Snapshot;
use crate::net::frame::decode;
use crate::net::handshake::{Greeted, Introduction, send};
use crate::net::operators::NoOperator;
use crate::node::Position;
use crate::process::{Identity, Process};
use anyhow::Result;
use futures_util::future::join_all;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, Read};
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::oneshot;

/// The longest request, in bytes.
const REQUEST_MAX: usize = 64 << 10;

/// The number of bytes of a state that are sent in one frame.
pub(crate) const CHUNK: usize = 1 << 20;

/// What a node or a tool asks for. Each request has an answer.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// A node that starts shows its folder. The answer is a [`Welcome`].
    Meet(Meeting),
    /// The node is to stand still, for a moment at most. The answer says whether it does.
    Hold,
    /// The answer is a [`Status`].
    Status,
    /// An input that never has an output, in postcard's format. The answer says whether a handler accepted it.
    Input(Vec<u8>),
    /// The state of a node that stands still. Then it moves on. The answer is a [`Copied`], followed by the bytes.
    Copy,
    /// The proof that the sender knows the operators' secret; empty if it relies on its certificate. The answer says whether it is an
    /// operator. Only sent in clusters that have operators: earlier versions do not know it.
    Prove(Vec<u8>),
}

/// How a node answers another one that shows its folder.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Welcome {
    /// The folder of the node that answers.
    pub(crate) own: Meeting,
    /// The number of the backup that the cluster was restored from, or why the other node may not take part.
    pub(crate) answer: Result<u64, String>,
}

/// The condition of a node.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Status {
    /// Why the node does not take part; empty if it does.
    pub(crate) waits_for: String,
    /// The number of events that it has seen.
    pub(crate) events: Position,
    /// The number of other nodes that it is connected with.
    pub(crate) connected: usize,
    /// The nodes that it relies on, such as the members of the system.
    pub(crate) relies_on: Vec<String>,
    /// The fields of its state with short values.
    pub(crate) state: Vec<(String, String)>,
}

/// The position and the size of the copy of a state, or why there is none.
pub(crate) type Copied = Result<(Position, u64), String>;

impl Status {
    /// Whether the node counts another one among the members.
    pub(crate) fn has_member(&self, name: &str) -> bool {
        self.relies_on.iter().any(|member| member == name)
    }

    /// The term in which the node leads, if the system has leaders. One that was deposed may not know it yet.
    pub(crate) fn leads(&self) -> Option<i64> {
        let field = |name| self.state.iter().find(|(field, _)| field == name).map(|(_, value)| value);
        field("role").filter(|role| *role == "Leader")?;
        field("term")?.parse().ok()
    }
}

/// Asks a node. The introduction must be that of an [operator](Party::Operator).
pub(crate) async fn ask<T: DeserializeOwned>(
    introduction: &Introduction,
    cluster: &Cluster,
    node: usize,
    request: &Request,
) -> Result<T> {
    let mut greeted = introduction.greet_node(cluster, node).await?;
    send(&mut greeted.writer, request).await?;
    greeted.frames.accept(CHUNK);
    Ok(greeted.frames.read().await?)
}

/// The conditions of all nodes; `None` for those that do not answer in time.
pub(crate) async fn conditions(
    introduction: &Introduction,
    cluster: &Cluster,
    patience: Duration,
) -> Vec<Option<Status>> {
    let ask = async |node| {
        let status = ask(introduction, cluster, node, &Request::Status);
        tokio::time::timeout(patience, status).await.ok()?.ok()
    };
    join_all((0..cluster.nodes.len()).map(ask)).await
}

/// Answers requests until the other end disconnects.
pub(super) async fn serve<P: Process>(host: &Rc<Host<P>>, greeted: Greeted) -> io::Result<()> {
    let Greeted { mut frames, mut writer, before, evidence, .. } = greeted;
    let mut is_operator = host.operators.admit(evidence.certificate.as_ref());
    frames.accept(REQUEST_MAX);
    loop {
        match frames.read::<Request>().await? {
            Request::Prove(proof) => {
                is_operator |= host.operators.is_proof(&evidence, &proof);
                send(&mut writer, &is_operator).await?;
            }
            Request::Hold if !is_operator => send(&mut writer, &false).await?,
            Request::Copy if !is_operator => send(&mut writer, &Copied::Err(NoOperator.to_string())).await?,
            Request::Meet(other) => send(&mut writer, &host.meet(&other)).await?,
            Request::Hold => send(&mut writer, &(!host.is_new.get() && host.standstill.begin())).await?,
            Request::Status => send(&mut writer, &status(host)).await?,
            Request::Input(bytes) => {
                let bytes = before.map_or(Some(bytes.clone()), |before| (before.input)(&bytes));
                let accepted = match bytes {
                    Some(bytes) => input(host, &bytes, is_operator).await?,
                    None => false,
                };
                send(&mut writer, &accepted).await?;
            }
            Request::Copy => copy(host, &mut writer).await?,
        }
    }
}

async fn input<P: Process>(host: &Host<P>, bytes: &[u8], is_operator: bool) -> io::Result<bool> {
    let input = decode(bytes)?;
    if !is_operator && host.operators.is_command(&input) {
        return Ok(false);
    }
    host.can_answer().await;
    let (asker, answer) = oneshot::channel();
    host.engine.borrow_mut().input(input, Asker::Http(asker, host.latencies.input()));
    host.wake.notify_one();
    Ok(matches!(answer.await, Ok(Answer::Accepted)))
}

fn status<P: Process>(host: &Host<P>) -> Status {
    let engine = host.engine.borrow();
    let state = engine.node.process().summary();
    let others = (0..P::Node::NAMES.len()).filter_map(P::Node::from_index);
    let mut waits_for = host.waits_for.borrow().clone();
    if waits_for.is_empty() && !engine.is_running() {
        waits_for = "it is starting".into();
    }
    Status {
        waits_for,
        events: engine.node.at(),
        connected: host.peers.connected(),
        relies_on: others
            .filter(|node| engine.node.process().relies_on(*node))
            .map(|node| node.name().to_owned())
            .collect(),
        state: state.into_iter().map(|(field, value)| (field.to_owned(), value)).collect(),
    }
}

/// A file that is removed in the end.
struct Scratch<D: Disk>(D, String);

impl<D: Disk> Drop for Scratch<D> {
    fn drop(&mut self) {
        // When the node starts again, it removes what is left.
        let _ = self.0.remove(&self.1);
    }
}

async fn copy<P: Process>(host: &Host<P>, writer: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
    let snapshot = Snapshot::of(&host.engine.borrow().node);
    if !host.standstill.end() {
        let reason = format!("the node stood still for longer than {} ms, and went on", HOLD_MAX.as_millis());
        return send(writer, &Copied::Err(reason)).await;
    }
    // Writing the state takes a while, and must not keep the node from working.
    let (disk, name) = (host.folder.in_background(), format!("backup-{}.new", host.standstill.number()));
    let file = Scratch(disk.clone(), name.clone());
    let (done, written) = oneshot::channel();
    std::thread::Builder::new().name("backup".into()).spawn(move || {
        // The connection may be gone.
        let _ = done.send(snapshot.write_to(&disk, &name));
    })?;
    let written = written.await.unwrap_or_else(|_| Err(io::Error::other("the thread has ended")));
    let opened = written.and_then(|written| Ok((written, file.0.open(&file.1)?)));
    let (written, mut source) = match opened {
        Ok(opened) => opened,
        Err(error) => return send(writer, &Copied::Err(format!("cannot write the copy: {error}"))).await,
    };
    send(writer, &Copied::Ok((written.position(), written.bytes()))).await?;
    let mut chunk = vec![0; CHUNK];
    loop {
        let len = source.read(&mut chunk)?;
        if len == 0 {
            return writer.flush().await;
        }
        writer.write_all(&(len as u32).to_le_bytes()).await?;
        writer.write_all(chunk.get(..len).unwrap_or_default()).await?;
    }
}
