//! `--layer`: traces of the layers of transformed systems.

use crate::{Folder, verdic};

const TWO: &str = "examples/bank_layers_bug.verdi";

fn printed(args: &[&str]) -> String {
    let ended = verdic(args);
    assert!(ended.code < 2, "{}{}", ended.out, ended.err);
    ended.out
}

/// The output, without the path of the folder.
fn printed_in(folder: &Folder, args: &[&str]) -> String {
    let mut out = printed(args);
    // Commands have the path in quotes on Windows.
    for path in args.iter().filter(|arg| arg.starts_with(&folder.path(""))) {
        out = out.replace(&format!("\"{path}\""), path);
    }
    out.replace(&folder.path(""), "")
}

#[test]
fn files_show_the_folded_steps_of_an_infinite_run() {
    let folder = Folder::new();
    let file = "tests/transcripts/layers/infinite_run.verdi";
    for (format, mark) in [("mermaid", "loop forever"), ("text", "step of reliable")] {
        let out = folder.path(format);
        printed(&["check", file, "--layer", "inner", "--out", &out, "--format", format]);
        assert!(folder.read(format).contains(mark), "{}", folder.read(format));
    }
}

#[test]
fn all_layers_are_shown_by_default() {
    let all = printed(&["check", TWO]);
    assert_eq!(printed(&["check", TWO, "--layer", "all"]), all);
    // A system without transformers has one layer.
    let bare = ["check", "examples/lock_server_bug.verdi"];
    for layer in ["outer", "inner"] {
        let again =
            |text: String| text.lines().filter(|line| !line.contains("verdic check")).collect::<String>();
        assert_eq!(again(printed(&[&bare[..], &["--layer", layer]].concat())), again(printed(&bare)));
    }
    assert_eq!(verdic(&["check", TWO, "--layer", "middle"]).code, 2);
}

#[test]
fn written_traces_have_all_layers() {
    let folder = Folder::new();
    let trace = folder.path("trace.json");
    let svg = folder.path("chart.svg");
    let args = ["check", TWO, "--layer", "inner", "--out", &trace, "--chart", &svg];
    printed(&args);
    assert!(!folder.read("chart.svg").contains("Numbered"), "{}", folder.read("chart.svg"));
    assert!(folder.read("chart.svg").contains("1 step of seq_num(persist)"), "{}", folder.read("chart.svg"));
    let replayed = printed(&["check", TWO, "--replay", &trace, "--layer", "inner"]);
    assert!(replayed.contains("(1 step of seq_num(persist))"), "{replayed}");
    assert!(!replayed.contains("Numbered"), "{replayed}");
    let json = verdic(&["check", TWO, "--layer", "inner", "--json"]).json();
    let check = &json["checks"][0];
    assert_eq!(check["trace"].as_array().map(Vec::len), Some(4), "{check:#}");
    assert_eq!(check["layer"], "inner");
    let steps: Vec<_> =
        check["layer_trace"].as_array().expect("a list").iter().map(|s| &s["event"]).collect();
    assert_eq!(steps, ["input", "folded", "deliver", "deliver"]);
    assert!(verdic(&["check", TWO, "--json"]).json()["checks"][0].get("layer_trace").is_none());
}

#[test]
fn runs_scripts_and_tests_show_a_layer() {
    let folder = Folder::new();
    let file = "examples/batching.verdi";
    let script = folder.file(
        "script",
        "input Go at Asker\ntimeout flush at Asker\ndeliver Batch([Add]) from Asker to Counter\n",
    );
    insta::assert_snapshot!(printed_in(&folder, &["run", file, "--script", &script, "--layer", "inner"]));
    let run = printed(&["run", file, "--seed", "4", "--layer", "inner"]);
    assert!(run.contains("of batched)") && !run.contains("Batch("), "{run}");
    assert!(run.contains("--layer inner"), "{run}");
    let text = std::fs::read_to_string(format!("../../{file}")).expect("the example is there");
    let test = "\ntest \"none\" for batched(Tally) under timed {\n  input Go at Asker\n  timeout flush at Asker\n  \
                expect Counter.total == 1\n}\n";
    let file = folder.file("batching.verdi", text + test);
    let failed = printed(&["run", &file, "--tests", "--layer", "inner"]);
    assert!(failed.contains("(1 step of batched)") && !failed.contains("Batch("), "{failed}");
}
