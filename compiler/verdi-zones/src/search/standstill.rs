//! Shows that time never stops for good.
//!
//! If it did, some run would take urgent steps forever, without a tick. Each of them uses up its subject, so
//! in the end all subjects would be ones that were at their limit as soon as a step had made them. It
//! suffices that the steps of such subjects form no cycle.

use crate::graph::{Edge, Graph, Steps, Target};
use crate::shape::{ShapeId, Site, Successor};
use crate::work::Halt;
use crate::zone::{Source, Var, is_satisfiable};
use std::collections::BTreeSet;

/// Whether time may stop, given all edges that can be taken, in order.
pub(super) fn may_stand_still(
    graph: &mut Graph<'_, '_>,
    taken: impl Iterator<Item = (ShapeId, usize)>,
) -> Result<bool, Halt> {
    let mut born_urgent: BTreeSet<Site> = BTreeSet::new();
    let mut urgent_edges: Vec<(ShapeId, usize, Site)> = Vec::new();
    for (shape, position) in taken {
        let steps = graph.steps(shape)?;
        let edge = &steps.edges[position];
        let Target::Shape(next) = &edge.target else { continue };
        if edge.subjects.is_empty() {
            continue;
        }

        let later = graph.steps(next.shape)?;
        let sites = graph.shapes.sites(next.shape);
        born_urgent.extend(new_at_limit(&steps, edge, next, &later).into_iter().map(|var| sites[var]));
        urgent_edges
            .extend(edge.subjects.iter().map(|var| (shape, position, graph.shapes.sites(shape)[*var])));
    }

    urgent_edges.retain(|(.., site)| born_urgent.contains(site));
    let successors = urgent_edges.iter().map(|it| followers(graph, (it.0, it.1), &urgent_edges));
    Ok(has_cycle(&successors.collect::<Result<Vec<_>, _>>()?))
}

/// The positions of those among some edges, sorted by shape, that can follow an edge without a tick.
fn followers(
    graph: &mut Graph<'_, '_>,
    (shape, position): (ShapeId, usize),
    among: &[(ShapeId, usize, Site)],
) -> Result<Vec<usize>, Halt> {
    let edge = &graph.steps(shape)?.edges[position];
    let Target::Shape(next) = &edge.target else { return Ok(Vec::new()) };
    let later = graph.steps(next.shape)?;

    let can_follow = |at: &usize| {
        let tests = later.edges[among[*at].1].guard.iter().map(|test| test.before(&next.sources));
        is_satisfiable(&Vec::from_iter(tests.chain(edge.guard.iter().copied())))
    };
    let of_next =
        among.partition_point(|it| it.0 < next.shape)..among.partition_point(|it| it.0 <= next.shape);
    Ok(of_next.filter(can_follow).collect())
}

/// The subjects that an edge makes, and that may be at their limit. Its own count as new if they stay.
fn new_at_limit(before: &Steps, edge: &Edge, next: &Successor, after: &Steps) -> Vec<Var> {
    let mut old: Vec<Var> = before.at_limit.iter().map(|it| it.plus).collect();
    old.retain(|var| !edge.subjects.contains(var));

    let mut found = Vec::new();
    for at_limit in &after.at_limit {
        let source = next.sources[at_limit.plus];
        if let Some(position) = old.iter().position(|var| source == Source::exact(*var, 0)) {
            old.swap_remove(position);
            continue;
        }

        let test = at_limit.before(&next.sources);
        if is_satisfiable(&[&edge.guard[..], &[test]].concat()) {
            found.push(at_limit.plus);
        }
    }
    found
}

/// Kahn's algorithm.
fn has_cycle(successors: &[Vec<usize>]) -> bool {
    let mut incoming = vec![0_usize; successors.len()];
    for next in successors.iter().flatten() {
        incoming[*next] += 1;
    }

    let mut free: Vec<usize> = (0..successors.len()).filter(|at| incoming[*at] == 0).collect();
    while let Some(at) = free.pop() {
        for &next in &successors[at] {
            incoming[next] -= 1;
            free.extend((incoming[next] == 0).then_some(next));
        }
    }
    incoming.iter().any(|count| *count > 0)
}
