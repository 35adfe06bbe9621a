//! The `keeps` of a `for` that waits. Its rounds span several steps, so `old(…)`, `rounds` and `visited`
//! become ghost variables of the thread:
//!
//! ```text
//! let items = source
//! ghost { let olds = …; var rounds = 0; assert kept }
//! for item in items {
//!   let pattern = item
//!   assume item == items[rounds], kept
//!   body
//!   ghost { rounds += 1; assert kept }
//! }
//! assume rounds == items.len(), kept
//! ```
//!
//! In a run, each `assume kept` directly follows an `assert kept`, in the same step. The other assumptions
//! only say how a `for` goes through `items`, which never changes. A `continue` ends only `body`, and a
//! `break` skips the last line.

use super::Anchors;
use super::facts::reads_only_variables;
use crate::build::{self, block, fresh, int, named, op, run};
use crate::hir::{Arm, Clauses, Code, Expr, ExprKind, Keeps, Pattern, Stmt, StmtKind, Ty};
use crate::waits::rest::{Locals, bound_variables, change_stmts, waits, with_own_variables};
use crate::waits::{assign, update};
use smol_str::SmolStr;
use verdi_core::Op;

/// How `rounds` or `visited` follows a loop.
struct Progress {
    /// The value before the loop.
    first: Expr,
    /// Binds the item of a round.
    binder: Pattern,
    item: Expr,
    /// What holds at the start of a round.
    in_round: Vec<Expr>,
    /// Counts a finished round.
    advance: Stmt,
    /// The value after all rounds.
    last: Expr,
}

impl Anchors<'_> {
    pub(super) fn expand_keeps(&mut self, code: &mut Code) {
        let Code { locals, body, .. } = code;
        let written = self.written;
        change_stmts(body, |stmt| {
            let StmtKind::For(pattern, source, body) = &stmt.kind else { return };
            let Some(keeps) = written.loops.get(&body.span).filter(|_| waits(body)) else { return };
            self.annotations.loops.remove(&body.span);

            // `keeps invariants` needs no code: each wait ends a step.
            if !keeps.conditions.is_empty() {
                let stmts = self.expanded(keeps, pattern, source, body, locals);
                *stmt = run(block(stmt.span, stmts));
            }
        });
    }

    fn expanded(
        &mut self,
        keeps: &Keeps,
        pattern: &Pattern,
        source: &Expr,
        body: &Expr,
        locals: &mut Locals,
    ) -> Vec<Stmt> {
        let span = source.span;
        let mut stmts = Vec::new();
        let items = named(locals, &mut stmts, "#items", source.clone());
        if reads_only_variables(self.program, source) {
            stmts.push(self.assuming(span, vec![test(Op::Eq, &items, source)]));
        }

        locals[keeps.progress].mutable = true;
        let done = build::read(span, keeps.progress, locals[keeps.progress].ty.clone());
        let progress = match &done.ty {
            Ty::Set(key) => by_keys(&items, &done, key, locals),
            _ => by_positions(&items, &done, &pattern.ty, locals),
        };
        for (local, value) in &keeps.olds {
            locals[*local].name = "#old".into();
            stmts.push(self.running(build::define(span, *local, value.clone())));
        }
        stmts.push(self.running(build::define(span, keeps.progress, progress.first)));
        stmts.extend(self.asserting(keeps));

        let mut round = vec![Stmt { span, kind: StmtKind::Let(pattern.clone(), progress.item.clone()) }];
        round.push(self.assuming(span, vec![parts_of(pattern, &progress.item, locals)]));
        round.push(self.assuming(span, [progress.in_round, keeps.conditions.clone()].concat()));
        round.push(run(body.clone()));
        round.push(self.running(progress.advance));
        round.extend(self.asserting(keeps));
        stmts.push(Stmt { span, kind: StmtKind::For(progress.binder, items, block(body.span, round)) });

        stmts.push(self.assuming(span, vec![test(Op::Eq, &done, &progress.last)]));
        stmts.push(self.assuming(span, keeps.conditions.clone()));
        stmts
    }

    fn asserting(&mut self, keeps: &Keeps) -> Vec<Stmt> {
        let assertion = |kept: &Expr| {
            self.running(Stmt { span: kept.span, kind: StmtKind::Assert(kept.clone(), SmolStr::default()) })
        };
        keeps.conditions.iter().map(assertion).collect()
    }
}

