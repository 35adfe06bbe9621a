//! `verdic run`.

use crate::console::{Console, is_stdout};
use crate::files::protect;
use crate::loading::{Purpose, check_of, load};
use crate::options::{SystemArgs, TraceArgs};
use crate::reporter::ConsoleReporter;
use anyhow::Context;
use std::path::PathBuf;
use std::time::Duration;
use verdi_diagnostics::render::{Paint, Style, printable};
use verdi_driver::commands::test_all;
use verdi_driver::fs::{Disk, FileSystem};
use verdi_driver::numbers::parse_size;
use verdi_driver::options::{BoundFlag, CheckOptions, Layer, flag_value, quote, seconds};
use verdi_driver::render::{self, LiveChart, summary_line};
use verdi_driver::report::{Exit, TestOutcome};
use verdi_driver::run::{RunReport, run_random, run_script};
use verdi_driver::session::select_checks;
use verdi_driver::{CommandResult, Session};

#[derive(Debug, clap::Args)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    system: SystemArgs,
    /// Use the system, network and bounds of a check
    ///
    /// TEXT is part of the name of the check. Its domains are used, too.
    #[arg(long, value_name = "TEXT", conflicts_with = "system")]
    check: Option<String>,
    /// Network [default: that of the check, or async]
    #[arg(long, value_name = "NETWORK")]
    under: Option<String>,
    /// Bound a rule, as in `drop=1` or `input=2/node`
    #[arg(long = "bound", value_name = "RULE=N[/node]")]
    bounds: Vec<BoundFlag>,
    /// Bound the depth, as `bound depth` does in a check
    #[arg(long, value_name = "N")]
    depth: Option<u64>,
    /// Seed of the scheduler
    #[arg(long, value_name = "N", default_value_t = 0)]
    seed: u64,
    /// Maximum number of steps
    #[arg(long, value_name = "N", default_value_t = 50)]
    steps: u64,
    /// Maximum memory of a random run [default: 70 % of what is available]
    #[arg(long, value_name = "SIZE", value_parser = parse_size, conflicts_with_all = ["script", "tests"])]
    memory: Option<u64>,
    /// Maximum number of seconds of a random run
    #[arg(long, value_name = "SECONDS", value_parser = seconds, conflicts_with_all = ["script", "tests"])]
    time: Option<Duration>,
    /// Take the steps from a file, one per line
    ///
    /// The file has the form of the body of a test.
    #[arg(long, value_name = "FILE")]
    script: Option<PathBuf>,
    /// Run the tests of the file, and nothing else
    #[arg(long, conflicts_with_all = ["system", "script", "check"])]
    tests: bool,
    #[command(flatten)]
    trace: TraceArgs,
}

pub(crate) fn run(args: &RunArgs, console: &Console) -> anyhow::Result<Exit> {
    let purpose = match (args.tests, &args.script) {
        (true, _) => Purpose::Tests,
        (false, None) => Purpose::RandomRun,
        (false, Some(_)) => Purpose::GivenRun,
    };
    let SystemArgs { file, system } = &args.system;
    let inputs: Vec<PathBuf> = std::iter::once(file).chain(&args.script).cloned().collect();
    protect(&inputs, &args.trace.chart)?;
    if args.trace.chart.as_deref().is_some_and(is_stdout) {
        console.reserve_out();
    }
    let mut session = load(file, system.as_deref(), args.under.as_deref(), purpose);
    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Exit::BadInput);
    }
    if args.tests {
        return run_tests(&session, args.trace.layer, console);
    }
    let options = CheckOptions {
        under: args.under.clone(),
        bounds: args.bounds.clone(),
        depth: args.depth,
        seed: args.seed,
        steps: args.steps,
        memory: args.memory,
        time: args.time,
        layer: args.trace.layer,
        ..CheckOptions::default()
    };
    let selected = args.check.as_deref().map(|name| select_checks(&session, Some(name))).transpose()?;
    let check = match selected.and_then(|checks| checks.first().copied()) {
        Some(check) => check,
        None => check_of(&session, &args.system)?,
    };
    let check = check.clone();
    let mut live_chart = None;
    let shown = match &args.script {
        None => {
            let steps_max = usize::try_from(args.steps).unwrap_or(usize::MAX);
            run_random(
                &session,
                &check,
                &options,
                &ConsoleReporter::new(console, false),
                &mut |shown, trace| {
                    // A single layer is drawn at the end: until then, it is unknown how many steps of other layers to fold.
                    if options.layer != Layer::All {
                        return;
                    }
                    let rows = match &mut live_chart {
                        Some(chart) => LiveChart::rows(chart, trace),
                        None => {
                            console.out(&heading(&title(args, shown), &console.style));
                            let (chart, rows) = LiveChart::new(trace, steps_max, &console.style);
                            live_chart = Some(chart);
                            rows
                        }
                    };
                    console.out(&rows);
                },
            )
        }
        Some(path) => {
            let name = path.display().to_string();
            let script = Disk.read(path).with_context(|| format!("cannot read `{name}`"))?;
            run_script(&mut session, &check, &options, &name, script)
        }
    };
    match shown {
        Ok(shown) => finish(args, console, &session, &shown, live_chart),
        Err(error) => console.reject(&session.files, error),
    }
}

