use crate::cluster::Cluster;
use crate::schema::counted;
use crate::{Process, backup};
use anyhow::Result;
use clap::Args;
use std::io::Write;
use std::path::PathBuf;

/// What `backup` needs.
#[derive(Debug, Args)]
pub(super) struct Backup {
    /// The file to write
    file: PathBuf,
    /// Leave out this node, for example because it is down
    #[arg(long, value_name = "NODE")]
    without: Vec<String>,
    /// Leave out even a majority of the members, and give up the acknowledged writes that only they have
    #[arg(long, requires = "without")]
    accept_loss: bool,
}

/// What `restore` needs.
#[derive(Debug, Args)]
pub(super) struct Restore {
    /// The file that `backup` wrote
    file: PathBuf,
    /// Create the data folder of this node on this host [default: all nodes]
    #[arg(long, value_name = "NODE")]
    node: Vec<String>,
    #[command(flatten)]
    changes: super::migrate::ChangeOptions,
}

pub(super) fn backup<P: Process>(cluster: &Cluster, options: &Backup) -> Result<()> {
    let without = options.without.iter().map(|name| super::find::<P>(name)).collect::<Result<Vec<_>>>()?;
    let mut out = std::io::stdout();
    backup::copy_nodes::<P>(cluster, &options.file, &without, options.accept_loss, |node, bytes| {
        // If this fails, there is nowhere to report it.
        let _ = writeln!(out, "{node}: {bytes} bytes");
    })?;
    writeln!(std::io::stdout(), "wrote {}", options.file.display())?;
    Ok(())
}

pub(super) fn restore<P: Process>(cluster: &Cluster, options: &Restore) -> Result<()> {
    let nodes = options.node.iter().map(|name| super::find::<P>(name)).collect::<Result<Vec<_>>>()?;
    let beginning = backup::restore_folders::<P>(cluster, &options.file, &nodes, &options.changes.changes())?;
    let mut out = std::io::stdout();
    for (name, values) in &beginning.discarded {
        writeln!(out, "Discarded {} of `{name}`.", counted(*values))?;
    }
    writeln!(out, "The new cluster can be started.")?;
    if beginning.is_of_minority {
        writeln!(out, "The backup is of a minority of the members, so it may lack the latest writes.")?;
    }
    for node in beginning.missing {
        let advice = match () {
            () if P::HAS_MEMBERS => "treat it as a node that has lost its disk".to_owned(),
            () if P::keeps_state(node) => format!("it has lost its disk, so run `replace '{node}'`"),
            () => "it stores nothing, and starts with an empty folder".to_owned(),
        };
        writeln!(out, "{node} is not in the backup: {advice}.")?;
    }
    Ok(())
}
