//! An engine that counts the statements it runs.

mod counts;
mod reads;
mod sites;

pub use counts::{CountedEvent, Counts};
pub use sites::{Class, Site, sites};

use counts::ExecutedStatements;
use reads::RecordingEnv;
use sites::{base, bases};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use verdi_core::{FaultKind, FuncId, Program, Value};
use verdi_interp::{Interp, Tracer};
use verdi_machine::{Engine, Env, Fault};

/// The most distinct calls that are remembered. Every call beyond that counts.
const CALLS_MAX: usize = 1 << 24;

/// An interpreter that counts what it runs.
#[derive(Debug)]
pub struct RecordingEngine {
    interp: Interp,
    bases: Vec<u32>,
    /// The functions that dispatch inputs and messages to handlers.
    takers: BTreeSet<FuncId>,
    tally: Mutex<Tally>,
}

#[derive(Debug, Default)]
struct Tally {
    /// The fingerprints of all calls so far.
    known: HashSet<u128>,
    /// Empty buffers to reuse.
    spare: Vec<ExecutedStatements>,
    counts: Counts,
}

impl RecordingEngine {
    /// Counts the distinct calls.
    pub fn new(program: impl Into<Arc<Program>>) -> Self {
        let interp = Interp::new(program);
        let program = interp.program();
        let (bases, sites) = bases(program);
        let takers =
            program.kinds.values().flat_map(|kind| [kind.on_input, kind.on_message]).flatten().collect();
        let functions = program.functions.len();
        let counts = Counts {
            ran: vec![0; sites],
            put_off: vec![0; sites],
            entered: vec![0; sites],
            happened: BTreeMap::new(),
            called: vec![0; functions],
            answered: vec![0; functions],
            tried: BTreeMap::new(),
        };
        let tally = Mutex::new(Tally { counts, ..Tally::default() });
        Self { bases, takers, tally, interp }
    }

    fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The counts so far.
    pub fn counts(&self) -> Counts {
        self.tally().counts.clone()
    }
}

impl Engine for RecordingEngine {
    fn program(&self) -> &Program {
        self.interp.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        let mut steps = Steps { bases: &self.bases, executed: self.tally().spare.pop().unwrap_or_default() };
        let is_trial = env.is_trial();
        let mut reads = RecordingEnv::new(func, args, env);
        let result = self.interp.call_traced(func, args, &mut reads, &mut steps);
        let answered = matches!(&result, Ok(Some(value)) if is_something(value));
        let (key, mut happened) = reads.finish();
        // A handler that faults has accepted the event.
        if self.takers.contains(&func) && (answered || result.is_err()) {
            happened.push(CountedEvent::Taken(func, args[1].tag()));
        }
        let mut tally = self.tally();
        if is_trial {
            let is_put_off = matches!(&result, Err(fault) if fault.kind == FaultKind::NothingToChoose);
            *tally.counts.tried.entry(func).or_default() |= !is_put_off;
            // The inverted key keeps it apart from a step that reads the same values and faults.
            if is_put_off && tally.is_new(!key) {
                tally.counts.add_put_off(&steps.executed);
            }
        } else if tally.is_new(key) {
            tally.counts.add(func, &steps.executed, &happened, answered);
        }
        steps.executed.ran.clear();
        steps.executed.entered.clear();
        tally.spare.push(steps.executed);
        result
    }

    fn counts_calls(&self) -> bool {
        true
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }
}

impl Tally {
    /// Whether no earlier call was equal.
    fn is_new(&mut self, key: u128) -> bool {
        if self.known.len() >= CALLS_MAX { !self.known.contains(&key) } else { self.known.insert(key) }
    }
}

/// Whether the result of a guard, a domain or a dispatch function has an effect.
fn is_something(value: &Value) -> bool {
    match value {
        Value::Bool(holds) => *holds,
        Value::List(items) => !items.is_empty(),
        Value::Int(position) => *position >= 0,
        _ => true,
    }
}

/// Records the statements of one call.
struct Steps<'a> {
    bases: &'a [u32],
    executed: ExecutedStatements,
}

impl Tracer for Steps<'_> {
    fn ran(&mut self, func: FuncId, stmt: u32) {
        self.executed.ran.push(base(self.bases, func) + stmt);
    }

    fn entered(&mut self, func: FuncId, stmt: u32) {
        self.executed.entered.push(base(self.bases, func) + stmt);
    }
}
