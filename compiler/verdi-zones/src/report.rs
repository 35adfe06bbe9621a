//! Collects the findings of all searches of a request, and turns them into an outcome.

use crate::finding::Finding;
use crate::graph::{Graph, Start};
use crate::guard::Guard;
use crate::replay::run_of;
use crate::search::{Route, Search};
use crate::work::Halt;
use crate::{Obstacle, Progress, Request, decides};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{PropertyId, PropertyKind};
use verdi_explore::{Answer, Coverage, Limits, Outcome, Run, Stats, StopReason, Unknown};
use verdi_machine::platform::Instant;
use verdi_machine::{Milestones, World};

/// The result of a search with zones.
#[derive(Debug)]
pub struct Report {
    /// Its runs were replayed, but need not be the shortest. It counts zones in place of worlds. Properties
    /// that zones do not [decide](decides) are unknown.
    pub outcome: Outcome,
    /// Why zones cannot decide the rest. The outcome then counts as interrupted.
    pub obstacle: Option<Obstacle>,
    /// With [`Request::visits_all`], a world for each shape that was reached. Its instants, measured
    /// durations, countdowns and ages are placeholders.
    pub worlds: Vec<World>,
}

pub(crate) struct Results<'a> {
    pub(crate) request: &'a Request,
    /// The findings of exact zones and of confirmed routes. Verdicts rest on no others.
    pub(crate) real: BTreeSet<Finding>,
    /// Milestones that only an over-approximation has passed.
    pub(crate) possible: BTreeSet<Finding>,
    runs: BTreeMap<Finding, Run>,
    /// The properties for which the search goes on.
    wanted: Vec<PropertyId>,
    zones: usize,
    worlds: Vec<World>,
    /// It is made when the first search is complete.
    guard: Option<Guard>,
    began: Instant,
}

impl<'a> Results<'a> {
    pub(crate) fn new(request: &'a Request) -> Self {
        let properties = request.milestones.program().properties.iter();
        let mut wanted: Vec<PropertyId> =
            properties.filter(|(_, it)| decides(it.kind)).map(|(id, _)| id).collect();
        if wanted.iter().any(|id| !request.background.contains(id)) {
            wanted.retain(|id| !request.background.contains(id));
        }

        Self {
            request,
            real: BTreeSet::new(),
            possible: BTreeSet::new(),
            runs: BTreeMap::new(),
            wanted,
            zones: 0,
            worlds: Vec::new(),
            guard: None,
            began: Instant::now(),
        }
    }

    /// Adds a real finding.
    pub(crate) fn add(
        &mut self,
        graph: &mut Graph<'_, '_>,
        finding: Finding,
        route: Option<Route>,
    ) -> Result<(), Halt> {
        if let Some(route) = route.filter(|_| finding.has_run()) {
            self.runs.insert(finding, run_of(graph, &route, finding)?);
        }
        self.real.insert(finding);
        graph.known.insert(finding);
        Ok(())
    }

    /// Counts the zones of a search that has ended.
    pub(crate) fn count(&mut self, graph: &Graph<'_, '_>, search: &Search) {
        self.zones += search.zone_count();
        if self.request.visits_all {
            self.worlds
                .extend(search.shapes().map(|it| graph.machine.assemble(graph.shapes.instance(it).world)));
        }
    }

    /// Tests a complete search from some starts against real runs.
    pub(crate) fn test_pass(
        &mut self,
        graph: &mut Graph<'_, '_>,
        search: &mut Search,
        starts: &[Start],
    ) -> Result<(), Halt> {
        if !self.request.tests_passes || self.is_decided() {
            return Ok(());
        }
        self.guard.get_or_insert_with(|| Guard::new(graph.program)).test(graph, search, starts)
    }

    /// Whether some real run begins where no search has.
    pub(crate) fn has_untested_runs(&self) -> bool {
        self.guard.as_ref().is_some_and(Guard::has_runs)
    }

    pub(crate) fn is_decided(&self) -> bool {
        !self.request.visits_all
            && !self.runs.is_empty()
            && self.wanted.iter().all(|id| self.run_for(*id).is_some())
    }

    fn error_run(&self) -> Option<&Run> {
        self.runs.values().filter(|run| run.fault.is_some()).min_by_key(|run| run.choices.len())
    }

    fn run_for(&self, id: PropertyId) -> Option<&Run> {
        match self.request.milestones.program().properties[id].kind {
            PropertyKind::NoFault => self.error_run(),
            _ => self.runs.get(&Finding::Claim(id)),
        }
    }

    fn limits(&self) -> Limits {
        let mut limits = Limits::default();
        for finding in &self.real {
            match *finding {
                Finding::Error(horizon) => limits.error = limits.error.max(Some(horizon)),
                Finding::Bound(position) => limits.held_back.push(position),
                Finding::TooManyPackets => limits.packets = true,
                Finding::Constraint => limits.constraint = true,
                Finding::Claim(_)
                | Finding::ClaimError(_)
                | Finding::Milestone(_)
                | Finding::AfterChange(_) => {}
            }
        }
        limits
    }

    pub(crate) fn into_report(self, end: Result<(), Halt>, progress: Progress) -> Report {
        record(&self.request.milestones, &self.real);
        if let Some(milestones) = &self.request.possible {
            record(milestones, &(&self.real | &self.possible));
        }

        let (coverage, obstacle) = match end {
            _ if self.is_decided() => (Coverage::Decided, None),
            Ok(()) => (Coverage::Complete(self.limits()), None),
            Err(Halt::Stopped(reason)) => (Coverage::Stopped(reason), None),
            Err(Halt::Obstacle(obstacle)) => (Coverage::Stopped(StopReason::Interrupted), Some(obstacle)),
        };
        let stats = Stats {
            distinct: if self.zones > 0 { self.zones as u128 } else { progress.zones.into() },
            transitions: progress.steps.into(),
            bytes: progress.bytes,
            zone_work: progress.work,
            elapsed: self.began.elapsed(),
            ..Stats::default()
        };

        let properties = &self.request.milestones.program().properties;
        let answers = properties.iter().map(|(id, property)| match self.run_for(id) {
            Some(run) => Answer::Found(run.clone()),
            None if self.real.contains(&Finding::ClaimError(id)) => Answer::FAULTS,
            None if decides(property.kind) => Answer::NotFound,
            None => Answer::Unknown(Unknown::Leaves),
        });
        let has_no_fault = properties.values().any(|property| property.kind == PropertyKind::NoFault);
        let outcome = Outcome {
            answers: answers.collect(),
            fault: self.error_run().filter(|_| !has_no_fault).cloned(),
            coverage,
            stats,
        };
        Report { outcome, obstacle, worlds: self.worlds }
    }
}

fn record(milestones: &Milestones, findings: &BTreeSet<Finding>) {
    for finding in findings {
        match *finding {
            Finding::Milestone(flag) => milestones.set_flag(flag),
            Finding::AfterChange(flag) => milestones.set_flag_after_change(flag),
            _ => {}
        }
    }
}
