//! `verdic replay`.

use crate::console::Console;
use crate::emitted::ask;
use crate::files::read_trace;
use crate::options::EXIT_CODES;
use anyhow::{Context, bail};
use serde_json::Value as Json;
use std::path::{Path, PathBuf};
use verdi_diagnostics::render::{Paint, clip, printable};
use verdi_driver::Session;
use verdi_driver::emission::Regression;
use verdi_driver::fs::Disk;
use verdi_driver::numbers::amount;
use verdi_driver::report::Exit;
use verdi_driver::session::Overrides;

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct ReplayArgs {
    /// Counterexample that `verdic check --out FILE.json` wrote
    ///
    /// Pass a `.verdi` file instead to replay the tests in that file.
    #[arg(value_name = "TRACE")]
    trace: PathBuf,
    /// Source file of the counterexample [default: the file named in TRACE]
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// Program that `cargo build` made from an emitted crate
    #[arg(long, value_name = "PROGRAM")]
    binary: PathBuf,
}

pub(crate) fn run(args: &ReplayArgs, console: &Console) -> anyhow::Result<Exit> {
    let name = args.trace.display();
    let is_source = args.trace.extension().is_some_and(|extension| extension == "verdi");
    let trace = if is_source { None } else { Some(read_trace(&args.trace)?) };
    let file = match (&args.file, &trace) {
        (Some(file), _) => file.clone(),
        (None, None) => args.trace.clone(),
        (None, Some(text)) => serde_json::from_str::<Json>(text)
            .ok()
            .and_then(|trace| Some(trace["file"].as_str()?.into()))
            .with_context(|| {
                format!(
                    "`{name}` does not name its source file: pass the `.verdi` file as the second argument"
                )
            })?,
    };

    let about = ask(&args.binary, None)?;
    let system = about["system"].as_str().unwrap_or_default();
    let session = Session::load_for(&Disk, std::slice::from_ref(&file), &Overrides::deployed(Some(system)));
    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Exit::BadInput);
    }

    let check = session.main_check()?;
    let runs = match &trace {
        Some(text) => Regression::of_trace(&session, check, text).map(|run| vec![run]),
        None => Regression::of_tests(&session, check),
    };
    let runs = match runs {
        Ok(runs) => runs,
        Err(error) => return console.reject(&session.files, error),
    };
    if runs.is_empty() {
        bail!("`{}` has no tests of `{system}`, which the program runs", file.display());
    }

    let mut exit = Exit::AsExpected;
    for run in &runs {
        exit = exit.max(repeat(&args.binary, run, console)?);
    }
    if runs.iter().any(Regression::has_external) {
        console.out("The state of the extern machine belongs to the program, and was not compared.\n");
    }
    Ok(exit)
}

/// Makes the program repeat a run, and prints whether it did the same as the model.
fn repeat(program: &Path, run: &Regression, console: &Console) -> anyhow::Result<Exit> {
    let script = tempfile::NamedTempFile::new().context("cannot create a temporary file")?;
    std::fs::write(script.path(), &run.script).context("cannot write the run to a temporary file")?;
    let result = ask(program, Some(script.path()))?;
    let print_verdict = |paint, verdict: &str, details: &str| {
        console.out(&format!(
            "{} \"{}\"{details}\n",
            console.style.paint(paint, verdict),
            printable(&run.title)
        ));
    };
    if let Some(events) = result["events"].as_u64() {
        print_verdict(Paint::Good, "the same", &format!("  {}", amount(events, "event")));
        return Ok(Exit::AsExpected);
    }
    let number = result["line"].as_u64().unwrap_or_default();
    let events = run.script.lines().count();
    print_verdict(Paint::Bad, "differs ", &format!("  at event {number} of {events}"));
    let event = (number as usize).checked_sub(1).and_then(|at| run.script.lines().nth(at));
    if let Some(event) = event.and_then(|line| serde_json::from_str::<Json>(line).ok()) {
        let text = format!("at {}: {}", event["node"].as_str().unwrap_or_default(), event["event"]);
        let style = &console.style;
        console.out(&format!("  {}\n", clip(&text, style.width.saturating_sub(2), style.ascii)));
    }
    console.out(&format!("  {}\n", result["what"].as_str().unwrap_or_default()));
    for difference in result["differences"].as_array().into_iter().flatten().filter_map(Json::as_str) {
        console.out(&format!("    {difference}\n"));
    }
    Ok(Exit::Failed)
}
