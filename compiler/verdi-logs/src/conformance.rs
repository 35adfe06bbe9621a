//! `verdic trace check`: checks the logs of a deployed system against its model. The events must form a run of the
//! system under a network, and every invariant must hold in this run.
//!
//! Handlers are deterministic, so the model repeats each logged event. Events of different nodes commute unless one
//! received what the other sent (Lamport 1978). The logs are therefore followed in turns, and a node that is to receive
//! a packet which is not in flight yet has to wait. Each event must be a firing of a rule of the network: only the
//! network defines which packets can be lost, repeated or reordered.
//!
//! If handlers read their clocks, the model reads what they recorded, and the event with the earliest time goes first.
//!
//! The logs of an emitted program name each step exactly, so `conformance/model_run.rs` only repeats them.
//! The logs of any other program need a search, which `conformance/foreign.rs` describes. Both find the rules
//! for an event in `verdi-machine/src/conformance.rs`, and they share the invariants and the report.

mod cursor;
mod explain;
pub mod foreign;
mod invariants;
mod log;
mod model_run;
mod networks;
mod render;
mod scope;
mod survey;

pub use log::is_emitted_log;
pub use render::deployed_text;
pub use scope::scope_lines;

use anyhow::anyhow;
use cursor::Cursor;
use log::{Reader, files_of};
use model_run::ModelRun;
use std::path::PathBuf;
use std::time::Duration;
use survey::Survey;
use verdi_core::Program;
use verdi_driver::Error;
use verdi_driver::Reporter;
use verdi_driver::limits::{budget, stopped_by};
use verdi_driver::options::CheckOptions;
use verdi_driver::prepare::{lowering_options, prepare};
use verdi_driver::report::Exit;
use verdi_driver::session::Session;
use verdi_driver::trace::Ending;
use verdi_hir::{Tickets, hir};
use verdi_interp::Interp;
use verdi_machine::{Machine, Meter};

/// Options for checking logs.
#[derive(Clone, Debug)]
pub struct ConformanceOptions {
    /// The name of the network.
    pub under: String,
    /// The number of events between two checks of the invariants, if they are only sampled.
    pub every: Option<u64>,
    /// The limit on time.
    pub time: Option<Duration>,
    /// The limit on the memory of the process in bytes, if it is not the default.
    pub memory: Option<u64>,
}

/// The network `crash` allows every fault.
impl Default for ConformanceOptions {
    fn default() -> Self {
        Self { under: "crash".to_owned(), every: None, time: None, memory: None }
    }
}

/// The result of checking logs.
#[derive(Clone, Debug, Default)]
pub struct ConformanceReport {
    /// The system with its arguments.
    pub system: String,
    /// The network's name.
    pub network: String,
    /// The number of nodes with a log.
    pub nodes: usize,
    /// The number of nodes without a log, whose behaviour is assumed to be correct.
    pub unlogged: usize,
    /// The number of invariants.
    pub invariants: usize,
    /// The names of the invariants that are checked, at least at first.
    pub checked: Vec<String>,
    /// The number of worlds in which invariants were checked.
    pub worlds_checked: u64,
    /// Whether they were not checked after every event.
    pub is_sampled: bool,
    /// The number of events that the model repeated.
    pub events: u64,
    /// The number of events that a crash undid before they had a visible effect.
    pub undone: u64,
    /// The number of events that a crash cut off while they were written, before they had any effect.
    pub torn: u64,
    /// The number of events of nodes whose state is unknown, and of packets that such nodes are assumed to have sent.
    pub assumed: u64,
    /// The first event that the model cannot repeat.
    pub unexplained: Option<UnexplainedEvent>,
    /// The first violation of each invariant, and faults of handlers.
    pub violations: Vec<Violation>,
    /// What could not be checked, and why.
    pub undecided: Vec<String>,
    /// The invariants that read clocks, which are not checked: a log has the time of a node only at its own events.
    pub skipped_for_clocks: Vec<String>,
    /// The invariants that say `settled`, which are not checked: a log does not say what else could happen.
    pub skipped_as_settled: Vec<String>,
    /// The library's invariants that read the whole history, if that has become too long to evaluate them.
    pub skipped_for_length: Vec<String>,
    /// What else a reader must know, if the logs are those of a `program`.
    pub foreign: Option<foreign::Summary>,
}

