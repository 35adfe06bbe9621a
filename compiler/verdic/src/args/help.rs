//! What the help shows. The commands accept more options than that, and the book lists them all.

use super::Args;
use crate::options::OUTPUT;
use clap::{Command, CommandFactory};

/// The commands, by what people do with them.
pub(super) const GROUPS: [(&str, &[&str]); 5] = [
    ("Write a model", &["new", "guide", "fmt", "explain", "stdlib"]),
    ("Find bugs, or prove that there are none", &["check", "watch", "explore", "run", "prove"]),
    ("Test real code", &["drive", "trace", "history"]),
    ("Deploy", &["emit", "simulate", "torture", "replay"]),
    ("Set up", &["lsp", "worker", "completions", "man"]),
];

/// The commands that search for worlds.
const SEARCHING: [&str; 2] = ["check", "watch"];

/// The options of a search that only select a method, or that few users need.
const UNLISTED: [&str; 20] = [
    "engine",
    "hosts",
    "search",
    "swarm",
    "no-reduce",
    "count-all",
    "symmetry",
    "collapse",
    "symbolic",
    "zones",
    "disk",
    "checkpoint",
    "checkpoint-every",
    "resume",
    "generic",
    "layer",
    "format",
    "print",
    "ascii",
    "width",
];

/// The last line of a help that leaves out such options.
const MORE_OPTIONS: &str =
    "More options, such as those that select a method: see \"All options\" in the book.";

/// Whether an option affects a command. Every command accepts the options of the output.
pub(super) fn affects(option: &str, command: &str) -> bool {
    match option {
        "show" | "verbose" => SEARCHING.contains(&command),
        "all-steps" => ["check", "watch", "run", "drive", "prove"].contains(&command),
        "ascii" | "width" => {
            !["verdic", "new", "guide", "stdlib", "lsp", "worker", "completions", "man"].contains(&command)
        }
        _ => true,
    }
}

/// The command line as the help and the manual pages describe it.
pub(crate) fn described() -> Command {
    let mut root = with_groups(Args::command());
    // Only a built command has its own copy of the options of the output.
    root.build();
    hiding(root, "verdic").mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        let command = hiding(command, &name).mut_subcommands(|inner| hiding(inner, &name));
        if !SEARCHING.contains(&name.as_str()) {
            return command;
        }

        let end = format!("{}\n\n{MORE_OPTIONS}", command.get_after_long_help().cloned().unwrap_or_default());
        command.after_long_help(end)
    })
}

/// Hides the options that the help of the command `name` leaves out.
fn hiding(command: Command, name: &str) -> Command {
    command.mut_args(|option| {
        let long = option.get_long().unwrap_or_default();
        let is_unlisted = SEARCHING.contains(&name) && UNLISTED.contains(&long);
        if is_unlisted || !affects(long, name) { option.hide(true) } else { option }
    })
}

/// Makes the help list the commands in their [groups](GROUPS). Clap has only one heading for them.
fn with_groups(command: Command) -> Command {
    let header = *command.get_styles().get_header();
    let literal = *command.get_styles().get_literal();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_owned();
    for (heading, names) in GROUPS {
        template += &format!("{header}{heading}:{header:#}\n");
        for name in names {
            let about = command.find_subcommand(name).and_then(Command::get_about).cloned();
            template += &format!("  {literal}{name:11}{literal:#}  {}\n", about.unwrap_or_default());
        }
        template += "\n";
    }
    command.help_template(format!("{template}{header}{OUTPUT}:{header:#}\n{{options}}{{after-help}}"))
}
