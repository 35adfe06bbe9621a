//! The inputs that nodes can get. Their fields have all values of their type, or those of a `domain`.

mod declared;
mod samples;

use super::{Lowering, subject};
use crate::hir::{self, Ty};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;
use verdi_core::{COLLECTION_MAX, Const, ConstId, KindId, Value};
use verdi_diagnostics::{Diagnostic, codes};

/// The most inputs of one constructor.
const INPUTS_MAX: usize = 100_000;

/// The inputs that are explored.
pub(super) struct Inputs {
    /// The values of each constructor.
    values: Vec<Vec<Value>>,
    /// How many callers send each value.
    callers: u32,
    /// The domains that the check does not state, as in `Put.key = ["a"]`.
    pub(super) assumed: Vec<String>,
}

impl Inputs {
    pub(super) fn new(values: Vec<Vec<Value>>, callers: u32) -> Self {
        Self { values, callers, assumed: Vec::new() }
    }

    pub(super) fn callers(&self) -> u32 {
        self.callers
    }

    /// The values of the input at a position.
    pub(super) fn of(&self, input: u32) -> &[Value] {
        &self.values[input as usize]
    }

    /// The invocations that nodes of a kind can get.
    fn invocations(&self, kind: &hir::Kind) -> Vec<Value> {
        let mut list = Vec::new();
        for &input in &kind.inputs {
            for value in &self.values[input as usize] {
                for caller in 0..self.callers {
                    list.push(Value::Data(0, vec![Value::Caller(caller), value.clone()].into()));
                }
            }
        }
        list
    }
}

impl<'a> Lowering<'a> {
    /// The inputs for a check, by its domains and number of clients.
    pub(super) fn check_inputs(&mut self, check: &'a hir::Check) -> Inputs {
        let callers =
            check.clients.as_ref().and_then(|code| self.constant_count(code, "the number of clients", 64));
        self.core.domain_limited = !check.domains.is_empty() || !check.assumed_domains.is_empty();
        let inputs = &self.members().inputs;
        if let Some(only) = check.only.as_ref().filter(|only| only.len() < inputs.len()) {
            self.core.only_inputs = only.iter().map(|at| inputs[*at as usize].name.clone()).collect();
        }
        if callers == Some(0) {
            return Inputs::new(vec![Vec::new(); self.members().inputs.len()], 0);
        }
        let mut domains = FxHashMap::default();
        for domain in &check.domains {
            // A domain that cannot be computed has been reported, and is not missing.
            domains.insert((domain.input, domain.field), self.domain(domain).unwrap_or_default());
        }
        let assumed = self.assume_domains(check, &mut domains);
        self.core.short_domains = self.short_domains(check, &domains);

        let mut values = Vec::new();
        for (index, input) in self.members().inputs.iter().enumerate() {
            if self.without.contains(&input.name)
                || check.leaves_out(index as u32)
                || domains.iter().any(|((of, _), values)| *of == index as u32 && values.is_empty())
            {
                values.push(Vec::new());
                continue;
            }
            let none_drawn = self.forbids_input(check, index as u32);
            values.push(self.input_values(check, index as u32, &domains, none_drawn));
        }
        Inputs { assumed, ..Inputs::new(values, callers.unwrap_or(1) as u32) }
    }

    /// The domains of a check with their values, if all are written and have few numbers, strings or
    /// booleans.
    fn short_domains(
        &self,
        check: &hir::Check,
        values: &FxHashMap<(u32, u32), Vec<Value>>,
    ) -> Option<String> {
        const COLUMNS_MAX: usize = 32;
        let literal = |value: &Value| match value {
            Value::Int(number) => Some(number.to_string()),
            Value::Bool(truth) => Some(truth.to_string()),
            Value::Str(text) => Some(format!("{:?}", &**text)),
            _ => None,
        };

        let mut clauses = Vec::new();
        for domain in &check.domains {
            let input = self.members().inputs.get(domain.input as usize)?;
            let (label, _) = input.fields.get(domain.field as usize)?;
            let own = values[&(domain.input, domain.field)].iter().take(COLUMNS_MAX);
            let own: Vec<String> = own.map(literal).collect::<Option<_>>()?;
            clauses.push(format!("{}.{label} = [{}]", input.name, own.join(", ")));
        }
        let text = clauses.join(" and ");
        (check.assumed_domains.is_empty() && (1..=COLUMNS_MAX).contains(&text.len())).then_some(text)
    }

