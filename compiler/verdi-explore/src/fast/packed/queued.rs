//! Plain steps, which are listed for many worlds and then taken in one loop.
//!
//! How many steps a row has in a world cannot be predicted, and a wrong prediction costs a processor more than several steps. So a fixed
//! number of entries is written for each row, and only those count that are steps.

use super::rows::Row;
use crate::fast::space::LOOKUP_BATCH;
use crate::fast::word::Word;

/// The most steps of a row that no packet drives.
pub(super) const UNDRIVEN_MAX: u32 = 64;
/// The room that a row may need. A word has a bit for each packet.
const ROW_MAX: usize = (UNDRIVEN_MAX + u128::BITS) as usize + AT_ONCE;
/// How many entries are written at once.
const AT_ONCE: usize = 4;
const CAPACITY: usize = LOOKUP_BATCH + 2 * ROW_MAX;

/// Steps that are still to be taken.
#[derive(Debug)]
pub(super) struct QueuedSteps {
    /// The position of each step's world among the origins of the sink in the upper half, and that of the step in the lower one.
    entries: Box<[u64; CAPACITY]>,
    len: usize,
}

impl Default for QueuedSteps {
    fn default() -> Self {
        Self { entries: Box::new([0; CAPACITY]), len: 0 }
    }
}

impl QueuedSteps {
    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn has_room(&self) -> bool {
        self.len <= CAPACITY - ROW_MAX
    }

    /// Adds the steps of a row that no packet drives, and those of some packets. There has to be room.
    #[inline(always)]
    pub(super) fn push<W: Word>(&mut self, origin: usize, row: &Row<W>, mut packets: W) {
        let first = (origin as u64) << 32 | u64::from(row.first);
        let mut next = first;
        self.write(row.undriven, || {
            next += 1;
            next - 1
        });
        self.write(packets.ones(), || {
            let (at, rest) = row.step_of_lowest(packets);
            packets = rest;
            first + u64::from(row.undriven) + at as u64
        });
    }

    #[inline(always)]
    fn write(&mut self, count: u32, mut next: impl FnMut() -> u64) {
        let (mut at, end) = (self.len, self.len + count as usize);
        loop {
            self.entries[at..at + AT_ONCE].fill_with(&mut next);
            at += AT_ONCE;
            if at >= end {
                break;
            }
        }
        self.len = end;
    }

    /// Removes all steps: the origin of each, and its position.
    #[inline(always)]
    pub(super) fn drain(&mut self) -> impl Iterator<Item = (u32, u32)> {
        self.entries[..std::mem::take(&mut self.len)]
            .iter()
            .map(|entry| ((entry >> 32) as u32, *entry as u32))
    }
}
