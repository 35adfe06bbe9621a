//! The enabled firings, and their effects.

use super::classes::{Class, ClassifiedRule};
use super::env::{LocalEnv, ScriptEnv};
use super::table::{FiringKey, HeapSize};
use super::{Firing, Firings, Guard, IndexedMachine, Needs, Outcome, PacketOp, Release, Update};
use crate::machine::chooser::Chooser;
use crate::machine::draw::{Drawn, draw};
use crate::machine::event::{ExternalEffect, external_effect, input_event};
use crate::machine::order::delivers;
use crate::machine::result;
use crate::{Choice, Effect, Event, Fault, NodeState};
use std::sync::Arc;
use verdi_core::{FuncId, RuleId, Value};

/// The effect of a firing, as far as it does not depend on the state of a node.
#[derive(Debug)]
pub struct Script {
    /// The id of its choice, without what a handler chooses.
    pub choice: u32,
    /// The changes of packets before the event.
    pub before: Vec<PacketOp>,
    /// The event of the firing, and its node.
    pub event: Option<(u32, Event)>,
    /// The changes of packets after the event.
    pub after: Vec<PacketOp>,
    /// The new variables, if they change.
    pub vars: Option<u32>,
    /// The result of the rule's body. The handler of the event may still fault.
    pub result: Result<(), Fault>,
}

impl HeapSize for Script {
    fn bytes(&self) -> u64 {
        let ops = self.before.len() + self.after.len();
        let body = match &self.event {
            Some((_, Event::Input { body, .. } | Event::Message { body, .. })) => body.bytes(),
            Some((_, Event::Start | Event::Timeout(_) | Event::Crash | Event::Reboot)) | None => 0,
        };
        (size_of::<Self>() + ops * size_of::<PacketOp>()) as u64 + body
    }
}

/// The firings that depend on the variables alone.
#[derive(Debug)]
pub(super) struct VarsFirings {
    /// The firings without a node, and all faults.
    free: Firings,
    /// The firings at each node.
    at: Vec<Vec<(RuleId, Firing)>>,
    /// The values of the first binder of each anchored rule, by position in [`IndexedMachine::rules`].
    anchors: Vec<Vec<u32>>,
}

