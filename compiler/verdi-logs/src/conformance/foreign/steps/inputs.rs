//! The inputs that a line may stand for. What it leaves open comes from the domains of the check.

use super::super::rules::Evidence;
use super::super::state::{State, Successor};
use super::super::values::{Parties, Told};
use super::Stepper;
use super::lines::Attempt;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{Program, Ty, TyId, Value};
use verdi_hir::hir::Check;
use verdi_machine::{Event, Machine};

/// The values that the check gives to the fields of inputs, by the positions of the input and the field.
pub(super) struct Domains {
    values: BTreeMap<(u32, u32), BTreeSet<Value>>,
    /// The fields that have all values of their types. Any other domain is a sample.
    complete: BTreeSet<(u32, u32)>,
    /// The fields whose values no check has stated.
    assumed: Vec<(u32, u32)>,
}

impl Domains {
    pub(super) fn of(machine: &Machine, check: &Check) -> Self {
        let program = machine.program();
        let mut values: BTreeMap<(u32, u32), BTreeSet<Value>> = BTreeMap::new();
        let inputs = |func| machine.evaluate(&machine.unstarted().ok()?, func, &[]).ok();
        for invocations in program.kinds.values().filter_map(|kind| inputs(kind.inputs)) {
            for input in invocations.as_list().iter().map(|invocation| &invocation.fields()[1]) {
                for (field, value) in (0..).zip(input.fields()) {
                    values.entry((input.tag(), field)).or_default().insert(value.clone());
                }
            }
        }

        let ctors = program.types.as_data(program.special.input).map_or(&[][..], |(_, data)| &data.ctors);
        let is_complete = |(position, values): &(&(u32, u32), &BTreeSet<Value>)| {
            let (_, ty) = ctors[position.0 as usize].fields[position.1 as usize];
            let has_domain = check.assumed_domains.contains(position)
                || check.domains.iter().any(|it| (it.input, it.field) == **position);
            // A type may allow only the nodes of one kind, which the lowered one does not say.
            value_count(program, ty) == Some(values.len()) || !has_domain && program.types.holds_nodes(ty)
        };
        let complete = values.iter().filter(is_complete).map(|(position, _)| *position).collect();
        Self { values, complete, assumed: check.assumed_domains.clone() }
    }
}

/// The number of values of a type, if that is small.
fn value_count(program: &Program, ty: TyId) -> Option<usize> {
    let power =
        |base: usize, exponent: TyId| base.checked_pow(value_count(program, exponent)?.try_into().ok()?);
    match *program.types.get(ty) {
        Ty::Bool => Some(2),
        Ty::Node => Some(program.nodes.len()),
        Ty::Set(element) => power(2, element),
        Ty::Map(key, value) => power(value_count(program, value)?.checked_add(1)?, key),
        Ty::Data(id) if !program.types.is_recursive(id) => {
            let mut sum = 0_usize;
            for ctor in &program.types.data(id).ctors {
                let mut counts = ctor.fields.iter().map(|(_, ty)| value_count(program, *ty));
                sum =
                    sum.checked_add(counts.try_fold(1_usize, |product, count| product.checked_mul(count?))?)?;
            }
            Some(sum)
        }
        Ty::Int | Ty::Str | Ty::Caller | Ty::List(_) | Ty::Data(_) => None,
    }
}

impl Stepper<'_> {
    pub(super) fn after_input(&self, step: &Evidence<'_>, attempt: &mut Attempt<'_>) -> Vec<Successor> {
        let state = attempt.state;
        let rule = step.rule.source;
        let ty = self.program().special.input;

        let mut successors = Vec::new();
        let callers = self.callers(state, Some(step));
        for body in self.inputs(step, attempt) {
            let Some(bindings) = self.values.bind_event(&rule.name, &rule.fields, ty, &body) else {
                continue;
            };
            let names = match self.values.compare(&step.captures, &bindings, Parties::default(), &state.names)
            {
                Ok(names) => names,
                Err(misfit) => {
                    let nearest = || format!("input {}", self.values.text(ty, &body));
                    attempt.miss((0, 1 + misfit.agreeing), || {
                        (Some((nearest(), None)), vec![self.values.difference(&misfit)])
                    });
                    continue;
                }
            };

            for &caller in &callers {
                let from = Successor::at(State { names: names.clone(), ..state.clone() });
                successors.extend(self.take(
                    from,
                    step,
                    &Event::Input { caller, body: body.clone() },
                    attempt,
                ));
            }
        }

        if successors.is_empty() {
            attempt
                .miss((0, 0), || (None, vec![format!("no `{}` of the check's domains fits it", rule.name)]));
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
            let domain = || {
                self.note_sample(tag, at);
                Vec::from_iter(self.domains.values.get(&(tag, at)).into_iter().flatten().cloned())
            };
            let values: Vec<Value> = match self.values.read(pattern, *ty, step, &attempt.state.names) {
                Told::Value(value) => vec![value],
                Told::NewName(fresh) if self.domains.assumed.contains(&(tag, at)) => {
                    self.note_sample(tag, at);
                    fresh
                }
                // A log may have more names than the domain has values.
                Told::NewName(fresh) => {
                    let mut values = domain();
                    let likeliest = fresh.into_iter().next().filter(|it| !values.contains(it));
                    values.extend(likeliest);
                    values
                }
                Told::Nothing => domain(),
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

    /// Notes that the fields of an input have had only the values of their domains.
    pub(super) fn note_samples(&self, input: u32) {
        let fields = self.values.ctors(self.program().special.input)[input as usize].fields.len();
        (0..fields as u32).for_each(|field| self.note_sample(input, field));
    }

    fn note_sample(&self, input: u32, field: u32) {
        if !self.domains.complete.contains(&(input, field)) {
            self.doubts.borrow_mut().sampled.insert((input, field));
        }
    }

    /// A field of an input, such as `Put.key`.
    pub(in super::super) fn field_text(&self, (input, field): (u32, u32)) -> String {
        let ctor = &self.values.ctors(self.program().special.input)[input as usize];
        format!("{}.{}", ctor.shown_name(), ctor.fields[field as usize].0)
    }
}
