//! Tries the setups of a plan, one after the other, until one comes to an end.

use super::counterexamples::rebuild;
use super::levels::Settings;
use super::memo::Memo;
use super::outgrown;
use super::records::Records;
use super::run;
use super::search_result::SearchResult;
use super::setups::{Encoding, Setup, Storage, from_saved, plan, setups, wait_reduction, within};
use super::space::RestartReason;
use super::words::Words;
use crate::findings::Findings;
use crate::plan::Feature;
use crate::progress::Progress;
use crate::reduce::dead::DeadPackets;
use crate::reduce::symmetry_guard::SymmetryGuard;
use crate::storage::checkpoint::{CheckpointError, Checkpoints, SavedSearch, WordReader};
use crate::tuning::WORTHWHILE_FROM;
use crate::turn::run_alone;
use crate::{Coverage, DeadPacketUse, Options, StopReason, WaitReduction};
use verdi_machine::IndexedModel;

/// The address space of the visited set if there is no limit on memory.
const RESERVED: u64 = 1 << 40;

/// The least address space of the visited set if the search can continue on the disk.
const RESERVED_MIN: u64 = 1 << 30;

/// Searches a model in one process. A resumed search begins in the encoding that it was saved in.
pub(crate) async fn try_encodings(
    model: &dyn IndexedModel,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    mut saved: Option<SavedSearch>,
) -> Result<SearchResult, CheckpointError> {
    let storage = if checkpoints.has_file() || saved.is_some() { Storage::Saved } else { Storage::Memory };
    // A limit on worlds does not take a symmetry from a search that has it already.
    let worlds_max = settings.options.worlds_max.filter(|_| saved.is_none());
    let plan = plan(model, &Options { worlds_max, ..settings.options.clone() }, storage);
    let reduces_waits = wait_reduction(model, settings.options, saved.as_ref().map(|it| it.kind))?;
    let (options, mut begun) = (Options { reduces_waits, ..within(&plan, settings.options) }, None);
    let (is_saved, mut unsaved) = (checkpoints.has_file(), Checkpoints::new(Vec::new()));
    let mut result = SearchResult::stopped(StopReason::Memory, model.shape(), progress);
    let mut lost_symmetry = false;
    let mut first_runs = Findings::new(&model.shape().properties);
    let mut setups = setups(&plan, &options);
    if let Some(saved) = &saved {
        setups = from_saved(setups, saved.kind).ok_or(CheckpointError::OtherReductions)?;
    }

    for setup in setups {
        let options = &Options { worlds_max: setup.gives_way_at.or(options.worlds_max), ..options.clone() };
        let guard = SymmetryGuard::new(model, &setup.symmetry.groups, options);
        let memo = Memo::of_setup(&setup, &guard, options);
        let checkpoints = if setup.gives_way_at.is_some() { &mut unsaved } else { &mut *checkpoints };

        // Runs with eager steps may have detours. They are recorded only while an expected one is missing.
        let is_eager = memo.eager().is_some();
        let mut expected = options.expected.clone();
        expected.retain(|it| !is_eager || first_runs.answers[it.as_u32() as usize].is_none());
        let options = &Options { expected, ..options.clone() };
        let parents_max = if is_eager { 0 } else { settings.parents_max };
        let settings = &Settings { options, parents_max, ..*settings };

        let ended = match setup.takes_out_dead {
            true => without_dead_packets(model, &memo, &setup, settings, progress, checkpoints).await?,
            false => with_all_packets(&memo, &setup, settings, progress, checkpoints, saved.take()).await?,
        };
        match ended {
            None => {
                result.stats.elapsed = progress.elapsed();
                lost_symmetry = setup.symmetry.counts_all && !setup.takes_out_dead;
            }
            // Only the next setup can be saved, so it has to follow however this one was stopped.
            Some(ended)
                if setup.gives_way_at.is_some()
                    && matches!(ended.coverage, Coverage::Stopped(why) if is_saved || why == StopReason::Worlds) =>
            {
                if plan.uses(Feature::EagerSteps) && options.reduces_waits != WaitReduction::Never {
                    first_runs = rebuild(model, &ended.tally, ended.parents.as_ref()).0;
                }
                begun = Some(ended.tally);
            }
            Some(ended) => {
                result = ended;
                result.stats.lost_symmetry |= lost_symmetry;
                if is_eager {
                    result.keep_expected_runs(model, first_runs, &options.expected);
                }
                break;
            }
        }
    }
    begun.into_iter().for_each(|begun| result.recall(begun));
    Ok(result)
}

