//! The runtime of the crates that `verdic emit` writes: runs the nodes of a distributed system.
//!
//! - [`data`]: the values of the language, and its operations.
//! - [`process`]: the interface between the handlers of a system and the runtime.
//! - [`machine`]: machines whose code is the user's own.
//! - [`external`]: nodes whose calls the user's code answers.
//! - [`succession`]: programs that take over from an earlier one whose types differ.
//! - [`stored`]: what a program says about its stored values.
//! - [`waits`]: what it says about its waiting handlers.
//! - [`node`]: a single node, without clock, disk and network. Events go in, effects come out.
//! - [`journal`]: the log and the snapshots of a node on a [`disk`], and its recovery from them.
//! - [`sim`]: a simulation of a whole cluster in virtual time, with all kinds of failures.
//! - [`replay`]: a comparison of the handlers with a run of the model.
//! - [`serve`]: a node on a real machine, in a [`cluster`] that a file describes.
//! - [`backup`]: copies of a running cluster, and new clusters that begin with them.
//! - [`service`], [`client`]: the interface of a system to its clients, and a client.
//! - [`cli`]: the command line; [`mod@bench`]: its load generator.
//! - [`torture`]: a cluster of real processes that are killed, stopped and disconnected.
//! - [`json`]: values in the JSON form of `verdic`.
//! - [`events`]: the log of the events at a node, for `verdic trace check`.

#[cfg_attr(not(feature = "net"), allow(dead_code, reason = "only commands report what was restored"))]
pub mod backup;
#[cfg(feature = "net")]
pub mod bench;
pub mod choices;
#[cfg(feature = "net")]
pub mod cli;
#[cfg(feature = "net")]
pub mod client;
mod clock;
#[cfg(feature = "net")]
pub mod cluster;
#[cfg_attr(not(feature = "net"), allow(unreachable_pub, reason = "only real clients show their errors"))]
mod conversation;
pub mod data;
pub mod disk;
#[cfg_attr(
    not(feature = "net"),
    allow(dead_code, unreachable_pub, unused_imports, reason = "only nodes on real hosts use all of it")
)]
mod engine;
pub mod events;
pub mod external;
mod fault;
mod folders;
mod former_services;
mod identity;
pub mod journal;
mod journal_error;
pub mod json;
#[cfg(feature = "fuzz")]
pub mod laws;
pub mod machine;
#[cfg_attr(
    not(feature = "net"),
    allow(dead_code, unused_imports, reason = "only the command line uses all of it")
)]
mod maintenance;
mod members;
#[cfg(feature = "net")]
mod net;
pub mod node;
#[cfg(feature = "net")]
mod os;
mod outline;
mod pairing;
mod predecessor;
pub mod process;
mod random;
mod record;
pub mod replay;
mod schema;
#[cfg(feature = "net")]
pub mod serve;
pub mod service;
pub mod sim;
#[cfg_attr(not(feature = "net"), allow(dead_code, reason = "only nodes on real hosts use all of it"))]
mod status;
pub mod stored;
pub mod succession;
#[cfg(any(test, feature = "fuzz"))]
mod testing;
#[cfg(feature = "net")]
pub mod torture;
mod translation;
pub mod waits;

#[cfg(feature = "net")]
pub use cli::main;
pub use data::{Duration, List, Map, Set, Text, Time};
pub use fault::{Fault, FaultKind};
pub use node::{Event, Node};
pub use process::{Caller, Durable, Effects, Process};
pub use random::Random;
pub use service::Service;

/// For [`identity!`](crate::identity!).
#[doc(hidden)]
pub use serde;
