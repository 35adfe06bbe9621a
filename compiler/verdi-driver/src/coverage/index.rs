//! Maps counts of Core's statements to places in the source, by spans.

use std::collections::BTreeMap;
use verdi_core::{CONTINUATION, Program, Span};
use verdi_search::recording::Counts;
use verdi_search::recording::{Class, Site, sites};

/// How to derive the count of a place in the source from Core.
#[derive(Clone, Debug)]
pub(super) enum CountSource {
    /// The count of the first statement within the span, because lowering keeps the order of evaluation. Counts of
    /// several instances of a generic function are added.
    Within(Span),
    /// Like `Within`, but takes the maximum over several functions for the same source.
    Most(Span),
    /// The count of the nth assignment with exactly this span.
    Assign(Span, usize),
    /// The count of the return with exactly this span.
    Return(Span),
    /// The number of elements that the loop over this expression took.
    Elements(Span),
    /// The difference of two counts.
    Less(Box<CountSource>, Box<CountSource>),
    /// The first of these that exists.
    First(Vec<CountSource>),
}

/// The statements of a program with their counts.
pub(super) struct Index {
    /// Sorted by span, function and position.
    stmts: Vec<Entry>,
}

/// A statement.
#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub(super) site: Site,
    func: u32,
    position: usize,
    /// Whether it is in the code that follows a wait. That begins in the middle of the source, and may have it several times.
    is_continued: bool,
    pub(super) ran: u64,
    entered: u64,
}

impl Index {
    /// Without counts, all are 0.
    pub(super) fn new(program: &Program, counts: Option<&Counts>) -> Self {
        let mut stmts = Vec::new();
        for (func, function) in &program.functions {
            let is_continued = function.name.contains(CONTINUATION);
            for (position, site) in sites(function).into_iter().enumerate() {
                let at = stmts.len();
                let count = |of: fn(&Counts) -> &Vec<u64>| counts.map_or(0, |counts| of(counts)[at]);
                let (ran, entered) = (count(|counts| &counts.ran), count(|counts| &counts.entered));
                stmts.push(Entry { site, func: func.as_u32(), position, is_continued, ran, entered });
            }
        }
        stmts.retain(|entry| entry.site.class != Class::Scope);
        stmts.sort_by_key(|entry| (entry.site.span, entry.func, entry.position));
        Self { stmts }
    }

    /// All statements, sorted by span.
    pub(super) fn stmts(&self) -> &[Entry] {
        &self.stmts
    }

    /// The count of a place in the source; `None` if the program does not contain it.
    pub(super) fn count(&self, counter: &CountSource) -> Option<u64> {
        match counter {
            // Around a wait, it is known how often code began, and otherwise only whether it ran.
            CountSource::Within(span) if self.is_continued(counter) => {
                let began = self.firsts(*span).map_or(0, |ran| ran.into_values().sum());
                if began > 0 { Some(began) } else { self.within(*span).map(|entry| entry.ran).max() }
            }
            CountSource::Assign(..) | CountSource::Less(..) if self.is_continued(counter) => None,
            CountSource::Within(span) => self.firsts(*span).map(|ran| ran.into_values().sum()),
            CountSource::Most(span) => self.firsts(*span).and_then(|ran| ran.into_values().max()),
            CountSource::Assign(span, nth) => self.nth_assign(*span, *nth),
            CountSource::Return(span) => {
                self.exactly(*span, Class::Return).map(|entry| entry.ran).reduce(|a, b| a + b)
            }
            CountSource::Elements(span) => {
                self.exactly(*span, Class::Loop).map(|entry| entry.entered).reduce(|a, b| a + b)
            }
            CountSource::Less(all, part) => Some(self.count(all)?.saturating_sub(self.count(part)?)),
            CountSource::First(counters) => counters.iter().find_map(|counter| self.count(counter)),
        }
    }

    fn is_continued(&self, counter: &CountSource) -> bool {
        match counter {
            CountSource::Within(span)
            | CountSource::Most(span)
            | CountSource::Assign(span, _)
            | CountSource::Return(span)
            | CountSource::Elements(span) => self.within(*span).any(|entry| entry.is_continued),
            CountSource::Less(all, part) => self.is_continued(all) || self.is_continued(part),
            CountSource::First(counters) => counters.iter().any(|counter| self.is_continued(counter)),
        }
    }

    fn within(&self, span: Span) -> impl Iterator<Item = &Entry> {
        let begin =
            self.from(span).take_while(move |entry| entry.site.span.start < span.end.max(span.start + 1));
        begin.filter(move |entry| entry.site.span.end <= span.end)
    }

    /// For each function with statements within a span, the count of the first. What follows a wait is left out.
    fn firsts(&self, span: Span) -> Option<BTreeMap<u32, u64>> {
        let mut firsts: BTreeMap<u32, (usize, u64)> = BTreeMap::new();
        for entry in self.within(span).filter(|entry| !entry.is_continued) {
            let first = firsts.entry(entry.func).or_insert((entry.position, entry.ran));
            *first = (*first).min((entry.position, entry.ran));
        }
        (!firsts.is_empty()).then(|| firsts.into_iter().map(|(func, (_, ran))| (func, ran)).collect())
    }

    fn nth_assign(&self, span: Span, nth: usize) -> Option<u64> {
        let mut seen: BTreeMap<u32, usize> = BTreeMap::new();
        let assigns = self.exactly(span, Class::Assign).filter(|entry| {
            let seen = seen.entry(entry.func).or_default();
            *seen += 1;
            *seen == nth + 1
        });
        assigns.map(|entry| entry.ran).reduce(|a, b| a + b)
    }

    fn exactly(&self, span: Span, class: Class) -> impl Iterator<Item = &Entry> {
        let same = self.from(span).take_while(move |entry| entry.site.span.start == span.start);
        same.filter(move |entry| entry.site.span == span && entry.site.class == class)
    }

    /// The statements in the span's file that start at its start or later.
    fn from(&self, span: Span) -> impl Iterator<Item = &Entry> {
        let first = self
            .stmts
            .partition_point(|entry| (entry.site.span.file, entry.site.span.start) < (span.file, span.start));
        self.stmts[first..].iter().take_while(move |entry| entry.site.span.file == span.file)
    }
}
