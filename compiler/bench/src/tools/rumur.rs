//! Rumur: models in Murphi, searched breadth first by a program that it generates.

use std::fs;
use std::process::Command;

use anyhow::{Context, Result};

use super::{number_before, version_in};
use crate::measure::must;
use crate::models::{Family, Model};
use crate::places;

pub(super) fn version() -> Result<String> {
    let output =
        must(Command::new("rumur").arg("--version")).context("install it with: apt-get install rumur")?;
    Ok(version_in(&output).context("rumur does not say its version")?.to_owned())
}

/// The model's constants.
fn constants(model: &Model) -> Vec<(&'static str, u64)> {
    match (model.family, model.sizes) {
        (Family::Lock, &[clients, locks]) => {
            vec![("@N@", clients), ("@K@", locks), ("@QL@", clients * locks)]
        }
        // No run has more packets in flight; the model asserts it.
        (Family::Raft, &[terms, entries, lossy]) => {
            vec![("@T@", terms), ("@L@", entries), ("@M@", 10), ("@LOSSY@", lossy)]
        }
        (_, sizes) => sizes.iter().map(|size| ("@N@", *size)).collect(),
    }
}

/// Whether Rumur may swap the nodes of a model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symmetry {
    Off,
    On,
}

/// `None` for Raft with symmetry: its bag of packets is sorted by the numbers of servers, which a `scalarset` does not have.
pub(super) fn prepare(model: &Model, symmetry: Symmetry, threads: usize) -> Result<Option<Command>> {
    let file = match (symmetry, model.family) {
        (Symmetry::On, Family::Raft) => return Ok(None),
        (Symmetry::On, Family::Lock) => "lock_symmetric",
        (_, family) => family.file(),
    };
    let name = format!("{} on {threads}, symmetry {symmetry:?}", model.name());
    let folder = places::scratch().join("rumur").join(name);
    fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    let source = places::peers().join(format!("murphi/{file}.m.in"));
    let mut text = fs::read_to_string(&source).with_context(|| source.display().to_string())?;
    for (name, value) in constants(model) {
        text = text.replace(name, &value.to_string());
    }
    let managers = if symmetry == Symmetry::On { "scalarset(N)" } else { "0..N-1" };
    fs::write(folder.join("model.m"), text.replace("@MANAGERS@", managers))?;
    let mut rumur = Command::new("rumur");
    rumur.args([
        "--deadlock-detection",
        "off",
        "--symmetry-reduction",
        "heuristic",
        "--threads",
        &threads.to_string(),
        "--output",
        "model.c",
        "model.m",
    ]);
    must(rumur.current_dir(&folder))?;
    let mut gcc = Command::new("gcc");
    gcc.args(["-O3", "-march=native", "-std=c11", "-w", "model.c", "-o", "model", "-lpthread", "-latomic"]);
    must(gcc.current_dir(&folder))?;
    Ok(Some(Command::new(folder.join("model"))))
}

pub(super) fn distinct(output: &str) -> Option<u64> {
    output.contains("No error found").then(|| number_before(output, "states, "))?
}
