//! Compares the violations that are found in random graphs with the definition.

use super::Finding;
use super::graph::{Edge, Graph, OUTSIDE};
use super::labels::Labels;
use super::pending::Obligation;
use crate::progress::Progress;
use crate::{Go, Options, StopReason};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::time::Instant;
use verdi_core::Fairness::{self, None as Unfair, Strong, Weak};

/// A graph of worlds with these steps: from, label, to.
fn graph(worlds: u32, steps: &[(u32, u32, u32)], fairness: &[Fairness]) -> Graph {
    let mut graph = Graph::default();
    graph.labels = Labels::plain(fairness);
    for world in 0..worlds {
        let outgoing = steps.iter().filter(|(from, ..)| *from == world);
        graph.push(outgoing.map(|&(_, label, to)| Edge { label, to }));
    }
    graph
}

fn truth(worlds: u32, is: &[u32]) -> Vec<Option<bool>> {
    (0..worlds).map(|world| Some(is.contains(&world))).collect()
}

/// The lasso that was found for `p ~> q`, if any.
fn found(graph: &Graph, p: &[u32], q: &[u32]) -> Option<(Vec<u32>, usize)> {
    let worlds = graph.len() as u32;
    let (p, q) = (truth(worlds, p), truth(worlds, q));
    match find_violation(graph, &[Obligation { trigger: Some(&p), goal: &q }]) {
        Finding::Violation { labels, back, .. } => Some((labels, back)),
        Finding::None { .. } => None,
    }
}

#[test]
fn a_system_may_simply_stop() {
    let steps = [(0, 0, 1)];
    assert_eq!(found(&graph(2, &steps, &[Unfair]), &[0], &[1]), Some((vec![], 0)));
    assert_eq!(found(&graph(2, &steps, &[Weak]), &[0], &[1]), None);
}

#[test]
fn an_unfair_cycle_is_no_violation() {
    // The cycle never takes label 1, which would lead to `q`.
    let steps = [(0, 0, 1), (1, 0, 0), (0, 1, 2), (1, 1, 2)];
    assert_eq!(found(&graph(3, &steps, &[Unfair, Weak]), &[0], &[2]), None);
    // The label is enabled again and again, but not always: weak fairness is not enough.
    let steps = [(0, 0, 1), (1, 0, 0), (1, 1, 2)];
    assert_eq!(found(&graph(3, &steps, &[Weak, Weak]), &[0], &[2]), Some((vec![0, 0], 0)));
    assert_eq!(found(&graph(3, &steps, &[Weak, Strong]), &[0], &[2]), None);
}

#[test]
fn a_step_that_changes_nothing_is_taken() {
    let steps = [(0, 0, 0), (0, 1, 1)];
    assert_eq!(found(&graph(2, &steps, &[Weak, Unfair]), &[0], &[1]), Some((vec![0], 0)));
    assert_eq!(found(&graph(2, &steps, &[Strong, Weak]), &[0], &[1]), None);
}

#[test]
fn the_goal_may_hold_at_once_but_not_before() {
    let chain = [(0, 0, 1), (1, 0, 2)];
    let graph = graph(3, &chain, &[Weak]);
    assert_eq!(found(&graph, &[1], &[1]), None, "in the same world");
    assert_eq!(found(&graph, &[1], &[0]), Some((vec![0, 0], 2)), "`q` came before");
    assert_eq!(found(&graph, &[2], &[]), Some((vec![0, 0], 2)), "in the last world");
    assert_eq!(found(&graph, &[], &[]), None, "it is never triggered");
}

#[test]
fn a_cycle_takes_all_that_must_be_taken() {
    // Two cycles that share a world, each with a label of its own that is enabled there.
    let steps = [(0, 0, 1), (1, 2, 0), (0, 1, 2), (2, 2, 0)];
    let (labels, back) = found(&graph(3, &steps, &[Strong, Strong, Unfair]), &[0], &[]).unwrap();
    assert_eq!((labels, back), (vec![0, 2, 1, 2], 0));
    // Weak fairness is satisfied by a world in which the label is disabled.
    let (labels, _) = found(&graph(3, &steps, &[Weak, Weak, Unfair]), &[0], &[]).unwrap();
    assert_eq!(labels, [0, 2]);
}

