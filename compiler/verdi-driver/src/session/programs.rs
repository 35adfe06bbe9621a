//! `--program`: selects among the `program` items of a file.

use anyhow::ensure;
use verdi_hir::hir::Mapping;

/// The programs whose title is a text, or else contains it. Without a text, these are all.
///
/// # Errors
/// There is none.
pub fn select_titled<'m>(all: Vec<&'m Mapping>, text: Option<&str>) -> anyhow::Result<Vec<&'m Mapping>> {
    let Some(text) = text else { return Ok(all) };
    let exact = Vec::from_iter(all.iter().copied().filter(|it| it.title == text));
    let contains = |it: &&Mapping| it.title.to_lowercase().contains(&text.to_lowercase());
    let partial = Vec::from_iter(all.iter().copied().filter(contains));
    ensure!(
        !partial.is_empty(),
        "no program has a title that contains `{text}`; the programs are\n{}",
        program_titles(&all)
    );
    Ok(if exact.is_empty() { partial } else { exact })
}

/// The titles of programs, each in an indented line.
pub fn program_titles(mappings: &[&Mapping]) -> String {
    mappings.iter().map(|it| format!("  {}", it.title)).collect::<Vec<_>>().join("\n")
}
