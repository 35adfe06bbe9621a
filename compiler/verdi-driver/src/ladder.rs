//! The fault ladder: a check under networks with more and more kinds of faults.
//!
//! `faults` says which bounds the ladder sets, `rung` searches one network, and `tolerance` varies the
//! assumptions about time. `repair` tries the library's transformers on what is broken.

mod faults;
mod repair;
mod rung;
mod tolerance;

pub use repair::Repair;
pub use tolerance::{Breach, Strain, Tolerance};

use crate::Error;
use crate::check::agenda::decide_properties;
use crate::check::follow_ups::FollowUp;
use crate::check::prepare::{Prepared, lowering_options, prepare};
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::check::result::SearchResult;
use crate::check::rows::row;
use crate::check::search::target::Search;
use crate::check::verdict::limits;
use crate::check::{advice::never, time};
use crate::notes::Note;
use crate::options::CheckOptions;
use crate::prove::prove_claims;
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict, Work};
use crate::session::Session;
use crate::session::networks::find_network;
use crate::trace::Trace;
use indexmap::IndexSet;
use std::sync::Arc;
use verdi_core::{Program, PropertyKind, Span};
use verdi_hir::{hir, lower};

/// The networks, each with one kind of fault more than the one before.
pub(crate) const RUNGS: [&str; 5] = ["sync", "async", "flaky", "busy", "crash"];

/// The default limit on the worlds of a rung, so that one rung does not delay the others.
const WORLDS_MAX: u64 = 300_000;

/// The results of one check on the ladder.
#[derive(Clone, Debug)]
pub struct Ladder {
    /// The check's title.
    pub check: String,
    /// The system with its arguments, as written.
    pub system: String,
    /// The path of the file as given on the command line.
    pub file: String,
    /// The properties, in order.
    properties: Vec<PropertyKey>,
    /// The networks of the columns: the rungs, and then the check's own if it is none of them.
    pub networks: Vec<String>,
    /// The searches, from the first rung on. Of those under one network, one has the row of each property.
    pub runs: Vec<CheckReport>,
    /// For each rung, the rules that got a bound because the check has none for them.
    pub bounded: Vec<Vec<String>>,
    /// The faults that the check excludes, and that were tried all the same.
    pub raised: IndexSet<String>,
    /// The faults that were not tried, because the flags exclude them.
    pub untried: IndexSet<String>,
    /// The limit of each bound that was added or raised.
    pub faults: u64,
    /// Whether the check has a `refines` claim, which the ladder does not search.
    pub has_refinement: bool,
    /// With `clocks`: how much each property tolerates, under the check's own network.
    pub tolerances: Vec<Tolerance>,
    /// The transformers that make broken properties hold.
    pub repairs: Vec<Repair>,
    /// Notes for the reader of the verdicts.
    pub notes: Vec<Note>,
}

/// The name and kind of a property.
type PropertyKey = (String, Option<PropertyKind>);

/// The results for one property.
#[derive(Clone, Debug)]
pub struct LadderRow<'l> {
    /// The property's name.
    pub property: &'l str,
    /// One cell for each network.
    pub cells: Vec<Cell<'l>>,
}

/// The result for one property under one network.
#[derive(Clone, Copy, Debug)]
pub struct Cell<'l> {
    /// The search.
    pub run: &'l CheckReport,
    /// What it found.
    pub row: &'l Row,
}

impl Ladder {
    /// A ladder without any search. `own` is the check as it is written.
    fn new(climb: Climb<'_>, own: &Prepared, faults: u64) -> Self {
        let Climb { session, check, request, .. } = climb;
        let properties = own.lowered.program.properties.values();
        let mut networks: Vec<String> = RUNGS.iter().map(|name| (*name).to_owned()).collect();
        if !networks.contains(&own.network) {
            networks.push(own.network.clone());
        }
        let mut notes = [own.notes.clone(), request.notes.clone()].concat();
        notes.extend(never::lone_caller(check, &own.lowered.program));
        Self {
            check: check.title.to_string(),
            system: check.subject_text.to_string(),
            file: session.file_of(check.span).to_owned(),
            properties: properties.map(|it| (it.name.to_string(), Some(it.kind))).collect(),
            networks,
            runs: Vec::new(),
            bounded: Vec::new(),
            raised: IndexSet::new(),
            untried: IndexSet::new(),
            faults,
            has_refinement: !own.lowered.refinements.is_empty(),
            tolerances: Vec::new(),
            repairs: Vec::new(),
            notes,
        }
    }

