//! Fetches the states of running nodes over the network, and those of stopped nodes from their folders.

mod stopped;
mod survivors;

pub(crate) use survivors::survivors;

use super::format::{Head, Section, write_line};
use crate::client;
use crate::cluster::Cluster;
use crate::disk::{create_private, sync_folder};
use crate::folders::Standing;
use crate::net::handshake::{Greeted, Introduction, send};
use crate::net::operators::Credentials;
use crate::net::request::{CHUNK, Copied, Request};
use crate::node::Position;
use crate::process::{Identity, Process};
use crate::serve::operator::{ask, first_states};
use crate::status::Status;
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::time::Duration;
use stopped::Stopped;

/// How often the nodes are asked to stand still. On a busy machine, one may go on before all do.
const ATTEMPTS: usize = 20;

/// The pause between two attempts. Nodes that still stand still go on meanwhile.
const PAUSE: Duration = Duration::from_millis(300);

/// Writes the states of all nodes of a cluster to a file, except those in `without`. A stopped node is read
/// from its data folder. Calls `report` with the name and the size of each state.
///
/// # Errors
/// If a node neither answers nor has a usable folder on this host, if the nodes in `without` may be the only
/// ones with a committed entry of a replicated log, or if the file cannot be written.
pub fn backup<P: Process>(
    cluster: &Cluster,
    path: &Path,
    without: &[P::Node],
    report: impl FnMut(&str, u64),
) -> Result<()> {
    copy_nodes::<P>(cluster, path, without, false, report)
}

/// Does what [`backup`] does. With `accepts_loss`, it also copies a minority of the members.
pub(crate) fn copy_nodes<P: Process>(
    cluster: &Cluster,
    path: &Path,
    without: &[P::Node],
    accepts_loss: bool,
    report: impl FnMut(&str, u64),
) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        // The states in a backup are all of one program.
        let operator = Introduction { before: None, wire: 0, ..client::operator::<P>(cluster)? };
        let nodes: Vec<P::Node> = crate::engine::all::<P>().filter(|node| !without.contains(node)).collect();
        ensure!(!nodes.is_empty(), "there is no node left to copy");

        let needs_quorum = !accepts_loss && P::new(nodes[0])?.replicated_log().is_some();
        let stopped = survey::<P>(cluster, &operator, &nodes, needs_quorum).await?;
        let running: Vec<P::Node> =
            nodes.iter().copied().filter(|node| !stopped.contains_key(node)).collect();

        let mut last = None;
        for _ in 0..ATTEMPTS {
            let connections = connect(cluster, &operator, &running).await?;
            match copy_at_once(connections).await {
                Ok(copies) => {
                    let logic = needed_logic::<P>(cluster, &operator, &running, &stopped).await?;
                    let mut head = Head::new::<P>(&cluster.name, crate::serve::seed()?, &nodes, &logic);
                    // The nodes may run another program than this one.
                    if let Some(node) = running.first() {
                        head.first_states =
                            first_states(&operator, cluster, node.index()).await?.unwrap_or_default();
                    }
                    let copies = merge(&nodes, copies, stopped);
                    return write::<P>(&head, path, &nodes, copies, report).await;
                }
                Err(error) => last = Some(error),
            }
            tokio::time::sleep(PAUSE).await;
        }
        Err(last.unwrap_or_else(|| anyhow::anyhow!("no node answered"))).context("the nodes cannot be copied")
    })
}

