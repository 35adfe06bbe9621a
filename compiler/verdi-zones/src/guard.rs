//! Tests a pass against real runs. Each run is followed through the graph, step by step. Each of its worlds
//! must be a point of a shape, a stored zone must cover that point, and the search must have found all that
//! the world shows.
//!
//! Each complete search takes the runs whose clocks have its offsets. In the end, no run may be left.

mod point;

use crate::Reason;
use crate::finding::Finding;
use crate::graph::{Graph, Start, Steps, Target};
use crate::search::Search;
use crate::work::Halt;
use crate::zone::Ticks;
use point::{Point, Viewer};
use std::sync::Arc;
use verdi_core::{Program, PropertyKind};
use verdi_explore::{RealRun, real_runs};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model, World};

/// The most points that are kept within a leap. Only loose clocks give a tick several results.
const POINTS_MAX: usize = 64;

pub(crate) struct Guard {
    machine: Machine,
    /// The runs that no search has taken yet.
    runs: Vec<RealRun>,
}

impl Guard {
    pub(crate) fn new(program: &Arc<Program>) -> Self {
        let machine = Machine::without_keys(Interp::new(Arc::clone(program)));
        Self { runs: real_runs(&machine), machine }
    }

    pub(crate) fn has_runs(&self) -> bool {
        !self.runs.is_empty()
    }

    /// Tests a complete search from some starts.
    pub(crate) fn test(
        &mut self,
        graph: &mut Graph<'_, '_>,
        search: &mut Search,
        starts: &[Start],
    ) -> Result<(), Halt> {
        for run in std::mem::take(&mut self.runs) {
            let viewer = Viewer::new(&self.machine, &run.first);
            let mut firsts = starts.iter().flat_map(|start| viewer.starts(graph, start));
            let first = firsts.find(|point| viewer.shows(graph, point, &run.first));
            let Some(first) = first.filter(|_| viewer.has_offsets_of(graph)) else {
                self.runs.push(run);
                continue;
            };

            let mut follower = Follower { graph, search, machine: &self.machine, viewer };
            if !follower.covers(first, &run)? {
                return Err(graph.code.obstacle(Reason::Uncovered).into());
            }
        }
        Ok(())
    }
}

/// Follows one run.
struct Follower<'f, 'a, 'w> {
    graph: &'f mut Graph<'a, 'w>,
    search: &'f mut Search,
    machine: &'f Machine,
    viewer: Viewer,
}

impl Follower<'_, '_, '_> {
    fn covers(&mut self, mut point: Point, run: &RealRun) -> Result<bool, Halt> {
        if !self.is_covered(&point) || !self.knows_claims(&run.first) {
            return Ok(false);
        }

        for (choice, world) in &run.steps {
            let candidates = self.after(point, choice)?;
            let next = candidates.into_iter().find(|next| self.viewer.shows(self.graph, next, world));
            match next {
                Some(next) if self.is_covered(&next) && self.knows_claims(world) => point = next,
                _ => return Ok(false),
            }
        }
        Ok(!run.ends_in_fault || self.graph.known.iter().any(|it| matches!(it, Finding::Error(_))))
    }

    fn is_covered(&mut self, point: &Point) -> bool {
        self.search.covers(self.graph, point.shape, &point.zone())
    }

    /// Whether the search has found what the claims say of a world.
    fn knows_claims(&self, world: &World) -> bool {
        self.graph.program.properties.iter().all(|(id, property)| {
            if !matches!(property.kind, PropertyKind::Invariant | PropertyKind::Reach) {
                return true;
            }
            match self.machine.holds(id, world) {
                Ok(value) => {
                    value != property.kind.is_reach() || self.graph.known.contains(&Finding::Claim(id))
                }
                Err(_) => self.graph.known.contains(&Finding::ClaimError(id)),
            }
        })
    }

    /// The points to which the rule of a choice leads, whatever it draws.
    fn after(&mut self, point: Point, choice: &Choice) -> Result<Vec<Point>, Halt> {
        let steps = self.graph.steps(point.shape)?;
        let is_tick = choice.rule == self.graph.code.clocks.tick;
        let ticks = if is_tick { choice.tick_count(self.graph.program) as Ticks } else { 0 };
        if let (true, Some(deadlines)) = (is_tick, &steps.deadlines) {
            let later = point.later(ticks);
            return Ok(Vec::from_iter((point.passes(deadlines) && later.passes(deadlines)).then_some(later)));
        }

        let mut points = Vec::new();
        for before in self.within_shape(point, &steps, ticks - 1) {
            for edge in steps.edges.iter().filter(|edge| before.passes(&edge.guard)) {
                if let (Some(own), Target::Shape(next)) = (&edge.choice, &edge.target)
                    && own.rule == choice.rule
                {
                    points.extend(self.viewer.successors(self.graph, &before, next));
                }
            }
        }
        Ok(points)
    }

    /// The points after some ticks in which no monitor changes.
    fn within_shape(&self, point: Point, steps: &Steps, ticks: Ticks) -> Vec<Point> {
        let mut ended = Vec::new();
        let mut open = vec![(point, ticks)];
        while let Some((point, left)) = open.pop().filter(|_| ended.len() < POINTS_MAX) {
            if left <= 0 {
                ended.push(point);
                continue;
            }

            for edge in steps.edges.iter().filter(|edge| edge.waits && point.passes(&edge.guard)) {
                let Target::Shape(next) = &edge.target else { continue };
                let wait = point.longest_wait(&edge.guard).min(left - 1);
                let after = self.viewer.successors(self.graph, &point.later(wait), next);
                open.extend(after.into_iter().map(|after| (after, left - wait - 1)));
            }
        }
        ended
    }
}
