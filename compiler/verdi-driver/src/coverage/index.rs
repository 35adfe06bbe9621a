//! Maps counts of Core's statements to places in the source, by spans.
//!
//! Core can have several *copies* of a piece of source, and their counts are added. A generic function has
//! one for each instance, and a proc that waits has one for each caller. The code that follows a wait is a
//! function that has the span of the wait. It has the rest of each block around the wait, and then the later
//! rounds of each loop around it. So a copy is identified by its function and by the loop that contains it.

use super::points::Points;
use super::source::CountSource;
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{ColdSort, Context, FuncId, Function, Program, Span};
use verdi_hir::hir::WaitFor;
use verdi_machine::StmtId;
use verdi_search::recording::{Class, Counts, Site, sites};

/// The statements of a program with their counts.
pub(super) struct Index {
    /// Sorted by span, function and position.
    stmts: Vec<Entry>,
    loops: Vec<Loop>,
    /// The spans of the properties.
    claimed: BTreeSet<Span>,
    /// The number of nodes of each kind.
    nodes: BTreeMap<SmolStr, u64>,
}

/// A statement.
#[derive(Clone, Copy)]
struct Entry {
    site: Site,
    func: u32,
    position: usize,
    /// The innermost loop around it, in [`Index::loops`].
    in_loop: Option<usize>,
    /// The wait that its function follows, or whose condition it tests.
    wait: Option<Span>,
    ran: u64,
    /// The same with the steps that were not enabled.
    tried: u64,
    entered: u64,
}

/// A loop of Core, or a round of a `loop`.
#[derive(Clone, Copy)]
struct Loop {
    span: Span,
    /// The innermost loop around it, in [`Index::loops`].
    outer: Option<usize>,
}

/// A copy of some source: its function, and the innermost loop around it.
type CopyId = (u32, Option<usize>);

/// Whether a span is within another.
pub(super) fn covers(outer: Span, inner: Span) -> bool {
    outer.file == inner.file && outer.start <= inner.start && inner.end <= outer.end
}

impl Index {
    /// Without counts, all are 0.
    pub(super) fn new(program: &Program, points: &Points, counts: Option<&Counts>) -> Self {
        let mut index = Self {
            stmts: Vec::new(),
            loops: Vec::new(),
            claimed: program.properties.values().map(|property| property.span).collect(),
            nodes: program.kinds.values().map(|kind| (kind.name.clone(), kind.nodes.len() as u64)).collect(),
        };
        let mut base = 0;
        for (func, function) in &program.functions {
            let counters = counts.map(|counts| Counters { counts, base });
            base += index.add_function(func.as_u32(), function, points, counters);
        }
        index.stmts.cold_sort_by_key(|entry| (entry.site.span, entry.func, entry.position));
        index
    }

    /// Adds the statements of a function that stand for the source. Returns the number of all its statements.
    fn add_function(
        &mut self,
        func: u32,
        function: &Function,
        points: &Points,
        counters: Option<Counters<'_>>,
    ) -> usize {
        let wait = Some(function.span).filter(|span| points.waits.contains_key(span));
        let mut insides: Vec<Inside> = Vec::new();
        for (position, site) in sites(function).into_iter().enumerate() {
            let around = site.parent.map_or_else(Inside::default, |parent| insides[parent]);
            let mut inside = around;
            // The handlers that end a wait have its span, and are tried for other events too. So only the
            // return with which a wait begins stands for it.
            let is_of_wait = points.waits.get(&site.span).is_some_and(|it| !matches!(it, WaitFor::Proc(_)));
            inside.is_end_of_wait |= is_of_wait && site.class == Class::Scope && wait.is_none();
            if site.class == Class::Loop || site.class == Class::Scope && points.loops.contains(&site.span) {
                inside.in_loop = Some(self.loops.len());
                self.loops.push(Loop { span: site.span, outer: around.in_loop });
            }
            insides.push(inside);
            if site.class == Class::Scope
                || around.is_end_of_wait
                || is_of_wait && site.class != Class::Return
            {
                continue;
            }
            let count =
                |of: fn(&Counts) -> &Vec<u64>| counters.map_or(0, |it| of(it.counts)[it.base + position]);
            let (ran, entered) = (count(|counts| &counts.ran), count(|counts| &counts.entered));
            let tried = ran + count(|counts| &counts.put_off);
            // What decides that a step is not enabled has run.
            let decides = function.context == Context::Pure || is_enabling(points, site.span);
            let ran = if decides { tried } else { ran };
            self.stmts.push(Entry {
                site,
                func,
                position,
                in_loop: around.in_loop,
                wait,
                ran,
                tried,
                entered,
            });
        }
        insides.len()
    }

    /// For the span of each statement, how often it ran.
    pub(super) fn by_span(&self) -> BTreeMap<Span, u64> {
        let mut found = BTreeMap::new();
        for same in self.stmts.chunk_by(|one, next| one.site.span == next.site.span) {
            let span = same[0].site.span;
            let mut copies: BTreeMap<CopyId, u64> = BTreeMap::new();
            // A wait counts when it begins, and not again when it ends.
            for entry in same.iter().filter(|it| it.wait != Some(span) || !self.is_resumed(it, span)) {
                let ran = copies.entry(self.copy(entry, span)).or_default();
                *ran = (*ran).max(entry.ran);
            }
            found.extend(copies.into_values().reduce(|a, b| a + b).map(|ran| (span, ran)));
        }
        found
    }

