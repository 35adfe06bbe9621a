//! The fast search: every world of an indexed model, breadth-first on all cores.
//!
//! Worlds are a few small ids. A step is computed once for the ids it depends on and then remembered, so most steps are
//! taken without running any function of the program, and a successor is looked up before it is built. The model is asked only for
//! what is not remembered, so it is a trait object: the searches need not be compiled for each kind of model.
//!
//! | module | job |
//! | --- | --- |
//! | `run`, `levels`, `worker`, `work_queue`, `crew`, `pace` | expands one level after the other, each on all cores |
//! | `pacer` | pauses the search between two levels |
//! | `setups`, `encodings`, `outgrown` | the encodings and reductions that are tried, and the change from one to the next |
//! | `space`, `overflow`, `bit_moves` | what an encoding of worlds has to offer |
//! | `words` | worlds packed into words; the visited set is exact |
//! | `records` | worlds as records of ids; the visited set stores fingerprints |
//! | `steps`, `slow` | classifies steps, and takes those that are no precomputed delta, for both encodings |
//! | `memo`, `queues` | what workers share of the model |
//! | `visited`, `word`, `prefetch`, `recent_keys` | the lock-free hash table behind the visited set, and its keys |
//! | `search_result`, `counterexamples` | what a search has found, and the runs that its parents give |
//! | `retrace` | finds the runs to what a search found that recorded no parents |
//!
//! Answers, counts and counterexamples are the same for any number of workers. A search begins sequentially and records
//! the parent of each world, for longer if its check claims that some run exists. If it finds something later, a second, sequential search over a fresh model rebuilds the runs.
//!
//! Tests require this search and the reference search to find the same worlds, verdicts and counterexamples.
//!
//! # Encodings
//!
//! Worlds are packed into 64-bit words as long as they fit, and are records of ids otherwise. A running
//! search can move from words to records. Packed worlds have *sleep sets*: a step is counted but not taken if
//! another order of the same steps leads to its world. That changes no count and no counterexample
//! (`bfs/words/sleep.rs`).
//!
//! # Firings
//!
//! A handler depends only on its event, the state of its node and the values that it chooses. So a firing is
//! listed once for its packet, the network's variables and the state of one node. Most steps then take a few
//! additions. A guard that reads more is one of the firing's `Needs`. `conditions.rs` tests such a guard in
//! each world, and caches the result by what the guard reads.
//!
//! A firing has one *outcome* for each way in which its handler can choose, and none if there is nothing to
//! choose from. An outcome that ends waits has *releases*, which take tickets out of packets and out of the
//! states of other nodes. Each worker caches what a release makes of each id (`Mover`). A release cannot be
//! expressed as an addition to a word, so worlds with tickets are records.
//!
//! # World rules
//!
//! A rule whose domains or body read more than a firing may is a *world rule*. The model lists its steps for
//! each world. The first step and ticks are world rules too, and so is the loss or copy of an `ordered`
//! packet.
//!
//! `verdi-machine/src/indexed/moves/` caches what a tick makes of each state and packet. It also caches which
//! packets a *filter* drops. A filter is a rule that tests each packet separately, and
//! `verdi-machine/src/indexed/filters.rs` recognizes it. The machine takes all other steps of world rules on
//! values, in the interpreter. The search skips a world rule whose bound is used up and recorded
//! (`verdi-machine/src/indexed/spent.rs`).
//!
//! # Systems that wait
//!
//! The search of a system that waits begins again once it is no longer small, with the reductions of
//! `reduce/waits.rs`. Each step then has a *role*. A loud step leads to a world that is stored, and a quiet
//! step only to the steps that depend on it. Several steps thus become one edge, so while parents are
//! recorded, a world waits for the level of its real distance. The tickets of each stored world are
//! renumbered.
//!
//! Before a world is stored, it takes its *eager* steps and loses its abandoned reads. The graph for liveness
//! does the same. Such runs have detours, so only the runs that a check expects are kept. For other findings,
//! the fast search is repeated without eager steps, and the graph is built without reductions.

mod bit_moves;
mod counterexamples;
mod crew;
pub(crate) mod encodings;
pub(crate) mod levels;
pub(crate) mod memo;
mod outgrown;
pub(crate) mod overflow;
mod pace;
pub(crate) mod pacer;
pub(crate) mod prefetch;
pub(crate) mod queues;
mod recent_keys;
pub(crate) mod records;
mod retrace;
pub(crate) mod run;
pub(crate) mod search_result;
pub(crate) mod setups;
mod slow;
pub(crate) mod space;
mod steps;
pub(crate) mod visited;
mod wide;
pub(crate) mod word;
mod words;
mod work_queue;
pub(crate) mod worker;

pub(crate) use prefetch::prefetch;
pub(crate) use records::{Delta, Deltas, ListedWorlds, NONE, RecordLayout, WorldSteps};

use crate::cache::Tally;
use crate::findings::Findings;
use crate::plan::Feature;
use crate::progress::{Go, Progress};
use crate::storage::checkpoint::{CheckpointError, Checkpoints};
use crate::turn::{InTurns, Turn, run_alone};
use crate::{Answer, Coverage, Options, Outcome, Stats, StopReason};
use counterexamples::rebuild;
use encodings::try_encodings;
use levels::Settings;
use pacer::Pacer;
pub use records::expected_collisions;
use retrace::retrace;
use search_result::SearchResult;
pub use setups::renaming_count;
use setups::{Storage, plan};
use verdi_machine::{BadSave, IndexedModel};

