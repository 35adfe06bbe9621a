//! The clause `clocks`, and the rules that it adds to a network.

use super::checks::CheckScope;
use crate::build::{block, fresh};
use crate::check::Checker;
use crate::check::body::BodyChecker;
use crate::hir::{Clocks, Code, Expr, ExprKind, Fairness, Fire, Rule, Stmt, StmtKind, Ty};
use cranelift_entity::PrimaryMap;
use smol_str::SmolStr;
use verdi_core::{SLIP, TICK};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

const ARGUMENTS: [&str; 4] = ["tick", "skew", "delay", "late"];

impl Clocks {
    /// The clause without arguments.
    pub fn bare(span: Span) -> Self {
        Self { span, tick: None, skew: None, delay: None, late: None, rules: Box::new(rules(span)) }
    }
}

impl Checker<'_> {
    pub(crate) fn clocks(&mut self, scope: &CheckScope, span: Span, args: &[ast::Arg]) -> Clocks {
        if let Some(arg) = args.iter().find(|arg| arg.label.is_none()) {
            let report = Diagnostic::error(codes::V0526, arg.span, "the arguments of `clocks` need labels");
            self.report(report.note("write `tick:`, `skew:`, `delay:` or `late:` before this"));
        }
        let params = ARGUMENTS.map(|name| (SmolStr::new_static(name), Ty::Duration));
        let labelled = args.iter().filter(|arg| arg.label.is_some());
        let mut body = BodyChecker::new(self, scope.constant());
        body.call_span = span;
        // A label that is being written has no colon yet.
        body.offer_labels("`clocks`", &params, &Vec::from_iter(args));
        let given = body.match_args("`clocks`", &params, labelled).slots;
        let [tick, skew, delay, late] = [0, 1, 2, 3].map(|at| {
            let what = format!("`{}` of `clocks`", ARGUMENTS[at]);
            given[at].map(|arg| self.const_code(scope.constant(), &arg.value, &Ty::Duration, &what))
        });
        Clocks { tick, skew, delay, late, ..Clocks::bare(span) }
    }

    /// The arguments of a line of a test, if it is the clause `clocks`.
    pub(crate) fn as_clocks(&self, scope: &CheckScope, step: &ast::TestStep) -> Option<Vec<ast::Arg>> {
        let unlabelled = |value: &ast::Expr| ast::Arg {
            span: value.span,
            label: None,
            spread: false,
            value: value.clone(),
        };
        match &step.kind {
            ast::TestStepKind::Clocks(args) => Some(args.clone()),
            ast::TestStepKind::Rule { rule, args }
                if rule.text == "clocks" && self.rule_of(scope, "clocks").is_none() =>
            {
                Some(args.iter().map(unlabelled).collect())
            }
            _ => None,
        }
    }
}

/// `timeout(n in nodes, t in timers(n))`, `tick` and `slip(n in nodes, steps in [0, 2])`.
fn rules(span: Span) -> [Rule; 3] {
    let list = |element: Ty, kind: ExprKind| Expr { span, ty: Ty::List(Box::new(element)), kind };
    let nodes = list(Ty::Node, ExprKind::Nodes(None));
    let mut locals = PrimaryMap::new();
    let [at, timer] = [Ty::Node, Ty::Timer].map(|ty| fresh(&mut locals, "", span, ty).0);
    let timers = list(Ty::Timer, ExprKind::Timers(Box::new(at.clone())));
    let fire = Stmt { span, kind: StmtKind::Fire(Fire::Timeout { timer, at }) };
    let steps = [0, 2].map(|steps| Expr { span, ty: Ty::Int, kind: ExprKind::Int(steps) });
    let steps = list(Ty::Int, ExprKind::List(steps.into()));
    [
        rule(span, ("timeout", Fairness::Weak), vec![("n", nodes.clone()), ("t", timers)], vec![fire]),
        rule(span, (TICK, Fairness::Weak), Vec::new(), Vec::new()),
        rule(span, (SLIP, Fairness::None), vec![("n", nodes), ("steps", steps)], Vec::new()),
    ]
}

/// A rule without guards. Its code has the binders as its first variables.
fn rule(span: Span, (name, fairness): (&str, Fairness), drawn: Vec<(&str, Expr)>, body: Vec<Stmt>) -> Rule {
    let (mut locals, mut binders, mut domains) = (PrimaryMap::new(), Vec::new(), Vec::new());
    for (name, domain) in drawn {
        let ty = domain.ty.parts().next().cloned().unwrap_or(Ty::Error);
        domains.push(Code { params: locals.keys().collect(), locals: locals.clone(), body: domain });
        fresh(&mut locals, name, span, ty.clone());
        binders.push((name.into(), ty));
    }
    let body = Code { params: locals.keys().collect(), locals, body: block(span, body) };
    Rule { name: name.into(), span, doc: String::new(), fairness, binders, domains, guards: Vec::new(), body }
}
