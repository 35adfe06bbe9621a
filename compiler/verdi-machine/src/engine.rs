use crate::Milestones;
use smol_str::SmolStr;
use std::sync::Arc;
use verdi_core::{FaultKind, FieldId, FuncId, KindId, Program, Span, Value, VarId};

/// A computation without a result. Faults are verdicts about the program, not errors of the tool.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Fault {
    /// The kind of fault.
    pub kind: FaultKind,
    /// The source of the operation that faulted.
    pub span: Span,
    /// The message of an `assert`, or the operands; may be empty.
    pub detail: SmolStr,
}

/// Runs Core functions. The interpreter defines the semantics; all other engines must give the same results
/// and faults.
pub trait Engine: Send + Sync {
    /// The program whose functions it runs.
    fn program(&self) -> &Program;

    /// Runs a function. The arguments must have the types of its parameters.
    ///
    /// # Errors
    /// The fault that ended the function. Its effects on `env` up to the fault have happened; the caller
    /// discards them.
    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault>;

    /// Runs a function, and tells `log` the order of each two values that it compares, and each value that it
    /// sorts, measures or uses as a key. `None` if this engine cannot, and so has run nothing.
    fn call_logged(
        &self,
        _func: FuncId,
        _args: &[Value],
        _env: &mut dyn Env,
        _log: fn(Value),
    ) -> Option<Result<Option<Value>, Fault>> {
        None
    }

    /// An engine of the same kind for another program, such as the machine of a specification.
    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine>;

    /// Whether it counts its calls, and so has to be told which ones are [trials](Env::is_trial).
    fn counts_calls(&self) -> bool {
        false
    }

    /// Where it records the milestones that its calls pass, if it does.
    fn milestones(&self) -> Option<&Arc<Milestones>> {
        None
    }
}

impl<E: Engine + ?Sized> Engine for Arc<E> {
    fn program(&self) -> &Program {
        (**self).program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        (**self).call(func, args, env)
    }

    fn call_logged(
        &self,
        func: FuncId,
        args: &[Value],
        env: &mut dyn Env,
        log: fn(Value),
    ) -> Option<Result<Option<Value>, Fault>> {
        (**self).call_logged(func, args, env, log)
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        (**self).another(program)
    }

    fn counts_calls(&self) -> bool {
        (**self).counts_calls()
    }

    fn milestones(&self) -> Option<&Arc<Milestones>> {
        (**self).milestones()
    }
}

/// An effect of a handler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Sends a message.
    Send {
        /// The destination.
        to: u32,
        /// The message.
        body: Value,
    },
    /// Answers a caller.
    Output {
        /// The caller; see `NodeAction::Output`. Always `Some` in what a step reports.
        to: Option<u32>,
        /// The output.
        body: Value,
    },
    /// Arms a timer, given by its position among the program's timers.
    StartTimer(u32),
    /// Disarms a timer.
    StopTimer(u32),
    /// Stops waiting for a node; see [`verdi_core::Calls`]. Engines report it as the `Send` that it is written as.
    Release {
        /// The node.
        peer: u32,
        /// The ticket of the wait, or `None` for all.
        ticket: Option<Value>,
    },
}

/// The state that the ambient instructions of a function read and change.
///
/// A verified program calls only the methods that belong to the context of its function: Node, World or Rule,
/// as the comments say. All methods have defaults that return empty values, so an implementation contains
/// only those of its context.
pub trait Env {
    /// Node: the node that runs the handler.
    fn self_node(&self) -> u32 {
        0
    }
    /// Node: a field of the node's state.
    fn field(&self, _field: FieldId) -> Value {
        Value::Bool(false)
    }
    /// Node: the same for a field that is overwritten before it is read again, unless the handler faults. The
    /// value can be moved out.
    fn take_field(&mut self, field: FieldId) -> Value {
        self.field(field)
    }
    /// Node: writes a field of the node's state.
    fn store_field(&mut self, _field: FieldId, _value: Value) {}
    /// Node: a message, an output, or a change of a timer.
    fn effect(&mut self, _effect: Effect) {}
    /// Node: one of some values of a type. `None` ends the call with a fault. If they are one of the
    /// [`candidate_lists`](verdi_core::Function::candidate_lists), `fuel` is what it has cost to make it and choose.
    fn choose(&mut self, _ty: verdi_core::TyId, _among: &[Value], _fuel: u64) -> Option<Value> {
        None
    }
    /// Node: the same before such a list is made, with its cost, if an earlier call has made it already.
    fn repeat_choice(&mut self, _ty: verdi_core::TyId) -> Option<(Value, u64)> {
        None
    }
    /// Node: whether [`Self::repeat_choice`] is likely to save the call from making a list.
    fn can_repeat_choice(&self) -> bool {
        false
    }
    /// Node, Rule: whether the call only finds out what a step can choose. Such a trial is no part of a run.
    fn is_trial(&self) -> bool {
        false
    }

