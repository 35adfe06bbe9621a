//! The pages of the book that are part of the program.

/// The text of a page, such as `page!("guide")`.
macro_rules! page {
    ($($path:literal),+) => {
        include_str!(concat!(env!("VERDI_BOOK"), "/", $($path,)+ ".md"))
    };
}
pub(crate) use page;

const FENCE: &str = "```";

/// A page as plain Markdown: its code blocks name their language, but not how they are tested.
pub(crate) fn plain(page: &str) -> String {
    let lines = page.lines().map(|line| match line.split_once(',') {
        Some((opening, _)) if line.starts_with(FENCE) => opening,
        _ => line,
    });
    lines.flat_map(|line| [line, "\n"]).collect()
}
