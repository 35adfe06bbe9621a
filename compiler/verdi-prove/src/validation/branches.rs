//! Which parts of the translated code have run in a step that was compared.

use super::recorder::Site;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{ColdSort, Span};
use verdi_logic::validation::Translated;

/// The translated code, and whether it was validated.
#[derive(Clone, Debug, Default)]
pub struct Branches {
    /// Whether each piece has run. It is an expression or a statement, or with `true` the missing `else` of
    /// an `if`.
    pieces: BTreeMap<(Span, bool), bool>,
    /// All expressions and statements, also those that need no instruction.
    translated: BTreeSet<Span>,
    /// For each invariant, by its name: whether it was false, and whether it was true.
    values: BTreeMap<String, [bool; 2]>,
}

impl Branches {
    /// Adds what has run in an instance. `sites` has each statement of its Core, with whether it has.
    pub(super) fn add(&mut self, translated: &Translated, mut sites: Vec<(Site, bool)>) {
        sites.cold_sort_by_key(|it| it.0.span);
        self.translated.extend(&translated.code);
        let code = translated.code.iter().map(|it| (*it, false));
        for (span, is_else) in code.chain(translated.skipped.iter().map(|it| (*it, true))) {
            let first =
                sites.partition_point(|it| (it.0.span.file, it.0.span.start) < (span.file, span.start));
            let inside = sites[first..]
                .iter()
                .take_while(|it| it.0.span.file == span.file && it.0.span.start < span.end);
            // A missing `else` assigns `()` to the result of its `if`.
            let own = inside.filter(|(site, _)| match is_else {
                true => site.span == span && site.is_assignment,
                false => site.span.end <= span.end,
            });
            if let Some(has_run) = own.map(|it| it.1).max() {
                *self.pieces.entry((span, is_else)).or_default() |= has_run;
            }
        }
    }

    /// Adds the values that an invariant has had: whether it was false, and whether it was true.
    pub(super) fn add_values(&mut self, invariant: &str, values: [bool; 2]) {
        let known = self.values.entry(invariant.to_owned()).or_default();
        *known = [known[0] || values[0], known[1] || values[1]];
    }

    pub(super) fn is_translated(&self, span: Span) -> bool {
        self.translated.contains(&span)
    }

    /// Whether there is nothing left to look for.
    pub(super) fn have_all_run(&self) -> bool {
        self.pieces.values().chain(self.values.values().flatten()).all(|it| *it)
    }

    /// How much has run.
    pub(super) fn progress(&self) -> usize {
        self.pieces.values().chain(self.values.values().flatten()).filter(|it| **it).count()
    }

    /// Adds what has run in another program with the same code. `place` says where that has a span of it.
    pub fn merge(&mut self, other: &Self, place: impl Fn(Span) -> Option<Span>) {
        for ((span, is_else), has_run) in &other.pieces {
            if let Some(span) = place(*span) {
                *self.pieces.entry((span, *is_else)).or_default() |= has_run;
            }
        }
    }

    /// The places of the branches that have not run, in order. `None` if nothing at all was compared.
    pub fn unvalidated(&self) -> Option<Vec<Span>> {
        self.pieces.values().find(|has_run| **has_run)?;
        let mut missed = Vec::from_iter(self.pieces.iter().filter(|it| !it.1).map(|it| it.0.0));
        missed.cold_sort_by_key(|it| (it.file, it.start, std::cmp::Reverse(it.end)));
        missed.dedup_by(|inner, outer| inner.file == outer.file && inner.end <= outer.end);
        Some(missed)
    }
}
