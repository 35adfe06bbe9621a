use super::sampler::{Changes, Sampler, StepOutcome};
use super::schedule::Schedule;
use crate::cache::{Finding, Tally};
use crate::cache::{IndexedView, PredicateCache};
use crate::{FaultSite, Run};
use verdi_core::PropertyKind;
use verdi_machine::{Fault, IndexedModel, Shape};

/// After so many steps that change nothing, the next such step counts, so that many of them cost little.
const IDLE_TRIES_MAX: u32 = 8;

/// A run adds up its work after each so many steps.
const STEPS_PER_COUNT: usize = 8;

/// The time of each step that a schedule chooses from, and of a byte that the caches gain.
const CANDIDATE_NS: u64 = 25;
const BYTE_NS: u64 = 4;

/// Makes random runs and checks their worlds.
pub(crate) struct Runner<'p> {
    pub(crate) sampler: Sampler<'p>,
    pub(crate) predicates: PredicateCache,
    model: &'p dyn IndexedModel,
    pub(crate) tally: Tally,
    /// The choices of the current run.
    pub(crate) choices: Vec<u32>,
    /// The number of the steps that the schedules of all runs have had to choose from.
    picked_from: u64,
}

/// What a run looks for.
#[derive(Clone, Debug)]
pub(super) struct RunGoal {
    /// The maximum number of steps.
    pub(super) steps: u64,
    /// It also ends when it has done so much [work](Runner::work).
    pub(super) work: Option<u64>,
    /// The properties that are not answered yet.
    pub(super) unanswered: Vec<usize>,
    /// Those that end a run once all of them are answered; none if all worlds are counted.
    pub(super) awaited: Vec<usize>,
}

/// What a run found.
#[derive(Clone, Debug, Default)]
pub(super) struct RunFindings {
    pub(super) steps: u64,
    /// The runs that answer unanswered properties.
    pub(super) answers: Vec<(usize, Run)>,
    /// Properties that faulted.
    pub(super) undecided: Vec<usize>,
    pub(super) fault: Option<Run>,
    /// Whether the run was not stopped early.
    pub(super) finished: bool,
}

impl<'p> Runner<'p> {
    /// # Errors
    /// There is no initial world.
    pub(crate) fn new(model: &'p dyn IndexedModel) -> Result<Self, Fault> {
        let shape = model.shape();
        Ok(Self {
            sampler: Sampler::new(model)?,
            predicates: PredicateCache::new(shape),
            model,
            tally: Tally::new(shape),
            choices: Vec::new(),
            picked_from: 0,
        })
    }

    /// Makes a run. It ends early if `poll` returns false.
    pub(super) fn run(
        &mut self,
        goal: &RunGoal,
        schedule: &mut Schedule<'_, '_>,
        poll: &mut dyn FnMut() -> bool,
    ) -> RunFindings {
        self.restart();
        let work_max = goal.work.map(|work| self.work() + work);
        let finished = loop {
            let is_due = self.choices.len() % STEPS_PER_COUNT == STEPS_PER_COUNT - 1;
            if self.answered(goal) || is_due && work_max.is_some_and(|max| self.work() > max) {
                break true;
            }
            if !poll() {
                break false;
            }
            if !self.find_steps() || self.choices.len() as u64 >= goal.steps || !self.step(schedule) {
                break true;
            }
        };
        RunFindings { finished, ..self.findings(goal) }
    }

    /// Checks the initial world alone.
    pub(super) fn check_initial(&mut self, goal: &RunGoal) -> RunFindings {
        self.restart();
        self.findings(goal)
    }

    /// Returns to the initial world, and checks it.
    pub(crate) fn restart(&mut self) {
        self.tally = Tally::new(self.model.shape());
        self.choices.clear();
        self.sampler.restart();
        self.check_world(Changes { all: true, ..Changes::default() });
    }

    fn answered(&self, goal: &RunGoal) -> bool {
        !goal.awaited.is_empty()
            && goal.awaited.iter().all(|property| self.tally.answers[*property].is_some())
    }

