//! Turns the inputs or outputs of a system into those of its specification.
//!
//! The two are different programs, which may declare constructors and fields in different orders.
//! `verdi-hir/src/lower/conversion.rs` matches them by name.

use crate::Value;
use serde::{Deserialize, Serialize};

/// Converts values of the type of inputs, or of outputs.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Conversion {
    /// One for each pair of types that were matched. The first is that of the inputs or outputs themselves.
    pub types: Vec<TypeConversion>,
}

/// Converts the values of one type. Each `usize` is a position in [`Conversion::types`].
#[derive(Clone, Debug, Deserialize, Serialize)]
pub enum TypeConversion {
    /// The value stays as it is.
    Identity,
    /// The elements of a list.
    List(usize),
    /// The elements of a set.
    Set(usize),
    /// The keys and the values of a map.
    Map(usize, usize),
    /// For each constructor, its counterpart. Only an input or an output can lack one.
    Data(Vec<Option<CtorConversion>>),
}

/// The counterpart of a constructor.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct CtorConversion {
    /// Its position in the type of the specification.
    pub tag: u32,
    /// For each of its fields: the position of the system's field, and the conversion of that field's type.
    pub fields: Vec<(usize, usize)>,
}

impl Conversion {
    /// For each input or output of the system, the position of its counterpart.
    pub fn tags(&self) -> impl Iterator<Item = Option<u32>> {
        self.ctors().iter().map(|ctor| ctor.as_ref().map(|ctor| ctor.tag))
    }

    /// Whether the specification has a counterpart of an input or output.
    pub fn is_shared(&self, body: &Value) -> bool {
        self.ctors()[body.tag() as usize].is_some()
    }

    /// An input or output as the specification has it. `None` if it is not [shared](Self::is_shared).
    pub fn apply(&self, body: &Value) -> Option<Value> {
        self.is_shared(body).then(|| self.convert(0, body))
    }

    /// Whether some fields change their places.
    pub(crate) fn moves_fields(&self) -> bool {
        let moves = |ctor: &CtorConversion| !ctor.fields.is_sorted_by_key(|(source, _)| *source);
        self.types
            .iter()
            .any(|ty| matches!(ty, TypeConversion::Data(ctors) if ctors.iter().flatten().any(moves)))
    }

    fn ctors(&self) -> &[Option<CtorConversion>] {
        match self.types.first() {
            Some(TypeConversion::Data(ctors)) => ctors,
            _ => &[],
        }
    }

    fn convert(&self, ty: usize, value: &Value) -> Value {
        match &self.types[ty] {
            TypeConversion::Identity => value.clone(),
            TypeConversion::List(element) => {
                Value::list(value.as_list().iter().map(|it| self.convert(*element, it)).collect())
            }
            TypeConversion::Set(element) => {
                Value::set(value.as_set().iter().map(|it| self.convert(*element, it)).collect())
            }
            TypeConversion::Map(keys, values) => {
                let entries = value.as_map().iter();
                Value::map(
                    entries.map(|it| (self.convert(*keys, &it.0), self.convert(*values, &it.1))).collect(),
                )
            }
            TypeConversion::Data(ctors) => {
                let Some(ctor) = &ctors[value.tag() as usize] else { return value.clone() };
                let fields =
                    ctor.fields.iter().map(|(source, ty)| self.convert(*ty, &value.fields()[*source]));
                Value::data(ctor.tag, fields.collect())
            }
        }
    }
}
