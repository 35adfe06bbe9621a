//! Sets of bags of packets, as zero-suppressed decision diagrams (Minato, 1993) in which a packet may stand below itself.
//!
//! Packets with larger ids are nearer to the root. These were sent later, so most steps change only the top of a diagram.

use rustc_hash::FxHashMap;

/// A set of bags. Equal sets are equal numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) struct Bags(u32);

impl Bags {
    /// No bag.
    pub(super) const NONE: Self = Self(0);
    /// Only the empty bag.
    pub(super) const EMPTY_BAG: Self = Self(1);
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Node {
    /// The largest packet in any of the bags, plus one; 0 if there is none.
    top: u32,
    /// The bags that do not have it.
    without: Bags,
    /// The others, each with one copy less.
    with: Bags,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operation {
    Union,
    Difference,
    Take,
    Add,
}

/// An operation with its operands.
type Call = (Operation, Bags, u32);

/// The least and the most results that are remembered.
const RESULTS_MIN: usize = 1 << 10;
const RESULTS_MAX: usize = 1 << 22;

/// All sets of a search. They share their nodes.
#[derive(Debug)]
pub(super) struct Diagram {
    nodes: Vec<Node>,
    /// By node: the number of bags, or `u64::MAX` if there are more.
    counts: Vec<u64>,
    heights: Vec<u32>,
    /// By node: the last call of [`Self::packets`] that met it. `walks` counts these calls.
    last_walk: Vec<u32>,
    walks: u32,
    ids: FxHashMap<Node, Bags>,
    /// Recent results. The length is a power of two.
    results: Vec<Option<(Call, Bags)>>,
    /// The longest path of any set. Operations recurse up to twice as deep.
    pub(super) height: u32,
    /// How many results had to be computed.
    pub(super) work: u64,
}

impl Diagram {
    pub(super) fn new() -> Self {
        Self {
            nodes: vec![Node::default(); 2],
            counts: vec![0, 1],
            heights: vec![0; 2],
            last_walk: Vec::new(),
            walks: 0,
            ids: FxHashMap::default(),
            results: vec![None; RESULTS_MIN],
            height: 0,
            work: 0,
        }
    }

    pub(super) fn nodes(&self) -> u64 {
        self.nodes.len() as u64
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        (self.nodes.capacity() * 28 + self.ids.capacity() * 20 + self.results.len() * 16) as u64
    }

    pub(super) fn count(&self, bags: Bags) -> u64 {
        self.counts[bags.0 as usize]
    }

    fn node(&self, bags: Bags) -> Node {
        self.nodes[bags.0 as usize]
    }

    /// The bags without the packet `top`, and those with it. No larger packet may be in any of them.
    fn split(&self, bags: Bags, top: u32) -> (Bags, Bags) {
        let node = self.node(bags);
        if node.top == top { (node.without, node.with) } else { (bags, Bags::NONE) }
    }

    fn join(&mut self, top: u32, without: Bags, with: Bags) -> Bags {
        if with == Bags::NONE {
            return without;
        }
        let (node, next) = (Node { top, without, with }, Bags(self.nodes.len() as u32));
        let bags = *self.ids.entry(node).or_insert(next);
        if bags == next {
            let height = 1 + self.heights[without.0 as usize].max(self.heights[with.0 as usize]);
            self.nodes.push(node);
            self.counts.push(self.count(without).saturating_add(self.count(with)));
            self.heights.push(height);
            self.height = self.height.max(height);
            if 2 * self.nodes.len() > self.results.len() && self.results.len() < RESULTS_MAX {
                // Each result is then in both places at which it may be looked for.
                self.results.extend_from_within(..);
            }
        }
        bags
    }

    #[inline(always)]
    fn remembered(&mut self, call: Call, compute: impl FnOnce(&mut Self) -> Bags) -> Bags {
        let (operation, bags, other) = call;
        let operands = (u64::from(bags.0) << 30 ^ u64::from(other)) << 2 | operation as u64;
        let hash = (operands.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40) as usize;
        if let Some((known, result)) = self.results[hash & (self.results.len() - 1)]
            && known == call
        {
            return result;
        }
        self.work += 1;
        let result = compute(self);
        let at = hash & (self.results.len() - 1);
        self.results[at] = Some((call, result));
        result
    }

    /// Applies an operation to the bags of two sets without their largest packet, and to those with it.
    #[inline(never)]
    fn in_halves(&mut self, a: Bags, b: Bags, apply: impl Fn(&mut Self, Bags, Bags) -> Bags) -> Bags {
        let top = self.node(a).top.max(self.node(b).top);
        let (a, b) = (self.split(a, top), self.split(b, top));
        let (without, with) = (apply(self, a.0, b.0), apply(self, a.1, b.1));
        self.join(top, without, with)
    }

    #[inline]
    pub(super) fn union(&mut self, a: Bags, b: Bags) -> Bags {
        let (a, b) = (a.min(b), a.max(b));
        if a == Bags::NONE || a == b {
            return b;
        }
        self.remembered((Operation::Union, a, b.0), |this| this.in_halves(a, b, Self::union))
    }

    pub(super) fn difference(&mut self, a: Bags, b: Bags) -> Bags {
        if a == b {
            return Bags::NONE;
        }
        if a == Bags::NONE || b == Bags::NONE {
            return a;
        }
        self.remembered((Operation::Difference, a, b.0), |this| this.in_halves(a, b, Self::difference))
    }

    /// The bags that have a packet, each with one copy less.
    pub(super) fn take(&mut self, bags: Bags, packet: u32) -> Bags {
        let node = self.node(bags);
        if node.top <= packet + 1 {
            return self.split(bags, packet + 1).1;
        }
        self.remembered((Operation::Take, bags, packet), |this| {
            let (without, with) = (this.take(node.without, packet), this.take(node.with, packet));
            this.join(node.top, without, with)
        })
    }

    /// Each bag with one more copy of a packet.
    pub(super) fn add(&mut self, bags: Bags, packet: u32) -> Bags {
        let node = self.node(bags);
        if node.top <= packet + 1 {
            return self.join(packet + 1, Bags::NONE, bags);
        }
        self.remembered((Operation::Add, bags, packet), |this| {
            let (without, with) = (this.add(node.without, packet), this.add(node.with, packet));
            this.join(node.top, without, with)
        })
    }

    /// Each bag with more packets.
    pub(super) fn add_all(&mut self, bags: Bags, packets: &[u32]) -> Bags {
        packets.iter().fold(bags, |bags, packet| self.add(bags, *packet))
    }

    /// The packets that are in any of the bags, ascending.
    pub(super) fn packets(&mut self, bags: Bags) -> Vec<u32> {
        self.walks += 1;
        self.last_walk.resize(self.nodes.len(), 0);
        let (mut packets, mut open) = (Vec::with_capacity(64), Vec::with_capacity(64));
        open.push(bags);
        while let Some(mut bags) = open.pop() {
            while bags > Bags::EMPTY_BAG
                && std::mem::replace(&mut self.last_walk[bags.0 as usize], self.walks) != self.walks
            {
                let node = self.node(bags);
                packets.push(node.top - 1);
                open.push(node.with);
                bags = node.without;
            }
        }
        packets.sort_unstable();
        packets.dedup();
        packets
    }

    /// A set with only one of the bags, if there are any.
    pub(super) fn one_of(&mut self, bags: Bags) -> Bags {
        match self.node(bags) {
            Node { top: 0, .. } => bags,
            Node { top, without: Bags::NONE, with } => {
                let with = self.one_of(with);
                self.join(top, Bags::NONE, with)
            }
            Node { without, .. } => self.one_of(without),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use std::collections::BTreeSet;

    fn sets() -> impl Strategy<Value = BTreeSet<Vec<u32>>> {
        let sorted = |mut bag: Vec<u32>| {
            bag.sort_unstable();
            bag
        };
        btree_set(vec(0..4_u32, 0..4).prop_map(sorted), 0..12)
    }

    fn of(diagram: &mut Diagram, bags: impl IntoIterator<Item = impl AsRef<[u32]>>) -> Bags {
        bags.into_iter().fold(Bags::NONE, |all, bag| {
            let one = diagram.add_all(Bags::EMPTY_BAG, bag.as_ref());
            diagram.union(all, one)
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn operations_are_those_of_sets(a in sets(), b in sets(), packet in 0..4_u32) {
            let diagram = &mut Diagram::new();
            let (one, other) = (of(diagram, &a), of(diagram, &b));
            prop_assert_eq!(diagram.count(one), a.len() as u64);
            prop_assert_eq!(diagram.union(one, other), of(diagram, &a | &b));
            prop_assert_eq!(diagram.difference(one, other), of(diagram, &a - &b));
            let added = a.iter().map(|bag| [&[packet], &bag[..]].concat());
            prop_assert_eq!(diagram.add(one, packet), of(diagram, added));
            let taken = a.iter().filter_map(|bag| {
                let at = bag.iter().position(|it| *it == packet)?;
                Some([&bag[..at], &bag[at + 1..]].concat())
            });
            prop_assert_eq!(diagram.take(one, packet), of(diagram, taken));
            prop_assert!(diagram.packets(one).iter().eq(a.iter().flatten().collect::<BTreeSet<_>>()));
            let chosen = diagram.one_of(one);
            let rest = diagram.difference(one, chosen);
            prop_assert_eq!(diagram.count(rest), a.len().saturating_sub(1) as u64);
        }
    }
}
