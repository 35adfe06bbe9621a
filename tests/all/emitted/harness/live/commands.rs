//! The commands that an operator runs on the folders of a cluster. Each returns the lines that it prints.

use super::super::cluster::{NAME, SIZES, nodes};
use super::program::{Hosts, folder};
use crate::backup::beginning::Beginning;
use crate::backup::format::{Head, Section, write_line};
use crate::journal::{state_in, stopped};
use crate::maintenance::{self, Survivor};
use crate::process::{Identity, named};
use crate::schema::{Changes, parse_renaming};
use crate::{Process, Time};
use anyhow::{Context, Result};
use std::fs;
use std::path::Path;

/// Backs up a cluster in which no node runs.
pub(super) fn backup<P: Process>(root: &Path, file: &str) -> Result<Vec<String>> {
    let mut backup = Vec::new();
    write_line(&mut backup, &Head::new::<P>(NAME, unique_number(), &nodes::<P>(), P::LOGIC))?;

    for me in nodes::<P>() {
        let last = stopped::read::<P, _>(&folder(root, me), NAME, me)?.context("a node has never run")?;
        let state = last.snapshot.to_bytes()?;
        let section = Section { node: me.name().to_owned(), at: last.snapshot.at, bytes: state.len() as u64 };
        write_line(&mut backup, &section)?;
        backup.extend(state);
    }

    fs::write(root.join(file), backup)?;
    Ok(Vec::new())
}

pub(super) fn restore<P: Process>(root: &Path, file: &str, options: &[String]) -> Result<Vec<String>> {
    let bytes = fs::read(root.join(file))?;
    let beginning =
        Beginning::<P>::read(&mut bytes.as_slice(), file, &nodes::<P>(), P::LOGIC, &changes(options))?;
    beginning.write(NAME, SIZES, unique_number(), |me| Ok(folder(root, me)))?;
    Ok(Vec::new())
}

pub(super) fn migrate<P: Process>(root: &Path, options: &[String]) -> Result<Vec<String>> {
    let me: P::Node = named(values(options, "--node")[0]).unwrap();
    if options.iter().any(|option| option == "--back") {
        return Ok(vec![maintenance::migrate_back::<P>(&folder(root, me), NAME, me)?]);
    }

    let command = format!("migrate --node '{me}'");
    maintenance::migrate::<P>(NAME, &[(me, folder(root, me))], &command, &changes(options))
}

pub(super) fn replace<P: Process>(root: &Path, me: P::Node, running: &mut Hosts<'_>) -> Result<Vec<String>> {
    let mut survivors = Vec::new();
    for host in running.values_mut() {
        let (standing, bytes) = host.survive(me.name()).map_err(anyhow::Error::msg)?;
        survivors.push(Survivor { standing, state: state_in::<P>(bytes).unwrap() });
    }
    maintenance::replace(&folder(root, me), NAME, me, &survivors, unique_number())
}

/// Stands for the random number that a command draws.
fn unique_number() -> u64 {
    Time::now().as_micros() as u64
}

fn values<'o>(options: &'o [String], flag: &str) -> Vec<&'o str> {
    options.windows(2).filter(|pair| pair[0] == flag).map(|pair| pair[1].as_str()).collect()
}

fn changes(options: &[String]) -> Changes {
    Changes {
        discarded: values(options, "--discard").into_iter().map(str::to_owned).collect(),
        renamed: values(options, "--rename").into_iter().map(|text| parse_renaming(text).unwrap()).collect(),
    }
}
