//! Ids of fields and network variables, by which the page matches the changes of steps with the reads of
//! properties.
//!
//! `verdi-page/web/src/chart/relevance.ts` uses the matches to select the changes that the chart shows.

use crate::trace::Trace;
use serde_json::{Value as Json, json};
use verdi_core::Program;
use verdi_machine::{Read, Source};

fn state_id(source: Source) -> Option<Json> {
    match source {
        Source::Field(node, _, field) => Some(json!({ "node": node, "index": field.as_u32() })),
        Source::Var(var) => Some(json!({ "node": null, "index": var.as_u32() })),
        Source::Timers(_) | Source::Packets | Source::Trace | Source::Monitor(_) => None,
    }
}

/// The ids of the fields and variables that were read, without repetition.
pub(super) fn reads_json(program: &Program, reads: &[Read]) -> Json {
    let mut sources: Vec<Source> = Vec::new();
    for read in reads {
        let is_hidden = matches!(read.source, Source::Var(var) if program.is_start_flag(var));
        if !is_hidden && !sources.contains(&read.source) {
            sources.push(read.source);
        }
    }
    sources.into_iter().filter_map(state_id).collect()
}

/// Adds an id, as `state`, to each change in the JSON of the steps of a trace.
pub(super) fn with_state_ids(mut steps: Json, trace: &Trace) -> Json {
    // The JSON may lack the start, so the steps are paired from the end.
    for (json, step) in steps.as_array_mut().into_iter().flatten().rev().zip(trace.steps.iter().rev()) {
        for (json, change) in json["changes"].as_array_mut().into_iter().flatten().zip(&step.changes) {
            json["state"] = change.source.and_then(state_id).unwrap_or(Json::Null);
        }
    }
    steps
}
