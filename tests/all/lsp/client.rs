//! An editor: it sends what a user does, and keeps its copy of each text.

use lsp_server::{Connection, Message, Notification, Request, RequestId, Response};
use lsp_types::{Position, TextEdit};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::thread::JoinHandle;
use verdi_lsp::Ending;

pub(crate) struct Client {
    connection: Connection,
    server: Option<JoinHandle<Ending>>,
    requests: i32,
    version: i32,
    pub(crate) uri: String,
    pub(crate) text: String,
    /// The last diagnostics of each file, with the version that they are about.
    pub(crate) problems: BTreeMap<String, Value>,
    /// Requests and notifications of the server, by method.
    pub(crate) heard: Vec<(String, Value)>,
}

impl Client {
    /// Starts a server, and opens a file with this text.
    pub(crate) fn open(uri: &str, text: &str) -> Self {
        let capabilities = json!({
            "textDocument": {
                "completion": { "completionItem": { "snippetSupport": true } },
                "documentSymbol": { "hierarchicalDocumentSymbolSupport": true },
                "hover": { "contentFormat": ["markdown"] },
            },
            "window": { "workDoneProgress": true, "showDocument": { "support": true } },
            "workspace": { "codeLens": { "refreshSupport": true }, "workspaceEdit": { "documentChanges": true } },
        });
        Self::with(&capabilities, uri, text)
    }

    /// The same for an editor with these capabilities.
    pub(crate) fn with(capabilities: &Value, uri: &str, text: &str) -> Self {
        let folder = uri.rsplit_once('/').map_or(uri, |(folder, _)| folder);
        let (server, connection) = Connection::memory();
        let server = std::thread::Builder::new()
            .stack_size(64 << 20)
            .spawn(|| verdi_lsp::serve(server))
            .expect("there is a thread");
        let uri = uri.to_owned();
        let mut client = Self {
            connection,
            server: Some(server),
            requests: 0,
            version: 0,
            uri,
            text: text.to_owned(),
            problems: BTreeMap::new(),
            heard: Vec::new(),
        };
        let folders = json!([{ "uri": folder, "name": "test" }]);
        let params = json!({ "processId": null, "capabilities": capabilities, "workspaceFolders": folders });
        client.request("initialize", params);
        client.notify("initialized", json!({}));
        let document = json!({ "uri": client.uri, "languageId": "verdi", "version": 0, "text": text });
        client.notify("textDocument/didOpen", json!({ "textDocument": document }));
        client
    }

    fn send(&self, message: impl Into<Message>) {
        self.connection.sender.send(message.into()).expect("the server is there");
    }

    pub(crate) fn notify(&self, method: &str, params: Value) {
        self.send(Notification { method: method.to_owned(), params });
    }

    /// Sends a request, and returns its result.
    pub(crate) fn request(&mut self, method: &str, params: Value) -> Value {
        self.try_request(method, params).unwrap_or_else(|error| panic!("{method}: {error}"))
    }

    /// The same, or the message of the error.
    pub(crate) fn try_request(&mut self, method: &str, params: Value) -> Result<Value, String> {
        self.requests += 1;
        let id = RequestId::from(self.requests);
        self.send(Request { id: id.clone(), method: method.to_owned(), params });
        loop {
            if let Some(Response { response_result, .. }) = self.hear().filter(|response| response.id == id) {
                return response_result.map_err(|error| error.message);
            }
        }
    }

    fn hear(&mut self) -> Option<Response> {
        match self.connection.receiver.recv().expect("the server answers") {
            Message::Response(response) => return Some(response),
            Message::Request(Request { method, params, .. }) => self.heard.push((method, params)),
            Message::Notification(Notification { method, params }) => {
                if method == "textDocument/publishDiagnostics" {
                    let uri = params["uri"].as_str().expect("it has an address").to_owned();
                    self.problems.insert(uri, params);
                } else {
                    self.heard.push((method, params));
                }
            }
        }
        None
    }

    /// Replaces a part of the text that occurs once, as typing does.
    pub(crate) fn replace(&mut self, old: &str, new: &str) {
        assert_eq!(self.text.matches(old).count(), 1, "`{old}` occurs once");
        let start = self.text.find(old).unwrap_or_default();
        let range = json!({ "start": self.position(start), "end": self.position(start + old.len()) });
        self.text.replace_range(start..start + old.len(), new);
        self.changed(json!({ "range": range, "text": new }));
    }

