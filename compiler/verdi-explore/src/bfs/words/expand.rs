//! Takes the steps of the worlds of a chunk.
//!
//! What can happen at a group of nodes is a row (see `rows`). Which packets drive a step there is a bit mask, so most
//! steps cost a few operations on words.

use super::chunk::Chunk;
use super::context::{ExpansionContext, PackedView};
use super::layout::{Group, Layout};
use super::native::natively;
use super::queued::EnabledSteps;
use super::rows::{Delta, Row, RowBuilder, Rows, SLOW, rank_of_lowest};
use super::sink::{Halted, Sink};
use crate::bfs::overflow::Overflow;
use crate::bfs::pace::next_poll;
use crate::bfs::prefetch::prefetch;
use crate::bfs::slow::SlowPath;
use crate::bfs::space::LevelWorker;
use crate::bfs::steps::Usage;
use crate::bfs::worker::{WorkerExit, WorkerState};
use crate::cache::WorldView;
use rustc_hash::FxHashMap;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::{Firings, Shape};

/// How many worlds before its own the rows of a world are prefetched.
pub(super) const ROWS_AHEAD: usize = 12;

/// What the packets of a queue drive.
pub(super) type QueueFirings = Box<[Arc<Firings>]>;

/// What a worker keeps between levels.
#[derive(Debug)]
pub(crate) struct Worker {
    pub(super) rows: Rows,
    pub(super) sink: Sink,
    /// By variables, queue and the id of its content.
    pub(super) driven: FxHashMap<(u32, u32, u32), QueueFirings>,
    /// The positions in [`Rows::slow`] of the steps of these firings, by firing and state.
    pub(super) driven_steps: FxHashMap<(u32, u32), (u32, u32)>,
    usage: Usage,
}

impl Worker {
    pub(super) fn new(shape: &Shape, kinds: usize, records_parents: bool) -> Self {
        Self {
            rows: Rows::new(kinds),
            sink: Sink::new(shape, records_parents),
            driven: FxHashMap::default(),
            driven_steps: FxHashMap::default(),
            usage: Usage::default(),
        }
    }

    /// Sets the groups of nodes of a layout.
    pub(super) fn set_groups(&mut self, layout: &Layout) {
        let groups = layout.groups.iter();
        let group_of: Vec<usize> =
            groups.flat_map(|group| std::iter::repeat_n(group.number, group.nodes)).collect();
        self.sink.local.set_groups(&group_of);
    }

    /// Removes the steps that were arranged for a layout.
    pub(super) fn clear_steps(&mut self) {
        self.rows.clear();
        self.driven_steps.clear();
    }
}

impl LevelWorker for Worker {
    type Chunk = Chunk;

    fn local(&mut self) -> &mut WorkerState {
        &mut self.sink.local
    }

    fn new_worlds(&mut self) -> &mut Vec<Chunk> {
        &mut self.sink.new_worlds
    }

    fn bytes(&self) -> u64 {
        let queues = self.driven.len() * 64 + self.driven_steps.len() * 16;
        self.rows.bytes() + self.sink.local.bytes() + queues as u64
    }
}

/// The world that is being expanded.
#[derive(Clone, Copy)]
pub(super) struct CurrentWorld {
    pub(super) word: u64,
    /// The lowest bits of the packets in flight, and of those whose count cannot go up without an overflow.
    present: u64,
    full: u64,
    pub(super) skips_successors: bool,
}

