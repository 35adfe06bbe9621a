//! The search with zones, called without the driver and limited by its counted work.

mod compare;
mod conditions;
mod durations;
mod sweeps;
mod ticks;
mod view;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use verdi_core::{Expect, Program, reduce};
use verdi_explore::{Answer, StopReason};
use verdi_machine::Milestones;
use verdi_tests::root;
use verdi_zones::{Progress, Report, Request, Strategy};

const STRATEGIES: [Strategy; 3] = [Strategy::Exact, Strategy::Approximate, Strategy::Auto];

fn in_suite(file: &str) -> PathBuf {
    root().join("tests/suite/zones").join(file)
}

fn milestones_of(program: &Program) -> Arc<Milestones> {
    Arc::new(Milestones::new(Arc::new(program.clone()), &BTreeSet::new()))
}

/// The interchangeable nodes whose order does not even matter to runtime errors.
fn groups_of(program: &Program) -> Vec<Vec<u32>> {
    let groups = reduce::symmetry(program).groups.into_iter();
    groups.filter(|group| group.provisos.is_empty()).map(|group| group.nodes).collect()
}

/// A request with symmetry.
fn request_for(program: &Program, strategy: Strategy) -> Request {
    Request { strategy, groups: groups_of(program), ..Request::new(milestones_of(program)) }
}

/// The report of a search, and its work up to the last poll.
fn search(request: &Request, work_max: u64) -> (Report, u64) {
    let mut work = 0;
    let mut poll = |progress: Progress| {
        work = progress.work;
        if work > work_max { Err(StopReason::Worlds) } else { Ok(()) }
    };
    let report = verdi_explore::run_alone(async |turn| verdi_zones::search(request, turn, &mut poll).await);
    (report, work)
}

/// How a report differs from the verdicts that its check states.
fn surprises(program: &Program, report: &Report) -> Vec<String> {
    if report.outcome.is_stopped() {
        return vec![format!("no verdict: {:?}, {:?}", report.outcome.coverage, report.obstacle)];
    }

    let mut found = Vec::new();
    for (property, answer) in program.properties.values().zip(&report.outcome.answers) {
        let needs_run = property.kind.is_reach() == (property.expect == Expect::Holds);
        if needs_run != matches!(answer, Answer::Found(_)) {
            found.push(format!("`{}` has the wrong verdict", property.name));
        }
    }
    found
}

#[track_caller]
fn assert_none(failures: &[String]) {
    assert!(failures.is_empty(), "{}\n\n{} failures", failures.join("\n\n"), failures.len());
}
