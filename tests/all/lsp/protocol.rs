//! Editors that offer few of the protocol's options.

use crate::lsp::client::Client;
use crate::lsp::features::LOCK;
use serde_json::json;

#[test]
fn an_editor_gets_only_what_it_has_offered() {
    let mut client = Client::with(&json!({}), "untitled:a b", LOCK);
    let changed = client.rename("Gran¦ted(0)", "Yours").expect("it is free");
    assert!(changed.get("documentChanges").is_none(), "{changed}");
    client.apply(&changed["changes"]["untitled:a b"]);
    assert_eq!(client.text, LOCK.replace("Granted", "Yours"));
    let symbols = client.request("textDocument/documentSymbol", client.document());
    assert_eq!((&symbols[1]["name"], &symbols[1]["containerName"]), (&json!("Acquire"), &json!("Lock")));
    for symbol in symbols.as_array().into_iter().flatten() {
        assert!(symbol["location"]["uri"] == client.uri && symbol["kind"].as_u64() <= Some(18), "{symbol}");
    }
    let hover = client.request("textDocument/hover", client.at("system L¦ock"));
    assert_eq!(
        hover["contents"],
        json!({ "kind": "plaintext", "value": "system Lock\n\nClients queue for a lock." })
    );
    let items = client.request("textDocument/completion", client.at("send ¦Acquire"));
    assert_eq!(items[0]["label"], "Acquire");
    for item in items.as_array().into_iter().flatten() {
        assert!(item.get("labelDetails").is_none() && item["kind"].as_u64() <= Some(18), "{item}");
    }
}

#[test]
fn a_correction_is_a_command_where_edits_come_only_that_way() {
    let text = LOCK.replace("push", "psuh");
    let mut client = Client::with(&json!({ "workspace": { "applyEdit": true } }), "untitled:a", &text);
    let command = client.actions(&json!({ "diagnostics": [] }))[0].clone();
    client.request("workspace/executeCommand", command);
    let (method, params) = client.heard.pop().expect("the server asks for the edit");
    assert_eq!(method, "workspace/applyEdit");
    client.apply(&params["edit"]["changes"]["untitled:a"]);
    assert_eq!(client.text, LOCK);
}

#[test]
fn lines_may_end_with_a_carriage_return() {
    let mut client =
        Client::open("untitled:a", &LOCK.replace("held := true", "held  := tru").replace('\n', "\r"));
    assert_eq!(client.messages().len(), 1);
    assert_eq!(client.problems["untitled:a"]["diagnostics"][0]["range"]["start"]["line"], 23);
    let mut params = client.document();
    params["options"] = json!({ "tabSize": 2, "insertSpaces": true });
    let edits = client.request("textDocument/formatting", params);
    assert_eq!(edits[0]["newText"], "    on message Granted(_) { held := tru }\r");
}
