//! The interpreter with a limit on its work. It can also note where code reads, writes and sends.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use verdi_core::{
    Ambient, Context, FaultKind, FieldId, FuncId, KindId, NodeAction, Op, Operand, Program, Rvalue, Span,
    StmtKind, Value,
};
use verdi_interp::{Interp, Tracer};
use verdi_machine::{Effect, Engine, Env, Fault, NodeEvent};

/// What the machine does around a call, in statements.
const CALL_WORK: u64 = 30;

/// The places of the statements that have run in a step.
#[derive(Default)]
pub(super) struct Sites {
    /// The writes of each field.
    pub(super) writes: BTreeMap<(KindId, FieldId), BTreeSet<Span>>,
    /// Each `send` and call, in order.
    pub(super) sends: Vec<Span>,
    /// The last value that each node has read from a field at each place.
    pub(super) reads: BTreeMap<(u32, Span), (FieldId, Value)>,
    /// Without clocks: the node, the timer and the microseconds of each `start … after`, in order.
    pub(super) restarts: Vec<(u32, u32, i64)>,
}

impl Sites {
    /// Leaves out the sends that only end a wait, and so are no packets. `ran` has the events of the step.
    pub(super) fn without_releases(mut self, ran: &[NodeEvent]) -> Self {
        let effects = ran.iter().flat_map(|event| &event.effects);
        let mut sent =
            effects.filter(|effect| matches!(effect, Effect::Send { .. } | Effect::Release { .. }));
        self.sends.retain(|_| matches!(sent.next(), Some(Effect::Send { .. })));
        self
    }
}

/// When its work is spent, every call faults. Whatever was computed then means nothing.
pub(super) struct MeteredEngine {
    interp: Interp,
    work_left: AtomicU64,
    /// `None` while nobody asks for them.
    sites: Mutex<Option<Sites>>,
}

impl MeteredEngine {
    pub(super) fn new(program: &Program, work: u64) -> Self {
        Self {
            interp: Interp::new(program.clone()),
            work_left: AtomicU64::new(work),
            sites: Mutex::new(None),
        }
    }

    pub(super) fn is_spent(&self) -> bool {
        self.work_left.load(Ordering::Relaxed) == 0
    }

    /// Counts work that is done outside the interpreter.
    pub(super) fn charge(&self, work: u64) {
        self.work_left.store(self.work_left.load(Ordering::Relaxed).saturating_sub(work), Ordering::Relaxed);
    }

    /// The result of some work, and where it has written and sent.
    pub(super) fn with_sites<T>(&self, work: impl FnOnce() -> T) -> (T, Sites) {
        *self.sites() = Some(Sites::default());
        let result = work();
        (result, self.sites().take().unwrap_or_default())
    }

    fn sites(&self) -> MutexGuard<'_, Option<Sites>> {
        self.sites.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note_sites(&self, node: u32, statements: Vec<Ran>) {
        let mut sites = self.sites();
        let Some(sites) = sites.as_mut() else { return };

        let program = self.program();
        let mut bodies = BTreeMap::new();
        for Ran { func, position, assigned } in statements {
            let function = &program.functions[func];
            let Context::Node(kind) = function.context else { continue };
            let body = bodies.entry(func).or_insert_with(|| Vec::from_iter(function.body.walk()));
            let stmt = body[position as usize];
            match (&stmt.kind, assigned) {
                (StmtKind::Node(NodeAction::StoreField(field, _)), _) => {
                    _ = sites.writes.entry((kind, *field)).or_default().insert(stmt.span)
                }
                (StmtKind::Node(NodeAction::Send { .. }), _) => sites.sends.push(stmt.span),
                (StmtKind::Assign(_, Rvalue::Read(Ambient::Field(field))), Some(value)) => {
                    _ = sites.reads.insert((node, stmt.span), (*field, value))
                }
                (StmtKind::Assign(..), Some(Value::Int(us))) => {
                    let restarts = program.restarts.range((stmt.span, 0)..=(stmt.span, u32::MAX));
                    sites.restarts.extend(restarts.map(|(_, timer)| (node, *timer, us)));
                }
                _ => {}
            }
        }
    }
}

impl Engine for MeteredEngine {
    fn program(&self) -> &Program {
        self.interp.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        if self.is_spent() {
            return Err(out_of_work());
        }

        let work_left = self.work_left.load(Ordering::Relaxed);
        let mut meter = Meter { count: 0, work_left, statements: self.sites().is_some().then(Vec::new) };
        let result = self.interp.call_traced(func, args, env, &mut meter);
        self.charge(CALL_WORK + meter.count);
        let is_at_node = matches!(self.program().functions[func].context, Context::Node(_));
        if let Some(statements) = meter.statements.filter(|_| is_at_node) {
            self.note_sites(env.self_node(), statements);
        }
        result
    }

    fn call_logged(
        &self,
        func: FuncId,
        args: &[Value],
        env: &mut dyn Env,
        log: fn(Value),
    ) -> Option<Result<Option<Value>, Fault>> {
        // Its statements cannot be counted too.
        self.charge(4 * CALL_WORK);
        if self.is_spent() { None } else { self.interp.call_logged(func, args, env, log) }
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }
}

fn out_of_work() -> Fault {
    Fault { kind: FaultKind::OutOfFuel, span: Span::default(), detail: "".into() }
}

struct Meter {
    count: u64,
    /// The call faults at its first operation after so much work.
    work_left: u64,
    /// The statements that have run, if they are wanted.
    statements: Option<Vec<Ran>>,
}

/// A statement that has run.
struct Ran {
    func: FuncId,
    position: u32,
    /// See [`Tracer::assigned`].
    assigned: Option<Value>,
}

impl Tracer for Meter {
    fn ran(&mut self, func: FuncId, stmt: u32) {
        self.count += 1;
        if let Some(statements) = &mut self.statements {
            statements.push(Ran { func, position: stmt, assigned: None });
        }
    }

    fn assigned(&mut self, value: &Value) {
        if let Some(ran) = self.statements.as_mut().and_then(|statements| statements.last_mut()) {
            ran.assigned.get_or_insert_with(|| value.clone());
        }
    }

    fn entered(&mut self, _func: FuncId, _stmt: u32) {}

    /// An operation may walk through its operands.
    fn intercept(&mut self, _: Op, _: &[Operand], args: &[Value], _: Span) -> Option<Result<Value, Fault>> {
        for arg in args {
            self.count += match arg {
                Value::List(items) | Value::Set(items) => items.len() as u64,
                Value::Map(entries) => entries.len() as u64,
                _ => 0,
            };
        }
        (self.count > self.work_left).then(|| Err(out_of_work()))
    }
}
