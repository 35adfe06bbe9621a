//! All renamings of interchangeable nodes, for nodes that mention each other.

use crate::renaming_count;
use verdi_machine::IndexedModel;

/// The maximum number of renamings. Beyond it, fewer nodes are treated as interchangeable.
const RENAMINGS_MAX: u64 = 720;

/// A group of renamings of nodes. Symmetry reduction treats worlds as one if a renaming turns one into the
/// other.
#[derive(Clone, Debug)]
pub(crate) struct Renamings {
    /// For each renaming, the new name of each node. The first one is the identity.
    pub(crate) nodes: Vec<Vec<u32>>,
    /// For each renaming, the new position of each counter.
    pub(crate) counters: Vec<Vec<u32>>,
}

impl Renamings {
    /// All combinations of permutations within groups of interchangeable nodes. If there are too many, the
    /// groups are divided: that is as sound, but treats fewer worlds as one.
    pub(crate) fn new(model: &dyn IndexedModel, groups: &[Vec<u32>]) -> Self {
        let of_nodes = model.counter_nodes();
        let mut max = groups.iter().map(Vec::len).max().unwrap_or(1);
        let blocks = loop {
            let blocks: Vec<&[u32]> = groups.iter().flat_map(|group| group.chunks(max.max(1))).collect();
            let count = renaming_count(blocks.iter().map(|block| block.len()));
            if count <= RENAMINGS_MAX || max <= 1 {
                break blocks;
            }
            max -= 1;
        };
        let mut nodes = vec![(0..model.shape().kinds.len() as u32).collect::<Vec<_>>()];
        for block in blocks {
            let orders = permutations(block);
            let each = |renaming: &Vec<u32>| {
                let with = |order: &Vec<u32>| {
                    let mut renaming = renaming.clone();
                    block.iter().zip(order).for_each(|(node, name)| renaming[*node as usize] = *name);
                    renaming
                };
                orders.iter().map(with).collect::<Vec<_>>()
            };
            nodes = nodes.iter().flat_map(each).collect();
        }
        let counters = nodes.iter().map(|renaming| {
            let image = |(counter, node): (u32, &Option<u32>)| match node {
                None => counter,
                Some(node) => counter - node + renaming[*node as usize],
            };
            (0..).zip(&of_nodes).map(image).collect()
        });
        Self { counters: counters.collect(), nodes }
    }

    /// The number of worlds in the class of one with these sums: each of them results from as many renamings as leave this one as it is.
    pub(super) fn class_size(sums: &[u64]) -> u64 {
        (sums.len() / sums.iter().filter(|sum| **sum == sums[0]).count()) as u64
    }

    /// The number of renamings.
    pub(super) fn len(&self) -> usize {
        self.nodes.len()
    }
}

/// Every order of some items. The first one is the given order.
pub(super) fn permutations(items: &[u32]) -> Vec<Vec<u32>> {
    let mut orders = vec![Vec::new()];
    for _ in items {
        let longer = |order: &Vec<u32>| {
            let remaining = items.iter().filter(|item| !order.contains(item));
            remaining.map(|item| order.iter().copied().chain([*item]).collect()).collect::<Vec<Vec<u32>>>()
        };
        orders = orders.iter().flat_map(longer).collect();
    }
    orders
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn permutations_begin_with_the_order_there_is() {
        let orders = permutations(&[4, 5, 6]);
        assert_eq!(orders.len(), 6);
        assert_eq!(orders[0], [4, 5, 6]);
        let mut distinct = orders.clone();
        distinct.sort();
        distinct.dedup();
        assert_eq!(distinct.len(), 6);
    }
}
