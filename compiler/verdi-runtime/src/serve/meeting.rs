//! Carries the visits of the [engine](crate::engine) to other nodes, at their ports for clients.

use super::Host;
use super::contacts::Contact;
use super::operator::first_states;
use crate::engine::{Visit, Welcome};
use crate::folders::Standing;
use crate::folders::first_states::{DIFFERENCE, FirstStates};
use crate::net::handshake::{Greeted, Introduction, Party, send};
use crate::net::request::{CHUNK, Request};
use crate::process::{Identity, Process};
use anyhow::Result;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::AsyncWrite;

/// How long another node may take to answer. On a new connection, it [calls back](super::callback) first.
const PATIENCE: Duration = Duration::from_secs(3);

/// A connection that is kept from one visit to the next.
pub(super) struct Line(Greeted);

/// Shows a node the standing of this one, and tells the engine how it answers.
pub(super) async fn visit<P: Process>(host: Rc<Host<P>>, node: P::Node, standing: Standing) {
    let exchanged = tokio::time::timeout(PATIENCE, exchange(&host, node, standing)).await;
    host.contacts.borrow_mut()[node.index()] = match &exchanged {
        Ok(Ok(_)) => Contact::Made,
        Ok(Err(error)) => Contact::of_error(error),
        Err(_) => Contact::Absent,
    };

    let visit = match exchanged {
        Ok(Ok(visit)) => visit,
        Ok(Err(error)) => Visit::Absent(format!("{error:#}")),
        Err(_) => Visit::Absent(format!("not within {} s", PATIENCE.as_secs())),
    };
    host.change(|engine, now| engine.visited(node, visit, now));
}

async fn exchange<P: Process>(host: &Host<P>, node: P::Node, standing: Standing) -> Result<Visit> {
    let kept = &host.lines[node.index()];
    if let Some(mut line) = kept.take()
        && let Ok(visit) = line.show(&standing).await
    {
        kept.set(Some(line));
        return Ok(visit);
    }
    let introduction = Introduction { party: Party::Operator, ..host.introduction.clone() };
    if !P::FIRST_STATES.is_empty()
        && let Some(theirs) = first_states(&introduction, &host.cluster, node.index()).await?
        && theirs.conflict(&FirstStates::of::<P>(), P::LOGIC.len())
    {
        return Ok(Visit::Incompatible(format!(
            "{node} runs a program {DIFFERENCE}, so that replicas would disagree. Emit the new program with \
             `--upgrade-from`"
        )));
    }

    let mut line = Line(introduction.greet_node(&host.cluster, node.index()).await?);
    let visit = line.show(&standing).await?;
    kept.set(Some(line));
    Ok(visit)
}

impl Line {
    async fn show(&mut self, standing: &Standing) -> std::io::Result<Visit> {
        let Greeted { frames, writer, .. } = &mut self.0;
        send(writer, &Request::Compare(Box::new(standing.clone()))).await?;

        frames.accept(CHUNK);
        let (welcome, report) = frames.read().await?;
        Ok(Visit::Answered(Box::new(welcome), report))
    }
}

/// Refuses a visit without believing anything that it shows.
pub(super) async fn turn_away<P: Process>(
    host: &Host<P>,
    reason: String,
    writer: &mut (impl AsyncWrite + Unpin),
) -> std::io::Result<()> {
    host.counters.strangers.add(1);
    let own = host.engine.borrow().standing();
    let report = host.engine.borrow().report(host.now());
    send(writer, &(Welcome { own, refusal: Some(reason) }, report)).await
}
