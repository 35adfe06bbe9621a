//! What a literal copies from its surroundings: everything that it reads, and that a `fn` could not.

use crate::build::{bind, op, read, variable};
use crate::check::body::build::make;
use crate::check::body::{BodyChecker, Context};
use crate::hir::{Clauses, Code, Expr, ExprKind, FieldId, Local, LocalId, MachineOp, Pattern, Ty};
use crate::visit::VisitorMut;
use cranelift_entity::{EntityRef, PrimaryMap};
use indexmap::IndexMap;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use verdi_core::{ColdSort, Op};
use verdi_diagnostics::{Diagnostic, Span, codes};

/// Tells the captures of a literal apart.
#[derive(PartialEq, Eq, Hash)]
enum Capture {
    Local(LocalId),
    Field(FieldId),
    NetVar(SmolStr),
    BuiltIn(&'static str),
}

impl BodyChecker<'_, '_> {
    /// Gives the parameters and the body of a literal variables of their own. Returns code whose parameters
    /// are the captures in alphabetical order, and the values of the captures.
    pub(super) fn lift(&mut self, span: Span, patterns: &mut [Pattern], mut body: Expr) -> (Code, Vec<Expr>) {
        let mut lifter = Lifter {
            outer: self,
            span,
            locals: PrimaryMap::new(),
            own: FxHashMap::default(),
            captures: IndexMap::new(),
        };
        lifter.walk_patterns(patterns);
        lifter.visit_expr(&mut body);

        let Lifter { locals, captures, .. } = lifter;
        let mut captures: Vec<(LocalId, Expr)> = captures.into_values().collect();
        captures.cold_sort_by_key(|(param, _)| &locals[*param].name);
        let (params, values) = captures.into_iter().unzip();
        (Code { params, locals, body }, values)
    }
}

/// Relies on the order of [`VisitorMut`]: a variable is bound before it is read.
struct Lifter<'l, 'c, 'a> {
    outer: &'l mut BodyChecker<'c, 'a>,
    /// The whole literal.
    span: Span,
    locals: PrimaryMap<LocalId, Local>,
    /// The new id of each variable that the literal binds.
    own: FxHashMap<LocalId, LocalId>,
    /// The parameter and the value of each capture.
    captures: IndexMap<Capture, (LocalId, Expr)>,
}

impl Lifter<'_, '_, '_> {
    /// The parameter that stands for a value of the surroundings.
    fn capture(&mut self, capture: Capture, value: Expr) -> Expr {
        let name = self.name_of(&capture);
        let (param, _) = self.captures.entry(capture).or_insert_with(|| {
            let param = self.locals.push(variable(&name, value.span, value.ty.clone(), false));
            (param, Expr { span: self.span, ..value.clone() })
        });
        read(value.span, *param, value.ty)
    }

    fn name_of(&self, capture: &Capture) -> SmolStr {
        let BodyChecker { checker, env, locals, .. } = &*self.outer;
        match capture {
            Capture::Local(local) => locals[*local].name.clone(),
            Capture::Field(field) => match env.kind.zip(checker.members(env.owner)) {
                Some((kind, members)) => members.kinds[kind].fields[*field].name.clone(),
                None => env.monitor[field.index()].0.clone(),
            },
            Capture::NetVar(name) => name.clone(),
            Capture::BuiltIn(name) => SmolStr::new_static(name),
        }
    }

    /// In a rule, replaces `timers(n)` or `inputs(n)` by an entry of a captured map, because the literal may
    /// compute `n`.
    fn capture_for_all_nodes(&mut self, name: &'static str, expr: &mut Expr) {
        self.walk_expr(expr);
        let span = self.span;
        let each = self.outer.new_local("#node", span, Ty::Node, false);
        let mut entry = expr.clone();
        let (ExprKind::Timers(node) | ExprKind::Inputs(node)) = &mut entry.kind else { return };
        let asked = std::mem::replace(&mut **node, read(span, each, Ty::Node));

        let nodes = make(span, Ty::List(Box::new(Ty::Node)), ExprKind::Nodes(None));
        let clauses = Clauses { binders: vec![(bind(span, each, Ty::Node), nodes)], filter: None };
        let all = ExprKind::MapComprehension(Box::new(read(span, each, Ty::Node)), Box::new(entry), clauses);
        let all = make(expr.span, Ty::Map(Box::new(Ty::Node), Box::new(expr.ty.clone())), all);
        *expr = op(expr.ty.clone(), Op::MapIndex, vec![self.capture(Capture::BuiltIn(name), all), asked]);
    }

    fn refuse_clock(&mut self, span: Span) {
        let note = "it may run later, or on another node: write `let time = now` before it, and use `time`";
        self.outer
            .report(Diagnostic::error(codes::V0414, span, "a function literal cannot read `now`").note(note));
    }
}

impl VisitorMut for Lifter<'_, '_, '_> {
    fn visit_local(&mut self, local: &mut LocalId) {
        *local =
            *self.own.entry(*local).or_insert_with(|| self.locals.push(self.outer.locals[*local].clone()));
    }

    fn visit_expr(&mut self, expr: &mut Expr) {
        // A rule can only call functions that do not read the world.
        let is_in_rule = self.outer.env.context == Context::Rule;
        let capture = match &expr.kind {
            ExprKind::Local(local) if !self.own.contains_key(local) => Capture::Local(*local),
            ExprKind::Field(field) => Capture::Field(*field),
            ExprKind::NetVar(name) => Capture::NetVar(name.clone()),
            ExprKind::SelfNode => Capture::BuiltIn("self_"),
            ExprKind::InnerState(None) => Capture::BuiltIn("inner"),
            ExprKind::Heads => Capture::BuiltIn("heads"),
            ExprKind::Packets if is_in_rule => Capture::BuiltIn("packets"),
            ExprKind::Timers(_) if is_in_rule => return self.capture_for_all_nodes("timers", expr),
            ExprKind::Inputs(_) => return self.capture_for_all_nodes("inputs", expr),
            ExprKind::Now(None) | ExprKind::Machine(MachineOp::Now, _) => {
                return self.refuse_clock(expr.span);
            }
            _ => return self.walk_expr(expr),
        };
        *expr = self.capture(capture, expr.clone());
    }
}
