//! Values for the fields of inputs that no check has a `domain` for.

use super::product;
use crate::hir::{self, Ty};
use crate::lower::{Lowering, substitute};
use rustc_hash::FxHashMap;
use verdi_core::{Micros, Value};

/// The values of each field that has a domain, by the positions of its input and of the field.
type Domains = FxHashMap<(u32, u32), Vec<Value>>;

/// If an input or a constructor would have more samples, its fields get as few values as possible.
const SAMPLES_MAX: usize = 256;

impl Lowering<'_> {
    /// Gives samples to the fields of [`hir::Check::assumed_domains`] that have no domain. Returns all assumed domains as text.
    pub(super) fn assume_domains(&mut self, check: &hir::Check, domains: &mut Domains) -> Vec<String> {
        let mut texts = Vec::new();
        for &(input, field) in &check.assumed_domains {
            let values = self.fields_of_input(input, domains).swap_remove(field as usize);
            domains.insert((input, field), values.clone());

            let variant = &self.members().inputs[input as usize];
            let (label, ty) = &variant.fields[field as usize];
            let list_ty = self.ty(&Ty::List(Box::new(ty.clone())));
            let list = verdi_core::show(&self.core, list_ty, &Value::List(values.into()));
            texts.push(format!("{}.{label} = {list}", variant.name));
        }
        texts
    }

    /// For each field of an input, its domain or its samples.
    fn fields_of_input(&self, input: u32, domains: &Domains) -> Vec<Vec<Value>> {
        let fields = &self.members().inputs[input as usize].fields;
        let types: Vec<Ty> = fields.iter().map(|(_, ty)| ty.clone()).collect();

        let mut values = self.samples_of_each(&types);
        for (field, ty) in types.iter().enumerate() {
            if let Some(domain) = domains.get(&(input, field as u32)) {
                values[field].clone_from(domain);
            } else if *ty == Ty::Input {
                values[field] = self.carried_inputs(domains);
            }
        }
        values
    }

    /// The inputs of the innermost system, which an input of a transformer can carry.
    fn carried_inputs(&self, domains: &Domains) -> Vec<Value> {
        let innermost = &self.hir.systems[crate::innermost(self.hir, self.system)];
        let inputs = (0..).zip(&innermost.members.inputs);
        let plain = inputs.filter(|(_, input)| input.fields.iter().all(|(_, ty)| *ty != Ty::Input));
        plain.flat_map(|(input, _)| constructed(input, &self.fields_of_input(input, domains))).collect()
    }

    /// The samples of each field of one constructor.
    fn samples_of_each(&self, types: &[Ty]) -> Vec<Vec<Value>> {
        let samples: Vec<Vec<Value>> = types.iter().map(|ty| self.samples(ty)).collect();
        let count = samples.iter().map(|values| values.len().max(1)).fold(1, usize::saturating_mul);
        if count <= SAMPLES_MAX { samples } else { types.iter().map(|ty| self.examples(ty)).collect() }
    }

    /// A few values of a type. They do not change when nodes are renamed.
    fn samples(&self, ty: &Ty) -> Vec<Value> {
        match ty {
            Ty::Bool => vec![Value::Bool(false), Value::Bool(true)],
            Ty::Int => vec![Value::Int(0), Value::Int(1)],
            Ty::Str => vec![Value::text("a"), Value::text("b")],
            Ty::Duration => vec![Micros::exact(1_000_000).into(), Micros::exact(2_000_000).into()],
            Ty::Tuple(parts) => constructed(0, &self.samples_of_each(parts)),
            Ty::Data(id, args) => {
                let def = &self.hir.types[*id];
                let args = def.params.iter().copied().zip(args.iter().cloned()).collect();
                let of_constructor = |(tag, variant): (u32, &hir::Variant)| {
                    let types: Vec<Ty> = variant.fields.iter().map(|(_, ty)| substitute(ty, &args)).collect();
                    constructed(tag, &self.samples_of_each(&types))
                };
                (0..).zip(&def.ctors).flat_map(of_constructor).collect()
            }
            Ty::Param(param) => self.ty_args.get(param).map(|ty| self.samples(ty)).unwrap_or_default(),
            _ => self.examples(ty),
        }
    }
}

/// The values of a constructor, with every combination of the values of its fields.
fn constructed(tag: u32, fields: &[Vec<Value>]) -> Vec<Value> {
    product(fields).unwrap_or_default().into_iter().map(|row| Value::Data(tag, row.into())).collect()
}
