//! `verdic fmt`.

use crate::console::Console;
use crate::files::programs;
use anyhow::Context;
use std::path::{Path, PathBuf};
use verdi_driver::formatting::{Formatted, format_text, replace};
use verdi_driver::fs::{Disk, FileSystem, read_source};
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
pub(crate) struct FmtArgs {
    /// Files to format, folders with them, or `-` for standard input
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// List the files that are not formatted, and change nothing
    ///
    /// The exit code is 1 if there are any.
    #[arg(long)]
    check: bool,
}

pub(crate) fn run(args: &FmtArgs, console: &Console) -> anyhow::Result<Exit> {
    let mut exit = Exit::AsExpected;
    for path in &programs(&args.files)? {
        let result = if path == Path::new("-") {
            format_stdin(args, console)
        } else {
            format_file(path, args, console)
        };
        // An error in one file does not stop the others from being formatted.
        let result = result.unwrap_or_else(|error| {
            console.error(&error);
            Exit::BadInput
        });
        exit = exit.max(result);
    }
    Ok(exit)
}

fn format_stdin(args: &FmtArgs, console: &Console) -> anyhow::Result<Exit> {
    let bytes = read_source(std::io::stdin().lock()).context("cannot read standard input")?;
    Ok(match format_text("<stdin>", &bytes) {
        Formatted::Same if args.check => Exit::AsExpected,
        Formatted::Same => {
            console.out_unchanged(&String::from_utf8_lossy(&bytes));
            Exit::AsExpected
        }
        Formatted::Different(_) if args.check => {
            console.out("<stdin>\n");
            Exit::Failed
        }
        Formatted::Different(text) => {
            console.out_unchanged(&text);
            Exit::AsExpected
        }
        Formatted::Refused(files, diagnostics) => {
            console.diagnostics(&files, &diagnostics);
            Exit::BadInput
        }
    })
}

fn format_file(path: &Path, args: &FmtArgs, console: &Console) -> anyhow::Result<Exit> {
    let name = path.display().to_string();
    let bytes = Disk.read(path).with_context(|| format!("cannot read `{name}`"))?;
    Ok(match format_text(&name, &bytes) {
        Formatted::Same => Exit::AsExpected,
        Formatted::Different(_) if args.check => {
            console.out(&format!("{name}\n"));
            Exit::Failed
        }
        Formatted::Different(text) => {
            replace(path, &text)?;
            Exit::AsExpected
        }
        Formatted::Refused(files, diagnostics) => {
            console.diagnostics(&files, &diagnostics);
            Exit::BadInput
        }
    })
}
