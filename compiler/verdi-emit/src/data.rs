//! Types, and the module that declares those of a system.

use crate::Emitter;
use crate::defaults::{Declared, Defaults};
use crate::external::ExternMachine;
use crate::names::{self, bare, camel};
use crate::package::ALLOWED_IN_TYPES;
use crate::recursion::NESTED;
use crate::waits::stored_name;
use rustc_hash::FxHashMap;
use std::cell::Cell;
use std::fmt::Write;
use verdi_core::DataRole;
use verdi_hir::hir::{CtorRef, Ty, TypeId, Variant};

/// The variant of `Input` and `Output` for a value of the earlier program. No name of the source becomes this
/// one.
pub(crate) const CARRIER: &str = "Earlier_";

/// The data types that emitted code uses.
pub(crate) struct DataTypes {
    names: FxHashMap<TypeId, String>,
    /// In the order of their first uses.
    used: Vec<TypeId>,
    /// Whether [`Emitter::is_copy_union`] is running.
    in_union: Cell<bool>,
}

impl DataTypes {
    pub(crate) fn new(machine: Option<&ExternMachine>) -> Self {
        let model = machine.map(|machine| machine.model());
        let names = model.iter().map(|(id, name)| (*id, (*name).to_owned())).collect();
        let used = model.iter().map(|(id, _)| *id).collect();
        Self { names, used, in_union: Cell::new(false) }
    }
}

