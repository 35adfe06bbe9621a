//! The fault ladder: a check under networks with more and more kinds of faults, all with the same bounds.

mod tolerance;

pub use tolerance::{Breach, Strain, Tolerance};

use crate::Error;
use crate::check::decide::decide_properties;
use crate::check::prepare::{bound_options, find_network, prepare};
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::check::rules::fires;
use crate::check::search::{Search, SearchResult};
use crate::check::verdict::limits;
use crate::check::{row, time};
use crate::notes::Note;
use crate::options::{BoundFlag, CheckOptions};
use crate::prove::prove_claims;
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict, Work};
use crate::session::Session;
use crate::trace::Trace;
use smol_str::SmolStr;
use std::sync::Arc;
use verdi_core::{Fire, Program, PropertyKind, Span};
use verdi_diagnostics::Diagnostic;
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
    /// The searches, from the first rung on. A rung can have a second one, for liveness properties.
    pub runs: Vec<CheckReport>,
    /// For each rung, the rules that got a bound because the check has none for them.
    pub bounded: Vec<Vec<String>>,
    /// The bound on each of these rules.
    pub faults: u64,
    /// With `clocks`: how much each property tolerates, under the check's own network.
    pub tolerances: Vec<Tolerance>,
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
    /// Whether it is a `reaches` claim.
    pub is_reach: bool,
    /// One cell for each rung.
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
    /// The results for each property.
    pub fn rows(&self) -> Vec<LadderRow<'_>> {
        let rows = self.properties.iter().map(|key| LadderRow {
            property: &key.0,
            is_reach: key.1 == Some(PropertyKind::Reach),
            cells: RUNGS.iter().filter_map(|network| self.cell(network, key)).collect(),
        });
        rows.collect()
    }

    /// Drops the `no_fault` that every check implies, unless it is violated or nothing else is claimed. It is declared
    /// `at` the check itself.
    fn drop_implicit(&mut self, at: Span) {
        let is_implicit = |row: &Row| row.kind == Some(PropertyKind::NoFault) && row.span == at;
        let mut rows = self.runs.iter().flat_map(|run| &run.rows);
        if self.properties.len() == 1 || rows.any(|row| is_implicit(row) && row.verdict == Verdict::Violated)
        {
            return;
        }
        self.runs.iter_mut().for_each(|run| run.rows.retain(|row| !is_implicit(row)));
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

impl LadderRow<'_> {
    /// The first rung on which the property is violated.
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

/// Searches a check under every network of the ladder.
///
/// # Errors
/// See [`Error`].
pub(crate) fn climb(
    session: &Session,
    check: &hir::Check,
    options: &CheckOptions,
    faults: u64,
    reporter: &mut dyn Reporter,
) -> Result<Ladder, Error> {
    // All rungs share the time of the check.
    let mut request = Request::new(options, reporter).for_check(check);
    request.base.worlds_max.get_or_insert(WORLDS_MAX);
    let climb = Climb { session, check, options, request: &request };
    let mut ladder = Ladder {
        check: check.title.to_string(),
        system: check.subject_text.to_string(),
        file: session.file_of(check.span).to_owned(),
        properties: Vec::new(),
        runs: Vec::new(),
        bounded: Vec::new(),
        faults,
        tolerances: Vec::new(),
        notes: request.notes.clone(),
    };
    for network in RUNGS {
        if request.base.budget.is_interrupted() {
            break;
        }
        // The networks of the library are always there.
        let Ok(id) = find_network(session, network) else { continue };
        let models = rung_models(climb, id, &mut ladder)?;
        // The first model has the most bounds.
        ladder
            .bounded
            .extend(models.first().map(|model| model.bounded.iter().map(SmolStr::to_string).collect()));
        for model in models {
            search_rung(climb, network, model, &mut ladder, reporter)?;
        }
    }
    ladder.drop_implicit(check.span);
    ladder.tolerances = tolerance::measure(climb, reporter)?;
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
        let Self { check, request, .. } = self;
        let reductions = Reductions::of(program, request, request.reductions, check.span)?;
        decide_properties(Search { request, check, title, network }, program, &reductions, reporter)
    }

    /// A row for each property of a search.
    fn rows(self, result: &SearchResult) -> Vec<Row> {
        let properties = result.machine.program().properties.keys();
        properties.map(|id| row(self.session, result, id, self.request.layer)).collect()
    }
}

/// A check under the network of a rung, with bounds on the network's faults.
struct RungModel {
    program: Arc<Program>,
    /// The rules that got a bound.
    bounded: Vec<SmolStr>,
    /// Whether only the verdicts on liveness properties count.
    liveness_only: bool,
}

