//! What the condition of an `await until` depends on.
//!
//! Every field that it reads is watched. If it only looks up a key there, or compares the field with a value
//! that stays the same during the wait, then only the changes that concern that value wake it.

use rustc_hash::{FxHashMap, FxHashSet};
use verdi_core::Op;
use verdi_hir::hir::{
    Code, Expr, ExprKind, Kind, LocalId, Pattern, PatternKind, Program, Stmt, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, Visitor, preorder};

pub(super) struct Condition {
    /// It declares the variables of the expressions below.
    pub(super) code: Code,
    /// These variables, by their positions among the fields of the wait.
    pub(super) variables: Vec<(usize, LocalId)>,
    /// The variables that it reads, or their parts.
    pub(super) reads: Vec<Expr>,
    pub(super) watches: Vec<Watch>,
}

pub(super) enum Watch {
    /// A field or a part of it, with the key or the value that the condition seeks there.
    Field {
        state: Expr,
        access: Access,
        operand: Option<Expr>,
    },
    /// The clock, which is compared with this instant.
    Instant(Expr),
    Clock,
}

/// How a condition reads a field.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Access {
    Whole,
    /// With `==` or `!=`.
    Value,
    /// With `<` and the like.
    Number,
    Key,
    Element,
}

impl Access {
    /// The method of the runtime that notes the changes of such a field.
    pub(super) fn method(self) -> &'static str {
        match self {
            Self::Whole => "field",
            Self::Value => "value",
            Self::Number => "number",
            Self::Key => "map",
            Self::Element => "set",
        }
    }
}

/// What is known of a value.
#[derive(Clone, Debug)]
enum Known {
    /// It stays the same during a wait. The expression reads only the variables of the wait.
    Fixed(Expr),
    /// A field, or a part of it that is cheap to compute and cannot fault.
    State(Expr),
    Now,
}

struct Analysis<'p> {
    program: &'p Program,
    kind: &'p Kind,
    /// The variables of the current code that never change.
    scope: FxHashMap<LocalId, Known>,
    code: &'p Code,
    /// The calls so far, each with what is known of its arguments.
    calls: FxHashSet<String>,
    reads: Vec<Expr>,
    watches: Vec<Watch>,
}

impl Condition {
    /// Analyses a `test`. The patterns bind the fields of the wait to variables of its `code`.
    pub(super) fn of(
        program: &Program,
        kind: &Kind,
        (code, fields): (&Code, &[Pattern]),
        test: &Expr,
    ) -> Self {
        let mut own = Code { params: Vec::new(), locals: Default::default(), body: test.clone() };
        let mut variables = Vec::new();
        let mut scope = FxHashMap::default();
        for (position, Pattern { span, ty, kind }) in fields.iter().enumerate() {
            let PatternKind::Bind(local) = kind else { continue };
            let variable = own.locals.push(code.locals[*local].clone());
            variables.push((position, variable));
            scope.insert(
                *local,
                Known::Fixed(Expr { span: *span, ty: ty.clone(), kind: ExprKind::Local(variable) }),
            );
        }

        let calls = FxHashSet::default();
        let mut analysis =
            Analysis { program, kind, scope, code, calls, reads: Vec::new(), watches: Vec::new() };
        analysis.visit_expr(test);
        let Analysis { reads, watches, .. } = analysis;

        own.body.kind = ExprKind::Tuple(reads.clone());
        let mut used = FxHashSet::default();
        preorder(&own.body, |node| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Local(variable), .. }) = node {
                used.insert(*variable);
            }
        });
        variables.retain(|(_, variable)| used.contains(variable));
        Self { code: own, variables, reads, watches }
    }
}

impl<'p> Analysis<'p> {
    fn known(&self, e: &Expr) -> Option<Known> {
        let with = |kind: ExprKind| Expr { span: e.span, ty: e.ty.clone(), kind };
        let fixed = |parts: &[Expr]| parts.iter().map(|part| self.fixed(part)).collect::<Option<Vec<Expr>>>();

        Some(match &e.kind {
            ExprKind::Local(local) => self.scope.get(local)?.clone(),
            ExprKind::Field(_) => Known::State(e.clone()),
            ExprKind::Now(None) => Known::Now,
            ExprKind::Int(_) | ExprKind::Bool(_) | ExprKind::Str(_) | ExprKind::Duration(_) => {
                Known::Fixed(e.clone())
            }
            ExprKind::Param(_) | ExprKind::SelfNode | ExprKind::SingleNode(_) => Known::Fixed(e.clone()),
            ExprKind::Get(record, ctor, field) => match self.known(record)? {
                Known::Fixed(record) => Known::Fixed(with(ExprKind::Get(record.into(), *ctor, *field))),
                Known::State(record) => Known::State(with(ExprKind::Get(record.into(), *ctor, *field))),
                Known::Now => return None,
            },
            ExprKind::Op(op, args) if args.len() == 1 => match self.known(&args[0])? {
                Known::Fixed(arg) => Known::Fixed(with(ExprKind::Op(*op, vec![arg]))),
                Known::State(arg) if !op.info().walks && op.info().faults.is_empty() => {
                    Known::State(with(ExprKind::Op(*op, vec![arg])))
                }
                Known::State(_) | Known::Now => return None,
            },
            ExprKind::Op(op, args) => Known::Fixed(with(ExprKind::Op(*op, fixed(args)?))),
            ExprKind::Tuple(parts) => Known::Fixed(with(ExprKind::Tuple(fixed(parts)?))),
            ExprKind::Make(ctor, fields) => Known::Fixed(with(ExprKind::Make(*ctor, fixed(fields)?))),
            ExprKind::Call(id, types, args) => {
                Known::Fixed(with(ExprKind::Call(*id, types.clone(), fixed(args)?)))
            }
            _ => return None,
        })
    }

