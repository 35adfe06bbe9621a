//! The methods of [`Levels`] for a search on the disk.

use super::Disk;
use super::sorted_runs::Runs;
use crate::StopReason;
use crate::bfs::levels::{Levels, VISITED_PER_CHECK};
use crate::bfs::overflow::Overflow;
use crate::bfs::space::{Interruption, LevelChunk, LevelWorker, StateSpace};
use crate::bfs::worker::WorkerState;
use crate::cache::Tally;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Workers may always visit this many worlds before they pause.
const VISITED_MIN: u64 = 1 << 12;

/// The memory that is set aside for compiled code, threads and the buffers of files.
const OVERHEAD: u64 = 8 << 20;

impl<S: StateSpace> Levels<'_, '_, S> {
    /// Lets the search continue on the disk. It plans with less than its limit if the process has not that much room: when all of its parts are
    /// full at once, they take half as much again as planned.
    pub(crate) fn use_disk(&mut self, mut disk: Disk<S>) {
        let (memory, table) = (self.memory_max(), self.space.table().bytes());
        let room = table + self.progress.room_for(memory + memory / 2 + OVERHEAD);
        disk.memory = memory.min(room.saturating_sub(OVERHEAD) / 3 * 2);
        self.disk = Some(disk);
    }

    /// The memory for the table, the frontier and the parents together: what the caches of steps leave, but
    /// at least half of it.
    fn memory_share(&self) -> u64 {
        let memory = self.disk.as_ref().map_or(0, |disk| disk.memory);
        memory.saturating_sub(self.space.cache_bytes(&self.workers)).max(memory / 2)
    }

    /// The memory for each part of the frontier: the current portion of a level, the candidates, and the next
    /// level. It is an eighth of the share.
    fn frontier_share(&self) -> u64 {
        self.memory_share() / 8
    }

    /// Collects the new worlds of all workers.
    fn collect(&mut self) -> Result<(), StopReason> {
        let max = self.frontier_share();
        let Some(disk) = &mut self.disk else { return Ok(()) };
        let Disk { folder, runs, next, candidates, .. } = disk;
        let to = if runs.is_empty() { next } else { candidates };
        for worker in &mut self.workers {
            self.shared.add_visited(worker.local());
            worker.new_worlds().drain(..).try_for_each(|chunk| to.push(chunk, max, folder))?;
        }
        Ok(())
    }

    /// Looks up all candidates in the runs, and drops those that are known.
    fn resolve_candidates(&mut self) -> Result<(), StopReason> {
        self.collect()?;
        let max = self.frontier_share();
        let snapshot = self.stats();
        let Self { space, workers, disk, shared, progress, tally, .. } = self;
        let Some(disk) = disk.as_mut().filter(|disk| disk.has_runs()) else { return Ok(()) };
        let mut poll = || progress.check(|| snapshot).map_or(Ok(()), Err);
        // Each candidate in memory takes a key, its position, and the world itself.
        let at_once = (max / 2 / 48).clamp(VISITED_MIN, u64::from(u32::MAX)) as usize;
        let records_parents = workers[0].local().parents.is_some();
        let (mut is_new, mut duplicates) = (Vec::new(), 0);
        while disk.candidates.worlds > 0 {
            let (mut chunks, mut keys) = (Vec::new(), Vec::new());
            while keys.len() < at_once
                && let Some(chunk) = disk.candidates.pop()?
            {
                space.keys(shared, &mut workers[0], &chunk, &mut |key| keys.push((key, keys.len() as u32)));
                chunks.push(chunk);
            }
            keys.sort_unstable();
            let mut known = vec![false; keys.len()];
            disk.runs.mark_known(&keys, &mut known, &mut poll)?;
            duplicates += known.iter().filter(|known| **known).count() as u64;
            let mut each = known.iter();
            for mut chunk in chunks {
                space.retain(&mut chunk, &mut || each.next() == Some(&false));
                if chunk.unexpanded() > 0 {
                    disk.next.push(chunk, max, &disk.folder)?;
                }
            }
            if records_parents {
                is_new.extend(known.iter().map(|known| !known));
            }
        }
        let local = workers[0].local();
        drop_duplicates(local, tally, &is_new);
        disk.confirmed = shared.visited.fetch_sub(duplicates, Ordering::Relaxed) - duplicates;
        disk.evicted -= duplicates;
        Self::write_parents(disk, local)
    }

    /// Moves the recorded parents to the disk. If there are too many worlds to number, no more are recorded.
    fn write_parents(disk: &mut Disk<S>, local: &mut WorkerState) -> Result<(), StopReason> {
        let Some(parents) = &mut local.parents else { return Ok(()) };
        if disk.parents.write(parents, &disk.folder)? {
            parents.clear();
            local.parents_offset = disk.parents.written();
        } else {
            local.parents = None;
        }
        Ok(())
    }

    /// Moves all keys of the table into a run.
    pub(crate) fn spill_table(&mut self) -> Result<(), StopReason> {
        self.resolve_candidates()?;
        if let Some(reason) = self.worlds_exceeded() {
            return Err(reason);
        }
        let snapshot = self.stats();
        let visited = self.visited();
        let Self { space, workers, disk, progress, .. } = self;
        let Some(disk) = disk else { return Ok(()) };
        let mut writer = disk.runs.writer()?;
        space.table_mut().drain_in_order(|key| {
            progress.tick(|| snapshot).break_value().map_or_else(|| Ok(writer.push(key)?), Err)
        })?;
        let mut poll = || progress.check(|| snapshot).map_or(Ok(()), Err);
        disk.runs.add(writer, &mut poll)?;
        (disk.evicted, disk.confirmed) = (visited, visited);
        Self::write_parents(disk, workers[0].local())
    }

