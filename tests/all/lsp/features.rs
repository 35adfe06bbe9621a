//! Each feature on a small program.

use crate::lsp::client::Client;
use serde_json::{Value, json};

pub(crate) const LOCK: &str = r#"/// Clients queue for a lock.
system Lock {
  message Acquire | Granted(turn: int) | Release

  node Server {
    state queue: List<Client> = []

    on message Acquire from c: Client {
      if queue.is_empty() { send Granted(0) to c }
      queue.push(c)
    }

    on message Release {
      queue.pop_front()
      if let Some(next) = queue.first() { send Granted(turn: 1) to next }
    }
  }

  node Client[2] {
    input Lock | Unlock
    state held: bool = false
    on input Lock { send Acquire to Server }
    on input Unlock when held { held := false; send Release to Server }
    on message Granted(_) { held := true }
  }

  invariant mutual_exclusion: forall a in Client, b in Client: a.held && b.held ==> a == b
}

check "one client holds the lock" Lock {
  under async
  bound input <= 2 per node
  holds mutual_exclusion
}

check "duplicates break it" Lock {
  under busy
  bound input <= 2 per node
  bound drop <= 0
  bound duplicate <= 1
  holds mutual_exclusion
}

test "a client gets the lock" for Lock under async {
  input Lock at Client[0]
  deliver Acquire from Client[0] to Server
  deliver Granted(_) from Server to Client[0]
  expect Client[0].held
}
"#;

fn lock() -> Client {
    Client::open("untitled:lock", LOCK)
}

/// The labels of what can be written at `¦`, the likeliest first.
fn offers(client: &mut Client, old: &str, new: &str) -> Vec<String> {
    client.set(LOCK);
    client.offers(old, new)
}

#[test]
fn mistakes_are_reported_and_corrected_while_typing() {
    let mut client = lock();
    assert_eq!(client.messages(), Vec::<String>::new());
    client.replace("queue.push(c)", "queue.psuh(c)");
    let found = client.messages();
    assert!(found[0].contains("has no method `psuh`"), "{found:?}");
    let actions = client.actions(&json!({ "diagnostics": [] }));
    assert_eq!(actions[0]["title"], "did you mean `push`?");
    let edits = actions[0]["edit"]["changes"][client.uri.as_str()].clone();
    client.apply(&edits);
    assert_eq!(client.text, LOCK);
    assert_eq!(client.messages(), Vec::<String>::new());
}

#[test]
fn missing_arms_and_handlers_are_added() {
    let mut client = lock();
    client.replace("    on message Release {", "    on message Relase {");
    client.replace("on message Relase {", "on message Release {");
    client.replace("    on message Granted(_) { held := true }\n", "");
    client.replace("queue.push(c)", "match queue.first() {\n        None => queue.push(c)\n      }");
    for _ in 0..2 {
        client.messages();
        let actions = client.actions(&json!({ "diagnostics": [] }));
        let edits = actions[0]["edit"]["changes"][client.uri.as_str()].clone();
        client.apply(&edits);
    }
    assert!(client.text.contains("None => queue.push(c)\n        Some(_) => {}\n      }"), "{}", client.text);
    assert!(client.text.contains("\n\n    on message Granted(..) {}\n  }"), "{}", client.text);
}

#[test]
fn names_are_offered_where_they_fit() {
    let mut client = lock();
    let first = |offers: Vec<String>, count: usize| offers.into_iter().take(count).collect::<Vec<_>>();
    // The messages that the receiver handles come first.
    let sent = offers(&mut client, "send Acquire to Server", "send ¦ to Server");
    assert_eq!(first(sent, 2), ["Acquire", "Release"]);
    let taken = offers(&mut client, "on message Release {", "on message ¦");
    assert_eq!(taken, ["Acquire", "Granted", "Release"]);
    let fields = offers(&mut client, "a.held && b.held", "a.¦");
    assert_eq!(fields, ["index", "held", "now"]);
    let rules = offers(&mut client, "bound drop <= 0\n", "bound ¦\n  bound dup <= 1\n");
    assert!(rules.contains(&"duplicate".to_owned()), "{rules:?}");
    let properties = offers(&mut client, "<= 1\n  holds mutual_exclusion", "<= 1\n  holds mut¦");
    assert_eq!(properties[0], "mutual_exclusion");
    let clauses = offers(&mut client, "bound drop <= 0\n", "¦\n  bound dup <= 1\n");
    assert!(clauses.contains(&"holds".to_owned()) && !clauses.contains(&"system".to_owned()), "{clauses:?}");
    let labels = offers(&mut client, "Granted(turn: 1)", "Granted(¦)");
    assert!(labels.contains(&"turn".to_owned()), "{labels:?}");
    assert_eq!(offers(&mut client, "on message Release {", "on ¦")[0], "call");
    assert_eq!(offers(&mut client, "Clients queue for", "Clients ¦"), Vec::<String>::new());
}

