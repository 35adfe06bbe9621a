//! Caches the long lists of `choose` for steps whose values are given.
//!
//! A search takes one step for each element of such a list. If each step made the list again, that would take
//! quadratic time. A list depends only on the node, its state, the event, and the earlier choices in it.

use super::{Chooser, position_if_sorted};
use crate::machine::draw::FIRINGS_MAX;
use crate::{Choice, Event, NodeState};
use rustc_hash::FxHashMap;
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use verdi_core::{TyId, Value};

/// Shorter lists are made again in each step.
const ELEMENTS_MIN: usize = 128;

/// The limit for the start of a node, which runs again for each choice of all other nodes too.
const START_ELEMENTS_MIN: usize = 16;

/// The most lists that are kept. Fewer are if they have more than [`FIRINGS_MAX`] elements together.
const LISTS_MAX: usize = 32;

/// The latest long lists, oldest first. A program without any never takes the lock.
#[derive(Default)]
pub(crate) struct ListCache(OnceLock<RwLock<VecDeque<CachedList>>>);

struct CachedList {
    node: u32,
    event: Event,
    state: Arc<NodeState>,
    /// The positions of the elements that the event has chosen before.
    earlier: Vec<u32>,
    /// The position of each element.
    positions: FxHashMap<Value, u32>,
    /// The fuel that it took to make the list and choose from it.
    fuel: u64,
}

/// The cache, as one event sees it.
pub(crate) struct CachedLists<'a> {
    cache: &'a ListCache,
    node: u32,
    event: &'a Event,
    /// The state before the event.
    state: Arc<NodeState>,
    /// The number of positions that the chooser had before the event.
    first: usize,
    /// Whether the engine has asked for the list that it is making now.
    is_wanted: bool,
}

impl ListCache {
    /// The lists of an event that is about to happen. `None` unless all its values are given.
    pub(crate) fn of_event<'a>(
        &'a self,
        node: u32,
        event: &'a Event,
        state: &Arc<NodeState>,
        chooser: &Chooser<'_>,
    ) -> Option<CachedLists<'a>> {
        (!chooser.given.is_empty() && !chooser.takes_first).then(|| CachedLists {
            cache: self,
            node,
            event,
            state: Arc::clone(state),
            first: chooser.positions.len(),
            is_wanted: false,
        })
    }
}

impl CachedLists<'_> {
    /// See [`crate::Env::can_repeat_choice`].
    pub(crate) fn can_repeat(&self) -> bool {
        self.find_map(|_| Some(())).is_some()
    }

    /// See [`crate::Env::repeat_choice`].
    pub(crate) fn repeat(&mut self, chooser: &mut Chooser<'_>) -> Option<(Value, u64)> {
        let (next, rest) = chooser.given.split_first()?;
        let value = Choice::untyped(next).1;
        let earlier = &chooser.positions[self.first..];
        let found = self.find_map(|list| {
            if list.earlier == earlier { Some((*list.positions.get(value)?, list.fuel)) } else { None }
        });
        self.is_wanted = found.is_none();

        let (position, fuel) = found?;
        chooser.given = rest;
        chooser.positions.push(position);
        Some((value.clone(), fuel))
    }

    /// See [`crate::Env::choose`].
    pub(crate) fn choose(
        &mut self,
        chooser: &mut Chooser<'_>,
        ty: TyId,
        among: &[Value],
        fuel: u64,
    ) -> Option<Value> {
        let elements_min = if *self.event == Event::Start { START_ELEMENTS_MIN } else { ELEMENTS_MIN };
        if std::mem::take(&mut self.is_wanted) && among.len() >= elements_min {
            self.insert(chooser.positions[self.first..].to_vec(), among, fuel);
        }
        chooser.choose(ty, among, fuel)
    }

    /// The first result of `read` for a list of this event.
    fn find_map<T>(&self, read: impl Fn(&CachedList) -> Option<T>) -> Option<T> {
        let lists = self.cache.0.get()?.read().unwrap_or_else(PoisonError::into_inner);
        let is_own =
            |it: &&CachedList| it.node == self.node && it.event == *self.event && it.state == self.state;
        lists.iter().rev().filter(is_own).find_map(read)
    }

    fn insert(&self, earlier: Vec<u32>, among: &[Value], fuel: u64) {
        // A repeated element gets the position that the chooser finds without the cache.
        let mut positions = FxHashMap::default();
        for (at, value) in among.iter().enumerate() {
            positions
                .entry(value.clone())
                .or_insert_with(|| position_if_sorted(among, value).unwrap_or(at) as u32);
        }

        let mut lists =
            self.cache.0.get_or_init(RwLock::default).write().unwrap_or_else(PoisonError::into_inner);
        let elements =
            |lists: &VecDeque<CachedList>| lists.iter().map(|it| it.positions.len()).sum::<usize>();
        while lists.len() == LISTS_MAX || elements(&lists) > FIRINGS_MAX {
            lists.pop_front();
        }
        let state = Arc::clone(&self.state);
        lists.push_back(CachedList {
            node: self.node,
            event: self.event.clone(),
            state,
            earlier,
            positions,
            fuel,
        });
    }
}
