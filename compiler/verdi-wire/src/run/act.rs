//! Forces the action of a transition on the real side.

use super::Run;
use super::belief::{Belief, Claim, Place};
use crate::lines::fill::Filled;
use crate::lines::shape::is_write;
use crate::model::{Action, Edge, EdgeId, Effect, Reply};
use crate::network::{ExchangeId, Passed};
use crate::options::Timeouts;
use crate::rules::{NodeId, Scope};
use crate::watch::{Halt, Sides};
use verdi_hir::hir::Piece;

/// Why a transition of the model has not been forced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Obstacle {
    /// Its request is behind another on one connection.
    Order,
    /// Its timeout would reset a connection on which another request waits.
    SharedConnection,
    /// It is one of several outcomes, and the real side has always taken another.
    NotChosen,
    /// The runs towards it have kept going elsewhere.
    Missed,
}

impl Obstacle {
    /// Whether the transition is impossible. Otherwise it was only given up.
    pub(crate) fn is_certain(self) -> bool {
        matches!(self, Self::Order | Self::SharedConnection)
    }

    pub(crate) fn reason(self) -> &'static str {
        match self {
            Self::Order => "one connection keeps the order of its requests",
            Self::SharedConnection => "a timeout would also end another request on its connection",
            Self::NotChosen => "the model allows several outcomes, and the real system chose a different one",
            Self::Missed => "repeated runs took a different path",
        }
    }
}

