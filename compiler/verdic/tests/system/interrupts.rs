//! Ctrl-C.

use crate::interrupt;
use std::io::Write;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::time::Duration;

/// Starts a command that reads its program from standard input, which stays open.
fn reading(args: &[&str]) -> (Child, ChildStdin) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_verdic"))
        .args(args)
        .stdin(Stdio::piped())
        .spawn()
        .expect("the binary was built for this test");
    let mut input = child.stdin.take().expect("it is a pipe");
    // No pipe holds so much, so the command has begun to read, and waits for more.
    input.write_all(&[b' '; 1 << 17]).expect("it reads");
    (child, input)
}

#[test]
fn the_first_interrupt_ends_a_check_that_is_not_compiled_yet() {
    let (mut child, _input) = reading(&["check", "/dev/stdin"]);
    interrupt(&child);
    assert_eq!(child.wait().expect("it ends").code(), Some(3));
}

#[test]
fn a_second_interrupt_ends_a_command_that_does_not_search() {
    let (mut child, _input) = reading(&["fmt", "-"]);
    interrupt(&child);
    std::thread::sleep(Duration::from_millis(200));
    assert!(child.try_wait().expect("it can be asked").is_none());
    interrupt(&child);
    assert_eq!(child.wait().expect("it ends").code(), Some(3));
}
