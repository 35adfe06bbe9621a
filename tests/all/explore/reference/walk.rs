//! Random walks, as `verdic run` takes them.

use crate::explore::reference::graph::{Destination, Graph, choice, fault};
use verdi_core::RuleId;
use verdi_explore::{FaultSite, Walk, WalkEnd};
use verdi_machine::Choice;

fn walk_to_end(graph: &Graph) -> (Vec<Choice>, Option<WalkEnd>) {
    let mut walk = Walk::new(graph, 1).unwrap_or_else(|_| panic!("the graph has a first world"));
    let choices = walk.by_ref().collect();
    assert_eq!(walk.next(), None);
    (choices, walk.end().cloned())
}

#[test]
fn a_walk_reports_why_it_ended() {
    let chain = || Graph::of(2, &[(0, 1)]);
    let one = vec![choice(0, 1)];
    assert_eq!(walk_to_end(&chain()), (one.clone(), Some(WalkEnd::Deadlock)));

    let mut graph = chain();
    graph.worlds[1].held_back.push(2);
    assert_eq!(walk_to_end(&graph), (one.clone(), Some(WalkEnd::HeldBack(vec![2]))));

    let mut graph = chain();
    graph.worlds[1].steps.push((choice(0, 9), Destination::TooManyPackets));
    assert_eq!(walk_to_end(&graph), (one.clone(), Some(WalkEnd::HeldBack(vec![]))));

    let mut graph = chain();
    graph.worlds[1].expandable = Ok(false);
    assert_eq!(walk_to_end(&graph), (one.clone(), Some(WalkEnd::Constraint)));

    let graph = Graph { depth_max: Some(0), ..chain() };
    assert_eq!(walk_to_end(&graph), (vec![], Some(WalkEnd::Depth)));

    let mut graph = chain();
    graph.worlds[1].steps.push((choice(0, 9), Destination::Fault(fault(3))));
    let both = vec![choice(0, 1), choice(0, 9)];
    assert_eq!(walk_to_end(&graph), (both, Some(WalkEnd::Fault(fault(3), FaultSite::Step))));

    let mut graph = chain();
    let rule = RuleId::from_u32(5);
    graph.worlds[1].faults.push((rule, fault(3)));
    assert_eq!(walk_to_end(&graph), (one.clone(), Some(WalkEnd::Fault(fault(3), FaultSite::Rule(rule)))));

    let mut graph = chain();
    graph.worlds[1].expandable = Err(fault(3));
    assert_eq!(walk_to_end(&graph), (one, Some(WalkEnd::Fault(fault(3), FaultSite::Constraint))));

    let graph = Graph { initial_fault: Some(fault(3)), ..chain() };
    assert_eq!(Walk::new(&graph, 1).err(), Some(fault(3)));
}
