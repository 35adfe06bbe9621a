//! Reserves the tickets of waits in blocks, so that a wait needs no sync.
//!
//! A node must not use a ticket twice, or an answer from before a crash would match a later call. Only an
//! event that takes the counter into another block waits for the disk. So the counter on the disk is in the
//! block of the last ticket that has left the node, or in a later block. A reboot skips to the next block.

use crate::Process;

/// The number of tickets that one sync reserves.
const BLOCK: i64 = 1_000_000;

/// The block that the counter is in. `None` if the node reserves no tickets.
pub(super) fn block(process: &mut impl Process) -> Option<i64> {
    process.ticket_counter().map(|counter| *counter / BLOCK)
}

/// The value of the counter at the beginning of the next block.
pub(super) fn after_block(block: i64) -> i64 {
    (block + 1).saturating_mul(BLOCK)
}

/// Skips the tickets that the node may have used before a crash.
pub(super) fn skip_block(process: &mut impl Process) {
    if let Some(counter) = process.ticket_counter() {
        *counter = after_block(*counter / BLOCK);
    }
}
