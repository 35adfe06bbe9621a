//! Waits for what the model says will follow an action. So no idleness has to be guessed.

use super::Run;
use super::belief::Explanation;
use crate::lines::Line;
use crate::model::{Action, EdgeId, Effect, Reply};
use crate::network::{Seen, Sighting, TICK};
use crate::rules::NodeId;
use crate::watch::{Halt, Sides};
use std::rc::Rc;
use std::time::{Duration, Instant};

/// How long a run waits whether a process does more, if the model allows both.
const DOUBT_TIME: Duration = Duration::from_millis(250);

/// So long after PostgreSQL could have found a deadlock, a statement counts as blocked for good.
const LOCK_MARGIN: Duration = Duration::from_millis(500);

/// No response tells that a process without a port is done, so the end of a run waits so long for it.
const WORKER_LINGER: Duration = Duration::from_millis(50);

impl Run<'_, '_, '_> {
    /// Waits until some of the transitions explain all that is seen, and returns these. Each comes with the position
    /// of its belief.
    pub(super) fn observe(&mut self, candidates: &[(usize, EdgeId)]) -> Result<Vec<Explanation>, Halt> {
        let began = Instant::now();
        let mut locks_asked_at = began;
        let mut pause = Duration::ZERO;
        loop {
            let waits_for = format!("waiting at step {}", self.story.len() - 1);
            self.network.pump(pause, || waits_for)?;
            let seen = self.network.hub.seen;
            let explain = |&(belief, id): &(usize, EdgeId)| {
                let edge = &self.graph.edges[id];
                let mut explanation = self.beliefs[belief].explain(id, edge, self.rules, self.network);
                // Beyond the bounds, the model does not say what is too much.
                explanation.extra.retain(|_| {
                    !edge.target.is_some_and(|target| self.graph.is_horizon(target))
                        || !explanation.missing.is_empty()
                });
                explanation
            };
            let mut all: Vec<Explanation> = candidates.iter().map(explain).collect();
            all.sort_by_key(|it| (!it.extra.is_empty(), it.missing.len() + it.extra.len()));
            if !all[0].extra.is_empty() {
                return Err(Halt::Differs(self.sides(&all[0], Vec::new())));
            }
            self.refuse_impatience(&all)?;
            let is_whole = |it: &Explanation| it.missing.is_empty() && it.extra.is_empty();
            if is_whole(&all[0]) {
                let may_do_more = began.elapsed() < DOUBT_TIME
                    && all.iter().any(|it| it.extra.is_empty() && self.waits_for_process(it));
                if !may_do_more && self.network.is_at_rest()? && self.network.hub.seen == seen {
                    all.retain(is_whole);
                    return Ok(all);
                }
                pause = (2 * pause).clamp(Duration::from_millis(1), TICK);
            } else {
                pause = TICK;
            }
            if locks_asked_at.elapsed() > LOCK_MARGIN {
                locks_asked_at = Instant::now();
                self.refuse_lock_waits(&all[0], began)?;
            }
            if self.network.hub.seen != seen {
                pause = Duration::ZERO;
            } else if began.elapsed() > self.patience(&all[0]) {
                return Err(Halt::Undecided(self.sides(&all[0], vec![self.silence(&all[0])])));
            }
        }
    }

    pub(super) fn missing<'e>(&'e self, explanation: &'e Explanation) -> impl Iterator<Item = &'e Effect> {
        explanation.missing.iter().map(|at| &self.graph.edges[explanation.edge].effects[*at])
    }

    fn waits_for_process(&self, explanation: &Explanation) -> bool {
        self.missing(explanation).filter_map(Effect::sender).any(|node| self.rules.nodes[node].is_process())
    }

    fn patience(&self, explanation: &Explanation) -> Duration {
        let starts = matches!(self.graph.edges[explanation.edge].action, Action::Start | Action::Reboot(_));
        if starts { self.options.start_patience() } else { self.options.patience }
    }

    fn silence(&self, explanation: &Explanation) -> String {
        let seconds = self.patience(explanation).as_secs_f64();
        if explanation.missing.is_empty() {
            format!("a server is still at work after {seconds}s")
        } else {
            format!("nothing in {seconds}s")
        }
    }

    /// A process whose own timeouts are shorter than the run cannot be judged.
    fn refuse_impatience(&self, all: &[Explanation]) -> Result<(), Halt> {
        for given_up in self.network.given_up() {
            let releases = |effect: &Effect| matches!(effect, Effect::Release { asker, service, .. } if (*asker, *service) == (given_up.asker, given_up.service));
            if !all.iter().any(|it| self.graph.edges[it.edge].effects.iter().any(releases)) {
                let program = format!("{}; its own timeouts must be longer than a run", given_up.text);
                let model = format!(
                    "{} still waits for {}",
                    self.rules.name(given_up.asker),
                    self.rules.name(given_up.service)
                );
                return Err(Halt::Undecided(Sides { model, program, passed: Vec::new() }));
            }
        }
        Ok(())
    }

    /// It is a difference if what the model expects cannot come, because a statement waits for a lock.
    fn refuse_lock_waits(&mut self, explanation: &Explanation, began: Instant) -> Result<(), Halt> {
        let seen = self.network.hub.seen;
        for blocked in self.network.blocked()? {
            let is_in_the_way = self.missing(explanation).any(|effect| match effect {
                Effect::Answer(Reply { asker, service, .. })
                    if (*asker, *service) == (blocked.asker, blocked.service) =>
                {
                    true
                }
                _ => !blocked.is_mapped && effect.sender() == Some(blocked.asker),
            });
            if is_in_the_way
                && began.max(blocked.since).elapsed()
                    > (self.network.deadlock_time(blocked.service)? + LOCK_MARGIN).min(self.options.patience)
                && self.network.hub.seen == seen
            {
                return Err(Halt::Differs(self.sides(explanation, vec![blocked.text])));
            }
        }
        Ok(())
    }

    /// Adds what a transition explains to the story of its step.
    pub(super) fn tell(&mut self, explanation: &Explanation) {
        let describe = |sighting: &Sighting| {
            let claim =
                explanation.after.claims.iter().find(|claim| Some(claim.exchange) == sighting.exchange());
            let rule = claim.map(|claim| &self.rules.nodes[claim.call.service].calls[claim.rule]);
            let excerpt = rule.and_then(|rule| match sighting.what {
                Seen::Request { .. } => rule.excerpt(&sighting.line),
                _ => rule.answer_excerpt(&sighting.line),
            });
            let line = excerpt.map_or_else(|| Rc::clone(&sighting.line), |text| Rc::new(Line::new(text)));
            Sighting { line, ..sighting.clone() }.describe(self.rules)
        };
        let seen = explanation.explained.iter().map(|at| describe(&self.network.hub.sightings[*at]));
        if let Some(scene) = self.story.last_mut() {
            scene.headline = self.graph.edges[explanation.edge].describe(self.rules);
            scene.lines.extend(seen);
        }
    }

    /// Waits for the responses of the processes whose handlers have ended, and a little longer. Nothing else may come.
    pub(super) fn linger(&mut self, time: Duration) -> Result<(), Halt> {
        let began = Instant::now();
        let state = self.beliefs[0].state;
        while !self.graph.is_horizon(state) {
            let late = self
                .rules
                .processes()
                .find(|node| !self.graph.is_busy(state, *node) && self.network.owes_response(*node));
            let is_at_work = |node: NodeId| {
                let is_worker = !self.rules.nodes[node].listens() && self.network.is_running(node);
                is_worker && !self.network.has_ended(node) && !self.graph.is_busy(state, node)
            };
            let time = if self.rules.processes().any(is_at_work) { time.max(WORKER_LINGER) } else { time };
            let left = time.saturating_sub(began.elapsed());
            self.network.pump(if late.is_some() { TICK } else { left.min(TICK) }, String::new)?;
            let Some(&last) = self.beliefs[0].path.last() else { break };
            let rest = self.beliefs[0].compare(last, &[], self.rules, self.network);
            if !rest.extra.is_empty() {
                return Err(Halt::Differs(self.sides(&rest, Vec::new())));
            }
            self.take_sightings(&rest);
            match late {
                None if left.is_zero() => break,
                Some(node) if began.elapsed() > self.options.patience && self.network.owes_response(node) => {
                    let model = format!("{} has ended its handlers", self.rules.name(node));
                    let program = format!("no response in {}s", self.options.patience.as_secs_f64());
                    return Err(Halt::Undecided(Sides { model, ..self.sides(&rest, vec![program]) }));
                }
                _ => {}
            }
        }
        Ok(())
    }
}
