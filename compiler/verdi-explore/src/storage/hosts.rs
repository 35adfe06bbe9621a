//! Searches that several processes share. Each has a part of the worlds; see `records::share`.

use super::checkpoint::{CheckpointError, Checkpoints, LevelFiles, SavedLevel, SavedSearch};
use crate::bfs::encodings::{memory_of, try_encodings};
use crate::bfs::memo::Memo;
use crate::bfs::records::Records;
use crate::bfs::run;
use crate::bfs::search_result::SearchResult;
use crate::bfs::setups::{Encoding, Storage, plan, shared_setup, wait_reduction, within};
use crate::bfs::{settings_of, with_runs};
use crate::progress::{Go, Progress};
use crate::reduce::symmetry_guard::SymmetryGuard;
use crate::storage::peers::{PeerLost, Peers};
use crate::turn::run_alone;
use crate::{Coverage, Options, Outcome, Stats, StopReason};
use rustc_hash::FxHashSet;
use verdi_machine::{BadSave, IndexedModel};

/// How many states of each kind of node are considered when the anchors are chosen.
const STATES_MAX: u32 = 4096;

/// Searches the model that `make` returns on the threads of this process, as long as the search is small: it has at most
/// [`Options::large_from`] worlds. If it is larger, returns the *anchors* for [`explore_with_peers`]: nodes whose states determine which process
/// has a world.
///
/// # Errors
/// The search is too large.
pub fn explore_if_small<'m, M: IndexedModel + 'm>(
    make: impl Fn() -> M,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Result<Outcome, Vec<u32>> {
    let (model, few) = (make(), Options { worlds_max: Some(options.large_from), ..options.clone() });
    let plan = plan(&model, &few, Storage::Shared);
    let few = within(&plan, &few);
    let mut progress = Progress::new(&few, progress);
    let mut checkpoints = Checkpoints::new(Vec::new());
    let done = |tally: &_| few.is_done(model.shape(), tally);
    let settings = settings_of(&model, &few, &done);
    let result =
        run_alone(async |_| try_encodings(&model, &settings, &mut progress, &mut checkpoints, None).await);
    match result {
        Ok(result) if result.coverage == Coverage::Stopped(StopReason::Worlds) => {
            Err(anchors(&model, options))
        }
        result => Ok(result
            .and_then(|result| finish(Box::new(model), result, &|| Box::new(make()), &few, progress))
            .unwrap_or_else(|error| unreachable!("no checkpoint was given: {error}"))),
    }
}

/// The outcome of a search, with the runs to its findings.
fn finish<'m>(
    model: Box<dyn IndexedModel + 'm>,
    result: SearchResult,
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    options: &Options,
    progress: Progress<'_>,
) -> Result<Outcome, CheckpointError> {
    run_alone(async |_| with_runs(model, result, make, options, None, progress).await)
}

/// The nodes that determine which process has a world: those of the kind whose states differ most. Interchangeable nodes are of one kind.
fn anchors(model: &dyn IndexedModel, options: &Options) -> Vec<u32> {
    let (kinds, groups) = (&model.shape().kinds, options.groups());
    let mut group_of = vec![None; kinds.len()];
    for (group, nodes) in (0..).zip(groups) {
        nodes.iter().for_each(|node| group_of[*node as usize] = Some(group));
    }
    let different = |kind: u32| {
        let states = 0..model.storage().state_count(kind).min(STATES_MAX);
        states
            .map(|state| model.storage().hash_without_names(kind, state, &group_of))
            .collect::<FxHashSet<_>>()
            .len()
    };
    let best = kinds.iter().copied().max_by_key(|kind| (different(*kind), *kind));
    (0..).zip(kinds).filter(|(_, kind)| Some(**kind) == best).map(|(node, _)| node).collect()
}

