//! What the expansion of records works with.

use super::checked::CheckedWorlds;
use super::chunk::Chunk;
use super::dead::{DeadCache, DeadPackets};
use super::expand::Batch;
use super::por::StepSummaries;
use super::record::RecordLayout;
use super::share::{Outgoing, Share};
use super::sink::{BuiltWorld, Successor};
use super::steps::{StepBuilder, StepTable};
use super::symmetry::{ClassFingerprinter, Symmetry, SymmetrySums};
use crate::cache::WorldView;
use crate::fast::memo::Memo;
use crate::fast::queues::Queues;
use crate::fast::recent_keys::RecentKeys;
use crate::fast::space::LevelWorker;
use crate::fast::steps::Usage;
use crate::fast::visited::Slots;
use crate::fast::worker::{SharedState, WorkerState};
use verdi_machine::{IndexedWorld, Influences, Shape};

/// What a worker keeps between levels.
#[derive(Debug)]
pub(crate) struct Worker {
    pub(in crate::fast) local: WorkerState,
    pub(super) steps: StepTable,
    pub(super) usage: Usage,
    pub(super) summaries: StepSummaries,
    pub(super) symmetry: SymmetrySums,
    pub(super) dead: DeadCache,
    pub(super) pending: Vec<Successor>,
    pub(super) recent: RecentKeys<u64>,
    pub(super) checked: CheckedWorlds,
    /// Successors that found the table full.
    pub(super) unplaced: Vec<BuiltWorld>,
    pub(super) new_worlds: Vec<Chunk>,
    pub(super) outgoing: Outgoing,
    pub(super) batch: Batch,
    /// Memory for a record, to be used again.
    pub(super) scratch: Vec<u32>,
}

impl Worker {
    pub(super) fn new(shape: &Shape, records_parents: bool) -> Self {
        Self {
            local: WorkerState::new(shape, records_parents),
            steps: StepTable::default(),
            usage: Usage::default(),
            summaries: StepSummaries::default(),
            symmetry: SymmetrySums::default(),
            dead: DeadCache::default(),
            pending: Vec::new(),
            recent: RecentKeys::default(),
            checked: CheckedWorlds::new(shape),
            unplaced: Vec::new(),
            new_worlds: Vec::new(),
            outgoing: Outgoing::default(),
            batch: Batch::default(),
            scratch: Vec::new(),
        }
    }
}

impl LevelWorker for Worker {
    type Chunk = Chunk;

    fn local(&mut self) -> &mut WorkerState {
        &mut self.local
    }

    fn new_worlds(&mut self) -> &mut Vec<Chunk> {
        &mut self.new_worlds
    }

    fn bytes(&self) -> u64 {
        self.steps.bytes() + self.symmetry.bytes() + self.dead.bytes() + self.local.bytes()
    }
}

/// What an expansion reads besides the worker.
pub(super) struct ExpansionContext<'a> {
    pub(super) memo: &'a Memo<'a>,
    pub(super) queues: &'a Queues,
    pub(super) shape: &'a Shape,
    pub(super) layout: RecordLayout,
    pub(super) symmetry: &'a Symmetry,
    pub(super) slots: Slots<'a, u64>,
    pub(super) shared: &'a SharedState,
    /// Given if the search uses partial-order reduction.
    pub(super) influences: Option<&'a Influences>,
    /// Given if the search takes dead packets out of flight.
    pub(super) dead: Option<&'a DeadPackets<'a>>,
    /// Whether one of these two is planned, even if it does nothing so far.
    pub(super) keeps_steps: bool,
    /// Whether it uses symmetry reduction.
    pub(super) is_symmetric: bool,
    /// Given if other processes have a part of the worlds.
    pub(super) share: Option<&'a Share>,
}

/// A record as properties see it.
pub(super) struct RecordView<'a> {
    pub(super) context: &'a ExpansionContext<'a>,
    pub(super) record: &'a [u32],
}

impl WorldView for RecordView<'_> {
    #[inline]
    fn state(&self, node: u32) -> u32 {
        self.record[self.context.layout.node(node as usize)]
    }

    #[inline]
    fn joint(&self, group: usize) -> u32 {
        self.state(group as u32)
    }

    fn vars(&self) -> u32 {
        self.record[self.context.layout.vars()]
    }

    fn trace(&self) -> u32 {
        self.record[self.context.layout.trace()]
    }

    fn packet_count(&self) -> u32 {
        self.context.layout.packet_count(self.record, self.context.queues) as u32
    }

    fn write_packets(&self, to: &mut Vec<u32>) {
        to.extend_from_slice(&self.record[self.context.layout.header_len()..]);
    }

    fn indexed(&self) -> IndexedWorld {
        self.context.layout.decode(self.record, self.context.queues)
    }
}

/// The world that is being expanded.
#[derive(Clone, Copy)]
pub(super) struct CurrentWorld<'r> {
    pub(super) record: &'r [u32],
    /// Where its record begins in the chunk.
    pub(super) offset: u32,
    pub(super) fingerprint: u64,
    pub(super) skips_successors: bool,
}

impl ExpansionContext<'_> {
    pub(super) fn step_builder(&self) -> StepBuilder<'_> {
        // Reductions look at the effects of steps, and keep what they have learned.
        let only_counts = self.shared.skips_successors && !self.keeps_steps;
        StepBuilder {
            memo: self.memo,
            shape: self.shape,
            layout: self.layout,
            lists_self_loops: false,
            only_counts,
        }
    }

    pub(super) fn class_fingerprinter(&self) -> ClassFingerprinter<'_> {
        let Self { shape, queues, symmetry, layout, .. } = *self;
        ClassFingerprinter { model: self.memo.model, shape, queues, symmetry, layout }
    }

    /// The number of worlds that one stands for.
    pub(super) fn class_size(&self, worker: &mut Worker, record: &[u32]) -> u64 {
        let fingerprinter = self.class_fingerprinter();
        fingerprinter.set_current(&mut worker.symmetry, record);
        fingerprinter.class_size(&worker.symmetry)
    }

    pub(super) fn insert_initial(&self, worker: &mut Worker, world: &IndexedWorld) {
        let mut record = self.layout.encode(world, self.queues, self.memo.model);
        if let Some(dead) = self.dead {
            dead.begin(world.vars);
            worker.dead.strip(dead, self.layout, &mut record, 0);
        }
        self.insert_world(worker, &record, 0, 0);
    }
}
