//! How a search begins and ends.

use super::checkpoint::{
    CheckpointError, Checkpoints, RestoredSearch, WordReader, load_large_counts, restore,
};
use super::disk::{Disk, ParentLog};
use super::guide::Guide;
use super::levels::Levels;
use super::link::Link;
use super::space::{LevelWorker, RestartReason, StateSpace};
use crate::cache::Tally;
use crate::peers::Peers;
use crate::progress::Progress;
use crate::{Coverage, Options, Stats, StopReason};
use std::sync::Arc;
use verdi_machine::Shape;

/// The result of a search.
#[derive(Debug)]
pub(super) struct SearchResult {
    pub(super) tally: Tally,
    pub(super) coverage: Coverage,
    pub(super) stats: Stats,
    /// The number of worlds after each level that was completed.
    pub(super) worlds: Vec<u64>,
    /// Whether there were too many worlds to record parents, whether it did or not.
    pub(super) is_large: bool,
    /// The parents of all worlds; `None` if there were too many worlds to record them.
    pub(super) parents: Option<ParentLog>,
    /// The way to what was found, if parents were not recorded but the search noted enough.
    pub(super) guide: Option<Guide>,
}

impl SearchResult {
    /// Adds what a search had found that this one began again, if it was stopped before it found the same. The runs are left to another
    /// search, because worlds had other numbers.
    pub(super) fn recall(&mut self, mut begun: Tally) {
        if matches!(self.coverage, Coverage::Stopped(_)) && !self.tally.covers(&begun) {
            self.tally.absorb(&mut begun);
            (self.parents, self.guide) = (None, None);
        }
    }

    /// The result of a search that ends before it begins.
    pub(super) fn stopped(reason: StopReason, shape: &Shape, progress: &Progress<'_>) -> Self {
        let stats = Stats { elapsed: progress.elapsed(), ..Stats::default() };
        Self {
            tally: Tally::new(shape),
            coverage: Coverage::Stopped(reason),
            stats,
            worlds: Vec::new(),
            is_large: false,
            parents: None,
            guide: None,
        }
    }
}

/// A search between two portions of a level, which another one can continue.
pub(super) struct PausedSearch<S: StateSpace> {
    pub(super) space: S,
    pub(super) search: RestoredSearch<S::Chunk>,
    pub(super) disk: Option<Disk<S>>,
    /// The number of worlds after each level.
    pub(super) worlds: Vec<u64>,
    /// The parents in memory and the number of the first of these worlds, if parents are recorded.
    pub(super) parents: Option<(Vec<(u32, u32)>, u32)>,
    /// Whether it writes a checkpoint when it is stopped.
    pub(super) is_saved: bool,
}

/// How to run the levels.
pub(super) struct Settings<'a> {
    pub(super) shape: &'a Shape,
    pub(super) options: &'a Options,
    /// The number of threads.
    pub(super) workers: usize,
    /// Parents are recorded up to this many worlds. While they are, the search is sequential, so that
    /// counterexamples do not depend on the number of workers.
    pub(super) parents_max: u64,
    /// Leads the search to what another one has found.
    pub(super) guide: Option<&'a Arc<Guide>>,
    /// Whether the search can end.
    pub(super) done: &'a dyn Fn(&Tally) -> bool,
}

/// Explores every world, from the initial world or from a checkpoint.
///
/// # Errors
/// The checkpoint does not fit; or worlds do not fit into the space.
pub(super) fn to_end<S: StateSpace>(
    space: S,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    from: Option<WordReader>,
) -> Result<Result<SearchResult, RestartReason>, CheckpointError> {
    let (mut levels, restored) = begin(space, settings, progress, checkpoints, from, None)?;
    Ok(levels.search(restored).map(|coverage| levels.finish(coverage)))
}

/// The same for the part of the worlds that this process has.
///
/// # Errors
/// See [`to_end`].
pub(super) fn with_peers<S: StateSpace>(
    space: S,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    from: Option<WordReader>,
    peers: &mut dyn Peers,
) -> Result<Result<SearchResult, RestartReason>, CheckpointError> {
    let (mut levels, restored) = begin(space, settings, progress, checkpoints, from, Some(peers))?;
    Ok(levels.search(restored).map(|coverage| levels.finish(coverage)))
}

