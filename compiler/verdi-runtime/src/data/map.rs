use super::{Data, List, Set, apart};
use crate::{Fault, FaultKind};
use imbl::ordmap::DiffItem;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

/// A map: a B+ tree in the canonical order of its keys. Comparing two maps skips the parts that they share.
///
/// Human-readable formats write it as a list of pairs, because keys can have any type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Map<K: Data, V: Data>(imbl::OrdMap<K, V>);

impl<K: Data, V: Data> Map<K, V> {
    /// The empty map.
    pub fn new() -> Self {
        Self(imbl::OrdMap::new())
    }

    /// The number of keys.
    pub fn len(&self) -> i64 {
        self.0.len() as i64
    }

    /// Whether there is no key.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the map has a key.
    pub fn contains(&self, key: &K) -> bool {
        self.0.contains_key(key)
    }

    /// The value of a key, if the map has it.
    pub fn get(&self, key: &K) -> Option<&V> {
        self.0.get(key)
    }

    /// `map[key]`.
    ///
    /// # Errors
    /// [`FaultKind::MissingKey`].
    #[track_caller]
    pub fn at(&self, key: &K) -> Result<&V, Fault> {
        match self.0.get(key) {
            Some(value) => Ok(value),
            None => Err(FaultKind::MissingKey.here()),
        }
    }

    /// `map[key]`, to change it.
    ///
    /// # Errors
    /// [`FaultKind::MissingKey`].
    #[track_caller]
    pub fn at_mut(&mut self, key: &K) -> Result<&mut V, Fault> {
        match self.0.get_mut(key) {
            Some(value) => Ok(value),
            None => Err(FaultKind::MissingKey.here()),
        }
    }

    /// Sets a key's value.
    pub fn insert(&mut self, key: K, value: V) {
        self.0.insert(key, value);
    }

    /// Removes a key, if the map has it.
    pub fn remove(&mut self, key: &K) {
        self.0.remove(key);
    }

    /// Removes all keys.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// The set of keys.
    pub fn keys(&self) -> Set<K> {
        self.0.keys().cloned().collect()
    }

    /// The values, in the order of their keys.
    pub fn values(&self) -> List<V> {
        self.0.values().cloned().collect()
    }

    /// The keys in order, borrowed.
    pub fn each_key(&self) -> impl Iterator<Item = &K> {
        self.0.keys()
    }

    /// The values in the order of their keys, borrowed.
    pub fn each_value(&self) -> impl Iterator<Item = &V> {
        self.0.values()
    }

    /// The pairs in the order of their keys.
    pub fn iter(&self) -> imbl::ordmap::Iter<'_, K, V, imbl::shared_ptr::DefaultSharedPtr> {
        self.0.iter()
    }

    /// The keys that only one of two maps has, or that have different values. It skips the parts that they
    /// share.
    pub(crate) fn differences<'m>(&'m self, other: &'m Self) -> impl Iterator<Item = &'m K> {
        self.0.diff(&other.0).map(|item| match item {
            DiffItem::Add(key, _) | DiffItem::Remove(key, _) | DiffItem::Update { new: (key, _), .. } => key,
        })
    }

    /// The key and the value of an entry, if the map has the key.
    pub(crate) fn entry(&self, key: &K) -> Option<(&K, &V)> {
        self.0.get_key_value(key)
    }

    /// The pairs, in the order of their keys.
    pub fn to_list(&self) -> List<(K, V)> {
        self.iter().map(|(key, value)| (key.clone(), value.clone())).collect()
    }
}

impl<K: Data, V: Data> Default for Map<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: Data, V: Data> fmt::Debug for Map<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(&self.0).finish()
    }
}

impl<K: Data, V: Data> FromIterator<(K, V)> for Map<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(pairs: I) -> Self {
        Self(pairs.into_iter().collect())
    }
}

impl<K: Data, V: Data, const N: usize> From<[(K, V); N]> for Map<K, V> {
    fn from(pairs: [(K, V); N]) -> Self {
        pairs.into_iter().collect()
    }
}

impl<K: Data, V: Data> IntoIterator for Map<K, V> {
    type Item = (K, V);
    type IntoIter = imbl::ordmap::ConsumingIter<K, V, imbl::shared_ptr::DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, K: Data, V: Data> IntoIterator for &'a Map<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = imbl::ordmap::Iter<'a, K, V, imbl::shared_ptr::DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<K: Data + Serialize, V: Data + Serialize> Serialize for Map<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_seq(&self.0)
        } else {
            apart::serialize(&self.0, serializer)
        }
    }
}

impl<'de, K: Data + DeserializeOwned, V: Data + DeserializeOwned> Deserialize<'de> for Map<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            Vec::deserialize(deserializer).map(Self::from_iter)
        } else {
            apart::deserialize(deserializer).map(Self)
        }
    }
}
