//! The steps of worlds as deltas, for a search that needs every step and has a visited set of its own.

use super::listing::{Listing, Totals};
use super::record::RecordLayout;
use super::releases::Releaser;
use super::steps::{Delta, NONE, StepBuilder, StepKind, StepTable};
use crate::Options;
use crate::bfs::memo::Memo;
use verdi_core::PacketStore;
use verdi_machine::{IndexedModel, Mover, Release, Shape};

/// Finds the steps of records whose packets are in a bag or set. Steps have small ids.
pub(crate) struct Deltas<'m> {
    memo: Memo<'m>,
    layout: RecordLayout,
    steps: StepTable,
    mover: Mover,
    /// Whether steps that change nothing are listed. Otherwise they are only counted.
    lists_self_loops: bool,
}

/// The steps of some worlds.
#[derive(Debug, Default)]
pub(crate) struct ListedWorlds {
    listing: Listing,
    worlds: Vec<Option<Totals>>,
}

/// The steps of a world: by node, then by packet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WorldSteps<'a> {
    pub(crate) ids: &'a [u32],
    /// The number of those that are [simple](Deltas::is_simple), and of the self-loops that are not listed.
    pub(crate) transitions: u32,
}

impl ListedWorlds {
    /// The ids of all steps.
    pub(crate) fn ids(&self) -> &[u32] {
        self.listing.steps()
    }

    /// For each world, its steps if they are listed.
    #[inline(always)]
    pub(crate) fn worlds(&self) -> impl Iterator<Item = Option<WorldSteps<'_>>> {
        let mut rest = self.ids();
        self.worlds.iter().map(move |totals| {
            let Totals { len, transitions, .. } = (*totals)?;
            Some(WorldSteps { ids: rest.split_off(..len as usize)?, transitions })
        })
    }
}

impl<'m> Deltas<'m> {
    pub(crate) fn new(model: &'m dyn IndexedModel, lists_self_loops: bool) -> Self {
        let memo = Memo::new(model, &Options::default());
        Self {
            memo,
            layout: RecordLayout::new(model.shape()),
            steps: StepTable::default(),
            mover: Mover::default(),
            lists_self_loops,
        }
    }

    /// Goes through the first few records of some words, and lists the steps of those that are wanted, where this is possible.
    pub(crate) fn list(
        &mut self,
        words: &[u32],
        mut is_wanted: impl FnMut(&[u32]) -> bool,
        listed: &mut ListedWorlds,
    ) {
        let (
            &mut Self { ref memo, layout, ref mut steps, lists_self_loops, .. },
            ListedWorlds { listing, worlds },
        ) = (self, listed);
        let builder = StepBuilder {
            memo,
            shape: memo.model.shape(),
            layout,
            lists_self_loops,
            only_counts: false,
            lists_invisible: false,
        };
        let has_deltas = layout.store != PacketStore::Fifo;
        let mut ahead = listing.begin(layout, steps, words);
        worlds.clear();
        for record in layout.records(words).take(Listing::STEPS) {
            ahead.prefetch(&builder, steps);
            worlds.push((has_deltas && is_wanted(record)).then(|| listing.add(&builder, steps, record)));
            if listing.is_full() {
                break;
            }
        }
    }

    /// The number of ids.
    pub(crate) fn len(&self) -> usize {
        self.steps.listed.len()
    }

    /// Whether a step is an enabled delta that makes the same changes in every world which has it, apart from those of its releases.
    pub(crate) fn is_simple(&self, id: u32) -> bool {
        self.steps.listed[id as usize].is_simple
    }

    /// Whether a listed step is enabled in its world; `None` if it is no delta.
    pub(crate) fn is_enabled(&self, id: u32, record: &[u32]) -> Option<bool> {
        let (&Delta { kind, counter, .. }, _) = self.get(id);
        (kind != StepKind::Slow).then(|| counter == NONE || record[self.layout.counter(counter as usize)] > 0)
    }

    /// A step, and the packets that it adds.
    #[inline]
    pub(crate) fn get(&self, id: u32) -> (&Delta, &[u32]) {
        let delta = &self.steps.deltas[self.steps.listed[id as usize].delta as usize];
        (delta, self.steps.added_by(delta))
    }

    /// The waits that a step ends.
    #[inline]
    pub(crate) fn releases(&self, id: u32) -> &[Release] {
        match self.get(id).0.releases {
            NONE => &[],
            at => &self.steps.releases[at as usize],
        }
    }

    /// Appends the record that a step leads to, if its releases make that another one than its delta says. Returns whether they do.
    #[inline]
    pub(crate) fn append_if_released(&mut self, id: u32, record: &[u32], to: &mut Vec<u32>) -> bool {
        let Self { memo: Memo { model, .. }, layout, ref steps, ref mut mover, .. } = *self;
        let listed = steps.listed[id as usize];
        listed.has_releases && {
            let delta = &steps.deltas[listed.delta as usize];
            let mut releaser = Releaser { model, holders: &model.shape().holders, layout, steps, mover };
            let has_effect = releaser.has_effect(record, delta);
            if has_effect {
                releaser.append_after(record, delta, to);
            }
            has_effect
        }
    }

    /// Whether world rules may be enabled in a world. Their steps are not listed.
    #[inline]
    pub(crate) fn has_world_moves(&self, shape: &Shape, record: &[u32]) -> bool {
        self.memo.has_world_moves(shape, record[self.layout.vars()])
    }

    /// Prepares calls of [`Self::get`].
    #[inline]
    pub(crate) fn prefetch(&self, ids: impl Iterator<Item = u32>) {
        ids.for_each(|id| self.steps.prefetch_delta(self.steps.listed[id as usize].delta));
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.steps.bytes() + self.mover.bytes()
    }
}
