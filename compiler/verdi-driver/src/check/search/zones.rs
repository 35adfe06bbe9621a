//! The search of a check with zones, within the limits of its request.

use super::recording::Recording;
use super::{Search, SearchResult, idle_bounds, implicit_no_fault, is_expected_run};
use crate::check::request::Request;
use crate::check::{plan, time};
use crate::notes::{Line, Note, RestartNote, TimeNote};
use std::sync::Arc;
use verdi_core::reduce::{self, Group};
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_explore::{Answer, Coverage, FaultSite, Feature, Outcome, Run, Stats, StopReason, Unknown};
use verdi_machine::Meter;
use verdi_zones::{Obstacle, Poll, Progress, Reason, Report, decides};

/// All that a thread needs to search with zones.
#[derive(Clone)]
pub(in crate::check) struct ZoneSearch {
    program: Arc<Program>,
    request: Request,
    /// The `no_fault` that the check does not name.
    implicit: Option<PropertyId>,
    work_max: u64,
    /// See [`verdi_zones::Request::tests_passes`].
    pub(in crate::check) tests_passes: bool,
}

/// What zones have found.
pub(in crate::check) struct ZoneOutcome {
    pub(in crate::check) outcome: Outcome,
    pub(in crate::check) obstacle: Option<Obstacle>,
    recording: Option<Recording>,
}

impl ZoneSearch {
    /// Searches on this thread. `pause` is called at the same points on every machine.
    pub(in crate::check) fn run(&self, pause: Poll<'_>) -> ZoneOutcome {
        let groups = self.groups(&self.program);
        if groups.iter().all(|group| group.provisos.is_empty()) {
            return self.run_on(&self.program, groups, 0, pause);
        }

        // Strict properties keep the symmetry, but may fault where those of the program do not.
        let strict = Arc::new(reduce::with_strict_properties(&self.program, &groups));
        let first = self.run_on(&strict, self.groups(&strict), 0, pause);
        if !first.may_have_faulty_claim(&strict) {
            return first;
        }
        self.run_on(&self.program, groups, first.outcome.stats.zone_work, pause)
    }

    /// Searches a program after some earlier work, with those of its groups that have no provisos.
    fn run_on(
        &self,
        program: &Arc<Program>,
        groups: Vec<Group>,
        earlier_work: u64,
        pause: Poll<'_>,
    ) -> ZoneOutcome {
        let base = &self.request.base;
        let recording = Recording::for_zones(program, &self.request);
        let request = verdi_zones::Request {
            possible: recording.of_abstract_worlds.get().cloned(),
            tests_passes: self.tests_passes,
            background: self.implicit.into_iter().collect(),
            groups: groups.into_iter().filter(|it| it.provisos.is_empty()).map(|it| it.nodes).collect(),
            ..verdi_zones::Request::new(Arc::clone(&recording.milestones))
        };

        let zones_max = base.worlds_max.unwrap_or(u64::MAX);
        let meter = Meter::new(base.budget.clone());
        let mut poll = |progress: Progress| -> Result<(), StopReason> {
            let progress = Progress { work: earlier_work + progress.work, ..progress };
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

        outcome.stats.zone_work += earlier_work;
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

    /// The groups of nodes that are interchangeable, as far as the flags allow any.
    fn groups(&self, program: &Program) -> Vec<Group> {
        let plan = plan::of(&self.program, &self.request);
        // Zones do not sort the queues of `ordered` again after a renaming.
        if self.request.reductions.are_final || !plan.uses(Feature::Symmetry) || program.ordered.is_some() {
            return Vec::new();
        }

        reduce::symmetry(program).into_all_groups(program)
    }
}

impl ZoneOutcome {
    /// Whether a runtime error of a property or of the constraint may have changed an answer.
    fn may_have_faulty_claim(&self, program: &Program) -> bool {
        let is_of_property = |answer: &Answer| {
            matches!(answer, Answer::Found(Run { fault: Some((_, FaultSite::Property(_))), .. }))
        };
        self.outcome.answers.contains(&Answer::FAULTS)
            || self.outcome.answers.iter().any(is_of_property)
            || program.constraint.is_some() && self.outcome.has_fault(program)
    }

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
        ZoneSearch {
            program: Arc::clone(program),
            request: self.request.clone(),
            implicit,
            work_max,
            tests_passes: true,
        }
    }

    pub(in crate::check) fn obstacle_note(self, obstacle: Obstacle) -> Note {
        if obstacle.reason == Reason::Uncovered {
            return Note::Restart(RestartNote::ZonesMissedWorld);
        }
        Note::Time(TimeNote::NoZones {
            line: Line::of(self.files, obstacle.span, self.check.span),
            reason: obstacle.reason,
        })
    }

    /// The result of a check of which only zones know anything.
    pub(in crate::check) fn result_of_zones(
        self,
        program: &Arc<Program>,
        zones: ZoneOutcome,
    ) -> SearchResult {
        let mut notes =
            Vec::from_iter(zones.refutes_claim(program).then_some(Note::Time(TimeNote::RunsOfZones)));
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
            notes.extend(self.unconfirmed_note(recording.milestones.program(), recording));
        }

        SearchResult { notes, recording, ..SearchResult::new(program, outcome) }
    }
}
