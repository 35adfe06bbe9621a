//! Rewrites a proof by hand together with the waits of its system.
//!
//! Ghost code is found by the span of its block and its position there, and a cut changes both. So each ghost
//! statement first gets an *anchor*: an empty block of its own, which moves with the code around it.
//!
//! - [`loops`] turns the `keeps` of a loop that waits into ghost code.
//! - [`facts`] repeats after a wait what is known of the variables of its thread.
//! - A wait also saves the variables that only ghost code needs. They are the last fields of its place, so
//!   the other fields are those of the system without its proof.
//!
//! This rewriting is trusted code: the verdict of a proof rests on it.

mod facts;
mod loops;

use super::rest::{change_exprs, change_stmts, waits};
use crate::build::{self, block, nothing, run};
use crate::hir::{Annotations, Expr, ExprKind, FieldId, Members, Program, Span, Stmt, StmtKind, SystemId};
use std::collections::BTreeSet;

/// Prepares the ghost code in the handlers, procs and calls of a system for the cuts.
pub(super) fn prepare(program: &Program, members: &mut Members) {
    let Members { proof: Some(proof), kinds, calls, .. } = members else { return };
    let of_kinds = kinds.values_mut().flat_map(|kind| {
        let handlers = kind.handlers.iter_mut().map(|handler| (handler.guard.as_ref(), &mut handler.code));
        handlers.chain(kind.procs.values_mut().map(|proc| (None, &mut proc.code)))
    });
    let of_calls = calls.iter_mut().map(|call| (call.guard.as_ref(), &mut call.code));

    let written = proof.annotations.clone();
    let mut anchors = Anchors { program, written: &written, annotations: &mut proof.annotations, count: 0 };
    for (guard, code) in of_kinds.chain(of_calls) {
        anchors.anchor_statements(&mut code.body);
        if waits(&code.body) && !program.library_files.contains(&code.body.span.file) {
            anchors.expand_keeps(code);
            anchors.carry_facts(guard, &mut code.body);
        }
    }
}

/// Adds anchors to code.
struct Anchors<'a> {
    program: &'a Program,
    /// The annotations before any change. The instances of a node have the same spans.
    written: &'a Annotations,
    annotations: &'a mut Annotations,
    count: u32,
}

impl Anchors<'_> {
    fn anchor_statements(&mut self, body: &mut Expr) {
        let written = self.written;
        change_exprs(body, |expr| {
            let ExprKind::Block(stmts, _) = &mut expr.kind else { return };
            let Some(ghosts) = written.statements.get(&expr.span) else { return };
            self.annotations.statements.remove(&expr.span);
            for (position, ghost) in ghosts.iter().rev() {
                stmts.insert(*position, self.running(ghost.clone()));
            }
        });
    }

    /// A new anchor at which a ghost statement runs.
    fn running(&mut self, ghost: Stmt) -> Stmt {
        let (key, anchor) = self.new_anchor(ghost.span);
        self.annotations.statements.insert(key, vec![(0, ghost)]);
        anchor
    }

    /// A new anchor at which some facts are assumed.
    fn assuming(&mut self, near: Span, facts: Vec<Expr>) -> Stmt {
        let (key, anchor) = self.new_anchor(near);
        self.annotations.assumptions.insert(key, facts);
        anchor
    }

    /// The span of its block lies beyond the end of the file, so that no other block has it.
    fn new_anchor(&mut self, near: Span) -> (Span, Stmt) {
        self.count += 1;
        let key = Span::new(near.file, u32::MAX - self.count, u32::MAX - self.count);
        (key, Stmt { span: near.after(), kind: StmtKind::Expr(block(key, Vec::new())) })
    }
}

/// A copy of some anchored code that also reads, binds and assigns the variables that its proof does.
pub(super) fn with_ghost_code(code: &Expr, annotations: &Annotations) -> Expr {
    let mut code = code.clone();
    change_exprs(&mut code, |expr| {
        let ExprKind::Block(stmts, _) = &mut expr.kind else { return };
        stmts.extend(annotations.statements.get(&expr.span).into_iter().flatten().map(|it| it.1.clone()));
        stmts.extend(annotations.assumptions.get(&expr.span).into_iter().flatten().cloned().map(run));
    });

    change_stmts(&mut code, |stmt| {
        let StmtKind::For(_, _, body) = &mut stmt.kind else { return };
        let span = body.span;
        let Some(keeps) = annotations.loops.get(&span) else { return };

        let mut stmts = vec![build::define(span, keeps.progress, nothing(span))];
        stmts.extend(keeps.olds.iter().map(|(local, value)| build::define(span, *local, value.clone())));
        stmts.extend(keeps.conditions.iter().cloned().map(run));
        stmts.push(run(body.clone()));
        *body = block(span, stmts);
    });
    code
}

/// Claims read a timer as a field after all others, so these numbers change with the fields of a system.
/// `members` were made from its written members, and are about to replace its current ones.
pub(super) fn renumber_timers(program: &mut Program, id: SystemId, members: &mut Members) {
    let Members { proof: Some(proof), kinds, .. } = members else { return };
    let system = &program.systems[id];
    let Some(written) = &system.written else { return };
    let renumber = |body: &mut Expr, old: &Members| {
        change_exprs(body, |expr| {
            if let ExprKind::NodeField(_, kind, field) = &mut expr.kind
                && let Some(timer) = field.as_u32().checked_sub(old.kinds[*kind].fields.len() as u32)
            {
                *field = FieldId::from_u32(kinds[*kind].fields.len() as u32 + timer);
            }
        });
    };

    for claim in &mut proof.claims {
        renumber(&mut claim.code.body, &written.members);
    }

    // A function literal in a claim has become a function of the system.
    for function in program.fns.values_mut().filter(|it| it.system == Some(id)) {
        renumber(&mut function.code.body, &system.members);
    }
}

/// The positions of the saved variables that only a proof needs.
#[derive(Clone, Default)]
pub(super) struct Ghosts(pub(super) BTreeSet<usize>);

impl Ghosts {
    /// Puts the saved variables, and what follows them, into the order of the fields of a place.
    pub(super) fn move_to_end<T>(&self, mut values: Vec<T>) -> Vec<T> {
        for (moved, position) in self.0.iter().enumerate() {
            values[position - moved..].rotate_left(1);
        }
        values
    }

    /// The inverse of [`Self::move_to_end`].
    pub(super) fn move_back<T>(&self, mut fields: Vec<T>) -> Vec<T> {
        let ghosts = fields.split_off(fields.len() - self.0.len());
        for (position, ghost) in self.0.iter().zip(ghosts) {
            fields.insert(*position, ghost);
        }
        fields
    }
}