    /// Replaces the whole text.
    pub(crate) fn set(&mut self, text: &str) {
        text.clone_into(&mut self.text);
        self.changed(json!({ "text": text }));
    }

    fn changed(&mut self, change: Value) {
        self.version += 1;
        let document = json!({ "uri": self.uri, "version": self.version });
        self.notify(
            "textDocument/didChange",
            json!({ "textDocument": document, "contentChanges": [change] }),
        );
    }

    /// The messages of the diagnostics for the current text.
    pub(crate) fn messages(&mut self) -> Vec<String> {
        let version = self.version;
        let current = |known: &Value| known["version"] == version;
        while !self.problems.get(self.uri.as_str()).is_some_and(current) {
            self.hear();
        }
        let found = self.problems[self.uri.as_str()]["diagnostics"].as_array().cloned().unwrap_or_default();
        found.iter().map(|problem| problem["message"].as_str().unwrap_or_default().to_owned()).collect()
    }

    /// How many diagnostics the editor shows for a file, once the server has published all that it has.
    pub(crate) fn problems_in(&mut self, uri: &str) -> Option<usize> {
        self.messages();
        self.request("textDocument/foldingRange", self.document());
        self.problems.get(uri)?["diagnostics"].as_array().map(Vec::len)
    }

    /// The corrections for the whole text.
    pub(crate) fn actions(&mut self, context: &Value) -> Value {
        let all = json!({ "start": self.position(0), "end": self.position(self.text.len()) });
        self.request(
            "textDocument/codeAction",
            json!({ "textDocument": { "uri": self.uri }, "range": all, "context": context }),
        )
    }

    /// Replaces `old` by `new`. Returns the labels of what can be written at its `¦`, the likeliest first.
    pub(crate) fn offers(&mut self, old: &str, new: &str) -> Vec<String> {
        self.replace(old, &new.replace('¦', ""));
        let at = self.at(new);
        let items = self.request("textDocument/completion", at);
        let mut items: Vec<Value> = items.as_array().cloned().unwrap_or_default();
        items.sort_by_key(|item| item["sortText"].as_str().map(str::to_owned));
        items.iter().map(|item| item["label"].as_str().unwrap_or_default().to_owned()).collect()
    }

    /// Asks to rename what is at a place.
    pub(crate) fn rename(&mut self, place: &str, name: &str) -> Result<Value, String> {
        let mut params = self.at(place);
        params["newName"] = name.into();
        self.try_request("textDocument/rename", params)
    }

    pub(crate) fn position(&self, offset: usize) -> Position {
        let before = &self.text[..offset];
        let line = before.matches('\n').count() as u32;
        let column = before.rsplit('\n').next().unwrap_or_default().encode_utf16().count();
        Position { line, character: column as u32 }
    }

    /// The parameters for a place: that of `¦` in a part of the text, where it does not stand.
    pub(crate) fn at(&self, part: &str) -> Value {
        let (before, after) = part.split_once('¦').expect("it marks a place");
        let start = self.text.find(&format!("{before}{after}")).unwrap_or_else(|| panic!("no `{part}`"));
        json!({ "textDocument": { "uri": self.uri }, "position": self.position(start + before.len()) })
    }

    pub(crate) fn document(&self) -> Value {
        json!({ "textDocument": { "uri": self.uri } })
    }

    /// Makes edits to the text, as an editor does: all refer to the text before.
    pub(crate) fn apply(&mut self, edits: &Value) {
        let mut edits: Vec<TextEdit> = serde_json::from_value(edits.clone()).expect("they are edits");
        edits.sort_by_key(|edit| edit.range.start);
        let mut text = self.text.clone();
        for edit in edits.into_iter().rev() {
            text.replace_range(self.offset(edit.range.start)..self.offset(edit.range.end), &edit.new_text);
        }
        self.set(&text);
    }

    fn offset(&self, position: Position) -> usize {
        let lines = self.text.split_inclusive('\n').take(position.line as usize);
        let start = lines.map(str::len).sum::<usize>();
        let mut units = 0;
        let before = self.text[start..].chars().take_while(|c| {
            units += c.len_utf16();
            units <= position.character as usize
        });
        start + before.map(char::len_utf8).sum::<usize>()
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        if std::thread::panicking() {
            return;
        }
        self.request("shutdown", Value::Null);
        self.notify("exit", Value::Null);
        let ending = self.server.take().map(JoinHandle::join).transpose().expect("the server ends");
        assert_eq!(ending, Some(Ending::Orderly));
    }
}
