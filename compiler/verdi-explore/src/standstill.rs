//! Looks for a world in which time stops: no run from it leads to a tick.
//!
//! Only worlds that [may stand still](IndexedModel::may_stand_still) have to be asked. From each of them, a search goes
//! on until time passes or a limit of the check is met.

use crate::cache::{IndexedView, PredicateCache};
use crate::hash::splitmix64;
use crate::progress::{Go, Progress};
use crate::{Options, Phase, Sampler, Stats, StepOutcome, StopReason};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use std::ops::ControlFlow::{self, Break, Continue};
use verdi_machine::{Choice, IndexedModel, IndexedWorld, TimeFlow};

/// The number of random runs, and of the steps of each.
const RUNS: u64 = 16;
const STEPS: u64 = 400;

/// The most worlds that follow one of a random or replayed run. There may be no end to them.
const SAMPLED_WORLDS_MAX: u64 = 100_000;

/// The most bytes of the worlds of an endless model that are searched.
const NEAREST_BYTES: u64 = 32 << 20;

/// The worlds in which a stop of time is looked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Among {
    /// All that are reachable, the nearest first.
    All,
    /// The nearest ones of infinitely many.
    Nearest,
    /// Those of some random runs.
    Samples,
}

/// A run to a world in which time stops, if there is one.
///
/// # Errors
/// A limit of the search came first.
pub fn find_standstill(
    model: &dyn IndexedModel,
    among: Among,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Result<Option<Vec<Choice>>, StopReason> {
    let Ok(sampler) = Sampler::new(model) else { return Ok(None) };
    let mut progress = Progress::new(options, progress);
    progress.begin_phase(Phase::Standstill);
    let mut search = Search {
        model,
        sampler,
        predicates: PredicateCache::new(model.shape()),
        progress,
        worlds_max: if among == Among::Samples { SAMPLED_WORLDS_MAX } else { u64::MAX },
        memory_max: options.memory_max.unwrap_or(u64::MAX),
    };
    let found = match among {
        Among::All => search.breadth_first(),
        Among::Nearest => {
            search.memory_max = search.memory_max.min(NEAREST_BYTES);
            search
                .breadth_first()
                .map_break(|it| if it == StopReason::Memory { StopReason::Endless } else { it })
        }
        Among::Samples => search.at_random(),
    };
    match found {
        Continue(run) => Ok(run.map(|run| run.into_iter().map(|choice| model.choice(choice)).collect())),
        Break(reason) => Err(reason),
    }
}

/// The length of the shortest prefix of a run after which time stops, if there is one. The run counts up to
/// its first limit of the check. `first` is the position of the first world in which the nodes have started.
///
/// # Errors
/// Too many worlds follow the run without a tick.
pub fn find_standstill_in_run(
    model: &dyn IndexedModel,
    worlds: &[IndexedWorld],
    first: usize,
) -> Result<Option<usize>, StopReason> {
    let Ok(sampler) = Sampler::new(model) else { return Ok(None) };
    let options = Options::default();
    let mut go_on = |_: &Stats| Go::On;
    let mut search = Search {
        model,
        sampler,
        predicates: PredicateCache::new(model.shape()),
        progress: Progress::new(&options, &mut go_on),
        worlds_max: SAMPLED_WORLDS_MAX,
        memory_max: u64::MAX,
    };

    // Time has not stopped in a run that goes on to a limit of the check.
    if worlds.len() <= first || (first..worlds.len()).any(|at| search.is_closed(&worlds[at], at as u64)) {
        return Ok(None);
    }

    match search.first_stop(worlds, first) {
        Continue(length) => Ok(length),
        Break(reason) => Err(reason),
    }
}

type Worlds = IndexSet<IndexedWorld, FxBuildHasher>;

/// What can happen in a world.
struct Successors {
    time: TimeFlow,
    /// Each with its choice.
    worlds: Vec<(u32, IndexedWorld)>,
    /// Whether there may be others, beyond a limit of the check. A fault in a step that time waits for counts
    /// as such a limit: that is for `no_fault` to report.
    are_open: bool,
}

struct Search<'a> {
    model: &'a dyn IndexedModel,
    sampler: Sampler<'a>,
    predicates: PredicateCache,
    progress: Progress<'a>,
    worlds_max: u64,
    memory_max: u64,
}

