//! An engine that notices whether code has read the time.

use crate::{Effect, Engine, Env, Fault, Milestones};
use std::cell::Cell;
use std::sync::Arc;
use verdi_core::{Context, FieldId, FieldRole, FuncId, KindId, ObserverId, Program, TyId, Value, VarId};

thread_local! {
    static TIME_WAS_READ: Cell<bool> = const { Cell::new(false) };
}

/// Whether a [`WatchedEngine`] may have read the time on this thread since the last call.
pub(super) fn take_time_was_read() -> bool {
    TIME_WAS_READ.take()
}

pub(super) struct WatchedEngine(pub(super) Arc<dyn Engine>);

impl Engine for WatchedEngine {
    fn program(&self) -> &Program {
        self.0.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        let program = self.program();

        // Where instants are forgotten, a tick changes all of them, and not only the clocks.
        if let Some(clocks) = &program.clocks
            && clocks.memory.is_some()
            && func != program.network.rules[clocks.tick].body
        {
            TIME_WAS_READ.set(true);
        }

        match program.functions[func].context {
            // A rule reads no fields, and its handler is a call of its own.
            Context::Rule => self.0.call(func, args, env),
            _ => self.0.call(func, args, &mut WatchedEnv { program, env }),
        }
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.0.another(program)
    }

    fn counts_calls(&self) -> bool {
        self.0.counts_calls()
    }

    fn milestones(&self) -> Option<&Arc<Milestones>> {
        self.0.milestones()
    }
}

/// Forwards to the environment of a node or of a world.
struct WatchedEnv<'a> {
    program: &'a Program,
    env: &'a mut dyn Env,
}

impl WatchedEnv<'_> {
    fn note_read(&self, node: u32, field: FieldId) {
        if self.program.kind_of(node).fields[field].role == FieldRole::Clock {
            TIME_WAS_READ.set(true);
        }
    }
}

impl Env for WatchedEnv<'_> {
    fn field(&self, field: FieldId) -> Value {
        self.note_read(self.env.self_node(), field);
        self.env.field(field)
    }

    fn node_field(&self, node: u32, kind: KindId, field: FieldId) -> Value {
        self.note_read(node, field);
        self.env.node_field(node, kind, field)
    }

    fn self_node(&self) -> u32 {
        self.env.self_node()
    }

    fn store_field(&mut self, field: FieldId, value: Value) {
        self.env.store_field(field, value);
    }

    fn effect(&mut self, effect: Effect) {
        self.env.effect(effect);
    }

    fn choose(&mut self, ty: TyId, among: &[Value], fuel: u64) -> Option<Value> {
        self.env.choose(ty, among, fuel)
    }

    fn repeat_choice(&mut self, ty: TyId) -> Option<(Value, u64)> {
        self.env.repeat_choice(ty)
    }

    fn can_repeat_choice(&self) -> bool {
        self.env.can_repeat_choice()
    }

    fn is_trial(&self) -> bool {
        self.env.is_trial()
    }

    fn timers(&self, node: u32) -> Value {
        self.env.timers(node)
    }

    fn inputs(&self, node: u32) -> Value {
        self.env.inputs(node)
    }

    fn var(&self, var: VarId) -> Value {
        self.env.var(var)
    }

    fn packets(&self) -> Value {
        self.env.packets()
    }

    fn distinct_packets(&self) -> Value {
        self.env.distinct_packets()
    }

    fn heads(&self) -> Value {
        self.env.heads()
    }

    fn trace(&self) -> Value {
        self.env.trace()
    }

    fn monitor(&self, observer: ObserverId) -> Value {
        self.env.monitor(observer)
    }
}
