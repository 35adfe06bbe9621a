//! Places: what can be assigned, or changed by a method.

use super::build::unit;
use super::taint::Taint;
use super::{BodyChecker, Context};
use crate::check::proofs::ghost_code::GHOST_NOTE;
use crate::hir::{
    Durability, Expr, ExprKind, FieldId, Place, PlaceRoot, PlaceStep, PlaceStepKind, StmtKind, Ty,
};
use cranelift_entity::EntityRef;
use smol_str::SmolStr;
use verdi_core::{Op, Surface};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// A place that a statement changes.
pub(crate) struct Target {
    pub(crate) place: Place,
    /// The type of its value.
    pub(crate) ty: Ty,
    /// Whether it is ghost state, which may depend on other ghost state.
    pub(crate) ghost: bool,
    /// Where ghost state was read for its indices, if it was.
    pub(crate) tainted: Taint,
}

impl BodyChecker<'_, '_> {
    /// The place that an expression denotes; reports if it denotes none.
    pub(crate) fn place(&mut self, e: &ast::Expr) -> Option<Target> {
        let (target, tainted) = self.tracking_ghost(|b| b.place_of(e, e.span));
        let mut target = target?;
        target.tainted = tainted;
        Some(target)
    }

    /// `whole` is the place that `e` begins.
    fn place_of(&mut self, e: &ast::Expr, whole: Span) -> Option<Target> {
        match &e.kind {
            ast::ExprKind::Name(name) => self.place_root(name, whole),
            ast::ExprKind::Field(base, name) => {
                if let ast::ExprKind::Name(root) = &base.kind
                    && self.is_node_name(root)
                {
                    // This reports the state of another node, and `self.x`, which is then treated as `x`.
                    let expr = self.field(e.span, base, name, None);
                    if self.is_self(root) && expr.ty != Ty::Error && matches!(expr.kind, ExprKind::Error) {
                        return self.place_root(name, whole);
                    }
                    if expr.ty != Ty::Error {
                        self.not_a_place(
                            e.span,
                            "only its own handlers and procs can change the state of a node",
                        );
                    }
                    return None;
                }
                let base = self.place_of(base, whole)?;
                self.field_place(e.span, base, name)
            }
            ast::ExprKind::Index(base, index) => {
                let base = self.place_of(base, whole)?;
                self.index_place(e.span, base, index)
            }
            ast::ExprKind::Error => None,
            _ if self.counted(e) => None,
            _ => {
                self.expr(e, None);
                self.not_a_place(e.span, "a state field, a `var`, an entry of a map or list, or a field of a record can be changed");
                None
            }
        }
    }

    fn is_node_name(&self, name: &ast::Name) -> bool {
        if self.is_self(name) {
            return true;
        }
        match self.find_local(&name.text) {
            Some(id) => {
                matches!(self.infer.shallow(&self.locals[id].ty), Ty::Kind(..) | Ty::Node | Ty::Wrapper(..))
            }
            None => super::cond::is_capital(&name.text),
        }
    }

    fn not_a_place(&mut self, span: Span, note: &str) {
        self.report(Diagnostic::error(codes::V0403, span, "this cannot be changed").note(note));
    }

