//! Worlds packed into a word of 64 bits: the fast representation for models whose worlds fit.
//!
//! Each part of a world has its own field of bits, so a step is an addition to the word. The visited set stores the
//! words themselves behind a bijective mix; no two worlds are ever confused.
//!
//! Fields are as narrow as the ids that occurred so far allow ([`Census`]). If an id outgrows its field, the field gets
//! further bits where some are free; otherwise all worlds are repacked into a wider layout.
//!
//! | module | job |
//! | --- | --- |
//! | `layout` | the bits of a word that each part of a world occupies |
//! | `rows` | what can happen at a node in a state, as precomputed deltas |
//! | `context`, `expand`, `plain`, `queued`, `native` | takes the steps of the worlds of a chunk |
//! | `sleep` | steps that need not be taken, because another order of the same steps is |
//! | `slow` | steps that are no addition |
//! | `sink`, `chunk` | looks successors up |

mod chunk;
mod context;
mod expand;
mod layout;
mod native;
mod plain;
mod queued;
mod rows;
mod sink;
mod sleep;
mod slow;

use super::bit_moves::BitMoves;
use super::crew::Crew;
use super::memo::Memo;
use super::overflow::Overflow;
use super::setups::Encoding;
use super::space::{INITIAL_HOMES, LevelChunk, RestartReason, StateSpace};
use super::visited::VisitedSet;
use super::word::{mix, unmix};
use super::worker::{SharedState, WorkerExit};
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use crate::tuning::{REPACKED_MIN, SPLIT_MIN};
use chunk::Chunk;
use context::{ExpansionContext, unpack};
use expand::Worker;
use layout::{Census, Layout};
use sleep::SleepSets;
use std::io;
use verdi_core::PacketStore;
use verdi_machine::{IndexedWorld, PremiseStatus, Shape};

/// A search over packed worlds.
pub(super) struct Words<'a> {
    memo: &'a Memo<'a>,
    shape: &'a Shape,
    census: Census,
    layout: Layout,
    table: VisitedSet,
    sleep_sets: SleepSets,
    /// By predicate: the bits that it reads.
    reads: Vec<u64>,
    /// How many worlds were repacked, each time they were.
    repacked: u64,
}

impl<'a> Words<'a> {
    /// An empty search; `None` if no world fits into a word, or if there is no address space for the visited set.
    pub(super) fn new(memo: &'a Memo<'a>, memory_max: u64) -> Option<Self> {
        let shape = memo.model.shape();
        let census = Census::new(shape);
        let layout = Layout::new(shape, &census)?;
        let table = VisitedSet::new(INITIAL_HOMES, memory_max).ok()?;
        let reads = reads(shape, &layout);
        let sleep_sets = SleepSets::default();
        Some(Self { memo, shape, census, layout, table, sleep_sets, reads, repacked: 0 })
    }

    /// The world that a key of the visited set stands for.
    pub(super) fn world_of(&self, key: u64) -> IndexedWorld {
        unpack(&self.layout, &self.memo.queues, unmix(key))
    }

    /// The worlds of a chunk that are not expanded yet, and the number of the first.
    pub(super) fn worlds_of(&self, chunk: Chunk) -> (u32, impl Iterator<Item = IndexedWorld>) {
        let words = chunk.worlds.into_iter().skip(chunk.done);
        (
            chunk.first.wrapping_add(chunk.done as u32),
            words.map(|word| unpack(&self.layout, &self.memo.queues, word)),
        )
    }

    fn context<'s>(&'s self, shared: &'s SharedState) -> ExpansionContext<'s> {
        let of_properties =
            self.reads.iter().zip(&self.shape.predicates).filter(|(_, it)| it.property.is_some());
        let packets = self.layout.packets.iter().chain(&self.layout.queues);
        let reads_any = of_properties.fold(0, |all, (reads, _)| all | *reads);
        let is_unconfirmed =
            self.shape.premises.iter().any(|(_, it)| it.status() == PremiseStatus::Unconfirmed);

        ExpansionContext {
            memo: self.memo,
            queues: &self.memo.queues,
            shape: self.shape,
            layout: &self.layout,
            slots: self.table.slots(),
            sleep_sets: &self.sleep_sets,
            reads: &self.reads,
            reads_any,
            checked_bits: if is_unconfirmed { u64::MAX } else { reads_any },
            packet_bits: packets.fold(0, |all, field| all | field.mask()),
            is_set: self.shape.packets == PacketStore::Set,
            has_observers: self.shape.observer_reads.is_some(),
            observed: self
                .shape
                .observer_reads
                .map_or(0, |at| self.reads[at as usize] | self.layout.trace.mask()),
            shared,
        }
    }

    /// A layout for an overflow and for all ids that workers have found.
    fn wider_layout(&mut self, overflow: Overflow, workers: &[Worker]) -> Result<Layout, RestartReason> {
        self.census.add(overflow);
        let mut packets = 0;
        for counts in workers.iter().map(|worker| &worker.rows.id_counts) {
            for (kind, states) in (0..).zip(&counts.states) {
                self.census.add(Overflow::State { kind, id: states - 1 });
            }
            self.census.add(Overflow::Vars(counts.vars - 1));
            packets = packets.max(counts.packets);
        }
        if self.shape.packets != PacketStore::Fifo {
            for (packet, field) in (0..packets).zip(&self.layout.packets) {
                self.census.add(Overflow::Copies { packet, copies: (1 << field.bits) - 1 });
            }
        }
        Layout::new(self.shape, &self.census).ok_or(RestartReason::Width)
    }
}

