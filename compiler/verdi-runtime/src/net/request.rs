//! What nodes that start and the tools of operators ask a node, and its answers.

use super::nonces::Nonce;
use crate::folders::{Meeting, Standing};
use crate::node::Position;
use serde::{Deserialize, Serialize};

/// The number of bytes of a state that are sent in one frame.
pub(crate) const CHUNK: usize = 1 << 20;

/// What a node or a tool asks for. Each request has an answer.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// A node of an earlier version shows its folder. The answer is an [`EarlierWelcome`].
    Meet(Meeting),
    /// The node is to stand still, for a moment at most. The answer says whether it does.
    Hold,
    /// The answer is a [`Status`](crate::status::Status).
    Status,
    /// An input that never has an output, in postcard's format. The answer says whether a handler accepted it.
    Input(Vec<u8>),
    /// The state of a node that stands still. Then it moves on. The answer is a [`Copied`], followed by the bytes.
    Copy,
    /// The proof that the sender knows the operators' secret; empty if it relies on its certificate. The answer says whether it is an
    /// operator. Only sent in clusters that have operators: earlier versions do not know it.
    Prove(Vec<u8>),
    /// A node shows its standing. The answer is a [`Welcome`](crate::engine::Welcome).
    Visit(Box<Standing>),
    /// As `Input`, but the answer says why it was not accepted. Earlier versions do not know this.
    Instruct(Vec<u8>),
    /// The answer is the [`Standing`] of the node. Earlier versions do not know this.
    Standing,
    /// As `Visit`, but the answer also has a [`Report`](crate::engine::Report). Earlier versions do not know this.
    Compare(Box<Standing>),
    /// The answer is the [`FirstStates`](crate::folders::first_states::FirstStates) of the node's program.
    /// Earlier versions do not know this.
    FirstStates,
    /// The node with this name is lost, and its packets are to be dropped. The answer is a [`Standing`] once
    /// all that these packets have changed is on the disk, or a refusal. Earlier versions do not know this.
    Forget(String),
    /// The answer says whether the node has opened the connection with this nonce. Only nodes with
    /// [marked](Nonce::is_marked) nonces know this.
    Vouch(Nonce),
}

impl Request {
    /// The name of the node that shows its folder, if this is a visit.
    pub(crate) fn visitor(&self) -> Option<&str> {
        match self {
            Self::Meet(folder) => Some(&folder.node),
            Self::Visit(standing) | Self::Compare(standing) => Some(&standing.folder.node),
            _ => None,
        }
    }
}

/// How a node answers another one that shows its folder.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct EarlierWelcome {
    /// The folder of the node that answers.
    pub(crate) own: Meeting,
    /// The number of the backup that the cluster was restored from, or why the other node may not take part.
    pub(crate) answer: Result<u64, String>,
}

/// The position and the size of the copy of a state, or why there is none.
pub(crate) type Copied = Result<(Position, u64), String>;
