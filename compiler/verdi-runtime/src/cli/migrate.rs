//! The command `migrate`, and the options for stored values that it shares with `restore`.

use crate::cluster::Cluster;
use crate::process::Identity;
use crate::schema::{Changes, parse_renaming};
use crate::serve::{data_folder, machine_time};
use crate::{Process, clock, engine, maintenance};
use anyhow::{Result, ensure};
use clap::Args;
use std::io::Write;

/// What `migrate` needs.
#[derive(Debug, Args)]
pub(super) struct Migrate {
    /// Migrate this node, which must be stopped [default: all nodes whose data folders are on this host]
    #[arg(long, value_name = "NODE")]
    node: Vec<String>,
    /// Prepare the folders for the program before this one, to take an upgrade back
    #[arg(long, conflicts_with_all = ["discard", "rename"])]
    back: bool,
    #[command(flatten)]
    changes: ChangeOptions,
}

#[derive(Debug, Args)]
pub(super) struct ChangeOptions {
    /// Delete the stored values of a field such as `Bank.fees`, or those that hold a removed constructor or
    /// node
    #[arg(long, value_name = "NAME")]
    discard: Vec<String>,
    /// Keep the values of a renamed field or constructor, as in `Bank.fees=charges` or `Open=Pending`
    #[arg(long, value_name = "OLD=NEW", value_parser = parse_renaming)]
    rename: Vec<(String, String)>,
}

impl ChangeOptions {
    pub(super) fn changes(&self) -> Changes {
        Changes { discarded: self.discard.clone(), renamed: self.rename.iter().cloned().collect() }
    }
}

pub(super) fn migrate<P: Process>(cluster: &Cluster, options: &Migrate) -> Result<()> {
    let mut nodes = options.node.iter().map(|name| super::find::<P>(name)).collect::<Result<Vec<_>>>()?;
    let command =
        nodes.iter().fold("migrate".to_owned(), |command, node| format!("{command} --node '{node}'"));
    if nodes.is_empty() {
        nodes.extend(engine::all::<P>());
    }

    let mut folders = Vec::new();
    for node in nodes.into_iter().filter(|node| cluster.nodes[node.index()].data.exists()) {
        folders.push((node, data_folder(&cluster.nodes[node.index()])?));
    }
    ensure!(!folders.is_empty(), "there is no data folder to migrate on this host");

    if options.back {
        for (node, folder) in &folders {
            writeln!(std::io::stdout(), "{}", maintenance::migrate_back::<P>(folder, &cluster.name, *node)?)?;
        }
        return Ok(());
    }

    let migrate = || maintenance::migrate::<P>(&cluster.name, &folders, &command, &options.changes.changes());
    let lines = clock::during(machine_time(), migrate).0?;
    Ok(writeln!(std::io::stdout(), "{}", lines.join("\n"))?)
}
