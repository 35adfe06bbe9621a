//! The visited worlds, and how each was reached.

use cranelift_entity::packed_option::PackedOption;
use cranelift_entity::{PrimaryMap, entity_impl};
use rustc_hash::FxHashMap;
use std::collections::hash_map::Entry;
use verdi_machine::Model;

/// A visited world, numbered in the order of discovery.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct WorldId(u32);
entity_impl!(WorldId, "world");

/// The maximum number of worlds that can be numbered.
pub(crate) const WORLDS_MAX: u64 = u32::MAX as u64 - 1;

/// The step by which a world was reached, in eight bytes.
#[derive(Clone, Copy)]
pub(crate) struct ParentLink {
    /// The initial world has none.
    pub(crate) parent: PackedOption<WorldId>,
    /// The position of the step among the parent's enabled choices.
    pub(crate) ordinal: u32,
}

/// The result of an insertion.
pub(crate) enum Insertion {
    /// The world is new.
    New(WorldId),
    /// The world is known, but was reached by a longer run, which matters here. It has to be expanded again.
    Closer(WorldId),
    /// The world is known.
    Known,
}

/// The result of visiting a world from the frontier.
pub(crate) enum Visit {
    /// It is expanded for the first time.
    First,
    /// It was expanded at a greater depth.
    Again {
        /// That depth.
        was: u32,
    },
    /// It was or will be visited by a run that is no longer.
    Stale,
}

/// A hash map of complete keys, so no two worlds are ever confused. It keeps the step by which each world was
/// reached.
pub(crate) struct VisitedSet<M: Model> {
    ids: FxHashMap<M::Key, WorldId>,
    links: PrimaryMap<WorldId, ParentLink>,
    key_bytes: u64,
    /// The depths of each world, if the search needs them.
    ///
    /// A search that is not breadth-first may reach a world by a long run first. Under a bound on depth, it would
    /// then miss worlds that a shorter run reaches within the bound. So a world that is reached at a lesser depth
    /// is expanded again. Depths only decrease, so this ends, and then each world has its least depth.
    depths: Option<PrimaryMap<WorldId, Depths>>,
}

struct Depths {
    least: u32,
    visited: Option<u32>,
}

impl<M: Model> VisitedSet<M> {
    pub(crate) fn new(keeps_depths: bool) -> Self {
        let depths = keeps_depths.then(PrimaryMap::new);
        Self { ids: FxHashMap::default(), links: PrimaryMap::new(), key_bytes: 0, depths }
    }

    /// Adds a world, and the step that led to it.
    pub(crate) fn insert(&mut self, model: &M, world: &M::World, link: ParentLink, depth: u32) -> Insertion {
        match self.ids.entry(model.key(world)) {
            Entry::Vacant(vacant) => {
                self.key_bytes += model.key_bytes(vacant.key()) as u64;
                let id = self.links.push(link);
                vacant.insert(id);
                if let Some(depths) = &mut self.depths {
                    depths.push(Depths { least: depth, visited: None });
                }
                Insertion::New(id)
            }
            Entry::Occupied(known) => {
                let id = *known.get();
                let Some(depths) = &mut self.depths else { return Insertion::Known };
                if depth >= depths[id].least {
                    return Insertion::Known;
                }
                depths[id].least = depth;
                // At every moment the parent has a lesser depth than its child, so links never form a cycle.
                self.links[id] = link;
                Insertion::Closer(id)
            }
        }
    }

    /// Records that a world is about to be expanded.
    pub(crate) fn visit(&mut self, id: WorldId, depth: u32) -> Visit {
        let Some(depths) = &mut self.depths else { return Visit::First };
        if depth > depths[id].least {
            return Visit::Stale;
        }
        match depths[id].visited.replace(depth) {
            None => Visit::First,
            Some(was) => Visit::Again { was },
        }
    }

    /// The ordinals of the steps from the initial world to this one.
    pub(crate) fn path(&self, id: WorldId) -> Vec<u32> {
        let mut ordinals = Vec::new();
        let mut at = id;
        while let Some(parent) = self.links[at].parent.expand() {
            ordinals.push(self.links[at].ordinal);
            at = parent;
        }
        ordinals.reverse();
        ordinals
    }

    /// The number of distinct worlds.
    pub(crate) fn len(&self) -> u64 {
        self.links.len() as u64
    }

    /// The estimated size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        // The hash table of the standard library adds one control byte to each slot.
        let slot = size_of::<(M::Key, WorldId)>() + 1;
        let tables = self.ids.capacity() * slot + self.links.len() * size_of::<ParentLink>();
        let depths = self.depths.as_ref().map_or(0, |depths| depths.len() * size_of::<Depths>());
        self.key_bytes + (tables + depths) as u64
    }

    /// The estimated average size of a world in bytes.
    pub(crate) fn world_bytes(&self) -> u64 {
        self.key_bytes / self.len().max(1)
    }
}
