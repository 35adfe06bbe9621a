//! The connection to the editor.

mod abilities;
mod commands;
mod fallbacks;
mod files;
mod requests;

use crate::analysis::Analysis;
use crate::documents::Documents;
use crate::runs::Results;
use crate::text::Encoding;
use crate::uri::Spellings;
use crate::{problems, shown, uri};
use abilities::{Abilities, folders_of};
use crossbeam_channel::Sender;
use lsp_server::{Connection, ErrorCode, Message, Notification, Request, RequestId, Response};
use lsp_types::notification::{self, Notification as _};
use lsp_types::request::{self as r, Request as _};
use lsp_types::{Diagnostic, PublishDiagnosticsParams, Uri};
use rustc_hash::FxHashMap;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use verdi_diagnostics::codes;
use verdi_driver::fs::FileSystem;
use verdi_page::Page;

/// How a connection has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// With `shutdown` and `exit`.
    Orderly,
    /// With `exit` alone. The protocol asks for the exit code 1 then.
    WithoutShutdown,
    /// The editor has closed it.
    Disconnected,
}

/// Where a connection is in its life.
enum Phase {
    Uninitialized,
    Serving(Box<Server>),
    ShutDown,
}

/// Serves an editor until it ends the connection.
pub fn serve(Connection { sender, receiver }: Connection) -> Ending {
    let mut phase = Phase::Uninitialized;
    loop {
        // Diagnostics wait until the editor has sent everything that was typed meanwhile.
        if let Phase::Serving(server) = &mut phase
            && receiver.is_empty()
        {
            server.publish();
        }
        match (receiver.recv(), &mut phase) {
            (Err(_), _) => return Ending::Disconnected,
            (Ok(Message::Notification(Notification { method, .. })), phase)
                if method == notification::Exit::METHOD =>
            {
                return if matches!(phase, Phase::ShutDown) {
                    Ending::Orderly
                } else {
                    Ending::WithoutShutdown
                };
            }
            (Ok(Message::Notification(notification)), Phase::Serving(server)) => {
                server.notification(notification)
            }
            (Ok(Message::Request(request)), phase) => phase.request(request, &sender),
            (Ok(Message::Notification(_) | Message::Response(_)), _) => {}
        }
    }
}

impl Phase {
    fn request(&mut self, request: Request, sender: &Sender<Message>) {
        let refuse =
            |code: ErrorCode, why: &str| Response::new_err(request.id.clone(), code as i32, why.to_owned());
        let response = match (&mut *self, request.method.as_str()) {
            (Self::Uninitialized, r::Initialize::METHOD) => {
                let server = Server::new(&request.params, sender.clone());
                let info = json!({ "name": "verdic", "version": env!("CARGO_PKG_VERSION") });
                let result = json!({ "capabilities": server.capabilities(), "serverInfo": info });
                *self = Self::Serving(Box::new(server));
                Response::new_ok(request.id, result)
            }
            (Self::Uninitialized, _) => {
                refuse(ErrorCode::ServerNotInitialized, "`initialize` must come first")
            }
            (Self::Serving(_), r::Initialize::METHOD) => {
                refuse(ErrorCode::InvalidRequest, "`initialize` was already received")
            }
            (Self::Serving(server), r::Shutdown::METHOD) => {
                server.publish();
                *self = Self::ShutDown;
                Response::new_ok(request.id, ())
            }
            (Self::Serving(server), _) => return server.request(request),
            (Self::ShutDown, _) => refuse(ErrorCode::InvalidRequest, "only `exit` can follow `shutdown`"),
        };
        // If the editor is gone, the loop ends with its next message.
        let _ = sender.send(response.into());
    }
}

struct Server {
    sender: Sender<Message>,
    abilities: Abilities,
    encoding: Encoding,
    folders: Vec<PathBuf>,
    spellings: Spellings,
    documents: Documents,
    analyses: FxHashMap<PathBuf, Rc<Analysis>>,
    /// Open files whose diagnostics have to be published.
    changed: BTreeSet<PathBuf>,
    /// For each open file, the files that it used when its diagnostics were last published.
    published: BTreeMap<PathBuf, Vec<Uri>>,
    results: Results,
    /// The pages that are open in a browser, by file.
    pages: BTreeMap<PathBuf, Page>,
    /// Runs that have not ended: the request, the progress that the editor can cancel, and how to stop them.
    running: Vec<(RequestId, String, Arc<AtomicBool>)>,
    requests: i32,
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop(|_, _| true);
    }
}

type Answer<T> = Result<T, String>;

impl Server {
    fn new(params: &Value, sender: Sender<Message>) -> Self {
        let encodings =
            serde_json::from_value::<Vec<_>>(params["capabilities"]["general"]["positionEncodings"].clone());
        Self {
            sender,
            abilities: Abilities::of(params),
            encoding: Encoding::of(encodings.ok().as_deref()),
            folders: folders_of(params),
            spellings: Spellings::default(),
            documents: Documents::default(),
            analyses: FxHashMap::default(),
            changed: BTreeSet::new(),
            published: BTreeMap::new(),
            results: Results::default(),
            pages: BTreeMap::new(),
            running: Vec::new(),
            requests: 0,
        }
    }

    // ---- what the server sends ----

    fn send(&self, message: impl Into<Message>) {
        let mut message = message.into();
        if let Message::Request(Request { params: value, .. })
        | Message::Notification(Notification { params: value, .. })
        | Message::Response(Response { response_result: Ok(value), .. }) = &mut message
        {
            self.spellings.outgoing(value);
        }
        // If the editor is gone, the loop ends with its next message.
        let _ = self.sender.send(message);
    }

