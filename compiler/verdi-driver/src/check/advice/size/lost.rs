//! Says what keeps a search from its reductions.

use super::Subject;
use crate::check::plan;
use crate::check::reductions::is_worthwhile;
use crate::check::request::Groups;
use crate::notes::{Line, Note, ReductionNote, SetupNote, SizeNote};
use verdi_core::reduce::{self, Reason};
use verdi_core::{KindId, Span};
use verdi_explore::{Feature, Options, Stats};
use verdi_machine::what_prevents_lazy_steps;

/// Notes on the lines and clauses that cost a reduction.
pub(super) fn lost_reductions(subject: Subject<'_>, stats: &Stats) -> Vec<Note> {
    lost_lazy_steps(subject, stats).into_iter().chain(lost_symmetry(subject)).collect()
}

fn lost_lazy_steps(subject: Subject<'_>, stats: &Stats) -> Option<Note> {
    if stats.reduced_waits.is_some_and(|reduced| reduced.is_eager) {
        return None;
    }
    let was_not_lazy = stats.reduced_waits.is_some_and(|reduced| !reduced.is_lazy);
    let Reason { span, text } =
        subject.reduces_waits().then(|| what_prevents_lazy_steps(subject.searched(), was_not_lazy))??;
    let line = (span != Span::default()).then(|| Line::of(subject.files, span, subject.span));
    Some(Note::Reduction(ReductionNote::NotLazy { line, reason: text }))
}

/// A note for each kind with several nodes that the program tells apart, or one for the clause that does.
fn lost_symmetry(subject: Subject<'_>) -> Vec<Note> {
    let Subject { program, reductions, request, files, span } = subject;
    let wanted = request.reductions;
    let has_several = program.kinds.values().any(|kind| kind.nodes.len() > 1);
    if !has_several || !request.is_fast() || wanted.symmetry == Groups::None {
        return Vec::new();
    }
    let options = reductions.applied_to(Options::default());
    let swapped = [options.symmetric, options.interchangeable, options.small_groups].concat();
    let plan = plan::of(program, request);
    if !plan.uses(Feature::Symmetry) {
        // Whoever has asked for symmetry gets this note from the reductions.
        let is_news = !wanted.asks_for_symmetry()
            && reduce::symmetry(program)
                .groups
                .iter()
                .any(|group| swapping(subject, group.kind, &swapped) != Swapping::Never);
        let by_clause = plan.left_out.iter().find(|left_out| {
            left_out.feature == Feature::Symmetry && left_out.obstacle == Feature::Beginning
        });
        return Vec::from_iter(by_clause.filter(|_| is_news).map(|left_out| {
            Note::Setup(SetupNote::LeftOut {
                features: vec![Feature::Symmetry],
                obstacle: left_out.obstacle,
                reason: left_out.reason,
            })
        }));
    }

    let is_lost = |kind: KindId| {
        let is_swapped = swapped.iter().flatten().any(|node| program.node_is(*node, kind));
        !is_swapped && swapping(subject, kind, &swapped) != Swapping::Never
    };
    if !program.kinds.iter().any(|(id, kind)| kind.nodes.len() > 1 && is_lost(id)) {
        return Vec::new();
    }

    let symmetry = reduce::symmetry(program);
    let note = |kind: KindId, reasons: &[Reason]| {
        if !is_lost(kind) {
            return None;
        }
        // A line of the check's own file is one that the user can change.
        let reason =
            reasons.iter().min_by_key(|it| (it.span.file != span.file, it.span == Span::default()))?;
        Some(Note::Size(SizeNote::NotSwapped {
            kind: program.kinds[kind].name.to_string(),
            line: Line::of(files, reason.span, span),
            reason: reason.text.clone(),
            needs_clause: swapping(subject, kind, &swapped) == Swapping::IfDeclared,
        }))
    };
    let refused = symmetry.refused.iter().filter_map(|refused| note(refused.kind, &refused.reasons));
    // A strict property may have faulted only because this attempt remembers too few instants.
    let forgets = program.clocks.as_ref().is_some_and(|clocks| clocks.memory.is_some());
    let with_provisos = symmetry
        .groups
        .iter()
        .filter(|group| !forgets && swapping(subject, group.kind, &swapped) == Swapping::Unasked);
    refused.chain(with_provisos.filter_map(|group| note(group.kind, &group.provisos))).collect()
}

/// Whether a search would swap the nodes of a kind, if nothing told them apart.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Swapping {
    /// It would not pay.
    Never,
    /// The check has to declare them `symmetric`.
    IfDeclared,
    Unasked,
}

/// `swapped` are the groups of nodes that the search may swap already.
fn swapping(subject: Subject<'_>, kind: KindId, swapped: &[Vec<u32>]) -> Swapping {
    let Subject { program, request, .. } = subject;
    let pays = is_worthwhile(swapped.iter().map(Vec::len).chain([program.kinds[kind].nodes.len()]));
    match request.reductions.symmetry {
        Groups::All => Swapping::Unasked,
        Groups::Worthwhile if pays => Swapping::Unasked,
        // With calls, two nodes are enough.
        _ if !pays && program.calls.is_none() => Swapping::Never,
        _ if program.symmetric.is_empty() && subject.swaps_unasked() => Swapping::Unasked,
        _ => Swapping::IfDeclared,
    }
}
