//! Nodes whose calls the user's code answers, in a crate that was emitted with `--extern`.
//!
//! Only a node on a real host runs that code. Its requests never become events, so the journal has none to
//! replay. Recovery and simulation only ever run the handlers of the [`Process`], which are the model.

use crate::process::Process;
use std::fmt::Write;
use std::sync::Arc;

/// Why a call has no answer. `?` converts any error, and `.into()` a string.
pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// The result of the user's code.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The message that answers a request, or `None` if the sender expects no answer.
pub type Reply<P> = Result<Option<<P as Process>::Message>>;

/// Runs the user's code for a request and its sender.
pub(crate) type Handler<P> =
    Arc<dyn Fn(<P as Process>::Message, <P as Process>::Node) -> Reply<P> + Send + Sync>;

type Constructor<P> = Box<dyn FnOnce(<P as Process>::Node) -> Result<Handler<P>> + Send>;

/// The user's code for a node, before it has started.
#[cfg_attr(not(feature = "net"), allow(dead_code, reason = "only nodes on real hosts run the code"))]
pub struct Implementation<P: Process> {
    pub(crate) concurrent_calls: usize,
    pub(crate) construct: Constructor<P>,
}

impl<P: Process> Implementation<P> {
    /// `new` runs once when the node starts. `call` then runs for each request and its sender, on up to
    /// `concurrent_calls` threads at once.
    pub fn new<S: Send + Sync + 'static>(
        concurrent_calls: usize,
        new: fn(P::Node) -> Result<S>,
        call: fn(&S, P::Message, P::Node) -> Reply<P>,
    ) -> Self {
        let construct = move |node: P::Node| -> Result<Handler<P>> {
            let service = new(node)?;
            Ok(Arc::new(move |request: P::Message, asker: P::Node| call(&service, request, asker)))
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
