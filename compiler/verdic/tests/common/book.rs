//! Reads the fenced blocks of the book and the README, and runs their commands.

pub(crate) mod reader;

use std::fs;
use std::path::Path;
use std::process::Command;

use super::root;
use super::solvers::path_without_solvers;

pub(crate) const TUTORIAL: &str = "spec/src/tutorial.md";

/// A fenced block of a page.
pub(crate) struct Block {
    /// What follows the backticks, such as `text,printed`.
    pub(crate) opening: String,
    pub(crate) text: String,
}

pub(crate) fn tutorial() -> Vec<Block> {
    blocks(&root().join(TUTORIAL))
}

pub(crate) fn blocks(page: &Path) -> Vec<Block> {
    let page = fs::read_to_string(page).expect("a page is readable text");
    let mut found = Vec::new();
    let mut lines = page.lines();
    while let Some(line) = lines.next() {
        let Some(opening) = line.strip_prefix("```") else { continue };
        let text = lines.by_ref().take_while(|line| *line != "```").map(|line| format!("{line}\n")).collect();
        found.push(Block { opening: opening.to_owned(), text });
    }
    found
}

/// The texts of the blocks with this opening, in a page of the repository.
pub(crate) fn texts(page: &str, opening: &str) -> Vec<String> {
    let such = blocks(&root().join(page)).into_iter().filter(|block| block.opening == opening);
    such.map(|block| block.text).collect()
}

/// A shell for commands that use the `verdic` of this build.
pub(crate) fn shell(commands: &str, folder: &Path) -> Command {
    let tool = Path::new(env!("CARGO_BIN_EXE_verdic"));
    let places = path_without_solvers();
    let before = tool.parent().map(Path::to_owned);
    let path = std::env::join_paths(before.into_iter().chain(std::env::split_paths(places)));

    let mut shell = Command::new("sh");
    shell
        .args(["-c", commands])
        .current_dir(folder)
        .env("PATH", path.expect("folders of PATH have no colon"));
    shell
}

/// Whether the output contains the parts between the lines `…` in this order.
pub(crate) fn shows(output: &str, block: &str) -> bool {
    let lines: Vec<&str> = output.lines().map(str::trim_end).collect();
    let shown: Vec<&str> = block.lines().map(str::trim_end).collect();
    let mut from = 0;
    shown.split(|line| *line == "…").filter(|part| !part.is_empty()).all(|part| {
        let found = lines[from..].windows(part.len()).position(|window| window == part);
        from += found.map_or(0, |at| at + part.len());
        found.is_some()
    })
}
