use super::{JournalError, Position};
use crate::disk::Disk;
use crate::journal_error::Doing;
use crate::process::Process;
use crate::record;
use crate::schema::{Schema, Step};
use serde::{Deserialize, Serialize};
use std::fmt;

/// Which node a folder belongs to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Identity {
    cluster: String,
    node: String,
    pub(super) system: String,
    pub(super) protocol: u64,
    /// The [`HANDLERS`](Process::HANDLERS) of the program that wrote the log; 0 if they are unknown.
    #[serde(default)]
    pub(super) handlers: u64,
    /// The [fingerprint](Schema::fingerprint) of the schema of that program, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) schema: Option<u64>,
    /// Whether the node has run. If so, there must be a log.
    pub(super) begun: bool,
    /// The newest segment of the log. A folder that an older version wrote does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) newest: Option<Segment>,
    /// The position of the state with which this program took over from an earlier one, until there is another snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) taken_over: Option<Position>,
    /// How the folder was migrated from the programs before this one, from the oldest.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) lineage: Vec<Step>,
}

/// A segment of the log.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Segment {
    /// The position of its first event.
    pub(super) first: Position,
    /// The least size of its file.
    pub(super) bytes: u64,
    /// Whether events in it are known to have been synced.
    #[serde(default)]
    pub(super) filled: bool,
    /// Whether it has a record of the [end](super::end) of the log.
    #[serde(default)]
    pub(super) has_end: bool,
}

impl Identity {
    /// That of a node which has not run.
    pub(super) fn new<P: Process>(cluster: &str, me: P::Node) -> Self {
        // Earlier releases ignore the schema and might misread the folder, but they refuse another system.
        let suffix = if Schema::for_migration::<P>().is_some() { " with a schema" } else { "" };
        Self {
            cluster: cluster.to_owned(),
            node: me.to_string(),
            system: format!("{}{suffix}", P::SYSTEM),
            protocol: P::PROTOCOL,
            handlers: P::HANDLERS,
            schema: Schema::of::<P>().map(|schema| schema.fingerprint()),
            begun: false,
            newest: None,
            taken_over: None,
            lineage: Vec::new(),
        }
    }

    /// Whether two identities name the same node of the same cluster.
    pub(super) fn is_same_node(&self, other: &Self) -> bool {
        self.cluster == other.cluster && self.node == other.node
    }

    /// Whether the folder has the types of a program, as far as its handlers do not decide that.
    fn has_types_of<P: Process>(&self, wanted: &Self) -> bool {
        let has_fingerprints = self.schema.is_some() && self.handlers != 0 && P::HANDLERS != 0;
        if has_fingerprints && (self.schema == wanted.schema || Schema::for_migration::<P>().is_some()) {
            return true;
        }

        // Without any fingerprint, only the name of the system shows its parameters.
        self.protocol == P::PROTOCOL && (self.system == P::SYSTEM || crate::process::has_machine::<P>())
    }

    /// Whether the folder has a log that the handlers of a program must not replay.
    pub(super) fn has_other_handlers<P: Process>(&self) -> bool {
        // A program that can take over from a predecessor does not guess who wrote a folder without a
        // fingerprint.
        let is_known =
            self.handlers != 0 || P::PREDECESSOR.is_some() || Schema::for_migration::<P>().is_some();
        let has_log = self.begun && (P::DURABLE || self.newest.is_some());
        has_log && is_known && P::HANDLERS != 0 && self.handlers != P::HANDLERS
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { cluster, node, system, protocol, .. } = self;
        write!(f, "{node} of the cluster `{cluster}`, which runs {system} (protocol {protocol:016x})")
    }
}

const IDENTITY: &str = "identity";

/// Checks that a folder belongs to a node. An empty folder is given to it.
pub(super) fn take<P: Process, D: Disk>(
    disk: &D,
    cluster: &str,
    me: P::Node,
) -> Result<Identity, JournalError> {
    let wanted = Identity::new::<P>(cluster, me);
    let Some(found) = read(disk)? else {
        let names = disk.list().doing("list", disk, String::new)?;
        // With only its marks, a folder would pass for the one that the others know.
        let shows_a_past = [super::LOG, super::snapshot::SNAPSHOT, crate::folders::FILE];
        if names.iter().any(|name| shows_a_past.iter().any(|start| name.starts_with(start))) {
            return Err(JournalError::Missing {
                folder: disk.to_string(),
                what: format!("file `{IDENTITY}`"),
            });
        }
        write(disk, &wanted)?;
        return Ok(wanted);
    };
    if !found.is_same_node(&wanted) || !found.has_types_of::<P>(&wanted) {
        let (found, wanted) = (found.to_string(), wanted.to_string());
        return Err(JournalError::Foreign { folder: disk.to_string(), found, wanted });
    }
    if found.has_other_handlers::<P>() {
        return Err(JournalError::OtherHandlers { folder: disk.to_string() });
    }
    let Identity { begun, newest, taken_over, lineage, .. } = found;
    Ok(Identity { begun, newest, taken_over, lineage, ..wanted })
}

pub(super) fn read<D: Disk>(disk: &D) -> Result<Option<Identity>, JournalError> {
    record::read(disk, IDENTITY)
}

pub(super) fn write<D: Disk>(disk: &D, identity: &Identity) -> Result<(), JournalError> {
    record::write(disk, IDENTITY, identity)
}
