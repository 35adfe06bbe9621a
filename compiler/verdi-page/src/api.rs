//! The questions of the page, and their answers.

use crate::jobs::{self, Jobs, Kind};
use crate::program::{Program, index_from, variant_from};
use anyhow::{Context, bail};
use serde_json::{Value as Json, json};
use std::path::PathBuf;
use std::sync::Arc;
use verdi_driver::fs::FileSystem;
use verdi_driver::session::Overrides;
use verdi_driver::walk::{ImpossibleStep, Opening, Path, Walkable, growth};

/// Answers the page's questions about a program.
pub struct Api {
    program: Program,
    jobs: Jobs,
}

impl Api {
    /// The program is read from `fs` when the first question is asked.
    pub fn new(
        fs: impl FileSystem + Send + Sync + 'static,
        files: Vec<PathBuf>,
        overrides: Overrides,
    ) -> Self {
        Self { program: Program::new(Box::new(fs), files, overrides), jobs: Jobs::default() }
    }

    /// Runs a job on the calling thread and returns its result. The question `start` needs another thread.
    ///
    /// # Errors
    /// There is no such job or check, or the check cannot run.
    pub fn run_job(&self, kind: &str, check: usize, on_progress: &dyn Fn(Json)) -> anyhow::Result<Json> {
        let version = self.program.version();
        jobs::run(&version.session, Kind::named(kind)?, &version.title(check)?, Arc::default(), on_progress)
    }

    /// The number of the program's current version.
    pub fn version(&self) -> u64 {
        self.program.version().number
    }

    /// The answer to a question; `None` if there is no such question.
    ///
    /// # Errors
    /// The question cannot be answered.
    pub fn answer(&self, name: &str, question: &str) -> anyhow::Result<Option<Json>> {
        let question: Json = serde_json::from_str(question).context("the request is not JSON")?;
        let check = || index_from(&question["check"]).context("`check` must be a number");
        let path = || -> anyhow::Result<Vec<usize>> {
            let path = question["path"].as_array().context("`path` must be a list of numbers")?;
            let steps = path.iter().map(index_from);
            steps.collect::<Option<_>>().context("`path` must be a list of numbers")
        };
        let version = self.program.version();
        self.jobs.forget_unless_of(&version);
        let model = || version.model(&variant_from(&question)?);
        Ok(Some(match name {
            "program" => version.json(),
            "opening" => match version.opening(check().ok()) {
                Opening::Found(check, path) => {
                    json!({ "found": { "check": check, "path": path }, "decided": true })
                }
                Opening::Nothing => json!({ "found": null, "decided": true }),
                Opening::Undecided => json!({ "found": null, "decided": false }),
            },
            "walk" => model()?.view(&path()?)?,
            "evaluate" => match (question["property"].as_str(), question["expression"].as_str()) {
                (Some(name), _) => model()?.evaluate_property(&path()?, name)?,
                (None, Some(text)) => model()?.evaluate_expression(&path()?, text)?,
                (None, None) => bail!("`property` or `expression` must be a string"),
            },
            "path" => {
                let steps = question["steps"].as_array().context("`steps` must be a list")?;
                json!({ "path": model()?.path_of(steps) })
            }
            "chart" => json!({ "text": model()?.chart(&path()?)? }),
            "itf" => json!({ "text": format!("{:#}\n", model()?.itf(&path()?)?) }),
            "test" => test_json(&*model()?, &path()?, question.get("property"))?,
            "growth" => growth(&*model()?),
            "start" => {
                let kind = Kind::named(question["kind"].as_str().unwrap_or_default())?;
                self.jobs.start(&version, kind, check()?)?;
                self.jobs.state()
            }
            "stop" => {
                self.jobs.stop();
                self.jobs.state()
            }
            // Also says whether the files have changed.
            "state" => json!({ "version": version.number, "job": self.jobs.state() }),
            _ => return Ok(None),
        }))
    }
}

/// A test that expects a property, or nothing if that is `null`. Without one, the model selects it.
fn test_json(model: &Walkable, path: &Path, property: Option<&Json>) -> anyhow::Result<Json> {
    let (text, property): (String, Option<String>) = match property.map(Json::as_str) {
        Some(name) => (model.test(path, name)?, name.map(str::to_owned)),
        None => model.first_test(path)?,
    };

    let expectations = model.expectations(path)?.into_iter();
    let expectations: Json =
        expectations.map(|it| json!({ "property": it.property, "holds": it.holds })).collect();
    Ok(json!({ "text": text, "property": property, "expectations": expectations }))
}

/// Why a question cannot be answered: the `message` for people, and for a path with an impossible step, the
/// number of `possible_steps` before it.
pub fn error_json(reason: &anyhow::Error) -> Json {
    let possible_steps = reason.downcast_ref::<ImpossibleStep>().map(|step| step.position);
    json!({ "message": format!("{reason:#}"), "possible_steps": possible_steps })
}
