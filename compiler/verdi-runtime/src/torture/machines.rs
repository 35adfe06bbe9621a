use super::{NAME, Settings};
use crate::Random;
use crate::os::{self, Signal};
use crate::serve::rehearsal;
use crate::service::Service;
use anyhow::{Context, Result};
use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tokio::io::AsyncWriteExt;
use tokio::process::{Child, Command};
use tokio::task::JoinHandle;

/// Starts a program that ignores SIGXFSZ. Otherwise this signal would end a node that exceeds its limit on the size of files. The node must
/// get an error instead, as on a full disk.
const WITHOUT_SIGXFSZ: &str = r#"trap "" XFSZ; exec "$0" "$@""#;

/// The condition of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Healthy,
    /// Its process was killed.
    Down,
    /// Its process is stopped by SIGSTOP.
    Stopped,
    /// Its disk is full.
    Full,
}

/// A node, and its process while that runs.
#[derive(Debug)]
pub(super) struct Machine {
    name: &'static str,
    program: PathBuf,
    /// The program that it will run later.
    successor: Option<PathBuf>,
    /// Its own cluster file.
    file: PathBuf,
    log: PathBuf,
    pub(super) data: PathBuf,
    /// The file for its event log, if that is saved.
    events: Option<PathBuf>,
    condition: Condition,
    /// For how many changes it stays as it is.
    keeps: u64,
    process: Option<Child>,
    /// The task that saves the event log of the process.
    event_saver: Option<JoinHandle<()>>,
}

impl Machine {
    pub(super) fn new<S: Service>(
        settings: &Settings<S>,
        index: usize,
        name: &'static str,
        text: &str,
    ) -> Result<Self> {
        let folder = &settings.folder;
        let file = folder.join(format!("{index}.toml"));
        std::fs::write(&file, text).with_context(|| format!("cannot write `{}`", file.display()))?;
        let events = if settings.events { Some(events(folder, index)?) } else { None };
        Ok(Self {
            name,
            program: settings.program.clone(),
            successor: settings.successor.clone(),
            file,
            log: folder.join(format!("{index}.log")),
            data: folder.join(format!("data/{index}")),
            events,
            condition: Condition::Healthy,
            keeps: 0,
            process: None,
            event_saver: None,
        })
    }

