//! `check`: exit codes, reports, and the options that no other file is about.

use crate::{Folder, counter, verdic};

#[test]
fn the_lock_server_has_its_verdicts() {
    let ended = verdic(&["check", "examples/lock_server.verdi"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("mutual_exclusion"), "{}", ended.out);
    assert!(ended.out.contains("bounded"), "{}", ended.out);
    assert!(!ended.out.contains('\u{1b}'), "colours without a terminal");
}

#[test]
fn violations_exit_with_1_and_have_a_shortest_run() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", counter("  bound input <= 4\n  holds low, high"));
    let ended = verdic(&["check", &file]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    let json = verdic(&["check", &file, "--json"]).json();
    let checks = json["checks"].as_array().expect("a list").clone();
    let row = |property: &str| checks.iter().find(|row| row["property"] == property).expect("a row").clone();
    assert_eq!(row("low")["verdict"], "violated");
    assert_eq!(row("low")["expected"], false);
    assert_eq!(row("low")["trace"].as_array().expect("steps").len(), 3);
    assert_eq!(row("high")["verdict"], "bounded");
    assert_eq!(row("high")["expected"], true);
}

#[test]
fn json_output_has_the_counts() {
    let ended = verdic(&["check", "tests/suite/peers/two_phase.verdi", "--check", "2pc(3)", "--json"]);
    assert_eq!(ended.code, 0, "{}", ended.err);
    let json = ended.json();
    let row = &json["checks"][0];
    assert_eq!(row["name"], "2pc(3)");
    assert_eq!(row["property"], "consistent");
    assert_eq!(row["verdict"], "exhaustive");
    assert_eq!(row["expected"], true);
    assert_eq!(row["distinct"], 288);
    for count in ["transitions", "levels", "elapsed_ms", "seed"] {
        assert!(row[count].is_number(), "{count}: {row}");
    }
}

#[test]
fn stopped_searches_are_inconclusive_and_exit_with_3() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", counter("  holds far"));
    for limit in [["--max-worlds", "5"], ["--time", "0.000001"], ["--memory", "1MB"]] {
        let ended = verdic(&["check", &file, limit[0], limit[1], "--json"]);
        assert_eq!(ended.code, 3, "{limit:?}: {}{}", ended.out, ended.err);
        assert_eq!(ended.json()["checks"][0]["verdict"], "inconclusive", "{limit:?}");
    }
    // A depth limit is a bound of the check. It does not stop the search early.
    let bounded = verdic(&["check", &file, "--depth", "5", "--json"]);
    assert_eq!((bounded.code, &bounded.json()["checks"][0]["verdict"]), (0, &"bounded".into()));
}

#[test]
#[ignore = "long"]
fn counterexamples_of_generic_refinements_show_the_lifted_worlds() {
    let library = std::fs::read_to_string(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../stdlib/transformers/seq_num.verdi"
    ))
    .expect("it is there");
    let wrong = library
        .replace("transformer seq_num(", "transformer careless(")
        .replace("network duplicating", "network copying");
    let wrong =
        wrong.replace("to duplicating", "to copying").replace("if !has(before, number) {", "if true {");
    assert_ne!(wrong, library);
    let folder = Folder::new();
    let file = folder.file("careless.verdi", &wrong);
    let ended = verdic(&["check", &file, "--generic", "careless", "--depth", "5"]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("the last step does not correspond to steps of Anything"), "{}", ended.out);
    assert!(ended.out.contains("the lifted world changes:"), "{}", ended.out);
    assert!(ended.out.contains("--generic careless"), "{}", ended.out);
    let right = verdic(&["check", "--generic", "ghost"]);
    assert_eq!(right.code, 0, "{}{}", right.out, right.err);
    let unknown = verdic(&["check", "--generic", "careful"]);
    assert_eq!(unknown.code, 2);
    assert!(unknown.err.contains("there is no transformer `careful`"), "{}", unknown.err);
}

#[test]
fn wrong_programs_exit_with_2_and_report_a_code() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", "system S { node N { state x: int = \"a\" } }\n");
    let ended = verdic(&["check", &file]);
    assert_eq!(ended.code, 2);
    assert!(ended.err.contains("V03"), "{}", ended.err);
    assert_eq!(ended.out, "");
    let missing = verdic(&["check", &folder.path("nowhere.verdi")]);
    assert_eq!(missing.code, 2);
    assert!(missing.err.contains("nowhere.verdi"), "{}", missing.err);
}

#[test]
fn wrong_options_exit_with_2() {
    for args in [
        vec!["check"],
        vec!["frobnicate"],
        vec!["check", "examples/lock_server.verdi", "--under", "nowhere"],
        vec!["check", "examples/lock_server.verdi", "--check", "no such check"],
        vec!["check", "examples/lock_server.verdi", "--search", "sideways"],
        vec!["check", "examples/lock_server.verdi", "--collapse", "drops", "--replay", "trace.json"],
        vec!["explain", "V9999"],
        vec!["stdlib", "nowhere"],
    ] {
        let ended = verdic(&args);
        assert_eq!(ended.code, 2, "{args:?}: {}{}", ended.out, ended.err);
        assert!(!ended.err.is_empty(), "{args:?} says nothing");
    }
}

