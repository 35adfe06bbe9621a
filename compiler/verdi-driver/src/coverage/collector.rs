//! Adds up the counts of several checks and makes the report.

mod lines;

use super::index::Index;
use super::points::{Points, system_of};
use super::report::{Branch, CoverageReport, Function, FunctionKind, RuleCount, Side, Traffic, TrafficKind};
use super::rules::rules;
use crate::session::Session;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{ColdSort, CtorRole, FuncId, Program};
use verdi_diagnostics::Span;
use verdi_hir::hir;
use verdi_search::recording::{CountedEvent, Counts};

/// How much of a check the second search explored.
#[derive(Clone, Copy, Debug)]
pub enum Exploration<'a> {
    /// All worlds.
    Whole(&'a Counts),
    /// Some worlds.
    Partly(&'a Counts),
    /// No world.
    Nothing,
}

impl<'a> Exploration<'a> {
    fn counts(self) -> Option<&'a Counts> {
        match self {
            Self::Whole(counts) | Self::Partly(counts) => Some(counts),
            Self::Nothing => None,
        }
    }
}

/// Adds up what the checks of a session run.
pub struct CoverageCollector {
    points: Points,
    heads: BTreeMap<Span, Option<Span>>,
    regions: BTreeMap<Span, u64>,
    /// How often each function ran; `None` if no check contains it.
    functions: Vec<Option<u64>>,
    branches: Vec<Vec<Option<u64>>>,
    /// The rules by network, place and name. Those that the compiler adds share their place.
    rules: BTreeMap<(String, Span, String), RuleCount>,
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
            functions: vec![None; points.functions.len()],
            branches: points.branches.iter().map(|branch| vec![None; branch.sides.len()]).collect(),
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
        self.add_functions(&index);
        self.add_rules(program, explored);
        self.add_branches(&index);
        self.add_traffic(session, check, program, explored);
        self.add_regions(&index);
    }

    fn add_functions(&mut self, index: &Index) {
        for (total, point) in self.functions.iter_mut().zip(&self.points.functions) {
            if let Some(ran) = index.count(&point.counter) {
                *total = Some(total.unwrap_or(0) + ran);
            }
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
        for count in rules(program, explored.counts()) {
            let key = (count.network.clone(), count.span, count.name.clone());
            let (fired, state) = (count.fired, count.state);
            let known = self.rules.entry(key).or_insert_with(|| RuleCount {
                bounds: Vec::new(),
                fired: 0,
                ..count.clone()
            });
            known.fired += fired;
            known.state = known.state.max(state);
            for bound in count.bounds {
                if !known.bounds.contains(&bound) {
                    known.bounds.push(bound);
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
        let messages = (0..).zip(&members.messages).filter(|(_, it)| it.role != CtorRole::Restart);
        for (tag, variant) in messages.filter(|(_, it)| self.points.is_own(it.span)) {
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
        for (point, total) in self.points.functions.iter().zip(&self.functions) {
            if let Some(ran) = *total {
                let (name, kind) = (point.name.clone(), point.kind);
                functions.push(Function { kind, name, span: point.span, whole: point.whole, ran });
            }
        }
        functions.cold_sort_by_key(|function| function.span);
        let branches = self.branches();
        CoverageReport {
            files: lines::files(session, &self.regions, &functions, &branches),
            functions,
            branches,
            rules: self.rules.into_values().collect(),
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
        branches.cold_sort_by_key(|branch| (branch.span, branch.word));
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
