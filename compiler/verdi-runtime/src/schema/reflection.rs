//! Derives a [`Type`] from an implementation of `Deserialize`, by noting what it asks for.
//!
//! One pass sees one variant of each enum, so passes are repeated until all are known. An enum inside itself
//! is traced once more, only to find a value for it. There, it counts as having no further nested values.

use super::{Form, Type};
use crate::data::{DURATION, SET, TIME};
use serde::de::value::U32Deserializer;
use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};
use std::fmt;

/// Deeper types could not be read back.
const DEPTH_MAX: usize = crate::data::bounded::NESTING_MAX - 1;

/// `None` if the type is not one of the language.
pub(super) fn type_of<T: DeserializeOwned>() -> Option<Type> {
    let mut ty = Type::default();
    while !is_complete(&ty) {
        let before = ty.clone();
        let result = T::deserialize(Tracer { ty: &mut ty, path: Path::default() });
        if matches!(result, Err(Stop::Unsupported)) || ty == before {
            return None;
        }
    }
    prune(&mut ty);
    Some(ty)
}

/// Removes the variants that were traced for references to ancestors.
fn prune(ty: &mut Type) {
    if matches!(ty.form, Form::Ancestor(_)) {
        ty.parts.clear();
    }
    ty.parts.iter_mut().for_each(prune);
}

/// The name of a struct or an enum, without its module and its arguments.
fn short_name<T>() -> &'static str {
    let path = std::any::type_name::<T>().split('<').next().unwrap_or_default();
    path.rsplit("::").next().unwrap_or_default()
}

fn is_complete(ty: &Type) -> bool {
    ty.form != Form::Unknown && ty.parts.iter().all(is_complete)
}

/// Why a pass ends early.
#[derive(Debug)]
enum Stop {
    /// The pass has met a type without values, which the next pass avoids.
    NoValue,
    Unsupported,
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl std::error::Error for Stop {}

impl de::Error for Stop {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self::Unsupported
    }
}

/// The place of a type within the outermost one.
#[derive(Clone, Default)]
struct Path {
    depth: usize,
    /// The Rust types of the enums around it, with their depths.
    enums: Vec<(&'static str, usize)>,
}

impl Path {
    fn deeper(self) -> Self {
        Self { depth: self.depth + 1, ..self }
    }
}

/// Makes up a value, and records its type.
struct Tracer<'a> {
    ty: &'a mut Type,
    path: Path,
}

/// Makes up a value for each of some types.
struct Parts<'a> {
    types: std::slice::IterMut<'a, Type>,
    path: Path,
}

/// The variant that a pass takes.
struct Variant<'a> {
    index: u32,
    tracer: Tracer<'a>,
}

impl<'a> Tracer<'a> {
    /// Records the form and the labels of the parts, unless an earlier pass has.
    fn note(&mut self, form: Form, labels: &[&str]) -> Result<(), Stop> {
        if self.ty.form == Form::Unknown {
            self.ty.form = form;
            self.ty.parts = labels.iter().map(|it| Type { label: (*it).into(), ..Type::default() }).collect();
        }
        if self.path.depth < DEPTH_MAX { Ok(()) } else { Err(Stop::Unsupported) }
    }

    fn no_value(self) -> Stop {
        self.ty.form = Form::Never;
        self.ty.parts.clear();
        Stop::NoValue
    }

    /// The fields of a record or a tuple.
    fn fields(mut self, form: Form, labels: &[&str]) -> Result<Parts<'a>, Stop> {
        self.note(form, labels)?;
        if self.ty.parts.iter().any(|field| field.form == Form::Never) {
            return Err(self.no_value());
        }
        Ok(Parts { types: self.ty.parts.iter_mut(), path: self.path.deeper() })
    }

    /// The elements of a collection: one, or none if their type is known.
    fn elements(mut self, form: Form) -> Result<Parts<'a>, Stop> {
        self.note(form, &[""])?;
        let count = usize::from(!is_complete(self.ty));
        Ok(Parts { types: self.ty.parts[..count].iter_mut(), path: self.path.deeper() })
    }

    /// A variant that is not known yet, or else one that has a value.
    fn variant(mut self, rust_type: &'static str, names: &[&str]) -> Result<Variant<'a>, Stop> {
        let outer = self.path.enums.iter().filter(|(outer, _)| *outer == rust_type);
        let form = match outer.map(|(_, depth)| *depth).collect::<Vec<usize>>()[..] {
            [] => Form::Enum,
            [depth] => Form::Ancestor(self.path.depth - depth),
            _ => return Err(self.no_value()),
        };
        self.note(form, names)?;
        self.path.enums.push((rust_type, self.path.depth));

        let unknown = self.ty.parts.iter().position(|variant| !is_complete(variant));
        let inhabited = self.ty.parts.iter().position(|variant| variant.form != Form::Never);
        let Some(index) = unknown.or(inhabited) else { return Err(self.no_value()) };

        let tracer = Tracer { ty: &mut self.ty.parts[index], path: self.path.deeper() };
        Ok(Variant { index: index as u32, tracer })
    }
}

