//! Replaces a world by the least of its renamings. Covering compares whole worlds, so a fingerprint of the
//! class would not do.

use crate::reduce::symmetry::Renamings;
use rustc_hash::FxHashMap;
use verdi_machine::{IndexedModel, IndexedWorld, Mover, PacketOp, WorldPart};

pub(super) struct Representatives<'a> {
    renamings: Renamings,
    /// For each renaming, the old name of each node.
    inverses: Vec<Vec<usize>>,
    images: Images<'a>,
    mover: Mover,
}

/// The ids of renamed parts, by the part and the position of the renaming.
struct Images<'a> {
    model: &'a dyn IndexedModel,
    known: FxHashMap<(WorldPart, usize), u32>,
}

impl Images<'_> {
    fn get(&mut self, part: WorldPart, renamings: &Renamings, at: usize) -> u32 {
        *self.known.entry((part, at)).or_insert_with(|| {
            let names = &renamings.nodes[at];
            let model = self.model.renaming();
            match part {
                WorldPart::State { kind, state } => model.renamed_state(names, kind, state),
                WorldPart::Vars(vars) => model.renamed_vars(names, vars),
                WorldPart::Packet(packet) => model.renamed_packet(names, packet),
                WorldPart::Trace(trace) => model.renamed_history(names, trace),
            }
        })
    }
}

impl<'a> Representatives<'a> {
    pub(super) fn new(model: &'a dyn IndexedModel, groups: &[Vec<u32>]) -> Self {
        let renamings = Renamings::new(model, groups);
        let inverse = |names: &Vec<u32>| {
            let mut nodes = Vec::from_iter(0..names.len());
            nodes.sort_unstable_by_key(|node| names[*node]);
            nodes
        };
        Self {
            inverses: renamings.nodes.iter().map(inverse).collect(),
            renamings,
            images: Images { model, known: FxHashMap::default() },
            mover: Mover::default(),
        }
    }

    /// The work of [`Self::apply`], in steps.
    pub(super) fn cost(&self) -> u64 {
        self.inverses.len() as u64 / 8
    }

    /// The packets are compared last, so that worlds which cover each other are mostly renamed alike.
    pub(super) fn apply(&mut self, world: &mut IndexedWorld) {
        if self.inverses.len() == 1 {
            return;
        }

        let mut best = Vec::from_iter(0..self.inverses.len());
        for node in 0..world.nodes.len() {
            if best.len() > 1 {
                let least = best.iter().map(|at| self.state(world, *at, node)).min();
                best.retain(|at| Some(self.state(world, *at, node)) == least);
            }
        }
        if best == [0] {
            return;
        }

        fn rest(world: &IndexedWorld) -> (u32, u32, &[u32], &[u32]) {
            (world.vars, world.trace, &world.remaining, &world.packets)
        }
        let renamed = best.into_iter().map(|at| self.renamed(world, at));
        if let Some(least) = renamed.min_by(|one, other| rest(one).cmp(&rest(other))) {
            *world = least;
        }
    }

    /// A world under each renaming, beginning with the world itself.
    pub(super) fn all_renamings(&mut self, world: &IndexedWorld) -> impl Iterator<Item = IndexedWorld> {
        let others = (1..self.inverses.len()).map(move |at| self.renamed(world, at));
        std::iter::once(world.clone()).chain(others)
    }

    /// The state that a node has after the renaming at a position.
    fn state(&mut self, world: &IndexedWorld, at: usize, node: usize) -> u32 {
        let kind = self.images.model.shape().kinds[node];
        let state = world.nodes[self.inverses[at][node]];
        self.images.get(WorldPart::State { kind, state }, &self.renamings, at)
    }

    fn renamed(&mut self, world: &IndexedWorld, at: usize) -> IndexedWorld {
        let mut remaining = world.remaining.clone();
        for (counter, left) in self.renamings.counters[at].iter().zip(&world.remaining) {
            remaining[*counter as usize] = *left;
        }

        let mut packets = Vec::with_capacity(world.packets.len());
        for packet in &world.packets {
            let image = self.images.get(WorldPart::Packet(*packet), &self.renamings, at);
            self.mover.move_packet(self.images.model, &mut packets, PacketOp::Add(image));
        }

        IndexedWorld {
            nodes: (0..world.nodes.len()).map(|node| self.state(world, at, node)).collect(),
            vars: self.images.get(WorldPart::Vars(world.vars), &self.renamings, at),
            trace: self.images.get(WorldPart::Trace(world.trace), &self.renamings, at),
            remaining,
            packets,
        }
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        33 * self.images.known.capacity() as u64
    }
}
