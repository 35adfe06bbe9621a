//! Properties that hold for every name and every place of the example programs.

use crate::lsp::client::Client;
use serde_json::{Value, json};
use std::path::PathBuf;
use verdi_tests::assert_reached;

fn examples() -> Vec<(PathBuf, String)> {
    let folder = verdi_tests::root().join("examples");
    let mut paths: Vec<PathBuf> = std::fs::read_dir(folder)
        .expect("it exists")
        .map(|entry| entry.expect("it can be read").path())
        .collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "verdi"));
    paths.sort();
    paths.into_iter().map(|path| (path.clone(), std::fs::read_to_string(path).expect("it is text"))).collect()
}

/// The starts of every `step`th word of a text.
fn words(text: &str, step: usize) -> Vec<usize> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let starts = text.char_indices().filter(|(at, c)| is_part(*c) && !text[..*at].ends_with(is_part));
    starts.map(|(at, _)| at).step_by(step).collect()
}

/// Renaming to a new name and back changes nothing, and the program in between has no errors.
#[test]
#[ignore = "long"]
fn any_name_can_be_changed_and_changed_back() {
    let mut renamed = 0;
    // Files that others use would need a folder of their own.
    let is_small = |(_, text): &(PathBuf, String)| text.len() <= 6000 && !text.contains("use \"");
    for (path, text) in verdi_tests::shard(examples().into_iter().filter(is_small)) {
        let mut client = Client::open("untitled:program", &text);
        for start in words(&text, 7) {
            let rename = |client: &mut Client, name: &str| -> Result<(), String> {
                let position = client.position(start);
                let params =
                    json!({ "textDocument": { "uri": client.uri }, "position": position, "newName": name });
                let changed = client.try_request("textDocument/rename", params)?;
                client.apply(&changed["documentChanges"][0]["edits"]);
                Ok(())
            };
            let end =
                text[start..].find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or_default();
            let old = &text[start..start + end];
            // Of the same length, so that places stay where they are.
            let first = if old.starts_with(|c: char| c.is_ascii_uppercase()) { "Z" } else { "z" };
            let new = format!("{first}{}", "q".repeat(old.len() - 1));
            if rename(&mut client, &new).is_err() {
                continue;
            }
            assert!(
                !client.messages().iter().any(|message| message.contains(&new)),
                "{}: {old}",
                path.display()
            );
            rename(&mut client, old)
                .unwrap_or_else(|error| panic!("{}: {old} at {start}: {error}", path.display()));
            assert!(client.text == text, "{}: {old} at {start}", path.display());
            renamed += 1;
        }
    }
    assert_reached("renamed names", renamed, 9);
}

/// Whatever is typed where, the server answers. Half of a word is still missing, as while typing.
#[test]
#[ignore = "long"]
fn every_place_has_an_answer() {
    for (path, text) in verdi_tests::shard(examples().into_iter().filter(|(_, text)| text.len() < 9000)) {
        let mut client = Client::open("untitled:program", &text);
        for start in words(&text, 23) {
            let half = start + 1;
            let end = text[half..].find('\n').map_or(text.len(), |at| half + at);
            client.set(&format!("{}{}", &text[..half], &text[end..]));
            let params = json!({ "textDocument": { "uri": client.uri }, "position": client.position(half) });
            for method in ["completion", "hover", "signatureHelp", "definition"] {
                let answer = client.try_request(&format!("textDocument/{method}"), params.clone());
                assert!(answer.is_ok(), "{} at {start}: {answer:?}", path.display());
            }
            let tokens = client.request("textDocument/semanticTokens/full", client.document());
            assert_ne!(tokens, Value::Null);
        }
    }
}
