//! The repeated rounds of long runs are folded.

use crate::{Folder, verdic};

const COUNT: &str = "tests/transcripts/runs/fold.verdi";
const FOLD: &str = "98 more rounds";

#[test]
fn all_steps_shows_every_round() {
    let all = verdic(&["check", COUNT, "--all-steps"]).out;
    assert!(all.contains("50 → 51") && !all.contains(FOLD), "{all}");
}

#[test]
fn files_for_people_have_the_same_folds() {
    let folder = Folder::new();
    let written = |flags: &[&str], name: &str| {
        let path = folder.path(name);
        verdic(&[&["check", COUNT][..], flags, &[path.as_str()][..]].concat());
        folder.read(name)
    };

    for (flag, name) in [("--chart", "run.svg"), ("--out", "run.mmd"), ("--out", "run.txt")] {
        assert!(written(&[flag], name).contains(FOLD), "{name}");
        assert!(!written(&["--all-steps", flag], name).contains(FOLD), "{name}");
    }
    assert!(written(&["--out"], "run.html").contains(FOLD));
    assert_eq!(written(&["--out"], "run.json").matches("input Add at Counter").count(), 194);
}
