//! The servers that tests start for themselves.

pub(crate) mod postgres;

use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

/// How long a server may take for anything, also on a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// Finds a program on the path or in one of these folders. Panics if there is none.
pub(crate) fn installed(name: &str, folders: impl IntoIterator<Item = PathBuf>) -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut candidates = std::env::split_paths(&path).chain(folders).map(|folder| folder.join(name));
    candidates.find(|candidate| candidate.is_file()).unwrap_or_else(|| panic!("{name} is not installed"))
}

/// A port of loopback on which nothing listens, and which no other test gets.
pub(crate) fn free_port() -> u16 {
    crate::ports::free_ports(1)
}

/// A running server. It ends when this is dropped.
pub(crate) struct Server {
    child: Child,
    stop: Signal,
}

impl Server {
    /// Starts a server that the signal `stop` ends, together with its children.
    pub(crate) fn start(command: &mut Command, stop: Signal) -> Self {
        let child = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        Self { child: child.expect("the server is installed"), stop }
    }

    /// Repeats `connect` until the server is ready.
    pub(crate) fn connect<T>(&mut self, connect: impl Fn() -> Option<T>) -> T {
        let started = Instant::now();
        loop {
            if let Some(connection) = connect() {
                return connection;
            }
            assert_eq!(self.child.try_wait().expect("it is a child"), None, "the server has ended");
            assert!(started.elapsed() < PATIENCE, "the server accepts no connection");
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            let _ = kill_process(Pid::from_child(&self.child), self.stop);
            let _ = self.child.wait();
        }
    }
}
