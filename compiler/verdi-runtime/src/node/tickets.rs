//! Reserves the tickets of waits in blocks, so that a wait needs no sync.
//!
//! A node must not use a ticket twice, or an answer from before a crash would match a later call. Only an
//! event that takes the counter into another block waits for the disk. So the counter on the disk is in the
//! block of the last ticket that has left the node, or in a later block. A reboot skips to the next block.
//!
//! The key of a call to an extern node is made of its ticket. So a node that may make such calls counts from
//! a random number, which sets it apart from other clusters and from its own past.

use crate::{Process, Time};

/// The number of tickets that one sync reserves.
const BLOCK: i64 = 1_000_000;

const TICKETS_PER_US: i64 = 16;

/// Counters below this have begun at 0 or [at a time](at_time), and not at a random number.
const UNIQUE: i64 = 1 << 56;

/// The block that the counter is in. `None` if the node reserves no tickets.
pub(super) fn block(process: &mut impl Process) -> Option<i64> {
    process.ticket_counter().map(|counter| *counter / BLOCK)
}

/// The value of the counter at the beginning of the next block.
pub(super) fn after_block(block: i64) -> i64 {
    (block + 1).saturating_mul(BLOCK)
}

/// The first ticket of a node that has lost its counter at a time. No node uses tickets this fast.
pub(crate) fn at_time(time: Time) -> i64 {
    time.as_micros().saturating_mul(TICKETS_PER_US)
}

/// Skips the tickets that the node may have used before it lost its data folder.
pub(crate) fn skip_to_time(process: &mut impl Process, time: Time) {
    if let Some(counter) = process.ticket_counter() {
        *counter = at_time(time);
    }
}

/// Skips the tickets that the node may have used before a crash.
pub(super) fn skip_block(process: &mut impl Process) {
    if let Some(counter) = process.ticket_counter() {
        *counter = after_block(*counter / BLOCK);
    }
}

/// Gives the counter a random beginning, if the node runs on a real host and has none yet.
pub(super) fn make_unique(process: &mut impl Process) {
    if let Some(counter) = process.ticket_counter().filter(|counter| **counter < UNIQUE)
        && let Some(random) = crate::external::draw()
    {
        *counter = UNIQUE + (random >> 2).cast_signed();
    }
}

/// Moves a counter from a backup past the keys that the cluster has used since.
pub(crate) fn skip_lost_future(process: &mut impl Process, random: u64) {
    if let Some(counter) = process.ticket_counter().filter(|counter| **counter >= UNIQUE) {
        *counter += (1 << 40) + (random >> 12).cast_signed();
    }
}
