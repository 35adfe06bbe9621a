//! Checks the logs of any program, with the rules of a `program` whose nodes are logs.
//!
//! Such a line may leave its node, its sender or a value open, and other steps may have no line at all. So
//! the run of the model is searched.
//!
//! | module | job |
//! | --- | --- |
//! | `streams`, `log`, `spool` | the logs and their nodes; reading them; the store of the mapped lines |
//! | `line`, `rules` | patterns for a record; what the rules make of it, whatever the world is |
//! | `model` | what the source of the model says |
//! | `values`, `names` | compares the text of a line with values of the model, and reads inputs from it |
//! | `state`, `steps` | a state of the search, and where a line or a step without a line leads |
//! | `twins`, `delivered` | nodes that nothing tells apart yet; packets that can arrive again |
//! | `lines`, `search`, `run` | the lines of one search; its order; the part of the run that is certain |
//! | `verdict` | when a failure is a verdict |
//! | `keys`, `instances` | the lines of each key, and their verdicts |
//! | `summary`, `drafts`, `progress` | what was not compared; `--record`; how far a long check has come |
//!
//! The verdict `explained` rests on `steps` and `log`. The verdicts `unexplained` and `violated` also rest on
//! `verdict`, and on the shortcuts of `twins` and `steps/shortcuts.rs`, which have their arguments.

mod delivered;
mod drafts;
mod instances;
mod keys;
mod line;
mod lines;
mod log;
mod model;
mod names;
mod progress;
mod rules;
mod run;
mod search;
mod spool;
mod state;
mod steps;
mod streams;
mod summary;
mod twins;
mod values;
mod verdict;

pub use streams::split_argument;
pub use summary::Summary;

use super::invariants::Invariants;
use super::{ConformanceOptions, ConformanceReport, unbounded};
use anyhow::{Context, ensure};
use keys::Part;
use log::{Log, Needs};
use model::Source;
use progress::Progress;
use rules::Rules;
use search::Searcher;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use steps::Stepper;
use streams::Streams;
use verdi_core::Program;
use verdi_driver::fs::FileSystem;
use verdi_driver::limits::{budget, stopped_by};
use verdi_driver::options::CheckOptions;
use verdi_driver::prepare::{lowering_options, prepare};
use verdi_driver::session::programs::{program_titles, select_titled};
use verdi_driver::session::{Overrides, Purpose, Session};
use verdi_driver::trace::{Layer, trace_of};
use verdi_driver::walk::Walkable;
use verdi_driver::{Error, Reporter};
use verdi_hir::hir::{Check, CheckOrigin, Hole, LogRole, Mapping};
use verdi_hir::lower;
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Meter};
use verdict::{PATIENCE, Verdict};

/// A check takes its example of an unmapped line from so many.
const EXAMPLES_MAX: u64 = 2_000;

/// What the command line selects.
#[derive(Clone, Copy, Debug, Default)]
pub struct Selection<'s> {
    /// A part of the title of the program.
    pub program: Option<&'s str>,
    /// The system with other arguments.
    pub system: Option<&'s str>,
    /// Another network.
    pub under: Option<&'s str>,
}

/// A program for logs, and the check that gives its nodes, network and domains.
#[derive(Clone, Copy)]
pub struct LoggedProgram<'s> {
    session: &'s Session,
    check: &'s Check,
    mapping: &'s Mapping,
}

/// Whether a file has a program for logs.
pub fn has_log_program(session: &Session) -> bool {
    session.program.mappings.iter().any(|mapping| !mapping.logs.is_empty())
}

