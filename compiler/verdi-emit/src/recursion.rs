//! The fields through which a value can contain another of its own type, such as an input in an input.
//!
//! Declared types are not recursive, so each such cycle passes through inputs, outputs, messages or
//! functions. The runtime limits the depth of these fields. Rust needs a box for one that is not in a
//! collection.

use crate::canonical::reachable_types;
use rustc_hash::{FxHashMap, FxHashSet};
use syn::visit_mut::{self, VisitMut};
use verdi_core::CtorRole;
use verdi_hir::hir::{CtorRef, Members, Program, Ty, TyParamId, Variant};
use verdi_hir::lower::substitute;

/// The module of the runtime that reads, writes and checks such fields.
pub(crate) const NESTED: &str = "verdi_runtime::data::nested";

/// Each set has the type that declares a field, and the type of the field.
#[derive(Default)]
pub(crate) struct Recursion {
    nested: FxHashSet<(Ty, Ty)>,
    boxed: FxHashSet<(Ty, Ty)>,
}

impl Recursion {
    pub(crate) fn of(program: &Program, members: &Members, ty_args: &FxHashMap<TyParamId, Ty>) -> Self {
        let graph = TypeGraph { program, members, ty_args };
        let mut owners = vec![Ty::Message, Ty::Input, Ty::Output];
        for (id, def) in &program.types {
            let is_function = def.ctors.iter().any(|ctor| matches!(ctor.role, CtorRole::Function(_)));
            let is_subjects = program.systems.values().any(|system| system.subject_types.contains(&id));
            if is_function || is_subjects {
                owners.push(Ty::Data(id, Vec::new()));
            }
        }

        let mut recursion = Self::default();
        for owner in owners {
            for variant in graph.variants(&owner) {
                for (_, ty) in &variant.fields {
                    let is_nested = graph.reaches(ty, &owner, false);
                    if is_nested {
                        recursion.nested.insert((owner.clone(), ty.clone()));
                    }
                    if is_always_boxed(&owner, variant, ty) || is_nested && graph.reaches(ty, &owner, true) {
                        recursion.boxed.insert((owner.clone(), ty.clone()));
                    }
                }
            }
        }
        recursion
    }

    /// Whether a field can contain the type of its constructor.
    pub(crate) fn is_nested(&self, ctor: CtorRef, field: &Ty) -> bool {
        !self.nested.is_empty() && self.nested.contains(&(owner(ctor), field.clone()))
    }

    pub(crate) fn is_boxed(&self, ctor: CtorRef, field: &Ty) -> bool {
        !self.boxed.is_empty() && self.boxed.contains(&(owner(ctor), field.clone()))
    }
}

fn owner(ctor: CtorRef) -> Ty {
    match ctor {
        CtorRef::Data(id, _) => Ty::Data(id, Vec::new()),
        CtorRef::Input(_) => Ty::Input,
        CtorRef::Output(_) => Ty::Output,
        CtorRef::Message(_) => Ty::Message,
        CtorRef::Event(_) | CtorRef::Timer(_) | CtorRef::Packet | CtorRef::SubjectPacket => Ty::Error,
    }
}

/// The boxes that are part of the types of released crates: an input in an input, an output in an output, and
/// messages that a function has captured.
fn is_always_boxed(owner: &Ty, variant: &Variant, field: &Ty) -> bool {
    fn has_message(ty: &Ty) -> bool {
        *ty == Ty::Message || ty.parts().any(has_message)
    }

    matches!((owner, field), (Ty::Input, Ty::Input) | (Ty::Output, Ty::Output))
        || matches!(variant.role, CtorRole::Function(_)) && has_message(field)
}

struct TypeGraph<'a> {
    program: &'a Program,
    members: &'a Members,
    ty_args: &'a FxHashMap<TyParamId, Ty>,
}

impl TypeGraph<'_> {
    fn variants(&self, ty: &Ty) -> &[Variant] {
        if let Ty::Data(id, _) = ty {
            return &self.program.types[*id].ctors;
        }
        let unions = [
            (Ty::Message, &self.members.messages),
            (Ty::Input, &self.members.inputs),
            (Ty::Output, &self.members.outputs),
        ];
        unions.into_iter().find(|(union, _)| union == ty).map_or(&[], |(_, variants)| variants)
    }

    /// Whether a value of one type can contain a value of another. If `is_inline`, collections and boxes do
    /// not count.
    fn reaches(&self, from: &Ty, to: &Ty, is_inline: bool) -> bool {
        let mut seen = FxHashSet::default();
        let mut pending = vec![substitute(from, self.ty_args)];
        while let Some(ty) = pending.pop() {
            if ty == *to {
                return true;
            }
            if !seen.insert(ty.clone()) {
                continue;
            }

            let mut args = self.ty_args.clone();
            if let Ty::Data(id, given) = &ty {
                args.extend(self.program.types[*id].params.iter().copied().zip(given.iter().cloned()));
            } else if !is_inline || matches!(ty, Ty::Tuple(_)) {
                pending.extend(ty.parts().cloned());
            }
            for variant in self.variants(&ty) {
                let fields = variant
                    .fields
                    .iter()
                    .filter(|(_, field)| !is_inline || !is_always_boxed(&ty, variant, field));
                pending.extend(fields.map(|(_, field)| substitute(field, &args)));
            }
        }
        false
    }
}

/// Limits the depth of the recursive enums in the code of an earlier release, and in its submodules.
pub(crate) fn limit_depths(module: &str) -> String {
    let Ok(mut file) = syn::parse_file(module) else { return module.to_owned() };
    DepthLimiter.visit_file_mut(&mut file);
    prettyplease::unparse(&file)
}

struct DepthLimiter;

impl VisitMut for DepthLimiter {
    fn visit_file_mut(&mut self, file: &mut syn::File) {
        mark_nested_fields(&mut file.items);
        visit_mut::visit_file_mut(self, file);
    }

    fn visit_item_mod_mut(&mut self, module: &mut syn::ItemMod) {
        if let Some((_, items)) = &mut module.content {
            mark_nested_fields(items);
        }
        visit_mut::visit_item_mod_mut(self, module);
    }
}

fn mark_nested_fields(items: &mut [syn::Item]) {
    let types: Vec<syn::Item> =
        items.iter().filter(|it| matches!(it, syn::Item::Enum(_) | syn::Item::Struct(_))).cloned().collect();
    for item in items {
        let syn::Item::Enum(declared) = item else { continue };
        let name = declared.ident.to_string();
        for field in declared.variants.iter_mut().flat_map(|variant| &mut variant.fields) {
            let ty = &field.ty;
            let probe: syn::Item = syn::parse_quote! { struct __Field(#ty); };
            let reached = reachable_types(types.iter().cloned().chain([probe]).collect(), &["__Field"]);
            if reached.is_some_and(|reached| reached.names.contains(&name)) {
                field.attrs.push(syn::parse_quote! { #[serde(with = #NESTED)] });
            }
        }
    }
}
