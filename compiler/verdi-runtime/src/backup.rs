//! Copies of a running cluster, and new clusters that begin with them.
//!
//! For a copy, all nodes stand still at the same time, for some milliseconds. Their states at that moment are a state of the cluster that
//! it could have reached by itself: messages that were on the way are missing, as if the network had lost them. So a cluster that begins
//! with them is as right as the one before, whatever system it runs.
//!
//! The file begins with a line of JSON about the cluster. For each node there follow a line of JSON about the node, and the bytes of a
//! snapshot as in its data folder.

use crate::client;
use crate::cluster::Cluster;
use crate::disk::{Disk, Folder};
use crate::folders::Folders;
use crate::journal::{Journal, Sizes};
use crate::net::handshake::{Greeted, Introduction, send};
use crate::net::operators::Credentials;
use crate::node::Position;
use crate::process::{Identity, Process};
use crate::serve::operator::{CHUNK, Copied, Request};
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Read, Write};
use std::path::Path;
use std::time::Duration;

/// The first line of a backup.
#[derive(Debug, Serialize, Deserialize)]
struct Head {
    /// The version of the format.
    backup: u32,
    system: String,
    protocol: u64,
    cluster: String,
    /// A random number, which tells restored clusters apart.
    number: u64,
    /// The nodes in the file, in order.
    nodes: Vec<String>,
}

/// The line before the state of a node.
#[derive(Debug, Serialize, Deserialize)]
struct Section {
    node: String,
    /// The number of events that the node had seen.
    at: Position,
    bytes: u64,
}

const VERSION: u32 = 1;

/// How often the nodes are asked to stand still. On a busy machine, one may go on before all do.
const ATTEMPTS: usize = 20;

/// The pause between two attempts. Nodes that still stand still go on meanwhile.
const PAUSE: Duration = Duration::from_millis(300);

/// Writes the states of all nodes of a running cluster to a file, except those in `without`. Calls `report` with the name and the size of
/// each state.
///
/// # Errors
/// If a node cannot be reached, or the file cannot be written.
pub fn backup<P: Process>(
    cluster: &Cluster,
    path: &Path,
    without: &[P::Node],
    report: impl FnMut(&str, u64),
) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        // The states in a backup are all of one program.
        let operator = Introduction { before: None, ..client::operator::<P>(cluster)? };
        let nodes: Vec<P::Node> = (0..P::Node::NAMES.len()).filter_map(P::Node::from_index).collect();
        let nodes: Vec<P::Node> = nodes.into_iter().filter(|node| !without.contains(node)).collect();
        ensure!(!nodes.is_empty(), "there is no node left to copy");
        let mut last = None;
        for _ in 0..ATTEMPTS {
            let connections = connect(cluster, &operator, &nodes).await?;
            match copy_at_once(connections).await {
                Ok(copies) => return write::<P>(cluster, path, &nodes, copies, report).await,
                Err(error) => last = Some(error),
            }
            tokio::time::sleep(PAUSE).await;
        }
        Err(last.unwrap_or_else(|| anyhow::anyhow!("no node answered"))).context("the nodes cannot be copied")
    })
}

async fn connect<N: Identity>(
    cluster: &Cluster,
    operator: &Introduction,
    nodes: &[N],
) -> Result<Vec<Greeted>> {
    let credentials = &Credentials::new(&cluster.security)?;
    let connections = nodes.iter().map(|node| async move {
        let mut greeted = operator.greet_node(cluster, node.index()).await.with_context(|| {
            format!(
                "{node} cannot be copied. `--without '{node}'` leaves it out; then a restored cluster begins without its \
                 data"
            )
        })?;
        credentials.show(&mut greeted).await?;
        Ok(greeted)
    });
    join_all(connections).await.into_iter().collect()
}

/// The state of a node that is about to arrive on a connection.
struct Copy {
    at: Position,
    bytes: u64,
    from: Greeted,
}

/// Lets all nodes stand still, and asks for their states when all of them do.
async fn copy_at_once(mut connections: Vec<Greeted>) -> Result<Vec<Copy>> {
    let holds = join_all(connections.iter_mut().map(async |node| -> Result<bool> {
        send(&mut node.writer, &Request::Hold).await?;
        Ok(node.frames.read().await?)
    }));
    for stands_still in holds.await {
        ensure!(
            stands_still?,
            "a node has not started yet, another backup is being made, or only operators may make one"
        );
    }
    let copies = connections.into_iter().map(async |mut node| -> Result<Copy> {
        send(&mut node.writer, &Request::Copy).await?;
        let (at, bytes) = node.frames.read::<Copied>().await?.map_err(anyhow::Error::msg)?;
        Ok(Copy { at, bytes, from: node })
    });
    join_all(copies).await.into_iter().collect()
}

