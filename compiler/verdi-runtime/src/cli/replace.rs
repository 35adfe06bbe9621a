//! The command `replace`.

use crate::cluster::Cluster;
use crate::process::Identity;
use crate::serve::{data_folder, machine_time, seed};
use crate::{Process, backup, clock, engine, maintenance};
use anyhow::{Context, Result};
use clap::Args;
use std::io::Write;

/// What `replace` needs.
#[derive(Debug, Args)]
pub(super) struct Replace {
    /// The node that has lost its data folder; it must be stopped, and this must be its host
    node: String,
    /// Another node that has lost its data folder, and will be replaced next
    #[arg(long, value_name = "NODE")]
    also_lost: Vec<String>,
}

pub(super) fn replace<P: Process>(cluster: &Cluster, options: &Replace) -> Result<()> {
    let me = super::find::<P>(&options.node)?;
    let also_lost =
        options.also_lost.iter().map(|name| super::find::<P>(name)).collect::<Result<Vec<_>>>()?;
    let folder = data_folder(&cluster.nodes[me.index()]).with_context(|| format!("{me} must be stopped"))?;
    maintenance::check_replaceable::<P>(&folder, me)?;

    let is_needed = |node: &P::Node| *node != me && P::keeps_state(*node) && !also_lost.contains(node);
    let others: Vec<P::Node> = engine::all::<P>().filter(is_needed).collect();
    let survivors = backup::survivors::<P>(cluster, me, &others)?;

    let random = seed()?;
    let replace = || maintenance::replace(&folder, &cluster.name, me, &survivors, random);
    let lines = clock::during(machine_time(), replace).0?;
    Ok(writeln!(std::io::stdout(), "{}", lines.join("\n"))?)
}