impl ExpansionContext<'_> {
    /// Expands the worlds of a chunk. If it returns early, the chunk says how many worlds are done.
    pub(super) fn expand(
        &self,
        worker: &mut Worker,
        chunk: &mut Chunk,
        poll: &mut dyn FnMut() -> bool,
    ) -> Result<(), WorkerExit> {
        let index = worker.rows.index_bytes();
        if worker.usage.is_too_large(worker.rows.bytes(), self.slots.table.bytes(), index) {
            worker.clear_steps();
        }
        worker.usage.worlds += (chunk.worlds.len() - chunk.done) as u64;
        worker.rows.sleep_masks.update(self.sleep_sets, self.layout.groups.len());
        let mut result = Ok(());
        while result.is_ok() && chunk.done < chunk.worlds.len() {
            result = natively(
                #[inline(always)]
                || self.expand_batch(worker, chunk, poll),
            );
            self.take_queued(&worker.rows, &mut worker.sink);
            if self.insert_pending(&mut worker.sink).is_err() {
                return Err(WorkerExit::Halt);
            }
        }
        result
    }

    /// Expands worlds until there are enough successors to look up.
    #[inline(always)]
    fn expand_batch(
        &self,
        worker: &mut Worker,
        chunk: &mut Chunk,
        poll: &mut dyn FnMut() -> bool,
    ) -> Result<(), WorkerExit> {
        let has_plain_worlds = self.has_plain_worlds(worker);
        while chunk.done < chunk.worlds.len() {
            if !self.shared.may_continue(&mut worker.sink.local, chunk.done, poll) {
                return Err(WorkerExit::Halt);
            }
            let until = chunk.worlds.len().min(next_poll(chunk.done));
            if has_plain_worlds {
                chunk.done = natively(
                    #[inline(always)]
                    || self.expand_plain(worker, chunk, until),
                );
            }
            if chunk.done < until && !worker.sink.is_ready() {
                let word = chunk.worlds[chunk.done];
                self.prefetch_rows(
                    worker.rows.with_vars(self.layout.vars.get(word)),
                    &chunk.worlds,
                    chunk.done,
                );
                worker.sink.local.current = chunk.first.wrapping_add(chunk.done as u32);
                if self.expand_world(worker, word).is_err() {
                    return Err(worker.sink.overflow.take().map_or(WorkerExit::Halt, WorkerExit::Overflow));
                }
                chunk.done += 1;
            }
            if worker.sink.is_ready() {
                break;
            }
        }
        Ok(())
    }

    /// Prefetches the rows of a world that comes soon after the one at a position, and probably has the same variables.
    #[inline(always)]
    fn prefetch_rows(&self, tables: &[Vec<Row>], worlds: &[u64], at: usize) {
        let Some(word) = worlds.get(at + ROWS_AHEAD) else { return };
        for group in &self.layout.large {
            if let Some(table) = tables.get(group.number) {
                prefetch(table.as_ptr().wrapping_add(group.reader.get(*word) as usize));
            }
        }
    }

    /// Takes the steps of a world.
    #[inline(always)]
    fn expand_world(&self, worker: &mut Worker, word: u64) -> Result<(), Halted> {
        let view = PackedView { context: self, word };
        if worker.sink.local.begin_world(self.shared, self.memo.model, &view) {
            return Ok(());
        }
        let (present, full) = self.layout.present_and_full(word);
        let current = CurrentWorld { word, present, full, skips_successors: self.shared.skips_successors };
        let vars = self.layout.vars.get(word);
        let Worker { rows, sink, usage, .. } = worker;
        let is_only_at_nodes = rows.only_at_nodes(vars).is_some_and(|known| present & !known == 0);
        let groups = self.layout.groups.len() - usize::from(is_only_at_nodes);
        for group in &self.layout.groups[..groups] {
            let joint = group.reader.get(word);
            let row = match rows.find_group(vars, group.number, joint) {
                Some(row) if present & !rows.outline(row).known == 0 => row,
                known => {
                    usage.learned += u64::from(known.is_none());
                    self.learn_row(rows, sink, vars, group, current)?
                }
            };
            self.take_row(rows, sink, row, current)?;
        }
        if self.shape.packets == PacketStore::Fifo {
            self.keep_order(&worker.rows, &mut worker.sink);
            self.take_queue_steps(worker, current, vars)?;
        }
        if self.memo.has_world_moves(self.shape, vars) {
            self.keep_order(&worker.rows, &mut worker.sink);
            self.take_world_rules(&mut worker.sink, current)?;
        }
        worker.sink.local.end_world(self.shared, self.memo.model, &view);
        Ok(())
    }

    /// Adds the row of a group of nodes, or what the packets in flight drive there.
    #[cold]
    fn learn_row(
        &self,
        rows: &mut Rows,
        sink: &mut Sink,
        vars: u32,
        group: &Group,
        current: CurrentWorld,
    ) -> Result<Row, Halted> {
        let builder = RowBuilder {
            memo: self.memo,
            shape: self.shape,
            layout: self.layout,
            sleep_sets: self.sleep_sets,
            group,
            only_counts: self.shared.only_counts(),
        };
        let learned = builder.learn(rows, vars, current.word, current.present);
        learned.map_err(|overflow| sink.halt_for(overflow))
    }

    #[inline(always)]
    fn take_row(&self, rows: &Rows, sink: &mut Sink, row: Row, current: CurrentWorld) -> Result<(), Halted> {
        let outline = rows.outline(row);
        let mut steps = outline.self_loops + (current.present & outline.idles).count_ones();
        let (enabled, held_back) =
            rows.enabled(outline, current.word, current.present | self.layout.below_packets);
        let is_plain = outline.plain && !current.skips_successors && !self.has_observers;
        if is_plain && !rows.overflows(row, outline, enabled, current.full) {
            sink.local.note_all_held_back(held_back);
            let (world, number) = (current.word, sink.local.current);
            steps += sink.queued.push(EnabledSteps {
                world,
                enabled,
                all: outline.steps,
                first: row.first,
                number,
            });
        } else {
            self.keep_order(rows, sink);
            let (undriven, driven) = rows.steps_of(row);
            for delta in undriven {
                self.take_step(rows, sink, current, delta)?;
            }
            let mut remaining = current.present & outline.drives;
            while remaining != 0 {
                let (at, rest) = rank_of_lowest(remaining, outline.drives);
                remaining = rest;
                self.take_step(rows, sink, current, &driven[at])?;
            }
        }
        sink.local.transitions += u64::from(steps);
        if outline.extra > 0 {
            self.take_extra(rows, sink, outline.extra, current)?;
        }
        Ok(())
    }

    /// Takes the queued steps before others, if counterexamples depend on their order.
    #[inline(always)]
    fn keep_order(&self, rows: &Rows, sink: &mut Sink) {
        if sink.local.parents.is_some() && sink.queued.len() > 0 {
            self.take_queued(rows, sink);
        }
    }

    /// Takes the further steps of packets that drive several, and records what bounds of 0 hold back.
    #[inline(never)]
    fn take_extra(&self, rows: &Rows, sink: &mut Sink, at: u32, current: CurrentWorld) -> Result<(), Halted> {
        let extra = rows.extra(at);
        self.keep_order(rows, sink);
        for held in extra.held_back.iter().filter(|held| held.always || current.present & held.packets != 0) {
            sink.local.note_held_back(held.bound);
        }
        let self_loops = extra.idles.iter().filter(|bit| current.present & **bit != 0).count();
        sink.local.transitions += self_loops as u64;
        for (_, delta) in extra.steps.iter().filter(|(bit, _)| current.present & *bit != 0) {
            self.take_step(rows, sink, current, delta)?;
        }
        Ok(())
    }

    /// Takes a step that may be slow or have a condition.
    #[inline(always)]
    fn take_step(
        &self,
        rows: &Rows,
        sink: &mut Sink,
        current: CurrentWorld,
        delta: &Delta,
    ) -> Result<(), Halted> {
        match delta.effect {
            SLOW => self.take_slow_step(rows, sink, current, delta.choice),
            _ => self.take_delta(rows, sink, current, delta, &[]),
        }
    }

    /// Takes a step that is a delta, apart from what it and its events do to the trace.
    #[inline(always)]
    pub(super) fn take_delta(
        &self,
        rows: &Rows,
        sink: &mut Sink,
        current: CurrentWorld,
        delta: &Delta,
        events: &[u32],
    ) -> Result<(), Halted> {
        let (effect, asleep) = &rows.effects[delta.effect as usize];
        if effect.cond != 0 && current.word & effect.cond == 0 {
            sink.local.note_held_back(u32::from(effect.bound));
            return Ok(());
        }
        sink.local.transitions += 1;
        if current.skips_successors {
            return Ok(());
        }
        if current.full & effect.guard != 0 {
            return Err(self.copies_overflow(sink, current.full & effect.guard));
        }
        let after = delta.apply(effect, current.word);
        let is_observed = self.has_observers || !events.is_empty() && self.shape.has_trace;
        let after = if is_observed { self.observe(sink, after, events)? } else { after };
        self.push_successor(sink, current.word, after, (delta.choice, *asleep));
        Ok(())
    }

    /// A world after a step, with its new trace.
    #[inline(never)]
    fn observe(&self, sink: &mut Sink, after: u64, events: &[u32]) -> Result<u64, Halted> {
        let view = PackedView { context: self, word: after };
        let mut trace_after = || sink.local.trace_after(self.memo.model, &view, events);
        let trace = if events.is_empty() {
            sink.observed.get_or(after & self.observed, trace_after)
        } else {
            trace_after()
        };
        if trace == view.trace() {
            return Ok(after);
        }
        self.layout.put_trace(after, trace).map_err(|overflow| sink.halt_for(overflow))
    }

    #[cold]
    fn copies_overflow(&self, sink: &mut Sink, bits: u64) -> Halted {
        let packet = u32::from(self.layout.packet_at[bits.trailing_zeros() as usize]);
        let copies = 1 << self.layout.packets[packet as usize].bits;
        sink.halt_for(Overflow::Copies { packet, copies })
    }
}