async fn write<P: Process>(
    cluster: &Cluster,
    path: &Path,
    nodes: &[P::Node],
    copies: Vec<Copy>,
    mut report: impl FnMut(&str, u64),
) -> Result<()> {
    let mut number = [0; 8];
    ring::rand::SecureRandom::fill(&ring::rand::SystemRandom::new(), &mut number)
        .ok()
        .context("the operating system provides no random bytes")?;
    let head = Head {
        backup: VERSION,
        system: P::SYSTEM.to_owned(),
        protocol: P::PROTOCOL,
        cluster: cluster.name.clone(),
        // 0 stands for a cluster that was not restored.
        number: u64::from_le_bytes(number).max(1),
        nodes: nodes.iter().map(|node| node.name().to_owned()).collect(),
    };
    let unfinished = path.with_added_extension("new");
    let cannot = || format!("cannot write `{}`", unfinished.display());
    let mut file = BufWriter::new(File::create(&unfinished).with_context(cannot)?);
    writeln!(file, "{}", serde_json::to_string(&head)?).with_context(cannot)?;
    for (node, Copy { at, bytes, mut from }) in nodes.iter().zip(copies) {
        let section = Section { node: node.name().to_owned(), at, bytes };
        writeln!(file, "{}", serde_json::to_string(&section)?).with_context(cannot)?;
        from.frames.accept(CHUNK);
        let mut left = bytes;
        while left > 0 {
            while let Some(chunk) = from.frames.next()? {
                file.write_all(chunk).with_context(cannot)?;
                left = left.saturating_sub(chunk.len() as u64);
            }
            if left > 0 {
                from.frames.more().await.with_context(|| format!("{node} broke off"))?;
            }
        }
        report(node.name(), bytes);
    }
    let file = file.into_inner().map_err(|error| error.into_error()).with_context(cannot)?;
    file.sync_all().with_context(cannot)?;
    std::fs::rename(&unfinished, path).with_context(|| format!("cannot write `{}`", path.display()))
}

/// Writes the data folders of a new cluster that begins with a backup. If `nodes` has any, only theirs. Returns the names of the nodes
/// that are not in the backup.
///
/// # Errors
/// If the file is no backup of this system, or a folder is not empty.
pub fn restore<P: Process>(cluster: &Cluster, path: &Path, nodes: &[P::Node]) -> Result<Vec<&'static str>> {
    let shown = path.display();
    let file = File::open(path).with_context(|| format!("cannot read `{shown}`"))?;
    let mut file = BufReader::new(file);
    let head: Head = line(&mut file).with_context(|| format!("`{shown}` is not a backup"))?;
    ensure!(head.backup <= VERSION, "`{shown}` was written by a later version: use that one to restore it");
    ensure!(
        head.protocol == P::PROTOCOL,
        "`{shown}` is a backup of {}, whose types differ from those of this program: restore it with the program that \
         made it",
        head.system
    );
    let is_wanted = |node: &P::Node| nodes.is_empty() || nodes.contains(node);
    let all = (0..P::Node::NAMES.len()).filter_map(P::Node::from_index);
    let (found, missing): (Vec<P::Node>, Vec<P::Node>) =
        all.filter(is_wanted).partition(|node| head.nodes.iter().any(|name| name == node.name()));
    let mut folders = Vec::new();
    for node in &found {
        let place = cluster.nodes.get(node.index()).context("the cluster file has no such node")?;
        let folder = Folder::create(&place.data)
            .with_context(|| format!("cannot create the data folder `{}`", place.data.display()))?;
        if !folder.list()?.is_empty() {
            bail!("`{folder}` has data already: a backup is the beginning of a new cluster, in new folders");
        }
        folders.push((*node, folder));
    }
    for _ in &head.nodes {
        let damaged = || format!("`{shown}` is damaged or cut short");
        let Section { node, at, bytes } = line(&mut file).with_context(damaged)?;
        let mut state = file.by_ref().take(bytes);
        if let Some((me, folder)) = folders.iter().find(|(it, _)| it.name() == node) {
            Folders::restore(folder.clone(), head.number, &node, P::Node::NAMES)?;
            let sizes = Sizes::default();
            Journal::restore::<P>(folder.clone(), &cluster.name, *me, at, &mut state, sizes)
                .with_context(damaged)?;
        }
        std::io::copy(&mut state, &mut std::io::sink())?;
        ensure!(state.limit() == 0, damaged());
    }
    Ok(missing.into_iter().map(P::Node::name).collect())
}

fn line<T: serde::de::DeserializeOwned>(file: &mut impl BufRead) -> Result<T> {
    let mut line = Vec::new();
    // A file that is no backup may have no lines at all.
    file.by_ref().take(1 << 20).read_until(b'\n', &mut line)?;
    Ok(serde_json::from_slice(&line)?)
}
