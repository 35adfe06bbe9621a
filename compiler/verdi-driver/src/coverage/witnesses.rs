//! Collects the witnesses that the searches of all checks have found.
//!
//! A claim needs a *witness*: something that put it to the test. A handler or a rule needs to run. Witnesses
//! are [milestones](Milestones) of the main search, so they cost no second search and change no reduction.
//!
//! `coverage/points/claims.rs` finds the places of the witnesses, and `coverage/vacuity.rs` warns about
//! claims that have none. `verdi-machine/src/milestones/premises.rs` records whether the left side of each
//! `==>` is true after the world has changed.

use super::index::Index;
use super::points::{FunctionPoint, Points};
use super::report::FunctionKind;
use super::rules::{Trigger, is_ruled_out, triggers};
use super::source::CountSource;
use crate::check::advice::never::{Record, skipped_rows};
use crate::check::result::SearchResult;
use crate::results::{CheckReport, Verdict};
use crate::session::Session;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use verdi_core::{Context, Eventuality, Expect, FuncId, Program, PropertyKind, Span};
use verdi_explore::Coverage;
use verdi_interp::Interp;
use verdi_machine::{Milestone, Milestones, StmtId};

/// What a place in a claim needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// The left side of `==>` is true in some world.
    Premise,
    /// It is true in a world whose declared fields differ from those of every initial world.
    PremiseAfterChange,
    /// The collection of a `forall` has an element.
    Element,
    /// An element passes the filter of a `forall`.
    Filter,
    /// The collection of a binder of a liveness property has an element.
    Binder,
    /// A case of a liveness property passes its filter.
    Case,
    /// A kind in an `exists`, a `count` or the like has a node.
    Node,
    /// The goal of `eventually` is false in an initial world.
    InitialWait,
    /// Some world has the left side of `~>` without the right one.
    TriggeredWait,
    /// The goal of another liveness property is false in some world.
    Wait,
    /// An `assert` of a monitor runs.
    Assertion,
    /// The handler of a monitor runs that may come to an `assert false`.
    MonitorHandler,
    /// An operation of `linearizable` is answered.
    Answer,
    /// Time passes.
    Tick,
}

/// What a search says about a witness. Several searches together say the greatest of these.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Status {
    /// No pass rests on the witness.
    #[default]
    Irrelevant,
    /// A complete search has none.
    Missing,
    /// The search cannot tell.
    Unknown,
    Found,
}

/// Whether the networks of the checks cause the event that a handler is for.
#[derive(Clone, Debug, Default)]
pub(super) struct TriggerSupport {
    /// Whether one of them does, or the handler runs inside another.
    pub(super) given: bool,
    /// The names of the networks that do not.
    pub(super) denied: BTreeSet<String>,
}

/// The witnesses of the checks of a session.
pub(crate) struct Witnesses {
    pub(crate) points: Arc<Points>,
    /// By the place, what it needs, and the property. Several properties may call one function.
    pub(super) claims: BTreeMap<(Span, Need, Span), Status>,
    /// By the place of a `settled`: the limits that have kept worlds from being settled.
    pub(super) unsettled_by: BTreeMap<Span, BTreeSet<String>>,
    /// By the place of a `settled` and the limits that prevent it: the titles of checks without a settled
    /// world. That depends on the bounds of a check, so no other check supplies this witness.
    pub(super) never_settled: BTreeMap<(Span, Vec<String>), Vec<String>>,
    /// For each of [`Points::functions`].
    pub(super) handlers: Vec<(Status, TriggerSupport)>,
    /// The user's rules, by the name of the network, and the place and name of the rule.
    pub(super) rules: BTreeMap<(String, Span, String), Status>,
}

