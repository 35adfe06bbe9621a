//! The commands of lenses: they run something, show its report, or open a page.

use super::{Answer, Server};
use crate::actions::APPLY;
use crate::lenses::{EXPLORE, RUN, SHOW};
use crate::runs::Subject;
use crate::{runs, shown, uri};
use lsp_server::{ErrorCode, Notification, Request, RequestId, Response};
use lsp_types::notification::{self, Notification as _};
use lsp_types::request::{self as r, Request as _};
use lsp_types::{ExecuteCommandParams, Uri};
use serde_json::{Value, json};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_driver::internal::STACK_BYTES;
use verdi_driver::session::Overrides;
use verdi_page::Page;

impl Server {
    pub(super) fn execute(&mut self, request: Request) {
        let id = request.id.clone();
        if let Err(message) = self.try_execute(request) {
            self.send(Response::new_err(id, ErrorCode::RequestFailed as i32, message));
        }
    }

    pub(super) fn try_execute(&mut self, request: Request) -> Answer<()> {
        let params: ExecuteCommandParams =
            serde_json::from_value(request.params).map_err(|e| e.to_string())?;
        if params.command == APPLY {
            let edit = params.arguments.first().ok_or("there is no edit to apply")?;
            self.ask(r::ApplyWorkspaceEdit::METHOD, json!({ "edit": edit }));
            self.send(Response::new_ok(request.id, ()));
            return Ok(());
        }
        let (Some(uri), Some(subject)) = (params.arguments.first(), params.arguments.get(1)) else {
            return Err(format!("`{}` needs the URI of a file and what to run", params.command));
        };
        let uri = uri.as_str().and_then(uri::normal).ok_or("the first argument is not a URI")?;
        let subject: Subject = serde_json::from_value(subject.clone()).map_err(|e| e.to_string())?;
        match params.command.as_str() {
            RUN => self.run(request.id, uri, subject),
            SHOW => {
                let result = self.results.get(&uri, &subject).ok_or("it has not run yet")?;
                if self.abilities.shows_documents && !self.abilities.draws {
                    let path = shown::report(subject.title(), &result.text)
                        .map_err(|e| format!("cannot write the report: {e}"))?;
                    self.ask(
                        r::ShowDocument::METHOD,
                        json!({ "uri": uri::from_path(&path), "takeFocus": true }),
                    );
                }
                self.send(Response::new_ok(request.id, result));
                Ok(())
            }
            EXPLORE => {
                let url = self.explore(&uri, &subject)?;
                if self.abilities.shows_documents {
                    self.ask(r::ShowDocument::METHOD, json!({ "uri": url, "external": true }));
                }
                self.send(Response::new_ok(request.id, json!({ "url": url })));
                Ok(())
            }
            other => Err(format!("there is no command `{other}`")),
        }
    }

    /// The address of a check on a page in the browser, which shows the files as they are saved.
    pub(super) fn explore(&mut self, uri: &Uri, subject: &Subject) -> Answer<String> {
        let (analysis, _) = self.file(uri).ok_or("the file cannot be read")?;
        let Subject::Check(title) = subject else { return Err("only a check can be explored".to_owned()) };
        let check = analysis.session.checks().position(|check| check.declared_title() == title);
        let check = check.ok_or("the file has errors, or no such check")?;
        let path = uri::to_path(uri);
        if !self.pages.contains_key(&path) {
            let page = Page::new(vec![path.clone()], Overrides::default(), None)
                .map_err(|error| format!("{error:#}"))?;
            self.pages.insert(path.clone(), page);
        }
        let steps = self.results.get(uri, subject).map(|result| result.path).unwrap_or_default();
        let steps: Vec<String> = steps.iter().map(usize::to_string).collect();
        let steps = if steps.is_empty() { String::new() } else { format!("&steps={}", steps.join(".")) };
        Ok(format!("{}#check={check}{steps}", self.pages[&path].url()))
    }

    /// Runs something in the background, and answers the request when it ends.
    pub(super) fn run(&mut self, id: RequestId, uri: Uri, subject: Subject) -> Answer<()> {
        self.running.retain(|(.., stop)| Arc::strong_count(stop) > 1);
        self.requests += 1;
        let token = format!("verdic-run-{}", self.requests);
        let stop = Arc::new(AtomicBool::new(false));
        self.running.push((id.clone(), token.clone(), Arc::clone(&stop)));
        let abilities = self.abilities;
        if abilities.shows_progress {
            self.ask(r::WorkDoneProgressCreate::METHOD, json!({ "token": token }));
        }
        let (sender, documents, results) =
            (self.sender.clone(), self.documents.clone(), self.results.clone());
        let work = move || {
            let progress = |value: Value| {
                if abilities.shows_progress {
                    let params = json!({ "token": token, "value": value });
                    let _ = sender.send(
                        Notification { method: notification::Progress::METHOD.to_owned(), params }.into(),
                    );
                }
            };
            progress(json!({ "kind": "begin", "title": subject.title(), "cancellable": true }));
            let report = |text: String| progress(json!({ "kind": "report", "message": text }));
            let run = || runs::run(&documents, &uri::to_path(&uri), &subject, &stop, &report);
            let response = match catch_unwind(AssertUnwindSafe(run)) {
                Ok(result) => {
                    progress(json!({ "kind": "end", "message": result.summary }));
                    results.set(&uri, subject.clone(), result.clone());
                    Response::new_ok(id, result)
                }
                Err(_) => {
                    progress(json!({ "kind": "end" }));
                    let message = "a bug in verdic: its report is in the log of the language server";
                    Response::new_err(id, ErrorCode::InternalError as i32, message.to_owned())
                }
            };
            let _ = sender.send(response.into());
            if abilities.refreshes_lenses {
                let id = RequestId::from(format!("{token}-lenses"));
                let method = r::CodeLensRefresh::METHOD.to_owned();
                let _ = sender.send(Request { id, method, params: Value::Null }.into());
            }
        };
        let spawned = std::thread::Builder::new().name("run".into()).stack_size(STACK_BYTES).spawn(work);
        spawned.map(drop).map_err(|error| format!("cannot start a thread: {error}"))
    }

    pub(super) fn stop(&self, is_it: impl Fn(&RequestId, &str) -> bool) {
        let found = self.running.iter().filter(|(id, token, _)| is_it(id, token));
        found.for_each(|(.., stop)| stop.store(true, Ordering::Relaxed));
    }
}
