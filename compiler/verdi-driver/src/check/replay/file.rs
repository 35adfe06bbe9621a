//! Trace files: a run in JSON with what is needed to replay it.

use crate::options::{BoundFlag, CheckOptions, ClocksFlag};
use crate::results::{CheckReport, Row, TestReport};
use crate::session::{Overrides, Purpose};
use crate::trace::{ending_json, steps_json};
use anyhow::{Context, bail};
use serde_json::{Value as Json, json};
use verdi_core::Field;
use verdi_hir::hir::CheckOrigin;

const FORMAT: &str = "verdi-trace";

/// The contents of a trace file.
#[derive(Clone, Debug, Default)]
pub struct TraceFile {
    /// The title of the check.
    pub check: Option<String>,
    /// The system, if it is not that of a written check.
    pub system: Option<String>,
    /// Whether no file has the check.
    pub is_implicit: bool,
    /// The network, if `--under` replaced that of the check.
    pub under: Option<String>,
    /// The bounds that `--bound` set.
    pub bounds: Vec<BoundFlag>,
    /// The arguments that `--clocks` set.
    pub clocks: Option<ClocksFlag>,
    /// The limit on steps that `--depth` set.
    pub depth: Option<u64>,
    /// For an infinite run: the number of steps before its cycle.
    pub(super) back: Option<usize>,
    /// What the nodes chose at the start.
    pub(super) start: Vec<Json>,
    /// The later steps.
    pub(super) steps: Vec<SavedStep>,
}

/// A step in a trace file.
#[derive(Clone, Debug)]
pub(super) struct SavedStep {
    /// The name of its rule.
    pub(super) rule: String,
    /// What the binders drew, and what the handler chose.
    pub(super) args: Vec<Json>,
    /// Its [`effects`].
    pub(super) effects: Json,
}

/// What the JSON of a step says about its thread, actions and changes, without the places of waits.
pub(super) fn effects(step: &Json) -> Json {
    let changes = step["changes"].as_array().into_iter().flatten();
    let changes: Vec<&Json> = changes.filter(|change| change["field"] != Field::WAITS_LABEL).collect();
    json!([step["thread"], step["acts"], changes])
}

/// The trace file for a row of a report. It also has the texts that describe each step.
pub fn trace_file(report: &CheckReport, row: &Row) -> Json {
    let steps = row.trace.as_ref().map_or(Json::Null, steps_json);
    let options = report.options_of(row);
    let mut file = json!({
        "format": FORMAT,
        "version": 1,
        "file": report.file,
        "check": report.name,
        "system": report.system,
        "network": report.network,
        "property": row.property,
        "verdict": row.verdict.name(),
        "under": options.under,
        "bounds": options.bounds.iter().map(BoundFlag::to_string).collect::<Vec<_>>(),
        "depth": options.depth,
        "ending": row.trace.as_ref().map(|trace| ending_json(&trace.ending)),
        "loop": row.trace.as_ref().and_then(|trace| trace.back),
        "steps": steps,
    });
    add_overrides(&mut file, report, &options);
    file
}

/// Adds the fields for `--clocks` and `--system`, which only a report with these flags has.
pub(crate) fn add_overrides(object: &mut Json, report: &CheckReport, options: &CheckOptions) {
    if let Some(clocks) = options.clocks {
        object["clocks"] = clocks.to_string().into();
    }
    if let Some(system) = &options.system {
        object["system_override"] = system.as_str().into();
        object["implicit_check"] = (report.origin == CheckOrigin::Implicit).into();
    }
}

/// The trace file for the steps that a test has taken. It names no check, so a replay has to select one.
pub fn test_trace_file(report: &TestReport) -> Json {
    json!({
        "format": FORMAT,
        "version": 1,
        "file": report.file,
        "test": report.name,
        "system": report.system,
        "network": report.network,
        "steps": steps_json(&report.trace),
    })
}

impl TraceFile {
    /// Reads a trace file. Also accepts a list of steps, and the object that `--json` prints, of which it takes the
    /// first trace.
    ///
    /// # Errors
    /// The text is none of these.
    pub fn parse(text: &str) -> anyhow::Result<Self> {
        let json: Json = serde_json::from_str(text).context("the trace is not JSON")?;
        if json.is_array() {
            return Ok(Self { start: start(&json), steps: steps(&json)?, ..Self::default() });
        }
        if let Some(rows) = json["checks"].as_array() {
            let Some(row) = rows.iter().find(|row| row["trace"].is_array()) else {
                bail!("none of the checks in this file has a trace");
            };
            return Self::read(row, &row["trace"], "name");
        }
        if json["format"] != FORMAT {
            bail!(
                "this is not a trace file of verdic, because it has no `\"format\": \"{FORMAT}\"`; write one with \
                 `--out FILE --format json`"
            );
        }
        Self::read(&json, &json["steps"], "check")
    }

    /// The options of a command, completed from the trace.
    pub(super) fn completed(&self, options: &CheckOptions) -> CheckOptions {
        let mut options = options.clone();
        options.check = options.check.or_else(|| self.check.clone().filter(|_| !self.is_implicit));
        options.system = options.system.or_else(|| self.system.clone());
        options.under = options.under.or_else(|| self.under.clone());
        options.clocks = options.clocks.or(self.clocks);
        options.depth = options.depth.or(self.depth);
        if options.bounds.is_empty() {
            options.bounds.clone_from(&self.bounds);
        }
        options
    }

    /// How to load the program, so that a command with these options can replay the trace.
    pub fn overrides(&self, options: &CheckOptions) -> Overrides {
        let purpose = if self.is_implicit { Purpose::RandomRun } else { Purpose::Checks };
        Overrides { purpose, ..Overrides::of(&self.completed(options)) }
    }

    /// Reads the fields of an object. `title` is the key of the check's title.
    fn read(json: &Json, list: &Json, title: &str) -> anyhow::Result<Self> {
        let text = |key: &str| json[key].as_str().map(str::to_owned);
        let flags = json["bounds"].as_array().map_or(&[][..], Vec::as_slice).iter();
        let bounds = flags.filter_map(Json::as_str).map(|flag| flag.parse().map_err(anyhow::Error::msg));
        Ok(Self {
            check: text(title),
            system: text("system_override"),
            is_implicit: json["implicit_check"] == true,
            under: text("under"),
            bounds: bounds.collect::<anyhow::Result<_>>()?,
            clocks: text("clocks").map(|flag| flag.parse().map_err(anyhow::Error::msg)).transpose()?,
            depth: json["depth"].as_u64(),
            back: json["loop"].as_u64().and_then(|back| usize::try_from(back).ok()),
            start: start(list),
            steps: steps(list)?,
        })
    }
}

fn start(steps: &Json) -> Vec<Json> {
    steps[0]["args"].as_array().filter(|_| steps[0]["rule"] == "start").cloned().unwrap_or_default()
}

fn steps(json: &Json) -> anyhow::Result<Vec<SavedStep>> {
    let list = json.as_array().context("the trace has no list of steps")?;
    let mut out = Vec::new();
    for (number, step) in list.iter().enumerate() {
        let rule = step["rule"]
            .as_str()
            .with_context(|| format!("step {number} of the trace does not name a rule"))?;
        if number == 0 && rule == "start" {
            continue;
        }
        let args = step["args"].as_array().cloned().unwrap_or_default();
        out.push(SavedStep { rule: rule.to_owned(), args, effects: effects(step) });
    }
    Ok(out)
}
