//! Runs the commands of `verdic` and checks their output and exit codes.

#![expect(clippy::expect_used, reason = "a failed expectation fails the test")]

mod advice;
#[cfg(unix)]
mod book;
mod check;
mod checkpoint;
mod codes;
mod coverage;
mod deployed;
mod disk;
#[cfg(unix)]
mod drive;
mod emit;
mod explain;
mod extern_machines;
mod files;
mod fmt;
mod guide;
mod help;
mod histories;
mod hosts;
#[cfg(unix)]
mod interrupts;
mod ladder;
mod large_programs;
mod large_searches;
mod layer;
#[cfg(target_os = "linux")]
mod limits;
mod liveness;
#[cfg(target_os = "linux")]
mod lost_output;
mod lsp;
mod malformed_input;
mod many_waits;
mod never;
mod new;
mod overrides;
mod prove;
mod prove_arguments;
#[cfg(unix)]
mod prove_limits;
mod requirements;
mod run;
#[cfg(unix)]
mod servers;
#[cfg(unix)]
mod services;
mod shortcuts;
#[cfg(unix)]
mod solvers;
mod swarm;
mod symbolic;
mod symmetry;
mod time;
mod trace_check;
mod traces;
mod upgrades;
mod users_text;
mod verdicts;
mod waiting;
mod workbench;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

/// The results of a command.
struct Ended {
    /// The exit code.
    code: i32,
    /// Standard output.
    out: String,
    /// Standard error.
    err: String,
}

impl Ended {
    /// The JSON object on standard output.
    fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("not JSON: {error}\n{}", self.out))
    }
}

impl From<Output> for Ended {
    fn from(output: Output) -> Self {
        Self {
            code: output.status.code().expect("no signal ended it"),
            out: String::from_utf8(output.stdout).expect("it prints UTF-8"),
            err: String::from_utf8(output.stderr).expect("it prints UTF-8"),
        }
    }
}

/// Runs `verdic` at the root of the repository.
fn verdic(args: &[&str]) -> Ended {
    verdic_with(args, b"")
}

/// The same, with standard input.
fn verdic_with(args: &[&str], input: &[u8]) -> Ended {
    verdic_in(&[], args, input)
}

/// The same, with variables of the environment.
fn verdic_in(environment: &[(&str, &str)], args: &[&str], input: &[u8]) -> Ended {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut child = Command::new(env!("CARGO_BIN_EXE_verdic"))
        .args(args)
        .envs(environment.iter().copied())
        .current_dir(root)
        .env_remove("RUST_BACKTRACE")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary was built for this test");
    // A command that does not read its input may end before it is written.
    let _ = child.stdin.take().expect("it is piped").write_all(input);
    child.wait_with_output().expect("the binary ends").into()
}

/// A temporary folder.
struct Folder(tempfile::TempDir);

impl Folder {
    fn new() -> Self {
        Self(tempfile::tempdir().expect("there is room for a folder"))
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// Writes a file. Returns its path.
    fn file(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        let path = PathBuf::from(self.path(name));
        std::fs::write(&path, content).expect("the folder can be written to");
        path.display().to_string()
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).expect("the file was written")
    }
}

/// A counter. `low` fails after 3 steps, `high` after 30, and `far` after more than a search can reach.
const COUNTER: &str = r#"
system Counter {
  node Server {
    input Up | Down
    state n: int = 0
    on input Up { n := n + 1 }
    on input Down { n := n - 1 }
  }
  invariant low: Server.n < 3
  invariant high: Server.n < 30
  invariant far: Server.n < 1000000
}
"#;

fn counter(check: &str) -> String {
    format!("{COUNTER}\ncheck \"a counter\" Counter {{\n  under async\n{check}\n}}\n")
}

/// Does to a process what Ctrl-C does.
#[cfg(unix)]
fn interrupt(child: &std::process::Child) {
    let kill = Command::new("sh").args(["-c", "kill -INT \"$0\"", &child.id().to_string()]).status();
    assert!(kill.expect("there is a shell").success());
}
