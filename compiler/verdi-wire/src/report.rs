//! The result of a drive, as text and as JSON.

use crate::options::Timeouts;
use crate::run::Scene;
use crate::uncompared::Uncompared;
use crate::watch::{Rest, Sides};
use serde_json::{Value as Json, json};
use std::collections::BTreeSet;
use verdi_diagnostics::render::{Paint, Style, clip, width, wrap};
use verdi_driver::numbers::amount;
use verdi_driver::options::flag_value;
use verdi_driver::render::{heading, reasons_text, shown_line, sign};
use verdi_driver::report::{CheckReport, Row, Verdict};

/// The most lines of a sentence that quotes the program, and the most kinds of unchecked lines that text lists.
const LINES_MAX: usize = 8;
const UNCHECKED_MAX: usize = 12;

/// What a drive has shown about one check.
pub struct Driven {
    /// Its verdicts, in the form of those of a check.
    pub report: CheckReport,
    pub(crate) program: String,
    /// One for each row.
    pub(crate) evidence: Vec<Evidence>,
    pub(crate) counts: Counts,
    /// How timeouts were forced, if any was.
    pub(crate) timeouts: Option<Timeouts>,
    pub(crate) unchecked: Vec<String>,
    pub(crate) uncompared: BTreeSet<Uncompared>,
    /// The lines of a warning after its first are commands.
    pub(crate) warnings: Vec<String>,
    /// Why a database is not as it was before the drive.
    pub restore_error: Option<anyhow::Error>,
}

/// The run that shows a verdict, as it has happened.
#[derive(Default)]
pub(crate) struct Evidence {
    pub(crate) story: Vec<Scene>,
    pub(crate) sides: Option<Sides>,
    pub(crate) outputs: Vec<String>,
}

pub(crate) struct Counts {
    /// `None` unless all of the model was needed.
    pub(crate) transitions: Option<u64>,
    pub(crate) forced: u64,
    pub(crate) impossible: u64,
    pub(crate) given_up: u64,
    pub(crate) steps: u64,
    pub(crate) lock_waits: u64,
    pub(crate) starts: u64,
}

fn verdict_name(row: &Row) -> &'static str {
    if row.verdict == Verdict::Inconclusive { "undecided" } else { row.verdict.name() }
}

impl Driven {
    /// The report for people. It has the elapsed time only if `timed`.
    pub fn text(&self, timed: bool, style: &Style) -> String {
        let report = &self.report;
        let subject = format!("{} under {}, against \"{}\"", report.system, report.network, self.program);
        let mut lines = Vec::new();
        for (row, evidence) in report.rows.iter().zip(&self.evidence) {
            let (sign, paint) = sign(row, style);
            let mut reason = row.reason.clone().unwrap_or_default();
            if row.kind.is_some() && row.verdict == Verdict::Inconclusive {
                reason = format!("{}: {reason}", row.property);
            }
            lines.extend(labelled(&format!("{sign} {:<10}", verdict_name(row)), paint, &reason, style));
            lines.extend(story_lines(&evidence.story, style));
            if let Some(trace) = &row.trace {
                lines.extend(reasons_text(trace, style).lines().map(str::to_owned));
            }
            if let Some(sides) = &evidence.sides {
                lines.extend(labelled("the model:  ", Paint::Strong, &sides.model, style));
                lines.extend(labelled("the program:", Paint::Strong, &sides.program, style));
                if let Some(Rest { model, program }) = sides.rest.as_deref() {
                    for (label, calls) in [
                        ("the model's remaining calls:  ", model),
                        ("the program's remaining calls:", program),
                    ] {
                        let text = if calls.is_empty() { "none".to_owned() } else { calls.join(", ") };
                        lines.extend(labelled(label, Paint::Faint, &text, style));
                    }
                }
                sides
                    .passed
                    .iter()
                    .for_each(|line| lines.extend(labelled("unmapped:   ", Paint::Faint, line, style)));
                for cause in &sides.causes {
                    lines.extend(labelled("likely cause:", Paint::Doubt, cause, style));
                }
            }
            let output = |line: &String| {
                style.paint(Paint::Faint, &clip(line, style.width.saturating_sub(2), style.ascii))
            };
            lines.extend(evidence.outputs.iter().map(|line| format!("  {}", output(line))));
        }

        let faint = |text: &str| {
            wrap(&shown_line(text, style), style.width.saturating_sub(2))
                .into_iter()
                .map(|it| format!("  {}", style.paint(Paint::Faint, &it)))
        };
        lines.extend(faint(&self.work(timed)));
        if !self.unchecked.is_empty() {
            let more = self.unchecked.len().saturating_sub(UNCHECKED_MAX);
            let listed = self.unchecked[..self.unchecked.len() - more].join(", ");
            lines.extend(labelled(
                "passed unchecked:",
                Paint::Faint,
                &if more == 0 { listed } else { format!("{listed}, and {more} more") },
                style,
            ));
        }
        // The other verdicts name all that matters to them.
        if report.rows.iter().any(|row| row.verdict == Verdict::Agrees) {
            let unnamed = self.uncompared.iter().filter(|it| !it.qualifies_agreement());
            let texts: Vec<String> = unnamed.map(Uncompared::to_string).collect();
            if !texts.is_empty() {
                lines.extend(labelled("not compared:", Paint::Faint, &texts.join("; "), style));
            }
        }
        for warning in &self.warnings {
            let mut parts = warning.lines();
            lines.extend(labelled("warning:", Paint::Doubt, parts.next().unwrap_or_default(), style));
            lines.extend(parts.map(|command| format!("  {command}")));
        }
        lines.push(format!("  {} {}", style.paint(Paint::Faint, "to repeat:"), report.again));
        heading(&report.name, &subject, style) + &lines.join("\n") + "\n"
    }