/// Loads a file again, so that its main check is that for the selected program. This is the first check of
/// the program's system, or an implicit one.
///
/// # Errors
/// No program is selected, or several are.
pub fn load(
    fs: &dyn FileSystem,
    file: &Path,
    written: &Session,
    wanted: Selection<'_>,
) -> anyhow::Result<Session> {
    let mapping = selected(written, wanted.program)?;
    let is_own = |check: &&Check| {
        check.origin == CheckOrigin::Written
            && written.program.system_of(&check.subject) == Some(mapping.system)
    };
    let check = written.checks().find(is_own).map(|check| check.title.to_string());

    let has_crashes = mapping.logs.iter().flat_map(|it| &it.rules).any(|(role, _)| *role == LogRole::Crash);
    let default_network = if has_crashes { "crash" } else { "timed" };
    let own_system = written.program.systems[mapping.system].name.as_str();
    let overrides = Overrides {
        system: wanted.system.or(check.is_none().then_some(own_system)).map(str::to_owned),
        under: wanted.under.or(check.is_none().then_some(default_network)).map(str::to_owned),
        check,
        purpose: Purpose::RandomRun,
    };
    Ok(Session::load_for(fs, &[file.to_owned()], &overrides))
}

fn selected<'s>(session: &'s Session, title: Option<&str>) -> anyhow::Result<&'s Mapping> {
    let all = session.program.mappings.iter().filter(|mapping| !mapping.logs.is_empty()).collect();
    let found = select_titled(all, title)?;
    ensure!(
        found.len() < 2,
        "there are several programs; name one with `--program`:\n{}",
        program_titles(&found)
    );
    found.first().copied().context("there is no `program` whose nodes are logs")
}

impl<'s> LoggedProgram<'s> {
    /// The selected program of a session from [`load`].
    ///
    /// # Errors
    /// The check is for another system than the program.
    pub fn of(session: &'s Session, title: Option<&str>) -> anyhow::Result<Self> {
        let mapping = selected(session, title)?;
        let check = session.main_check()?;
        ensure!(
            session.program.system_of(&check.subject) == Some(mapping.system),
            "the program \"{}\" is for `{}`, so `--system` can only give that system other arguments",
            mapping.title,
            session.program.systems[mapping.system].name
        );
        Ok(Self { session, check, mapping })
    }

    /// Searches a run of the model that explains some logs. `-` is standard input. The report has the run
    /// only if `keeps_run` is set.
    ///
    /// # Errors
    /// A log cannot be read, or a rule does not fit it.
    pub fn check(
        self,
        logs: &[PathBuf],
        options: &ConformanceOptions,
        keeps_run: bool,
        reporter: &mut dyn Reporter,
    ) -> Result<ConformanceReport, Error> {
        let meter = Meter::new(budget(options.time, options.memory, 1, reporter));
        let (machine, rules, network) = self.instance()?;
        let mut log = self.log(&rules, logs, EXAMPLES_MAX)?;
        let mut progress = Progress::new(&meter, reporter);

        let mut records = 0;
        let read = log.read(&mut || {
            records += 1;
            progress.poll("read", records)
        })?;
        let (verdict, lines) = match read {
            Ok(()) => self.judge(&machine, &log, options.every, keeps_run, &mut progress)?,
            Err(limit) => {
                let undecided = vec![format!("the check {} while the logs were read", stopped_by(limit))];
                (
                    Verdict {
                        report: ConformanceReport { undecided, ..Default::default() },
                        ..Verdict::default()
                    },
                    Vec::new(),
                )
            }
        };
        progress.done();

        let system = machine.program().name.to_string();
        let report = ConformanceReport { system, network, events: verdict.steps.count, ..verdict.report };
        let run = verdict.steps.choices;
        let trace = run.as_ref().map(|choices| trace_of(&machine, choices, Layer::default()));
        let check = summary::as_check(&report, self, trace);
        Ok(ConformanceReport { foreign: Some(Summary { lines, run, check }), ..report })
    }

