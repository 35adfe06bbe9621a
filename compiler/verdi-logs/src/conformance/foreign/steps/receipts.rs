//! The messages and requests whose receipt a line may stand for.

use super::super::rules::Evidence;
use super::super::state::Successor;
use super::super::values::{Bindings, Parties};
use super::hidden::arrival;
use super::lines::Attempt;
use super::{Packets, Skipped, Stepper};
use indexmap::IndexSet;
use verdi_core::{CtorRole, Fire, Value};
use verdi_hir::hir::{LineRule, LogRole};
use verdi_machine::{Event, LoggedEvent};

impl<'a> Stepper<'a> {
    pub(super) fn after_receipt(
        &self,
        step: &Evidence<'_>,
        skipped: &Skipped,
        packets: Packets,
        attempt: &mut Attempt<'_>,
    ) -> Vec<Successor> {
        let Attempt { state, node, .. } = *attempt;
        let program = self.program();
        let mut successors = Vec::new();
        for packet in &self.arriving(packets, attempt) {
            let src = packet.fields()[0].as_node();
            let body = &packet.fields()[2];
            let Some(bindings) = self.bind_message(step.rule.role, step.rule.source, body) else { continue };
            if skipped.senders.contains(&src) && src != node {
                continue;
            }

            let parties = Parties { from: Some(src), to: Some(node), caller: None };
            match self.values.compare(&step.captures, &bindings, parties, &state.names) {
                Ok(names) => {
                    let from = match packets {
                        Packets::InFlight => Some(Successor::at(state.clone())),
                        Packets::Delivered => self.with_copy(state, packet),
                    };
                    let Some(mut from) = from else { continue };
                    from.state.names = names;
                    successors.extend(self.take(from, step, &arrival(packet).1, attempt));
                }
                Err(misfit) => attempt.miss_waiting(true, (0, 1 + misfit.agreeing), || {
                    let message = self.values.text(program.special.message, body);
                    let nearest = format!("deliver {message} from {}", program.node_name(src));
                    (Some((nearest, None)), vec![self.values.difference(&misfit)])
                }),
            }
        }

        if successors.is_empty() {
            let why =
                || format!("no such `{}` is in flight to {}", step.rule.source.name, program.node_name(node));
            attempt.miss_waiting(true, (0, 0), || (None, vec![why()]));
        }
        successors
    }

    /// The variables of a `message` or `call` rule, if it is for a message.
    pub(super) fn bind_message(&self, role: LogRole, rule: &LineRule, body: &Value) -> Option<Bindings<'a>> {
        let ty = self.program().special.message;
        let wanted = if role == LogRole::Call { CtorRole::Request } else { CtorRole::Plain };
        self.values
            .bind_event(&rule.name, &rule.fields, ty, body)
            .filter(|_| self.values.ctor(ty, body).role == wanted)
    }

    /// The packets that the node of an attempt may receive next.
    fn arriving(&self, packets: Packets, attempt: &Attempt<'_>) -> Vec<Value> {
        let Attempt { state, node, .. } = *attempt;
        let is_own = |packet: &&Value| packet.fields()[1].as_node() == node;
        if packets == Packets::Delivered {
            self.tried.update(|count| count + state.delivered.len() as u64 / 8);
            return state.delivered.packets().filter(is_own).cloned().collect();
        }

        let in_flight = Vec::from_iter(state.world.distinct_packets().iter().filter(is_own).cloned());
        if self.shortcuts.is_some() {
            return in_flight;
        }

        // A user's rule may deliver a packet that it has kept in a variable, or has made.
        let mut all = IndexSet::<Value>::from_iter(in_flight);
        let mut world = state.world.clone();
        self.set_clocks(&mut world, attempt.time_us());
        let program = self.program();
        let rules =
            program.network.rules.keys().filter(|id| program.fires(*id, |it| matches!(it, Fire::Deliver(_))));
        for firing in rules.flat_map(|rule| self.firings_of(&world, rule)) {
            if let Some((at, Event::Message { src, body })) = self.event_of(&world, &firing)
                && at == node
            {
                all.insert(LoggedEvent::packet(src, node, body));
            }
        }
        all.into_iter().collect()
    }
}