#[test]
fn a_name_leads_to_its_declaration_and_uses() {
    let mut client = lock();
    let at = client.at("queue.pu¦sh(c)");
    let hover = client.request("textDocument/hover", at);
    assert!(hover["contents"]["value"].as_str().is_some_and(|text| text.contains("push(A)")), "{hover}");
    let at = client.at("next) = qu¦eue.first()");
    let hover = client.request("textDocument/hover", at.clone());
    assert!(
        hover["contents"]["value"].as_str().is_some_and(|text| text.contains("state queue: List<Client>"))
    );
    let found = client.request("textDocument/definition", at.clone());
    assert_eq!(found[0]["range"]["start"], json!({ "line": 5, "character": 10 }));
    let mut references = at;
    references["context"] = json!({ "includeDeclaration": false });
    assert_eq!(client.request("textDocument/references", references).as_array().map(Vec::len), Some(4));
    // The library can be read, too.
    let at = client.at("under as¦ync");
    let found = client.request("textDocument/definition", at);
    assert!(found[0]["uri"].as_str().is_some_and(|uri| uri.ends_with("stdlib/network.verdi")), "{found}");
}

#[test]
fn a_rename_keeps_the_meaning_or_is_refused() {
    let mut client = lock();
    let changed = client.rename("Gran¦ted(0)", "Yours").expect("it is free");
    client.apply(&changed["documentChanges"][0]["edits"]);
    assert_eq!(client.text, LOCK.replace("Granted", "Yours"));
    assert_eq!(client.messages(), Vec::<String>::new());
    let taken = client.rename("Yo¦urs(0)", "Release").expect_err("it is taken");
    assert!(taken.contains("declared twice"), "{taken}");
    let captured = client.rename("queue.push(¦c)", "queue").expect_err("a field has this name");
    assert!(captured.starts_with("with this name"), "{captured}");
    assert!(client.rename("under as¦ync", "other").is_err());
    assert!(client.rename("queue.push(¦c)", "match").is_err());
}

#[test]
fn messages_have_ways() {
    let mut client = lock();
    let at = client.at("send Gran¦ted(0)");
    let item = client.request("textDocument/prepareCallHierarchy", at)[0].clone();
    let names = |calls: &Value, end: &str| -> Vec<String> {
        let calls = calls.as_array().cloned().unwrap_or_default();
        calls.iter().map(|call| call[end]["name"].as_str().unwrap_or_default().to_owned()).collect()
    };
    let senders = client.request("callHierarchy/incomingCalls", json!({ "item": item }));
    assert_eq!(names(&senders, "from"), ["on message Acquire from c: Client", "on message Release"]);
    let takers = client.request("callHierarchy/outgoingCalls", json!({ "item": item }));
    assert_eq!(names(&takers, "to"), ["on message Granted(_)"]);
    // Its handler sends nothing, and runs when the message arrives.
    let handler = takers[0]["to"].clone();
    let from = client.request("callHierarchy/incomingCalls", json!({ "item": handler }));
    assert_eq!(names(&from, "from"), ["Granted"]);
}

