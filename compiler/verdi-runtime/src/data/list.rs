use super::bytes::bytes;
use super::{Data, Set, apart};
use crate::{Fault, FaultKind};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

/// A list: a relaxed radix balanced tree (P. Bagwell and T. Rompf, "RRB-Trees: Efficient Immutable Vectors", 2011),
/// in which adding at either end takes constant time, and splitting takes logarithmic time.
#[derive(Clone, Eq, PartialOrd, Ord, Hash)]
#[allow(clippy::derived_hash_with_manual_eq, reason = "the shortcut does not change which lists are equal")]
pub struct List<T: Data>(imbl::Vector<T>);

/// A node compares fields with their copies after each event, and most are unchanged.
impl<T: Data> PartialEq for List<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0.ptr_eq(&other.0) || self.0 == other.0
    }
}

/// Up to this number of elements are copied one by one: joining or splitting trees takes as long as copying hundreds.
const FEW: usize = 256;

impl<T: Data> List<T> {
    /// The empty list.
    pub fn new() -> Self {
        Self(imbl::Vector::new())
    }

    /// The number of elements.
    pub fn len(&self) -> i64 {
        self.0.len() as i64
    }

    /// Whether there is no element.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The first element, if any.
    pub fn first(&self) -> Option<&T> {
        self.0.front()
    }

    /// The last element, if any.
    pub fn last(&self) -> Option<&T> {
        self.0.back()
    }

    /// The element at a position, if there is one.
    pub fn get(&self, at: i64) -> Option<&T> {
        usize::try_from(at).ok().and_then(|at| self.0.get(at))
    }

    /// `list[at]`.
    ///
    /// # Errors
    /// [`FaultKind::IndexOutOfRange`].
    #[track_caller]
    pub fn at(&self, at: i64) -> Result<&T, Fault> {
        match self.get(at) {
            Some(element) => Ok(element),
            None => Err(FaultKind::IndexOutOfRange.here()),
        }
    }

    /// `list[at]`, to change it.
    ///
    /// # Errors
    /// [`FaultKind::IndexOutOfRange`].
    #[track_caller]
    pub fn at_mut(&mut self, at: i64) -> Result<&mut T, Fault> {
        match usize::try_from(at).ok().and_then(|at| self.0.get_mut(at)) {
            Some(element) => Ok(element),
            None => Err(FaultKind::IndexOutOfRange.here()),
        }
    }

    /// The elements from one position up to, not including, another.
    ///
    /// # Errors
    /// [`FaultKind::IndexOutOfRange`] unless `0 <= from <= to <= len`.
    #[track_caller]
    pub fn slice(&self, from: i64, to: i64) -> Result<Self, Fault> {
        if from < 0 || to < from || self.len() < to {
            return Err(FaultKind::IndexOutOfRange.here());
        }
        let (from, to) = (from as usize, to as usize);
        if to - from <= FEW {
            return Ok(Self(self.0.focus().narrow(from..to).into_iter().cloned().collect()));
        }
        Ok(Self(self.0.skip(from).take(to - from)))
    }

    /// The first `n` elements, or all if there are fewer; none if `n` is negative.
    #[must_use]
    pub fn take(&self, n: i64) -> Self {
        Self(self.0.take(self.bounded(n)))
    }

    /// All but the first `n` elements; all if `n` is negative.
    #[must_use]
    pub fn drop(&self, n: i64) -> Self {
        Self(self.0.skip(self.bounded(n)))
    }

    /// The first elements, as many as take up at most `max` bytes in a message, but at least one.
    #[must_use]
    pub fn take_bytes(&self, max: i64) -> Self
    where
        T: Serialize,
    {
        let mut left = max;
        let fitting = self.0.iter().take_while(|element| {
            left = left.saturating_sub(bytes(element));
            left >= 0
        });
        Self(self.0.take(fitting.count().max(1).min(self.0.len())))
    }

