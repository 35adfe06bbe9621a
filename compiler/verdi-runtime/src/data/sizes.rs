//! How many elements the collections in a state have.

use serde::ser::{self, Impossible, Serialize};
use std::fmt::Error;

/// The collections that a value has through records alone, by paths such as `machine.sessions`. It does not look at their elements.
pub(crate) fn sizes(value: &impl Serialize) -> Vec<(String, usize)> {
    let mut walk = Walk::default();
    // An error only says that there is nothing more to find in a value.
    let _ = value.serialize(&mut walk);
    walk.found
}

#[derive(Default)]
struct Walk {
    path: Vec<&'static str>,
    found: Vec<(String, usize)>,
}

type Skipped = Impossible<(), Error>;

/// Methods for values in which the walk ends.
macro_rules! skipped {
    ($($name:ident($($param:ty),*) -> $result:ty;)*) => {
        $(fn $name(self, $(_: $param),*) -> Result<$result, Error> {
            Err(Error)
        })*
    };
}

impl ser::Serializer for &mut Walk {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Skipped;
    type SerializeTuple = Skipped;
    type SerializeTupleStruct = Skipped;
    type SerializeTupleVariant = Skipped;
    type SerializeMap = Skipped;
    type SerializeStruct = Self;
    type SerializeStructVariant = Skipped;

    skipped! {
        serialize_bool(bool) -> ();
        serialize_i8(i8) -> ();
        serialize_i16(i16) -> ();
        serialize_i32(i32) -> ();
        serialize_i64(i64) -> ();
        serialize_u8(u8) -> ();
        serialize_u16(u16) -> ();
        serialize_u32(u32) -> ();
        serialize_u64(u64) -> ();
        serialize_f32(f32) -> ();
        serialize_f64(f64) -> ();
        serialize_char(char) -> ();
        serialize_str(&str) -> ();
        serialize_bytes(&[u8]) -> ();
        serialize_none() -> ();
        serialize_unit() -> ();
        serialize_unit_struct(&'static str) -> ();
        serialize_unit_variant(&'static str, u32, &'static str) -> ();
        serialize_tuple(usize) -> Skipped;
        serialize_tuple_struct(&'static str, usize) -> Skipped;
        serialize_tuple_variant(&'static str, u32, &'static str, usize) -> Skipped;
        serialize_struct_variant(&'static str, u32, &'static str, usize) -> Skipped;
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Error> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> Result<(), Error> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        value: &T,
    ) -> Result<(), Error> {
        value.serialize(self)
    }

    fn serialize_seq(self, len: Option<usize>) -> Result<Skipped, Error> {
        self.found.extend(len.map(|len| (self.path.join("."), len)));
        Err(Error)
    }

    fn serialize_map(self, len: Option<usize>) -> Result<Skipped, Error> {
        self.serialize_seq(len)
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Self, Error> {
        Ok(self)
    }
}

impl ser::SerializeStruct for &mut Walk {
    type Ok = ();
    type Error = Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Result<(), Error> {
        self.path.push(name);
        let _ = value.serialize(&mut **self);
        self.path.pop();
        Ok(())
    }

    fn end(self) -> Result<(), Error> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::{List, Map, Set};
    use serde::Serialize;

    #[derive(Serialize)]
    struct State<T> {
        count: i64,
        items: List<List<i64>>,
        inner: T,
    }

    #[test]
    fn collections_are_found_through_records() {
        fn state<T>(inner: T) -> State<T> {
            State { count: 1, items: List::from([List::from([1, 2, 3])]), inner }
        }
        let map: Map<i64, i64> = (0..70).map(|key| (key, key)).collect();
        let found = super::sizes(&state(state(Some(map))));
        assert_eq!(
            found,
            [("items", 1), ("inner.items", 1), ("inner.inner", 70)].map(|(at, n)| (at.to_owned(), n))
        );
        assert_eq!(super::sizes(&state(Set::from([4_i64, 5])))[1], ("inner".to_owned(), 2));
    }
}
