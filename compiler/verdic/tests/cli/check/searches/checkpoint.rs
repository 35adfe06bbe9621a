//! `check --checkpoint` and `--resume`.

use crate::{Folder, verdic};
use serde_json::Value as Json;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const LOCKS: &str = "tests/suite/peers/lock.verdi";

/// The results that are the same in every run of a search.
fn counts(json: &Json) -> Vec<Json> {
    let check = &json["checks"][0];
    ["verdict", "distinct", "transitions", "levels", "limits"].map(|what| check[what].clone()).to_vec()
}

#[test]
fn a_stopped_search_can_be_resumed() {
    let folder = Folder::new();
    let file = folder.path("a search");
    let whole = verdic(&["check", LOCKS, "--check", "lock(3, 2)", "--json"]);
    let first =
        verdic(&["check", LOCKS, "--check", "lock(3, 2)", "--max-worlds", "2000", "--checkpoint", &file]);
    assert_eq!(first.code, 3);
    assert!(first.out.replace("\n        ", " ").contains("continues this search"), "{}", first.out);
    for workers in ["1", "2"] {
        let args =
            ["check", LOCKS, "--check", "lock(3, 2)", "--json", "--workers", workers, "--resume", &file];
        let rest = verdic(&args);
        assert_eq!(rest.code, 0, "{}", rest.err);
        assert_eq!(counts(&rest.json()), counts(&whole.json()));
    }
}

#[test]
fn a_search_with_choices_can_be_resumed() {
    let (folder, check) = (Folder::new(), ["check", "examples/saga.verdi", "--json", "--no-reduce"]);
    let file = folder.path("a search");
    assert_eq!(verdic(&[&check[..], &["--max-worlds", "100", "--checkpoint", &file]].concat()).code, 3);
    let rest = verdic(&[&check[..], &["--resume", &file]].concat());
    assert_eq!(rest.code, 0, "{}", rest.err);
    assert_eq!(counts(&rest.json()), counts(&verdic(&check).json()));
}

#[test]
fn a_checkpoint_of_another_version_is_refused() {
    let saved = "compiler/verdic/tests/cli/check/searches/checkpoint/released.saved";
    let refused = verdic(&["check", LOCKS, "--check", "lock(2, 2)", "--resume", saved]);
    assert!(refused.code == 2 && refused.err.contains("another version of verdic"), "{}", refused.err);
}

/// Stops a search with some flags, and requires that it then ends as a whole one does. Returns the notes.
fn assert_resumes(search: &[&str], stop: &[&str]) -> String {
    let folder = Folder::new();
    let file = folder.path("search");
    let search = [&["check", "--json", "--verbose", "--no-tests", "--symbolic=off"], search].concat();
    let first = verdic(&[&search[..], stop, &["--checkpoint", &file]].concat());
    assert_eq!(first.code, 3, "{search:?}: {}{}", first.out, first.err);

    let whole = verdic(&search).json();
    let rest = verdic(&[&search[..], &["--resume", &file]].concat());
    assert_eq!(rest.code, 0, "{search:?}: {}", rest.err);
    assert_eq!(counts(&rest.json()), counts(&whole), "{search:?}");
    rest.json()["checks"][0]["notes"].to_string()
}

#[test]
#[ignore = "long"]
fn a_checkpoint_has_every_reduction() {
    let models = "compiler/verdic/tests/cli/check/searches/checkpoint/reductions.verdi";
    for (check, stop, note) in [
        ("declared", "--max-worlds=100", "swapping `Voter`"),
        ("strict", "--max-worlds=100", "swapping `Voter`"),
        ("ids", "--max-worlds=30", "swapping `Teller`"),
        ("values", "--max-worlds=10", "Put.value"),
    ] {
        let notes = assert_resumes(&[models, "--check", check, "--reduce"], &[stop]);
        assert!(notes.contains(note), "{check}: {notes}");
    }

    // It has lazy and eager steps, canonical tickets, and automatic symmetry.
    let notes =
        assert_resumes(&["compiler/bench/waiting/job_queue.verdi", "--reduce"], &["--max-worlds=6000"]);
    assert!(notes.contains("swapping"), "{notes}");

    // This symmetry counts the worlds that it leaves out. A limit on worlds would rule it out.
    let notes = assert_resumes(&[models, "--check", "automatic"], &["--memory=3M"]);
    assert!(notes.contains("visited"), "{notes}");
}

#[test]
fn a_search_with_all_data_is_resumed_with_all_data() {
    let folder = Folder::new();
    let saved = folder.path("saved");
    let check = ["check", "compiler/bench/waiting/job_queue.verdi", "--bound=input=1", "--json"];
    verdic(&[&check[..], &["--no-reduce", "--max-worlds=500", "--checkpoint", &saved]].concat());

    let resumed = verdic(&[&check[..], &["--resume", &saved, "--max-worlds=1000"]].concat());
    assert!(resumed.code == 3 && !resumed.out.contains("unread"), "{}{}", resumed.out, resumed.err);
}

