//! Picks one of the worlds that differ only by swapping interchangeable nodes.
//!
//! Each such node gets a *signature*: a hash of its state and of the places that mention it, which does not
//! depend on any names. The nodes of each group are then sorted by their signatures. The result is always a
//! renaming of the world, so no verdict depends on these hashes. If they fail to tell two nodes apart, the
//! graph only has more worlds.

use crate::bfs::RecordLayout;
use crate::liveness::graph::IDENTITY;
use crate::vec_map::entry;
use rustc_hash::FxHashMap;
use verdi_core::PacketStore;
use verdi_machine::{IndexedModel, Mover, Shape, WorldPart, hash_words, splitmix64};

/// A node, and what a part of a world adds to its signature.
type Mark = (u32, u64);

/// By the id of a part: where its marks are in [`Normalizer::marks`], once they are known.
type MarksAt = Vec<Option<(u32, u32)>>;

/// What renamings make of the parts of one sort, by the ids of both.
type Images = FxHashMap<(u32, u32), u32>;

pub(in crate::liveness) struct Normalizer<'a> {
    model: &'a dyn IndexedModel,
    shape: &'a Shape,
    layout: RecordLayout,
    groups: Vec<Vec<u32>>,
    /// By node: the position of its group.
    group_of: Vec<Option<u32>>,
    /// The counters that belong to a node, each with that node.
    counters: Vec<(usize, u32)>,
    /// By id: the new name of each node.
    renamings: Vec<Vec<u32>>,
    ids: FxHashMap<Vec<u32>, u32>,
    marks: Vec<Mark>,
    /// For the states of each node, then for the variables and for the packets.
    marks_at: Vec<MarksAt>,
    /// By kind.
    states: Vec<Images>,
    vars: Images,
    packets: Images,
    mover: Mover,
    /// Memory for the signature and the new name of each node, for a sorted group, and for the header of a
    /// record.
    signatures: Vec<u64>,
    names: Vec<u32>,
    sorted: Vec<u32>,
    header: Vec<u32>,
}

impl<'a> Normalizer<'a> {
    pub(super) fn new(model: &'a dyn IndexedModel, groups: &[Vec<u32>]) -> Self {
        let shape = model.shape();
        let identity: Vec<u32> = (0..shape.kinds.len() as u32).collect();
        let group_of = |node: &u32| groups.iter().position(|group| group.contains(node)).map(|it| it as u32);
        let counters = model.counter_nodes().into_iter().enumerate();
        Self {
            model,
            shape,
            layout: RecordLayout::new(shape),
            groups: groups.to_vec(),
            group_of: identity.iter().map(group_of).collect(),
            counters: counters.filter_map(|(counter, node)| Some((counter, node?))).collect(),
            renamings: vec![identity.clone()],
            ids: FxHashMap::from_iter([(identity.clone(), IDENTITY)]),
            marks: Vec::new(),
            marks_at: vec![Vec::new(); identity.len() + 2],
            states: Vec::new(),
            vars: Images::default(),
            packets: Images::default(),
            mover: Mover::default(),
            signatures: vec![0; identity.len()],
            names: identity,
            sorted: Vec::new(),
            header: Vec::new(),
        }
    }

    /// By id: the new name of each node.
    pub(super) fn into_renamings(self) -> Vec<Vec<u32>> {
        self.renamings
    }

    /// Renames the nodes in a record. Returns the id of the renaming.
    pub(in crate::liveness) fn normalize(&mut self, record: &mut [u32]) -> u32 {
        self.sign(record);
        let signature = |node: &u32| self.signatures[*node as usize];
        if self.groups.iter().all(|group| group.is_sorted_by_key(signature)) {
            return IDENTITY;
        }
        for group in &self.groups {
            self.sorted.clone_from(group);
            self.sorted.sort_by_key(signature);
            self.sorted.iter().zip(group).for_each(|(node, name)| self.names[*node as usize] = *name);
        }
        let renaming = self.ids.get(&self.names).copied().unwrap_or_else(|| {
            self.ids.insert(self.names.clone(), self.renamings.len() as u32);
            self.renamings.push(self.names.clone());
            self.renamings.len() as u32 - 1
        });
        self.rename(renaming, record);
        renaming
    }

