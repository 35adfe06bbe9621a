//! A breadth-first search of shapes with zones.
//!
//! A zone is skipped if a stored one covers it, given the tests that its variables can still meet. These
//! tests are learned from the edges, so the search runs in rounds. Only a round that learned nothing is
//! complete.

mod confirm;
mod lessons;
mod standstill;

use crate::Reason;
use crate::finding::Finding;
use crate::graph::{Edge, Graph, Start, Target};
use crate::shape::{ShapeId, Site};
use crate::work::Halt;
use crate::zone::Zone;
use cranelift_entity::SecondaryMap;
use lessons::{Lessons, Tests};
use std::collections::BTreeMap;
use std::rc::Rc;

/// How many zones the first round expands although it has learned something.
const FIRST_ROUND: usize = 64;

/// After so many zones, a round is too long to be repeated.
const LONG_ROUND: usize = 4_096;

/// How often a test for covering may split a zone.
const SPLITS_MAX: usize = 32;

/// A path through the graph.
pub(crate) struct Route {
    pub(crate) start: Start,
    pub(crate) hops: Vec<Hop>,
}

#[derive(Clone, Copy)]
pub(crate) struct Hop {
    pub(crate) shape: ShapeId,
    /// Whether time passes within the deadlines of the shape before the edge.
    pub(crate) waits: bool,
    pub(crate) edge: usize,
}

#[derive(Clone, Copy)]
enum Origin {
    Start(usize),
    Edge { parent: usize, edge: usize },
}

struct Stored {
    shape: ShapeId,
    /// `None` once a later one covers it.
    zone: Option<Rc<Zone>>,
    origin: Origin,
    has_waited: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    /// All that it finds is real.
    Exact,
    /// Joins the zones of a shape whose instants are in the same order. It finds everything, and perhaps
    /// more.
    Joined,
}

/// What one round has stored.
#[derive(Default)]
struct Round {
    /// [`Lessons::count`] at its beginning.
    lessons: usize,
    /// Whether it began with the zones of the round before it.
    is_resumed: bool,
    stored: Vec<Stored>,
    expanded: usize,
    /// The positions of the zones that are not covered.
    by_shape: SecondaryMap<ShapeId, Vec<usize>>,
    /// Whether each edge was taken.
    taken: SecondaryMap<ShapeId, Vec<bool>>,
    /// Each joined zone that was expanded, after its position.
    hulls: SecondaryMap<ShapeId, Vec<(usize, Rc<Zone>)>>,
    shape_count: usize,
    zone_count: usize,
    bytes: usize,
}

pub(crate) struct Search {
    mode: Mode,
    lessons: Lessons,
    round: Round,
    /// How many zones a round expands although it has learned something.
    round_length: usize,
    /// The findings that were not known, each with its route if that is real and a report may show it.
    pub(crate) found: BTreeMap<Finding, Option<Route>>,
    /// The zones that all rounds have expanded.
    pub(crate) visited: usize,
}

impl Search {
    pub(crate) fn new(mode: Mode) -> Self {
        Self {
            mode,
            lessons: Lessons::new(),
            round: Round::default(),
            round_length: FIRST_ROUND,
            found: BTreeMap::new(),
            visited: 0,
        }
    }

    pub(crate) fn shapes(&self) -> impl Iterator<Item = ShapeId> {
        self.round.by_shape.iter().filter(|(_, zones)| !zones.is_empty()).map(|(shape, _)| shape)
    }

    pub(crate) fn zone_count(&self) -> usize {
        self.round.zone_count
    }

    /// How many zones the round has stored for each shape, on average.
    pub(crate) fn crowding(&self) -> usize {
        self.round.stored.len() / self.round.shape_count.max(1)
    }

    /// Expands one more zone. Returns whether the search is complete.
    pub(crate) fn advance(&mut self, graph: &mut Graph<'_, '_>, starts: &[Start]) -> Result<bool, Halt> {
        if self.lessons.are_unsettled {
            return Err(graph.code.obstacle(Reason::Unsettled).into());
        }

        let has_learned = self.lessons.count > self.round.lessons;
        let needs_round = has_learned || self.round.is_resumed && self.has_doubts(graph);
        let is_at_end = self.round.expanded == self.round.stored.len();
        if self.round.stored.is_empty()
            || needs_round && (is_at_end || self.round.expanded >= self.round_length)
        {
            self.begin_round(graph, starts)?;
        } else if is_at_end {
            self.rule_out_standstill(graph)?;
            return Ok(true);
        }

        self.round.expanded += 1;
        self.expand(graph, starts, self.round.expanded - 1)?;
        Ok(false)
    }

