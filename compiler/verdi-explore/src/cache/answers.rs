use super::sequences::Sequences;
use super::view::WorldView;
use rustc_hash::FxHashMap;
use std::ops::Range;
use verdi_machine::{Fault, IndexedModel, Predicate};

/// The remembered answers of a predicate.
///
/// The key of an answer is a word: the class of each node's state, as far as the predicate distinguishes states
/// ([`IndexedModel::projection`]), the variables, and the number of packets. If the predicate reads the trace, or more of the packets, the
/// key is a number for all that together. One that reads counters has no keys.
#[derive(Debug)]
pub(crate) struct AnswerCache {
    predicate: Predicate,
    /// The groups that contain nodes the predicate reads, each with the positions of these nodes in the predicate.
    groups: Vec<(usize, Range<usize>)>,
    /// For each of these groups, by joint state, what it contributes to a key; or [`UNKNOWN`].
    key_parts: Vec<Vec<u64>>,
    /// The number of bits for each class, and for each of the other numbers.
    bits: u32,
    /// Given if keys are such numbers.
    sequences: Option<Sequences>,
    /// See [`Self::key_format`].
    format: u32,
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
    /// Each node is a group of its own, until [`Self::set_groups`] is called.
    pub(crate) fn new(predicate: &Predicate) -> Self {
        let alone = |(slot, node): (usize, &u32)| (*node as usize, slot..slot + 1);
        Self {
            predicate: predicate.clone(),
            groups: predicate.nodes.iter().enumerate().map(alone).collect(),
            key_parts: vec![Vec::new(); predicate.nodes.len()],
            bits: 1,
            sequences: (predicate.packet_contents || predicate.trace).then(Sequences::default),
            format: 0,
            small: Vec::new(),
            large: FxHashMap::default(),
        }
    }

    /// Sets the groups of nodes: `group_of` is the group of each node.
    pub(crate) fn set_groups(&mut self, group_of: &[usize]) {
        self.groups.clear();
        for (slot, node) in self.predicate.nodes.iter().enumerate() {
            let group = group_of[*node as usize];
            match self.groups.last_mut() {
                Some((last, slots)) if *last == group => slots.end = slot + 1,
                _ => self.groups.push((group, slot..slot + 1)),
            }
        }
        self.key_parts = vec![Vec::new(); self.groups.len()];
        // The packets may be written in another way too.
        if self.sequences.is_some() {
            self.forget_answers();
        }
    }

    fn forget_answers(&mut self) {
        self.format += 1;
        self.small.clear();
        self.large.clear();
    }

    /// Equal keys mean equal inputs as long as this number is the same.
    pub(crate) fn key_format(&self) -> u32 {
        self.format
    }

    fn slots(&self) -> u32 {
        self.predicate.nodes.len() as u32 + u32::from(self.predicate.vars) + u32::from(self.counts_packets())
    }

    #[inline]
    fn counts_packets(&self) -> bool {
        self.predicate.packets && !self.predicate.packet_contents
    }

    /// The key of a world; `None` if there is none, or if it does not fit into a word. `id` is the number of the predicate.
    #[inline]
    pub(crate) fn key(&mut self, id: u32, model: &dyn IndexedModel, view: &impl WorldView) -> Option<u64> {
        if self.predicate.counters {
            return None;
        }
        let classes = self.classes(id, model, view)?;
        if self.sequences.is_none() { Some(classes) } else { self.number(classes, view).map(u64::from) }
    }

    fn number(&mut self, classes: u64, view: &impl WorldView) -> Option<u32> {
        if self.sequences.as_mut()?.make_room() {
            self.forget_answers();
        }
        self.sequences.as_mut()?.number(|words| {
            words.extend([classes as u32, (classes >> u32::BITS) as u32]);
            words.extend(self.predicate.trace.then(|| view.trace()));
            if self.predicate.packet_contents {
                view.write_packets(words);
            }
        })
    }

    /// The part of a key that is not about the trace or the contents of packets.
    #[inline]
    fn classes(&mut self, id: u32, model: &dyn IndexedModel, view: &impl WorldView) -> Option<u64> {
        if self.bits * self.slots() >= u64::BITS {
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
        if self.counts_packets() {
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
        let all = all | if self.counts_packets() { view.packet_count() } else { 0 };
        if all >> self.bits > 0 {
            self.bits = u32::BITS - all.leading_zeros();
            self.forget_answers();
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
        self.classes(id, model, view)
    }

    #[inline]
    fn has_large_keys(&self) -> bool {
        self.sequences.is_none() && self.bits * self.slots() > SMALL_KEY_BITS
    }

    #[inline]
    fn get(&self, key: u64) -> Option<bool> {
        if self.has_large_keys() {
            return self.large.get(&key).copied();
        }
        match self.small.get(key as usize) {
            None | Some(0) => None,
            Some(answer) => Some(*answer == 2),
        }
    }

    fn set(&mut self, key: u64, answer: bool) {
        if self.has_large_keys() {
            if self.large.len() >= LARGE_MAX {
                self.large.clear();
            }
            self.large.insert(key, answer);
            return;
        }
        self.small.resize(self.small.len().max(key as usize + 1), 0);
        self.small[key as usize] = 1 + u8::from(answer);
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let key_parts: usize = self.key_parts.iter().map(|key_parts| key_parts.capacity() * 8).sum();
        let sequences = self.sequences.as_ref().map_or(0, Sequences::bytes);
        (sequences + self.small.capacity() + self.large.capacity() * 18 + key_parts) as u64
    }

    pub(crate) fn evaluate(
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
        let (vars, packets, packet_contents, trace, counters, faults) = Default::default();
        let predicate = Predicate {
            property: None,
            nodes: vec![0],
            vars,
            packets,
            packet_contents,
            trace,
            counters,
            faults,
        };
        let mut cache = AnswerCache { bits: 30, ..AnswerCache::new(&predicate) };
        for key in 0..3 * LARGE_MAX as u64 {
            cache.set(key, key % 3 == 0);
            assert_eq!(cache.get(key), Some(key % 3 == 0));
        }
        assert!(cache.bytes() < 40 << 20, "{} bytes", cache.bytes());
    }
}
