//! The engine of the playground: the compiler, the search and the debugger as a WebAssembly module.
//!
//! A request is a JSON object. The engine responds with any number of `update` messages, and then with one
//! `answer` or `error`. The other side is in `verdi-page/web/src/playground/engine`.
//!
//! Every request contains the program's text, so a new instance can replace one that has trapped. Nothing
//! here starts a thread or can be interrupted: the page stops a job by ending its Web Worker.
//!
//! The playground is a static site. Its editor, in `verdi-page/web/src/playground/`, wraps the debugger of
//! `verdic explore`. The debugger's questions go to a Web Worker instead of a server, and the same `Api`
//! answers them there.
//!
//! Diagnostics, the debugger and the running job each have a worker with its own instance, so none waits for
//! another. The page holds all state (`verdi-page/web/src/playground/engine/engine.ts`). It recovers from a
//! panic or from running out of memory by replacing the worker.
//!
//! The debugger, the editor and the book share one highlighter, `verdi-page/web/src/source/tokens.ts`.

mod check;
mod diagnostics;
#[cfg(target_family = "wasm")]
mod exports;
#[path = "../../verdic/src/commands/new/templates.rs"]
mod templates;

use anyhow::Context;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use std::sync::Arc;
use templates::TEMPLATES;
use verdi_driver::Session;
use verdi_driver::commands::problems;
use verdi_driver::fs::Memory;
use verdi_driver::session::Overrides;
use verdi_page::{Api, error_json};

/// The name of the program's only file.
const FILE: &str = "model.verdi";

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Request {
    /// The templates of `verdic new`.
    Templates {},
    /// What `verdic check --only-types` reports.
    Diagnose { source: String },
    /// What `verdic check` reports.
    Check { source: String },
    /// A question of the debugger.
    Ask { source: String, name: String, question: Json },
    /// A job of the debugger: one check, its fault ladder, or proofs.
    Job { source: String, kind: String, check: usize },
}

/// Serves the requests of one worker.
#[derive(Default)]
pub struct Engine {
    /// The last text that the debugger has asked about, and its compiled program.
    cached: Option<(String, Api)>,
}

impl Engine {
    /// Serves a request, and passes each message of the response to `send`.
    pub fn serve(&mut self, request: &[u8], send: &dyn Fn(Json)) {
        let on_update = |update: Json| send(json!({ "update": update }));
        send(match self.answer(request, &on_update) {
            Ok(answer) => json!({ "answer": answer }),
            Err(error) => json!({ "error": error_json(&error) }),
        });
    }

    fn answer(&mut self, request: &[u8], on_update: &dyn Fn(Json)) -> anyhow::Result<Json> {
        match serde_json::from_slice(request).context("the request cannot be read")? {
            Request::Templates {} => Ok(templates_json()),
            Request::Diagnose { source } => {
                let session = load(&source);
                Ok(diagnostics::for_editor(&session, &problems(&session)))
            }
            Request::Check { source } => check::run(&Arc::new(load(&source)), on_update),
            Request::Ask { source, name, question } => {
                let answer = self.api(source).answer(&name, &question.to_string())?;
                answer.with_context(|| format!("there is no question `{name}`"))
            }
            Request::Job { source, kind, check } => {
                let on_progress = |progress: Json| on_update(json!({ "progress": progress }));
                self.api(source).run_job(&kind, check, &on_progress)
            }
        }
    }

    fn api(&mut self, source: String) -> &Api {
        self.cached.take_if(|(known, _)| *known != source);
        let (_, api) = self.cached.get_or_insert_with(|| {
            let api = Api::new(file_system(&source), vec![FILE.into()], Overrides::default());
            (source, api)
        });
        api
    }
}

fn file_system(source: &str) -> Memory {
    Memory::new().with(FILE, source)
}

fn load(source: &str) -> Session {
    Session::load_for(&file_system(source), &[FILE.into()], &Overrides::default())
}

fn templates_json() -> Json {
    TEMPLATES.iter().map(|it| json!({ "name": it.name, "about": it.about, "text": (it.text)() })).collect()
}
