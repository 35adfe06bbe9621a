//! Reads the state of a stopped node, without changing its folder.

use super::{JournalError, Snapshot, doubt, identity, recovery, restoring};
use crate::disk::Disk;
use crate::node::Node;
use crate::process::{self, Process};

/// The state with which a node would start.
pub(crate) struct LastState<P: Process> {
    pub(crate) snapshot: Snapshot<P>,
    /// Whether the node may have acknowledged writes that the state lacks.
    pub(crate) is_in_doubt: bool,
}

/// Whether a node has run in a folder.
pub(crate) fn has_run<D: Disk>(disk: &D) -> Result<bool, JournalError> {
    Ok(identity::read(disk)?.is_some_and(|found| found.begun))
}

/// Whether the handlers of a program have written the journal in a folder.
pub(crate) fn is_written_by<P: Process, D: Disk>(disk: &D) -> Result<bool, JournalError> {
    Ok(identity::read(disk)?.is_some_and(|found| found.begun && found.handlers == P::HANDLERS))
}

/// Replays the journal of a node. `None` if the node has never run.
///
/// # Errors
/// As [`Journal::open`](super::Journal::open), except that all records of the log's end may be lost.
pub(crate) fn read<P: Process, D: Disk>(
    disk: &D,
    cluster: &str,
    me: P::Node,
) -> Result<Option<LastState<P>>, JournalError> {
    restoring::check(disk)?;
    if !has_run(disk)? {
        return Ok(None);
    }

    let initial = || {
        let node = Node::<P>::new(me, 0).map_err(JournalError::Fault)?;
        Ok(Some(LastState { snapshot: Snapshot::of(&node), is_in_doubt: false }))
    };
    if process::is_plain_extern::<P>(me) {
        return initial();
    }

    // The folder has an identity, so none is written.
    let mut identity = identity::take::<P, D>(disk, cluster, me)?;
    if !P::DURABLE {
        return initial();
    }

    let mut is_in_doubt = doubt::read(disk)?.is_some();
    let recovered = match recovery::recover::<P, D>(disk, me, 0, &identity) {
        // Only the lack of a record is excused: any other damage is found again.
        Err(JournalError::Damaged { .. }) => {
            if let Some(newest) = &mut identity.newest {
                newest.has_end = false;
            }
            is_in_doubt = true;
            recovery::recover::<P, D>(disk, me, 0, &identity)?
        }
        recovered => recovered?,
    };
    is_in_doubt |= recovered.doubt.is_some();
    Ok(Some(LastState { snapshot: Snapshot::of(&recovered.node), is_in_doubt }))
}
