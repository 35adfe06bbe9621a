//! The models in `waiting/`, whose handlers call services: the time from a file to its verdict, for `verdic` and for Spin.
//!
//! The versions in Promela are coarser, as the users of Spin write them, so only verdicts can be compared.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};

use crate::measure::{Run, run};
use crate::places;
use crate::race::median;
use crate::slow::{Claim, check};
use crate::table::{aligned, grouped, ratio};
use crate::tools::spin;

const LIMIT: Duration = Duration::from_secs(900);

/// What Spin searches for.
#[derive(Clone, Copy)]
enum Goal {
    Safety,
    /// Acceptance cycles under weak fairness.
    Liveness,
}

impl Goal {
    /// The switches for the C compiler, and those for the search.
    fn switches(self) -> (&'static [&'static str], &'static [&'static str]) {
        match self {
            Self::Safety => (&["-DSAFETY"], &[]),
            Self::Liveness => (&["-DNFAIR=3"], &["-a", "-f", "-m1000000"]),
        }
    }
}

/// A model, the macros that give its version in Promela the same size, and the kind of its claims.
type Model = (&'static str, &'static [&'static str], Goal);

const MODELS: [Model; 4] = [
    ("wallet", &["-DN=5", "-DCRASH=1"], Goal::Safety),
    ("job_queue", &["-DN=8", "-DJOBS=2"], Goal::Safety),
    ("saga", &["-DN=2", "-DTIMEOUTS=4", "-DCRASHES=2"], Goal::Safety),
    ("outbox", &["-DN=4"], Goal::Liveness),
];

/// A model. Times are medians of processor time, in seconds.
#[derive(Clone, Debug)]
pub struct Row {
    model: &'static str,
    worlds: u64,
    verdic: f64,
    states: u64,
    /// For Spin to write its search and for the C compiler to compile it, and for the search.
    compiling: f64,
    searching: f64,
    /// The median of Spin's whole time over that of `verdic`.
    gain: f64,
}

/// The processor seconds of one round.
struct Round {
    verdic: f64,
    compiling: f64,
    searching: f64,
}

/// Measures all models with one thread, telling `log` how it goes on. Fails if a tool does not find that the claims hold.
pub fn compare(verdic: &Path, rounds: usize, log: &mut dyn Write) -> Result<Vec<Row>> {
    writeln!(log, "Spin {}", spin::version()?)?;
    MODELS.into_iter().map(|model| measure(model, verdic, rounds, log)).collect()
}

fn source(model: &str, extension: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("waiting").join(model).with_extension(extension)
}

fn measure((model, macros, goal): Model, verdic: &Path, rounds: usize, log: &mut dyn Write) -> Result<Row> {
    let folder = places::scratch().join("spin").join(model);
    fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    let in_folder = |command: &mut Command| to_end(command.current_dir(&folder));
    let (for_compiler, for_search) = goal.switches();

    let (mut all, mut worlds, mut states) = (Vec::new(), 0, 0);
    for round in 1..=rounds {
        writeln!(log, "{model}: round {round} of {rounds}")?;
        let (ours, report) = check(verdic, &source(model, "verdi"))?;
        ensure!(report.checks.iter().all(Claim::holds), "{model}: verdic finds {report:?}");
        worlds = report.worlds();
        let written = in_folder(Command::new("spin").args(macros).arg("-a").arg(source(model, "pml")))?;
        let compiled =
            in_folder(Command::new("gcc").args(for_compiler).args(["-O2", "-w", "pan.c", "-o", "pan"]))?;
        // No tool looks for deadlocks.
        let searched = in_folder(Command::new(folder.join("pan")).args(["-E", "-w22"]).args(for_search))?;
        states = spin::distinct(&searched.output)
            .with_context(|| format!("{model}: Spin finds\n{}", searched.output))?;
        all.push(Round {
            verdic: ours.processor_seconds,
            compiling: written.processor_seconds + compiled.processor_seconds,
            searching: searched.processor_seconds,
        });
    }
    let middle = |of: fn(&Round) -> f64| median(&all.iter().map(of).collect::<Vec<_>>()).unwrap_or(0.0);
    Ok(Row {
        model,
        worlds,
        verdic: middle(|round| round.verdic),
        states,
        compiling: middle(|round| round.compiling),
        searching: middle(|round| round.searching),
        gain: middle(|round| (round.compiling + round.searching) / round.verdic),
    })
}

fn to_end(command: &mut Command) -> Result<Run> {
    let run = run(command, LIMIT)?;
    match &run.failure {
        None => Ok(run),
        Some(failure) => bail!("{}: {failure}\n{}", command.get_program().display(), run.output),
    }
}

/// A table in Markdown.
pub fn show(rows: &[Row]) -> String {
    let head =
        ["model", "worlds", "verdic, s", "Spin's states", "compiling, s", "searching, s", "Spin / verdic"];
    let mut table = vec![head.map(str::to_owned).to_vec()];
    for Row { model, worlds, verdic, states, compiling, searching, gain } in rows {
        let [verdic, compiling, searching] =
            [verdic, compiling, searching].map(|seconds| format!("{seconds:.2}"));
        table.push(vec![
            format!("`{model}`"),
            grouped(*worlds),
            verdic,
            grouped(*states),
            compiling,
            searching,
            ratio(Some(*gain)),
        ]);
    }
    aligned(&table)
}

#[cfg(test)]
mod tests {
    use super::{MODELS, source};

    #[test]
    fn each_model_has_both_versions_and_all_its_sizes() {
        for (model, macros, _) in MODELS {
            assert!(source(model, "verdi").exists(), "{model}");
            let promela = std::fs::read_to_string(source(model, "pml")).expect("it has a version in Promela");
            let mut names = macros.iter().filter_map(|it| it.strip_prefix("-D")?.split('=').next());
            assert!(names.all(|name| promela.contains(name)), "{model}");
        }
    }
}
