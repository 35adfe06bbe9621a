//! A search that reaches a limit reports it, and does not claim to be complete.

use crate::explore::reference::toys::Grid;
use crate::explore::reference::{breadth_first, depth_first, search};
use std::time::{Duration, Instant};
use verdi_explore::{Coverage, Go, Limits, Options, Order, Outcome, StopReason, explore};
use verdi_machine::Budget;

/// A model with infinitely many worlds.
fn endless() -> Grid {
    Grid { goals: vec![u32::MAX; 3], max: u32::MAX }
}

fn assert_stopped(outcome: &Outcome, why: StopReason) {
    assert_eq!(outcome.coverage, Coverage::Stopped(why));
}

#[test]
fn at_the_limit_of_worlds() {
    for options in [breadth_first(), depth_first()] {
        let outcome = search(&endless(), &Options { worlds_max: Some(1000), ..options });
        assert_stopped(&outcome, StopReason::Worlds);
        assert_eq!(outcome.stats.distinct, 1000);
        assert!(outcome.stats.queue > 0);
    }
}

#[test]
fn a_limit_equal_to_the_number_of_worlds_stops_nothing() {
    let grid = Grid { goals: vec![9; 3], max: 3 };
    let with = |max| search(&grid, &Options { worlds_max: Some(max), ..breadth_first() });
    assert_eq!(with(64).coverage, Coverage::Complete(Limits::default()));
    assert_stopped(&with(63), StopReason::Worlds);
    assert_stopped(&with(0), StopReason::Worlds);
}

#[test]
fn at_the_limit_of_memory() {
    for options in [breadth_first(), depth_first()] {
        let outcome = search(&endless(), &Options { memory_max: Some(1 << 20), ..options });
        assert_stopped(&outcome, StopReason::Memory);
        // A world takes at least its key, its number and its parent; the estimate is at most a few times
        // that.
        let min = outcome.stats.visited() * (12 + size_of::<Vec<u32>>() as u64 + 4 + 8);
        assert!(min <= outcome.stats.bytes, "{:?}", outcome.stats);
        assert!(outcome.stats.bytes < 3 << 20, "{:?}", outcome.stats);
    }
}

#[test]
fn at_the_limit_of_time() {
    for search_order in [Order::BreadthFirst, Order::DepthFirst] {
        let until = Instant::now() + Duration::from_millis(20);
        let options = Options {
            search: search_order,
            budget: Budget { until: Some(until), ..Budget::default() },
            ..Options::default()
        };
        let outcome = search(&endless(), &options);
        assert_stopped(&outcome, StopReason::Time);
        assert!(Instant::now() >= until);
    }
}

#[test]
fn on_request() {
    for options in [breadth_first(), depth_first()] {
        let mut reports = Vec::new();
        let outcome = explore(&endless(), &options, &mut |stats| {
            reports.push(*stats);
            if reports.len() == 3 { Go::Stop } else { Go::On }
        });
        assert_stopped(&outcome, StopReason::Interrupted);
        assert_eq!(reports.len(), 3);
        assert!(reports.is_sorted_by(|a, b| a.transitions < b.transitions && a.distinct <= b.distinct));
        assert!(reports.is_sorted_by(|a, b| b.elapsed - a.elapsed >= Duration::from_millis(200)));
    }
}
