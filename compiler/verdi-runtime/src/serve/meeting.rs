//! Carries the visits of the [engine](crate::engine) to other nodes, at their ports for clients.

use super::Host;
use super::contacts::Contact;
use super::operator::first_states;
use crate::engine::{Visit, Welcome};
use crate::folders::first_states::{DIFFERENCE, FirstStates};
use crate::folders::{Meeting, Standing};
use crate::net::frame::NO_MESSAGE;
use crate::net::handshake::{Greeted, Introduction, Party, send};
use crate::net::request::{CHUNK, EarlierWelcome, Request};
use crate::process::{Identity, Process};
use crate::status::Status;
use anyhow::Result;
use serde::de::DeserializeOwned;
use std::io::ErrorKind;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::AsyncWrite;

/// How long another node may take to answer. On a new connection, it [calls back](super::callback) first.
const PATIENCE: Duration = Duration::from_secs(3);

/// A connection that is kept from one visit to the next.
pub(super) struct Line {
    greeted: Greeted,
    manner: Manner,
}

/// The latest request for a visit that the release of the other node knows.
#[derive(Clone, Copy, PartialEq)]
enum Manner {
    Compare,
    Visit,
    Meet,
}

/// Shows a node the standing of this one, and tells the engine how it answers.
pub(super) async fn visit<P: Process>(host: Rc<Host<P>>, node: P::Node, standing: Standing) {
    let exchanged = tokio::time::timeout(PATIENCE, exchange(&host, node, standing)).await;
    host.contacts.borrow_mut()[node.index()] = match &exchanged {
        Ok(Ok(_)) => Contact::Made,
        Ok(Err(error)) if is_unaware(error) => Contact::Made,
        Ok(Err(error)) => Contact::of_error(error),
        Err(_) => Contact::Absent,
    };

    let visit = match exchanged {
        Ok(Ok(visit)) => visit,
        Ok(Err(error)) if is_unaware(&error) => Visit::Unaware,
        Ok(Err(error)) => Visit::Absent(format!("{error:#}")),
        Err(_) => Visit::Absent(format!("not within {} s", PATIENCE.as_secs())),
    };
    host.change(|engine, now| engine.visited(node, visit, now));
}

/// Version 0.1.0 only knows nodes and clients. Any other error may be over in a moment.
pub(super) fn is_unaware(error: &anyhow::Error) -> bool {
    format!("{error:#}").contains(NO_MESSAGE)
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

    let mut manner = Manner::Compare;
    loop {
        let mut line = Line { greeted: introduction.greet_node(&host.cluster, node.index()).await?, manner };
        match line.show(&standing).await {
            // It closes the connection at a request that it does not know.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof && manner != Manner::Meet => {
                manner = if manner == Manner::Compare { Manner::Visit } else { Manner::Meet };
            }
            visit => return Ok(visit.inspect(|_| kept.set(Some(line)))?),
        }
    }
}

impl Line {
    async fn show(&mut self, standing: &Standing) -> std::io::Result<Visit> {
        let (welcome, report) = match self.manner {
            Manner::Compare => {
                let (welcome, report) = self.ask(&Request::Compare(Box::new(standing.clone()))).await?;
                (welcome, Some(report))
            }
            Manner::Visit => (self.ask(&Request::Visit(Box::new(standing.clone()))).await?, None),
            Manner::Meet => (self.meet(standing).await?, None),
        };
        Ok(Visit::Answered(Box::new(welcome), report))
    }

    async fn meet(&mut self, standing: &Standing) -> std::io::Result<Welcome> {
        let EarlierWelcome { own, answer } = self.ask(&Request::Meet(standing.folder.clone())).await?;
        let status: Status = self.ask(&Request::Status).await?;
        let (leads, commit) = (status.leads().is_some(), status.commit());
        let own = Standing { leads, commit, ..of_earlier(own, status.relies_on) };
        Ok(Welcome { own, refusal: answer.err() })
    }

    async fn ask<T: DeserializeOwned>(&mut self, request: &Request) -> std::io::Result<T> {
        send(&mut self.greeted.writer, request).await?;
        self.greeted.frames.accept(CHUNK);
        self.greeted.frames.read().await
    }
}

/// Refuses a visit without believing anything that it shows.
pub(super) async fn turn_away<P: Process>(
    host: &Host<P>,
    visit: &Request,
    reason: String,
    writer: &mut (impl AsyncWrite + Unpin),
) -> std::io::Result<()> {
    host.counters.strangers.add(1);
    let own = host.engine.borrow().standing();
    let report = host.engine.borrow().report(host.now());
    match visit {
        Request::Meet(_) => send(writer, &EarlierWelcome { own: own.folder, answer: Err(reason) }).await,
        Request::Visit(_) => send(writer, &Welcome { own, refusal: Some(reason) }).await,
        _ => send(writer, &(Welcome { own, refusal: Some(reason) }, report)).await,
    }
}

/// The standing of a node that shows only its folder. It never promises anything.
pub(super) fn of_earlier(folder: Meeting, relies_on: Vec<String>) -> Standing {
    Standing { epoch: folder.marks.backup, folder, relies_on, ..Standing::default() }
}
