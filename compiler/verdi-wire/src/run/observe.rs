//! Waits for what the model says will follow an action. So no idleness has to be guessed.

use super::Run;
use super::belief::Explanation;
use crate::model::{Action, EdgeId, Effect, Reply};
use crate::network::{Seen, TICK};
use crate::rules::NodeId;
use crate::watch::{Halt, Sides};
use std::time::{Duration, Instant};
use verdi_core::ColdSort;

/// How long a run waits whether a process does more, if the model allows both.
const DOUBT_TIME: Duration = Duration::from_millis(250);

/// So long after PostgreSQL could have found a deadlock, a statement counts as blocked for good.
const LOCK_MARGIN: Duration = Duration::from_millis(500);

/// How the answers begin with which Redis ends a blocking command, and PostgreSQL a statement that waits.
const TIMEOUT_ANSWERS: [&str; 3] = ["nil", "ERROR 55P03", "ERROR 57014"];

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
            let mut all: Vec<Explanation> =
                candidates.iter().flat_map(|(belief, id)| self.explain(*belief, *id)).collect();
            self.is_pairing_cut |= all.iter().any(|it| it.is_cut);
            all.cold_sort_by_key(|it| (!it.extra.is_empty(), it.missing.len() + it.extra.len()));
            if !all[0].extra.is_empty() {
                return Err(self.contradiction(&all[0]));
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
                let causes = self.likely_causes(&all[0]);
                let sides = self.sides(&all[0], vec![self.silence(&all[0])]);
                return Err(Halt::Undecided(Sides { causes, ..sides }));
            }
        }
    }

    /// What follows from sightings that the model does not have. A request that has waited in its server for
    /// the rest of the run may have met the server's own timeout, which says nothing about the program.
    fn contradiction(&mut self, explanation: &Explanation) -> Halt {
        let expired = explanation.extra.iter().find_map(|at| {
            let sighting = &self.network.hub.sightings[*at];
            let Seen::Answer { exchange, .. } = sighting.what else { return None };
            let claim = explanation.after.claims.iter().find(|claim| claim.exchange == exchange)?;
            let is_timeout = TIMEOUT_ANSWERS.iter().any(|start| sighting.line.text.starts_with(start));
            (is_timeout && self.blocked.contains(&exchange)).then(|| claim.call.clone())
        });

        let mut sides = self.sides(explanation, Vec::new());
        let Some(call) = expired else {
            let missed = self.missing(explanation).find_map(|effect| match effect {
                Effect::Request(call) => self.near_miss(call),
                _ => None,
            });
            sides.causes.extend(missed);
            return Halt::Differs(sides);
        };
        sides.causes.push(format!(
            "the timeout of {} of {} ended while the request waited in {}; make that timeout longer than a run",
            call.request,
            self.rules.name(call.asker),
            self.rules.name(call.service)
        ));
        Halt::Undecided(sides)
    }

    fn explain(&self, belief: usize, id: EdgeId) -> Vec<Explanation> {
        let edge = &self.graph.edges[id];
        let mut all = self.beliefs[belief].explain(id, edge, self.rules, self.network);
        // Beyond the bounds, the model does not say what is too much.
        if edge.target.is_some_and(|target| self.graph.is_horizon(target)) {
            all.iter_mut().filter(|it| it.missing.is_empty()).for_each(|it| it.extra.clear());
        }
        all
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
            format!("a server is still busy after {seconds}s")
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
                return Err(Halt::Undecided(Sides { model, program, ..Sides::default() }));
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
        let seen =
            explanation.explained.iter().map(|at| self.network.hub.sightings[*at].describe(self.rules));
        if let Some(scene) = self.story.last_mut() {
            scene.headline = self.graph.edges[explanation.edge].describe(self.rules);
            scene.lines.extend(seen);
        }
    }

    /// Waits for the responses of the handlers that have ended, and at least so long. Nothing else may come.
    /// `acted` is the process that the last step has made run, unless it has had an output.
    pub(super) fn linger(&mut self, time: Duration, acted: Option<NodeId>) -> Result<(), Halt> {
        let began = Instant::now();
        let state = self.beliefs[0].state;
        while !self.graph.is_horizon(state) {
            // Where a later handler may give the output, a response need not come.
            let is_late = |node: &NodeId| {
                let must_respond = self.rules.nodes[*node].outputs.is_empty()
                    || acted == Some(*node) && began.elapsed() < DOUBT_TIME;
                let stimuli = if must_respond { self.network.open_stimuli(*node) } else { 0 };
                stimuli + self.network.open_calls(*node) > self.graph.threads(state, *node)
            };
            let late = self.rules.processes().find(is_late);
            let left = time.saturating_sub(began.elapsed());
            let Some(rest) = self.beliefs[0].remainder(self.rules, self.network) else { break };
            if !rest.extra.is_empty() {
                return Err(self.contradiction(&rest));
            }
            match late {
                Some(node) if began.elapsed() > self.options.patience => {
                    let model = format!("a handler of {} has ended", self.rules.name(node));
                    let program = format!("no response in {}s", self.options.patience.as_secs_f64());
                    let causes = self.causes_at(node, None);
                    return Err(Halt::Undecided(Sides { model, causes, ..self.sides(&rest, vec![program]) }));
                }
                _ => self.take_sightings(&rest),
            }
            if late.is_none() && left.is_zero() {
                break;
            }
            let step = self.story.len() - 1;
            self.network.pump(if late.is_some() { TICK } else { left.min(TICK) }, || {
                format!("waiting at step {step}")
            })?;
        }
        Ok(())
    }
}
