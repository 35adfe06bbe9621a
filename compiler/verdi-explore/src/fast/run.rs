//! How a search begins and ends.

use super::checkpoint::{
    CheckpointError, Checkpoints, RestoredSearch, WordReader, load_large_counts, restore,
};
use super::disk::Disk;
use super::levels::link::Link;
use super::levels::{Levels, PausedSearch, Settings};
use super::search_result::SearchResult;
use super::space::{LevelWorker, RestartReason, StateSpace};
use crate::peers::Peers;
use crate::progress::Progress;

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
    let mut levels = Levels::new(space, settings, progress, checkpoints, records_parents);
    levels.link = link;
    disk.into_iter().for_each(|disk| levels.use_disk(disk));
    Ok((levels, restored))
}
