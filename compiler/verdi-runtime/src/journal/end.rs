//! The record of how far the log goes. It is at the end of the newest segment, so no damaged block takes both
//! a write and the record of it (R. Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage",
//! FAST 2018).
//!
//! A loss of power may destroy a block that is being written. So records alternate between two blocks, and
//! only one changes between two syncs. Segments of earlier releases have only the last block, or none.

use super::doubt::Reach;
use super::frame::checksum;
use crate::disk::File;
use crate::node::Position;
use std::io::{Read, Result, Seek, SeekFrom};

/// The size of a block in bytes. It begins at a multiple of this.
pub(super) const BLOCK: u64 = 4096;

/// The number of blocks with records.
pub(super) const BLOCKS: u64 = 2;

/// A block has two copies of its record, in sectors of this size.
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
    fn to_bytes(self, salt: u64) -> Vec<u8> {
        let numbers = [self.synced, self.written, self.reach.term as u64, self.reach.index as u64];
        let mut copy = numbers.map(u64::to_le_bytes).concat();
        copy.extend(checksum(salt, &copy).to_le_bytes());
        let mut bytes = copy.clone();
        bytes.resize(SECTOR, 0);
        [bytes, copy].concat()
    }

    /// The newest intact record in a segment, and the offset of the first block with an intact record.
    pub(super) fn read(segment: &[u8]) -> Option<(Self, usize)> {
        let records = (0..BLOCKS).filter_map(|index| {
            let offset = (segment.len() as u64).checked_sub((BLOCKS - index) * BLOCK)?;
            let end = Self::read_block(&segment[offset as usize..], salt(index, offset))?;
            Some((end, offset as usize))
        });
        records.reduce(|(first, offset), (second, _)| (first.max(second), offset))
    }

    fn read_block(block: &[u8], salt: u64) -> Option<Self> {
        let copy = |sector: &[u8]| {
            let (fields, rest) = sector.split_first_chunk::<32>()?;
            let [synced, written, term, index] =
                std::array::from_fn(|at| u64::from_le_bytes(fields.as_chunks().0[at]));
            let reach = Reach { term: term as i64, index: index as i64 };
            rest.starts_with(&checksum(salt, fields).to_le_bytes()).then_some(Self { synced, written, reach })
        };
        block.chunks(SECTOR).take(2).filter_map(copy).max()
    }
}

/// What the checksums in a block begin with. The last block has the format of earlier releases. These have
/// frames in place of the other block, so its checksums include the offset, as those of frames do.
fn salt(index: u64, offset: u64) -> u64 {
    if index + 1 == BLOCKS { 0 } else { offset }
}

/// The size of a segment with room for `capacity` bytes of frames.
pub(super) fn file_size(capacity: u64) -> u64 {
    capacity.next_multiple_of(BLOCK) + BLOCKS * BLOCK
}

/// The blocks with records in the segment that is being written.
#[derive(Debug)]
pub(super) struct EndBlocks {
    /// The offset of the first block.
    start: u64,
    /// The index of the block that gets the next record.
    current: u64,
    /// Whether the current block was written since the last sync.
    is_dirty: bool,
}

impl EndBlocks {
    /// Writes a record into all blocks of a new segment, which must be synced before the next record.
    pub(super) fn create(segment: &mut impl File, capacity: u64, end: End) -> Result<Self> {
        let blocks = Self { start: capacity.next_multiple_of(BLOCK), current: 0, is_dirty: false };
        for index in 0..BLOCKS {
            blocks.write_block(segment, index, end)?;
        }
        Ok(blocks)
    }

    /// Writes a record, and leaves the newest synced record untouched.
    pub(super) fn write(&mut self, segment: &mut impl File, end: End) -> Result<()> {
        self.is_dirty = true;
        self.write_block(segment, self.current, end)
    }

    /// Notes that the segment was synced.
    pub(super) fn note_sync(&mut self) {
        if std::mem::take(&mut self.is_dirty) {
            self.current = (self.current + 1) % BLOCKS;
        }
    }

    fn write_block(&self, segment: &mut impl File, index: u64, end: End) -> Result<()> {
        let offset = self.start + index * BLOCK;
        segment.write_at(offset, &end.to_bytes(salt(index, offset)))
    }
}

/// Reads a whole segment. A disk may report a destroyed block as an error, so a block with records that
/// cannot be read counts as zeros if the other one is intact.
pub(super) fn read_segment(file: &mut (impl Read + Seek)) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let Err(error) = file.read_to_end(&mut bytes) else { return Ok(bytes) };

    let size = file.seek(SeekFrom::End(0))?;
    let Some(start) = size.checked_sub(BLOCKS * BLOCK).filter(|start| *start <= bytes.len() as u64) else {
        return Err(error);
    };

    bytes.truncate(start as usize);
    for index in 0..BLOCKS {
        let mut block = [0; BLOCK as usize];
        file.seek(SeekFrom::Start(start + index * BLOCK))?;
        if file.read_exact(&mut block).is_err() {
            block.fill(0);
        }
        bytes.extend(block);
    }
    if End::read(&bytes).is_some() { Ok(bytes) } else { Err(error) }
}

#[cfg(test)]
mod tests;
