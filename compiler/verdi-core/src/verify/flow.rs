//! Control flow: on every path, what is assigned, returned and fired, and which scopes are left.

use super::Verifier;
use crate::{Block, FuncId, Function, Label, LocalId, Operand, RuleAction, Rvalue, Stmt, StmtKind};
use cranelift_entity::{EntitySet, SecondaryMap};
use std::collections::BTreeSet;

/// What is known at the current point of a function, over all paths that lead there, besides
/// [`Flow::assigned`].
#[derive(Clone, Copy)]
struct Path {
    /// Whether an event is fired on some of them.
    fired: bool,
}

/// The paths that join at the end of a branch, scope or loop. Only what they add is kept, so that the work
/// does not depend on the number of locals of the function.
struct Join {
    /// The length of [`Flow::trail`] where they have parted.
    start: usize,
    /// `None` if no path has arrived.
    path: Option<Path>,
    /// The locals that all of them have assigned since they parted.
    added: Vec<LocalId>,
}

/// An enclosing scope or loop.
struct Enclosing {
    label: Label,
    is_loop: bool,
    /// The paths of its `Leave`s.
    left: Join,
}

/// The analysis of one function.
struct Flow<'v, 'p> {
    verifier: &'v mut Verifier<'p>,
    function: &'p Function,
    fires: &'v SecondaryMap<FuncId, bool>,
    enclosing: Vec<Enclosing>,
    /// All labels so far.
    labels: BTreeSet<Label>,
    /// The locals that are assigned on all paths to the current point.
    assigned: EntitySet<LocalId>,
    /// Those locals, in the order of their first assignments.
    trail: Vec<LocalId>,
}

impl<'p> Verifier<'p> {
    pub(super) fn flow(&mut self, function: &'p Function, fires: &SecondaryMap<FuncId, bool>) {
        let mut flow = Flow {
            verifier: self,
            function,
            fires,
            enclosing: Vec::new(),
            labels: BTreeSet::new(),
            assigned: EntitySet::with_capacity(function.locals.len()),
            trail: Vec::new(),
        };
        for param in function.locals.keys().take(function.params) {
            flow.assign(param);
        }

        let end = flow.block(&function.body, Some(Path { fired: false }));
        if function.result.is_some() && end.is_some() {
            self.span = Some(function.span);
            self.error("a path ends without a result");
        }
    }
}

impl Join {
    /// Adds the paths to the current point, with the locals that they have assigned; `None` is a path that
    /// does not get there.
    fn add(&mut self, path: Option<Path>, assigned: &EntitySet<LocalId>, trail: &[LocalId]) {
        let Some(path) = path else { return };
        match &mut self.path {
            Some(known) => {
                known.fired |= path.fired;
                self.added.retain(|local| assigned.contains(*local));
            }
            None => {
                self.path = Some(path);
                self.added = trail[self.start..].to_vec();
            }
        }
    }
}

impl<'p> Flow<'_, 'p> {
    /// Follows the statements; `None` means that no path leads there.
    fn block(&mut self, block: &'p Block, start: Option<Path>) -> Option<Path> {
        block.stmts.iter().fold(start, |path, stmt| self.stmt(stmt, path))
    }

    fn stmt(&mut self, stmt: &'p Stmt, path: Option<Path>) -> Option<Path> {
        self.verifier.span = Some(stmt.span);
        if path.is_some() {
            self.reads(stmt);
        }

        match &stmt.kind {
            StmtKind::If(_, then, other) => {
                let mut join = self.part();
                for branch in [then, other] {
                    let end = self.block(branch, path);
                    self.arrive(&mut join, end);
                }
                self.go_on(join)
            }
            StmtKind::For { label, element, body, .. } => {
                // The loop may run no time, so nothing that it assigns counts after it.
                let mut join = self.part();
                self.arrive(&mut join, path);
                self.assign(*element);
                let scope = Enclosing { label: *label, is_loop: true, left: join };
                let (_, mut join) = self.enclosed(scope, body, path);
                self.arrive(&mut join, None);
                self.go_on(join)
            }
            StmtKind::Scope(label, body) => {
                let scope = Enclosing { label: *label, is_loop: false, left: self.part() };
                let (end, mut join) = self.enclosed(scope, body, path);
                self.arrive(&mut join, end);
                self.go_on(join)
            }
            StmtKind::Leave(label) => self.leave(*label, path),
            StmtKind::Return(_) => None,
            StmtKind::Assign(local, Rvalue::Call(callee, _)) => {
                self.assign(*local);
                self.fire(path, self.fires[*callee])
            }
            StmtKind::Assign(local, _) => {
                self.assign(*local);
                path
            }
            StmtKind::Call(callee, _) => self.fire(path, self.fires[*callee]),
            StmtKind::Rule(RuleAction::Fire(_)) => self.fire(path, true),
            StmtKind::Assert(..) | StmtKind::Node(_) | StmtKind::Rule(_) => path,
        }
    }

    fn assign(&mut self, local: LocalId) {
        if !self.assigned.contains(local) {
            self.assigned.insert(local);
            self.trail.push(local);
        }
    }

    /// The join of paths that part at the current point.
    fn part(&self) -> Join {
        Join { start: self.trail.len(), path: None, added: Vec::new() }
    }

    /// Adds the paths to the current point to a join, and goes back to where they have parted.
    fn arrive(&mut self, join: &mut Join, path: Option<Path>) {
        join.add(path, &self.assigned, &self.trail);
        for local in self.trail.drain(join.start..) {
            self.assigned.remove(local);
        }
    }

    /// Continues after a join at which all paths have arrived.
    fn go_on(&mut self, join: Join) -> Option<Path> {
        for local in join.added {
            self.assign(local);
        }
        join.path
    }

    /// Follows the body of a scope or loop. Returns the paths to its end, and those that have left it.
    fn enclosed(&mut self, scope: Enclosing, body: &'p Block, start: Option<Path>) -> (Option<Path>, Join) {
        let label = scope.label;
        let unique = self.labels.insert(label);
        self.verifier.check(unique, || format!("the label {} is there twice", label.0));

        let depth = self.enclosing.len();
        self.enclosing.push(scope);
        let end = self.block(body, start);
        (end, self.enclosing.remove(depth).left)
    }

    fn leave(&mut self, label: Label, path: Option<Path>) -> Option<Path> {
        match self.enclosing.iter_mut().rev().find(|scope| scope.label == label) {
            Some(scope) => scope.left.add(path, &self.assigned, &self.trail),
            None => self.verifier.error(format!("no scope or loop around has the label {}", label.0)),
        }
        None
    }

    fn fire(&mut self, path: Option<Path>, fires: bool) -> Option<Path> {
        let mut path = path?;
        if fires {
            let in_loop = self.enclosing.iter().any(|scope| scope.is_loop);
            self.verifier.check(!in_loop, || "an event is fired in a loop".into());
            self.verifier.check(!path.fired, || "a path fires more than one event".into());
            path.fired = true;
        }
        Some(path)
    }

    fn reads(&mut self, stmt: &Stmt) {
        for operand in stmt.operands() {
            if let Operand::Local(local) = operand
                && self.function.locals.is_valid(local)
                && !self.assigned.contains(local)
            {
                self.verifier.error(format!("{local} may be read before it is assigned"));
            }
        }
    }
}
