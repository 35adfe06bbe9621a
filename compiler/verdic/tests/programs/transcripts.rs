//! Runs the commands in the first comments of a program, and compares their output with the snapshot beside
//! it.
//!
//! ```text
//! // $ verdic check hotel.verdi --check "one key"
//! //   exit 3: inconclusive bounded V0751
//! ```
//!
//! The line below a command is written by hand, so that accepting a snapshot cannot bless a wrong result. It
//! has the exit code, the verdict of each row, and then the code of each warning or error.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::common::solvers::path_without_solvers;
use crate::common::{Ended, root};
use crate::read;

const VERDICTS: [&str; 11] = [
    "agrees",
    "bounded",
    "confirmed",
    "differs",
    "exhaustive",
    "inconclusive",
    "proved",
    "reached",
    "sampled",
    "unreached",
    "violated",
];

pub(crate) fn assert_transcript(path: &str) {
    let text = read(path);
    let file = root().join(path);
    let folder = file.parent().expect("a program is in a folder");

    let mut transcript = String::new();
    let mut comments = text.lines().map_while(|line| line.strip_prefix("//")).map(str::trim);
    while let Some(comment) = comments.next() {
        let Some(command) = comment.strip_prefix("$ verdic ") else { continue };
        let ended = run(command, folder);
        let output = format!("$ verdic {command}\n{}{}\n", ended.err, ended.out);
        assert_eq!(Some(summary(&ended).as_str()), comments.next(), "{output}");
        transcript += &output;
    }
    assert!(!transcript.is_empty(), "its first comments have no `$ verdic …`");

    let name = file.file_stem().expect("a program has a name").to_string_lossy();
    insta::with_settings!({ snapshot_path => folder, prepend_module_to_snapshot => false, omit_expression => true }, {
        insta::assert_snapshot!(name.as_ref(), transcript);
    });
}

fn run(command: &str, folder: &Path) -> Ended {
    Command::new(env!("CARGO_BIN_EXE_verdic"))
        .args(shlex::split(command).expect("the quotes of a command are closed"))
        .args(command.starts_with("check ").then_some("--no-progress"))
        .current_dir(folder)
        .env("PATH", path_without_solvers())
        .stdin(Stdio::null())
        .output()
        .expect("the binary was built for this test")
        .into()
}

/// The line that must stand below the command.
fn summary(ended: &Ended) -> String {
    let mut words = Vec::new();
    for line in ended.out.lines() {
        if let [mark, word, ..] = line.split_whitespace().collect::<Vec<_>>()[..]
            && line.starts_with(&format!("  {mark} "))
            && mark.chars().count() == 1
            && VERDICTS.contains(&word)
        {
            words.push(word);
        }
    }

    for line in ended.err.lines().chain(ended.out.lines()).map(str::trim_start) {
        let code = line.strip_prefix("warning[").or_else(|| line.strip_prefix("error["));
        words.extend(code.and_then(|rest| rest.split_once(']')).map(|(code, _)| code));
    }

    if words.is_empty() {
        return format!("exit {}", ended.code);
    }
    format!("exit {}: {}", ended.code, words.join(" "))
}
