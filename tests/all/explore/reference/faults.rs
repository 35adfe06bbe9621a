//! Faults and deadlocks: the properties that they answer, and the runs that show them.

use crate::explore::reference::graph::{Destination, Graph, choice, fault};
use crate::explore::reference::{breadth_first, depth_first, found, search};
use verdi_core::{PropertyId, PropertyKind, RuleId};
use verdi_explore::{Answer, Coverage, ErrorHorizon, FaultSite, Limits, Run};

/// 0 → 1 → 2, with the property that nothing faults, and an invariant that holds.
fn chain() -> Graph {
    Graph::of(3, &[(0, 1), (1, 2)]).with(PropertyKind::NoFault, &[]).with(PropertyKind::Invariant, &[])
}

fn up_to_error() -> Limits {
    Limits { error: Some(ErrorHorizon::Program), ..Limits::default() }
}

fn to_world_one(what: FaultSite) -> Option<Run> {
    Some(Run { choices: vec![choice(0, 1)], fault: Some((fault(7), what)) })
}

/// The answer to the first property in each search order.
fn answers(graph: &Graph) -> Vec<Option<Run>> {
    let orders = [breadth_first(), depth_first()];
    orders.iter().map(|options| found(&search(graph, options).answers[0]).cloned()).collect()
}

#[test]
fn of_a_step() {
    let mut graph = chain();
    graph.worlds[1].steps[0].1 = Destination::Fault(fault(7));
    let run = Run { choices: vec![choice(0, 1), choice(0, 2)], fault: Some((fault(7), FaultSite::Step)) };
    assert_eq!(answers(&graph), vec![Some(run); 2]);
    let outcome = search(&graph, &breadth_first());
    assert_eq!((outcome.stats.distinct, outcome.stats.transitions), (2, 1));
    assert_eq!(outcome.coverage, Coverage::Complete(up_to_error()));
}

#[test]
fn of_a_guard_or_domain() {
    let mut graph = chain();
    let rule = RuleId::from_u32(4);
    graph.worlds[1].faults.push((rule, fault(7)));
    assert_eq!(answers(&graph), vec![to_world_one(FaultSite::Rule(rule)); 2]);
    assert_eq!(search(&graph, &breadth_first()).stats.distinct, 3, "other rules still fire");
}

#[test]
fn of_the_constraint() {
    let mut graph = chain();
    graph.worlds[1].expandable = Err(fault(7));
    assert_eq!(answers(&graph), vec![to_world_one(FaultSite::Constraint); 2]);
    let outcome = search(&graph, &breadth_first());
    assert_eq!(outcome.stats.distinct, 2);
    assert_eq!(outcome.coverage, Coverage::Complete(Limits { constraint: true, ..up_to_error() }));
}

#[test]
fn of_a_property_leaves_it_undecided() {
    let mut graph = chain();
    graph.worlds[1].holds[1] = Err(fault(7));
    let invariant = PropertyId::from_u32(1);
    assert_eq!(answers(&graph), vec![to_world_one(FaultSite::Property(invariant)); 2]);
    let outcome = search(&graph, &breadth_first());
    assert_eq!(outcome.answers[1], Answer::FAULTS);

    graph.worlds[2].holds[1] = Ok(false);
    let outcome = search(&graph, &breadth_first());
    assert_eq!(found(&outcome.answers[1]).map(|run| run.choices.len()), Some(2));
}

#[test]
fn of_the_initial_world() {
    let graph = Graph { initial_fault: Some(fault(7)), ..chain() };
    let run = Run { choices: vec![], fault: Some((fault(7), FaultSite::Step)) };
    assert_eq!(answers(&graph), vec![Some(run); 2]);
    assert_eq!(search(&graph, &breadth_first()).stats.distinct, 0);
}

#[test]
fn without_a_no_fault_property_is_still_reported() {
    let mut graph = Graph::of(3, &[(0, 1), (1, 2)]).with(PropertyKind::Reach, &[]);
    graph.worlds[1].faults.push((RuleId::from_u32(4), fault(7)));
    graph.worlds[2].faults.push((RuleId::from_u32(4), fault(8)));
    let outcome = search(&graph, &breadth_first());
    assert_eq!(outcome.answers, [Answer::NotFound]);
    assert_eq!(outcome.fault, to_world_one(FaultSite::Rule(RuleId::from_u32(4))));
    graph.properties.push(PropertyKind::NoFault);
    let outcome = search(&graph, &breadth_first());
    assert_eq!(found(&outcome.answers[1]).cloned(), to_world_one(FaultSite::Rule(RuleId::from_u32(4))));
    assert_eq!(outcome.fault, None);
}

#[test]
fn a_deadlock_is_a_world_without_possible_steps() {
    let chain = || Graph::of(2, &[(0, 1)]).with(PropertyKind::NoDeadlock, &[]);
    let run = Run { choices: vec![choice(0, 1)], fault: None };
    assert_eq!(answers(&chain()), vec![Some(run.clone()); 2]);
    assert_eq!(answers(&Graph { depth_max: Some(1), ..chain() }), vec![Some(run); 2]);

    let mut at_a_bound = chain();
    at_a_bound.worlds[1].held_back.push(3);
    let mut beyond_the_constraint = chain();
    beyond_the_constraint.worlds[1].expandable = Ok(false);
    let mut faulting_guard = chain();
    faulting_guard.worlds[1].faults.push((RuleId::from_u32(1), fault(1)));
    let mut too_many_packets = chain();
    too_many_packets.worlds[1].steps.push((choice(0, 0), Destination::TooManyPackets));
    let mut faulting_step = chain();
    faulting_step.worlds[1].steps.push((choice(0, 0), Destination::Fault(fault(1))));
    let at_the_depth = Graph { depth_max: Some(0), ..chain() };
    for graph in
        [at_a_bound, beyond_the_constraint, faulting_guard, too_many_packets, faulting_step, at_the_depth]
    {
        assert_eq!(answers(&graph), vec![None; 2], "{graph:?}");
    }
}