    fn place_root(&mut self, name: &ast::Name, whole: Span) -> Option<Target> {
        self.offer_values(name, None);
        if self.refuse_change_in_literal(name) {
            return None;
        }
        let is_own = |first: usize| self.find_local(&name.text).is_some_and(|id| id.index() >= first);
        if !self.ghost.claim_from.is_none_or(is_own) {
            self.error(codes::V0418, name.span, format!("a claim of a proof cannot change `{}`", name.text));
            return None;
        }
        if let Some(id) = self.find_local(&name.text) {
            self.checker.refer(name.span, self.locals[id].span);
            if !self.locals[id].mutable {
                self.immutable(name, id, whole);
                return None;
            }
            if self.ghost.is_current && !self.info[id].of_proof {
                let message = format!("`{}` is a variable of the system", name.text);
                self.report(Diagnostic::error(codes::V0409, name.span, message).note(GHOST_NOTE));
                return None;
            }
            let ty = self.locals[id].ty.clone();
            let ghost = self.info[id].ghost.value.is_some() || self.info[id].of_proof;
            return Some(target(PlaceRoot::Local(id), ty, ghost));
        }
        if self.ghost.is_current
            && let Some((name, ty)) = self.ghost_state(name)
        {
            return Some(target(PlaceRoot::NetVar(name), ty, true));
        }
        if self.env.context == Context::Monitor
            && let Some(at) = self.env.monitor.iter().position(|(field, ..)| *field == name.text)
        {
            let (_, declaration, ty) = self.env.monitor[at].clone();
            self.checker.refer(name.span, declaration);
            return Some(target(PlaceRoot::Field(FieldId::new(at)), ty, true));
        }
        if let Some(kind) = self.env.kind
            && let Some((id, ty, durability)) = self.checker.field_named(self.env.owner, kind, &name.text)
        {
            let declaration = self.checker.members(self.env.owner).map(|it| it.kinds[kind].fields[id].span);
            let is_of_proof =
                self.ghost.is_current && declaration.is_some_and(|it| self.checker.is_in_proof(it));
            if !is_of_proof && !self.node_statement(name.span, "changing the state of a node") {
                return None;
            }
            self.checker.refer_to_field(name.span, self.env.owner, kind, id);
            self.checker.used.changed.insert((self.env.owner, kind, id));
            return Some(target(PlaceRoot::Field(id), ty, durability == Durability::Ghost));
        }
        if let (Context::Rule, Some(network)) = (self.env.context, self.env.network)
            && let Some(var) = self.checker.net_var_named(network, &name.text)
        {
            let (ty, declaration) = (var.ty.clone(), var.span);
            self.checker.refer(name.span, declaration);
            if !self.rule_statement(name.span, "changing a variable of the network") {
                return None;
            }
            return Some(target(PlaceRoot::NetVar(name.text.clone()), ty, false));
        }
        self.no_such_place(name);
        None
    }

    fn no_such_place(&mut self, name: &ast::Name) {
        let before = self.checker.diagnostics.len();
        let expr = self.name(name, None);
        if let Some(report) = self.checker.diagnostics[before..].last_mut() {
            if report.code == codes::V0201
                && report.fix.is_none()
                && report.notes.is_empty()
                && !super::cond::is_capital(&name.text)
            {
                report.notes.push(format!(
                    "`:=` changes what is declared already. For a new name, write `let {0} = …`, or `var {0} = …` if \
                     it changes. What outlasts the handler is declared with `state`",
                    name.text
                ));
            }
            return;
        }
        let note = match expr.kind {
            ExprKind::Param(_) => "a parameter of a system never changes",
            ExprKind::NetVar(_) => "only the rules of a network can change its variables",
            ExprKind::Packets => "`send` puts packets in flight",
            _ => "a state field, a `var`, an entry of a map or list, or a field of a record can be changed",
        };
        self.report(
            Diagnostic::error(codes::V0403, name.span, format!("`{}` cannot be changed", name.text))
                .note(note),
        );
    }

    fn field_place(&mut self, span: Span, mut base: Target, name: &ast::Name) -> Option<Target> {
        self.offer_members(name, &base.ty);
        let Ty::Data(id, args) = self.infer.shallow(&base.ty) else {
            let ty = base.ty.clone();
            if self.infer.shallow(&ty) != Ty::Error {
                self.no_field(&ty, name, &[]);
            }
            return None;
        };
        let (at, ty) = self.record_field_at(id, &args, name)?;
        let kind = PlaceStepKind::Field(crate::hir::CtorRef::Data(id, 0), at);
        base.place.path.push(PlaceStep { span, ty: ty.clone(), kind });
        base.ty = ty;
        Some(base)
    }

    fn index_place(&mut self, span: Span, mut base: Target, index: &ast::Expr) -> Option<Target> {
        let (kind, ty) = match self.infer.shallow(&base.ty) {
            Ty::List(t) => {
                let index = self.check(index, &Ty::Int, format_args!("the index"));
                (PlaceStepKind::ListIndex(index), *t)
            }
            Ty::Map(k, v) => {
                let key = self.check(index, &k, format_args!("the key"));
                (PlaceStepKind::MapKey(key), *v)
            }
            Ty::Error => return None,
            other => {
                self.expr(index, None);
                self.not_indexable(span, &other);
                return None;
            }
        };
        base.place.path.push(PlaceStep { span, ty: ty.clone(), kind });
        base.ty = ty;
        Some(base)
    }

