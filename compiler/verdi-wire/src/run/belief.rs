//! A state of the model that explains all that has been seen, and which real exchange is which of its calls.

use crate::model::{Call, Edge, EdgeId, Effect, ROOT, Reply, StateId};
use crate::network::{ExchangeId, LinkId, Network, Seen, Sighting};
use crate::rules::{Generated, NodeId, Rules, first_reading};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{PropertyId, Value};
use verdi_lines::term::Term;

/// The most ways in which the requests of one step are paired with the calls of a transition.
/// Six equal requests have so many.
const PAIRINGS_MAX: usize = 720;

#[derive(Clone, Debug)]
pub(super) struct Belief {
    pub(super) state: StateId,
    /// The transitions that have led there.
    pub(super) path: Vec<EdgeId>,
    /// These, and those of the beliefs that have become like it.
    pub(super) edges: BTreeSet<EdgeId>,
    /// The watched properties that have failed on the way.
    violated: BTreeSet<PropertyId>,
    /// The calls whose request is in flight, or for whose answer a node waits.
    pub(super) claims: Vec<Claim>,
    pub(super) generated: Generated,
    /// The connection of each handle of a transaction, by its server.
    pub(super) transactions: BTreeMap<(NodeId, Term), LinkId>,
}

/// A real exchange as a call of the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Claim {
    pub(super) exchange: ExchangeId,
    pub(super) call: Call,
    /// Its position among the calls of the service.
    pub(super) rule: usize,
    pub(super) place: Place,
}

/// Where a request is in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    InFlight,
    /// In flight, but its server has it.
    Early,
    /// It has arrived or was lost.
    Gone,
}

/// How far a transition explains what has been seen.
#[derive(Clone)]
pub(super) struct Explanation {
    pub(super) edge: EdgeId,
    /// The belief after it, as far as it is explained.
    pub(super) after: Belief,
    /// The positions of the sightings that its effects account for, in the order of the effects.
    pub(super) explained: Vec<usize>,
    /// The positions of the effects that have not been seen.
    pub(super) missing: Vec<usize>,
    /// The positions of the sightings that contradict it.
    pub(super) extra: Vec<usize>,
    /// Those of the responses that the model says nothing about.
    pub(super) unchecked: Vec<usize>,
    /// Whether other pairings for its transition were left out.
    pub(super) is_cut: bool,
}

impl Belief {
    pub(super) fn at_root() -> Self {
        Self {
            state: ROOT,
            path: Vec::new(),
            edges: BTreeSet::new(),
            violated: BTreeSet::new(),
            claims: Vec::new(),
            generated: Generated::default(),
            transactions: BTreeMap::new(),
        }
    }

