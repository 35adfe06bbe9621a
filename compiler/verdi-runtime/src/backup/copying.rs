//! Fetches the states of running nodes over the network.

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
use crate::serve::operator::ask;
use crate::status::Status;
use anyhow::{Context, Result, bail, ensure};
use futures_util::future::join_all;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::time::Duration;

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
        let nodes: Vec<P::Node> = crate::engine::all::<P>().filter(|node| !without.contains(node)).collect();
        ensure!(!nodes.is_empty(), "there is no node left to copy");
        check_histories(cluster, &operator, &nodes).await?;
        let mut last = None;
        for _ in 0..ATTEMPTS {
            let connections = connect(cluster, &operator, &nodes).await?;
            match copy_at_once(connections).await {
                Ok(copies) => {
                    let logic = needed_logic::<P>(cluster, &operator, &nodes).await?;
                    let head = Head::new::<P>(&cluster.name, crate::serve::seed()?, &nodes, &logic);
                    return write::<P>(&head, path, &nodes, copies, report).await;
                }
                Err(error) => last = Some(error),
            }
            tokio::time::sleep(PAUSE).await;
        }
        Err(last.unwrap_or_else(|| anyhow::anyhow!("no node answered"))).context("the nodes cannot be copied")
    })
}

/// Checks that no node has entries which another has lost: a restore could keep only one of the two histories. Nodes that do not answer
/// are reported later.
async fn check_histories<N: Identity>(cluster: &Cluster, operator: &Introduction, nodes: &[N]) -> Result<()> {
    let asked = nodes.iter().map(|node| ask::<Status>(operator, cluster, node.index(), &Request::Status));
    let statuses = join_all(asked).await;
    let first = |is_witness| {
        let is_such = |status: &Result<Status>| status.as_ref().is_ok_and(|it| it.is_witness() == is_witness);
        statuses.iter().position(is_such).and_then(|at| nodes.get(at))
    };
    if let (Some(witness), Some(other)) = (first(true), first(false)) {
        bail!(
            "{witness} has committed entries that {other} has lost, and a backup can keep only one history. Leave out either \
             {witness} or all others with `--without`"
        );
    }
    Ok(())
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
                "{node} cannot be copied. `--without '{node}'` leaves it out; then the backup lacks what only this \
                 node has"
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
            "a node does not take part or is not a member yet (`status` shows which, and `--without` leaves it out), another backup is \
             being made, or only operators may make one"
        );
    }
    let copies = connections.into_iter().map(async |mut node| -> Result<Copy> {
        send(&mut node.writer, &Request::Copy).await?;
        let (at, bytes) = node.frames.read::<Copied>().await?.map_err(anyhow::Error::msg)?;
        Ok(Copy { at, bytes, from: node })
    });
    join_all(copies).await.into_iter().collect()
}

/// The logics that the nodes have promised, which may not be those of this program. For nodes that do not say, they are taken to be.
///
/// # Errors
/// If the nodes are not of one cluster.
async fn needed_logic<P: Process>(
    cluster: &Cluster,
    operator: &Introduction,
    nodes: &[P::Node],
) -> Result<Vec<u64>> {
    let asked = nodes.iter().map(|node| ask::<Standing>(operator, cluster, node.index(), &Request::Standing));
    let standings: Vec<Option<Standing>> = join_all(asked).await.into_iter().map(Result::ok).collect();
    for (one, other) in
        standings.iter().flatten().flat_map(|one| standings.iter().flatten().map(move |other| (one, other)))
    {
        ensure!(
            other.is_of_cluster(one.folder.marks.backup, &one.origins).is_ok(),
            "{} and {} are of different clusters. Leave the one that is out of date out with `--without`",
            one.folder.node,
            other.folder.node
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
    for (node, Copy { at, bytes, mut from }) in nodes.iter().zip(copies) {
        let section = Section { node: node.name().to_owned(), at, bytes };
        write_line(&mut file, &section).with_context(cannot)?;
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
    let cannot = || format!("cannot write `{}`", path.display());
    std::fs::rename(&unfinished, path).with_context(cannot)?;
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    sync_folder(folder).with_context(cannot)
}
