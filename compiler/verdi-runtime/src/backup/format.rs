//! The file of a backup. It begins with a line of JSON about the cluster. For each node there follow a line of JSON about the node, and
//! the bytes of a snapshot as in its data folder.

use crate::folders::first_states::FirstStates;
use crate::node::Position;
use crate::process::{Identity, Process};
use crate::schema::Schema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, Read, Write};

/// The latest version of the format. It differs from version 1 only in that states must be read by their
/// schemas, which earlier releases would ignore.
pub(super) const VERSION: u32 = 2;

/// The first line of a backup.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Head {
    /// The version of the format.
    pub(super) backup: u32,
    pub(super) system: String,
    pub(super) protocol: u64,
    /// The [logics](Process::LOGIC) that a program needs to go on from it. A backup that an older version wrote does not say.
    #[serde(default)]
    pub(super) logic: Vec<u64>,
    /// The first states of the nodes' program. They bind only for the logics in `logic`.
    #[serde(default)]
    pub(super) first_states: FirstStates,
    cluster: String,
    /// A random number, which tells backups apart.
    pub(super) number: u64,
    /// The nodes in the file, in order.
    pub(super) nodes: Vec<String>,
}

impl Head {
    /// The head of a backup of these nodes.
    pub(crate) fn new<P: Process>(cluster: &str, random: u64, nodes: &[P::Node], logic: &[u64]) -> Self {
        Self {
            backup: if Schema::for_migration::<P>().is_some() { VERSION } else { 1 },
            system: P::SYSTEM.to_owned(),
            protocol: P::PROTOCOL,
            logic: logic.to_vec(),
            first_states: FirstStates::of::<P>(),
            cluster: cluster.to_owned(),
            // In greetings, 0 stands for a cluster that was not restored, and the greatest number for one that is unknown.
            number: random.clamp(1, u64::MAX - 1),
            nodes: nodes.iter().map(|node| node.name().to_owned()).collect(),
        }
    }
}

/// The line before the state of a node.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Section {
    pub(crate) node: String,
    /// The number of events that the node had seen.
    pub(crate) at: Position,
    /// The size of the state.
    pub(crate) bytes: u64,
}

/// Writes a [`Head`] or a [`Section`].
pub(crate) fn write_line(file: &mut impl Write, line: &impl Serialize) -> io::Result<()> {
    writeln!(file, "{}", serde_json::to_string(line)?)
}

/// Reads what [`write_line`] writes.
pub(super) fn read_line<T: DeserializeOwned>(file: &mut impl BufRead) -> io::Result<T> {
    let mut line = Vec::new();
    // A file that is no backup may have no lines at all.
    file.by_ref().take(1 << 20).read_until(b'\n', &mut line)?;
    Ok(serde_json::from_slice(&line)?)
}

/// Reads a section, and the state that follows it.
pub(super) fn read_section(file: &mut impl BufRead) -> io::Result<(Section, Vec<u8>)> {
    let section: Section = read_line(file)?;
    let mut state = Vec::new();
    file.by_ref().take(section.bytes).read_to_end(&mut state)?;
    if state.len() as u64 != section.bytes {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok((section, state))
}
