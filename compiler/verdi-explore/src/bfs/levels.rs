//! The breadth-first search, level by level. The worlds of a level are divided among workers; the worlds that
//! they visit for the first time are the next level.

pub(crate) mod link;

use super::counterexamples::rebuild;
use super::crew::{Crew, wait_until};
use super::overflow::Overflow;
use super::pace::LevelProgress;
use super::pacer::Pacer;
use super::search_result::SearchResult;
use super::space::{Interruption, LevelChunk, LevelEnd, LevelWorker, RestartReason, StateSpace};
use super::work_queue::WorkQueue;
use super::worker::SharedState;
use crate::cache::{Finding, Tally};
use crate::findings::Findings;
use crate::progress::Progress;
use crate::reduce::futile::FutileSteps;
use crate::reduce::waits::Waits;
use crate::storage::checkpoint::{Checkpoints, RestoredSearch, SearchState};
use crate::storage::disk::{Disk, ParentLog};
use crate::tuning::{EXPECTED_PARENTS_MAX, PARENTS_SHARE_OF_MEMORY};
use crate::turn::{Level, unless_exhausted};
use crate::{Coverage, FaultSite, Options, Stats, StopReason};
use link::Link;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, PoisonError};
use std::time::Duration;
use verdi_machine::Shape;
use verdi_machine::platform::Instant;

/// Fewer worlds are not worth a thread.
const SHARE_MIN: usize = 256;

/// The most steps that a world is expected to have.
const STEPS_PER_WORLD_MAX: u128 = 16;

/// After how many new worlds the memory is checked.
pub(crate) const VISITED_PER_CHECK: u64 = 1 << 20;

/// How to run the levels.
pub(crate) struct Settings<'a> {
    pub(crate) shape: &'a Shape,
    pub(crate) options: &'a Options,
    /// The number of threads.
    pub(crate) workers: usize,
    /// Parents are recorded up to this many worlds. While they are, the search is sequential, so that
    /// counterexamples do not depend on the number of workers.
    pub(crate) parents_max: u64,
    /// Whether the search can end.
    pub(crate) done: &'a dyn Fn(&Tally) -> bool,
    /// Given if the search takes turns with others.
    pub(crate) pacer: Option<&'a Pacer<'a>>,
}

/// A search between two portions of a level, which another one can continue.
pub(crate) struct PausedSearch<S: StateSpace> {
    pub(crate) space: S,
    pub(crate) search: RestoredSearch<S::Chunk>,
    pub(crate) disk: Option<Disk<S>>,
    /// The number of worlds after each level.
    pub(crate) worlds: Vec<u64>,
    /// The parents in memory and the number of the first of these worlds, if parents are recorded.
    pub(crate) parents: Option<(Vec<(u32, u32)>, u32)>,
}

pub(crate) struct Levels<'a, 'w, S: StateSpace> {
    pub(crate) space: S,
    pub(crate) settings: &'a Settings<'a>,
    pub(crate) progress: &'a mut Progress<'w>,
    pub(crate) checkpoints: &'a mut Checkpoints,
    pub(crate) workers: Vec<S::Worker>,
    pub(crate) crew: Crew,
    pub(crate) shared: SharedState,
    pub(crate) tally: Tally,
    pub(crate) levels: u64,
    /// The number of visited worlds after each level.
    pub(crate) worlds: Vec<u64>,
    /// The number of worlds that were visited and not expanded, when they were last counted.
    pub(crate) queue: u64,
    frontier_bytes: u64,
    /// What was left of a level that could not be expanded.
    rest: Vec<S::Chunk>,
    pub(crate) records_parents: bool,
    /// Whether it has recorded more than usual, because a run was expected. Afterwards, `traced` has the runs
    /// that it had found by then.
    has_more_parents: bool,
    traced: Option<Findings>,
    /// The number of visited worlds when the last level began.
    begun_with: u64,
    /// Given if the caller has ended the search at a pause.
    ended_at_pause: Option<Coverage>,
    /// Given if the search may continue on the disk.
    pub(crate) disk: Option<Disk<S>>,
    /// Given if several processes share the search.
    pub(super) link: Option<Link<'a>>,
}

