//! Shows that time never stops for good.
//!
//! If it did, some run would take urgent steps forever, without a tick. Each of them uses up its subject, so
//! in the end all subjects would be ones that were at their limit as soon as a step had made them. It
//! suffices that the steps of such subjects form no cycle.

use crate::graph::{Edge, Graph, Steps, Target};
use crate::shape::{ShapeId, Site, Successor};
use crate::work::Halt;
use crate::zone::{Atom, NOW, Source, Var, is_satisfiable};
use cranelift_entity::SecondaryMap;
use std::collections::BTreeSet;

/// Whether time may stop, given all edges that can be taken.
pub(super) fn may_stand_still(
    graph: &mut Graph<'_, '_>,
    taken: impl Iterator<Item = (ShapeId, usize)>,
) -> Result<bool, Halt> {
    let mut born_urgent: BTreeSet<Site> = BTreeSet::new();
    let mut urgent_steps: Vec<(ShapeId, ShapeId, Site)> = Vec::new();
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
        urgent_steps
            .extend(edge.subjects.iter().map(|var| (shape, next.shape, graph.shapes.sites(shape)[*var])));
    }

    urgent_steps.retain(|(.., site)| born_urgent.contains(site));
    Ok(has_cycle(urgent_steps.into_iter().map(|(from, to, _)| (from, to))))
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

        let test = Atom { plus: source.var, minus: NOW, max: at_limit.max - source.min };
        if is_satisfiable(&[&edge.guard[..], &[test]].concat()) {
            found.push(at_limit.plus);
        }
    }
    found
}

/// Kahn's algorithm.
fn has_cycle(edges: impl Iterator<Item = (ShapeId, ShapeId)>) -> bool {
    let mut successors: SecondaryMap<ShapeId, Vec<ShapeId>> = SecondaryMap::new();
    let mut incoming: SecondaryMap<ShapeId, usize> = SecondaryMap::new();
    for (from, to) in edges {
        successors[from].push(to);
        incoming[to] += 1;
    }

    let mut free: Vec<ShapeId> = successors.keys().filter(|shape| incoming[*shape] == 0).collect();
    while let Some(shape) = free.pop() {
        for &next in &successors[shape] {
            incoming[next] -= 1;
            free.extend((incoming[next] == 0).then_some(next));
        }
    }
    incoming.values().any(|count| *count > 0)
}
