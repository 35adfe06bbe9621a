//! Waiting for a process, and asking the system what it used.

#![expect(unsafe_code, reason = "the standard library does not tell what a process used")]

use std::io;
use std::process::Child;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use super::Run;

/// Waits for the end of a process, or ends it at the limit. The result has no output.
pub(super) fn finish(child: &Child, start: Instant, limit: Duration) -> io::Result<Run> {
    let process = libc::pid_t::try_from(child.id()).map_err(io::Error::other)?;
    let watch = Watch::start(process, limit);
    let ended = wait_for_end(process);
    let seconds = start.elapsed().as_secs_f64();
    // The process is not reaped before the watch has ended, so that its number is not another's meanwhile.
    let stopped = watch.end();
    ended?;
    let (status, usage) = reap(process)?;
    let failure = if stopped {
        Some(format!("stopped after {} s", limit.as_secs()))
    } else if libc::WIFEXITED(status) {
        Some(libc::WEXITSTATUS(status)).filter(|code| *code != 0).map(|code| format!("exit code {code}"))
    } else {
        Some(format!("signal {}", libc::WTERMSIG(status)))
    };
    Ok(Run {
        seconds,
        processor_seconds: span(usage.ru_utime) + span(usage.ru_stime),
        memory: resident(&usage),
        failure,
        output: String::new(),
    })
}

/// Ends a process that takes too long.
struct Watch {
    ended: Sender<()>,
    thread: thread::JoinHandle<bool>,
}

impl Watch {
    fn start(process: libc::pid_t, limit: Duration) -> Watch {
        let (ended, wait) = channel::<()>();
        let thread = thread::spawn(move || {
            let late = wait.recv_timeout(limit) == Err(RecvTimeoutError::Timeout);
            if late {
                // SAFETY: it is a child that has not been reaped.
                unsafe { libc::kill(process, libc::SIGKILL) };
            }
            late
        });
        Watch { ended, thread }
    }

    /// Whether the process was stopped.
    fn end(self) -> bool {
        // It may have gone already.
        let _ = self.ended.send(());
        self.thread.join().unwrap_or(false)
    }
}

/// Waits for a process, and leaves it to be reaped.
fn wait_for_end(process: libc::pid_t) -> io::Result<()> {
    let id = process.unsigned_abs();
    loop {
        // SAFETY: all zero bytes are a `siginfo_t`, and the call writes no more than one.
        let ended = unsafe {
            let mut info: libc::siginfo_t = std::mem::zeroed();
            libc::waitid(libc::P_PID, id, &raw mut info, libc::WEXITED | libc::WNOWAIT)
        };
        if ended == 0 {
            return Ok(());
        }
        let error = io::Error::last_os_error();
        if error.kind() != io::ErrorKind::Interrupted {
            return Err(error);
        }
    }
}

fn reap(process: libc::pid_t) -> io::Result<(libc::c_int, libc::rusage)> {
    let mut status = 0;
    // SAFETY: all zero bytes are a `rusage`.
    let mut usage: libc::rusage = unsafe { std::mem::zeroed() };
    // SAFETY: both places are valid for what is written to them.
    let reaped = unsafe { libc::wait4(process, &raw mut status, 0, &raw mut usage) };
    if reaped == process { Ok((status, usage)) } else { Err(io::Error::last_os_error()) }
}

fn span(time: libc::timeval) -> f64 {
    time.tv_sec as f64 + time.tv_usec as f64 / 1e6
}

fn resident(usage: &libc::rusage) -> u64 {
    let unit = if cfg!(target_os = "macos") { 1 } else { 1024 };
    u64::try_from(usage.ru_maxrss).unwrap_or(0) * unit
}