    /// The count of a place in the source; `None` if the program does not contain it.
    pub(super) fn count(&self, counter: &CountSource) -> Option<u64> {
        match counter {
            CountSource::Within(span) => self.firsts(*span).map(|entry| entry.ran).reduce(|a, b| a + b),
            CountSource::Tried(span) => self.firsts(*span).map(|entry| entry.tried).reduce(|a, b| a + b),
            CountSource::Most(span) => self.firsts(*span).map(|entry| entry.ran).max(),
            CountSource::Assign(span, nth) => {
                self.nth_assigns(*span, *nth).map(|entry| entry.ran).reduce(|a, b| a + b)
            }
            CountSource::Return(span) => {
                self.exactly(*span, Class::Return).map(|entry| entry.ran).reduce(|a, b| a + b)
            }
            CountSource::Elements(span) => {
                self.exactly(*span, Class::Loop).map(|entry| entry.entered).reduce(|a, b| a + b)
            }
            CountSource::Claimed(span) => self.claimed.contains(span).then_some(1),
            CountSource::Nodes(kind) => self.nodes.get(kind).copied(),
            CountSource::Less(all, part) => Some(self.count(all)?.saturating_sub(self.count(part)?)),
            CountSource::First(counters) => counters.iter().find_map(|counter| self.count(counter)),
        }
    }

    /// The statements one of which runs if a place in the source does. There are none for a count that is
    /// fixed or computed.
    pub(super) fn statements(&self, counter: &CountSource) -> Vec<StmtId> {
        let id = |entry: &Entry| StmtId { func: FuncId::from_u32(entry.func), position: entry.position };
        match counter {
            CountSource::Within(span) | CountSource::Tried(span) | CountSource::Most(span) => {
                self.firsts(*span).map(id).collect()
            }
            CountSource::Assign(span, nth) => self.nth_assigns(*span, *nth).map(id).collect(),
            CountSource::Return(span) => self.exactly(*span, Class::Return).map(id).collect(),
            CountSource::Elements(span) => {
                let first_of_body = |entry: &Entry| StmtId { position: entry.position + 1, ..id(entry) };
                self.exactly(*span, Class::Loop).map(first_of_body).collect()
            }
            CountSource::First(counters) => {
                let first = counters.iter().find(|counter| self.count(counter).is_some());
                first.map(|counter| self.statements(counter)).unwrap_or_default()
            }
            CountSource::Claimed(_) | CountSource::Nodes(_) | CountSource::Less(..) => Vec::new(),
        }
    }

    /// The copy of the source in a span that a statement belongs to.
    fn copy(&self, entry: &Entry, span: Span) -> CopyId {
        let mut around = std::iter::successors(entry.in_loop, |at| self.loops[*at].outer);
        (entry.func, around.find(|at| !covers(span, self.loops[*at].span)))
    }

    /// Whether a statement belongs to a copy that begins in the middle of the span, at a wait.
    fn is_resumed(&self, entry: &Entry, span: Span) -> bool {
        entry.wait.is_some_and(|wait| covers(span, wait)) && self.copy(entry, span).1.is_none()
    }

    fn within(&self, span: Span) -> impl Iterator<Item = &Entry> {
        let begin =
            self.from(span).take_while(move |entry| entry.site.span.start < span.end.max(span.start + 1));
        begin.filter(move |entry| entry.site.span.end <= span.end)
    }

    /// The first statement of each copy of the source in a span.
    fn firsts(&self, span: Span) -> impl Iterator<Item = &Entry> {
        let mut firsts: BTreeMap<CopyId, &Entry> = BTreeMap::new();
        for entry in self.within(span).filter(|entry| !self.is_resumed(entry, span)) {
            let first = firsts.entry(self.copy(entry, span)).or_insert(entry);
            if entry.position < first.position {
                *first = entry;
            }
        }
        firsts.into_values()
    }

    /// The nth assignment with a span, in each copy.
    fn nth_assigns(&self, span: Span, nth: usize) -> impl Iterator<Item = &Entry> {
        let mut seen: BTreeMap<CopyId, usize> = BTreeMap::new();
        self.exactly(span, Class::Assign).filter(move |entry| {
            let seen = seen.entry(self.copy(entry, span)).or_default();
            *seen += 1;
            *seen == nth + 1
        })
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

/// The counters of a function.
#[derive(Clone, Copy)]
struct Counters<'a> {
    counts: &'a Counts,
    /// The position of the first.
    base: usize,
}

/// What is true of all statements inside another.
#[derive(Clone, Copy, Default)]
struct Inside {
    /// The innermost loop around them, in [`Index::loops`].
    in_loop: Option<usize>,
    /// Whether they are in a handler that the compiler has added to end a wait.
    is_end_of_wait: bool,
}

/// Whether a span is within one of [`Points::enabling`], which do not overlap.
fn is_enabling(points: &Points, span: Span) -> bool {
    let last = Span { end: u32::MAX, ..span };
    points.enabling.range(..=last).next_back().is_some_and(|condition| covers(*condition, span))
}
