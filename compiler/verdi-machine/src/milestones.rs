//! Which handlers, timers, waits and rules a search has come to.
//!
//! A few statements of a program stand for a [`Milestone`]. An engine that records them sets a flag before it
//! runs such a statement. The fast search runs code only where its caches have no answer, so this adds
//! nothing to the steps between worlds.
//!
//! A search also computes steps that it does not take, such as those that a bound holds back. The flags are
//! therefore an over-approximation: a milestone whose flag is not set is in no run that was explored.
//!
//! `verdi-driver/src/check/advice/never/` decides which of the milestones that were never reached deserve a
//! note.

mod premises;

pub use premises::{PartPremises, PremiseStatus};

use premises::Premises;
use rustc_hash::FxHashMap;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use verdi_core::{
    Context, FieldRole, FuncId, Function, KindId, NodeAction, NodeId, Op, Operand, Program, RuleId, Rvalue,
    Span, Stmt, StmtKind, TyId, Value,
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
    /// A statement that is watched runs.
    Ran(StmtId),

    // No statement stands for the rest. The machine records them.
    /// An operation that has to be linearizable begins while another is open.
    Overlap,
    /// An operation that has to be linearizable is answered.
    OperationAnswered,
    /// Time passes.
    Tick,
    /// A node of a kind crashes.
    Crashed(KindId),
    /// Too many worlds follow one to tell whether it is a deadlock.
    DeadlockLimit,
}

/// A statement of a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StmtId {
    /// Its function.
    pub func: FuncId,
    /// Its position in the [walk](verdi_core::Block::walk) of the function's body.
    pub position: usize,
}

thread_local! {
    /// Whether this thread is inside [`Milestones::unrecorded`].
    static IS_UNRECORDED: Cell<bool> = const { Cell::new(false) };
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
    /// The positions of the flags of watched statements, by the addresses of the statements in `program`.
    watched: FxHashMap<usize, usize>,
    /// The other milestones that watched statements stand for, with the positions of their flags.
    implied: Vec<(Milestone, usize)>,
    premises: Option<Premises>,
    /// Each is 0 or 1.
    flags: Arc<[AtomicU64]>,
}

impl Milestones {
    /// Whether each milestone has its flag at the same position in both.
    pub fn is_like(&self, other: &Self) -> bool {
        self.positions == other.positions && self.flags.len() == other.flags.len()
    }

    /// These milestones with the flags of some equal ones, whose program may have other bounds.
    ///
    /// # Panics
    /// If the milestones differ.
    #[must_use]
    pub fn with_flags_of(self, other: &Self) -> Self {
        assert!(self.is_like(other));
        Self { flags: Arc::clone(&other.flags), ..self }
    }

    /// The milestones of a program, none of them passed. Each statement in `watched` is one too.
    pub fn new(program: Arc<Program>, watched: &BTreeSet<StmtId>) -> Self {
        let fields = program.kinds.values().flat_map(|kind| kind.fields.values());
        let wait_maps = fields.filter(|field| field.role == FieldRole::Waits).map(|field| field.ty).collect();
        let resuming = program.functions.iter().filter(|(_, function)| chooses_ticket(&program, function));
        let resuming = resuming.map(|(func, _)| func).collect();
        let mut milestones = Self {
            roles: roles(&program),
            wait_maps,
            resuming,
            positions: BTreeMap::new(),
            watched: FxHashMap::default(),
            implied: Vec::new(),
            premises: None,
            flags: Arc::default(),
            program,
        };

        let mut all = BTreeSet::from([
            Milestone::Overlap,
            Milestone::OperationAnswered,
            Milestone::Tick,
            Milestone::DeadlockLimit,
        ]);
        all.extend(milestones.program.kinds.keys().map(Milestone::Crashed));
        all.extend(watched.iter().copied().map(Milestone::Ran));
        for (func, function) in &milestones.program.functions {
            all.extend(function.body.walk().filter_map(|stmt| milestones.at(func, stmt)));
        }
        milestones.flags = all.iter().map(|_| AtomicU64::new(0)).collect();
        milestones.positions = all.into_iter().zip(0..).collect();
        milestones.locate_watched();
        milestones
    }

