use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The elements of a [`Value::List`].
pub type List = Arc<Vec<Value>>;
/// The elements of a [`Value::Set`], strictly ascending.
pub type Set = Arc<Vec<Value>>;
/// The entries of a [`Value::Map`], their keys strictly ascending.
pub type Map = Arc<Vec<(Value, Value)>>;

/// A canonical value. `Ord` is the canonical order: ints by size, strings by bytes, nodes by position, lists and data
/// lexicographically, and sets and maps by their sorted contents.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
pub enum Value {
    /// `true` or `false`.
    Bool(bool),
    /// A 64-bit signed integer.
    Int(i64),
    /// A string.
    Str(Arc<str>),
    /// A node, by its position among all nodes of the system.
    Node(u32),
    /// A client that calls the system, by its number.
    Caller(u32),
    /// A list.
    List(Arc<Vec<Value>>),
    /// A set: strictly ascending.
    Set(Arc<Vec<Value>>),
    /// A map: keys strictly ascending.
    Map(Arc<Vec<(Value, Value)>>),
    /// A value of a data type: the position of its constructor, and its fields. Tuples and records have one
    /// constructor; `None` is 0 and `Some` is 1.
    Data(u32, Arc<[Value]>),
}

/// Constructors. They make canonical values of canonical parts.
impl Value {
    /// A string.
    pub fn text(text: &str) -> Self {
        Self::Str(text.into())
    }

    /// A list of these elements.
    pub fn list(items: Vec<Value>) -> Self {
        Self::List(Arc::new(items))
    }

    /// The set of these elements, in any order and with repetitions.
    pub fn set(items: Vec<Value>) -> Self {
        Self::Set(crate::set::of(Arc::new(items)))
    }

    /// The map of these pairs, in any order; of equal keys, the last wins.
    pub fn map(entries: Vec<(Value, Value)>) -> Self {
        Self::Map(crate::map::of_pairs(entries))
    }

    /// A constructor with its fields.
    pub fn data(tag: u32, fields: Vec<Value>) -> Self {
        if fields.is_empty() { Self::unit(tag) } else { Self::Data(tag, fields.into()) }
    }

    /// A constructor with the fields of an iterator. Unlike [`Self::data`], it needs no `Vec` in between.
    pub fn data_from(tag: u32, fields: impl ExactSizeIterator<Item = Value>) -> Self {
        match fields.len() {
            0 => Self::unit(tag),
            _ => Self::Data(tag, fields.collect()),
        }
    }

    /// A constructor without fields.
    pub fn unit(tag: u32) -> Self {
        Self::Data(tag, Arc::default())
    }

    /// A tuple.
    pub fn tuple(fields: Vec<Value>) -> Self {
        Self::data(0, fields)
    }

    /// `None`.
    pub fn none() -> Self {
        Self::unit(0)
    }

    /// `Some(value)`.
    pub fn some(value: Value) -> Self {
        Self::Data(1, Arc::new([value]))
    }

    /// The number of elements of a collection, or of bytes of a string; 0 for any other value.
    pub fn size(&self) -> usize {
        match self {
            Self::List(items) | Self::Set(items) => items.len(),
            Self::Map(entries) => entries.len(),
            Self::Str(text) => text.len(),
            Self::Bool(_) | Self::Int(_) | Self::Node(_) | Self::Caller(_) | Self::Data(..) => 0,
        }
    }

    /// About how many bytes it takes up in a message: those of its strings, 8 for each int, and 1 for each element of a
    /// collection.
    pub fn message_bytes(&self) -> i64 {
        let of_all = |items: &[Value]| items.iter().map(Self::message_bytes).sum::<i64>();
        match self {
            Self::Bool(_) | Self::Node(_) | Self::Caller(_) => 0,
            Self::Int(_) => 8,
            Self::Str(text) => text.len() as i64,
            Self::List(items) | Self::Set(items) => items.len() as i64 + of_all(items),
            Self::Map(entries) => {
                entries.iter().map(|(key, value)| 1 + key.message_bytes() + value.message_bytes()).sum()
            }
            Self::Data(_, fields) => of_all(fields),
        }
    }

    /// Moves the value out, and leaves one without meaning.
    #[must_use]
    pub fn take(&mut self) -> Value {
        std::mem::replace(self, Self::Bool(false))
    }
}

/// Panics because a value is not of the expected type.
#[track_caller]
fn wrong(value: &Value, expected: &str) -> ! {
    panic!("a {expected} was expected, this is {value:?}: the program was not verified")
}

macro_rules! accessors {
    ($($(#[$doc:meta])* $name:ident -> $ty:ty, $pattern:pat => $result:expr, $expected:literal;)*) => {
        /// Accessors for values whose type is known. They panic if a value is of another type, which does not happen in
        /// a verified program.
        impl Value {
            $($(#[$doc])*
            #[track_caller]
            pub fn $name(&self) -> $ty {
                match self {
                    $pattern => $result,
                    other => wrong(other, $expected),
                }
            })*
        }
    };
}

accessors! {
    /// The `bool`.
    as_bool -> bool, Self::Bool(b) => *b, "bool";
    /// The `int`.
    as_int -> i64, Self::Int(n) => *n, "int";
    /// The text.
    as_str -> &str, Self::Str(s) => s, "string";
    /// The node's position.
    as_node -> u32, Self::Node(n) => *n, "node";
    /// The caller's number.
    as_caller -> u32, Self::Caller(n) => *n, "caller";
    /// The list.
    as_list -> &List, Self::List(items) => items, "list";
    /// The set.
    as_set -> &Set, Self::Set(items) => items, "set";
    /// The map.
    as_map -> &Map, Self::Map(entries) => entries, "map";
    /// The constructor's position.
    tag -> u32, Self::Data(tag, _) => *tag, "data value";
    /// The constructor's fields.
    fields -> &[Value], Self::Data(_, fields) => fields, "data value";
}

macro_rules! mutable_accessors {
    ($($(#[$doc:meta])* $name:ident -> $ty:ty, $variant:ident, $expected:literal;)*) => {
        /// Mutable accessors, which panic alike.
        impl Value {
            $($(#[$doc])*
            #[track_caller]
            pub fn $name(&mut self) -> &mut $ty {
                match self {
                    Self::$variant(inner) => inner,
                    other => wrong(other, $expected),
                }
            })*
        }
    };
}

mutable_accessors! {
    /// The list.
    list_mut -> List, List, "list";
    /// The set.
    set_mut -> Set, Set, "set";
    /// The map.
    map_mut -> Map, Map, "map";
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_are_equal_however_built() {
        let ints = |items: &[i64]| items.iter().map(|n| Value::Int(*n)).collect::<Vec<_>>();
        assert_eq!(Value::set(ints(&[3, 1, 3])), Value::set(ints(&[1, 3])));
        let pair = |k, v| (Value::Int(k), Value::Int(v));
        assert_eq!(
            Value::map(vec![pair(2, 9), pair(1, 5), pair(2, 7)]),
            Value::map(vec![pair(1, 5), pair(2, 7)])
        );
        assert_eq!(Value::data(0, Vec::new()), Value::unit(0));
    }

    #[test]
    fn take_moves() {
        let mut value = Value::text("x");
        assert_eq!(value.take().as_str(), "x");
    }

    #[test]
    #[should_panic(expected = "a list was expected")]
    fn a_wrong_type_is_a_bug() {
        let _ = Value::Int(1).as_list();
    }
}
