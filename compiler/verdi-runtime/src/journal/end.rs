//! The record of how far the log goes. It is in the last block of the newest segment, so no damaged block takes both a write and the
//! record of it (R. Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).

use super::doubt::Reach;
use super::frame::checksum;
use crate::node::Position;

/// The size of that block in bytes. It begins at a multiple of this.
pub(super) const BLOCK: u64 = 4096;

/// The block has two copies, in sectors of this size. An interrupted write leaves one of them whole, old or new.
const SECTOR: usize = 512;

/// A copy consists of `synced`, `written`, the term and the index (8 bytes each, little-endian), and their checksum (4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct End {
    /// The last event that was on the disk before this record was written.
    pub(super) synced: Position,
    /// The last event that is synced together with it. If that is missing, its write was either interrupted or damaged.
    pub(super) written: Position,
    /// How far the replicated log goes after that event.
    pub(super) reach: Reach,
}

impl End {
    /// The beginning of the block.
    pub(super) fn to_bytes(self) -> Vec<u8> {
        let numbers = [self.synced, self.written, self.reach.term as u64, self.reach.index as u64];
        let mut copy = numbers.map(u64::to_le_bytes).concat();
        copy.extend(checksum(0, &copy).to_le_bytes());
        let mut bytes = copy.clone();
        bytes.resize(SECTOR, 0);
        [bytes, copy].concat()
    }

    /// The record in a segment, unless it has none or both copies are damaged.
    pub(super) fn read(segment: &[u8]) -> Option<Self> {
        let block = &segment[segment.len().checked_sub(BLOCK as usize)?..];
        let copy = |sector: &[u8]| {
            let (fields, rest) = sector.split_first_chunk::<32>()?;
            let [synced, written, term, index] =
                std::array::from_fn(|at| u64::from_le_bytes(fields.as_chunks().0[at]));
            let reach = Reach { term: term as i64, index: index as i64 };
            rest.starts_with(&checksum(0, fields).to_le_bytes()).then_some(Self { synced, written, reach })
        };
        block.chunks(SECTOR).take(2).filter_map(copy).max()
    }
}
