use crate::bench::{Template, draw};
use crate::members::replacements;
use crate::process::{Identity, Process, Wire};
use crate::service::Service;
use crate::sim::{Clients, Cluster, Failure, Outcome, Sessions, Settings, What, mix, write_history};
use anyhow::{Context, Result, bail, ensure};
use clap::{Args, ValueEnum};
use serde_json::json;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufWriter, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The number of inputs that clients choose from.
const POOL: usize = 20_000;

/// How long a client tries to get an answer.
const PATIENCE: Duration = Duration::from_secs(3);

/// One in this many inputs gets an extreme value.
const EXTREME_EVERY: usize = 50;

/// What is asked, of whichever cluster.
#[derive(Debug, Args)]
pub(super) struct Inputs {
    /// The workload, such as 'put $key $value:8'; see `bench --help` [default: inputs whose fields are
    /// strings, numbers or durations]
    #[arg(value_name = "INPUT")]
    inputs: Vec<String>,
    /// Number of distinct keys that $key picks from
    #[arg(long, default_value_t = 3)]
    keys: u64,
}

impl Inputs {
    pub(super) fn templates<S: Service>(&self) -> Result<Vec<Template>> {
        if self.inputs.is_empty() {
            let all = Template::of_system::<S>();
            ensure!(
                !all.is_empty(),
                "no inputs can be generated for this system: specify some, as for `bench`"
            );
            return Ok(all);
        }
        self.inputs.iter().map(|input| Template::parse::<S>(input)).collect()
    }

    pub(super) fn keys(&self) -> u64 {
        self.keys
    }
}

