//! Titles, strings, comments and names stay text in everything that is written.

use crate::{Folder, verdic};
use serde_json::{Value, json};

/// What some reader would obey, as it is written in a string.
const MARKUP: &str = r"$$x$$ `b` {0} [a](http://x.invalid) <b> \n \u{d} \u{1b}[31m \u{9b} \u{202e} '";

fn program() -> String {
    format!(
        "system S {{\n  message Say(text: string)\n  /// Says:\n  ///\n  ///     curl \u{202e}\n  node A {{\n    input Go\n    \
         on input Go {{ send Say(\"{MARKUP}\") to B }} // \x1b[31m \u{202e}\n  }}\n  /// ```\n  /// no Rust\n  /// ```\n  node B {{\n    \
         on message Say(text) {{ assert text == \"\", \"{MARKUP}\" }}\n  }}\n}}\n\
         check \"{MARKUP}\" S {{ under async; bound input <= 1 }}\ntest \"{MARKUP}\" for S under async {{ input Go at A }}\n"
    )
}

fn assert_inert(what: &str, text: &str) {
    assert!(!text.contains(['\r', '\x1b', '\u{9b}', '\u{202e}']), "{what}: {text:?}");
}

#[test]
fn a_terminal_obeys_nothing() {
    let folder = Folder::new();
    let file = folder.file(if cfg!(unix) { "\x1b[8m.verdi" } else { "a.verdi" }, program());
    for flags in [
        &["check", "--coverage"][..],
        &["check", "--ladder"],
        &["check", "--print=core"],
        &["run"],
        &["prove"],
    ] {
        let ended = verdic(&[flags, &[&file]].concat());
        assert_inert(flags[0], &(ended.out + &ended.err));
    }
    // verdic itself never uses this colour.
    let painted = verdic(&["check", &file, "--color", "always", "--coverage"]);
    assert!(painted.out.contains("\x1b[0m") && !painted.out.contains("\x1b[31m"), "{:?}", painted.out);
    let json = verdic(&["check", &file, "--json"]);
    assert_inert("JSON", &json.out);
    assert!(
        json.json()["checks"][0]["name"].as_str().is_some_and(|name| name.ends_with("\u{9b} \u{202e} '"))
    );
    // What is formatted is a file, not a report.
    assert!(crate::verdic_with(&["fmt", "-"], program().as_bytes()).out.contains("// \x1b[31m \u{202e}"));
}

#[test]
#[cfg(unix)]
#[ignore = "needs bash"]
fn the_printed_command_has_the_title() {
    let folder = Folder::new();
    let found = verdic(&["check", &folder.file("a.verdi", program()), "--no-tests"]);
    let (_, flags) =
        found.out.lines().find_map(|line| line.split_once("to repeat: verdic")).expect("it is printed");
    let command = format!("\"$0\" {flags}");
    let again =
        std::process::Command::new("bash").args(["-c", &command, env!("CARGO_BIN_EXE_verdic")]).output();
    assert_eq!(again.expect("there is a shell").stdout, found.out.as_bytes());
}

#[test]
fn files_have_no_markup_of_the_user() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", program());
    let [mermaid, text, svg, junit, sarif] =
        ["a.mmd", "a.txt", "a.svg", "a.xml", "a.sarif"].map(|name| folder.path(name));
    verdic(&["check", &file, "--out", &text]);
    verdic(&["check", &file, "--out", &mermaid, "--chart", &svg, "--junit", &junit, "--sarif", &sarif]);
    for name in ["a.mmd", "a.txt", "a.svg", "a.xml", "a.sarif"] {
        assert_inert(name, &folder.read(name));
    }
    for (name, markup) in [
        ("a.mmd", "$"),
        ("a.mmd", "`"),
        ("a.mmd", "]("),
        ("a.mmd", "<b>"),
        ("a.svg", "<b>"),
        ("a.xml", "<b>"),
    ] {
        assert!(!folder.read(name).contains(markup), "{name} has {markup}");
    }
    let log: Value = serde_json::from_str(&folder.read("a.sarif")).expect("it is JSON");
    let results = log["runs"][0]["results"].as_array().cloned().unwrap_or_default();
    let violation = results.iter().find(|result| result["ruleId"] == "violated").expect("it is found");
    let step = &violation["codeFlows"][0]["threadFlows"][0]["locations"][2]["location"];
    for message in [&violation["message"]["text"], &step["message"]["text"]] {
        assert!(message.as_str().is_some_and(|text| text.contains(r"{{0}} \[a\](http")), "{message}");
    }
}

#[test]
fn emitted_comments_stay_text() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", program());
    let ended = verdic(&["emit", &file, "--system", "S", "--out", &folder.path("s"), "--runtime", "."]);
    assert_eq!(ended.code, 0, "{}", ended.err);
    for name in ["src/a.rs", "src/b.rs", "tests/model_tests.rs"] {
        assert_inert(name, &folder.read(&format!("s/{name}")));
    }
    assert!(
        folder.read("s/src/a.rs").contains("/// ```text\n/// Says:\n///\n///     curl \\u{202e}\n/// ```\n")
    );
    assert!(folder.read("s/src/b.rs").contains("/// ````text\n/// ```\n/// no Rust\n/// ```\n/// ````\n"));
}

#[test]
fn variables_of_a_network_hide_none_of_itf() {
    let folder = Folder::new();
    let text = "network counted {\n  packets: bag\n  var step: int = 7\n  var packets: bool = true\n}\n\
                system S {\n  node N {}\n  invariant never: false\n}\ncheck \"c\" S { under counted }\n";
    verdic(&["check", &folder.file("a.verdi", text), "--out", &folder.path("a.itf.json")]);
    let itf: Value = serde_json::from_str(&folder.read("a.itf.json")).expect("it is JSON");
    assert_eq!(itf["vars"], json!(["step taken", "N", "packets in flight", "step", "packets"]));
    let values = ["step taken", "packets in flight", "step", "packets"].map(|var| &itf["states"][0][var]);
    assert_eq!(json!(values), json!(["start", [], { "#bigint": "7" }, true]));
}