fn test(operation: Op, left: &Expr, right: &Expr) -> Expr {
    op(Ty::Bool, operation, vec![left.clone(), right.clone()])
}

/// That the variables of a pattern are the parts of an item that it has matched.
fn parts_of(pattern: &Pattern, item: &Expr, locals: &mut Locals) -> Expr {
    let span = pattern.span;
    let variables = Vec::from_iter(bound_variables(pattern));
    let values = build::read_all(span, &variables, locals);

    let arms = vec![Arm { pattern: pattern.clone(), body: values.clone() }];
    let parts = Expr { span, ty: values.ty.clone(), kind: ExprKind::Match(Box::new(item.clone()), arms) };
    test(Op::Eq, &with_own_variables(&parts, locals), &values)
}

/// The progress of a loop over a list.
fn by_positions(items: &Expr, rounds: &Expr, element: &Ty, locals: &mut Locals) -> Progress {
    let span = items.span;
    let (item, binder) = fresh(locals, "#item", span, element.clone());
    let first = int(span, 0);
    let last = op(Ty::Int, Op::ListLen, vec![items.clone()]);

    let current = op(element.clone(), Op::ListIndex, vec![items.clone(), rounds.clone()]);
    let in_round =
        vec![test(Op::Le, &first, rounds), test(Op::Lt, rounds, &last), test(Op::Eq, &current, &item)];
    let advance = assign(rounds, op(Ty::Int, Op::Add, vec![rounds.clone(), int(span, 1)]));
    Progress { first, binder, item, in_round, advance, last }
}

/// The progress of a loop over a set or map.
fn by_keys(items: &Expr, visited: &Expr, key_ty: &Ty, locals: &mut Locals) -> Progress {
    let span = items.span;
    let (key, binds_key) = fresh(locals, "#key", span, key_ty.clone());
    let mut progress = Progress {
        first: Expr { kind: ExprKind::Set(Vec::new()), ..visited.clone() },
        binder: binds_key.clone(),
        item: key.clone(),
        in_round: Vec::new(),
        advance: update(visited, Op::SetInsert, vec![key.clone()]),
        last: items.clone(),
    };
    if let Ty::Map(_, value_ty) = &items.ty {
        let (value, binds_value) = fresh(locals, "#item", span, Ty::clone(value_ty));
        let current = op(value.ty.clone(), Op::MapIndex, vec![items.clone(), key.clone()]);
        progress.in_round.push(test(Op::Eq, &current, &value));
        progress.binder = build::pair(binds_key, binds_value);
        progress.item = build::tuple(span, vec![key.clone(), value]);
        progress.last = op(visited.ty.clone(), Op::MapKeys, vec![items.clone()]);
    }

    let keys = progress.last.clone();
    progress.in_round.extend([
        test(Op::SetContains, &keys, &key),
        test(Op::SetIsSubset, visited, &keys),
        op(Ty::Bool, Op::Not, vec![test(Op::SetContains, visited, &key)]),
    ]);

    // Ints are visited in ascending order.
    if *key_ty == Ty::Int {
        let (other, binds_other) = fresh(locals, "#key", span, Ty::Int);
        let all = Clauses { binders: vec![(binds_other, keys)], filter: None };
        let is_in_order = test(Op::Eq, &test(Op::SetContains, visited, &other), &test(Op::Lt, &other, &key));
        let kind = ExprKind::Quantifier(true, all, Box::new(is_in_order));
        progress.in_round.push(Expr { span, ty: Ty::Bool, kind });
    }
    progress
}
