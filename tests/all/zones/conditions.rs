//! The programs that each depend on one condition of soundness. These tests take no shard.

use std::fs::read_to_string;

use verdi_tests::{models, programs};
use verdi_zones::Reason;

use super::compare::{Effort, Extent, compare};
use super::ticks::Ticks;
use super::{STRATEGIES, assert_none, in_suite, request_for, search, surprises};

const EFFORT: Effort = Effort { worlds_max: 2_000, work_max: 1_000_000_000 };

#[test]
fn each_strategy_is_right() {
    let files = programs("tests/suite/zones/conditions");
    assert!(files.len() >= 6);

    let mut failures = Vec::new();
    for (title, program) in files.iter().flat_map(|path| models::as_written(path)) {
        for strategy in STRATEGIES {
            let (report, _) = search(&request_for(&program, strategy), EFFORT.work_max);
            failures
                .extend(surprises(&program, &report).iter().map(|it| format!("{title}: {strategy:?}: {it}")));
        }

        let comparison = compare(&program, EFFORT);
        failures.extend(comparison.differences.iter().map(|it| format!("{title}: {it}")));
        if comparison.extent != Extent::Whole {
            failures.push(format!("{title}: the extent of the comparison is {:?}", comparison.extent));
        }
    }
    assert_none(&failures);
}

#[test]
fn each_obstacle_names_its_line() {
    let path = in_suite("obstacles.verdi");
    let text = read_to_string(&path).unwrap();
    let marks = text.lines().enumerate().filter_map(|(before, line)| {
        Some(format!("{} in line {}", line.split_once("// obstacle: ")?.1, before + 1))
    });
    let marks: Vec<String> = marks.collect();
    let checks = models::as_written(&path);
    assert_eq!(checks.len(), marks.len());

    let mut failures = Vec::new();
    for ((title, program), mark) in checks.iter().zip(&marks) {
        for strategy in STRATEGIES {
            let (report, _) = search(&request_for(program, strategy), EFFORT.work_max);
            let found = report.obstacle.map(|it| {
                let before = text.bytes().take(it.span.start as usize).filter(|byte| *byte == b'\n').count();
                format!("{:?} in line {}", it.reason, before + 1)
            });
            if found.as_ref() != Some(mark) || !report.outcome.is_stopped() {
                failures.push(format!("{title}: {strategy:?}: {found:?} instead of {mark}"));
            }
        }
    }
    assert_none(&failures);
}

/// No program of the suite can state this verdict, which is `inconclusive`.
#[test]
fn a_stop_of_time_is_no_pass() {
    let checks = models::of_text(
        r#"system Spin {
          node N {
            timer ping
            timer pong
            on start { start ping after 1s }
            on timeout ping { start pong after 0s }
            on timeout pong { start ping after 0s }
          }
        }

        check "two timers start each other" Spin {
          under async
          clocks(late: 0s)
          holds no_fault
        }"#,
    );
    let program = &checks[0].1;
    assert!(Ticks::search(program, EFFORT.worlds_max).time_stops);

    for strategy in STRATEGIES {
        let (report, _) = search(&request_for(program, strategy), EFFORT.work_max);
        assert_eq!(report.obstacle.map(|it| it.reason), Some(Reason::Standstill), "{strategy:?}");
    }
}
