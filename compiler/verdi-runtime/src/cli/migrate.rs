//! The command `migrate`, and the options for stored fields that it shares with `restore`.

use crate::cluster::Cluster;
use crate::journal::{Migration, Sizes, stopped};
use crate::process::Identity;
use crate::schema::FieldChanges;
use crate::serve::{data_folder, machine_time};
use crate::{Process, clock, engine};
use anyhow::{Result, ensure};
use clap::Args;
use std::io::Write;

/// What `migrate` needs.
#[derive(Debug, Args)]
pub(super) struct Migrate {
    /// Migrate this node, which must be stopped [default: all nodes whose data folders are on this host]
    #[arg(long, value_name = "NODE")]
    node: Vec<String>,
    #[command(flatten)]
    fields: FieldOptions,
}

#[derive(Debug, Args)]
pub(super) struct FieldOptions {
    /// Delete the stored value of a durable field, such as `Bank.fees`
    #[arg(long, value_name = "KIND.FIELD")]
    discard: Vec<String>,
    /// Rename a durable field and keep its value, as in `Bank.fees=charges`
    #[arg(long, value_name = "KIND.OLD=NEW", value_parser = renaming)]
    rename: Vec<(String, String)>,
}

fn renaming(text: &str) -> Result<(String, String), &'static str> {
    const FORM: &str = "write it like `Bank.fees=charges`";
    let (old, new) = text.split_once('=').ok_or(FORM)?;
    let (kind, _) = old.split_once('.').ok_or(FORM)?;
    Ok((old.to_owned(), new.strip_prefix(&format!("{kind}.")).unwrap_or(new).to_owned()))
}

impl FieldOptions {
    pub(super) fn changes(&self) -> FieldChanges {
        FieldChanges { discarded: self.discard.clone(), renamed: self.rename.iter().cloned().collect() }
    }
}

pub(super) fn migrate<P: Process>(cluster: &Cluster, options: &Migrate) -> Result<()> {
    ensure!(
        !crate::process::has_machine::<P>(),
        "this system has a state machine: emit it with `--upgrade-from` instead"
    );
    let mut nodes = options.node.iter().map(|name| super::find::<P>(name)).collect::<Result<Vec<_>>>()?;
    if nodes.is_empty() {
        nodes.extend(engine::all::<P>());
    }
    nodes.retain(|node| cluster.nodes[node.index()].data.exists());
    ensure!(!nodes.is_empty(), "there is no data folder to migrate on this host");

    // No folder changes unless all of them fit.
    let changes = options.fields.changes();
    let mut plans = Vec::new();
    for node in nodes {
        let folder = data_folder(&cluster.nodes[node.index()])?;
        let plan =
            clock::during(machine_time(), || Migration::<P>::plan(&folder, &cluster.name, node, &changes));
        let plan = plan.0?;
        if plan.is_none() {
            // The folder is either this program's own, or one that it must refuse.
            stopped::read::<P, _>(&folder, &cluster.name, node)?;
        }
        plans.push((node, plan, folder));
    }

    for (node, plan, folder) in plans {
        let outcome = match plan {
            Some(migration) => migration.apply(&folder, Sizes::default()).map(|()| "migrated")?,
            None => "unchanged",
        };
        writeln!(std::io::stdout(), "{node}: {outcome}")?;
    }
    Ok(())
}
