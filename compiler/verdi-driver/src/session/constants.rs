//! Computes the constants of a program.

use verdi_core::{FaultKind, FuncId, Program, Span, Value};
use verdi_interp::Interp;
use verdi_machine::{Engine, Env};

/// Evaluates a pure function without parameters. Lowering computes constants with it.
pub fn evaluate(program: &Program, func: FuncId) -> Result<Value, (FaultKind, Span, smol_str::SmolStr)> {
    struct NoEnv;
    impl Env for NoEnv {}
    match Interp::new(program.clone()).call(func, &[], &mut NoEnv) {
        Ok(Some(value)) => Ok(value),
        Ok(None) => unreachable!("a constant has a value"),
        Err(fault) => Err((fault.kind, fault.span, fault.detail)),
    }
}