    /// Finds the enabled steps; `false` if there are none, or if the check's constraint excludes the world.
    pub(crate) fn find_steps(&mut self) -> bool {
        match self.predicates.expandable(self.model, &IndexedView(self.sampler.world())) {
            Ok(true) => {}
            Ok(false) => return false,
            Err(fault) => {
                self.fault(None, fault, FaultSite::Constraint);
                return false;
            }
        }
        self.sampler.find_enabled();
        for (rule, fault) in self.sampler.faults().to_vec() {
            self.fault(None, fault, FaultSite::Rule(rule));
        }
        if self.predicates.is_dead(self.model, &IndexedView(self.sampler.world())) {
            let finding = self.finding();
            self.tally.deadlock(&self.model.shape().properties, &finding);
        }
        !self.sampler.enabled().is_empty()
    }

    /// Takes a step; `false` if the schedule ends the run, or no enabled step leads to another world.
    fn step(&mut self, schedule: &mut Schedule<'_, '_>) -> bool {
        let mut idle_tries = 0;
        while !self.sampler.enabled().is_empty() {
            let Some(at) = schedule.pick(self.sampler.enabled()) else { break };
            let candidate = self.sampler.enabled()[at];
            self.picked_from += self.sampler.enabled().len() as u64;
            match self.sampler.take(at) {
                StepOutcome::Moved(changes) if changes.any() || idle_tries == IDLE_TRIES_MAX => {
                    self.choices.push(candidate.choice);
                    schedule.note_step(at);
                    self.check_world(changes);
                    return true;
                }
                StepOutcome::Moved(_) => idle_tries += 1,
                StepOutcome::TooManyPackets => {}
                StepOutcome::Fault(fault) => self.fault(Some(candidate.choice), fault, FaultSite::Step),
            }
            self.sampler.discard(at);
        }
        false
    }

    fn finding(&self) -> Finding {
        Finding { world: self.choices.len() as u32, choice: None, fault: None }
    }

    /// Records a fault in the current world, or in a step from there.
    pub(crate) fn fault(&mut self, choice: Option<u32>, fault: Fault, site: FaultSite) {
        let finding = Finding { choice, fault: Some((fault, site)), ..self.finding() };
        self.tally.fault(&self.model.shape().properties, &finding);
    }

    /// Evaluates the properties whose inputs may have changed.
    pub(crate) fn check_world(&mut self, changes: Changes) {
        if self.predicates.is_empty() {
            return;
        }
        let shape: &Shape = self.model.shape();
        let same = |at: usize| {
            let predicate = &shape.predicates[at];
            !(changes.all
                || changes.node.is_some_and(|node| predicate.nodes.contains(&node))
                || changes.vars && predicate.vars
                || changes.packets && predicate.packets
                || changes.trace && predicate.trace)
        };
        let world = self.choices.len() as u32;
        let view = IndexedView(self.sampler.world());
        self.predicates.check_world(self.model, &view, world, &shape.properties, same, &mut self.tally);
    }

    fn findings(&self, goal: &RunGoal) -> RunFindings {
        let tally = &self.tally;
        let answers = goal.unanswered.iter().filter_map(|property| {
            tally.answers[*property].as_ref().map(|finding| (*property, self.run_to(finding)))
        });
        let undecided = tally.undecided.iter().enumerate().filter(|(_, faulted)| **faulted);
        let has_no_fault = self.model.shape().properties.contains(&PropertyKind::NoFault);
        RunFindings {
            steps: self.choices.len() as u64,
            answers: answers.collect(),
            undecided: undecided.map(|(property, _)| property).collect(),
            fault: tally.fault.as_ref().filter(|_| !has_no_fault).map(|finding| self.run_to(finding)),
            finished: true,
        }
    }

    /// The run up to a finding.
    pub(crate) fn run_to(&self, finding: &Finding) -> Run {
        let choices = self.choices[..finding.world as usize].iter().chain(&finding.choice);
        Run {
            choices: choices.map(|choice| self.model.choice(*choice)).collect(),
            fault: finding.fault.clone(),
        }
    }

    /// An estimate of the time of all its runs in nanoseconds, apart from what each step takes.
    pub(super) fn work(&self) -> u64 {
        self.picked_from * CANDIDATE_NS + (self.model.bytes() + self.bytes()) * BYTE_NS
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.sampler.bytes() + self.predicates.bytes()
    }
}
