//! How a search begins and ends.

use super::levels::link::Link;
use super::levels::{Levels, PausedSearch, Settings};
use super::search_result::SearchResult;
use super::space::{LevelChunk, LevelWorker, RestartReason, StateSpace};
use crate::progress::Progress;
use crate::storage::checkpoint::{CheckpointError, Checkpoints, RestoredSearch, WordReader, restore};
use crate::storage::disk::Disk;
use crate::storage::peers::Peers;

/// A search that has not expanded any world yet.
pub(crate) struct Begun<'a, 'w, S: StateSpace> {
    levels: Levels<'a, 'w, S>,
    /// The checkpoint that it continues from.
    restored: Option<RestoredSearch<S::Chunk>>,
}

/// The result of a search, or the search itself if its worlds have outgrown their words and there is room to pause it.
pub(crate) type UntilOutgrown<S> = Result<SearchResult, Option<Box<PausedSearch<S>>>>;

impl<S: StateSpace> Begun<'_, '_, S> {
    /// Explores every world.
    ///
    /// # Errors
    /// Worlds do not fit into the space.
    pub(crate) async fn run_to_end(mut self) -> Result<SearchResult, RestartReason> {
        self.levels.search(self.restored).await.map(|coverage| self.levels.finish(coverage))
    }

    /// Explores worlds until they outgrow their words, so that the search can be continued in another space.
    pub(crate) async fn run_until_outgrown(mut self) -> UntilOutgrown<S> {
        match self.levels.search(self.restored).await {
            Ok(coverage) => Ok(self.levels.finish(coverage)),
            Err(RestartReason::Width) => Err(self.levels.pause().map(Box::new)),
            Err(_) => Err(None),
        }
    }
}

/// Continues a search to its end. `None` if worlds do not fit into the space.
pub(crate) async fn continued<S: StateSpace>(
    paused: PausedSearch<S>,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
) -> Option<SearchResult> {
    let PausedSearch { space, search, disk, worlds, parents } = paused;
    let mut levels = Levels::new(space, settings, progress, checkpoints, parents.is_some());
    levels.worlds = worlds;
    disk.into_iter().for_each(|disk| levels.use_disk(disk));
    if let Some((parents, offset)) = parents {
        let local = levels.workers[0].local();
        (local.parents, local.parents_offset) = (Some(parents), offset);
    }
    Begun { levels, restored: Some(search) }.run_to_end().await.ok()
}

/// Begins a search in an empty space, from the initial world or from a checkpoint. With peers, it has a part of the worlds.
///
/// # Errors
/// The checkpoint does not fit.
pub(crate) fn begin<'a, 'w, S: StateSpace>(
    mut space: S,
    settings: &'a Settings<'a>,
    progress: &'a mut Progress<'w>,
    checkpoints: &'a mut Checkpoints,
    from: Option<WordReader>,
    peers: Option<&'a mut dyn Peers>,
) -> Result<Begun<'a, 'w, S>, CheckpointError> {
    let restore = |mut from: WordReader| {
        let restored = restore(settings.shape, &mut from, S::Chunk::load)?;
        space.load(restored.visited, &mut from)?;
        Ok::<_, CheckpointError>(restored)
    };
    let restored = from.map(restore).transpose()?;
    // With lazy steps, shortest runs need worlds that wait for later levels. A checkpoint has no place for these.
    let is_saved_lazily = checkpoints.has_file() && space.memo().lazy().is_some();
    let records_parents = restored.is_none() && peers.is_none() && !is_saved_lazily;
    let disk = settings.options.disk.clone().map(Disk::new);
    #[expect(clippy::redundant_closure, reason = "it adapts the lifetime of the trait object")]
    let link = peers.map(|peers| Link::new(peers));
    let mut levels = Levels::new(space, settings, progress, checkpoints, records_parents);
    levels.link = link;
    disk.into_iter().for_each(|disk| levels.use_disk(disk));
    Ok(Begun { levels, restored })
}