/// Finds and reads the stopped nodes, and checks that all nodes have one history. Other nodes that do not
/// answer are reported later. With `needs_quorum`, it also checks that they have every committed entry.
async fn survey<P: Process>(
    cluster: &Cluster,
    operator: &Introduction,
    nodes: &[P::Node],
    needs_quorum: bool,
) -> Result<BTreeMap<P::Node, Stopped>> {
    let asked = nodes.iter().map(|node| ask::<Status>(operator, cluster, node.index(), &Request::Status));
    let statuses = join_all(asked).await;

    let mut stopped = BTreeMap::new();
    let mut histories = Vec::new();
    let mut memberships = Vec::new();
    for (&node, status) in nodes.iter().zip(statuses) {
        match status {
            Ok(status) => {
                histories.push((node, status.is_witness()));
                memberships.push(status.relies_on);
            }
            Err(silence) => match Stopped::read::<P>(cluster, node) {
                Ok(Some(read)) => {
                    histories.push((node, read.is_witness));
                    memberships.push(read.standing.relies_on.clone());
                    stopped.insert(node, read);
                }
                Ok(None) => {}
                Err(error) => bail!(
                    "{}: {silence:#}. Its data folder on this host cannot be used instead: {error:#}",
                    cannot_copy(node)
                ),
            },
        }
    }

    check_histories(&histories)?;
    if needs_quorum {
        memberships.iter().try_for_each(|members| check_quorum(members, nodes))?;
    }
    Ok(stopped)
}

fn cannot_copy(node: impl Identity) -> String {
    format!(
        "{node} cannot be copied. `--without '{node}'` leaves it out; then the backup lacks what only this \
         node has"
    )
}

/// Checks that no node has entries which another has lost: a restore could keep only one of the two
/// histories. Each node comes with whether it is a witness of such a loss.
fn check_histories<N: Identity>(nodes: &[(N, bool)]) -> Result<()> {
    let first =
        |wanted: bool| nodes.iter().find(|(_, is_witness)| *is_witness == wanted).map(|(node, _)| *node);
    if let (Some(witness), Some(other)) = (first(true), first(false)) {
        bail!(
            "{witness} has committed entries that {other} has lost, and a backup can keep only one history. Leave out either \
             {witness} or all others with `--without`"
        );
    }
    Ok(())
}

/// Checks that the members which are not copied cannot have committed an entry among themselves.
fn check_quorum(members: &[String], copied: &[impl Identity]) -> Result<()> {
    let is_left_out = |member: &&str| copied.iter().all(|node| node.name() != *member);
    let left_out = Vec::from_iter(members.iter().map(String::as_str).filter(is_left_out));
    ensure!(
        2 * left_out.len() <= members.len(),
        "the backup would leave out a majority of the members ({}), so it could lack acknowledged writes. \
         Include more of them: a stopped node is read from its folder on this host. If their data is lost, add \
         `--accept-loss`",
        left_out.join(", ")
    );
    Ok(())
}

async fn connect<N: Identity>(
    cluster: &Cluster,
    operator: &Introduction,
    nodes: &[N],
) -> Result<Vec<Greeted>> {
    let credentials = &Credentials::new(&cluster.security)?;
    let connections = nodes.iter().map(|node| async move {
        let mut greeted =
            operator.greet_node(cluster, node.index()).await.with_context(|| cannot_copy(*node))?;
        credentials.show(&mut greeted).await?;
        Ok(greeted)
    });
    join_all(connections).await.into_iter().collect()
}

/// The state of a node.
struct Copy {
    at: Position,
    bytes: u64,
    from: Source,
}

/// Where the bytes of a state come from.
enum Source {
    Connection(Box<Greeted>),
    Memory(Vec<u8>),
}

/// Puts the copies of running and stopped nodes in the order of `nodes`, and unlocks the folders.
fn merge<N: Identity>(nodes: &[N], running: Vec<Copy>, mut stopped: BTreeMap<N, Stopped>) -> Vec<Copy> {
    let mut running = running.into_iter();
    let copies = nodes.iter().filter_map(|node| match stopped.remove(node) {
        Some(Stopped { at, state, .. }) => {
            Some(Copy { at, bytes: state.len() as u64, from: Source::Memory(state) })
        }
        None => running.next(),
    });
    copies.collect()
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
            "a node does not take part or is not a member yet (`status` shows which, and `--without` leaves it out), another backup is \
             being made, or only operators may make one"
        );
    }
    let copies = connections.into_iter().map(async |mut node| -> Result<Copy> {
        send(&mut node.writer, &Request::Copy).await?;
        let (at, bytes) = node.frames.read::<Copied>().await?.map_err(anyhow::Error::msg)?;
        Ok(Copy { at, bytes, from: Source::Connection(Box::new(node)) })
    });
    join_all(copies).await.into_iter().collect()
}

