//! The flags of `verdic drive` that change what it does.

use clap::ValueEnum;
use std::time::Duration;
use verdi_driver::options::{BoundFlag, CheckOptions, flag_value, quote, seconds};

/// What is driven, and how.
#[derive(Clone, Debug, clap::Args)]
pub struct DriveOptions {
    /// Drive only the checks whose title contains this text
    #[arg(long, value_name = "TEXT")]
    pub check: Option<String>,
    /// Drive the program whose title contains this text
    #[arg(long, value_name = "TEXT")]
    pub program: Option<String>,
    /// Bound a rule, as in `drop=1` or `input=2/node`
    #[arg(long = "bound", value_name = "RULE=N[/node]")]
    pub bounds: Vec<BoundFlag>,
    /// Print a model of the program's requests; needs no check
    ///
    /// If the nodes have only inputs, this prints a whole file. Otherwise it drafts the rules that your model
    /// lacks. With `--time`, it drafts rules for the requests that you send yourself.
    #[arg(long)]
    pub record: bool,
    /// Run for this many seconds; any time left goes to random runs
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub time: Option<Duration>,
    /// Seed of the random runs
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub seed: u64,
    /// How to force a timeout (`within` in the model)
    #[arg(long, value_enum, value_name = "HOW", default_value_t)]
    pub timeouts: Timeouts,
    /// Seconds to wait for what the model expects
    ///
    /// A process may take three times as long to start.
    #[arg(long, value_name = "SECONDS", value_parser = seconds, default_value = "10")]
    pub patience: Duration,
    /// Start new processes for each run
    #[arg(long)]
    pub restart: bool,
    /// Allow a server outside loopback, whose data will be overwritten
    #[arg(long = "allow-server", value_name = "HOST:PORT")]
    pub allowed_servers: Vec<String>,
    /// Go on even if a database cannot be backed up, or a change cannot be undone
    #[arg(long)]
    pub allow_data_loss: bool,
}

/// How a process is made to give up a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Timeouts {
    /// Reset the call's connection
    #[default]
    Reset,
    /// Withhold the answer until the process times out
    Silence,
}

impl DriveOptions {
    pub(crate) fn start_patience(&self) -> Duration {
        3 * self.patience
    }

    /// The options with which the model of a check is searched.
    pub(crate) fn of_search(&self, title: &str, worlds_max: u64) -> CheckOptions {
        let (check, bounds) = (Some(title.to_owned()), self.bounds.clone());
        CheckOptions {
            check,
            bounds,
            seed: self.seed,
            tests: false,
            worlds_max: Some(worlds_max),
            time: self.time,
            ..CheckOptions::default()
        }
    }

    /// The command that drives one check with these options.
    pub(crate) fn command(&self, files: &[&str], check: &str, program: Option<&str>) -> String {
        // Every field is listed, so that a new one cannot be forgotten.
        let Self {
            check: _,
            program: _,
            bounds,
            record: _,
            time,
            seed,
            timeouts,
            patience,
            restart,
            allowed_servers,
            allow_data_loss,
        } = self;
        let mut words: Vec<String> =
            ["verdic", "drive"].iter().chain(files).map(|word| quote(word)).collect();
        let mut flag = |name: &str, value: Option<String>| {
            words.extend(value.map(|value| format!("--{name} {}", quote(&value))))
        };
        flag("check", Some(check.to_owned()));
        flag("program", program.map(str::to_owned));
        bounds.iter().for_each(|bound| flag("bound", Some(bound.to_string())));
        flag("time", time.map(|time| time.as_secs_f64().to_string()));
        flag("seed", time.map(|_| seed.to_string()));
        flag("timeouts", (*timeouts != Timeouts::default()).then(|| flag_value(timeouts)));
        flag("patience", (patience.as_secs_f64() != 10.0).then(|| patience.as_secs_f64().to_string()));
        allowed_servers.iter().for_each(|server| flag("allow-server", Some(server.clone())));
        words.extend(restart.then(|| "--restart".to_owned()));
        words.extend(allow_data_loss.then(|| "--allow-data-loss".to_owned()));
        words.join(" ")
    }
}
