//! The command line as a whole: the commands, and tips for common mistakes.

pub(crate) mod help;
#[cfg(test)]
mod reference;

use crate::commands::check::CheckArgs;
use crate::commands::completions::CompletionsArgs;
use crate::commands::drive::DriveArgs;
use crate::commands::emit::EmitArgs;
use crate::commands::explain::ExplainArgs;
use crate::commands::explore::ExploreArgs;
use crate::commands::fmt::FmtArgs;
use crate::commands::guide::GuideArgs;
use crate::commands::history::HistoryArgs;
use crate::commands::lsp::LspArgs;
use crate::commands::man::ManArgs;
use crate::commands::new::NewArgs;
use crate::commands::prove::ProveArgs;
use crate::commands::replay::ReplayArgs;
use crate::commands::run::RunArgs;
use crate::commands::simulate::SimulateArgs;
use crate::commands::stdlib::StdlibArgs;
use crate::commands::torture::TortureArgs;
use crate::commands::trace_check::TraceCommand;
use crate::commands::watch::WatchArgs;
use crate::commands::worker::WorkerArgs;
use crate::console::{CANNOT_WRITE, flushed};
use crate::files::is_program;
use crate::options::{EXIT_CODES, OUTPUT, OutputArgs};
use crate::shell;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, CommandFactory, FromArgMatches, Parser, Subcommand};
use std::path::Path;
use verdi_driver::options::quote;

/// Check distributed systems written in the Verdi language
#[derive(Debug, Parser)]
#[command(
    name = "verdic",
    version,
    after_long_help = EXIT_CODES,
    arg_required_else_help = true,
    max_term_width = 100,
    disable_help_flag = true,
    disable_version_flag = true,
    arg(help_flag()),
    arg(version_flag())
)]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(crate) command: Command,
    #[command(flatten)]
    pub(crate) output: OutputArgs,
}

impl Args {
    /// The arguments of this process. It ends if they are wrong, or ask for help.
    pub(crate) fn of_process() -> Self {
        let matches = Self::command().try_get_matches_from(shell::arguments());
        matches.and_then(|matches| Self::from_arg_matches(&matches)).unwrap_or_else(|error| {
            // Describing all commands takes time, so only a request for help pays for it.
            let error = match error.kind() {
                ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
                    help::described().try_get_matches_from(shell::arguments()).err().unwrap_or(error)
                }
                _ => error,
            };
            if !error.use_stderr() {
                exit_with_help(&error);
            }
            let words: Vec<String> =
                shell::arguments().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
            with_tip(error, &words).exit()
        })
    }
}

/// Prints the help or the version. Clap's own way to exit ignores errors of standard output.
fn exit_with_help(help: &clap::Error) -> ! {
    match flushed(help.print()) {
        Ok(()) => std::process::exit(help.exit_code()),
        Err(error) => clap::Error::raw(ErrorKind::Io, format!("{CANNOT_WRITE}: {error}\n")).exit(),
    }
}

/// Commands of other tools, and what does the same here.
const ELSEWHERE: [(&[&str], &str); 6] = [
    (&["test", "verify", "model-check"], "`verdic check FILE` checks a file and runs its tests"),
    (&["typecheck", "parse", "lint"], "`verdic check --only-types FILE` reports errors and warnings"),
    (&["format"], "`verdic fmt FILE` formats a file"),
    (&["build", "compile"], "`verdic emit FILE --out DIR` writes a system as a Rust crate"),
    (&["init", "create"], "`verdic new FILE` writes a model to start from"),
    (&["doc", "docs", "tutorial", "manual"], "`verdic guide` prints a cheat sheet of the language"),
];

/// Options that users may guess, and the option that does the same here.
const OPTION_SYNONYMS: [(&[&str], &str); 5] = [
    (&["--network", "--net"], "under"),
    (&["--threads", "--jobs"], "workers"),
    (&["--max-depth"], "depth"),
    (&["--max-states"], "max-worlds"),
    (&["--max-memory"], "memory"),
];

