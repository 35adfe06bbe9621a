//! Finds out which nodes refuse to connect with this one, as they do if their programs or secrets differ.

use super::Host;
use crate::engine::all;
use crate::net::handshake::{Introduction, Party, is_rejection};
use crate::process::{Identity, Process};
use std::rc::Rc;
use std::time::Duration;

/// The pause between two probes of a node.
const PAUSE: Duration = Duration::from_millis(500);

/// A node that takes longer to greet counts as absent.
const GREETING_TIME: Duration = Duration::from_secs(2);

/// How the last attempt to reach a node has ended.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum Contact {
    #[default]
    Untried,
    Made,
    Absent,
    /// The handshake has failed, for this reason.
    Rejected(String),
}

impl Contact {
    pub(super) fn of_error(error: &anyhow::Error) -> Self {
        if is_rejection(error) { Self::Rejected(format!("{error:#}")) } else { Self::Absent }
    }
}

/// Greets a node whenever there is no link with it. Nodes with durable state need no probes: they visit each
/// other.
pub(super) async fn probe<P: Process>(host: Rc<Host<P>>, node: P::Node) {
    let introduction = Introduction { party: Party::Operator, ..host.introduction.clone() };
    loop {
        let mut contact = Contact::Made;
        if !host.peers.is_linked(node.index()) {
            let greeting = introduction.greet_node(&host.cluster, node.index());
            match tokio::time::timeout(GREETING_TIME, greeting).await {
                Ok(Ok(_)) => {}
                Ok(Err(error)) => contact = Contact::of_error(&error),
                Err(_) => contact = Contact::Absent,
            }
        }
        host.contacts.borrow_mut()[node.index()] = contact;
        tokio::time::sleep(PAUSE).await;
    }
}

/// Why the node is not ready, if at least half of the running nodes refuse it. So one node with another
/// program does not take the others out of service.
pub(super) fn refusal<P: Process>(host: &Host<P>) -> Option<String> {
    let contacts = host.contacts.borrow();
    let mut accepting = 1;
    let mut refusals = Vec::new();
    for node in all::<P>().filter(|node| *node != host.me) {
        match &contacts[node.index()] {
            Contact::Untried => return Some(format!("it is still trying to reach {node}")),
            Contact::Made => accepting += 1,
            Contact::Absent => {}
            Contact::Rejected(reason) => refusals.push((node, reason)),
        }
    }

    let (_, reason) = refusals.first().filter(|_| refusals.len() >= accepting)?;
    let names: Vec<&str> = refusals.iter().map(|(node, _)| node.name()).collect();
    Some(format!("Refused by {}: {reason}", names.join(", ")))
}