/// The programs to search for a rung. Without a bound on timeouts, a timer that resends makes the number of worlds
/// infinite; with one, what waits for a timeout would wait forever, which violates liveness properties. A check that
/// has both needs two searches.
fn rung_models(
    climb: Climb<'_>,
    network: hir::NetworkId,
    ladder: &mut Ladder,
) -> Result<Vec<RungModel>, Vec<Diagnostic>> {
    let Climb { session, check, options, .. } = climb;
    let mut lowering =
        lower::Options { network: Some(network), faults_max: Some(ladder.faults), ..bound_options(options) };
    let lowered = prepare(session, check, &lowering)?.lowered;
    let (program, bounded) = (Arc::new(lowered.program), lowered.faults_bounded);
    let timeouts = unbounded_timeouts(&program);
    if timeouts.is_empty() {
        return Ok(vec![RungModel { program, bounded, liveness_only: false }]);
    }
    let has_liveness = program.properties.values().any(|property| property.kind.is_live());
    let with_all_timeouts = has_liveness.then_some(RungModel { program, bounded, liveness_only: true });
    lowering.bounds.extend(timeouts.iter().map(|rule| lower::ExtraBound {
        rule: rule.clone(),
        limit: ladder.faults,
        per_node: false,
    }));
    let lowered = prepare(session, check, &lowering)?.lowered;
    let bounded = lowered.faults_bounded.into_iter().chain(timeouts).collect();
    if has_liveness && !ladder.notes.contains(&Note::TimeoutsUnlimited) {
        ladder.notes.push(Note::TimeoutsUnlimited);
    }
    let with_few_timeouts = RungModel { program: Arc::new(lowered.program), bounded, liveness_only: false };
    Ok([with_few_timeouts].into_iter().chain(with_all_timeouts).collect())
}

/// The rules without a bound that fire timers.
fn unbounded_timeouts(program: &Program) -> Vec<SmolStr> {
    program
        .network
        .rules
        .iter()
        .filter(|(id, _)| {
            fires(program, *id, |fire| matches!(fire, Fire::Timeout { .. }))
                && !program.is_resume(*id)
                // A timer that must fire in time and may not would stop the clocks.
                && program.clocks.as_ref().is_none_or(|clocks| clocks.late.is_none())
                && program.timers.iter().any(|timer| !verdi_core::is_hidden(&timer.name))
                && program.bounds_on(*id).next().is_none()
        })
        .map(|(_, rule)| rule.name.clone())
        .collect()
}

/// Searches a model and adds the results.
fn search_rung(
    climb: Climb<'_>,
    network: &str,
    model: RungModel,
    ladder: &mut Ladder,
    reporter: &mut dyn Reporter,
) -> Result<(), Error> {
    let Climb { session, check, options, request } = climb;
    let mut repeat = CheckOptions { under: Some(network.to_owned()), ..options.clone() };
    repeat.bounds.extend(model.bounded.iter().map(|rule| BoundFlag {
        rule: rule.clone(),
        limit: ladder.faults,
        per_node: false,
    }));
    let result =
        climb.search(&model.program, &format!("{} under {network}", check.title), network, reporter)?;
    let program = result.machine.program();
    let mut rows = climb.rows(&result);
    if ladder.properties.is_empty() {
        ladder.properties = rows.iter().map(key).collect();
    }
    if model.liveness_only {
        let is_live = |row: &Row| row.kind.is_some_and(PropertyKind::is_live);
        rows.retain(is_live);
        // These replace the verdicts that were found with few timeouts.
        ladder.runs.iter_mut().filter(|run| run.network == network).for_each(|run| {
            run.rows.retain(|row| !is_live(row));
        });
    }
    let mut report = CheckReport {
        rows,
        limits: limits(program, &result.outcome.coverage),
        assumptions: time::assumptions(program),
        work: Work::of(&result.outcome.stats).without_start(program),
        notes: result.notes,
        ..CheckReport::new(check, &ladder.file, network, &repeat)
    };
    let mut proved = report.clone();
    let network = find_network(session, network).ok();
    prove_claims(session, check, network, program, &request.base.budget, &mut proved, reporter)?;
    // `proves` is a claim about the check's own network. Under the others, what was found without a proof counts.
    for (row, proved) in report.rows.iter_mut().zip(proved.rows) {
        if proved.verdict == Verdict::Proved {
            *row = proved;
        }
    }
    ladder.runs.push(report);
    Ok(())
}