#[test]
fn a_check_runs_from_its_lens() {
    let mut client = lock();
    let lenses = |client: &mut Client| -> Vec<Value> {
        let document = client.document();
        client.request("textDocument/codeLens", document).as_array().cloned().unwrap_or_default()
    };
    let titles = |lenses: &[Value]| -> Vec<String> {
        lenses.iter().map(|lens| lens["command"]["title"].as_str().unwrap_or_default().to_owned()).collect()
    };
    let before = lenses(&mut client);
    assert_eq!(titles(&before), ["Prove", "Check", "Explore", "Check", "Explore", "Run test"]);
    for lens in before.iter().filter(|lens| lens["command"]["title"] != "Explore") {
        client.request("workspace/executeCommand", lens["command"].clone());
    }
    let after = titles(&lenses(&mut client));
    let expected = [
        "Prove",
        "✗ mutual_exclusion is violated",
        "Check",
        "Explore",
        "✓ as claimed within input <= 2 per node, 244 worlds",
        "Check",
        "Explore",
        "✗ mutual_exclusion is violated in 10 steps",
        "Run test",
        "✓ passed",
    ];
    assert_eq!(after, expected);
    let show = lenses(&mut client)[7]["command"].clone();
    let report = client.request("workspace/executeCommand", show);
    assert!(report["text"].as_str().is_some_and(|text| text.contains("Client[0].held: false → true")));
    assert!(report["chart"].as_str().is_some_and(|chart| chart.starts_with("<svg")));
    assert!(client.heard.iter().any(|(method, _)| method == "window/showDocument"));
    let explore = lenses(&mut client)[6]["command"].clone();
    let page = client.request("workspace/executeCommand", explore);
    let url = page["url"].as_str().unwrap_or_default();
    assert!(url.starts_with("http://127.0.0.1:") && url.contains("#check=1&steps="), "{url}");
    client.replace("held := true", "held := false");
    assert_eq!(titles(&lenses(&mut client))[9], "✓ passed (before the last change)");
}

#[test]
fn a_text_is_formatted_outlined_and_coloured() {
    let mut client = lock();
    client.replace("    state held: bool = false", "  state   held:bool=false  ");
    let mut params = client.document();
    params["options"] = json!({ "tabSize": 2, "insertSpaces": true });
    let edits = client.request("textDocument/formatting", params.clone());
    assert_eq!(edits.as_array().map(Vec::len), Some(1));
    client.apply(&edits);
    assert_eq!(client.text, LOCK);
    client.set(&LOCK.replace('\n', "\r\n"));
    assert_eq!(client.request("textDocument/formatting", params.clone()), json!([]));
    client.set(LOCK);
    client.replace("system Lock {", "system Lock");
    assert_eq!(client.request("textDocument/formatting", params), Value::Null);
    client.set(LOCK);
    let document = client.document();
    let symbols = client.request("textDocument/documentSymbol", document.clone());
    assert_eq!(symbols[0]["children"][3]["name"], "Server");
    let tokens = client.request("textDocument/semanticTokens/full", document.clone());
    assert!(tokens["data"].as_array().is_some_and(|data| data.len() > 500 && data.len() % 5 == 0));
    let folds = client.request("textDocument/foldingRange", document.clone());
    assert!(folds.as_array().is_some_and(|folds| folds.iter().any(|fold| fold["startLine"] == 4)));
    let mut params = document;
    params["range"] =
        json!({ "start": { "line": 0, "character": 0 }, "end": { "line": 99, "character": 0 } });
    let hints = client.request("textDocument/inlayHint", params);
    assert_eq!(
        hints.as_array().map(|hints| hints.iter().map(|hint| hint["label"].clone()).collect()),
        Some(vec![json!(": Client")])
    );
}

#[test]
fn a_call_shows_what_it_needs() {
    let mut client = lock();
    client.replace("Granted(turn: 1)", "Granted(");
    let at = client.at("send Granted(¦");
    let help = client.request("textDocument/signatureHelp", at);
    assert_eq!(help["signatures"][0]["label"], "Granted(turn: int)");
}

#[test]
fn wrong_requests_get_errors_and_end_nothing() {
    let mut client = lock();
    assert!(client.try_request("textDocument/hover", json!({ "nonsense": 1 })).is_err());
    assert!(client.try_request("textDocument/unheardOf", json!({})).is_err());
    let command = json!({ "command": "verdic.run", "arguments": [client.uri, { "check": "no such check" }] });
    let result = client.request("workspace/executeCommand", command);
    assert_eq!(result["expected"], false);
    assert_eq!(client.messages(), Vec::<String>::new());
}

