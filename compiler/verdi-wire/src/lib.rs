//! `verdic drive`: real programs against a model, at the wire.
//!
//! The processes of a `program` run unchanged, with the addresses of their services pointing at ports of the driver.
//! It holds their requests and answers, so it is the network. It takes a transition of the model, forces it, and
//! compares what follows.
//!
//! | module | purpose |
//! | --- | --- |
//! | `lines` | writes values into requests, and decides what reports show of lines |
//! | `protocols` | PostgreSQL, Redis and HTTP as lines, without I/O |
//! | `rules` | the mapping, for the nodes of one check |
//! | `network` | all I/O: connections, processes, servers and their backups |
//! | `model` | the transitions that can be forced, and what a violation depends on |
//! | `uncompared` | what no run has compared |
//! | `run` | forces transitions and compares; verdicts rest on it |
//! | `chooser`, `campaign` | which transitions and runs are tried |
//! | `subject`, `drive`, `record`, `report` | the command and its results |
//!
//! The crate has two sides that know nothing of each other. `model` makes a graph of a check. Each transition
//! of the graph is one action of the driver, with the requests, answers and outputs that must follow.
//! `network` runs the processes and holds their requests. A `Run` joins the two sides.
//!
//! Verdicts rest on `run`, on `verdi-lines`, and on `campaign`, which decides what counts as covered or
//! confirmed. `uncompared` lists what no run has compared, and `model/doubts.rs` finds what a violation
//! depends on. `drive/verdict.rs` derives the verdict from both. `chooser` decides what is tried, and when a
//! transition is given up.

mod campaign;
mod chooser;
mod commit_calls;
mod drive;
mod lines;
mod model;
mod network;
mod options;
mod protocols;
mod record;
mod report;
mod rules;
mod run;
mod subject;
mod tally;
mod uncompared;
mod watch;

pub use drive::drive;
pub use options::{DriveOptions, Timeouts};
pub use record::{Recorded, record};
pub use report::Driven;
pub use subject::{Subject, load, subjects};
pub use watch::DriveReporter;
