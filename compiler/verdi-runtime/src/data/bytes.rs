//! How much space a value takes up.

use serde::ser::{self, Serialize};

/// About how many bytes a value takes up in a message, as checks count them: those of its texts, 8 for each int, and 1 for each element
/// of a collection.
pub(crate) fn bytes<T: Serialize + ?Sized>(value: &T) -> i64 {
    let mut counter = Counter(0);
    // Values of the language can always be serialized.
    let _ = value.serialize(&mut counter);
    counter.0
}

struct Counter(i64);

type Error = std::fmt::Error;
type Result = std::result::Result<(), Error>;
type Parts<T> = std::result::Result<T, Error>;

/// Scalars by how many bytes they count. Only ints are of type `i64`: nodes and callers are numbers without a sign.
macro_rules! scalars {
    ($($name:ident $ty:ty = $bytes:expr;)*) => {
        $(fn $name(self, _: $ty) -> Result {
            self.0 += $bytes;
            Ok(())
        })*
    };
}

impl ser::Serializer for &mut Counter {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    scalars! {
        serialize_bool bool = 0;
        serialize_i8 i8 = 0;
        serialize_i16 i16 = 0;
        serialize_i32 i32 = 0;
        serialize_i64 i64 = 8;
        serialize_u8 u8 = 0;
        serialize_u16 u16 = 0;
        serialize_u32 u32 = 0;
        serialize_u64 u64 = 0;
        serialize_f32 f32 = 0;
        serialize_f64 f64 = 0;
        serialize_char char = 0;
        serialize_unit_struct &'static str = 0;
    }

    /// Otherwise, nodes are written by their names.
    fn is_human_readable(&self) -> bool {
        false
    }

    fn serialize_str(self, text: &str) -> Result {
        self.0 += text.len() as i64;
        Ok(())
    }

    fn serialize_bytes(self, bytes: &[u8]) -> Result {
        self.0 += bytes.len() as i64;
        Ok(())
    }

    fn serialize_none(self) -> Result {
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Result {
        Ok(())
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, _: &'static str) -> Result {
        Ok(())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Result {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        value: &T,
    ) -> Result {
        value.serialize(self)
    }

    fn serialize_seq(self, _: Option<usize>) -> Parts<Self> {
        Ok(self)
    }

    fn serialize_tuple(self, _: usize) -> Parts<Self> {
        Ok(self)
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Parts<Self> {
        Ok(self)
    }

    fn serialize_tuple_variant(self, _: &'static str, _: u32, _: &'static str, _: usize) -> Parts<Self> {
        Ok(self)
    }

    fn serialize_map(self, _: Option<usize>) -> Parts<Self> {
        Ok(self)
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Parts<Self> {
        Ok(self)
    }

    fn serialize_struct_variant(self, _: &'static str, _: u32, _: &'static str, _: usize) -> Parts<Self> {
        Ok(self)
    }
}

impl ser::SerializeSeq for &mut Counter {
    type Ok = ();
    type Error = Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
        self.0 += 1;
        value.serialize(&mut **self)
    }

    fn end(self) -> Result {
        Ok(())
    }
}

impl ser::SerializeMap for &mut Counter {
    type Ok = ();
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result {
        self.0 += 1;
        key.serialize(&mut **self)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result {
        value.serialize(&mut **self)
    }

    fn end(self) -> Result {
        Ok(())
    }
}

/// The parts of tuples, records and constructors, which count nothing themselves.
macro_rules! fields {
    ($($parts:ident $function:ident($($name:ty)?);)*) => {
        $(impl ser::$parts for &mut Counter {
            type Ok = ();
            type Error = Error;

            fn $function<T: Serialize + ?Sized>(&mut self, $(_: $name,)? value: &T) -> Result {
                value.serialize(&mut **self)
            }

            fn end(self) -> Result {
                Ok(())
            }
        })*
    };
}

fields! {
    SerializeTuple serialize_element();
    SerializeTupleStruct serialize_field();
    SerializeTupleVariant serialize_field();
    SerializeStruct serialize_field(&'static str);
    SerializeStructVariant serialize_field(&'static str);
}
