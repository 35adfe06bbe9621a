//! `lsp` on standard input and output: messages that cannot be read, and how a connection ends.

use crate::verdic_with;
use serde_json::{Value, json};

const INITIALIZE: &str =
    r#"{"id":1,"method":"initialize","params":{"rootUri":"file:///[v2]/é","capabilities":{}}}"#;
const SHUTDOWN: &str = r#"{"id":2,"method":"shutdown"}"#;
const EXIT: &str = r#"{"method":"exit"}"#;

/// Sends messages. Returns the exit code, and the messages of the server.
fn session(messages: &[&str]) -> (i32, Vec<Value>) {
    let framed = messages.iter().map(|message| format!("Content-Length: {}\r\n\r\n{message}", message.len()));
    let ended = verdic_with(&["lsp"], framed.collect::<String>().as_bytes());
    let contents = ended.out.split("Content-Length: ").filter_map(|message| message.split_once("\r\n\r\n"));
    (ended.code, contents.map(|(_, content)| serde_json::from_str(content).expect("it is JSON")).collect())
}

/// The id of each response, with the code of its error.
fn errors(messages: &[Value]) -> Value {
    let responses = messages.iter().filter(|message| message.get("method").is_none());
    responses.map(|response| json!([response["id"], response["error"]["code"]])).collect()
}

#[test]
fn a_connection_ends_as_the_protocol_says() {
    let request = r#"{"id":3,"method":"workspace/symbol","params":{"query":""}}"#;
    let (code, messages) = session(&[request, INITIALIZE, INITIALIZE, SHUTDOWN, request, EXIT]);
    assert_eq!(
        (code, errors(&messages)),
        (0, json!([[3, -32002], [1, null], [1, -32600], [2, null], [3, -32600]]))
    );
    assert_eq!(session(&[INITIALIZE, EXIT]).0, 1);
    assert_eq!(session(&[EXIT]).0, 1);
    assert_eq!(verdic_with(&["lsp"], b"Content-Length: many\r\n\r\n").code, 2);
}

#[test]
fn messages_that_cannot_be_read_end_nothing() {
    for (message, error) in [
        ("{", json!([null, -32700])),
        ("[]", json!([null, -32600])),
        (r#"{"id":1.5,"method":"a"}"#, json!([1.5, -32600])),
    ] {
        let (code, messages) = session(&[message, INITIALIZE, SHUTDOWN, EXIT]);
        assert_eq!((code, errors(&messages)), (0, json!([error, [1, null], [2, null]])));
    }
}

#[test]
fn a_lone_surrogate_takes_one_column() {
    let open = r#"{"method":"textDocument/didOpen","params":{"textDocument":
        {"uri":"untitled:a","languageId":"verdi","version":1,"text":""}}}"#;
    let change = r#"{"method":"textDocument/didChange","params":{"textDocument":{"uri":"untitled:a","version":2},
        "contentChanges":[{"text":"fn f(): int { \"\ud83d\".len() + x }"}]}}"#;
    let (code, messages) = session(&[INITIALIZE, open, change, SHUTDOWN, EXIT]);
    let published =
        messages.iter().find(|message| message["params"]["version"] == 2).expect("it has diagnostics");
    assert_eq!(
        (code, &published["params"]["diagnostics"][0]["range"]["start"]["character"]),
        (0, &json!(26))
    );
}
