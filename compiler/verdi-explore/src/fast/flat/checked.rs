use super::record::RecordLayout;
use crate::recent_results::RecentResults;
use verdi_machine::Shape;

/// What properties read of recent worlds in which nothing was found. One lookup here is faster than one for each predicate.
#[derive(Debug)]
pub(super) struct CheckedWorlds {
    /// The words of a record that any predicate reads, in pairs. `None` if one reads packets, or if there are too many for a key.
    reads: Option<Vec<[usize; 2]>>,
    /// The bits of each of them in a key.
    bits: u32,
    keys: RecentResults<Key, ()>,
}

/// Some ids, half of them in each word.
type Key = (u64, u64);

/// The fewest bits that an id has in a key.
const BITS_MIN: usize = 8;

impl CheckedWorlds {
    pub(super) fn new(shape: &Shape) -> Self {
        let layout = RecordLayout::new(shape);
        let predicates = shape.predicates.iter().filter(|predicate| predicate.property.is_some());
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
        let bits = (u64::BITS / reads.len().max(1).div_ceil(2) as u32).min(u32::BITS - 1);
        // With an odd number, the first word is read twice.
        reads.extend(reads.first().copied().filter(|_| reads.len() % 2 == 1));
        let reads = reads.as_chunks().0.to_vec();
        Self { bits, reads: (fits && !reads_packets).then_some(reads), keys: RecentResults::default() }
    }

    /// What properties read of a world, if that fits into a key.
    #[inline(always)]
    pub(super) fn key(&self, record: &[u32]) -> Option<Key> {
        let (bits, mut key, mut all) = (self.bits % u32::BITS, (0, 0), 0);
        for pair in self.reads.as_ref()? {
            let [one, other] = pair.map(|at| record[at]);
            key = (key.0 << bits | u64::from(one), key.1 << bits | u64::from(other));
            all |= one | other;
        }
        (all >> bits == 0).then_some(key)
    }

    #[inline]
    pub(super) fn contains(&self, key: Key) -> bool {
        self.keys.contains(key)
    }

    pub(super) fn insert(&mut self, key: Key) {
        self.keys.insert(key, ());
    }
}
