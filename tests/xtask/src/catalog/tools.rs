//! The programs besides Rust that some tests need.

use std::env;
use std::ffi::OsString;

use anyhow::{Context, Result};

use crate::repository::{command, root};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Tool {
    pub(crate) name: &'static str,
    /// A shell command that succeeds if the tool is installed.
    probe: &'static str,
}

const TOOLS: &[Tool] = &[
    Tool { name: "bash", probe: "command -v bash" },
    Tool { name: "cvc5", probe: "command -v cvc5" },
    Tool { name: "java", probe: "command -v javac && ls /usr/share/java/postgresql.jar" },
    Tool { name: "node", probe: "command -v node" },
    Tool { name: "npm", probe: "command -v npm" },
    Tool { name: "postgresql", probe: "command -v initdb || ls /usr/lib/postgresql/*/bin/initdb" },
    Tool { name: "procps", probe: "command -v ps && command -v pgrep" },
    Tool { name: "psycopg", probe: "python3 -c 'import psycopg'" },
    Tool { name: "psycopg_pool", probe: "python3 -c 'import psycopg_pool'" },
    Tool { name: "python", probe: "python3 -c 'import sys; assert sys.version_info >= (3, 10)'" },
    Tool { name: "redis", probe: "command -v redis-server" },
    Tool { name: "valgrind", probe: "command -v valgrind" },
    Tool { name: "z3", probe: "command -v z3" },
];

impl Tool {
    #[cfg(test)]
    pub(crate) const ABSENT: Self = Self { name: "absent", probe: "false" };

    pub(crate) fn named(name: &str) -> Result<Self> {
        let found = TOOLS.iter().find(|tool| tool.name == name).copied();
        found.with_context(|| format!("the tool `{name}` is unknown: add it to {}", file!()))
    }

    pub(crate) fn is_installed(self) -> bool {
        let probed = command("sh").args(["-c", self.probe]).env("PATH", search_path()).output();
        probed.is_ok_and(|output| output.status.success())
    }
}

/// The `PATH` of the tests. It begins with the folder into which `.ci/install` puts Python's packages and z3.
pub(crate) fn search_path() -> OsString {
    let mut path = root().join("target/python/bin").into_os_string();
    path.push(":");
    path.push(env::var_os("PATH").unwrap_or_default());
    path
}