    /// Whether the two agree in all that matters from here on.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        (self.state, &self.claims, &self.generated, &self.transactions)
            == (other.state, &other.claims, &other.generated, &other.transactions)
            && self.violated == other.violated
    }

    /// Whether a call has the handle of a transaction that is on another connection.
    pub(super) fn is_elsewhere(&self, call: &Call, link: LinkId) -> bool {
        let own = |handle: &Term| self.transactions.get(&(call.service, handle.clone()));
        call.request.transactions().into_iter().filter_map(own).any(|own| *own != link)
    }

    /// The position of the claim for a request in flight. Requests that nobody waits for can be equal: of these,
    /// one that its server has arrives first, and then one that no other is ahead of.
    pub(super) fn in_flight(&self, call: &Call, arrives: bool, network: &Network<'_, '_>) -> Option<usize> {
        let equal = self
            .claims
            .iter()
            .enumerate()
            .filter(|(_, claim)| claim.call == *call && claim.place != Place::Gone);
        let rank =
            |(_, claim): &(usize, &Claim)| (claim.place != Place::Early, !network.is_first(claim.exchange));
        if arrives { equal.min_by_key(rank) } else { equal.max_by_key(rank) }.map(|(at, _)| at)
    }

    /// The claim that an answer is for.
    pub(super) fn answered_by(&self, reply: &Reply) -> Option<&Claim> {
        self.waits(reply.asker, &reply.ticket).find(|claim| claim.call.service == reply.service)
    }

    /// The claims of one wait of a node.
    pub(super) fn waits(&self, asker: NodeId, ticket: &Value) -> impl Iterator<Item = &Claim> {
        self.claims
            .iter()
            .filter(move |claim| claim.call.asker == asker && claim.call.ticket.as_ref() == Some(ticket))
    }

    /// The ways to pair the effects of a transition with what has been seen. Equal requests have several.
    pub(super) fn explain(
        &self,
        id: EdgeId,
        edge: &Edge,
        rules: &Rules,
        network: &Network<'_, '_>,
    ) -> Vec<Explanation> {
        let mut start = self.unexplained(id);
        start.after.state = edge.target.unwrap_or(self.state);
        start.after.path.push(id);
        start.after.edges.insert(id);
        start.after.violated.extend(edge.violated.iter().map(|(property, _)| *property));
        let mut all = vec![start];
        for (position, effect) in edge.effects.iter().enumerate() {
            all = all
                .into_iter()
                .flat_map(|so_far| so_far.with(position, effect, rules, network))
                .take(PAIRINGS_MAX + 1)
                .collect();
            if all.len() > PAIRINGS_MAX {
                all.truncate(PAIRINGS_MAX);
                for kept in &mut all {
                    kept.is_cut = true;
                }
            }
        }
        all.into_iter().map(|explanation| explanation.judged(&edge.effects, rules, network)).collect()
    }

    /// What has been seen after the effects of the last transition.
    pub(super) fn remainder(&self, rules: &Rules, network: &Network<'_, '_>) -> Option<Explanation> {
        Some(self.unexplained(*self.path.last()?).judged(&[], rules, network))
    }

    fn unexplained(&self, edge: EdgeId) -> Explanation {
        Explanation {
            edge,
            after: self.clone(),
            explained: Vec::new(),
            missing: Vec::new(),
            extra: Vec::new(),
            unchecked: Vec::new(),
            is_cut: false,
        }
    }

    /// Follows an effect that does not show on the wire.
    fn apply(&mut self, effect: &Effect, network: &Network<'_, '_>) {
        match effect {
            Effect::TakeRequest { call, arrives } => {
                self.in_flight(call, *arrives, network)
                    .into_iter()
                    .for_each(|at| self.claims[at].place = Place::Gone);
            }
            Effect::TakeAnswer { reply, arrives: true } => {
                let exchange = self.answered_by(reply).map(|claim| claim.exchange);
                self.claims.retain(|claim| Some(claim.exchange) != exchange);
            }
            Effect::Release { asker, service, ticket } => {
                let calls = self.claims.iter_mut().map(|claim| &mut claim.call);
                for call in calls.filter(|call| (call.asker, call.service) == (*asker, *service)) {
                    call.ticket.take_if(|own| ticket.as_ref().is_none_or(|ticket| ticket == own));
                }
            }
            Effect::TakeAnswer { .. } | Effect::Request(_) | Effect::Answer(_) | Effect::Output { .. } => {}
        }
        self.claims.retain(|claim| claim.place != Place::Gone || claim.call.ticket.is_some());
    }

    /// Whether a sighting is an effect. If so, learns from it.
    fn accepts(&mut self, effect: &Effect, sighting: &Sighting, rules: &Rules) -> bool {
        let mut generated = self.generated.clone();
        let Sighting { from, to, line, what } = sighting;
        match (effect, what) {
            (Effect::Request(call), Seen::Request { exchange, rule, written, .. })
                if (*from, *to) == (call.asker, Some(call.service)) =>
            {
                let mapped = &rules.nodes[call.service].calls[*rule];
                let Some(scope) = rules.bind(call.service, &mapped.source, &call.request) else {
                    return false;
                };
                let fits = written
                    .as_ref()
                    .map_or_else(|| mapped.fits(&scope, line, &mut generated), |it| *it == call.request);
                if !fits || self.is_elsewhere(call, exchange.link) {
                    return false;
                }
                self.claims.push(Claim {
                    exchange: *exchange,
                    call: call.clone(),
                    rule: *rule,
                    place: Place::InFlight,
                });
            }
            (Effect::Answer(reply), Seen::Answer { exchange, is_error, .. }) => {
                let Some(claim) = self.answered_by(reply).filter(|claim| claim.exchange == *exchange) else {
                    return false;
                };
                let mapped = &rules.nodes[reply.service].calls[claim.rule];
                let Some(scope) = rules.bind(reply.service, &mapped.source, &claim.call.request) else {
                    return false;
                };
                let fits = if mapped.source.answers.is_empty() {
                    // The model may expect a commit to fail.
                    !is_error || line.text == "ROLLBACK" && reply.value == Term::Bool(false)
                } else {
                    mapped.answer_fits(&scope, &reply.value, line, &mut generated)
                };
                if !fits {
                    return false;
                }
                self.transactions.extend(
                    reply
                        .value
                        .transactions()
                        .into_iter()
                        .map(|handle| ((reply.service, handle.clone()), exchange.link)),
                );
            }
            (Effect::Output { node, caller, output }, Seen::Response { caller: asker })
                if node == from && asker.is_none_or(|asker| Some(asker) == *caller) =>
            {
                let outputs = &rules.nodes[*node].outputs;
                let Some(rule) = first_reading(outputs, line).map(|at| &outputs[at]) else { return false };
                if !rules
                    .bind(*node, &rule.source, output)
                    .is_some_and(|scope| rule.fits(&scope, line, &mut generated))
                {
                    return false;
                }
            }
            _ => return false,
        }
        self.generated = generated;
        true
    }
}

