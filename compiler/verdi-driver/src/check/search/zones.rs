//! The search of a check with zones, within the limits of its request.

use super::recording::Recording;
use super::{GraphFindings, Search, SearchResult, idle_bounds, implicit_no_fault, is_expected_run};
use crate::check::request::Request;
use crate::check::{plan, time};
use crate::notes::{Line, Note};
use crate::options::ZoneUse;
use std::sync::Arc;
use verdi_core::{Program, PropertyId, PropertyKind, reduce};
use verdi_explore::{Answer, Coverage, Feature, Outcome, Plan, Stats, StopReason, Unknown};
use verdi_interp::Interp;
use verdi_machine::{Machine, Meter};
use verdi_zones::{Obstacle, Poll, Progress, Report, decides};

/// All that a thread needs to search with zones.
#[derive(Clone)]
pub(in crate::check) struct ZoneSearch {
    program: Arc<Program>,
    request: Request,
    /// The `no_fault` that the check does not name.
    implicit: Option<PropertyId>,
    work_max: u64,
}

/// What zones have found.
pub(in crate::check) struct ZoneOutcome {
    pub(in crate::check) outcome: Outcome,
    pub(in crate::check) obstacle: Option<Obstacle>,
    recording: Option<Recording>,
}

/// Checks that no other flag asks for what `--zones only` rules out.
pub(super) fn validate(request: &Request) -> anyhow::Result<()> {
    anyhow::ensure!(
        request.zones != ZoneUse::Only || request.is_exhaustive() && request.storage.is_in_memory(),
        "`--zones only` cannot be combined with random runs, `--swarm`, `--disk`, `--hosts` or checkpoints"
    );
    Ok(())
}

impl ZoneSearch {
    /// Searches on this thread. `pause` is called at the same points on every machine.
    pub(in crate::check) fn run(&self, pause: Poll<'_>) -> ZoneOutcome {
        let base = &self.request.base;
        let recording = Recording::for_zones(&self.program, &self.request);
        let request = verdi_zones::Request {
            possible: recording.of_abstract_worlds.get().cloned(),
            background: self.implicit.into_iter().collect(),
            groups: self.groups(),
            ..verdi_zones::Request::new(Arc::clone(&recording.milestones))
        };

        let zones_max = base.worlds_max.unwrap_or(u64::MAX);
        let meter = Meter::new(base.budget.clone());
        let mut poll = |progress: Progress| -> Result<(), StopReason> {
            if progress.zones > zones_max || progress.work > self.work_max {
                return Err(StopReason::Worlds);
            }
            if base.memory_max.is_some_and(|max| progress.bytes > max) {
                return Err(StopReason::Memory);
            }
            meter.poll()?;
            pause(progress)
        };
        let Report { mut outcome, obstacle, .. } =
            match base.budget.spend(|| verdi_zones::search(&request, &mut poll)) {
                Ok(report) => report,
                Err(limit) => return self.stopped(limit.into()),
            };

        if obstacle.is_some() {
            outcome.coverage = Coverage::Stopped(StopReason::NeedsTicks);
        }
        ZoneOutcome { outcome, obstacle, recording: Some(recording) }
    }

    /// The outcome of a search that has found nothing.
    pub(in crate::check) fn stopped(&self, reason: StopReason) -> ZoneOutcome {
        let outcome = Outcome::stopped(self.program.properties.len(), reason, Stats::default());
        ZoneOutcome { outcome, obstacle: None, recording: None }
    }

    /// The groups of nodes that are interchangeable without provisos, as far as the flags allow any.
    fn groups(&self) -> Vec<Vec<u32>> {
        let wanted = self.request.reductions;
        let plan = Plan::new(plan::features(&self.program, &self.request, wanted));
        if wanted.are_final || !plan.uses(Feature::Symmetry) {
            return Vec::new();
        }

        let groups = reduce::symmetry(&self.program).into_all_groups(&self.program);
        groups.into_iter().filter(|group| group.provisos.is_empty()).map(|group| group.nodes).collect()
    }
}

impl ZoneOutcome {
    /// Whether there is a run that the check does not expect.
    pub(in crate::check) fn refutes_claim(&self, program: &Program) -> bool {
        let mut answers = program.properties.values().zip(&self.outcome.answers);
        answers.any(|(property, answer)| matches!(answer, Answer::Found(_)) && !is_expected_run(property))
    }
}

impl Search<'_> {
    /// The search of a program with zones, which stops after some work.
    pub(in crate::check) fn zones(self, program: &Arc<Program>, work_max: u64) -> ZoneSearch {
        let implicit = implicit_no_fault(program, self.check);
        ZoneSearch { program: Arc::clone(program), request: self.request.clone(), implicit, work_max }
    }

    pub(in crate::check) fn obstacle_note(self, obstacle: Obstacle) -> Note {
        Note::NoZones { line: Line::of(self.files, obstacle.span, self.check.span), reason: obstacle.reason }
    }

    /// The result of a check of which only zones know anything.
    pub(in crate::check) fn result_of_zones(
        self,
        program: &Arc<Program>,
        zones: ZoneOutcome,
    ) -> SearchResult {
        let mut notes = Vec::from_iter(zones.refutes_claim(program).then_some(Note::RunsOfZones));
        let ZoneOutcome { mut outcome, obstacle, recording } = zones;
        outcome.stats.counts_zones = true;

        // Zones do not evaluate these properties, which may have runtime errors.
        let may_hide_errors = program.properties.values().any(|property| property.kind.needs_graph());
        for (property, answer) in program.properties.values().zip(&mut outcome.answers) {
            let is_doubtful =
                may_hide_errors && property.kind == PropertyKind::NoFault && *answer == Answer::NotFound;
            if is_doubtful || !decides(property.kind) {
                *answer = Answer::Unknown(Unknown::Stopped(StopReason::NeedsTicks));
            }
        }

        notes.extend(obstacle.map(|obstacle| self.obstacle_note(obstacle)));
        notes.extend(idle_bounds(program, self.request));
        notes.extend(time::standstill::notes(program, &outcome.coverage));
        if let (Some(recording), Coverage::Complete(_)) = (&recording, &outcome.coverage) {
            notes.extend(self.unconfirmed_note(program, recording));
        }

        SearchResult {
            machine: Machine::new(Interp::new(Arc::clone(program))),
            forgetful: None,
            graph: GraphFindings::default(),
            lacks_initial_world: false,
            standstill: None,
            outcome,
            notes,
            recording,
        }
    }
}