    fn ask(&mut self, method: &str, params: Value) {
        self.requests += 1;
        let id = RequestId::from(format!("verdic-{}", self.requests));
        self.send(Request { id, method: method.to_owned(), params });
    }

    fn watch_files(&mut self) {
        if self.abilities.watches_files {
            let options = json!({ "watchers": [{ "globPattern": "**/*.verdi" }] });
            let method = notification::DidChangeWatchedFiles::METHOD;
            let registration = json!({ "id": "files", "method": method, "registerOptions": options });
            self.ask(r::RegisterCapability::METHOD, json!({ "registrations": [registration] }));
        }
    }

    /// Publishes the diagnostics of changed files, and of the files that they use unless those are open.
    fn publish(&mut self) {
        let mut unused: Vec<Uri> = Vec::new();
        for path in std::mem::take(&mut self.changed) {
            unused.extend(self.published.remove(&path).into_iter().flatten());
            let Some(document) = self.documents.get(&path).cloned() else { continue };
            if shown::is_library(&path) {
                continue;
            }
            let Ok(found) = catch_unwind(AssertUnwindSafe(|| problems::published(&self.analysis(&path))))
            else {
                continue;
            };
            for (uri, diagnostics) in found {
                let file = self.documents.canonical(&uri::to_path(&uri));
                if file == path {
                    self.show(document.uri.clone(), diagnostics, Some(document.version));
                } else if self.documents.get(&file).is_none() {
                    self.published.entry(path.clone()).or_default().push(uri.clone());
                    self.show(uri, diagnostics, None);
                }
            }
        }
        // The editor shows the diagnostics of a file until it gets others.
        unused.retain(|uri| !self.published.values().any(|used| used.contains(uri)));
        for uri in unused {
            if self.documents.get(&uri::to_path(&uri)).is_none_or(|open| open.uri != uri) {
                self.show(uri, Vec::new(), None);
            }
        }
    }

    fn show(&self, uri: Uri, mut diagnostics: Vec<Diagnostic>, version: Option<i32>) {
        diagnostics.iter_mut().for_each(|diagnostic| self.abilities.diagnostic(diagnostic));
        let params = PublishDiagnosticsParams { uri, diagnostics, version };
        self.send(Notification::new(notification::PublishDiagnostics::METHOD.to_owned(), params));
    }

    // ---- what the editor sends ----

    fn notification(&mut self, notification: Notification) {
        let Notification { method, mut params } = notification;
        // The addresses of watched files are not those of documents.
        if method != notification::DidChangeWatchedFiles::METHOD {
            self.spellings.incoming(&mut params);
        }
        match method.as_str() {
            notification::Initialized::METHOD => self.watch_files(),
            notification::DidOpenTextDocument::METHOD => {
                let Ok(params) = serde_json::from_value::<lsp_types::DidOpenTextDocumentParams>(params)
                else {
                    return;
                };
                let document = params.text_document;
                self.documents.open(document.uri.clone(), document.version, document.text);
                self.has_changed(&document.uri);
            }
            notification::DidChangeTextDocument::METHOD => {
                let Ok(params) = serde_json::from_value::<lsp_types::DidChangeTextDocumentParams>(params)
                else {
                    return;
                };
                let document = params.text_document;
                self.documents.change(&document.uri, document.version, params.content_changes, self.encoding);
                self.has_changed(&document.uri);
            }
            notification::DidCloseTextDocument::METHOD => {
                let Ok(params) = serde_json::from_value::<lsp_types::DidCloseTextDocumentParams>(params)
                else {
                    return;
                };
                let uri = params.text_document.uri;
                self.documents.close(&uri);
                self.has_changed(&uri);
                self.show(uri, Vec::new(), None);
            }
            notification::DidChangeWatchedFiles::METHOD => self.all_changed(),
            // Without a watcher, this is the only occasion to notice what has changed on the disk.
            notification::DidSaveTextDocument::METHOD if !self.abilities.watches_files => self.all_changed(),
            notification::Cancel::METHOD => {
                let id = serde_json::from_value::<RequestId>(params["id"].clone()).ok();
                self.stop(|running, _| Some(running) == id.as_ref());
            }
            notification::WorkDoneProgressCancel::METHOD => {
                let token = params["token"].as_str().map(str::to_owned);
                self.stop(|_, running| Some(running) == token.as_deref());
            }
            _ => {}
        }
    }

    /// A change of one file may change what others mean.
    fn has_changed(&mut self, uri: &Uri) {
        let path = self.documents.canonical(&uri::to_path(uri));
        let users = self.analyses.iter().filter(|(_, analysis)| {
            let mut files = analysis.session.files.ids().map(|file| analysis.session.files.name(file));
            let misses_file = analysis.session.diagnostics.iter().any(|error| error.code == codes::V0801);
            misses_file || files.any(|name| self.documents.canonical(Path::new(name)) == path)
        });
        let users: Vec<PathBuf> = users.map(|(user, _)| user.clone()).collect();
        for user in users.into_iter().chain([path]) {
            self.analyses.remove(&user);
            self.changed.insert(user);
        }
    }

    fn all_changed(&mut self) {
        self.analyses.clear();
        self.changed.extend(self.documents.iter().map(|(path, _)| path.to_owned()));
    }
}
