use crate::budget::BudgetedMap;
use crate::world::{Interned, NodeState, ObserverState};
use std::hash::Hash;
use std::sync::{Arc, Mutex, PoisonError};
use verdi_values::Value;

/// Interns the parts of worlds: equal parts get equal ids. Ids depend on the order in which the parts first
/// occur, so only keys may contain them.
#[derive(Debug)]
pub(crate) struct Interner {
    /// `None` if nothing is interned. Then all ids are 0, and worlds have no keys.
    tables: Option<Mutex<Tables>>,
}

#[derive(Debug, Default)]
struct Tables {
    states: BudgetedMap<Arc<NodeState>, u32>,
    packets: BudgetedMap<Value, u32>,
    vars: BudgetedMap<Arc<Vec<Value>>, u32>,
    observers: BudgetedMap<Arc<Vec<ObserverState>>, u32>,
    /// A history is an earlier history and an event. The empty history has the id 0.
    traces: BudgetedMap<(u32, Value), u32>,
}

impl Interner {
    pub(crate) fn new() -> Self {
        Self { tables: Some(Mutex::default()) }
    }

    pub(crate) fn without_ids() -> Self {
        Self { tables: None }
    }

    fn with<T>(&self, use_tables: impl FnOnce(&mut Tables) -> T) -> Option<T> {
        // Work is abandoned only while a key is hashed, which leaves the tables as they were.
        self.tables
            .as_ref()
            .map(|tables| use_tables(&mut tables.lock().unwrap_or_else(PoisonError::into_inner)))
    }

    fn shared<T: Hash + Eq>(
        &self,
        table: fn(&mut Tables) -> &mut BudgetedMap<Arc<T>, u32>,
        value: impl Into<Arc<T>>,
    ) -> Interned<T> {
        let value = value.into();
        let known = self.with(|tables| {
            let table = table(tables);
            if let Some((known, id)) = table.get_key_value(&value) {
                return Interned { id: *id, value: Arc::clone(known) };
            }
            let id = table.len() as u32;
            table.insert(Arc::clone(&value), id);
            Interned { id, value: Arc::clone(&value) }
        });
        known.unwrap_or(Interned { id: 0, value })
    }

    pub(crate) fn state(&self, state: impl Into<Arc<NodeState>>) -> Interned<NodeState> {
        self.shared(|tables| &mut tables.states, state)
    }

    pub(crate) fn vars(&self, vars: Vec<Value>) -> Interned<Vec<Value>> {
        self.shared(|tables| &mut tables.vars, vars)
    }

    pub(crate) fn observers(&self, observers: Vec<ObserverState>) -> Interned<Vec<ObserverState>> {
        self.shared(|tables| &mut tables.observers, observers)
    }

    /// The id of a packet, and its interned value.
    pub(crate) fn packet(&self, packet: Value) -> (Value, u32) {
        let known = self.with(|Tables { packets, .. }| match packets.get_key_value(&packet) {
            Some((known, id)) => (known.clone(), *id),
            None => {
                let id = packets.len() as u32;
                packets.insert(packet.clone(), id);
                (packet.clone(), id)
            }
        });
        known.unwrap_or((packet, 0))
    }

    /// Appends an event to a history.
    pub(crate) fn trace(&self, trace: &mut Interned<Vec<Value>>, event: Value) {
        let id = self.with(|Tables { traces, .. }| {
            let next = traces.len() as u32 + 1;
            *traces.entry((trace.id, event.clone())).or_insert(next)
        });
        trace.id = id.unwrap_or(0);
        Arc::make_mut(&mut trace.value).push(event);
    }
}
