//! What a worker keeps whatever its worlds look like, and what workers share while they expand a level.

use super::overflow::Overflow;
use super::pace::{LevelProgress, Pace};
use super::queues::QueueCache;
use crate::FaultSite;
use crate::cache::ObserverCache;
use crate::cache::{Finding, Tally};
use crate::cache::{PredicateCache, WorldView};
use crate::conditions::Conditions;
use crate::recent_results::RecentResults;
use crate::reduce::waits::Trail;
use crate::storage::disk::ParentLog;
use crossbeam_utils::CachePadded;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use verdi_core::{PropertyKind, RuleId};
use verdi_machine::{Fault, IndexedModel, Needs, Shape};

/// What every worker has, whatever its worlds look like.
// Workers lie side by side, and must not share a cache line.
#[repr(align(128))]
#[derive(Debug)]
pub(crate) struct WorkerState {
    pub(crate) predicates: PredicateCache,
    pub(crate) observers: Option<ObserverCache>,
    /// The trace after a trace and an event. The model would take a lock.
    histories: RecentResults<(u32, u32), u32>,
    pub(crate) tally: Tally,
    /// New worlds that are not in the shared count yet.
    pub(crate) uncounted: u64,
    /// The parent of each world and the choice that led from there, in the order of discovery; `None` if
    /// counterexamples are left to a second search. Only a sequential search records parents.
    pub(crate) parents: Option<Vec<(u32, u32)>>,
    /// What the choices in `parents` mean.
    pub(crate) trail: Trail,
    /// The number of the first world in `parents`: those before it are on the disk.
    pub(crate) parents_offset: u32,
    /// The number of the world that is being expanded.
    pub(crate) current: u32,
    /// Steps of the current world. They join the tally when its expansion ends, because it may have to start again.
    pub(crate) transitions: u64,
    /// How many worlds the current one stands for.
    weight: u64,
    /// The bounds that [`Self::note_all_held_back`] has recorded.
    held_back: u64,
    pub(crate) conditions: Conditions,
    pub(crate) queues: QueueCache,
    pub(super) pace: Pace,
}

impl WorkerState {
    pub(crate) fn new(shape: &Shape, records_parents: bool) -> Self {
        Self {
            predicates: PredicateCache::new(shape),
            observers: ObserverCache::new(shape),
            histories: RecentResults::default(),
            tally: Tally::new(shape),
            uncounted: 0,
            parents: records_parents.then(Vec::new),
            trail: Trail::default(),
            parents_offset: 0,
            current: 0,
            transitions: 0,
            weight: 1,
            held_back: 0,
            conditions: Conditions::new(shape),
            queues: QueueCache::default(),
            pace: Pace::new(),
        }
    }

    /// Sets the groups of nodes: see [`PredicateCache::set_groups`].
    pub(crate) fn set_groups(&mut self, group_of: &[usize]) {
        self.predicates.set_groups(group_of);
        self.conditions.set_groups(group_of);
        self.observers.iter_mut().for_each(|observers| observers.set_groups(group_of));
    }

    /// The trace after a step with these events. `view` is the world that the step led to, except for its trace.
    pub(crate) fn trace_after(
        &mut self,
        model: &dyn IndexedModel,
        view: &impl WorldView,
        events: &[u32],
    ) -> u32 {
        match &mut self.observers {
            Some(observers) => observers.after(model, view, events),
            None => events.iter().fold(view.trace(), |trace, &event| {
                self.histories.get_or((trace, event), || model.history(trace, event))
            }),
        }
    }