#[test]
fn unexplored_steps_are_enabled_and_reported() {
    let mut graph = graph(1, &[(0, 0, OUTSIDE)], &[Weak]);
    let obligations = [Obligation { trigger: None, goal: &[Some(false)] }];
    assert_eq!(find_violation(&graph, &obligations), Finding::None { leaves: true });
    graph.labels = Labels::plain(&[Unfair]);
    assert_eq!(find_violation(&graph, &obligations), Finding::Violation { case: 0, labels: vec![], back: 0 });
}

#[test]
fn the_first_of_many_obligations_that_is_broken_is_found() {
    let graph = graph(3, &[(0, 0, 1), (1, 0, 2)], &[Weak]);
    let (early, late) = (truth(3, &[0]), truth(3, &[1]));
    let mut obligations = vec![Obligation { trigger: Some(&early), goal: &late }; 40];
    assert_eq!(find_violation(&graph, &obligations), Finding::None { leaves: false });
    for case in [39, 32, 31, 16, 15, 0] {
        obligations[case] = Obligation { trigger: Some(&late), goal: &early };
        assert_eq!(
            find_violation(&graph, &obligations),
            Finding::Violation { case, labels: vec![0, 0], back: 2 }
        );
    }
}

/// A random graph, and where `p` and `q` are.
#[derive(Clone, Debug)]
struct Case {
    worlds: u32,
    steps: Vec<(u32, u32, u32)>,
    fairness: Vec<Fairness>,
    p: Vec<u32>,
    q: Vec<u32>,
}

fn cases() -> impl Strategy<Value = Case> {
    (1..5_u32).prop_flat_map(|worlds| {
        let step = (0..worlds, 0..4_u32, 0..worlds);
        let fairness = prop_oneof![Just(Unfair), Just(Weak), Just(Strong)];
        (
            prop::collection::btree_set(step, 0..9),
            prop::collection::vec(fairness, 4),
            prop::collection::vec(0..worlds, 0..3),
            prop::collection::vec(0..worlds, 0..2),
        )
            .prop_map(move |(steps, fairness, p, q)| Case {
                worlds,
                steps: steps.into_iter().collect(),
                fairness,
                p,
                q,
            })
    })
}

impl Case {
    /// Numbers the worlds in breadth-first order, and removes unreachable ones.
    fn in_order(&self) -> Self {
        let mut order = vec![0];
        let mut at = 0;
        while let Some(&world) = order.get(at) {
            for &(from, _, to) in &self.steps {
                if from == world && !order.contains(&to) {
                    order.push(to);
                }
            }
            at += 1;
        }
        let number = |world: &u32| order.iter().position(|known| known == world).map(|at| at as u32);
        let steps = self.steps.iter();
        Self {
            worlds: order.len() as u32,
            steps: steps.filter_map(|(from, label, to)| Some((number(from)?, *label, number(to)?))).collect(),
            fairness: self.fairness.clone(),
            p: self.p.iter().filter_map(number).collect(),
            q: self.q.iter().filter_map(number).collect(),
        }
    }

    fn enabled(&self, world: u32) -> BTreeSet<u32> {
        self.steps.iter().filter(|(from, ..)| *from == world).map(|(_, label, _)| *label).collect()
    }

    /// Whether a run that visits exactly these worlds, and takes exactly these labels, forever is fair.
    fn is_fair(&self, worlds: &BTreeSet<u32>, taken: &BTreeSet<u32>) -> bool {
        (0..4).filter(|label| !taken.contains(label)).all(|label| {
            let enabled = |world: &u32| self.enabled(*world).contains(&label);
            match self.fairness[label as usize] {
                Unfair => true,
                Weak => !worlds.iter().all(enabled),
                Strong => !worlds.iter().any(enabled),
            }
        })
    }

    /// The worlds that are reachable from one by some of the steps.
    fn reach(&self, from: u32, steps: &[(u32, u32, u32)]) -> BTreeSet<u32> {
        let mut reached = BTreeSet::from([from]);
        for _ in 0..self.worlds {
            for (from, _, to) in steps {
                if reached.contains(from) {
                    reached.insert(*to);
                }
            }
        }
        reached
    }

