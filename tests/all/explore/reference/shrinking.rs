//! A shrunk run shows the same result, is not longer, and has no superfluous step.

use crate::explore::reference::graph::{Destination, Graph, choice, fault};
use crate::explore::reference::toys::{Grid, Switches};
use crate::explore::reference::{breadth_first, counting_all, depth_first, found, search};
use proptest::prelude::*;
use std::collections::BTreeSet;
use verdi_core::{PropertyId, PropertyKind};
use verdi_explore::{FaultSite, ReplayFailure, Run, Walk, replay, shrink};
use verdi_machine::{Choice, Model};

fn property(at: usize) -> PropertyId {
    PropertyId::from_u32(at as u32)
}

/// Whether the choices can be replayed and show the same result as the run `like`.
fn shows<M: Model>(model: &M, at: usize, choices: &[Choice], like: &Run) -> bool {
    if let Some((expected, FaultSite::Step)) = &like.fault {
        let error = replay(model, choices).err();
        return error.is_some_and(|error| {
            error.at + 1 == choices.len()
                && matches!(error.why, ReplayFailure::Fault(fault) if fault.span == expected.span)
        });
    }
    let Some(world) = replay(model, choices).ok().and_then(|mut worlds| worlds.pop()) else { return false };
    let faults = |fault: &verdi_machine::Fault, expected: &verdi_machine::Fault| fault.span == expected.span;
    match (&like.fault, model.properties()[at]) {
        (Some((expected, FaultSite::Rule(rule))), _) => {
            let mut there = model.choices(&world).faults.into_iter();
            model.expandable(&world) == Ok(true)
                && there.any(|(other, fault)| other == *rule && faults(&fault, expected))
        }
        (Some((expected, FaultSite::Constraint)), _) => {
            model.expandable(&world).is_err_and(|fault| faults(&fault, expected))
        }
        (Some((expected, FaultSite::Property(property))), _) => {
            model.holds(*property, &world).is_err_and(|fault| faults(&fault, expected))
        }
        (_, PropertyKind::Invariant) => model.holds(property(at), &world) == Ok(false),
        (_, PropertyKind::Reach) => model.holds(property(at), &world) == Ok(true),
        _ => {
            let choices = model.choices(&world);
            model.is_dead(&world, &choices) && model.expandable(&world) == Ok(true)
        }
    }
}

fn minimal<M: Model>(model: &M, at: usize, run: &Run) -> bool {
    (0..run.choices.len()).all(|omitted| {
        let mut fewer = run.choices.clone();
        fewer.remove(omitted);
        !shows(model, at, &fewer, run)
    })
}

fn shrink_checked<M: Model>(model: &M, at: usize, run: &Run) -> Run {
    let short = shrink(model, property(at), run);
    assert!(short.choices.len() <= run.choices.len());
    let what = |run: &Run| run.fault.as_ref().map(|(fault, what)| (fault.kind, fault.span, *what));
    assert_eq!(what(&short), what(run));
    assert!(shows(model, at, &short.choices, &short), "{short:?}");
    assert!(minimal(model, at, &short), "{short:?}");
    assert_eq!(short, shrink(model, property(at), run), "a second time");
    short
}

/// The first random run that violates an invariant or reaches a goal.
fn random_run<M: Model>(model: &M, at: usize, steps: usize, mut seeds: std::ops::Range<u64>) -> Option<Run> {
    let answer = match model.properties()[at] {
        PropertyKind::Invariant => false,
        PropertyKind::Reach => true,
        _ => return None,
    };
    let answers = |world: &M::World| model.holds(property(at), world) == Ok(answer);
    seeds.find_map(|seed| {
        let mut walk = Walk::new(model, seed).ok()?;
        let mut choices = Vec::new();
        while !answers(walk.world()) {
            choices.push(walk.next().filter(|_| choices.len() < steps)?);
        }
        Some(Run { choices, fault: None })
    })
}

#[test]
fn runs_found_in_random_graphs_are_shrunk() {
    let mut shorter = 0;
    for seed in 0..2000 {
        let graph = Graph::random(seed);
        let shortest = search(&graph, &counting_all(breadth_first())).answers;
        let deep = search(&graph, &counting_all(depth_first())).answers;
        for (at, answer) in deep.iter().enumerate() {
            let runs = [found(answer).cloned(), random_run(&graph, at, 60, seed..seed + 10)];
            for run in runs.into_iter().flatten() {
                let short = shrink_checked(&graph, at, &run);
                shorter += u64::from(short.choices.len() < run.choices.len());
                let shortest = found(&shortest[at]).map(|run| run.choices.len());
                assert!(run.fault.is_some() || shortest <= Some(short.choices.len()));
            }
        }
    }
    assert!(shorter > 200, "only {shorter} runs became shorter");
}

