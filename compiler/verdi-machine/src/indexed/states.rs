use super::table::Table;
use crate::NodeState;
use std::fmt::Debug;
use std::sync::Arc;
use verdi_core::{FieldId, Value};

/// Interns the states of nodes. For each kind of node, ids count up from 0, and equal states have equal ids.
pub trait States: Debug + Send + Sync {
    /// The id of a state.
    fn id(&self, kind: u32, state: Arc<NodeState>) -> u32;
    /// The state with an id.
    fn get(&self, kind: u32, id: u32) -> Arc<NodeState>;
    /// One field of the state with an id.
    fn field(&self, kind: u32, id: u32, field: FieldId) -> Value {
        self.get(kind, id).field(field).clone()
    }
    /// The armed timers of the state with an id, ascending.
    fn armed(&self, kind: u32, id: u32) -> Vec<u32> {
        self.get(kind, id).armed().to_vec()
    }
    /// The fields in which two states differ.
    fn differing_fields(&self, kind: u32, one: u32, other: u32) -> Vec<FieldId> {
        let [one, other] = [one, other].map(|id| self.get(kind, id));
        let fields = (0..one.fields.len() as u32).map(FieldId::from_u32);
        fields.filter(|field| one.field(*field) != other.field(*field)).collect()
    }
    /// The id of the state that differs from another in one field.
    fn with_field(&self, kind: u32, id: u32, field: FieldId, value: Value) -> u32 {
        let mut state = self.get(kind, id);
        Arc::make_mut(&mut state).fields[field.as_u32() as usize] = value;
        self.id(kind, state)
    }
    /// The number of states of a kind.
    fn count(&self, kind: u32) -> u32;
    /// The approximate size in bytes.
    fn bytes(&self) -> u64;
}

/// A store that keeps states as values.
#[derive(Debug)]
pub(super) struct Values(Vec<Table<NodeState>>);

impl Values {
    pub(super) fn new(kinds: usize) -> Self {
        Self((0..kinds).map(|_| Table::default()).collect())
    }
}

impl States for Values {
    fn id(&self, kind: u32, state: Arc<NodeState>) -> u32 {
        self.0[kind as usize].id(state)
    }

    fn get(&self, kind: u32, id: u32) -> Arc<NodeState> {
        self.0[kind as usize].get(id)
    }

    fn count(&self, kind: u32) -> u32 {
        self.0[kind as usize].len() as u32
    }

    fn bytes(&self) -> u64 {
        self.0.iter().map(Table::bytes).sum()
    }
}
