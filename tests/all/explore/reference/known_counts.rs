//! Counts and lengths that can be computed by hand.

use crate::explore::reference::graph::Graph;
use crate::explore::reference::toys::{Grid, Philosophers};
use crate::explore::reference::{breadth_first, counting_all, depth_first, found, search};
use verdi_core::{PropertyId, PropertyKind};
use verdi_explore::{Coverage, Limits, Options};

#[test]
fn a_grid_of_counters() {
    let grid = Grid { goals: vec![9; 3], max: 5 };
    for options in [breadth_first(), depth_first()] {
        let stats = search(&grid, &options).stats;
        assert_eq!((stats.distinct, stats.transitions), (216, 3 * 5 * 36));
        assert_eq!(stats.levels, 16);
        assert_eq!(stats.queue, 0);
    }
}

#[test]
fn dining_philosophers() {
    // Cyclic strings over three letters in which "eating" is followed by "thinking": Pell-Lucas numbers.
    let (mut before, mut count) = (2, 6);
    for philosophers in 3..9 {
        (before, count) = (count, 2 * count + before);
        let table = Philosophers(philosophers);
        for options in [breadth_first(), depth_first()] {
            let outcome = search(&table, &counting_all(options));
            assert_eq!(outcome.stats.distinct, count);
            assert_eq!(outcome.coverage, Coverage::Complete(Limits::default()));
            assert!(found(&outcome.answers[1]).is_none());
        }
        let deadlock = search(&table, &breadth_first());
        assert_eq!(found(&deadlock.answers[0]).map(|run| run.choices.len()), Some(philosophers));
    }
}

#[test]
fn the_first_of_the_shortest_runs_is_reported() {
    let graph = Graph::of(5, &[(0, 1), (0, 2), (1, 3), (2, 4)]).with(PropertyKind::Invariant, &[3, 4]);
    let outcome = search(&graph, &breadth_first());
    let run = found(&outcome.answers[0]).map(|run| run.choices.clone());
    assert_eq!(
        run,
        Some(vec![
            crate::explore::reference::graph::choice(0, 1),
            crate::explore::reference::graph::choice(0, 3)
        ])
    );
    assert_eq!(outcome.coverage, Coverage::Decided);
}

#[test]
fn depth_is_the_length_of_the_shortest_run() {
    // Depth-first search takes the later step first, and so reaches world 1 first by the longer path. Worlds
    // 4 and 5 are behind it.
    let edges = [(0, 1), (0, 2), (2, 3), (3, 1), (1, 4), (4, 5)];
    for (depth, distinct, transitions, is_bounded) in [(0, 1, 0, true), (2, 5, 4, true), (3, 6, 6, false)] {
        let graph = Graph { depth_max: Some(depth), ..Graph::of(6, &edges) };
        for options in [breadth_first(), depth_first()] {
            let outcome = search(&graph, &options);
            assert_eq!((outcome.stats.distinct, outcome.stats.transitions), (distinct, transitions));
            assert_eq!(
                outcome.coverage,
                Coverage::Complete(Limits { depth: is_bounded, ..Limits::default() })
            );
        }
    }
}

#[test]
fn depth_first_goes_deep_before_it_goes_wide() {
    let line = (0..99).map(|at| (at, at + 1));
    let edges: Vec<(u32, u32)> = (100..150).map(|side| (0, side)).chain(line).collect();
    let graph = Graph::of(150, &edges).with(PropertyKind::Reach, &[99]);
    let outcome = search(&graph, &depth_first());
    assert_eq!((outcome.coverage, outcome.stats.queue), (Coverage::Decided, 51));
}

#[test]
fn self_loops_and_revisits_are_transitions() {
    let outcome = search(&Graph::of(2, &[(0, 0), (0, 1), (1, 0)]), &breadth_first());
    assert_eq!((outcome.stats.distinct, outcome.stats.transitions, outcome.stats.levels), (2, 3, 2));
}

#[test]
fn without_properties_everything_is_searched() {
    let outcome = search(&Graph::of(3, &[(0, 1), (1, 2)]), &breadth_first());
    assert_eq!(outcome.coverage, Coverage::Complete(Limits::default()));
    assert_eq!(outcome.stats.distinct, 3);
}

#[test]
fn a_background_property_is_evaluated_but_not_awaited() {
    let edges = [(0, 1), (1, 2), (2, 3)];
    let graph = |background: &[u32]| {
        let chain = Graph::of(4, &edges).with(PropertyKind::Invariant, &[1]);
        chain.with(PropertyKind::Invariant, background)
    };
    let background = [0, 1].map(PropertyId::from_u32);
    let options = |background: &[PropertyId]| Options { background: background.to_vec(), ..breadth_first() };
    let outcome = search(&graph(&[3]), &options(&background[1..]));
    assert_eq!((outcome.stats.distinct, outcome.coverage), (2, Coverage::Decided));
    let outcome = search(&graph(&[0]), &options(&background[1..]));
    assert!(outcome.answers.iter().all(|answer| found(answer).is_some()));
    let outcome = search(&graph(&[0]), &options(&background));
    assert_eq!(outcome.coverage, Coverage::Complete(Limits::default()));
}