/// The milestones of a program, with the statements that the witnesses at `points` need.
pub(crate) fn milestones(program: &Arc<Program>, points: &Points) -> Milestones {
    let index = Index::new(program, points, None);
    let handlers = points.functions.iter().filter(|point| is_handler(point));
    let of_handlers: Vec<CountSource> = handlers.map(|point| points.witness_of(point)).collect();
    let of_claims = points.claims.iter().flat_map(|point| [&point.evaluated, &point.witness]);
    let mut watched = skipped_rows::watched(program);
    watched.extend(of_handlers.iter().chain(of_claims).flat_map(|source| index.statements(source)));

    let implications = points.claims.iter().filter(|point| point.need == Need::Premise);
    let premises = implications.flat_map(|point| index.statements(&point.witness));
    let premises = premises.filter(|stmt| sees_world(program, *stmt)).collect();
    Milestones::new(Arc::clone(program), &watched)
        .with_premises(&premises, |it| Box::new(Interp::recording(it)))
}

/// Whether a statement runs only for claims. Handlers may call the other functions too, outside of any world.
fn sees_world(program: &Program, stmt: StmtId) -> bool {
    program.functions[stmt.func].context == Context::World
}

fn is_handler(point: &FunctionPoint) -> bool {
    point.kind == FunctionKind::Handler
}

/// The search of one check, as far as witnesses are concerned.
struct Evidence<'a> {
    program: &'a Program,
    index: Index,
    /// `None` if the search has recorded nothing, or was stopped.
    record: Option<Record<'a>>,
    is_complete: bool,
    report: &'a CheckReport,
}

impl Evidence<'_> {
    /// Whether one of some milestones was passed. If not, that counts only if it `is_needed`.
    fn status(&self, milestones: &[Milestone], is_needed: bool) -> Status {
        match &self.record {
            Some(record) if milestones.iter().any(|it| record.passed.contains(it)) => Status::Found,
            Some(record) if milestones.iter().all(|it| record.has_missed(*it)) => {
                self.found_if(false, is_needed)
            }
            Some(_) | None => Status::Unknown,
        }
    }

    fn found_if(&self, is_found: bool, is_needed: bool) -> Status {
        if is_found {
            Status::Found
        } else if is_needed && self.is_complete {
            Status::Missing
        } else {
            Status::Irrelevant
        }
    }

    /// Whether a place in the source has run. If some `own` functions have copies of it, only those count.
    fn status_at(&self, source: &CountSource, own: &BTreeSet<FuncId>, is_needed: bool) -> Status {
        match self.index.count(source) {
            None => Status::Irrelevant,
            Some(0) => {
                let mut copies = self.index.statements(source);
                if copies.iter().any(|stmt| own.contains(&stmt.func)) {
                    copies.retain(|stmt| own.contains(&stmt.func));
                }
                self.status(&Vec::from_iter(copies.into_iter().map(Milestone::Ran)), is_needed)
            }
            Some(_) => Status::Found,
        }
    }

    /// The functions that a property may run.
    fn functions_of(&self, property: Span) -> BTreeSet<FuncId> {
        let copies = self.program.properties.values().filter(|it| it.span == property);
        self.program.with_callees(copies.flat_map(|it| &it.parts).map(|part| part.func))
    }

    /// Whether a premise that was true has been so in a world that has changed.
    fn is_confirmed(&self, premise: &CountSource) -> bool {
        self.index.statements(premise).into_iter().any(|stmt| {
            !sees_world(self.program, stmt)
                || self.record.iter().any(|it| it.after_change.contains(&Milestone::Ran(stmt)))
        })
    }

    fn is_violated(&self, property: Span) -> bool {
        self.report.rows.iter().any(|row| row.span == property && row.verdict == Verdict::Violated)
    }

    fn passes(&self, property: Span) -> bool {
        self.report.rows.iter().any(|row| row.span == property && row.verdict.is_pass())
    }
}

/// Which handlers the events of a check can run.
struct Chances {
    of_network: BTreeSet<Trigger>,
    /// Without the events that the check rules out.
    of_check: BTreeSet<Trigger>,
    /// The handlers that no transformer wraps.
    outermost: BTreeSet<Span>,
}

