//! Tells the page which steps of a long run to fold.

use crate::trace::Trace;
use serde_json::{Value as Json, json};
use std::collections::BTreeSet;

/// The numbers of the steps that the chart marks: the step before a loop, and the fair steps in the loop.
pub(super) fn marked_steps(ending: &Json, uncounted: usize) -> BTreeSet<usize> {
    let positions = ending["fair"].as_array().into_iter().flatten().chain([&ending["loop"]]);
    positions.filter_map(|position| (position.as_u64()? as usize).checked_sub(uncounted)).collect()
}

/// Adds `rounds` to the first step of each fold, in the JSON of the steps of a trace.
pub(super) fn with_rounds(mut steps: Json, trace: &Trace, marked: &BTreeSet<usize>) -> Json {
    // The JSON may lack the start, which is in no fold.
    let missing = trace.steps.len() - steps.as_array().map_or(0, Vec::len);
    for fold in trace.folds(marked) {
        steps[fold.steps.start - missing]["rounds"] = json!({
            "steps": fold.steps.len(),
            "text": trace.headline(&fold.summary),
            "changes": trace.changes(&fold.summary),
        });
    }
    steps
}
