//! An interpreter that records which way each statement goes, and what the subject of a transformer returns.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use verdi_core::{Ambient, FieldId, FuncId, FunctionRole, Program, Rvalue, Span, StmtKind, Value};
use verdi_interp::{Interp, Tracer};
use verdi_machine::{Engine, Env, Fault};

/// A statement of Core.
#[derive(Clone, Copy)]
pub(super) struct Site {
    pub(super) span: Span,
    pub(super) is_assignment: bool,
    /// Its two [edges](Log::edges) are this number and the next.
    pub(super) edge: usize,
}

/// What some calls have done.
#[derive(Default)]
pub(super) struct Log {
    /// For each statement that has run: twice its position among all, plus 1 if it has entered a branch or a
    /// round.
    pub(super) edges: Vec<usize>,
    /// The results of the subject's handlers.
    pub(super) effects: Vec<Value>,
}

/// What a statement means to the search for a branch.
#[derive(Clone, Copy)]
enum Role {
    Branches,
    Reads(FieldId),
    Other,
}

impl Role {
    fn of(stmt: &StmtKind) -> Self {
        match stmt {
            StmtKind::If(..) | StmtKind::For { .. } => Self::Branches,
            StmtKind::Assign(_, Rvalue::Read(Ambient::Field(field))) => Self::Reads(*field),
            _ => Self::Other,
        }
    }
}

pub(super) struct Recorder {
    interp: Interp,
    /// For each function the position of its first statement, and last the number of all.
    firsts: Vec<usize>,
    /// The role of each statement, by its position.
    roles: Vec<Role>,
    /// The functions that run the handlers of the subject.
    of_subject: BTreeSet<FuncId>,
    log: Mutex<Log>,
}

impl Recorder {
    pub(super) fn new(program: Program) -> Self {
        let mut firsts = vec![0];
        let mut roles = Vec::new();
        for function in program.functions.values() {
            roles.extend(function.body.walk().map(|stmt| Role::of(&stmt.kind)));
            firsts.push(roles.len());
        }
        let of_subject =
            program.functions.iter().filter(|it| it.1.role == FunctionRole::SubjectHandlers).map(|it| it.0);
        Self {
            of_subject: of_subject.collect(),
            firsts,
            roles,
            interp: Interp::new(program),
            log: Mutex::default(),
        }
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What has run since the last call.
    pub(super) fn take_log(&self) -> Log {
        std::mem::take(&mut self.log())
    }

    /// The number of all [edges](Log::edges).
    pub(super) fn edges(&self) -> usize {
        2 * self.roles.len()
    }

    /// The other way that the statement of an edge can go, if it is a branch or a loop.
    pub(super) fn other_edge(&self, edge: usize) -> Option<usize> {
        matches!(self.roles[edge / 2], Role::Branches).then_some(edge ^ 1)
    }

    /// The field of its own node that the statement of an edge reads.
    pub(super) fn field_read_at(&self, edge: usize) -> Option<FieldId> {
        if let Role::Reads(field) = self.roles[edge / 2] { Some(field) } else { None }
    }

    /// The statements of some functions, and of those that they call.
    pub(super) fn sites(&self, mut next: Vec<FuncId>) -> Vec<Site> {
        let (mut sites, mut seen) = (Vec::new(), BTreeSet::new());
        while let Some(func) = next.pop() {
            if !seen.insert(func) {
                continue;
            }
            let stmts =
                (self.firsts[func.as_u32() as usize]..).zip(self.program().functions[func].body.walk());
            for (position, stmt) in stmts.filter(|it| !matches!(it.1.kind, StmtKind::Scope(..))) {
                next.extend(stmt.callee());
                let is_assignment = matches!(stmt.kind, StmtKind::Assign(..));
                sites.push(Site { span: stmt.span, is_assignment, edge: 2 * position });
            }
        }
        sites
    }
}

impl Engine for Recorder {
    fn program(&self) -> &Program {
        self.interp.program()
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        if env.is_trial() {
            return self.interp.call(func, args, env);
        }
        // A rule calls a handler through the engine, so the log cannot stay locked.
        let mut call = Call { recorder: self, log: Log::default() };
        let result = self.interp.call_traced(func, args, env, &mut call);
        let mut log = self.log();
        log.edges.append(&mut call.log.edges);
        log.effects.append(&mut call.log.effects);
        result
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }

    fn counts_calls(&self) -> bool {
        true
    }
}

struct Call<'r> {
    recorder: &'r Recorder,
    log: Log,
}

impl Call<'_> {
    fn edge(&self, func: FuncId, stmt: u32) -> usize {
        2 * (self.recorder.firsts[func.as_u32() as usize] + stmt as usize)
    }
}

impl Tracer for Call<'_> {
    fn ran(&mut self, func: FuncId, stmt: u32) {
        self.log.edges.push(self.edge(func, stmt));
    }

    fn entered(&mut self, func: FuncId, stmt: u32) {
        let edge = self.edge(func, stmt);
        self.log.edges.pop_if(|last| *last == edge);
        self.log.edges.push(edge + 1);
    }

    fn returned(&mut self, func: FuncId, value: Option<&Value>, _: &dyn Env) {
        self.log.effects.extend(value.filter(|_| self.recorder.of_subject.contains(&func)).cloned());
    }
}