    /// The results for each property.
    pub fn rows(&self) -> Vec<LadderRow<'_>> {
        let rows = self.properties.iter().map(|key| LadderRow {
            property: &key.0,
            cells: self.networks.iter().filter_map(|network| self.cell(network, key)).collect(),
        });
        rows.collect()
    }

    /// Whether a verdict or a tolerance is missing or inconclusive.
    pub fn is_undecided(&self) -> bool {
        let is_open = |row: &LadderRow<'_>| {
            row.cells.len() < self.networks.len()
                || row.cells.iter().any(|cell| cell.row.verdict == Verdict::Inconclusive)
        };
        self.runs.is_empty()
            || self.rows().iter().any(is_open)
            || self.tolerances.iter().any(|tolerance| tolerance.undecided_with.is_some())
    }

    /// Adds a search. If an earlier one under its network has a row for the same property, `replaces` is
    /// asked with the new row and the earlier one.
    fn add(&mut self, mut run: CheckReport, replaces: impl Fn(&Row, &Row) -> bool) {
        let network = run.network.clone();
        run.rows.retain(|row| self.cell(&network, &key(row)).is_none_or(|known| replaces(row, known.row)));
        for earlier in self.runs.iter_mut().filter(|earlier| earlier.network == network) {
            earlier.rows.retain(|known| run.rows.iter().all(|row| key(row) != key(known)));
        }
        self.runs.push(run);
    }

    /// Drops the implicit `no_fault` of a check, unless it is violated or nothing else is claimed.
    fn drop_implicit(&mut self, check: Span) {
        let is_violated = |row: &Row| is_implicit(row, check) && row.verdict == Verdict::Violated;
        if self.properties.len() == 1 || self.runs.iter().flat_map(|run| &run.rows).any(is_violated) {
            return;
        }
        self.runs.iter_mut().for_each(|run| run.rows.retain(|row| !is_implicit(row, check)));
        let rows: Vec<PropertyKey> = self.runs.iter().flat_map(|run| &run.rows).map(key).collect();
        self.properties.retain(|key| rows.contains(key));
    }

    fn cell(&self, network: &str, (name, kind): &PropertyKey) -> Option<Cell<'_>> {
        let mut runs = self.runs.iter().filter(|run| run.network == network);
        runs.find_map(|run| {
            let row = run.rows.iter().find(|row| row.property == *name && row.kind == *kind)?;
            Some(Cell { run, row })
        })
    }
}

fn key(row: &Row) -> PropertyKey {
    (row.property.clone(), row.kind)
}

/// Whether a row is of the `no_fault` that every check implies. The check itself is its declaration.
fn is_implicit(row: &Row, check: Span) -> bool {
    row.kind == Some(PropertyKind::NoFault) && row.span == check
}

impl LadderRow<'_> {
    /// The first column in which the property is violated.
    pub fn weakest(&self) -> Option<usize> {
        self.cells.iter().position(|cell| cell.row.verdict == Verdict::Violated)
    }
}

impl Cell<'_> {
    /// The number of steps of the run that shows the verdict.
    pub fn steps(&self) -> Option<usize> {
        self.row.trace.as_ref().map(Trace::len)
    }
}

/// Searches a check under every network of the ladder. `own` is the check as it is written.
///
/// # Errors
/// See [`Error`].
pub(crate) fn climb(
    session: &Session,
    (check, own): (&hir::Check, &Prepared),
    options: &CheckOptions,
    mut request: Request,
    faults: u64,
    reporter: &mut dyn Reporter,
) -> Result<Ladder, Error> {
    request.base.worlds_max.get_or_insert(WORLDS_MAX);
    let climb = Climb { session, check, options, request: &request };
    let mut ladder = Ladder::new(climb, own, faults);
    for at in 0..ladder.networks.len() {
        if request.base.budget.is_interrupted() {
            break;
        }
        if at < RUNGS.len() {
            rung::search(climb, at, own, &mut ladder, reporter)?;
        } else {
            let (mut run, program) = climb.run(options, reporter)?;
            climb.prove(&mut run, &program, reporter)?;
            ladder.runs.push(run);
        }
    }
    ladder.drop_implicit(check.span);
    ladder.tolerances = tolerance::measure(climb, reporter)?;
    ladder.repairs = repair::find(climb, &ladder, reporter);
    Ok(ladder)
}

