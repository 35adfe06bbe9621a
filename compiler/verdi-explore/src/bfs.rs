//! The fast search: every world of an indexed model, breadth-first on all cores.
//!
//! Worlds are a few small ids. A step is computed once for the ids it depends on and then remembered, so most steps are
//! taken without running any function of the program, and a successor is looked up before it is built. The model is asked only for
//! what is not remembered, so it is a trait object: the searches need not be compiled for each kind of model.
//!
//! | module | job |
//! | --- | --- |
//! | `run`, `levels`, `worker`, `work_queue`, `crew`, `pace` | expands one level after the other, each on all cores |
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
//!
//! # The symbolic search
//!
//! The symbolic search may run between two levels, on a model of its own. If it ends first, its outcome is
//! reported.

mod bit_moves;
mod counterexamples;
mod crew;
pub(crate) mod encodings;
pub(crate) mod levels;
pub(crate) mod memo;
mod outgrown;
pub(crate) mod overflow;
mod pace;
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
use crate::plan::{Feature, Plan};
use crate::progress::{Go, Progress};
use crate::reduce::symmetry::FACTORIAL_MAX;
use crate::storage::checkpoint::{CheckpointError, Checkpoints, SavedSearch};
use crate::symbolic::Race;
use crate::tuning::SYMMETRIC_STEP;
use crate::turns::{Lead, Level, Rival, answered_by, followed_by, take_turns};
use crate::{Answer, Coverage, Options, Outcome, Stats, StopReason};
use counterexamples::rebuild;
use encodings::try_encodings;
use levels::{GiveTurns, NO_RIVALS, Settings};
pub use records::expected_collisions;
use retrace::retrace;
use search_result::SearchResult;
pub use setups::renaming_count;
use setups::{Storage, plan};
use std::cell::{Cell, RefCell};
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
    let outcome =
        explore_with_checkpoints(&make, |_| Ok(make()), options, &mut Checkpoints::new(Vec::new()), progress);
    outcome.unwrap_or_else(|error| unreachable!("no checkpoint was given: {error}"))
}