impl<'a, 'w, S: StateSpace> Levels<'a, 'w, S> {
    /// A search in memory that has not begun.
    pub(crate) fn new(
        space: S,
        settings: &'a Settings<'a>,
        progress: &'a mut Progress<'w>,
        checkpoints: &'a mut Checkpoints,
        records_parents: bool,
    ) -> Self {
        let shared = SharedState {
            visited: AtomicU64::new(0).into(),
            pause_at: AtomicU64::new(0),
            halt: AtomicBool::new(false),
            is_stopped: AtomicBool::new(false),
            properties: settings.shape.properties.clone(),
            workers: settings.workers,
            worlds_per_worker: u64::MAX,
            skips_successors: false,
            level: LevelProgress::default().into(),
        };
        Self {
            workers: (0..settings.workers).map(|_| space.worker(records_parents)).collect(),
            crew: Crew::new(settings.workers),
            space,
            settings,
            progress,
            checkpoints,
            shared,
            tally: Tally::new(settings.shape),
            levels: 0,
            worlds: Vec::new(),
            queue: 0,
            frontier_bytes: 0,
            rest: Vec::new(),
            records_parents,
            has_more_parents: false,
            traced: None,
            begun_with: 0,
            ended_at_pause: None,
            disk: None,
            link: None,
        }
    }

    /// What another search can continue from. `None` if there is no room for it, or if not even the initial world was added.
    pub(crate) fn pause(mut self) -> Option<PausedSearch<S>> {
        if self.visited() == 0 {
            return None;
        }
        // This looks up all pending successors.
        self.make_room(self.slack()).ok()?;
        if self.disk.is_some() {
            self.spill_table().ok()?;
        }
        let mut next = Vec::new();
        for worker in &mut self.workers {
            next.append(worker.new_worlds());
            self.shared.add_visited(worker.local());
            self.tally.absorb(&mut worker.local().tally);
        }
        let local = self.workers[0].local();
        let parents = local.parents.take().map(|parents| (parents, local.parents_offset));
        let search = RestoredSearch {
            elapsed: Duration::ZERO,
            levels: self.levels,
            visited: self.visited(),
            tally: self.tally,
            level: self.rest,
            next,
        };
        Some(PausedSearch { space: self.space, search, disk: self.disk, worlds: self.worlds, parents })
    }

    /// The result of a search. `coverage` is what ended it early, if anything did.
    pub(crate) fn finish(mut self, coverage: Option<Coverage>) -> SearchResult {
        let coverage = self.space.memo().asymmetry().map(Coverage::Stopped).or(coverage);
        let coverage = coverage.unwrap_or_else(|| Coverage::Complete(self.tally.limits()));
        for worker in &mut self.workers {
            self.tally.absorb(&mut worker.local().tally);
        }
        let mut stats = Stats { elapsed: self.progress.elapsed(), ..self.stats() };
        // Some candidates may turn out to be known.
        if let Some(disk) = self.disk.as_ref().filter(|disk| disk.has_runs()) {
            stats.distinct = stats.distinct.min(stats.omitted + u128::from(disk.confirmed(stats.visited())));
        }
        let log = self.disk.map(Disk::into_parents).unwrap_or_default();
        let parents = self.workers[0].local().take_parents(log);
        SearchResult { tally: self.tally, coverage, stats, worlds: self.worlds, parents, traced: self.traced }
    }

    /// Explores level by level, from the initial world or from a saved level. Returns what ended the search early, if anything did.
    pub(crate) async fn search(
        &mut self,
        restored: Option<RestoredSearch<S::Chunk>>,
    ) -> Result<Option<Coverage>, RestartReason> {
        match unless_exhausted(self.search_levels(restored)).await {
            Ok(Ok(coverage)) => Ok(coverage),
            Ok(Err(Interruption::RestartReason(reason))) => Err(reason),
            Ok(Err(Interruption::Stop(reason))) => Ok(Some(Coverage::Stopped(reason))),
            Err(limit) => Ok(Some(Coverage::Stopped(limit.into()))),
        }
    }

