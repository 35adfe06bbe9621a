//! An engine that measures its work, so that a side search can stop at the same point on every machine.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use verdi_core::{FuncId, Program, Value};
use verdi_interp::{Interp, Tracer};
use verdi_machine::platform::CAN_UNWIND;
use verdi_machine::{Budget, Engine, Env, Fault};

/// An interpreter that counts the statements that it runs.
#[derive(Debug)]
pub struct MeteredEngine {
    interp: Interp,
    statements: AtomicU64,
    limit: u64,
}

impl MeteredEngine {
    /// The engine of a program.
    pub fn new(program: Arc<Program>) -> Self {
        Self { interp: Interp::new(program), statements: AtomicU64::new(0), limit: u64::MAX }
    }

    /// Makes it [abandon](Budget::abandon) the work after so many statements, even within a list of steps.
    /// This has no effect where the stack cannot be unwound.
    #[must_use]
    pub fn with_limit(self, limit: u64) -> Self {
        Self { limit, ..self }
    }

    /// The number of statements so far.
    pub fn statements(&self) -> u64 {
        self.statements.load(Ordering::Relaxed)
    }
}

impl Engine for MeteredEngine {
    fn program(&self) -> &Program {
        self.interp.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        let mut counter = Counter(0);
        let result = self.interp.call_traced(func, args, env, &mut counter);
        if self.statements.fetch_add(counter.0, Ordering::Relaxed) > self.limit && CAN_UNWIND {
            Budget::abandon();
        }
        result
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }
}

struct Counter(u64);

impl Tracer for Counter {
    fn ran(&mut self, _func: FuncId, _stmt: u32) {
        self.0 += 1;
    }

    fn entered(&mut self, _func: FuncId, _stmt: u32) {}
}
