//! Finds the processes that a process has started, whichever group they are in.

use rustix::process::Pid;
use std::process::{Command, Stdio};

#[derive(PartialEq)]
struct Entry {
    pid: Pid,
    parent: Pid,
}

/// The processes below one, parents first.
pub(super) fn descendants(root: Pid) -> Vec<Pid> {
    // A container may lack `ps`, and macOS has no `/proc`.
    let all = if cfg!(target_os = "linux") { list_in_proc() } else { list_with_ps().unwrap_or_default() };

    let mut found = vec![root];
    let mut next = 0;
    while let Some(&parent) = found.get(next).filter(|_| found.len() <= all.len()) {
        found.extend(all.iter().filter(|entry| entry.parent == parent).map(|entry| entry.pid));
        next += 1;
    }
    found.split_off(1)
}

fn list_in_proc() -> Vec<Entry> {
    let read = |folder: std::fs::DirEntry| {
        let pid = parse_pid(folder.file_name().to_str()?)?;
        // "pid (name) state parent …", where the name may contain anything.
        let stat = std::fs::read(folder.path().join("stat")).ok()?;
        let stat = String::from_utf8_lossy(&stat);
        let parent = parse_pid(stat.rsplit(')').next()?.split_whitespace().nth(1)?)?;
        Some(Entry { pid, parent })
    };
    std::fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(read).collect()
}

fn list_with_ps() -> Option<Vec<Entry>> {
    let ps =
        Command::new("ps").args(["-A", "-o", "pid=", "-o", "ppid="]).stdout(Stdio::piped()).spawn().ok()?;
    // `ps` lists itself as our child, but its id is free for another process once it has ended.
    let own = Pid::from_child(&ps);
    let output = ps.wait_with_output().ok()?;

    let read = |line: &str| {
        let mut ids = line.split_whitespace();
        Some(Entry { pid: parse_pid(ids.next()?)?, parent: parse_pid(ids.next()?)? })
    };
    let text = String::from_utf8_lossy(&output.stdout);
    Some(text.lines().filter_map(read).filter(|entry| entry.pid != own).collect())
}

fn parse_pid(text: &str) -> Option<Pid> {
    Pid::from_raw(text.parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::process::getpid;
    use std::os::unix::process::CommandExt;

    #[test]
    #[ignore = "needs procps"]
    fn a_child_in_another_group_is_found() {
        let mut child = Command::new("cat").stdin(Stdio::piped()).process_group(0).spawn().unwrap();
        let pid = Pid::from_child(&child);
        let listed = list_with_ps();
        let found = descendants(getpid());
        child.wait().unwrap();

        assert!(listed.unwrap().contains(&Entry { pid, parent: getpid() }));
        assert!(found.contains(&pid));
    }
}