    /// The values of the input at a position, given the domains of some fields. If no rule draws the input,
    /// examples are enough.
    pub(super) fn input_values(
        &mut self,
        check: &hir::Check,
        index: u32,
        domains: &FxHashMap<(u32, u32), Vec<Value>>,
        none_drawn: bool,
    ) -> Vec<Value> {
        let input = &self.members().inputs[index as usize];
        let mut fields = Vec::new();
        for (field, (label, ty)) in input.fields.iter().enumerate() {
            if let Some(values) = domains.get(&(index, field as u32)).filter(|_| !none_drawn) {
                fields.push(values.clone());
                continue;
            }
            match if none_drawn { Some(self.examples(ty)) } else { self.enumerate(ty) } {
                Some(mut values) => {
                    self.retain_declared(index, field, &mut values);
                    fields.push(values);
                }
                None => self.no_domain(check, input, label),
            }
        }

        let rows = product(&fields);
        if rows.is_none() && !none_drawn {
            self.diagnostics.push(
                Diagnostic::error(codes::V0722, check.span, format!("`{}` has too many values", input.name))
                    .note(format!(
                        "at most {INPUTS_MAX} inputs are explored: give its fields smaller domains"
                    )),
            );
        }
        rows.unwrap_or_default().into_iter().map(|row| Value::Data(index, row.into())).collect()
    }

    /// Whether every rule that draws inputs has the bound 0 for the one at a position. Then it does not matter which values that has.
    fn forbids_input(&mut self, check: &'a hir::Check, input: u32) -> bool {
        let rules = self.hir.networks[self.network].rules.iter();
        let mut draw_inputs = rules.filter(|rule| rule.binders.iter().any(|(_, ty)| *ty == Ty::Invocation));
        draw_inputs.all(|rule| {
            let mut own = check.bounds.iter().filter(|it| it.rule == rule.name && it.counts_input(input));
            self.replaced_limit(&rule.name) == Some(0)
                || own.any(|it| {
                    let replaced = self.replaced_limit(&it.name());
                    replaced.or_else(|| self.constant_count(&it.limit, "a bound", u64::MAX)) == Some(0)
                })
        })
    }

    fn no_domain(&mut self, check: &hir::Check, input: &hir::Variant, label: &str) {
        let name = &input.name;
        self.diagnostics.push(
            Diagnostic::error(codes::V0723, check.span, format!("`{name}.{label}` has no values to explore"))
                .also(input.span, "this input")
                .note(format!("add a clause such as `domain {name}.{label} = […]`")),
        );
    }

    /// The values of a domain, each once, in its order.
    pub(super) fn domain(&mut self, domain: &'a hir::Domain) -> Option<Vec<Value>> {
        let ty = self.ty(&domain.values.body.ty);
        let limit = format!(
            "a collection has at most {COLLECTION_MAX} elements, and at most {INPUTS_MAX} inputs are explored: \
             give this field a smaller domain"
        );
        let values = match self.limited_value(&domain.values, ty, &limit)? {
            Value::List(values) | Value::Set(values) => values,
            _ => return None,
        };
        let mut seen = BTreeSet::new();
        Some(values.iter().filter(|value| seen.insert(*value)).cloned().collect())
    }

