//! Suggestions for misspelt names.

use crate::check::Checker;
use verdi_core::is_hidden;
use verdi_diagnostics::{Diagnostic, Span};

/// The number of errors after which suggestions are left out. It is more than a report shows.
const ERRORS_MAX: usize = 100;

impl Checker<'_> {
    /// Whether an unknown name gets a suggestion. Each one is compared with all names in scope, so the work
    /// for all errors of a program would grow with the square of its size.
    pub(crate) fn suggests_names(&self) -> bool {
        self.diagnostics.iter().filter(|it| it.is_error()).nth(ERRORS_MAX - 1).is_none()
    }
}

/// The name that is closest to `name`, if any is close.
pub(crate) fn closest<'n>(name: &str, among: impl IntoIterator<Item = &'n str>) -> Option<&'n str> {
    let length = name.chars().count();
    let limit = length.div_ceil(3).min(length.saturating_sub(1));
    let mut best: Option<(usize, &str)> = None;
    // The distance is at least the difference of the lengths, which is much cheaper.
    for candidate in among.into_iter().filter(|candidate| candidate.chars().count().abs_diff(length) <= limit)
    {
        let distance = if candidate.eq_ignore_ascii_case(name) {
            0
        } else {
            strsim::damerau_levenshtein(name, candidate)
        };
        if candidate != name
            && !candidate.is_empty()
            && !is_hidden(candidate)
            && distance <= limit
            && best.is_none_or(|(least, _)| distance < least)
        {
            best = Some((distance, candidate));
        }
    }
    best.map(|(_, candidate)| candidate)
}

/// Adds the suggestion to replace `span` with the closest name.
pub(crate) fn did_you_mean<'n>(
    diagnostic: Diagnostic,
    span: Span,
    name: &str,
    among: impl IntoIterator<Item = &'n str>,
) -> Diagnostic {
    match closest(name, among) {
        Some(other) => diagnostic.fix(format!("did you mean `{other}`?"), span, other),
        None => diagnostic,
    }
}

/// A list for messages: `a`, `b` and `c`. It has at most six names, and none of the compiler's.
pub(crate) fn listed<'n>(names: impl IntoIterator<Item = &'n str>) -> String {
    let shown = names.into_iter().filter(|name| !is_hidden(name));
    let mut quoted: Vec<String> = shown.map(|name| format!("`{name}`")).collect();
    let more = quoted.len().saturating_sub(6);
    quoted.truncate(6);
    if more > 0 {
        return format!("{} and {more} more", quoted.join(", "));
    }
    match quoted.pop() {
        None => String::new(),
        Some(last) if quoted.is_empty() => last,
        Some(last) => format!("{} and {last}", quoted.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_like_names_are_suggested() {
        assert_eq!(closest("queu", ["queue", "held"]), Some("queue"));
        assert_eq!(closest("Lokc", ["Lock", "Locked"]), Some("Lock"));
        assert_eq!(closest("x", ["abc"]), None);
        assert_eq!(closest("client", ["Client"]), Some("Client"));
    }

    #[test]
    fn lists_are_cut() {
        assert_eq!(listed(["a"]), "`a`");
        assert_eq!(listed(["a", "b", "c"]), "`a`, `b` and `c`");
        assert_eq!(
            listed(["a", "b", "c", "d", "e", "f", "g", "h"]),
            "`a`, `b`, `c`, `d`, `e`, `f` and 2 more"
        );
    }
}
