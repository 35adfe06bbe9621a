//! From counts of statements to counts of lines, and to code that never ran.

use crate::coverage::index::{Index, covers};
use crate::coverage::points::Points;
use crate::coverage::report::{Branch, FileCoverage, Function, FunctionKind, Mark};
use crate::session::Session;
use std::collections::{BTreeMap, BTreeSet};
use verdi_diagnostics::{FileId, Files, Span};

/// The counts of the user's code in one check, by spans.
pub(super) fn regions(
    index: &Index,
    points: &Points,
    heads: &BTreeMap<Span, Option<Span>>,
) -> BTreeMap<Span, u64> {
    let mut regions = index.by_span();
    regions.retain(|span, _| {
        let is_left_out =
            points.synthetic.contains(span) || points.uncounted.iter().any(|it| covers(*it, *span));
        points.is_own(*span) && !is_left_out && !is_test_of_head(heads, *span)
    });
    regions
}

/// Whether a span belongs to the tests that select a handler.
fn is_test_of_head(heads: &BTreeMap<Span, Option<Span>>, span: Span) -> bool {
    let last = Span { end: u32::MAX, ..span };
    let Some((head, guard)) = heads.range(..=last).next_back() else { return false };
    covers(*head, span) && !guard.is_some_and(|guard| covers(guard, span))
}

/// The coverage of each file that contains code.
pub(super) fn files(
    session: &Session,
    regions: &BTreeMap<Span, u64>,
    functions: &[Function],
    branches: &[Branch],
) -> Vec<FileCoverage> {
    let with_code: BTreeSet<FileId> = regions.keys().map(|span| span.file).collect();
    let file = |file: FileId| {
        let own: Vec<(Span, u64)> =
            regions.iter().filter(|(span, _)| span.file == file).map(|(span, ran)| (*span, *ran)).collect();
        let idle = functions.iter().filter(|function| function.ran == 0).map(|function| function.whole);
        let sides = branches.iter().flat_map(|branch| &branch.sides);
        let untaken =
            sides.filter(|side| side.taken == 0 && side.mark == Mark::NeverTaken).map(|side| side.span);
        let whole = idle.chain(untaken).filter(|span| span.file == file);
        let heads = functions.iter().filter(|function| function.kind == FunctionKind::Handler);
        let heads =
            heads.filter(|handler| handler.span.file == file).map(|handler| (handler.span, handler.ran));
        FileCoverage { file, lines: lines(&session.files, &own, heads), never: never(&own, whole) }
    };
    with_code.into_iter().map(file).collect()
}

fn lines(
    files: &Files,
    regions: &[(Span, u64)],
    heads: impl Iterator<Item = (Span, u64)>,
) -> Vec<(usize, u64)> {
    let line = |span: Span| files.position(span.file, span.start).0;
    let mut lines = BTreeMap::new();
    for (span, ran) in regions {
        let count: &mut u64 = lines.entry(line(*span)).or_default();
        *count = (*count).max(*ran);
    }
    // The guard of a handler runs more often than the handler.
    lines.extend(heads.map(|(span, ran)| (line(span), ran)));
    lines.into_iter().collect()
}

/// The code that never ran, adjacent and overlapping spans joined.
fn never(regions: &[(Span, u64)], whole: impl Iterator<Item = Span>) -> Vec<Span> {
    let ran: Vec<Span> = regions.iter().filter(|(_, ran)| *ran > 0).map(|(span, _)| *span).collect();
    let holds_something = |span: Span| {
        let first = ran.partition_point(|other| other.start < span.start);
        ran[first..].iter().take_while(|other| other.start < span.end).any(|other| covers(span, *other))
    };
    let idle = regions.iter().filter(|(_, ran)| *ran == 0).map(|(span, _)| *span);
    let mut idle: Vec<Span> = idle.filter(|span| !holds_something(*span)).chain(whole).collect();
    idle.sort_unstable();
    let mut joined: Vec<Span> = Vec::new();
    for span in idle {
        match joined.last_mut() {
            Some(last) if span.start <= last.end => last.end = last.end.max(span.end),
            _ => joined.push(span),
        }
    }
    joined
}
