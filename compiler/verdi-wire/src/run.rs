//! One run: do an action, and keep the states of the model that explain what is then seen.
//!
//! Verdicts rest on this module. Which transitions are tried is decided elsewhere.
//!
//! A run keeps *beliefs*: the states of the model that explain everything so far, each with the real exchange
//! for each of its calls. It forces an action, and waits until some outcome has all its effects and nothing
//! contradicts it. Then it asks the servers whether they are at rest.

mod act;
mod belief;
mod commits;
mod observe;
mod sides;
mod silence;
mod state;

pub(crate) use act::Obstacle;

use crate::model::{Action, EdgeId, Effect, Graph, Reading, StateId};
use crate::network::{ExchangeId, Network, Restart, Seen};
use crate::options::DriveOptions;
use crate::rules::{NodeId, Rules};
use crate::tally::Tally;
use crate::watch::Halt;
use belief::{Belief, Explanation};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a process is watched for what the model does not have, the first time that it reacts in some way.
const DWELL: Duration = Duration::from_millis(100);

/// A step as it has happened.
#[derive(Clone, Debug)]
pub(crate) struct Scene {
    /// Its number in the run of the model. A request that goes early has none.
    pub(crate) number: Option<usize>,
    pub(crate) headline: String,
    /// The request that it lets go. An earlier step has shown it.
    pub(crate) released: Option<String>,
    /// What has gone over the wire.
    pub(crate) lines: Vec<String>,
}

pub(crate) struct Run<'r, 'a, 'w> {
    pub(crate) graph: &'r mut Graph<'a, 'w>,
    network: &'r mut Network<'a, 'w>,
    tally: &'r mut Tally,
    rules: &'a Rules,
    options: &'a DriveOptions,
    /// Never empty. The first follows the transitions that were asked for, where it can.
    beliefs: Vec<Belief>,
    pub(crate) story: Vec<Scene>,
    /// The transitions that were asked for and forced, and the one that is being forced.
    pub(crate) planned: Vec<EdgeId>,
    pub(crate) readings: Vec<Reading>,
    /// Whether the beliefs may lack the right one, because not all pairings were tried.
    pub(crate) is_pairing_cut: bool,
    /// The answers that a process must not get until it has shown that its time is over.
    withheld: Vec<ExchangeId>,
    /// The requests that have waited for a lock.
    blocked: Vec<ExchangeId>,
}

impl<'r, 'a, 'w> Run<'r, 'a, 'w> {
    pub(crate) fn new(
        graph: &'r mut Graph<'a, 'w>,
        network: &'r mut Network<'a, 'w>,
        tally: &'r mut Tally,
        rules: &'a Rules,
        options: &'a DriveOptions,
    ) -> Self {
        Self {
            graph,
            network,
            tally,
            rules,
            options,
            beliefs: vec![Belief::at_root()],
            story: Vec::new(),
            planned: Vec::new(),
            readings: Vec::new(),
            is_pairing_cut: false,
            withheld: Vec::new(),
            blocked: Vec::new(),
        }
    }

    /// Brings the real side to its first state. The processes in `stale` are replaced.
    pub(crate) fn begin(&mut self, stale: Vec<NodeId>) -> Result<(), Halt> {
        let self_starting = self.graph.self_starting()?;
        self.network.reset(&Restart { stale, self_starting })
    }

    /// The state that the next transition leaves.
    pub(crate) fn state(&self) -> StateId {
        self.beliefs[0].state
    }