/// What all searches of a ladder have in common. `options` are changed for each, to lower the check and to say how to repeat it.
#[derive(Clone, Copy)]
struct Climb<'a> {
    session: &'a Session,
    check: &'a hir::Check,
    options: &'a CheckOptions,
    request: &'a Request,
}

impl Climb<'_> {
    /// Searches a program of the check.
    fn search(
        self,
        program: &Arc<Program>,
        title: &str,
        network: &str,
        reporter: &mut dyn Reporter,
    ) -> Result<SearchResult, Error> {
        let Self { session, check, request, .. } = self;
        let reductions = Reductions::of(program, request, request.reductions, check.span)?;
        let search = Search { request, check, files: &session.files, title, network, with_clocks: None };
        decide_properties(search, program, &reductions, reporter)
    }

    /// Fills in the report of a search, with the corrections that a check makes to its passes.
    fn report(
        self,
        result: &SearchResult,
        lowering: &lower::Options,
        mut report: CheckReport,
        reporter: &mut dyn Reporter,
    ) -> CheckReport {
        let Self { session, check, request, .. } = self;
        let program = result.machine.program();
        report.rows = self.rows(result);
        report.limits = limits(program, &result.outcome.coverage);
        report.assumptions = time::assumptions(program);
        report.work = Work::of(&result.outcome.stats).without_start(program);
        report.notes.clone_from(&result.notes);

        FollowUp { session, check, lowering, request, result }.revise(&mut report, reporter);
        report
    }

    /// A row for each property of a search.
    fn rows(self, result: &SearchResult) -> Vec<Row> {
        let properties = result.machine.program().properties.keys();
        let mut rows: Vec<Row> =
            properties.map(|id| row(self.session, result, id, self.request.layer)).collect();

        // A ladder adds bounds and shows no warnings, so it must not count a pass that may have tested
        // nothing.
        let limits = &result.graph.unsettled_by;
        for row in rows.iter_mut().filter(|row| row.kind == Some(verdi_core::PropertyKind::SettledInvariant))
        {
            if row.verdict.is_pass() && !limits.is_empty() {
                row.verdict = Verdict::Inconclusive;
                row.expected = false;
                row.reason = Some(format!("some runs do not settle within {}", limits.join(", ")));
            }
        }
        rows
    }

    /// Searches the check with some options, so that the command in the report repeats the search. Also
    /// returns the program.
    fn run(
        self,
        options: &CheckOptions,
        reporter: &mut dyn Reporter,
    ) -> Result<(CheckReport, Arc<Program>), Error> {
        let Self { session, check, .. } = self;
        let lowering = lowering_options(session, options)?;
        let Prepared { lowered, network, .. } = prepare(session, check, &lowering)?;
        let program = Arc::new(lowered.program);
        let result =
            self.search(&program, &format!("{} under {network}", check.title), &network, reporter)?;
        let empty = CheckReport::new(check, session.file_of(check.span), &network, options);
        Ok((self.report(&result, &lowering, empty, reporter), program))
    }

    /// Tries to prove what the check names with `proves`. That is a claim about the check's own network, so a
    /// row without a proof stays as it is.
    fn prove(
        self,
        run: &mut CheckReport,
        program: &Program,
        reporter: &mut dyn Reporter,
    ) -> Result<(), Error> {
        let Self { session, check, request, .. } = self;
        let network = run.options.under.as_deref().and_then(|name| find_network(session, name).ok());
        let mut proved = run.clone();
        prove_claims(session, check, network, program, &request.base.budget, &mut proved, reporter)?;
        for (row, proved) in run.rows.iter_mut().zip(proved.rows) {
            if proved.verdict == Verdict::Proved {
                *row = proved;
            }
        }
        Ok(())
    }
}
