//! The processes of the user: how they start, what they print, and that none of them stays.

#[cfg(unix)]
mod tree;

use std::collections::VecDeque;
use std::io::{self, PipeWriter, Read, Write};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

/// How much of its last output is kept for each process.
const OUTPUT_MAX: usize = 1 << 14;

/// How long the output that a process has written may take to be read.
const OUTPUT_TIME: Duration = Duration::from_secs(5);

/// What the leader of a process group runs. Its input is the id of a member. When that input ends, which is at
/// the latest when `verdic` does, it kills the group. Before, it kills what the member has started in other groups.
const GUARD: &str = r#"
    end() { for child in $(children $1); do end $child; done; kill -s KILL $1; }
    read member; read nothing
    [ "$(group $member)" = $$ ] && end $member
    kill -s KILL 0
"#;

/// The functions with which the guard finds the children and the group of a process.
const LOOKUPS: &str = if cfg!(target_os = "linux") { LOOKUPS_IN_PROC } else { LOOKUPS_WITH_PS };
const LOOKUPS_IN_PROC: &str = "
    children() { cat /proc/$1/task/*/children; }
    group() { set -- $(sed 's/.*) //' /proc/$1/stat); echo $3; }
";
const LOOKUPS_WITH_PS: &str = "
    children() { pgrep -P $1; }
    group() { echo $(ps -o pgid= -p $1); }
";

/// A command of the shell, with all that it has started. They are killed when this is dropped.
pub(super) struct Process {
    child: Child,
    guard: Child,
    /// Its standard output and error. We write a NUL there to learn when all before it has been read.
    pipe: PipeWriter,
    printed: Arc<(Mutex<Printed>, Condvar)>,
}

#[derive(Default)]
struct Printed {
    last: VecDeque<u8>,
    /// Whether earlier output has been dropped.
    is_cut: bool,
    nuls: usize,
}

impl Process {
    pub(super) fn start(command: &str, folder: &Path, environment: &[(String, String)]) -> io::Result<Self> {
        let mut guard = Command::new("sh");
        guard.arg("-c").arg([LOOKUPS, GUARD].concat());
        let mut guard =
            family::spawn(guard.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()), None)?;
        let (mut reader, pipe) = io::pipe()?;
        let mut shell = Command::new("sh");
        shell
            .args(["-c", command])
            .current_dir(folder)
            .envs(environment.iter().map(|(name, value)| (name, value)));
        let child = family::spawn(
            shell.stdin(Stdio::null()).stdout(pipe.try_clone()?).stderr(pipe.try_clone()?),
            Some(&guard),
        )?;
        // It fails only if the command has killed its group, which shows as its end.
        let _ = guard.stdin.as_mut().map(|input| writeln!(input, "{}", child.id()));
        let printed: Arc<(Mutex<Printed>, Condvar)> = Arc::default();
        let shared = Arc::clone(&printed);
        std::thread::spawn(move || {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = reader.read(&mut buffer) {
                shared.0.lock().unwrap_or_else(PoisonError::into_inner).add(&buffer[..length]);
                shared.1.notify_all();
            }
        });
        Ok(Self { child, guard, pipe, printed })
    }

    /// How the command has ended, if it has.
    pub(super) fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// The end of what it has printed.
    pub(super) fn output(&mut self) -> String {
        let (printed, grown) = &*self.printed;
        let lock = || printed.lock().unwrap_or_else(PoisonError::into_inner);
        let before = lock().nuls;
        let is_marked = self.pipe.write_all(&[0]).is_ok();
        let waited =
            grown.wait_timeout_while(lock(), OUTPUT_TIME, |printed| is_marked && printed.nuls == before);
        let (mut printed, _) = waited.unwrap_or_else(PoisonError::into_inner);
        printed.text()
    }
}

impl Printed {
    fn add(&mut self, bytes: &[u8]) {
        self.nuls += bytes.iter().filter(|byte| **byte == 0).count();
        self.last.extend(bytes.iter().filter(|byte| **byte != 0));
        self.is_cut |= self.last.len() > OUTPUT_MAX;
        self.last.drain(..self.last.len().saturating_sub(OUTPUT_MAX));
    }

    /// A line that has lost its start becomes `…`, because the rest of a secret could not be recognized.
    fn text(&mut self) -> String {
        let mut text = String::from_utf8_lossy(self.last.make_contiguous()).trim_end().to_owned();
        if self.is_cut {
            text.replace_range(..text.find('\n').unwrap_or(text.len()), "…");
        }
        text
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
    use super::tree::descendants;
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

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader};

    #[test]
    fn a_line_that_was_cut_is_not_shown() {
        let mut printed = Printed::default();
        printed.add(b"token=Zebra9Quux7\n");
        assert_eq!(printed.text(), "token=Zebra9Quux7");

        let filler = "x".repeat(OUTPUT_MAX - "Quux7\n".len());
        printed.add(filler.as_bytes());
        assert_eq!(printed.text(), format!("…\n{filler}"));

        printed.add(filler.as_bytes());
        assert_eq!(printed.text(), "…");
    }

    #[test]
    #[ignore = "needs procps"]
    fn the_guard_kills_a_child_that_has_left_the_group() {
        for lookups in [LOOKUPS_IN_PROC, LOOKUPS_WITH_PS] {
            let mut guard = Command::new("sh");
            guard.arg("-c").arg([lookups, GUARD].concat()).stdin(Stdio::piped()).stderr(Stdio::null());
            let mut guard = family::spawn(&mut guard, None).unwrap();

            let mut member = Command::new("sh");
            member.args(["-c", "exec 3<&0; setsid sh -c 'echo ready; read line; echo alive' <&3 & wait"]);
            member.stdin(Stdio::piped()).stdout(Stdio::piped());
            let mut member = family::spawn(&mut member, Some(&guard)).unwrap();
            let mut lines = BufReader::new(member.stdout.take().unwrap()).lines();
            assert_eq!(lines.next().unwrap().unwrap(), "ready");

            // Waiting for a process closes its input.
            writeln!(guard.stdin.as_mut().unwrap(), "{}", member.id()).unwrap();
            guard.wait().unwrap();
            member.wait().unwrap();
            assert!(lines.next().is_none(), "{lookups}");
        }
    }
}