    /// Keeps the first `n` elements.
    pub fn keep_first(&mut self, n: i64) {
        self.0.truncate(self.bounded(n));
    }

    /// Removes the first `n` elements.
    pub fn remove_first(&mut self, n: i64) {
        let n = self.bounded(n);
        if n == 1 {
            self.0.pop_front();
        } else if n > 0 {
            self.0 = self.0.split_off(n);
        }
    }

    fn bounded(&self, n: i64) -> usize {
        usize::try_from(n.max(0)).unwrap_or(usize::MAX).min(self.0.len())
    }

    /// Whether the list contains an element.
    pub fn contains(&self, element: &T) -> bool {
        self.0.contains(element)
    }

    /// The first position of an element, if the list contains it.
    pub fn index_of(&self, element: &T) -> Option<i64> {
        self.0.index_of(element).map(|at| at as i64)
    }

    /// The elements in reverse order.
    #[must_use]
    pub fn reverse(&self) -> Self {
        self.0.iter().rev().cloned().collect()
    }

    /// The elements in ascending order.
    #[must_use]
    pub fn sorted(&self) -> Self {
        let mut elements: Vec<T> = self.0.iter().cloned().collect();
        elements.sort();
        elements.into_iter().collect()
    }

    /// Adds the elements of another list at the end.
    pub fn append(&mut self, other: Self) {
        if other.0.len() <= FEW {
            self.0.extend(other.0);
        } else {
            self.0.append(other.0);
        }
    }

    /// `list ++ other`.
    #[must_use]
    pub fn with_all(&self, other: Self) -> Self {
        let mut all = self.clone();
        all.append(other);
        all
    }

    /// Adds an element at the end.
    pub fn push(&mut self, element: T) {
        self.0.push_back(element);
    }

    /// Removes the last element; an empty list stays as it is.
    pub fn pop(&mut self) {
        self.0.pop_back();
    }

    /// Removes the first element; an empty list stays as it is.
    pub fn pop_front(&mut self) {
        self.0.pop_front();
    }

    /// Removes all elements.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// The greatest element.
    ///
    /// # Errors
    /// [`FaultKind::Empty`].
    #[track_caller]
    pub fn greatest(&self) -> Result<T, Fault> {
        self.0.iter().max().cloned().ok_or(FaultKind::Empty.here())
    }

    /// The least element.
    ///
    /// # Errors
    /// [`FaultKind::Empty`].
    #[track_caller]
    pub fn least(&self) -> Result<T, Fault> {
        self.0.iter().min().cloned().ok_or(FaultKind::Empty.here())
    }

    /// The elements in order.
    pub fn iter(&self) -> imbl::vector::Iter<'_, T, imbl::shared_ptr::DefaultSharedPtr> {
        self.0.iter()
    }

    /// The elements as a set.
    pub fn to_set(&self) -> Set<T> {
        self.0.iter().cloned().collect()
    }
}

impl<T: Data> Default for List<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Data> fmt::Debug for List<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(&self.0).finish()
    }
}

impl<T: Data> FromIterator<T> for List<T> {
    fn from_iter<I: IntoIterator<Item = T>>(elements: I) -> Self {
        Self(elements.into_iter().collect())
    }
}

impl<T: Data, const N: usize> From<[T; N]> for List<T> {
    fn from(elements: [T; N]) -> Self {
        elements.into_iter().collect()
    }
}

impl<T: Data> IntoIterator for List<T> {
    type Item = T;
    type IntoIter = imbl::vector::ConsumingIter<T, imbl::shared_ptr::DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, T: Data> IntoIterator for &'a List<T> {
    type Item = &'a T;
    type IntoIter = imbl::vector::Iter<'a, T, imbl::shared_ptr::DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<T: Data + Serialize> Serialize for List<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        apart::serialize(&self.0, serializer)
    }
}

impl<'de, T: Data + DeserializeOwned> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        apart::deserialize(deserializer).map(Self)
    }
}