impl IndexedMachine<'_> {
    /// The firings that depend on the variables alone; cached.
    fn vars_firings(&self, vars: u32) -> Arc<VarsFirings> {
        if let Some(known) = self.vars_firings.get(vars) {
            return known;
        }
        let found = Arc::new(self.find_vars_firings(vars));
        let firings = found.free.firings.len() + found.at.iter().map(Vec::len).sum::<usize>();
        self.vars_firings.insert(vars, found, (firings * size_of::<(RuleId, Firing)>()) as u64)
    }

    fn find_vars_firings(&self, vars: u32) -> VarsFirings {
        let values = self.vars.get(vars);
        let evaluate = |func: FuncId, args: &[Value]| self.evaluate_local(&values, None, func, args);
        let (nodes, rules) = (self.shape.kinds.len(), self.rules.len());
        let mut found = VarsFirings {
            free: Firings::default(),
            at: vec![Vec::new(); nodes],
            anchors: vec![Vec::new(); rules],
        };
        for (position, classified) in self.rules.iter().enumerate() {
            let rule = &self.machine.program().network.rules[classified.id];
            match (classified.class, rule.binders.first()) {
                (Class::Free, _) => {
                    let drawn = self.draw(position, &[], &values, None);
                    found.free.faults.extend(drawn.faults.into_iter().map(|fault| (classified.id, fault)));
                    for args in drawn.enabled {
                        let firing = self.firing(position, vars, &values, args);
                        match firing.target {
                            Some(node) => found.at[node as usize].push((classified.id, firing)),
                            None => found.free.firings.push(firing),
                        }
                    }
                }
                (Class::Anchored, Some(first)) => match evaluate(first.domain, &[]) {
                    Ok(nodes) => {
                        found.anchors[position] = nodes.as_list().iter().map(Value::as_node).collect()
                    }
                    Err(fault) => found.free.faults.push((classified.id, fault)),
                },
                (Class::Anchored, None) | (Class::Driven { .. } | Class::World, _) => {}
            }
        }
        found
    }

    pub(super) fn find_free(&self, vars: u32) -> Firings {
        self.vars_firings(vars).free.clone()
    }

    pub(super) fn find_anchored(&self, vars: u32, node: u32, state: u32) -> Firings {
        let by_vars = self.vars_firings(vars);
        let (values, state) = (self.vars.get(vars), self.state(node, state));
        let mut found = by_vars.at[node as usize].clone();
        let mut faults = Vec::new();
        for (position, anchors) in by_vars.anchors.iter().enumerate() {
            // A domain that contains a node twice yields two equal firings.
            let times = anchors.iter().filter(|anchor| **anchor == node).count();
            if times == 0 {
                continue;
            }
            let drawn = self.draw(position, &[Value::Node(node)], &values, Some(&state));
            let listed = self.firings_of(position, vars, &values, drawn);
            faults.extend(listed.faults);
            let id = self.rules[position].id;
            for _ in 0..times {
                found.extend(listed.firings.iter().map(|firing| (id, firing.clone())));
            }
        }
        found.sort_by_key(|(rule, _)| *rule);
        Firings { firings: found.into_iter().map(|(_, firing)| firing).collect(), faults }
    }

    pub(super) fn find_driven(&self, vars: u32, packet: u32, head: bool) -> Firings {
        let (values, packet) = (self.vars.get(vars), self.packets.get(packet));
        let (program, mut found) = (self.machine.program(), Firings::default());
        for (position, classified) in self.rules.iter().enumerate() {
            let Class::Driven { heads } = classified.class else { continue };
            let overtakes = || {
                program.ordered.as_ref().is_some_and(|ordered| ordered.has(&packet))
                    && delivers(program, &program.network.rules[classified.id])
            };
            if head || !heads && !overtakes() {
                let drawn = self.draw(position, &[Value::clone(&packet)], &values, None);
                let Firings { firings, faults } = self.firings_of(position, vars, &values, drawn);
                found.firings.extend(firings);
                found.faults.extend(faults);
            }
        }
        found
    }

    /// The firings that were drawn for a rule, and the faults of its domains and guard.
    pub(super) fn firings_of(&self, position: usize, vars: u32, values: &[Value], drawn: Drawn) -> Firings {
        let firings = drawn.enabled.into_iter().map(|args| self.firing(position, vars, values, args));
        let faults = drawn.faults.into_iter().map(|fault| (self.rules[position].id, fault));
        Firings { firings: firings.collect(), faults: faults.collect() }
    }

    /// Enumerates the values of a rule's binders, given the first ones. A deferred guard counts as true.
    pub(super) fn draw(
        &self,
        position: usize,
        given: &[Value],
        vars: &[Value],
        state: Option<&NodeState>,
    ) -> Drawn {
        let ClassifiedRule { id, guard, .. } = &self.rules[position];
        if !self.machine.has_started_with(vars) {
            return Drawn::default();
        }
        draw(&self.machine.program().network.rules[*id], given, &|func, args| match guard {
            Some(guard) if guard.func == func => Ok(Value::Bool(true)),
            _ => self.evaluate_local(vars, state, func, args),
        })
    }

    /// The deferred guard of a choice, if its rule has one.
    fn guard(&self, position: usize, choice: &Choice, id: u32) -> Option<Guard> {
        let read = self.rules[position].guard.as_ref()?.binders.iter().map(|at| choice.args[*at].clone());
        let earlier = self.rules[..position].iter().filter(|rule| rule.guard.is_some()).count();
        let instance = self.guard_instances.id(Choice { rule: choice.rule, args: read.collect() });
        Some(Guard { choice: id, predicate: self.shape.guards.start + earlier as u32, instance })
    }

    /// Evaluates a domain or guard that reads at most the variables and the state of one node.
    fn evaluate_local(
        &self,
        vars: &[Value],
        state: Option<&NodeState>,
        func: FuncId,
        args: &[Value],
    ) -> Result<Value, Fault> {
        let mut env = LocalEnv { tables: &self.machine.tables, vars, state };
        result(self.machine.engine(), func, args, &mut env)
    }

    /// The firing of a rule whose body reads at most the variables, or is a filter. The body runs unless
    /// its effect is cached.
    fn firing(&self, position: usize, vars: u32, values: &[Value], args: Vec<Value>) -> Firing {
        let classified = &self.rules[position];
        let counters = self.machine.tables.bounds.counters(classified.id, &args);
        let counters = counters.map(|(bound, counter)| (bound as u32, counter as u32)).collect();
        let invocation = args.last().filter(|_| classified.waits);
        let waits_for = invocation.map_or(0, |invocation| self.machine.tables.operation(invocation));
        let choice = Choice { rule: classified.id, args };
        let choice_id = self.choices.id(choice.clone());
        // A body that does not read the variables has the same effect for all of them.
        let key = (classified.vars.then_some(vars), choice_id);
        let (id, script) = match self.scripts.get(&key) {
            Some(known) => known,
            None => self.scripts.insert(key, self.script(choice_id, vars, values, &[])),
        };
        if let Some((node, Event::Crash)) = script.event {
            self.machine.record_crash(node);
        }

        let target = script.event.as_ref().map(|(node, _)| *node);
        let needs = Needs { waits_for, guard: self.guard(position, &choice, choice_id) };
        Firing { id, choice: choice_id, target, counters, needs }
    }

    /// Runs the body of the firing with this identity.
    pub(super) fn script_of(&self, key: FiringKey) -> Script {
        self.script_among(key, &[])
    }

    /// Runs the body of a firing with some packets in flight, which only a filter reads.
    pub(super) fn script_among(&self, (vars, choice): FiringKey, packets: &[Value]) -> Script {
        let values = vars.map(|vars| self.vars.get(vars)).unwrap_or_default();
        self.script(choice, vars.unwrap_or(0), &values, packets)
    }

    /// Runs the body of a firing.
    fn script(&self, choice_id: u32, vars: u32, values: &[Value], packets: &[Value]) -> Script {
        let packet_id = |packet: &Value| self.packets.id(packet.clone());
        let mut env = ScriptEnv {
            tables: &self.machine.tables,
            packet_id: &packet_id,
            vars: values,
            packets,
            written: None,
            before: Vec::new(),
            event: None,
            after: Vec::new(),
        };
        let choice = self.choices.get(choice_id);
        let body = self.machine.program().network.rules[choice.rule].body;
        let result = self.machine.engine().call(body, &choice.args, &mut env).map(drop);
        let ScriptEnv { written, before, event, after, .. } = env;
        let written = written.map(|written| self.vars.id(written)).filter(|written| *written != vars);
        Script { choice: choice_id, before, event, after, vars: written, result }
    }

    pub(super) fn find_outcomes(&self, firing: u32, state: u32) -> Result<Vec<Outcome>, Fault> {
        let script = self.scripts.at(firing);
        let (drawn, before) = (self.choices.get(script.choice), self.state_before(&script, state));
        let found = self.machine.outcomes(|chooser| self.run_script(&script, before.clone(), chooser));
        let outcome = |(chosen, update): (Vec<Value>, _)| Outcome {
            choice: if chosen.is_empty() { script.choice } else { self.choices.id(drawn.choosing(&chosen)) },
            update,
        };
        Ok(found.ok_or_else(|| self.machine.chooses_too_much(drawn.rule))?.into_iter().map(outcome).collect())
    }

    pub(super) fn find_update(&self, firing: u32, state: u32) -> Result<Update, Fault> {
        assert!(!self.shape.chooses, "a firing that chooses has no single update");
        let script = self.scripts.at(firing);
        self.run_script(&script, self.state_before(&script, state), &mut Chooser::default())
    }

    /// The state of the node at which a firing happens, with its id.
    fn state_before(&self, script: &Script, state: u32) -> Option<(u32, Arc<NodeState>)> {
        script.event.as_ref().map(|(node, _)| (state, self.state(*node, state)))
    }

    fn run_script(
        &self,
        script: &Script,
        before: Option<(u32, Arc<NodeState>)>,
        chooser: &mut Chooser<'_>,
    ) -> Result<Update, Fault> {
        let mut update = Update { vars: script.vars, packets: script.before.clone(), ..Update::default() };
        if let (Some((node, event)), Some((id, before))) = (&script.event, before) {
            let reaction = self.machine.react(*node, event, Arc::clone(&before), chooser)?;
            if !Arc::ptr_eq(&before, &reaction.state) {
                update.state = Some(self.state_id(*node, reaction.state)).filter(|after| *after != id);
            }
            self.add_effects(*node, event, &reaction.effects, &mut update);
        }
        script.result.clone()?;
        update.extend_released(self, &script.after);
        Ok(update)
    }

    /// Adds an event at a node, and the effects of its handler.
    fn add_effects(&self, node: u32, event: &Event, effects: &[Effect], update: &mut Update) {
        let of_rule = update.packets.len();
        if *event == Event::Crash && self.shape.has_tickets {
            return update.release(self, of_rule, Release::all_of(node));
        }
        self.record_event(input_event(node, event), update);
        for effect in effects {
            if let Effect::Release { peer, ticket } = effect {
                let ticket = ticket.as_ref().map(|ticket| self.ticket_to_id(ticket));
                update.release(self, of_rule, Release { asker: node, peer: Some(*peer), ticket });
            }
            match external_effect(self.machine.program(), node, effect) {
                Some(ExternalEffect::Packet(packet)) => {
                    update.packets.push(PacketOp::Add(self.packets.id(packet)))
                }
                Some(ExternalEffect::Event(output)) => {
                    update.outputs = true;
                    self.record_event(Some(output), update);
                }
                None => {}
            }
        }
    }

    /// Adds a client event, if the model needs them.
    fn record_event(&self, event: Option<Value>, update: &mut Update) {
        if self.shape.has_events {
            update.events.extend(event.map(|event| self.events.id(event)));
        }
    }
}
