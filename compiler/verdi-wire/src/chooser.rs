//! Which transition a run is to force next. Nothing here decides a verdict.

use crate::model::{Action, Call, Edge, EdgeId, Effect, Graph, ROOT, StateId};
use crate::run::Obstacle;
use crate::watch::Halt;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use verdi_core::{PropertyId, TimerRole};
use verdi_machine::splitmix64;

/// After so many steps, a run looks for nothing new.
const STEPS_MAX: usize = 200;

/// An outcome that the real side has avoided so often in a row is given up, and so is a goal that so many runs have missed.
const MISSES_MAX: u32 = 3;
const FAILURES_MAX: u32 = 12;

/// What a run is for.
#[derive(Clone, Debug)]
pub(crate) enum Goal {
    /// Transitions that no run has forced yet.
    Cover,
    /// A transition on which a property fails.
    Violate(PropertyId),
    Chance,
    /// These transitions, as far as the real side follows them.
    Repeat(Vec<EdgeId>),
}

pub(crate) struct Chooser {
    pub(crate) covered: BTreeSet<EdgeId>,
    /// The transitions that are no longer tried.
    pub(crate) barred: BTreeSet<EdgeId>,
    /// The barred transitions whose obstacle is certain.
    impossible: BTreeSet<EdgeId>,
    pub(crate) obstacles: BTreeSet<Obstacle>,
    misses: BTreeMap<EdgeId, u32>,
    failures: BTreeMap<EdgeId, u32>,
    random: u64,
}

/// What has become of the transitions after the start.
pub(crate) struct Coverage {
    pub(crate) all: u64,
    pub(crate) forced: u64,
    pub(crate) impossible: u64,
    /// The transitions that may be possible, but are no longer tried.
    pub(crate) given_up: u64,
    pub(crate) obstacles: BTreeSet<Obstacle>,
}

/// How far a run has come towards its goal.
pub(crate) struct Course {
    goal: Goal,
    plan: VecDeque<EdgeId>,
    steps: usize,
    /// Once the run only lets end what has begun: the states since then.
    finishing: Option<BTreeSet<StateId>>,
}

impl Course {
    pub(crate) fn new(goal: Goal) -> Self {
        let plan =
            if let Goal::Repeat(path) = &goal { path.iter().copied().collect() } else { VecDeque::new() };
        Self { goal, plan, steps: 0, finishing: None }
    }
}

/// The calls of the model from the last transition of a path until all has ended that has begun.
pub(crate) fn calls_after(graph: &mut Graph<'_, '_>, path: Vec<EdgeId>) -> Result<Vec<Call>, Halt> {
    let mut skipped = path.len().saturating_sub(1);
    let mut chooser = Chooser::new(0);
    let mut course = Course::new(Goal::Repeat(path));
    let mut calls = Vec::new();
    let mut state = Some(ROOT);
    while let Some(id) = state.map(|state| chooser.next(graph, state, &mut course)).transpose()?.flatten() {
        let edge = &graph.edges[id];
        for effect in edge.effects.iter().filter(|_| skipped == 0) {
            if let Effect::Request(call) = effect {
                calls.push(call.clone());
            }
        }
        skipped = skipped.saturating_sub(1);
        state = edge.target;
    }
    Ok(calls)
}

fn violates(edge: &Edge, property: PropertyId) -> bool {
    edge.violated.iter().any(|(violated, _)| *violated == property)
}