#[test]
fn unusable_checkpoints_are_rejected() {
    let folder = Folder::new();
    let file = folder.path("search");
    verdic(&["check", LOCKS, "--check", "lock(2, 2)", "--max-worlds", "100", "--checkpoint", &file]);
    let bytes = fs::read(&file).expect("there is a checkpoint");
    let cut = folder.file("cut", &bytes[..bytes.len() / 2]);
    let mut other = bytes.clone();
    other[bytes.len() / 3] ^= 16;
    let other = folder.file("other", &other);
    let (nowhere, text) = (folder.path("nowhere"), folder.file("text", "something else altogether"));
    let two: &[&str] = &["--check", "lock(2, 2)"];
    let cases: [(&[&str], &str, &str); 10] = [
        (two, &cut, "it is damaged"),
        (two, &other, "it is damaged"),
        (two, &nowhere, "it cannot be read"),
        (two, &text, "it is not a checkpoint"),
        (
            &["--check", "lock(3, 2)"],
            &file,
            "its check differs: \"lock(2, 2)\" in the checkpoint, \"lock(3, 2)\" now",
        ),
        (&["--check", "lock(2, 2)", "--under", "sync"], &file, "its network differs"),
        (&["--check", "lock(2, 2)", "--bound", "deliver=3"], &file, "its list of bounds differs"),
        (&["--check", "lock(2, 2)", "--depth", "9"], &file, "its depth differs"),
        (&["--check", "lock(2, 2)", "--engine", "interp"], &file, "with `--engine jit`"),
        (&[], &file, "but there are 5"),
    ];
    for (flags, from, why) in cases {
        let args: Vec<&str> =
            ["check", LOCKS, "--resume", from].into_iter().chain(flags.iter().copied()).collect();
        let ended = verdic(&args);
        assert_eq!(ended.code, 2, "{flags:?}: {}{}", ended.out, ended.err);
        assert!(ended.err.contains(why), "{why}: {}", ended.err);
    }
    assert_eq!(fs::read(&file).expect("it is still there"), bytes);
}

#[test]
fn a_checkpoint_replaces_no_other_file() {
    let folder = Folder::new();
    let save = |file: &str| {
        verdic(&["check", LOCKS, "--check", "lock(2, 2)", "--max-worlds", "100", "--checkpoint", file])
    };
    let refused = save(&folder.file("notes", "my notes"));
    assert!(refused.code == 2 && refused.err.contains("exists and is not a checkpoint"), "{}", refused.err);
    folder.file("search.tmp", "more notes");
    // An empty file is replaced, and then the checkpoint.
    let file = folder.file("search", "");
    assert!([save(&file), save(&file)].iter().all(|ended| ended.out.contains("--resume")));
    assert_eq!([folder.read("notes"), folder.read("search.tmp")], ["my notes", "more notes"]);
    assert_eq!(fs::read_dir(folder.path(".")).expect("it exists").count(), 3);
}

/// A random number generator (xorshift).
struct Random(u64);

impl Random {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % bound
    }
}

#[test]
#[ignore = "long"]
fn a_search_that_is_killed_repeatedly_ends_with_the_same_results() {
    let search = ["check", LOCKS, "--check", "lock(3, 4)", "--count-all", "--json"];
    let begun = Instant::now();
    let whole = counts(&verdic(&search).json());
    let took = begun.elapsed();
    assert_eq!(whole[1], 3_360_735);
    let folder = Folder::new();
    let (file, beside) = (folder.path("search"), folder.path("search.tmp"));
    let (mut random, mut killed, mut writing) = (Random(20_240_229), 0, 0);
    for round in 0..10 {
        let mut flags = vec!["--checkpoint", &file, "--checkpoint-every", "0.02"];
        flags.extend(["--workers", if round % 2 == 0 { "1" } else { "2" }]);
        if Path::new(&file).exists() {
            flags.extend(["--resume", &file]);
        }
        let mut child = Command::new(env!("CARGO_BIN_EXE_verdic"))
            .args(search.iter().chain(&flags))
            .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("the binary was built for this test");
        // The process needs some time to start. Then it runs for up to a fifth of the time of the search.
        let wait = Duration::from_millis(150) + took.mul_f64(random.below(1000) as f64 / 5000.0);
        std::thread::sleep(wait);
        match child.try_wait().expect("it can be asked after") {
            None => killed += 1,
            Some(status) => assert_eq!(status.code(), Some(0), "round {round}: it was refused"),
        }
        let _ = child.kill();
        child.wait().expect("it has ended");
        writing += usize::from(Path::new(&beside).exists());
    }
    println!("{killed} of 10 were killed, {writing} while a checkpoint was written");
    // The first search may have been timed beside another job, which makes all waits longer.
    assert!(killed >= 2, "only {killed} were killed before they ended");
    assert!(Path::new(&file).exists(), "none had come to a checkpoint");
    for workers in ["1", "2"] {
        let flags = ["--workers", workers, "--resume", &file];
        let args: Vec<&str> = search.into_iter().chain(flags).collect();
        let ended = verdic(&args);
        assert_eq!(ended.code, 0, "{}", ended.err);
        assert_eq!(counts(&ended.json()), whole);
    }
}