/// What `simulate` can be told.
#[derive(Debug, Args)]
pub(super) struct Options {
    #[command(flatten)]
    inputs: Inputs,
    /// Number of runs, each with its own seed and 70 seconds of virtual time
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed
    #[arg(long, default_value_t = 0, value_name = "SEED")]
    from: u64,
    /// Simulate this many hours of virtual time, instead of a number of seeds
    #[arg(long, conflicts_with = "seeds")]
    hours: Option<f64>,
    /// The faults to inject: a list such as `partition,power-cut`, `none`, or `all` for every kind that the
    /// system can survive
    #[arg(long, default_value = "all", value_name = "LIST")]
    faults: String,
    /// Narrow down a failing run: keep only the faults and operator commands with these step numbers, such as
    /// `3,17`, or `none`
    #[arg(long, value_name = "STEPS")]
    only: Option<String>,
    /// Number of clients
    #[arg(long, default_value_t = 5)]
    clients: usize,
    /// Write the history of each run to `SEED.jsonl` in this folder
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Also write the event log of each node, to `SEED.NODE.events.jsonl`
    #[arg(long, requires = "out")]
    events: bool,
    /// Plant a bug for the simulation to find: send messages and outputs before their data is on disk
    #[arg(long)]
    hasty: bool,
    /// Plant a bug for the simulation to find: let a node rejoin with an empty or outdated disk
    #[arg(long)]
    forgetful: bool,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

/// The results of all runs.
#[derive(Default)]
struct Tally {
    runs: u64,
    events: u64,
    answered: u64,
    unanswered: u64,
    failures: BTreeMap<Failure, u64>,
    /// Runs in which something went wrong that the history does not show: the seed, and what it was.
    wrong: Vec<(u64, String)>,
    /// The steps of the last run.
    steps: Vec<(usize, String)>,
}

/// Runs clusters and reports the results.
pub(super) fn simulate<S: Service>(options: &Options) -> Result<()> {
    let clients = Clients {
        sessions: Sessions::of_system(),
        patience: PATIENCE,
        ..Clients::new(options.clients, workload::<S>(options)?)
    };
    let only = options.only.as_deref().map(steps).transpose()?;
    let members = replacements::<S>();
    let failures = failures::<S>(&options.faults, !members.is_empty(), options.events)?;
    if let Some(folder) = &options.out {
        std::fs::create_dir_all(folder).with_context(|| format!("cannot create `{}`", folder.display()))?;
    }
    let one = Settings::new(0, clients.clone());
    let length = one.time + one.calm;
    let seeds =
        options.hours.map_or(options.seeds, |hours| (hours * 3600.0 / length.as_secs_f64()).ceil() as u64);
    let mut tally = Tally::default();
    for seed in options.from..options.from.saturating_add(seeds) {
        let settings = Settings {
            failures: mix(&failures, seed),
            only: only.clone(),
            members: members.clone(),
            events: options.events,
            hasty: options.hasty,
            forgetful: options.forgetful,
            ..Settings::new(seed, clients.clone())
        };
        let outcome = Cluster::<S>::new(settings).run();
        if let Some(folder) = &options.out {
            keep(folder, seed, &outcome)?;
        }
        tally.add::<S>(seed, &outcome);
        if std::io::stderr().is_terminal() && !options.json {
            write!(std::io::stderr(), "\r{} of {seeds} runs", tally.runs)?;
        }
    }
    if std::io::stderr().is_terminal() && !options.json {
        writeln!(std::io::stderr())?;
    }
    let hours = tally.runs as f64 * length.as_secs_f64() / 3600.0;
    tally.print(hours, options.json)?;
    match tally.wrong.len() {
        0 => Ok(()),
        wrong => bail!("in {wrong} of {} runs, something went wrong", tally.runs),
    }
}

/// The inputs that clients choose from.
fn workload<S: Service>(options: &Options) -> Result<Vec<S::Input>> {
    if S::COMMANDS.is_empty() && options.inputs.inputs.is_empty() {
        return Ok(Vec::new());
    }

    let drawn = draw::<S::Input>(&options.inputs.templates::<S>()?, options.inputs.keys, POOL)?;
    let inputs = drawn.into_iter().map(|(_, input)| input);
    // A node survives an overflow, but the model that checks its events reports one as a violation.
    Ok(if options.events { inputs.collect() } else { with_extremes(inputs).collect() })
}

/// The numbers in a list.
fn steps(list: &str) -> Result<Vec<usize>> {
    let number = |text: &str| {
        text.trim().parse().with_context(|| format!("--only: `{text}` is not the number of a step"))
    };
    list.split(',').filter(|_| list != "none").map(number).collect()
}

/// The inputs, some of them with one of their numbers at an end of its range.
fn with_extremes<I: Wire>(inputs: impl Iterator<Item = I>) -> impl Iterator<Item = I> {
    let extreme = |input: &I, turn: usize| {
        let mut value = serde_json::to_value(input).ok()?;
        let fields = value.as_object_mut()?.values_mut().next()?.as_object_mut()?;
        let mut numbers: Vec<_> = fields.values_mut().filter(|field| field.is_i64()).collect();
        let at = turn.checked_rem(numbers.len())?;
        *numbers.swap_remove(at) = [i64::MAX, i64::MIN, -1, 0, i64::MAX - 1][turn % 5].into();
        serde_json::from_value(value).ok()
    };
    inputs.enumerate().map(move |(at, input)| {
        (at % EXTREME_EVERY == 0).then(|| extreme(&input, at / EXTREME_EVERY)).flatten().unwrap_or(input)
    })
}

/// The failures that a list names. `has_members` is whether nodes can be replaced, and `with_events` whether their events are recorded.
fn failures<P: Process>(list: &str, has_members: bool, with_events: bool) -> Result<Vec<Failure>> {
    // The nodes of the model neither lose their disks nor go back in time, so it could not follow these events.
    let of_members = Failure::OF_MEMBERS.iter().map(|failure| (*failure, has_members));
    let operated = of_members.chain([(Failure::Restore, P::DURABLE)]);
    let (can, cannot): (Vec<_>, Vec<_>) = operated.partition(|(_, can)| *can && !with_events);
    match list {
        "all" => Ok(Failure::SURVIVABLE
            .iter()
            // Damage can take an acknowledged write, which the nodes of the model never forget.
            .filter(|failure| !with_events || **failure != Failure::Damage)
            .chain(Failure::OF_CLOCKS.iter().filter(|_| P::READS_CLOCK))
            .copied()
            .chain((P::READS_CLOCK && has_members).then_some(Failure::WrongDate))
            .chain(can.into_iter().map(|(failure, _)| failure))
            .collect()),
        "none" => Ok(Vec::new()),
        _ => {
            let named = list.split(',').map(|it| Failure::from_str(it, true).map_err(|_| unknown(it)));
            let named = named.collect::<Result<Vec<_>>>()?;
            if let Some((failure, _)) = cannot.iter().find(|(failure, _)| named.contains(failure)) {
                bail!(
                    "`{}` needs a system {}, and cannot be combined with `--events`",
                    name(*failure),
                    match failure {
                        Failure::Restore => "with durable state",
                        _ => "whose members can be replaced, such as `raft`",
                    }
                );
            }
            Ok(named)
        }
    }
}

fn name(failure: Failure) -> String {
    failure.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}

fn unknown(text: &str) -> anyhow::Error {
    let names: Vec<String> = Failure::value_variants().iter().copied().map(name).collect();
    anyhow::anyhow!("`{text}` is not a kind of failure: use all, none, or some of {}", names.join(", "))
}

fn keep<S: Service>(folder: &Path, seed: u64, outcome: &Outcome<S>) -> Result<()> {
    let create = |path: PathBuf| {
        File::create(&path).map(BufWriter::new).with_context(|| format!("cannot write `{}`", path.display()))
    };
    write_history(&outcome.history, create(folder.join(format!("{seed}.jsonl")))?)?;
    for (node, events) in outcome.events.iter().enumerate().filter(|(_, events)| !events.is_empty()) {
        create(folder.join(format!("{seed}.{node}.events.jsonl")))?.write_all(events)?;
    }
    Ok(())
}

impl Tally {
    fn add<S: Service>(&mut self, seed: u64, outcome: &Outcome<S>) {
        self.runs += 1;
        self.events += outcome.handled;
        for moment in &outcome.history {
            match moment.what {
                What::Ok(_) => self.answered += 1,
                What::Info => self.unanswered += 1,
                What::Invoke(_) | What::Fail => {}
            }
        }
        for (failure, count) in &outcome.failures {
            *self.failures.entry(*failure).or_default() += count;
        }
        let nodes = S::Node::NAMES.iter().zip(&outcome.stopped);
        let wrong = nodes.filter_map(|(name, why)| Some((name, why.as_ref().filter(|why| !why.rightly)?)));
        self.wrong.extend(wrong.map(|(name, why)| (seed, format!("{name}: {}", why.reason))));
        self.wrong.extend(outcome.wrong.clone().map(|what| (seed, what)));
        self.steps.clone_from(&outcome.steps);
    }

