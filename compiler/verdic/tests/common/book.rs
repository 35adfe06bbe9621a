//! Reads the fenced blocks of the book and the README, and runs their commands.

pub(crate) mod reader;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::root;
use super::solvers::path_without_solvers;

pub(crate) const TUTORIAL: &str = "spec/src/tutorial.md";

/// A fenced block of a page.
pub(crate) struct Block {
    /// What follows the backticks, such as `text,printed`.
    pub(crate) opening: String,
    pub(crate) text: String,
    page: PathBuf,
    /// How many earlier blocks of the page have the same opening.
    position: usize,
}

impl Block {
    /// Replaces the text of this block in its page.
    pub(crate) fn rewrite(&self, text: &str) {
        let mut page = fs::read_to_string(&self.page).expect("a page is readable text");
        let opening = format!("\n```{}\n", self.opening);
        let (at, _) =
            page.match_indices(opening.as_str()).nth(self.position).expect("the page has the block");
        let start = at + opening.len();
        assert!(page[start..].starts_with(self.text.as_str()), "{} has changed", self.page.display());

        let lines: String = text.lines().flat_map(|line| [line.trim_end(), "\n"]).collect();
        page.replace_range(start..start + self.text.len(), &lines);
        fs::write(&self.page, page).expect("the page can be written to");
    }
}

pub(crate) fn tutorial() -> Vec<Block> {
    blocks(&root().join(TUTORIAL))
}

pub(crate) fn blocks(path: &Path) -> Vec<Block> {
    let page = fs::read_to_string(path).expect("a page is readable text");
    let mut found: Vec<Block> = Vec::new();
    let mut lines = page.lines();
    while let Some(line) = lines.next() {
        let Some(opening) = line.strip_prefix("```") else { continue };
        let text = lines.by_ref().take_while(|line| *line != "```").map(|line| format!("{line}\n")).collect();
        let position = found.iter().filter(|block| block.opening == opening).count();
        found.push(Block { opening: opening.to_owned(), text, page: path.to_owned(), position });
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
