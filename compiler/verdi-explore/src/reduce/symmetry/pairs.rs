//! Interchangeable nodes that mention each other in pairs, such as replicas that keep votes and send each other packets.
//!
//! Beside its column, each node has a *row* with one sum for each other node: of the packets between the two, and of the places at which
//! their states mention each other. Columns and rows are the colours of the vertices and edges of a graph, and two worlds are in one class
//! exactly if their graphs are isomorphic. If all nodes of equal colour are twins (`colours`), the colour of each
//! node, together with its row by the colours of the others, determines the graph.

use super::colours::{Class, NODES_MAX, Structure, colours_of};
use crate::bfs::word::mix;

/// The graph of a world with `N` nodes: its rows.
#[derive(Clone, Copy, Debug)]
struct Graph<'s, const N: usize>(&'s [[u64; N]; N]);

/// The class of a graph. `rows` follow each other. A node has 0 for itself, and its sum for another one determines that one's sum for it.
pub(super) fn class(columns: &[u64], rows: &[u64]) -> Class {
    // Loops of a known length take half the time.
    match columns.len() {
        ..=5 => class_within::<5>(columns, rows),
        6 => class_within::<6>(columns, rows),
        7 => class_within::<7>(columns, rows),
        8..=9 => class_within::<9>(columns, rows),
        _ => class_within::<NODES_MAX>(columns, rows),
    }
}

/// The same for at most `N` nodes. Missing ones have no edges.
fn class_within<const N: usize>(columns: &[u64], rows: &[u64]) -> Class {
    let colours = colours_of(columns);
    if let Ok(rows) = rows.as_chunks().0.try_into() {
        return Graph::<N>(rows).class_with(colours).0;
    }
    let mut padded = [[0; N]; N];
    for (padded, row) in padded.iter_mut().zip(rows.chunks(columns.len())) {
        padded[..row.len()].copy_from_slice(row);
    }
    Graph(&padded).class_with(colours).0
}

impl<const N: usize> Structure<N> for Graph<'_, N> {
    #[inline(always)]
    fn are_twins(self, first: usize, second: usize) -> bool {
        let (one, other) = (&self.0[first], &self.0[second]);
        // They always differ in the sums for each other, unless these are 0.
        let differences = one.iter().zip(other).filter(|(one, other)| one != other).count();
        one[second] == other[first] && differences == if one[second] == 0 { 0 } else { 2 }
    }

    #[inline(always)]
    fn refine(self, colours: &mut [u64; N]) {
        let weights = colours.map(|colour| mix(colour) | 1);
        for (colour, row) in colours.iter_mut().zip(self.0) {
            let weighted = row.iter().zip(&weights).map(|(sum, weight)| sum.wrapping_mul(*weight));
            *colour = mix(weighted.fold(*colour, u64::wrapping_add));
        }
    }

    #[inline(always)]
    fn fingerprint(self, mut colours: [u64; N]) -> u64 {
        self.refine(&mut colours);
        colours.into_iter().fold(0, u64::wrapping_add)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reduce::symmetry::renamings::permutations;
    use rustc_hash::FxHashMap;
    use verdi_machine::splitmix64;

    /// The class of a directed graph whose nodes have one colour.
    fn class_of(nodes: usize, has_edge: impl Fn(usize, usize) -> bool) -> Class {
        let sum = |from, to| match (from != to && has_edge(from, to), from != to && has_edge(to, from)) {
            (false, false) => 0,
            (there, back) => splitmix64(2 * u64::from(there) + u64::from(back)),
        };
        let rows: Vec<u64> = (0..nodes * nodes).map(|at| sum(at / nodes, at % nodes)).collect();
        class(&vec![splitmix64(7); nodes], &rows)
    }

    /// Asserts that each class has as many of some graphs as its automorphisms say, and returns the number of classes.
    fn count_classes(nodes: u64, graphs: impl Iterator<Item = Class>) -> usize {
        let mut sizes = FxHashMap::<(u64, u64), u64>::default();
        graphs.for_each(|class| *sizes.entry((class.fingerprint, class.automorphisms)).or_default() += 1);
        assert!(
            sizes
                .iter()
                .all(|((_, automorphisms), size)| automorphisms * size == (1..=nodes).product::<u64>())
        );
        sizes.len()
    }

    #[test]
    fn there_are_as_many_classes_as_graphs_without_names() {
        let directed = (0..1 << 12).map(|edges: u32| {
            class_of(4, |from, to| edges >> (3 * from + to - usize::from(to > from)) & 1 == 1)
        });
        assert_eq!(count_classes(4, directed), 218);
        let bit = |high: usize, low: usize| high * (high - 1) / 2 + low;
        let undirected = (0..1 << 15)
            .map(|edges: u32| class_of(6, |from, to| edges >> bit(from.max(to), from.min(to)) & 1 == 1));
        assert_eq!(count_classes(6, undirected), 156);
    }

    #[test]
    fn rings_that_colours_do_not_distinguish_are_classes() {
        let orders = permutations(&[0, 1, 2, 3, 4, 5, 6]);
        // One class for each way to write 7 as a sum.
        assert_eq!(
            count_classes(7, orders.iter().map(|next| class_of(7, |from, to| next[from] as usize == to))),
            15
        );
    }

    #[test]
    fn many_automorphisms_are_not_tried_one_by_one() {
        assert_eq!(class_of(16, |from, to| from + 8 == to).automorphisms, 40_320);
        assert_eq!(class_of(16, |from, to| from / 2 == to / 2).automorphisms, 40_320 << 8);
        assert_eq!(class_of(16, |_, _| true).automorphisms, (1..=16).product::<u64>());
    }
}
