//! `verdic prove`.

use crate::console::Console;
use crate::options::EXIT_CODES;
use crate::reporter::ConsoleReporter;
use crate::watchdog::Watchdog;
use std::path::PathBuf;
use std::time::Duration;
use verdi_driver::fs::Disk;
use verdi_driver::numbers::parse_size;
use verdi_driver::options::seconds;
use verdi_driver::prove::{
    ProofReport, ProveOptions, SolverChoice, proofs_exit, prove_all, prove_generic, skipped_claims,
    with_found,
};
use verdi_driver::render::{proofs_json, proofs_text, skipped_json, skipped_text};
use verdi_driver::report::Exit;
use verdi_driver::saving::save_source;
use verdi_driver::session::Overrides;
use verdi_driver::{Session, generic};

#[derive(Debug, clap::Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct ProveArgs {
    /// Files or folders that contain the systems and checks
    #[arg(required_unless_present = "generic", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Network to prove the invariants under [default: the networks of the checks that expect them to hold]
    #[arg(long, value_name = "NETWORK")]
    under: Option<String>,
    /// Prove that a transformer is correct for all systems
    ///
    /// Name a transformer from the standard library, such as `seq_num`, or one that FILE declares.
    #[arg(long, value_name = "TRANSFORMER", conflicts_with_all = ["under", "only"])]
    generic: Option<String>,
    /// Prove only this invariant
    #[arg(long, value_name = "INVARIANT")]
    only: Option<String>,
    /// Check only this claim of a proof by hand, assuming that the other claims hold
    ///
    /// CLAIM is the name of an invariant or a lemma, or the line of an `assert` or a `keeps`. Separate
    /// several claims with commas.
    #[arg(long, value_name = "CLAIM", conflicts_with_all = ["only", "write", "certificates", "check_with"])]
    claim: Option<String>,
    /// Add the discovered invariants to the source file
    #[arg(long)]
    write: bool,
    /// Cache the discovered invariants and hints in this folder, to speed up later proofs
    #[arg(long, value_name = "FOLDER")]
    cache: Option<PathBuf>,
    /// Solver for the verification conditions that the built-in solver cannot decide
    #[arg(long, value_enum, default_value_t, value_name = "SOLVER")]
    solver: SolverChoice,
    /// Write each verification condition to this folder as an SMT-LIB file
    #[arg(long, value_name = "FOLDER")]
    certificates: Option<PathBuf>,
    /// Recheck each verification condition with this SMT solver, such as `z3` or `cvc5`
    #[arg(long, value_name = "SOLVER")]
    check_with: Option<String>,
    /// Maximum number of seconds for all proofs together
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    time: Option<Duration>,
    /// Maximum memory [default: 70 % of what is available]
    ///
    /// SIZE is written as `512M`, `4G` or a number of bytes. External SMT solvers do not count towards the
    /// limit.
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
        skips_completion: false,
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
    let skipped =
        if args.generic.is_some() { Vec::new() } else { skipped_claims(&session, &options, &reports) };
    if args.json {
        let mut object = proofs_json(&session.files, &reports, exit);
        object["skipped"] = skipped_json(&session.files, &skipped);
        console.out(&format!("{object}\n"));
    } else {
        console.out(&proofs_text(&session.files, &reports, &console.style));
        console.out(&skipped_text(&skipped, &console.style));
    }
    if args.write {
        write_found(&session, &reports, console)?;
    }
    Ok(exit)
}

/// Adds the discovered invariants to their files.
fn write_found(session: &Session, reports: &[ProofReport], console: &Console) -> anyhow::Result<()> {
    let changed = with_found(session, reports)?;
    for file in session.files.ids() {
        let path = session.files.name(file);
        let Some((_, text)) = changed.iter().find(|(name, _)| name == path) else { continue };

        save_source(path.as_ref(), session.files.text(file), text).map_err(|error| {
            anyhow::anyhow!("{error:#}; copy the invariants from the report, or prove again")
        })?;
        console.err(&format!("added the discovered invariants to `{path}`\n"));
    }
    Ok(())
}
