//! The functions by which a program understands an earlier one. [`crate::succession`] makes them.

#![cfg_attr(
    not(feature = "net"),
    allow(dead_code, reason = "only nodes on real hosts talk to other programs")
)]

use crate::disk::Folder;
use crate::journal_error::JournalError;
use std::any::Any;

/// Turns a value of one program into that of another, both in postcard's format.
type Translate = fn(&[u8]) -> Option<Vec<u8>>;

/// Reads the snapshot of a program with this protocol as the state of a program whose type is not known.
type ReadState = fn(u64, Vec<u8>) -> Result<Box<dyn Any>, Unreadable>;

/// Why a snapshot gives no state.
pub(crate) enum Unreadable {
    /// Its bytes have changed.
    Damaged,
    /// The program cannot express the state.
    NoPlace,
    /// An initial value faults.
    Fault(crate::Fault),
}

/// What a node needs to know of an earlier program, whatever its types are.
#[derive(Clone, Copy, Debug)]
pub struct Translation {
    pub(crate) protocol: u64,
    /// The numbers of nodes, before and now.
    pub(crate) nodes: (usize, usize),
    pub(crate) message: Translate,
    pub(crate) message_before: Translate,
    pub(crate) input: Translate,
    pub(crate) input_before: Translate,
    pub(crate) output: Translate,
    pub(crate) output_before: Translate,
    /// Takes over the data folder of the node with this index. Returns whether it was one of an earlier program.
    pub(crate) take_over: fn(&Folder, &str, usize) -> Result<bool, JournalError>,
    /// Gives such a folder back to the earlier program. Returns whether it was one of the new program.
    pub(crate) hand_back: fn(&Folder, &str, usize) -> anyhow::Result<bool>,
    /// Whether a protocol is that of the earlier program, or of one before it.
    pub(crate) knows: fn(u64) -> bool,
    /// Reads a snapshot of one of these programs as a state of the new one.
    pub(crate) state: ReadState,
}
