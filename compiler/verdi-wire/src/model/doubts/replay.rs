//! Replays a run of the model with one mutation, and finds whether the rules would have noticed it.
//!
//! A ticket contains the variables of its wait, so a mutation also changes the names of packets and threads.

use super::Reading;
use super::decisions::Decisions;
use super::mutator::{Mutation, Mutator, Probe, Target, Write};
use crate::model::{Call, EdgeId, Effect, Graph, Place, Reply, fails};
use crate::rules::NodeId;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;
use verdi_core::{FaultKind, FieldId, FieldRole, PropertyId, TyId, Value};
use verdi_hir::hir::LineRule;
use verdi_lines::term::Term;
use verdi_machine::{Choice, Fault, Machine, Model, NodeEvent, NodeState, World};

/// A step that was replayed.
pub(super) struct Replayed {
    pub(super) after: Result<World, Fault>,
    /// The node of its last handler.
    pub(super) node: Option<u32>,
    pub(super) writes: Vec<Write>,
    pub(super) effects: Vec<Effect>,
}

/// What has come of a mutation.
pub(super) struct Trial {
    pub(super) mutation: Mutation,
    /// The first step at which the real run contradicts it.
    pub(super) refuted_at: Option<usize>,
    /// Whether nothing refutes it, and the property holds throughout.
    pub(super) avoids_violation: bool,
    /// Whether the program may have taken all its steps with it.
    pub(super) is_unnoticed: bool,
    pub(super) influences: Vec<Influence>,
}

/// A write to a field that a mutation changes.
pub(super) struct Influence {
    pub(super) step: usize,
    pub(super) position: usize,
    /// Whether the write does not happen at all.
    pub(super) is_skipped: bool,
    /// Whether the step is the first whose traffic changes.
    pub(super) is_shown: bool,
}

/// An effect as far as the rules compare it: its sender, its receiver, and its pattern with the values.
type Appearance = (NodeId, Option<usize>, Option<String>);

pub(super) struct Replay<'g, 'a, 'w> {
    graph: &'g Graph<'a, 'w>,
    pub(super) mutator: Arc<Mutator>,
    pub(super) machine: Machine,
    pub(super) property: PropertyId,
    /// The choices of the steps after step 0, which makes the initial world.
    choices: Vec<&'g Choice>,
    /// The run without a mutation.
    pub(super) steps: Vec<Replayed>,
    /// The last step that the program has taken. It takes no transition with a runtime error.
    pub(super) last_forced: usize,
    /// Each reading, with the step before it.
    readings: Vec<(usize, Reading)>,
    /// Where the program has come to rest, if it has.
    pub(super) rest: Option<&'g Place>,
}

impl<'g, 'a, 'w> Replay<'g, 'a, 'w> {
    pub(super) fn new(
        graph: &'g Graph<'a, 'w>,
        property: PropertyId,
        path: &[EdgeId],
        readings: &[Reading],
    ) -> Self {
        let steps_of = |transitions: usize| -> usize {
            let edges = path.iter().take(transitions).map(|id| &graph.edges[*id]);
            edges.filter(|edge| edge.target.is_some()).map(|edge| edge.choices.len()).sum()
        };
        let end = path.last().and_then(|id| graph.edges[*id].target).filter(|end| !graph.is_horizon(*end));
        let mutator = Arc::new(Mutator::new(graph.machine.program()));
        let mut replay = Self {
            graph,
            machine: Machine::new(Arc::clone(&mutator)),
            mutator,
            property,
            choices: path.iter().flat_map(|id| &graph.edges[*id].choices).collect(),
            steps: Vec::new(),
            last_forced: steps_of(path.len()),
            readings: readings.iter().map(|it| (steps_of(it.transitions), *it)).collect(),
            rest: end.and_then(|end| graph.states[end].place.as_ref()),
        };

        for at in 0..=replay.choices.len() {
            let step = replay.step(at, replay.world_before(at), None);
            replay.steps.push(step);
        }
        replay
    }

    pub(super) fn world_after(&self, step: usize) -> Option<&World> {
        self.steps.get(step)?.after.as_ref().ok()
    }

    fn world_before(&self, step: usize) -> Option<&World> {
        self.world_after(step.checked_sub(1)?)
    }

