//! Trace files: a run in JSON with what is needed to replay it.

use crate::options::{BoundFlag, ClocksFlag};
use crate::results::{CheckReport, Row, TestReport};
use crate::trace::{ending_json, steps_json};
use anyhow::{Context, bail};
use serde_json::{Value as Json, json};

const FORMAT: &str = "verdi-trace";

/// The contents of a trace file.
#[derive(Clone, Debug, Default)]
pub struct TraceFile {
    /// The title of the check.
    pub check: Option<String>,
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
    /// For each later step, the name of the rule and what its binders drew.
    pub(super) steps: Vec<(String, Vec<Json>)>,
}

/// The trace file for a row of a report. It also has the texts that describe each step.
pub fn trace_file(report: &CheckReport, row: &Row) -> Json {
    let steps = row.trace.as_ref().map_or(Json::Null, steps_json);
    let mut file = json!({
        "format": FORMAT,
        "version": 1,
        "file": report.file,
        "check": report.name,
        "system": report.system,
        "network": report.network,
        "property": row.property,
        "verdict": row.verdict.name(),
        "under": report.options.under,
        "bounds": report.options.bounds.iter().map(BoundFlag::to_string).collect::<Vec<_>>(),
        "depth": report.options.depth,
        "ending": row.trace.as_ref().map(|trace| ending_json(&trace.ending)),
        "loop": row.trace.as_ref().and_then(|trace| trace.back),
        "steps": steps,
    });
    if let Some(clocks) = report.options.clocks {
        file["clocks"] = clocks.to_string().into();
    }
    file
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

    /// Reads the fields of an object. `title` is the key of the check's title.
    fn read(json: &Json, list: &Json, title: &str) -> anyhow::Result<Self> {
        let text = |key: &str| json[key].as_str().map(str::to_owned);
        let flags = json["bounds"].as_array().map_or(&[][..], Vec::as_slice).iter();
        let bounds = flags.filter_map(Json::as_str).map(|flag| flag.parse().map_err(anyhow::Error::msg));
        Ok(Self {
            check: text(title),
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

fn steps(json: &Json) -> anyhow::Result<Vec<(String, Vec<Json>)>> {
    let list = json.as_array().context("the trace has no list of steps")?;
    let mut out = Vec::new();
    for (number, step) in list.iter().enumerate() {
        let rule = step["rule"]
            .as_str()
            .with_context(|| format!("step {number} of the trace does not name a rule"))?;
        if number == 0 && rule == "start" {
            continue;
        }
        out.push((rule.to_owned(), step["args"].as_array().cloned().unwrap_or_default()));
    }
    Ok(out)
}
