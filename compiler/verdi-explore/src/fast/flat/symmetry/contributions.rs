//! The memory for what the parts of worlds contribute to their sums.

use crate::fast::prefetch::prefetch;
use std::array::from_fn;
use std::num::NonZeroU32;

/// So many sums are added at once.
const LANES: usize = 4;

/// Some sums. The last block of a world or a contribution may have unused ones, which are 0.
pub(super) type Block = [u64; LANES];

/// The number of blocks for some sums.
#[inline(always)]
pub(super) fn blocks_for(sums: usize) -> usize {
    sums.div_ceil(LANES)
}

/// Where a contribution is: the position of its first block, plus one.
#[derive(Clone, Copy, Debug)]
pub(super) struct ContributionId(NonZeroU32);

/// Contributions of equal length, one after the other.
#[derive(Debug, Default)]
pub(super) struct Contributions {
    blocks: Vec<Block>,
    /// The number of blocks of each.
    each: usize,
}

impl Contributions {
    pub(super) fn add(&mut self, sums: &[u64]) -> ContributionId {
        let first = self.blocks.len();
        self.each = blocks_for(sums.len());
        self.blocks.resize(first + self.each, Block::default());
        self.blocks[first..].as_flattened_mut()[..sums.len()].copy_from_slice(sums);
        let id = u32::try_from(first + 1).ok().and_then(NonZeroU32::new);
        ContributionId(id.unwrap_or_else(|| panic!("the contributions of a worker have less than 128 GiB")))
    }

    #[inline(always)]
    pub(super) fn get(&self, id: ContributionId) -> &[Block] {
        &self.blocks[id.0.get() as usize - 1..][..self.each]
    }

    /// Adds the contribution at a position of a table, if there is one. Each has as many blocks as `sums`.
    #[inline(always)]
    pub(super) fn add_known<const BLOCKS: usize>(
        &self,
        table: &[Option<ContributionId>],
        at: u32,
        sums: &mut [Block; BLOCKS],
    ) -> Option<()> {
        let first = (*table.get(at as usize)?)?.0.get() as usize - 1;
        let blocks = self.blocks.get(first..first + BLOCKS)?;
        for block in 0..BLOCKS {
            sums[block] = plus(&sums[block], &blocks[block]);
        }
        Some(())
    }

    /// Sets some blocks to the sum of others and of contributions.
    #[inline(always)]
    pub(super) fn add_up(&self, first: &[Block], ids: &[ContributionId], sums: &mut [Block]) {
        for (at, (sums, first)) in sums.iter_mut().zip(first).enumerate() {
            let blocks = ids.iter().map(|id| &self.blocks[id.0.get() as usize - 1 + at]);
            *sums = blocks.fold(*first, |sums, block| plus(&sums, block));
        }
    }

    #[inline(always)]
    pub(super) fn prefetch(&self, id: ContributionId) {
        prefetch(self.blocks.as_ptr().wrapping_add(id.0.get() as usize - 1));
    }

    /// The approximate size in bytes, with the ids.
    #[inline]
    pub(super) fn bytes(&self) -> u64 {
        (self.blocks.len() * (size_of::<Block>() + 2 * size_of::<ContributionId>())) as u64
    }
}

impl ContributionId {
    #[inline(always)]
    pub(super) fn add_to(self, all: &Contributions, sums: &mut [Block]) {
        sums.iter_mut().zip(all.get(self)).for_each(|(sums, block)| *sums = plus(sums, block));
    }

    #[inline(always)]
    pub(super) fn subtract_from(self, all: &Contributions, sums: &mut [Block]) {
        for (sums, block) in sums.iter_mut().zip(all.get(self)) {
            *sums = from_fn(|lane| sums[lane].wrapping_sub(block[lane]));
        }
    }
}

#[inline(always)]
fn plus(one: &Block, other: &Block) -> Block {
    from_fn(|lane| one[lane].wrapping_add(other[lane]))
}
