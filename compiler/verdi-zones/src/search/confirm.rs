//! Looks for a real route to what a search with joined zones has found. It goes backwards with exact
//! conditions, and first follows the one that the joined zones have met earliest.

use super::{Hop, Route, Search};
use crate::finding::Finding;
use crate::graph::{Graph, Start, Target};
use crate::shape::ShapeId;
use crate::work::Halt;
use crate::zone::{Atom, Zone};
use cranelift_entity::SecondaryMap;
use std::collections::BTreeSet;

/// The points from which an edge leads to the finding.
struct Goal {
    shape: ShapeId,
    edge: usize,
    zone: Zone,
    /// The goal that follows the edge, and whether time passes before it.
    next: Option<(usize, bool)>,
}

struct Backward<'s> {
    forward: &'s Search,
    goals: Vec<Goal>,
    by_shape: SecondaryMap<ShapeId, Vec<usize>>,
    /// The goals that are still to be followed, after the time at which the forward search has met them.
    open: BTreeSet<(usize, usize)>,
}

impl Search {
    /// A real route to a finding, if one is found within some work.
    pub(crate) fn confirm(
        &self,
        graph: &mut Graph<'_, '_>,
        starts: &[Start],
        finding: Finding,
        work_max: u64,
    ) -> Result<Option<Route>, Halt> {
        let end = graph.work.done() + work_max;
        let mut backward = Backward {
            forward: self,
            goals: Vec::new(),
            by_shape: SecondaryMap::new(),
            open: BTreeSet::new(),
        };
        let mut incoming: SecondaryMap<ShapeId, Vec<(ShapeId, usize)>> = SecondaryMap::new();
        for (shape, _) in self.round.hulls.iter().filter(|(_, hulls)| !hulls.is_empty()) {
            for (position, edge) in graph.steps(shape)?.edges.iter().enumerate() {
                match &edge.target {
                    Target::Shape(next) => incoming[next.shape].push((shape, position)),
                    Target::Finding(it) if *it == finding => {
                        backward.add(graph, (shape, position), &[], None)?
                    }
                    Target::Finding(_) | Target::Obstacle(_) => {}
                }
            }
        }

        while let Some((_, at)) = backward.open.pop_first().filter(|_| graph.work.done() < end) {
            let shape = backward.goals[at].shape;
            let zone = backward.goals[at].zone.clone();
            let earlier = graph.steps(shape)?.deadlines.as_ref().and_then(|it| zone.before_waiting(it));
            for (zone, waits) in earlier.map(|it| (it, true)).into_iter().chain([(zone, false)]) {
                let is_inside =
                    |start: &&Start| start.successor.shape == shape && zone.contains(&start.zone());
                if let Some(start) = starts.iter().find(is_inside) {
                    return Ok(Some(backward.route(start, (at, waits))));
                }

                let atoms = zone.atoms();
                for &edge in &incoming[shape] {
                    backward.add(graph, edge, &atoms, Some((at, waits)))?;
                }
            }
        }
        Ok(None)
    }
}

impl Backward<'_> {
    /// Adds the points from which an edge leads to ones that pass some tests.
    fn add(
        &mut self,
        graph: &mut Graph<'_, '_>,
        (shape, position): (ShapeId, usize),
        later: &[Atom],
        next: Option<(usize, bool)>,
    ) -> Result<(), Halt> {
        let steps = graph.steps(shape)?;
        let edge = &steps.edges[position];
        let mut atoms = edge.guard.clone();
        if let Target::Shape(successor) = &edge.target {
            atoms.extend(later.iter().map(|atom| atom.before(&successor.sources)));
        }

        let all = Zone::all(graph.shapes.sites(shape).len());
        let hulls = &self.forward.round.hulls[shape];
        graph.work.spend(500 + 30 * all.size() + 50 * (hulls.len() + self.by_shape[shape].len()))?;
        let zone =
            all.and(&atoms).and_then(|it| if edge.waits { it.before_waiting(&edge.guard) } else { Some(it) });
        let Some(zone) = zone.filter(Zone::is_in_range) else { return Ok(()) };
        if self.by_shape[shape].iter().any(|known| self.goals[*known].zone.contains(&zone)) {
            return Ok(());
        }

        let atoms = zone.atoms();
        if let Some((met_at, _)) = hulls.iter().find(|(_, hull)| hull.and(&atoms).is_some()) {
            self.by_shape[shape].push(self.goals.len());
            self.open.insert((*met_at, self.goals.len()));
            self.goals.push(Goal { shape, edge: position, zone, next });
        }
        Ok(())
    }

    fn route(&self, start: &Start, first: (usize, bool)) -> Route {
        let goals = std::iter::successors(Some(first), |(at, _)| self.goals[*at].next);
        let hops =
            goals.map(|(at, waits)| Hop { shape: self.goals[at].shape, waits, edge: self.goals[at].edge });
        Route { start: start.clone(), hops: hops.collect() }
    }
}
