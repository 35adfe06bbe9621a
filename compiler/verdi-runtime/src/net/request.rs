//! What nodes that start and the tools of operators ask a node, and its answers.

use super::nonces::Nonce;
use crate::folders::Standing;
use crate::node::Position;
use serde::{Deserialize, Serialize};

/// The number of bytes of a state that are sent in one frame.
pub(crate) const CHUNK: usize = 1 << 20;

/// What a node or a tool asks for. Each request has an answer.
///
/// A request is sent as its position, so one that is retired keeps its place.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    Retired0(Never),
    /// The node is to stand still, for a moment at most. The answer says whether it does.
    Hold,
    /// The answer is a [`Status`](crate::status::Status).
    Status,
    Retired3(Never),
    /// The state of a node that stands still. Then it moves on. The answer is a [`Copied`], followed by the bytes.
    Copy,
    /// The proof that the sender knows the operators' secret; empty if it relies on its certificate. The answer says whether it is an
    /// operator. Only sent in clusters that have operators.
    Prove(Vec<u8>),
    Retired6(Never),
    /// An input that never has an output, in postcard's format. The answer is `Ok` if a handler accepted it,
    /// or a [`Refusal`](crate::engine::Refusal).
    Instruct(Vec<u8>),
    /// The answer is the [`Standing`] of the node.
    Standing,
    /// A node shows its standing. The answer is a [`Welcome`](crate::engine::Welcome) and a
    /// [`Report`](crate::engine::Report).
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

/// The content of a retired request. No bytes can be read as one.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Never {}

/// The position and the size of the copy of a state, or why there is none.
pub(crate) type Copied = Result<(Position, u64), String>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_keep_the_numbers_that_released_nodes_know() {
        let requests = [Request::Hold, Request::Copy, Request::Instruct(Vec::new()), Request::FirstStates];
        assert_eq!(requests.map(|request| postcard::to_vec(&request).unwrap()[0]), [1, 4, 7, 10]);

        for retired in [0, 3, 6] {
            assert!(postcard::from_bytes::<Request>(&[retired, 0]).is_err());
        }
    }
}
