//! What a line says about the last step of its node, and about the node's state.

use super::super::rules::{Evidence, KindRules, Rule};
use super::super::state::{LastStep, Reportable, Successor};
use super::super::values::{Bindings, Part, Parties};
use super::Stepper;
use super::lines::Attempt;
use crate::conformance::explain::event_text;
use crate::records::Place;
use std::rc::Rc;
use verdi_core::{CtorRole, TyId, Value};
use verdi_hir::hir::LogRole;

impl<'a> Stepper<'a> {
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
            let Some(bindings) = self.bind_effect(claim.rule, claim.answer, effect) else { continue };
            // In the line of an answer, both ends stand for the one that has asked.
            let sender = if claim.answer.is_some() { effect.receiver } else { Some(node) };
            let parties = Parties { from: sender, to: effect.receiver, caller: effect.caller };
            match self.values.compare(&claim.captures, &bindings, parties, &from.state.names) {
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

    /// The rules that may report an output or a message, each with the position of its answer.
    pub(super) fn rules_about<'s>(
        &'s self,
        kind: &'a KindRules<'a>,
        effect: &'s Reportable,
    ) -> impl Iterator<Item = (&'a Rule<'a>, Option<usize>)> + 's {
        let forms = |rule: &'a Rule<'a>| {
            let own = (rule.role == LogRole::Output || kind.maps_send(rule)).then_some(None);
            own.into_iter().chain((0..rule.source.answers.len()).map(Some)).map(move |answer| (rule, answer))
        };
        kind.rules
            .iter()
            .flat_map(forms)
            .filter(|(rule, answer)| self.bind_effect(rule, *answer, effect).is_some())
    }

    /// The variables of a rule or of one of its answers, if that is for an output or a message.
    fn bind_effect(
        &self,
        rule: &Rule<'_>,
        answer: Option<usize>,
        effect: &Reportable,
    ) -> Option<Bindings<'a>> {
        let Reportable { receiver, body, request, .. } = effect;
        let Rule { role, source: rule, .. } = rule;
        let special = &self.program().special;
        match (role, answer, receiver) {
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

    pub(super) fn effect_text(&self, Reportable { receiver, body, .. }: &Reportable) -> String {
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
        let ty: TyId = self.program().kind_of(node).fields[field].ty;
        let compare = |value: &Value| {
            let part = Part { label: &claim.rule.source.name, ty, value: value.clone() };
            let bindings =
                claim.captures.iter().filter_map(|it| Some((it.hole.variable()?, part.clone()))).collect();
            self.values.compare(&claim.captures, &bindings, Parties::default(), &from.state.names)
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