/// Searches the part of the worlds that this process has. All processes must pass equal models, anchors and options, except for their limits.
/// The first one returns the outcome of the whole search; those of the others have no runs.
///
/// `files` are those in which this process saves its part. The search continues after the last level that all processes saved. `load` returns
/// the model with the ids that [`verdi_machine::Storage::save`] wrote.
pub fn explore_with_peers<'m, M: IndexedModel + 'm>(
    make: impl Fn() -> M,
    load: impl FnOnce(&[u8]) -> Result<M, BadSave>,
    options: &Options,
    anchors: &[u32],
    mut peers: impl Peers,
    files: &LevelFiles,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Outcome {
    let is_first = peers.index() == 0;
    let mut progress = Progress::new(options, progress);
    let saved = agree(files, &mut peers).and_then(|level| {
        let Some(level) = level else { return Ok(None) };
        let (search, ids) = files.open(level).ok_or(PeerLost)?;
        Ok(Some((level.0, search, load(&ids).map_err(|_| PeerLost)?)))
    });
    let (model, result) = match saved {
        Ok(None) => {
            // Later levels of an earlier setup would displace the new ones.
            files.remove();
            let model = make();
            let result = run_part(&model, options, anchors, &mut peers, files, None, &mut progress);
            (model, result)
        }
        Ok(Some((encoding, saved, model))) => {
            let result =
                run_part(&model, options, anchors, &mut peers, files, Some((encoding, saved)), &mut progress);
            (model, result)
        }
        Err(PeerLost) => {
            let model = make();
            let result = Ok(SearchResult::stopped(StopReason::PeerLost, model.shape(), &progress));
            (model, result)
        }
    };
    // The others are not needed to rebuild runs.
    drop(peers);
    let outcome = result.and_then(|mut result| {
        if !matches!(result.coverage, Coverage::Stopped(reason) if !matches!(reason, StopReason::Asymmetry(_))) {
            files.remove();
        }
        // A search that has to stop does not wait for a process that does not answer.
        if result.coverage == Coverage::Stopped(StopReason::PeerLost)
            && let Some(reason) = progress.check_time()
        {
            result.coverage = Coverage::Stopped(reason);
        }
        // A search that begins again finds them again.
        if !is_first || result.coverage == Coverage::Stopped(StopReason::PeerLost) {
            result.tally.forget_findings();
        }
        let plan = plan(&model, options, Storage::Shared);
        // The search for the runs is not shared, so it can use the disk.
        let alone = Options { disk: options.disk.clone(), ..within(&plan, options) };
        finish(Box::new(model), result, &|| Box::new(make()), &alone, progress)
    });
    outcome.unwrap_or_else(|error| unreachable!("its checksum was right: {error}"))
}

/// The last level that all processes saved, if there is one.
fn agree(files: &LevelFiles, peers: &mut dyn Peers) -> Result<Option<SavedLevel>, PeerLost> {
    let own = files.whole();
    let message: Vec<u8> = own
        .iter()
        .flat_map(|(encoding, level)| [u64::from(*encoding), *level])
        .flat_map(u64::to_le_bytes)
        .collect();
    let me = peers.index();
    (0..peers.count()).filter(|to| *to != me).try_for_each(|to| peers.send(to, message.clone()))?;
    let mut common = own;
    while let Some(received) = peers.end_round()? {
        for (_, message) in received {
            let mut numbers = message.as_chunks().0.iter().map(|number| u64::from_le_bytes(*number));
            let theirs = std::iter::from_fn(|| Some((numbers.next()? as u8, numbers.next()?)));
            let theirs: Vec<SavedLevel> = theirs.collect();
            common.retain(|level| theirs.contains(level));
        }
    }
    Ok(common.pop())
}

fn run_part(
    model: &dyn IndexedModel,
    options: &Options,
    anchors: &[u32],
    peers: &mut dyn Peers,
    files: &LevelFiles,
    saved: Option<(u8, SavedSearch)>,
    progress: &mut Progress<'_>,
) -> Result<SearchResult, CheckpointError> {
    let plan = plan(model, options, Storage::Shared);
    let reduces_waits = wait_reduction(model, options, saved.as_ref().map(|(_, saved)| saved.kind))?;
    let options = &Options { reduces_waits, ..within(&plan, options) };
    let setup = shared_setup(&plan, options);
    let (symmetry, mut encodings) = (&setup.symmetry, setup.encodings.clone());
    let done = |tally: &_| options.is_done(model.shape(), tally);
    let guard = SymmetryGuard::new(model, &symmetry.groups, options);
    let (memo, settings) = (Memo::of_setup(&setup, &guard, options), settings_of(model, options, &done));
    let place = (peers.index(), peers.count());
    // Checkpoints count encodings from the last one.
    encodings.reverse();
    let mut from = None;
    if let Some((encoding, mut saved)) = saved {
        encodings.truncate(usize::from(encoding) + 1);
        memo.queues.load(&mut saved.body)?;
        from = Some(saved.body);
    }
    // Processes tell each other if an encoding does not work, so all of them take the same.
    while let Some(Encoding::Records(strategy)) = encodings.pop()
        && let Ok(space) = Records::new(&memo, (symmetry, strategy), memory_of(options))
    {
        let space = space.shared(place, anchors, &symmetry.groups);
        let mut checkpoints = files.checkpoints(encodings.len() as u8);
        let begun = run::begin(space, &settings, progress, &mut checkpoints, from.take(), Some(&mut *peers))?;
        if let Ok(result) = run_alone(async |_| begun.run_to_end().await) {
            return Ok(result);
        }
        files.remove();
    }
    Ok(SearchResult::stopped(StopReason::Memory, model.shape(), progress))
}