    fn fixed(&self, e: &Expr) -> Option<Expr> {
        if let Known::Fixed(fixed) = self.known(e)? { Some(fixed) } else { None }
    }

    /// What a variable with a value stands for. It is read where it is used, unless computing it can fault.
    fn bind(&mut self, value: &Expr) -> Option<Known> {
        let known = self.known(value);
        let is_deferred =
            known.as_ref().is_some_and(|it| !matches!(it, Known::Fixed(it) if !is_projection(it)));
        if !is_deferred {
            self.visit_expr(value);
        }
        known
    }

    /// Follows a call. `callee` names its code.
    fn call(&mut self, callee: &str, code: &'p Code, args: &[Expr]) {
        let args = Vec::from_iter(args.iter().map(|arg| self.bind(arg)));
        if !self.calls.insert(format!("{callee} {args:?}")) {
            return;
        }

        let params = code.params.iter().zip(args).filter_map(|(param, arg)| Some((*param, arg?)));
        let outer =
            (std::mem::replace(&mut self.scope, params.collect()), std::mem::replace(&mut self.code, code));
        self.visit_expr(&code.body);
        (self.scope, self.code) = outer;
    }

    /// The watch for an operation whose first operand is `subject`, if the value of its second one is enough.
    fn watch(&self, op: Op, subject: &Expr, operand: &Expr) -> Option<Watch> {
        let operand = self.fixed(operand)?;
        let is_number = matches!(subject.ty, Ty::Int | Ty::Time | Ty::Duration);
        let access = match op {
            Op::Eq | Op::Ne => Access::Value,
            Op::Lt | Op::Le | Op::Gt | Op::Ge if is_number => Access::Number,
            Op::MapIndex | Op::MapGet | Op::MapGetOr | Op::MapContains => Access::Key,
            Op::SetContains => Access::Element,
            _ => return None,
        };

        match (self.known(subject), &subject.kind) {
            (Some(Known::State(state)), _) => Some(Watch::Field { state, access, operand: Some(operand) }),
            (Some(Known::Now), _) if access == Access::Number => Some(Watch::Instant(operand)),
            // `now - since >= limit`
            (None, ExprKind::Op(Op::Sub, parts)) if access == Access::Number => {
                let Some(Known::Now) = self.known(&parts[0]) else { return None };
                let sum = ExprKind::Op(Op::Add, vec![self.fixed(&parts[1])?, operand]);
                Some(Watch::Instant(Expr { span: subject.span, ty: Ty::Time, kind: sum }))
            }
            _ => None,
        }
    }

    /// Notes the watch of an operation, and what else it reads. Returns false if it has none.
    fn watch_operation(&mut self, op: Op, args: &[Expr]) -> bool {
        let is_comparison = matches!(op, Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge);
        for subject in 0..if is_comparison { 2 } else { usize::from(args.len() > 1) } {
            let Some(watch) = self.watch(op, &args[subject], &args[1 - subject]) else { continue };
            self.watches.push(watch);

            if let ExprKind::Op(Op::Sub, parts) = &args[subject].kind {
                self.visit_expr(&parts[1]);
            }
            let others = args.iter().enumerate().filter(|(at, _)| *at != subject);
            others.for_each(|(_, other)| self.visit_expr(other));
            return true;
        }
        false
    }
}

impl Visitor for Analysis<'_> {
    fn visit_expr(&mut self, e: &Expr) {
        match self.known(e) {
            Some(Known::State(state)) => {
                return self.watches.push(Watch::Field { state, access: Access::Whole, operand: None });
            }
            Some(Known::Now) => return self.watches.push(Watch::Clock),
            Some(Known::Fixed(fixed)) if is_projection(&fixed) => return self.reads.push(fixed),
            Some(Known::Fixed(_)) => return self.walk_expr(e),
            None => {}
        }

        match &e.kind {
            ExprKind::Op(op, args) if self.watch_operation(*op, args) => {}
            ExprKind::CallProc(id, args) => self.call(&format!("{id:?}"), &self.kind.procs[*id].code, args),
            // The types in a generic function mean nothing outside it.
            ExprKind::Call(id, types, args)
                if types.is_empty() && self.program.fns[*id].machine_op.is_none() =>
            {
                self.call(&format!("{id:?}"), &self.program.fns[*id].code, args);
            }
            _ => self.walk_expr(e),
        }
    }

    fn visit_stmt(&mut self, stmt: &Stmt) {
        match &stmt.kind {
            StmtKind::Let(Pattern { kind: PatternKind::Bind(local), .. }, value)
                if !self.code.locals[*local].mutable =>
            {
                let known = self.bind(value);
                self.scope.extend(known.map(|known| (*local, known)));
            }
            _ => self.walk_stmt(stmt),
        }
    }
}

/// Whether an expression is a variable, or a field of one at any depth.
fn is_projection(e: &Expr) -> bool {
    match &e.kind {
        ExprKind::Local(_) => true,
        ExprKind::Get(record, ..) => is_projection(record),
        _ => false,
    }
}
