//! A state of the search: a world, and what later lines may still say about the steps that led there.

use super::delivered::Delivered;
use super::names::Names;
use crate::records::Place;
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use verdi_core::{FieldId, Value};
use verdi_machine::{Choice, Event, World};
use xxhash_rust::xxh3::xxh3_128;

/// About as many bytes as a state takes with its tasks, and as a change of a persistent map copies.
const STATE_BYTES: usize = 900;
const PATH_BYTES: usize = 3_000;

#[derive(Clone)]
pub(super) struct State {
    pub(super) world: World,
    /// For each node.
    pub(super) last: Vec<Rc<LastStep>>,
    pub(super) names: Names,
    pub(super) delivered: Delivered,
    /// If each stream has a node of its own: these nodes, as far as the lines have decided.
    pub(super) pairing: Option<Rc<[Option<u32>]>>,
    /// The number of steps before it.
    pub(super) steps: u64,
}

/// A state, and the steps that lead to it from the one before.
#[derive(Clone)]
pub(super) struct Successor {
    pub(super) state: State,
    pub(super) choices: Vec<Choice>,
    /// The worlds between these steps.
    pub(super) passed: Vec<World>,
    /// If they deliver a packet again: the step before which the network must have copied it.
    pub(super) copied_before: Option<u64>,
    /// Whether these steps change a field or send something.
    pub(super) has_effect: bool,
}

/// An output or a message that a line may report.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Reportable {
    /// `None` for an output.
    pub(super) receiver: Option<u32>,
    /// The caller of an output.
    pub(super) caller: Option<u32>,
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
    /// Whether the next line of a restart may be that of the start, because no step has had a line yet.
    pub(super) may_report_start: bool,
}

impl Successor {
    /// A state that no step has changed.
    pub(super) fn at(state: State) -> Self {
        Self { state, choices: Vec::new(), passed: Vec::new(), copied_before: None, has_effect: false }
    }
}

impl State {
    /// What tells it from other states, apart from its packets and its history.
    pub(super) fn hash_into(&self, hasher: &mut Bytes) {
        for (node, last) in (0..).zip(&self.last) {
            self.world.node(node).hash(hasher);
            (&last.unreported, &last.open_requests, &last.old, last.may_report_start).hash(hasher);
            (last.event == Event::Crash).hash(hasher);
        }
        self.world.observers().for_each(|observer| observer.hash(hasher));
        (self.world.vars(), &self.pairing, self.names.fingerprint).hash(hasher);
    }

    /// An estimate of the memory that it does not share with the state before it.
    pub(super) fn own_bytes(&self, before: &Self) -> usize {
        let mut values = self.world.distinct_packets().len() + self.world.trace().len();
        for node in 0..self.world.node_count() {
            let [own, old] = [self, before].map(|state| state.world.node(node));
            if !std::ptr::eq(own, old) {
                values += own.fields().iter().zip(old.fields()).map(unshared_values).sum::<usize>();
            }
        }

        let paths = usize::from(self.delivered.len() > 0)
            + 2 * usize::from(self.names.fingerprint != before.names.fingerprint);
        STATE_BYTES + values * size_of::<Value>() + paths * PATH_BYTES
    }
}

fn unshared_values(pair: (&Value, &Value)) -> usize {
    match pair {
        (own, old) if own == old => 1,
        (Value::List(items) | Value::Set(items), _) => items.len() + 1,
        (Value::Map(entries), _) => 2 * entries.len() + 1,
        (own, _) => own.size(),
    }
}

/// Collects what is hashed, for a digest of 128 bits.
#[derive(Default)]
pub(super) struct Bytes(Vec<u8>);

impl Bytes {
    pub(super) fn digest(&self) -> u128 {
        xxh3_128(&self.0)
    }
}

impl Hasher for Bytes {
    fn finish(&self) -> u64 {
        self.digest() as u64
    }

    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }
}

pub(super) fn digest(value: impl Hash) -> u128 {
    let mut bytes = Bytes(Vec::with_capacity(128));
    value.hash(&mut bytes);
    bytes.digest()
}
