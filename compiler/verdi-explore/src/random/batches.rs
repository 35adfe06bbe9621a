//! Makes random runs in batches, and pauses between them.

use super::SamplingOptions;
use super::roles::Meanings;
use super::runner::{RunFindings, RunGoal, Runner};
use super::schedule::Schedule;
use crate::cache::{Finding, Tally};
use crate::findings::Findings;
use crate::jobs::Jobs;
use crate::progress::Progress;
use crate::turn::unless_exhausted;
use crate::{Coverage, Go, Headway, InTurns, Options, Outcome, Stats, StopReason, Turn};
use std::ops::Range;
use std::sync::atomic::Ordering;
use verdi_core::Program;
use verdi_machine::{Fault, IndexedModel, Shape};

/// The number of runs of a batch, for each thread.
const BATCH: u64 = 256;

/// A search that takes turns has to notice their ends soon. So its batches are small, a run ends when it
/// has done so much work, and a uniform one after so many steps.
const BATCH_IN_TURNS: u64 = 4;
const RUN_WORK_IN_TURNS: u64 = 25_000_000;
const UNIFORM_STEPS_IN_TURNS: u64 = 100;

/// The caches are emptied when they have this size for each thread, or a quarter of the memory.
const CACHE_BYTES: u64 = 128 << 20;
const SHARE_OF_MEMORY: u64 = 4;

/// The time of a step, and what it adds if some rule has to be tried in each world.
const STEP_NS: u64 = 600;
const WORLD_RULES_NS: u64 = 1_500;

/// The caches of one thread.
struct Worker<'m> {
    runner: Runner<'m>,
    meanings: Meanings<'m>,
}

impl Worker<'_> {
    fn bytes(&self) -> u64 {
        self.runner.bytes() + self.meanings.bytes()
    }
}

/// Random runs that check the properties in each of their worlds. Their work is an estimate of their time on
/// one thread, in nanoseconds.
///
/// The runs of a batch are divided among threads, and their findings are merged in their order. So the same
/// options find the same with any number of workers, unless time, memory or the user stops the search early.
pub struct RandomSearch<'a> {
    program: &'a Program,
    sampling: &'a SamplingOptions,
    options: &'a Options,
    turn: &'a Turn,
    progress: Progress<'a>,
    findings: Findings,
    stats: Stats,
    work: u64,
}

impl<'a> RandomSearch<'a> {
    /// The order of search in `options` is ignored.
    pub fn new(
        program: &'a Program,
        (sampling, options): (&'a SamplingOptions, &'a Options),
        turn: &'a Turn,
        progress: &'a mut dyn FnMut(&Stats) -> Go,
    ) -> Self {
        let kinds = Vec::from_iter(program.properties.values().map(|property| property.kind));
        let progress = Progress::new(options, progress);
        let findings = Findings::new(&kinds);
        Self { program, sampling, options, turn, progress, findings, stats: Stats::default(), work: 0 }
    }

