//! The file `doubt`, which exists while a node may have acknowledged entries of a replicated log that it no longer has.

use super::JournalError;
use crate::disk::Disk;
use crate::journal_error::Doing;
use crate::record;
use serde::{Deserialize, Serialize};

const FILE: &str = "doubt";

/// The last entry of a replicated log. Of two logs, the one with the greater reach is more up to date.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Reach {
    pub(crate) term: i64,
    pub(crate) index: i64,
}

/// How far the log may have gone.
pub(crate) fn read<D: Disk>(disk: &D) -> Result<Option<Reach>, JournalError> {
    record::read(disk, FILE)
}

/// Records that it may have gone this far.
pub(super) fn raise<D: Disk>(disk: &D, reach: Reach) -> Result<(), JournalError> {
    record::write(disk, FILE, &read(disk)?.map_or(reach, |earlier| earlier.max(reach)))
}

/// Ends the doubt.
pub(crate) fn remove<D: Disk>(disk: &D) -> Result<(), JournalError> {
    disk.remove(FILE).and_then(|()| disk.sync()).doing("remove", disk, || FILE.into())
}
