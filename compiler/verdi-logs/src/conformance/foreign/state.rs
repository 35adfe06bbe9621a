//! A state of the search: a world, and what later lines may still say about the steps that led there.

use super::lines::Place;
use smol_str::SmolStr;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use verdi_core::{FieldId, Value};
use verdi_machine::{Choice, Event, World};
use xxhash_rust::xxh3::Xxh3;

/// So many generated names are kept in a list, which is cheap to copy, before they join the shared maps.
const RECENT_MAX: usize = 128;

/// No counter of a model is expected to reach this number.
const LARGE_MIN: i64 = 1_000_000_000;

#[derive(Clone)]
pub(super) struct State {
    pub(super) world: World,
    /// For each node.
    pub(super) last: Vec<Rc<LastStep>>,
    pub(super) names: Names,
}

/// A state, and the steps that lead to it from the one before.
#[derive(Clone)]
pub(super) struct Successor {
    pub(super) state: State,
    pub(super) choices: Vec<Choice>,
    /// Whether these steps change a field or send something.
    pub(super) has_effect: bool,
}

/// An output or a message that a line may report.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Reportable {
    /// `None` for an output.
    pub(super) receiver: Option<u32>,
    pub(super) body: Value,
    /// The request that it answers. The line of an answer may repeat the values of its request.
    pub(super) request: Option<Value>,
}

/// The last step of a node.
#[derive(Clone)]
pub(super) struct LastStep {
    pub(super) event: Event,
    /// Its line, unless it is hidden.
    pub(super) place: Option<Place>,
    /// The outputs and messages that have rules, and that no line has reported yet.
    pub(super) unreported: Vec<Reportable>,
    /// The requests that the node has taken and not answered, with their senders, if it logs answers.
    pub(super) open_requests: Vec<(u32, Value)>,
    /// The fields with `state` rules that it has changed and whose new values no line has shown, with their
    /// old values.
    pub(super) old: Vec<(FieldId, Value)>,
    /// Whether the node has yet to take the first of the steps that its lines report.
    pub(super) is_before_first: bool,
}

impl State {
    /// What tells it from other states that explain as many lines.
    pub(super) fn fingerprint(&self, positions: &[u64]) -> u128 {
        let parts = self.world.parts();
        let mut hasher = Xxh3::new();
        for (node, last) in parts.nodes.iter().zip(&self.last) {
            node.hash(&mut hasher);
            (&last.unreported, &last.open_requests, &last.old, last.is_before_first).hash(&mut hasher);
            (last.event == Event::Crash).hash(&mut hasher);
        }
        for observer in &parts.observers {
            observer.as_ref().ok().hash(&mut hasher);
        }
        (&parts.packets, &parts.vars, positions).hash(&mut hasher);
        hasher.write_u128(self.names.fingerprint);
        hasher.digest128()
    }
}

/// The names that the program has generated for values of the model. Two values never share one.
#[derive(Clone, Default)]
pub(super) struct Names {
    shared: Rc<NameMaps>,
    recent: Rc<Vec<(SmolStr, Value, SmolStr)>>,
    fingerprint: u128,
}

/// Each key begins with the variable of the rules.
#[derive(Clone, Default)]
struct NameMaps {
    names: BTreeMap<(SmolStr, Value), SmolStr>,
    values: BTreeMap<(SmolStr, SmolStr), Value>,
}

impl Names {
    pub(super) fn value_of(&self, variable: &SmolStr, name: &str) -> Option<Value> {
        let recent = self.recent.iter().find(|it| it.0 == *variable && it.2 == name).map(|it| &it.1);
        recent.or_else(|| self.shared.values.get(&(variable.clone(), name.into()))).cloned()
    }

    fn is_named(&self, variable: &SmolStr, value: &Value) -> bool {
        self.recent.iter().any(|it| it.0 == *variable && it.1 == *value)
            || self.shared.names.contains_key(&(variable.clone(), value.clone()))
    }

    /// Two numbers without names: the next small one, and one that no counter of the model reaches.
    pub(super) fn unused_numbers(&self, variable: &SmolStr) -> [i64; 2] {
        [0..LARGE_MIN, LARGE_MIN..i64::MAX].map(|range| {
            let keys = (variable.clone(), Value::Int(range.start))..(variable.clone(), Value::Int(range.end));
            let shared = self.shared.names.range(keys).next_back().map(|((_, value), _)| value);
            let recent = self.recent.iter().filter(|it| it.0 == *variable).map(|it| &it.1);
            let number = |value: &Value| if let Value::Int(it) = value { Some(*it) } else { None };
            let named = recent.chain(shared).filter_map(number).filter(|it| range.contains(it));
            named.fold(range.start, i64::max) + 1
        })
    }

    /// Notes that a text names a value. Returns whether names are still equal exactly if their values are.
    pub(super) fn learn(&mut self, variable: &SmolStr, value: &Value, name: &str) -> bool {
        match self.value_of(variable, name) {
            Some(known) => return known == *value,
            None if self.is_named(variable, value) => return false,
            None => {}
        }

        let entry = (variable.clone(), value.clone(), SmolStr::new(name));
        let mut hasher = Xxh3::new();
        entry.hash(&mut hasher);
        self.fingerprint ^= hasher.digest128();
        Rc::make_mut(&mut self.recent).push(entry);

        // A copy of the maps costs as much as they are long, so it happens ever more rarely.
        if self.recent.len() >= RECENT_MAX.max(4 * self.shared.names.len().isqrt()) {
            let maps = Rc::make_mut(&mut self.shared);
            for (variable, value, name) in std::mem::take(&mut self.recent).iter().cloned() {
                maps.values.insert((variable.clone(), name.clone()), value.clone());
                maps.names.insert((variable, value), name);
            }
        }
        true
    }

    pub(super) fn is_empty(&self) -> bool {
        self.recent.is_empty() && self.shared.names.is_empty()
    }
}
