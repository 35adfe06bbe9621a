//! `verdic prove`.

use crate::console::{Console, write_file};
use crate::options::EXIT_CODES;
use crate::reporter::ConsoleReporter;
use crate::watchdog::Watchdog;
use std::path::PathBuf;
use std::time::Duration;
use verdi_driver::fs::Disk;
use verdi_driver::numbers::parse_size;
use verdi_driver::options::seconds;
use verdi_driver::prove::{ProveOptions, SolverChoice, proofs_exit, prove_all, prove_generic, with_found};
use verdi_driver::render::{proofs_json, proofs_text};
use verdi_driver::report::Exit;
use verdi_driver::session::Overrides;
use verdi_driver::{Session, generic};

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct ProveArgs {
    /// Files with systems and checks, or folders of such files
    #[arg(required_unless_present = "generic", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Network to prove them under [default: those of the checks that expect no violation]
    #[arg(long, value_name = "NETWORK")]
    under: Option<String>,
    /// Prove that a transformer is right around any system
    ///
    /// The transformer is one of the standard library, or is declared in FILE.
    #[arg(long, value_name = "TRANSFORMER", conflicts_with_all = ["under", "only", "write"])]
    generic: Option<String>,
    /// Prove only this invariant
    #[arg(long, value_name = "INVARIANT")]
    only: Option<String>,
    /// Check only this claim of a proof by hand, as if the others were true
    ///
    /// CLAIM is the name of an invariant or a lemma, or the line of an `assert` or a `keeps`. Commas separate several.
    #[arg(long, value_name = "CLAIM", conflicts_with_all = ["only", "write", "certificates", "check_with"])]
    claim: Option<String>,
    /// Add the invariants that were found to the file
    #[arg(long)]
    write: bool,
    /// Keep the invariants and hints that were found in this folder, and begin with them next time
    #[arg(long, value_name = "FOLDER")]
    cache: Option<PathBuf>,
    /// Solver for the conditions that the built-in one leaves undecided
    #[arg(long, value_enum, default_value_t, value_name = "SOLVER")]
    solver: SolverChoice,
    /// Write each condition of the proofs in SMT-LIB to this folder
    #[arg(long, value_name = "FOLDER")]
    certificates: Option<PathBuf>,
    /// Let this SMT solver, such as `z3` or `cvc5`, check each condition
    #[arg(long, value_name = "SOLVER")]
    check_with: Option<String>,
    /// Maximum number of seconds for all proofs together
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    time: Option<Duration>,
    /// Maximum memory [default: 70 % of what is available]
    ///
    /// SIZE is written as `512M`, `4G` or a number of bytes. SMT solvers are other processes, and do not count.
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    memory: Option<u64>,
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(args: &ProveArgs, console: &Console) -> anyhow::Result<Exit> {
    let files = crate::files::programs(&args.files)?;
    let watchdog = Watchdog { time: args.time, memory: args.memory, is_json: args.json, console };
    let session = watchdog.guard(|| match &args.generic {
        Some(transformer) => generic::load(&files, transformer),
        None => Ok(Session::load_for(
            &Disk,
            &files,
            &Overrides { under: args.under.clone(), ..Overrides::default() },
        )),
    })?;
    console.diagnostics(&session.files, &session.diagnostics);
    if session.has_errors() {
        return Ok(Exit::BadInput);
    }
    let options = ProveOptions {
        under: args.under.clone(),
        system: None,
        only: args.only.clone(),
        claim: args.claim.clone(),
        skips_search: false,
        solver: args.solver,
        certificates: args.certificates.clone(),
        check_with: args.check_with.clone(),
        cache: args.cache.clone(),
        time: args.time,
        memory: args.memory,
        work_max: None,
    };
    let mut reporter = ConsoleReporter::new(console, false);
    let reports = match &args.generic {
        Some(transformer) => vec![prove_generic(&session, transformer, &options, &mut reporter)?],
        None => prove_all(&session, &options, &mut reporter)?,
    };
    let exit = proofs_exit(&reports);
    if args.json {
        console.out(&format!("{}\n", proofs_json(&session.files, &reports, exit)));
    } else {
        console.out(&proofs_text(&session.files, &reports, &console.style));
    }
    if args.write {
        for (path, text) in with_found(&session, &reports)? {
            write_file(path.as_ref(), &text)?;
            console.err(&format!("the invariants that were found are in `{path}`\n"));
        }
    }
    Ok(exit)
}
