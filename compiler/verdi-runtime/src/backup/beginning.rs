//! The states with which a restored cluster begins, and how they get from a backup into data folders.

use super::format::{self, Head, VERSION};
use super::sections::{Sections, USE_UPGRADE};
use crate::Time;
use crate::disk::Disk;
use crate::folders::Folders;
use crate::folders::first_states::{DIFFERENCE, FirstStates};
use crate::journal::{Journal, Sizes, Snapshot, restoring};
use crate::node::{Deadlines, Position, tickets};
use crate::process::{Effects, Identity, Process};
use crate::schema::{Changes, Misfits};
use anyhow::{Context, Result, bail, ensure};
use std::collections::BTreeMap;
use std::io::BufRead;

/// The states with which nodes of a restored cluster begin.
pub(crate) struct Beginning<P: Process> {
    head: Head,
    /// The logics of the program that restores it.
    logic: Vec<u64>,
    states: BTreeMap<P::Node, Snapshot<P>>,
    /// The nodes that the program of the backup had too. The others begin with empty folders.
    shared_nodes: Vec<&'static str>,
    /// The wanted nodes among them that have no state.
    pub(crate) missing: Vec<P::Node>,
    /// Whether the members that were left out could commit entries of a replicated log without the others.
    pub(crate) is_of_minority: bool,
    /// The number of values for each name that is discarded.
    pub(crate) discarded: BTreeMap<String, u64>,
}

impl<P: Process> Beginning<P> {
    /// Reads the states of the `wanted` nodes from a backup, which is called `name` in messages. If the system replicates a log, each
    /// node gets the one that is most up to date: it has every committed entry that any other has.
    ///
    /// # Errors
    /// If the file is damaged, or is no backup of this program or of one that it takes over from.
    pub(crate) fn read(
        file: &mut impl BufRead,
        name: &str,
        wanted: &[P::Node],
        logic: &[u64],
        changes: &Changes,
    ) -> Result<Self> {
        let head: Head = format::read_line(file).with_context(|| format!("`{name}` is not a backup"))?;
        check::<P>(&head, name, logic)?;
        let mut sections = Sections {
            head: &head,
            name,
            changes,
            misfits: Misfits::default(),
            discarded: BTreeMap::new(),
            shared_nodes: P::Node::NAMES.to_vec(),
        };
        let mut states = BTreeMap::new();
        let mut latest: Option<(Position, P)> = None;
        for expected in &head.nodes {
            let (section, bytes) = format::read_section(file).with_context(|| sections.damaged())?;
            ensure!(section.node == *expected && section.at < Position::MAX / 2, sections.damaged());
            let Some((state, deadlines)) = sections.state::<P>(expected, bytes)? else { continue };
            let log = state.replicated_log();
            if let Some(node) = wanted.iter().find(|node| node.name() == expected)
                && (log.is_none() || state.copy_for(*node).is_none())
            {
                let mut snapshot = Snapshot::new(section.at, state.clone());
                // A restore is the way to set back a clock that was wrong.
                snapshot.deadlines = Deadlines { clock: Time::default(), ..deadlines };
                states.insert(*node, snapshot);
            }
            if log > latest.as_ref().and_then(|(_, latest)| latest.replicated_log()) {
                latest = Some((section.at, state));
            }
        }
        if !sections.misfits.is_empty() {
            let advice = sections.misfits.advice(&command::<P>(name, wanted), changes);
            bail!("`{name}` is a backup of another program, and {advice}");
        }

        let mut is_of_minority = false;
        if let Some((at, mut latest)) = latest {
            states.extend(
                wanted.iter().filter_map(|node| Some((*node, Snapshot::new(at, latest.copy_for(*node)?)))),
            );
            // Only durable state is translated from an earlier program, and the members follow from it at a
            // reboot. If that faults, the node reports it when it starts.
            let _ = latest.reboot(&mut Effects::new());
            let members = crate::engine::all::<P>().filter(|node| latest.relies_on(*node));
            let (copied, left_out): (Vec<_>, Vec<_>) =
                members.partition(|node| head.nodes.iter().any(|name| name == node.name()));
            is_of_minority = left_out.len() > copied.len();
        }
        let Sections { shared_nodes, discarded, .. } = sections;
        let is_missing = |node: &P::Node| !states.contains_key(node) && shared_nodes.contains(&node.name());
        let missing = wanted.iter().copied().filter(is_missing).collect();
        Ok(Self { head, logic: logic.to_vec(), states, shared_nodes, missing, is_of_minority, discarded })
    }

    /// Writes the folder of each node that has a state. `open` provides it, and `random` tells this restore from any other. If this is interrupted, it can be done again.
    ///
    /// # Errors
    /// If a folder has other data, and errors of the disks.
    pub(crate) fn write<D: Disk>(
        &self,
        cluster: &str,
        sizes: Sizes,
        random: u64,
        mut open: impl FnMut(P::Node) -> Result<D>,
    ) -> Result<()> {
        let number = self.head.number;
        let disks = self.states.keys().map(|node| open(*node)).collect::<Result<Vec<D>>>()?;
        for disk in &disks {
            ensure!(
                restoring::is_free(disk, number)?,
                "`{disk}` already contains data: restoring a backup creates a new cluster, which needs new folders"
            );
        }
        // No folder can be used before all are complete. An empty one would be taken for that of a new node.
        disks.iter().try_for_each(restoring::begin)?;
        for (disk, (me, state)) in disks.iter().zip(&self.states) {
            Folders::restore(disk.clone(), number, me.name(), &self.shared_nodes, &self.logic, random)?
                .admit_first_states(FirstStates::of::<P>())?;

            let mut first = state.clone();
            // A stopped node that stores nothing is at position 0, which would mean that it never ran.
            first.at = first.at.max(1);
            tickets::skip_lost_future(&mut first.process, random);
            Journal::begin_with(disk.clone(), cluster, *me, &first, sizes)?;
        }
        Ok(disks.iter().try_for_each(|disk| restoring::finish(disk, number))?)
    }
}

/// The command that restores some nodes from a file.
fn command<P: Process>(file: &str, nodes: &[P::Node]) -> String {
    let named = nodes.iter().filter(|_| nodes.len() < P::Node::NAMES.len());
    named.fold(format!("restore '{file}'"), |command, node| format!("{command} --node '{node}'"))
}

/// Checks that this program can go on from a backup.
fn check<P: Process>(head: &Head, name: &str, logic: &[u64]) -> Result<()> {
    ensure!(head.backup <= VERSION, "`{name}` was written by a later version: use that one to restore it");
    ensure!(
        logic.starts_with(&head.logic),
        "`{name}` is a backup of a program that applies inputs differently: {USE_UPGRADE}"
    );
    ensure!(
        !head.first_states.conflict(&FirstStates::of::<P>(), head.logic.len()),
        "`{name}` is a backup of a program {DIFFERENCE}: {USE_UPGRADE}"
    );
    Ok(())
}
