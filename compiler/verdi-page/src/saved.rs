//! The page as one file: its script, its style, and all that the server would say about one run.

use crate::program::{program_json, run_json, walkable};
use crate::{HTML, SCRIPT, STYLE};
use anyhow::Context;
use serde_json::{Map, Value as Json, json};
use std::sync::Arc;
use verdi_driver::Session;
use verdi_driver::report::{CheckReport, Row};
use verdi_driver::walk::{Variant, Walkable, run_of_row};

/// The elements of [`HTML`] that load the other two files.
const STYLE_LINK: &str = r#"<link rel="stylesheet" href="/style.css">"#;
const SCRIPT_LINK: &str = r#"<script type="module" src="/app.js"></script>"#;

/// The file loads nothing and sends nothing.
const POLICY: &str = "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; \
                      base-uri 'none'; form-action 'none'";

/// An HTML file that steps through the run of a property. `wire` is what a real program has done in it.
///
/// # Errors
/// The row has no run, or the run is not one of a check of the session.
pub fn saved_run(
    session: &Arc<Session>,
    report: &CheckReport,
    row: &Row,
    wire: Option<Json>,
) -> anyhow::Result<String> {
    let (variant, path) = run_of_row(session, report, row).context("this run cannot be written as HTML")?;
    let mut data = answers(session, &walkable(session, &variant)?, &variant, &path)?;
    if let Some(wire) = wire {
        data["wire"] = wire;
    }
    Ok(page(&data))
}

/// An HTML file that steps through the run which [explains a log](Walkable::of_log). It has so many steps.
///
/// # Errors
/// The model's run is shorter.
pub fn saved_log(
    session: &Arc<Session>,
    model: &Walkable,
    variant: &Variant,
    steps: usize,
) -> anyhow::Result<String> {
    Ok(page(&answers(session, model, variant, &vec![0; steps])?))
}

fn page(data: &Json) -> String {
    // No text of the program can end the element, or begin a comment in it.
    let data = data.to_string().replace('<', "\\u003c");
    let style =
        format!(r#"<meta http-equiv="Content-Security-Policy" content="{POLICY}"><style>{STYLE}</style>"#);
    let scripts = format!(
        r#"<script type="application/json" id="saved">{data}</script><script type="module">{SCRIPT}</script>"#
    );
    HTML.replacen(STYLE_LINK, &style, 1).replacen(SCRIPT_LINK, &scripts, 1)
}

/// What `web/src/saved/file.ts` reads.
fn answers(
    session: &Arc<Session>,
    model: &Walkable,
    variant: &Variant,
    path: &[usize],
) -> anyhow::Result<Json> {
    let mut view = model.view(path)?;
    // Only the server can take other steps.
    view["possible"] = Json::Null;
    let mut formulas = Map::new();
    for property in view["properties"].as_array().into_iter().flatten() {
        let is_notable = property["truth"].as_array().is_some_and(|truth| truth.contains(&property["reach"]));
        if let Some(name) = property["name"].as_str().filter(|_| is_notable && property["source"].is_string())
        {
            formulas.insert(name.to_owned(), model.evaluate_property(path, name)?);
        }
    }
    let has_handler =
        |file: &str| view["steps"].as_array().into_iter().flatten().any(|step| step["file"] == file);
    Ok(json!({
        "program": program_json(session, 1, has_handler),
        "run": run_json(variant, path),
        "view": view,
        "moments": model.moments(path)?,
        "formulas": formulas,
    }))
}
