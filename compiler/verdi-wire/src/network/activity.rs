//! What the connections of a process show about why it is silent.

use super::Network;
use super::link::Link;
use crate::rules::NodeId;

/// An open connection of a process.
pub(crate) struct Connection {
    pub(crate) service: NodeId,
    /// The summary of its oldest request that has had no answer.
    pub(crate) pending: Option<String>,
    /// Whether the run decides when that request is answered.
    pub(crate) is_held: bool,
    pub(crate) is_in_transaction: bool,
}

impl Network<'_, '_> {
    pub(crate) fn connections_of(&self, node: NodeId) -> Vec<Connection> {
        let connection = |link: &Link| {
            let protocol = self.hub.rules.nodes[link.service].protocol();
            let first = link.open.iter().find(|it| it.line.is_some());
            let line = first.and_then(|it| it.line.as_ref());
            Connection {
                service: link.service,
                pending: line.map(|line| self.hub.rules.show_summary(protocol, &line.text)),
                is_held: first.is_some_and(|it| it.is_mapped),
                is_in_transaction: link.is_in_transaction(),
            }
        };
        self.links
            .values()
            .filter(|link| link.asker() == Some(node) && link.has_client())
            .map(connection)
            .collect()
    }

    /// Whether any process of a node's kind has ever connected to a service through the proxy.
    pub(crate) fn has_connected(&self, node: NodeId, service: NodeId) -> bool {
        let rules = self.hub.rules;
        let mut used = self.ports.iter().filter(|port| port.is_used && port.service == service);
        used.any(|port| rules.first_of_kind(port.asker) == rules.first_of_kind(node))
    }
}
