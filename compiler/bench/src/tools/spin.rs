//! Spin: models in Promela, searched by a program that it generates.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};

use super::{number_before, version_in};
use crate::measure::must;
use crate::models::{Family, Model};
use crate::places;

pub(crate) fn version() -> Result<String> {
    let output = must(Command::new("spin").arg("-V")).context("install it with: apt-get install spin")?;
    Ok(version_in(&output).context("spin does not say its version")?.to_owned())
}

/// The model's sizes as macros, for Spin and for the compiler.
fn macros(model: &Model) -> (Vec<String>, Vec<String>) {
    let mut spin: Vec<String> = Vec::new();
    let mut compiler = Vec::new();
    match (model.family, model.sizes) {
        (Family::Raft, &[terms, entries, lossy]) => {
            // No run has more packets in flight; the model stops with an error where one does.
            let packets = 10;
            spin.extend([format!("-DT={terms}"), format!("-DL={entries}"), format!("-DM={packets}")]);
            spin.extend((lossy == 1).then(|| "-DLOSSY".to_owned()));
            compiler.extend([format!("-DLL_={}", entries + 1), format!("-DM_={packets}")]);
        }
        (_, sizes) => {
            spin.extend(["N", "K"].iter().zip(sizes).map(|(name, size)| format!("-D{name}={size}")));
        }
    }
    (spin, compiler)
}

/// Of Spin's ways to use several processors, this is the fastest that finds every world.
pub(super) fn prepare(model: &Model, threads: usize) -> Result<Command> {
    let (spin, mut compiler) = macros(model);
    compiler.extend((threads > 1).then(|| format!("-DNCORE={threads}")));
    let source = places::peers().join(format!("spin/{}.pml", model.family.file()));

    let mut command = compile(&format!("{} on {threads}", model.name()), &source, &spin, &compiler)?;
    command.args(["-m10000", "-w25"]);
    Ok(command)
}

/// Builds a search in the scratch folder `name`, with macros for Spin and for the compiler, and returns its
/// command. The switches make Spin fastest here: all of a world is stored, in one piece.
pub(crate) fn compile(name: &str, source: &Path, spin: &[String], compiler: &[String]) -> Result<Command> {
    let folder = places::scratch().join("spin").join(name);
    fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    must(Command::new("spin").args(spin).arg("-a").arg(source).current_dir(&folder))?;

    let switches =
        ["-O3", "-march=native", "-w", "-DSAFETY", "-DNOREDUCE", "-DNOCOMP", "-DNOBOUNDCHECK", "-DNOFAIR"];
    let mut gcc = Command::new("gcc");
    gcc.args(switches).arg("-DMEMLIM=12000").args(compiler).args(["pan.c", "-o", "pan"]);
    must(gcc.current_dir(&folder))?;

    let mut command = Command::new(folder.join("pan"));
    // It writes a trail where it runs.
    command.current_dir(folder);
    Ok(command)
}

pub(crate) fn distinct(output: &str) -> Option<u64> {
    let is_cut_short =
        ["max search depth too small", "Search not completed"].iter().any(|it| output.contains(it));
    let complete = output.contains("errors: 0") && !is_cut_short;
    complete.then(|| number_before(output, "states, stored"))?
}
