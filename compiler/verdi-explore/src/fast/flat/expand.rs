//! Takes the steps of the worlds of a chunk.
//!
//! A step is looked up by the ids it depends on and is almost always a delta. The fingerprint of the successor follows
//! from the delta; the successor itself is built only if it is new (see `sink`).

use super::chunk::Chunk;
use super::dead::{DeadCache, DeadPackets};
use super::fingerprints;
use super::harmless::Harmless;
use super::por::{ALL_NODES, StepSummaries};
use super::record::RecordLayout;
use super::share::{Outgoing, Share};
use super::sink::{BuiltWorld, Successor};
use super::steps::{Batch, Delta, NONE, Row, StepBuilder, StepKind, StepTable};
use super::symmetry::{ClassFingerprinter, Symmetry, SymmetrySums};
use crate::fast::memo::Memo;
use crate::fast::predicates::WorldView;
use crate::fast::queues::Queues;
use crate::fast::recent_keys::RecentKeys;
use crate::fast::slow::SlowPath;
use crate::fast::space::{LOOKUP_BATCH, LevelWorker};
use crate::fast::visited::Slots;
use crate::fast::worker::{SharedState, WorkerExit, WorkerState};
use std::convert::Infallible;
use verdi_core::PacketStore;
use verdi_machine::{Firing, IndexedModel, IndexedWorld, Influences, PacketOp, Shape, Update};

/// What a worker keeps between levels.
#[derive(Debug)]
pub(crate) struct Worker {
    pub(in crate::fast) local: WorkerState,
    pub(super) steps: StepTable,
    pub(super) summaries: StepSummaries,
    pub(super) symmetry: SymmetrySums,
    pub(super) dead: DeadCache,
    pub(super) pending: Vec<Successor>,
    pub(super) recent: RecentKeys<u64>,
    pub(super) harmless: Harmless,
    /// Successors that found the table full.
    pub(super) unplaced: Vec<BuiltWorld>,
    pub(super) new_worlds: Vec<Chunk>,
    pub(super) outgoing: Outgoing,
    /// The positions of deltas that one of the next worlds takes.
    pub(super) coming: Vec<u32>,
    /// Memory for a record, to be used again.
    scratch: Vec<u32>,
}

