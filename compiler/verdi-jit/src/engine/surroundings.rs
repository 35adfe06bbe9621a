//! What a call of the engine may read of its environment, as words.

use super::Jit;
use crate::context::Context;
use crate::shared::Shared;
use crate::uses::Uses;
use verdi_core::{self as core, FuncId, TyId, Value};
use verdi_machine::Env;

/// The part of an environment that a function may read or write.
#[derive(Default)]
pub(super) struct Surroundings {
    state: Vec<u64>,
    /// The state as it was read, to find the fields that the call changed.
    before: Vec<u64>,
    vars: Vec<u64>,
    nodes: Vec<Vec<u64>>,
    node_table: Vec<*const u64>,
    timers: Vec<u64>,
    inputs: Vec<u64>,
    monitors: Vec<u64>,
}

impl Surroundings {
    pub(super) fn read(jit: &Jit, func: FuncId, env: &dyn Env) -> Self {
        let (shared, uses, mut world) = (&jit.shared, &jit.uses[func], Self::default());
        let program = &shared.program;
        if let core::Context::Node(kind) = program.functions[func].context {
            world.state = vec![0; shared.fields_words(kind)];
            for field in &uses.fields {
                let (from, words) = shared.field(kind, *field);
                let value = shared.to_words(program.kinds[kind].fields[*field].ty, &env.field(*field));
                world.state[from..from + words].copy_from_slice(&value);
            }
            world.before.clone_from(&world.state);
        }
        world.vars = vec![0; shared.vars_words()];
        for var in &uses.vars {
            let (from, words) = shared.var(*var);
            let value = shared.to_words(program.network.vars[*var].ty, &env.var(*var));
            world.vars[from..from + words].copy_from_slice(&value);
        }
        world.read_nodes(jit, uses, env);
        for (id, observer) in program.observers.iter().filter(|_| uses.monitors) {
            let state = observer.monitor().map(|it| list(shared, it.state, &env.monitor(id)));
            world.monitors.push(state.unwrap_or(shared.heap.empty().word()));
        }
        world
    }

    fn read_nodes(&mut self, jit: &Jit, uses: &Uses, env: &dyn Env) {
        let (shared, program) = (&jit.shared, &jit.shared.program);
        for (node, info) in &program.nodes {
            let mut state = Vec::new();
            if !uses.node_fields.is_empty() {
                state.resize(shared.fields_words(info.kind), 0);
            }
            let of_kind = uses.node_fields.iter().filter(|(kind, _)| *kind == info.kind);
            for (kind, field) in of_kind {
                let (from, words) = shared.field(*kind, *field);
                let value = env.node_field(node.as_u32(), *kind, *field);
                let value = shared.to_words(program.kinds[*kind].fields[*field].ty, &value);
                state[from..from + words].copy_from_slice(&value);
            }
            self.nodes.push(state);
            if uses.timers {
                self.timers.push(list(shared, program.special.timer, &env.timers(node.as_u32())));
            }
            if uses.inputs {
                self.inputs.push(list(shared, program.special.invocation, &env.inputs(node.as_u32())));
            }
        }
        self.node_table = self.nodes.iter().map(Vec::as_ptr).collect();
    }

    /// Makes the context point to all of this.
    pub(super) fn lend(&mut self, jit: &Jit, func: FuncId, env: &dyn Env, context: &mut Context) {
        let (shared, uses, special) = (&jit.shared, &jit.uses[func], &jit.shared.program.special);
        if uses.self_node {
            context.self_node = u64::from(env.self_node());
        }
        context.state = self.state.as_mut_ptr();
        context.vars = self.vars.as_mut_ptr();
        context.nodes = self.node_table.as_ptr();
        context.timers = self.timers.as_ptr();
        context.inputs = self.inputs.as_ptr();
        context.monitors = self.monitors.as_ptr();
        let empty = shared.heap.empty().word();
        let of = |used: bool, ty: TyId, read: &dyn Fn() -> Value| {
            if used { list(shared, ty, &read()) } else { empty }
        };
        context.packets = of(uses.packets, special.packet, &|| env.packets());
        context.distinct = of(uses.distinct, special.packet, &|| env.distinct_packets());
        context.heads = of(uses.heads, special.packet, &|| env.heads());
        context.trace = of(uses.trace, special.event, &|| env.trace());
    }

    /// Writes the own fields that changed back to the environment.
    pub(super) fn write(&self, jit: &Jit, func: FuncId, env: &mut dyn Env) {
        let (shared, program) = (&jit.shared, &jit.shared.program);
        let core::Context::Node(kind) = program.functions[func].context else { return };
        for field in &jit.uses[func].stores {
            let (from, words) = shared.field(kind, *field);
            let after = &self.state[from..from + words];
            if after != &self.before[from..from + words] {
                // SAFETY: the call has stored a value of the field's type, and its context still has the objects.
                env.store_field(*field, unsafe {
                    shared.to_value(program.kinds[kind].fields[*field].ty, after)
                });
            }
        }
    }
}

/// The interned list of these values.
fn list(shared: &Shared, item: TyId, values: &Value) -> u64 {
    let mut words = Vec::new();
    for value in values.as_list().iter() {
        shared.push_words(item, value, &mut words);
    }
    shared.heap.intern(values.as_list().len(), &words).word()
}