impl<'a> Parts<'a> {
    fn next(&mut self) -> Option<Tracer<'a>> {
        self.types.next().map(|ty| Tracer { ty, path: self.path.clone() })
    }
}

macro_rules! scalars {
    ($($method:ident: $form:ident = $visit:ident($($value:expr)?);)*) => {
        $(fn $method<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, Stop> {
            self.note(Form::$form, &[])?;
            visitor.$visit($($value)?)
        })*
    };
}

impl<'de> de::Deserializer<'de> for Tracer<'_> {
    type Error = Stop;

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Stop> {
        Err(Stop::Unsupported)
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i32 u8 u16 f32 f64 char bytes byte_buf tuple_struct identifier ignored_any
    }

    scalars! {
        deserialize_bool: Bool = visit_bool(false);
        deserialize_i64: Int = visit_i64(0);
        deserialize_u32: Node = visit_u32(0);
        deserialize_u64: Caller = visit_u64(0);
        deserialize_str: Text = visit_str("");
        deserialize_string: Text = visit_str("");
        deserialize_unit: Tuple = visit_unit();
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        mut self,
        name: &str,
        visitor: V,
    ) -> Result<V::Value, Stop> {
        match name {
            TIME => self.note(Form::Time, &[])?,
            DURATION => self.note(Form::Duration, &[])?,
            SET => self.note(Form::Set, &[""])?,
            "Caller" => {}
            _ => return Err(Stop::Unsupported),
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Stop> {
        match self.elements(Form::Option)?.next() {
            Some(value) => visitor.visit_some(value),
            None => visitor.visit_none(),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Stop> {
        visitor.visit_seq(self.elements(Form::List)?)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Stop> {
        let mut entries = self.elements(Form::Map)?;
        visitor.visit_map(match entries.next() {
            Some(entry) => entry.fields(Form::Tuple, &["", ""])?,
            None => entries,
        })
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, Stop> {
        visitor.visit_seq(self.fields(Form::Tuple, &vec![""; len])?)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(mut self, name: &str, visitor: V) -> Result<V::Value, Stop> {
        self.note(Form::Record(name.into()), &[])?;
        visitor.visit_unit()
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &str,
        fields: &[&str],
        visitor: V,
    ) -> Result<V::Value, Stop> {
        self.ty.rust_type = short_name::<V::Value>().to_owned();
        visitor.visit_seq(self.fields(Form::Record(name.into()), fields)?)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        variants: &[&str],
        visitor: V,
    ) -> Result<V::Value, Stop> {
        self.ty.rust_type = short_name::<V::Value>().to_owned();
        visitor.visit_enum(self.variant(std::any::type_name::<V::Value>(), variants)?)
    }
}

impl<'de> de::SeqAccess<'de> for Parts<'_> {
    type Error = Stop;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Stop> {
        self.next().map(|part| seed.deserialize(part)).transpose()
    }
}

impl<'de> de::MapAccess<'de> for Parts<'_> {
    type Error = Stop;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Stop> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Stop> {
        seed.deserialize(self.next().ok_or(Stop::Unsupported)?)
    }
}

impl<'de, 'a> de::EnumAccess<'de> for Variant<'a> {
    type Error = Stop;
    type Variant = Tracer<'a>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Tracer<'a>), Stop> {
        Ok((seed.deserialize(U32Deserializer::<Stop>::new(self.index))?, self.tracer))
    }
}

impl<'de> de::VariantAccess<'de> for Tracer<'_> {
    type Error = Stop;

    fn unit_variant(mut self) -> Result<(), Stop> {
        self.note(Form::Record(self.ty.label.clone()), &[])
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Stop> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, Stop> {
        de::Deserializer::deserialize_tuple(self, len, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: &[&str], visitor: V) -> Result<V::Value, Stop> {
        self.ty.rust_type = short_name::<V::Value>().to_owned();
        let form = Form::Record(self.ty.label.clone());
        visitor.visit_seq(self.fields(form, fields)?)
    }
}
