//! Bitstate search, for models whose worlds do not fit into memory.
//!
//! The visited set is an array of bits, of which each world sets three (Holzmann, "An analysis of bitstate hashing",
//! 1998). A world whose bits are all set is treated as visited, so a search misses some worlds. Several searches, each
//! with its own hashes and its own order of steps, miss different ones (Holzmann, Joshi, Groce, "Swarm verification
//! techniques", 2011).
//!
//! Each search has a model of its own, so its ids and hashes depend only on what it did before. What a round finds
//! therefore depends on the seed and its number, not on the thread that runs it.

mod bits;
mod search;
mod stack;

use crate::findings::Findings;
use crate::jobs::Jobs;
use crate::progress::{Go, Progress};
use crate::{Coverage, Options, Outcome, Phase, Stats, StopReason};
use bits::BitTable;
use search::{BitstateSearch, RoundFindings, RoundPlan};
use std::ops::Range;
use verdi_machine::IndexedModel;

/// The maximum number of concurrent searches. The array and the stack of each are sized for so many however many
/// run, so that the results do not depend on the number of threads.
const PARALLEL_MAX: u64 = 8;

/// Which bitstate searches to make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SwarmOptions {
    /// The number of searches.
    pub rounds: u64,
    /// The maximum size of each search's array in bytes, if its part of the memory would allow more.
    pub bytes_max: u64,
}

/// What a swarm covered.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct SwarmCoverage {
    /// The number of finished searches.
    pub rounds: u64,
    /// The number of bits in each search's array.
    pub bits: u64,
    /// The number of bits that the fullest search set.
    pub set: u64,
    /// The number of searches that skipped worlds because their stack was full.
    pub overflowed: u64,
}

impl SwarmCoverage {
    /// The part of the bits that is set in the fullest array.
    pub fn filled(&self) -> f64 {
        self.set as f64 / self.bits.max(1) as f64
    }

    /// The estimated part of new worlds that the fullest search treated as visited. At the end of the search the
    /// probability is the filled part to the power of the bits that each world sets, and it grew with the worlds.
    pub fn omitted(&self) -> f64 {
        self.filled().powi(BitTable::EACH as i32) / f64::from(BitTable::EACH + 1)
    }
}