    /// Replays the run with a mutation in the step `first`. Once that is refuted, the replay only goes on up
    /// to the step `followed_to`, to find its influences.
    pub(super) fn trial(&self, first: usize, mutation: Mutation, followed_to: usize) -> Trial {
        let mut pending = Some(mutation.clone());
        let mut trial = Trial {
            mutation,
            refuted_at: None,
            avoids_violation: false,
            is_unnoticed: false,
            influences: Vec::new(),
        };
        let mut worlds: Vec<World> = Vec::new();
        for at in first..self.steps.len() {
            let step = self.step(at, worlds.last().or(self.world_before(first)), pending.take());
            let is_open = trial.refuted_at.is_none() && at <= self.last_forced;
            let world = match step.after {
                Ok(world) => world,
                Err(fault) => {
                    // A guard refuses a request that the real node has taken, or the model rejects the value.
                    if is_open && fault.kind == FaultKind::NothingToChoose {
                        trial.refuted_at = Some(at);
                    }
                    trial.is_unnoticed = trial.refuted_at.is_none() && at > self.last_forced;
                    return trial;
                }
            };

            let is_shown = is_open && !self.looks_alike(at, &step.effects);
            trial.influences.extend(self.influences(at, &step.writes, is_shown));
            if is_shown || is_open && !self.reads_alike(at, &world) {
                trial.refuted_at = Some(at);
            }
            if trial.refuted_at.is_some() && at >= followed_to {
                return trial;
            }
            worlds.push(world);
        }

        if worlds.last().is_some_and(|world| self.ends_a_wait(world)) {
            trial.refuted_at = Some(self.last_forced);
        }
        let unstarted = if first == 0 { self.machine.program().uncounted_steps() } else { 0 };
        trial.avoids_violation = trial.refuted_at.is_none()
            && !worlds.iter().skip(unstarted).rev().any(|it| fails(&self.machine, self.property, Some(it)));
        trial.is_unnoticed = trial.refuted_at.is_none();
        trial
    }

    /// The decisions of some nodes in the steps up to a violation, and then those of a part of the property.
    /// `None` if the property holds there after a mutation in the first of these steps.
    pub(super) fn decisions(
        &self,
        steps: RangeInclusive<usize>,
        mut mutation: Option<Mutation>,
        nodes: &BTreeSet<u32>,
        part: Option<usize>,
    ) -> Option<Decisions> {
        let probe = Probe { traced: nodes.clone(), ..Probe::default() };
        let (world, mut decisions) = self.mutator.probing(probe, || -> Option<World> {
            let mut world = self.world_before(*steps.start()).cloned();
            for at in steps {
                world = Some(self.step(at, world.as_ref(), mutation.take()).after.ok()?);
            }
            world
        });

        if let (Some(world), Some(part)) = (&world, part) {
            let func = self.machine.program().properties[self.property].parts[part].func;
            let interp = &self.mutator.interp;
            let result = self.machine.with_env(world, |env| decisions.record(interp, func, &[], env));
            if result == Ok(Some(Value::Bool(true))) {
                return None;
            }
        }
        fails(&self.machine, self.property, world.as_ref()).then_some(decisions)
    }

    /// Whether a `state` rule has read the value that a field has after a step.
    pub(super) fn has_read(&self, node: u32, target: Target, step: usize) -> bool {
        self.readings.iter().any(|(at, reading)| {
            let mut between = self.steps[..=*at].iter().skip(step + 1).flat_map(|it| &it.writes);
            *at >= step.min(self.last_forced)
                && reading.node == node as usize
                && target == Target::Field(reading.field)
                && !between.any(|it| it.node == node && it.target == target && it.changes_field())
        })
    }

    /// Whether a node takes or answers a call in a step.
    pub(super) fn serves_call(&self, step: usize, node: NodeId) -> bool {
        self.request_in(step).is_some_and(|call| call.service == node)
            || self.steps[step]
                .effects
                .iter()
                .any(|it| matches!(it, Effect::Answer(reply) if reply.service == node))
    }

    /// Whether the thread that a process runs in a step goes on to a response that a rule compares. That is
    /// not needed before the first answer, and a worker gives no response.
    pub(super) fn is_reported(&self, step: usize, node: NodeId) -> bool {
        let rules = self.graph.translator.rules;
        if !rules.nodes[node].listens()
            || !(1..=step).any(|at| self.answer_in(at).is_some_and(|it| it.asker == node))
        {
            return true;
        }

        let compares_answers = |call: &str| {
            rules.nodes[node].mapped.calls.iter().any(|rule| rule.name == call && !rule.answers.is_empty())
        };
        let mut awaited: Vec<&Call> = Vec::new();
        for at in step..=self.last_forced {
            let is_own = match self.answer_in(at) {
                _ if at == step => true,
                Some(reply) => awaited.iter().any(|call| reply.answers(call)),
                None => self.choices[at - 1].ticket(self.machine.program()).is_some(),
            };
            for effect in self.steps[at].effects.iter().filter(|it| is_own && it.sender() == Some(node)) {
                match effect {
                    Effect::Request(call) => awaited.push(call),
                    Effect::Answer(reply) if compares_answers(&reply.call) => return true,
                    Effect::Output { output, .. }
                        if rules.first_for(node, &rules.nodes[node].mapped.outputs, output).is_some() =>
                    {
                        return true;
                    }
                    _ => {}
                }
            }
        }
        false
    }

