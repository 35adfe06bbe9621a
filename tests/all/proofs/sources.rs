//! The texts of programs: files, and the protocols with the bugs of `tests/proofs/protocols/bugs.txt`.

use std::path::Path;
use verdi_tests::{programs, root, shown};

/// The name and the text of a program.
pub(super) type Source = (String, String);

const BUGS: &str = include_str!("../../proofs/protocols/bugs.txt");

fn read(path: &Path) -> Source {
    (shown(path), std::fs::read_to_string(path).unwrap())
}

/// The programs below some folders of the repository.
pub(super) fn files(folders: &[&str]) -> Vec<Source> {
    folders.iter().flat_map(|folder| programs(folder)).map(|path| read(&path)).collect()
}

/// A file of `tests/proofs/protocols`.
pub(super) fn protocol(name: &str) -> Source {
    read(&root().join(format!("tests/proofs/protocols/{name}.verdi")))
}

/// The files of `tests/proofs/protocols`, and each protocol with its bug.
pub(super) fn all_protocols() -> Vec<Source> {
    [files(&["tests/proofs/protocols"]), protocols_with_bugs()].concat()
}

/// One program for each section of `bugs.txt`.
pub(super) fn protocols_with_bugs() -> Vec<Source> {
    BUGS.split("\n[").skip(1).map(apply_bug).collect()
}

fn apply_bug(section: &str) -> Source {
    let (name, body) = section.split_once("]\n").expect("a section begins with `[name]`");
    let paragraphs: Vec<&str> = body.split("\n\n").collect();
    let [_description, changes @ .., check] = &paragraphs[..] else {
        panic!("the bug of `{name}` needs a description and a check");
    };

    let (_, original) = protocol(name);
    let (system, _) = original.split_once("\ncheck ").expect("a protocol ends with its check");
    let is_code = |line: &&str| !line.is_empty() && !line.trim_start().starts_with("//");
    let mut text = join_lines(system.lines().filter(is_code));

    for change in changes {
        let old = lines_without(change, '+');
        assert_eq!(text.matches(old.as_str()).count(), 1, "`{name}` must have this exactly once:{old}");
        text = text.replace(old.as_str(), &lines_without(change, '-'));
    }

    text.push_str(check);
    (format!("{name} with its bug"), text)
}

/// One side of a change: the lines that do not begin with `sign`, without their first column.
fn lines_without(change: &str, sign: char) -> String {
    join_lines(change.lines().filter(|line| !line.starts_with(sign)).map(|line| &line[1..]))
}

/// The result begins and ends with a line break, so it matches only whole lines.
fn join_lines<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    let mut text = String::from("\n");
    for line in lines {
        text.push_str(line);
        text.push('\n');
    }
    text
}
