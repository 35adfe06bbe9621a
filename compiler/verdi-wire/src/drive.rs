//! From a check to the verdicts on its program.

mod judge;
mod verdict;

use crate::campaign::Campaign;
use crate::network::Network;
use crate::options::DriveOptions;
use crate::report::{Counts, Driven, Evidence, story_lines};
use crate::subject::Subject;
use crate::watch::{DriveReporter, Halt, Watch};
use anyhow::anyhow;
use judge::Judge;
use std::time::Instant;
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_driver::commands::check_all;
use verdi_driver::limits::stopped_by;
use verdi_driver::report::{CheckReport, Row, Verdict, Work};
use verdi_driver::{Error, Reporter, add_reasons};

/// The search of the model stops after so many worlds. It is fast, and tells the slow one what to look for.
const WORLDS_MAX: u64 = 5_000_000;

/// Shows nothing of the search of the model but that it can be interrupted.
struct Quiet<'r>(&'r dyn Reporter);

impl Reporter for Quiet<'_> {
    fn takes_advice(&self) -> bool {
        false
    }

    fn takes_reasons(&self) -> bool {
        false
    }

    fn interrupt(&self) -> std::sync::Arc<std::sync::atomic::AtomicBool> {
        self.0.interrupt()
    }
}

/// Confirms the violations of a check in its program. If none can be forced, forces all its transitions.
///
/// # Errors
/// The check cannot be driven, or a process or server is unusable.
pub fn drive(
    subject: Subject<'_>,
    options: &DriveOptions,
    reporter: &mut dyn DriveReporter,
) -> Result<Driven, Error> {
    let began = Instant::now();
    let instance = subject.instance(options)?;
    let mut report = search(subject, options, reporter)?;
    let watch = Watch::new(reporter, options.time.map(|time| time.saturating_sub(began.elapsed())));

    let violated = violations(&report, instance.machine.program());
    let graph = instance.graph(violated.iter().filter_map(|(_, property)| *property).collect(), &watch);
    let network = Network::open(&instance.rules, subject.folder(), options, &watch)?;
    let mut judge = Judge {
        campaign: Campaign::new(graph, network, &instance.rules, options, &watch),
        report: &report,
        options,
        rows: Vec::new(),
    };
    match judge.all(violated) {
        Ok(()) => {}
        Err(Halt::Stopped(limit)) => judge.undecided(format!("the drive {}", stopped_by(limit))),
        Err(Halt::Failed(error)) => return Err(error.into()),
        Err(Halt::Differs(_) | Halt::Undecided(_)) => unreachable!("a run keeps these in its record"),
    }
    let Judge { mut campaign, rows, .. } = judge;
    let restore_error = campaign.network.close().err();
    let network_warnings = campaign.network.warnings();

    let coverage = campaign.coverage();
    let Campaign { graph, network, tally, .. } = &campaign;
    let is_complete = graph.is_complete();
    let mut warnings = tally.warnings(&instance.rules, &subject.session.files);
    warnings.extend(network_warnings);

    let open_claims =
        report.rows.iter().filter_map(verdict::open_claim).map(|row| (row, Evidence::default()));
    let (rows, evidence) = rows.into_iter().chain(open_claims).unzip();
    report.rows = rows;
    add_reasons(subject.session, instance.machine.program(), &mut report.rows);
    report.notes.clear();
    report.again = subject.command(options);
    report.work = Work {
        distinct: graph.state_count() as u128,
        counts_zones: false,
        transitions: coverage.all.into(),
        levels: 0,
        runs: tally.runs,
        elapsed: began.elapsed(),
    };
    Ok(Driven {
        report,
        program: subject.mapping.title.to_string(),
        evidence,
        counts: Counts {
            transitions: is_complete.then_some(coverage.all),
            forced: coverage.forced,
            impossible: coverage.impossible,
            given_up: coverage.given_up,
            steps: tally.steps,
            lock_waits: tally.lock_waits,
            starts: network.starts,
        },
        timeouts: tally.has_timed_out.then_some(options.timeouts),
        unchecked: tally.unchecked.iter().cloned().collect(),
        uncompared: campaign.uncompared(),
        warnings,
        restore_error,
    })
}

/// The rows that the model violates, each with its property if a finite run can show that.
fn violations(report: &CheckReport, program: &Program) -> Vec<(Row, Option<PropertyId>)> {
    let is_finite = |row: &Row| {
        matches!(
            row.kind,
            Some(
                PropertyKind::Invariant
                    | PropertyKind::SettledInvariant
                    | PropertyKind::NoDeadlock
                    | PropertyKind::NoFault
            )
        )
    };
    let property = |row: &Row| {
        program.properties.iter().find(|(_, it)| it.name == row.property && is_finite(row)).map(|(id, _)| id)
    };
    report
        .rows
        .iter()
        .filter(|row| row.verdict == Verdict::Violated)
        .map(|row| (row.clone(), property(row)))
        .collect()
}

/// The verdicts on the model.
fn search(
    subject: Subject<'_>,
    options: &DriveOptions,
    reporter: &dyn Reporter,
) -> Result<CheckReport, Error> {
    let result = check_all(
        subject.session,
        &options.of_search(&subject.check.title, WORLDS_MAX),
        &mut Quiet(reporter),
    )?;
    let own = result
        .report
        .checks
        .into_iter()
        .find(|it| it.span == subject.check.span && it.name == subject.check.title);
    own.ok_or(Error::Program(result.diagnostics))
}

/// An error, with the steps before it and what the processes have printed.
pub(crate) fn failure(
    error: &anyhow::Error,
    story: &[crate::run::Scene],
    outputs: &[String],
) -> anyhow::Error {
    let steps = story_lines(story, &verdi_diagnostics::render::Style::PLAIN);
    let heading = (!steps.is_empty()).then(|| "the run so far:".to_owned());
    let lines: Vec<String> = heading
        .into_iter()
        .chain(steps)
        .chain(outputs.iter().cloned())
        .map(|line| format!("\n{line}"))
        .collect();
    anyhow!("{error:#}{}", lines.concat())
}
