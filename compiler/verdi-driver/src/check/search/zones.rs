//! The search of a check with zones, within the limits of its request.

use super::recording::Recording;
use super::setup::milestones_of;
use super::target::Target;
use super::task::Task;
use crate::Error;
use crate::check::entries::{Report, ZoneOutcome};
use std::sync::Arc;
use std::time::Duration;
use verdi_core::Program;
use verdi_core::reduce::{self, Group};
use verdi_explore::{Answer, Coverage, FaultSite, Feature, Outcome, Run, Stats, StopReason};
use verdi_machine::Meter;
use verdi_machine::platform::Instant;
use verdi_zones::Progress;

/// The time between two reports of progress.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// The variant without strict properties. These keep a symmetry, but may fault where those of the program do
/// not.
const PLAIN: usize = 1;

/// Searches with zones, up to so much work.
pub(in crate::check) async fn search(task: Task<'_>, work_max: u64) -> Result<Report, Error> {
    let target = &task.target;
    let groups = groups_of(target, &target.program);
    if task.variant == PLAIN || groups.iter().all(|group| group.provisos.is_empty()) {
        return Ok(Report::Zones(Box::new(search_in(&task, &target.program, groups, work_max).await)));
    }

    let strict = Arc::new(reduce::with_strict_properties(&target.program, &groups));
    let zones = search_in(&task, &strict, groups_of(target, &strict), work_max).await;
    Ok(if may_have_faulty_claim(&strict, &zones.outcome) {
        Report::Again(PLAIN)
    } else {
        Report::Zones(Box::new(zones))
    })
}

/// Searches a program with those of its groups that have no provisos.
async fn search_in(
    task: &Task<'_>,
    program: &Arc<Program>,
    groups: Vec<Group>,
    work_max: u64,
) -> ZoneOutcome {
    let request = &task.target.request;
    let base = &request.base;
    let recording = Recording::new(Arc::new(milestones_of(program, request)), false);
    let possible = recording.of_abstract_worlds.get_or_init(|| Arc::new(milestones_of(program, request)));
    let question = verdi_zones::Request {
        possible: Some(Arc::clone(possible)),
        tests_passes: request.trial_of_zones.is_none(),
        background: task.target.implicit.into_iter().collect(),
        groups: groups.into_iter().filter(|it| it.provisos.is_empty()).map(|it| it.nodes).collect(),
        ..verdi_zones::Request::new(Arc::clone(&recording.milestones))
    };

    let meter = Meter::new(base.budget.clone());
    let mut last_report = Instant::now();
    let mut poll = |Progress { work, zones, steps, bytes }| -> Result<(), StopReason> {
        if base.worlds_max.is_some_and(|max| zones > max) || work > work_max {
            return Err(StopReason::Worlds);
        }
        if base.memory_max.is_some_and(|max| bytes > max) {
            return Err(StopReason::Memory);
        }
        if last_report.elapsed() >= REPORT_INTERVAL {
            last_report = Instant::now();
            let counts = Stats { distinct: zones.into(), transitions: steps.into(), ..Stats::default() };
            (task.show)(&Stats { bytes, counts_zones: true, ..counts });
        }
        Ok(meter.poll()?)
    };

    let search = async { verdi_zones::search(&question, &task.desk.turn, &mut poll).await };
    match base.budget.spend_in_turns(search).await {
        Ok(verdi_zones::Report { mut outcome, obstacle, .. }) => {
            if obstacle.is_some() {
                outcome.coverage = Coverage::Stopped(StopReason::NeedsTicks);
            }
            ZoneOutcome { outcome, obstacle, recording: Some(Arc::new(recording)) }
        }
        Err(limit) => {
            let outcome = Outcome::stopped(program.properties.len(), limit.into(), Stats::default());
            ZoneOutcome { outcome, obstacle: None, recording: None }
        }
    }
}

/// The groups of nodes that are interchangeable, as far as the flags allow any.
fn groups_of(target: &Target, program: &Program) -> Vec<Group> {
    // Zones do not sort the queues of `ordered` again after a renaming.
    if target.request.reductions.are_final
        || !target.plan.uses(Feature::Symmetry)
        || program.ordered.is_some()
    {
        return Vec::new();
    }

    reduce::symmetry(program).into_all_groups(program)
}

/// Whether a runtime error of a property or of the constraint may have changed an answer.
fn may_have_faulty_claim(program: &Program, outcome: &Outcome) -> bool {
    let is_of_property = |answer: &Answer| {
        matches!(answer, Answer::Found(Run { fault: Some((_, FaultSite::Property(_))), .. }))
    };
    outcome.answers.contains(&Answer::FAULTS)
        || outcome.answers.iter().any(is_of_property)
        || program.constraint.is_some() && outcome.has_fault(program)
}
