//! From a check to the verdicts on its program.

use crate::campaign::{Campaign, Finding, Record};
use crate::chooser::{Chooser, Goal};
use crate::model::{EdgeId, Graph, ROOT};
use crate::network::Network;
use crate::options::DriveOptions;
use crate::report::{Counts, Driven, Evidence, story_lines};
use crate::subject::Subject;
use crate::watch::{Halt, Watch};
use anyhow::anyhow;
use std::time::Instant;
use verdi_core::{Expect, PropertyId, PropertyKind};
use verdi_driver::commands::check_all;
use verdi_driver::limits::stopped_by;
use verdi_driver::numbers::{amount, grouped};
use verdi_driver::report::{CheckReport, Limit, Row, Verdict, Work};
use verdi_driver::trace::{Ending, Layer, Trace, trace_of};
use verdi_driver::{Error, Reporter};
use verdi_machine::Choice;

/// The search of the model stops after so many worlds. It is fast, and tells the slow one what to look for.
const WORLDS_MAX: u64 = 5_000_000;

/// The name of the row that is about the program as a whole.
const CONFORMANCE: &str = "conformance";

/// Shows nothing of the search of the model but that it can be interrupted.
struct Quiet<'r>(&'r dyn Reporter);

impl Reporter for Quiet<'_> {
    fn takes_advice(&self) -> bool {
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
    reporter: &mut dyn Reporter,
) -> Result<Driven, Error> {
    let began = Instant::now();
    let instance = subject.instance(options)?;
    let mut report = search(subject, options, reporter)?;
    let watch = Watch::new(reporter, options.time.map(|time| time.saturating_sub(began.elapsed())));
    let program = instance.machine.program();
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
    let violated: Vec<(Row, Option<PropertyId>)> = report
        .rows
        .iter()
        .filter(|row| row.verdict == Verdict::Violated)
        .map(|row| (row.clone(), property(row)))
        .collect();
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
    let Judge { campaign, rows, .. } = judge;
    let (transitions, forced) = campaign.coverage();
    let Campaign { graph, network, tally, .. } = &campaign;
    let is_complete = graph.is_complete();
    let mut warnings = tally.warnings(&instance.rules, &subject.session.files);
    warnings.extend(network.warnings());
    let is_idle_claim =
        |row: &&Row| row.expect == Expect::Violates && !row.expected && row.verdict != Verdict::Inconclusive;
    warnings.extend(report.rows.iter().filter(is_idle_claim).map(|row| {
        format!("the check claims that `{}` is violated, but its model does not violate it", row.property)
    }));
    let undecided = report.rows.iter().filter(|row| row.verdict == Verdict::Inconclusive);
    warnings.extend(undecided.map(|row| {
        format!("whether the model has `{}` was not decided; `verdic check` says why", row.property)
    }));
    warnings.extend(
        graph.ignores_inputs.then(|| {
            "an input was not sent where the model ignores it, so its guard was not tested".to_owned()
        }),
    );
    let (rows, evidence) = rows.into_iter().unzip();
    report.rows = rows;
    report.notes.clear();
    report.again = subject.command(options);
    report.work = Work {
        distinct: graph.state_count() as u128,
        counts_zones: false,
        transitions: transitions.into(),
        levels: 0,
        runs: tally.runs,
        elapsed: began.elapsed(),
    };
    Ok(Driven {
        report,
        program: subject.mapping.title.to_string(),
        evidence,
        counts: Counts {
            transitions: is_complete.then_some(transitions),
            forced,
            steps: tally.steps,
            lock_waits: tally.lock_waits,
            starts: network.starts,
        },
        timeouts: tally.has_timed_out.then_some(options.timeouts),
        unchecked: tally.unchecked.iter().cloned().collect(),
        warnings,
    })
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

/// Turns what runs find into rows.
struct Judge<'j, 'a, 'w> {
    campaign: Campaign<'a, 'w>,
    /// That of the model.
    report: &'j CheckReport,
    options: &'j DriveOptions,
    rows: Vec<(Row, Evidence)>,
}

