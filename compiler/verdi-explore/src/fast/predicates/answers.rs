use super::WorldView;
use rustc_hash::FxHashMap;
use std::ops::Range;
use verdi_machine::{Fault, IndexedModel, Predicate};

/// The remembered answers of a predicate.
///
/// The key of an answer is a word: the class of each node's state, as far as the predicate distinguishes states
/// ([`IndexedModel::projection`]), the variables, and the number of packets. Predicates that read traces, or more of the packets,
/// have no keys.
#[derive(Debug)]
pub(in crate::fast) struct AnswerCache {
    predicate: Predicate,
    /// The groups that contain nodes the predicate reads, each with the positions of these nodes in the predicate.
    groups: Vec<(usize, Range<usize>)>,
    /// For each of these groups, by joint state, what it contributes to a key; or [`UNKNOWN`].
    key_parts: Vec<Vec<u64>>,
    /// The number of bits for each class, and for each of the other numbers.
    bits: u32,
    /// The answers to small keys: 0 for unknown, 1 for false, 2 for true.
    small: Vec<u8>,
    large: FxHashMap<u64, bool>,
}

/// The maximum size in bits of keys that index an array.
const SMALL_KEY_BITS: u32 = 18;

/// The answers to other keys are forgotten when there are so many. A predicate that distinguishes most worlds would fill the memory.
const LARGE_MAX: usize = 3 << 19;

/// No key has all bits set, because classes never come near `u32::MAX`.
const UNKNOWN: u64 = u64::MAX;

impl AnswerCache {
    pub(in crate::fast) fn new(predicate: &Predicate) -> Self {
        let (groups, key_parts) = (Vec::new(), Vec::new());
        Self {
            predicate: predicate.clone(),
            groups,
            key_parts,
            bits: 1,
            small: Vec::new(),
            large: FxHashMap::default(),
        }
    }

    /// Sets the groups of nodes: `group_of` is the group of each node.
    pub(in crate::fast) fn set_groups(&mut self, group_of: &[usize]) {
        self.groups.clear();
        for (slot, node) in self.predicate.nodes.iter().enumerate() {
            let group = group_of[*node as usize];
            match self.groups.last_mut() {
                Some((last, slots)) if *last == group => slots.end = slot + 1,
                _ => self.groups.push((group, slot..slot + 1)),
            }
        }
        self.key_parts = vec![Vec::new(); self.groups.len()];
    }

    /// Equal keys mean equal inputs as long as this number is the same.
    pub(in crate::fast) fn key_format(&self) -> u32 {
        self.bits
    }

    fn slots(&self) -> u32 {
        self.predicate.nodes.len() as u32 + u32::from(self.predicate.vars) + u32::from(self.predicate.packets)
    }

    /// The key of a world; `None` if there is none, or if it does not fit into a word. `id` is the number of the predicate.
    #[inline]
    pub(in crate::fast) fn key(
        &mut self,
        id: u32,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) -> Option<u64> {
        if self.predicate.packet_contents || self.predicate.trace || self.bits * self.slots() >= u64::BITS {
            return None;
        }
        let mut key = 0;
        for (at, (group, _)) in self.groups.iter().enumerate() {
            match self.key_parts[at].get(view.joint(*group) as usize) {
                Some(key_parts) if *key_parts != UNKNOWN => key |= key_parts,
                _ => return self.learn_classes(id, model, view),
            }
        }
        if self.predicate.vars {
            if view.vars() >> self.bits > 0 {
                return self.learn_classes(id, model, view);
            }
            key |= u64::from(view.vars()) << (self.bits * self.predicate.nodes.len() as u32);
        }
        if self.predicate.packets {
            let count = view.packet_count();
            if count >> self.bits > 0 {
                return self.learn_classes(id, model, view);
            }
            key |= u64::from(count) << (self.bits * (self.slots() - 1));
        }
        Some(key)
    }

    /// Computes what the groups of a world contribute to a key. If a class does not fit, all keys get wider.
    #[cold]
    fn learn_classes(&mut self, id: u32, model: &dyn IndexedModel, view: &impl WorldView) -> Option<u64> {
        let classes: Vec<u32> =
            self.predicate.nodes.iter().map(|node| model.projection(id, *node, view.state(*node))).collect();
        let all = classes.iter().fold(0, |all, class| all | class);
        let all = all | if self.predicate.vars { view.vars() } else { 0 };
        let all = all | if self.predicate.packets { view.packet_count() } else { 0 };
        if all >> self.bits > 0 {
            self.bits = u32::BITS - all.leading_zeros();
            self.small.clear();
            self.large.clear();
            self.key_parts.iter_mut().for_each(Vec::clear);
        }
        if self.bits * self.slots() >= u64::BITS {
            return None;
        }
        for (at, (group, slots)) in self.groups.iter().enumerate() {
            let joint = view.joint(*group) as usize;
            let key_parts = &mut self.key_parts[at];
            if joint >= key_parts.len() {
                key_parts.resize((joint + 1).next_power_of_two(), UNKNOWN);
            }
            let bits = self.bits;
            key_parts[joint] =
                slots.clone().fold(0, |key, slot| key | u64::from(classes[slot]) << (bits * slot as u32));
        }
        self.key(id, model, view)
    }

    #[inline]
    fn get(&self, key: u64) -> Option<bool> {
        if self.bits * self.slots() > SMALL_KEY_BITS {
            return self.large.get(&key).copied();
        }
        match self.small.get(key as usize) {
            None | Some(0) => None,
            Some(answer) => Some(*answer == 2),
        }
    }

    fn set(&mut self, key: u64, answer: bool) {
        let bits = self.bits * self.slots();
        if bits > SMALL_KEY_BITS {
            if self.large.len() >= LARGE_MAX {
                self.large.clear();
            }
            self.large.insert(key, answer);
            return;
        }
        self.small.resize(1 << bits, 0);
        self.small[key as usize] = 1 + u8::from(answer);
    }

    /// The approximate size in bytes.
    pub(in crate::fast) fn bytes(&self) -> u64 {
        let key_parts: usize = self.key_parts.iter().map(|key_parts| key_parts.capacity() * 8).sum();
        (self.small.capacity() + self.large.capacity() * 18 + key_parts) as u64
    }

    pub(super) fn evaluate(
        &mut self,
        id: usize,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) -> Result<bool, Fault> {
        let id = id as u32;
        let Some(key) = self.key(id, model, view) else { return model.evaluate(id, &view.indexed()) };
        if let Some(answer) = self.get(key) {
            return Ok(answer);
        }
        let answer = model.evaluate(id, &view.indexed())?;
        self.set(key, answer);
        Ok(answer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_take_a_limited_amount_of_memory() {
        let (vars, packets, packet_contents, trace, faults) = Default::default();
        let predicate =
            Predicate { property: None, nodes: vec![0], vars, packets, packet_contents, trace, faults };
        let mut cache = AnswerCache { bits: 30, ..AnswerCache::new(&predicate) };
        for key in 0..3 * LARGE_MAX as u64 {
            cache.set(key, key % 3 == 0);
            assert_eq!(cache.get(key), Some(key % 3 == 0));
        }
        assert!(cache.bytes() < 40 << 20, "{} bytes", cache.bytes());
    }
}