/// The same, with checkpoints. `load` returns the model with the ids that [`verdi_machine::Storage::save`] wrote. A search that is
/// resumed ends as if it had never been interrupted.
///
/// # Errors
/// The search cannot be resumed from its checkpoint.
pub fn explore_with_checkpoints<'m, M: IndexedModel + 'm>(
    make: impl Fn() -> M,
    load: impl FnOnce(&[u8]) -> Result<M, BadSave>,
    options: &Options,
    checkpoints: &mut Checkpoints,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Result<Outcome, CheckpointError> {
    // Loading counts as a part of the search.
    let callback = RefCell::new(progress);
    let mut callbacks = [|stats: &Stats| callback.borrow_mut()(stats); 2];
    let progress = callbacks.each_mut().map(|callback| Progress::new(options, callback));
    let (model, saved): (Box<dyn IndexedModel + 'm>, _) = match checkpoints.take_saved()? {
        None => (Box::new(make()), None),
        Some((saved, ids)) => (Box::new(load(&ids).map_err(|_| CheckpointError::Damaged)?), Some(saved)),
    };
    explore_from(model, saved, &|| Box::new(make()), &mut [], options, checkpoints, progress)
}

/// The search of [`explore_indexed`], which takes turns with some rivals.
pub fn explore_with_rivals<'m>(
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    rivals: &mut [&mut dyn Rival],
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Outcome {
    let callback = RefCell::new(progress);
    let mut callbacks = [|stats: &Stats| callback.borrow_mut()(stats); 2];
    let progress = callbacks.each_mut().map(|callback| Progress::new(options, callback));
    explore_from(make(), None, make, rivals, options, &mut Checkpoints::new(Vec::new()), progress)
        .unwrap_or_else(|error| unreachable!("no checkpoint was given: {error}"))
}

/// Begins with a saved search, if there is one. `make` returns the same model without ids. The rivals have a
/// clock of their own.
fn explore_from<'m>(
    model: Box<dyn IndexedModel + 'm>,
    saved: Option<SavedSearch>,
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    rivals: &mut [&mut dyn Rival],
    options: &Options,
    checkpoints: &mut Checkpoints,
    [mut progress, of_rivals]: [Progress<'_>; 2],
) -> Result<Outcome, CheckpointError> {
    let storage = if checkpoints.has_file() || saved.is_some() { Storage::Saved } else { Storage::Memory };
    let plan = plan(model.shape(), options, storage);
    // A second search has to take the same steps.
    let options = &Options { skips_futile: plan.uses(Feature::FutileSteps), ..options.clone() };
    let mut race = plan.uses(Feature::Symbolic).then(|| race(make, options));
    let of_rivals = RefCell::new(of_rivals);

    let result = {
        let all = RefCell::new(followed_by(race.as_mut().map(|race| race as &mut dyn Rival), rivals));
        let counted = Cell::new(0);
        let give_turns = |found: &Tally, next_level: Option<Level>| {
            let gain = if found.omitted > 0 { symmetry_gain(options) } else { 1 };
            let steps = found.transitions.saturating_sub(counted.replace(found.transitions));
            let steps = u64::try_from(steps.div_ceil(gain.into())).unwrap_or(u64::MAX);
            let lead = Lead { found, steps, next_level };
            if take_turns(&mut all.borrow_mut(), lead, &mut of_rivals.borrow_mut()) {
                return Some(Coverage::Stopped(StopReason::Overtaken));
            }

            let answered = answered_by(&all.borrow());
            let is_answered = |at: usize| {
                found.answers[at].is_some() || answered.iter().any(|id| id.as_u32() as usize == at)
            };
            let is_decided = next_level.is_some() && options.is_decided(found.answers.len(), is_answered);
            is_decided.then_some(Coverage::Decided)
        };

        let done = |tally: &Tally| options.is_done(model.shape(), tally);
        let settings = Settings { give_turns: &give_turns, ..settings_of(&*model, options, &done) };
        try_encodings(&*model, &settings, &mut progress, checkpoints, saved)?
    };

    // The search that finds the runs again takes no new steps.
    let rivals = RefCell::new(rivals);
    let give_turns = |found: &Tally, next_level: Option<Level>| {
        let lead = Lead { found, steps: 0, next_level };
        let has_won = take_turns(&mut rivals.borrow_mut(), lead, &mut of_rivals.borrow_mut());
        has_won.then_some(Coverage::Stopped(StopReason::Overtaken))
    };
    let Some(race) = race else {
        return finish(model, result, make, (&plan, options), &give_turns, progress);
    };
    match race.into_outcome(&result.coverage, &result.tally) {
        Some(outcome) => {
            Ok(Outcome { stats: Stats { elapsed: progress.elapsed(), ..outcome.stats }, ..outcome })
        }
        None => with_runs(model, result, make, options, &give_turns, progress),
    }
}

fn race<'a, 'm>(make: &'a dyn Fn() -> Box<dyn IndexedModel + 'm>, options: &'a Options) -> Race<'a, 'm> {
    // With more nodes, the fast search may have to give up symmetry.
    let keeps_symmetry = options.interchangeable.iter().flatten().count() <= FACTORIAL_MAX;
    Race::new(make, options, if keeps_symmetry { symmetry_gain(options) } else { 1 })
}

/// How many times faster automatic symmetry makes a search, at best.
fn symmetry_gain(options: &Options) -> u64 {
    (renaming_count(options.interchangeable.iter().map(Vec::len)) / SYMMETRIC_STEP).max(1)
}

/// How to search with some options.
pub(crate) fn settings_of<'a>(
    model: &'a dyn IndexedModel,
    options: &'a Options,
    done: &'a dyn Fn(&Tally) -> bool,
) -> Settings<'a> {
    // A limit on worlds requires that they are visited in a fixed order.
    let workers = if options.worlds_max.is_some() { 1 } else { options.workers.max(1) };
    Settings {
        shape: model.shape(),
        options,
        workers,
        parents_max: options.parents_max,
        done,
        give_turns: NO_RIVALS,
    }
}

/// The outcome of a search that the symbolic one could not take over from. It has the runs of that one if that would have won, so that they do
/// not depend on where worlds are stored.
pub(crate) fn finish<'m>(
    model: Box<dyn IndexedModel + 'm>,
    result: SearchResult,
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    (plan, options): (&Plan, &Options),
    give_turns: GiveTurns<'_>,
    mut progress: Progress<'_>,
) -> Result<Outcome, CheckpointError> {
    let mut race = race(make, options);
    if plan.uses(Feature::SymbolicRuns)
        && result.tally.has_findings()
        && !matches!(result.coverage, Coverage::Stopped(_))
    {
        let lead = Lead { found: &result.tally, steps: 0, next_level: None };
        take_turns(&mut [&mut race], lead, &mut progress);
        if let Some(outcome) = race.into_outcome(&result.coverage, &result.tally) {
            return Ok(Outcome { stats: result.stats, ..outcome });
        }
    }
    with_runs(model, result, make, options, give_turns, progress)
}

/// The outcome of a search. If it recorded no parents, another one rebuilds the runs to its findings.
fn with_runs<'m>(
    model: Box<dyn IndexedModel + 'm>,
    mut result: SearchResult,
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    options: &Options,
    give_turns: GiveTurns<'_>,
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
            let (fresh, again) = retrace(&result, &untraced, make, options, give_turns, &mut progress)?;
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
