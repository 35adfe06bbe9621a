//! Restores a backup into the folders that a cluster file names.

use super::beginning::Beginning;
use crate::cluster::Cluster;
use crate::engine::all;
use crate::journal::Sizes;
use crate::process::{Identity, Process};
use crate::schema::Changes;
use anyhow::{Context, Result};
use std::fs::File;
use std::io::BufReader;
use std::path::Path;

/// Writes the data folders of a new cluster that begins with a backup. If `nodes` has any, only theirs. Returns the names of the nodes
/// that the backup has no state for. If it is interrupted, it can be called again.
///
/// # Errors
/// If the file is no backup of this program or of one that it takes over from, or a folder has other data.
pub fn restore<P: Process>(cluster: &Cluster, path: &Path, nodes: &[P::Node]) -> Result<Vec<&'static str>> {
    Ok(restore_folders::<P>(cluster, path, nodes, &Changes::default())?
        .missing
        .into_iter()
        .map(P::Node::name)
        .collect())
}

/// Does what [`restore`] does, and returns what was written.
pub(crate) fn restore_folders<P: Process>(
    cluster: &Cluster,
    path: &Path,
    nodes: &[P::Node],
    changes: &Changes,
) -> Result<Beginning<P>> {
    let name = path.display().to_string();
    let file = File::open(path).with_context(|| format!("cannot read `{name}`"))?;
    let wanted: Vec<P::Node> = all::<P>().filter(|node| nodes.is_empty() || nodes.contains(node)).collect();
    let read = || Beginning::<P>::read(&mut BufReader::new(file), &name, &wanted, P::LOGIC, changes);
    // All replicas of a machine must begin alike, whenever they are restored.
    let now =
        if crate::process::has_machine::<P>() { crate::Time::now() } else { crate::serve::machine_time() };
    let beginning = crate::clock::during(now, read).0?;
    beginning.write(&cluster.name, Sizes::default(), crate::serve::seed()?, |node| {
        let place = cluster.nodes.get(node.index()).context("the cluster file has no such node")?;
        crate::serve::data_folder(place)
    })?;
    Ok(beginning)
}