fn run_tests(session: &Session, layer: Layer, console: &Console) -> anyhow::Result<Exit> {
    let CommandResult { report, diagnostics } =
        test_all(session, layer, &mut ConsoleReporter::new(console, true));
    console.diagnostics(&session.files, &diagnostics);
    if report.tests.is_empty() && diagnostics.is_empty() {
        console.err("note: there are no tests\n");
        return Ok(Exit::AsExpected);
    }
    console.out(&format!("{}\n", summary_line(&report, &console.style)));
    Ok(if diagnostics.is_empty() { report.exit() } else { Exit::BadInput })
}

fn title(args: &RunArgs, shown: &RunReport) -> String {
    let seed = if args.script.is_some() { String::new() } else { format!(", seed {}", args.seed) };
    format!("{} under {}{seed}", shown.system, shown.network)
}

fn heading(title: &str, style: &Style) -> String {
    format!("{} {}\n\n", style.paint(Paint::Faint, "run"), style.paint(Paint::Strong, &printable(title)))
}

/// Prints the chart, or the end of one that was drawn during the run, and then the steps and the result.
fn finish(
    args: &RunArgs,
    console: &Console,
    session: &Session,
    shown: &RunReport,
    live_chart: Option<LiveChart>,
) -> anyhow::Result<Exit> {
    let style = &console.style;
    // To list all of its steps would take more time and memory.
    if shown.is_cut_short {
        print_result(console, session, shown);
        let again = command(args, shown.trace.len() as u64);
        console.out(&format!("  {} {again}\n", style.paint(Paint::Faint, "again:")));
        return Ok(Exit::Inconclusive);
    }
    let title = title(args, shown);
    match live_chart {
        Some(chart) => console.out(&chart.footer(&shown.trace)),
        None => {
            console.out(&heading(&title, style));
            console.out(&render::chart(&shown.trace, style));
        }
    }
    console.out(&format!("\n{}", render::trace_text(&shown.trace, style)));
    if let Some(path) = &args.trace.chart {
        console.write_report(path, &render::svg(&shown.trace, &title))?;
    }
    let exit = print_result(console, session, shown);
    console.out(&format!("  {} {}\n", style.paint(Paint::Faint, "again:"), command(args, args.steps)));
    Ok(exit)
}

/// The command that repeats the run, for at most some steps.
fn command(args: &RunArgs, steps: u64) -> String {
    let mut words = vec!["verdic run".to_owned(), quote(&args.system.file.display().to_string())];
    let mut flag = |name: &str, value: Option<String>| {
        words.extend(value.map(|value| format!("--{name} {}", quote(&value))));
    };
    flag("system", args.system.system.clone());
    flag("check", args.check.clone());
    flag("under", args.under.clone());
    for bound in &args.bounds {
        flag("bound", Some(bound.to_string()));
    }
    flag("depth", args.depth.map(|depth| depth.to_string()));
    match &args.script {
        Some(path) => flag("script", Some(path.display().to_string())),
        None => {
            flag("steps", Some(steps.to_string()));
            flag("seed", Some(args.seed.to_string()));
        }
    }
    let layer = args.trace.layer;
    flag("layer", (layer != Layer::All).then(|| flag_value(&layer)));
    words.join(" ")
}

/// Prints the worlds that were reached, and how the run or the script ended.
fn print_result(console: &Console, session: &Session, shown: &RunReport) -> Exit {
    let style = &console.style;
    for (name, step) in &shown.reached {
        console.out(&format!("  {} reached in step {step}\n", style.paint(Paint::Good, name)));
    }
    match &shown.script {
        Some(TestOutcome::Failed { span, message, details }) => {
            let (line, _) = session.files.position(span.file, span.start);
            let place = format!("{}:{line}", session.files.name(span.file));
            console.out(&format!(
                "\n  {}\n",
                style.paint(Paint::Bad, &printable(&format!("{place}: {message}")))
            ));
            for detail in details {
                console.out(&format!("    {}\n", printable(detail)));
            }
            Exit::Failed
        }
        Some(TestOutcome::Passed) => Exit::AsExpected,
        None => {
            console.out(&format!("  {}\n", style.paint(Paint::Faint, &printable(&shown.stop_reason))));
            if shown.violated.is_empty() { Exit::AsExpected } else { Exit::Failed }
        }
    }
}
