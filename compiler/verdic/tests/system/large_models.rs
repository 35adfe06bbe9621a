//! The programs of the suite that are too large for the quick tests have their verdicts.

use crate::common::{SLOW_PROGRAMS, root};
use crate::verdic;

/// Programs for the symbolic search and for random runs, whose tests check them.
const CHECKED_ELSEWHERE: [&str; 2] = ["leases.verdi", "raft_everything.verdi"];

#[test]
#[ignore = "long"]
fn slow_programs_have_their_verdicts() {
    for path in SLOW_PROGRAMS {
        let ended = verdic(&["check", path, "--json", "--workers", "1"]);
        assert_eq!(ended.code, 0, "see `verdic check {path}`\n{}", ended.err);
        assert!(!ended.out.contains("This is a bug in verdic"), "see `verdic check {path}`");
    }
}

#[test]
#[ignore = "long"]
fn large_programs_have_their_verdicts() {
    for entry in root().join("tests/suite/large").read_dir().expect("the folder can be read") {
        let path = entry.expect("the folder can be read").path();
        if CHECKED_ELSEWHERE.iter().any(|name| path.ends_with(name)) {
            continue;
        }

        let flags: &[&str] = if path.ends_with("raft.verdi") { &["--reduce"] } else { &[] };
        let ended = verdic(&[&["check", &path.to_string_lossy()], flags].concat());
        assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    }
}
