//! Ctrl-C.

use crate::interrupt;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::Duration;

#[test]
fn a_second_interrupt_ends_a_command_that_does_not_search() {
    let mut child = Command::new(env!("CARGO_BIN_EXE_verdic"))
        .args(["check", "/dev/stdin"])
        .stdin(Stdio::piped())
        .spawn()
        .expect("the binary was built for this test");
    let mut input = child.stdin.take().expect("it is a pipe");
    // No pipe holds so much, so the command has begun to read, and waits for more.
    input.write_all(&[b' '; 1 << 17]).expect("it reads");
    interrupt(&child);
    std::thread::sleep(Duration::from_millis(200));
    assert!(child.try_wait().expect("it can be asked").is_none());
    interrupt(&child);
    assert_eq!(child.wait().expect("it ends").code(), Some(3));
}