    async fn search_levels(
        &mut self,
        restored: Option<RestoredSearch<S::Chunk>>,
    ) -> Result<Option<Coverage>, Interruption> {
        let mut level = if let Some(restored) = restored {
            let level = self.resume(restored);
            self.advance(level).await?
        } else {
            match self.space.memo().model.initial() {
                Ok(world) => self.space.insert_initial(&self.shared, &mut self.workers[0], &world)?,
                Err(fault) => {
                    let finding = Finding { world: 0, choice: None, fault: Some((fault, FaultSite::Step)) };
                    self.tally.fault(&self.settings.shape.properties, &finding);
                    return Ok(self.early_end());
                }
            }
            self.next_level(None).await?
        };
        while !self.is_over(&level) {
            if let Some(coverage) = self.early_end() {
                let omitted = self.space.omitted(&self.shared, &mut self.workers[0], &level);
                self.merge(Tally { omitted, ..Tally::new(self.settings.shape) }, None)?;
                return Ok(Some(coverage));
            }
            self.levels += 1;
            self.begin_level();
            self.limit_parents();
            level = self.advance(level).await?;
        }
        Ok(self.early_end())
    }

    /// The level that is about to be expanded.
    fn estimate_level(&self) -> Level {
        let expanded = u128::from(self.visited().saturating_sub(self.queue)) + self.tally.omitted;
        // The steps to the first worlds say nothing of later ones.
        let steps_per_world = (self.tally.transitions / expanded.max(1)).clamp(1, STEPS_PER_WORLD_MAX);
        Level {
            depth: self.levels,
            steps: self.queue * steps_per_world as u64,
            worlds: self.queue,
            states: self.records_parents.then(|| self.state_count()),
        }
    }

    /// The number of states that have an id, for all kinds that have nodes.
    fn state_count(&self) -> u64 {
        let storage = self.space.memo().model.storage();
        let kinds = self.settings.shape.kinds.chunk_by(|one, next| one == next);
        kinds.map(|nodes| u64::from(storage.state_count(nodes[0]))).sum()
    }

    /// Expands a level, and returns the next one.
    async fn advance(&mut self, level: Vec<S::Chunk>) -> Result<Vec<S::Chunk>, Interruption> {
        let interruption = self.run_level(level).and_then(|()| self.add_delayed()).err();
        self.next_level(interruption).await
    }

    /// Adds the worlds to the next level that were found earlier, several steps away. Only a search that records
    /// parents has any, so they are with the first worker.
    fn add_delayed(&mut self) -> Result<(), Interruption> {
        let mut has_more = self.workers[0].has_delayed();
        while has_more {
            let most = self.slack();
            self.make_room(most)?;
            has_more = self.space.insert_due(&self.shared, &mut self.workers[0], most as usize);
            self.shared.add_visited(self.workers[0].local());
            if !has_more {
                self.make_room(most)?;
            }
        }
        Ok(())
    }

    /// Whether there is nothing left to expand.
    fn is_over(&self, level: &[S::Chunk]) -> bool {
        level.is_empty()
            && !self.workers[0].has_delayed()
            && self.link.as_ref().is_none_or(|link| link.elsewhere.queue == 0)
    }

    /// The worlds to expand next, after all processes have come as far. `interruption` is why this one has not, if so.
    async fn next_level(
        &mut self,
        interruption: Option<Interruption>,
    ) -> Result<Vec<S::Chunk>, Interruption> {
        if self.link.is_none()
            && let Some(interruption) = interruption
        {
            return Err(interruption);
        }
        let interruption = self.end_exchange(interruption).err();
        let level = self.collect_level(interruption)?;
        self.end_level(&level).await?;
        if self.link.as_ref().is_some_and(|link| link.saves) && !self.is_over(&level) {
            self.checkpoints.begin_level(self.levels + 1);
            self.save(&level, self.levels + 1);
        }
        Ok(level)
    }

    /// Pauses if that is due, and lets the space learn from the level that was expanded.
    async fn end_level(&mut self, next: &[S::Chunk]) -> Result<(), Interruption> {
        let is_last = self.is_over(next) || self.early_end().is_some();
        let next_level = (!is_last).then(|| self.estimate_level());
        if let Some(pacer) = self.settings.pacer.filter(|pacer| pacer.count(&self.tally, next_level)) {
            self.ended_at_pause = pacer.pause(&self.tally, next_level, self.bytes()).await;
        }

        let end =
            LevelEnd { visited: self.visited(), is_over: next.is_empty() || self.early_end().is_some() };
        self.worlds.push(end.visited);
        self.space.end_level(&mut self.workers, &self.tally, end, self.progress)
    }