    /// The verdict on logs that have been read, and the last lines of its report.
    fn judge<'a>(
        self,
        machine: &'a Machine,
        log: &'a Log<'a>,
        every: Option<u64>,
        keeps_run: bool,
        progress: &mut Progress<'_>,
    ) -> anyhow::Result<(Verdict, Vec<String>)> {
        let stepper = Stepper::new(self.session, self.source(), self.check, machine, log);
        let mut searcher = Searcher {
            session: self.session,
            stepper: &stepper,
            log,
            first: stepper.first_state(log.pairing())?,
            invariants: Invariants::new(machine.program(), every),
            share_writers: log.share_writers(),
            clocks: log.clocks(),
            explained: 0,
            poll: &mut |lines| progress.poll("explained", lines),
        };

        let (mut verdict, of_keys) = match &log.keys {
            Some(keys) => searcher.verdict_by_keys(&keys.groups(&log.contents), keeps_run)?,
            None => (searcher.verdict(&Part::whole(&log.contents), PATIENCE, keeps_run)?, Vec::new()),
        };
        let mut lines = summary::complete(&mut verdict, self, &searcher);
        lines.splice(1..1, of_keys);
        Ok((verdict, lines))
    }

    /// Draft rules for the lines of some logs.
    ///
    /// # Errors
    /// A log cannot be read, or a rule does not fit it.
    pub fn record(self, logs: &[PathBuf]) -> Result<String, Error> {
        let (_, rules, _) = self.instance()?;
        let mut log = self.log(&rules, logs, u64::MAX)?;
        log.needs.times = false;
        _ = log.read(&mut || Ok(()))?;
        Ok(log.unmapped.drafts(log.spool.len() as u64))
    }

    /// The position of its check among those of the session.
    pub fn position(self) -> usize {
        self.session.checks().take_while(|check| !std::ptr::eq(*check, self.check)).count()
    }

    /// The model for the debugger, with the [run](Summary::run) of a report. `session` is that of the
    /// program.
    ///
    /// # Errors
    /// The check cannot be lowered.
    pub fn walkable(self, session: Arc<Session>, run: Vec<Choice>) -> Result<Walkable, Error> {
        let (check, lowering) = self.lowering()?;
        Walkable::of_log(session, check, lowering, run)
    }

    fn log<'r>(self, rules: &'r Rules<'r>, logs: &[PathBuf], shapes_max: u64) -> anyhow::Result<Log<'r>>
    where
        's: 'r,
    {
        let source = self.source();
        let shows_callers = rules.all().any(|rule| rule.role == LogRole::Output && rule.has(&Hole::Caller));
        let times = !source.kinds_with_clocks().is_empty();
        let needs = Needs { times, callers: shows_callers || source.reads_callers(), shapes_max };
        Ok(Log::new(self.session, rules, Streams::new(logs, rules)?, needs))
    }

    fn source(self) -> Source<'s> {
        Source::of(self.session, self.mapping.system)
    }

    fn options(self) -> CheckOptions {
        CheckOptions { under: self.session.overrides().under.clone(), ..CheckOptions::default() }
    }

    /// The check without what only a search needs, and how it is lowered. The log has the times.
    fn lowering(self) -> Result<(Check, lower::Options), Error> {
        let lowering = lower::Options {
            probes: self.mapping.parameters.clone(),
            recorded_clocks: true,
            steps_name_times: !self.source().kinds_with_clocks().is_empty(),
            timeout_rule: self.check.clocks.as_ref().map(|clocks| clocks.rules[0].clone()),
            ..lowering_options(self.session, &self.options())?
        };
        // A check that names no property checks all.
        let check = Check {
            claims: Vec::new(),
            proves: Vec::new(),
            symmetric: Vec::new(),
            from: None,
            clocks: None,
            ..self.check.clone()
        };
        Ok((check, lowering))
    }

    /// The model, the rules for its nodes, and the name of its network.
    fn instance(self) -> Result<(Machine, Rules<'s>, String), Error> {
        let (check, lowering) = self.lowering()?;
        let prepared = prepare(self.session, &check, &lowering)?;

        // A bound of 0 excludes a fault. Other bounds only keep searches small.
        let program = prepared.lowered.program;
        let bounds = program.bounds.iter().filter(|bound| bound.limit == 0).cloned().collect();
        let machine = Machine::without_keys(Interp::new(Program { bounds, ..unbounded(program) }));
        let members = &self.session.program.systems[self.mapping.system].members;
        let rules = Rules::new(self.mapping, members, &machine, &prepared.lowered.probes)?;
        Ok((machine, rules, prepared.network))
    }
}
