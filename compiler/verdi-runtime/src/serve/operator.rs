//! Connections of nodes that start, and of the tools of operators. They use the port for clients.

use super::{Host, callback, copy, meeting};
use crate::cluster::Cluster;
use crate::engine::{Answer, Engine, Refusal};
use crate::folders::Standing;
use crate::folders::first_states::FirstStates;
use crate::net::frame::decode;
use crate::net::handshake::{Greeted, Introduction, send};
use crate::net::operators::NoOperator;
use crate::net::request::{CHUNK, Copied, Request};
use crate::process::{Process, named};
use crate::status::Status;
use crate::translation::Translation;
use anyhow::Result;
use futures_util::future::join_all;
use serde::de::DeserializeOwned;
use std::io;
use std::rc::Rc;
use std::time::Duration;

/// The longest request, in bytes.
const REQUEST_MAX: usize = 64 << 10;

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

/// Asks a node for the first states of its program. `None` if its release does not say.
pub(crate) async fn first_states(
    introduction: &Introduction,
    cluster: &Cluster,
    node: usize,
) -> Result<Option<FirstStates>> {
    let mut greeted = introduction.greet_node(cluster, node).await?;
    send(&mut greeted.writer, &Request::FirstStates).await?;
    greeted.frames.accept(CHUNK);
    match greeted.frames.read::<FirstStates>().await {
        // It closes the connection at a request that it does not know.
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        answer => Ok(Some(answer?)),
    }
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
    let mut confirmed = None;
    frames.accept(REQUEST_MAX);
    loop {
        let request = frames.read::<Request>().await?;
        if let Request::Compare(standing) = &request
            && let Ok(visitor) = named::<P::Node>(&standing.folder.node)
            && confirmed.replace(visitor) != Some(visitor)
            && let Err(error) = callback::confirm(host, visitor, evidence.nonce).await
        {
            return meeting::turn_away(host, format!("{error:#}"), &mut writer).await;
        }

        match request {
            Request::Vouch(nonce) => send(&mut writer, &host.introduction.dialled.redeem(&nonce)).await?,
            Request::Prove(proof) => {
                is_operator |= host.operators.is_proof(&evidence, &proof);
                if !is_operator {
                    log_refusal("a tool");
                }
                send(&mut writer, &is_operator).await?;
            }
            Request::Hold if !is_operator => {
                log_refusal("a backup");
                send(&mut writer, &false).await?;
            }
            Request::Copy if !is_operator => {
                log_refusal("a backup");
                send(&mut writer, &Copied::Err(NoOperator.to_string())).await?;
            }
            Request::Forget(_) if !is_operator => {
                log_refusal("a replacement");
                send(&mut writer, &Err::<Standing, _>(NoOperator.to_string())).await?;
            }
            Request::Forget(lost) => send(&mut writer, &forget(host, &lost).await).await?,
            Request::Standing => {
                let standing = host.engine.borrow().standing();
                send(&mut writer, &standing).await?;
            }
            Request::FirstStates => send(&mut writer, &FirstStates::of::<P>()).await?,
            Request::Compare(other) => {
                let answer = host.change(|engine, now| (engine.receive(*other, now), engine.report(now)));
                send(&mut writer, &answer).await?;
            }
            // Its copy is refused, so it need not stand still.
            Request::Hold if before.is_some() => send(&mut writer, &true).await?,
            Request::Hold => send(&mut writer, &host.change(Engine::hold)).await?,
            Request::Status => send(&mut writer, &status(host)).await?,
            Request::Instruct(bytes) => {
                send(&mut writer, &input(host, bytes, before, is_operator).await?).await?
            }
            // The file would have the types of one program, and the state those of another.
            Request::Copy if before.is_some() => {
                let reason = "a node runs a later program: make the backup with that one";
                send(&mut writer, &Copied::Err(reason.into())).await?;
            }
            Request::Copy => copy::send_state(host, &mut writer).await?,
        }
    }
}

/// Logs that something was refused because it does not come from an operator.
pub(super) fn log_refusal(what: &str) {
    tracing::warn!("refused {what}: {NoOperator}");
}

async fn forget<P: Process>(host: &Host<P>, lost: &str) -> Result<Standing, String> {
    let lost = named(lost).map_err(|error| error.to_string())?;
    let needed = host.change(|engine, _| engine.forget(lost))?;
    while !host.engine.borrow().node().is_stored(needed) {
        host.turned.notified().await;
    }
    Ok(host.engine.borrow().standing())
}

/// `before` is how to understand the tool, if it is the program before this one.
async fn input<P: Process>(
    host: &Host<P>,
    bytes: Vec<u8>,
    before: Option<Translation>,
    is_operator: bool,
) -> io::Result<Result<(), Refusal>> {
    let Some(bytes) = before.map_or(Some(bytes.clone()), |before| (before.input)(&bytes)) else {
        return Ok(Err(Refusal::Unhandled));
    };
    let input = decode(&bytes)?;
    if !is_operator && host.operators.is_command(&input) {
        log_refusal("a command");
        return Ok(Err(Refusal::Harmful(NoOperator.to_string())));
    }
    match host.call(input, bytes.len()).await {
        Ok(Some(Answer::Failed(fault))) => Ok(Err(Refusal::Harmful(fault))),
        Ok(Some(Answer::Declined)) => Ok(Err(Refusal::Unhandled)),
        Ok(Some(Answer::Accepted | Answer::Output(_))) => Ok(Ok(())),
        Ok(Some(Answer::TimedOut) | None) => {
            Err(io::Error::other("it is unknown whether the input took effect"))
        }
        Err(refusal) => Ok(Err(refusal)),
    }
}

fn status<P: Process>(host: &Host<P>) -> Status {
    let engine = host.engine.borrow();
    let mut status = engine.status(host.peers.connected());
    status.state.extend(engine.waiting_handlers(host.now()));
    status
}
