//! Worlds as records of ids: the representation for models whose worlds do not fit into a word.
//!
//! The visited set stores a 64-bit fingerprint of each world. Two worlds may share one, with the probability that
//! [`expected_collisions`] gives; the report says so. Only records support symmetry reduction.
//!
//! | module | job |
//! | --- | --- |
//! | `record` | how a world lies in words |
//! | `fingerprints` | the hash of each part of a world, and their sum |
//! | `steps` | steps as precomputed deltas |
//! | `listing` | finds the steps of several worlds at once |
//! | `expand`, `take`, `view` | takes the steps of the worlds of a chunk |
//! | `releases` | steps that end waits |
//! | `eager` | quiet steps and reboots that are taken at once |
//! | `lazy`, `delayed` | quiet steps, which are taken only with those that depend on them; the worlds after these |
//! | `assumptions` | what lazy steps assume of `bound packets` and `on step` |
//! | `share` | the part of the worlds that this process has, if several share the search |
//! | `lanes` | which worker gets a world first |
//! | `observed` | takes slow steps as deltas where observers do not change |
//! | `invisible` | steps that change nothing that observers read |
//! | `deltas` | the same steps for the search for liveness |
//! | `sink`, `chunk` | looks successors up and builds the new ones |

mod assumptions;
mod chunk;
mod delayed;
mod deltas;
mod eager;
mod expand;
pub(crate) mod fingerprints;
mod invisible;
mod lanes;
mod lazy;
mod listing;
mod observed;
pub(crate) mod record;
mod releases;
mod share;
mod sink;
pub(crate) mod steps;
mod take;
mod view;

use super::bit_moves::BitMoves;
use super::crew::Crew;
use super::memo::Memo;
use super::overflow::Overflow;
use super::queues::Queues;
use super::recent_keys::RecentKeys;
use super::setups::{self, Encoding, SymmetryStrategy};
use super::space::{Arrival, INITIAL_HOMES, Interruption, LevelEnd, LevelWorker, RestartReason, StateSpace};
use super::steps::Usage;
use super::visited::{Slots, VisitedSet};
use super::worker::{SharedState, WorkerExit, WorkerState};
use crate::cache::Tally;
use crate::progress::Progress;
use crate::reduce::dead::{AfterLevel, DeadCache, DeadPackets, Learner};
use crate::reduce::symmetry::{ClassFingerprinter, Classes, Columns, Renamings, Symmetry, SymmetrySums};
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use chunk::Chunk;
use delayed::Delayed;
pub(crate) use deltas::{Deltas, ListedWorlds, WorldSteps};
use expand::Batch;
use lanes::Lanes;
use lazy::Chains;
pub(crate) use record::RecordLayout;
use releases::Releaser;
use share::{Outgoing, Share};
use sink::{BuiltWorld, Staged, Successor};
use std::io;
pub(crate) use steps::{Delta, NONE};
use steps::{StepBuilder, StepTable};
use verdi_machine::{IndexedWorld, Mover, Renumberer, Shape};

/// The expected number of pairs among `worlds` distinct worlds that share a fingerprint. Each pair does with
/// probability `2^-64`.
pub fn expected_collisions(worlds: u64) -> f64 {
    let worlds = worlds as f64;
    worlds * (worlds - 1.0).max(0.0) / 2.0 / 2_f64.powi(64)
}

/// What the visited set stores of a world, in a search without reductions.
pub(crate) fn key_of(memo: &Memo<'_>, world: &IndexedWorld) -> u64 {
    let layout = RecordLayout::new(memo.model.shape());
    fingerprints::of_record(layout, &layout.encode(world, &memo.queues, memo.model))
}

/// A chunk of some worlds, of which the first has this number.
pub(crate) fn chunk_of(memo: &Memo<'_>, (first, worlds): (u32, impl Iterator<Item = IndexedWorld>)) -> Chunk {
    let (layout, mut chunk) = (RecordLayout::new(memo.model.shape()), Chunk { first, ..Chunk::default() });
    for world in worlds {
        chunk.words.extend(layout.encode(&world, &memo.queues, memo.model));
        chunk.worlds += 1;
    }
    chunk
}

