use super::bounded::Elements;
use super::{Data, List, check_size};
use crate::Fault;
use imbl::ordset::DiffItem;
use serde::{Deserialize, Deserializer, Serialize};
use std::fmt;

/// A set: a B+ tree in the canonical order of its elements.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(transparent, bound = "T: Data + Serialize")]
pub struct Set<T: Data>(imbl::OrdSet<T>);

/// The name by which a deserializer is asked for a [`Set`].
pub(crate) const SET: &str = "verdi_runtime::Set";

impl<'de, T: Data + Deserialize<'de>> Deserialize<'de> for Set<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(rename = "verdi_runtime::Set")]
        struct Named<T>(Elements<T>);

        Named::<T>::deserialize(deserializer).map(|Named(Elements(elements))| Self(elements.into()))
    }
}

impl<T: Data> Set<T> {
    /// The elements that only one of two sets has. It skips the parts that they share.
    pub(crate) fn differences<'s>(&'s self, other: &'s Self) -> impl Iterator<Item = &'s T> {
        self.0.diff(&other.0).map(|(DiffItem::Add(element) | DiffItem::Remove(element))| element)
    }

    /// The empty set.
    pub fn new() -> Self {
        Self(imbl::OrdSet::new())
    }

    /// The number of elements.
    pub fn len(&self) -> i64 {
        self.0.len() as i64
    }

    /// Whether there is no element.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the set contains an element.
    pub fn contains(&self, element: &T) -> bool {
        self.0.contains(element)
    }

    /// Adds an element.
    pub fn insert(&mut self, element: T) {
        self.0.insert(element);
    }

    /// Removes an element, if the set contains it.
    pub fn remove(&mut self, element: &T) {
        self.0.remove(element);
    }

    /// Removes all elements.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Every subset, including the empty set and the set itself.
    ///
    /// # Errors
    /// [`FaultKind::TooLarge`](crate::FaultKind::TooLarge) if they have more than [`COLLECTION_MAX`](super::COLLECTION_MAX) elements
    /// together.
    #[track_caller]
    pub fn all_subsets(&self) -> Result<Set<Self>, Fault> {
        // Each element is in half of the 2^len subsets. A greater exponent would overflow, and makes no difference.
        check_size(i128::from(self.len()) << (self.len() - 1).clamp(0, 64))?;
        Ok(self.subsets())
    }

    /// Every subset, including the empty set and the set itself, however many there are.
    pub fn subsets(&self) -> Set<Self> {
        let mut all = vec![Self::new()];
        for element in &self.0 {
            let with = all.iter().map(|subset| {
                let mut subset = subset.clone();
                subset.insert(element.clone());
                subset
            });
            let with: Vec<Self> = with.collect();
            all.extend(with);
        }
        all.into_iter().collect()
    }

    /// Whether every element is in the other set.
    pub fn is_subset(&self, other: &Self) -> bool {
        self.0.is_subset(&other.0)
    }

    /// The elements of both sets.
    #[must_use]
    pub fn union(&self, other: &Self) -> Self {
        Self(self.0.clone().union(other.0.clone()))
    }

    /// The elements that both sets have.
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        self.0.iter().filter(|element| other.contains(element)).cloned().collect()
    }

    /// The elements of this set that the other does not have.
    #[must_use]
    pub fn difference(&self, other: &Self) -> Self {
        self.0.iter().filter(|element| !other.contains(element)).cloned().collect()
    }

    /// The elements in canonical order.
    pub fn iter(&self) -> imbl::ordset::Iter<'_, T, imbl::shared_ptr::DefaultSharedPtr> {
        self.0.iter()
    }

    /// The elements in canonical order, as a list.
    pub fn to_list(&self) -> List<T> {
        self.0.iter().cloned().collect()
    }
}

impl<T: Data> Default for Set<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Data> fmt::Debug for Set<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(&self.0).finish()
    }
}

impl<T: Data> FromIterator<T> for Set<T> {
    fn from_iter<I: IntoIterator<Item = T>>(elements: I) -> Self {
        Self(elements.into_iter().collect())
    }
}

impl<T: Data, const N: usize> From<[T; N]> for Set<T> {
    fn from(elements: [T; N]) -> Self {
        elements.into_iter().collect()
    }
}

impl<T: Data> IntoIterator for Set<T> {
    type Item = T;
    type IntoIter = imbl::ordset::ConsumingIter<T, imbl::shared_ptr::DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, T: Data> IntoIterator for &'a Set<T> {
    type Item = &'a T;
    type IntoIter = imbl::ordset::Iter<'a, T, imbl::shared_ptr::DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}