    /// Continues a search in the middle of a level, and returns the rest of that level.
    fn resume(&mut self, restored: RestoredSearch<S::Chunk>) -> Vec<S::Chunk> {
        let RestoredSearch { elapsed, levels, visited, tally, level, next } = restored;
        self.progress.add_elapsed(elapsed);
        (self.levels, self.tally) = (levels, tally);
        self.shared.visited.store(visited, Ordering::Relaxed);
        *self.workers[0].new_worlds() = next;
        self.begin_level();
        for worker in &mut self.workers {
            worker.local().sync_with(&self.tally);
        }
        self.measure(&level);
        level
    }

    /// Worlds at the bound on depth are checked, but their steps are not taken.
    fn begin_level(&mut self) {
        let new: u64 = self.workers[0].new_worlds().iter().map(LevelChunk::unexpanded).sum();
        let elsewhere = self.link.as_ref().map_or(0, |link| link.elsewhere.visited);
        self.begun_with = self.visited() + elsewhere - new;
        self.shared.skips_successors = self.settings.shape.depth_max.is_some_and(|max| self.levels > max);
    }

    fn measure(&mut self, level: &[S::Chunk]) {
        self.queue =
            level.iter().map(LevelChunk::unexpanded).sum::<u64>() + self.disk.as_ref().map_or(0, Disk::queue);
        self.frontier_bytes = level.iter().map(LevelChunk::bytes).sum();
    }

    /// The bytes that a world of the frontier takes, and at least 16.
    pub(crate) fn world_bytes(&self) -> u64 {
        let in_memory = self.queue - self.disk.as_ref().map_or(0, Disk::queue).min(self.queue);
        (self.frontier_bytes / in_memory.max(1)).max(16)
    }

    /// Why no further level is needed.
    fn early_end(&self) -> Option<Coverage> {
        if (self.settings.done)(&self.tally) {
            return Some(Coverage::Decided);
        }
        self.ended_at_pause.clone()
    }

    /// Collects the worlds of the next level, in the order of the workers, and the workers' counts.
    #[inline(never)]
    fn collect_level(&mut self, interruption: Option<Interruption>) -> Result<Vec<S::Chunk>, Interruption> {
        let mut level = Vec::new();
        self.begin_level_on_disk()?;
        let mut tally = Tally::new(self.settings.shape);
        for worker in &mut self.workers {
            level.append(worker.new_worlds());
            let local = worker.local();
            self.shared.add_visited(local);
            tally.absorb(&mut local.tally);
        }
        level.retain(|chunk| chunk.unexpanded() > 0);
        level.append(&mut self.next_portion()?);
        self.measure(&level);
        self.merge(tally, interruption)?;
        for worker in &mut self.workers {
            worker.local().sync_with(&self.tally);
        }
        Ok(level)
    }

    /// Stops recording parents once there are too many worlds, and no run is expected any more.
    fn limit_parents(&mut self) {
        if !self.records_parents || self.begun_with <= self.settings.parents_max {
            return;
        }
        let expected = &self.settings.options.expected;
        let most = EXPECTED_PARENTS_MAX.min(self.memory_max() / PARENTS_SHARE_OF_MEMORY / 8);
        if self.begun_with <= most
            && expected.iter().any(|it| self.tally.answers[it.as_u32() as usize].is_none())
        {
            self.has_more_parents = true;
            return;
        }
        self.records_parents = false;
        let log =
            self.workers[0].local().take_parents(ParentLog::default()).filter(|_| self.has_more_parents);
        self.traced = log.map(|log| rebuild(self.space.memo().model, &self.tally, Some(&log)).0);
        self.workers.iter_mut().for_each(|worker| worker.local().parents = None);
    }

    /// Expands all worlds of a level. If it is stopped early, it writes a checkpoint.
    #[inline(never)]
    fn run_level(&mut self, mut level: Vec<S::Chunk>) -> Result<(), Interruption> {
        let reason = loop {
            match self.expand(&mut level) {
                Ok(()) => {}
                Err(Interruption::Stop(reason)) => break Some(reason),
                Err(restart @ Interruption::RestartReason(_)) => {
                    self.rest = level;
                    return Err(restart);
                }
            }
            match self.next_portion() {
                Ok(portion) if portion.is_empty() => break self.worlds_exceeded(),
                Ok(portion) => level = portion,
                Err(reason) => break Some(reason),
            }
            self.measure(&level);
        };
        // Such a search is not worth a checkpoint.
        if let Some(asymmetry) = self.space.memo().asymmetry() {
            return Err(asymmetry.into());
        }
        // Processes that share a search save it together.
        if reason.is_some() && self.link.is_none() && self.checkpoints.has_file() && self.flush() {
            self.save(&level, self.levels);
        }
        reason.map_or(Ok(()), |reason| Err(reason.into()))
    }

