//! Checks the logs of any program, with the rules of a `program` whose nodes are logs.
//!
//! Such a line may leave its node, its sender or a value open, and other steps may have no line at all. So
//! the run of the model is searched.
//!
//! | module | job |
//! | --- | --- |
//! | `input`, `line`, `lines` | the lines of a file; patterns for their text and fields; the mapped lines |
//! | `rules` | what the rules make of a line, whatever the world is |
//! | `values` | compares the text of a line with values of the model, and reads inputs from it |
//! | `state`, `steps`, `hidden` | a state of the search, and where a line or a step without a line leads |
//! | `twins` | nodes that nothing tells apart yet |
//! | `search`, `run` | the order of the search; the part of the run that is certain |
//! | `summary`, `drafts` | what was not compared; `--record` |
//!
//! The verdict `explained` rests on `steps`. The verdict `unexplained` also rests on the shortcuts of
//! `hidden` and `twins`, and each of these modules has the argument for its shortcut.

mod drafts;
mod hidden;
mod input;
mod line;
mod lines;
mod rules;
mod run;
mod search;
mod state;
mod steps;
mod summary;
mod twins;
mod values;

pub use summary::Summary;

use super::{ConformanceOptions, ConformanceReport, unbounded};
use anyhow::{Context, ensure};
use lines::Lines;
use rules::Rules;
use search::Search;
use std::path::{Path, PathBuf};
use steps::Stepper;
use verdi_core::Program;
use verdi_driver::fs::FileSystem;
use verdi_driver::limits::budget;
use verdi_driver::options::CheckOptions;
use verdi_driver::prepare::{lowering_options, prepare};
use verdi_driver::session::programs::{program_titles, select_titled};
use verdi_driver::session::{Overrides, Purpose, Session};
use verdi_driver::{Error, Reporter};
use verdi_hir::hir::{Check, CheckOrigin, LogRole, Mapping};
use verdi_interp::Interp;
use verdi_machine::{Machine, Meter};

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
        let stepper = Stepper::new(&machine, &rules, self.check);
        let run = run::Run::new(self.session, &machine, options.every, keeps_run);
        let mut search = Search::new(&stepper, Lines::open(&rules, logs)?, run)?;
        let end = search.go(&meter, reporter);
        reporter.done();

        let system = machine.program().name.to_string();
        let report = ConformanceReport { system, network, ..ConformanceReport::default() };
        Ok(summary::completed(report, self, search.finish(), end?))
    }

    /// Draft rules for the lines of some logs.
    ///
    /// # Errors
    /// A log cannot be read, or a rule does not fit it.
    pub fn record(self, logs: &[PathBuf]) -> Result<String, Error> {
        let (_, rules, _) = self.instance()?;
        let mut lines = Lines::open(&rules, logs)?;
        lines.skip_all()?;
        Ok(lines.tally.unmapped.drafts(lines.tally.mapped))
    }

    fn options(self) -> CheckOptions {
        CheckOptions { under: self.session.overrides().under.clone(), ..CheckOptions::default() }
    }

    /// The model, the rules for its nodes, and the name of its network.
    fn instance(self) -> Result<(Machine, Rules<'s>, String), Error> {
        let mut lowering = lowering_options(self.session, &self.options())?;
        lowering.probes.clone_from(&self.mapping.parameters);
        // A check that names no property checks all.
        let check = Check {
            claims: Vec::new(),
            proves: Vec::new(),
            symmetric: Vec::new(),
            from: None,
            clocks: None,
            ..self.check.clone()
        };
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
