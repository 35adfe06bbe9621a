//! The inputs that a line may stand for. What it leaves open comes from the domains of the check.

use super::super::rules::Evidence;
use super::super::state::{State, Successor};
use super::super::values::{Part, Told};
use super::{Attempt, Stepper};
use std::cell::RefCell;
use std::collections::BTreeSet;
use verdi_core::{TyId, Value};
use verdi_hir::hir::Pattern;
use verdi_machine::{Event, World};

impl Stepper<'_> {
    pub(super) fn after_input(&self, step: &Evidence<'_>, attempt: &mut Attempt<'_>) -> Vec<Successor> {
        let state = attempt.state;
        let rule = step.rule.source;
        let ty = self.program().special.input;

        let mut successors = Vec::new();
        let callers = self.machine.caller_count().max(1);
        for body in self.inputs(step, attempt) {
            let Some(bindings) = self.values.bind_event(&rule.name, &rule.fields, ty, &body) else {
                continue;
            };
            let names = match self.values.compare(step, &bindings, None, &state.names) {
                Ok(names) => names,
                Err(misfit) => {
                    let nearest = || format!("input {}", self.values.text(ty, &body));
                    attempt.miss((0, 1 + misfit.agreeing), || {
                        (Some((nearest(), None)), vec![self.values.difference(&misfit)])
                    });
                    continue;
                }
            };

            for caller in 0..callers {
                let state = State { names: names.clone(), ..state.clone() };
                let from = Successor { state, choices: Vec::new(), has_effect: false };
                successors.extend(self.take(from, &Event::Input { caller, body: body.clone() }, attempt));
            }
        }
        successors
    }

    /// Each combination of the values that the fields of a line's input may have.
    fn inputs(&self, step: &Evidence<'_>, attempt: &mut Attempt<'_>) -> Vec<Value> {
        let rule = step.rule.source;
        let mut ctors = (0..).zip(self.values.ctors(self.program().special.input));
        let Some((tag, ctor)) = ctors.find(|(_, ctor)| ctor.shown_name() == rule.name) else {
            return Vec::new();
        };

        let mut combinations: Vec<Vec<Value>> = vec![Vec::new()];
        for ((at, pattern), (label, ty)) in (0..).zip(&rule.fields).zip(&ctor.fields) {
            let domain = || self.domain(&attempt.state.world, tag, at);
            let values: Vec<Value> = match self.values.read(pattern, *ty, step, &attempt.state.names) {
                Told::Value(value) => vec![value],
                Told::NewName(fresh) if self.sampled.contains(&(tag, at)) => {
                    attempt.findings.sampled.insert(format!("{}.{label}", rule.name));
                    fresh
                }
                // A log may have more names than the domain has values.
                Told::NewName(fresh) => {
                    let mut values = Vec::from_iter(domain());
                    let likeliest = fresh.into_iter().next().filter(|it| !values.contains(it));
                    values.extend(likeliest);
                    values
                }
                told @ (Told::Partial | Told::Nothing) => {
                    let values = Vec::from_iter(domain());
                    let is_told =
                        matches!(told, Told::Partial) && self.needs_more_than(&values, pattern, *ty, step);
                    if is_told || values.is_empty() || self.sampled.contains(&(tag, at)) {
                        attempt.findings.sampled.insert(format!("{}.{label}", rule.name));
                    }
                    values
                }
                Told::Unreadable(text) => {
                    let why = format!("`{text}` is not a value of `{}.{label}`", rule.name);
                    attempt.miss((0, 0), || (None, vec![why]));
                    return Vec::new();
                }
            };

            let extended = |fields: &Vec<Value>| {
                Vec::from_iter(values.iter().map(|it| [&fields[..], std::slice::from_ref(it)].concat()))
            };
            combinations = combinations.iter().flat_map(extended).collect();
        }
        combinations.into_iter().map(|fields| Value::data(tag, fields)).collect()
    }

    /// Whether a line may mean a value outside a domain: it shows a part of the value, or its pattern matches
    /// nothing in the domain.
    fn needs_more_than(&self, domain: &[Value], pattern: &Pattern, ty: TyId, step: &Evidence<'_>) -> bool {
        for value in domain {
            let mut bindings = Vec::new();
            if self.values.bind(pattern, Part { label: "", ty, value: value.clone() }, &mut bindings) {
                return bindings
                    .iter()
                    .any(|(local, _)| step.captures.iter().any(|it| it.hole.variable() == Some(*local)));
            }
        }
        true
    }

    /// The values that the check gives a field of an input.
    fn domain(&self, world: &World, input: u32, field: u32) -> BTreeSet<Value> {
        let program = self.program();
        let values = RefCell::new(BTreeSet::new());
        for (id, rule) in &program.network.rules {
            let Some(at) = rule.binders.iter().position(|it| it.ty == program.special.invocation) else {
                continue;
            };
            self.enabled_where(world, id, &|drawn| {
                let body = &drawn[at].fields()[1];
                values
                    .borrow_mut()
                    .extend((body.tag() == input).then(|| body.fields()[field as usize].clone()));
                false
            });
        }
        values.into_inner()
    }
}