/// By predicate: the bits that it reads.
fn reads(shape: &Shape, layout: &Layout) -> Vec<u64> {
    let of = |predicate: &verdi_machine::Predicate| {
        let nodes = predicate.nodes.iter().map(|node| layout.nodes[*node as usize]);
        let packets = layout.packets.iter().chain(&layout.queues).filter(|_| predicate.packets);
        let vars = std::iter::once(layout.vars).filter(|_| predicate.vars);
        let trace = std::iter::once(layout.trace).filter(|_| predicate.trace);
        let counters = layout.remaining.iter().filter(|_| predicate.counters);
        let fields = nodes.chain(packets.copied()).chain(vars).chain(trace).chain(counters.copied());
        fields.fold(0, |mask, field| mask | field.mask())
    };
    shape.predicates.iter().map(of).collect()
}

impl StateSpace for Words<'_> {
    type Worker = Worker;
    type Chunk = Chunk;

    const IS_EXACT: bool = true;

    fn encoding(&self) -> Encoding {
        Encoding::Words
    }

    fn memo(&self) -> &Memo<'_> {
        self.memo
    }

    fn worker(&self, records_parents: bool) -> Worker {
        let mut worker = Worker::new(self.shape, self.census.states.len(), records_parents);
        worker.set_groups(&self.layout);
        worker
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
        loop {
            let context = self.context(shared);
            match context.pack(world) {
                Ok(word) => {
                    worker.set_groups(&self.layout);
                    context.insert_initial(&mut worker.sink, word);
                    return Ok(());
                }
                Err(overflow) => {
                    self.census.add(overflow);
                    self.layout = Layout::new(self.shape, &self.census).ok_or(RestartReason::Width)?;
                    self.reads = reads(self.shape, &self.layout);
                }
            }
        }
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
        self.context(shared).insert_pending(&mut worker.sink).is_ok()
    }

    fn keys(&self, _: &SharedState, _: &mut Worker, chunk: &Chunk, take: &mut dyn FnMut(u64)) {
        chunk.worlds[chunk.done..].iter().for_each(|word| take(mix(*word)));
    }

    fn retain(&self, chunk: &mut Chunk, keep: &mut dyn FnMut() -> bool) {
        let all = chunk.worlds.iter().copied().zip(chunk.asleep.iter().copied());
        (chunk.worlds, chunk.asleep) = all.filter(|_| keep()).unzip();
        chunk.worlds.shrink_to_fit();
        chunk.asleep.shrink_to_fit();
    }

    fn extend_in_place(&mut self, overflow: Overflow, evicted: u64, workers: &mut [Worker]) -> bool {
        let is_new_packet = matches!(overflow, Overflow::Copies { .. });
        if !is_new_packet && self.table.homes() as u64 + evicted < SPLIT_MIN {
            return false;
        }
        let Some(layout) = self.layout.extended(overflow) else { return false };
        let sizes = |layout: &Layout| layout.groups.iter().map(|group| group.nodes).collect::<Vec<_>>();
        if sizes(&layout) != sizes(&self.layout) {
            self.sleep_sets.clear();
            for worker in workers {
                worker.clear_steps();
                worker.set_groups(&layout);
            }
        }
        self.reads = reads(self.shape, &layout);
        self.layout = layout;
        self.census.add(overflow);
        true
    }

    fn widen(
        &mut self,
        overflow: Overflow,
        memory_max: u64,
        evicted: u64,
        (workers, crew): (&mut [Worker], &mut Crew),
        level: &mut Vec<Chunk>,
    ) -> Result<BitMoves, RestartReason> {
        let worlds = self.table.capacity() + evicted;
        self.repacked += worlds;
        if self.repacked > REPACKED_MIN + 4 * worlds {
            return Err(RestartReason::Width);
        }
        let wider = self.wider_layout(overflow, workers)?;
        if 2 * self.table.bytes() > memory_max {
            return Err(RestartReason::Memory);
        }
        let moves = self.layout.moves_to(&wider);
        if !self.table.replace_keys(|key| moves.apply_to_key(key), crew) {
            return Err(RestartReason::Memory);
        }
        let new_worlds = workers.iter_mut().flat_map(|worker| worker.sink.new_worlds.iter_mut());
        level.iter_mut().chain(new_worlds).for_each(|chunk| chunk.repack(&moves));
        for worker in workers {
            worker.sink.repack(|word| moves.apply(word));
            worker.clear_steps();
            worker.set_groups(&wider);
        }
        self.sleep_sets.clear();
        self.reads = reads(self.shape, &wider);
        self.layout = wider;
        Ok(moves)
    }

    fn save(&self, worlds: u64, out: &mut WordWriter) -> io::Result<()> {
        self.census.save(out)?;
        self.layout.save(out)?;
        out.word(self.repacked)?;
        self.table.save(worlds, out)
    }

    fn load(&mut self, worlds: u64, from: &mut WordReader) -> Result<(), CheckpointError> {
        self.census.load(from)?;
        self.layout = Layout::load(self.shape, from)?;
        self.reads = reads(self.shape, &self.layout);
        self.repacked = from.word()?;
        self.table.load(worlds, from)
    }
}