    /// Makes room in memory, and sets when the workers pause next.
    pub(crate) fn make_room_on_disk(&mut self) -> Result<(), StopReason> {
        let waiting: u64 = self
            .workers
            .iter_mut()
            .flat_map(|worker| worker.new_worlds().iter())
            .map(LevelChunk::bytes)
            .sum();
        if waiting > self.frontier_share() {
            self.collect()?;
        }
        let slack = self.slack();
        loop {
            self.workers.iter_mut().for_each(|worker| self.shared.add_visited(worker.local()));
            let flushed = self.flush();
            self.shared.halt.store(false, Ordering::Relaxed);
            let known = self.visited() - self.disk.as_ref().map_or(0, Disk::evicted);
            if flushed && known + slack < self.space.table().capacity() {
                break;
            }
            self.grow_or_spill(slack)?;
        }
        let evicted = self.disk.as_ref().map_or(0, Disk::evicted);
        let more = (self.frontier_share() / self.world_bytes()).clamp(VISITED_MIN, VISITED_PER_CHECK);
        self.set_pause((evicted + self.space.table().capacity() - slack).min(self.visited() + more));
        Ok(())
    }

    /// Lets the table grow within its share of the memory, or moves its keys to the disk.
    fn grow_or_spill(&mut self, slack: u64) -> Result<(), StopReason> {
        // Each world in the table may have a parent in memory.
        let parts = if self.records_parents { 4 } else { 2 };
        // The table must have room for everything that workers add before they all notice a pause.
        let cramped = self.space.table().capacity() < 4 * slack;
        let max = if cramped { u64::MAX } else { self.memory_share() / parts };
        if let Some(homes) = self.homes_within(max) {
            return self.grow(homes);
        }
        if cramped { Err(StopReason::Memory) } else { self.spill_table() }
    }

    /// Makes room for an overflow in all worlds, in memory and on the disk.
    pub(crate) fn widen_on_disk(
        &mut self,
        overflow: Overflow,
        level: &mut Vec<S::Chunk>,
    ) -> Result<(), Interruption> {
        let doubled = 2 * self.space.table().bytes() > self.memory_share() / 2;
        let has_runs = self.disk.as_ref().is_some_and(Disk::has_runs);
        // There is no memory for two tables at once.
        if doubled || has_runs {
            self.spill_table()?;
        }
        let evicted = self.disk.as_ref().map_or(0, Disk::evicted);
        let moves =
            self.space.widen(overflow, u64::MAX, evicted, (&mut self.workers, &mut self.crew), level)?;
        let max = self.frontier_share();
        let snapshot = self.stats();
        let Self { disk, progress, .. } = self;
        let Some(disk) = disk else { return Ok(()) };
        let mut poll = || progress.check(|| snapshot).map_or(Ok(()), Err);
        let chunk = |mut chunk: S::Chunk| {
            chunk.repack(&moves);
            chunk
        };
        for frontier in [&mut disk.level, &mut disk.next, &mut disk.candidates] {
            *frontier = std::mem::take(frontier).convert(chunk, max, &disk.folder)?;
        }
        let at_once = (max / size_of::<u64>() as u64).max(VISITED_MIN) as usize;
        let runs = std::mem::replace(&mut disk.runs, Runs::new(Arc::clone(&disk.folder)));
        disk.runs = runs.convert(|key| moves.apply_to_key(key), at_once, &mut poll)?;
        Ok(())
    }

    /// Begins the next level, once its candidates are resolved.
    pub(crate) fn begin_level_on_disk(&mut self) -> Result<(), StopReason> {
        self.resolve_candidates()?;
        if let Some(disk) = &mut self.disk {
            disk.level = std::mem::take(&mut disk.next);
        }
        self.worlds_exceeded().map_or(Ok(()), Err)
    }

    /// The next portion of the level; empty if nothing is left.
    pub(crate) fn next_portion(&mut self) -> Result<Vec<S::Chunk>, StopReason> {
        let max = self.frontier_share();
        let Some(disk) = &mut self.disk else { return Ok(Vec::new()) };
        let (mut portion, mut bytes) = (Vec::new(), 0);
        while (bytes < max || portion.is_empty())
            && let Some(mut chunk) = disk.level.pop()?
        {
            chunk.set_first(disk.next_number);
            disk.next_number = disk.next_number.wrapping_add(chunk.unexpanded() as u32);
            bytes += chunk.bytes();
            portion.push(chunk);
        }
        Ok(portion)
    }
}

/// Removes the parents of duplicates, and renumbers the worlds of findings. `is_new` has a flag for each recorded parent.
fn drop_duplicates(local: &mut WorkerState, tally: &mut Tally, is_new: &[bool]) {
    let Some(parents) = &mut local.parents else { return };
    let mut each = is_new.iter();
    parents.retain(|_| each.next() == Some(&true));
    let offset = local.parents_offset;
    for tally in [&mut local.tally, tally] {
        tally.renumber(|world| match world.checked_sub(offset) {
            None => world,
            Some(at) => offset + is_new[..at as usize].iter().filter(|is_new| **is_new).count() as u32,
        });
    }
}