impl Worker {
    pub(super) fn new(shape: &Shape, records_parents: bool) -> Self {
        Self {
            local: WorkerState::new(shape, records_parents),
            steps: StepTable::default(),
            summaries: StepSummaries::default(),
            symmetry: SymmetrySums::default(),
            dead: DeadCache::default(),
            pending: Vec::new(),
            recent: RecentKeys::default(),
            harmless: Harmless::new(shape),
            unplaced: Vec::new(),
            new_worlds: Vec::new(),
            outgoing: Outgoing::default(),
            coming: Vec::new(),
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
    /// Whether it uses neither symmetry nor dead packets, so that a step always changes a fingerprint by the same amount.
    pub(super) is_unreduced: bool,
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
    /// The nodes whose steps are taken, a bit for each. The others are postponed.
    ample: u64,
}

impl CurrentWorld<'_> {
    #[inline]
    fn postpones(&self, node: u32) -> bool {
        self.ample != ALL_NODES && self.ample & 1_u64.checked_shl(node).unwrap_or(0) == 0
    }
}

impl ExpansionContext<'_> {
    pub(super) fn step_builder(&self) -> StepBuilder<'_> {
        StepBuilder { memo: self.memo, shape: self.shape }
    }

    /// Whether the search uses symmetry reduction.
    pub(super) fn is_symmetric(&self) -> bool {
        !self.symmetry.is_trivial()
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

    /// Expands the worlds of a chunk. If it returns early, the chunk says how many worlds are done.
    pub(super) fn expand(
        &self,
        worker: &mut Worker,
        chunk: &mut Chunk,
        poll: &mut dyn FnMut() -> bool,
    ) -> Result<(), WorkerExit> {
        let mut is_halted = false;
        while chunk.done < chunk.worlds {
            if self.symmetry.misfit(&worker.symmetry).is_some()
                || !self.shared.may_continue(&mut worker.local, chunk.done as usize, poll)
            {
                is_halted = true;
                break;
            }
            worker.local.current = chunk.first.wrapping_add(chunk.done);
            self.prefetch_ahead(worker, &chunk.words[chunk.next..]);
            self.expand_world(worker, &chunk.words, chunk.next);
            chunk.next += self.layout.len(&chunk.words[chunk.next..]);
            chunk.done += 1;
            if worker.pending.len() >= LOOKUP_BATCH {
                self.insert_pending(worker, &chunk.words);
            }
        }
        self.insert_pending(worker, &chunk.words);
        if is_halted || !worker.unplaced.is_empty() { Err(WorkerExit::Halt) } else { Ok(()) }
    }

    /// Takes the steps of the world whose record begins at `offset`.
    fn expand_world(&self, worker: &mut Worker, words: &[u32], offset: usize) {
        let record = &words[offset..offset + self.layout.len(&words[offset..])];
        // Which worlds these are depends on their order, so only a sequential search leaves them out.
        if worker.local.parents.is_some() && worker.dead.has_nothing_to_teach(self.layout, record) {
            return;
        }
        let view = RecordView { context: self, record };
        let constrained = worker.local.begin_world(self.shared, self.memo.model, &view);
        if worker.local.is_settled() && !self.symmetry.is_unasked && self.influences.is_none() {
            return worker.local.end_world(self.shared, self.memo.model, &view);
        }
        let skips_successors = self.shared.skips_successors || constrained;
        let counts_all = self.symmetry.is_unasked;
        let fingerprint = match skips_successors && !counts_all {
            true => 0,
            false if self.is_symmetric() => {
                self.class_fingerprinter().set_current(&mut worker.symmetry, record)
            }
            false => fingerprints::of_record(self.layout, record),
        };
        if counts_all {
            worker.local.set_weight(self.class_fingerprinter().class_size(&worker.symmetry));
        }
        let mut current =
            CurrentWorld { record, offset: offset as u32, fingerprint, skips_successors, ample: ALL_NODES };
        if let Some(influences) = self.influences {
            current.ample = self.ample_set(worker, current, influences);
            worker.local.tally.reduced += u64::from(current.ample != ALL_NODES);
        }
        if let Some(dead) = self.dead {
            worker.dead.begin_world(dead, &record[self.layout.header_len()..]);
        }
        let vars = record[self.layout.vars()];
        for node in 0..=self.layout.nodes {
            if current.postpones(node as u32) {
                continue;
            }
            let state = if node < self.layout.nodes { record[self.layout.node(node)] } else { 0 };
            let row = self.row(worker, vars, node, state);
            self.take_row(worker, current, row);
        }
        match self.layout.store {
            PacketStore::Bag | PacketStore::Set => self.take_packet_steps(worker, current, vars),
            PacketStore::Fifo => self.take_queue_steps(worker, current, vars),
        }
        if self.shape.has_world_rules {
            let Ok(()) = self.take_world_rules(worker, current);
        }
        worker.local.end_world(self.shared, self.memo.model, &view);
    }

    #[inline(always)]
    fn take_row(&self, worker: &mut Worker, current: CurrentWorld<'_>, row: Row) {
        worker.local.enabled |= row.self_loops > 0;
        worker.local.transitions += u64::from(row.self_loops);
        worker.local.note_all_held_back(row.held_back);
        for at in row.batches.0..row.batches.1 {
            let Batch { counter, bound, steps } = worker.steps.batches[at as usize];
            if counter != NONE && current.record[self.layout.counter(counter as usize)] == 0 {
                worker.local.enabled = true;
                worker.local.note_held_back(bound);
                continue;
            }
            for at in steps.0..steps.1 {
                let delta = worker.steps.undriven[at as usize];
                self.take_step(worker, current, delta);
            }
        }
    }

    /// The steps of a node in a state that no packet drives.
    #[inline(always)]
    pub(super) fn row(&self, worker: &mut Worker, vars: u32, node: usize, state: u32) -> Row {
        match worker.steps.row(vars, node, state) {
            Some(row) => row,
            None => self.step_builder().row(&mut worker.steps, vars, node, state),
        }
    }

    /// Whether the steps of a packet are postponed.
    #[inline]
    pub(super) fn postpones_packet(&self, current: CurrentWorld<'_>, packet: u32) -> bool {
        current.ample != ALL_NODES && current.postpones(self.memo.model.ends(packet).1)
    }

    #[inline(always)]
    pub(super) fn take_step(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) {
        let delta = &worker.steps.deltas[at as usize];
        match delta.kind {
            StepKind::Slow => return self.take_slow_step(worker, current, delta.choice),
            StepKind::SelfLoop => {
                worker.local.enabled = true;
                worker.local.transitions += 1;
                return;
            }
            StepKind::HeldBack => {
                worker.local.enabled = true;
                return worker.local.note_held_back(delta.bound);
            }
            StepKind::Plain => {}
        }
        worker.local.enabled = true;
        if delta.counter != NONE && current.record[self.layout.counter(delta.counter as usize)] == 0 {
            let bound = delta.bound;
            worker.local.note_held_back(bound);
            return;
        }
        worker.local.transitions += 1;
        if current.skips_successors {
            return;
        }
        let known = match self.dead.is_none() && self.layout.store != PacketStore::Set {
            true => self.after_simple(worker, current, at, delta.fingerprint),
            false => None,
        };
        match known {
            Some(fingerprint) => self.push_successor(worker, current, at, fingerprint),
            None => self.take_plain(worker, current, at),
        }
    }

    /// The fingerprint after a simple step, if that needs no look at the step itself. `change` is its [`Delta::fingerprint`].
    #[inline(always)]
    pub(super) fn after_simple(
        &self,
        worker: &Worker,
        current: CurrentWorld<'_>,
        delta: u32,
        change: u64,
    ) -> Option<u64> {
        if self.is_unreduced || change == 0 {
            Some(current.fingerprint.wrapping_add(change))
        } else if self.dead.is_none() {
            self.symmetry.after_known(&worker.symmetry, delta)
        } else {
            None
        }
    }

    /// Takes a plain step that no bound holds back.
    fn take_plain(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) {
        let delta = &worker.steps.deltas[at as usize];
        if let Some(dead) = self.dead {
            let added = self.added(&worker.steps, current, delta);
            worker.dead.take_step(dead, self.layout, (at, delta), current.record, added);
            worker.local.tally.dead_packets += worker.dead.dying.len() as u64;
        }
        let (symmetry, dying) = (&mut worker.symmetry, &worker.dead.dying);
        let fingerprint = self.fingerprint_after(&worker.steps, symmetry, current, (at, delta), dying);
        self.push_successor(worker, current, at, fingerprint);
    }

    /// The packets that are more in flight after a plain step.
    #[inline(always)]
    fn added<'s>(
        &self,
        steps: &'s StepTable,
        current: CurrentWorld<'s>,
        delta: &Delta,
    ) -> impl Iterator<Item = u32> + 's {
        let present = &current.record[self.layout.header_len()..];
        let is_set = self.layout.store == PacketStore::Set;
        steps
            .added_by(delta)
            .iter()
            .copied()
            .filter(move |packet| !is_set || present.binary_search(packet).is_err())
    }

    /// The fingerprint of the successor by a plain step. `dying` are the packets that the step makes dead.
    #[inline(always)]
    fn fingerprint_after(
        &self,
        steps: &StepTable,
        symmetry: &mut SymmetrySums,
        current: CurrentWorld<'_>,
        (at, delta): (u32, &Delta),
        dying: &[u32],
    ) -> u64 {
        let added = self.added(steps, current, delta);
        if self.is_symmetric() {
            return self.class_fingerprinter().after(symmetry, (at, delta), current.record, added, dying);
        }
        let mut fingerprint = current.fingerprint.wrapping_add(delta.fingerprint);
        if self.layout.store == PacketStore::Set {
            for packet in added {
                fingerprint = fingerprint.wrapping_add(fingerprints::packet(packet));
            }
        }
        for packet in dying {
            fingerprint = fingerprint.wrapping_sub(fingerprints::packet(*packet));
        }
        fingerprint
    }

    fn move_packet(&self, record: &mut Vec<u32>, op: PacketOp) {
        let (PacketOp::Add(packet) | PacketOp::Remove(packet)) = op;
        match (self.layout.store, op) {
            (PacketStore::Fifo, _) => {
                let queue = self.queues.between(self.memo.model.ends(packet));
                let before = self.layout.queue(record, queue as u32);
                self.layout.set_queue(record, queue as u32, self.queues.after(queue, before, op));
            }
            (_, PacketOp::Add(_)) => self.layout.add(record, packet),
            (_, PacketOp::Remove(_)) => self.layout.remove(record, packet),
        }
    }
}

