//! Which handlers, timers, waits and rules a search has come to.
//!
//! A few statements of a program stand for a [`Milestone`]. An engine that records them sets a flag before it
//! runs such a statement. The fast search runs code only where its caches have no answer, so this adds
//! nothing to the steps between worlds.
//!
//! A search also computes steps that it does not take, such as those that a bound holds back. The flags are
//! therefore an over-approximation: a milestone whose flag is not set is in no run that was explored.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use verdi_core::{
    Context, FieldRole, FuncId, Function, KindId, NodeAction, Op, Operand, Program, RuleId, Rvalue, Span,
    Stmt, StmtKind, TyId, Value,
};

/// Something that can happen in a run. A wait is given by its source, which all its copies share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Milestone {
    /// The handler at a position of a kind comes to its end, or to a wait.
    Handled(KindId, usize),
    /// A node of a kind starts the timer at a position.
    Started(KindId, u32),
    /// A wait begins.
    WaitBegan(Span),
    /// An answer ends a wait.
    WaitAnswered(Span),
    /// A timer or the rule `resume` ends a wait.
    WaitResumed(Span),
    /// The guard of a rule is true.
    GuardHeld(RuleId),
    /// The body of a rule comes to its end.
    RuleRan(RuleId),
    /// An operation that has to be linearizable begins while another is open. No statement stands for this.
    Overlap,
}

/// What the returns of a function mean.
#[derive(Clone, Copy, Debug)]
enum Role {
    Dispatch(KindId),
    Guard(RuleId),
    Body(RuleId),
}

/// The milestones of a program, each with a flag that says whether it was passed.
#[derive(Debug)]
pub struct Milestones {
    program: Arc<Program>,
    roles: BTreeMap<FuncId, Role>,
    /// The types of the fields that hold the waits of nodes.
    wait_maps: Vec<TyId>,
    /// The functions that choose which wait a timer ends.
    resuming: BTreeSet<FuncId>,
    /// The position of the flag of each milestone.
    positions: BTreeMap<Milestone, usize>,
    /// Each is 0 or 1.
    flags: Box<[AtomicU64]>,
}

impl Milestones {
    /// The milestones of a program, none of them passed.
    pub fn new(program: Arc<Program>) -> Self {
        let fields = program.kinds.values().flat_map(|kind| kind.fields.values());
        let wait_maps = fields.filter(|field| field.role == FieldRole::Waits).map(|field| field.ty).collect();
        let resuming = program.functions.iter().filter(|(_, function)| chooses_ticket(&program, function));
        let resuming = resuming.map(|(func, _)| func).collect();
        let mut milestones = Self {
            roles: roles(&program),
            wait_maps,
            resuming,
            positions: BTreeMap::new(),
            flags: Box::default(),
            program,
        };
        let mut all = BTreeSet::from([Milestone::Overlap]);
        for (func, function) in &milestones.program.functions {
            all.extend(function.body.walk().filter_map(|stmt| milestones.at(func, stmt)));
        }
        milestones.flags = all.iter().map(|_| AtomicU64::new(0)).collect();
        milestones.positions = all.into_iter().zip(0..).collect();
        milestones
    }

    /// The program.
    pub fn program(&self) -> &Arc<Program> {
        &self.program
    }

    /// The milestone that a statement of a function stands for, if any.
    pub fn at(&self, func: FuncId, stmt: &Stmt) -> Option<Milestone> {
        let function = &self.program.functions[func];
        match (&stmt.kind, function.context) {
            (StmtKind::Return(value), _) => self.at_return(func, *value),
            (StmtKind::Node(NodeAction::StartTimer(timer)), Context::Node(kind)) => {
                Some(Milestone::Started(kind, self.constant(*timer)?.tag()))
            }
            (StmtKind::Assign(local, Rvalue::Op(op, _)), _)
                if self.wait_maps.contains(&function.locals[*local].ty) =>
            {
                match op {
                    Op::MapInsert => Some(Milestone::WaitBegan(stmt.span)),
                    Op::MapRemove if self.resuming.contains(&func) => Some(Milestone::WaitResumed(stmt.span)),
                    Op::MapRemove => Some(Milestone::WaitAnswered(stmt.span)),
                    _ => None,
                }
            }
            _ => None,
        }
    }

    fn at_return(&self, func: FuncId, value: Option<Operand>) -> Option<Milestone> {
        let role = *self.roles.get(&func)?;
        let value = value.and_then(|value| self.constant(value));
        match role {
            Role::Dispatch(kind) => Some(Milestone::Handled(kind, usize::try_from(value?.as_int()).ok()?)),
            Role::Guard(rule) => value.is_none_or(Value::as_bool).then_some(Milestone::GuardHeld(rule)),
            Role::Body(rule) => Some(Milestone::RuleRan(rule)),
        }
    }

    fn constant(&self, operand: Operand) -> Option<&Value> {
        match operand {
            Operand::Const(id) => Some(&self.program.consts[id].value),
            Operand::Local(_) => None,
        }
    }

    /// The position of the flag that an engine sets before it runs a statement, if there is one.
    pub fn flag_at(&self, func: FuncId, stmt: &Stmt) -> Option<usize> {
        self.positions.get(&self.at(func, stmt)?).copied()
    }

    /// The flag at a position. Compiled code sets it by storing 1.
    pub fn flag(&self, position: usize) -> &AtomicU64 {
        &self.flags[position]
    }

    /// Sets the flag at a position. All threads share the flags, so one that is set is only read.
    #[inline]
    pub fn set_flag(&self, position: usize) {
        let flag = &self.flags[position];
        if flag.load(Ordering::Relaxed) == 0 {
            flag.store(1, Ordering::Relaxed);
        }
    }

    /// Records that operations have overlapped.
    pub(crate) fn note_overlap(&self) {
        self.set_flag(self.positions[&Milestone::Overlap]);
    }

    /// The milestones that were passed so far.
    pub fn passed(&self) -> BTreeSet<Milestone> {
        let passed = self.positions.iter().filter(|(_, at)| self.flags[**at].load(Ordering::Relaxed) != 0);
        passed.map(|(milestone, _)| *milestone).collect()
    }
}

fn roles(program: &Program) -> BTreeMap<FuncId, Role> {
    let mut roles = BTreeMap::new();
    for (id, kind) in &program.kinds {
        let dispatchers = [kind.on_start, kind.on_input, kind.on_message, kind.on_timeout, kind.on_reboot];
        roles.extend(dispatchers.into_iter().flatten().map(|func| (func, Role::Dispatch(id))));
    }
    for (id, rule) in &program.network.rules {
        roles.extend(rule.guard.map(|func| (func, Role::Guard(id))));
        roles.insert(rule.body, Role::Body(id));
    }
    roles
}

fn chooses_ticket(program: &Program, function: &Function) -> bool {
    function.body.walk().any(|stmt| match &stmt.kind {
        StmtKind::Assign(local, Rvalue::Choose(_)) => program.is_ticket(function.locals[*local].ty),
        _ => false,
    })
}
