//! `--check TEXT`: which checks a command is about.

use super::Session;
use anyhow::bail;
use verdi_hir::hir;

/// The checks that a text selects: those with exactly this title or, if there are none, those whose title contains it
/// in upper or lower case. Without a text, all checks of the session's own files. A command that needs one check takes
/// the first.
///
/// # Errors
/// The text selects no check.
pub fn select_checks<'a>(session: &'a Session, text: Option<&str>) -> anyhow::Result<Vec<&'a hir::Check>> {
    let all: Vec<&hir::Check> = session.checks().collect();
    let Some(text) = text else { return Ok(all) };
    let titled = |is_selected: &dyn Fn(&hir::Check) -> bool| -> Vec<&'a hir::Check> {
        all.iter().copied().filter(|check| is_selected(check)).collect()
    };
    let exact = titled(&|check| check.title == text || check.declared_title() == text);
    if !exact.is_empty() {
        return Ok(exact);
    }
    let lowercase = text.to_lowercase();
    let partial = titled(&|check| check.title.to_lowercase().contains(&lowercase));
    if !partial.is_empty() {
        return Ok(partial);
    }
    if all.is_empty() {
        bail!("no check has a title that contains `{text}`: there are no checks");
    }
    let titles: Vec<String> = all.iter().map(|check| format!("  {}", check.title)).collect();
    bail!("no check has a title that contains `{text}`; the checks are\n{}", titles.join("\n"))
}