    /// The approximate size of its caches in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.predicates.bytes()
            + self.conditions.bytes()
            + self.queues.bytes()
            + self.observers.as_ref().map_or(0, ObserverCache::bytes)
    }

    /// Ends the recording of parents, and adds them to a log.
    pub(crate) fn take_parents(&mut self, log: ParentLog) -> Option<ParentLog> {
        Some(log.with_recent(self.parents.take()?, std::mem::take(&mut self.trail)))
    }

    /// The number of the next new world.
    #[inline]
    pub(crate) fn next_number(&self) -> u32 {
        self.parents.as_ref().map_or(0, |parents| self.parents_offset.wrapping_add(parents.len() as u32))
    }

    /// Counts a new world, and numbers it if parents are recorded.
    #[inline]
    pub(crate) fn add_world(&mut self, parent: u32, choice: u32) -> u32 {
        let number = self.next_number();
        self.uncounted += 1;
        self.parents.iter_mut().for_each(|parents| parents.push((parent, choice)));
        number
    }

    /// The same for several worlds. Returns their numbers.
    #[inline]
    pub(crate) fn add_worlds<I>(&mut self, worlds: I) -> impl Fn(usize) -> u32 + use<I>
    where
        I: ExactSizeIterator<Item = (u32, u32)>,
    {
        let (first, step) = (self.next_number(), u32::from(self.parents.is_some()));
        self.uncounted += worlds.len() as u64;
        if let Some(parents) = &mut self.parents {
            parents.extend(worlds);
        }
        move |at| first.wrapping_add(step * at as u32)
    }

    /// Evaluates the properties in a new world; see [`PredicateCache::check_world`].
    #[inline]
    pub(crate) fn check_world(
        &mut self,
        shared: &SharedState,
        model: &dyn IndexedModel,
        view: &impl WorldView,
        world: u32,
        same: impl Fn(usize) -> bool,
    ) -> bool {
        self.predicates.check_world(model, view, world, &shared.properties, same, &mut self.tally)
    }

    #[inline]
    pub(crate) fn note_held_back(&mut self, bound: u32) {
        self.tally.note_held_back(bound);
    }

    /// Records that time may stop, if that is so in the current world.
    pub(crate) fn note_standstill(&mut self, may_stand_still: impl FnOnce() -> bool) {
        self.tally.time_may_stop = self.tally.time_may_stop || may_stand_still();
    }

    /// Records that some bounds, a bit for each, hold back enabled firings.
    #[inline(always)]
    pub(crate) fn note_all_held_back(&mut self, bounds: u64) {
        if bounds & !self.held_back != 0 {
            self.held_back |= bounds;
            (0..u64::BITS)
                .filter(|bound| bounds >> bound & 1 == 1)
                .for_each(|bound| self.tally.note_held_back(bound));
        }
    }

    /// Takes over what all workers have found.
    pub(crate) fn sync_with(&mut self, tally: &Tally) {
        self.predicates.sync_with(tally);
    }

    /// Whether the current world meets what a firing needs. A fault of its guard is recorded.
    #[inline]
    pub(crate) fn meets(
        &mut self,
        shared: &SharedState,
        model: &dyn IndexedModel,
        needs: &Needs,
        view: &impl WorldView,
    ) -> bool {
        self.conditions.are_met(model, needs, view).unwrap_or_else(|faulted| {
            self.rule_fault(&shared.properties, faulted.0, faulted.1);
            false
        })
    }

    /// Records that a guard or a domain faults in the current world.
    pub(crate) fn rule_fault(&mut self, kinds: &[PropertyKind], rule: RuleId, fault: Fault) {
        let finding = Finding { fault: Some((fault, FaultSite::Rule(rule))), ..self.finding(None) };
        self.tally.fault(kinds, &finding);
    }

    /// Records that a step from the current world faults.
    pub(crate) fn step_fault(&mut self, kinds: &[PropertyKind], choice: u32, fault: Fault) {
        let finding = Finding { fault: Some((fault, FaultSite::Step)), ..self.finding(Some(choice)) };
        self.tally.fault(kinds, &finding);
    }

    /// Begins to expand a world, after asking the check's constraint. Returns whether it excludes the world.
    /// The steps of such a world must not be listed, because that would record their milestones.
    #[inline(always)]
    pub(crate) fn begin_world(
        &mut self,
        shared: &SharedState,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) -> bool {
        self.begin_allowed(!self.predicates.has_constraint(), shared, model, view)
    }

    /// Whether the check's constraint allows a world to be expanded. A fault is not recorded.
    #[inline(always)]
    pub(crate) fn allows(&mut self, model: &dyn IndexedModel, view: &impl WorldView) -> bool {
        !self.predicates.has_constraint() || self.predicates.expandable(model, view) == Ok(true)
    }

    /// As [`Self::begin_world`], but the constraint is not asked if the world is known to be allowed.
    #[inline(always)]
    pub(crate) fn begin_allowed(
        &mut self,
        is_allowed: bool,
        shared: &SharedState,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) -> bool {
        let constrained = !is_allowed && self.is_excluded(shared, model, view);
        if constrained && !self.tally.constraint {
            self.tally.constraint = model.inspection().has_steps(&view.indexed());
        }
        self.transitions = 0;
        constrained
    }

    /// Whether the check's constraint excludes a world. A constraint that faults does, and the fault is recorded.
    fn is_excluded(&mut self, shared: &SharedState, model: &dyn IndexedModel, view: &impl WorldView) -> bool {
        match self.predicates.expandable(model, view) {
            Ok(expandable) => !expandable,
            Err(fault) => {
                let finding = Finding { fault: Some((fault, FaultSite::Constraint)), ..self.finding(None) };
                self.tally.fault(&shared.properties, &finding);
                true
            }
        }
    }

    /// Sets how many worlds the current one stands for.
    pub(crate) fn set_weight(&mut self, weight: u64) {
        self.weight = weight;
        self.tally.omitted += u128::from(weight - 1);
    }

    /// Adds the results of an expanded world to the tally.
    #[inline(always)]
    pub(crate) fn end_world(
        &mut self,
        shared: &SharedState,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) {
        if shared.skips_successors {
            self.tally.depth |= self.transitions > 0;
        } else {
            self.tally.transitions += u128::from(self.transitions) * u128::from(self.weight);
        }
        if self.predicates.is_dead(model, view) {
            self.report_deadlock(shared);
        }
    }

    #[cold]
    fn report_deadlock(&mut self, shared: &SharedState) {
        let finding = self.finding(None);
        self.tally.deadlock(&shared.properties, &finding);
    }

    /// A finding in the current world, or in a step from there.
    fn finding(&self, choice: Option<u32>) -> Finding {
        Finding { world: self.current, choice, fault: None }
    }
}

