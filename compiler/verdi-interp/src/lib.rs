//! The reference engine, which is clear rather than fast. It defines the meaning of Core: every other engine has the
//! same results and faults.
//!
//! `flatten` turns the structured body of each function into a sequence of instructions with jumps (`code`). `run`
//! executes them with a stack of its own, so that neither deeply nested Core nor a long chain of calls can exhaust the
//! thread's. `last` finds the values that need not be copied. `ops` calls the functions of `verdi-values` that define
//! the primitive operations.

mod code;
mod comparisons;
mod detail;
mod flatten;
mod last;
mod ops;
mod run;
mod tracer;

pub use ops::apply;
pub use tracer::Tracer;

use code::Code;
use cranelift_entity::PrimaryMap;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use verdi_core::{DataId, FuncId, Program, Value};
use verdi_machine::{Engine, Env, Fault, Milestones};

/// The interpreter of one verified program.
#[derive(Clone, Debug)]
pub struct Interp {
    program: Arc<Program>,
    /// The functions that were called.
    code: PrimaryMap<FuncId, OnceLock<Code>>,
    /// The data types that contain themselves. The nesting of their values is checked whenever one is constructed.
    recursive: BTreeSet<DataId>,
    milestones: Option<Arc<Milestones>>,
}

impl Interp {
    /// The interpreter of a program that [`verdi_core::verify`] accepts.
    pub fn new(program: impl Into<Arc<Program>>) -> Self {
        let program = program.into();
        let code = program.functions.values().map(|_| OnceLock::new()).collect();
        let types = &program.types;
        let recursive = types.all_data().map(|(id, _)| id).filter(|id| types.is_recursive(*id)).collect();
        Self { program, code, recursive, milestones: None }
    }

    /// The interpreter of the program of some milestones, which records those that it passes.
    pub fn recording(milestones: &Arc<Milestones>) -> Self {
        Self { milestones: Some(Arc::clone(milestones)), ..Self::new(Arc::clone(milestones.program())) }
    }

    /// The instructions of a function.
    fn code(&self, func: FuncId) -> &Code {
        self.code[func].get_or_init(|| flatten::flatten(&self.program, func, self.milestones.as_deref()))
    }

    /// As [`Engine::call`], and reports every statement that runs and every function that another calls to `tracer`.
    ///
    /// # Errors
    /// The fault that ended it.
    pub fn call_traced(
        &self,
        func: FuncId,
        args: &[Value],
        env: &mut dyn Env,
        tracer: &mut impl Tracer,
    ) -> Result<Option<Value>, Fault> {
        run::Run::new(self, env, tracer).call(func, args)
    }
}

impl Engine for Interp {
    fn program(&self) -> &Program {
        &self.program
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        self.call_traced(func, args, env, &mut ())
    }

    fn call_logged(
        &self,
        func: FuncId,
        args: &[Value],
        env: &mut dyn Env,
        log: fn(Value),
    ) -> Option<Result<Option<Value>, Fault>> {
        Some(self.call_traced(func, args, env, &mut comparisons::ComparisonLog(log)))
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        Arc::new(Self::new(Arc::clone(program)))
    }

    fn milestones(&self) -> Option<&Arc<Milestones>> {
        self.milestones.as_ref()
    }
}
