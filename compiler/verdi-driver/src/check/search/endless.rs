//! Checks in which packets pile up or serials keep rising.

use super::Search;
use super::recording::{Recording, milestones_of};
use crate::check::advice::unbounded::unbounded_rules;
use crate::check::plan;
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::internal::assert_verified;
use crate::notes::{Line, Note, ReductionNote};
use indexmap::IndexSet;
use std::sync::Arc;
use verdi_core::reduce::{PacketUse, packet_uses, with_compacted_logs};
use verdi_core::{PacketStore, Program, Span};
use verdi_explore::{Coverage, Feature, Go, IfEndless, Options, Outcome, Rival, Stats};
use verdi_interp::Interp;
use verdi_machine::{Machine, Milestone};
use verdi_search::Searcher;

/// After an abstract search, one of exact worlds may visit so many times as many, within limits.
const EXACT_FACTOR: u64 = 8;
const EXACT_WORLDS_MIN: u64 = 10_000;
const EXACT_WORLDS_MAX: u64 = 100_000;

/// Whether all properties can be decided however many copies of packets there are.
pub(in crate::check) fn tolerates_piles(program: &Program, request: &Request) -> bool {
    let uses = packet_uses(program);
    plan::of(program, request).uses(Feature::Abstract)
        && program.network.packets == PacketStore::Bag
        && request.base.worlds_max.is_none()
        && !program.properties.values().any(|property| property.kind.needs_graph())
        && uses.properties.iter().chain([&uses.steps]).all(|it| *it != PacketUse::Count)
}

/// The most worlds of a further search of the same check, if the first one has shown that it would not end.
pub(crate) fn exact_worlds_max(first: &Stats) -> Option<u64> {
    first.is_abstract.then(|| (first.visited() * EXACT_FACTOR).clamp(EXACT_WORLDS_MIN, EXACT_WORLDS_MAX))
}

impl Search<'_> {
    /// Runs the fast search of a program with an abstract one beside it.
    pub(super) fn run_to_end(
        self,
        program: &Arc<Program>,
        reductions: &Reductions,
        recording: &Recording,
        rivals: &mut [&mut dyn Rival],
        options: &Options,
        progress: &mut dyn FnMut(&Stats) -> Go,
    ) -> (Outcome, Vec<Note>) {
        let compacted = with_compacted_logs(reductions.searched(program)).map(|compacted| {
            assert_verified(&compacted);
            recording.of_compacted.get_or_init(|| milestones_of(&Arc::new(compacted), self.request))
        });
        let searched = compacted.unwrap_or(&recording.milestones).program();

        let needs_graph = program.properties.values().any(|property| property.kind.needs_graph());
        let question = IfEndless {
            program: searched,
            reference: &|| Machine::without_keys(Interp::new(Arc::clone(searched))),
            is_likely: !unbounded_rules(searched).is_empty(),
            are_witnesses_real: &|| recording.unconfirmed().is_empty(),
            may_reduce: &|| {
                reductions.plan.uses(Feature::SecondTry)
                    && !needs_graph
                    && reductions.with_reduce(program, self.request, self.check.span).is_some()
            },
        };
        let scratch = || recording.of_abstract_worlds.get_or_init(|| milestones_of(searched, self.request));
        let (outcome, forgotten) = Searcher::recording(&recording.milestones)
            .fast_to_end(question, rivals, compacted, &scratch, options, progress);

        let Some(forgotten) = forgotten else { return (outcome, Vec::new()) };
        let mut notes = Vec::from_iter(forgotten.piles.then_some(Note::Reduction(ReductionNote::Piles)));
        let serials: IndexSet<String> = forgotten.serials.into_iter().map(|serial| serial.name).collect();
        notes.extend(serials.into_iter().map(|name| Note::Reduction(ReductionNote::Renumbered { name })));
        if matches!(outcome.coverage, Coverage::Complete(_)) {
            notes.extend(self.unconfirmed_note(searched, recording));
        }
        (outcome, notes)
    }

    /// The note on code in the check's file that only abstract worlds have come to.
    pub(super) fn unconfirmed_note(self, program: &Program, recording: &Recording) -> Option<Note> {
        let mut spans =
            Vec::from_iter(recording.unconfirmed().into_iter().filter_map(|it| span_of(program, it)));
        spans.retain(|span| span.file == self.check.span.file);
        spans.sort_unstable();

        let mut lines =
            Vec::from_iter(spans.into_iter().map(|span| Line::of(self.files, span, self.check.span)));
        lines.dedup();
        (!lines.is_empty()).then_some(Note::Reduction(ReductionNote::Unconfirmed { lines }))
    }
}

fn span_of(program: &Program, milestone: Milestone) -> Option<Span> {
    match milestone {
        Milestone::Handled(kind, handler) => Some(program.kinds[kind].handlers[handler].span),
        Milestone::WaitBegan(span) | Milestone::WaitAnswered(span) | Milestone::WaitResumed(span) => {
            Some(span)
        }
        Milestone::GuardHeld(rule) | Milestone::RuleRan(rule) => Some(program.network.rules[rule].span),
        Milestone::Ran(stmt) => Some(program.functions[stmt.func].body.walk().nth(stmt.position)?.span),
        Milestone::Overlap | Milestone::OperationAnswered => {
            let observer = program.observers.values().find(|observer| observer.specification().is_some())?;
            Some(program.properties[observer.property].span)
        }
        Milestone::Tick => Some(program.clocks.as_ref()?.span),
        Milestone::Started(..) | Milestone::Crashed(_) | Milestone::DeadlockLimit => None,
    }
}
