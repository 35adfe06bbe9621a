//! Generates the book's page of all options, and tests that it is up to date.

use super::Args;
use super::help::{GROUPS, affects};
use clap::{Arg, Command, CommandFactory};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../spec/src/reference/options.md");

const HEAD: &str = "\
# All options

This page lists every option of every command, including those that `--help` leaves out. \
`check --history LOG` is another way to write `history`, and takes its options. \
[Command line](../cli.md) explains what the commands do.

<!-- Generated. To update it, run `INSTA_UPDATE=always cargo test --release --bin verdic options`. -->
";

fn page() -> String {
    let mut root = Args::command();
    root.build();
    let check = root.find_subcommand("check").expect("it is a command");
    let of_check = Vec::from_iter(check.get_arguments().map(row));

    let mut page = HEAD.to_owned();
    for name in GROUPS.map(|(_, names)| names).concat() {
        let outer = root.find_subcommand(name).expect("it is a command");
        let inner = outer.find_subcommand("check");
        page += &format!("\n## `verdic {name}{}`\n", if inner.is_some() { " check" } else { "" });
        page += &section(inner.unwrap_or(outer), name, if name == "check" { &[] } else { &of_check });
    }
    page
}

/// The tables of a command. An option with one of the `known` rows is only named.
fn section(command: &Command, name: &str, known: &[String]) -> String {
    let is_listed = |option: &&Arg| {
        let long = option.get_long().unwrap_or_default();
        !option.is_hide_set() && long != "help" && affects(long, name)
    };
    let (shared, own): (Vec<&Arg>, Vec<&Arg>) = command
        .get_arguments()
        .filter(is_listed)
        .partition(|option| !option.is_positional() && known.contains(&row(option)));

    let mut headings = Vec::new();
    for option in &own {
        if !headings.contains(&option.get_help_heading()) {
            headings.push(option.get_help_heading());
        }
    }

    let mut text = format!("\n{}.\n", command.get_about().cloned().unwrap_or_default());
    for heading in headings {
        text += &format!("\n| {} | |\n| --- | --- |\n", heading.unwrap_or("Arguments and options"));
        text.extend(own.iter().filter(|option| option.get_help_heading() == heading).map(|it| row(it)));
    }
    if !shared.is_empty() {
        let names =
            Vec::from_iter(shared.iter().filter_map(|it| it.get_long()).map(|it| format!("`--{it}`")));
        text += &format!("\nAs for [`check`](#verdic-check): {}.\n", names.join(", "));
    }
    text
}

fn row(option: &Arg) -> String {
    let help = option.get_long_help().or(option.get_help()).cloned().unwrap_or_default().to_string();
    let mut sentences = Vec::from_iter(help.split("\n\n").map(|paragraph| paragraph.replace('\n', " ")));

    if option.get_action().takes_values() {
        let values = Vec::from_iter(option.get_possible_values().into_iter().filter(|it| !it.is_hide_set()));
        if values.iter().any(|value| value.get_help().is_some()) {
            let described = |it: &clap::builder::PossibleValue| {
                format!("`{}`: {}", it.get_name(), it.get_help().cloned().unwrap_or_default())
            };
            sentences.extend(values.iter().map(described));
        } else if !values.is_empty() {
            let names = Vec::from_iter(values.iter().map(|it| format!("`{}`", it.get_name())));
            sentences.push(format!("One of {}", names.join(", ")));
        }
        sentences.extend(
            option.get_default_values().iter().map(|it| format!("The default is `{}`", it.display())),
        );
    }

    let text = Vec::from_iter(sentences.iter().map(|it| it.trim_end_matches('.'))).join(". ");
    let usage = option.to_string().replace(['<', '>'], "");
    format!("| `{}` | {}. |\n", usage.replace('|', "\\|"), text.replace('|', "\\|"))
}

#[test]
fn the_book_lists_all_options() {
    let page = page();
    if std::env::var("INSTA_UPDATE").is_ok_and(|value| value == "always") {
        std::fs::write(PAGE, &page).unwrap();
    }
    assert!(std::fs::read_to_string(PAGE).unwrap() == page, "the page is out of date:\n{HEAD}");
    assert!(page.contains("| `--symmetry NODES` |") && page.contains("## `verdic trace check`"));
}