/// Adds what the user may have meant. `words` is the command line without the name of the program.
fn with_tip(mut error: clap::Error, words: &[String]) -> clap::Error {
    let root = Args::command();
    let mut command = &root;
    for word in words {
        command = command.find_subcommand(word).unwrap_or(command);
    }

    let tip = match error.kind() {
        ErrorKind::InvalidSubcommand => command_tip(&error),
        ErrorKind::UnknownArgument => {
            model_tip(command, words).or_else(|| option_tip(&error, command, words))
        }
        ErrorKind::MissingRequiredArgument if command.get_name() == "replay" => {
            Some("to replay a run in the model alone, use `verdic check FILE --replay TRACE`".to_owned())
        }
        ErrorKind::MissingRequiredArgument => model_tip(command, words),
        _ => None,
    };

    if let Some(tip) = tip {
        // Clap guesses by spelling, so it would also suggest `--as` for `--max-states`.
        error.remove(ContextKind::SuggestedArg);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}

/// The tip for a command that does not exist.
fn command_tip(error: &clap::Error) -> Option<String> {
    let Some(ContextValue::String(name)) = error.get(ContextKind::InvalidSubcommand) else { return None };
    if is_program(Path::new(name)) {
        return Some(format!("to check this file, use `verdic check {}`", quote(name)));
    }

    let (_, tip) = ELSEWHERE.iter().find(|(names, _)| names.contains(&name.as_str()))?;
    Some((*tip).to_owned())
}

/// The tip for an unknown option, if the command has that option under another name.
fn option_tip(error: &clap::Error, command: &clap::Command, words: &[String]) -> Option<String> {
    let Some(ContextValue::String(given)) = error.get(ContextKind::InvalidArg) else { return None };
    let (_, meant) = OPTION_SYNONYMS.iter().find(|(names, _)| names.contains(&given.as_str()))?;
    if !command.get_arguments().any(|option| option.get_long() == Some(*meant)) {
        return None;
    }

    Some(match option_value(given, words) {
        Some(value) => format!("did you mean `--{meant} {}`?", quote(value)),
        None => format!("did you mean `--{meant}`?"),
    })
}

/// The value in `--option VALUE` or `--option=VALUE`.
fn option_value<'w>(option: &str, words: &'w [String]) -> Option<&'w str> {
    let index = words.iter().position(|word| word.split('=').next() == Some(option))?;
    match words[index].split_once('=') {
        Some((_, value)) => Some(value),
        None => words.get(index + 1).map(String::as_str).filter(|next| !next.starts_with('-')),
    }
}

/// The tip for a model that was given to a command that tests an emitted crate.
fn model_tip(command: &clap::Command, words: &[String]) -> Option<String> {
    if !matches!(command.get_name(), "simulate" | "torture") {
        return None;
    }

    // A model is expected as the value of `--as` or `--traces`.
    let pair = words.windows(2).find(|pair| {
        let is_value = matches!(pair[0].as_str(), "--as" | "--traces") || pair[1].starts_with('-');
        !is_value && is_program(Path::new(&pair[1]))
    })?;
    Some(format!("for random runs of a model, use `verdic check --simulate {}`", quote(&pair[1])))
}

/// The last flag of every command. Clap's own would have a heading to itself.
fn help_flag() -> Arg {
    let flag = Arg::new("help").short('h').long("help").action(ArgAction::Help).global(true);
    flag.help("Print help (`--help`: more options)").help_heading(OUTPUT).display_order(usize::MAX)
}