#[test]
fn the_ladder_names_the_first_network_with_a_violation() {
    let folder = Folder::new();
    let file = folder.file(
        "lock.verdi",
        std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../tests/suite/contract/1_lock_server.verdi"
        ))
        .expect("the contract is there"),
    );
    let ended = verdic(&["check", &file, "--ladder", "--check", "safe when packets", "--json"]);
    let json = ended.json();
    let text = json["ladder"].to_string();
    for network in ["sync", "async", "flaky", "busy", "crash"] {
        assert!(text.contains(network), "{network}: {text}");
    }
    let shown = verdic(&["check", &file, "--ladder", "--check", "safe when packets"]);
    assert!(shown.out.contains("drop <= 1 under flaky; broken from busy on"), "{}", shown.out);
}

#[test]
fn reports_have_what_the_ladder_found() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", counter("  bound input <= 4\n  holds low"));
    let [junit, sarif, trace] = ["out.xml", "out.sarif", "out.json"].map(|name| folder.path(name));
    let ended = verdic(&[
        "check", &file, "--ladder", "--junit", &junit, "--sarif", &sarif, "--out", &trace, "--json",
    ]);
    assert_eq!(ended.code, 0, "{}", ended.err);
    let xml = folder.read("out.xml");
    assert!(xml.contains("tests=\"5\" failures=\"0\"") && xml.contains("skipped=\"5\""), "{xml}");
    assert!(xml.contains("a counter: low under sync") && xml.contains("message=\"violated\""), "{xml}");
    let sarif: serde_json::Value = serde_json::from_str(&folder.read("out.sarif")).expect("SARIF is JSON");
    let result = &sarif["runs"][0]["results"][0];
    assert_eq!((&result["ruleId"], &result["level"]), (&"breaks".into(), &"note".into()), "{sarif}");
    let replayed = verdic(&["check", &file, "--replay", &trace]);
    assert!(replayed.out.contains("low fails"), "{}{}", replayed.out, replayed.err);
}

#[test]
fn junit_and_sarif_are_written() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", counter("  bound input <= 4\n  holds low"));
    let (junit, sarif) = (folder.path("out.xml"), folder.path("out.sarif"));
    let ended = verdic(&["check", &file, "--junit", &junit, "--sarif", &sarif]);
    assert_eq!(ended.code, 1, "{}", ended.err);
    let xml = folder.read("out.xml");
    assert!(
        xml.contains("<testsuite") && xml.contains("failures=\"1\"") && xml.contains("a counter"),
        "{xml}"
    );
    let sarif: serde_json::Value = serde_json::from_str(&folder.read("out.sarif")).expect("SARIF is JSON");
    assert_eq!(sarif["version"], "2.1.0");
    assert_eq!(sarif["runs"][0]["results"].as_array().map(Vec::len), Some(1), "{sarif}");
}

#[test]
fn the_same_seed_prints_the_same_bytes() {
    let run = |seed| {
        let args =
            ["check", "examples/lock_server_bug.verdi", "--search", "random", "--runs", "50", "--seed", seed];
        let ended = verdic(&args);
        ended
            .out
            .lines()
            .filter(|line| !line.contains(" s)") && !line.contains("ms"))
            .collect::<Vec<_>>()
            .join("\n")
    };
    assert_eq!(run("3"), run("3"));
}

#[test]
fn every_intermediate_form_can_be_printed() {
    for form in ["tokens", "ast", "hir", "core"] {
        let ended = verdic(&["check", "examples/ping_pong.verdi", "--print", form]);
        assert_eq!(ended.code, 0, "{form}: {}", ended.err);
        assert!(ended.out.lines().count() > 5, "{form}: {}", ended.out);
    }
}

#[test]
fn under_names_the_network_of_the_check_s_own_file() {
    let folder = Folder::new();
    let file = |name: &str, rules: &str, claim: &str| {
        let text = format!(
            "network mine {{
  packets: bag
  {rules}
}}
system Sys{name} {{
  node Server {{
    input Up
    state n: int = 0
    on input Up {{ n := n + 1 }}
  }}
  invariant none: Server.n == 0
}}
check \"{name}\" Sys{name} {{
  under mine
  {claim} none
}}
"
        );
        folder.file(&format!("{name}.verdi"), text)
    };
    let silent = file("silent", "", "holds");
    let busy = file(
        "busy",
        "fair rule input(n in nodes, i in inputs(n)) { input i at n }",
        "bound input <= 1\n  violates",
    );
    let ended = verdic(&["check", &silent, &busy, "--under", "mine"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
}
