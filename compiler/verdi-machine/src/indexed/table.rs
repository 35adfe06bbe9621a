//! Thread-safe tables that map values to ids, and caches with ids as keys.

use super::mover::slot;
use crate::{Choice, NodeState};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::FxBuildHasher;
use std::borrow::Borrow;
use std::hash::Hash;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use verdi_core::Value;

type Rows<T> = IndexSet<Arc<T>, FxBuildHasher>;

/// Interns values of one sort: equal values get equal ids.
#[derive(Debug)]
pub(super) struct Table<T> {
    rows: RwLock<Rows<T>>,
    bytes: AtomicU64,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self { rows: RwLock::default(), bytes: AtomicU64::new(0) }
    }
}

impl<T: Hash + Eq + HeapSize> Table<T> {
    /// The id of a value.
    pub(super) fn id(&self, value: impl Borrow<T> + Into<Arc<T>>) -> u32 {
        if let Some(id) = self.read().get_index_of(value.borrow()) {
            return id as u32;
        }
        let value = value.into();
        let bytes = value.bytes();
        let (id, new) = self.write().insert_full(value);
        if new {
            // Per row: the reference counts of the `Arc`, a pointer and a hash, and an entry of the index.
            self.bytes.fetch_add(bytes + 64, Ordering::Relaxed);
        }
        id as u32
    }

    /// The value with an id.
    pub(super) fn get(&self, id: u32) -> Arc<T> {
        Arc::clone(self.view().get(id))
    }

    /// Read access to many rows. No value can be added while the view exists.
    pub(super) fn view(&self) -> TableView<'_, T> {
        TableView(self.read())
    }

    pub(super) fn len(&self) -> usize {
        self.read().len()
    }

    /// All values in the order of their ids.
    pub(super) fn rows(&self) -> Vec<Arc<T>> {
        self.read().iter().cloned().collect()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    fn read(&self) -> RwLockReadGuard<'_, Rows<T>> {
        // No panic can interrupt a change of the rows.
        self.rows.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Rows<T>> {
        self.rows.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Read access to the rows of a table.
pub(super) struct TableView<'a, T>(RwLockReadGuard<'a, Rows<T>>);

impl<T> TableView<'_, T> {
    /// The value with an id.
    pub(super) fn get(&self, id: u32) -> &Arc<T> {
        &self.0[id as usize]
    }
}

/// The memory use of a value.
pub(super) trait HeapSize {
    /// The approximate size in bytes, including everything that the value owns.
    fn bytes(&self) -> u64;
}

impl HeapSize for Value {
    fn bytes(&self) -> u64 {
        // The overhead of an `Arc`, and the size of a vector in it.
        const COUNTS: u64 = 16;
        const VEC: u64 = 24;
        let inside = match self {
            Self::Bool(_) | Self::Int(_) | Self::Node(_) | Self::Caller(_) => 0,
            Self::Str(text) => COUNTS + text.len() as u64,
            Self::List(items) | Self::Set(items) => COUNTS + VEC + all(items),
            Self::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| key.bytes() + value.bytes());
                COUNTS + VEC + entries.sum::<u64>()
            }
            Self::Data(_, fields) if fields.is_empty() => 0,
            Self::Data(_, fields) => COUNTS + all(fields),
        };
        size_of::<Self>() as u64 + inside
    }
}

fn all(values: &[Value]) -> u64 {
    values.iter().map(HeapSize::bytes).sum()
}

impl HeapSize for Vec<Value> {
    fn bytes(&self) -> u64 {
        size_of::<Self>() as u64 + all(self)
    }
}

impl HeapSize for NodeState {
    fn bytes(&self) -> u64 {
        size_of::<Self>() as u64 + all(&self.fields) + size_of_val(self.armed.as_slice()) as u64
    }
}

impl HeapSize for Choice {
    fn bytes(&self) -> u64 {
        size_of::<Self>() as u64 + all(&self.args)
    }
}

/// A history: an earlier history and an event.
impl HeapSize for (u32, u32) {
    fn bytes(&self) -> u64 {
        size_of::<Self>() as u64
    }
}

/// The identity of a firing: the variables, if its effect depends on them, and the choice.
pub(super) type FiringKey = (Option<u32>, u32);

/// The effects of firings, with an id for each firing.
#[derive(Debug)]
pub(super) struct Scripts<T> {
    rows: RwLock<IndexMap<FiringKey, Arc<T>, FxBuildHasher>>,
    bytes: AtomicU64,
}

impl<T> Default for Scripts<T> {
    fn default() -> Self {
        Self { rows: RwLock::default(), bytes: AtomicU64::new(0) }
    }
}

impl<T: HeapSize> Scripts<T> {
    pub(super) fn get(&self, key: &FiringKey) -> Option<(u32, Arc<T>)> {
        let rows = self.rows.read().unwrap_or_else(PoisonError::into_inner);
        rows.get_full(key).map(|(id, _, script)| (id as u32, Arc::clone(script)))
    }

    /// Adds the effect of a firing, unless there is one already.
    pub(super) fn insert(&self, key: FiringKey, script: T) -> (u32, Arc<T>) {
        let mut rows = self.rows.write().unwrap_or_else(PoisonError::into_inner);
        let row = rows.entry(key);
        let id = row.index() as u32;
        let script = row.or_insert_with(|| {
            self.bytes.fetch_add(script.bytes() + 64, Ordering::Relaxed);
            Arc::new(script)
        });
        (id, Arc::clone(script))
    }

    /// The keys of all firings in the order of their ids.
    pub(super) fn keys(&self) -> Vec<FiringKey> {
        let rows = self.rows.read().unwrap_or_else(PoisonError::into_inner);
        rows.keys().copied().collect()
    }

    /// The key of the firing with an id.
    pub(super) fn key(&self, id: u32) -> FiringKey {
        let rows = self.rows.read().unwrap_or_else(PoisonError::into_inner);
        rows.get_index(id as usize).map_or_else(|| unreachable!("ids come from here"), |(key, _)| *key)
    }

    pub(super) fn at(&self, id: u32) -> Arc<T> {
        Arc::clone(&self.rows.read().unwrap_or_else(PoisonError::into_inner)[id as usize])
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }
}

/// A cache with ids as keys.
#[derive(Debug)]
pub(super) struct Memo<T> {
    rows: RwLock<Vec<Option<T>>>,
    bytes: AtomicU64,
}

impl<T> Default for Memo<T> {
    fn default() -> Self {
        Self { rows: RwLock::default(), bytes: AtomicU64::new(0) }
    }
}

impl<T: Clone> Memo<T> {
    pub(super) fn get(&self, id: u32) -> Option<T> {
        let rows = self.rows.read().unwrap_or_else(PoisonError::into_inner);
        rows.get(id as usize).cloned().flatten()
    }

    /// Adds a value of size `bytes`, unless there is one already. Returns the cached value.
    pub(super) fn insert(&self, id: u32, found: T, bytes: u64) -> T {
        let mut rows = self.rows.write().unwrap_or_else(PoisonError::into_inner);
        let row = slot(&mut rows, id, None);
        if row.is_none() {
            self.bytes.fetch_add(bytes + size_of::<Option<T>>() as u64, Ordering::Relaxed);
        }
        row.get_or_insert(found).clone()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }
}
