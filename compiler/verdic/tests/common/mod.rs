//! Helpers that the test executables share.

#![allow(dead_code, reason = "each executable uses only some of the helpers")]

#[cfg(unix)]
pub(crate) mod book;
pub(crate) mod solvers;
pub(crate) mod workers;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

/// The results of a command.
pub(crate) struct Ended {
    /// The exit code.
    pub(crate) code: i32,
    /// Standard output.
    pub(crate) out: String,
    /// Standard error.
    pub(crate) err: String,
}

impl Ended {
    /// Whether standard output has a phrase, wherever its lines are wrapped.
    pub(crate) fn says(&self, phrase: &str) -> bool {
        self.out.split_whitespace().collect::<Vec<_>>().join(" ").contains(phrase)
    }

    /// The JSON object on standard output.
    pub(crate) fn json(&self) -> serde_json::Value {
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

/// The root of the repository.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Runs `verdic` at the root of the repository.
pub(crate) fn verdic(args: &[&str]) -> Ended {
    verdic_with(args, b"")
}

/// Runs `verdic` with standard input.
pub(crate) fn verdic_with(args: &[&str], input: &[u8]) -> Ended {
    verdic_in(&[], args, input)
}

/// Runs `verdic` with environment variables. It finds no SMT solver unless they include `PATH`.
pub(crate) fn verdic_in(environment: &[(&str, &str)], args: &[&str], input: &[u8]) -> Ended {
    let mut child = Command::new(env!("CARGO_BIN_EXE_verdic"))
        .args(args)
        .env("PATH", solvers::path_without_solvers())
        .envs(environment.iter().copied())
        .current_dir(root())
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
pub(crate) struct Folder(pub(crate) tempfile::TempDir);

impl Folder {
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().expect("there is room for a folder"))
    }

    pub(crate) fn path(&self, name: &str) -> String {
        self.0.path().join(name.replace('/', std::path::MAIN_SEPARATOR_STR)).display().to_string()
    }

    /// Writes a file. Returns its path.
    pub(crate) fn file(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        let path = PathBuf::from(self.path(name));
        std::fs::write(&path, content).expect("the folder can be written to");
        path.display().to_string()
    }

    pub(crate) fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).expect("the file was written")
    }
}

/// Programs whose many checks take seconds together. The quick tests only check their types, and
/// `system::large_models` requires their verdicts.
pub(crate) const SLOW_PROGRAMS: [&str; 4] = [
    "tests/suite/lang/services_isolation.verdi",
    "tests/suite/lang/services_pools.verdi",
    "tests/suite/lang/services_queries.verdi",
    "tests/suite/transformers/sessions/once.verdi",
];

/// A counter. `low` fails after 3 steps, `high` after 30, and `far` after more than a search can reach.
pub(crate) const COUNTER: &str = r#"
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

pub(crate) fn counter(check: &str) -> String {
    format!("{COUNTER}\ncheck \"a counter\" Counter {{\n  under async\n{check}\n}}\n")
}

/// Does to a process what Ctrl-C does.
#[cfg(unix)]
pub(crate) fn interrupt(child: &std::process::Child) {
    let kill = Command::new("sh").args(["-c", "kill -INT \"$0\"", &child.id().to_string()]).status();
    assert!(kill.expect("there is a shell").success());
}
