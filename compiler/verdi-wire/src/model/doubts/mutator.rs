//! An engine that logs what handlers store and send, and can replace one of these values.

use super::decisions::Decisions;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use verdi_core::{Context, FieldId, FuncId, Program, TyId, Value};
use verdi_interp::Interp;
use verdi_machine::{Effect, Engine, Env, Fault};

/// A value that a node stores or sends.
#[derive(Clone)]
pub(super) struct Write {
    pub(super) node: u32,
    pub(super) target: Target,
    pub(super) value: Value,
    /// The value that it overwrites.
    pub(super) old: Option<Value>,
    /// Whether the handler has read the field before.
    pub(super) is_update: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    Field(FieldId),
    Message { to: u32 },
    Output,
}

#[derive(Clone)]
pub(super) enum Mutation {
    /// Replaces the write at a position of its step. Without a value, the write is left out.
    Write { position: usize, value: Option<Value> },
    /// Replaces the initial value of a field.
    Initial { node: u32, field: FieldId, value: Value },
}

#[derive(Default)]
pub(super) struct Log {
    pub(super) writes: Vec<Write>,
    /// It is taken when it is applied.
    pub(super) pending: Option<Mutation>,
    /// The node of the last handler.
    pub(super) node: Option<u32>,
}

/// What is recorded and changed in all steps of a replay.
#[derive(Default)]
pub(super) struct Probe {
    /// The nodes whose handlers report to `decisions`.
    pub(super) traced: BTreeSet<u32>,
    pub(super) decisions: Decisions,
}

pub(super) struct Mutator {
    pub(super) interp: Interp,
    log: Mutex<Log>,
    probe: Mutex<Probe>,
}

/// The environment of one handler.
struct MutatingEnv<'e> {
    inner: &'e mut dyn Env,
    log: &'e mut Log,
    read: RefCell<Vec<FieldId>>,
}

impl Write {
    pub(super) fn has_same_target(&self, other: &Self) -> bool {
        self.node == other.node && self.target == other.target
    }

    /// The node that stores or receives the value.
    pub(super) fn holder(&self) -> u32 {
        if let Target::Message { to } = self.target { to } else { self.node }
    }

    pub(super) fn changes_field(&self) -> bool {
        self.old.as_ref().is_some_and(|old| *old != self.value)
    }

    /// What it adds to a collection, or else its whole value.
    pub(super) fn addition(&self) -> Value {
        match (&self.old, &self.value) {
            (Some(Value::Map(old)), Value::Map(new)) => {
                Value::map(new.iter().filter(|entry| !old.contains(entry)).cloned().collect())
            }
            (Some(Value::List(old) | Value::Set(old)), Value::List(new) | Value::Set(new)) => {
                Value::list(new.iter().filter(|item| !old.contains(item)).cloned().collect())
            }
            _ => self.value.clone(),
        }
    }
}

impl Mutator {
    pub(super) fn new(program: &Program) -> Self {
        Self { interp: Interp::new(program.clone()), log: Mutex::default(), probe: Mutex::default() }
    }

    /// Runs some handlers with a mutation, and returns their log.
    pub(super) fn logging<T>(&self, mutation: Option<Mutation>, run: impl FnOnce() -> T) -> (T, Log) {
        *self.log() = Log { pending: mutation, ..Log::default() };
        let result = run();
        (result, std::mem::take(&mut *self.log()))
    }

    /// Runs some steps with a probe, and returns what it has recorded.
    pub(super) fn probing<T>(&self, probe: Probe, run: impl FnOnce() -> T) -> (T, Decisions) {
        *self.probe() = probe;
        let result = run();
        (result, std::mem::take(&mut *self.probe()).decisions)
    }

    fn probe(&self) -> MutexGuard<'_, Probe> {
        self.probe.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Engine for Mutator {
    fn program(&self) -> &Program {
        self.interp.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        if !matches!(self.program().functions[func].context, Context::Node(_)) {
            return self.interp.call(func, args, env);
        }

        // A handler fires no events, so no other call needs the log meanwhile.
        let mut log = self.log();
        let own = env.self_node();
        log.node = Some(own);
        let initial = log.pending.take_if(|it| matches!(it, Mutation::Initial { node, .. } if *node == own));
        if let Some(Mutation::Initial { field, value, .. }) = initial {
            env.store_field(field, value);
        }

        let mut probe = self.probe();
        let Probe { traced, decisions } = &mut *probe;
        let mut mutating = MutatingEnv { inner: env, log: &mut log, read: RefCell::default() };
        if traced.contains(&own) {
            decisions.record(&self.interp, func, args, &mut mutating)
        } else {
            self.interp.call(func, args, &mut mutating)
        }
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }
}

impl MutatingEnv<'_> {
    /// Logs a write as the handler makes it, and returns the value to write.
    fn write(&mut self, target: Target, value: Value) -> Option<Value> {
        let field = if let Target::Field(field) = target { Some(field) } else { None };
        let old = field.map(|field| self.inner.field(field));
        let is_update = field.is_some_and(|field| self.read.borrow().contains(&field));
        let own = self.log.writes.len();
        let node = self.inner.self_node();
        self.log.writes.push(Write { node, target, value: value.clone(), old, is_update });

        match self
            .log
            .pending
            .take_if(|it| matches!(it, Mutation::Write { position, .. } if *position == own))
        {
            Some(Mutation::Write { value, .. }) => value,
            _ => Some(value),
        }
    }
}

impl Env for MutatingEnv<'_> {
    fn self_node(&self) -> u32 {
        self.inner.self_node()
    }

    fn field(&self, field: FieldId) -> Value {
        self.read.borrow_mut().push(field);
        self.inner.field(field)
    }

    fn store_field(&mut self, field: FieldId, value: Value) {
        if let Some(value) = self.write(Target::Field(field), value) {
            self.inner.store_field(field, value);
        }
    }

    fn effect(&mut self, effect: Effect) {
        let effect = match effect {
            Effect::Send { to, body } => {
                self.write(Target::Message { to }, body).map(|body| Effect::Send { to, body })
            }
            Effect::Output { to, body } => {
                self.write(Target::Output, body).map(|body| Effect::Output { to, body })
            }
            other => Some(other),
        };
        if let Some(effect) = effect {
            self.inner.effect(effect);
        }
    }

    fn choose(&mut self, ty: TyId, among: &[Value], fuel: u64) -> Option<Value> {
        self.inner.choose(ty, among, fuel)
    }

    fn repeat_choice(&mut self, ty: TyId) -> Option<(Value, u64)> {
        self.inner.repeat_choice(ty)
    }

    fn can_repeat_choice(&self) -> bool {
        self.inner.can_repeat_choice()
    }

    fn is_trial(&self) -> bool {
        self.inner.is_trial()
    }
}