    /// Whether a step continues a handler that has waited.
    pub(super) fn ends_wait(&self, step: usize) -> bool {
        step > 0
            && (self.answer_in(step).is_some()
                || self.choices[step - 1].ticket(self.machine.program()).is_some())
    }

    /// The request that a step takes out of the network.
    pub(super) fn request_in(&self, step: usize) -> Option<Call> {
        let mut packets = self.choices[step.checked_sub(1)?].packets(self.machine.program());
        packets.find_map(|packet| self.graph.translator.request(packet))
    }

    /// The answer that a step takes out of the network.
    fn answer_in(&self, step: usize) -> Option<Reply> {
        let mut packets = self.choices[step.checked_sub(1)?].packets(self.machine.program());
        packets.find_map(|packet| self.graph.translator.reply(packet))
    }

    /// The first step after `sent` that takes a message out of the network.
    pub(super) fn arrival(&self, sent: usize, write: &Write) -> Option<usize> {
        let Target::Message { to } = write.target else { return None };
        let program = self.machine.program();
        let packet = program.new_packet(write.node, to, write.value.clone());
        (sent + 1..self.steps.len()).find(|at| self.choices[at - 1].packets(program).any(|it| *it == packet))
    }

    fn step(&self, at: usize, before: Option<&World>, mutation: Option<Mutation>) -> Replayed {
        let ((ran, mut after), log) = self.mutator.logging(mutation, || match before {
            Some(world) => self.take(self.choices[at - 1], self.world_before(at).unwrap_or(world), world),
            None => self.machine.initial_step(),
        });

        // A node without `on start` has not met its mutation.
        if let Some(Mutation::Initial { node, field, value }) = log.pending {
            after = after.map(|world| self.with_field(&world, node, field, &value));
        }
        Replayed {
            after,
            node: log.node,
            writes: log.writes,
            effects: self.graph.translator.effects(&ran).unwrap_or_default(),
        }
    }

    /// Takes the counterpart of a step from `real` in a world that a mutation may have changed.
    fn take(&self, choice: &Choice, real: &World, world: &World) -> (Vec<NodeEvent>, Result<World, Fault>) {
        let program = self.machine.program();
        let mut firing = Choice { rule: choice.rule, args: choice.drawn(program).to_vec() };
        for (binder, drawn) in program.network.rules[choice.rule].binders.iter().zip(&mut firing.args) {
            if binder.ty == program.special.packet {
                *drawn = counterpart(drawn, real, world);
            }
        }

        let count = Cell::new(0_usize);
        let pick = |ty: TyId, among: &[Value]| -> Option<Value> {
            let original = choice.chosen(program).nth(count.replace(count.get() + 1));
            match original {
                Some((_, value)) if among.contains(value) => Some(value.clone()),
                Some((own, ticket)) if own == ty && program.is_ticket(ty) => {
                    let place = |ticket: &Value| ticket.fields().get(1).map(Value::tag);
                    let alike = among.iter().filter(|it| place(it) == place(ticket));
                    alike.min_by_key(|it| self.has_wait(real, it)).cloned()
                }
                _ => among.first().cloned(),
            }
        };
        let step = self.machine.step_picking(world, &firing, &pick);

        // A thread that does not resume shows only in the traffic that is then missing.
        let is_refused = step.after.as_ref().is_err_and(|fault| fault.kind == FaultKind::NothingToChoose);
        if is_refused && choice.ticket(program).is_some() {
            return (Vec::new(), Ok(world.clone()));
        }
        (step.ran, step.after)
    }

    fn has_wait(&self, world: &World, ticket: &Value) -> bool {
        (0..world.node_count()).any(|node| {
            let mut fields = self.machine.program().kind_of(node).fields.iter();
            let waits = fields.find(|(_, field)| field.role == FieldRole::Waits);
            waits
                .is_some_and(|(id, _)| world.node(node).field(id).as_map().iter().any(|(it, _)| it == ticket))
        })
    }

    fn with_field(&self, world: &World, node: u32, field: FieldId, value: &Value) -> World {
        let state = world.node(node);
        let ids = self.machine.program().kind_of(node).fields.keys();
        let fields = ids.map(|id| if id == field { value } else { state.field(id) }).cloned().collect();
        let mut parts = world.parts();
        parts.nodes[node as usize] = Arc::new(NodeState::new(fields, state.armed().to_vec()));
        self.machine.assemble(parts)
    }