impl Run<'_, '_, '_> {
    /// The exchanges that the action of a transition is about.
    fn subjects(&self, belief: &Belief, edge: &Edge) -> Vec<ExchangeId> {
        let request = |call, arrives| {
            belief.in_flight(call, arrives, self.network).map(|at| belief.claims[at].exchange)
        };
        let lost = edge.effects.iter().filter_map(|effect| match effect {
            Effect::TakeRequest { call, arrives: false } => request(call, false),
            Effect::TakeAnswer { reply, arrives: false } => {
                belief.answered_by(reply).map(|claim| claim.exchange)
            }
            _ => None,
        });
        let own: Vec<ExchangeId> = match &edge.action {
            Action::Deliver(call) | Action::Probe(call) => Vec::from_iter(request(call, true)),
            Action::Answer(reply) => Vec::from_iter(belief.answered_by(reply).map(|claim| claim.exchange)),
            Action::Expire { node, ticket } => {
                belief.waits(*node, ticket).map(|claim| claim.exchange).collect()
            }
            _ => Vec::new(),
        };
        own.into_iter().chain(lost).collect()
    }

    /// Whether the driver does the same for two transitions, each from its belief.
    pub(super) fn is_same_action(&self, one: (&Belief, &Edge), other: (&Belief, &Edge)) -> bool {
        let is_alike = match (&one.1.action, &other.1.action) {
            (Action::Deliver(_), Action::Deliver(_)) | (Action::Probe(_), Action::Probe(_)) => true,
            (Action::Answer(own), Action::Answer(theirs)) => {
                own.value == theirs.value || !self.rules.nodes[own.service].is_played()
            }
            (Action::Expire { node: own, .. }, Action::Expire { node: theirs, .. }) => own == theirs,
            (own, theirs) => own == theirs,
        };
        is_alike
            && one.1.chosen == other.1.chosen
            && self.subjects(one.0, one.1) == self.subjects(other.0, other.1)
    }

    /// What keeps the driver from forcing a transition now.
    pub(super) fn obstacle(&self, edge: &Edge) -> Option<Obstacle> {
        let subjects = self.subjects(&self.beliefs[0], edge);
        match edge.action {
            Action::Deliver(_) | Action::Probe(_)
                if !subjects.first().is_some_and(|it| self.network.is_first(*it)) =>
            {
                Some(Obstacle::Order)
            }
            Action::Expire { .. } if self.options.timeouts == Timeouts::Reset => {
                let mut awaited = subjects.iter().flat_map(|subject| self.network.awaited_on(subject.link));
                awaited.any(|exchange| !subjects.contains(&exchange)).then_some(Obstacle::SharedConnection)
            }
            _ => None,
        }
    }

    /// Does the action of a transition of the first belief. Returns what that was on the wire.
    pub(super) fn act(&mut self, id: EdgeId) -> Result<Vec<String>, Halt> {
        let edge = &self.graph.edges[id];
        let (action, effects) = (edge.action.clone(), edge.effects.clone());
        let subjects = self.subjects(&self.beliefs[0], edge);
        let rules = self.rules;
        let mut told = Vec::new();
        match &action {
            Action::Start => rules.processes().try_for_each(|node| self.boot(node, &effects, true))?,
            Action::Reboot(node) if rules.nodes[*node].is_process() => {
                self.boot(*node, &effects, false)?;
                self.refuse_writes_at_boot()?;
            }
            Action::Crash(node) if rules.nodes[*node].is_process() => {
                self.network.kill(*node)?;
                told.push("the process is killed".to_owned());
            }
            Action::Input { node, caller, input } => {
                if let Some((rule, scope)) = rules.first_for(*node, &rules.nodes[*node].mapped.inputs, input)
                {
                    told.push(self.prompt(
                        *node,
                        &scope,
                        &rules.nodes[*node].mapped.inputs[rule].line,
                        Some(*caller),
                    )?);
                }
            }
            Action::Timeout { node, timer, chosen, .. } => {
                if let Some(command) = rules.nodes[*node].command_of(timer) {
                    told.push(self.prompt(
                        *node,
                        &rules.scope(*node).choosing(chosen.clone()),
                        command,
                        None,
                    )?);
                }
            }
            Action::Deliver(call) | Action::Probe(call) => {
                self.network.await_start(call.service)?;
                if let Some(scene) = self.story.last_mut() {
                    scene.released = self.network.describe(subjects[0]);
                }
                self.network.deliver(subjects[0])?;
                let claims = self.beliefs.iter_mut().flat_map(|belief| &mut belief.claims);
                claims
                    .filter(|claim| claim.exchange == subjects[0])
                    .for_each(|claim| claim.place = Place::Early);
            }
            Action::Answer(reply) => told.extend(self.hand_back(reply)?),
            Action::Expire { .. } => told.push(self.time_out(&subjects, &effects)?),
            Action::Abort { node, transaction, .. } => {
                self.beliefs[0]
                    .transactions
                    .get(&(*node, transaction.clone()))
                    .copied()
                    .map_or(Ok(()), |link| self.network.abort(link))?;
                told.push("the server aborts the transaction".to_owned());
            }
            Action::Crash(_) | Action::Reboot(_) | Action::Network { .. } => {}
        }
        self.call_for_played_nodes(&effects)?;
        Ok(told)
    }

    /// A text of a rule. Every belief learns the names that it generates.
    fn fill(&mut self, scope: &Scope<'_>, template: &[Piece]) -> Filled {
        let mut all: Vec<Filled> = self
            .beliefs
            .iter_mut()
            .map(|belief| scope.fill_naming(template, &mut belief.generated))
            .collect();
        all.swap_remove(0)
    }

    /// Starts a process unless it runs, and sends it the request of `start` if the model has it act.
    fn boot(&mut self, node: NodeId, effects: &[Effect], is_first: bool) -> Result<(), Halt> {
        let acts = effects.iter().any(|effect| effect.sender() == Some(node));
        let start = &self.rules.nodes[node].mapped.start;
        if !self.network.is_running(node) {
            let acts_at_once = start.is_none() && acts || self.graph.self_starting()?.contains(&node);
            self.network.start(node, acts_at_once)?;
        }
        match start {
            Some(request) if acts || is_first => {
                self.network.stimulate(node, &self.rules.scope(node).fill(request), None)
            }
            _ if acts || is_first => Ok(()),
            _ => self.network.await_start(node),
        }
    }

    /// A process that starts is not held, because it could not get ready then. But the model must know its writes.
    fn refuse_writes_at_boot(&self) -> Result<(), Halt> {
        let is_mapped_write = |it: &&Passed| {
            it.rule.is_some() && is_write(self.rules.nodes[it.service].protocol(), &it.line.text)
        };
        let Some(write) = self.network.hub.passed.iter().find(is_mapped_write) else { return Ok(()) };
        let program = format!("{} (while it starts)", write.describe(self.rules));
        Err(Halt::Differs(Sides { model: "nothing more".to_owned(), program, ..Sides::default() }))
    }

    /// Sends the request of an input or a timer to a process, or runs its command on a server.
    fn prompt(
        &mut self,
        node: NodeId,
        scope: &Scope<'_>,
        template: &[Piece],
        caller: Option<u32>,
    ) -> Result<String, Halt> {
        let text = self.fill(scope, template);
        if self.rules.nodes[node].is_process() {
            self.network.stimulate(node, &text, caller)?;
        } else {
            self.network.command(node, &text)?;
        }
        Ok(format!("→ {}: {}", self.rules.name(node), text.without_headers()))
    }

    fn hand_back(&mut self, reply: &Reply) -> Result<Option<String>, Halt> {
        let Some(Claim { exchange, call, rule, .. }) = self.beliefs[0].answered_by(reply).cloned() else {
            unreachable!("an answer in flight has its claim")
        };
        let service = &self.rules.nodes[reply.service];
        if !service.is_played() {
            self.network.hand_back(exchange)?;
            return Ok(None);
        }
        let rule = &service.calls[rule];
        let scope = self.rules.bind(reply.service, &rule.source, &call.request);
        let Some((scope, template)) = scope.and_then(|scope| rule.response(&scope, &reply.value)) else {
            return Err(anyhow::anyhow!(
                "a rule for `{}` of `{}` has no response for the answer {}",
                reply.call,
                service.name,
                reply.value
            )
            .into());
        };
        let response = self.fill(&scope, template);
        Ok(Some(format!(
            "{} → {}: {}",
            service.name,
            self.rules.name(reply.asker),
            self.network.play(exchange, &response)?
        )))
    }

    fn time_out(&mut self, exchanges: &[ExchangeId], effects: &[Effect]) -> Result<String, Halt> {
        // Unless the process shows that it has given up, it might still take the answer.
        let is_silent = effects.iter().all(|effect| effect.sender().is_none());
        for exchange in exchanges {
            match self.options.timeouts {
                Timeouts::Reset => self.network.cut(exchange.link)?,
                Timeouts::Silence => self.network.abandon(*exchange, true)?,
            }
        }
        self.withheld
            .extend(exchanges.iter().filter(|_| self.options.timeouts == Timeouts::Silence && !is_silent));
        self.tally.has_timed_out = true;
        Ok(if self.options.timeouts == Timeouts::Reset {
            "the connection is reset"
        } else {
            "no answer comes"
        }
        .to_owned())
    }

    fn call_for_played_nodes(&mut self, effects: &[Effect]) -> Result<(), Halt> {
        let rules = self.rules;
        for effect in effects {
            let Effect::Request(call) = effect else { continue };
            let calls = &rules.nodes[call.service].mapped.calls;
            let found = rules.first_for(call.service, calls, &call.request);
            if let Some((rule, scope)) = found.filter(|_| rules.nodes[call.asker].is_played()) {
                let request = self.fill(&scope, &calls[rule].line);
                self.network.call_for(call.asker, call.service, rule, &call.request, &request)?;
            }
        }
        Ok(())
    }
}
