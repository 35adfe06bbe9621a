//! A command whose standard output cannot be written fails, unless the reader has gone away.

use crate::common::{Folder, counter};
use std::fs::File;
use std::process::{Command, Stdio};

/// The exit code and standard error of a command that reads a file and writes to `out`.
fn ended(args: &[&str], input: &str, out: impl Into<Stdio>) -> (Option<i32>, String) {
    let input = File::open(input).expect("the file was written");
    let output = Command::new(env!("CARGO_BIN_EXE_verdic")).args(args).stdin(input).stdout(out).output();
    let output = output.expect("the binary was built for this test");
    (output.status.code(), String::from_utf8(output.stderr).expect("it prints UTF-8"))
}

fn assert_fails_on_full_disk(args: &[&str], input: &str) {
    let full = File::options().write(true).open("/dev/full").expect("Linux has this device");
    let (code, err) = ended(args, input, full);
    assert_eq!(code, Some(2), "{args:?}: {err}");
    assert_eq!(err.matches("error: cannot write to standard output: ").count(), 1, "{args:?}: {err}");
}

#[test]
fn a_full_disk_is_an_error() {
    let folder = Folder::new();
    let holds = folder.file("holds.verdi", counter("bound input <= 2"));
    let fails = folder.file("fails.verdi", counter("holds low"));
    let commands: [&[&str]; 14] = [
        &["fmt", "-"],
        &["check", &holds],
        &["check", &fails],
        &["check", &holds, "--json"],
        &["check", &holds, "--print", "core"],
        &["run", &holds],
        &["watch", &holds],
        &["explore", &holds, "--port", "0"],
        &["guide"],
        &["explain", "V0419"],
        &["stdlib"],
        &["completions", "bash"],
        &["--help"],
        &["--version"],
    ];
    commands.into_iter().for_each(|args| assert_fails_on_full_disk(args, &holds));
}

#[test]
fn a_full_disk_is_an_error_of_the_language_server() {
    let folder = Folder::new();
    let request = r#"{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"capabilities":{}}}"#;
    let input = folder.file("input", format!("Content-Length: {}\r\n\r\n{request}", request.len()));
    assert_fails_on_full_disk(&["lsp"], &input);
}

#[test]
fn a_closed_pipe_is_no_error() {
    for command in ["guide", "--help"] {
        let (reader, writer) = std::io::pipe().expect("there is room for a pipe");
        drop(reader);
        assert_eq!(ended(&[command], "/dev/null", writer), (Some(0), String::new()), "{command}");
    }
}
