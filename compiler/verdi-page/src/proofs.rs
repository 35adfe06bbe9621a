//! The results of proofs, as the page shows them.

use serde_json::{Value as Json, json};
use verdi_diagnostics::Files;
use verdi_diagnostics::render::Style;
use verdi_driver::prove::{Counterexample, ProofReport};
use verdi_driver::render::{chart, proofs_json, trace_text};
use verdi_driver::report::Exit;

/// The results as `--json` has them. Each proof also has what `verdic prove` prints of its `basis`, of
/// `why_stopped`, and of its `runs`.
pub(crate) fn proofs_with_texts(files: &Files, reports: &[ProofReport], exit: Exit) -> Json {
    let mut json: Json = proofs_json(files, reports, exit);
    for (proof, report) in json["proofs"].as_array_mut().into_iter().flatten().zip(reports) {
        let unprovable = report.rows().filter_map(|row| Some(&*report.why_unprovable(row)?.run));
        let runs = report.counterexample.as_deref().into_iter().chain(unprovable);

        proof["runs"] = runs.filter_map(run_json).collect();
        proof["basis"] = report.basis().into();
        proof["why_stopped"] = report.why_stopped().into();
    }
    json
}

/// A run that violates a property, with the arguments of its instance.
fn run_json(Counterexample { row, arguments }: &Counterexample) -> Option<Json> {
    let trace = row.trace.as_ref()?;
    let arguments: Json = arguments.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let text: String = format!("{}\n{}", trace_text(trace, &Style::PLAIN), chart(trace, &Style::PLAIN));
    Some(json!({ "property": row.property, "arguments": arguments, "text": text }))
}
