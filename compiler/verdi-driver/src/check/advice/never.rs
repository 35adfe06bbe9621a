//! Says what never happened in a search that has a pass.
//!
//! The engines of the search record the [milestones](Milestones) that they pass. `gaps` selects those of the
//! others that are worth mentioning: `live` tells it what constants switch off, and `events` what the check
//! excludes. `skipped_rows` reports the updates of a database that had no effect.

pub(in crate::check) mod events;
mod gaps;
mod live;
pub(crate) mod skipped_rows;

use crate::check::result::SearchResult;
use crate::notes::{Cause, Gap, GapNote, Note};
use crate::results::Row;
use crate::session::Session;
use indexmap::{IndexMap, IndexSet};
use std::collections::BTreeSet;
use verdi_core::{Program, Ty};
use verdi_explore::{Coverage, Limits, Options};
use verdi_hir::hir;
use verdi_hir::visit::{TreeNode, preorder};
use verdi_machine::{Milestone, Milestones, StmtId};

/// What is known of the milestones after a search.
pub(crate) struct Record<'a> {
    pub(crate) milestones: &'a Milestones,
    pub(crate) passed: BTreeSet<Milestone>,
    /// The premises that were true in a world that has changed.
    pub(crate) after_change: BTreeSet<Milestone>,
    /// Those whose flags may depend on the threads, or that only abstract worlds have passed. They count
    /// neither as passed nor as missed.
    unknown: BTreeSet<Milestone>,
}

impl<'a> Record<'a> {
    /// `None` if the search has recorded nothing.
    pub(crate) fn of(result: &'a SearchResult) -> Option<Self> {
        let recording = result.recording.as_ref()?;
        let milestones: &Milestones = &recording.milestones;
        let program = milestones.program();
        let stats = &result.outcome.stats;
        let mut unknown =
            if stats.is_abstract || stats.counts_zones { recording.unconfirmed() } else { BTreeSet::new() };
        if recording.tries_packets {
            // A small search has one thread, so a handler that nothing has run is the same every time.
            let may_vary = stats.dead_packets > 0 || stats.distinct > Options::default().parents_max.into();
            for func in program.with_callees(program.kinds.values().filter_map(|kind| kind.on_message)) {
                for (position, stmt) in program.functions[func].body.walk().enumerate() {
                    unknown.extend(milestones.at(func, stmt));
                    unknown.extend(may_vary.then_some(Milestone::Ran(StmtId { func, position })));
                }
            }
            for (id, rule) in &program.network.rules {
                if rule.binders.iter().any(|binder| binder.ty == program.special.packet) {
                    unknown.extend([Milestone::GuardHeld(id), Milestone::RuleRan(id)]);
                }
            }
        }

        let mut passed = &recording.real(Milestones::passed) - &unknown;
        let mut after_change = recording.real(Milestones::passed_after_change);
        for of_graph in &result.graph.milestones {
            // That search also takes steps that bounds forbid.
            let settled = program.properties.values().filter(|property| property.kind.is_settled());
            let claims =
                program.with_callees(settled.flat_map(|property| &property.parts).map(|part| part.func));
            passed.extend(
                of_graph
                    .passed()
                    .into_iter()
                    .filter(|it| matches!(it, Milestone::Ran(stmt) if claims.contains(&stmt.func))),
            );
            after_change.extend(of_graph.passed_after_change());
        }
        Some(Self { milestones, passed, after_change, unknown })
    }

    pub(crate) fn has_missed(&self, milestone: Milestone) -> bool {
        !self.passed.contains(&milestone) && !self.unknown.contains(&milestone)
    }
}

