//! Chooses the representation of worlds and the reductions of a search. If they turn out not to fit, the search begins again with others.

use super::checkpoint::{CheckpointError, Checkpoints, SavedSearch};
use super::flat::{self, DeadPackets, Flat};
use super::memo::Memo;
use super::outgrown;
use super::packed::{Census, Packed};
use super::retrace::may_be_led;
use super::run::{self, SearchPlan, SearchResult};
use super::space::{Misfit, StateSpace};
use super::symmetry_guard::SymmetryGuard;
use crate::progress::Progress;
use crate::{Coverage, DeadPacketUse, Options, StopReason};
use verdi_machine::IndexedModel;

/// The address space of the visited set if there is no limit on memory.
const RESERVED: u64 = 1 << 40;

/// The least address space of the visited set if the search can continue on the disk.
const RESERVED_MIN: u64 = 1 << 30;

/// It is worthwhile to take dead packets out of flight if there are at least this many times fewer worlds, as a fraction.
const WORTHWHILE_FROM: (u64, u64) = (5, 2);

/// A large search visits one of the worlds that differ only by interchangeable nodes, if the options allow it. Any other search does what they
/// say.
pub(super) fn search(
    model: &dyn IndexedModel,
    plan: &SearchPlan<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    saved: Option<SavedSearch>,
) -> Result<SearchResult, CheckpointError> {
    let options = plan.options;
    if options.dead_packets != DeadPacketUse::Keep
        && !checkpoints.has_file()
        && saved.is_none()
        && let Some(result) = search_without_dead_packets(model, plan, progress, checkpoints)?
    {
        return Ok(result);
    }
    let is_plain =
        options.symmetric.is_empty() && options.influences.is_none() && options.worlds_max.is_none();
    let in_memory = options.disk.is_none() && !checkpoints.has_file() && saved.is_none();
    if options.interchangeable.is_empty() || !is_plain || !in_memory {
        return search_as_requested(model, plan, progress, checkpoints, saved);
    }
    let few = Options { worlds_max: Some(options.large_from), ..options.clone() };
    let small = SearchPlan { options: &few, ..*plan };
    let begun = search_as_requested(model, &small, progress, checkpoints, None)?;
    if !matches!(begun.coverage, Coverage::Stopped(StopReason::Worlds)) {
        return Ok(begun);
    }
    let mut result = search_interchangeable(model, plan, progress, checkpoints)?;
    result.recall(begun.tally);
    Ok(result)
}

/// Takes packets out of flight that have no effect any more, and begins again until it is known which those are. `None` if that takes too
/// long.
fn search_without_dead_packets(
    model: &dyn IndexedModel,
    plan: &SearchPlan<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
) -> Result<Option<SearchResult>, CheckpointError> {
    let (given, memory) = (plan.options, memory_of(plan.options));
    let may_choose = given.influences.is_none() && given.worlds_max.is_none() && given.disk.is_none();
    let interchangeable = match (may_choose, given.interchangeable.is_empty()) {
        (false, _) => Vec::new(),
        (true, true) => given.small_groups.clone(),
        (true, false) => given.interchangeable.clone(),
    };
    let options = &Options { interchangeable, ..given.clone() };
    let groups = options.groups();
    let guard = SymmetryGuard::new(model, groups, options);
    let memo = Memo::guarded(&guard, options);
    let all_packets = Options {
        symmetric: groups.to_vec(),
        dead_packets: DeadPacketUse::Keep,
        disk: None,
        count_all: true,
        ..options.clone()
    };
    let is_worthwhile = |worlds: &[u64], progress: &mut Progress<'_>| {
        progress.aside(|progress| is_worthwhile(model, &all_packets, worlds, progress))
    };
    let dead = DeadPackets::new(&memo, groups, given, &is_worthwhile);
    let mut ways = flat::ways(options, groups);
    while let Some(way) = ways.last()
        && !dead.is_hopeless()
        && let Ok(space) = way(&memo, options, memory)
    {
        match run::to_end(space.without(&dead), plan, progress, checkpoints, None)? {
            Ok(mut result) => {
                dead.into_found().into_iter().for_each(|found| result.recall(found));
                return Ok(Some(result));
            }
            Err(Misfit::DeadPackets) => {}
            Err(Misfit::Width | Misfit::Memory | Misfit::Mentions) => drop(ways.pop()),
        }
    }
    Ok(None)
}

/// Whether it is worthwhile to take dead packets out of flight: there are much fewer worlds than in a search that keeps all packets, or fewer
/// and fewer. `worlds` is the number of those without dead packets after each level, and `all_packets` are the options of the other search.
fn is_worthwhile(
    model: &dyn IndexedModel,
    all_packets: &Options,
    worlds: &[u64],
    progress: &mut Progress<'_>,
) -> bool {
    let Some((last, visited)) = worlds.iter().enumerate().next_back() else { return false };
    let worlds_max = Some(visited * WORTHWHILE_FROM.0 / WORTHWHILE_FROM.1);
    let few = Options { worlds_max, ..all_packets.clone() };
    let plan = SearchPlan {
        shape: model.shape(),
        options: &few,
        workers: 1,
        parents_max: few.parents_max,
        guide: None,
        done: &|_| false,
    };
    let all = search_as_requested(model, &plan, progress, &mut Checkpoints::new(Vec::new()), None);
    let Ok(SearchResult { worlds: all, .. }) = all else { return false };
    let Some(all_last) = all.get(last) else { return true };
    let Some(early) = worlds.iter().position(|worlds| worlds * 16 >= *visited) else { return false };
    // The factor at the last level is a fifth more than it was at that one.
    10 * all_last * worlds[early] > 12 * all[early] * visited
}

