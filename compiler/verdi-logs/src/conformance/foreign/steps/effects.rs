//! What later lines may report about a step: its outputs, its messages and its answers.
//!
//! A real server answers a call even if its caller has stopped waiting. The model does not send that answer,
//! so it is computed separately. That is possible only if the handler does not wait.

use super::super::state::{LastStep, Reportable};
use super::Stepper;
use std::rc::Rc;
use verdi_core::{CtorRole, Value};
use verdi_hir::hir::LogRole;
use verdi_machine::{Effect, Event, NodeEvent, World};

impl Stepper<'_> {
    /// Notes the effects of an event that have rules, and keeps each request until its answer.
    pub(super) fn add_effects(&self, before: &World, ran: &NodeEvent, step: &mut LastStep) {
        let Some(kind) = self.rules.of(ran.node) else { return };
        let has_outputs = kind.with_role(LogRole::Output).next().is_some();
        let has_sends = kind.rules.iter().any(|it| kind.maps_send(it) || !it.source.answers.is_empty());

        match &ran.event {
            Event::Crash => step.open_requests.clear(),
            Event::Message { src, body } if self.has_logged_answer(ran.node, body) => {
                if self.ticket(body).is_some() {
                    step.open_requests.push((*src, body.clone()));
                } else if let Some(answer) = self.machine.unsent_answer(before, ran) {
                    step.unreported.push(Reportable {
                        receiver: Some(*src),
                        caller: None,
                        body: answer,
                        request: Some(body.clone()),
                    });
                } else {
                    self.note_lost_answer(body);
                }
            }
            _ => {}
        }

        for effect in &ran.effects {
            let (receiver, caller, body) = match effect {
                Effect::Output { to, body } if has_outputs => (None, to.filter(|_| self.tells_callers), body),
                Effect::Send { to, body } if has_sends => (Some(*to), None, body),
                _ => continue,
            };
            let is_answer = receiver.is_some()
                && matches!(self.values.ctor(self.program().special.message, body).role, CtorRole::Answer(_));
            let is_answered = |(sender, request): &(u32, Value)| {
                is_answer && Some(*sender) == receiver && self.ticket(request) == body.fields().last()
            };
            let request =
                step.open_requests.iter().position(is_answered).map(|at| step.open_requests.remove(at).1);

            // Any output or answer shows best why a line about another is wrong.
            let effect = Reportable { receiver, caller, body: body.clone(), request };
            if receiver.is_none() || is_answer || self.rules_about(kind, &effect).next().is_some() {
                step.unreported.push(effect);
            }
        }
    }

    /// Forgets the requests for which the node of an event has stopped waiting. Their tickets are used again.
    pub(super) fn release_requests(&self, ran: &NodeEvent, last: &mut [Rc<LastStep>]) {
        for effect in &ran.effects {
            let Effect::Release { peer, ticket } = effect else { continue };
            let is_released = |(sender, request): &(u32, Value)| {
                *sender == ran.node && ticket.as_ref().is_none_or(|it| self.ticket(request) == Some(it))
            };

            let server = &mut last[*peer as usize];
            if let Some((_, request)) = server.open_requests.iter().find(|it| is_released(it)) {
                self.note_lost_answer(request);
                Rc::make_mut(server).open_requests.retain(|it| !is_released(it));
            }
        }
    }

    fn note_lost_answer(&self, request: &Value) {
        let name = self.values.ctor(self.program().special.message, request).shown_name();
        self.doubt(|| {
            format!("the caller of a `{name}` may have stopped waiting, and the model then has no answer to compare")
        });
    }

    /// Whether a message is a request, and the node has a rule for its answer.
    fn has_logged_answer(&self, node: u32, message: &Value) -> bool {
        let mut calls = self.rules.of(node).into_iter().flat_map(|kind| kind.with_role(LogRole::Call));
        calls.any(|it| {
            !it.source.answers.is_empty() && self.bind_message(it.role, it.source, message).is_some()
        })
    }

    /// The ticket of a request whose caller waits. It is the last field, which is optional.
    /// A program whose tickets are numbered has no [`verdi_core::Calls`] that could find it.
    fn ticket<'v>(&self, request: &'v Value) -> Option<&'v Value> {
        request.fields().last()?.fields().first()
    }
}