    /// Whether a stored zone covers a zone of a shape.
    pub(crate) fn covers(&mut self, graph: &Graph<'_, '_>, shape: ShapeId, zone: &Zone) -> bool {
        let tests = self.lessons.tests(shape, graph.shapes.sites(shape));
        let mut splits = usize::MAX;
        let mut stored =
            self.round.by_shape[shape].iter().filter_map(|at| self.round.stored[*at].zone.as_deref());
        stored.any(|other| zone.is_covered_by(other, &tests.limits, &tests.diagonals, &mut splits))
    }

    /// The findings that are not known to be real.
    pub(crate) fn doubtful(&self, graph: &Graph<'_, '_>) -> impl Iterator<Item = Finding> {
        self.found.keys().copied().filter(|finding| !graph.known.contains(finding))
    }

    /// Whether a verdict depends on a doubtful finding. Such findings are sorted first.
    pub(crate) fn has_doubts(&self, graph: &Graph<'_, '_>) -> bool {
        self.doubtful(graph).next().is_some_and(Finding::affects_verdict)
    }

    /// A round that follows a long one keeps its zones, and expands each of them again. Zones that were
    /// joined for lack of a test may be the cause of doubts, so these call for a fresh beginning.
    fn begin_round(&mut self, graph: &mut Graph<'_, '_>, starts: &[Start]) -> Result<(), Halt> {
        self.round_length = FIRST_ROUND.max(2 * self.round.expanded);
        self.round.is_resumed = self.round.expanded >= LONG_ROUND && !self.has_doubts(graph);
        if !self.round.is_resumed {
            self.round = Round::default();
            self.found.clear();
        }

        self.round.lessons = self.lessons.count;
        self.round.expanded = 0;
        for (position, start) in starts.iter().enumerate() {
            self.arrive(graph, start.successor.shape, start.zone(), Origin::Start(position))?;
        }
        Ok(())
    }

    fn rule_out_standstill(&self, graph: &mut Graph<'_, '_>) -> Result<(), Halt> {
        let taken = self.round.taken.iter().flat_map(|(shape, edges)| {
            (0..edges.len()).filter(|edge| edges[*edge]).map(move |edge| (shape, edge))
        });
        match standstill::may_stand_still(graph, taken)? {
            true => Err(graph.code.obstacle(Reason::Standstill).into()),
            false => Ok(()),
        }
    }

    fn expand(&mut self, graph: &mut Graph<'_, '_>, starts: &[Start], at: usize) -> Result<(), Halt> {
        let Some(zone) = self.round.stored[at].zone.clone() else { return Ok(()) };
        let shape = self.round.stored[at].shape;
        let steps = graph.steps(shape)?;
        let sites = Rc::clone(graph.shapes.sites(shape));
        self.visited += 1;
        self.round.taken[shape].resize(steps.edges.len(), false);
        if self.mode == Mode::Joined && !graph.is_loose() {
            self.round.hulls[shape].push((at, Rc::clone(&zone)));
            self.round.bytes += zone.bytes();
        }
        graph.work.spend(300 + 80 * steps.edges.len())?;

        for (position, edge) in steps.edges.iter().enumerate() {
            if matches!(&edge.target, Target::Finding(it) if graph.known.contains(it) || self.found.contains_key(it))
            {
                continue;
            }
            let Some(enabled) = self.enabled_part(&zone, &sites, edge) else { continue };

            let origin = Origin::Edge { parent: at, edge: position };
            match &edge.target {
                Target::Obstacle(obstacle) => return Err((*obstacle).into()),
                Target::Finding(finding) => self.note(graph, starts, *finding, origin),
                Target::Shape(next) => {
                    self.round.taken[shape][position] = true;
                    let tests = self.arrive(graph, next.shape, enabled.mapped(&next.sources), origin)?;
                    self.lessons.learn_backwards(&enabled, &sites, &next.sources, &tests);
                }
            }
        }
        Ok(())
    }

