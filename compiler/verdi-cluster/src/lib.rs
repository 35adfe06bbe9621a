//! Searches that several machines share.
//!
//! The process that checks a program ([`search`]) connects to the workers ([`Worker`]), which connect to each other. Then each process searches
//! its part of the worlds (`verdi_explore::explore_with_peers`), and timely dataflow carries messages between them.
//!
//! | module | job |
//! | --- | --- |
//! | `hosts` | the file that lists the workers |
//! | `secret` | how two processes show each other that they have the same secret |
//! | `message` | what processes tell each other before a search |
//! | `coordinator` | begins searches, and again if a worker is lost |
//! | `saves` | which files it may save to and resume from |
//! | `reports` | keeps to its budget and reports progress while it waits for workers |
//! | `worker` | takes part in searches |
//! | `exchange` | the messages of a search, as a dataflow |

mod coordinator;
mod exchange;
mod hosts;
mod message;
mod reports;
mod saves;
mod secret;
mod worker;

pub use coordinator::{Incident, Searched, search};
pub use exchange::reports_lost_connection;
pub use hosts::Hosts;
pub use saves::Saves;
pub use secret::Secret;
pub use worker::{Limits, Worker};