impl Explanation {
    /// The ways to go on with the effect at a position.
    fn with(
        mut self,
        position: usize,
        effect: &Effect,
        rules: &Rules,
        network: &Network<'_, '_>,
    ) -> Vec<Self> {
        if !effect.is_visible(rules) {
            self.after.apply(effect, network);
            return vec![self];
        }
        let mut ways = Vec::new();
        let open = network.hub.sightings.iter().enumerate().filter(|(at, _)| !self.explained.contains(at));
        for (at, sighting) in open {
            // A request that has waited behind another since an earlier step is not what this step has caused.
            if matches!(sighting.what, Seen::Request { exchange, is_old: true, .. } if !network.is_first(exchange))
            {
                continue;
            }
            let mut way = self.clone();
            if way.after.accepts(effect, sighting, rules) {
                way.explained.push(at);
                ways.push(way);
            }
        }
        if ways.is_empty() {
            self.missing.push(position);
            ways.push(self);
        }
        ways
    }

    /// Sorts the sightings that no effect has accounted for.
    fn judged(mut self, effects: &[Effect], rules: &Rules, network: &Network<'_, '_>) -> Self {
        for (at, sighting) in
            network.hub.sightings.iter().enumerate().filter(|(at, _)| !self.explained.contains(at))
        {
            let missing = self.missing.iter().map(|at| &effects[*at]);
            let owed: Vec<&Effect> = missing.filter(|it| it.sender() == Some(sighting.from)).collect();
            match sighting.what {
                // A request behind another has not arrived yet, and a poll waits for its timer.
                Seen::Request { exchange, is_poll, .. } if is_poll || !network.is_first(exchange) => {}
                Seen::Response { caller }
                    if !contradicts(sighting, caller.is_some(), &owed, rules, network) =>
                {
                    self.unchecked.push(at)
                }
                Seen::End if owed.is_empty() => {}
                _ => self.extra.push(at),
            }
        }
        self
    }
}

/// Whether a response that is no output of the step contradicts it. `owed` has what its process has yet to do.
fn contradicts(
    response: &Sighting,
    is_input: bool,
    owed: &[&Effect],
    rules: &Rules,
    network: &Network<'_, '_>,
) -> bool {
    let is_output = first_reading(&rules.nodes[response.from].outputs, &response.line).is_some();
    let was_last_chance = owed.iter().any(|effect| matches!(effect, Effect::Output { .. }))
        && !network.owes_response(response.from);
    is_input && is_output || response.is_failure() && !owed.is_empty() || was_last_chance
}
