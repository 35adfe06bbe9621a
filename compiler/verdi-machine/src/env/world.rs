use crate::{Env, World, machine::Tables};
use verdi_core::{FieldId, KindId, ObserverId, Value, VarId};

/// The environment of properties, guards and domains, which read a world.
pub(crate) struct WorldEnv<'a> {
    tables: &'a Tables,
    world: &'a World,
    /// A node, and an invocation that a log names for it.
    logged_input: Option<(u32, Value)>,
}

impl<'a> WorldEnv<'a> {
    pub(crate) fn new(tables: &'a Tables, world: &'a World) -> Self {
        Self { tables, world, logged_input: None }
    }

    /// Adds an invocation to `inputs(node)`, whose values are only samples.
    pub(crate) fn with_input(self, node: u32, invocation: Value) -> Self {
        Self { logged_input: Some((node, invocation)), ..self }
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
        let available = self.tables.available_inputs(node, &self.world.observers.value);
        match &self.logged_input {
            Some((at, logged)) if *at == node && !available.as_list().contains(logged) => {
                Value::list(available.as_list().iter().chain([logged]).cloned().collect())
            }
            _ => available,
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