    /// World: a field of the state of any node.
    fn node_field(&self, _node: u32, _kind: KindId, _field: FieldId) -> Value {
        Value::Bool(false)
    }
    /// World, Rule: the armed timers of a node, as a list of the timer type.
    fn timers(&self, _node: u32) -> Value {
        Value::List(Vec::new().into())
    }
    /// World, Rule: the invocations that a node may receive, as a list.
    fn inputs(&self, _node: u32) -> Value {
        Value::List(Vec::new().into())
    }
    /// World, Rule: a variable of the network.
    fn var(&self, _var: VarId) -> Value {
        Value::Bool(false)
    }
    /// World, Rule: the packets in flight; see `Ambient::Packets`.
    fn packets(&self) -> Value {
        Value::List(Vec::new().into())
    }
    /// World, Rule: the packets in flight without duplicates.
    fn distinct_packets(&self) -> Value {
        Value::List(Vec::new().into())
    }
    /// World, Rule: the first packet of each queue.
    fn heads(&self) -> Value {
        Value::List(Vec::new().into())
    }
    /// World: the history of client input and output.
    fn trace(&self) -> Value {
        Value::List(Vec::new().into())
    }
    /// World: the state of a monitor; see `Ambient::Monitor`.
    fn monitor(&self, _observer: verdi_core::ObserverId) -> Value {
        Value::List(Vec::new().into())
    }
    /// Rule: writes a variable of the network.
    fn store_var(&mut self, _var: VarId, _value: Value) {}
    /// Rule: puts a packet in flight.
    fn add_packet(&mut self, _packet: Value) {}
    /// Rule: takes one copy of a packet out of flight.
    fn remove_packet(&mut self, _packet: &Value) {}
    /// Rule: delivers an invocation to a node.
    ///
    /// # Errors
    /// The fault of the handler.
    fn fire_input(&mut self, _invocation: Value, _at: u32) -> Result<(), Fault> {
        Ok(())
    }
    /// Rule: delivers a packet to its destination.
    ///
    /// # Errors
    /// The fault of the handler.
    fn fire_deliver(&mut self, _packet: Value) -> Result<(), Fault> {
        Ok(())
    }
    /// Rule: lets a timer of a node expire.
    ///
    /// # Errors
    /// The fault of the handler.
    fn fire_timeout(&mut self, _timer: Value, _at: u32) -> Result<(), Fault> {
        Ok(())
    }
    /// Rule: crashes a node.
    ///
    /// # Errors
    /// The fault of an initial value.
    fn fire_crash(&mut self, _node: u32) -> Result<(), Fault> {
        Ok(())
    }
    /// Rule: reboots a node.
    ///
    /// # Errors
    /// The fault of the handler.
    fn fire_reboot(&mut self, _node: u32) -> Result<(), Fault> {
        Ok(())
    }
    /// Whether the engine must call `enter_loop` and `exit_loop`, and perform every read when the program
    /// does. Otherwise it may omit the calls and reorder or merge reads.
    fn observes_loops(&self) -> bool {
        false
    }
    /// Called for each element that a loop takes, so that a report can show why a property failed. Not called
    /// for a loop over an empty list.
    fn enter_loop(&mut self, _func: FuncId, _element: verdi_core::LocalId, _value: &Value) {}
    /// Called at the end of a loop; `is_early` if the loop was left before its last element.
    fn exit_loop(&mut self, _is_early: bool) {}
}