/// Tries the encodings of a setup. `None` if none of them fits, or if an assumption of the setup is false.
async fn with_all_packets(
    memo: &Memo<'_>,
    setup: &Setup,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    mut saved: Option<SavedSearch>,
) -> Result<Option<SearchResult>, CheckpointError> {
    if let Some(saved) = &mut saved {
        memo.queues.load(&mut saved.body)?;
    }
    let memory = memory_of(settings.options);
    let mut from = saved.map(|saved| saved.body);
    for encoding in &setup.encodings {
        let from = from.take();
        let result = match *encoding {
            Encoding::Words => in_words(memo, settings, progress, checkpoints, from).await?,
            Encoding::Records(strategy) => match Records::new(memo, (&setup.symmetry, strategy), memory) {
                Ok(space) => {
                    run::begin(space, settings, progress, checkpoints, from, None)?.run_to_end().await.ok()
                }
                Err(_) => None,
            },
        };
        if result.is_some() || memo.is_refuted() {
            return Ok(result);
        }
    }
    Ok(None)
}

/// Takes packets out of flight that have no effect any more, and begins again until it is known which those are. `None` if that takes too
/// long.
async fn without_dead_packets(
    model: &dyn IndexedModel,
    memo: &Memo<'_>,
    Setup { symmetry, encodings, .. }: &Setup,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
) -> Result<Option<SearchResult>, CheckpointError> {
    let (options, memory) = (settings.options, memory_of(settings.options));
    let all_packets = Options {
        symmetric: symmetry.groups.clone(),
        dead_packets: DeadPacketUse::Keep,
        disk: None,
        count_all: true,
        ..options.clone()
    };
    let is_worthwhile = |worlds: &[u64], progress: &mut Progress<'_>| {
        progress.aside(|progress| is_worthwhile(model, &all_packets, worlds, progress))
    };
    let dead = DeadPackets::new(memo, &symmetry.groups, options, &is_worthwhile);
    let mut encodings = encodings.iter().peekable();
    while let Some(Encoding::Records(strategy)) = encodings.peek()
        && !dead.is_hopeless()
        && let Ok(space) = Records::new(memo, (symmetry, *strategy), memory)
    {
        match run::begin(space.without(&dead), settings, progress, checkpoints, None, None)?
            .run_to_end()
            .await
        {
            Ok(mut result) => {
                dead.into_found().into_iter().for_each(|found| result.recall(found));
                return Ok(Some(result));
            }
            Err(RestartReason::DeadPackets) => {}
            Err(RestartReason::LazySteps) => unreachable!("a search without dead packets has no lazy steps"),
            Err(RestartReason::Width | RestartReason::Memory | RestartReason::Mentions) => {
                encodings.next();
            }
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
    let settings = Settings {
        shape: model.shape(),
        options: &few,
        workers: 1,
        parents_max: few.parents_max,
        done: &|_| false,
        pacer: None,
    };
    let mut unsaved = Checkpoints::new(Vec::new());
    let all = run_alone(async |_| try_encodings(model, &settings, progress, &mut unsaved, None).await);
    let Ok(SearchResult { worlds: all, .. }) = all else { return false };
    let Some(all_last) = all.get(last) else { return true };
    let Some(early) = worlds.iter().position(|worlds| worlds * 16 >= *visited) else { return false };
    // The factor at the last level is a fifth more than it was at that one.
    10 * all_last * worlds[early] > 12 * all[early] * visited
}

/// The address space for the visited set.
pub(crate) fn memory_of(options: &Options) -> u64 {
    let memory = options.memory_max.unwrap_or(RESERVED);
    if options.disk.is_some() { memory.max(RESERVED_MIN) } else { memory }
}

/// Searches in words, and continues in records when worlds outgrow them. `None` if the search has to begin in records.
async fn in_words(
    memo: &Memo<'_>,
    settings: &Settings<'_>,
    progress: &mut Progress<'_>,
    checkpoints: &mut Checkpoints,
    from: Option<WordReader>,
) -> Result<Option<SearchResult>, CheckpointError> {
    let memory = memory_of(settings.options);
    let is_saved = checkpoints.has_file();
    let Some(space) = Words::new(memo, memory) else { return Ok(None) };

    let in_records =
        match run::begin(space, settings, progress, checkpoints, from, None)?.run_until_outgrown().await {
            Ok(result) => return Ok(Some(result)),
            Err(Some(search)) => outgrown::into_records(*search, memo, memory, is_saved, progress),
            Err(None) => None,
        };
    match in_records {
        Some(search) => Ok(run::continued(search, settings, progress, checkpoints).await),
        None => Ok(None),
    }
}