impl Chances {
    fn new(program: &Program) -> Self {
        let inhabited = program.kinds.values().filter(|kind| !kind.nodes.is_empty());
        Self {
            of_network: triggers(program, false),
            of_check: triggers(program, true),
            outermost: inhabited.flat_map(|kind| &kind.handlers).map(|handler| handler.span).collect(),
        }
    }

    /// Whether the network lacks the event of a handler.
    fn is_denied(&self, handler: &FunctionPoint) -> bool {
        handler
            .trigger
            .is_some_and(|it| self.outermost.contains(&handler.span) && !self.of_network.contains(&it))
    }

    /// Whether the check is known to have the event of a handler.
    fn is_possible(&self, handler: &FunctionPoint) -> bool {
        handler.trigger.is_none_or(|it| self.outermost.contains(&handler.span) && self.of_check.contains(&it))
    }
}

impl Witnesses {
    pub(crate) fn new(session: &Session) -> Self {
        let points = Arc::new(Points::new(session));
        let handlers = vec![Default::default(); points.functions.len()];
        Self {
            points,
            claims: BTreeMap::new(),
            unsettled_by: BTreeMap::new(),
            never_settled: BTreeMap::new(),
            handlers,
            rules: BTreeMap::new(),
        }
    }

    /// Adds the witnesses of a check.
    pub(crate) fn add(&mut self, program: &Program, result: Option<&SearchResult>, report: &CheckReport) {
        let result = result.filter(|result| !result.outcome.is_stopped());
        let record = result.and_then(Record::of);
        let program = record.as_ref().map_or(program, |record| record.milestones.program());
        let is_complete =
            result.is_some_and(|result| matches!(result.outcome.coverage, Coverage::Complete(_)));
        let evidence =
            Evidence { program, index: Index::new(program, &self.points, None), record, is_complete, report };

        let has_fault = result.is_some_and(|result| result.outcome.has_fault(program));
        self.add_claims(&evidence);
        self.add_clauses(&evidence);
        self.add_handlers(&evidence, has_fault);
        if let Some(result) = result {
            self.add_claims_on_graph(&evidence, result);
        }
        self.add_rules(&evidence, has_fault);
    }

    /// Allows for a check that was not selected: it may have any witness that it does not rule out.
    pub(crate) fn allow_for(&mut self, program: &Program) {
        let passing = program.properties.values().filter(|property| property.expect != Expect::Violates);
        let claimed =
            BTreeSet::from_iter(passing.map(|it| it.span).chain(program.clocks.iter().map(|it| it.span)));
        for (_, status) in self.claims.iter_mut().filter(|((.., property), _)| claimed.contains(property)) {
            *status = Status::Unknown.max(*status);
        }

        let index = Index::new(program, &self.points, None);
        let chances = Chances::new(program);
        for ((status, support), point) in self.handlers.iter_mut().zip(&self.points.functions) {
            if is_handler(point) && index.count(&point.counter).is_some() && !chances.is_denied(point) {
                support.given = true;
                *status = Status::Unknown.max(*status);
            }
        }

        for (_, rule) in program.network.rules.iter().filter(|(id, _)| !is_ruled_out(program, *id)) {
            let key = (program.network.name.to_string(), rule.span, rule.name.to_string());
            self.rules.entry(key).and_modify(|status| *status = Status::Unknown.max(*status));
        }
    }

    fn merge(&mut self, source: Span, need: Need, property: Span, status: Status) {
        let known = self.claims.entry((source, need, property)).or_default();
        *known = status.max(*known);
    }

    fn add_claims(&mut self, evidence: &Evidence<'_>) {
        for point in &Arc::clone(&self.points).claims {
            let is_claimed = evidence.index.count(&CountSource::Claimed(point.property)).is_some();
            // The witness of a faulty variant says nothing about its fix.
            if !is_claimed || evidence.is_violated(point.property) {
                continue;
            }

            let own = evidence.functions_of(point.property);
            let is_needed = evidence.passes(point.property)
                && evidence.status_at(&point.evaluated, &own, true) == Status::Found;
            let status = evidence.status_at(&point.witness, &own, is_needed);
            self.merge(point.source, point.need, point.property, status);

            if point.need == Need::Premise {
                let after_change = match status {
                    // A world in which the claim fails need not be tried any further.
                    Status::Found => {
                        evidence.found_if(!is_needed || evidence.is_confirmed(&point.witness), true)
                    }
                    other => other,
                };
                self.merge(point.source, Need::PremiseAfterChange, point.property, after_change);
            }
        }
    }