/// A note for each cause of what never happened. `rows` are the verdicts of the search.
pub(in crate::check) fn notes(
    session: &Session,
    check: &hir::Check,
    result: &SearchResult,
    rows: &[Row],
) -> Vec<Note> {
    let (Some(record), Coverage::Complete(limits)) = (Record::of(result), &result.outcome.coverage) else {
        return Vec::new();
    };
    let program: &Program = record.milestones.program();
    let passes = || rows.iter().filter(|row| row.verdict.is_pass());
    // A handler that faults has run, but has not come to its milestone.
    if passes().next().is_none() || result.outcome.has_fault(program) {
        return Vec::new();
    }

    let mut found = Vec::new();
    let linearizable = program.observers.values().filter(|observer| observer.specification().is_some());
    let mut linearizable = linearizable.map(|observer| &program.properties[observer.property]);
    if linearizable.any(|property| passes().any(|row| property.name == row.property))
        && record.has_missed(Milestone::Overlap)
    {
        match (callers(program), &check.clients) {
            (2.., _) => found.push((Gap::Overlap, None)),
            (_, None) => found.push((Gap::Overlap, Some(Cause::OneCaller))),
            // The check asks for this.
            (_, Some(_)) => {}
        }
    }
    found.extend(gaps::find(session, check, &record));
    if has_check_with_timeouts(session, check) {
        found.retain(|(_, cause)| !matches!(cause, Some(Cause::NoTimeouts { .. })));
    }
    let general = tight_bounds(program, limits);
    let mut by_cause: IndexMap<Option<Cause>, IndexSet<Gap>> = IndexMap::new();
    for (gap, cause) in found {
        by_cause.entry(cause.or_else(|| general.clone())).or_default().insert(gap);
    }
    let note = |(cause, gaps): (Option<Cause>, IndexSet<Gap>)| {
        Note::Gap(GapNote::NeverHappened { gaps: gaps.into_iter().collect(), cause })
    };

    let mut notes = skipped_rows::notes(&record);
    notes.extend(by_cause.into_iter().map(note));
    notes
}

/// Whether timers fire in another check of the same system.
fn has_check_with_timeouts(session: &Session, check: &hir::Check) -> bool {
    let program = &session.program;
    let system = program.system_of(&check.subject);
    let has_timeouts = |other: &hir::Check| {
        let mut has_rule = false;
        for rule in other.network.iter().flat_map(|id| &program.networks[*id].rules) {
            preorder(&rule.body.body, |node| {
                has_rule |= matches!(
                    node,
                    TreeNode::Stmt(hir::Stmt { kind: hir::StmtKind::Fire(hir::Fire::Timeout { .. }), .. })
                );
            });
        }
        has_rule || other.clocks.is_some()
    };
    let mut others = session.checks().filter(|other| !std::ptr::eq(*other, check));
    system.is_some() && others.any(|other| program.system_of(&other.subject) == system && has_timeouts(other))
}

/// The note for a check that claims `linearizable` and has no clause `clients`. It needs no search.
pub(crate) fn lone_caller(check: &hir::Check, program: &Program) -> Option<Note> {
    let is_linearizable = program.observers.values().any(|observer| observer.specification().is_some());
    (is_linearizable && check.clients.is_none()).then(|| {
        Note::Gap(GapNote::NeverHappened { gaps: vec![Gap::Overlap], cause: Some(Cause::OneCaller) })
    })
}

/// The number of callers that send inputs.
fn callers(program: &Program) -> usize {
    let offered = Ty::List(program.special.invocation);
    let lists = program.consts.values().filter(|constant| *program.types.get(constant.ty) == offered);
    let invocations = lists.flat_map(|list| list.value.as_list().iter());
    invocations.map(|invocation| invocation.fields()[0].as_caller()).collect::<BTreeSet<u32>>().len()
}

/// The bounds other than 0 that have prevented steps, or else the constraint if it has.
fn tight_bounds(program: &Program, limits: &Limits) -> Option<Cause> {
    let bounds = limits.held_back.iter().map(|at| &program.bounds[*at]).filter(|bound| bound.limit > 0);
    let rules = bounds.map(|bound| {
        let only = bound.only.as_ref().map(|only| format!(" {}", only.name)).unwrap_or_default();
        format!("{}{only}", program.network.rules[bound.rule].name)
    });
    let mut names: IndexSet<String> = rules.collect();
    names.extend(limits.packets.then(|| "packets".to_owned()));
    names.extend(limits.depth.then(|| "depth".to_owned()));
    let bounds = (!names.is_empty()).then(|| Cause::Bounds(names.into_iter().collect()));
    bounds.or(limits.constraint.then_some(Cause::Constraint))
}
