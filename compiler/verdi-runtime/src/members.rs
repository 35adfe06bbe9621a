//! How an operator changes the members of a system, and its leader.
//!
//! Any system takes part that knows its [members](Process::HAS_MEMBERS) and has the inputs of the library's `raft`.

use crate::process::{Identity, Process};
use crate::status::Status;
use serde_json::json;
use std::fmt;

/// What an operator wants to achieve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change<N> {
    /// A node becomes a member.
    Add(N),
    /// A node is no longer a member.
    Remove(N),
    /// A node becomes the leader.
    Lead(N),
}

impl<N: Identity> Change<N> {
    /// The input that asks for it, if the system has one.
    pub(crate) fn input<P: Process<Node = N>>(self) -> Option<P::Input> {
        let value = match self {
            Self::Add(node) => json!({ "AddServer": { "replica": node.name() } }),
            Self::Remove(node) => json!({ "RemoveServer": { "replica": node.name() } }),
            Self::Lead(node) => json!({ "Transfer": { "to": node.name() } }),
        };
        serde_json::from_value(value).ok().filter(|_| P::HAS_MEMBERS)
    }

    /// All that the system has inputs for, with these inputs.
    pub(crate) fn all<P: Process<Node = N>>() -> impl Iterator<Item = (Self, P::Input)> {
        let nodes = (0..N::NAMES.len()).filter_map(N::from_index);
        let all = nodes.flat_map(|node| [Self::Add(node), Self::Remove(node), Self::Lead(node)]);
        all.filter_map(|change| Some((change, change.input::<P>()?)))
    }

    /// What an input asks for, if it is one of these.
    #[cfg(feature = "net")]
    pub(crate) fn of<P: Process<Node = N>>(input: &P::Input) -> Option<Self> {
        Self::all::<P>().find(|(_, asks)| asks == input).map(|(change, _)| change)
    }

    /// Whether it is done, by what the nodes say that answer. A majority must know of a change of members.
    pub(crate) fn is_done(self, nodes: &[Option<Status>]) -> bool {
        let all = || nodes.iter().zip(N::NAMES).filter_map(|(status, name)| Some((name, status.as_ref()?)));
        let active = || all().filter(|(_, status)| status.waits_for.is_empty());
        let leader =
            active().filter_map(|(name, status)| Some((status.leads()?, *name))).max().map(|(_, name)| name);
        let (node, is_added) = match self {
            Self::Lead(node) => return leader == Some(node.name()),
            Self::Add(node) => (node, true),
            Self::Remove(node) => (node, false),
        };
        let agrees = |status: &Status| status.has_member(node.name()) == is_added;
        // A node that is joining does not count itself, and knows nothing of the others.
        let members = || active().filter(|(name, status)| status.has_member(name));
        let is_pending = all().any(|(_, status)| status.catching_up() == Some(node.name()));
        // Nodes that were removed may still agree on the members that they knew.
        let mut deciding = members()
            .filter(|(name, status)| status.knows_members() && leader.is_none_or(|leader| leader == **name));
        !is_pending
            && deciding.any(|(_, one)| {
                let knowing = members().filter(|(name, status)| one.has_member(name) && agrees(status));
                agrees(one) && 2 * knowing.count() > one.relies_on.len()
            })
    }
}

impl<N: Identity> fmt::Display for Change<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Add(node) => write!(f, "{} is a member", node.name()),
            Self::Remove(node) => write!(f, "{} is not a member", node.name()),
            Self::Lead(node) => write!(f, "{} leads", node.name()),
        }
    }
}

/// By node, the inputs with which an operator removes it from the members of the system, and adds it again. Empty if the system has no
/// members that change in this way.
#[cfg(feature = "net")]
pub(crate) fn replacements<P: Process>() -> Vec<(P::Input, P::Input)> {
    let nodes = (0..P::Node::NAMES.len()).filter_map(P::Node::from_index);
    nodes
        .map_while(|node| Some((Change::Remove(node).input::<P>()?, Change::Add(node).input::<P>()?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Server;

    /// The conditions of nodes, each with its members; `None` for one that does not answer.
    fn nodes(members: &[Option<&[usize]>]) -> Vec<Option<Status>> {
        let status = |members: &[usize]| Status {
            waits_for: String::new(),
            events: 1,
            connected: 2,
            relies_on: members.iter().map(|node| Server::NAMES[*node].to_owned()).collect(),
            state: Vec::new(),
        };
        members.iter().map(|members| members.map(status)).collect()
    }

    #[test]
    fn a_deposed_leader_does_not_lead() {
        let mut all = nodes(&[Some(&[0, 1]), Some(&[0, 1]), None]);
        for (status, term) in all.iter_mut().flatten().zip([1, 2]) {
            status.state = vec![("role".into(), "Leader".into()), ("term".into(), term.to_string())];
        }
        assert!(Change::Lead(Server(1)).is_done(&all) && !Change::Lead(Server(0)).is_done(&all));
    }

    #[test]
    fn removed_nodes_do_not_outvote_the_leader() {
        let mut all = nodes(&[Some(&[0]), Some(&[0, 1, 2]), Some(&[0, 1, 2])]);
        all[0].as_mut().unwrap().state = vec![("role".into(), "Leader".into()), ("term".into(), "1".into())];
        assert!(!Change::Add(Server(1)).is_done(&all) && Change::Remove(Server(1)).is_done(&all));
    }

    #[test]
    fn only_a_leader_that_has_committed_a_change_knows_the_members() {
        let mut all = nodes(&[Some(&[0, 1, 2]), None, Some(&[0, 1, 2])]);
        let mut is_done = |fields: &[(&str, &str)]| {
            all[2].as_mut().unwrap().state = vec![("role".into(), "Follower".into())];
            all[0].as_mut().unwrap().state =
                fields.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
            Change::Add(Server(2)).is_done(&all)
        };
        let leads = [("role", "Leader"), ("term", "1"), (crate::status::CHANGING, "true")];
        assert!(!is_done(&[("role", "Follower")]) && !is_done(&leads) && is_done(&leads[..2]));
    }

    #[test]
    fn a_majority_must_know_of_a_change_of_members() {
        let (added, removed) = (Change::Add(Server(2)), Change::Remove(Server(2)));
        let all = nodes(&[Some(&[0, 1, 2]), Some(&[0, 1, 2]), Some(&[0, 1, 2])]);
        assert!(added.is_done(&all) && !removed.is_done(&all));
        let only_the_leader = nodes(&[Some(&[0, 1]), Some(&[0, 1, 2]), Some(&[0, 1, 2])]);
        assert!(!removed.is_done(&only_the_leader));
        let without_the_removed = nodes(&[Some(&[0, 1]), Some(&[0, 1]), Some(&[0, 1, 2])]);
        assert!(removed.is_done(&without_the_removed) && !added.is_done(&without_the_removed));
        let one_is_down = nodes(&[Some(&[0, 1, 2]), None, Some(&[0, 1, 2])]);
        assert!(added.is_done(&one_is_down));
        assert!(!added.is_done(&nodes(&[None, None, None])));
    }
}
