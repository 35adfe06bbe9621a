//! Runs jobs side by side, and reports their results.

mod job;
mod journal;

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

use anyhow::{Result, ensure};

use crate::catalog::Tool;
pub(crate) use job::Job;
use job::{Outcome, Pass};
pub(crate) use journal::Journal;

/// The number of modules whose processor time is listed at the end.
const MODULES_SHOWN: usize = 10;

/// What becomes of a job whose tool is not installed.
#[derive(Clone, Copy)]
pub(crate) enum MissingTool {
    Skip,
    Fail,
}

pub(crate) struct Runner {
    missing_tool: MissingTool,
    journal: Journal,
    /// The names of all jobs so far. A job that is asked for twice runs once.
    seen: BTreeSet<String>,
    passed: usize,
    skipped: usize,
    failed: Vec<String>,
    seconds_by_module: BTreeMap<String, f64>,
}

impl Runner {
    pub(crate) fn new(missing_tool: MissingTool, journal: Journal) -> Self {
        Self {
            missing_tool,
            journal,
            seen: BTreeSet::new(),
            passed: 0,
            skipped: 0,
            failed: Vec::new(),
            seconds_by_module: BTreeMap::new(),
        }
    }

    /// Runs jobs, one on each core. A job that fails does not stop the others.
    pub(crate) fn run(&mut self, jobs: impl IntoIterator<Item = Job>) -> Result<()> {
        let pending = self.pending(jobs.into_iter().collect());
        let next = AtomicUsize::new(0);
        let take = || pending.get(next.fetch_add(1, Ordering::Relaxed));

        thread::scope(|scope| {
            let (sender, ended) = mpsc::channel();
            for _ in 0..thread::available_parallelism().map_or(1, NonZero::get) {
                let sender = sender.clone();
                scope.spawn(move || {
                    while let Some(job) = take() {
                        if sender.send((job, job.run())).is_err() {
                            break;
                        }
                    }
                });
            }
            drop(sender);

            for (number, (job, outcome)) in (1..).zip(ended) {
                print!("[{number}/{}] ", pending.len());
                self.report(job, outcome?)?;
            }
            Ok(())
        })
    }

    /// The jobs that have to run. Those that have passed before, or that lack a tool, are only counted.
    fn pending(&mut self, jobs: Vec<Job>) -> Vec<Job> {
        let mut missing: BTreeSet<Tool> = jobs.iter().flat_map(|job| job.tools.iter().copied()).collect();
        missing.retain(|tool| !tool.is_installed());

        let mut pending = Vec::new();
        for job in jobs {
            if !self.seen.insert(job.name.clone()) {
                continue;
            }
            if let Some(pass) = self.journal.get(&job.name) {
                self.count(&job, pass);
            } else if let Some(tool) = job.tools.iter().find(|tool| missing.contains(tool)) {
                self.report_missing(&job, *tool);
            } else {
                pending.push(job);
            }
        }
        pending
    }

    fn report_missing(&mut self, job: &Job, tool: Tool) {
        let line = format!("{}: {} is not installed", job.name, tool.name);
        match self.missing_tool {
            MissingTool::Skip => {
                println!("skipped {line}");
                self.skipped += 1;
            }
            MissingTool::Fail => {
                println!("FAILED {line}");
                self.failed.push(line);
            }
        }
    }

    fn report(&mut self, job: &Job, outcome: Outcome) -> Result<()> {
        match outcome {
            Outcome::Passed(pass) => {
                println!("ok {:6.1} s  {}", pass.processor_seconds, job.name);
                self.count(job, pass);
                self.journal.append(&job.name, pass)?;
            }
            Outcome::Failed { output } => {
                println!("FAILED {}\n{}\nTo repeat it: {}\n", job.name, output.trim_end(), job.repeat);
                self.failed.push(job.name.clone());
            }
        }
        Ok(())
    }

    fn count(&mut self, job: &Job, pass: Pass) {
        self.passed += 1;
        *self.seconds_by_module.entry(job.module.clone()).or_default() += pass.processor_seconds;
    }

    pub(crate) fn has_passed(&self, job: &Job) -> bool {
        self.journal.get(&job.name).is_some()
    }

    /// The processor time of the jobs that have passed, including those that the journal has spared.
    pub(crate) fn processor_seconds(&self) -> f64 {
        // A sum of no numbers is negative zero.
        self.seconds_by_module.values().sum::<f64>().abs()
    }

    /// Whether a job has passed, and its test has taken a shard.
    pub(crate) fn is_sharded(&self, job: &Job) -> bool {
        self.journal.get(&job.name).is_some_and(|pass| pass.is_sharded)
    }

    /// Prints the summary. It is an error if a job has failed, or if there was none.
    pub(crate) fn finish(self) -> Result<()> {
        ensure!(!self.seen.is_empty(), "nothing matches the selection");

        let total = self.processor_seconds();
        let mut modules = Vec::from_iter(self.seconds_by_module);
        modules.sort_by(|a, b| b.1.total_cmp(&a.1));
        println!("\nThe most expensive modules, of {total:.0} processor seconds:");
        for (module, seconds) in modules.iter().take(MODULES_SHOWN) {
            println!("{seconds:8.1} s  {module}");
        }

        let Self { passed, skipped, failed, .. } = self;
        println!("\ntest result: {passed} passed; {} failed; {skipped} skipped", failed.len());
        ensure!(failed.is_empty(), "these jobs failed:\n  {}", failed.join("\n  "));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_second_run_repeats_only_what_has_failed() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let job = |name: &str, status: u8| {
            Job::shell(&format!("cd {:?} && echo ran >>{name} && exit {status}", folder.path()), Vec::new())
        };

        for _ in 0..2 {
            let mut runner = Runner::new(MissingTool::Fail, Journal::open(&folder.path().join("journal"))?);
            runner.run([job("good", 0), job("bad", 1), job("good", 0)])?;
            assert_eq!(runner.passed, 1);
            assert!(runner.finish().is_err());
        }

        assert_eq!(fs::read_to_string(folder.path().join("good"))?, "ran\n");
        assert_eq!(fs::read_to_string(folder.path().join("bad"))?, "ran\nran\n");
        Ok(())
    }

    #[test]
    fn a_job_without_its_tool_never_passes() -> Result<()> {
        let run = |missing_tool| {
            let mut runner = Runner::new(missing_tool, Journal::default());
            runner.run([Job::shell("true", vec![Tool::ABSENT])]).map(|()| runner)
        };

        let lenient = run(MissingTool::Skip)?;
        assert_eq!((lenient.passed, lenient.skipped), (0, 1));
        assert!(lenient.finish().is_ok());
        assert!(run(MissingTool::Fail)?.finish().is_err());
        Ok(())
    }

    #[test]
    fn a_job_that_leaves_the_marker_is_sharded() -> Result<()> {
        let sharded = || Job::shell(&format!(": >\"${}\"", verdi_sample::MARKER_VARIABLE), Vec::new());
        let whole = || Job::shell("true", Vec::new());
        let mut runner = Runner::new(MissingTool::Fail, Journal::default());
        runner.run([sharded(), whole()])?;

        assert!(runner.is_sharded(&sharded()));
        assert!(!runner.is_sharded(&whole()));
        Ok(())
    }

    #[test]
    fn a_run_without_jobs_fails() {
        assert!(Runner::new(MissingTool::Skip, Journal::default()).finish().is_err());
    }
}