    pub(super) async fn start(&mut self) -> Result<()> {
        self.save_events().await;
        let log = File::options().create(true).append(true).open(&self.log);
        let mut log =
            tokio::fs::File::from_std(log.with_context(|| format!("cannot write `{}`", self.log.display()))?);
        let mut process = os::leave_process_group(&mut Command::new("sh"))
            .args(["-c", WITHOUT_SIGXFSZ])
            .arg(&self.program)
            .args(["serve", self.name, "--cluster"])
            .arg(&self.file)
            .env(rehearsal::VARIABLE, NAME)
            .stdin(Stdio::null())
            .stdout(if self.events.is_some() { Stdio::piped() } else { Stdio::null() })
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("cannot start {}", self.name))?;
        if let Some(mut errors) = process.stderr.take() {
            // This process writes the log, because the disk of the node may be full.
            tokio::spawn(async move { drop(tokio::io::copy(&mut errors, &mut log).await) });
        }
        if let (Some(path), Some(mut output)) = (&self.events, process.stdout.take()) {
            let mut events = tokio::fs::File::options().create(true).append(true).open(path).await?;
            self.event_saver = Some(tokio::spawn(async move {
                let _ = tokio::io::copy(&mut output, &mut events).await;
                let _ = events.flush().await;
            }));
        }
        self.process = Some(process);
        (self.condition, self.keeps) = (Condition::Healthy, 0);
        Ok(())
    }

    /// A message if the process has ended without being killed.
    pub(super) fn stopped_by_itself(&mut self) -> Option<String> {
        let status = self.process.as_mut()?.try_wait().ok()??;
        self.process = None;
        let log = self.log.display();
        (self.condition != Condition::Full)
            .then(|| format!("{} exited unexpectedly with {status}: see {log}", self.name))
    }

    /// Whether it is down for long.
    pub(super) fn is_away(&self) -> bool {
        self.keeps > 0
    }

    /// Draws a new condition. Returns the failure, if it is one. `may_leave` is whether it may be down for long.
    pub(super) async fn change(
        &mut self,
        random: &mut Random,
        may_leave: bool,
    ) -> Result<Option<&'static str>> {
        if self.is_away() {
            self.keeps -= 1;
            return Ok(None);
        }
        let drawn = random.below(20);
        if drawn > 4 {
            let upgraded = if self.successor.is_some() && drawn < 8 { self.upgrade().await } else { None };
            return self.repair().await.map(|()| upgraded);
        }
        if drawn == 0 {
            self.kill().await;
            self.start().await?;
            return Ok(Some("nodes killed and started again at once"));
        }
        self.repair().await?;
        let Some(pid) = self.pid() else { return Ok(None) };
        let (condition, name) = match drawn {
            1 => (Condition::Down, "nodes killed for a while"),
            2 => (Condition::Stopped, "nodes halted"),
            3 if may_leave => (Condition::Down, "nodes killed for long"),
            _ if os::CAN_LIMIT_FILE_SIZE => (Condition::Full, "disks full"),
            _ => return Ok(None),
        };
        match condition {
            Condition::Stopped => os::send(pid, Signal::Pause)?,
            Condition::Full => os::limit_file_size(pid, random.below(256 << 10))?,
            Condition::Down | Condition::Healthy => self.kill().await,
        }
        self.condition = condition;
        self.keeps = if drawn == 3 && may_leave { 5 + random.below(10) } else { 0 };
        Ok(Some(name))
    }

    /// Kills the process, so that the next one is of the new program. Returns what happened, if there is a program that the node does not
    /// run yet.
    pub(super) async fn upgrade(&mut self) -> Option<&'static str> {
        self.program = self.successor.take()?;
        self.kill().await;
        Some("nodes upgraded")
    }

    /// Kills the process, and starts the node with an empty disk.
    pub(super) async fn lose_disk(&mut self) -> Result<&'static str> {
        self.erase().await?;
        self.start().await?;
        Ok("disks lost")
    }

    /// Kills the process, and removes the data of the node.
    pub(super) async fn erase(&mut self) -> Result<()> {
        self.kill().await;
        match std::fs::remove_dir_all(&self.data) {
            // It was killed before it had made its folder.
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.with_context(|| format!("cannot remove `{}`", self.data.display())),
        }
    }

    /// Makes the node healthy again.
    pub(super) async fn repair(&mut self) -> Result<()> {
        self.keeps = 0;
        match (self.condition, self.pid()) {
            (Condition::Healthy, Some(_)) => {}
            (Condition::Stopped, Some(pid)) => os::send(pid, Signal::Continue)?,
            _ => {
                self.kill().await;
                self.start().await?;
            }
        }
        self.condition = Condition::Healthy;
        Ok(())
    }

    fn pid(&self) -> Option<u32> {
        self.process.as_ref()?.id()
    }

    /// Kills the process, and waits for its end, because the next process needs the same ports.
    pub(super) async fn kill(&mut self) {
        if let Some(mut process) = self.process.take() {
            // This fails if the process has already ended.
            let _ = process.kill().await;
        }
        self.save_events().await;
    }

    /// Waits until the event log of an ended process is saved.
    async fn save_events(&mut self) {
        if let Some(saver) = self.event_saver.take() {
            let _ = saver.await;
        }
    }
}

/// The file for the event log of a node. The node writes the log to its standard output, because its own disk may be full.
fn events(folder: &Path, index: usize) -> Result<PathBuf> {
    let data = folder.join("data");
    std::fs::create_dir_all(&data)?;
    os::link_to_standard_output(&data.join(format!("{index}.events.jsonl")))?;
    Ok(folder.join(format!("{index}.events.jsonl")))
}
