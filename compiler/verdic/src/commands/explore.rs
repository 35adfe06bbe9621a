//! `verdic explore`.

use crate::console::Console;
use crate::files::programs;
use crate::reporter::is_interrupted;
use std::path::PathBuf;
use std::time::Duration;
use verdi_driver::Session;
use verdi_driver::fs::Disk;
use verdi_driver::report::Exit;
use verdi_driver::session::{Overrides, select_checks};
use verdi_page::Page;

#[derive(Debug, clap::Args)]
pub(crate) struct ExploreArgs {
    /// Files or folders that contain the checks
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Begin with the first check whose name contains this text
    #[arg(long, value_name = "TEXT")]
    check: Option<String>,
    /// Use this system in the checks that `--check` selects (in all checks, without `--check`)
    #[arg(long, value_name = "EXPR")]
    system: Option<String>,
    /// Port to serve the debugger on [default: 8033, or a free port if 8033 is taken]
    #[arg(long, value_name = "N")]
    port: Option<u16>,
}

pub(crate) fn run(args: &ExploreArgs, console: &Console) -> anyhow::Result<Exit> {
    let files = programs(&args.files)?;
    let overrides =
        Overrides { check: args.check.clone(), system: args.system.clone(), ..Overrides::default() };
    let session = Session::load_for(&Disk, &files, &overrides);
    // The page shows the errors that an edit of its files can fix.
    if session.roots.len() < files.len() || args.system.is_some() && session.has_errors() {
        console.diagnostics(&session.files, &session.diagnostics);
        return Ok(Exit::BadInput);
    }
    let first = match &args.check {
        Some(text) => {
            let selected = select_checks(&session, Some(text))?[0];
            let at = session.checks().position(|check| std::ptr::eq(check, selected)).unwrap_or_default();
            format!("#check={at}")
        }
        None => String::new(),
    };
    let page = Page::new(files, overrides, args.port)?;
    console.out(&format!("{}{first}\n", page.url()));
    console.check_out()?;
    console.err("open this address in a browser; press Ctrl-C to stop\n");
    while !is_interrupted() {
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(Exit::AsExpected)
}