    fn expand(&mut self, level: &mut Vec<S::Chunk>) -> Result<(), Interruption> {
        while !level.is_empty() {
            self.exchange()?;
            self.make_room(self.slack())?;
            if self.link.is_none() && self.checkpoints.due() {
                self.save(level, self.levels);
            }
            // A level may be too small for any worker to poll.
            let snapshot = self.stats_within_level(level);
            if let Some(reason) = self.progress.check(|| snapshot) {
                return Err(reason.into());
            }
            let (overflow, reason) = self.run_workers(level, snapshot);
            if let Some(restart_reason) = self.space.restart_reason(&self.workers) {
                return Err(restart_reason.into());
            }
            for worker in &mut self.workers {
                self.shared.add_visited(worker.local());
            }
            if let Some(reason) = reason {
                self.measure(level);
                return Err(reason.into());
            }
            if let Some(overflow) = overflow {
                self.widen(overflow, level)?;
            }
        }
        Ok(())
    }

    /// Makes room for an id that does not fit into a world.
    fn widen(&mut self, overflow: Overflow, level: &mut Vec<S::Chunk>) -> Result<(), Interruption> {
        let evicted = self.disk.as_ref().map_or(0, Disk::evicted);
        if self.space.extend_in_place(overflow, evicted, &mut self.workers) {
            return Ok(());
        }
        if self.disk.is_some() {
            return self.widen_on_disk(overflow, level);
        }
        let table = self.space.table().bytes();
        let memory = self.memory_max().min(table + self.progress.room_for(table));
        self.space.widen(overflow, memory, 0, (&mut self.workers, &mut self.crew), level)?;
        Ok(())
    }

    /// Writes a checkpoint in which this number of levels were begun, the last one of which is `level`. No successors may be pending.
    fn save(&mut self, level: &[S::Chunk], levels: u64) {
        let mut tally = self.tally.clone();
        for worker in &mut self.workers {
            tally.absorb(&mut worker.local().tally.clone());
            self.shared.add_visited(worker.local());
        }
        let visited = self.visited();
        let next = self.workers.iter_mut().flat_map(|worker| worker.new_worlds().iter()).collect();
        let elapsed = self.progress.elapsed();
        let state = SearchState { elapsed, levels, visited, tally: &tally, level, next };
        self.checkpoints.write(|out| state.save(&self.space, out));
        self.shared.halt.store(false, Ordering::Relaxed);
    }

    /// Looks up all pending successors; `false` if there is no room for them.
    pub(crate) fn flush(&mut self) -> bool {
        self.workers.iter_mut().all(|worker| self.space.flush(&self.shared, worker))
    }

    pub(crate) fn visited(&self) -> u64 {
        self.shared.visited.load(Ordering::Relaxed)
    }

    /// The number of worlds that workers may add before they all notice a pause.
    pub(crate) fn slack(&self) -> u64 {
        1024 * self.workers.len() as u64
    }

    pub(crate) fn memory_max(&self) -> u64 {
        self.settings.options.memory_max.unwrap_or(u64::MAX >> 1)
    }

    pub(crate) fn worlds_exceeded(&self) -> Option<StopReason> {
        let visited = self.visited();
        let visited = self.disk.as_ref().map_or(visited, |disk| disk.confirmed(visited));
        self.settings.options.worlds_max.is_some_and(|max| visited > max).then_some(StopReason::Worlds)
    }