/// A search over records.
pub(crate) struct Records<'a> {
    memo: &'a Memo<'a>,
    shape: &'a Shape,
    symmetry: Symmetry,
    strategy: SymmetryStrategy,
    /// Whether any nodes are interchangeable, even if `symmetry` makes no use of that.
    has_groups: bool,
    table: VisitedSet,
    /// Given if the search takes dead packets out of flight.
    dead: Option<&'a DeadPackets<'a>>,
    /// Given if other processes have a part of the worlds.
    share: Option<Share>,
}

impl<'a> Records<'a> {
    /// An empty search that recognizes interchangeable nodes in one way.
    ///
    /// # Errors
    /// There is no address space for the visited set.
    pub(crate) fn new(
        memo: &'a Memo<'a>,
        (symmetry, strategy): (&setups::Symmetry, SymmetryStrategy),
        memory_max: u64,
    ) -> io::Result<Self> {
        let (model, groups) = (memo.model, &symmetry.groups);
        let classes = match strategy {
            SymmetryStrategy::None => Classes::Renamings(Renamings::new(model, &[])),
            SymmetryStrategy::Renamings => Classes::Renamings(Renamings::new(model, groups)),
            SymmetryStrategy::Columns(links) => Classes::Columns(Columns::new(model, groups, links)),
        };
        let [counts_all, is_automatic] =
            [symmetry.counts_all, symmetry.is_automatic].map(|it| it && strategy != SymmetryStrategy::None);
        let symmetry = Symmetry::new(classes, counts_all, is_automatic);
        let table = VisitedSet::new(INITIAL_HOMES, memory_max)?;
        Ok(Self {
            memo,
            shape: model.shape(),
            symmetry,
            strategy,
            has_groups: !groups.is_empty(),
            table,
            dead: None,
            share: None,
        })
    }

    /// The same search without dead packets.
    pub(crate) fn without(self, dead: &'a DeadPackets<'a>) -> Self {
        Self { dead: Some(dead), ..self }
    }

    /// The same search for the worlds of this process. `place` is its number and that of all processes. `anchors` are the nodes that determine
    /// which process has a world, and `groups` those that may be interchangeable.
    pub(crate) fn shared(self, place: (usize, usize), anchors: &[u32], groups: &[Vec<u32>]) -> Self {
        let share = Share::new(place, anchors, groups, self.shape.kinds.len());
        Self { share: Some(share), ..self }
    }

    fn context<'s>(&'s self, shared: &'s SharedState) -> ExpansionContext<'s> {
        let dead = self.dead.filter(|dead| dead.is_awake());
        ExpansionContext {
            memo: self.memo,
            queues: &self.memo.queues,
            shape: self.shape,
            layout: RecordLayout::new(self.shape),
            symmetry: &self.symmetry,
            slots: self.table.slots(),
            shared,
            dead,
            keeps_steps: self.dead.is_some(),
            is_symmetric: !self.symmetry.is_trivial(),
            share: self.share.as_ref(),
            lanes: Lanes::new(self.memo.model, shared),
        }
    }
}

