//! Opens the folder of another program of a system without a machine.
//!
//! The events of that program are never replayed with these handlers. Its last state comes from the snapshot
//! of a clean stop, or from its own handlers if it is a [`Predecessor`]. That state is then read by name.

#[cfg(test)]
mod programs;
#[cfg(test)]
mod tests;

use super::identity::{self, Identity};
use super::snapshot::{self, Snapshot};
use super::{JournalError, LOG, Sizes, log_name, position, recovery, restoring, successor};
use crate::disk::{Disk, ReadOnly};
use crate::journal_error::{Doing, path};
use crate::predecessor::{LastState, Predecessor};
use crate::process::{self, Identity as _, Process};
use crate::schema::{FieldChanges, MigrationError, Schema};
use crate::{Time, clock};
use std::io::{Cursor, Read};

/// A change of a folder that is known to be possible, and has not begun.
pub(crate) struct Migration<P: Process> {
    found: Identity,
    wanted: Identity,
    /// `None` if the folder needs no other state.
    state: Option<Snapshot<P>>,
}

/// Gives the folder of another program to this one. Returns whether it had to.
pub(crate) fn migrate<P: Process, D: Disk>(
    disk: &D,
    cluster: &str,
    me: P::Node,
    sizes: Sizes,
) -> Result<bool, JournalError> {
    let Some(migration) = Migration::<P>::plan(disk, cluster, me, &FieldChanges::default())? else {
        return Ok(false);
    };
    migration.apply(disk, sizes).map(|()| true)
}

impl<P: Process> Migration<P> {
    /// Reads a folder without changing it. `None` if opening it as it is gives the right state or error. The
    /// initial values of new fields read [`Time::now`].
    pub(crate) fn plan<D: Disk>(
        disk: &D,
        cluster: &str,
        me: P::Node,
        changes: &FieldChanges,
    ) -> Result<Option<Self>, JournalError> {
        let Some(schema) = Schema::for_migration::<P>() else { return Ok(None) };
        restoring::check(disk)?;
        let wanted = Identity::new::<P>(cluster, me);
        let Some(found) = identity::read(disk)?.filter(|it| it.begun && it.is_same_node(&wanted)) else {
            return Ok(None);
        };
        if found.handlers == P::HANDLERS {
            return Ok(is_interrupted(&found).then_some(Self { found, wanted, state: None }));
        }

        let predecessor = P::PREDECESSOR.and_then(|last| last.find(found.handlers, found.protocol));
        // Without a fingerprint, only the name of the system shows its parameters.
        let predecessor = predecessor.filter(|it| it.handlers != 0 || it.system == found.system);
        let last = match predecessor.filter(|_| !is_interrupted(&found)) {
            Some(predecessor) => (predecessor.replay)(&ReadOnly::new(disk.clone()), me.name())?,
            None if found.schema.is_some() && found.handlers != 0 => state_at_clean_stop(disk, &found)?,
            None => return Ok(None),
        };

        let state = match last {
            Some(last) => read_by_name(disk, last, &schema, me, changes)?,
            None => Snapshot { at: 1, process: P::new(me).map_err(JournalError::Fault)?, clock: Time::now() },
        };
        Ok(Some(Self { found, wanted, state: Some(state) }))
    }

    /// Changes the folder. If this is interrupted, the next start of any program goes on from one of the states.
    pub(crate) fn apply<D: Disk>(self, disk: &D, sizes: Sizes) -> Result<(), JournalError> {
        disk.sync().doing("sync", disk, String::new)?;
        if is_interrupted(&self.found) {
            successor::start_log(disk, self.found, sizes)?;
        }
        self.state.map_or(Ok(()), |state| successor::replace_journal(disk, self.wanted, &state, sizes))
    }
}

/// Whether a program owns the folder, but has not begun its log yet.
fn is_interrupted(identity: &Identity) -> bool {
    identity.taken_over.is_some() && identity.newest.is_none()
}

/// The snapshot of a folder that has no later events. `None` if its program stores nothing.
fn state_at_clean_stop<D: Disk>(disk: &D, identity: &Identity) -> Result<Option<LastState>, JournalError> {
    let at = match (identity.newest, identity.taken_over) {
        (None, None) => return Ok(None),
        (None, Some(at)) => at,
        (Some(newest), _) if !newest.filled && is_log_empty(disk, newest.first)? => {
            newest.first.saturating_sub(1)
        }
        (Some(_), _) => return Err(JournalError::OtherHandlers { folder: disk.to_string() }),
    };

    let name = if identity.taken_over == Some(at) { successor::FIRST.into() } else { snapshot::name(at) };
    let mut bytes = Vec::new();
    disk.open(&name).and_then(|mut file| file.read_to_end(&mut bytes)).doing("read", disk, || name)?;
    Ok(Some((at, bytes)))
}

/// Whether the segment that begins at a position is the last one, and has no frame.
fn is_log_empty<D: Disk>(disk: &D, first: u64) -> Result<bool, JournalError> {
    let name = log_name(Some(first));
    let mut header = [0; 8];
    disk.open(&name).and_then(|mut file| file.read_exact(&mut header)).doing("read", disk, || name)?;

    let names = disk.list().doing("list", disk, String::new)?;
    Ok(header == [0; 8] && names.iter().all(|name| position(name, LOG) <= Some(first)))
}

fn read_by_name<P: Process, D: Disk>(
    disk: &D,
    (at, bytes): LastState,
    schema: &Schema,
    me: P::Node,
    changes: &FieldChanges,
) -> Result<Snapshot<P>, JournalError> {
    let damaged = || JournalError::Damaged { file: path(disk, &snapshot::name(at)), offset: 0 };
    let stored = snapshot::schema_in(Cursor::new(&bytes)).map_err(|_| damaged())?;
    let stored = stored.ok_or_else(|| JournalError::OtherHandlers { folder: disk.to_string() })?;

    match snapshot::migrated_state_in(bytes, (&stored, schema), me, changes) {
        Ok((process, clock)) => Ok(Snapshot { at, process, clock }),
        Err(MigrationError::Damaged) => Err(damaged()),
        Err(MigrationError::Fault(fault)) => Err(JournalError::Fault(fault)),
        Err(MigrationError::Misfits(misfits)) => {
            Err(JournalError::misfit(disk, misfits.advice(&format!("migrate --node '{me}'"), changes)))
        }
    }
}

impl Predecessor {
    /// The predecessor with the handlers and types of a process.
    pub const fn of<P: Process>() -> Self {
        Self {
            system: P::SYSTEM,
            protocol: P::PROTOCOL,
            handlers: P::HANDLERS,
            schema: Schema::of::<P>,
            replay: replay::<P>,
            earlier: || P::PREDECESSOR,
        }
    }
}

fn replay<P: Process>(disk: &ReadOnly, node: &str) -> Result<Option<LastState>, JournalError> {
    let (Ok(me), Some(identity)) = (process::named(node), identity::read(disk)?) else {
        return Err(JournalError::OtherHandlers { folder: disk.to_string() });
    };
    if !P::DURABLE && (identity.newest.is_none() || identity.taken_over.is_some()) {
        return Ok(None);
    }

    let node = clock::during(Time::default(), || recovery::recover::<P, _>(disk, me, 0, &identity)).0?.node;
    Ok(Some((node.at(), Snapshot::of(&node).to_bytes().doing("read", disk, String::new)?)))
}
