//! The messages and requests whose receipt a line may stand for.

use super::super::rules::Evidence;
use super::super::state::{State, Successor};
use super::super::values::Bindings;
use super::{Attempt, Skipped, Stepper};
use crate::conformance::rule_shapes::delivers_indirectly;
use std::cell::RefCell;
use std::collections::BTreeSet;
use verdi_core::{CtorRole, Program, RuleId, Value};
use verdi_hir::hir::{LineRule, LogRole};
use verdi_machine::{Choice, Event, LoggedEvent, World};

/// The rules that may deliver a packet that the network has kept in a variable, or has made.
pub(super) fn indirect_deliveries(program: &Program) -> Vec<RuleId> {
    let rules = program.network.rules.iter();
    rules.filter(|(_, rule)| delivers_indirectly(program, rule)).map(|(id, _)| id).collect()
}

impl<'a> Stepper<'a> {
    pub(super) fn after_receipt(
        &self,
        step: &Evidence<'_>,
        skipped: &Skipped,
        attempt: &mut Attempt<'_>,
    ) -> Vec<Successor> {
        let state = attempt.state;
        let node = attempt.node;
        let ty = self.program().special.message;
        let mut successors = Vec::new();
        for packet in &self.arriving(&state.world, node) {
            let src = packet.fields()[0].as_node();
            let body = &packet.fields()[2];
            let Some(bindings) = self.bind_message(step.rule.role, step.rule.source, body) else { continue };
            if skipped.senders.contains(&src) && src != node {
                continue;
            }

            match self.values.compare(step, &bindings, Some(src), &state.names) {
                Ok(names) => {
                    let from = Successor {
                        state: State { names, ..state.clone() },
                        choices: Vec::new(),
                        has_effect: false,
                    };
                    let event = Event::Message { src, body: body.clone() };
                    successors.extend(self.take(self.with_spare_copy(from, packet), &event, attempt));
                }
                Err(misfit) => attempt.miss_waiting(true, (0, 1 + misfit.agreeing), || {
                    let nearest = format!(
                        "deliver {} from {}",
                        self.values.text(ty, body),
                        self.program().node_name(src)
                    );
                    (Some((nearest, None)), vec![self.values.difference(&misfit)])
                }),
            }
        }

        if successors.is_empty() {
            let why = || {
                format!(
                    "no such `{}` is in flight to {}",
                    step.rule.source.name,
                    self.program().node_name(node)
                )
            };
            attempt.miss_waiting(true, (0, 0), || (None, vec![why()]));
        }
        successors
    }

    /// The variables of a `message` or `call` rule, if it is for a message.
    pub(in super::super) fn bind_message(
        &self,
        role: LogRole,
        rule: &LineRule,
        body: &Value,
    ) -> Option<Bindings<'a>> {
        let ty = self.program().special.message;
        let wanted = if role == LogRole::Call { CtorRole::Request } else { CtorRole::Plain };
        self.values
            .bind_event(&rule.name, &rule.fields, ty, body)
            .filter(|_| self.values.ctor(ty, body).role == wanted)
    }

    /// The packets that a node may receive next.
    fn arriving(&self, world: &World, node: u32) -> Vec<Value> {
        let packets = world.packets();
        let mut arriving =
            Vec::from_iter(packets.iter().filter(|it| it.fields()[1].as_node() == node).cloned());
        arriving.dedup();

        let others = RefCell::new(BTreeSet::new());
        for &rule in &self.indirect_deliveries {
            self.enabled_where(world, rule, &|drawn| {
                match self.machine.event_of(world, &Choice { rule, args: drawn.to_vec() }) {
                    Ok(Some((at, Event::Message { src, body }))) if at == node => {
                        others.borrow_mut().insert(LoggedEvent::packet(src, node, body));
                    }
                    Ok(_) => {}
                    Err(fault) => self.note_fault(&fault),
                }
                false
            });
        }

        let mut others = others.into_inner();
        for packet in &arriving {
            others.remove(packet);
        }
        arriving.extend(others);
        arriving
    }
}
