//! The steps that a worker knows, as deltas on records.

mod build;

pub(super) use build::StepBuilder;

use super::record::RecordLayout;
use super::step_cache::StepCache;
use crate::fast::prefetch::prefetch;
use crate::fast::slow::SlowStep;
use rustc_hash::FxHashMap;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::Firings;

/// The absence of an id.
pub(crate) const NONE: u32 = u32::MAX;

/// The changes that a step makes to a record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Delta {
    /// The change of the fingerprint. If packets are a set, it leaves out the added ones, which may be in flight
    /// already.
    pub(super) fingerprint: u64,
    pub(crate) choice: u32,
    /// The node whose state changes, and its new state.
    pub(crate) node: u32,
    pub(crate) state: u32,
    /// The new variables of the network.
    pub(crate) vars: u32,
    /// The packet that is taken out of flight.
    pub(crate) removed: u32,
    /// Where the added packets are in [`StepTable::added`], ascending.
    pub(super) added: (u32, u32),
    /// The counter that must not be 0 and goes down by one, and the bound it belongs to.
    pub(crate) counter: u32,
    pub(super) bound: u32,
    pub(super) kind: StepKind,
}

impl Delta {
    /// Whether it changes nothing in any world.
    #[inline]
    pub(crate) fn is_self_loop(&self) -> bool {
        self.kind == StepKind::SelfLoop
    }
}

/// How a step is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepKind {
    /// It changes nothing in any world.
    SelfLoop,
    /// By applying the delta.
    Plain,
    /// Its bound holds it back in every world.
    HeldBack,
    /// On the slow path: `choice` is the position in [`StepTable::slow`].
    Slow,
}

/// The steps of a node in a state that no packet drives.
#[derive(Clone, Copy, Debug)]
pub(super) struct Row {
    /// Where all of them are in [`StepTable::undriven`].
    pub(super) all: (u32, u32),
    /// Where those that may lead to another world are in [`StepTable::batches`].
    pub(super) batches: (u32, u32),
    pub(super) self_loops: u32,
    /// The bounds that hold back the others in every world, a bit for each.
    pub(super) held_back: u64,
}

/// Adjacent steps of a row with the same counter, or with none.
#[derive(Clone, Copy, Debug)]
pub(super) struct Batch {
    pub(super) counter: u32,
    pub(super) bound: u32,
    /// Where they are in [`StepTable::undriven`].
    pub(super) steps: (u32, u32),
}

/// What a packet drives.
#[derive(Clone, Debug)]
pub(super) struct Driven {
    pub(super) firings: Arc<Firings>,
    /// Where its firings are in [`StepTable::driven_firings`].
    pub(super) range: (u32, u32),
    /// The bounds of 0 that hold back further firings, a bit for each.
    pub(super) held_back: u64,
    /// Whether a domain or a guard faults.
    pub(super) faults: bool,
}

/// A firing that a packet drives, and the node where its event happens, or [`NONE`].
#[derive(Clone, Copy, Debug)]
pub(super) struct DrivenFiring {
    pub(super) firing: u32,
    pub(super) target: u32,
}

/// The steps that a worker knows.
#[derive(Debug, Default)]
pub(super) struct StepTable {
    /// The steps that no packet drives, by variables, node (one past the last for no node) and state.
    rows: Vec<Vec<Vec<Option<Row>>>>,
    /// The positions in `deltas` of all steps in `rows`.
    pub(super) undriven: Vec<u32>,
    pub(super) batches: Vec<Batch>,
    /// By variables and packet, for packets that are the first of their queue or in none.
    driven: Vec<Vec<Option<Driven>>>,
    /// The firings of all packets in `driven`.
    pub(super) driven_firings: Vec<DrivenFiring>,
    /// By variables and packet, for packets behind the first of their queue.
    behind_head: FxHashMap<(u32, u32), Arc<Firings>>,
    /// The steps of driven firings, by firing and state.
    pub(super) cache: StepCache,
    pub(super) deltas: Vec<Delta>,
    /// The packets that deltas add.
    pub(super) added: Vec<u32>,
    pub(super) slow: Vec<SlowStep>,
    /// For each of these: the position of the delta that it would be without observers, history and open operations.
    pub(super) unobserved: Vec<Option<u32>>,
}

impl StepTable {
    #[inline]
    pub(super) fn row(&self, vars: u32, node: usize, state: u32) -> Option<Row> {
        *self.rows.get(vars as usize)?.get(node)?.get(state as usize)?
    }

    /// Prefetches the rows of a world's nodes.
    #[inline]
    pub(super) fn prefetch_rows(&self, layout: RecordLayout, record: &[u32]) {
        let nodes = self.rows.get(record[layout.vars()] as usize).into_iter().flatten();
        for (rows, state) in nodes.zip(&record[layout.node(0)..layout.vars()]) {
            prefetch(rows.as_ptr().wrapping_add(*state as usize));
        }
    }

    /// Prefetches the cached steps of a world's packets.
    #[inline]
    pub(super) fn prefetch_driven(&self, layout: RecordLayout, record: &[u32]) {
        self.for_each_driven(layout, record, |firing, state| self.cache.prefetch(firing, state));
    }

    #[inline]
    pub(super) fn prefetch_delta(&self, at: u32) {
        let delta = &self.deltas[at as usize];
        prefetch(&raw const delta.fingerprint);
        prefetch(&raw const delta.kind);
    }

    /// Calls a function with the position of each known delta that a packet of a bag or set drives.
    #[inline(always)]
    pub(super) fn for_each_delta(&self, layout: RecordLayout, record: &[u32], mut take: impl FnMut(u32)) {
        self.for_each_driven(layout, record, |firing, state| {
            self.cache.get(firing, state).into_iter().for_each(|step| take(step.delta));
        });
    }

    /// Calls a function with each known firing that a packet of a bag or set drives, and the state of its target.
    #[inline(always)]
    fn for_each_driven(&self, layout: RecordLayout, record: &[u32], mut take: impl FnMut(u32, u32)) {
        if layout.store == PacketStore::Fifo {
            return;
        }
        for &packet in &record[layout.header_len()..] {
            let Some(driven) = self.driven(record[layout.vars()], packet) else { continue };
            for driven in &self.driven_firings[driven.range.0 as usize..driven.range.1 as usize] {
                take(driven.firing, layout.target_state(record, driven.target));
            }
        }
    }

    #[inline]
    pub(super) fn added_by(&self, delta: &Delta) -> &[u32] {
        &self.added[delta.added.0 as usize..delta.added.1 as usize]
    }

    #[inline]
    pub(super) fn driven(&self, vars: u32, packet: u32) -> Option<&Driven> {
        self.driven.get(vars as usize)?.get(packet as usize)?.as_ref()
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let deltas = self.deltas.len() * size_of::<Delta>() + self.slow.len() * size_of::<SlowStep>();
        let driven = self.driven_firings.len() * size_of::<DrivenFiring>();
        let rows = self.rows.iter().flatten().map(Vec::capacity).sum::<usize>() * size_of::<Option<Row>>();
        (deltas
            + rows
            + self.batches.len() * size_of::<Batch>()
            + self.cache.bytes()
            + self.added.len() * 4
            + driven) as u64
    }
}
