//! `run`: random runs, scripts and tests.

use crate::{Folder, verdic};

#[test]
fn runs_depend_on_the_seed_alone() {
    let run = |seed: &str| verdic(&["run", "examples/lock_server.verdi", "--seed", seed, "--steps", "20"]);
    let first = run("1");
    assert_eq!(first.code, 0, "{}", first.err);
    assert_eq!(first.out, run("1").out);
    assert!(["2", "3", "4", "5"].iter().any(|seed| run(seed).out != first.out), "every seed runs the same");
}

#[test]
fn a_script_selects_the_steps() {
    let folder = Folder::new();
    let script = folder.file("steps", "input Acquire at Client[0]\ndeliver Lock from Client[0] to Server\n");
    let args = [
        "run",
        "examples/lock_server.verdi",
        "--system",
        "LockServ(clients: 2)",
        "--under",
        "async",
        "--script",
        &script,
    ];
    let ended = verdic(&args);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("Lock"), "{}", ended.out);
    let wrong = folder.file("wrong", "deliver Lock from Client[0] to Server\n");
    let ended = verdic(&[
        "run",
        "examples/lock_server.verdi",
        "--system",
        "LockServ(clients: 2)",
        "--under",
        "async",
        "--script",
        &wrong,
    ]);
    assert_ne!(ended.code, 0, "a step that is not possible was taken: {}", ended.out);
}

#[test]
fn only_tests_are_run() {
    let ended = verdic(&["run", "examples/lock_server.verdi", "--tests"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("the second client waits its turn"), "{}", ended.out);
    let folder = Folder::new();
    let wrong = folder.file("a.verdi", "system S {\n  node N {\n    state x: int = 1\n  }\n}\ntest \"no\" for S under async {\n  expect N.x == 2\n}\n");
    assert_eq!(verdic(&["run", &wrong, "--tests"]).code, 1);
    assert_eq!(verdic(&["check", &wrong]).code, 1);
}

#[test]
fn a_run_takes_no_input_that_is_ignored() {
    let mut releases = 0;
    for system in ["LockServ(clients: 3)", "seq_num(LockServ(clients: 3))"] {
        for seed in 0..10 {
            let run = verdic(&[
                "run",
                "examples/lock_server.verdi",
                "--system",
                system,
                "--seed",
                &seed.to_string(),
            ])
            .out;
            assert_eq!(
                run.matches("input Release").count(),
                run.matches("held: true → false").count(),
                "{run}"
            );
            releases += usize::from(run.contains("input Release"));
        }
    }
    assert!(releases >= 15, "{releases}");
}

#[test]
fn a_run_is_shown_once_and_ends_when_nothing_has_an_effect() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", "system S {\n  node N {\n    input Go\n    state gone: bool = false\n    on input Go when !gone { gone := true }\n  }\n}\n");
    let ended = verdic(&["run", &file, "--out", &folder.path("run.txt")]);
    assert_eq!(ended.out.matches(" Go").count(), 1, "{}", ended.out);
    assert!(ended.out.contains("no possible step has an effect"), "{}", ended.out);
    assert!(folder.read("run.txt").starts_with("S under async, seed 0"));
    assert_eq!(verdic(&["run", &file, "--out", &file]).code, 2);
}

#[test]
fn json_has_the_run_and_what_it_violates() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", crate::counter("  only Up"));
    let ended = verdic(&["run", &file, "--json"]);
    let report = ended.json();
    assert_eq!((ended.code, &report["exit_code"]), (1, &1.into()));
    assert_eq!(report["checks"][0]["length"], 3);
    assert_eq!(report["checks"][1]["property"], "low");
    assert_eq!(verdic(&["check", &file, "--replay", &folder.file("run.json", ended.out)]).code, 1);

    assert_eq!(verdic(&["run", &file, "--json", "--under", "nothing"]).json()["exit_code"], 2);
    let tests = verdic(&["run", "examples/lock_server.verdi", "--tests", "--json"]).json();
    assert_eq!(tests["tests"][0]["outcome"], "passed");
}
