//! Programs of several files, and the ways in which editors spell their addresses.

#![cfg(unix)]

use crate::lsp::client::Client;
use serde_json::json;

const DOOR: &str = "system Door {\n  node Motor { state open: bool = false }\n}\n\
                    check \"own\" Door { under async; reaches shut: !Motor.open }\n";

const USER: &str = "use \"door.verdi\".{Door}\nsystem Gate = Door\ncheck \"c\" Door { under async; reaches shut: !Motor.open }\n";

/// A folder with these files, whose name needs escapes in an address.
fn folder(files: &[(&str, &str)]) -> (tempfile::TempDir, String) {
    let outer = tempfile::tempdir().expect("there is room");
    let inner = outer.path().join("[v2] é");
    std::fs::create_dir(&inner).expect("the folder can be written to");
    files
        .iter()
        .for_each(|(name, text)| std::fs::write(inner.join(name), text).expect("it can be written to"));
    let path = outer.path().display().to_string();
    (outer, path)
}

#[test]
fn every_spelling_of_an_address_is_understood_and_kept() {
    let (_folder, path) = folder(&[("door.verdi", DOOR)]);
    for start in ["file://", "file://localhost", "file:"] {
        for name in ["[v2] é", "%5bv2%5d%20%c3%a9"] {
            let uri = format!("{start}{path}/{name}/user.verdi");
            let mut client = Client::open(&uri, USER);
            assert_eq!(client.messages(), Vec::<String>::new(), "{uri}");
            let mut params = client.at("system G¦ate");
            params["context"] = json!({ "includeDeclaration": true });
            assert_eq!(client.request("textDocument/references", params)[0]["uri"], uri);
            let found = client.request("workspace/symbol", json!({ "query": "Motor" }));
            assert_eq!(found[0]["location"]["uri"], format!("file://{path}/%5Bv2%5D%20%C3%A9/door.verdi"));
        }
    }
}

#[test]
fn errors_of_a_used_file_go_with_the_use() {
    let (_folder, path) = folder(&[("door.verdi", &DOOR.replace("false", "0"))]);
    let [door, user] = ["door", "user"].map(|name| format!("file://{path}/%5Bv2%5D%20%C3%A9/{name}.verdi"));
    let mut client = Client::open(&user, USER);
    assert_eq!(client.problems_in(&door), Some(1));
    client.set("");
    assert_eq!(client.problems_in(&door), Some(0));
    client.set(USER);
    assert_eq!(client.problems_in(&door), Some(1));
    client.notify("textDocument/didClose", client.document());
    // Once this file has its diagnostics, the server has dealt with the closed one.
    client.uri = "untitled:next".to_owned();
    let document = json!({ "uri": client.uri, "languageId": "verdi", "version": 0, "text": "" });
    client.notify("textDocument/didOpen", json!({ "textDocument": document }));
    client.set("");
    assert_eq!(client.problems_in(&door), Some(0));
}

#[test]
fn a_rename_reaches_the_checks_of_used_files_and_of_indirect_users() {
    let far = "use \"user.verdi\".{Gate}\ncheck \"far\" Gate { under async; reaches shut: !Motor.open }\n";
    let (_folder, path) = folder(&[("door.verdi", DOOR), ("user.verdi", USER), ("far.verdi", far)]);
    let mut client = Client::open(&format!("file://{path}/[v2] é/user.verdi"), USER);
    let changed = client.rename("Motor.op¦en", "ajar").expect("it is free");
    let edits = |name: &str| {
        let mut files = changed["documentChanges"].as_array().into_iter().flatten();
        let file =
            files.find(|file| file["textDocument"]["uri"].as_str().is_some_and(|uri| uri.ends_with(name)));
        file?["edits"].as_array().map(Vec::len)
    };
    assert_eq!(["door.verdi", "user.verdi", "far.verdi"].map(edits), [Some(2), Some(1), Some(1)]);
}
