//! An engine that logs the comparisons of the code that it runs.

use crate::{Engine, Env, Fault, Milestones};
use std::cell::RefCell;
use std::sync::Arc;
use verdi_core::{FuncId, Program, Value};

thread_local! {
    /// `None` if some comparisons are unknown.
    static LOG: RefCell<Option<Vec<Value>>> = const { RefCell::new(None) };
}

/// The result of some work, and the log of all that a [`WatchedEngine`] has run for it, if that is complete.
pub(super) fn logged<T>(work: impl FnOnce() -> T) -> (T, Option<Vec<Value>>) {
    LOG.set(Some(Vec::new()));
    (work(), LOG.take())
}

fn append(entry: Value) {
    LOG.with_borrow_mut(|log| log.as_mut().map(|entries| entries.push(entry)));
}

pub(super) struct WatchedEngine(pub(super) Arc<dyn Engine>);

impl Engine for WatchedEngine {
    fn program(&self) -> &Program {
        self.0.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        let program = self.program();
        let clocks = program.clocks.as_ref();
        let is_empty = clocks.is_some_and(|it| func == program.network.rules[it.tick].body);

        // An instant that may be forgotten does not change linearly.
        if clocks.is_some_and(|it| it.memory.is_none())
            && let Some(result) = self.0.call_logged(func, args, env, append)
        {
            return result;
        }
        if !is_empty {
            LOG.set(None);
        }
        self.0.call(func, args, env)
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