impl Search<'_> {
    fn breadth_first(&mut self) -> ControlFlow<StopReason, Option<Vec<u32>>> {
        let mut worlds = Worlds::from_iter([self.sampler.world().clone()]);
        // By world: the one that it was reached from, the choice, and its depth.
        let mut links: Vec<(usize, u32, u64)> = vec![(0, 0, 0)];
        let mut at = 0;
        while let Some(world) = worlds.get_index(at) {
            self.check_limits(&worlds)?;
            let depth = links[at].2;
            let next = self.successors(world, depth);
            if next.time == TimeFlow::MayStop
                && self.model.may_stand_still(world)
                && self.stops(world, depth)?
            {
                let path = std::iter::successors(Some(at), |at| Some(links[*at].0)).take(depth as usize);
                let mut run: Vec<u32> = path.map(|at| links[at].1).collect();
                run.reverse();
                return Continue(Some(run));
            }
            for (choice, after) in next.worlds {
                if worlds.insert(after) {
                    links.push((at, choice, depth + 1));
                }
            }
            at += 1;
        }
        Continue(None)
    }

    fn at_random(&mut self) -> ControlFlow<StopReason, Option<Vec<u32>>> {
        for number in 0..RUNS {
            let (mut run, worlds) = self.random_run(number)?;
            if let Some(length) = self.first_stop(&worlds, 0)? {
                run.truncate(length);
                return Continue(Some(run));
            }
        }
        Continue(None)
    }

    /// The position of the first world of a run in which time stops. Time also stops in all later worlds, so
    /// a binary search finds it. The worlds before the position `first` are not asked.
    fn first_stop(
        &mut self,
        worlds: &[IndexedWorld],
        first: usize,
    ) -> ControlFlow<StopReason, Option<usize>> {
        let mut length = worlds.len() - 1;
        if !self.stops(&worlds[length], length as u64)? {
            return Continue(None);
        }

        let mut too_short = first;
        while too_short < length {
            let middle = too_short.midpoint(length);
            match self.stops(&worlds[middle], middle as u64)? {
                true => length = middle,
                false => too_short = middle + 1,
            }
        }
        Continue(Some(length))
    }

    /// The choices and worlds of a run that ticks in about half of the worlds in which it can.
    fn random_run(&mut self, number: u64) -> ControlFlow<StopReason, (Vec<u32>, Vec<IndexedWorld>)> {
        self.sampler.restart();
        let (mut run, mut worlds) = (Vec::new(), vec![self.sampler.world().clone()]);
        let tick = self.model.shape().tick.map(|rule| rule.as_u32());
        for depth in 0..STEPS {
            self.progress.poll()?;
            if self.is_closed(&worlds[run.len()], depth) {
                break;
            }
            self.sampler.find_enabled();
            let (roll, enabled) = (splitmix64(number * STEPS + depth), self.sampler.enabled());
            let ticks = enabled.iter().position(|it| Some(it.rule) == tick).filter(|_| roll >> 63 == 1);
            let Some(at) = ticks.or(roll.checked_rem(enabled.len() as u64).map(|at| at as usize)) else {
                break;
            };
            let choice = enabled[at].choice;
            if matches!(self.sampler.take(at), StepOutcome::Moved(_)) {
                run.push(choice);
                worlds.push(self.sampler.world().clone());
            }
        }
        Continue((run, worlds))
    }

    /// Whether a limit of the check forbids all steps of a world.
    fn is_closed(&mut self, world: &IndexedWorld, depth: u64) -> bool {
        self.model.shape().depth_max.is_some_and(|max| depth >= max)
            || self.predicates.expandable(self.model, &IndexedView(world)) != Ok(true)
    }

    /// Whether no run from a world leads to a tick or beyond a limit of the check.
    fn stops(&mut self, world: &IndexedWorld, depth: u64) -> ControlFlow<StopReason, bool> {
        let (mut worlds, mut depths) = (Worlds::from_iter([world.clone()]), vec![depth]);
        let mut at = 0;
        while let Some(world) = worlds.get_index(at) {
            self.check_limits(&worlds)?;
            let next = self.successors(world, depths[at]);
            if next.are_open || matches!(next.time, TimeFlow::Passes | TimeFlow::Horizon) {
                return Continue(false);
            }
            worlds.extend(next.worlds.into_iter().map(|(_, after)| after));
            depths.resize(worlds.len(), depths[at] + 1);
            at += 1;
        }
        Continue(true)
    }

    fn successors(&mut self, world: &IndexedWorld, depth: u64) -> Successors {
        self.sampler.set_world(world);
        self.sampler.find_enabled();
        let is_closed = self.is_closed(world, depth);
        let mut found =
            Successors { time: self.sampler.time_flow(), worlds: Vec::new(), are_open: is_closed };
        for step in 0..if is_closed { 0 } else { self.sampler.enabled().len() } {
            let choice = self.sampler.enabled()[step].choice;
            match self.sampler.take(step) {
                StepOutcome::Moved(_) => found.worlds.push((choice, self.sampler.world().clone())),
                StepOutcome::TooManyPackets => found.are_open = true,
                StepOutcome::Fault(_) => found.are_open |= self.model.is_at_limit(world, choice),
            }
            self.sampler.set_world(world);
        }
        found
    }

    fn check_limits(&mut self, worlds: &Worlds) -> ControlFlow<StopReason> {
        let ids = worlds.last().map_or(0, |it| it.nodes.len() + it.remaining.len() + it.packets.len());
        // Each world also has a slot in the table, a link, and three allocations.
        let bytes = (worlds.len() * (size_of::<IndexedWorld>() + 4 * ids + 96)) as u64;
        if worlds.len() as u64 > self.worlds_max {
            return Break(StopReason::Worlds);
        }
        if bytes > self.memory_max {
            return Break(StopReason::Memory);
        }
        self.progress.tick(|| Stats { distinct: worlds.len() as u128, bytes, ..Stats::default() })
    }
}
