//! Asks for the runs that a check needs, and makes a row with its evidence of each finding.

use super::{failure, verdict};
use crate::campaign::{Campaign, Finding, Record};
use crate::chooser::{Chooser, Coverage, Goal};
use crate::model::{EdgeId, Graph, ROOT};
use crate::options::DriveOptions;
use crate::report::Evidence;
use crate::uncompared::Uncompared;
use crate::watch::Halt;
use std::collections::BTreeSet;
use verdi_core::{Expect, PropertyId};
use verdi_driver::numbers::{amount, grouped};
use verdi_driver::report::{CheckReport, Row, Verdict};
use verdi_driver::trace::{Ending, Layer, Trace, trace_of};
use verdi_machine::Choice;

/// The name of the row that is about the program as a whole.
const CONFORMANCE: &str = "conformance";

/// Turns what runs find into rows.
pub(super) struct Judge<'j, 'a, 'w> {
    pub(super) campaign: Campaign<'a, 'w>,
    /// That of the model.
    pub(super) report: &'j CheckReport,
    pub(super) options: &'j DriveOptions,
    pub(super) rows: Vec<(Row, Evidence)>,
}

impl Judge<'_, '_, '_> {
    /// `violated` has the rows that the model violates, each with its property if a finite run can show that.
    pub(super) fn all(&mut self, violated: Vec<(Row, Option<PropertyId>)>) -> Result<(), Halt> {
        let mut has_forced_any = false;
        for (row, property) in violated {
            let reason = match property {
                Some(property) if self.can_violate(property)? => {
                    has_forced_any = true;
                    match self.campaign.confirm(property)? {
                        Finding::Violated(record, doubts) => {
                            self.violation(row, property, record, &doubts);
                            continue;
                        }
                        Finding::Exhausted => {
                            let obstacles = self.campaign.chooser.obstacles.iter().copied();
                            format!("no violating run could be forced: {}", verdict::obstacles(obstacles))
                        }
                        other => return self.conclude(other),
                    }
                }
                Some(_) => verdict::unforceable(&self.campaign.graph.unforced),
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

    fn conformance(&mut self, verdict: Verdict, reason: String, trace: Option<Trace>, evidence: Evidence) {
        let row = Row {
            property: CONFORMANCE.to_owned(),
            kind: None,
            expect: Expect::Holds,
            verdict,
            expected: verdict == Verdict::Agrees,
            reason: Some(reason),
            time_stops: false,
            searched_within: Vec::new(),
            trace,
            span: self.report.span,
        };
        self.rows.push((row, evidence));
    }

    /// What has been forced so far, in words.
    fn progress(&self) -> String {
        let Coverage { all, forced, .. } = self.campaign.coverage();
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

    pub(super) fn undecided(&mut self, why: String) {
        self.conformance(
            Verdict::Inconclusive,
            format!("{why}, after {}", self.progress()),
            None,
            Evidence::default(),
        );
    }

    fn conclude(&mut self, finding: Finding) -> Result<(), Halt> {
        let run = format!("run {}", grouped(self.campaign.tally.runs));
        let (verdict, mut reason, record) = match finding {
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
            Finding::Unrepeatable(record, Some(error)) => {
                let reason = format!(
                    "{run} differed from the model, but could not be repeated in fresh processes: {error:#}"
                );
                (Verdict::Inconclusive, reason, record)
            }
            Finding::Unrepeatable(record, None) => {
                let advice = if self.options.restart {
                    "its timing may vary"
                } else {
                    "if a process remembers earlier runs, use `--restart`"
                };
                (
                    Verdict::Inconclusive,
                    format!("{run} differed from the model, but not again in fresh processes; {advice}"),
                    record,
                )
            }
            Finding::Exhausted => {
                self.agreement();
                return Ok(());
            }
            Finding::Violated(..) => unreachable!("a violation has the row of its property"),
        };
        for circumstance in self.circumstances(&record)? {
            reason += &format!("; {circumstance}");
        }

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

    /// What else a reader must know about a run that has halted.
    fn circumstances(&self, record: &Record) -> Result<Vec<String>, Halt> {
        let graph = &self.campaign.graph;
        let mut found =
            Vec::from_iter(record.is_pairing_cut.then(|| verdict::with_advice(&Uncompared::Pairings)));
        for &property in &graph.watched {
            if let Some(doubts) = self.campaign.doubts(record, property)? {
                found.push(verdict::earlier_violation(
                    &graph.machine.program().properties[property].name,
                    &doubts,
                ));
            }
        }
        Ok(found)
    }

    fn agreement(&mut self) {
        let (verdict, reason) = verdict::agreement(
            &self.progress(),
            &self.campaign.coverage(),
            &self.report.limits,
            &self.campaign.graph.unforced,
            &self.campaign.uncompared(),
        );
        self.conformance(verdict, reason, None, Evidence::default());
    }

    fn violation(
        &mut self,
        row: Row,
        property: PropertyId,
        mut record: Record,
        doubts: &BTreeSet<Uncompared>,
    ) {
        let Some((last, choices)) = self.campaign.graph.violation(&record.paths[0], property) else {
            unreachable!("the run violated the property")
        };
        let (verdict, mut reason) = verdict::violation(&row, doubts);
        let is_confirmed = verdict == Verdict::Confirmed;

        // A run that was made to show the violation may do so in its later steps, so its story keeps them.
        let shown = if record.facts_at_violation.is_some() { record.story.len() } else { last + 1 };
        let rest = record.story.len().saturating_sub(shown);
        record.story.truncate(shown);
        let facts = record.facts_at_violation.or(record.end.ok()).unwrap_or_default();
        let trace =
            self.trace(&record.paths[0][..=last], Some(choices), Ending::new(reason.clone(), facts.clone()));

        if is_confirmed && !row.expected {
            reason += ", but the check claims that it holds";
        }
        if !facts.is_empty() {
            let later = if rest == 0 {
                String::new()
            } else {
                format!("after {}, ", amount(rest as u64, "more step"))
            };
            reason += &format!("; {later}{}", facts.join(", "));
        }
        if is_confirmed {
            reason += &verdict::trusted(&self.campaign.graph.trusted_fields(property, &record.paths[0]));
        }
        let expected = row.expected && is_confirmed;
        let row = Row { verdict, expected, reason: Some(reason), trace: Some(trace), ..row };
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