    fn print(&self, hours: f64, as_json: bool) -> Result<()> {
        let Self { runs, events, answered, unanswered, .. } = self;
        let failures: BTreeMap<String, u64> =
            self.failures.iter().map(|(failure, count)| (name(*failure), *count)).collect();
        let mut out = std::io::stdout();
        if as_json {
            let report = json!({
                "runs": runs, "hours": hours, "events": events, "answered": answered, "unanswered": unanswered,
                "failures": failures, "wrong": self.wrong, "steps": self.steps,
            });
            writeln!(out, "{report}")?;
            return Ok(());
        }
        writeln!(out, "{runs} runs, {hours:.1} hours of cluster time: {events} events at nodes")?;
        writeln!(out, "{answered} inputs were answered, {unanswered} were not")?;
        for (name, count) in failures {
            writeln!(out, "{count:>10} {name}")?;
        }
        for (seed, why) in &self.wrong {
            writeln!(out, "seed {seed}: {why}")?;
            writeln!(out, "  to repeat: simulate --from {seed} --seeds 1 --out DIR")?;
        }
        for (number, step) in self.steps.iter().filter(|_| *runs == 1) {
            writeln!(out, "{number:>4} {step}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Failure, failures};
    use crate::testing::Numbers;

    #[test]
    fn runs_with_events_lose_no_synced_data_unless_that_is_asked_for() {
        let has = |list, with_events, failure| {
            failures::<Numbers<true>>(list, true, with_events).is_ok_and(|all| all.contains(&failure))
        };
        for failure in [Failure::Damage, Failure::LostDisk, Failure::OldCopy, Failure::Restore] {
            assert!(has("all", false, failure) && !has("all", true, failure), "{failure:?}");
        }
        assert!(has("all", true, Failure::PowerCut) && has("damage", true, Failure::Damage));
    }
}
