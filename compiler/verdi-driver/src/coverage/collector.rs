//! Adds up the counts of several checks and makes the report.

mod lines;

use super::index::Index;
use super::points::{Points, system_of};
use super::report::{Branch, CoverageReport, Function, FunctionKind, RuleCount, Side, Traffic, TrafficKind};
use super::rules::{is_ruled_out, rules, triggers};
use super::tally::{Exploration, RuleTally, Tally, TriggerSupport};
use crate::session::Session;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{FuncId, Program};
use verdi_diagnostics::Span;
use verdi_hir::hir;
use verdi_search::recording::CountedEvent;

/// Adds up what the checks of a session run.
pub struct CoverageCollector {
    pub(super) points: Points,
    heads: BTreeMap<Span, Option<Span>>,
    regions: BTreeMap<Span, u64>,
    pub(super) functions: Vec<Tally>,
    pub(super) trigger_support: Vec<TriggerSupport>,
    branches: Vec<Vec<Option<u64>>>,
    /// How often each implication was evaluated, and how often its left side was true.
    pub(super) implications: Vec<(Tally, u64)>,
    /// How often each `forall` drew from a collection, and how often the collection had elements.
    pub(super) draws: Vec<(Tally, u64)>,
    pub(super) rules: BTreeMap<(String, Span), RuleTally>,
    traffic: BTreeMap<Span, Traffic>,
    partial: Vec<String>,
}

impl CoverageCollector {
    /// Finds the places to count in a session; all counts are 0.
    pub fn new(session: &Session) -> Self {
        let points = Points::new(session);
        Self {
            heads: points.heads.iter().copied().collect(),
            regions: BTreeMap::new(),
            functions: vec![Tally::default(); points.functions.len()],
            trigger_support: vec![TriggerSupport::default(); points.functions.len()],
            branches: points.branches.iter().map(|branch| vec![None; branch.sides.len()]).collect(),
            implications: vec![Default::default(); points.implications.len()],
            draws: vec![Default::default(); points.draws.len()],
            rules: BTreeMap::new(),
            traffic: BTreeMap::new(),
            partial: Vec::new(),
            points,
        }
    }

    /// Adds the counts of a check.
    pub fn add(
        &mut self,
        session: &Session,
        check: &hir::Check,
        program: &Program,
        explored: Exploration<'_>,
    ) {
        let index = Index::new(program, &self.points, explored.counts());
        if !matches!(explored, Exploration::Whole(_)) {
            self.partial.push(check.title.to_string());
        }
        self.add_tallies(&index, program, explored);
        self.add_branches(&index);
        self.add_traffic(session, check, program, explored);
        self.add_regions(&index);
    }

    /// Adds only the counts of a check that warnings depend on.
    pub(super) fn add_for_warnings(&mut self, program: &Program, explored: Exploration<'_>) {
        let index = Index::new(program, &self.points, explored.counts());
        self.add_tallies(&index, program, explored);
    }

    fn add_tallies(&mut self, index: &Index, program: &Program, explored: Exploration<'_>) {
        self.add_functions(index, program, explored);
        let (implications, draws) = (self.points.implications.iter(), self.points.draws.iter());
        for ((tally, applied), point) in self.implications.iter_mut().zip(implications) {
            tally.add(index.count(&point.evaluated), explored, true);
            *applied += index.count(&point.applied).unwrap_or(0);
        }
        for ((tally, drawn), point) in self.draws.iter_mut().zip(draws) {
            tally.add(index.count(&point.evaluated), explored, true);
            *drawn += index.count(&point.drawn).unwrap_or(0);
        }
        self.add_rules(program, explored);
    }

    fn add_functions(&mut self, index: &Index, program: &Program, explored: Exploration<'_>) {
        let (possible, triggers) = (triggers(program, false), triggers(program, true));
        let inhabited = program.kinds.values().filter(|kind| !kind.nodes.is_empty());
        let handlers: BTreeSet<Span> =
            inhabited.flat_map(|kind| kind.handlers.iter().map(|handler| handler.span)).collect();
        for ((tally, support), point) in
            self.functions.iter_mut().zip(&mut self.trigger_support).zip(&self.points.functions)
        {
            let is_possible = point
                .trigger
                .is_none_or(|trigger| triggers.contains(&trigger) && handlers.contains(&point.span));
            let ran = index.count(&point.counter);
            if ran.is_some() {
                let never = point.trigger.filter(|trigger| !possible.contains(trigger));
                match never.filter(|_| handlers.contains(&point.span)) {
                    Some(_) => _ = support.denied.insert(program.network.name.to_string()),
                    None => support.given = true,
                }
            }
            tally.add(ran, explored, is_possible);
        }
    }

    fn add_branches(&mut self, index: &Index) {
        for (taken, point) in self.branches.iter_mut().zip(&self.points.branches) {
            for (taken, side) in taken.iter_mut().zip(&point.sides) {
                if let Some(ran) = index.count(&side.counter) {
                    *taken = Some(taken.unwrap_or(0) + ran);
                }
            }
        }
    }

