//! The condition of a node, as it reports it to operators and to other nodes.

use serde::{Deserialize, Serialize};

/// A field that the runtime adds to the state while a change of members is not known to be committed.
pub(crate) const CHANGING: &str = "members_change";

/// A field that the runtime adds to the state for each place at which handlers wait. Its value is a sentence.
pub(crate) const WAITING: &str = "#waiting";

/// How [`Status::waits_for`] begins if the node has entries that the others have lost.
pub(crate) const WITNESS: &str = "It talks to nobody";

/// The condition of a node. Programs of different releases exchange it, so its readers parse printed values.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Status {
    /// Why the node does not take part; empty if it does.
    pub(crate) waits_for: String,
    /// The number of events that it has seen.
    pub(crate) events: u64,
    /// The number of other nodes that it is connected with.
    pub(crate) connected: usize,
    /// The nodes that it relies on, such as the members of the system.
    pub(crate) relies_on: Vec<String>,
    /// The fields of its state with short values.
    pub(crate) state: Vec<(String, String)>,
}

impl Status {
    /// Whether the node counts another one among the members.
    pub(crate) fn has_member(&self, name: &str) -> bool {
        self.relies_on.iter().any(|member| member == name)
    }

    /// Whether the node has entries that the others have lost.
    pub(crate) fn is_witness(&self) -> bool {
        self.waits_for.starts_with(WITNESS)
    }

    /// The term in which the node leads, if the system has leaders. One that was deposed may not know it yet.
    pub(crate) fn leads(&self) -> Option<i64> {
        field(&self.state, "role").filter(|role| *role == "Leader")?;
        field(&self.state, "term")?.parse().ok()
    }

    /// Whether its word on the members counts: that of a leader who has committed the last change, if the system has leaders.
    pub(crate) fn knows_members(&self) -> bool {
        field(&self.state, "role").is_none_or(|role| role == "Leader")
            && field(&self.state, CHANGING).is_none()
    }

    /// The node that this one is about to add to the members.
    pub(crate) fn catching_up(&self) -> Option<&str> {
        field(&self.state, "joining")?.strip_prefix("Some(")?.strip_suffix(')')
    }
}

pub(crate) fn field<'s>(state: &'s [(impl AsRef<str>, String)], name: &str) -> Option<&'s str> {
    state.iter().find(|(field, _)| field.as_ref() == name).map(|(_, value)| value.as_str())
}
