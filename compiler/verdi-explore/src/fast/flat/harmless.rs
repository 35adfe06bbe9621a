use super::record::RecordLayout;
use crate::recent_results::RecentResults;
use verdi_machine::Shape;

/// What properties read of recent worlds in which nothing was found. One lookup here is faster than one for each predicate.
#[derive(Debug)]
pub(super) struct Harmless {
    /// The words of a record that any predicate reads. `None` if one reads packets, or if there are too many for a key.
    reads: Option<Vec<usize>>,
    /// The bits of each of them in a key.
    bits: u32,
    keys: RecentResults<u128, ()>,
}

/// The fewest bits that an id has in a key.
const BITS_MIN: usize = 8;

impl Harmless {
    pub(super) fn new(shape: &Shape) -> Self {
        let (layout, predicates) = (RecordLayout::new(shape), shape.predicates.iter());
        let mut reads = Vec::new();
        for predicate in predicates.clone() {
            reads.extend(predicate.nodes.iter().map(|node| layout.node(*node as usize)));
            reads.extend(predicate.vars.then(|| layout.vars()));
            reads.extend(predicate.trace.then(|| layout.trace()));
        }
        reads.sort_unstable();
        reads.dedup();
        let reads_packets = predicates.clone().any(|predicate| predicate.packets);
        let fits = (1..=u128::BITS as usize / BITS_MIN).contains(&reads.len());
        let bits = (u128::BITS / reads.len().max(1) as u32).min(u32::BITS - 1);
        Self { bits, reads: (fits && !reads_packets).then_some(reads), keys: RecentResults::default() }
    }

    /// What properties read of a world, if that fits into a key.
    #[inline]
    pub(super) fn key(&self, record: &[u32]) -> Option<u128> {
        let reads = self.reads.as_ref()?;
        let bits = self.bits % u32::BITS;
        let add =
            |(key, all): (u128, u32), at: &usize| (key << bits | u128::from(record[*at]), all | record[*at]);
        let (key, all) = reads.iter().fold((0, 0), add);
        (all >> bits == 0).then_some(key)
    }

    #[inline]
    pub(super) fn contains(&self, key: u128) -> bool {
        self.keys.contains(key)
    }

    pub(super) fn insert(&mut self, key: u128) {
        self.keys.insert(key, ());
    }
}
