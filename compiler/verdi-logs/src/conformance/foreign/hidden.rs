//! The steps that no rule maps, and that may therefore happen between any two lines.

use super::state::{State, Successor};
use super::steps::{Findings, Stepper};
use crate::conformance::rule_shapes::{is_unguarded, looks_at_packets, moves_plainly};
use std::cell::Cell;
use verdi_core::{Fire, PacketStore, Rule, RuleId, Value};
use verdi_hir::hir::{Check, LogRole};
use verdi_machine::{Event, Footprint, LoggedEvent, Machine, NodeEvent};

/// The rules that only lose or copy a packet, if the search need not try them at every point.
///
/// Where packets have no order and rules only deliver, lose or copy them, a packet in flight never prevents a
/// step. So no loss helps to explain a line, and a copy does no harm: one is made before the last copy of a
/// packet is delivered, or drawn by another step.
pub(super) struct PacketRules(Vec<RuleId>);

impl PacketRules {
    pub(super) fn of(machine: &Machine, check: &Check) -> Self {
        let program = machine.program();
        let network = &program.network;
        if network.packets == PacketStore::Fifo
            || !check.ordered.is_empty()
            || network
                .rules
                .values()
                .any(|rule| looks_at_packets(program, rule) || !moves_plainly(program, rule))
        {
            return Self(Vec::new());
        }

        let any_packet = LoggedEvent::packet(0, 0, Value::unit(0));
        let [lost, copied] = [LoggedEvent::Lost(any_packet.clone()), LoggedEvent::Copied(any_packet)];
        let is_plain = |id: &RuleId| !Footprint::of(program, network.rules[*id].body).writes_vars;
        // A guard could allow a copy now, and none at the delivery.
        let is_unguarded = |id: &RuleId| is_unguarded(program, &network.rules[*id]);
        let rules = machine.rules_for(&lost).chain(machine.rules_for(&copied).filter(is_unguarded));
        Self(rules.filter(is_plain).collect())
    }
}

impl Stepper<'_> {
    /// Copies a packet that a step is about to draw, if it is the last one and the network can.
    pub(super) fn with_spare_copy(&self, from: Successor, packet: &Value) -> Successor {
        let world = &from.state.world;
        let firing = self.firings_for(world, &LoggedEvent::Copied(packet.clone())).into_iter().next();
        let firing = firing.filter(|it| self.packet_rules.0.contains(&it.rule) && world.copies(packet) == 1);
        let choice = firing.and_then(|firing| self.completions(world, firing).pop());
        choice.and_then(|choice| self.step(&from, choice, None).ok()).map_or(from, |(successor, _)| successor)
    }

    /// Whether a node has crashed, and writes no line before that of its restart.
    pub(super) fn awaits_restart(&self, state: &State, node: u32) -> bool {
        state.last[node as usize].event == Event::Crash && self.is_logged(node, &Event::Reboot)
    }

    /// Whether a step of one node can neither prevent nor change a step of another.
    pub(super) fn are_nodes_independent(&self) -> bool {
        let program = self.program();
        let is_local = |rule: &Rule| {
            let may_crash = program.functions[rule.body].body.fires().any(|it| matches!(it, Fire::Crash(_)));
            rule.guard.is_none()
                && !may_crash
                && !looks_at_packets(program, rule)
                && !Footprint::of(program, rule.body).writes_vars
        };
        program.network.rules.values().all(is_local)
    }

    /// The rules of the network that may have hidden steps.
    pub(super) fn hiding_rules(&self) -> Vec<RuleId> {
        let program = self.program();
        let only_gives_inputs = |id: &RuleId| {
            let fires = Vec::from_iter(program.functions[program.network.rules[*id].body].body.fires());
            !fires.is_empty() && fires.iter().all(|fire| matches!(fire, Fire::Input { .. }))
        };

        let rules = program.network.rules.keys().filter(|id| !self.packet_rules.0.contains(id));
        rules.filter(|id| !(self.rules.maps_all_inputs && only_gives_inputs(id))).collect()
    }

    /// Whether a state may have hidden steps. This runs no handler.
    pub(super) fn may_hide(&self, state: &State, rules: &[RuleId]) -> bool {
        let is_found = Cell::new(false);
        for rule in rules {
            self.enabled_where(&state.world, *rule, &|drawn| {
                is_found.set(is_found.get() || !self.is_logged_firing(*rule, drawn));
                false
            });
        }
        is_found.get()
    }

    /// The states after one hidden step.
    pub(super) fn after_hidden(
        &self,
        state: &State,
        rules: &[RuleId],
        findings: &mut Findings,
    ) -> Vec<Successor> {
        let program = self.program();
        let mut successors = Vec::new();
        for rule in rules {
            for choice in self.enabled_where(&state.world, *rule, &|it| !self.is_logged_firing(*rule, it)) {
                let mut from = Successor { state: state.clone(), choices: Vec::new(), has_effect: false };
                if let Some(packet) = choice.packets(program).next() {
                    from = self.with_spare_copy(from, packet);
                }

                let Ok((successor, ran)) = self.step(&from, choice, None) else { continue };
                if !ran.iter().any(|it| self.is_logged(it.node, &it.event)) {
                    ran.iter().for_each(|it| self.note_samples(it, findings));
                    successors.push(successor);
                }
            }
        }
        successors.sort_by_key(|it| !it.has_effect);
        successors
    }

    /// Notes the fields of a hidden input that had only sample values.
    fn note_samples(&self, ran: &NodeEvent, findings: &mut Findings) {
        let Event::Input { body, .. } = &ran.event else { return };
        let ctor = self.values.ctor(self.program().special.input, body);
        for (_, field) in self.sampled.iter().filter(|(input, _)| *input == body.tag()) {
            findings.sampled.insert(format!("{}.{}", ctor.shown_name(), ctor.fields[*field as usize].0));
        }
    }

    /// Whether the values that a rule has drawn show that its step has a line.
    fn is_logged_firing(&self, rule: RuleId, drawn: &[Value]) -> bool {
        self.machine.drawn_event(rule, drawn).is_some_and(|(node, event)| self.is_logged(node, &event))
    }

    /// Whether a rule maps an event, so that it happens only at a line.
    fn is_logged(&self, node: u32, event: &Event) -> bool {
        let program = self.program();
        let Some(kind) = self.rules.of(node) else { return false };
        kind.rules.iter().filter(|rule| kind.maps_step(rule)).any(|rule| {
            let source = rule.source;
            match (rule.role, event) {
                (LogRole::Input, Event::Input { body, .. }) => self
                    .values
                    .bind_event(&source.name, &source.fields, program.special.input, body)
                    .is_some(),
                (LogRole::Message | LogRole::Call, Event::Message { body, .. }) => {
                    self.bind_message(rule.role, source, body).is_some()
                }
                (LogRole::Timeout, Event::Timeout(timer)) => {
                    program.timers[*timer as usize].name == source.name
                }
                // A watcher may notice a crash before the line of the restart.
                (LogRole::Crash, Event::Crash) => !self.rules.watched.contains(&node),
                (LogRole::Crash, Event::Reboot) => true,
                _ => false,
            }
        })
    }
}