    fn add_rules(&mut self, program: &Program, explored: Exploration<'_>) {
        for (id, count) in rules(program, explored.counts()) {
            let key = (count.network.clone(), count.span);
            let (fired, state) = (count.fired, count.state);
            let known = self.rules.entry(key).or_insert_with(|| RuleTally {
                count: RuleCount { bounds: Vec::new(), fired: 0, ..count.clone() },
                tally: Tally::default(),
                is_own: self.points.is_own_rule(program, id),
            });
            known.tally.add(Some(fired), explored, !is_ruled_out(program, id));
            known.count.fired += fired;
            known.count.state = known.count.state.max(state);
            for bound in count.bounds {
                if !known.count.bounds.contains(&bound) {
                    known.count.bounds.push(bound);
                }
            }
        }
    }

    fn add_traffic(
        &mut self,
        session: &Session,
        check: &hir::Check,
        program: &Program,
        explored: Exploration<'_>,
    ) {
        let Some(system) = system_of(&session.program, &check.subject) else { return };
        let members = &session.program.systems[system].members;
        let events = |is_match: &dyn Fn(&CountedEvent) -> bool| {
            let happened = explored.counts().into_iter().flat_map(|counts| &counts.happened);
            happened.filter(|(event, _)| is_match(event)).map(|(_, count)| count).sum::<u64>()
        };
        let taken = |takers: &BTreeSet<FuncId>, tag: u32| {
            events(
                &|event| matches!(event, CountedEvent::Taken(func, of) if *of == tag && takers.contains(func)),
            )
        };
        let takers =
            |of: fn(&verdi_core::Kind) -> Option<FuncId>| program.kinds.values().filter_map(of).collect();
        let (on_message, on_input) = (takers(|kind| kind.on_message), takers(|kind| kind.on_input));
        for (tag, variant) in (0..).zip(&members.messages).filter(|(_, it)| self.points.is_own(it.span)) {
            let traffic =
                self.traffic.entry(variant.span).or_insert_with(|| traffic(TrafficKind::Message, variant));
            traffic.sent += events(&|event| *event == CountedEvent::Sent(tag));
            traffic.arrived += events(&|event| *event == CountedEvent::Delivered(tag));
            traffic.taken += taken(&on_message, tag);
        }
        for (tag, variant) in (0..).zip(&members.inputs).filter(|(_, it)| self.points.is_own(it.span)) {
            let traffic =
                self.traffic.entry(variant.span).or_insert_with(|| traffic(TrafficKind::Input, variant));
            traffic.arrived += events(&|event| *event == CountedEvent::Given(tag));
            traffic.taken += taken(&on_input, tag);
        }
    }

    fn add_regions(&mut self, index: &Index) {
        let mut regions = lines::regions(index, &self.points, &self.heads);

        // The return of a proc that waits has the span of its name. A proc can run and never return.
        for point in self.points.functions.iter().filter(|point| point.kind == FunctionKind::Proc) {
            if let Some(ran) = regions.get_mut(&point.span).filter(|ran| **ran == 0) {
                *ran = index.count(&point.counter).unwrap_or(0);
            }
        }

        for (span, ran) in regions {
            *self.regions.entry(span).or_default() += ran;
        }
        for point in self.points.functions.iter().filter(|point| self.heads.contains_key(&point.span)) {
            if let Some(ran) = index.count(&point.counter) {
                *self.regions.entry(point.span).or_default() += ran;
            }
        }
    }

    /// The finished report.
    pub fn finish(self, session: &Session) -> CoverageReport {
        let mut functions: Vec<Function> = Vec::new();
        for (point, tally) in self.points.functions.iter().zip(&self.functions) {
            if let Some(ran) = tally.ran {
                let (name, kind) = (point.name.clone(), point.kind);
                functions.push(Function { kind, name, span: point.span, whole: point.whole, ran });
            }
        }
        functions.sort_by_key(|function| function.span);
        let branches = self.branches();
        CoverageReport {
            files: lines::files(session, &self.regions, &functions, &branches),
            functions,
            branches,
            rules: self.rules.into_values().map(|rule| rule.count).collect(),
            traffic: self.traffic.into_values().collect(),
            partial: self.partial,
        }
    }

    fn branches(&self) -> Vec<Branch> {
        let mut branches: Vec<Branch> = Vec::new();
        for (point, taken) in self.points.branches.iter().zip(&self.branches) {
            if taken.iter().all(Option::is_none) {
                continue;
            }
            let sides = point.sides.iter().zip(taken);
            let sides = sides.map(|(side, taken)| Side {
                span: side.span,
                taken: taken.unwrap_or(0),
                mark: side.mark,
            });
            let sides: Vec<Side> = sides.collect();
            let reached = sides.iter().any(|side| side.taken > 0) || self.ran(point.span);
            branches.push(Branch { word: point.word, span: point.span, sides, reached });
        }
        branches.sort_by_key(|branch| (branch.span, branch.word));
        branches
    }

    /// Whether anything within a span ran.
    fn ran(&self, span: Span) -> bool {
        let first = Span { end: span.start, ..span };
        let within =
            self.regions.range(first..).take_while(|(at, _)| at.file == span.file && at.start < span.end);
        within.into_iter().any(|(at, ran)| at.end <= span.end && *ran > 0)
    }
}

fn traffic(kind: TrafficKind, variant: &hir::Variant) -> Traffic {
    Traffic { kind, name: variant.name.to_string(), span: variant.span, sent: 0, arrived: 0, taken: 0 }
}
