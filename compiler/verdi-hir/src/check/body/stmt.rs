//! Statements.

use super::bindings::Origin;
use super::build::{make, unit};
use super::cond::is_capital;
use super::expr::ValueUse;
use super::place::error_stmt;
use super::taint::Taint;
use super::{BodyChecker, Context};
use crate::build::{block, define, read};
use crate::check::resolve::scope::SentMessage;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{
    CtorRef, Expr, ExprKind, Fire, Pattern, PatternKind, Place, PlaceStepKind, Stmt, StmtKind, SubjectTy, Ty,
};
use crate::visit::{TreeNode, VisitorMut, preorder};
use crate::waits::waits;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    #[inline(never)]
    pub(crate) fn stmt(&mut self, s: &ast::Stmt) -> Stmt {
        let kind = match &s.kind {
            ast::StmtKind::Let(pattern, ty, e) => self.let_stmt(s.span, pattern, ty.as_ref(), e),
            ast::StmtKind::LetElse(pattern, ty, e, otherwise) => {
                self.let_else(s.span, pattern, ty.as_ref(), e, otherwise)
            }
            ast::StmtKind::Var(name, ty, e) => self.var_stmt(s.span, name, ty.as_ref(), e),
            ast::StmtKind::Assign(place, e) => self.assign(s.span, place, e),
            ast::StmtKind::Compound(place, sign, e) => self.compound(s.span, place, *sign, e),
            ast::StmtKind::Expr(e) => self.expr_stmt(e),
            ast::StmtKind::Send(e, to) => self.send(s.span, e, to),
            ast::StmtKind::Broadcast(e, to) => self.broadcast(s.span, e, to),
            ast::StmtKind::Output(e, to) => self.output(s.span, e, to.as_ref()),
            ast::StmtKind::Start(timer) => self.timer(s.span, timer, true),
            ast::StmtKind::StartAfter(timer, duration) => self.start_after(s.span, timer, duration),
            ast::StmtKind::Stop(timer) => self.timer(s.span, timer, false),
            ast::StmtKind::For(pattern, e, body) => self.for_stmt(s.span, pattern, e, body),
            ast::StmtKind::Loop(condition, body) => self.loop_stmt(s.span, condition.as_ref(), body),
            ast::StmtKind::Spawn(call) => self.spawn(s.span, call),
            ast::StmtKind::AwaitUntil(e) => self.await_until(s.span, e),
            ast::StmtKind::Sleep(duration) => self.pause(s.span, Some(duration)),
            ast::StmtKind::Choose(pattern, e, filter) => self.choose(s.span, pattern, e, filter.as_ref()),
            ast::StmtKind::Proof(stmt) => self.proof_stmt(s.span, stmt),
            ast::StmtKind::Assert(e, why) => self.assert(e, why.as_ref()),
            ast::StmtKind::Return(e) => self.return_stmt(s.span, e.as_ref()),
            ast::StmtKind::FireInput(input, node) => {
                let input = (input, &Ty::Invocation, "the input");
                let make = |invocation, at| Fire::Input { invocation, at };
                self.fire_at(s.span, "`input … at …`", input, node, make)
            }
            ast::StmtKind::FireTimeout(timer, node) => {
                let timer = (timer, &Ty::Timer, "the timer");
                let make = |timer, at| Fire::Timeout { timer, at };
                self.fire_at(s.span, "`timeout … at …`", timer, node, make)
            }
            ast::StmtKind::FireDeliver(packet) => {
                let packet = (packet, &Ty::Packet, "the delivered packet");
                self.fire(s.span, "`deliver`", packet, Fire::Deliver)
            }
            ast::StmtKind::FireCrash(node) => {
                self.fire(s.span, "`crash`", (node, &Ty::Node, "the node"), Fire::Crash)
            }
            ast::StmtKind::FireReboot(node) => {
                self.fire(s.span, "`reboot`", (node, &Ty::Node, "the node"), Fire::Reboot)
            }
            ast::StmtKind::Error => {
                self.holes = true;
                error_stmt(s.span)
            }
        };
        Stmt { span: s.span, kind }
    }

    /// The value of a `let` or `var`, its type, and where ghost state was read for it.
    pub(super) fn bound_value(&mut self, ty: Option<&ast::Type>, e: &ast::Expr) -> (Expr, Ty, Taint) {
        let scope = self.env.types();
        let stated = ty.map(|ty| self.checker.resolve_type(&scope, ty));
        let (expr, ghost) = self.tracking_ghost(|b| match &stated {
            Some(stated) => b.check(e, stated, format_args!("this value")),
            None => b.expr(e, None),
        });
        let ty = stated.unwrap_or_else(|| expr.ty.clone());
        if self.infer.shallow(&ty) == unit() && !matches!(expr.kind, ExprKind::Tuple(_)) {
            self.error(codes::V0323, expr.span, "this has no value to bind");
        }
        (expr, ty, ghost.or(self.ghost_control))
    }

    fn let_stmt(
        &mut self,
        span: Span,
        pattern: &ast::Pattern,
        written: Option<&ast::Type>,
        e: &ast::Expr,
    ) -> StmtKind {
        let (expr, ty, ghost) = self.bound_value(written, e);
        let pattern = self.bind_inferred(pattern, &ty, ghost, written.is_none());
        self.set_origin(&pattern, Origin::of_statement(span, e));
        StmtKind::Let(pattern, expr)
    }

    fn var_stmt(
        &mut self,
        span: Span,
        name: &ast::Name,
        written: Option<&ast::Type>,
        e: &ast::Expr,
    ) -> StmtKind {
        let (expr, ty, ghost) = self.bound_value(written, e);
        let id = self.declare(name, ty.clone(), true);
        self.info[id].ghost = ghost.of_variable();
        self.info[id].inferred = written.is_none();
        self.info[id].origin = Origin::of_statement(span, e);
        StmtKind::Let(Pattern { span: name.span, ty, kind: PatternKind::Bind(id) }, expr)
    }

    fn assign(&mut self, span: Span, place: &ast::Expr, e: &ast::Expr) -> StmtKind {
        let reported = self.checker.diagnostics.len();
        let Some(target) = self.place(place) else {
            let is_new = self.checker.diagnostics[reported..].iter().any(|it| it.code == codes::V0201);
            let value = self.expr(e, None);
            // It is meant as a declaration, so its uses are no further mistakes.
            if let (ast::ExprKind::Name(name), true) = (&place.kind, is_new) {
                self.declare(name, value.ty, true);
            }
            return error_stmt(span);
        };
        let ty = target.ty.clone();
        let (value, ghost) = self.tracking_ghost(|b| b.check(e, &ty, format_args!("the new value")));
        self.change(span, &target, ghost);
        StmtKind::Assign(target.place, value)
    }

    /// `place += e` is `place := place + e`. The place is evaluated twice, so it cannot have effects, and
    /// indices that wait are put into variables first.
    fn compound(&mut self, span: Span, place: &ast::Expr, sign: Span, e: &ast::Expr) -> StmtKind {
        let before = self.checker.diagnostics.len();
        let target = self.place(place);
        let ty = target.as_ref().map(|target| self.infer.shallow(&target.ty));
        let op = match (self.checker.text_of(sign).as_str(), &ty) {
            ("+=", Some(Ty::List(_) | Ty::Set(_) | Ty::Str)) => None,
            ("+=", _) => Some(ast::BinaryOp::Add),
            ("-=", _) => Some(ast::BinaryOp::Sub),
            _ => None,
        };
        let Some(op) = op else { return self.foreign_assignment(span, (place, ty), sign, e, before) };
        if let Some(effect) = target.as_ref().and_then(|target| first_effect(&target.place)) {
            let report =
                Diagnostic::error(codes::V0401, effect, "the left side of `+=` or `-=` cannot have effects");
            self.report(report.note("it is evaluated twice: give this value a name with `let` first"));
        }
        let Some(target) =
            target.filter(|_| !self.checker.diagnostics[before..].iter().any(Diagnostic::is_error))
        else {
            self.expr(e, None);
            return error_stmt(span);
        };
        let (value, ghost) = self.tracking_ghost(|b| b.binary(span, op, sign, place, e, ty.as_ref()));
        self.expect(&value, &target.ty, format_args!("the new value"));
        self.change(span, &target, ghost);
        self.with_indices_named(span, target.place, value)
    }

    /// `place := value`, where the value has copies of the indices of the place. If one of them waits, all
    /// are evaluated once, before the rest.
    fn with_indices_named(&mut self, span: Span, mut place: Place, mut value: Expr) -> StmtKind {
        let indices = place.path.iter_mut().filter_map(|step| match &mut step.kind {
            PlaceStepKind::ListIndex(index) | PlaceStepKind::MapKey(index) => Some(index),
            PlaceStepKind::Field(..) => None,
        });
        let indices: Vec<&mut Expr> = indices.collect();
        if !indices.iter().any(|index| waits(index)) {
            return StmtKind::Assign(place, value);
        }
        let mut stmts = Vec::new();
        for index in indices {
            let local = self.new_local("#index", index.span, index.ty.clone(), false);
            let variable = read(index.span, local, index.ty.clone());
            ReplaceAtSpan(&variable).visit_expr(&mut value);
            stmts.push(define(variable.span, local, std::mem::replace(index, variable)));
        }
        stmts.push(Stmt { span, kind: StmtKind::Assign(place, value) });
        StmtKind::Expr(block(span, stmts))
    }

    // ---- expressions as statements ----

    /// Checks an expression whose value is discarded.
    pub(crate) fn expr_for_effect(&mut self, e: &ast::Expr) -> Expr {
        match self.expr_stmt(e) {
            StmtKind::Expr(expr) => expr,
            kind => make(e.span, unit(), ExprKind::Block(vec![Stmt { span: e.span, kind }], None)),
        }
    }

    #[inline(never)]
    pub(crate) fn expr_stmt(&mut self, e: &ast::Expr) -> StmtKind {
        match &e.kind {
            ast::ExprKind::If(condition, then, otherwise) => StmtKind::Expr(self.if_expr(
                e.span,
                condition,
                then,
                otherwise.as_deref(),
                ValueUse::Discarded,
            )),
            ast::ExprKind::Match(value, arms) => {
                StmtKind::Expr(self.match_expr(e.span, value, arms, ValueUse::Discarded))
            }
            ast::ExprKind::Block(block) => StmtKind::Expr(self.block(block, ValueUse::Discarded)),
            ast::ExprKind::Call(callee, args) => self.call_stmt(e, callee, args),
            ast::ExprKind::Await { .. } => StmtKind::Expr(self.expr(e, None)),
            ast::ExprKind::Name(name) if name.text == "yield" && !self.is_value(name) => {
                self.pause(e.span, None)
            }
            ast::ExprKind::Name(name) if self.is_jump(name) => self.jump(name),
            ast::ExprKind::Error => error_stmt(e.span),
            _ if self.counted(e) => error_stmt(e.span),
            _ => self.dropped(e),
        }
    }

    fn call_stmt(&mut self, e: &ast::Expr, callee: &ast::Expr, args: &[ast::Arg]) -> StmtKind {
        if let ast::ExprKind::Field(receiver, name) = &callee.kind {
            if let ast::ExprKind::Name(root) = &receiver.kind
                && root.text == "packets"
                && self.env.context == Context::Rule
                && self.find_local("packets").is_none()
                && (name.text == "add" || name.text == "remove")
            {
                return self.packets_stmt(e.span, name, args);
            }
            if Self::is_mutator(&name.text)
                && super::place::root_name(receiver).is_some_and(|root| self.is_place_root(root))
            {
                return self.update(e.span, receiver, name, args);
            }
        }
        let before = self.checker.diagnostics.len();
        let expr = self.expr(e, None);
        let effect = matches!(
            expr.kind,
            ExprKind::CallProc(..) | ExprKind::InnerHandler(..) | ExprKind::Machine(..) | ExprKind::Error
        );
        if !effect && self.checker.diagnostics.len() == before {
            self.report_dropped(e, &expr);
        }
        StmtKind::Expr(expr)
    }

    /// Whether a name refers to something that is stored. A statement such as `x.push(e)` is then meant to change it,
    /// and reported if it cannot.
    fn is_place_root(&self, root: &str) -> bool {
        self.find_local(root).is_some() || !is_capital(root) || self.env.kind.is_some()
    }

    fn dropped(&mut self, e: &ast::Expr) -> StmtKind {
        let before = self.checker.diagnostics.len();
        let expr = self.expr(e, None);
        if self.checker.diagnostics.len() == before && expr.ty != Ty::Error {
            self.report_dropped(e, &expr);
        }
        StmtKind::Expr(expr)
    }

    fn report_dropped(&mut self, e: &ast::Expr, expr: &Expr) {
        let report = Diagnostic::error(codes::V0412, e.span, "this value is not used");
        let text = self.checker.text_of(e.span);
        let note = match &expr.kind {
            ExprKind::Op(_, operands)
                if let Some(first) = operands.first()
                    && matches!(first.kind, ExprKind::Field(_) | ExprKind::Local(_))
                    && first.ty != Ty::Bool
                    && self.infer.resolve(&first.ty) == self.infer.resolve(&expr.ty) =>
            {
                let fixed = format!("{} := {text}", self.checker.text_of(first.span));
                let report = report.note("it makes a new value, and changes nothing");
                return self.report(report.fix(format!("write `{fixed}`"), e.span, fixed));
            }
            ExprKind::Op(verdi_core::Op::Lt, _) if text.contains("<-") => verdi_syntax::CHANNELS,
            ExprKind::Op(verdi_core::Op::Eq, _) => "to change something, write `:=`",
            ExprKind::Op(op, _) if matches!(op.info().surface, verdi_core::Surface::Mutator(_)) => {
                "it returns a new value and changes nothing: only a value in a field or `var` is changed in place"
            }
            ExprKind::Call(..) => "a function has no effect: use its result, or remove the call",
            ExprKind::Make(CtorRef::Message(_), _) => "to send a message, write `send … to …`",
            ExprKind::Make(CtorRef::Output(_), _) => "to send it to the outside world, write `output …`",
            _ => "an expression on its own has no effect: bind its value with `let`, or remove it",
        };
        self.report(report.note(note));
    }

    // ---- what nodes do ----

    fn send(&mut self, span: Span, e: &ast::Expr, to: &ast::Expr) -> StmtKind {
        if !self.node_action(span, "`send`", "whether a message is sent") {
            return error_stmt(span);
        }
        let (message, ghost) = self.tracking_ghost(|b| b.message(e));
        let (node, to_ghost) = self.tracking_ghost(|b| b.check(to, &Ty::Node, format_args!("the receiver")));
        self.real_value(e.span, ghost, "a message");
        self.real_value(to.span, to_ghost, "the receiver of a message");
        self.offer_handled_first(e.span, &node.ty);
        self.sent(&message, &node.ty);
        StmtKind::Send(message, node)
    }

    /// The message of a `send` or `broadcast`.
    fn message(&mut self, e: &ast::Expr) -> Expr {
        self.check(e, &Ty::Message, format_args!("the message"))
    }

    fn sent(&mut self, message: &Expr, to: &Ty) {
        let which = match &message.kind {
            ExprKind::Make(CtorRef::Message(at), _) => Some(*at),
            ExprKind::Error => return,
            _ => None,
        };
        let owner = self.env.owner;
        let to = match self.infer.resolve(to) {
            Ty::Error => return,
            Ty::List(t) | Ty::Set(t) => self.checker.kind_of(owner, &t),
            ty => self.checker.kind_of(owner, &ty),
        };
        let to = to.filter(|(of, _)| *of == owner).map(|(_, kind)| kind);
        self.checker.used.sent.entry(owner).or_default().push(SentMessage {
            message: which,
            to,
            span: message.span,
        });
    }

    fn broadcast(&mut self, span: Span, e: &ast::Expr, to: &ast::Expr) -> StmtKind {
        if !self.node_action(span, "`broadcast`", "whether a message is sent") {
            return error_stmt(span);
        }
        let (message, ghost) = self.tracking_ghost(|b| b.message(e));
        let (nodes, to_ghost) = self.tracking_ghost(|b| b.expr(to, Some(&Ty::List(Box::new(Ty::Node)))));
        match self.infer.shallow(&nodes.ty) {
            Ty::List(t) | Ty::Set(t) if self.infer.coerce(&t, &Ty::Node) => {}
            Ty::Error => {}
            Ty::Node | Ty::Kind(..) | Ty::Wrapper(..) => self.report(
                Diagnostic::error(
                    codes::V0301,
                    to.span,
                    "`broadcast` needs a list or set of nodes, but this is a single node",
                )
                .note("write `send … to …`"),
            ),
            other => {
                let shown = self.show(&other);
                self.error(
                    codes::V0301,
                    to.span,
                    format!("`broadcast` needs a list or set of nodes, but this is of type `{shown}`"),
                );
            }
        }
        self.real_value(e.span, ghost, "a message");
        self.real_value(to.span, to_ghost, "the receiver of a message");
        self.offer_handled_first(e.span, &nodes.ty);
        self.sent(&message, &nodes.ty);
        StmtKind::Broadcast(message, nodes)
    }

    fn output(&mut self, span: Span, e: &ast::Expr, to: Option<&ast::Expr>) -> StmtKind {
        if !self.node_action(span, "`output`", "whether there is an output") {
            return error_stmt(span);
        }
        let (value, ghost) = self.tracking_ghost(|b| b.expr(e, Some(&Ty::Output)));
        let relayed =
            self.in_transformer() && self.infer.shallow(&value.ty) == Ty::Subject(SubjectTy::Output);
        if !relayed {
            self.expect(&value, &Ty::Output, format_args!("the output"));
        }
        if let ExprKind::Make(ctor @ CtorRef::Output(_), _) = value.kind {
            self.belongs(ctor, e.span);
        }
        let (to, to_ghost) = self.tracking_ghost(|b| {
            to.map(|to| b.check(to, &Ty::Caller, format_args!("the receiver of an output")))
        });
        self.real_value(e.span, ghost, "an output");
        self.real_value(span, to_ghost, "the receiver of an output");
        StmtKind::Output(value, to)
    }

    /// `start t`, `stop t`.
    fn timer(&mut self, span: Span, name: &ast::Name, start: bool) -> StmtKind {
        if !self.node_action(span, if start { "`start`" } else { "`stop`" }, "a timer") {
            return error_stmt(span);
        }
        let Some(at) = self.timer_named(name) else { return error_stmt(span) };
        if start {
            self.checker.used.started.insert((self.env.owner, at));
            self.needs_own_duration(span, at);
            StmtKind::Start(at)
        } else {
            StmtKind::Stop(at)
        }
    }

    /// The timer of the current kind of node; reports if it has none of this name.
    pub(crate) fn timer_named(&mut self, name: &ast::Name) -> Option<u32> {
        let kind = self.env.kind?;
        self.checker.offer_timers(name, self.env.owner, Some(kind));
        self.checker.refer_to_timer(name.span, self.env.owner, Some(kind), &name.text);
        let members = self.checker.members(self.env.owner)?;
        let own = &members.kinds[kind].timers;
        let found = self.checker.uses.timer(self.env.owner, kind, &name.text);
        if found.is_some() {
            return found;
        }
        let names: Vec<SmolStr> = own.iter().map(|&at| members.timers[at as usize].name.clone()).collect();
        let other = members
            .kinds
            .values()
            .find(|kind| kind.timers.iter().any(|&at| members.timers[at as usize].name == name.text));
        let kind_name = members.kinds[kind].name.clone();
        let report = match other {
            Some(other) => Diagnostic::error(
                codes::V0407,
                name.span,
                format!("`{}` is a timer of `{}`, not of `{kind_name}`", name.text, other.name),
            ),
            None => Diagnostic::error(
                codes::V0212,
                name.span,
                format!("`{kind_name}` has no timer `{}`", name.text),
            ),
        };
        let mut report = did_you_mean(report, name.span, &name.text, names.iter().map(SmolStr::as_str));
        if report.fix.is_none() && !names.is_empty() {
            report = report.note(format!("it has {}", listed(names.iter().map(SmolStr::as_str))));
        }
        self.report(report);
        None
    }

    fn assert(&mut self, e: &ast::Expr, why: Option<&SmolStr>) -> StmtKind {
        if let ast::ExprKind::Tuple(parts) = &e.kind
            && let [p, reason @ ast::Expr { kind: ast::ExprKind::Str(_), .. }] = parts.as_slice()
        {
            let fixed = format!(" {}, {}", self.checker.text_of(p.span), self.checker.text_of(reason.span));
            let report = Diagnostic::error(
                codes::V0301,
                e.span,
                "an `assert` and its reason are written without parentheses",
            );
            self.report(report.fix(format!("write `assert{fixed}`"), e.span, fixed));
            return error_stmt(e.span);
        }
        let (expr, ghost) =
            self.tracking_ghost(|b| b.scoped(|b| b.check_cond(e, format_args!("an assertion"))));
        if matches!(self.env.context, Context::Handler | Context::Proc(_)) && !self.ghost.is_current {
            self.real_effect(e.span, "an assertion");
            self.real_value(e.span, ghost, "an assertion");
        }
        let why = why.cloned().unwrap_or_else(|| self.checker.text_of(e.span));
        StmtKind::Assert(expr, why)
    }

    // ---- what networks do ----

    fn packets_stmt(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg]) -> StmtKind {
        self.rule_statement(span, "changing the packets in flight");
        let what = format!("`packets.{}`", name.text);
        let Some(packet) =
            self.call_args(&what, span, &[("packet".into(), Ty::Packet)], args).and_then(|mut v| v.pop())
        else {
            return error_stmt(span);
        };
        if name.text == "add" { StmtKind::AddPacket(packet) } else { StmtKind::RemovePacket(packet) }
    }

    /// A statement of a rule that makes an event happen. Its operand comes with the type that it must have, and its
    /// role in messages.
    fn fire(
        &mut self,
        span: Span,
        what: &str,
        (e, ty, role): (&ast::Expr, &Ty, &str),
        make: fn(Expr) -> Fire<Expr>,
    ) -> StmtKind {
        match self.rule_statement(span, what) {
            true => StmtKind::Fire(make(self.check(e, ty, format_args!("{role}")))),
            false => error_stmt(span),
        }
    }

    /// The same for an event at a given node.
    fn fire_at(
        &mut self,
        span: Span,
        what: &str,
        (e, ty, role): (&ast::Expr, &Ty, &str),
        node: &ast::Expr,
        make: fn(Expr, Expr) -> Fire<Expr>,
    ) -> StmtKind {
        if !self.rule_statement(span, what) {
            return error_stmt(span);
        }
        let event = self.check(e, ty, format_args!("{role}"));
        StmtKind::Fire(make(event, self.check(node, &Ty::Node, format_args!("the node"))))
    }
}

/// Puts an expression in the place of those that have its span.
struct ReplaceAtSpan<'e>(&'e Expr);

impl VisitorMut for ReplaceAtSpan<'_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        if expr.span == self.0.span {
            *expr = self.0.clone();
        } else {
            self.walk_expr(expr);
        }
    }
}

/// The first statement or call of a proc in the indices of a place.
fn first_effect(place: &Place) -> Option<Span> {
    let mut found = None;
    for step in &place.path {
        let (PlaceStepKind::ListIndex(index) | PlaceStepKind::MapKey(index)) = &step.kind else { continue };
        preorder(index, |node| match node {
            TreeNode::Stmt(Stmt { span, .. })
            | TreeNode::Expr(Expr {
                span, kind: ExprKind::CallProc(..) | ExprKind::InnerHandler(..), ..
            }) => _ = found.get_or_insert(*span),
            _ => {}
        });
    }
    found
}
