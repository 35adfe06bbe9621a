//! What a line says about the last step of its node, and about the node's state.

use super::super::lines::Place;
use super::super::rules::Evidence;
use super::super::state::{LastStep, Reportable, Successor};
use super::super::values::{Bindings, Part};
use super::{Attempt, Stepper};
use crate::conformance::explain::event_text;
use std::rc::Rc;
use verdi_core::{CtorRole, TyId, Value};
use verdi_hir::hir::LogRole;

impl Stepper<'_> {
    /// Each way in which a claim is true after some steps. `rank` is its position among the parts of the
    /// line.
    pub(super) fn with_claim(
        &self,
        from: Successor,
        claim: &Evidence<'_>,
        rank: usize,
        attempt: &mut Attempt<'_>,
    ) -> Vec<Successor> {
        if claim.rule.role == LogRole::State {
            return Vec::from_iter(self.with_state(from, claim, rank, attempt));
        }

        let node = attempt.node;
        let last = &from.state.last[node as usize];
        let mut successors = Vec::new();
        for (at, effect) in last.unreported.iter().enumerate() {
            let Some(bindings) = self.bind_effect(claim, effect) else { continue };
            match self.values.compare(claim, &bindings, effect.receiver, &from.state.names) {
                Ok(_) if last.unreported[..at].contains(effect) => {}
                Ok(names) => {
                    let mut successor = from.clone();
                    successor.state.names = names;
                    Rc::make_mut(&mut successor.state.last[node as usize]).unreported.remove(at);
                    successors.push(successor);
                }
                Err(misfit) => attempt.miss((rank, 1 + misfit.agreeing), || {
                    (
                        self.nearest(node, last),
                        vec![format!("it {}", self.effect_text(effect)), self.values.difference(&misfit)],
                    )
                }),
            }
        }

        if successors.is_empty() {
            attempt.miss((rank, 0), || (self.nearest(node, last), self.absence(claim, last)));
        }
        successors
    }

    fn nearest(&self, node: u32, last: &LastStep) -> Option<(String, Option<Place>)> {
        Some((event_text(self.program(), node, &last.event), last.place))
    }

    /// The variables of a claim, if its rule is for an output or a message of the last step.
    fn bind_effect(&self, claim: &Evidence<'_>, effect: &Reportable) -> Option<Bindings<'_>> {
        let Reportable { receiver, body, request } = effect;
        let special = &self.program().special;
        let rule = claim.rule.source;
        match (claim.rule.role, claim.answer, receiver) {
            (LogRole::Output, _, None) => {
                self.values.bind_event(&rule.name, &rule.fields, special.output, body)
            }
            (LogRole::Message, _, Some(_)) => self.bind_message(LogRole::Message, rule, body),
            (LogRole::Call, Some(answer), Some(_)) => {
                if self.values.ctor(special.message, body).role != CtorRole::Answer(rule.name.clone()) {
                    return None;
                }

                let mut bindings = self.bind_message(LogRole::Call, rule, request.as_ref()?)?;
                let value = self.values.fields(special.message, body).next();
                let pattern = &rule.answers[answer].0;
                let fits = value.is_none_or(|it| {
                    self.values.bind(pattern, Part { label: "answer", ..it }, &mut bindings)
                });
                fits.then_some(bindings)
            }
            _ => None,
        }
    }

    fn effect_text(&self, Reportable { receiver, body, .. }: &Reportable) -> String {
        let program = self.program();
        match receiver {
            None => format!("outputs {}", self.values.text(program.special.output, body)),
            Some(to) => format!(
                "sends {} to {}",
                self.values.text(program.special.message, body),
                program.node_name(*to)
            ),
        }
    }

    /// Says that the last step has nothing that a claim could be about.
    fn absence(&self, claim: &Evidence<'_>, last: &LastStep) -> Vec<String> {
        let name = &claim.rule.source.name;
        let reported = match claim.rule.role {
            LogRole::Output => format!("the output `{name}`"),
            LogRole::Call => format!("an answer to `{name}`"),
            _ => format!("the message `{name}`"),
        };
        let effects = Vec::from_iter(last.unreported.iter().map(|effect| self.effect_text(effect)));
        let own =
            if effects.is_empty() { "has nothing more to report".to_owned() } else { effects.join(", and ") };
        vec![format!("the line reports {reported}, but the step {own}")]
    }

    /// A field may show its old value until a line has shown the new one.
    fn with_state(
        &self,
        mut from: Successor,
        claim: &Evidence<'_>,
        rank: usize,
        attempt: &mut Attempt<'_>,
    ) -> Option<Successor> {
        let node = attempt.node;
        let field = self.field_named(node, &claim.rule.source.name)?;
        let last = Rc::clone(&from.state.last[node as usize]);
        if last.is_before_first {
            return Some(from);
        }

        let ty: TyId = self.program().kind_of(node).fields[field].ty;
        let compare = |value: &Value| {
            let part = Part { label: &claim.rule.source.name, ty, value: value.clone() };
            let bindings =
                claim.captures.iter().filter_map(|it| Some((it.hole.variable()?, part.clone()))).collect();
            self.values.compare(claim, &bindings, None, &from.state.names)
        };
        let old = last.old.iter().find(|(own, _)| *own == field).map(|(_, value)| compare(value));
        match (compare(from.state.world.node(node).field(field)), old) {
            // A size may fit both values, and then shows neither.
            (Ok(names), None | Some(Ok(_))) | (Err(_), Some(Ok(names))) => from.state.names = names,
            (Ok(names), Some(Err(_))) => {
                from.state.names = names;
                Rc::make_mut(&mut from.state.last[node as usize]).old.retain(|(own, _)| *own != field);
            }
            (Err(misfit), _) => {
                attempt
                    .miss((rank, 1), || (self.nearest(node, &last), vec![self.values.difference(&misfit)]));
                return None;
            }
        }
        Some(from)
    }
}
