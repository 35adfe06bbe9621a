use crate::cluster::Cluster;
use crate::os::{self, Signal, StopRequests};
use crate::process::{Identity, Process};
use anyhow::{Context, Result, bail};
use std::io::{IsTerminal, Write};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncRead, BufReader};
use tokio::process::{Child, Command};

/// A node that has not stopped this long after SIGTERM is killed. It may have a large snapshot to write.
const PATIENCE: Duration = Duration::from_secs(60);

/// Runs all nodes as processes of this program until SIGTERM or SIGINT, and shows their logs, each line with the name of its node.
pub(super) fn up<P: Process>(cluster: &Cluster, path: &Path) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut stop = StopRequests::listen()?;
        let lanes =
            P::Node::NAMES.iter().enumerate().map(|(index, name)| Lane::new(index, name, P::Node::NAMES));
        let children = lanes.map(|lane| start(lane, path)).collect::<Result<Vec<_>>>()?;
        let pids: Vec<u32> = children.iter().filter_map(|(_, child)| child.id()).collect();
        let mut ends = tokio::task::JoinSet::new();
        for (lane, child) in children {
            ends.spawn(watch(lane, child));
        }
        tracing::debug!("{} nodes of {} run", pids.len(), cluster.name);
        let signalled = tokio::select! {
            () = stop.next() => true,
            // A cluster can lose some of its nodes, but not all.
            () = all(&mut ends) => false,
        };
        if !signalled {
            bail!("all nodes have stopped");
        }
        for pid in pids {
            // This fails for nodes that have already stopped.
            let _ = os::send(pid, Signal::Terminate);
        }
        // Nodes that still run are killed when their handles are dropped.
        let _ = tokio::time::timeout(PATIENCE, all(&mut ends)).await;
        Ok(())
    })
}

async fn all(ends: &mut tokio::task::JoinSet<()>) {
    while ends.join_next().await.is_some() {}
}

/// The output of one node.
#[derive(Clone)]
struct Lane {
    name: &'static str,
    prefix: String,
}

impl Lane {
    fn new(index: usize, name: &'static str, names: &[&str]) -> Self {
        let width = names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
        let prefix = if std::io::stdout().is_terminal() {
            // Cyan, yellow, green, magenta, blue, red.
            let colour = [36, 33, 32, 35, 34, 31][index % 6];
            format!("\x1b[{colour}m{name:width$} |\x1b[0m")
        } else {
            format!("{name:width$} |")
        };
        Self { name, prefix }
    }

    fn print(&self, line: &str) {
        // If this fails, there is nowhere to report it.
        let _ = writeln!(std::io::stdout(), "{} {line}", self.prefix);
    }

    async fn follow(&self, output: Option<impl AsyncRead + Unpin>) {
        let Some(output) = output else { return };
        let mut lines = BufReader::new(output).lines();
        while let Ok(Some(line)) = lines.next_line().await {
            self.print(&line);
        }
    }
}

fn start(lane: Lane, path: &Path) -> Result<(Lane, Child)> {
    let program = std::env::current_exe().context("cannot find this program")?;
    // An interrupt from the terminal must only reach this process, which then stops the nodes.
    let child = os::leave_process_group(&mut Command::new(program))
        .args(["serve", lane.name, "--cluster"])
        .arg(path)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .with_context(|| format!("cannot start {}", lane.name))?;
    Ok((lane, child))
}

async fn watch(lane: Lane, mut child: Child) {
    let (output, errors) = (child.stdout.take(), child.stderr.take());
    tokio::join!(lane.follow(output), lane.follow(errors));
    match child.wait().await {
        Ok(status) if status.success() => lane.print("has stopped"),
        Ok(status) => lane.print(&format!("stopped with {status}")),
        Err(error) => lane.print(&format!("is lost: {error}")),
    }
}