    /// Milestones with flags at the same positions, none of them passed, and without premises.
    #[must_use]
    pub fn blank_copy(&self) -> Self {
        let watched = self.positions.keys().filter_map(|milestone| match milestone {
            Milestone::Ran(stmt) => Some(*stmt),
            _ => None,
        });
        Self::new(Arc::clone(&self.program), &watched.collect())
    }

    /// Clears all flags, and returns the positions of those that were set.
    pub fn take_flags(&self) -> Vec<usize> {
        let set: Vec<usize> = (0..self.flags.len()).filter(|position| self.is_set(*position)).collect();
        for position in &set {
            self.flags[*position].store(0, Ordering::Relaxed);
        }
        set
    }

    fn locate_watched(&mut self) {
        for (func, function) in &self.program.functions {
            for (position, stmt) in function.body.walk().enumerate() {
                if let Some(&flag) = self.positions.get(&Milestone::Ran(StmtId { func, position })) {
                    self.watched.insert(std::ptr::from_ref(stmt).addr(), flag);
                    self.implied.extend(self.at(func, stmt).map(|milestone| (milestone, flag)));
                }
            }
        }
    }

    /// Runs code of the interpreter that is part of no run, such as a look beyond the limits of a check.
    /// Its results must not enter the caches of a search, which would then never record them.
    pub fn unrecorded<T>(work: impl FnOnce() -> T) -> T {
        /// Work that runs out of its budget unwinds the stack.
        struct Restore(bool);
        impl Drop for Restore {
            fn drop(&mut self) {
                IS_UNRECORDED.set(self.0);
            }
        }

        let _restore = Restore(IS_UNRECORDED.replace(true));
        work()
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

    /// The position of the flag that an engine sets before it runs a statement, if there is one. The
    /// statement must be borrowed from [`Self::program`].
    pub fn flag_at(&self, func: FuncId, stmt: &Stmt) -> Option<usize> {
        let watched = self.watched.get(&std::ptr::from_ref(stmt).addr());
        watched.or_else(|| self.positions.get(&self.at(func, stmt)?)).copied()
    }

    /// The flags. Compiled code sets one by storing 1.
    pub fn flags(&self) -> &Arc<[AtomicU64]> {
        &self.flags
    }

    /// Sets the flag at a position. All threads share the flags, so one that is set is only read.
    #[inline]
    pub fn set_flag(&self, position: usize) {
        if !self.is_set(position) && !IS_UNRECORDED.get() {
            self.flags[position].store(1, Ordering::Relaxed);
        }
    }

    #[inline]
    fn is_set(&self, position: usize) -> bool {
        self.flags[position].load(Ordering::Relaxed) != 0
    }

    /// Records a milestone that no statement stands for.
    pub(crate) fn record(&self, milestone: Milestone) {
        self.set_flag(self.positions[&milestone]);
    }

    /// Records [`Milestone::DeadlockLimit`], although the steps that lead to it are unrecorded.
    pub(crate) fn reach_deadlock_limit(&self) {
        self.flags[self.positions[&Milestone::DeadlockLimit]].store(1, Ordering::Relaxed);
    }

    /// The milestones that were passed so far.
    pub fn passed(&self) -> BTreeSet<Milestone> {
        let own = self.positions.iter().map(|(milestone, flag)| (*milestone, *flag));
        let all = own.chain(self.implied.iter().copied());
        all.filter(|(_, flag)| self.is_set(*flag)).map(|(milestone, _)| milestone).collect()
    }
}

impl crate::Machine {
    /// Records a milestone that no statement stands for, if the engine records any.
    pub(crate) fn record(&self, milestone: Milestone) {
        if let Some(milestones) = self.engine().milestones() {
            milestones.record(milestone);
        }
    }

    pub(crate) fn record_crash(&self, node: u32) {
        self.record(Milestone::Crashed(self.program().nodes[NodeId::from_u32(node)].kind));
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