    fn influences(&self, step: usize, mutated: &[Write], is_shown: bool) -> Vec<Influence> {
        let writes = &self.steps[step].writes;
        let mut found = Vec::new();
        for (position, write) in writes.iter().enumerate().filter(|(_, write)| write.old.is_some()) {
            let earlier = writes[..position].iter().filter(|it| it.has_same_target(write)).count();
            let other = mutated.iter().filter(|it| it.has_same_target(write)).nth(earlier);
            if other.is_none_or(|other| other.value != write.value && other.addition() != write.addition()) {
                found.push(Influence { step, position, is_skipped: other.is_none(), is_shown });
            }
        }
        found
    }

    /// Whether the `state` rules that have run after a step would have read the same in another world.
    fn reads_alike(&self, step: usize, world: &World) -> bool {
        self.readings.iter().filter(|(at, _)| *at == step).all(|(_, it)| {
            let value = world.node(it.node as u32).field(it.field);
            self.world_after(step).is_some_and(|real| real.node(it.node as u32).field(it.field) == value)
        })
    }

    /// Whether a request or thread would go on in a world, although the real one has waited to the end.
    fn ends_a_wait(&self, world: &World) -> bool {
        let Some(rest) = self.rest else { return false };
        let early: Vec<Value> = rest.early.iter().map(|it| counterpart(it, &rest.world, world)).collect();
        let choices = self.machine.choices(world).enabled;
        choices.iter().any(|it| self.graph.translator.eager_step(&self.machine, world, &early, it).is_some())
    }

    /// Whether the rules take some effects for those of a step.
    fn looks_alike(&self, step: usize, effects: &[Effect]) -> bool {
        let appearances = |effects: &[Effect]| {
            let mut all: Vec<Appearance> =
                effects.iter().filter_map(|it| self.appearance(step, it)).collect();
            all.sort();
            all
        };
        let real = self.steps[step].effects.as_slice();
        effects == real || appearances(effects) == appearances(real)
    }

    fn appearance(&self, step: usize, effect: &Effect) -> Option<Appearance> {
        let rules = self.graph.translator.rules;
        let line = |node: NodeId, among: &[LineRule], value: &Term| -> Option<String> {
            let (rule, scope) = rules.first_for(node, among, value)?;
            Some(scope.fill(&among[rule].line).plain())
        };
        match effect {
            Effect::Request(Call { asker, service, request, .. }) => {
                Some((*asker, Some(*service), line(*service, &rules.nodes[*service].mapped.calls, request)))
            }
            Effect::Answer(reply) => Some((reply.service, Some(reply.asker), self.answer_line(step, reply))),
            Effect::Output { node, caller, output } => {
                let text = line(*node, &rules.nodes[*node].mapped.outputs, output);
                Some((*node, caller.map(|caller| caller as usize), text))
            }
            Effect::TakeRequest { .. } | Effect::TakeAnswer { .. } | Effect::Release { .. } => None,
        }
    }

    /// The pattern of an answer with its values. `None` if its rule would not match it.
    fn answer_line(&self, step: usize, reply: &Reply) -> Option<String> {
        let alike = self.steps[step].effects.iter().filter_map(|effect| match effect {
            Effect::Answer(it) if it.asker == reply.asker && it.call == reply.call => Some(it),
            _ => None,
        });
        let real = alike.min_by_key(|it| it.ticket != reply.ticket)?;

        let mut earlier = self.steps[..=step].iter().rev().flat_map(|it| &it.effects);
        let request = earlier.find_map(|effect| match effect {
            Effect::Request(call) if real.answers(call) => Some(&call.request),
            _ => None,
        })?;
        let rules = self.graph.translator.rules;
        let service = &rules.nodes[reply.service];
        let (rule, scope) = rules.first_for(reply.service, &service.mapped.calls, request)?;

        // A rule without answers still refuses errors, which is how a transaction reports its failure.
        let is_failure = reply.value == Term::Bool(false) || reply.value.name() == "Aborted";
        let is_mutated = reply.value != real.value;
        if is_failure
            && is_mutated
            && service.mapped.calls[rule].answers.is_empty()
            && !request.transactions().is_empty()
        {
            return None;
        }
        let (scope, pattern) = service.calls[rule].response(&scope, &reply.value)?;
        Some(scope.fill(pattern).plain())
    }
}

/// The packet of a mutated world that stands for a packet of the real one.
fn counterpart(packet: &Value, real: &World, mutated: &World) -> Value {
    let route = |packet: &Value| {
        let parts = packet.fields();
        (parts[0].as_node(), parts[1].as_node(), parts[2].tag())
    };
    let surplus = |own: &World, other: &World| -> Vec<Value> {
        let packets = own.packets();
        packets
            .iter()
            .filter(|it| route(it) == route(packet) && own.copies(it) > other.copies(it))
            .cloned()
            .collect()
    };
    let position = surplus(real, mutated).iter().position(|it| it == packet);
    position.and_then(|at| surplus(mutated, real).get(at).cloned()).unwrap_or_else(|| packet.clone())
}
