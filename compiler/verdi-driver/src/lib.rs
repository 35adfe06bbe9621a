//! Everything between the command line and the engines: loads files, runs checks, and turns results into reports.
//!
//! Each folder is one feature, and the later ones in this table build on the earlier:
//!
//! | folder | purpose |
//! | --- | --- |
//! | [`trace`] | runs as data for people; runs, choices and values as JSON |
//! | [`session`] | loads files and the library, and checks their text |
//! | `check` | decides the properties of a check: its request, the attempts at its search, and their verdicts |
//! | `player` | takes the steps of a test or a script |
//! | [`prove`] | `verdic prove` and `proves`: invariants for any number of nodes |
//! | `ladder` | `--ladder`: a check under more and more faults |
//! | [`run`] | `verdic run`: random runs, scripts and tests |
//! | [`coverage`] | which code and which rules the checks exercise |
//! | [`emission`] | `verdic emit`: a system as a Rust crate, with runs of the model as tests |
//! | [`render`] | reports as text, JSON, SVG, JUnit and other formats |
//! | [`walk`] | `verdic explore`: the worlds of a check, one step at a time |
//!
//! All of them may use [`options`], [`limits`], [`notes`], `results`, `reporter` and [`numbers`]. [`report`] combines the results of a
//! whole command for [`render`] and [`commands`].
//!
//! Three kinds of errors are kept apart. An [`Error`] is the program's or the environment's, and bugs in verdic are panics, for which [`internal`] prints how to report them.

mod check;
pub mod commands;
pub mod coverage;
pub mod emission;
mod error;
pub mod internal;
mod ladder;
pub mod limits;
pub mod notes;
pub mod numbers;
pub mod options;
mod player;
pub mod prove;
pub mod render;
pub mod report;
mod reporter;
mod results;
pub mod run;
pub mod session;
pub mod trace;
pub mod walk;

pub use check::evidence::explain_world;
pub use check::why::add_reasons;
pub use check::{generic, prepare, replay};
pub use commands::CommandResult;
pub use emission::script;
pub use error::Error;
pub use reporter::{Reporter, SilentReporter};
pub use session::{Session, formatting, fs, saving, stdlib};
pub use verdi_hir::hir::Check;
#[cfg(not(target_family = "wasm"))]
pub use verdi_jit::print_clif;
