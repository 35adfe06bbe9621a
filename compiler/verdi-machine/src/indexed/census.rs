//! Counts how many of some worlds would be left without each of their components. It compares hashes, so the counts are only for advice.

use super::{IndexedMachine, IndexedWorld};
use crate::hash_words;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use std::collections::BTreeMap;
use std::hash::BuildHasher;
use verdi_core::{FieldId, KindId, PacketStore, VarId};

/// Something in which worlds differ, as the program names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Component {
    /// The packets whose message has this constructor.
    Packets(u32),
    /// A field, at all nodes of a kind.
    Field(KindId, FieldId),
    /// A variable of the network.
    Var(VarId),
    /// The remaining firings of the bound at this position.
    Bound(usize),
    /// The history and the states of the observers.
    Trace,
}

impl IndexedMachine<'_> {
    /// For each component, how many of some worlds differ in more than that.
    pub fn census(&self, worlds: &[IndexedWorld]) -> Vec<(Component, usize)> {
        let program = self.machine.program();
        let (mut of_states, mut totals) = (FxHashMap::default(), Vec::with_capacity(worlds.len()));
        // By component and world: what it adds to the hash of the world.
        let mut parts: BTreeMap<Component, Vec<u64>> = BTreeMap::new();
        let sizes = program.bounds.iter().map(|bound| if bound.per_node { program.nodes.len() } else { 1 });
        let bounds: Vec<usize> =
            sizes.enumerate().flat_map(|(at, size)| std::iter::repeat_n(at, size)).collect();
        for (number, world) in worlds.iter().enumerate() {
            let mut total = 0_u64;
            let mut add = |component: Option<Component>, hash: u64| {
                let hash = hash_words([FxBuildHasher.hash_one(component), hash]);
                total = total.wrapping_add(hash);
                if let Some(component) = component {
                    let part = &mut parts.entry(component).or_insert_with(|| vec![0; worlds.len()])[number];
                    *part = part.wrapping_add(hash);
                }
            };
            for (node, &state) in (0..).zip(&world.nodes) {
                let hashes = of_states.entry((node, state)).or_insert_with(|| self.state_hashes(node, state));
                hashes.iter().for_each(|(component, hash)| add(*component, *hash));
            }
            // In queues, the order of the packets of one sort counts.
            let mut earlier: FxHashMap<u32, u64> = FxHashMap::default();
            for packet in &world.packets {
                let tag = self.packets.get(*packet).fields()[2].tag();
                let position = earlier.entry(tag).or_default();
                add(Some(Component::Packets(tag)), hash_words([u64::from(*packet), *position]));
                *position += u64::from(self.shape.packets == PacketStore::Fifo);
            }
            for (var, value) in program.network.vars.keys().zip(self.vars.get(world.vars).iter()) {
                add(Some(Component::Var(var)), FxBuildHasher.hash_one(value));
            }
            for ((counter, remaining), bound) in (0..).zip(&world.remaining).zip(&bounds) {
                add(Some(Component::Bound(*bound)), hash_words([counter, u64::from(*remaining)]));
            }
            add(Some(Component::Trace), world.trace.into());
            totals.push(total);
        }
        let left = |parts: &[u64]| {
            totals
                .iter()
                .zip(parts)
                .map(|(total, part)| total.wrapping_sub(*part))
                .collect::<FxHashSet<_>>()
                .len()
        };
        parts.iter().map(|(component, parts)| (*component, left(parts))).collect()
    }

    /// The hashes of the fields of a state, and of its timers.
    fn state_hashes(&self, node: u32, state: u32) -> Vec<(Option<Component>, u64)> {
        let (program, state) = (self.machine.program(), self.state(node, state));
        let kind = KindId::from_u32(self.shape.kinds[node as usize]);
        let fields = program.kinds[kind].fields.keys();
        let fields = fields.map(|field| {
            (Some(Component::Field(kind, field)), FxBuildHasher.hash_one((node, state.field(field))))
        });
        fields.chain([(None, FxBuildHasher.hash_one((node, state.armed())))]).collect()
    }
}
