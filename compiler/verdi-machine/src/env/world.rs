use crate::{Env, World, machine::Tables};
use verdi_core::{FieldId, KindId, ObserverId, Value, VarId};

/// The environment of properties, guards and domains, which read a world.
pub(crate) struct WorldEnv<'a> {
    tables: &'a Tables,
    world: &'a World,
    /// The only invocation that `inputs(n)` offers, if a log names it.
    logged_input: Option<Value>,
}

impl<'a> WorldEnv<'a> {
    pub(crate) fn new(tables: &'a Tables, world: &'a World) -> Self {
        Self { tables, world, logged_input: None }
    }

    /// Offers one invocation instead of the inputs of the search, which have only sample values.
    pub(crate) fn with_input(self, invocation: Value) -> Self {
        Self { logged_input: Some(invocation), ..self }
    }
}

impl Env for WorldEnv<'_> {
    fn node_field(&self, node: u32, _kind: KindId, field: FieldId) -> Value {
        self.world.node(node).field(field).clone()
    }

    fn timers(&self, node: u32) -> Value {
        self.tables.armed(self.world.node(node).armed())
    }

    fn inputs(&self, node: u32) -> Value {
        match &self.logged_input {
            Some(invocation) => Value::list(vec![invocation.clone()]),
            None => self.tables.available_inputs(node, &self.world.observers.value),
        }
    }

    fn var(&self, var: VarId) -> Value {
        self.world.var(var).clone()
    }

    fn packets(&self) -> Value {
        Value::List(self.world.packets.all())
    }

    fn distinct_packets(&self) -> Value {
        Value::List(self.world.packets.distinct())
    }

    fn heads(&self) -> Value {
        Value::List(self.world.packets.heads())
    }

    fn trace(&self) -> Value {
        Value::List(self.world.trace.value.clone())
    }

    fn monitor(&self, observer: ObserverId) -> Value {
        Value::list(self.world.monitor(observer).into_iter().cloned().collect())
    }
}
