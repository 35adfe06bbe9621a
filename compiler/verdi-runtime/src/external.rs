//! Nodes whose calls the user's code answers, in a crate that was emitted with `--extern`.
//!
//! Only a node on a real host runs that code. Recovery never does, and a simulation runs the model.
//!
//! - In a plain system, requests never become events, so the node needs no journal.
//! - Under a transformer, the node keeps the transformer's handlers and its journal. The event that hands
//!   over a request is put off until the user's code has returned, and then happens with that [answer].

mod outside;

pub(crate) use outside::{Outside, draw, replaying};
pub use outside::{answer, one_way_ticket};

use crate::process::{Process, Wire};
use std::fmt::Write;
use std::sync::Arc;

/// Why a call has no answer. `?` converts any error, and `.into()` a string.
pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// The result of the user's code.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// A request for the user's code.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Call {
    /// The index of the node that has sent it.
    pub(crate) asker: usize,
    /// The encoding of a message of the innermost system.
    pub(crate) request: Vec<u8>,
    /// All repetitions of the request share it. Empty in a plain system, which repeats none.
    pub(crate) key: String,
}

/// The encoding of the message that answers a request, or of `None` if the sender expects no answer.
pub(crate) type Reply = Result<Vec<u8>>;

/// Runs the user's code for a call.
pub(crate) type Handler = Arc<dyn Fn(&Call) -> Reply + Send + Sync>;

/// The user's value `S` answers a request `M`, which has come from a node `N` with a key.
pub type Method<S, M, N> = fn(&S, M, N, &str) -> Result<Option<M>>;

/// The user's code for a node, before it has started.
#[cfg_attr(not(feature = "net"), allow(dead_code, reason = "only nodes on real hosts run the code"))]
pub struct Implementation<P: Process> {
    pub(crate) concurrent_calls: usize,
    pub(crate) construct: Box<dyn FnOnce(P::Node) -> Result<Handler> + Send>,
}

impl<P: Process> Implementation<P> {
    /// `new` runs once when the node starts. `method` then runs for each request, on up to `concurrent_calls`
    /// threads at once.
    pub fn new<S: Send + Sync + 'static, M: Wire>(
        concurrent_calls: usize,
        new: fn(P::Node) -> Result<S>,
        method: Method<S, M, P::Node>,
    ) -> Self {
        let construct = move |node: P::Node| -> Result<Handler> {
            let service = new(node)?;
            Ok(Arc::new(move |call: &Call| {
                let asker = crate::process::Identity::from_index(call.asker).ok_or("the asker is unknown")?;
                let request = postcard::from_bytes(&call.request).or(Err("the request cannot be decoded"))?;
                let answer = method(&service, request, asker, &call.key)?;
                Ok(postcard::to_vec(&answer)?)
            }))
        };
        Self { concurrent_calls, construct: Box::new(construct) }
    }
}

/// Prepares the error of a call for the log.
///
/// # Errors
/// The error of `result`, after the name of the call and before its causes.
pub fn named<T>(call: &str, result: Result<T>) -> Result<T> {
    result.map_err(|error| {
        let mut text = format!("`{call}` failed: {error}");
        let mut next = error.source();
        while let Some(cause) = next {
            let _ = write!(text, ": {cause}");
            next = cause.source();
        }
        Error::from(text)
    })
}
