//! The abstract worlds of a search, and the order in which they are expanded.
//!
//! A world *covers* another one if it differs only by more packets and more left of its bounds.

use super::piles::{Piles, includes, resized};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;
use std::collections::VecDeque;
use verdi_core::PacketStore;
use verdi_machine::{IndexedWorld, Shape};

/// The longest loop that makes piles at once. Longer ones make them copy by copy.
const LOOP_MAX: usize = 64;

/// The part of a world that may be greater in a world that covers it: its counters, and then its packets.
struct Resources {
    words: Box<[u32]>,
    /// A bit for each packet, which several share.
    mask: u64,
}

struct Entry {
    /// The position in [`Store::classes`].
    class: u32,
    resources: Resources,
    parent: Option<u32>,
    depth: u32,
    is_covered: bool,
}

pub(super) struct Store<'a> {
    shape: &'a Shape,
    piles: Piles,
    /// A loop that adds a packet makes it a pile at once if it has more copies than this.
    patience: usize,
    /// By the words of a world that are not its resources: the entries that no other covers.
    classes: IndexMap<Box<[u32]>, Vec<u32>, FxBuildHasher>,
    entries: Vec<Entry>,
    queue: VecDeque<u32>,
    /// Memory to be used again.
    words: Vec<u32>,
    pub(super) levels: u64,
    pub(super) comparisons: u64,
    pub(super) bytes: u64,
}

impl<'a> Store<'a> {
    pub(super) fn new(shape: &'a Shape, piles: Piles, patience: usize) -> Self {
        Self {
            shape,
            piles,
            patience,
            classes: IndexMap::default(),
            entries: Vec::new(),
            queue: VecDeque::new(),
            words: Vec::new(),
            levels: 0,
            comparisons: 0,
            bytes: 0,
        }
    }

    pub(super) fn len(&self) -> u64 {
        self.entries.len() as u64
    }

    pub(super) fn queued(&self) -> u64 {
        self.queue.len() as u64
    }

    /// The next world to expand. The steps of a covered one are left to the world that covers it.
    pub(super) fn pop(&mut self) -> Option<u32> {
        std::iter::from_fn(|| self.queue.pop_front()).find(|id| !self.entries[*id as usize].is_covered)
    }

    pub(super) fn is_covered(&self, id: u32) -> bool {
        self.entries[id as usize].is_covered
    }

    pub(super) fn world(&self, id: u32) -> IndexedWorld {
        let entry = &self.entries[id as usize];
        let words = [&self.classes.keys()[entry.class as usize][..], &entry.resources.words].concat();
        let (nodes, resources) = words[2..].split_at(self.shape.kinds.len());
        let (remaining, packets) = resources.split_at(self.shape.counters.len());
        IndexedWorld {
            vars: words[0],
            trace: words[1],
            nodes: nodes.to_vec(),
            remaining: remaining.to_vec(),
            packets: packets.to_vec(),
        }
    }

    /// The worlds from the initial one to this one.
    pub(super) fn path(&self, id: u32) -> Vec<IndexedWorld> {
        let mut path: Vec<IndexedWorld> = self.lineage(Some(id)).map(|id| self.world(id)).collect();
        path.reverse();
        path
    }

    fn lineage(&self, last: Option<u32>) -> impl Iterator<Item = u32> {
        std::iter::successors(last, |id| self.entries[*id as usize].parent)
    }

    /// Whether a stored world covers a world.
    pub(super) fn has_cover_for(&mut self, world: &IndexedWorld) -> bool {
        let class = self.class_of(world);
        let resources = self.resources(&world.remaining, &world.packets);
        self.classes[class].iter().any(|id| self.covers(&self.entries[*id as usize].resources, &resources))
    }

    /// Adds a world, unless a known one covers it.
    pub(super) fn insert(&mut self, world: &IndexedWorld, parent: Option<u32>) {
        let class = self.class_of(world);
        let mut resources = self.resources(&world.remaining, &world.packets);
        let mut known = self.classes[class].iter().rev();
        let is_covered = known.any(|id| self.covers(&self.entries[*id as usize].resources, &resources));
        self.comparisons += (self.classes[class].len() - known.len()) as u64;
        if is_covered {
            return;
        }
        if matches!(self.piles, Piles::Covered(_)) && self.shape.packets == PacketStore::Bag {
            resources = self.accelerated(class, resources, parent);
        }

        let mut maximal = std::mem::take(&mut self.classes[class]);
        let count_before = maximal.len();
        maximal.retain(|id| {
            let is_covered = self.covers(&resources, &self.entries[*id as usize].resources);
            self.entries[*id as usize].is_covered = is_covered;
            !is_covered
        });

        // A world that covers others goes first, because its successors will cover theirs.
        let id = self.entries.len() as u32;
        if maximal.len() < count_before {
            self.queue.push_front(id);
        } else {
            self.queue.push_back(id);
        }
        maximal.push(id);
        self.classes[class] = maximal;

        let depth = parent.map_or(0, |parent| self.entries[parent as usize].depth + 1);
        self.levels = self.levels.max(u64::from(depth) + 1);
        self.bytes += (2 * size_of::<Entry>() + size_of_val(&*resources.words)) as u64;
        self.entries.push(Entry { class: class as u32, resources, parent, depth, is_covered: false });
    }

    fn class_of(&mut self, world: &IndexedWorld) -> usize {
        self.words.clear();
        self.words.extend([world.vars, world.trace]);
        self.words.extend_from_slice(&world.nodes);
        if !self.piles.covers() {
            self.words.extend_from_slice(&world.remaining);
            self.words.extend_from_slice(&world.packets);
        }

        self.classes.get_index_of(&self.words[..]).unwrap_or_else(|| {
            self.bytes += 100 + size_of_val(&self.words[..]) as u64;
            self.classes.insert_full(self.words[..].into(), Vec::new()).0
        })
    }

    fn resources(&self, remaining: &[u32], packets: &[u32]) -> Resources {
        if !self.piles.covers() {
            return Resources { words: Box::default(), mask: 0 };
        }
        let mask = packets.iter().fold(0, |mask, packet| mask | 1 << (packet % u64::BITS));
        Resources { words: [remaining, packets].concat().into(), mask }
    }

    /// The counters and the packets.
    fn split<'r>(&self, resources: &'r Resources) -> (&'r [u32], &'r [u32]) {
        resources.words.split_at_checked(self.shape.counters.len()).unwrap_or_default()
    }

    fn covers(&self, more: &Resources, fewer: &Resources) -> bool {
        if fewer.mask & !more.mask != 0 {
            return false;
        }
        let (more_left, more_packets) = self.split(more);
        let (less_left, fewer_packets) = self.split(fewer);
        more_left.iter().zip(less_left).all(|(more, less)| more >= less)
            && includes(more_packets, fewer_packets)
    }

    /// Makes piles of the packets that a loop has added. More packets lose nothing, so this cannot be
    /// unsound.
    fn accelerated(&self, class: usize, mut resources: Resources, parent: Option<u32>) -> Resources {
        for earlier in self.lineage(parent).take(LOOP_MAX).map(|id| &self.entries[id as usize]) {
            if earlier.class as usize != class || !self.covers(&resources, &earlier.resources) {
                continue;
            }

            let (_, before) = self.split(&earlier.resources);
            let (remaining, packets) = self.split(&resources);
            let packets = resized(packets, |packet, count| {
                let count_before = before.iter().filter(|it| **it == packet).count();
                if count > count_before.max(self.patience) { self.piles.size() } else { count }
            });
            resources = self.resources(remaining, &packets);
        }
        resources
    }
}
