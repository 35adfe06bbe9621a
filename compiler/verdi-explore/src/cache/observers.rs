use super::answers::AnswerCache;
use super::view::WorldView;
use rustc_hash::FxHashMap;
use verdi_machine::{IndexedModel, Shape};

/// The traces after steps, for observers that read the world a step led to. They are remembered by what the
/// observers read of it.
#[derive(Debug)]
pub(crate) struct ObserverCache {
    predicate: u32,
    reads: AnswerCache,
    /// By the trace before a step, the id of its events, and the key of what is read of the world after it.
    cache: FxHashMap<(u32, u32, u64), u32>,
    /// The ids of lists of events. The empty list has id 0.
    events: FxHashMap<Box<[u32]>, u32>,
    /// The format of the keys in `cache`: see [`AnswerCache::key_format`].
    key_format: u32,
}

/// The cache is cleared at this size: observers with so many states seldom return to one.
const CACHE_MAX: usize = 1 << 20;

impl ObserverCache {
    /// `None` if observers depend on events alone, so that [`IndexedModel::history`] is enough.
    pub(crate) fn new(shape: &Shape) -> Option<Self> {
        let predicate = shape.observer_reads?;
        let reads = AnswerCache::new(&shape.predicates[predicate as usize]);
        Some(Self {
            predicate,
            reads,
            cache: FxHashMap::default(),
            events: FxHashMap::default(),
            key_format: 0,
        })
    }

    /// Sets the groups of nodes: see [`super::predicates::PredicateCache::set_groups`].
    pub(crate) fn set_groups(&mut self, group_of: &[usize]) {
        self.reads.set_groups(group_of);
    }

    /// The trace after a step with these events. `view` is the world that the step led to, except for its
    /// trace.
    pub(crate) fn after(&mut self, model: &dyn IndexedModel, view: &impl WorldView, events: &[u32]) -> u32 {
        let compute = || model.observe(&view.indexed(), events);
        let Some(key) = self.reads.key(self.predicate, model, view) else { return compute() };
        let all = if events.is_empty() { 0 } else { self.events_id(events) };
        if self.key_format != self.reads.key_format() || self.cache.len() > CACHE_MAX {
            self.cache.clear();
            self.key_format = self.reads.key_format();
        }
        *self.cache.entry((view.trace(), all, key)).or_insert_with(compute)
    }

    fn events_id(&mut self, events: &[u32]) -> u32 {
        if let Some(known) = self.events.get(events) {
            return *known;
        }
        let id = self.events.len() as u32 + 1;
        self.events.insert(events.into(), id);
        id
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.reads.bytes() + (self.cache.capacity() * 26 + self.events.capacity() * 64) as u64
    }
}
