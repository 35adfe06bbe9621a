//! Which searches say what has never happened.

use crate::{Ended, Folder, verdic};

const NOTE: &str = "note: `on input Return` of `Client`";

fn check(flags: &[&str]) -> Ended {
    let file = "tests/transcripts/never/handlers.verdi";
    verdic(&[&["check", file, "--check", "noted: a handler", "--under", "flaky"], flags].concat())
}

#[test]
fn every_complete_search_has_the_note_and_no_other_does() {
    let folder = Folder::new();
    let disk = folder.path(".");
    for flags in [
        &["--workers", "1"][..],
        &["--workers", "4"],
        &["--reduce"],
        &["--symmetry", "auto"],
        &["--collapse", "drops"],
        &["--collapse", "dead"],
        &["--symbolic", "on"],
        &["--search", "dfs"],
        &["--disk", &disk],
    ] {
        let ended = check(flags);
        assert!(ended.code == 0 && ended.says(NOTE), "{flags:?}: {}{}", ended.out, ended.err);
        assert_eq!(ended.out.matches(" never ").count(), 1, "{flags:?}: {}", ended.out);
    }

    let saved = folder.path("saved");
    for (flags, code) in [
        (&["--search", "random", "--runs", "5"][..], 0),
        (&["--max-worlds", "5", "--checkpoint", &saved], 3),
        (&["--resume", &saved], 0),
    ] {
        let ended = check(flags);
        assert!(ended.code == code && !ended.says(" never "), "{flags:?}: {}{}", ended.out, ended.err);
    }
}
