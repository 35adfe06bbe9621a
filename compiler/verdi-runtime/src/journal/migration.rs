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
use crate::folders::Folders;
use crate::journal_error::{Doing, path};
use crate::node::Deadlines;
use crate::predecessor::{LastState, Predecessor};
use crate::process::{self, Identity as _, Process};
use crate::schema::{Changes, Migrated, MigrationError, Misfits, Reading, Schema};
use crate::{Time, clock};
use std::collections::BTreeMap;
use std::io::{Cursor, Read};

/// What a folder needs before this program can open it.
pub(crate) enum Plan<P: Process> {
    /// Opening the folder as it is gives the right state or the right error.
    Unchanged,
    Migration(Box<Migration<P>>),
    Misfits(Misfits),
}

/// A change of a folder that is known to be possible, and has not begun.
pub(crate) struct Migration<P: Process> {
    found: Identity,
    wanted: Identity,
    /// `None` if the folder needs no other state.
    state: Option<Snapshot<P>>,
    /// The number of values for each name that is discarded.
    pub(crate) discarded: BTreeMap<String, u64>,
    /// The nodes among these names.
    discarded_nodes: Vec<String>,
}

/// Gives the folder of another program to this one.
pub(super) fn migrate<P: Process, D: Disk>(
    disk: &D,
    cluster: &str,
    me: P::Node,
    sizes: Sizes,
) -> Result<(), JournalError> {
    Plan::<P>::at_start(disk, cluster, me)?.map_or(Ok(()), |migration| migration.apply(disk, sizes))
}

impl<P: Process> Plan<P> {
    /// The migration that a node needs when it starts. It has no options but those of its program.
    pub(crate) fn at_start<D: Disk>(
        disk: &D,
        cluster: &str,
        me: P::Node,
    ) -> Result<Option<Migration<P>>, JournalError> {
        let given = Changes::default();
        match Self::new(disk, cluster, me, &given)? {
            Self::Unchanged => Ok(None),
            Self::Migration(migration) => Ok(Some(*migration)),
            Self::Misfits(misfits) => {
                Err(JournalError::misfit(disk, misfits.advice(&format!("migrate --node '{me}'"), &given)))
            }
        }
    }

    /// Reads a folder without changing it. The initial values of new fields read [`Time::now`].
    pub(crate) fn new<D: Disk>(
        disk: &D,
        cluster: &str,
        me: P::Node,
        given: &Changes,
    ) -> Result<Self, JournalError> {
        restoring::check(disk)?;
        let wanted = Identity::new::<P>(cluster, me);
        let Some(found) = identity::read(disk)?.filter(|it| it.begun && it.is_same_node(&wanted)) else {
            return Ok(Self::Unchanged);
        };
        let mut migration =
            Migration { found, wanted, state: None, discarded: BTreeMap::new(), discarded_nodes: Vec::new() };
        let found = &migration.found;

        let schema = Schema::for_migration::<P>();
        let is_own = found.handlers == P::HANDLERS && (schema.is_some() || found.protocol == P::PROTOCOL);
        if is_own && is_interrupted(found) {
            return Ok(Self::Migration(Box::new(migration)));
        }
        let Some(schema) = schema.filter(|_| !is_own) else { return Ok(Self::Unchanged) };

        let predecessor = P::PREDECESSOR.and_then(|last| last.find(found.handlers, found.protocol));
        // Without a fingerprint, only the name of the system shows its parameters.
        let predecessor = predecessor.filter(|it| it.handlers != 0 || it.system == found.system);
        let last = match predecessor.filter(|_| !is_interrupted(found)) {
            Some(predecessor) => (predecessor.replay)(&ReadOnly::new(disk.clone()), me.name())?,
            None if found.schema.is_some() && found.handlers != 0 => state_at_clean_stop(disk, found)?,
            None => return Ok(Self::Unchanged),
        };

        match last {
            Some(last) => migration.read_by_name(disk, last, &schema, me, given),
            None => {
                let process = P::new(me).map_err(JournalError::Fault)?;
                let deadlines = Deadlines { is_newly_logged: P::IS_LOGGED, ..Deadlines::default() };
                migration.state = Some(Snapshot { at: 1, process, clock: Time::now(), deadlines });
                Ok(Self::Migration(Box::new(migration)))
            }
        }
    }
}

impl<P: Process> Migration<P> {
    fn read_by_name<D: Disk>(
        mut self,
        disk: &D,
        (at, bytes): LastState,
        schema: &Schema,
        me: P::Node,
        given: &Changes,
    ) -> Result<Plan<P>, JournalError> {
        let damaged = || JournalError::Damaged { file: path(disk, &snapshot::name(at)), offset: 0 };
        let stored = snapshot::schema_in(Cursor::new(&bytes)).map_err(|_| damaged())?;
        let mut stored = stored.ok_or_else(|| JournalError::OtherHandlers { folder: disk.to_string() })?;
        stored.attribute_to(self.found.handlers);

        let history = stored.trace_history::<P>(given, &self.found.lineage);
        let reading = Reading { from: &stored, to: schema, history };
        let Migrated { process, time, deadlines, discarded, lineage }: Migrated<P> =
            match snapshot::migrated_state_in(bytes, &reading, me) {
                Ok(migrated) => migrated,
                Err(MigrationError::Misfits(misfits)) => return Ok(Plan::Misfits(misfits)),
                Err(MigrationError::Damaged) => return Err(damaged()),
                Err(MigrationError::Fault(fault)) => return Err(JournalError::Fault(fault)),
            };

        self.state = Some(Snapshot { at, process, clock: time, deadlines });
        self.wanted.lineage = lineage;
        self.discarded_nodes =
            stored.nodes.iter().filter(|node| discarded.contains_key(*node)).cloned().collect();
        self.discarded = discarded;
        Ok(Plan::Migration(Box::new(self)))
    }

    /// Changes the folder. If this is interrupted, the next start of any program goes on from one of the states.
    pub(crate) fn apply<D: Disk>(self, disk: &D, sizes: Sizes) -> Result<(), JournalError> {
        disk.sync().doing("sync", disk, String::new)?;
        if is_interrupted(&self.found) {
            successor::start_log(disk, self.found, sizes)?;
        }
        if !self.discarded_nodes.is_empty() {
            Folders::inspect(disk.clone())?.retire(self.discarded_nodes)?;
        }
        self.state.map_or(Ok(()), |state| successor::replace_journal(disk, self.wanted, &state, sizes))
    }
}

/// Whether a program owns the folder, but has not begun its log yet.
pub(super) fn is_interrupted(identity: &Identity) -> bool {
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

impl Predecessor {
    /// The predecessor with the handlers and types of a process.
    pub const fn of<P: Process>() -> Self {
        Self {
            system: P::SYSTEM,
            protocol: P::PROTOCOL,
            handlers: P::HANDLERS,
            renamed: P::RENAMED,
            discarded: P::DISCARDED,
            is_of_earlier_release: P::TRANSFORMERS.is_none(),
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
