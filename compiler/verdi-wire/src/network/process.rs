//! The processes of the user: how they start, what they print, and that none of them stays.

use std::collections::VecDeque;
use std::io::{self, Read};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// How much of its last output is kept for each process, and how much of that an error shows.
const OUTPUT_MAX: usize = 1 << 14;
const LINES_SHOWN: usize = 20;

/// How long the last output of a process that has ended may take.
const OUTPUT_TIME: Duration = Duration::from_millis(200);

/// A command of the shell, with all that it has started. They are killed when this is dropped.
pub(super) struct Process {
    child: Child,
    /// The leader of their process group. It kills the group when its input ends, which is at the latest when
    /// `verdic` does, however that happens.
    guard: Child,
    output: Arc<Mutex<VecDeque<u8>>>,
    reader: JoinHandle<()>,
}

impl Process {
    pub(super) fn start(command: &str, folder: &Path, environment: &[(String, String)]) -> io::Result<Self> {
        let mut guard = Command::new("sh");
        guard
            .args(["-c", "read line; kill -s KILL 0"])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let guard = family::spawn(&mut guard, None)?;
        let (mut pipe, printed) = io::pipe()?;
        let mut shell = Command::new("sh");
        shell
            .args(["-c", command])
            .current_dir(folder)
            .envs(environment.iter().map(|(name, value)| (name, value)));
        let child = family::spawn(
            shell.stdin(Stdio::null()).stdout(printed.try_clone()?).stderr(printed),
            Some(&guard),
        )?;
        let output: Arc<Mutex<VecDeque<u8>>> = Arc::default();
        let kept = Arc::clone(&output);
        let reader = std::thread::spawn(move || {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = pipe.read(&mut buffer) {
                let mut kept = kept.lock().unwrap_or_else(PoisonError::into_inner);
                kept.extend(&buffer[..length]);
                let excess = kept.len().saturating_sub(OUTPUT_MAX);
                kept.drain(..excess);
            }
        });
        Ok(Self { child, guard, output, reader })
    }

    /// How the command has ended, if it has.
    pub(super) fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// The last lines that it has printed.
    pub(super) fn output(&mut self) -> Vec<String> {
        let began = Instant::now();
        while self.status().is_some() && !self.reader.is_finished() && began.elapsed() < OUTPUT_TIME {
            std::thread::sleep(Duration::from_millis(1));
        }
        let mut kept = self.output.lock().unwrap_or_else(PoisonError::into_inner);
        let text = String::from_utf8_lossy(kept.make_contiguous());
        let lines: Vec<&str> = text.trim_end().lines().collect();
        lines[lines.len().saturating_sub(LINES_SHOWN)..].iter().map(|line| line.replace('\t', "  ")).collect()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        family::kill(&mut self.guard, &mut self.child);
    }
}

pub(super) use family::Orphanage;

#[cfg(unix)]
mod family {
    use rustix::process::{
        Pid, Signal, WaitOptions, getpid, kill_process, kill_process_group, waitpgid, waitpid,
    };
    use std::io;
    use std::os::unix::process::CommandExt;
    use std::process::{Child, Command};

    /// Starts a process in the group of a leader, or in a new one. Ctrl-C in the terminal reaches neither.
    pub(super) fn spawn(command: &mut Command, leader: Option<&Child>) -> io::Result<Child> {
        command.process_group(leader.map_or(0, |leader| leader.id().cast_signed())).spawn()
    }

    /// Kills a group, and the descendants of a member that have left it. Errors mean that they have ended before.
    pub(super) fn kill(leader: &mut Child, member: &mut Child) {
        let is_alive = matches!(member.try_wait(), Ok(None));
        let others = if is_alive { descendants(Pid::from_child(member)) } else { Vec::new() };
        let group = Pid::from_child(leader);
        let _ = kill_process_group(group, Signal::KILL);
        let _ = member.kill();
        others.iter().for_each(|pid| _ = kill_process(*pid, Signal::KILL));
        let _ = (member.wait(), leader.wait());
        while waitpgid(group, WaitOptions::empty()).is_ok() {}
        others.iter().for_each(|pid| _ = waitpid(Some(*pid), WaitOptions::empty()));
    }

    /// The processes below one, parents first. Only Linux lists them.
    fn descendants(root: Pid) -> Vec<Pid> {
        let with_parent = |entry: std::fs::DirEntry| {
            let pid = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
            // "pid (name) state parent …", where the name may contain anything.
            let stat = std::fs::read(entry.path().join("stat")).ok()?;
            let stat = String::from_utf8_lossy(&stat);
            Some((pid, Pid::from_raw(stat.rsplit(')').next()?.split_whitespace().nth(1)?.parse().ok()?)?))
        };
        let all: Vec<(Pid, Pid)> =
            std::fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(with_parent).collect();
        let mut found = vec![root];
        let mut next = 0;
        while let Some(&parent) = found.get(next).filter(|_| found.len() <= all.len()) {
            found.extend(all.iter().filter(|(_, own)| *own == parent).map(|(pid, _)| *pid));
            next += 1;
        }
        found.split_off(1)
    }

    /// While it exists, processes that lose their parents become children of `verdic`. It kills them at its end.
    pub(in crate::network) struct Orphanage {
        /// The processes that were below `verdic` before, and are not ours to kill.
        strangers: Vec<Pid>,
    }

    impl Orphanage {
        pub(in crate::network) fn open() -> Self {
            // Without it, a process that has left both its group and its parent stays.
            #[cfg(target_os = "linux")]
            let _ = rustix::process::set_child_subreaper(Some(getpid()));
            Self { strangers: descendants(getpid()) }
        }
    }

    impl Drop for Orphanage {
        fn drop(&mut self) {
            let mut orphans = descendants(getpid());
            orphans.retain(|pid| !self.strangers.contains(pid));
            orphans.iter().for_each(|pid| _ = kill_process(*pid, Signal::KILL));
            orphans.iter().for_each(|pid| _ = waitpid(Some(*pid), WaitOptions::empty()));
        }
    }
}

#[cfg(not(unix))]
mod family {
    use std::io;
    use std::process::{Child, Command};

    pub(super) fn spawn(_: &mut Command, _: Option<&Child>) -> io::Result<Child> {
        Err(io::Error::other("`verdic drive` needs Linux or macOS"))
    }

    pub(super) fn kill(_: &mut Child, _: &mut Child) {}

    pub(in crate::network) struct Orphanage;

    impl Orphanage {
        pub(in crate::network) fn open() -> Self {
            Self
        }
    }
}
