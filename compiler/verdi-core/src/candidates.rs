//! Finds the code that only computes what a `choose` chooses from.
//!
//! A step runs once for each element that it can choose. If each run made the list again, that would take quadratic time. So engines skip this
//! code where a run repeats a list of the last one.

use crate::walk::is_closed;
use crate::{Function, LocalId, Op, Operand, Program, Rvalue, Stmt, StmtKind};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;

impl Function {
    /// The lists that are made only to choose from, each with the local that gets the element. One statement [empties](Stmt::empties) such a list.
    /// The statements from there up to its `choose` are in the same block, and do nothing but fill it, or fault.
    pub fn candidate_lists(&self, program: &Program) -> BTreeMap<LocalId, LocalId> {
        let (mut found, mut mentions) = (BTreeMap::new(), None);
        for block in once(&self.body).chain(self.body.walk().flat_map(Stmt::blocks)) {
            for (end, stmt) in block.stmts.iter().enumerate() {
                let StmtKind::Assign(chosen, Rvalue::Choose(Operand::Local(list))) = stmt.kind else {
                    continue;
                };
                let is_start = |it: &Stmt| it.empties() == Some(list);
                let Some(start) = block.stmts[..end].iter().rposition(is_start) else { continue };
                let code = || block.stmts[start..end].iter().flat_map(with_inner);
                let all = mentions.get_or_insert_with(|| count_mentions(self.body.walk()));
                let own = count_mentions(code().chain([stmt]));
                let is_private =
                    |local: LocalId| local.as_u32() as usize >= self.params && own[&local] == all[&local];
                if code().filter_map(Stmt::assigns).all(is_private)
                    && code().filter(|it| is_start(it)).count() == 1
                    && only_computes(program, code)
                {
                    found.insert(list, chosen);
                }
            }
        }
        found
    }

    /// The lists in which comprehensions collect their elements: temporaries that begin empty, and change
    /// only by [`Op::ListPush`]. Such a push copies nothing, so it costs no fuel for the elements.
    pub fn accumulators(&self) -> BTreeSet<LocalId> {
        let emptied = self.body.walk().filter_map(Stmt::empties);
        let mut found: BTreeSet<LocalId> =
            emptied.filter(|list| self.locals[*list].name.is_empty()).collect();
        for stmt in self.body.walk().filter(|stmt| stmt.empties().is_none()) {
            let Some(local) = stmt.assigns() else { continue };
            match &stmt.kind {
                StmtKind::Assign(_, Rvalue::Op(Op::ListPush, args)) if args[0] == Operand::Local(local) => {}
                _ => {
                    found.remove(&local);
                }
            }
        }
        found
    }
}

impl Stmt {
    /// The list that it makes empty, if it does so.
    pub fn empties(&self) -> Option<LocalId> {
        match &self.kind {
            StmtKind::Assign(local, Rvalue::List(items)) if items.is_empty() => Some(*local),
            _ => None,
        }
    }
}

fn with_inner(stmt: &Stmt) -> impl Iterator<Item = &Stmt> {
    once(stmt).chain(stmt.blocks().flat_map(|block| block.walk()))
}

/// How often each local is read or assigned.
fn count_mentions<'s>(stmts: impl Iterator<Item = &'s Stmt>) -> BTreeMap<LocalId, usize> {
    let mut counts = BTreeMap::new();
    for stmt in stmts {
        let read = stmt.operands().into_iter().filter_map(|operand| match operand {
            Operand::Local(local) => Some(local),
            Operand::Const(_) => None,
        });
        read.chain(stmt.assigns()).for_each(|local| *counts.entry(local).or_default() += 1);
    }
    counts
}

/// Whether some code, with all that it calls, has no effect, chooses nothing, and is left only at its end.
fn only_computes<'s, I: Iterator<Item = &'s Stmt>>(program: &'s Program, code: impl Fn() -> I) -> bool {
    let has_no_effect = |stmt: &Stmt| match stmt.kind {
        StmtKind::Node(_) | StmtKind::Rule(_) | StmtKind::Assign(_, Rvalue::Choose(_)) => false,
        StmtKind::Assign(..) | StmtKind::Call(..) => true,
        StmtKind::If(..) | StmtKind::For { .. } | StmtKind::Scope(..) => true,
        StmtKind::Leave(_) | StmtKind::Return(_) | StmtKind::Assert(..) => true,
    };
    let called = program.with_callees(code().filter_map(Stmt::callee));
    let in_callees = called.into_iter().flat_map(|func| program.functions[func].body.walk());
    code().chain(in_callees).all(has_no_effect) && is_closed(code(), None)
}
