//! The renamings under which the guard repeats questions.

use rustc_hash::FxHashMap;
use std::hash::Hash;
use std::sync::{PoisonError, RwLock};

/// The node at which a firing causes an event, if it does.
type Target = Option<u32>;

/// A permutation of the nodes, with the renamed ids that take long to compute.
#[derive(Default)]
pub(super) struct Renaming {
    /// By node: its new name.
    pub(super) names: Vec<u32>,
    /// By new name: the node.
    pub(super) inverse: Vec<u32>,
    /// By kind and state.
    pub(super) states: Cache<(u32, u32), u32>,
    pub(super) choices: Cache<u32, u32>,
    /// By firing: its own target, and the renamed firing with its target.
    pub(super) firings: Cache<u32, (Target, (u32, Target))>,
}

impl Renaming {
    /// The renaming that gives the nodes of a group other names.
    fn new(nodes: usize, group: &[u32], renamed: &[u32]) -> Self {
        let mut names: Vec<u32> = (0..nodes as u32).collect();
        let mut inverse = names.clone();
        for (node, name) in group.iter().zip(renamed) {
            (names[*node as usize], inverse[*name as usize]) = (*name, *node);
        }
        Self { names, inverse, ..Self::default() }
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.states.bytes() + self.choices.bytes() + self.firings.bytes()
    }
}

/// For each group: its rotations, which bring every node to every position; its reversal, which turns every pair around; and the exchange
/// of its first two nodes, which generates all renamings together with a rotation.
pub(super) fn renamings(nodes: usize, groups: &[Vec<u32>]) -> Vec<Renaming> {
    let of_group = |group: &Vec<u32>| {
        let mut orders: Vec<Vec<u32>> =
            (1..group.len()).map(|by| [&group[by..], &group[..by]].concat()).collect();
        if let [first, second, rest @ ..] = &group[..]
            && !rest.is_empty()
        {
            orders.push(group.iter().rev().copied().collect());
            orders.push([&[*second, *first], rest].concat());
        }
        orders.iter().map(|order| Renaming::new(nodes, group, order)).collect::<Vec<_>>()
    };
    groups.iter().flat_map(of_group).collect()
}

/// The results of a function, for all threads.
#[derive(Default)]
pub(super) struct Cache<K, V>(RwLock<FxHashMap<K, V>>);

impl<K: Eq + Hash, V: Copy> Cache<K, V> {
    pub(super) fn get_or(&self, key: K, compute: impl FnOnce() -> V) -> V {
        let known = self.0.read().unwrap_or_else(PoisonError::into_inner).get(&key).copied();
        known.unwrap_or_else(|| {
            let value = compute();
            self.0.write().unwrap_or_else(PoisonError::into_inner).insert(key, value);
            value
        })
    }

    fn bytes(&self) -> u64 {
        (self.0.read().unwrap_or_else(PoisonError::into_inner).capacity() * (size_of::<(K, V)>() + 1)) as u64
    }
}
