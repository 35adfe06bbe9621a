//! Interchangeable nodes that mention each other in any way: in packets that name three of them, or in sets of pairs.
//!
//! A part of a world that mentions several of these nodes is a *tie*. Its hash is a function of the names of the nodes, which may be any
//! numbers. If all nodes have different colours (`colours`), the hashes of the ties under these colours as names determine the world up to a
//! renaming. So no part is ever renamed.

use super::colours::{Class, NODES_MAX, Structure, colours_of};
use std::array::from_fn;
use verdi_machine::splitmix64;

/// A part of a world, or an element of one of its sets, that mentions several interchangeable nodes.
#[derive(Clone, Debug)]
pub(super) struct Tie {
    /// Its hash if all of them have the same name.
    rest: u64,
    /// Each node with the hash of the places at which it is mentioned.
    places: Box<[(usize, u64)]>,
    /// These nodes, a bit for each.
    nodes: u32,
    inner: Box<[Tie]>,
}

impl Tie {
    /// `places` has the nodes of the inner ties too.
    pub(super) fn new(rest: u64, places: Box<[(usize, u64)]>, inner: Box<[Tie]>) -> Self {
        Self { rest, nodes: places.iter().fold(0, |all, (node, _)| all | 1 << node), places, inner }
    }

    /// Its hash if nodes have these names, which are odd.
    #[inline(always)]
    fn hash(&self, names: &[u64]) -> u64 {
        let places = self.places.iter().map(|(node, place)| place.wrapping_mul(names[*node]));
        let inner = if self.inner.is_empty() { 0 } else { self.hash_of_inner(names) };
        splitmix64(places.fold(self.rest.wrapping_add(inner), u64::wrapping_add))
    }

    fn hash_of_inner(&self, names: &[u64]) -> u64 {
        self.inner.iter().fold(0, |sum, tie| tie.hash(names).wrapping_add(sum))
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> usize {
        size_of::<Self>() + size_of_val(&*self.places) + self.inner.iter().map(Self::bytes).sum::<usize>()
    }
}

/// The ties of a world.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ties<'t> {
    pub(super) all: &'t [Tie],
    /// Their positions among all.
    pub(super) of_world: &'t [u32],
}

impl Ties<'_> {
    /// The class of the world, which has these columns.
    pub(super) fn class(self, columns: &[u64]) -> Class {
        match columns.len() {
            ..=6 => self.class_with(colours_of::<6>(columns)).0,
            7..=9 => self.class_with(colours_of::<9>(columns)).0,
            _ => self.class_with(colours_of::<NODES_MAX>(columns)).0,
        }
    }

    /// The sum of the hashes of those that mention any of some nodes.
    #[inline(never)]
    fn hash(self, nodes: u32, names: &[u64]) -> u64 {
        let ties = self.of_world.iter().map(|at| &self.all[*at as usize]);
        ties.filter(|tie| tie.nodes & nodes != 0).fold(0, |sum, tie| tie.hash(names).wrapping_add(sum))
    }
}

fn name(colour: u64) -> u64 {
    splitmix64(colour) | 1
}

impl<const N: usize> Structure<N> for Ties<'_> {
    fn are_twins(self, first: usize, second: usize) -> bool {
        let (mut names, both) = (from_fn::<_, N, _>(|node| name(node as u64 + 1)), 1 << first | 1 << second);
        let before = self.hash(both, &names);
        names.swap(first, second);
        self.hash(both, &names) == before
    }

    fn refine(self, colours: &mut [u64; N]) {
        let names = colours.map(name);
        for (node, colour) in colours.iter_mut().enumerate() {
            let mut marked = names;
            marked[node] = name(!*colour);
            *colour = splitmix64(colour.wrapping_add(self.hash(1 << node, &marked)));
        }
    }

    fn fingerprint(self, colours: [u64; N]) -> u64 {
        // It does not matter which twin gets which name.
        let rank = |node: usize| colours[..node].iter().filter(|other| **other == colours[node]).count();
        let names: [u64; N] = from_fn(|node| name(colours[node].wrapping_add(rank(node) as u64)));
        names.into_iter().fold(self.hash(u32::MAX, &names), u64::wrapping_add)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustc_hash::FxHashMap;

    /// A set of nodes, or a list if it `is_ordered`.
    fn tie(nodes: &[usize], is_ordered: bool) -> Tie {
        let place = |at: usize| splitmix64(if is_ordered { at as u64 + 2 } else { 1 });
        Tie::new(3, nodes.iter().enumerate().map(|(at, node)| (*node, place(at))).collect(), Box::default())
    }

    /// The number of classes of the subsets of some ties. Asserts that each has as many members as its automorphisms say.
    fn count_classes(nodes: usize, all: &[Tie]) -> usize {
        let mut sizes = FxHashMap::<(u64, u64), u64>::default();
        for subset in 0..1_u32 << all.len() {
            let of_world: Vec<u32> = (0..all.len() as u32).filter(|at| subset >> at & 1 == 1).collect();
            let class = Ties { all, of_world: &of_world }.class(&vec![splitmix64(7); nodes]);
            *sizes.entry((class.fingerprint, class.automorphisms)).or_default() += 1;
        }
        let renamings: u64 = (1..=nodes as u64).product();
        assert!(sizes.iter().all(|((_, automorphisms), size)| automorphisms * size == renamings));
        sizes.len()
    }

    #[test]
    fn there_are_as_many_classes_as_structures_without_names() {
        let below = |nodes: usize| (0..nodes).flat_map(|one| (0..one).map(move |other| (one, other)));
        let triples =
            below(5).flat_map(|(one, other)| (0..other).map(move |last| tie(&[one, other, last], false)));
        assert_eq!(count_classes(5, &triples.collect::<Vec<_>>()), 34);
        let pairs = |nodes: usize| (0..nodes * nodes).map(move |at| tie(&[at / nodes, at % nodes], true));
        assert_eq!(count_classes(3, &pairs(3).collect::<Vec<_>>()), 104);
        assert_eq!(count_classes(4, &pairs(4).collect::<Vec<_>>()), 3044);
    }
}
