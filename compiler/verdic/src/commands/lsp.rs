//! `verdic lsp`.

use crate::console::Console;
use std::io::IsTerminal;
use verdi_driver::report::Exit;
use verdi_lsp::Ending;

#[derive(Debug, clap::Args)]
pub(crate) struct LspArgs {
    /// Use standard input and output, as always
    #[arg(long, hide = true)]
    stdio: bool,
}

pub(crate) fn run(_: &LspArgs, console: &Console) -> anyhow::Result<Exit> {
    if std::io::stdin().is_terminal() {
        console.err("this is the language server, which editors start; press Ctrl-D to stop it\n");
    }
    Ok(match verdi_lsp::serve_stdio()? {
        Ending::Orderly | Ending::Disconnected => Exit::AsExpected,
        Ending::WithoutShutdown => Exit::Failed,
    })
}
