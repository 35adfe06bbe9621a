//! Symmetry reduction: worlds that differ only in which of several interchangeable nodes is which are one world.
//!
//! The visited set stores one fingerprint for each class of such worlds. It is computed without building, sorting or
//! choosing a representative:
//!
//! 1. The fingerprint of a world is a sum over its parts (`fingerprints`). So is the fingerprint of the world under any
//!    renaming of nodes: each part contributes the hash of its renamed form.
//! 2. A [`SymmetrySums`] holds these sums for all renamings side by side. What a part contributes to each of them is
//!    computed once and cached, so a step costs a few vector additions.
//! 3. Two worlds are in one class exactly if they have the same sums in another order. The fingerprint of the class mixes each
//!    sum and adds the results, which does not depend on the order.
//!
//! If interchangeable nodes do not mention each other, one sum for each of these nodes is enough (`columns`). The search assumes this
//! until it meets a part of a world that mentions several. Then it begins again: with `renamings` if there are few.
//! Otherwise it has a sum for each pair of nodes (`pairs`), and if that is not enough, it keeps such parts as `ties`.
//!
//! Which nodes are interchangeable is the subject of `verdi_core::reduce::symmetry`. The approach with a canonical
//! representative is that of Ip and Dill, "Better verification through symmetry" (1996).

mod colours;
mod columns;
mod contributions;
mod pairs;
mod renamings;
mod sums;
mod ties;

use crate::bfs::records::fingerprints;
use crate::bfs::space::RestartReason;
use crate::bfs::word::mix;
use contributions::{Block, blocks_for};
use std::sync::atomic::Ordering;
use ties::Ties;

use crate::bfs::setups::Links;
use crate::tuning::CONTRIBUTIONS_MAX;
pub(crate) use columns::{Columns, FACTORIAL_MAX};
pub(crate) use renamings::Renamings;
pub(crate) use sums::{ClassFingerprinter, Depth, SymmetrySums};

/// One number for each renaming, or for each column.
type Sums = Box<[u64]>;

/// How the search recognizes worlds of the same class.
#[derive(Debug)]
pub(crate) struct Symmetry {
    pub(crate) classes: Classes,
    /// Whether the search counts the worlds that it leaves out.
    pub(crate) counts_all: bool,
    /// Whether it ends if contributions take up too much memory.
    is_automatic: bool,
    /// The number of sums of a world.
    len: usize,
}

/// What a class has in common.
#[derive(Debug)]
pub(crate) enum Classes {
    Renamings(Renamings),
    Columns(Columns),
}

impl Symmetry {
    pub(crate) fn new(classes: Classes, counts_all: bool, is_automatic: bool) -> Self {
        let len = match &classes {
            Classes::Renamings(renamings) => renamings.len(),
            Classes::Columns(columns) => columns.len(),
        };
        Self { classes, counts_all, is_automatic, len }
    }

    /// Whether there are classes of more than one world.
    pub(crate) fn is_trivial(&self) -> bool {
        self.len <= 1
    }

    /// Why the search must begin again in another way, if so.
    pub(crate) fn restart_reason(&self, sums: &SymmetrySums) -> Option<RestartReason> {
        match &self.classes {
            Classes::Columns(columns) if columns.has_failed.load(Ordering::Relaxed) => {
                Some(RestartReason::Mentions)
            }
            _ if self.is_automatic && sums.bytes() > CONTRIBUTIONS_MAX => Some(RestartReason::Memory),
            _ => None,
        }
    }

    /// Adds some remaining firings of a counter.
    fn add_counter(&self, sums: &mut [u64], counter: usize, remaining: u64) {
        match &self.classes {
            Classes::Renamings(renamings) => {
                for (sum, image) in sums.iter_mut().zip(&renamings.counters) {
                    let one = fingerprints::counter(image[counter] as usize);
                    *sum = sum.wrapping_add(one.wrapping_mul(remaining));
                }
            }
            Classes::Columns(columns) => columns.add_counter(sums, counter, remaining),
        }
    }

    /// How columns are linked. Renamings need no links.
    #[inline(always)]
    fn links(&self) -> Links {
        match &self.classes {
            Classes::Renamings(_) => Links::None,
            Classes::Columns(columns) => columns.links,
        }
    }

    /// The fingerprint of the class of a world with these sums and ties.
    #[inline(always)]
    fn fingerprint(&self, sums: &[Block], ties: Ties<'_>) -> u64 {
        let sums = &sums.as_flattened()[..self.len];
        match &self.classes {
            Classes::Columns(columns) if let Some(class) = columns.class(sums, ties) => {
                mix(sums[0]).wrapping_add(class.fingerprint)
            }
            _ => class_fingerprint(sums.iter().copied()),
        }
    }

    /// The sums of a world that has nothing but a trace.
    fn begin_sums(&self, trace: u32, sums: &mut Vec<Block>) {
        sums.resize(blocks_for(self.len), Block::default());
        for (at, sum) in sums.as_flattened_mut()[..self.len].iter_mut().enumerate() {
            *sum = match &self.classes {
                Classes::Renamings(_) => fingerprints::trace(trace),
                Classes::Columns(_) if at == 0 => fingerprints::trace(trace),
                Classes::Columns(columns) => columns.salt(at),
            };
        }
    }
}

/// The fingerprint of a class, from the sums of one of its worlds in any order.
///
/// The least of the sums would identify the class as well. But it is usually a small number, and keys should spread over
/// the table and use all of their bits.
#[inline(always)]
fn class_fingerprint(sums: impl Iterator<Item = u64>) -> u64 {
    sums.map(mix).fold(0, u64::wrapping_add)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_fingerprint_ignores_order_and_spreads() {
        let mut buckets = [0_usize; 16];
        for world in 0..4096_u64 {
            let mut sums: Vec<u64> = (0..6).map(|renaming| mix(world * 6 + renaming)).collect();
            let found = class_fingerprint(sums.iter().copied());
            sums.rotate_left(2);
            sums.swap(0, 1);
            assert_eq!(class_fingerprint(sums.iter().copied()), found);
            buckets[(found >> 60) as usize] += 1;
        }
        assert!(buckets.iter().all(|bucket| (150..400).contains(bucket)), "{buckets:?}");
    }
}
