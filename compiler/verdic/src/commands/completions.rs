//! `verdic completions`.

use crate::args::Args;
use crate::console::Console;
use clap::CommandFactory;
use clap_complete::Shell;
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
pub(crate) struct CompletionsArgs {
    /// Shell that loads the script
    #[arg(value_name = "SHELL")]
    shell: Shell,
}

pub(crate) fn run(args: &CompletionsArgs, console: &Console) -> anyhow::Result<Exit> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Args::command(), "verdic", &mut script);
    console.out_unchanged(&String::from_utf8(script)?);
    Ok(Exit::AsExpected)
}