#[test]
fn more_worlds_than_can_be_searched() {
    let grid = Grid { goals: vec![5, 0, 5, 0, 0, 5, 0], max: 20 };
    let Some(run) = random_run(&grid, 0, 140, 9..10) else { panic!("the goals are reached") };
    assert!(run.choices.len() > 25);
    assert_eq!(shrink_checked(&grid, 0, &run).choices.len(), 15);
}

#[test]
fn detours_are_removed() {
    let ring: Vec<(u32, u32)> = (0..500).map(|at| (at, (at + 1) % 500)).chain([(0, 500)]).collect();
    let graph = Graph::of(501, &ring).with(PropertyKind::Reach, &[500]);
    let choices = (0..5000).map(|at| choice(0, (at + 1) % 500)).chain([choice(0, 500)]).collect();
    let short = shrink_checked(&graph, 0, &Run { choices, fault: None });
    assert_eq!(short.choices, [choice(0, 500)]);
}

#[test]
fn a_fault_is_not_exchanged_for_another() {
    let mut graph = Graph::of(4, &[(0, 1), (1, 2), (2, 3), (0, 3)]).with(PropertyKind::NoFault, &[]);
    graph.worlds[0].steps.push((choice(1, 0), Destination::Fault(fault(1))));
    graph.worlds[3].steps.push((choice(1, 0), Destination::Fault(fault(2))));
    let choices = vec![choice(0, 1), choice(0, 2), choice(0, 3), choice(1, 0)];
    let run = Run { choices, fault: Some((fault(2), FaultSite::Step)) };
    assert_eq!(shrink_checked(&graph, 0, &run).choices, [choice(0, 3), choice(1, 0)]);
}

#[test]
fn a_shorter_run_to_the_same_fault_has_its_own_detail() {
    let mut graph = Graph::of(3, &[(0, 1), (1, 2)]).with(PropertyKind::NoFault, &[]);
    let other = verdi_machine::Fault { detail: "nearer".into(), ..fault(2) };
    graph.worlds[0].steps.push((choice(1, 0), Destination::Fault(other.clone())));
    graph.worlds[2].steps.push((choice(1, 0), Destination::Fault(fault(2))));
    let choices = vec![choice(0, 1), choice(0, 2), choice(1, 0)];
    let short = shrink(&graph, property(0), &Run { choices, fault: Some((fault(2), FaultSite::Step)) });
    assert_eq!(short, Run { choices: vec![choice(1, 0)], fault: Some((other, FaultSite::Step)) });
}

#[test]
fn runs_without_evidence_stay_as_they_are() {
    let graph = Graph::of(3, &[(0, 1), (1, 2)]).with(PropertyKind::Invariant, &[]);
    let run = |choices: &[Choice]| Run { choices: choices.to_vec(), fault: None };
    for unusual in [run(&[]), run(&[choice(0, 1)]), run(&[choice(0, 2)])] {
        assert_eq!(shrink(&graph, property(0), &unusual), unusual);
        assert_eq!(shrink(&graph, property(8), &unusual), unusual, "an unknown property");
    }
    let unusual = Run { choices: vec![], fault: Some((fault(1), FaultSite::Step)) };
    assert_eq!(shrink(&graph, property(0), &unusual), unusual);
}

/// Switches of which each needs some of the earlier ones.
fn switches(max: usize) -> impl Strategy<Value = Switches> {
    (2..max).prop_flat_map(|count| {
        let needs = (0..count).map(|at| prop::collection::btree_set(0..at.max(1), 0..=at.min(2)));
        let expected = prop::collection::btree_set(0..count, 1..=count);
        (needs.collect::<Vec<_>>(), expected).prop_map(|(mut needs, expected)| {
            needs[0] = BTreeSet::new();
            Switches { needs, expected }
        })
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn shrunk_runs_turn_on_every_necessary_switch(model in switches(20), seed: u64) {
        let seed = seed % 1_000_000;
        if let Some(run) = random_run(&model, 0, 2000, seed..seed + 20) {
            let short = shrink_checked(&model, 0, &run);
            prop_assert!(short.choices.len() >= model.necessary().len());
        }
    }
}
