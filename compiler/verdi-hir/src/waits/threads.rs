//! `spawn f(args)` calls a proc `{ yield; f(args) }` without awaiting it. That proc stores its wait and returns, as a handler does.
//!
//! A kind has one such proc for each `f`, so threads with equal arguments are equal wherever they were spawned.
//!
//! Every round of a `loop` must wait, which `check/waits/paths.rs` checks. So `waits/split.rs` needs the code
//! of only one round. A `break` becomes a scope that is left (`check/body/loops.rs`).

use super::Rewriter;
use super::rest::{Locals, change_exprs, change_stmts, waits};
use crate::build::{self, block, run, unit};
use crate::hir::{Code, Expr, ExprKind, Proc, ProcId, ProcRole, Stmt, StmtKind, Wait, WaitFor};
use crate::visit::{TreeNode, preorder};
use smol_str::format_smolstr;
use std::collections::BTreeMap;
use verdi_core::{ColdSort, CtorRole, HIDDEN};

/// Whether some code has a `spawn`.
pub(super) fn spawns(code: &Expr) -> bool {
    let mut found = false;
    preorder(code, |node| found |= matches!(node, TreeNode::Stmt(Stmt { kind: StmtKind::Spawn { .. }, .. })));
    found
}

impl Rewriter<'_> {
    /// Adds the procs that begin threads, and calls them.
    pub(super) fn add_threads(&mut self) {
        let declared = self.kind.procs.len();
        // For each proc that is spawned: the one that begins it, and its line.
        let mut beginners: BTreeMap<ProcId, (ProcId, u32)> = BTreeMap::new();
        let handlers = self.kind.handlers.iter_mut().map(|handler| &mut handler.code);
        for code in handlers.chain(self.kind.procs.values_mut().map(|proc| &mut proc.code)) {
            change_stmts(&mut code.body, |stmt| {
                let StmtKind::Spawn { proc, call, line } = &mut stmt.kind else { return };
                let next = ProcId::from_u32((declared + beginners.len()) as u32);
                let beginner = beginners.entry(*proc).or_insert((next, *line)).0;
                // Arguments that are not written in their order are named first, in a block with the span of the call.
                let span = call.span;
                change_exprs(call, |expr| {
                    if expr.span == span {
                        expr.ty = unit();
                        if let ExprKind::CallProc(id, _) = &mut expr.kind {
                            *id = beginner;
                        }
                    }
                });
                stmt.kind = StmtKind::Expr(call.clone());
            });
        }
        let mut beginners: Vec<(ProcId, (ProcId, u32))> = beginners.into_iter().collect();
        beginners.cold_sort_by_key(|(_, (beginner, _))| *beginner);
        for (spawned, (_, line)) in beginners {
            let beginner = self.beginner(spawned, line);
            let name = self.kind.procs[spawned].name.clone();
            self.threads.insert(self.kind.procs.push(beginner), name);
        }
    }

    fn beginner(&self, spawned: ProcId, line: u32) -> Proc {
        let Proc { name, span, result, code, .. } = &self.kind.procs[spawned];
        let span = *span;
        let locals: Locals = code.params.iter().map(|param| code.locals[*param].clone()).collect();
        let args = locals.iter().map(|(local, param)| build::read(span, local, param.ty.clone())).collect();
        let wait = |until| Wait { until, timeout_us: None, line, number: 0 };
        let begins = Expr { span, ty: unit(), kind: ExprKind::Wait(wait(WaitFor::Step), Vec::new()) };
        let kind = match waits(&code.body) {
            true => ExprKind::Wait(wait(WaitFor::Proc(spawned)), args),
            false => ExprKind::CallProc(spawned, args),
        };
        let runs = Expr { span, ty: result.clone().unwrap_or_else(unit), kind };
        let code =
            Code { params: locals.keys().collect(), locals, body: block(span, vec![run(begins), run(runs)]) };
        let mut name = format_smolstr!("spawn_{name}");
        while self.kind.procs.values().any(|proc| proc.name == name) {
            name = format_smolstr!("{name}_");
        }
        Proc { name, emitted_name: None, span, result: None, role: ProcRole::Plain, depth: 0, code }
    }

    /// Names the place at which a thread waits for its first step.
    pub(super) fn name_first_place(&mut self, site: usize, proc: &str) {
        let ctor = self.sites[site].ctor as usize;
        let mut name = format_smolstr!("spawn {proc}");
        if self.system.places.iter().any(|place| place.name == name) {
            name = format_smolstr!("{name}{HIDDEN}{ctor}");
        }
        self.system.places[ctor].name = name;
        self.system.places[ctor].role = CtorRole::Spawn(proc.into());
    }
}