    /// Makes runs with a model of the program. Returns `None` when its caches are full, and the search has to
    /// go on with a new model. `before_pause` sees all that was found so far.
    #[inline(never)]
    pub fn go_on<'s>(
        &'s mut self,
        model: &'s dyn IndexedModel,
        before_pause: &'s mut dyn FnMut(Outcome),
    ) -> InTurns<'s, Option<Outcome>> {
        Box::pin(async move {
            let ended = unless_exhausted(self.until_full(model, before_pause)).await;
            let coverage = ended.unwrap_or_else(|limit| Some(Coverage::Stopped(limit.into())))?;
            Some(self.outcome(coverage))
        })
    }

    fn outcome(&self, coverage: Coverage) -> Outcome {
        self.findings.clone().into_outcome(coverage, Stats { elapsed: self.progress.elapsed(), ..self.stats })
    }

    async fn until_full(
        &mut self,
        model: &dyn IndexedModel,
        before_pause: &mut dyn FnMut(Outcome),
    ) -> Option<Coverage> {
        let mut workers = match self.workers(model) {
            Ok(workers) => workers,
            Err(fault) => {
                self.findings.add_initial_fault(fault);
                return Some(if self.is_decided() { Coverage::Decided } else { Coverage::Sampled });
            }
        };
        let initial = workers[0].runner.check_initial(&self.goal(model.shape()));
        self.absorb(initial);

        self.stats.bytes = 0;
        loop {
            if self.is_decided() {
                return Some(Coverage::Decided);
            }
            if self.stats.runs >= self.sampling.runs {
                return Some(Coverage::Sampled);
            }
            if self.work >= self.turn.grant().until {
                before_pause(self.outcome(Coverage::Sampled));
                let headway = Headway { work: self.work, bytes: self.stats.bytes, ..Headway::default() };
                if let Some(coverage) = self.turn.pause(headway).await {
                    return Some(coverage);
                }
                continue;
            }

            if let Some(reason) = self.batch(model, &mut workers) {
                return Some(if self.is_decided() { Coverage::Decided } else { Coverage::Stopped(reason) });
            }
            if self.stats.bytes > self.cache_bytes() {
                return None;
            }
        }
    }

    fn workers<'m>(&self, model: &'m dyn IndexedModel) -> Result<Vec<Worker<'m>>, Fault>
    where
        'a: 'm,
    {
        let program = self.program;
        let worker = |_| Ok(Worker { runner: Runner::new(model)?, meanings: Meanings::new(model, program) });
        (0..self.options.workers.max(1)).map(worker).collect()
    }

    fn takes_turns(&self) -> bool {
        self.turn.grant().until < u64::MAX
    }

    fn cache_bytes(&self) -> u64 {
        let enough = CACHE_BYTES * self.options.workers.max(1) as u64;
        self.options.memory_max.map_or(enough, |max| enough.min(max / SHARE_OF_MEMORY))
    }

    /// Whether this search or another one has a run for a property.
    fn is_answered(&self, property: usize) -> bool {
        self.findings.answers[property].is_some() || self.turn.grant().answered.get(property) == Some(&true)
    }

    fn is_decided(&self) -> bool {
        self.options.is_decided(self.findings.answers.len(), |property| self.is_answered(property))
    }

    /// What the next runs look for.
    fn goal(&self, shape: &Shape) -> RunGoal {
        let properties = shape.properties.len();
        let is_open = |property: &usize| !self.is_answered(*property);
        RunGoal {
            steps: self.sampling.steps.min(shape.depth_max.unwrap_or(u64::MAX)).min(u64::from(u32::MAX)),
            work: self.takes_turns().then_some(RUN_WORK_IN_TURNS),
            unanswered: (0..properties).filter(is_open).collect(),
            awaited: self.options.awaited(properties).filter(is_open).collect(),
        }
    }

    /// Adds the findings of a run to those of the runs before it.
    fn absorb(&mut self, run: RunFindings) {
        self.stats.transitions += u128::from(run.steps);
        self.stats.levels = self.stats.levels.max(run.steps + 1);
        for (property, run) in run.answers {
            self.findings.answers[property].get_or_insert(run);
        }
        for property in run.undecided {
            self.findings.undecided[property] = true;
        }
        if self.findings.fault.is_none() {
            self.findings.fault = run.fault;
        }
    }

    /// Makes the next runs. Returns why they were stopped, if they were.
    fn batch(&mut self, model: &dyn IndexedModel, workers: &mut [Worker<'_>]) -> Option<StopReason> {
        let shape = model.shape();
        let tally = self.answered_properties(shape);
        for worker in workers.iter_mut() {
            worker.runner.predicates.sync_with(&tally);
        }

        let size = if self.takes_turns() { BATCH_IN_TURNS } else { BATCH * workers.len() as u64 };
        let first = self.stats.runs;
        let work_before = workers[0].runner.work();
        let (runs, stopped) = self.make_runs(model, workers, first..self.sampling.runs.min(first + size));

        let step_ns = STEP_NS + if shape.has_later_world_rules { WORLD_RULES_NS } else { 0 };
        for (run, is_last) in runs {
            self.work += (run.steps + 1) * step_ns;
            self.stats.runs += u64::from(run.finished);
            self.absorb(run);
            if is_last {
                break;
            }
        }

        self.work += workers[0].runner.work().saturating_sub(work_before);
        self.stats.bytes = model.bytes() + workers.iter().map(Worker::bytes).sum::<u64>();
        stopped
    }

    /// Which properties are answered or have faulted, as runners need it.
    fn answered_properties(&self, shape: &Shape) -> Tally {
        let mut tally = Tally::new(shape);
        tally.undecided.clone_from(&self.findings.undecided);
        for property in (0..shape.properties.len()).filter(|property| self.is_answered(*property)) {
            tally.answer(property, || Finding { world: 0, choice: None, fault: None });
        }
        tally
    }

    /// The findings of some runs in their order, each with whether later ones may have been skipped.
    fn make_runs(
        &mut self,
        model: &dyn IndexedModel,
        workers: &mut [Worker<'_>],
        runs: Range<u64>,
    ) -> (Vec<(RunFindings, bool)>, Option<StopReason>) {
        let goal = self.goal(model.shape());
        let jobs = Jobs::new(runs);
        let strategy = self.sampling.strategy;
        let seed = self.options.seed;
        let uniform_steps = if self.takes_turns() { UNIFORM_STEPS_IN_TURNS } else { u64::MAX };
        let threads = workers.len() as u64;
        let cache_bytes = self.cache_bytes();

        let make = |worker: &mut Worker<'_>, run: u64, poll: &mut dyn FnMut() -> bool| {
            let mut schedule = Schedule::new(strategy, (seed, run), uniform_steps, &mut worker.meanings);
            let findings = worker.runner.run(&goal, &mut schedule, poll);
            jobs.steps.fetch_add(findings.steps, Ordering::Relaxed);

            // After an answer, the next runs have another goal.
            let is_full = model.bytes() + threads * worker.bytes() > cache_bytes;
            let is_last = is_full || !findings.answers.is_empty();
            if is_last {
                jobs.end_after(run);
            }
            (findings, is_last)
        };
        let stats = self.stats;
        let report = |steps| Stats { transitions: stats.transitions + u128::from(steps), ..stats };
        jobs.run(workers, make, &mut self.progress, report)
    }
}