impl Chooser {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            covered: BTreeSet::new(),
            barred: BTreeSet::new(),
            impossible: BTreeSet::new(),
            obstacles: BTreeSet::new(),
            misses: BTreeMap::new(),
            failures: BTreeMap::new(),
            random: seed,
        }
    }

    pub(crate) fn coverage(&self, graph: &Graph<'_, '_>) -> Coverage {
        let possible = graph.reachable(&self.impossible);
        let open = graph.reachable(&self.barred);
        let mut coverage =
            Coverage { all: 0, forced: 0, impossible: 0, given_up: 0, obstacles: self.obstacles.clone() };
        for id in (0..graph.edges.len()).filter(|id| graph.is_counted(*id)) {
            coverage.all += 1;
            if self.covered.contains(&id) {
                coverage.forced += 1;
            } else if !possible.contains(&id) {
                coverage.impossible += 1;
            } else if !open.contains(&id) {
                coverage.given_up += 1;
            }
        }
        coverage
    }

    /// A shortest way from a state to a goal that names transitions.
    pub(crate) fn way(
        &self,
        graph: &mut Graph<'_, '_>,
        from: StateId,
        goal: &Goal,
    ) -> Result<Option<Vec<EdgeId>>, Halt> {
        let is_wanted = |id: EdgeId, edge: &Edge| match goal {
            Goal::Violate(property) => violates(edge, *property),
            _ => edge.target.is_some() && !self.covered.contains(&id),
        };
        graph.path(from, is_wanted, &self.barred)
    }

    /// The next transition of a run, unless it is over.
    pub(crate) fn next(
        &mut self,
        graph: &mut Graph<'_, '_>,
        state: StateId,
        course: &mut Course,
    ) -> Result<Option<EdgeId>, Halt> {
        let edges = graph.edges_of(state)?;
        if !course.plan.front().is_some_and(|next| edges.contains(next)) {
            course.plan.clear();
        }
        let open: Vec<EdgeId> =
            edges.filter(|id| !self.barred.contains(id) && graph.edges[*id].target.is_some()).collect();
        if course.plan.is_empty() && course.finishing.is_none() && course.steps < STEPS_MAX {
            match &course.goal {
                Goal::Cover | Goal::Violate(_) => {
                    course.plan = self.way(graph, state, &course.goal)?.unwrap_or_default().into()
                }
                Goal::Chance => {
                    self.random = splitmix64(self.random);
                    course.plan.extend(open.get((self.random % open.len().max(1) as u64) as usize));
                }
                Goal::Repeat(_) => {}
            }
        }
        if let Some(next) = course.plan.pop_front() {
            return Ok(Some(next));
        }
        // No new inputs, and as few faults as possible.
        let visited = course.finishing.get_or_insert_default();
        visited.insert(state);
        let rank = |id: EdgeId| match &graph.edges[id].action {
            _ if graph.edges[id].target.is_some_and(|target| visited.contains(&target))
                || visited.len() > STEPS_MAX =>
            {
                None
            }
            Action::Start | Action::Deliver(_) | Action::Answer(_) => Some((0, id)),
            Action::Timeout { role: TimerRole::Resume | TimerRole::Sleep, .. } => Some((1, id)),
            Action::Expire { .. } => Some((2, id)),
            Action::Probe(_) => Some((3, id)),
            _ => None,
        };
        Ok(open.into_iter().filter_map(rank).min().map(|(_, id)| id))
    }

    /// Learns what has become of a transition that was to be forced.
    pub(crate) fn learn(
        &mut self,
        graph: &Graph<'_, '_>,
        course: &mut Course,
        id: EdgeId,
        result: Result<Vec<EdgeId>, Obstacle>,
    ) {
        let (obstacle, misses) = match result {
            Ok(fitting) => {
                course.steps += 1;
                self.covered.extend(&fitting);
                if matches!(course.goal, Goal::Violate(property) if violates(&graph.edges[fitting[0]], property))
                {
                    course.plan.clear();
                    course.finishing.get_or_insert_default();
                }
                if fitting.contains(&id) {
                    self.misses.remove(&id);
                    return;
                }
                (Obstacle::NotChosen, 1)
            }
            Err(obstacle) => (obstacle, MISSES_MAX),
        };
        course.plan.clear();
        let count = self.misses.entry(id).or_default();
        *count += misses;
        if *count >= MISSES_MAX {
            self.bar(id, obstacle);
        }
    }

    /// Learns that a run along a way has not had its last transition. That counts more if each `is_followed` at first,
    /// and only something later has shown that it was another.
    pub(crate) fn fail(&mut self, way: &[EdgeId], is_followed: bool) {
        let Some(&last) = way.last() else { return };
        let count = self.failures.entry(last).or_default();
        *count += if is_followed { FAILURES_MAX.div_ceil(MISSES_MAX) } else { 1 };
        if *count >= FAILURES_MAX {
            self.bar(last, if is_followed { Obstacle::NotChosen } else { Obstacle::Missed });
        }
    }

    fn bar(&mut self, id: EdgeId, obstacle: Obstacle) {
        self.barred.insert(id);
        if obstacle.is_certain() {
            self.impossible.insert(id);
        }
        self.obstacles.insert(obstacle);
    }
}
