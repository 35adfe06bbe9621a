use crate::Random;

/// The size of a sector, which a disk writes atomically, in bytes.
const SECTOR: usize = 512;

/// The bytes of a file, and what they are after a loss of power.
#[derive(Clone, Debug)]
pub(super) struct Contents {
    /// The bytes as programs see them.
    pub(super) data: Vec<u8>,
    /// The bytes that were overwritten since the last sync, in order, with their offsets.
    overwritten: Vec<(usize, Vec<u8>)>,
    /// The number of these writes that are lost because a sync failed.
    lost: usize,
    /// The length of the file, and the end of the written part, as of the last sync.
    len_kept: usize,
    end_kept: usize,
    end: usize,
    /// The end of the written part as of the sync before the last.
    pub(super) settled: usize,
    /// Whether a block is damaged, or a loss of power has taken the record of the last synced write. A
    /// journal cannot notice the loss of both a write and its record, so no further block is damaged.
    is_impaired: bool,
}

impl Contents {
    pub(super) fn new(size: usize) -> Self {
        let data = vec![0; size];
        Self {
            data,
            overwritten: Vec::new(),
            lost: 0,
            len_kept: 0,
            end_kept: 0,
            end: 0,
            settled: 0,
            is_impaired: false,
        }
    }

    pub(super) fn write(&mut self, at: usize, bytes: &[u8]) {
        let end = at + bytes.len();
        if self.data.len() < end {
            self.data.resize(end, 0);
        }
        self.overwritten.push((at, self.data[at..end].to_vec()));
        self.data[at..end].copy_from_slice(bytes);
    }

    pub(super) fn append(&mut self, bytes: &[u8]) {
        self.write(self.end, bytes);
        self.end += bytes.len();
    }

    pub(super) fn sync(&mut self) {
        self.overwritten.truncate(self.lost);
        self.len_kept = self.data.len();
        if self.end > self.end_kept {
            (self.settled, self.end_kept) = (self.end_kept, self.end);
        }
    }

    /// A failed sync: the data that it should have synced stays readable, but never gets to the disk.
    pub(super) fn lose(&mut self) {
        self.lost = self.overwritten.len();
    }

    /// Flips a bit, or fills a sector or a page with zeros or noise: anywhere, or among the last written
    /// bytes. Returns whether it did.
    pub(super) fn damage_block(&mut self, random: &mut Random) -> bool {
        let Some(last) = self.end.checked_sub(1) else { return false };
        if self.is_impaired || self.lost > 0 {
            return false;
        }
        self.is_impaired = true;
        // The system has flushed its cache by now, so a later loss of power takes no record.
        self.overwritten.clear();

        let at = match random.chance(0.7) {
            true => last - random.below(last.min(32) as u64 + 1) as usize,
            false => random.below(self.data.len() as u64) as usize,
        };
        let size = if random.chance(0.5) { SECTOR } else { 8 * SECTOR };
        let Some(block) = self.data.chunks_mut(size).nth(at / size) else { return false };
        match random.below(4) {
            0 => block.fill(0),
            1 => block.fill_with(|| random.draw() as u8),
            _ => block[at % size] ^= 1 << random.below(8),
        }
        true
    }

    /// A loss of power. Of the data that was not synced, either nothing is kept, or everything, or everything up to some byte, or only
    /// the last write, or some sectors. Data that a sync failed to write is lost.
    pub(super) fn cut_power(&mut self, random: &mut Random) {
        let (all, lost) = (std::mem::take(&mut self.overwritten), std::mem::take(&mut self.lost));
        let (start, end) = all
            .iter()
            .skip(lost)
            .fold((usize::MAX, 0), |(start, end), (at, bytes)| (start.min(*at), end.max(at + bytes.len())));
        let written = self.data.clone();
        for (at, bytes) in all.iter().rev() {
            self.data[*at..at + bytes.len()].copy_from_slice(bytes);
        }
        if start < end {
            match random.below(5) {
                0 => {}
                1 => self.data[start..end].copy_from_slice(&written[start..end]),
                2 => {
                    let end = start + random.below((end - start) as u64) as usize;
                    self.data[start..end].copy_from_slice(&written[start..end]);
                }
                3 => {
                    let last = all.last().map_or(0..0, |(at, bytes)| *at..at + bytes.len());
                    self.data[last.clone()].copy_from_slice(&written[last]);
                }
                _ => {
                    for sector in start / SECTOR..end.div_ceil(SECTOR) {
                        let part = (sector * SECTOR).max(start)..((sector + 1) * SECTOR).min(end);
                        if random.chance(0.5) {
                            self.data[part.clone()].copy_from_slice(&written[part]);
                        }
                    }
                }
            }
        }

        // A write that follows a sync and does not append is the record of that sync.
        if let Some((at, bytes)) = all.first().filter(|(at, _)| *at >= self.end) {
            let record = *at..at + bytes.len();
            self.is_impaired |= self.data[record.clone()] != written[record];
        }

        if self.len_kept < self.data.len() && random.chance(0.5) {
            self.data.truncate(self.len_kept);
        }
        self.len_kept = self.data.len();
        self.end = self.end.min(self.data.len());
        self.end_kept = self.end_kept.min(self.data.len());
    }
}
