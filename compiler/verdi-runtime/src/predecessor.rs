//! What a program without a machine needs of an earlier one: its handlers, to replay a folder, and its types,
//! to read a backup that has no schema.

use crate::disk::ReadOnly;
use crate::journal_error::JournalError;
use crate::node::Position;
use crate::schema::Schema;
use std::sync::Arc;

/// A position among the events of a node, and the bytes of a snapshot of its state there.
pub(crate) type LastState = (Position, Vec<u8>);

/// An earlier program whose data this one can open, whatever its types are.
#[derive(Clone, Copy, Debug)]
pub struct Predecessor {
    pub(crate) system: &'static str,
    pub(crate) protocol: u64,
    pub(crate) handlers: u64,
    /// The options with which it was emitted from the program before it.
    pub(crate) renamed: &'static [(&'static str, &'static str)],
    pub(crate) discarded: &'static [&'static str],
    /// Whether it was emitted by a release whose snapshots do not name their program.
    pub(crate) is_of_earlier_release: bool,
    pub(crate) schema: fn() -> Option<Arc<Schema>>,
    /// Replays the folder of the node with a name. Returns `None` if the program stores nothing.
    pub(crate) replay: fn(&ReadOnly, &str) -> Result<Option<LastState>, JournalError>,
    pub(crate) earlier: fn() -> Option<Predecessor>,
}

impl Predecessor {
    /// This program and those before it, from the latest.
    pub(crate) fn and_earlier(self) -> impl Iterator<Item = Self> {
        std::iter::successors(Some(self), |later| (later.earlier)())
    }

    /// This program or one before it, if it has these handlers. Earlier releases have 0 instead of a
    /// fingerprint, and are recognized by their protocol.
    pub(crate) fn find(self, handlers: u64, protocol: u64) -> Option<Self> {
        let mut all = self.and_earlier();
        all.find(|program| program.handlers == handlers && (handlers != 0 || program.protocol == protocol))
    }
}
