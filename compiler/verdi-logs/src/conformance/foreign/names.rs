//! The names that a program has generated for values of the model. Two values never share one.

use super::state::digest;
use imbl::OrdMap;
use smol_str::SmolStr;
use verdi_core::Value;

/// No counter of a model is expected to reach this number.
const LARGE_MIN: i64 = 1_000_000_000;

/// Each key begins with the variable of the rules.
#[derive(Clone, Default)]
pub(super) struct Names {
    names: OrdMap<(SmolStr, Value), SmolStr>,
    values: OrdMap<(SmolStr, SmolStr), Value>,
    pub(super) fingerprint: u128,
}

impl Names {
    pub(super) fn value_of(&self, variable: &SmolStr, name: &str) -> Option<Value> {
        self.values.get(&(variable.clone(), SmolStr::new(name))).cloned()
    }

    /// Two numbers without names: the next small one, and one that no counter of the model reaches.
    pub(super) fn unused_numbers(&self, variable: &SmolStr) -> [i64; 2] {
        [0..LARGE_MIN, LARGE_MIN..i64::MAX].map(|range| {
            match self.names.get_prev(&(variable.clone(), Value::Int(range.end - 1))) {
                Some(((own, Value::Int(last)), _)) if own == variable && range.contains(last) => last + 1,
                _ => range.start + 1,
            }
        })
    }

    /// Notes that a text names a value. Returns whether names are still equal exactly if their values are.
    pub(super) fn learn(&mut self, variable: &SmolStr, value: &Value, name: &str) -> bool {
        let key = (variable.clone(), value.clone());
        match self.value_of(variable, name) {
            Some(known) => return known == *value,
            None if self.names.contains_key(&key) => return false,
            None => {}
        }

        self.fingerprint ^= digest((&key, name));
        self.values.insert((variable.clone(), name.into()), value.clone());
        self.names.insert(key, name.into());
        true
    }

    pub(super) fn is_empty(&self) -> bool {
        self.names.is_empty()
    }
}