#[test]
fn lines_that_are_not_finished_are_completed() {
    let mut client = lock();
    for line in ["send Granted(¦)", "broadcast Granted(¦", "broadcast Granted(tu¦)"] {
        assert_eq!(offers(&mut client, "queue.push(c)", line)[0], "turn", "{line}");
    }
    let nested = offers(&mut client, "queue.push(c)", "send Granted(turn: max(1, queue.¦))");
    assert!(nested.contains(&"len".to_owned()), "{nested:?}");
    // The text does not name these parts of the library yet.
    for line in ["check \"c\" rel¦\n", "system R = seq_num(rel¦)\n", "test \"t\" for rel¦\n"] {
        let subjects = offers(&mut client, "/// Clients queue for a lock.\n", line);
        assert!(
            ["reliable", "raft", "Lock"].iter().all(|name| subjects.contains(&(*name).to_owned())),
            "{line}: {subjects:?}"
        );
    }
    assert!(offers(&mut client, "under busy", "under dup¦").contains(&"duplicating".to_owned()));
}

#[test]
fn keywords_are_explained_and_comments_stay_text() {
    let mut client = lock();
    client.replace("Clients queue for a lock.", "![a](http://x.invalid) <b>");
    client.replace("state held: bool = false", "state held: bool = \"```\" == \"\"");
    let mut hover = |place: &str| {
        let hover = client.request("textDocument/hover", client.at(place));
        hover["contents"]["value"].as_str().unwrap_or_default().to_owned()
    };
    assert!(hover("inv¦ariant").contains("every reachable world"));
    assert!(hover("¦under busy").contains("`flaky`"));
    assert!(hover("system L¦ock").ends_with("```text\n![a](http://x.invalid) <b>\n```"));
    assert!(hover("state h¦eld").starts_with("````verdi\n"));
}

#[test]
fn missing_networks_and_domains_are_added() {
    let system = "type Key(name: string, rest: List<int>)\n\
                  system S { node N { input Put(n: int, key: Key); on input Put(..) {} } }\n";
    let domains = ["domain Put.key = [Key(\"\", [])]", "domain Put.n = [0, 1]"];
    for (check, fixed) in [
        ("{}", format!("{{ under async; {}}}", domains.join("; "))),
        ("{ clients 1 }", format!("{{ under async; clients 1; {} }}", domains.join("; "))),
        (
            "{\n  clients 1 // one\n}",
            format!("{{\n  under async\n  clients 1 // one\n  {}\n}}", domains.join("\n  ")),
        ),
    ] {
        let mut client = Client::open("untitled:a", &format!("{system}check \"c\" S {check}\n"));
        for _ in ["under", "domains"] {
            let actions = client.actions(&json!({ "diagnostics": [], "only": ["source"] }));
            assert_eq!(actions.as_array().map(Vec::len), Some(1), "{actions}");
            client.apply(&actions[0]["edit"]["changes"]["untitled:a"]);
        }
        assert_eq!(client.text, format!("{system}check \"c\" S {fixed}\n"));
        assert_eq!(client.messages(), Vec::<String>::new());
    }
}

#[test]
fn a_rename_is_refused_if_an_error_may_hide_a_use() {
    let mut client = lock();
    for broken in ["{ held := := true }", "{ let s = \"a; held := true\n}", "{ nobody.held := true }"] {
        client.set(&LOCK.replace("{ held := true }", broken));
        let refusal = client.rename("state h¦eld", "mine").expect_err(broken);
        assert!(refusal.contains("fix the error first"), "{refusal}");
    }
    // An error elsewhere hides nothing.
    client.set(&LOCK.replace("queue.push(c)", "queue.push(c c) // held"));
    let changed = client.rename("state h¦eld", "mine").expect("all uses are known");
    assert_eq!(
        changed["documentChanges"][0]["edits"].as_array().map(Vec::len),
        Some(LOCK.matches("held").count())
    );
}
