//! The values of recently converted collections.
//!
//! A step changes few fields of a state, so most collections of a new state have been converted before.

use crate::heap::hash;
use std::sync::{Mutex, OnceLock};
use verdi_core::{TyId, Value};

const SLOTS: usize = 1 << 12;

/// Collections with more elements are not kept.
const ELEMENTS_MAX: usize = 64;

/// A value, with its type and word. Collections of different types share a word if their contents do.
type Slot = Mutex<Option<((TyId, u64), Value)>>;

/// A direct-mapped cache. No thread waits for a slot: it converts the collection itself instead.
#[derive(Default)]
pub(super) struct ValueCache(OnceLock<Box<[Slot]>>);

impl ValueCache {
    /// The value of a collection. It must be interned, so that its word never stands for other contents.
    pub(super) fn get_or(&self, ty: TyId, word: u64, convert: impl FnOnce() -> Value) -> Value {
        let slots = self.0.get_or_init(|| (0..SLOTS).map(|_| Slot::default()).collect());
        let at = hash(ty.as_u32().into(), &[word]) as usize % SLOTS;
        let Ok(mut slot) = slots[at].try_lock() else { return convert() };
        if let Some((key, value)) = &*slot
            && *key == (ty, word)
        {
            return value.clone();
        }

        let value = convert();
        if value.size() <= ELEMENTS_MAX {
            *slot = Some(((ty, word), value.clone()));
        }
        value
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_found_by_type_and_word() {
        let cache = ValueCache::default();
        let many = 0..2 * SLOTS as u32;
        for (ty, word) in many.clone().map(|ty| (ty, 0)).chain(many.map(|word| (0, word))) {
            let value = Value::list(vec![Value::Node(ty), Value::Node(word)]);
            assert_eq!(cache.get_or(TyId::from_u32(ty), u64::from(word), || value.clone()), value);
            assert_eq!(cache.get_or(TyId::from_u32(ty), u64::from(word), Value::none), value);
        }
    }
}
