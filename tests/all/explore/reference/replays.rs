//! Replay of choices from the initial world.

use crate::explore::reference::graph::{Destination, Graph, choice, fault};
use crate::explore::reference::{breadth_first, counting_all, depth_first, found, search};
use verdi_core::PropertyKind;
use verdi_explore::{FaultSite, ReplayError, ReplayFailure, replay};
use verdi_machine::Model;

#[test]
fn replay_returns_all_worlds() {
    let graph = Graph::of(3, &[(0, 1), (1, 2), (2, 0)]);
    let round = [choice(0, 1), choice(0, 2), choice(0, 0), choice(0, 1)];
    assert_eq!(replay(&graph, &round), Ok(vec![0, 1, 2, 0, 1]));
    assert_eq!(replay(&graph, &[]), Ok(vec![0]));
}

#[test]
fn a_choice_that_cannot_be_taken_is_reported() {
    let fails = |graph: &Graph, at, why| {
        let error = replay(graph, &[choice(0, 1), choice(0, 2)]);
        assert_eq!(error, Err(ReplayError { at, why }));
    };
    let chain = || Graph::of(3, &[(0, 1), (1, 2)]);
    fails(&Graph::of(3, &[(0, 1)]), 1, ReplayFailure::NotEnabled);
    fails(&Graph::of(3, &[(1, 2)]), 0, ReplayFailure::NotEnabled);
    fails(&Graph { initial_fault: Some(fault(1)), ..chain() }, 0, ReplayFailure::Initial(fault(1)));
    let mut graph = chain();
    graph.worlds[1].steps[0].1 = Destination::TooManyPackets;
    fails(&graph, 1, ReplayFailure::TooManyPackets);
    graph.worlds[1].steps[0].1 = Destination::Fault(fault(2));
    fails(&graph, 1, ReplayFailure::Fault(fault(2)));
    graph.worlds[1].expandable = Ok(false);
    fails(&graph, 1, ReplayFailure::NotExpandable);
}

#[test]
fn found_runs_can_be_replayed() {
    let mut replayed = 0;
    for seed in 0..1000 {
        let graph = Graph::random(seed);
        for options in [breadth_first(), depth_first()] {
            for (kind, answer) in
                graph.properties().iter().zip(search(&graph, &counting_all(options)).answers)
            {
                let Some(run) = found(&answer) else { continue };
                replayed += 1;
                assert!(graph.depth_max.is_none_or(|max| run.choices.len() as u64 <= max));
                assert_eq!(*kind == PropertyKind::NoFault, run.fault.is_some());
                match (&run.fault, replay(&graph, &run.choices)) {
                    (Some((fault, FaultSite::Step)), Err(error)) => {
                        assert_eq!(error.at + 1, run.choices.len());
                        assert_eq!(error.why, ReplayFailure::Fault(fault.clone()));
                    }
                    (_, reached) => assert!(reached.is_ok(), "graph {seed}: {reached:?}"),
                }
            }
        }
    }
    assert!(replayed > 1000);
}
