//! Writes a stored [`Value`] for the types of this program. Fields, constructors and nodes are matched by name.

use super::{Content, Form, Schema, Type, Value};
use serde::Serialize;

/// Why a value does not fit a type.
type Reason = String;

pub(super) struct Encoder<'a> {
    schema: &'a Schema,
    /// The types in the schema from the outermost one down to the one that is being written.
    path: Vec<&'a Type>,
    bytes: Vec<u8>,
}

impl<'a> Encoder<'a> {
    /// The bytes of a value as one of a type of `schema`.
    pub(super) fn encode(schema: &'a Schema, value: &Value<'_>, ty: &'a Type) -> Result<Vec<u8>, Reason> {
        let mut encoder = Self { schema, path: Vec::new(), bytes: Vec::new() };
        encoder.value(value, ty)?;
        Ok(encoder.bytes)
    }

    fn put(&mut self, scalar: impl Serialize) -> Result<(), Reason> {
        postcard::to_io(&scalar, &mut self.bytes).map(drop).map_err(|error| error.to_string())
    }

    fn value(&mut self, value: &Value<'_>, ty: &'a Type) -> Result<(), Reason> {
        self.path.push(ty);
        let written = self.convert(value, ty);
        self.path.pop();
        written
    }

    fn convert(&mut self, value: &Value<'_>, ty: &'a Type) -> Result<(), Reason> {
        match (&value.ty.form, &ty.form, value.parts()) {
            (Form::Ancestor(_), _, [inner]) => self.convert(inner, ty),
            (_, Form::Ancestor(levels), _) => {
                let at =
                    (self.path.len() - 1).checked_sub(*levels).filter(|at| self.path[*at].form == Form::Enum);
                let below = self.path.split_off(at.ok_or("its type is damaged")?);
                let written = self.value(value, below[0]);
                self.path.extend(below);
                written
            }
            (Form::Record(_), Form::Record(_), _) => self.record(value, ty),
            (Form::Record(name), Form::Enum, _) => self.variant(name, value, ty),
            (Form::Enum, Form::Enum, [variant]) => self.variant(&variant.ty.label, variant, ty),
            (Form::Enum, Form::Record(name), [variant]) if variant.ty.label == *name => {
                self.record(variant, ty)
            }
            (stored, wanted, _) if stored == wanted => self.content(&value.content, ty),
            (stored, wanted, _) => {
                Err(format!("it holds {} where this program has {}", described(stored), described(wanted)))
            }
        }
    }

    /// Writes a scalar, a tuple or a collection for a type of the same form.
    fn content(&mut self, content: &Content<'_>, ty: &'a Type) -> Result<(), Reason> {
        match content {
            Content::Number(number) => self.put(number),
            Content::Text(name) if ty.form == Form::Node => {
                let index = self.schema.nodes.iter().position(|node| node == name);
                self.put(
                    index.ok_or_else(|| format!("it holds the node `{name}`, which this program lacks"))?,
                )
            }
            Content::Text(text) => self.put(text),
            Content::Parts(parts) if ty.form == Form::Tuple && parts.len() != ty.parts.len() => {
                Err("it holds a tuple of another length".into())
            }
            Content::Parts(parts) => {
                if ty.form != Form::Tuple {
                    self.put(parts.len())?;
                }
                parts.iter().zip(ty.parts.iter().cycle()).try_for_each(|(part, ty)| self.value(part, ty))
            }
        }
    }

    fn variant(&mut self, name: &str, fields: &Value<'_>, ty: &'a Type) -> Result<(), Reason> {
        let index = ty.parts.iter().position(|variant| variant.label == name);
        let index = index.ok_or_else(|| format!("it holds a `{name}`, which its type no longer has"))?;
        self.put(index)?;
        self.value(fields, &ty.parts[index])
    }

    fn record(&mut self, value: &Value<'_>, ty: &'a Type) -> Result<(), Reason> {
        let record = || described(&value.ty.form);
        if let Some(gone) = value.ty.parts.iter().find(|field| ty.part(&field.label).is_none()) {
            return Err(format!("it holds {} with the field `{}`, which is gone", record(), gone.label));
        }

        ty.parts.iter().try_for_each(|field| match value.field(&field.label) {
            Some(stored) => self.value(stored, field),
            None => Err(format!("it holds {} without the new field `{}`", record(), field.label)),
        })
    }
}

fn described(form: &Form) -> String {
    let words = match form {
        Form::Record(name) => return format!("a `{name}`"),
        Form::Unknown | Form::Never => "a type without values",
        Form::Bool => "a `bool`",
        Form::Int => "an `int`",
        Form::Text => "a `string`",
        Form::Time => "a `Time`",
        Form::Duration => "a `Duration`",
        Form::Node => "a node",
        Form::Caller => "a caller",
        Form::Option => "an `Option`",
        Form::List => "a list",
        Form::Set => "a set",
        Form::Map => "a map",
        Form::Tuple => "a tuple",
        Form::Enum | Form::Ancestor(_) => "a constructor",
    };
    words.to_owned()
}
