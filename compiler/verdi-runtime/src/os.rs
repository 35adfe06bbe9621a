//! Signals and limits of processes, which differ between operating systems.

use std::io::Result;

pub(crate) use system::{StopRequests, ignore_hangups, leave_process_group, link_to_standard_output, send};

/// What one process can tell another.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Signal {
    Terminate,
    Pause,
    Continue,
}

/// Lets this process open at least so many files, as far as its hard limit allows. Returns how many it may open.
#[cfg(unix)]
pub(crate) fn allow_open_files(needed: usize) -> usize {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limit = getrlimit(Resource::Nofile);
    let current = limit.current.unwrap_or(u64::MAX);
    let raised = (needed as u64).min(limit.maximum.unwrap_or(u64::MAX));
    let is_raised =
        raised > current && setrlimit(Resource::Nofile, Rlimit { current: Some(raised), ..limit }).is_ok();
    usize::try_from(if is_raised { raised } else { current }).unwrap_or(usize::MAX)
}

#[cfg(not(unix))]
pub(crate) fn allow_open_files(needed: usize) -> usize {
    needed
}

/// The number of files that this process has open, if the system says.
pub(crate) fn open_files() -> Option<usize> {
    // Reading the list takes one more.
    Some(std::fs::read_dir("/dev/fd").ok()?.count().saturating_sub(1))
}

/// Whether [`limit_file_size`] works on this system.
pub(crate) const CAN_LIMIT_FILE_SIZE: bool = cfg!(target_os = "linux");

/// Lets no file of a process grow beyond so many bytes.
#[cfg(target_os = "linux")]
pub(crate) fn limit_file_size(process: u32, bytes: u64) -> Result<()> {
    use rustix::process::{Resource, Rlimit, prlimit};
    prlimit(Some(system::pid(process)?), Resource::Fsize, Rlimit { current: Some(bytes), maximum: None })?;
    Ok(())
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn limit_file_size(_process: u32, _bytes: u64) -> Result<()> {
    Err(std::io::Error::other("only Linux can limit the files of another process"))
}

#[cfg(unix)]
mod system {
    use super::Signal;
    use rustix::process::{self, Pid};
    use std::io::{ErrorKind, Result};
    use std::path::Path;
    use tokio::process::Command;
    use tokio::signal::unix::{self, SignalKind, signal};

    /// SIGTERM and SIGINT, from the moment that this is made.
    pub(crate) struct StopRequests([unix::Signal; 2]);

    impl StopRequests {
        pub(crate) fn listen() -> Result<Self> {
            Ok(Self([signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?]))
        }

        pub(crate) async fn next(&mut self) {
            let [terminate, interrupt] = &mut self.0;
            tokio::select! { _ = terminate.recv() => {}, _ = interrupt.recv() => {} }
        }
    }

    /// Keeps SIGHUP from ending the process. Tokio never removes a handler, so nothing has to be kept.
    pub(crate) fn ignore_hangups() -> Result<()> {
        signal(SignalKind::hangup()).map(drop)
    }

    pub(super) fn pid(process: u32) -> Result<Pid> {
        i32::try_from(process).ok().and_then(Pid::from_raw).ok_or_else(|| ErrorKind::InvalidInput.into())
    }

    pub(crate) fn send(process: u32, signal: Signal) -> Result<()> {
        let signal = match signal {
            Signal::Terminate => process::Signal::TERM,
            Signal::Pause => process::Signal::STOP,
            Signal::Continue => process::Signal::CONT,
        };
        Ok(process::kill_process(pid(process)?, signal)?)
    }

    /// Keeps interrupts of the terminal from the process.
    pub(crate) fn leave_process_group(command: &mut Command) -> &mut Command {
        command.process_group(0)
    }

    pub(crate) fn link_to_standard_output(path: &Path) -> Result<()> {
        std::os::unix::fs::symlink("/dev/stdout", path)
    }
}

#[cfg(windows)]
mod system {
    use super::Signal;
    use std::io::{Error, Result};
    use std::path::Path;
    use tokio::process::Command;
    use tokio::signal::windows::{CtrlC, ctrl_c};

    /// Ctrl-C, from the moment that this is made.
    pub(crate) struct StopRequests(CtrlC);

    impl StopRequests {
        pub(crate) fn listen() -> Result<Self> {
            ctrl_c().map(Self)
        }

        pub(crate) async fn next(&mut self) {
            self.0.recv().await;
        }
    }

    pub(crate) fn ignore_hangups() -> Result<()> {
        Ok(())
    }

    pub(crate) fn send(_process: u32, _signal: Signal) -> Result<()> {
        Err(Error::other("Windows has no signals"))
    }

    /// The process stays in the group: no signal can stop it, so Ctrl-C has to reach it.
    pub(crate) fn leave_process_group(command: &mut Command) -> &mut Command {
        command
    }

    pub(crate) fn link_to_standard_output(_path: &Path) -> Result<()> {
        Err(Error::other("Windows has no file for the standard output"))
    }
}
