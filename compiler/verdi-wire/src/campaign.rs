//! The runs of one check: towards a violation, or through every transition, and again after a difference.

mod confirm;
mod late;
mod rest;

use crate::chooser::{Chooser, Course, Coverage, Goal};
use crate::model::{EdgeId, Graph, ROOT, Reading, Uncommitted};
use crate::network::{Network, Seen};
use crate::options::DriveOptions;
use crate::rules::{NodeId, Rules};
use crate::run::{Run, Scene};
use crate::tally::Tally;
use crate::uncompared::Uncompared;
use crate::watch::{Halt, Sides, Watch};
use late::LATE_TIME;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use verdi_core::PropertyId;
use verdi_driver::numbers::{amount, grouped};
use verdi_machine::Exhausted;

/// The most shorter runs that are tried for a difference.
const SHORTER_MAX: usize = 8;

/// No further one is tried once they have restarted the processes so often.
const SHORTER_RESTARTS_MAX: u64 = 3;

/// A process that is about to end gets so long to do it, since that explains a difference better.
const DYING_TIME: Duration = Duration::from_millis(100);

/// What has happened in one run.
pub(crate) struct Record {
    pub(crate) story: Vec<Scene>,
    /// The transitions that were asked for.
    planned: Vec<EdgeId>,
    /// The transitions of each way to explain it. They lack the one at which it has halted.
    pub(crate) paths: Vec<Vec<EdgeId>>,
    /// What the `state` rules have read, unless it has halted.
    pub(crate) end: Result<Vec<String>, Halt>,
    /// What its processes have printed, if it has halted and that may tell why.
    pub(crate) outputs: Vec<String>,
    readings: Vec<Reading>,
    uncommitted: Vec<Uncommitted>,
    /// What the `state` rules have read right after a violation, if they have run there.
    pub(crate) facts_at_violation: Option<Vec<String>>,
    /// Whether `paths` may lack the way that the program has really gone.
    pub(crate) is_pairing_cut: bool,
}

/// What the runs have shown.
pub(crate) enum Finding {
    /// No run has differed, and nothing is left to try.
    Exhausted,
    /// The model violates the property in this run. The program has shown that unless there are doubts.
    Violated(Record, BTreeSet<Uncompared>),
    /// This run has halted.
    Halted(Record),
    /// This run has differed, but not again in fresh processes. These may have failed with an error.
    Unrepeatable(Record, Option<anyhow::Error>),
}

pub(crate) struct Campaign<'a, 'w> {
    pub(crate) graph: Graph<'a, 'w>,
    pub(crate) network: Network<'a, 'w>,
    pub(crate) chooser: Chooser,
    pub(crate) tally: Tally,
    rules: &'a Rules,
    options: &'a DriveOptions,
    watch: &'a Watch<'w>,
    /// The processes that the last run has left in the middle of something.
    stale: Vec<NodeId>,
    /// The transitions of the last run that has come to its end.
    previous: Vec<EdgeId>,
    /// The property at whose violation runs also read the state, because later steps overwrite it.
    reads_at: Option<PropertyId>,
}

impl Record {
    /// The transitions up to the one at which it has halted.
    pub(crate) fn attempted(&self) -> Vec<EdgeId> {
        let path = &self.paths[0];
        path.iter().chain(self.planned.get(path.len())).copied().collect()
    }

    pub(crate) fn sides(&self) -> Option<&Sides> {
        if let Err(Halt::Differs(sides) | Halt::Undecided(sides)) = &self.end { Some(sides) } else { None }
    }

    fn differs(&self) -> bool {
        matches!(self.end, Err(Halt::Differs(_)))
    }
}

impl<'a, 'w> Campaign<'a, 'w> {
    pub(crate) fn new(
        graph: Graph<'a, 'w>,
        network: Network<'a, 'w>,
        rules: &'a Rules,
        options: &'a DriveOptions,
        watch: &'a Watch<'w>,
    ) -> Self {
        let chooser = Chooser::new(options.seed);
        Self {
            graph,
            network,
            chooser,
            tally: Tally::default(),
            rules,
            options,
            watch,
            stale: Vec::new(),
            previous: Vec::new(),
            reads_at: None,
        }
    }

    pub(crate) fn coverage(&self) -> Coverage {
        self.chooser.coverage(&self.graph)
    }

    /// All that the runs so far have not compared.
    pub(crate) fn uncompared(&self) -> BTreeSet<Uncompared> {
        self.graph
            .uncompared
            .union(&self.tally.uncompared)
            .cloned()
            .chain(self.tally.skipped_fields())
            .collect()
    }

