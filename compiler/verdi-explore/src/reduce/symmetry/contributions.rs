//! The memory for what the parts of worlds contribute to their sums.

use super::ties::{Tie, Ties};
use crate::bfs::prefetch::prefetch;
use crate::vec_map::entry;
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
    ties: Vec<Tie>,
    /// By the position of the first block of a contribution: that of its tie, if it has one.
    tie_of: Vec<Option<u32>>,
    tie_bytes: usize,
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

    /// Adds the tie that belongs to a contribution.
    pub(super) fn add_tie(&mut self, id: ContributionId, tie: Tie) {
        *entry(&mut self.tie_of, id.0.get() as usize - 1) = Some(self.ties.len() as u32);
        self.tie_bytes += tie.bytes();
        self.ties.push(tie);
    }

    /// The position of a contribution's tie, if it has one.
    #[inline(always)]
    pub(super) fn tie_of(&self, id: ContributionId) -> Option<u32> {
        *self.tie_of.get(id.0.get() as usize - 1)?
    }

    /// The ties at some positions.
    #[inline(always)]
    pub(super) fn ties<'t>(&'t self, of_world: &'t [u32]) -> Ties<'t> {
        Ties { all: &self.ties, of_world }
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
        let ties = self.tie_bytes + size_of_val(self.tie_of.as_slice());
        (self.blocks.len() * (size_of::<Block>() + 2 * size_of::<ContributionId>()) + ties) as u64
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
