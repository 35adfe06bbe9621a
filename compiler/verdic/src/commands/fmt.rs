//! `verdic fmt`.

use crate::console::Console;
use crate::files::programs;
use anyhow::Context;
use std::path::{Path, PathBuf};
use verdi_driver::formatting::{Formatted, format_text};
use verdi_driver::fs::{Disk, FileSystem, read_source};
use verdi_driver::report::Exit;
use verdi_driver::saving::save_source;

#[derive(Debug, clap::Args)]
pub(crate) struct FmtArgs {
    /// Files or folders to format, or `-` for standard input
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// List the files that are not formatted, and change nothing
    ///
    /// The exit code is 1 if any file is not formatted.
    #[arg(long)]
    check: bool,
}

pub(crate) fn run(args: &FmtArgs, console: &Console) -> anyhow::Result<Exit> {
    let mut exit = Exit::AsExpected;
    for path in &programs(&args.files)? {
        // An error in one file does not stop the others from being formatted.
        let result = format_file(path, args, console).unwrap_or_else(|error| {
            console.error(&error);
            Exit::BadInput
        });
        exit = exit.max(result);
    }
    Ok(exit)
}

/// Formats a file in place, or standard input to standard output if the path is `-`.
fn format_file(path: &Path, args: &FmtArgs, console: &Console) -> anyhow::Result<Exit> {
    let is_stdin = path == Path::new("-");
    let name = if is_stdin { "<stdin>".to_owned() } else { path.display().to_string() };
    let bytes = if is_stdin {
        read_source(std::io::stdin().lock()).context("cannot read standard input")?
    } else {
        Disk.read(path).with_context(|| format!("cannot read `{name}`"))?
    };
    match format_text(&name, &bytes) {
        Formatted::Same if is_stdin && !args.check => console.out_unchanged(&String::from_utf8_lossy(&bytes)),
        Formatted::Same => {}
        Formatted::Different { .. } if args.check => {
            console.out(&format!("{name}\n"));
            return Ok(Exit::Failed);
        }
        Formatted::Different { new, .. } if is_stdin => console.out_unchanged(&new),
        Formatted::Different { old, new } => save_source(path, &old, &new)?,
        Formatted::Refused(files, diagnostics) => {
            console.diagnostics(&files, &diagnostics);
            return Ok(Exit::BadInput);
        }
    }
    Ok(Exit::AsExpected)
}