/// Searches the model that `make` returns, breadth-first. `make` is called again if a second search has to rebuild the
/// counterexamples, and must return the same model each time.
///
/// Counts are those of [`crate::explore`], except when the search ends because everything is decided: this one finishes
/// the level.
pub fn explore_indexed<'m, M: IndexedModel + 'm>(
    make: impl Fn() -> M,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Outcome {
    let make = || Box::new(make()) as Box<dyn IndexedModel + 'm>;
    let mut unsaved = Checkpoints::new(Vec::new());
    run_alone(async |turn| {
        explore_in_turns(&make, &|_| Ok(make()), &mut unsaved, turn, options, progress).await
    })
    .unwrap_or_else(|error| unreachable!("no checkpoint was given: {error}"))
}

/// Returns a model with the ids that [`verdi_machine::Storage::save`] wrote.
type Load<'a, 'm> = &'a dyn Fn(&[u8]) -> Result<Box<dyn IndexedModel + 'm>, BadSave>;

/// The search of [`explore_indexed`], which pauses between levels and may have checkpoints. A search that is
/// resumed ends as if it had never been interrupted.
///
/// # Errors
/// The search cannot be resumed from its checkpoint.
#[inline(never)]
pub fn explore_in_turns<'a, 'm: 'a>(
    make: &'a dyn Fn() -> Box<dyn IndexedModel + 'm>,
    load: Load<'a, 'm>,
    checkpoints: &'a mut Checkpoints,
    turn: &'a Turn,
    options: &'a Options,
    progress: &'a mut dyn FnMut(&Stats) -> Go,
) -> InTurns<'a, Result<Outcome, CheckpointError>> {
    Box::pin(async move {
        // Loading counts as a part of the search.
        let mut progress = Progress::new(options, progress);
        let (model, saved) = match checkpoints.take_saved()? {
            None => (make(), None),
            Some((saved, ids)) => (load(&ids).map_err(|_| CheckpointError::Damaged)?, Some(saved)),
        };

        let storage =
            if checkpoints.has_file() || saved.is_some() { Storage::Saved } else { Storage::Memory };
        // A second search has to take the same steps.
        let skips_futile = plan(&*model, options, storage).uses(Feature::FutileSteps);
        let options = &Options { skips_futile, ..options.clone() };
        let pacer = Pacer::new(turn, options);

        let result = {
            let done = |tally: &Tally| options.is_done(model.shape(), tally);
            let settings = Settings { pacer: Some(&pacer), ..settings_of(&*model, options, &done) };
            try_encodings(&*model, &settings, &mut progress, checkpoints, saved).await?
        };
        pacer.is_retracing.set(true);
        with_runs(model, result, make, options, Some(&pacer), progress).await
    })
}

/// How to search with some options.
pub(crate) fn settings_of<'a>(
    model: &'a dyn IndexedModel,
    options: &'a Options,
    done: &'a dyn Fn(&Tally) -> bool,
) -> Settings<'a> {
    // A limit on worlds requires that they are visited in a fixed order.
    let workers = if options.worlds_max.is_some() { 1 } else { options.workers.max(1) };
    Settings { shape: model.shape(), options, workers, parents_max: options.parents_max, done, pacer: None }
}

/// The outcome of a search. If it recorded no parents, another one rebuilds the runs to its findings.
pub(crate) async fn with_runs<'m>(
    model: Box<dyn IndexedModel + 'm>,
    mut result: SearchResult,
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    options: &Options,
    pacer: Option<&Pacer<'_>>,
    mut progress: Progress<'_>,
) -> Result<Outcome, CheckpointError> {
    let is_asymmetric =
        |result: &SearchResult| matches!(result.coverage, Coverage::Stopped(StopReason::Asymmetry(_)));
    let traced = result.traced.take().unwrap_or_else(|| Findings::new(&model.shape().properties));
    let untraced = traced.untraced(&result.tally);
    let (mut findings, stopped) = match &result.parents {
        Some(parents) => rebuild(&*model, &result.tally, Some(parents)),
        None if untraced.has_findings() && !is_asymmetric(&result) => {
            // The second search needs its memory.
            drop(model);
            let (fresh, again) = retrace(&result, &untraced, make, options, pacer, &mut progress).await?;
            if !again.tally.covers(&untraced) || is_asymmetric(&again) {
                result.coverage = again.coverage;
            }
            let (mut findings, stopped) = rebuild(&*fresh, &again.tally, again.parents.as_ref());
            findings.absorb(traced);
            (findings, stopped)
        }
        None => (traced, None),
    };
    if let Some(reason) = stopped {
        result.coverage = Coverage::Stopped(reason);
    }

    findings.undecided = result.tally.undecided;
    let mut outcome = findings.into_outcome(result.coverage, result.stats);
    for (answer, found) in outcome.answers.iter_mut().zip(&result.tally.answers) {
        if found.is_some() && answer.run().is_none() {
            *answer = Answer::Untraced;
        }
    }
    Ok(outcome)
}