    /// Lets the visited set grow if it has no room for `slack` more worlds, and sets when the workers pause next.
    pub(crate) fn make_room(&mut self, slack: u64) -> Result<(), StopReason> {
        self.shared.halt.store(false, Ordering::Relaxed);
        if let Some(reason) = self.space.memo().asymmetry().or(self.worlds_exceeded()) {
            return Err(reason);
        }
        self.note_steady_bytes();
        if self.disk.is_some() {
            return self.make_room_on_disk();
        }
        let visited = self.visited();
        // Worlds whose parents are recorded have numbers of 32 bits.
        let has_no_numbers = self.records_parents && visited + 2 * VISITED_PER_CHECK > u64::from(u32::MAX);
        if self.bytes() > self.memory_max() || has_no_numbers {
            return Err(StopReason::Memory);
        }
        loop {
            let flushed = self.flush();
            self.shared.halt.store(false, Ordering::Relaxed);
            if flushed && visited + slack < self.space.table().capacity() {
                break;
            }
            let others = self.bytes() - self.space.table().bytes();
            let remaining = self.memory_max().saturating_sub(others);
            let homes = self.homes_within(remaining).ok_or(StopReason::Memory)?;
            let homes = self.space.table().homes_for(self.expected_worlds()).min(homes);
            self.grow(homes)?;
        }
        self.set_pause((self.space.table().capacity() - slack).min(visited + VISITED_PER_CHECK));
        Ok(())
    }

    /// The next larger size of the visited set within some bytes, and within the memory that the process has left.
    pub(crate) fn homes_within(&mut self, bytes: u64) -> Option<usize> {
        let table = self.space.table();
        let more = table.peak_bytes(table.homes_within(bytes)?) - table.bytes();
        // A quarter is left for the new worlds.
        table.homes_within(bytes.min(table.bytes() + self.progress.room_for(more.div_ceil(3) * 4) / 4 * 3))
    }

    /// Lets the visited set grow. That may take seconds, so it is given up if the search stops and need not be saved.
    pub(crate) fn grow(&mut self, homes: usize) -> Result<(), StopReason> {
        let (progress, is_saved) = (&mut *self.progress, self.link.is_none() && self.checkpoints.has_file());
        let mut poll = || progress.check_time().filter(|_| !is_saved).map_or(Ok(()), Err);
        self.space.table_mut().grow(homes, &mut self.crew, &mut poll)?;
        self.note_steady_bytes();
        Ok(())
    }

    /// The visited set asks for room before it grows, and the frontier grows in chunks.
    fn note_steady_bytes(&mut self) {
        let frontier = self.frontier_bytes + self.disk.as_ref().map_or(0, Disk::bytes);
        self.progress.set_steady_bytes(self.space.table().bytes() + frontier, self.checkpoints.has_file());
    }

    /// How many worlds there are if levels go on shrinking as the last one did. They usually shrink faster and faster. `u64::MAX` if it did not.
    fn expected_worlds(&self) -> u64 {
        let [.., first, second, third] = self.worlds[..] else { return u64::MAX };
        let (before, last) = (second - first, third - second);
        if last >= before {
            return u64::MAX;
        }
        third.saturating_add(
            (u128::from(last).pow(2) / u128::from(before - last)).try_into().unwrap_or(u64::MAX),
        )
    }

    /// Sets the number of visited worlds at which the workers pause.
    pub(crate) fn set_pause(&self, visited: u64) {
        let has_runs = self.disk.as_ref().is_some_and(Disk::has_runs);
        // With candidates, the exact number of worlds is known only once they are resolved.
        let max = self.settings.options.worlds_max.filter(|_| !has_runs).unwrap_or(u64::MAX);
        self.shared.pause_at.store(visited.min(max), Ordering::Relaxed);
    }