    /// Forces every transition, and then goes on at random if there is a time to fill.
    pub(crate) fn cover(&mut self) -> Result<Finding, Halt> {
        let all = self.coverage().all;
        let mut last: Option<Record> = None;
        loop {
            let way = self.chooser.way(&mut self.graph, ROOT, &Goal::Cover)?.unwrap_or_default();
            let is_covered = way.is_empty();
            // Random runs see a late request too, if they go on for long enough.
            let has_time = self.watch.until.get().is_some_and(|until| until > Instant::now() + LATE_TIME);
            if is_covered && self.tally.random_runs == 0 && !has_time {
                let Some(mut record) = last else { return Ok(Finding::Exhausted) };
                self.watch.until.set(None);
                self.watch_after(&mut record);
                return if record.end.is_ok() { Ok(Finding::Exhausted) } else { self.after_halt(record) };
            }

            let forced = (self.chooser.covered.len() as u64).saturating_sub(1).min(all);
            self.watch.status.replace(format!(
                "{}, {} of {}",
                amount(self.tally.runs, "run"),
                grouped(forced),
                amount(all, "transition")
            ));
            let record = self.run(if is_covered { Goal::Chance } else { Goal::Cover }, false);
            match record.end {
                Ok(_) if is_covered => self.tally.random_runs += 1,
                Ok(_) if way.iter().all(|id| self.chooser.covered.contains(id)) => {}
                Ok(_) => self.chooser.fail(&way, record.planned.starts_with(&way)),
                Err(Halt::Stopped(Exhausted::Time)) if is_covered => return Ok(Finding::Exhausted),
                Err(_) => return self.after_halt(record),
            }
            last = Some(record);
        }
    }

    /// One run. It is `fresh` if it must not have any process of an earlier one.
    fn run(&mut self, goal: Goal, is_fresh: bool) -> Record {
        loop {
            let reactions = self.tally.reactions.clone();
            let mut record = self.attempt(goal.clone(), is_fresh);
            let is_spoiled = std::mem::take(&mut self.network.hub.is_run_spoiled);
            if matches!(record.end, Ok(_) | Err(Halt::Stopped(_))) {
                return record;
            }
            if !is_spoiled && !self.network.fall_back_to_restarts() {
                if let Some(error) = self.network.hub.tls_error().or_else(|| self.network.hub.missed_reset())
                {
                    record.end = Err(Halt::Failed(match record.end {
                        Err(Halt::Failed(cause)) => cause.context(error),
                        _ => error,
                    }));
                }
                if let Err(Halt::Differs(sides)) = &mut record.end
                    && let Some(cause) = self.network.own_blame(&sides.program)
                {
                    sides.causes.push(cause);
                    record.end = Err(Halt::Undecided(std::mem::take(sides)));
                }
                return record;
            }

            // The run has begun with the wrong data, which happens at most once for each server and cause.
            self.tally.reactions = reactions;
        }
    }

    fn attempt(&mut self, goal: Goal, is_fresh: bool) -> Record {
        if matches!(goal, Goal::Repeat(_)) {
            self.tally.reactions.clear();
        }
        let stale = if is_fresh || self.options.restart {
            self.rules.processes().collect()
        } else {
            std::mem::take(&mut self.stale)
        };
        let mut covered = self.chooser.covered.clone();
        let mut run = Run::new(&mut self.graph, &mut self.network, &mut self.tally, self.rules, self.options);

        let mut fault = None;
        let mut facts_at_violation: Option<Vec<String>> = None;
        let mut course = Course::new(goal);
        let mut end = run.begin(stale).and_then(|()| {
            while let Some(id) = self.chooser.next(run.graph, run.state(), &mut course)? {
                // What a program does where its model has a runtime error, the model does not say.
                if run.graph.edges[id].target.is_none() {
                    fault = Some(id);
                    break;
                }
                let result = run.force(id)?;
                self.chooser.learn(run.graph, &mut course, id, result);
                if let Some(property) = self.reads_at
                    && facts_at_violation.is_none()
                    && run.paths().all(|path| run.graph.violation(path, property).is_some())
                {
                    facts_at_violation = Some(run.compare_state()?);
                }
            }
            run.end()
        });
        let mut uncommitted = Vec::new();
        match run.uncommitted() {
            Ok(writes) => uncommitted = writes,
            Err(halt) => end = end.and(Err(halt)),
        }

        let paths = run
            .paths()
            .enumerate()
            .map(|(at, path)| path.iter().copied().chain(fault.filter(|_| at == 0)).collect())
            .collect();
        self.stale = if end.is_ok() { run.busy() } else { self.rules.processes().collect() };
        // Only a run whose end was compared counts, and only what nothing later in it has refuted.
        covered.extend(if end.is_ok() { run.explaining() } else { BTreeSet::new() });
        self.chooser.covered = covered;
        let Run { story, planned, readings, is_pairing_cut, .. } = run;

        if is_pairing_cut {
            self.tally.uncompared.insert(Uncompared::Pairings);
            // A pairing that was not tried might explain the difference.
            end = end.map_err(|halt| match halt {
                Halt::Differs(sides) => Halt::Undecided(sides),
                other => other,
            });
        }

        let mut outputs = Vec::new();
        if matches!(end, Err(Halt::Differs(_) | Halt::Undecided(_))) {
            end = self.network.idle(DYING_TIME).and(end);
        }
        if end.is_ok() {
            self.previous.clone_from(&planned);
        } else {
            let has_failed =
                self.network.hub.sightings.iter().any(|it| it.is_failure() || matches!(it.what, Seen::End));
            if has_failed || !matches!(end, Err(Halt::Differs(_))) {
                outputs = self.network.outputs();
            }
        }
        self.tally.runs += u64::from(!matches!(end, Err(Halt::Stopped(_))));
        Record {
            story,
            planned,
            paths,
            end,
            outputs,
            readings,
            uncommitted,
            facts_at_violation,
            is_pairing_cut,
        }
    }

