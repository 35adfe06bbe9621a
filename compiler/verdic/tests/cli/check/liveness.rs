//! Liveness properties.

use crate::{Folder, verdic};

const LIVE: &str = "examples/lock_server_live.verdi";
const BUG: &str = "examples/lock_server_live_bug.verdi";
const STARVES: &str = "one may wait forever";

#[test]
fn engines_and_numbers_of_workers_have_the_same_results() {
    for file in [LIVE, BUG] {
        let output = |flags: &[&str]| {
            let ended = verdic(&[&["check", file], flags].concat());
            assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
            let again = |line: &&str| !line.contains("verdic check");
            ended.out.lines().filter(again).collect::<Vec<_>>().join("\n")
        };
        let one = output(&["--workers", "1"]);
        assert_eq!(one, output(&["--workers", "2"]));
        assert_eq!(one, output(&["--engine", "interp"]));
    }
}

#[test]
fn an_infinite_run_can_be_replayed() {
    let folder = Folder::new();
    let trace = folder.path("trace.json");
    let ended = verdic(&["check", BUG, "--check", STARVES, "--out", &trace, "--format", "json"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    let replayed = verdic(&["check", BUG, "--replay", &trace]);
    assert_eq!(replayed.code, 0, "{}{}", replayed.out, replayed.err);
    assert!(
        replayed.out.contains("granted fails") && replayed.out.contains("repeat forever"),
        "{}",
        replayed.out
    );
    // A run that does not return to the start of its loop is finite, so no liveness property fails.
    let text = folder.read("trace.json");
    let broken = folder.file("broken.json", text.replace("\"loop\": ", "\"loop\": 1"));
    let replayed = verdic(&["check", BUG, "--replay", &broken]);
    assert!(replayed.out.contains("no property fails"), "{}", replayed.out);
}

#[test]
fn every_format_shows_the_start_of_the_loop() {
    let folder = Folder::new();
    for (format, mark) in [
        ("text", "from here on, steps"),
        ("json", "\"loop\""),
        ("itf", "\"loop\""),
        ("mermaid", "loop forever"),
    ] {
        let out = folder.path(format);
        let ended = verdic(&["check", BUG, "--check", STARVES, "--out", &out, "--format", format]);
        assert_eq!(ended.code, 0, "{format}: {}", ended.err);
        assert!(folder.read(format).contains(mark), "{format}: {}", folder.read(format));
    }
    let chart = folder.path("chart.svg");
    assert_eq!(verdic(&["check", BUG, "--check", STARVES, "--chart", &chart]).code, 0);
    assert!(folder.read("chart.svg").contains("repeat forever"));
}

#[test]
#[ignore = "long"]
fn stopped_searches_are_inconclusive() {
    for flag in ["--max-worlds=20", "--memory=1"] {
        let ended = verdic(&["check", LIVE, "--check", "everybody", flag]);
        assert_eq!(ended.code, 3, "{flag}: {}{}", ended.out, ended.err);
    }
}

#[test]
fn options_that_leave_out_steps_are_rejected() {
    let folder = Folder::new();
    let disk = folder.path("disk");
    for flags in
        [&["--simulate"][..], &["--swarm"], &["--collapse", "drops"], &["--disk", &disk, "--memory", "2GiB"]]
    {
        let ended = verdic(&[&["check", LIVE], flags].concat());
        assert_eq!(ended.code, 2, "{flags:?}: {}{}", ended.out, ended.err);
        assert!(ended.err.contains("V0706"), "{flags:?}: {}", ended.err);
    }
    let auto = ["--symmetry", "auto", "--collapse", "auto"];
    assert_eq!(verdic(&[&["check", LIVE], &auto[..]].concat()).code, 0);
}

#[test]
fn nodes_may_be_declared_symmetric() {
    let program = |goal: u32| {
        format!(
            "system Clocks {{
               node Clock[3] {{
                 input Tick
                 state n: int = 0
                 on input Tick when n < 1 {{ n += 1 }}
               }}
               liveness ticks(c in Clock): eventually c.n == {goal}
             }}
             check \"c\" Clocks {{ under async; symmetric Clock; holds ticks }}"
        )
    };
    let folder = Folder::new();
    for (goal, code) in [(1, 0), (2, 1)] {
        let ended = verdic(&["check", &folder.file("clocks.verdi", program(goal))]);
        assert_eq!(ended.code, code, "{}{}", ended.out, ended.err);
    }
}