impl StateSpace for Records<'_> {
    type Worker = Worker;
    type Chunk = Chunk;

    const IS_EXACT: bool = false;

    fn memo(&self) -> &Memo<'_> {
        self.memo
    }

    fn has_lost_symmetry(&self) -> bool {
        self.has_groups && self.symmetry.is_trivial()
    }

    fn encoding(&self) -> Encoding {
        Encoding::Records(self.strategy)
    }

    fn worker(&self, records_parents: bool) -> Worker {
        let mut worker = Worker::new(self.shape, records_parents);
        if let Some(dead) = self.dead {
            (worker.steps, worker.dead) = dead.learned();
        }
        worker.local.trail.renumbering = self.memo.renumbering().cloned();
        worker.renumberer = self.memo.renumbering().cloned().map(Renumberer::new);
        // Each node is a group of its own.
        worker.local.set_groups(&(0..self.shape.kinds.len()).collect::<Vec<_>>());
        worker
    }

    fn restart_reason(&self, workers: &[Worker]) -> Option<RestartReason> {
        if self.memo.is_refuted() {
            return Some(RestartReason::LazySteps);
        }
        workers.iter().find_map(|worker| self.symmetry.restart_reason(&worker.symmetry))
    }

    fn end_level(
        &mut self,
        workers: &mut [Worker],
        tally: &Tally,
        end: LevelEnd,
        progress: &mut Progress<'_>,
    ) -> Result<(), Interruption> {
        let Some(dead) = self.dead else { return Ok(()) };
        let learners =
            workers.iter_mut().map(|worker| Learner { steps: &mut worker.steps, dead: &mut worker.dead });
        match dead.end_level(&mut learners.collect::<Vec<_>>(), tally, end, progress) {
            AfterLevel::BeginAgain => return Err(RestartReason::DeadPackets.into()),
            AfterLevel::Stop(reason) => return Err(reason.into()),
            AfterLevel::KeepAll => self.dead = None,
            AfterLevel::GoOn => {}
        }
        Ok(())
    }

    fn cache_bytes(&self, workers: &[Worker]) -> u64 {
        let shared = self.memo.bytes() + self.dead.map_or(0, DeadPackets::bytes);
        workers.iter().map(LevelWorker::bytes).sum::<u64>() + shared
    }

    fn table(&self) -> &VisitedSet {
        &self.table
    }

    fn table_mut(&mut self) -> &mut VisitedSet {
        &mut self.table
    }

    fn insert_initial(
        &mut self,
        shared: &SharedState,
        worker: &mut Worker,
        world: &IndexedWorld,
    ) -> Result<(), RestartReason> {
        self.context(shared).insert_initial(worker, world);
        Ok(())
    }

    fn expand(
        &self,
        shared: &SharedState,
        worker: &mut Worker,
        chunk: &mut Chunk,
        poll: &mut dyn FnMut() -> bool,
    ) -> Result<(), WorkerExit> {
        self.context(shared).expand(worker, chunk, poll)
    }

    fn flush(&self, shared: &SharedState, worker: &mut Worker) -> bool {
        self.context(shared).flush(worker)
    }

    fn insert_due(&self, shared: &SharedState, worker: &mut Worker, most: usize) -> bool {
        self.context(shared).insert_due(worker, most)
    }

    fn omitted(&self, shared: &SharedState, worker: &mut Worker, level: &[Chunk]) -> u128 {
        if !self.symmetry.counts_all {
            return 0;
        }
        let context = self.context(shared);
        let records = level.iter().flat_map(|chunk| chunk.records(context.layout));
        records.map(|record| u128::from(context.class_size(worker, record) - 1)).sum()
    }

    fn outgoing(&mut self, workers: &mut [Worker]) -> Vec<(usize, Vec<u8>)> {
        self.share.as_mut().map_or_else(Vec::new, |share| share.outgoing(self.memo, workers))
    }

    fn learn(&mut self, from: usize, message: &[u8]) -> Option<Arrival> {
        self.share.as_mut()?.learn(self.memo, from, message)
    }

    fn insert_arrival(&self, shared: &SharedState, worker: &mut Worker, arrival: &Arrival) {
        self.context(shared).insert_arrival(worker, arrival);
    }

    fn keys(&self, shared: &SharedState, worker: &mut Worker, chunk: &Chunk, take: &mut dyn FnMut(u64)) {
        let context = self.context(shared);
        chunk.records(context.layout).for_each(|record| take(context.key(worker, record)));
    }

    fn retain(&self, chunk: &mut Chunk, keep: &mut dyn FnMut() -> bool) {
        chunk.retain(RecordLayout::new(self.shape), keep);
    }

    fn extend_in_place(&mut self, _: Overflow, _: u64, _: &mut [Worker]) -> bool {
        true
    }

    fn widen(
        &mut self,
        _: Overflow,
        _: u64,
        _: u64,
        _: (&mut [Worker], &mut Crew),
        _: &mut Vec<Chunk>,
    ) -> Result<BitMoves, RestartReason> {
        Err(RestartReason::Width)
    }

    fn save(&self, worlds: u64, out: &mut WordWriter) -> io::Result<()> {
        self.table.save(worlds, out)
    }

    fn load(&mut self, worlds: u64, from: &mut WordReader) -> Result<(), CheckpointError> {
        self.table.load(worlds, from)
    }
}

