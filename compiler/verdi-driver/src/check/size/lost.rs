//! Says what keeps a search from its reductions.

use super::Subject;
use crate::check::plan;
use crate::check::request::Groups;
use crate::notes::{Line, Note};
use verdi_core::reduce::{self, Reason};
use verdi_core::{KindId, Span};
use verdi_explore::{Feature, Options, Plan, WaitReduction};
use verdi_machine::what_prevents_lazy_steps;

/// Notes on the lines and clauses that cost a reduction.
pub(super) fn lost_reductions(subject: Subject<'_>) -> Vec<Note> {
    lost_lazy_steps(subject).into_iter().chain(lost_symmetry(subject)).collect()
}

fn lost_lazy_steps(subject: Subject<'_>) -> Option<Note> {
    let is_wanted = subject.reductions.applied_to(Options::default()).reduces_waits != WaitReduction::Never;
    let Reason { span, text } = is_wanted.then(|| what_prevents_lazy_steps(subject.searched()))??;
    Some(Note::NotLazy { line: Line::of(subject.files, span, subject.span), reason: text })
}

/// A note for each kind with several nodes that the program tells apart, or one for the clause that does.
fn lost_symmetry(subject: Subject<'_>) -> Vec<Note> {
    let Subject { program, reductions, request, files, span } = subject;
    let wanted = request.reductions;
    let has_several = program.kinds.values().any(|kind| kind.nodes.len() > 1);
    if !has_several || !request.is_fast() || wanted.symmetry == Groups::None {
        return Vec::new();
    }
    let symmetry = reduce::symmetry(program);
    let plan = Plan::new(plan::features(program, request, wanted));
    let by_clause = plan.left_out.iter().find(|left_out| {
        left_out.feature == Feature::Symmetry
            && matches!(left_out.obstacle, Feature::Ordered | Feature::Beginning)
    });
    if let Some(left_out) = by_clause {
        // Whoever has asked for symmetry gets this note from the reductions.
        let is_news = !symmetry.groups.is_empty() && !wanted.asks_for_symmetry();
        return Vec::from_iter(is_news.then(|| Note::LeftOut {
            features: vec![Feature::Symmetry],
            obstacle: left_out.obstacle,
            reason: left_out.reason,
        }));
    }
    let options = reductions.applied_to(Options::default());
    let swapped = [options.symmetric, options.interchangeable, options.small_groups].concat().concat();
    let note = |kind: KindId, reasons: &[Reason]| {
        if swapped.iter().any(|node| program.node_is(*node, kind)) {
            return None;
        }
        // A line of the check's own file is one that the user can change.
        let reason =
            reasons.iter().min_by_key(|it| (it.span.file != span.file, it.span == Span::default()))?;
        Some(Note::NotSwapped {
            kind: program.kinds[kind].name.to_string(),
            line: Line::of(files, reason.span, span),
            reason: reason.text.clone(),
        })
    };
    let refused = symmetry.refused.iter().filter_map(|refused| note(refused.kind, &refused.reasons));
    // Two nodes may be left alone for another reason: it does not pay to swap them.
    let may_pay =
        symmetry.groups.iter().filter(|group| plan.uses(Feature::Symmetry) && group.nodes.len() > 2);
    refused.chain(may_pay.filter_map(|group| note(group.kind, &group.provisos))).collect()
}
