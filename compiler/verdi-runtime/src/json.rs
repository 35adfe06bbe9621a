//! Values as JSON in the form that `verdic` reads and writes. Unlike serde's own form, it distinguishes a value from an `Option` of it:
//! `None` is `"None"` and `Some(1)` is `{"Some":[1]}`, instead of `null` and `1`. A record has the name of its constructor:
//! `{"Position":{"index":1}}`.

use serde::Serialize;
use serde::ser::{self, Error as _, Impossible, Serializer};
use serde_json::{Error, Map, Value, json};

/// A value in that form.
///
/// # Errors
/// If the value has a type that the language does not have, such as a map of the standard library.
pub fn to_json<T: Serialize + ?Sized>(value: &T) -> Result<Value, Error> {
    value.serialize(Writer)
}

struct Writer;

/// The elements of a list or tuple so far. With a name, they belong to a constructor.
struct Elements(Option<&'static str>, Vec<Value>);

/// The fields of a constructor so far.
struct Fields(&'static str, Map<String, Value>);

macro_rules! as_it_is {
    ($($name:ident: $ty:ty),*) => {
        $(fn $name(self, value: $ty) -> Result<Value, Error> {
            Ok(value.into())
        })*
    };
}

impl Serializer for Writer {
    type Ok = Value;
    type Error = Error;
    type SerializeSeq = Elements;
    type SerializeTuple = Elements;
    type SerializeTupleStruct = Elements;
    type SerializeTupleVariant = Elements;
    type SerializeMap = Impossible<Value, Error>;
    type SerializeStruct = Fields;
    type SerializeStructVariant = Fields;

    as_it_is! {
        serialize_bool: bool, serialize_str: &str, serialize_f32: f32, serialize_f64: f64,
        serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64,
        serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64
    }

    fn serialize_char(self, value: char) -> Result<Value, Error> {
        Ok(value.to_string().into())
    }

    fn serialize_bytes(self, value: &[u8]) -> Result<Value, Error> {
        Ok(value.into())
    }

    fn serialize_none(self) -> Result<Value, Error> {
        Ok("None".into())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Value, Error> {
        Ok(json!({"Some": [to_json(value)?]}))
    }

    fn serialize_unit(self) -> Result<Value, Error> {
        Ok(json!([]))
    }

    fn serialize_unit_struct(self, name: &'static str) -> Result<Value, Error> {
        Ok(name.into())
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, name: &'static str) -> Result<Value, Error> {
        Ok(name.into())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> Result<Value, Error> {
        to_json(value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        name: &'static str,
        value: &T,
    ) -> Result<Value, Error> {
        Ok(json!({ name: [to_json(value)?] }))
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Elements, Error> {
        Ok(Elements(None, Vec::new()))
    }

    fn serialize_tuple(self, _: usize) -> Result<Elements, Error> {
        Ok(Elements(None, Vec::new()))
    }

    fn serialize_tuple_struct(self, name: &'static str, _: usize) -> Result<Elements, Error> {
        Ok(Elements(Some(name), Vec::new()))
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        name: &'static str,
        _: usize,
    ) -> Result<Elements, Error> {
        Ok(Elements(Some(name), Vec::new()))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self::SerializeMap, Error> {
        Err(Error::custom("a map of the language is written as a list of pairs"))
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Fields, Error> {
        Ok(Fields(name, Map::new()))
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        name: &'static str,
        _: usize,
    ) -> Result<Fields, Error> {
        Ok(Fields(name, Map::new()))
    }
}

macro_rules! elements {
    ($($form:ident, $add:ident;)*) => {
        $(impl ser::$form for Elements {
            type Ok = Value;
            type Error = Error;

            fn $add<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
                self.1.push(to_json(value)?);
                Ok(())
            }

            fn end(self) -> Result<Value, Error> {
                let Self(name, elements) = self;
                Ok(name.map_or_else(|| json!(elements), |name| json!({ name: elements })))
            }
        })*
    };
}

elements! {
    SerializeSeq, serialize_element;
    SerializeTuple, serialize_element;
    SerializeTupleStruct, serialize_field;
    SerializeTupleVariant, serialize_field;
}

macro_rules! fields {
    ($($form:ident),*) => {
        $(impl ser::$form for Fields {
            type Ok = Value;
            type Error = Error;

            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                label: &'static str,
                value: &T,
            ) -> Result<(), Error> {
                self.1.insert(label.to_owned(), to_json(value)?);
                Ok(())
            }

            fn end(self) -> Result<Value, Error> {
                Ok(json!({ self.0: self.1 }))
            }
        })*
    };
}

fields!(SerializeStruct, SerializeStructVariant);

#[cfg(test)]
mod tests {
    use super::to_json;
    use crate::{Caller, List, Map, Set, Text};
    use serde::Serialize;
    use serde_json::json;

    #[derive(Serialize)]
    enum Output {
        Stored,
        Found { value: Option<Option<i64>> },
    }

    #[derive(Serialize)]
    struct Position {
        index: i64,
        by: Caller,
    }

    #[test]
    fn constructors_have_their_names_and_options_are_told_from_values() {
        let found = |value| to_json(&Output::Found { value }).unwrap();
        assert_eq!(to_json(&Output::Stored).unwrap(), json!("Stored"));
        assert_eq!(found(None), json!({"Found": {"value": "None"}}));
        assert_eq!(found(Some(None)), json!({"Found": {"value": {"Some": ["None"]}}}));
        assert_eq!(found(Some(Some(1))), json!({"Found": {"value": {"Some": [{"Some": [1]}]}}}));
        let position = Position { index: 1, by: Caller(7) };
        assert_eq!(to_json(&position).unwrap(), json!({"Position": {"index": 1, "by": 7}}));
    }

    #[test]
    fn maps_are_lists_of_pairs() {
        let map: Map<Text, List<bool>> =
            Map::from([("a".into(), List::from([true])), ("b".into(), List::new())]);
        assert_eq!(to_json(&(map, Set::from([2, 1]))).unwrap(), json!([[["a", [true]], ["b", []]], [1, 2]]));
    }
}
