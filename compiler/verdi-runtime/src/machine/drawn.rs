//! Random inputs: a deserializer that draws a value of whatever type is requested, instead of reading it. Values are small and few, so
//! that inputs affect each other.

use crate::Random;
use crate::process::{Identity, Process};
use serde::Deserialize;
use serde::de::value::{Error, U32Deserializer};
use serde::de::{
    DeserializeSeed, Deserializer, EnumAccess, Error as _, IntoDeserializer, SeqAccess, VariantAccess,
    Visitor,
};

const TEXTS: [&str; 4] = ["a", "b", "c", ""];

/// Collections have fewer elements than `ELEMENTS`, and none if they are nested `LEVELS` deep.
const ELEMENTS: u64 = 4;
const LEVELS: usize = 4;

/// An input with one of these names.
pub(super) fn input<P: Process>(names: &[&str], random: &mut Random) -> P::Input {
    let drawn = Drawn { random, inputs: Some(names), nodes: P::Node::NAMES, level: 0 };
    match P::Input::deserialize(drawn) {
        Ok(input) => input,
        Err(error) => {
            panic!("no input can be generated: {error}; please report this as a bug of verdi-runtime")
        }
    }
}

struct Drawn<'a> {
    random: &'a mut Random,
    /// The constructors that the outermost value may have.
    inputs: Option<&'a [&'a str]>,
    nodes: &'static [&'static str],
    level: usize,
}

impl Drawn<'_> {
    fn one_of<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        all.get(self.random.below(all.len() as u64) as usize).copied()
    }

    /// Draws a part of the current value.
    fn part(&mut self) -> Drawn<'_> {
        Drawn { random: self.random, inputs: None, nodes: self.nodes, level: self.level + 1 }
    }

    fn int(&mut self) -> i64 {
        match self.random.below(32) {
            0 => i64::MAX,
            1 => i64::MIN,
            small => small as i64 % 6 - 1,
        }
    }
}

/// A sequence of this many values.
struct Parts<'a>(Drawn<'a>, usize);

impl<'de> SeqAccess<'de> for Parts<'_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        let Some(left) = self.1.checked_sub(1) else { return Ok(None) };
        self.1 = left;
        seed.deserialize(self.0.part()).map(Some)
    }
}

impl<'de> Deserializer<'de> for Drawn<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("its type does not say what it is"))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bool(self.random.chance(0.5))
    }

    fn deserialize_i64<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_i64(self.int())
    }

    /// Callers are the only unsigned numbers.
    fn deserialize_u64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_u64(self.random.below(super::CALLERS) + 1)
    }

    fn deserialize_str<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_str(self.one_of(&TEXTS).unwrap_or_default())
    }

    /// Only names of nodes are requested as `String`: text is requested as `str`.
    fn deserialize_string<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, Error> {
        let nodes = self.nodes;
        visitor.visit_str(self.one_of(nodes).unwrap_or_default())
    }

    fn deserialize_option<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, Error> {
        if self.random.chance(0.5) { visitor.visit_none() } else { visitor.visit_some(self.part()) }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        mut self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        if name == crate::data::DURATION {
            return visitor.visit_i64(crate::Duration::from_secs(self.int()).as_micros());
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let length = if self.level < LEVELS { self.random.below(ELEMENTS) } else { 0 };
        visitor.visit_seq(Parts(self, length as usize))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(Parts(self, length))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(Parts(self, fields.len()))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        mut self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let is_wanted = |name: &&str| self.inputs.is_none_or(|names| names.contains(name));
        let wanted: Vec<u32> =
            (0..).zip(variants).filter(|(_, name)| is_wanted(name)).map(|(at, _)| at).collect();
        let variant = self.one_of(&wanted).ok_or_else(|| Error::custom("there is no such input"))?;
        visitor.visit_enum(Variant(self, variant))
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i32 i128 u8 u16 u32 u128 f32 f64 char bytes byte_buf unit_struct tuple_struct map identifier ignored_any
    }
}

/// The constructor at a position, whose fields are drawn next.
struct Variant<'a>(Drawn<'a>, u32);

impl<'de, 'a> EnumAccess<'de> for Variant<'a> {
    type Error = Error;
    type Variant = Drawn<'a>;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Drawn<'a>), Error> {
        let position: U32Deserializer<Error> = self.1.into_deserializer();
        Ok((seed.deserialize(position)?, self.0))
    }
}

impl<'de> VariantAccess<'de> for Drawn<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(mut self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(self.part())
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(Parts(self, length))
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(Parts(self, fields.len()))
    }
}
