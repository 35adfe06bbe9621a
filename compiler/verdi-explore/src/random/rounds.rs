use super::SamplingOptions;
use super::rng::RunRng;
use super::runner::{RunFindings, RunGoal, Runner};
use super::schedule::Scheduler;
use crate::cache::{Finding, Tally};
use crate::findings::Findings;
use crate::jobs::Jobs;
use crate::progress::Progress;
use crate::{Coverage, Options, Outcome, Stats, StopReason};
use std::ops::Range;
use std::sync::atomic::Ordering;
use verdi_machine::{Budget, IndexedModel};

/// The number of runs of the first round, and the maximum of a later one. Each round has twice as many as the one before.
const ROUND_FIRST: u64 = 16;
const ROUND_MAX: u64 = 256;

/// The maximum number of steps of a round, unless a single run has more. The scheduler learns, and memory is checked,
/// only between rounds.
const STEPS_MAX: u64 = 1 << 22;

/// Makes random runs in rounds.
///
/// The runs of a round are divided among threads. Their findings are merged in the order of the runs, up to the run that
/// answers the last property; so the result does not depend on which thread made which run.
pub(super) struct Rounds<'a, 'w, S> {
    model: &'a dyn IndexedModel,
    options: &'a Options,
    sampling: &'a SamplingOptions,
    progress: Progress<'w>,
    scheduler: S,
    runners: Vec<Runner<'a>>,
    findings: Findings,
    stats: Stats,
}

impl<'a, 'w, S: Scheduler> Rounds<'a, 'w, S> {
    pub(super) fn new(
        model: &'a dyn IndexedModel,
        options: &'a Options,
        sampling: &'a SamplingOptions,
        progress: Progress<'w>,
        scheduler: S,
    ) -> Self {
        Self {
            model,
            options,
            sampling,
            progress,
            scheduler,
            runners: Vec::new(),
            findings: Findings::new(&model.shape().properties),
            stats: Stats::default(),
        }
    }

    pub(super) fn run(mut self) -> Outcome {
        let coverage = Budget::unless_exhausted(|| self.search())
            .unwrap_or_else(|limit| Coverage::Stopped(limit.into()));
        self.findings.into_outcome(coverage, Stats { elapsed: self.progress.elapsed(), ..self.stats })
    }

    fn search(&mut self) -> Coverage {
        for _ in 0..self.options.workers.max(1) {
            match Runner::new(self.model) {
                Ok(runner) => self.runners.push(runner),
                Err(fault) => {
                    self.findings.add_initial_fault(fault);
                    return self.decided().unwrap_or(Coverage::Sampled);
                }
            }
        }
        let goal = self.goal();
        let initial = self.runners[0].check_initial(&goal);
        self.absorb(initial);
        let mut next = 0;
        let max = ROUND_MAX.min(STEPS_MAX / goal.steps.max(1)).max(1);
        let mut size = ROUND_FIRST.min(max);
        loop {
            if let Some(decided) = self.decided() {
                return decided;
            }
            if next >= self.sampling.runs {
                return Coverage::Sampled;
            }
            self.stats.bytes = self.bytes();
            if self.options.memory_max.is_some_and(|max| self.stats.bytes > max) {
                return Coverage::Stopped(StopReason::Memory);
            }
            let end = next.saturating_add(size).min(self.sampling.runs);
            if let Some(coverage) = self.round(next..end) {
                return coverage;
            }
            next = end;
            size = (size * 2).min(max);
        }
    }

    fn bytes(&self) -> u64 {
        let runners: u64 = self.runners.iter().map(Runner::bytes).sum();
        runners + self.scheduler.bytes() + self.model.bytes()
    }

    /// What the next runs look for.
    fn goal(&self) -> RunGoal {
        let shape = self.model.shape();
        let answers = &self.findings.answers;
        let is_open = |property: &usize| answers[*property].is_none();
        let steps = self.sampling.steps.min(shape.depth_max.unwrap_or(u64::MAX)).min(u64::from(u32::MAX));
        RunGoal {
            steps,
            unanswered: (0..answers.len()).filter(is_open).collect(),
            awaited: self.options.awaited(answers.len()).filter(is_open).collect(),
        }
    }

    fn decided(&self) -> Option<Coverage> {
        let answers = &self.findings.answers;
        let is_decided = self.options.is_decided(answers.len(), |property| answers[property].is_some());
        is_decided.then_some(Coverage::Decided)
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

    /// Makes the runs of a round. Returns the coverage if the search ends with it.
    fn round(&mut self, runs: Range<u64>) -> Option<Coverage> {
        let goal = self.goal();
        let tally = self.answered_properties();
        self.runners.iter_mut().for_each(|runner| runner.predicates.sync_with(&tally));
        let (finished, stopped) = self.make_runs(&goal, runs);
        for (findings, schedule) in finished {
            let (steps, is_finished) = (findings.steps, findings.finished);
            self.absorb(findings);
            self.stats.runs += u64::from(is_finished);
            if let Some(decided) = self.decided() {
                return Some(decided);
            }
            self.scheduler.learn(steps, schedule);
        }
        stopped.map(Coverage::Stopped)
    }

    /// Which properties are answered or faulted, as runners need it.
    fn answered_properties(&self) -> Tally {
        let mut tally = Tally::new(self.model.shape());
        tally.undecided.clone_from(&self.findings.undecided);
        let answered = self.findings.answers.iter().enumerate().filter(|(_, answer)| answer.is_some());
        for (property, _) in answered {
            tally.answer(property, || Finding { world: 0, choice: None, fault: None });
        }
        tally
    }

    fn make_runs(
        &mut self,
        goal: &RunGoal,
        runs: Range<u64>,
    ) -> (Vec<(RunFindings, S::Schedule)>, Option<StopReason>) {
        let (jobs, seed) = (Jobs::new(runs), self.options.seed);
        let Self { scheduler, runners, progress, stats, .. } = self;
        let scheduler = &*scheduler;
        let make = |runner: &mut Runner<'a>, run: u64, poll: &mut dyn FnMut() -> bool| {
            let mut rng = RunRng::new(seed, run);
            let mut schedule = scheduler.begin(goal.steps, &mut rng);
            let findings = runner.run(goal, &mut schedule, &mut rng, poll);
            jobs.steps.fetch_add(findings.steps, Ordering::Relaxed);
            if findings.goal_met {
                jobs.end_after(run);
            }
            (findings, schedule)
        };
        let report = |steps| Stats { transitions: stats.transitions + u128::from(steps), ..*stats };
        jobs.run(runners.as_mut_slice(), make, progress, report)
    }
}
