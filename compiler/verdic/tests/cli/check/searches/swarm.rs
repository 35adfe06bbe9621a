//! `check --swarm`.

use crate::{Folder, counter, verdic};

const TWO_PHASE: [&str; 4] = ["check", "tests/suite/peers/two_phase.verdi", "--check", "2pc(5)"];

#[test]
fn properties_without_violations_are_sampled() {
    for engine in ["jit", "interp"] {
        let ended = verdic(&[&TWO_PHASE[..], &["--swarm=2", "--engine", engine]].concat());
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
        for part in [
            "sampled",
            "holds in every world that the bitstate searches visited",
            "at least 8,832 worlds",
            "2 bitstate searches",
        ] {
            assert!(ended.out.contains(part), "{engine}: {part}: {}", ended.out);
        }
        let absent = ["exhaustive", "bounded"].iter().all(|verdict| !ended.out.contains(verdict));
        assert!(absent, "{engine}: {}", ended.out);
    }
}

#[test]
fn counterexamples_are_shrunk_and_repeatable() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", counter("  bound input <= 40\n  holds low"));
    let ended = verdic(&["check", &file, "--swarm", "--seed", "3", "--json"]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    let row = &ended.json()["checks"][0];
    assert_eq!(row["verdict"], "violated");
    assert_eq!(row["trace"].as_array().expect("steps").len(), 3, "the run is shrunk");
    let text = verdic(&["check", &file, "--swarm", "--seed", "3"]);
    assert!(text.out.contains("--swarm=4 --seed 3"), "{}", text.out);
}

#[test]
fn results_do_not_depend_on_the_number_of_workers() {
    let output = |workers: &str| {
        let ended = verdic(&[&TWO_PHASE[..], &["--swarm=3", "--seed", "7", "--workers", workers]].concat());
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
        ended.out
    };
    assert_eq!(output("1"), output("2"));
}

#[test]
fn goals_that_are_not_reached_are_inconclusive() {
    let folder = Folder::new();
    let file =
        folder.file("a.verdi", counter("  bound input <= 3\n  holds far\n  reaches never: Server.n == 7"));
    let ended = verdic(&["check", &file, "--swarm", "--json"]);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
    let json = ended.json();
    let rows = json["checks"].as_array().expect("a list");
    let verdict =
        |property: &str| &rows.iter().find(|row| row["property"] == property).expect("a row")["verdict"];
    assert_eq!((verdict("far"), verdict("never")), (&"sampled".into(), &"inconclusive".into()));
    let unbounded = folder.file("b.verdi", counter("  holds far"));
    for limit in [["--time", "0.000001"], ["--memory", "1MB"]] {
        let ended = verdic(&["check", &unbounded, "--swarm", limit[0], limit[1], "--json"]);
        assert_eq!(ended.code, 3, "{limit:?}: {}{}", ended.out, ended.err);
        let reason = format!("the search reached the {} limit", limit[0].trim_start_matches('-'));
        assert_eq!(ended.json()["checks"][0]["reason"], reason);
        assert!(ended.out.contains("unfinished bitstate searches"), "{limit:?}: {}", ended.out);
    }
}

#[test]
fn unsupported_options_are_rejected() {
    let folder = Folder::new();
    let kept = folder.path("kept");
    for flags in [
        &["--search", "dfs"][..],
        &["--simulate"],
        &["--symmetry", "auto"],
        &["--max-worlds", "5"],
        &["--checkpoint", &kept],
        &["--resume", &kept],
        &["--ladder"],
    ] {
        let ended = verdic(&[&TWO_PHASE[..], &["--swarm"], flags].concat());
        assert_eq!(ended.code, 2, "{flags:?}: {}{}", ended.out, ended.err);
        assert!(ended.err.contains("cannot be used with"), "{flags:?}: {}", ended.err);
    }
    let none = verdic(&[&TWO_PHASE[..], &["--swarm=0"]].concat());
    assert_eq!(none.code, 2, "{}", none.err);
}