/// How a constructor is written in Rust.
pub(crate) enum Shape<'a> {
    /// `Some` and `None`.
    Option,
    /// The one constructor of a struct.
    Struct(String, &'a Variant),
    /// A variant of an enum.
    Variant(String, &'a Variant),
    /// It belongs to networks or properties, and has no type in the crate.
    Foreign,
}

impl<'a> Emitter<'a> {
    /// A type in Rust.
    pub(crate) fn ty(&mut self, ty: &Ty) -> String {
        if let Ty::Data(id, _) = ty
            && let Some(own) = self.type_on_nodes(*id)
        {
            return own.to_owned();
        }
        match ty {
            Ty::Bool => "bool".into(),
            Ty::Int => "i64".into(),
            Ty::Time => self.names.time.into(),
            Ty::Duration => "Duration".into(),
            Ty::Str => "Text".into(),
            Ty::Node | Ty::Kind(..) | Ty::Wrapper(..) => "Node".into(),
            Ty::Caller => "Caller".into(),
            Ty::List(element) => format!("List<{}>", self.ty(element)),
            Ty::Set(element) => format!("Set<{}>", self.ty(element)),
            Ty::Map(key, value) => format!("Map<{}, {}>", self.ty(key), self.ty(value)),
            Ty::Tuple(parts) => {
                let parts: Vec<String> = parts.iter().map(|part| self.ty(part)).collect();
                format!("({}{})", parts.join(", "), if parts.len() == 1 { "," } else { "" })
            }
            Ty::Data(id, args) => {
                let name = self.data_name(*id);
                if args.is_empty() {
                    return name;
                }
                let args: Vec<String> = args.iter().map(|arg| self.ty(arg)).collect();
                format!("{name}<{}>", args.join(", "))
            }
            Ty::Message => "Message".into(),
            Ty::Input => "Input".into(),
            Ty::Output => "Output".into(),
            Ty::Timer => "Timer".into(),
            Ty::Param(param) => match self.ty_args.get(param).cloned() {
                Some(ty) => self.ty(&ty),
                None => self.names.generics[param].clone(),
            },
            // These types belong to networks, properties and transformers. Handlers have no values of them.
            Ty::Packet
            | Ty::Invocation
            | Ty::Event
            | Ty::Subject(_)
            | Ty::Effects
            | Ty::Fn(_)
            | Ty::Infer(_)
            | Ty::Error => "()".into(),
        }
    }

    fn data_name(&mut self, id: TypeId) -> String {
        if self.program.builtin.option == Some(id) {
            return "Option".into();
        }
        if let Some(name) = self.data.names.get(&id) {
            return name.clone();
        }
        let name = self.names.types.unique(camel(&self.program.types[id].name));
        self.data.names.insert(id, name.clone());
        self.data.used.push(id);
        name
    }

    /// Whether a type is `Copy` in Rust.
    pub(crate) fn is_copy(&self, ty: &Ty) -> bool {
        match ty {
            Ty::Time | Ty::Duration => true,
            Ty::Bool | Ty::Int | Ty::Node | Ty::Kind(..) | Ty::Wrapper(..) | Ty::Caller | Ty::Timer => true,
            Ty::Tuple(parts) => parts.iter().all(|part| self.is_copy(part)),
            Ty::Data(id, _) if self.type_on_nodes(*id).is_some() => false,
            Ty::Data(id, args) => {
                args.iter().all(|arg| self.is_copy(arg))
                    && self.has_copy_fields(CtorRef::Data(*id, 0), &self.program.types[*id].ctors)
            }
            Ty::Param(param) => self.ty_args.get(param).is_some_and(|ty| self.is_copy(ty)),
            Ty::Message => self.is_copy_union(CtorRef::Message(0), &self.system.members.messages),
            Ty::Input => self.is_copy_union(CtorRef::Input(0), &self.system.members.inputs),
            Ty::Output => self.is_copy_union(CtorRef::Output(0), &self.system.members.outputs),
            Ty::Str
            | Ty::List(_)
            | Ty::Set(_)
            | Ty::Map(..)
            | Ty::Packet
            | Ty::Invocation
            | Ty::Event
            | Ty::Subject(_)
            | Ty::Effects
            | Ty::Fn(_)
            | Ty::Infer(_)
            | Ty::Error => false,
        }
    }

    /// Whether the messages, inputs or outputs are `Copy`. `ctor` is any of their constructors.
    fn is_copy_union(&self, ctor: CtorRef, variants: &[Variant]) -> bool {
        // A field that refers to the union again is in a box or collection.
        if self.data.in_union.replace(true) {
            return false;
        }
        let copy = !variants.is_empty() && !self.has_carrier(ctor) && self.has_copy_fields(ctor, variants);
        self.data.in_union.set(false);
        copy
    }

    /// Whether a type implements `Default`.
    pub(crate) fn has_default(&self, ty: &Ty) -> bool {
        match ty {
            Ty::Bool
            | Ty::Int
            | Ty::Time
            | Ty::Duration
            | Ty::Str
            | Ty::List(_)
            | Ty::Set(_)
            | Ty::Map(..) => true,
            Ty::Tuple(parts) => parts.iter().all(|part| self.has_default(part)),
            Ty::Data(id, _) if self.program.builtin.option == Some(*id) => true,
            Ty::Data(id, _) if self.is_external(*id) || self.type_on_nodes(*id).is_some() => true,
            Ty::Data(id, _) => match self.program.types[*id].ctors.as_slice() {
                [only] => only.fields.iter().all(|(_, ty)| {
                    !self.recursion.is_boxed(CtorRef::Data(*id, 0), ty) && self.has_default(ty)
                }),
                _ => false,
            },
            Ty::Param(param) => self.ty_args.get(param).is_some_and(|ty| self.has_default(ty)),
            Ty::Node
            | Ty::Kind(..)
            | Ty::Wrapper(..)
            | Ty::Caller
            | Ty::Message
            | Ty::Input
            | Ty::Output
            | Ty::Timer
            | Ty::Packet
            | Ty::Invocation
            | Ty::Event
            | Ty::Subject(_)
            | Ty::Effects
            | Ty::Fn(_)
            | Ty::Infer(_)
            | Ty::Error => false,
        }
    }

    /// Whether all fields are `Copy`, or of a type parameter: `derive` makes the type `Copy` only if its arguments are.
    fn has_copy_fields(&self, ctor: CtorRef, ctors: &[Variant]) -> bool {
        if ctors.iter().flat_map(|it| &it.fields).any(|(_, ty)| self.recursion.is_boxed(ctor, ty)) {
            return false;
        }
        ctors.iter().flat_map(|ctor| &ctor.fields).all(|(_, ty)| {
            matches!(ty, Ty::Param(param) if !self.ty_args.contains_key(param)) || self.is_copy(ty)
        })
    }

    /// Whether the type of a constructor has a [`CARRIER`].
    pub(crate) fn has_carrier(&self, ctor: CtorRef) -> bool {
        self.has_carriers && matches!(ctor, CtorRef::Input(_) | CtorRef::Output(_))
    }

    /// How a constructor is written in expressions and patterns.
    pub(crate) fn shape(&mut self, ctor: CtorRef) -> Shape<'a> {
        let members = &self.system.members;
        let variant = |union: &str, variants: &'a [Variant], at: u32| {
            Shape::Variant(
                format!("{union}::{}", names::variants(variants)[at as usize]),
                &variants[at as usize],
            )
        };
        match ctor {
            CtorRef::Data(id, _) if self.program.builtin.option == Some(id) => Shape::Option,
            CtorRef::Data(id, at) => {
                let name = self.data_name(id);
                match self.program.types[id].ctors.as_slice() {
                    [only] => Shape::Struct(name, only),
                    ctors => variant(&name, ctors, at),
                }
            }
            CtorRef::Input(at) => variant("Input", &members.inputs, at),
            CtorRef::Output(at) => variant("Output", &members.outputs, at),
            CtorRef::Message(at) => variant("Message", &members.messages, at),
            CtorRef::Event(_) | CtorRef::Timer(_) | CtorRef::Packet | CtorRef::SubjectPacket => {
                Shape::Foreign
            }
        }
    }

    /// `types.rs`: messages, inputs, outputs, and all data types.
    pub(crate) fn types_module(&mut self) -> String {
        let members = &self.system.members;
        let mut types = String::new();
        self.defaults = Defaults::default();
        self.union(
            &mut types,
            "The messages between nodes.",
            "Message",
            &members.messages,
            CtorRef::Message(0),
        );
        self.union(&mut types, "The inputs from clients.", "Input", &members.inputs, CtorRef::Input(0));
        self.union(&mut types, "The outputs to clients.", "Output", &members.outputs, CtorRef::Output(0));
        let mut next = 0;
        while let Some(&id) = self.data.used.get(next) {
            self.in_machine(self.is_succeeding(id), |emitter| emitter.data_type(&mut types, id));
            next += 1;
        }
        types += &self.defaults.functions;
        self.module(
            "types",
            "The messages, inputs and outputs, and the other types of the system.",
            ALLOWED_IN_TYPES,
            &types,
        )
    }

    /// The name of a data type that is used.
    pub(crate) fn data_name_of(&self, id: TypeId) -> String {
        self.data.names.get(&id).cloned().unwrap_or_default()
    }

    /// The names of the data types that are used.
    pub(crate) fn data_names(&self) -> impl Iterator<Item = &str> {
        self.data.used.iter().map(|id| self.data.names[id].as_str())
    }

    fn union(&mut self, text: &mut String, doc: &str, name: &str, variants: &'a [Variant], ctor: CtorRef) {
        let _ = writeln!(text, "/// {doc}");
        self.derive(text, self.is_copy_union(ctor, variants));
        if matches!(ctor, CtorRef::Input(_)) {
            // Otherwise, a misspelt optional field counts as `None`.
            text.push_str("#[serde(deny_unknown_fields)]\n");
        }
        let _ = writeln!(text, "pub enum {name} {{");
        self.variants(text, name, variants, ctor);
        if let Some(succession) = self.succession().filter(|_| self.has_carrier(ctor)) {
            let _ = writeln!(
                text,
                "/// A value of the earlier program that has no exact counterpart.\n#[allow(non_camel_case_types)]\n\
                 #[serde(rename = \"#earlier\")]\n{CARRIER} {{ value: Box<super::{}::types::{name}> }},",
                succession.before
            );
        }
        text.push_str("}\n\n");
    }

    fn data_type(&mut self, text: &mut String, id: TypeId) {
        let def = &self.program.types[id];
        let name = self.data_name(id);
        // A type that the compiler has made has the span of its system, whose comment is not about it.
        let is_made = def.system.is_some_and(|system| self.program.systems[system].span == def.span);
        let doc = if is_made {
            format!("/// `{name}`.\n")
        } else {
            self.doc(def.span, &format!("`{}`.", def.name))
        };
        text.push_str(&doc);
        if self.has_default(&Ty::Data(id, Vec::new())) && !self.is_external(id) {
            text.push_str("#[derive(Default)]\n");
        }
        self.derive(text, self.has_copy_fields(CtorRef::Data(id, 0), &def.ctors));
        let bounded = |bound: &str| -> String {
            let params = def.params.iter().map(|param| format!("{}: {bound}", self.names.generics[param]));
            params.collect::<Vec<String>>().join(", ")
        };
        let mut params = String::new();
        if !def.params.is_empty() {
            // Collections are read only if their elements borrow nothing, which is more than the derived bound says.
            let owned = bounded("serde::de::DeserializeOwned");
            let _ = writeln!(text, "#[serde(bound(deserialize = {owned:?}))]");
            params = format!("<{}>", bounded("Data"));
        }
        match def.ctors.as_slice() {
            [only] => {
                // The schema needs the name of the constructor, in case the type gets a second one.
                let is_nameless = (is_made || verdi_core::is_hidden(&def.name)) && def.role != DataRole::Wait;
                let label = if is_nameless { &name } else { stored_name(only) };
                text.push_str(&renamed(label, &name));
                let _ = write!(text, "pub struct {name}{params} {{");
                self.fields(text, Declared { rust_type: &name, label }, only, "pub ", CtorRef::Data(id, 0));
            }
            ctors => {
                if self.is_reordered(&name, ctors) {
                    text.push_str("#[repr(u32)]\n");
                }
                let _ = writeln!(text, "pub enum {name}{params} {{");
                self.variants(text, &name, ctors, CtorRef::Data(id, 0));
            }
        }
        text.push_str("}\n\n");
    }

    fn derive(&self, text: &mut String, copy: bool) {
        let copy = if copy { "Copy, " } else { "" };
        let _ = writeln!(
            text,
            "#[derive(Clone, {copy}Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]"
        );
    }

    /// The positions in the source of the variants of an enum, in the order of their declaration in Rust.
    fn declaration_order(&self, rust_type: &str, variants: &[Variant]) -> Vec<usize> {
        let Some(functions) = self.sent_functions.types.get(rust_type) else {
            return (0..variants.len()).collect();
        };
        let names = names::variants(variants);
        functions
            .iter()
            .filter_map(|function| names.iter().position(|name| *name == function.variant))
            .collect()
    }

    /// Whether an enum of functions is encoded in another order than that of the source. Then its
    /// discriminants keep the order of the source, by which its values are compared.
    fn is_reordered(&self, rust_type: &str, variants: &[Variant]) -> bool {
        !self.declaration_order(rust_type, variants).is_sorted()
    }

    fn variants(&mut self, text: &mut String, rust_type: &str, variants: &'a [Variant], ctor: CtorRef) {
        let names = names::variants(variants);
        let is_reordered = self.is_reordered(rust_type, variants);
        for position in self.declaration_order(rust_type, variants) {
            let variant = &variants[position];
            text.push_str(&self.doc(variant.span, ""));

            // The identifier of a place keeps its line: it is public, and Rust has no aliases for variants.
            let label = stored_name(variant);
            text.push_str(&renamed(label, &names[position]));
            text.push_str(&names[position]);
            if !variant.fields.is_empty() {
                text.push('{');
                self.fields(text, Declared { rust_type, label }, variant, "", ctor);
                text.push('}');
            }
            if is_reordered {
                let _ = write!(text, " = {position}");
            }
            text.push_str(",\n");
        }
    }

    /// The fields of a constructor. `ctor` is any constructor of the same type.
    fn fields(
        &mut self,
        text: &mut String,
        declared: Declared<'_>,
        variant: &'a Variant,
        visibility: &str,
        ctor: CtorRef,
    ) {
        for (field, name) in variant.fields.iter().zip(names::labels(&variant.fields)) {
            let (label, ty) = field;
            let mut rust_type = self.ty(ty);
            let is_boxed = self.recursion.is_boxed(ctor, ty);
            if is_boxed {
                rust_type = format!("Box<{rust_type}>");
            }

            text.push_str(&renamed(label, bare(&name)));
            text.push_str(&self.field_default(declared, variant, field, is_boxed));
            if self.recursion.is_nested(ctor, ty) {
                let _ = writeln!(text, "#[serde(with = {NESTED:?})]");
            }
            let _ = writeln!(text, "{visibility}{name}: {rust_type},");
        }
    }
}

/// The string in an attribute `#[serde(key = "…")]`.
pub(crate) fn serde_value(attributes: &[syn::Attribute], key: &str) -> Option<String> {
    let mut pairs =
        attributes.iter().filter(|it| it.path().is_ident("serde")).filter_map(|it| it.parse_args().ok());
    match pairs.find(|pair: &syn::MetaNameValue| pair.path.is_ident(key))?.value {
        syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(text), .. }) => Some(text.value()),
        _ => None,
    }
}

/// The attribute that serializes a field or variant under its name in the source.
pub(crate) fn renamed(written: &str, name: &str) -> String {
    if written == name { String::new() } else { format!("#[serde(rename = {written:?})]\n") }
}