    /// Looks for a shorter run with the difference of a record, and repeats that in fresh processes.
    fn after_halt(&mut self, record: Record) -> Result<Finding, Halt> {
        if !record.differs() {
            return Ok(Finding::Halted(record));
        }
        self.watch.until.set(None);
        self.watch.status.replace("repeating a difference".to_owned());
        let counts = (self.tally.runs, self.chooser.covered.clone());
        let previous = std::mem::take(&mut self.previous);
        let mut paths = Vec::new();
        let starts_max = self.network.starts + SHORTER_RESTARTS_MAX * self.rules.processes().count() as u64;
        for path in self.shorter_runs(&record)? {
            if self.network.starts >= starts_max {
                break;
            }
            let shorter = self.run(Goal::Repeat(path), false);
            if shorter.differs() && shorter.story.len() < record.story.len() {
                paths.push(shorter.planned);
                break;
            }
        }
        paths.push(record.planned.clone());
        // What has come too late for one run shows in the next.
        paths.extend(Some(previous).filter(|previous| !previous.is_empty()));
        paths.dedup();

        let finding = self.repeat(record, paths);
        (self.tally.runs, self.chooser.covered) = counts;
        Ok(finding)
    }

    /// Forces each path in fresh processes, until one differs as the record has.
    fn repeat(&mut self, mut record: Record, paths: Vec<Vec<EdgeId>>) -> Finding {
        let mut failure = None;
        for path in paths {
            let mut again = self.run(Goal::Repeat(path), true);
            self.watch_after(&mut again);
            match again.end {
                Err(Halt::Differs(_) | Halt::Stopped(_)) => {
                    self.add_rest(&mut again);
                    return Finding::Halted(again);
                }
                Err(Halt::Failed(error)) => {
                    failure = Some(error);
                    record.outputs = again.outputs;
                }
                Ok(_) | Err(Halt::Undecided(_)) => {}
            }
        }
        Finding::Unrepeatable(record, failure)
    }

    /// Shorter runs that may have the difference of a record: those to transitions like its last.
    fn shorter_runs(&mut self, record: &Record) -> Result<Vec<Vec<EdgeId>>, Halt> {
        let Some(&last) = record.attempted().last() else { return Ok(Vec::new()) };
        if record.paths[0].len() == record.planned.len() {
            // It has differed at its end. Each of these ends what it has begun.
            let lengths = (1..record.planned.len()).take(SHORTER_MAX);
            return Ok(lengths.map(|length| record.planned[..length].to_vec()).collect());
        }
        let rules = self.rules;
        let headline = self.graph.edges[last].describe(rules);
        let mut found: Vec<Vec<EdgeId>> = Vec::new();
        while found.len() < SHORTER_MAX && found.iter().all(|path| path.last() != Some(&last)) {
            let tried: BTreeSet<EdgeId> = found.iter().filter_map(|path| path.last().copied()).collect();
            let is_last_try = found.len() + 1 == SHORTER_MAX;
            let is_like = |id, edge: &crate::model::Edge| {
                id == last
                    || !is_last_try
                        && !tried.contains(&id)
                        && edge.target.is_some()
                        && edge.describe(rules) == headline
            };
            match self.graph.path(ROOT, is_like, &self.chooser.barred)? {
                Some(path) if path.len() < record.planned.len() => found.push(path),
                _ => break,
            }
        }
        Ok(found)
    }
}