    /// The transitions of each way to explain the run.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &[EdgeId]> {
        self.beliefs.iter().map(|belief| &belief.path[..])
    }

    /// The transitions of all these ways.
    pub(crate) fn explaining(&self) -> BTreeSet<EdgeId> {
        self.beliefs.iter().flat_map(|belief| &belief.edges).copied().collect()
    }

    /// Forces a transition of [`Self::state`] that has a target. Returns those that explain what has happened.
    pub(crate) fn force(&mut self, id: EdgeId) -> Result<Result<Vec<EdgeId>, Obstacle>, Halt> {
        if let Some(obstacle) = self.obstacle(&self.graph.edges[id]) {
            return Ok(Err(obstacle));
        }
        let mut candidates = vec![(0, id)];
        for (at, belief) in self.beliefs.iter().enumerate() {
            for other in self.graph.edges_of(belief.state)?.filter(|other| (at, *other) != (0, id)) {
                let edges = &self.graph.edges;
                if edges[other].target.is_some()
                    && self.is_same_action((&self.beliefs[0], &edges[id]), (belief, &edges[other]))
                {
                    candidates.push((at, other));
                }
            }
        }
        let edge = &self.graph.edges[id];
        let taken: usize = self.beliefs[0].path.iter().map(|id| self.graph.edges[*id].choices.len()).sum();
        let number = match self.story.len() {
            0 => Some(0),
            _ => {
                (!edge.choices.is_empty()).then(|| taken + 1 - self.graph.machine.program().uncounted_steps())
            }
        };
        self.story.push(Scene {
            number,
            headline: edge.describe(self.rules),
            released: None,
            lines: Vec::new(),
        });
        self.network.hub.commits.transition = self.planned.len();
        self.planned.push(id);
        let told = self.act(id)?;
        self.story.last_mut().into_iter().for_each(|scene| scene.lines.clone_from(&told));
        let explanations = self.observe(&candidates)?;
        let fitting = self.accept(explanations)?;
        self.dwell(fitting[0])?;
        Ok(Ok(fitting))
    }

    /// Waits until the process that a transition has made run is done. Only time shows that it sends nothing more.
    fn dwell(&mut self, id: EdgeId) -> Result<(), Halt> {
        let edge = &self.graph.edges[id];
        let acted = edge.action.node().filter(|node| self.rules.nodes[*node].is_process());
        let is_new = (acted.is_some() || edge.action == Action::Start)
            && self.tally.reactions.insert(edge.reaction(self.rules));
        let has_output = edge.effects.iter().any(|effect| matches!(effect, Effect::Output { .. }));
        self.linger(if is_new { DWELL } else { Duration::ZERO }, acted.filter(|_| !has_output))
    }

    fn accept(&mut self, explanations: Vec<Explanation>) -> Result<Vec<EdgeId>, Halt> {
        self.tell(&explanations[0]);
        self.take_sightings(&explanations[0]);
        self.tally.steps += u64::from(self.story.len() > 1);
        let edges = explanations.iter().map(|it| it.edge).collect();
        let awaited = |beliefs: &[Belief]| -> Vec<ExchangeId> {
            beliefs
                .iter()
                .flat_map(|belief| &belief.claims)
                .filter(|claim| claim.call.ticket.is_some())
                .map(|claim| claim.exchange)
                .collect()
        };
        let before = awaited(&self.beliefs);
        self.beliefs.clear();
        for Explanation { after, .. } in explanations {
            match self.beliefs.iter_mut().find(|known| known.is_like(&after)) {
                Some(known) => known.edges.extend(after.edges),
                None => self.beliefs.push(after),
            }
        }
        let after = awaited(&self.beliefs);
        let claimed = self.beliefs.iter().flat_map(|belief| &belief.claims).map(|claim| claim.exchange);
        for exchange in before.into_iter().chain(claimed).filter(|exchange| !after.contains(exchange)) {
            self.network.abandon(exchange, false)?;
        }
        std::mem::take(&mut self.withheld)
            .into_iter()
            .try_for_each(|exchange| self.network.hand_back(exchange))?;
        self.note_lock_waits();
        Ok(edges)
    }

    /// Removes the sightings that need no further explanation, and counts what has passed.
    fn take_sightings(&mut self, explanation: &Explanation) {
        let hub = &mut self.network.hub;
        hub.passed.drain(..).for_each(|passed| self.tally.pass(self.rules, &passed));
        for (at, sighting) in std::mem::take(&mut hub.sightings).into_iter().enumerate() {
            match (&sighting.what, sighting.to) {
                _ if explanation.unchecked.contains(&at) => self.tally.leave_unchecked(self.rules, &sighting),
                _ if !explanation.explained.contains(&at) => hub.sightings.push(sighting),
                (Seen::Request { rule, .. }, Some(service)) => {
                    self.tally.matched(self.rules, service, *rule, &sighting.line)
                }
                _ => {}
            }
        }
        for sighting in &mut hub.sightings {
            if let Seen::Request { is_old, .. } = &mut sighting.what {
                *is_old = true;
            }
        }
    }

    fn note_lock_waits(&mut self) {
        for claim in &self.beliefs[0].claims {
            let is_server = !self.rules.nodes[claim.call.service].is_process();
            if is_server
                && self.network.is_unanswered(claim.exchange)
                && !self.blocked.contains(&claim.exchange)
            {
                self.blocked.push(claim.exchange);
                self.tally.lock_waits += 1;
                let line = format!(
                    "{} waits in {}",
                    self.rules.name(claim.call.asker),
                    self.rules.name(claim.call.service)
                );
                self.story.last_mut().into_iter().for_each(|scene| scene.lines.push(line.clone()));
            }
        }
    }

    /// Compares the `state` rules, and returns what they have read. Nothing more may come meanwhile.
    pub(crate) fn end(&mut self) -> Result<Vec<String>, Halt> {
        self.await_commits()?;
        let facts = self.compare_state()?;
        self.linger(Duration::ZERO, None)?;
        self.refuse_lost_writes()?;
        Ok(facts)
    }

    /// The processes that are in the middle of something.
    pub(crate) fn busy(&self) -> Vec<NodeId> {
        self.rules
            .processes()
            .filter(|node| self.beliefs.iter().any(|belief| self.graph.threads(belief.state, *node) > 0))
            .collect()
    }
}
