//! What later lines may report about a step: its outputs, its messages and its answers.

use super::super::state::{LastStep, Reportable};
use super::Stepper;
use verdi_core::{CtorRole, Value};
use verdi_hir::hir::LogRole;
use verdi_machine::{Effect, Event, NodeEvent};

impl Stepper<'_> {
    /// Notes the effects of an event that have rules, and keeps each request until its answer.
    pub(super) fn add_effects(&self, ran: &NodeEvent, step: &mut LastStep) {
        let Some(kind) = self.rules.of(ran.node) else { return };
        let has_outputs = kind.with_role(LogRole::Output).next().is_some();
        let has_sends = kind.rules.iter().any(|it| kind.maps_send(it) || !it.source.answers.is_empty());

        match &ran.event {
            Event::Crash => step.open_requests.clear(),
            Event::Message { src, body } if self.ticket(body).is_some() && !self.is_answer(body) => {
                let name = self.values.ctor(self.program().special.message, body).shown_name();
                if kind
                    .with_role(LogRole::Call)
                    .any(|it| it.source.name == name && !it.source.answers.is_empty())
                {
                    step.open_requests.push((*src, body.clone()));
                }
            }
            _ => {}
        }

        for effect in &ran.effects {
            let (receiver, body) = match effect {
                Effect::Output { body, .. } if has_outputs => (None, body),
                Effect::Send { to, body } if has_sends => (Some(*to), body),
                _ => continue,
            };
            let is_answered = |(sender, request): &(u32, Value)| {
                Some(*sender) == receiver && self.is_answer(body) && self.ticket(request) == self.ticket(body)
            };
            let request =
                step.open_requests.iter().position(is_answered).map(|at| step.open_requests.remove(at).1);
            step.unreported.push(Reportable { receiver, body: body.clone(), request });
        }
    }

    fn is_answer(&self, message: &Value) -> bool {
        matches!(self.values.ctor(self.program().special.message, message).role, CtorRole::Answer(_))
    }

    /// The ticket of a request or an answer. It is the last field, which is optional in a request.
    fn ticket<'v>(&self, message: &'v Value) -> Option<&'v Value> {
        match self.values.ctor(self.program().special.message, message).role {
            CtorRole::Request => message.fields().last()?.fields().first(),
            CtorRole::Answer(_) => message.fields().last(),
            _ => None,
        }
    }
}
