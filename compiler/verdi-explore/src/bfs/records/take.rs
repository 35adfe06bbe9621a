//! Takes single steps.
//!
//! A step is almost always a delta. The fingerprint of the successor follows from the delta; the successor itself is built only if it is new
//! (see `sink`).

use super::releases::Releaser;
use super::steps::{Delta, ListedStep, NONE, StepKind, StepTable};
use super::view::{CurrentWorld, RecordView};
use super::{ExpansionContext, Worker, fingerprints};
use crate::bfs::queues::QueueCache;
use crate::bfs::slow::SlowPath;
use crate::bfs::worker::{SharedState, WorkerState};
use crate::cache::WorldView;
use crate::reduce::dead::DeadCache;
use std::convert::Infallible;
use verdi_core::PacketStore;
use verdi_machine::{Firing, IndexedModel, IndexedWorld, PacketOp, Release, Shape, Update};

impl ExpansionContext<'_> {
    /// Takes the steps of a world, of which the simple ones are counted already.
    #[inline(always)]
    pub(super) fn take_all(&self, worker: &mut Worker, current: CurrentWorld<'_>, steps: &[u32]) {
        if current.skips_successors || current.builds_successors {
            return self.take_listed(worker, current, steps);
        }
        if self.lists_invisible()
            && !current.is_stable
            && self.invisible_steps_change_trace(worker, current, steps)
        {
            return self.take_building_invisible(worker, current, steps);
        }
        if self.dead.is_some() {
            return self
                .take_most_at_once(worker, current, steps, |dead, _, step| dead.leaves_all_live(step.delta));
        }
        if self.shape.has_tickets {
            return self.take_most_at_once(worker, current, steps, |_, releaser, step| {
                !step.makes_numbers
                    && (!step.has_releases
                        || !releaser.has_effect(current.record, &releaser.steps.deltas[step.delta as usize]))
            });
        }
        let taken = self.push_simple(worker, current, steps, |_, _, _| true);
        if taken < steps.len() {
            self.take_listed(worker, current, &steps[taken..]);
        }
    }

    /// The same in a search in which a simple step may do more than its delta says. `is_all` says which do not.
    #[inline(never)]
    fn take_most_at_once(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        mut steps: &[u32],
        is_all: impl Fn(&DeadCache, &mut Releaser<'_>, &ListedStep) -> bool + Copy,
    ) {
        while !steps.is_empty() {
            let taken = self.push_simple(worker, current, steps, is_all);
            let Some((other, rest)) = steps[taken..].split_first() else { return };
            self.take_listed(worker, current, &[*other]);
            steps = rest;
        }
    }

    /// Takes such steps one by one.
    #[inline(never)]
    pub(super) fn take_listed(&self, worker: &mut Worker, current: CurrentWorld<'_>, steps: &[u32]) {
        for at in steps {
            let step = worker.steps.listed[*at as usize];
            if !step.is_simple {
                self.take_step(worker, current, step.delta);
            } else if !(current.skips_successors
                || (step.has_releases || step.makes_numbers || current.builds_successors)
                    && self.take_built(worker, current, step.delta))
            {
                self.take_simple(worker, current, step.delta, step.fingerprint);
            }
        }
    }

    /// Takes any step.
    #[inline(never)]
    pub(super) fn take_step(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) {
        let delta = &worker.steps.deltas[at as usize];
        match delta.kind {
            StepKind::Slow => return self.take_slow_step(worker, current, delta.choice),
            StepKind::SelfLoop => {
                worker.local.transitions += 1;
                return;
            }
            StepKind::HeldBack => {
                return worker.local.note_held_back(delta.bound.into());
            }
            StepKind::Plain => {}
        }
        if delta.counter != NONE && current.record[self.layout.counter(delta.counter as usize)] == 0 {
            let bound = delta.bound.into();
            worker.local.note_held_back(bound);
            return;
        }
        worker.local.transitions += 1;
        let change = delta.fingerprint;
        let may_be_built = delta.releases != NONE || delta.makes_numbers || current.builds_successors;
        if current.skips_successors {
            return;
        }

        if delta.is_invisible
            && !current.is_stable
            && !current.builds_successors
            && self.is_unstable(worker, current.record)
        {
            self.take_built(worker, CurrentWorld { builds_successors: true, ..current }, at);
            return;
        }
        if may_be_built && self.take_built(worker, current, at) {
            return;
        }
        match self.layout.store {
            PacketStore::Set => self.take_plain(worker, current, at),
            PacketStore::Bag | PacketStore::Fifo => self.take_simple(worker, current, at, change),
        }
    }

    /// Takes a plain step that no bound holds back, if it may do more than its delta says. Returns whether it may.
    #[inline(never)]
    fn take_built(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) -> bool {
        let delta = &worker.steps.deltas[at as usize];
        let mut releaser = self.releaser(&worker.steps, &mut worker.local.queues.mover);
        let releases = delta.releases != NONE && releaser.has_effect(current.record, delta);
        if !(releases || delta.makes_numbers || current.builds_successors) {
            return false;
        }
        let (mut record, choice) = (std::mem::take(&mut worker.scratch), delta.choice);
        record.clear();
        match releases {
            true => releaser.append_after(current.record, delta, &mut record),
            false => {
                self.layout.append_after(current.record, delta, worker.steps.added_by(delta), &mut record)
            }
        }
        if delta.is_invisible && !current.is_stable {
            record[self.layout.trace()] = self.trace_after_invisible(worker, current.record);
        }
        self.push(worker, current, record, choice);
        true
    }

    /// Takes a plain step that no bound holds back and that adds no packets to a set. `change` is its [`Delta::fingerprint`].
    #[inline(always)]
    fn take_simple(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32, change: u64) {
        self.find_dying(worker, current, at, false);
        let dying = if self.dead.is_some() { worker.dead.dying.as_slice() } else { &[] };
        let known = match self.is_symmetric {
            false => Some(fingerprints::without(current.fingerprint.wrapping_add(change), dying)),
            true if dying.is_empty() => self.symmetry.after_known(&worker.symmetry)(at),
            true => None,
        };
        let fingerprint = known.unwrap_or_else(|| self.fingerprint_after(worker, current, at));
        self.push_successor(worker, current, at, fingerprint);
    }

    /// Takes a plain step that no bound holds back, if packets are a set.
    fn take_plain(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) {
        self.find_dying(worker, current, at, true);
        let fingerprint = self.fingerprint_after(worker, current, at);
        self.push_successor(worker, current, at, fingerprint);
    }

    /// Lists the packets that a plain step makes dead, if the search takes these out. See [`Self::added`] for `to_set`.
    #[inline(always)]
    fn find_dying(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32, to_set: bool) {
        if let Some(dead) = self.dead {
            let delta = &worker.steps.deltas[at as usize];
            let added = self.added(&worker.steps, current, delta, to_set);
            worker.dead.take_step(dead, (self.layout, current.record), (&worker.steps, at), added);
            worker.local.tally.dead_packets += worker.dead.dying.len() as u64;
        }
    }

    /// The packets that are more in flight after a plain step. `to_set`: whether it may add some to a set, which has them already.
    #[inline(always)]
    fn added<'s>(
        &self,
        steps: &'s StepTable,
        current: CurrentWorld<'s>,
        delta: &Delta,
        to_set: bool,
    ) -> impl Iterator<Item = u32> + Clone + 's {
        let present = if to_set { &current.record[self.layout.header_len()..] } else { &[] };
        steps.added_by(delta).iter().copied().filter(move |packet| present.binary_search(packet).is_err())
    }

    /// The fingerprint of the successor by a plain step, without the packets that it makes dead.
    #[inline(never)]
    fn fingerprint_after(&self, worker: &mut Worker, current: CurrentWorld<'_>, at: u32) -> u64 {
        let Worker { steps, symmetry, dead, .. } = worker;
        let (delta, dying) =
            (&steps.deltas[at as usize], if self.dead.is_some() { dead.dying.as_slice() } else { &[] });
        let added = self.added(steps, current, delta, self.layout.store == PacketStore::Set);
        if self.is_symmetric {
            return self.class_fingerprinter().after(symmetry, (at, delta), current.record, added, dying);
        }
        let mut fingerprint = current.fingerprint.wrapping_add(delta.fingerprint);
        if self.layout.store == PacketStore::Set {
            fingerprint = added.map(fingerprints::packet).fold(fingerprint, u64::wrapping_add);
        }
        fingerprints::without(fingerprint, dying)
    }

    fn move_packet(&self, cache: &mut QueueCache, record: &mut Vec<u32>, op: PacketOp) {
        let (PacketOp::Add(packet) | PacketOp::Remove(packet)) = op;
        match (self.layout.store, op) {
            (PacketStore::Fifo, _) => {
                let queue = cache.queue_of(self.queues, self.memo.model, op);
                let before = self.layout.queue(record, queue as u32);
                self.layout.set_queue(
                    record,
                    queue as u32,
                    cache.after(self.queues, self.memo.model, (queue, before), op),
                );
            }
            (_, PacketOp::Add(_)) => self.layout.add(record, packet),
            (_, PacketOp::Remove(_)) => self.layout.remove(record, packet),
        }
    }

    fn release(&self, cache: &mut QueueCache, record: &mut Vec<u32>, releases: &[Release]) {
        let (model, layout, head) = (self.memo.model, self.layout, self.layout.header_len());
        cache.mover.release_states(model, releases, &mut record[layout.node(0)..layout.vars()]);
        if layout.store != PacketStore::Fifo {
            cache.mover.release_packets(model, releases, record, head);
            record[0] = (record.len() - head) as u32;
            return;
        }
        // Backwards, because a queue that becomes empty leaves the record.
        for at in (head..record.len()).step_by(2).rev() {
            let (queue, before) = (record[at], record[at + 1]);
            let after =
                |id, release: &Release| cache.after_release(self.queues, model, (queue, id), *release);
            layout.set_queue(record, queue, releases.iter().fold(before, after));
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

    fn shape(&self) -> &Shape {
        self.shape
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

    fn view<'v>(&'v self, current: CurrentWorld<'v>) -> impl WorldView + 'v {
        RecordView { context: self, record: current.record }
    }

    fn remaining(&self, current: CurrentWorld<'_>, counter: u32) -> u32 {
        current.record[self.layout.counter(counter as usize)]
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
        let (cache, (before, after)) =
            (&mut worker.local.queues, update.packets.split_at(update.before_releases as usize));
        before.iter().for_each(|op| self.move_packet(cache, &mut record, *op));
        if !update.releases.is_empty() {
            self.release(cache, &mut record, &update.releases);
        }
        after.iter().for_each(|op| self.move_packet(cache, &mut record, *op));
        if self.shape.has_trace {
            let view = RecordView { context: self, record: &record };
            record[layout.trace()] = worker.local.trace_after(self.memo.model, &view, &update.events);
        }
        Ok(record)
    }

    fn encode(&self, worker: &mut Worker, world: &IndexedWorld) -> Result<Vec<u32>, Infallible> {
        let mut record = std::mem::take(&mut worker.scratch);
        self.layout.encode_into(world, self.queues, self.memo.model, &mut record);
        Ok(record)
    }

    fn packet_count(&self, record: &Vec<u32>) -> u64 {
        self.layout.packet_count(record, self.queues)
    }

    fn push(&self, worker: &mut Worker, current: CurrentWorld<'_>, mut record: Vec<u32>, choice: u32) {
        if let Some(dead) = self.dead {
            worker.dead.note_slow(self.layout, current.record, &record);
            worker.local.tally.dead_packets += worker.dead.strip(dead, self.layout, &mut record, 0);
        }
        if self.memo.waits.is_some() {
            self.push_reduced(worker, current, &mut record, choice);
        } else if record != current.record {
            self.stage(worker, &record, choice);
        }
        worker.scratch = record;
    }
}
