use verdi_core::{FuncId, Op, Operand, Span, Value};
use verdi_machine::{Env, Fault};

/// Receives what a call runs. A statement is identified by its position in the [`verdi_core::Block::walk`] of its
/// function's body.
pub trait Tracer {
    /// A statement runs. Scopes, which only group others, are not reported.
    fn ran(&mut self, func: FuncId, stmt: u32);

    /// The condition of a running branch holds, or a running loop takes an element.
    fn entered(&mut self, func: FuncId, stmt: u32);

    /// The running statement assigns a value that no operation or call has computed, such as that of a field.
    #[inline]
    fn assigned(&mut self, _value: &Value) {}

    /// A function is called by another. `env` is the environment at the call.
    fn called(&mut self, _func: FuncId, _args: &[Value], _env: &dyn Env) {}

    /// A function that was called by another returns. `env` is the environment at the return.
    fn returned(&mut self, _func: FuncId, _value: Option<&Value>, _env: &dyn Env) {}

    /// The list that code gets when it reads `packets` or `heads`, given that of the environment.
    #[inline]
    fn arrange_packets(&mut self, packets: Value, _span: Span) -> Value {
        packets
    }

    /// The result of an operation, if the tracer computes it in place of the interpreter.
    #[inline]
    fn intercept(
        &mut self,
        _op: Op,
        _operands: &[Operand],
        _args: &[Value],
        _span: Span,
    ) -> Option<Result<Value, Fault>> {
        None
    }
}

/// Ignores everything.
impl Tracer for () {
    fn ran(&mut self, _func: FuncId, _stmt: u32) {}

    fn entered(&mut self, _func: FuncId, _stmt: u32) {}
}