    /// Records a change of a place. `ghost` is where ghost state was read for the new value, if it was.
    pub(crate) fn change(&mut self, span: Span, target: &Target, ghost: Taint) {
        if target.ghost {
            return;
        }
        match target.place.root {
            PlaceRoot::Local(id) => {
                if let Some(ghost) = ghost.or(target.tainted).or(self.ghost_control).value
                    && matches!(self.env.context, Context::Handler | Context::Proc(_))
                    && !self.is_in_literal()
                {
                    let name = self.locals[id].name.clone();
                    self.report(
                        Diagnostic::error(
                            codes::V0409,
                            span,
                            format!("`{name}` would depend on ghost state, but its initial value does not"),
                        )
                        .also(ghost, "ghost state is read here")
                        .note(
                            "code of the deployed node may read the variable: write to a ghost field instead",
                        ),
                    );
                }
            }
            PlaceRoot::Field(_) => {
                self.real_effect(span, "a field that is not ghost");
                self.real_value(span, ghost.or(target.tainted), "a field that is not ghost");
            }
            PlaceRoot::NetVar(_) => {}
        }
    }

    /// `place.push(e)` as a statement.
    pub(crate) fn update(
        &mut self,
        span: Span,
        receiver: &ast::Expr,
        name: &ast::Name,
        args: &[ast::Arg],
    ) -> StmtKind {
        let Some(target) = self.place(receiver) else {
            args.iter().for_each(|arg| {
                self.expr(&arg.value, None);
            });
            return error_stmt(span);
        };
        self.offer_members(name, &target.ty);
        self.method_signature(span, name, &target.ty, args);
        let Some(op) = self.find_method(&target.ty, name, args.len()) else {
            args.iter().for_each(|arg| {
                self.expr(&arg.value, None);
            });
            return error_stmt(span);
        };
        let (rest, ghost) = self.tracking_ghost(|b| b.method_args(op, &target.ty, args));
        self.checker.refer_to_operation(name.span, op);
        self.change(span, &target, ghost);
        if !matches!(op.info().surface, Surface::Mutator(_)) {
            return error_stmt(span);
        }
        self.fit_update(op, &target.ty, &name.text, &rest);
        StmtKind::Update(target.place, op, rest)
    }

    /// Reports arguments that do not fit the type of the place, which cannot be widened.
    fn fit_update(&mut self, op: Op, place: &Ty, name: &str, args: &[Expr]) {
        let info = op.info();
        let vars = [self.infer.fresh_soft(), self.infer.fresh_soft()];
        if let Some(receiver) = info.params.first() {
            let receiver = self.instantiate(receiver, &vars);
            self.infer.coerce(place, &receiver);
        }
        self.infer.harden(&vars);
        for (sig, arg) in info.params[1..].iter().zip(args) {
            let expected = self.instantiate(sig, &vars);
            self.expect(arg, &expected, format_args!("the argument of `{name}`"));
        }
    }

    /// Whether a method of this name changes its receiver.
    pub(crate) fn is_mutator(name: &str) -> bool {
        Op::ALL.iter().any(|op| matches!(op.info().surface, Surface::Mutator(own) if own == name))
    }
}

fn target(root: PlaceRoot, ty: Ty, ghost: bool) -> Target {
    Target { place: Place { root, ty: ty.clone(), path: Vec::new() }, ty, ghost, tainted: Taint::default() }
}

/// A statement whose error was reported.
pub(crate) fn error_stmt(span: Span) -> StmtKind {
    StmtKind::Expr(Expr { span, ty: unit(), kind: ExprKind::Error })
}

/// The name at the root of an expression that may be a place.
pub(crate) fn root_name(e: &ast::Expr) -> Option<&SmolStr> {
    match &e.kind {
        ast::ExprKind::Name(name) => Some(&name.text),
        ast::ExprKind::Field(base, _) | ast::ExprKind::Index(base, _) => root_name(base),
        _ => None,
    }
}
