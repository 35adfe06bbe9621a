//! An interpreter that records the handlers of a wrapped system.

use rustc_hash::FxHashMap;
use std::sync::{Arc, Mutex, PoisonError};
use verdi_core::{Context, FieldId, FuncId, InnerHandler, KindId, Program, TransformedSystem, Ty, Value};
use verdi_interp::{Interp, Tracer};
use verdi_machine::{Engine, Env, Fault};

/// The interpreter. It records when the handlers of a [`TransformedSystem`] run.
pub(crate) struct RecordingInterp {
    interp: Interp,
    wrapped: TransformedSystem,
    /// The position of the last statement in each function that runs the handlers of inputs.
    last_stmts: FxHashMap<FuncId, u32>,
    calls: Mutex<Vec<Call>>,
}

/// A call of a handler of the innermost system, or of the `apply` of a machine.
pub(crate) struct Call {
    pub(crate) func: FuncId,
    /// The event that the handler is for.
    pub(crate) handled: InnerHandler,
    /// The node.
    pub(crate) node: u32,
    pub(crate) args: Vec<Value>,
    /// Whether it is `apply` of a machine that defers, which returns each output with the caller that it names.
    pub(crate) defers: bool,
    /// The result; `None` after a fault.
    pub(crate) result: Option<Value>,
    /// Whether it is for an input that no handler takes. Only then does it run its last statement.
    pub(crate) is_unhandled: bool,
    /// The fields of the innermost system, each with its value before and after the call.
    pub(crate) fields: Vec<(FieldId, Value, Value)>,
}

impl RecordingInterp {
    pub(crate) fn new(program: &Program, wrapped: &TransformedSystem) -> Self {
        let mut last_stmts = FxHashMap::default();
        for (func, _) in wrapped.handlers.iter().filter(|it| *it.1 == InnerHandler::Input) {
            last_stmts.insert(*func, program.functions[*func].body.walk().count() as u32 - 1);
        }

        let interp = Interp::new(program.clone());
        Self { interp, wrapped: wrapped.clone(), last_stmts, calls: Mutex::default() }
    }

    /// The calls since the last time, in order.
    pub(crate) fn take(&self) -> Vec<Call> {
        std::mem::take(&mut *self.calls.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Engine for RecordingInterp {
    fn program(&self) -> &Program {
        self.interp.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        // A property may also run the machine, but that is not part of the run.
        let Context::Node(kind) = self.program().functions[func].context else {
            return self.interp.call(func, args, env);
        };
        let mut calls = Calls { engine: self, kind, open: Vec::new(), done: Vec::new() };
        let result = self.interp.call_traced(func, args, env, &mut calls);
        calls.done.append(&mut calls.open);
        self.calls.lock().unwrap_or_else(PoisonError::into_inner).append(&mut calls.done);
        result
    }

    fn call_logged(
        &self,
        func: FuncId,
        args: &[Value],
        env: &mut dyn Env,
        log: fn(Value),
    ) -> Option<Result<Option<Value>, Fault>> {
        self.interp.call_logged(func, args, env, log)
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }
}

/// Records the calls within one call of the transformer's handler.
struct Calls<'a> {
    engine: &'a RecordingInterp,
    kind: KindId,
    open: Vec<Call>,
    done: Vec<Call>,
}

impl Calls<'_> {
    fn is_noted(&self, func: FuncId) -> Option<InnerHandler> {
        self.engine.wrapped.handlers.get(&func).copied()
    }
}

/// Whether the outputs that `apply` of a machine returns are pairs.
fn defers(program: &Program, apply: FuncId) -> bool {
    let result = program.functions[apply].result.map(|ty| program.types.get(ty));
    let Some(Ty::Data(pair)) = result else { return false };
    let (_, outputs) = program.types.data(*pair).ctors[0].fields[1];
    matches!(program.types.get(outputs), Ty::List(output) if *output != program.special.output)
}

impl Tracer for Calls<'_> {
    fn ran(&mut self, func: FuncId, stmt: u32) {
        if let Some(call) = self.open.last_mut().filter(|call| call.func == func) {
            call.is_unhandled = self.engine.last_stmts.get(&func) == Some(&stmt);
        }
    }

    fn entered(&mut self, _func: FuncId, _stmt: u32) {}

    fn called(&mut self, func: FuncId, args: &[Value], env: &dyn Env) {
        let Some(handled) = self.is_noted(func) else { return };
        let all = self.engine.program().kinds[self.kind].fields.iter();
        let own = all.filter(|(_, field)| {
            handled != InnerHandler::Apply && self.engine.wrapped.innermost(field).is_some()
        });
        let fields = own.map(|(id, _)| (id, env.field(id), env.field(id))).collect();
        let (node, args) = (env.self_node(), args.to_vec());
        let defers = handled == InnerHandler::Apply && defers(self.engine.program(), func);
        self.open.push(Call { func, handled, node, args, defers, result: None, is_unhandled: false, fields });
    }

    fn returned(&mut self, func: FuncId, value: Option<&Value>, env: &dyn Env) {
        if self.is_noted(func).is_none() {
            return;
        }
        if let Some(mut call) = self.open.pop() {
            call.result = value.cloned();
            call.fields.iter_mut().for_each(|(id, _, after)| *after = env.field(*id));
            // `S.deferred` and `S.apply` make the same call.
            let repeats = |known: &Call| known.func == call.func && known.args == call.args;
            if !(call.defers && self.done.iter().any(repeats)) {
                self.done.push(call);
            }
        }
    }
}
