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
    /// Files with checks, or folders with them
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Begin with the first check whose name contains this text
    #[arg(long, value_name = "TEXT")]
    check: Option<String>,
    /// Use this system in the checks that `--check` selects, or else in all
    #[arg(long, value_name = "EXPR")]
    system: Option<String>,
    /// Port of the page [default: 8033, or another one if it is taken]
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
    console.err("open this address in a browser; Ctrl-C ends\n");
    while !is_interrupted() {
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(Exit::AsExpected)
}
