//! One process: a test in one shard, or a command.

use std::fs::{self, File};
use std::process::{Child, Command};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use verdi_sample::{MARKER_VARIABLE, ROUND_VARIABLE, SHARD_VARIABLE, SHARDS};
use wait4::{ResUse, Wait4};

use crate::catalog::{Test, Tier, Tool, search_path};
use crate::mutants::{MUTANT_VARIABLE, Mutant};
use crate::repository::command;

/// A job that takes this long hangs. It is killed with its children, so that its suite ends.
const TIMEOUT: Duration = Duration::from_secs(45 * 60);

/// The exit code of a test executable in which a test has failed.
const TEST_FAILED: i32 = 101;

pub(crate) struct Job {
    /// Identifies the job in reports and in the journal.
    pub(super) name: String,
    /// The row of the summary that gets the job's time.
    pub(super) module: String,
    /// The command with which a person repeats the job.
    pub(super) repeat: String,
    pub(super) tools: Vec<Tool>,
    work: Work,
}

enum Work {
    Test { test: Test, shard: u64, round: u32, mutant: Option<usize> },
    Shell(String),
}

pub(super) enum Outcome {
    Passed(Pass),
    Failed { output: String },
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Pass {
    pub(super) processor_seconds: f64,
    pub(super) is_sharded: bool,
}

impl Job {
    /// A test in a shard, counted from 1.
    pub(crate) fn test(test: &Test, shard: u64) -> Self {
        Self::test_in_round(test, shard, 0)
    }

    /// A test with the seeds of a soak round. Round 0 has the usual seeds.
    pub(crate) fn test_in_round(test: &Test, shard: u64, round: u32) -> Self {
        let id = test.id();
        let profile = &test.executable.profile;
        let tier_flag = match test.label.tier {
            Tier::Ci => "",
            Tier::Long => " --tier long",
            Tier::Soak => " --tier soak",
        };
        let round_flag = if round == 0 { String::new() } else { format!(" --round {round}") };

        Self {
            name: format!("{id} ({profile}, shard {shard})"),
            module: test.module(),
            repeat: format!("tests/run --profile {profile} --shard {shard}{tier_flag}{round_flag} {id}"),
            tools: test.label.tools.clone(),
            work: Work::Test { test: test.clone(), shard, round, mutant: None },
        }
    }

    /// A job that passes if `guard` fails with the mutant's mistake.
    pub(crate) fn mutant(mutant: &Mutant, guard: &Test) -> Self {
        Self {
            name: format!("mutant {}: {}", mutant.number, mutant.description),
            module: "mutants".to_owned(),
            repeat: format!("tests/mutants/run '{}'", mutant.description.replace('\'', r"'\''")),
            tools: guard.label.tools.clone(),
            work: Work::Test {
                test: guard.clone(),
                shard: mutant.shard,
                round: 0,
                mutant: Some(mutant.number),
            },
        }
    }

    /// A shell command at the root of the repository.
    pub(crate) fn shell(line: &str, tools: Vec<Tool>) -> Self {
        let line = line.to_owned();
        Self {
            name: line.clone(),
            module: line.clone(),
            repeat: line.clone(),
            tools,
            work: Work::Shell(line),
        }
    }

    pub(super) fn run(&self) -> Result<Outcome> {
        // The output goes to a file, because a server that outlives its test would keep a pipe open.
        let scratch = tempfile::tempdir()?;
        let marker = scratch.path().join("sharded");
        let log_path = scratch.path().join("log");
        let log = File::create(&log_path)?;

        let mut command = self.work.command();
        command.env("PATH", search_path()).env(MARKER_VARIABLE, &marker).stdout(log.try_clone()?).stderr(log);
        let child = command.spawn().with_context(|| format!("cannot start {}", self.name))?;
        let ResUse { status, rusage } = wait_or_kill(child, &self.name)?;

        let has_mutant = matches!(self.work, Work::Test { mutant: Some(_), .. });
        if status.code() == Some(if has_mutant { TEST_FAILED } else { 0 }) {
            let processor_seconds = (rusage.utime + rusage.stime).as_secs_f64();
            return Ok(Outcome::Passed(Pass { processor_seconds, is_sharded: marker.exists() }));
        }

        let printed = fs::read(log_path)?;
        let ending =
            if status.success() { "The test misses the mistake.".into() } else { status.to_string() };
        Ok(Outcome::Failed { output: format!("{}{ending}", String::from_utf8_lossy(&printed)) })
    }
}

impl Work {
    fn command(&self) -> Command {
        match self {
            Self::Shell(line) => {
                let mut shell = command("sh");
                shell.args(["-c", line]);
                shell
            }
            Self::Test { test, shard, round, mutant } => {
                let mut command = test.executable.command();
                command.args(["--include-ignored", "--exact", &test.name]);
                command
                    .env(SHARD_VARIABLE, format!("{shard}/{SHARDS}"))
                    .env(ROUND_VARIABLE, round.to_string());
                // Tests of the other tiers measure the time and the memory that users would see.
                if test.label.tier == Tier::Ci {
                    command.env("VERDI_VERIFY_IR", "1");
                }
                if *round > 0 {
                    command.env("PROPTEST_RNG_SEED", round.to_string());
                }

                match mutant {
                    Some(number) => {
                        command.env(MUTANT_VARIABLE, number.to_string()).env("INSTA_UPDATE", "no")
                    }
                    None => command.env_remove(MUTANT_VARIABLE),
                };
                command
            }
        }
    }
}

fn wait_or_kill(child: Child, name: &str) -> Result<ResUse> {
    let pid = child.id().to_string();
    thread::scope(|scope| {
        // The watchdog wakes up when the sender is dropped.
        let (_running, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            if ended.recv_timeout(TIMEOUT) == Err(RecvTimeoutError::Timeout) {
                println!("{name} has not ended in {} minutes", TIMEOUT.as_secs() / 60);
                let _ = command("sh").args(["-c", "pkill -KILL -P \"$0\"; kill -KILL \"$0\"", &pid]).status();
            }
        });
        Ok(child.wait4()?)
    })
}
