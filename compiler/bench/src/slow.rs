//! The models in `slow/`, checked by two builds of `verdic` that take turns.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;

use crate::measure::{Run, run};
use crate::race::median;
use crate::table::{aligned, grouped, ratio};

const LIMIT: Duration = Duration::from_secs(900);

/// A model. Each pair has the figure of the other build first.
#[derive(Clone, Debug)]
pub struct Row {
    model: String,
    worlds: u64,
    /// Medians of processor time, and the most bytes that were resident.
    seconds: [f64; 2],
    memory: [u64; 2],
    /// The median of the first time over the second one.
    gain: f64,
}

/// What both builds must agree on, in the output of `verdic check --json`.
#[derive(Debug, PartialEq, Deserialize)]
pub(crate) struct Report {
    pub(crate) checks: Vec<Claim>,
}

#[derive(Debug, PartialEq, Deserialize)]
pub(crate) struct Claim {
    verdict: String,
    distinct: u64,
    transitions: u64,
    length: Option<u64>,
}

impl Report {
    /// Reads the output of a [`check_command`].
    pub(crate) fn of(run: &Run) -> Result<Self> {
        // A model may have a violation.
        if let Some(failure) = run.failure.as_ref().filter(|it| *it != "exit code 1") {
            bail!("{failure}\n{}", run.output);
        }

        // The other lines tell of progress.
        let json = run.output.lines().find(|line| line.starts_with('{')).context("there is no report")?;
        Ok(serde_json::from_str(json)?)
    }

    /// The most worlds of any check.
    pub(crate) fn worlds(&self) -> u64 {
        self.checks.iter().map(|claim| claim.distinct).max().unwrap_or(0)
    }
}

impl Claim {
    /// Whether a complete search has found no violation.
    pub(crate) fn holds(&self) -> bool {
        ["exhaustive", "bounded"].contains(&self.verdict.as_str())
    }

    pub(crate) fn is_violated(&self) -> bool {
        self.verdict == "violated"
    }
}

/// Measures all models with one worker, telling `log` how it goes on. Fails if the builds differ in a verdict, a count or a run's length.
pub fn compare(builds: [&Path; 2], rounds: usize, log: &mut dyn Write) -> Result<Vec<Row>> {
    let folder = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("slow"))?;
    let mut files = folder.map(|entry| Ok(entry?.path())).collect::<Result<Vec<PathBuf>>>()?;
    files.sort();
    files.iter().map(|file| measure(file, builds, rounds, log)).collect()
}

fn measure(file: &Path, builds: [&Path; 2], rounds: usize, log: &mut dyn Write) -> Result<Row> {
    let model = file.file_stem().unwrap_or_default().display().to_string();
    let (mut runs, mut worlds) = (Vec::<[Run; 2]>::new(), 0);
    for round in 1..=rounds {
        writeln!(log, "{model}: round {round} of {rounds}")?;
        let ((first, expected), (second, report)) = (check(builds[0], file)?, check(builds[1], file)?);
        ensure!(report == expected, "{model}: the builds differ\n{expected:?}\n{report:?}");
        worlds = report.worlds();
        runs.push([first, second]);
    }
    let middle =
        |of: &dyn Fn(&[Run; 2]) -> f64| median(&runs.iter().map(of).collect::<Vec<_>>()).unwrap_or(0.0);
    Ok(Row {
        model,
        worlds,
        seconds: [0, 1].map(|build| middle(&|pair| pair[build].processor_seconds)),
        memory: [0, 1].map(|build| runs.iter().map(|pair| pair[build].memory).max().unwrap_or(0)),
        gain: middle(&|[first, second]| first.processor_seconds / second.processor_seconds),
    })
}

/// Checks a file with one worker.
pub(crate) fn check(verdic: &Path, file: &Path) -> Result<(Run, Report)> {
    let run = run(&mut check_command(verdic, file), LIMIT)?;
    let report = Report::of(&run).with_context(|| format!("{} on {}", verdic.display(), file.display()))?;
    Ok((run, report))
}

/// The command that checks a file with one worker, and prints a [`Report`].
pub(crate) fn check_command(verdic: &Path, file: &Path) -> Command {
    let mut command = Command::new(verdic);
    command.args(["check", "--json", "--workers", "1"]).arg(file);
    command
}

/// A table in Markdown, whose last line has the geometric mean of the gains.
pub fn show(rows: &[Row]) -> String {
    let head = ["model", "worlds", "other, s", "verdic, s", "gain", "other, MiB", "verdic, MiB"];
    let mut table = vec![head.map(str::to_owned).to_vec()];
    for Row { model, worlds, seconds, memory, gain } in rows {
        let mut cells = vec![format!("`{model}`"), grouped(*worlds)];
        cells.extend(seconds.map(|seconds| format!("{seconds:.2}")));
        cells.push(ratio(Some(*gain)));
        cells.extend(memory.map(|bytes| grouped(bytes >> 20)));
        table.push(cells);
    }
    let mean = (rows.iter().map(|row| row.gain.ln()).sum::<f64>() / rows.len() as f64).exp();
    table.push(["geometric mean", "", "", "", &ratio(Some(mean)), "", ""].map(str::to_owned).to_vec());
    aligned(&table)
}

#[cfg(test)]
mod tests {
    use super::{Row, show};

    #[test]
    fn the_mean_is_geometric() {
        let row = |gain| Row { model: "a".into(), worlds: 1, seconds: [gain, 1.0], memory: [0; 2], gain };
        let table = show(&[row(1.0), row(16.0)]);
        assert!(table.lines().last().is_some_and(|line| line.contains(" 4.00× ")), "{table}");
    }
}