    /// Runs the workers until the level is done or a worker asks for a pause. The rest of the level stays in
    /// `level`. Reports add what the workers do to `snapshot`.
    fn run_workers(
        &mut self,
        level: &mut Vec<S::Chunk>,
        snapshot: Stats,
    ) -> (Option<Overflow>, Option<StopReason>) {
        *self.shared.level = LevelProgress::default();
        let visited_before = self.visited();
        let is_shared = self.workers.len() > 1 && !self.records_parents;
        self.shared.worlds_per_worker =
            if is_shared { self.queue / self.workers.len() as u64 } else { u64::MAX };
        let Self { space, workers, crew, shared, progress, checkpoints, link, .. } = self;
        let next_exchange = link.as_ref().map(Link::next_exchange);
        let (space, shared, checkpoints) = (&*space, &*shared, &*checkpoints);
        let worlds: u64 = level.iter().map(LevelChunk::unexpanded).sum();
        let work_queue = WorkQueue::new(level.drain(..));
        let (mut reason, mut polled) = (None, false);
        let mut poll = || {
            reason = reason.or_else(|| {
                progress.check(|| {
                    let new = shared.visited.load(Ordering::Relaxed) - visited_before;
                    let LevelProgress { expanded, transitions } = &*shared.level;
                    Stats {
                        distinct: snapshot.distinct + u128::from(new),
                        transitions: snapshot.transitions + u128::from(transitions.load(Ordering::Relaxed)),
                        queue: (snapshot.queue + new).saturating_sub(expanded.load(Ordering::Relaxed)),
                        ..snapshot
                    }
                })
            });
            if reason.is_some() {
                shared.is_stopped.store(true, Ordering::Relaxed);
            }
            // Some worlds must be expanded between two checkpoints, however short the interval is.
            let due = std::mem::replace(&mut polled, true) && checkpoints.due();
            let exchanges = next_exchange.is_some_and(|at| Instant::now() >= at);
            reason.is_none() && !due && !exchanges
        };
        let threads = if is_shared { crew.threads_for(worlds as usize, SHARE_MIN) } else { 1 };
        if let [first, others @ ..] = &mut workers[..threads] {
            // Each helper holds a reference for as long as it works. Only this thread checks the limits, so it goes on with that.
            let working = Arc::new(());
            let help = |(worker, _working)| work_queue.work(space, shared, worker, &mut || true);
            crew.beside((1..).zip(others).map(|worker| (worker, Arc::clone(&working))), &help, || {
                work_queue.work(space, shared, (0, first), &mut poll);
                if !wait_until(|| Arc::strong_count(&working) == 1, &mut poll) {
                    shared.halt.store(true, Ordering::Relaxed);
                }
            });
        }
        let overflow = work_queue.overflow.lock().unwrap_or_else(PoisonError::into_inner).take();
        level.extend(work_queue.into_chunks());
        (overflow, reason)
    }

    pub(crate) fn bytes(&self) -> u64 {
        let parents = self.visited() * if self.records_parents { 8 } else { 0 };
        let others = self.space.table().bytes() + self.space.cache_bytes(&self.workers);
        if let Some(disk) = &self.disk {
            return others + self.frontier_bytes + disk.bytes() + parents.min(self.space.table().bytes());
        }
        // The next level grows while this one is expanded.
        others + 2 * self.frontier_bytes + parents
    }

    /// The statistics for a report while some of a level is left. They include what the workers have counted and found in it.
    fn stats_within_level(&mut self, rest: &[S::Chunk]) -> Stats {
        let mut stats = self.stats();
        let worlds = |chunks: &[S::Chunk]| chunks.iter().map(LevelChunk::unexpanded).sum::<u64>();
        stats.queue = stats.queue - self.queue + worlds(rest) + self.disk.as_ref().map_or(0, Disk::queue);
        for worker in &mut self.workers {
            stats.transitions += worker.local().tally.transitions;
            stats.queue += worlds(worker.new_worlds());
        }
        stats
    }

    pub(crate) fn stats(&self) -> Stats {
        let elsewhere = self.link.as_ref().map(|link| link.elsewhere).unwrap_or_default();
        let visited = self.visited() + elsewhere.visited;
        let queue = self.queue + elsewhere.queue;
        Stats {
            distinct: u128::from(self.settings.options.worlds_max.map_or(visited, |max| visited.min(max)))
                + self.tally.omitted,
            transitions: self.tally.transitions,
            dead_packets: self.tally.dead_packets,
            omitted: self.tally.omitted,
            lost_symmetry: self.space.has_lost_symmetry(),
            skipped_futile: self.space.memo().futile.as_ref().is_some_and(FutileSteps::has_met_any),
            reduced_waits: self.space.memo().waits.as_ref().map(Waits::summary),
            // The level that is about to be expanded counts as visited.
            levels: self.levels + u64::from(queue > 0),
            last_levels: match self.worlds[..] {
                [.., first, second, third] if self.link.is_none() => {
                    [second.saturating_sub(first), third.saturating_sub(second)]
                }
                _ => [0; 2],
            },
            queue,
            bytes: self.bytes() + elsewhere.bytes,
            on_disk: self.disk.as_ref().map_or(0, Disk::evicted),
            fingerprints: !S::IS_EXACT,
            ..Stats::default()
        }
    }
}