    fn work(&self, timed: bool) -> String {
        let Counts { steps, lock_waits, starts, .. } = self.counts;
        let mut parts = vec![amount(steps, "step")];
        parts.extend((lock_waits > 0).then(|| amount(lock_waits, "lock wait")));
        parts.push(amount(starts, "process start"));
        parts.extend(self.timeouts.map(|how| format!("timeouts by {}", flag_value(&how))));
        parts.extend(timed.then(|| format!("{:.1}s", self.report.work.elapsed.as_secs_f64())));
        parts.join(" · ")
    }

    /// Adds what is peculiar to a drive to the entries that [`verdi_driver::render::report_json`] has made of its rows.
    pub fn extend_json<'j>(&self, entries: impl Iterator<Item = &'j mut Json>) {
        let Counts { transitions, forced, impossible, given_up, steps, lock_waits, starts } = self.counts;
        for ((row, evidence), entry) in self.report.rows.iter().zip(&self.evidence).zip(entries) {
            entry["verdict"] = verdict_name(row).into();
            entry["program"] = self.program.clone().into();
            entry["transitions"] = transitions.into();
            entry["forced"] = forced.into();
            entry["impossible"] = impossible.into();
            entry["given_up"] = given_up.into();
            entry["steps"] = steps.into();
            entry["lock_waits"] = lock_waits.into();
            entry["starts"] = starts.into();
            entry["timeouts"] = self.timeouts.map(|how| flag_value(&how)).into();
            entry["unchecked"] = self.unchecked.clone().into();
            entry["uncompared"] = Json::Array(self.uncompared.iter().map(uncompared_json).collect());
            entry["notes"] = self.warnings.clone().into();
            if !evidence.story.is_empty() {
                entry["wire"] = evidence.json(row);
            }
        }
    }

    /// The real side of the run of a row, as JSON has it.
    pub fn wire_json(&self, row: &Row) -> Option<Json> {
        let at = self.report.rows.iter().position(|own| own.property == row.property)?;
        Some(self.evidence[at].json(row))
    }
}

impl Evidence {
    fn json(&self, row: &Row) -> Json {
        let scene = |scene: &Scene| {
            let seen: Vec<&String> = scene.released.iter().chain(&scene.lines).collect();
            json!({ "step": scene.number, "text": scene.headline, "seen": seen })
        };
        json!({
            "verdict": verdict_name(row),
            "reason": row.reason,
            "steps": self.story.iter().map(scene).collect::<Vec<_>>(),
            "difference": self.sides.as_ref().map(sides_json),
            "output": self.outputs,
        })
    }
}

fn sides_json(sides: &Sides) -> Json {
    let Sides { model, program, passed, causes, rest, process: _ } = sides;
    let remaining = rest.as_ref().map(|it| json!({ "model": it.model, "program": it.program }));
    json!({ "model": model, "program": program, "unmapped": passed, "causes": causes, "remaining": remaining })
}

fn uncompared_json(item: &Uncompared) -> Json {
    let name = item.member().map(ToString::to_string);
    json!({ "kind": item.kind(), "name": name, "text": item.to_string(), "advice": item.advice() })
}

/// A text beside its label, or below it in a narrow terminal.
fn labelled(label: &str, paint: Paint, text: &str, style: &Style) -> Vec<String> {
    const ROOM_MIN: usize = 28;
    let is_beside = style.width >= width(label) + 3 + ROOM_MIN;
    let indent = if is_beside { width(label) + 3 } else { 4 };
    let mut lines = wrap(&shown_line(text, style), style.width.saturating_sub(indent));
    if lines.len() > LINES_MAX * 100 / style.width.min(100) {
        lines.truncate(LINES_MAX * 100 / style.width.min(100));
        lines.push(shown_line("…", style));
    }
    let mut lines: Vec<String> = lines.iter().map(|line| format!("{:indent$}{line}", "")).collect();
    match lines.first_mut().filter(|_| is_beside) {
        Some(first) => *first = format!("  {} {}", style.paint(paint, label), first.trim_start()),
        None => lines.insert(0, format!("  {}", style.paint(paint, label.trim_end()))),
    }
    lines
}

/// The steps of a run, each with what has gone over the wire below it.
pub(crate) fn story_lines(story: &[Scene], style: &Style) -> Vec<String> {
    let fitted = |text: &str, indent: usize| {
        clip(&shown_line(text, style), style.width.saturating_sub(indent), style.ascii)
    };
    let mut lines = Vec::new();
    for scene in story.iter().filter(|scene| scene.number != Some(0) || !scene.lines.is_empty()) {
        let number = format!("{:>5}", scene.number.map(|number| number.to_string()).unwrap_or_default());
        lines.push(format!(
            "{}  {}",
            style.paint(Paint::Faint, &number),
            style.paint(Paint::Name, &fitted(&scene.headline, 7))
        ));
        lines.extend(scene.lines.iter().map(|line| format!("{:9}{}", "", fitted(line, 9))));
    }
    lines
}
