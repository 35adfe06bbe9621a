//! Reads collections and nested values without trusting the sizes that the bytes claim.

use super::COLLECTION_MAX;
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use std::cell::Cell;
use std::fmt;
use std::marker::PhantomData;

/// How deeply the runtime's own types may be nested: events, and the types in a schema.
pub(crate) const NESTING_MAX: usize = 128;

thread_local! {
    static NESTING: Cell<usize> = const { Cell::new(0) };
}

/// Reads a recursive field of such a type. Its depth does not count against that of the values inside it.
pub(crate) fn nested<'de, T: Deserialize<'de>, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    super::nested::deserialize_within(&NESTING, NESTING_MAX, from)
}

/// The elements of a list or a set.
pub(super) struct Elements<T>(pub(super) Vec<T>);

/// The entries of a map.
pub(super) struct Entries<K, V>(pub(super) Vec<(K, V)>);

struct Collector<C>(PhantomData<C>);

/// Collects elements as they arrive. Elements without bytes never exhaust the input, so they have a limit.
fn collect<T, E: Error>(mut next: impl FnMut() -> Result<Option<T>, E>) -> Result<Vec<T>, E> {
    let mut elements = Vec::new();
    while let Some(element) = next()? {
        if size_of::<T>() == 0 && elements.len() == COLLECTION_MAX {
            return Err(E::custom("the collection is too large"));
        }
        elements.push(element);
    }
    Ok(elements)
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Elements<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_seq(Collector::<Self>(PhantomData))
    }
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for Collector<Elements<T>> {
    type Value = Elements<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Self::Value, A::Error> {
        collect(|| elements.next_element()).map(Elements)
    }
}

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for Entries<K, V> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Collector::<Self>(PhantomData))
    }
}

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Visitor<'de> for Collector<Entries<K, V>> {
    type Value = Entries<K, V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Self::Value, A::Error> {
        collect(|| entries.next_entry()).map(Entries)
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::Numbers;
    use crate::{Event, List, Map, Set};

    #[test]
    fn a_huge_length_is_an_error() {
        let bytes = postcard::to_vec(&(1_u64 << 50)).unwrap();
        assert!(postcard::from_bytes::<Map<i64, i64>>(&bytes).is_err());
        assert!(postcard::from_bytes::<Set<i64>>(&bytes).is_err());
        assert!(postcard::from_bytes::<List<()>>(&bytes).is_err());
    }

    #[test]
    fn a_deeply_nested_event_is_an_error() {
        let event = Event::<Numbers>::Choosing(Box::new(Event::Start), Vec::new());
        let tag = postcard::to_vec(&event).unwrap()[0];
        assert!(postcard::from_bytes::<Event<Numbers>>(&vec![tag; 1 << 20]).is_err());
    }
}