/// An event that the model cannot repeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnexplainedEvent {
    /// The file and line in the log.
    pub place: String,
    /// The event in one line.
    pub event: String,
    /// Why the model cannot repeat it.
    pub why: Vec<String>,
}

/// A violation of an invariant, or a fault of a handler.
#[derive(Clone, Debug)]
pub struct Violation {
    /// The name of the invariant, or `no_fault`.
    pub property: String,
    /// The file and line of the event after which it fails.
    pub place: String,
    /// An explanation.
    pub ending: Ending,
}

impl ConformanceReport {
    /// The exit code for the result.
    pub fn exit(&self) -> Exit {
        if self.unexplained.is_some() || !self.violations.is_empty() {
            Exit::Failed
        } else if self.undecided.is_empty() {
            Exit::AsExpected
        } else {
            Exit::Inconclusive
        }
    }
}

/// Checks logs against the system of a check, with all invariants of the system. `logs` need not include the older
/// files of a log (`NAME.1` and so on) beside it.
///
/// # Errors
/// The network does not exist, a log cannot be read, or the logs are from another system.
pub fn check_logs(
    session: &Session,
    check: &hir::Check,
    logs: &[PathBuf],
    options: &ConformanceOptions,
    reporter: &mut dyn Reporter,
) -> Result<ConformanceReport, Error> {
    let meter = Meter::new(budget(options.time, options.memory, 1, reporter));
    let under = CheckOptions { under: Some(options.under.clone()), ..CheckOptions::default() };
    let lowering = lowering_options(session, &under)?;
    // A check that names no property checks all.
    let check = &hir::Check {
        claims: Vec::new(),
        proves: Vec::new(),
        symmetric: Vec::new(),
        ordered: Vec::new(),
        from: None,
        clocks: None,
        ..check.clone()
    };
    let lowering = verdi_hir::lower::Options {
        tickets: Tickets::Numbered,
        recorded_clocks: true,
        keeps_requests: true,
        tests_all_conditions: true,
        ignores_fairness: true,
        ..lowering
    };
    let prepared = prepare(session, check, &lowering)?;
    let machine = Machine::without_keys(Interp::new(unbounded(prepared.lowered.program)));
    let program = machine.program();
    let mut report = ConformanceReport {
        system: program.name.to_string(),
        network: prepared.network,
        ..ConformanceReport::default()
    };
    let mut survey = Survey::default();
    let mut cursors = Vec::new();
    for files in logs.iter().filter_map(|log| files_of(log, logs)) {
        let summary = survey.read(Reader::new(program, &files), &meter)?;
        // With half a survey, right events could look wrong.
        if let Err(limit) = meter.check() {
            report.undecided.push(format!("the check {} while the logs were read", stopped_by(limit)));
            return Ok(report);
        }
        let Some(node) = summary.node else {
            let file = files.last().map_or(String::new(), |file| file.display().to_string());
            return Err(anyhow!("`{file}` contains no events").into());
        };
        if cursors.iter().any(|cursor: &Cursor<'_>| cursor.node == node) {
            return Err(anyhow!("there are two logs of {}", program.node_name(node)).into());
        }
        cursors.push(Cursor::new(Reader::new(program, &files), node, summary));
    }
    report.nodes = cursors.len();
    report.unlogged = program.nodes.len() - cursors.len();
    report.torn = survey.torn;
    let run = ModelRun::new(session, &machine, survey, options.every, report)?;
    Ok(run.follow(cursors, &meter, reporter)?)
}

/// Removes the bounds, which only make searches smaller.
fn unbounded(program: Program) -> Program {
    let bounds = Vec::new();
    Program { bounds, packets_max: None, depth_max: None, constraint: None, ..program }
}