    /// The points at which an edge is taken from a zone. Learns its guard, even if there are none: a zone
    /// that this one covers might have some.
    fn enabled_part(&mut self, zone: &Zone, sites: &[Site], edge: &Edge) -> Option<Zone> {
        if edge.waits {
            edge.guard.iter().for_each(|test| self.lessons.learn(sites, *test));
            return zone.after_waiting(&edge.guard);
        }

        let enabled = zone.and(&edge.guard);
        let ends_here = enabled.is_some() && matches!(edge.target, Target::Finding(_));
        for test in edge.guard.iter().filter(|_| !ends_here) {
            self.lessons.learn_unless_implied(zone, sites, *test);
        }
        enabled
    }

    fn note(&mut self, graph: &mut Graph<'_, '_>, starts: &[Start], finding: Finding, origin: Origin) {
        let is_real = self.mode == Mode::Exact && !graph.is_loose();
        if is_real {
            graph.known.insert(finding);
        }
        self.found.insert(finding, (is_real && finding.has_run()).then(|| self.route(starts, origin)));
    }

    fn route(&self, starts: &[Start], mut origin: Origin) -> Route {
        let mut hops = Vec::new();
        loop {
            match origin {
                Origin::Start(position) => {
                    hops.reverse();
                    return Route { start: starts[position].clone(), hops };
                }
                Origin::Edge { parent, edge } => {
                    let stored = &self.round.stored[parent];
                    hops.push(Hop { shape: stored.shape, waits: stored.has_waited, edge });
                    origin = stored.origin;
                }
            }
        }
    }

    /// Lets time pass in a zone that a step has led to, and stores it. Returns the tests of its shape.
    fn arrive(
        &mut self,
        graph: &mut Graph<'_, '_>,
        shape: ShapeId,
        zone: Zone,
        origin: Origin,
    ) -> Result<Rc<Tests>, Halt> {
        let steps = graph.steps(shape)?;
        let sites = graph.shapes.sites(shape);
        for deadline in steps.deadlines.iter().flatten() {
            self.lessons.learn(sites, *deadline);
        }
        let tests = self.lessons.tests(shape, sites);

        if let Some(later) = steps.deadlines.as_ref().and_then(|it| zone.after_waiting(it)) {
            self.store(graph, later, Stored { shape, zone: None, origin, has_waited: true }, &tests)?;
        }
        // What is overdue, as after a reboot, stays as it is.
        let is_in_time = steps.deadlines.as_ref().is_some_and(|all| all.iter().all(|it| zone.implies(*it)));
        if !is_in_time {
            self.store(graph, zone, Stored { shape, zone: None, origin, has_waited: false }, &tests)?;
        }

        graph.work.count_step(self.round.zone_count, graph.bytes + self.round.bytes);
        Ok(tests)
    }

    /// Stores a zone in `entry` unless it is covered, and forgets those that it covers.
    fn store(
        &mut self,
        graph: &Graph<'_, '_>,
        mut zone: Zone,
        entry: Stored,
        tests: &Tests,
    ) -> Result<(), Halt> {
        let Round { stored, by_shape, .. } = &mut self.round;
        let positions = &mut by_shape[entry.shape];
        let size = zone.size();
        let mut work = 700 + 14 * size + 20 * tests.diagonals.len();
        let mut is_covered = |one: &Zone, by: &Zone| {
            let mut splits = SPLITS_MAX;
            let is_covered = one.is_covered_by(by, &tests.limits, &tests.diagonals, &mut splits);
            work += 40 + size / 3 + 12 * size * (SPLITS_MAX - splits);
            is_covered
        };

        let mut others = positions.iter().filter_map(|at| stored[*at].zone.as_deref());
        if others.clone().rev().any(|other| is_covered(&zone, other)) {
            return graph.work.spend(work);
        }
        if !zone.is_in_range() {
            return Err(graph.code.obstacle(Reason::Range).into());
        }
        if self.mode == Mode::Joined
            && let Some(alike) =
                others.find(|other| tests.diagonals.iter().all(|it| zone.implies(*it) == other.implies(*it)))
        {
            zone.join(alike);
        }

        let before = positions.len();
        positions.retain(|at| stored[*at].zone.take_if(|other| is_covered(other, &zone)).is_none());
        let forgotten = before - positions.len();
        let zone = Rc::new(zone);
        let bytes = zone.bytes();
        positions.push(stored.len());
        stored.push(Stored { zone: Some(zone), ..entry });

        self.round.shape_count += usize::from(before == 0);
        self.round.zone_count = self.round.zone_count + 1 - forgotten;
        self.round.bytes = self.round.bytes + 2 * size_of::<Stored>() + bytes - forgotten * bytes;
        graph.work.spend(work)
    }
}