/// Visits one of the worlds that differ only by interchangeable nodes, or all if that takes too much memory.
fn search_interchangeable(
    model: &dyn IndexedModel,
    plan: &SearchPlan<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
) -> Result<SearchResult, CheckpointError> {
    let guard = SymmetryGuard::new(model, plan.options.groups(), plan.options);
    let memo = Memo::guarded(&guard, plan.options);
    if let Some(result) = search_columns(&memo, plan, progress, checkpoints)? {
        return Ok(result);
    }
    if let Ok(space) = Flat::unasked(&memo, plan.options, memory_of(plan.options))
        && let Ok(result) = run::to_end(space, plan, progress, checkpoints, None)?
    {
        return Ok(result);
    }
    search_as_requested(model, plan, progress, checkpoints, None)
}

/// Searches without trying all renamings of interchangeable nodes. `None` if these mention each other and renamings are few, or nodes too many.
fn search_columns(
    memo: &Memo<'_>,
    plan: &SearchPlan<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
) -> Result<Option<SearchResult>, CheckpointError> {
    for way in flat::ways_without_renamings(plan.options, plan.options.groups()).into_iter().rev() {
        if let Ok(space) = way(memo, plan.options, memory_of(plan.options))
            && let Ok(result) = run::to_end(space, plan, progress, checkpoints, None)?
        {
            return Ok(Some(result));
        }
    }
    Ok(None)
}

/// The address space for the visited set.
pub(super) fn memory_of(options: &Options) -> u64 {
    let memory = options.memory_max.unwrap_or(RESERVED);
    if options.disk.is_some() { memory.max(RESERVED_MIN) } else { memory }
}

/// Searches in the narrowest representation that worlds fit into. A resumed search begins in the one that it was saved in.
fn search_as_requested(
    model: &dyn IndexedModel,
    plan: &SearchPlan<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    mut saved: Option<SavedSearch>,
) -> Result<SearchResult, CheckpointError> {
    let (shape, guard) = (model.shape(), SymmetryGuard::new(model, &plan.options.symmetric, plan.options));
    let memo = match may_be_led(shape, plan.options) {
        true => Memo::with_local_steps(model, plan.options),
        false => Memo::guarded(&guard, plan.options),
    };
    let memory = memory_of(plan.options);
    if let Some(saved) = &mut saved {
        memo.load_queues(&mut saved.body)?;
    }
    // Both reductions need records.
    let may_pack = plan.options.symmetric.is_empty() && plan.options.influences.is_none();
    if may_pack && let Some(result) = search_packed(&memo, plan, progress, checkpoints, &mut saved)? {
        return Ok(result);
    }
    // A checkpoint has the keys that belong to renamings.
    if !plan.options.symmetric.is_empty()
        && !checkpoints.has_file()
        && saved.is_none()
        && let Some(result) = search_columns(&memo, plan, progress, checkpoints)?
    {
        return Ok(result);
    }
    if may_begin_in::<Flat<'_>>(saved.as_ref())
        && let Ok(space) = Flat::new(&memo, plan.options, memory)
        && let Ok(result) = run::to_end(space, plan, progress, checkpoints, saved.take().map(|it| it.body))?
    {
        return Ok(result);
    }
    Ok(SearchResult::stopped(StopReason::Memory, shape, progress))
}

/// Searches in words, and continues in wider ones and in records when worlds outgrow them. `None` if the search has to begin in records.
fn search_packed(
    memo: &Memo<'_>,
    plan: &SearchPlan<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    saved: &mut Option<SavedSearch>,
) -> Result<Option<SearchResult>, CheckpointError> {
    let (shape, memory) = (memo.model.shape(), memory_of(plan.options));
    let mut census = Census::new(shape);
    let (mut wider_census, mut in_wide_words) = (Census::new(shape), None);
    if may_begin_in::<Packed<'_, u64>>(saved.as_ref())
        && let Ok(Some(space)) = Packed::<u64>::new(memo, &mut census, memory)
    {
        let from = saved.take().map(|it| it.body);
        let outgrown = match run::until_outgrown(space, plan, progress, checkpoints, from)? {
            Ok(result) => return Ok(Some(result)),
            Err(outgrown) => outgrown,
        };
        let wider =
            outgrown.and_then(|search| outgrown::widen(*search, memo, &mut wider_census, memory, progress));
        in_wide_words = wider.map(|search| run::continued(search, plan, progress, checkpoints));
    }
    if in_wide_words.is_none()
        && may_begin_in::<Packed<'_, u128>>(saved.as_ref())
        && let Ok(Some(space)) = Packed::<u128>::new(memo, &mut census, memory)
    {
        let from = saved.take().map(|it| it.body);
        in_wide_words = Some(run::until_outgrown(space, plan, progress, checkpoints, from)?);
    }
    let outgrown = match in_wide_words {
        Some(Ok(result)) => return Ok(Some(result)),
        Some(Err(outgrown)) => outgrown,
        None => None,
    };
    let in_records =
        outgrown.and_then(|it| outgrown::into_records(*it, memo, plan.options, memory, progress));
    Ok(in_records.and_then(|search| run::continued(search, plan, progress, checkpoints).ok()))
}

/// Whether a search may begin in a space: nothing was saved, or it was saved in such a one.
fn may_begin_in<S: StateSpace>(saved: Option<&SavedSearch>) -> bool {
    saved.is_none_or(|saved| saved.kind == S::KIND)
}