/// The same as [`to_end`], but a search whose worlds outgrow their words can be continued.
///
/// # Errors
/// The checkpoint does not fit.
pub(super) fn until_outgrown<S: StateSpace>(
    space: S,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    from: Option<WordReader>,
) -> Result<UntilOutgrown<S>, CheckpointError> {
    let (levels, restored) = begin(space, settings, progress, checkpoints, from, None)?;
    Ok(search_until_outgrown(levels, restored))
}

/// The result of a search, or the search itself if its worlds have outgrown their words and there is room to pause it.
pub(super) type UntilOutgrown<S> = Result<SearchResult, Option<Box<PausedSearch<S>>>>;

fn search_until_outgrown<S: StateSpace>(
    mut levels: Levels<'_, '_, S>,
    restored: Option<RestoredSearch<S::Chunk>>,
) -> UntilOutgrown<S> {
    match levels.search(restored) {
        Ok(coverage) => Ok(levels.finish(coverage)),
        Err(RestartReason::Width) => Err(levels.pause().map(Box::new)),
        Err(_) => Err(None),
    }
}

/// Continues a search.
pub(super) fn continued<S: StateSpace>(
    paused: PausedSearch<S>,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
) -> UntilOutgrown<S> {
    let PausedSearch { space, search, disk, worlds, parents, .. } = paused;
    let mut levels = Levels::new(space, settings, progress, checkpoints, parents.is_some());
    levels.worlds = worlds;
    disk.into_iter().for_each(|disk| levels.use_disk(disk));
    if let Some((parents, offset)) = parents {
        let local = levels.workers[0].local();
        (local.parents, local.parents_offset) = (Some(parents), offset);
    }
    search_until_outgrown(levels, Some(search))
}

/// A search that has not begun, and the checkpoint that it continues from.
type Begun<'a, 'w, S> = (Levels<'a, 'w, S>, Option<RestoredSearch<<S as StateSpace>::Chunk>>);

fn begin<'a, 'w, S: StateSpace>(
    mut space: S,
    settings: &'a Settings<'a>,
    progress: &'a mut Progress<'w>,
    checkpoints: &'a mut Checkpoints,
    from: Option<WordReader>,
    peers: Option<&'a mut dyn Peers>,
) -> Result<Begun<'a, 'w, S>, CheckpointError> {
    let restore = |mut from: WordReader| {
        let mut restored = restore(&mut space, settings.shape, &mut from)?;
        if peers.is_some() {
            load_large_counts(&mut restored.tally, &mut from)?;
        }
        Ok::<_, CheckpointError>(restored)
    };
    let restored = from.map(restore).transpose()?;
    let records_parents = restored.is_none() && peers.is_none();
    let disk = settings.options.disk.clone().map(Disk::new);
    #[expect(clippy::redundant_closure, reason = "it adapts the lifetime of the trait object")]
    let link = peers.map(|peers| Link::new(peers));
    if let Some(steps) = &space.memo().local_steps {
        steps.begin(restored.is_none());
    }
    let mut levels = Levels::new(space, settings, progress, checkpoints, records_parents);
    levels.link = link;
    disk.into_iter().for_each(|disk| levels.use_disk(disk));
    Ok((levels, restored))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::Finding;

    #[test]
    fn a_search_that_begins_again_forgets_nothing() {
        let tally = |found: [bool; 2]| Tally {
            transitions: 0,
            reduced: 0,
            dead_packets: 0,
            omitted: 0,
            answers: found
                .map(|found| found.then_some(Finding { world: 7, choice: None, fault: None }))
                .into(),
            goals: vec![None; 2],
            undecided: vec![false; 2],
            fault: None,
            held_back: Vec::new(),
            packets: false,
            depth: false,
            constraint: false,
        };
        let stopped = Coverage::Stopped(StopReason::Time);
        let mut result = SearchResult {
            tally: tally([false, true]),
            coverage: stopped,
            stats: Stats::default(),
            worlds: Vec::new(),
            is_large: false,
            parents: None,
            guide: None,
        };
        result.recall(tally([true, false]));
        assert!(result.tally.answers.iter().all(Option::is_some));
    }
}