    /// The definition: some set of steps can be repeated forever, is fair, and is reached while `q` is
    /// awaited.
    fn is_violated(&self) -> bool {
        let is_pending = |world: u32| !self.q.contains(&world);
        let reached: Vec<_> =
            self.steps.iter().copied().filter(|(from, _, to)| is_pending(*from) && is_pending(*to)).collect();
        let trigger = self.p.iter().copied().filter(|world| is_pending(*world));
        let pending: BTreeSet<u32> = trigger.flat_map(|world| self.reach(world, &reached)).collect();
        let stops = |world: &u32| self.is_fair(&BTreeSet::from([*world]), &BTreeSet::new());
        let is_fair_cycle = |chosen: u32| {
            let steps: Vec<_> =
                (0..reached.len()).filter(|at| chosen >> at & 1 == 1).map(|at| reached[at]).collect();
            let worlds: BTreeSet<u32> = steps.iter().flat_map(|(from, _, to)| [*from, *to]).collect();
            let taken = steps.iter().map(|(_, label, _)| *label).collect();
            worlds.iter().all(|world| self.reach(*world, &steps) == worlds)
                && worlds.first().is_some_and(|world| pending.contains(world))
                && self.is_fair(&worlds, &taken)
        };
        pending.iter().any(stops) || (1..1_u32 << reached.len()).any(is_fair_cycle)
    }

    /// Whether the labels form a lasso that violates the property. Steps with the same label may lead to
    /// several worlds here, so all runs are followed.
    fn is_violation(&self, labels: &[u32], back: usize) -> bool {
        let mut runs = vec![vec![0_u32]];
        for label in labels {
            let next = |run: &Vec<u32>| {
                let outgoing =
                    self.steps.iter().filter(|(from, with, _)| Some(from) == run.last() && with == label);
                outgoing
                    .map(|(_, _, to)| run.iter().copied().chain([*to]).collect())
                    .collect::<Vec<Vec<u32>>>()
            };
            runs = runs.iter().flat_map(next).collect();
        }
        runs.iter().any(|run| {
            let is_pending = |world: &u32| !self.q.contains(world);
            let reached = run.iter().rposition(|world| !is_pending(world)).map_or(0, |at| at + 1);
            run.last() == Some(&run[back])
                && reached <= back
                && run[reached..=back].iter().any(|world| self.p.contains(world))
                && self.is_fair(
                    &run[back..].iter().copied().collect(),
                    &labels[back..].iter().copied().collect(),
                )
        })
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4000, ..ProptestConfig::default() })]

    #[test]
    fn obligations_do_not_disturb_each_other(case in cases(), other in cases()) {
        let case = case.in_order();
        let graph = graph(case.worlds, &case.steps, &case.fairness);
        let [p, q, r, s] = [&case.p, &case.q, &other.p, &other.q].map(|worlds| truth(case.worlds, worlds));
        let obligations = [Obligation { trigger: Some(&r), goal: &s }, Obligation { trigger: Some(&p), goal: &q }];
        let alone = [found(&graph, &other.p, &other.q), found(&graph, &case.p, &case.q)];
        let first = (0..).zip(alone).find_map(|(case, run)| run.map(|(labels, back)| Finding::Violation { case, labels, back }));
        prop_assert_eq!(find_violation(&graph, &obligations), first.unwrap_or(Finding::None { leaves: false }));
    }

    #[test]
    fn agrees_with_the_definition(case in cases()) {
        let case = case.in_order();
        let found = found(&graph(case.worlds, &case.steps, &case.fairness), &case.p, &case.q);
        prop_assert_eq!(found.is_some(), case.is_violated(), "{:?}", found);
        if let Some((labels, back)) = found {
            prop_assert!(case.is_violation(&labels, back), "{:?} back to {}", labels, back);
        }
    }
}

fn find_violation_within(
    graph: &Graph,
    obligations: &[Obligation<'_>],
    options: &Options,
) -> ControlFlow<StopReason, Finding> {
    super::find_violation(graph, obligations, &mut Progress::new(options, &mut |_| Go::On))
}

fn find_violation(graph: &Graph, obligations: &[Obligation<'_>]) -> Finding {
    find_violation_within(graph, obligations, &Options::default())
        .continue_value()
        .expect("there is no limit")
}

#[test]
fn the_analysis_ends_with_the_time() {
    let options = Options {
        budget: verdi_machine::Budget { until: Some(Instant::now()), ..Default::default() },
        ..Options::default()
    };
    let mut graph = Graph::default();
    graph.push([]);
    let obligations = [Obligation { trigger: None, goal: &[Some(false)] }];
    assert!(matches!(find_violation(&graph, &obligations), Finding::Violation { .. }));
    assert_eq!(find_violation_within(&graph, &obligations, &options), ControlFlow::Break(StopReason::Time));
}
