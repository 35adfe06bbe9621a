//! Reads the state of a stopped node, without changing its folder.

use super::{JournalError, Snapshot, doubt, identity, recovery, restoring};
use crate::disk::Disk;
use crate::node::Node;
use crate::process::Process;

/// The state with which a node would start.
pub(crate) struct LastState<P: Process> {
    pub(crate) snapshot: Snapshot<P>,
    /// Whether the node may have acknowledged writes that the state lacks.
    pub(crate) is_in_doubt: bool,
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
    if identity::read(disk)?.is_none_or(|found| !found.begun) {
        return Ok(None);
    }

    // The folder has an identity, so none is written.
    let mut identity = identity::take::<P, D>(disk, cluster, me)?;
    if !P::DURABLE {
        let node = Node::<P>::new(me, 0).map_err(JournalError::Fault)?;
        return Ok(Some(LastState { snapshot: Snapshot::of(&node), is_in_doubt: false }));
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
