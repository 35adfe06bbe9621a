//! How the state of a node lies in words.

use crate::shared::Shared;
use verdi_core::{Durability, FieldId, KindId, Value};
use verdi_machine::NodeState;

/// The layout of the states of a kind of node.
pub(super) struct KindLayout {
    id: KindId,
    /// The number of words of the fields. After them follows a bit for each of the program's timers.
    fields: usize,
    timer_words: usize,
    /// The words of the volatile fields, as pairs of offset and length.
    volatile: Vec<(usize, usize)>,
}

impl KindLayout {
    pub(super) fn new(shared: &Shared, id: KindId) -> Self {
        let fields = shared.program.kinds[id].fields.iter();
        let volatile = fields.filter(|(_, field)| field.durability == Durability::Volatile);
        Self {
            id,
            fields: shared.fields_words(id),
            timer_words: shared.program.timers.len().div_ceil(64),
            volatile: volatile.map(|(field, _)| shared.field(id, field)).collect(),
        }
    }

    /// The size of a state in words.
    pub(super) fn width(&self) -> usize {
        self.fields + self.timer_words
    }

    /// Converts a state to words.
    pub(super) fn words(&self, shared: &Shared, state: &NodeState) -> Vec<u64> {
        let mut words = Vec::with_capacity(self.width());
        for (field, info) in &shared.program.kinds[self.id].fields {
            shared.push_words(info.ty, state.field(field), &mut words);
        }
        words.resize(self.width(), 0);
        state.armed().iter().for_each(|timer| self.arm(&mut words, u64::from(*timer)));
        words
    }

    /// Converts words to a state.
    pub(super) fn value(&self, shared: &Shared, words: &[u64]) -> NodeState {
        let fields = shared.program.kinds[self.id].fields.keys();
        NodeState::new(fields.map(|id| self.field(shared, words, id)).collect(), self.armed(words).collect())
    }

    /// Converts the words of one field of a state.
    pub(super) fn field(&self, shared: &Shared, words: &[u64], id: FieldId) -> Value {
        let (from, count) = shared.field(self.id, id);
        // SAFETY: these are the words of this field; see `indexed`.
        unsafe { shared.to_value(shared.program.kinds[self.id].fields[id].ty, &words[from..from + count]) }
    }

    /// Resets the volatile fields to those of a fresh state, and disarms all timers.
    pub(super) fn crash(&self, words: &mut [u64], fresh: &[u64]) {
        for (from, count) in &self.volatile {
            words[*from..from + count].copy_from_slice(&fresh[*from..from + count]);
        }
        words[self.fields..].fill(0);
    }

    /// The armed timers, ascending.
    pub(super) fn armed(&self, words: &[u64]) -> impl Iterator<Item = u32> {
        let bits = words[self.fields..].iter().zip(0..);
        bits.flat_map(|(word, at)| {
            (0..64).filter(move |bit| word >> bit & 1 == 1).map(move |bit| at * 64 + bit)
        })
    }

    pub(super) fn arm(&self, words: &mut [u64], timer: u64) {
        words[self.fields + timer as usize / 64] |= 1 << (timer % 64);
    }

    pub(super) fn disarm(&self, words: &mut [u64], timer: u64) {
        words[self.fields + timer as usize / 64] &= !(1 << (timer % 64));
    }
}