    /// Some values of a type that do not change when nodes are renamed. At least one, if the type has any.
    fn examples(&self, ty: &Ty) -> Vec<Value> {
        let product = |sets: &[Vec<Value>]| product(sets).unwrap_or_default();
        match ty {
            Ty::Bool => vec![Value::Bool(false)],
            Ty::Int => vec![Value::Int(0)],
            Ty::Str => vec![Value::text("")],
            Ty::Time | Ty::Duration => vec![verdi_core::Micros::exact(0).into()],
            Ty::Caller => vec![Value::Caller(0)],
            Ty::List(_) => vec![Value::List(Vec::new().into())],
            Ty::Set(_) => vec![Value::Set(Vec::new().into())],
            Ty::Map(..) => vec![Value::Map(Vec::new().into())],
            Ty::Tuple(elements) => {
                let sets: Vec<_> = elements.iter().map(|ty| self.examples(ty)).collect();
                product(&sets).into_iter().map(|row| Value::Data(0, row.into())).collect()
            }
            Ty::Data(id, args) => {
                let def = &self.hir.types[*id];
                let args = def.params.iter().copied().zip(args.iter().cloned()).collect();
                let of_ctor = |(tag, ctor): (usize, &hir::Variant)| -> Vec<Value> {
                    let fields = ctor.fields.iter();
                    let sets: Vec<_> =
                        fields.map(|(_, ty)| self.examples(&subject::substitute(ty, &args))).collect();
                    product(&sets).into_iter().map(|row| Value::Data(tag as u32, row.into())).collect()
                };
                def.ctors
                    .iter()
                    .enumerate()
                    .map(of_ctor)
                    .find(|values| !values.is_empty())
                    .unwrap_or_default()
            }
            Ty::Param(param) => self.ty_args.get(param).map(|ty| self.examples(ty)).unwrap_or_default(),
            _ => self.enumerate(ty).unwrap_or_default(),
        }
    }

    /// All values of a type. `None` if there are too many to list.
    fn enumerate(&self, ty: &Ty) -> Option<Vec<Value>> {
        match ty {
            Ty::Bool => Some(vec![Value::Bool(false), Value::Bool(true)]),
            Ty::Node => Some((0..self.core.nodes.len() as u32).map(Value::Node).collect()),
            Ty::Kind(_, kind) => {
                Some(self.core.kinds[*kind].nodes.iter().map(|node| Value::Node(node.as_u32())).collect())
            }
            Ty::Set(element) => {
                let elements = self.enumerate(element).filter(|elements| elements.len() <= 10)?;
                Some(subsets(&elements))
            }
            Ty::Tuple(elements) => {
                let sets: Option<Vec<_>> = elements.iter().map(|ty| self.enumerate(ty)).collect();
                Some(product(&sets?)?.into_iter().map(|row| Value::Data(0, row.into())).collect())
            }
            Ty::Data(id, args) => {
                let def = &self.hir.types[*id];
                let args = def.params.iter().copied().zip(args.iter().cloned()).collect();
                let mut values = Vec::new();
                for (tag, ctor) in def.ctors.iter().enumerate() {
                    let sets: Option<Vec<_>> = ctor
                        .fields
                        .iter()
                        .map(|(_, ty)| self.enumerate(&subject::substitute(ty, &args)))
                        .collect();
                    values
                        .extend(product(&sets?)?.into_iter().map(|row| Value::Data(tag as u32, row.into())));
                }
                Some(values)
            }
            Ty::Param(param) => self.enumerate(self.ty_args.get(param)?),
            _ => None,
        }
    }

    /// The list of invocations for a kind, as a constant.
    pub(super) fn invocation_list(&mut self, kind: KindId, inputs: &Inputs) -> ConstId {
        let list = inputs.invocations(&self.members().kinds[kind]);
        let ty = self.list_of(self.core.special.invocation);
        self.core.consts.push(Const { ty, value: Value::List(list.into()) })
    }
}

fn subsets(elements: &[Value]) -> Vec<Value> {
    let mut sets: Vec<_> = (0..1_usize << elements.len())
        .map(|mask| {
            let chosen = elements.iter().enumerate().filter(|(i, _)| mask >> i & 1 == 1);
            let mut chosen: Vec<_> = chosen.map(|(_, value)| value.clone()).collect();
            chosen.sort();
            Value::Set(chosen.into())
        })
        .collect();
    sets.sort();
    sets
}

/// All ways to take one of each set, the last varying fastest. `None` if there are too many.
fn product(sets: &[Vec<Value>]) -> Option<Vec<Vec<Value>>> {
    let mut rows: Vec<Vec<Value>> = vec![Vec::new()];
    for set in sets {
        if rows.len().checked_mul(set.len())? > INPUTS_MAX {
            return None;
        }
        rows = rows
            .iter()
            .flat_map(|row| set.iter().map(move |value| row.iter().chain([value]).cloned().collect()))
            .collect();
    }
    Some(rows)
}