impl Judge<'_, '_, '_> {
    /// `violated` has the rows that the model violates, each with its property if a finite run can show that.
    fn all(&mut self, violated: Vec<(Row, Option<PropertyId>)>) -> Result<(), Halt> {
        let mut has_forced_any = false;
        for (row, property) in violated {
            let reason = match property {
                Some(property) if self.can_violate(property)? => {
                    has_forced_any = true;
                    match self.campaign.confirm(property)? {
                        Finding::Confirmed(record) => {
                            self.confirmed(row, property, record);
                            continue;
                        }
                        Finding::Unconfirmed => format!("no violating run could be forced: {}", self.obstacles()),
                        other => return self.conclude(other),
                    }
                }
                Some(_) if self.campaign.graph.unforced.is_empty() => {
                    "the model violates it only on runs that `drive` cannot force, such as those that hold back a thread".to_owned()
                }
                Some(_) => format!("the model violates it only on runs that `drive` cannot force: {}", self.left_out()),
                None => "the model violates it, but no finite run can confirm that".to_owned(),
            };
            let row = Row {
                verdict: Verdict::Inconclusive,
                expected: false,
                reason: Some(reason),
                trace: None,
                ..row
            };
            self.rows.push((row, Evidence::default()));
        }
        if has_forced_any {
            return Ok(());
        }
        self.campaign.graph.complete()?;
        refuse_unmapped(&self.campaign.graph)?;
        let finding = self.campaign.cover()?;
        self.conclude(finding)
    }

    fn can_violate(&mut self, property: PropertyId) -> Result<bool, Halt> {
        let way = Chooser::new(0).way(&mut self.campaign.graph, ROOT, &Goal::Violate(property))?;
        refuse_unmapped(&self.campaign.graph)?;
        Ok(way.is_some())
    }

    fn obstacles(&self) -> String {
        self.campaign
            .chooser
            .obstacles
            .iter()
            .map(|obstacle| obstacle.reason())
            .collect::<Vec<_>>()
            .join("; ")
    }

    fn left_out(&self) -> String {
        const SHOWN_MAX: usize = 4;
        self.campaign.graph.unforced.iter().take(SHOWN_MAX).map(String::as_str).collect::<Vec<_>>().join("; ")
    }

    fn conformance(&mut self, verdict: Verdict, reason: String, trace: Option<Trace>, evidence: Evidence) {
        let row = Row {
            property: CONFORMANCE.to_owned(),
            kind: None,
            expect: Expect::Holds,
            verdict,
            expected: verdict == Verdict::Agrees,
            reason: Some(reason),
            time_stops: false,
            trace,
            span: self.report.span,
        };
        self.rows.push((row, evidence));
    }

    /// What has been forced so far, in words.
    fn progress(&self) -> String {
        let (all, forced) = self.campaign.coverage();
        let mut runs = amount(self.campaign.tally.runs, "run");
        if self.campaign.tally.random_runs > 0 {
            runs += &format!(" ({} at random)", grouped(self.campaign.tally.random_runs));
        }
        if self.campaign.graph.is_complete() {
            format!("{} of {}, {runs}", grouped(forced), amount(all, "transition"))
        } else {
            runs
        }
    }

    fn undecided(&mut self, why: String) {
        self.conformance(
            Verdict::Inconclusive,
            format!("{why}, after {}", self.progress()),
            None,
            Evidence::default(),
        );
    }

    fn conclude(&mut self, finding: Finding) -> Result<(), Halt> {
        let run = format!("run {}", grouped(self.campaign.tally.runs));
        let (verdict, reason, record) = match finding {
            Finding::Halted(record) => match record.end {
                Err(Halt::Differs(_)) => {
                    (Verdict::Differs, format!("in {run}, and again in fresh processes"), record)
                }
                Err(Halt::Stopped(limit)) => return Err(Halt::Stopped(limit)),
                Err(Halt::Failed(error)) => {
                    return Err(failure(&error, &record.story, &record.outputs).into());
                }
                _ => (Verdict::Inconclusive, format!("in {run}"), record),
            },
            Finding::Unrepeatable(record) => {
                let advice = if self.options.restart {
                    "its timing may vary"
                } else {
                    "if a process remembers earlier runs, use `--restart`"
                };
                (
                    Verdict::Inconclusive,
                    format!("{run} has differed, but not again in fresh processes; {advice}"),
                    record,
                )
            }
            Finding::Agrees | Finding::Confirmed(_) | Finding::Unconfirmed => {
                self.agrees();
                return Ok(());
            }
        };
        let sides = record.sides().cloned();
        let details = sides
            .iter()
            .flat_map(|it| [format!("the model: {}", it.model), format!("the program: {}", it.program)]);
        let headline =
            if verdict == Verdict::Differs { "the program differs" } else { "the run is undecided" };
        let trace =
            self.trace(&record.attempted(), None, Ending::new(headline.to_owned(), details.collect()));
        self.conformance(
            verdict,
            reason,
            Some(trace),
            Evidence { story: record.story, sides, outputs: record.outputs },
        );
        Ok(())
    }

    fn agrees(&mut self) {
        let (all, forced) = self.campaign.coverage();
        if !self.campaign.graph.unforced.is_empty() {
            let reason = format!(
                "no difference in {}, but other steps were not tried: {}",
                self.progress(),
                self.left_out()
            );
            return self.conformance(Verdict::Inconclusive, reason, None, Evidence::default());
        }
        let mut reason = self.progress();
        if !self.report.limits.is_empty() {
            reason += &format!(", within {}", Limit::list(&self.report.limits));
        }
        if forced < all {
            reason += &format!("; {} cannot be forced: {}", grouped(all - forced), self.obstacles());
        }
        let verdict = if forced == 0 && all > 0 { Verdict::Inconclusive } else { Verdict::Agrees };
        self.conformance(verdict, reason, None, Evidence::default());
    }

    fn confirmed(&mut self, row: Row, property: PropertyId, mut record: Record) {
        let edges = &self.campaign.graph.edges;
        let violation = |(at, id): (usize, &EdgeId)| {
            Some((at, edges[*id].violated.iter().find(|(it, _)| *it == property)?.1))
        };
        let Some((last, choices)) = record.paths[0].iter().enumerate().find_map(violation) else {
            unreachable!("it is confirmed")
        };
        let what = match row.kind {
            Some(PropertyKind::NoFault) => {
                "the program comes to the step in which the model has a runtime error".to_owned()
            }
            _ => format!("{} fails in the program", row.property),
        };
        let facts = record.end.unwrap_or_default();
        let trace =
            self.trace(&record.paths[0][..=last], Some(choices), Ending::new(what.clone(), facts.clone()));
        let rest = record.story.len().saturating_sub(last + 1);
        record.story.truncate(last + 1);
        let mut parts = vec![what + if row.expected { "" } else { ", but the check claims that it holds" }];
        let later =
            if rest == 0 { String::new() } else { format!("after {}, ", amount(rest as u64, "more step")) };
        parts.extend((!facts.is_empty()).then(|| later + &facts.join(", ")));
        let row =
            Row { verdict: Verdict::Confirmed, reason: Some(parts.join("; ")), trace: Some(trace), ..row };
        self.rows.push((row, Evidence { story: record.story, ..Evidence::default() }));
    }

    /// The run of the model along some transitions. Of the last, it has so many choices, or all.
    fn trace(&self, path: &[EdgeId], of_last: Option<usize>, ending: Ending) -> Trace {
        let graph = &self.campaign.graph;
        let mut choices: Vec<Choice> = path.iter().flat_map(|id| graph.edges[*id].choices.clone()).collect();
        let cut = path.last().zip(of_last).map_or(0, |(last, kept)| graph.edges[*last].choices.len() - kept);
        choices.truncate(choices.len() - cut);
        Trace { ending, ..trace_of(graph.machine, &choices, Layer::default()) }
    }
}

fn refuse_unmapped(graph: &Graph<'_, '_>) -> anyhow::Result<()> {
    const SHOWN_MAX: usize = 8;
    let lines: Vec<String> =
        graph.unmapped.iter().take(SHOWN_MAX).map(|line| format!("\n  {line}")).collect();
    anyhow::ensure!(
        lines.is_empty(),
        "the program lacks rules for what the model does; `--record` drafts them:{}",
        lines.concat()
    );
    Ok(())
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
