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
    text_of(lines)
}

/// The contents of the first code block of a page.
pub(crate) fn first_block(page: &str) -> String {
    let is_no_fence = |line: &&str| !line.starts_with(FENCE);
    text_of(page.lines().skip_while(is_no_fence).skip(1).take_while(is_no_fence))
}

fn text_of<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    lines.flat_map(|line| [line, "\n"]).collect()
}