/// What a worker keeps between levels.
#[derive(Debug)]
pub(crate) struct Worker {
    pub(in crate::bfs) local: WorkerState,
    steps: StepTable,
    usage: Usage,
    symmetry: SymmetrySums,
    dead: DeadCache,
    eager: eager::Scratch,
    chains: Chains,
    delayed: Delayed,
    /// Given if the search makes tickets canonical.
    renumberer: Option<Renumberer>,
    pending: Vec<Successor>,
    staged: Staged,
    recent: RecentKeys,
    /// Successors that found the table full.
    unplaced: Vec<BuiltWorld>,
    new_worlds: Vec<Chunk>,
    outgoing: Outgoing,
    batch: Batch,
    /// Memory for a record, to be used again.
    scratch: Vec<u32>,
}

impl Worker {
    fn new(shape: &Shape, records_parents: bool) -> Self {
        Self {
            local: WorkerState::new(shape, records_parents),
            steps: StepTable::default(),
            usage: Usage::default(),
            symmetry: SymmetrySums::default(),
            dead: DeadCache::default(),
            eager: eager::Scratch::default(),
            chains: Chains::default(),
            delayed: Delayed::default(),
            renumberer: None,
            pending: Vec::new(),
            staged: Staged::default(),
            recent: RecentKeys::default(),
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

    fn has_delayed(&self) -> bool {
        !self.delayed.is_empty()
    }

    fn bytes(&self) -> u64 {
        let of_waits =
            self.eager.bytes() + self.delayed.bytes() + self.renumberer.as_ref().map_or(0, Renumberer::bytes);
        of_waits + self.steps.bytes() + self.symmetry.bytes() + self.dead.bytes() + self.local.bytes()
    }
}

/// What an expansion reads besides the worker.
struct ExpansionContext<'a> {
    memo: &'a Memo<'a>,
    queues: &'a Queues,
    shape: &'a Shape,
    layout: RecordLayout,
    symmetry: &'a Symmetry,
    slots: Slots<'a>,
    shared: &'a SharedState,
    /// Given if the search takes dead packets out of flight.
    dead: Option<&'a DeadPackets<'a>>,
    /// Whether that is planned, even if it does nothing so far.
    keeps_steps: bool,
    /// Whether it uses symmetry reduction.
    is_symmetric: bool,
    /// Given if other processes have a part of the worlds.
    share: Option<&'a Share>,
    lanes: Option<Lanes>,
}

impl ExpansionContext<'_> {
    fn step_builder(&self) -> StepBuilder<'_> {
        // The search for dead packets looks at the effects of steps, and keeps what it has learned.
        let only_counts = self.shared.only_counts() && !self.keeps_steps;
        StepBuilder {
            memo: self.memo,
            shape: self.shape,
            layout: self.layout,
            lists_self_loops: self.memo.lazy().is_some(),
            only_counts,
            lists_invisible: self.lists_invisible(),
        }
    }

    #[inline(always)]
    fn releaser<'r>(&'r self, steps: &'r StepTable, mover: &'r mut Mover) -> Releaser<'r> {
        Releaser { model: self.memo.model, holders: &self.shape.holders, layout: self.layout, steps, mover }
    }

    fn class_fingerprinter(&self) -> ClassFingerprinter<'_> {
        let Self { shape, queues, symmetry, layout, .. } = *self;
        ClassFingerprinter { model: self.memo.model, shape, queues, symmetry, layout }
    }

    /// The number of worlds that one stands for.
    fn class_size(&self, worker: &mut Worker, record: &[u32]) -> u64 {
        let fingerprinter = self.class_fingerprinter();
        fingerprinter.set_current(&mut worker.symmetry, record);
        fingerprinter.class_size(&worker.symmetry)
    }

    fn insert_initial(&self, worker: &mut Worker, world: &IndexedWorld) {
        let mut record = self.layout.encode(world, self.queues, self.memo.model);
        if let Some(dead) = self.dead {
            dead.begin(world.vars);
            worker.dead.strip(dead, self.layout, &mut record, 0);
        }
        let reached = self.memo.lazy().into_iter().flat_map(|lazy| &lazy.reached);
        reached.for_each(|bound| worker.local.tally.note_held_back(*bound));
        self.insert_world(worker, &record, 0, 0);
    }
}
