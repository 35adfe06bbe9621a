//! `spawn f(args)`.

use crate::check::body::BodyChecker;
use crate::check::body::build::{make, unit};
use crate::check::body::place::error_stmt;
use crate::check::resolve::signatures::param_tys;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{ExprKind, ProcId, StmtKind};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    /// `spawn f(args)`. It is no call of `f`, which may therefore spawn itself.
    pub(crate) fn spawn(&mut self, span: Span, call: &ast::Expr) -> StmtKind {
        let (callee, args) = match &call.kind {
            ast::ExprKind::Call(callee, args) => (&**callee, Some(&args[..])),
            _ => (call, None),
        };
        let is_allowed = self.node_action(span, "`spawn`", "whether a thread begins")
            && !self.refuses_in_transformer(span, "spawn threads");
        let proc = self.spawned_proc(callee, is_allowed);
        let (Some((name, id)), Some(kind)) = (proc, self.env.kind) else {
            self.failed(span, args.unwrap_or_default());
            return error_stmt(span);
        };
        self.checker.used.procs.insert((self.env.owner, kind, id));
        let Some(members) = self.checker.members(self.env.owner) else { return error_stmt(span) };
        let proc = &members.kinds[kind].procs[id];
        let (params, declaration) = (param_tys(&proc.code), proc.span);
        let ty = proc.result.clone().unwrap_or_else(unit);
        self.checker.refer(name.span, declaration);
        let Some(args) = args else {
            let fixed = format!("{}()", name.text);
            let report = Diagnostic::error(codes::V0423, call.span, "a proc is spawned with its arguments");
            self.report(report.fix(format!("write `spawn {fixed}`"), call.span, fixed));
            return error_stmt(span);
        };
        self.callee = declaration;
        let (values, ghost) =
            self.tracking_ghost(|b| b.call_args(&format!("`{}`", name.text), call.span, &params, args));
        self.real_value(span, ghost, "a thread");
        let Some(values) = values else { return error_stmt(span) };
        let call = make(call.span, ty, ExprKind::CallProc(id, values));
        StmtKind::Spawn { proc: id, call, line: self.checker.line_of(declaration) }
    }

    /// The proc that follows `spawn`. If `reports`, says why there is none.
    fn spawned_proc<'e>(&mut self, callee: &'e ast::Expr, reports: bool) -> Option<(&'e ast::Name, ProcId)> {
        let report = Diagnostic::error(codes::V0423, callee.span, "only a proc of this node can be spawned");
        let report = match &callee.kind {
            ast::ExprKind::Name(name) => {
                self.offer_procs(name);
                if let Some(id) = self.find_proc(&name.text) {
                    return reports.then_some((name, id));
                }
                let kind = &self.checker.members(self.env.owner)?.kinds[self.env.kind?];
                let names = kind.procs.values().map(|proc| proc.name.as_str());
                match did_you_mean(report, name.span, &name.text, names) {
                    report if report.fix.is_some() => report,
                    report => report.note("a thread runs a `proc` that is declared in the same node"),
                }
            }
            ast::ExprKind::Error => return None,
            ast::ExprKind::Await { call, quorum: None, within: None } if self.names_proc(call) => {
                let word = Span { end: call.span.start, ..callee.span };
                report.fix("the spawner does not wait: remove `await`", word, "")
            }
            ast::ExprKind::Field(_, name) if self.find_proc(&name.text).is_some() => {
                report.fix(format!("write `{}`", name.text), callee.span, name.text.as_str())
            }
            _ => report.note("write a `proc` that does this, and `spawn name(…)`"),
        };
        if reports {
            self.report(report);
        }
        None
    }

    /// Whether an expression is the call of a proc.
    fn names_proc(&mut self, call: &ast::Expr) -> bool {
        let ast::ExprKind::Call(callee, _) = &call.kind else { return false };
        matches!(&callee.kind, ast::ExprKind::Name(name) if self.find_proc(&name.text).is_some())
    }
}