impl SlowPath for ExpansionContext<'_> {
    type Current<'r> = CurrentWorld<'r>;
    type Successor = Vec<u32>;
    type Sink = Worker;
    /// Every world fits into a record.
    type Halt = Infallible;

    fn model(&self) -> &dyn IndexedModel {
        self.memo.model
    }

    fn shared(&self) -> &SharedState {
        self.shared
    }

    fn local(worker: &mut Worker) -> &mut WorkerState {
        &mut worker.local
    }

    fn skips_successors(current: CurrentWorld<'_>) -> bool {
        current.skips_successors
    }

    fn trace(&self, current: CurrentWorld<'_>) -> u32 {
        current.record[self.layout.trace()]
    }

    fn remaining(&self, current: CurrentWorld<'_>, counter: u32) -> u32 {
        current.record[self.layout.counter(counter as usize)]
    }

    fn indexed(&self, current: CurrentWorld<'_>) -> IndexedWorld {
        self.layout.decode(current.record, self.queues)
    }

    fn after(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        firing: &Firing,
        update: &Update,
    ) -> Result<Vec<u32>, Infallible> {
        let layout = self.layout;
        let mut record = std::mem::take(&mut worker.scratch);
        record.clear();
        record.extend_from_slice(current.record);
        for (_, counter) in &firing.counters {
            let remaining = &mut record[layout.counter(*counter as usize)];
            *remaining = remaining.saturating_sub(1);
        }
        if let Some(vars) = update.vars {
            record[layout.vars()] = vars;
        }
        if let (Some(node), Some(state)) = (firing.target, update.state) {
            record[layout.node(node as usize)] = state;
        }
        for op in &update.packets {
            self.move_packet(&mut record, *op);
        }
        if self.shape.has_trace {
            let view = RecordView { context: self, record: &record };
            record[layout.trace()] = worker.local.trace_after(self.memo.model, &view, &update.events);
        }
        Ok(record)
    }

    fn encode(&self, _: &mut Worker, world: &IndexedWorld) -> Result<Vec<u32>, Infallible> {
        Ok(self.layout.encode(world, self.queues, self.memo.model))
    }

    fn packet_count(&self, record: &Vec<u32>) -> u64 {
        self.layout.packet_count(record, self.queues)
    }

    fn push(&self, worker: &mut Worker, current: CurrentWorld<'_>, mut record: Vec<u32>, choice: u32) {
        if let Some(dead) = self.dead {
            worker.dead.note_slow(self.layout, current.record, &record);
            worker.local.tally.dead_packets += worker.dead.strip(dead, self.layout, &mut record, 0);
        }
        let parent = worker.local.current;
        if record != current.record {
            self.insert_world(worker, &record, parent, choice);
        }
        worker.scratch = record;
    }
}