    /// Computes the signatures in a world.
    fn sign(&mut self, record: &[u32]) {
        let (layout, nodes) = (self.layout, self.shape.kinds.len());
        self.signatures.fill(0);
        for node in 0..nodes {
            self.add_marks(node, record[layout.node(node)]);
        }
        if self.shape.has_vars {
            self.add_marks(nodes, record[layout.vars()]);
        }
        record[layout.header_len()..].iter().for_each(|packet| self.add_marks(nodes + 1, *packet));
        for &(counter, node) in &self.counters {
            let bound = (counter - node as usize) as u64;
            let signature = &mut self.signatures[node as usize];
            *signature =
                signature.wrapping_add(splitmix64(bound << 32 | u64::from(record[layout.counter(counter)])));
        }
    }

    /// Adds the marks of a part. `place` is a position in [`Self::marks_at`].
    #[inline(always)]
    fn add_marks(&mut self, place: usize, id: u32) {
        let known = self.marks_at[place].get(id as usize).copied().flatten();
        let (start, end) = known.unwrap_or_else(|| self.learn_marks(place, id));
        for &(node, mark) in &self.marks[start as usize..end as usize] {
            self.signatures[node as usize] = self.signatures[node as usize].wrapping_add(mark);
        }
    }

    #[cold]
    fn learn_marks(&mut self, place: usize, id: u32) -> (u32, u32) {
        let (part, start) = (self.part(place, id), self.marks.len() as u32);
        if let Some(mentions) = self.model.renaming().mentions(part, &self.group_of) {
            let is_swapped = self.group_of.get(place).is_some_and(Option::is_some);
            // A part that stays in its place is the same for all nodes. Leaving its rest out keeps their
            // order steadier.
            let whole =
                if is_swapped || part == WorldPart::Packet(id) { mentions.rest } else { place as u64 };
            for (node, places) in mentions.places.iter().copied().enumerate() {
                if self.group_of[node].is_some() && (places != 0 || node == place) {
                    self.marks.push((node as u32, hash_words([whole, places, u64::from(node == place)])));
                }
            }
        }
        *entry(&mut self.marks_at[place], id as usize).insert((start, self.marks.len() as u32))
    }

    fn part(&self, place: usize, id: u32) -> WorldPart {
        match self.shape.kinds.get(place) {
            Some(&kind) => WorldPart::State { kind, state: id },
            None if place == self.shape.kinds.len() => WorldPart::Vars(id),
            None => WorldPart::Packet(id),
        }
    }

    /// Applies a renaming to a record. The trace is the same whichever node is which.
    fn rename(&mut self, renaming: u32, record: &mut [u32]) {
        let (model, layout, names) = (self.model, self.layout, self.renamings[renaming as usize].as_slice());
        let (header, packets) = record.split_at_mut(layout.header_len());
        self.header.clear();
        self.header.extend_from_slice(header);
        for (node, &kind) in self.shape.kinds.iter().enumerate() {
            let state = self.header[layout.node(node)];
            let image = entry(&mut self.states, kind as usize).entry((renaming, state));
            header[layout.node(names[node] as usize)] =
                *image.or_insert_with(|| model.renaming().renamed_state(names, kind, state));
        }
        if self.shape.has_vars {
            let vars = &mut header[layout.vars()];
            *vars = *self
                .vars
                .entry((renaming, *vars))
                .or_insert_with(|| model.renaming().renamed_vars(names, *vars));
        }
        for &(counter, node) in &self.counters {
            let image = counter - node as usize + names[node as usize] as usize;
            header[layout.counter(image)] = self.header[layout.counter(counter)];
        }
        for packet in packets.iter_mut() {
            let image = self.packets.entry((renaming, *packet));
            *packet = *image.or_insert_with(|| model.renaming().renamed_packet(names, *packet));
        }
        match self.shape.packets {
            PacketStore::Bag | PacketStore::Set => packets.sort_unstable(),
            PacketStore::Fifo if self.shape.sorts_queues => {
                let mut sorted = packets.to_vec();
                self.mover.restore_order(model, &mut sorted, 0);
                packets.copy_from_slice(&sorted);
            }
            PacketStore::Fifo => packets.sort_by_key(|packet| self.mover.ends(model, *packet)),
        }
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let images: usize = self.states.iter().chain([&self.vars, &self.packets]).map(Images::capacity).sum();
        let marks: usize = self.marks_at.iter().map(|it| size_of_val(it.as_slice())).sum();
        let renamings = self.renamings.len() * (64 + 8 * self.names.len());
        (13 * images + marks + size_of_val(self.marks.as_slice()) + renamings) as u64
    }
}
