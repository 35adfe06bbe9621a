//! The models in `timed/`, which have clocks: the time to the verdict as the tick shrinks, for zones, for
//! ticks, and for Spin with discrete time.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};

use crate::measure::{Run, run};
use crate::slow::{Report, check_command};
use crate::table::aligned;
use crate::tools::spin;

/// The system of each model. Its parameter is a wait, and its files have its name in lower case.
const SYSTEMS: [&str; 2] = ["Fischer", "Lease"];

/// The longest wait that violates the invariant, in both models.
const MARGIN: Duration = Duration::from_millis(200);

const TICKS_US: [u64; 4] = [100_000, 10_000, 1_000, 10];

/// The search for a violation is not timed, and may take so many times the limit.
const VIOLATION_LIMITS: u32 = 6;

/// A column of the table.
#[derive(Clone, Copy, Debug)]
enum Search {
    Zones,
    Ticks,
    Spin,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Holds,
    Violated,
}

#[derive(Clone, Copy, Debug)]
enum Cell {
    /// The processor time of the pass.
    Seconds(f64),
    /// The search was stopped at this limit.
    Exceeded(Duration),
    /// The search was too slow with a longer tick.
    NotTried,
}

/// A model with one tick.
#[derive(Clone, Debug)]
pub struct Row {
    system: &'static str,
    tick: Duration,
    cells: Vec<Cell>,
}

/// Measures all models with one thread, and writes its progress to `log`. Fails if a verdict is wrong.
pub fn compare(verdic: &Path, limit: Duration, log: &mut dyn Write) -> Result<Vec<Row>> {
    writeln!(log, "Spin {}", spin::version()?)?;

    let mut rows = Vec::new();
    for system in SYSTEMS {
        let mut is_too_slow = [false; 3];
        for tick in TICKS_US.map(Duration::from_micros) {
            writeln!(log, "{system}: a tick of {tick:?}")?;
            let mut cells = Vec::new();
            for search in [Search::Zones, Search::Ticks, Search::Spin] {
                let case = Case { verdic, system, tick, search };
                let cell = if is_too_slow[search as usize] {
                    Cell::NotTried
                } else {
                    case.measure(limit).with_context(|| format!("{search:?} on {system} at {tick:?}"))?
                };
                is_too_slow[search as usize] |= matches!(cell, Cell::Exceeded(_));
                cells.push(cell);
            }
            rows.push(Row { system, tick, cells });
        }
    }
    Ok(rows)
}

fn source(system: &str, extension: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("timed").join(system.to_lowercase()).with_extension(extension)
}

/// What one cell measures.
struct Case<'a> {
    verdic: &'a Path,
    system: &'static str,
    tick: Duration,
    search: Search,
}

impl Case<'_> {
    /// Times the pass with the shortest safe wait, and requires a violation with one tick less.
    fn measure(&self, limit: Duration) -> Result<Cell> {
        let safe = self.run_with(MARGIN + self.tick, limit)?;
        if safe.seconds >= limit.as_secs_f64() {
            return Ok(Cell::Exceeded(limit));
        }
        ensure!(self.verdict(&safe)? == Verdict::Holds, "a safe wait fails\n{}", safe.output);

        let short = self.run_with(MARGIN, limit.saturating_mul(VIOLATION_LIMITS))?;
        ensure!(self.verdict(&short)? == Verdict::Violated, "too short a wait passes\n{}", short.output);
        Ok(Cell::Seconds(safe.processor_seconds))
    }

    fn run_with(&self, wait: Duration, limit: Duration) -> Result<Run> {
        let tick_us = self.tick.as_micros();
        let wait_us = wait.as_micros();
        let zones = match self.search {
            Search::Zones => "only",
            Search::Ticks => "off",
            Search::Spin => {
                // Depth first, the ticks would need a stack whose size is not known in advance.
                let macros = [format!("-DTICK={tick_us}"), format!("-DWAIT={wait_us}")];
                let mut pan =
                    spin::compile(self.system, &source(self.system, "pml"), &macros, &["-DBFS".to_owned()])?;
                return run(pan.args(["-m10000000", "-w24"]), limit);
            }
        };

        let mut command = check_command(self.verdic, &source(self.system, "verdi"));
        command.args(["--zones", zones]);
        command.arg("--system").arg(format!("{}({wait_us}us)", self.system));
        command.arg("--clocks").arg(format!("tick={tick_us}us"));
        run(&mut command, limit)
    }

    fn verdict(&self, run: &Run) -> Result<Verdict> {
        match self.search {
            Search::Zones | Search::Ticks => match Report::of(run)?.checks.as_slice() {
                [claim] if claim.holds() => Ok(Verdict::Holds),
                [claim] if claim.is_violated() => Ok(Verdict::Violated),
                _ => bail!("verdic has no verdict\n{}", run.output),
            },
            Search::Spin if run.output.contains("assertion violated") => Ok(Verdict::Violated),
            Search::Spin if spin::distinct(&run.output).is_some() => Ok(Verdict::Holds),
            Search::Spin => bail!("Spin has no verdict\n{}", run.output),
        }
    }
}

/// A table in Markdown.
pub fn show(rows: &[Row]) -> String {
    let mut table = vec![["model", "tick", "zones, s", "ticks, s", "Spin, s"].map(str::to_owned).to_vec()];
    for Row { system, tick, cells } in rows {
        let mut texts = vec![format!("`{}`", system.to_lowercase()), format!("{tick:?}")];
        texts.extend(cells.iter().map(|cell| match cell {
            Cell::Seconds(seconds) => format!("{seconds:.2}"),
            Cell::Exceeded(limit) => format!("> {}", limit.as_secs()),
            Cell::NotTried => "–".to_owned(),
        }));
        table.push(texts);
    }
    aligned(&table)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Cell, Row, SYSTEMS, show, source};

    #[test]
    fn each_model_has_both_versions() {
        for system in SYSTEMS {
            let read = |extension| std::fs::read_to_string(source(system, extension)).expect("it exists");
            assert!(read("verdi").contains(&format!("system {system}(")), "{system}");
            assert!(read("pml").contains("WAIT / TICK"), "{system}");
        }
    }

    #[test]
    fn a_search_that_did_not_end_has_no_time() {
        let cells = vec![Cell::Seconds(0.5), Cell::Exceeded(Duration::from_secs(10)), Cell::NotTried];
        let table = show(&[Row { system: "Lease", tick: Duration::from_millis(1), cells }]);
        assert!(table.replace(' ', "").ends_with("|`lease`|1ms|0.50|>10|–|\n"), "{table}");
    }
}