/// Makes bitstate searches of the model that `make` returns, which must be the same model each time.
///
/// The memory of the options is divided among searches; their order of search, limit on worlds and symmetry are ignored.
/// [`Stats::distinct`] is the maximum that one search distinguished: there are at least as many worlds. The same options
/// find the same, with any number of threads, unless time or `progress` stops the search early.
pub fn swarm_indexed<'m, M: IndexedModel + 'm>(
    make: impl Fn() -> M + Sync,
    swarm_options: &SwarmOptions,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> (Outcome, SwarmCoverage) {
    swarm(&|| Box::new(make()), swarm_options, options, progress)
}

fn swarm<'m>(
    make: &(dyn Fn() -> Box<dyn IndexedModel + 'm> + Sync),
    swarm_options: &SwarmOptions,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> (Outcome, SwarmCoverage) {
    let mut progress = Progress::new(options, progress);
    let memory = Memory::new(options, swarm_options);
    let (found, stopped) = search_all(make, swarm_options.rounds, &memory, options, &mut progress);
    let mut totals = Totals {
        findings: Findings::new(&make().shape().properties),
        out_of_memory: false,
        stats: Stats::default(),
        covered: SwarmCoverage { bits: memory.bits, ..SwarmCoverage::default() },
    };
    // Later rounds have run only if another thread had already begun them.
    let needed = found.iter().position(|round| round.goal_met).map_or(found.len(), |last| last + 1);
    for round in found.into_iter().take(needed) {
        totals.absorb(round);
        let answers = &totals.findings.answers;
        if options.is_decided(answers.len(), |property| answers[property].is_some()) {
            return totals.finish(Coverage::Decided, &progress);
        }
    }
    let coverage = match stopped {
        Some(reason) => Coverage::Stopped(reason),
        None if totals.out_of_memory => Coverage::Stopped(StopReason::Memory),
        None => Coverage::Sampled,
    };
    totals.finish(coverage, &progress)
}

/// How the memory of one search is divided.
struct Memory {
    /// The number of bits in the array, a power of two.
    bits: u64,
    /// The maximum size of the stack, in bytes.
    stack: u64,
    /// The memory of all searches, in bytes.
    total: u64,
}

impl Memory {
    fn new(options: &Options, swarm_options: &SwarmOptions) -> Self {
        let total = options.memory_max.unwrap_or(1 << 30);
        let share = total / PARALLEL_MAX;
        let bytes: u64 = 1 << (share / 4).min(swarm_options.bytes_max).clamp(64, 1 << 36).ilog2();
        Self { bits: bytes * 8, stack: share / 4, total }
    }

    /// The maximum size of the caches of each of some concurrent searches. Tables need room to grow.
    fn caches(&self, searches: u64) -> u64 {
        (self.total / searches).saturating_sub(self.bits / 8 + self.stack) / 2
    }
}

/// Runs all rounds. Returns what they found, in order, and why they were stopped early.
///
/// From the first round whose caches do not fit beside the others, each one runs alone with all the memory.
fn search_all<'m>(
    make: &(dyn Fn() -> Box<dyn IndexedModel + 'm> + Sync),
    rounds: u64,
    memory: &Memory,
    options: &Options,
    progress: &mut Progress<'_>,
) -> (Vec<RoundFindings>, Option<StopReason>) {
    let workers = (options.workers.max(1) as u64).min(PARALLEL_MAX).min(rounds.max(1));
    let (mut found, stopped) = search_some(make, (0..rounds, workers), memory, options, progress);
    let may_go_on = workers > 1 && stopped.is_none_or(|reason| reason == StopReason::Memory);
    let crowded = found.iter().position(|round| !round.finished);
    let Some(first) = crowded.filter(|_| may_go_on) else { return (found, stopped) };

    found.truncate(first);
    progress.begin_phase(Phase::Search);
    let (later, stopped) = search_some(make, (first as u64..rounds, 1), memory, options, progress);
    found.extend(later);
    (found, stopped)
}

fn search_some<'m>(
    make: &(dyn Fn() -> Box<dyn IndexedModel + 'm> + Sync),
    (rounds, workers): (Range<u64>, u64),
    memory: &Memory,
    options: &Options,
    progress: &mut Progress<'_>,
) -> (Vec<RoundFindings>, Option<StopReason>) {
    let jobs = Jobs::new(rounds);
    let search = |_: &mut (), round: u64, poll: &mut dyn FnMut() -> bool| {
        let model = make();
        let kinds = &model.shape().properties;
        let plan = RoundPlan { round, stack: memory.stack, caches: memory.caches(workers), options };
        let findings = match BitTable::new(memory.bits) {
            Ok(bits) => match BitstateSearch::new(&*model, &plan, bits) {
                Ok(search) => search.run(&jobs.steps, poll),
                Err(fault) => RoundFindings::without_initial_world(kinds, fault),
            },
            Err(_) => RoundFindings { out_of_memory: true, ..RoundFindings::new(kinds) },
        };
        if findings.goal_met || findings.out_of_memory && workers > 1 {
            jobs.end_after(round);
        }
        findings
    };
    let report = |steps| Stats { transitions: u128::from(steps), ..Stats::default() };
    jobs.run(vec![(); workers as usize].as_mut_slice(), search, progress, report)
}

/// What the rounds found together.
struct Totals {
    findings: Findings,
    out_of_memory: bool,
    stats: Stats,
    covered: SwarmCoverage,
}

impl Totals {
    /// Adds the findings of a round to those of the rounds before it.
    fn absorb(&mut self, round: RoundFindings) {
        self.findings.absorb(round.findings);
        self.out_of_memory |= round.out_of_memory;
        self.stats.distinct = self.stats.distinct.max(round.distinct.into());
        self.stats.transitions += u128::from(round.transitions);
        self.stats.levels = self.stats.levels.max(round.levels);
        self.stats.bytes = self.stats.bytes.max(round.bytes);
        self.covered.rounds += u64::from(round.finished);
        self.covered.set = self.covered.set.max(round.set);
        self.covered.overflowed += u64::from(round.overflowed);
    }

    fn finish(self, coverage: Coverage, progress: &Progress<'_>) -> (Outcome, SwarmCoverage) {
        let stats = Stats { elapsed: progress.elapsed(), ..self.stats };
        (self.findings.into_outcome(coverage, stats), self.covered)
    }
}