/// What workers share while they expand a level.
#[derive(Debug)]
pub(crate) struct SharedState {
    /// The number of visited worlds, without those that workers have not added yet.
    pub(crate) visited: CachePadded<AtomicU64>,
    /// When `visited` exceeds this, all workers pause: the table has to grow, or a limit has to be checked.
    pub(crate) pause_at: AtomicU64,
    /// Whether all workers are to pause.
    pub(crate) halt: AtomicBool,
    /// Whether the search has reached a limit, or was interrupted.
    pub(crate) is_stopped: AtomicBool,
    /// The kinds of all properties.
    pub(crate) properties: Vec<PropertyKind>,
    /// The number of workers.
    pub(crate) workers: usize,
    /// How many worlds of this level there are for each worker; `u64::MAX` if one expands all.
    pub(crate) worlds_per_worker: u64,
    /// Whether steps are counted but not taken, because the level is at the bound on depth.
    pub(crate) skips_successors: bool,
    /// For progress reports.
    pub(super) level: CachePadded<LevelProgress>,
}

/// After how many new worlds a worker adds them to the shared count.
const COUNT_BATCH: u64 = 128;

/// From so many worlds for each worker on, chunks have their full size.
const FULL_CHUNKS_FROM: u64 = 1 << 16;

/// Chunks are at most so many times smaller.
const CHUNK_DIVISOR_MAX: u64 = 16;

impl SharedState {
    /// Whether handlers need not run in this level. The search for deadlocks would run some of them, and so
    /// make the milestones depend on the order of ids.
    pub(crate) fn only_counts(&self) -> bool {
        self.skips_successors && !self.properties.contains(&PropertyKind::NoDeadlock)
    }

    /// The size of the next level's chunks, given their full size. Those of small levels are smaller, so that all workers end together.
    pub(crate) fn chunk_size(&self, full: usize) -> usize {
        full / (FULL_CHUNKS_FROM / self.worlds_per_worker.max(1))
            .clamp(1, CHUNK_DIVISOR_MAX)
            .next_power_of_two() as usize
    }

    /// Updates the shared count before a worker expands the next world of a chunk, of which `done` are expanded.
    /// `false` if the worker should pause.
    #[inline]
    pub(crate) fn may_continue(
        &self,
        local: &mut WorkerState,
        done: usize,
        poll: &mut dyn FnMut() -> bool,
    ) -> bool {
        if local.uncounted >= COUNT_BATCH {
            self.add_visited(local);
        }
        !self.halt.load(Ordering::Relaxed) && (done < local.pace.poll_at || self.poll(local, done, poll))
    }

    /// Whether a worker has to end a batch of worlds early, after `done` of its chunk. A mere pause waits for the end of the batch, because ids
    /// depend on where batches end, and must not depend on the clock.
    #[inline]
    pub(crate) fn cuts_batch(
        &self,
        local: &mut WorkerState,
        done: usize,
        poll: &mut dyn FnMut() -> bool,
    ) -> bool {
        done >= local.pace.poll_at && {
            self.poll(local, done, poll);
            self.is_stopped.load(Ordering::Relaxed)
        }
    }

    #[cold]
    fn poll(&self, local: &mut WorkerState, done: usize, poll: &mut dyn FnMut() -> bool) -> bool {
        local.pace.advance(done, local.tally.transitions, &self.level);
        let goes_on = poll();
        if !goes_on {
            self.halt.store(true, Ordering::Relaxed);
        }
        goes_on
    }

    /// Adds the new worlds of a worker to the shared count.
    pub(crate) fn add_visited(&self, local: &mut WorkerState) {
        let visited = self.visited.fetch_add(local.uncounted, Ordering::Relaxed) + local.uncounted;
        local.uncounted = 0;
        if visited > self.pause_at.load(Ordering::Relaxed) {
            self.halt.store(true, Ordering::Relaxed);
        }
    }
}

/// Why a worker stopped before its chunk was done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WorkerExit {
    /// All workers pause, or the table is full.
    Halt,
    /// A world does not fit into its representation.
    Overflow(Overflow),
}