/// The logics that the nodes have promised, which may not be those of this program. For nodes that do not say, they are taken to be.
///
/// # Errors
/// If the nodes are not of one cluster, or the folder of a stopped node is out of date.
async fn needed_logic<P: Process>(
    cluster: &Cluster,
    operator: &Introduction,
    nodes: &[P::Node],
    stopped: &BTreeMap<P::Node, Stopped>,
) -> Result<Vec<u64>> {
    let asked = nodes.iter().map(|node| ask::<Standing>(operator, cluster, node.index(), &Request::Standing));
    let mut standings: Vec<Option<Standing>> = join_all(asked).await.into_iter().map(Result::ok).collect();
    standings.extend(stopped.values().map(|node| Some(node.standing.clone())));

    for (one, other) in
        standings.iter().flatten().flat_map(|one| standings.iter().flatten().map(move |other| (one, other)))
    {
        ensure!(
            other.is_of_cluster(one.folder.marks.backup, &one.origins).is_ok(),
            "{} and {} belong to different clusters. Exclude the outdated node with `--without`",
            one.folder.node,
            other.folder.node
        );
    }

    for (node, Stopped { standing, .. }) in stopped {
        ensure!(
            !standings.iter().flatten().any(|other| other.has_seen_later_start(standing)),
            "the data folder of {node} on this host is an old copy. `--without '{node}'` leaves it out"
        );
    }

    let promised = |it: &Standing| it.folder.logic.iter().copied().take(it.promised).collect();
    let all = standings.iter().map(|standing| standing.as_ref().map_or_else(|| P::LOGIC.to_vec(), promised));
    Ok(all.max_by_key(Vec::len).unwrap_or_default())
}

async fn write<P: Process>(
    head: &Head,
    path: &Path,
    nodes: &[P::Node],
    copies: Vec<Copy>,
    mut report: impl FnMut(&str, u64),
) -> Result<()> {
    let unfinished = path.with_added_extension("new");
    let cannot = || format!("cannot write `{}`", unfinished.display());
    let mut file = BufWriter::new(create_private(&unfinished).with_context(cannot)?);
    write_line(&mut file, head).with_context(cannot)?;
    for (node, copy) in nodes.iter().zip(copies) {
        let section = Section { node: node.name().to_owned(), at: copy.at, bytes: copy.bytes };
        write_line(&mut file, &section).with_context(cannot)?;
        write_state(copy, &mut file)
            .await
            .with_context(|| format!("{} with the state of {node}", cannot()))?;
        report(node.name(), section.bytes);
    }

    let file = file.into_inner().map_err(|error| error.into_error()).with_context(cannot)?;
    file.sync_all().with_context(cannot)?;
    let cannot = || format!("cannot write `{}`", path.display());
    std::fs::rename(&unfinished, path).with_context(cannot)?;
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    sync_folder(folder).with_context(cannot)
}

async fn write_state(copy: Copy, sink: &mut impl Write) -> Result<()> {
    let mut from = match copy.from {
        Source::Memory(state) => return Ok(sink.write_all(&state)?),
        Source::Connection(from) => from,
    };

    from.frames.accept(CHUNK);
    let mut left = copy.bytes;
    while left > 0 {
        while let Some(chunk) = from.frames.next()? {
            sink.write_all(chunk)?;
            left = left.saturating_sub(chunk.len() as u64);
        }
        if left > 0 {
            from.frames.more().await.context("the node broke off")?;
        }
    }
    Ok(())
}
