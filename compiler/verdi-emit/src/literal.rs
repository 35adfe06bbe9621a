//! Values as Rust expressions.

use crate::Emitter;
use crate::data::Shape;
use crate::names::labels;
use std::fmt::Write;
use verdi_core::{Micros, Value};
use verdi_hir::hir::{CtorRef, Ty};

impl Emitter<'_> {
    /// A value of a type.
    pub(crate) fn value(&mut self, ty: &Ty, value: &Value) -> String {
        match (ty, value) {
            (Ty::Param(param), _) if self.ty_args.contains_key(param) => {
                let ty = self.ty_args[param].clone();
                self.value(&ty, value)
            }
            (Ty::Duration, _) => duration_literal(Micros::of(value).us),
            (Ty::Time, _) => format!("{}::from_micros({})", self.names.time, Micros::of(value).us),
            (_, Value::Bool(value)) => value.to_string(),
            (_, Value::Int(value)) => value.to_string(),
            (_, Value::Str(text)) => text_literal(text),
            (_, Value::Node(node)) => self.node(*node),
            (_, Value::Caller(caller)) => format!("Caller({caller})"),
            (Ty::List(of), Value::List(items)) => self.collection("List", of, items),
            (Ty::Set(of), Value::Set(items)) => self.collection("Set", of, items),
            (Ty::Map(key, of), Value::Map(pairs)) => {
                let pairs: Vec<String> = pairs
                    .iter()
                    .map(|(k, v)| format!("({}, {})", self.value(key, k), self.value(of, v)))
                    .collect();
                collection_literal("Map", &pairs)
            }
            (Ty::Tuple(tys), Value::Data(_, fields)) => {
                let parts = self.values(tys, fields);
                format!("({}{})", parts.join(", "), if parts.len() == 1 { "," } else { "" })
            }
            (Ty::Data(id, args), Value::Data(tag, fields)) => {
                let params = self.program.types[*id].params.clone();
                let args = params.into_iter().zip(args.iter().cloned()).collect();
                let tys: Vec<Ty> = self.program.types[*id].ctors[*tag as usize]
                    .fields
                    .iter()
                    .map(|(_, ty)| verdi_hir::lower::substitute(ty, &args))
                    .collect();
                let fields = self.values(&tys, fields);
                self.make(CtorRef::Data(*id, *tag), fields)
            }
            (Ty::Message, Value::Data(tag, fields)) => self.event_value(CtorRef::Message(*tag), fields),
            (Ty::Input, Value::Data(tag, fields)) => self.event_value(CtorRef::Input(*tag), fields),
            (Ty::Output, Value::Data(tag, fields)) => self.event_value(CtorRef::Output(*tag), fields),
            (Ty::Timer, Value::Data(tag, _)) => self.timer(*tag),
            (ty, value) => panic!("{value:?} is not of the type {ty:?}"),
        }
    }

    fn values<'t>(&mut self, tys: impl IntoIterator<Item = &'t Ty>, values: &[Value]) -> Vec<String> {
        tys.into_iter().zip(values).map(|(ty, value)| self.value(ty, value)).collect()
    }

    /// A value of a message, input or output.
    fn event_value(&mut self, ctor: CtorRef, fields: &[Value]) -> String {
        let (Shape::Struct(_, variant) | Shape::Variant(_, variant)) = self.shape(ctor) else {
            return self.make(ctor, Vec::new());
        };
        let fields = self.values(variant.fields.iter().map(|(_, ty)| ty), fields);
        self.make(ctor, fields)
    }

    fn collection(&mut self, of: &str, ty: &Ty, items: &[Value]) -> String {
        let items: Vec<String> = items.iter().map(|item| self.value(ty, item)).collect();
        collection_literal(of, &items)
    }

    /// A constructor with its fields.
    pub(crate) fn make(&mut self, ctor: CtorRef, fields: Vec<String>) -> String {
        let (name, variant) = match self.shape(ctor) {
            Shape::Option => {
                return fields.first().map_or_else(|| "None".to_owned(), |inner| format!("Some({inner})"));
            }
            Shape::Foreign => return "()".to_owned(),
            Shape::Variant(name, variant) if variant.fields.is_empty() => return name,
            Shape::Struct(name, variant) | Shape::Variant(name, variant) => (name, variant),
        };
        let (mut text, boxed) = (format!("{name} {{"), self.names.prelude("std::boxed::Box"));
        for (((_, ty), label), field) in variant.fields.iter().zip(labels(&variant.fields)).zip(fields) {
            let field =
                if self.recursion.is_boxed(ctor, ty) { format!("{boxed}::new({field})") } else { field };
            let _ =
                if label == field { write!(text, " {label},") } else { write!(text, " {label}: {field},") };
        }
        text + " }"
    }

    /// A pattern for a constructor that is not that of an option, with a pattern for each field.
    pub(crate) fn ctor_pattern(&mut self, ctor: CtorRef, fields: &[String]) -> String {
        let (Shape::Struct(name, variant) | Shape::Variant(name, variant)) = self.shape(ctor) else {
            return "_".to_owned();
        };
        let mut text = format!("{name} {{");
        for (label, field) in labels(&variant.fields).iter().zip(fields).filter(|(_, field)| *field != "_") {
            let _ =
                if label == field { write!(text, " {label},") } else { write!(text, " {label}: {field},") };
        }
        text + " .. }"
    }

    /// The node with this index.
    pub(crate) fn node(&self, node: u32) -> String {
        let info = &self.applied.core.nodes[verdi_core::NodeId::from_u32(node)];
        let nodes = &self.names.kinds[&info.kind].nodes;
        match self.applied.core.kinds[info.kind].single {
            true => format!("Node::{nodes}"),
            false => format!("Node::{nodes}[{}]", info.index),
        }
    }

    /// The timer with this index.
    pub(crate) fn timer(&self, timer: u32) -> String {
        format!("Timer::{}", self.names.timers[timer as usize])
    }
}

/// A `List`, `Set` or `Map` with these items.
fn collection_literal(of: &str, items: &[String]) -> String {
    if items.is_empty() { format!("{of}::new()") } else { format!("{of}::from([{}])", items.join(", ")) }
}

/// A `Text`.
pub(crate) fn text_literal(text: &str) -> String {
    format!("Text::new_static({text:?})")
}

/// A `Duration`, in the largest unit that leaves no fraction.
pub(crate) fn duration_literal(us: i64) -> String {
    let units = [(1_000_000, "secs"), (1_000, "millis")];
    let (scale, unit) = units.into_iter().find(|(scale, _)| us % scale == 0).unwrap_or((1, "micros"));
    format!("Duration::from_{unit}({})", us / scale)
}
