//! `verdic man`.

use crate::args::help::described;
use crate::console::Console;
use anyhow::Context;
use clap::Command;
use std::path::PathBuf;
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
pub(crate) struct ManArgs {
    /// Folder for the pages, such as `~/.local/share/man/man1`
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

pub(crate) fn run(args: &ManArgs, console: &Console) -> anyhow::Result<Exit> {
    let folder = &args.folder;
    std::fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(without_help(described()), folder))
        .with_context(|| format!("cannot write to `{}`", folder.display()))?;
    console.out(&format!("wrote {} and a page for each command\n", folder.join("verdic.1").display()));
    Ok(Exit::AsExpected)
}

/// Hides each subcommand `help`, which would get a page for every command.
fn without_help(command: Command) -> Command {
    command.mut_subcommands(
        |inner| if inner.get_name() == "help" { inner.hide(true) } else { without_help(inner) },
    )
}