fn version_flag() -> Arg {
    let flag = Arg::new("version").short('V').long("version").action(ArgAction::Version);
    flag.help("Print the version").help_heading(OUTPUT)
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Write a model with a check, to start from
    New(NewArgs),
    /// Explore every reachable world of each check, and run the tests
    Check(Box<CheckArgs>),
    /// Check files again whenever they change, and show what differs
    Watch(Box<WatchArgs>),
    /// Debug the runs of a check in a browser
    Explore(ExploreArgs),
    /// Test a real program against its model
    ///
    /// This is model-based testing: it finds race conditions by replaying the model's interleavings against
    /// your unmodified program. A proxy holds the program's PostgreSQL, Redis and HTTP requests, and releases
    /// them in the order that the model chooses.
    Drive(Box<DriveArgs>),
    /// Prove invariants for any number of nodes, packets and steps
    Prove(ProveArgs),
    /// Run a system once, at random or from a script, and show the run
    Run(RunArgs),
    /// Generate a Rust crate that runs a system
    Emit(EmitArgs),
    /// Test an emitted crate in virtual time, with all kinds of faults
    ///
    /// Runs whole clusters in a deterministic simulation, and checks the system's invariants. With `--as`, it
    /// checks instead that the histories of the clients are linearizable.
    /// For random runs of the model itself, use `verdic check --simulate`.
    Simulate(SimulateArgs),
    /// Test an emitted crate with real crashes and partitions
    ///
    /// Starts a real cluster on this machine, injects faults, and checks that the history of its clients is
    /// linearizable.
    Torture(TortureArgs),
    /// Compare an emitted program with a run of the model
    ///
    /// Replays the run in the program, and shows the first event at which the program differs from the model.
    /// To replay a saved run in the model alone, use `verdic check --replay`.
    Replay(ReplayArgs),
    /// Check the logs of a real system against its model
    #[command(subcommand)]
    Trace(TraceCommand),
    /// Check that recorded histories are linearizable
    History(HistoryArgs),
    /// Format files
    Fmt(FmtArgs),
    /// Print a cheat sheet of the language, and how to work with it
    Guide(GuideArgs),
    /// Explain an error code
    Explain(ExplainArgs),
    /// Print the standard library
    Stdlib(StdlibArgs),
    /// Run the language server
    ///
    /// Your editor starts the server. For the setup, see "In your editor" in the book.
    Lsp(LspArgs),
    /// Run a worker for distributed searches
    ///
    /// To spread a large search over several machines, start a worker on each machine, and then use
    /// `verdic check --hosts`.
    Worker(WorkerArgs),
    /// Print a shell completion script
    Completions(CompletionsArgs),
    /// Write the manual pages
    Man(ManArgs),
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn each_command_is_in_one_group() {
        let command = Args::command();
        let mut declared = Vec::from_iter(command.get_subcommands().map(clap::Command::get_name));
        let mut grouped = help::GROUPS.map(|(_, names)| names).concat();
        declared.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, declared);
    }

    #[test]
    fn the_command_line_is_consistent() {
        Args::command().debug_assert();
    }

    /// The options of `check` that each of these accepts, although it does not search like a check. A new
    /// option of a check must be used by them, or conflict with them.
    const ACCEPTED: [(&str, &str); 3] = [
        (
            "ladder",
            "deny-warnings check system bound clocks no-tests engine workers search reduce no-reduce seed runs steps count-all symmetry collapse \
             symbolic depth max-worlds memory time checkpoint-every faults as history-format history-fail \
             chart layer out format json no-progress junit sarif color ascii all-steps show verbose zones width help",
        ),
        (
            "replay",
            "deny-warnings check system under bound clocks no-tests engine workers search simulate swarm no-reduce seed runs steps \
             count-all symmetry symbolic depth max-worlds memory time checkpoint-every faults generic as \
             history-format history-fail chart layer out format json no-progress junit sarif print color ascii \
             all-steps show verbose zones width help",
        ),
        (
            "history",
            "no-tests engine workers search reduce no-reduce seed runs steps count-all symmetry collapse symbolic memory \
             time checkpoint-every faults as history-format history-fail layer format json no-progress color \
             ascii all-steps show verbose zones width help",
        ),
    ];

    #[test]
    fn ladders_replays_and_histories_use_an_option_or_refuse_it() {
        let mut args = Args::command();
        args.build();
        let check = args.find_subcommand("check").unwrap();
        for (mode, accepted) in ACCEPTED {
            let mode = check.get_arguments().find(|arg| arg.get_id() == mode).unwrap();
            let refuses = |one: &Arg, other: &Arg| {
                check.get_arg_conflicts_with(one).iter().any(|arg| arg.get_id() == other.get_id())
            };
            let options =
                check.get_arguments().filter(|arg| !arg.is_positional() && arg.get_id() != mode.get_id());
            let options = options.filter(|arg| !refuses(arg, mode) && !refuses(mode, arg));
            let names: BTreeSet<&str> = options.filter_map(Arg::get_long).collect();
            assert_eq!(names, accepted.split(' ').collect(), "--{}", mode.get_id());
        }
    }
}