    /// Liveness properties, and invariants of settled worlds.
    fn add_claims_on_graph(&mut self, evidence: &Evidence<'_>, result: &SearchResult) {
        let program = evidence.program;
        for (id, property) in &program.properties {
            let passes = evidence.passes(property.span) && self.points.is_own(property.span);
            if let Some(&word) = self.points.settled.get(&property.span).filter(|_| passes) {
                self.unsettled_by.entry(word).or_default().extend(result.graph.unsettled_by.iter().cloned());
                if !result.graph.has_settled_world {
                    let key = (word, result.graph.unsettled_by.clone());
                    self.never_settled.entry(key).or_default().push(evidence.report.name.clone());
                }
            }

            if let Some(&filter) = self.points.filters.get(&property.span) {
                let status = evidence.found_if(!property.parts.is_empty(), passes);
                self.merge(filter, Need::Case, property.span, status);
            }

            let need = match property.kind {
                _ if property.parts.is_empty() => continue,
                PropertyKind::Eventually(Eventuality::Once) => Need::InitialWait,
                PropertyKind::Eventually(_) => Need::Wait,
                PropertyKind::LeadsTo => Need::TriggeredWait,
                _ => continue,
            };
            self.merge(
                property.span,
                need,
                property.span,
                evidence.found_if(result.graph.awaited.contains(&id), passes),
            );
        }
    }

    /// `linearizable` and `clocks`.
    fn add_clauses(&mut self, evidence: &Evidence<'_>) {
        let program = evidence.program;
        for observer in program.observers.values().filter(|observer| observer.specification().is_some()) {
            let clause = program.properties[observer.property].span;
            self.merge(
                clause,
                Need::Answer,
                clause,
                evidence.status(&[Milestone::OperationAnswered], evidence.passes(clause)),
            );
        }

        if let Some(clocks) = program.clocks.as_ref().filter(|clocks| !program.never_fires(clocks.tick)) {
            let passes = evidence.report.rows.iter().any(|row| row.verdict.is_pass());
            self.merge(clocks.span, Need::Tick, clocks.span, evidence.status(&[Milestone::Tick], passes));
        }
    }

    fn add_handlers(&mut self, evidence: &Evidence<'_>, has_fault: bool) {
        let program = evidence.program;
        let chances = Chances::new(program);
        for ((status, support), point) in self.handlers.iter_mut().zip(&self.points.functions) {
            if !is_handler(point) || evidence.index.count(&point.counter).is_none() {
                continue;
            }
            if chances.is_denied(point) {
                support.denied.insert(program.network.name.to_string());
            } else {
                support.given = true;
            }

            let is_possible = chances.is_possible(point);
            let witness = self.points.witness_of(point);
            let may_fault_earlier = has_fault && witness != point.counter;
            *status = evidence
                .status_at(&witness, &BTreeSet::new(), is_possible && !may_fault_earlier)
                .max(*status);
        }
    }

    /// After a runtime error, a rule may have fired without coming to its end.
    fn add_rules(&mut self, evidence: &Evidence<'_>, has_fault: bool) {
        let program = evidence.program;
        for (id, rule) in &program.network.rules {
            if !self.points.is_own_rule(program, id) || program.start == Some(id) || program.passes_time(id) {
                continue;
            }
            let enabled =
                if rule.guard.is_some() { Milestone::GuardHeld(id) } else { Milestone::RuleRan(id) };
            let status = evidence.status(&[enabled], !is_ruled_out(program, id) && !has_fault);

            let known = self
                .rules
                .entry((program.network.name.to_string(), rule.span, rule.name.to_string()))
                .or_default();
            *known = status.max(*known);
        }
    }
}
