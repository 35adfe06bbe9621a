//! Statements.

use super::Body;
use super::ops::{Method, in_place};
use super::pattern::ScrutineeKind;
use super::rust_expr::{Ownership, Precedence};
use super::uses::{ReadSet, VariableUses};
use verdi_core::Op;
use verdi_hir::hir::{Expr, ExprKind, Pattern, PatternKind, Place, PlaceRoot, Stmt, StmtKind, Ty};
use verdi_hir::visit::{self, TreeNode};

impl<'a> Body<'_, 'a> {
    pub(super) fn stmts(&mut self, stmts: &'a [Stmt]) -> String {
        let mut text = String::new();
        for (at, stmt) in stmts.iter().enumerate() {
            self.overwritten = self.overwritten_by(stmt, stmts.get(at + 1));
            text.push_str(&self.at(stmt.span, |body| body.stmt(stmt)));
        }
        text
    }

    /// For `let (after, …) = f(place, …)` followed by `place := after`, the place: its old value can be moved into `f`, which may then
    /// change it without a copy.
    fn overwritten_by(&self, stmt: &'a Stmt, next: Option<&'a Stmt>) -> Option<PlaceRoot> {
        let (StmtKind::Let(pattern, value), StmtKind::Assign(place, after)) = (&stmt.kind, &next?.kind)
        else {
            return None;
        };
        let (ExprKind::Call(_, _, args), ExprKind::Local(after)) = (&value.kind, &after.kind) else {
            return None;
        };
        let mut bound = Vec::new();
        crate::forms::bound_variables(pattern, &mut bound);
        let (mut uses, mut runs_proc) = (0, false);
        visit::preorder(value, |node| {
            if let TreeNode::Expr(e) = node {
                uses += usize::from(is_root(e, &place.root));
                // The proc may read the field as well.
                runs_proc |= matches!(e.kind, ExprKind::CallProc(..));
            }
        });
        let whole = args.iter().find(|arg| is_root(arg, &place.root))?;
        // Moving out of a field leaves the default of its type.
        let can_move = matches!(place.root, PlaceRoot::Local(_)) || self.emitter.has_default(&whole.ty);
        let movable = !self.emitter.is_copy(&whole.ty) && can_move;
        (place.path.is_empty() && bound.contains(after) && uses == 1 && !runs_proc && movable)
            .then(|| place.root.clone())
    }

    fn stmt(&mut self, stmt: &'a Stmt) -> String {
        match &stmt.kind {
            StmtKind::Let(pattern, value) => {
                let initializer = self.initializer(value);
                format!("let {}{initializer};\n", self.pattern(pattern, ScrutineeKind::Value).text)
            }
            StmtKind::Assign(place, value) => match self.in_place(place, value) {
                Some((method, args)) => self.update(place, method, args),
                None => self.assign(place, value),
            },
            StmtKind::Update(place, op, args) => match in_place(*op) {
                Some(method) => self.update(place, method, args),
                None => self.unsupported_stmt(stmt, "a change in place by this operation"),
            },
            StmtKind::Expr(_) if stmt.is_not_enabled() => self.before_guard_wait(),
            StmtKind::Expr(e) => self.effect(e),
            StmtKind::Send(body, to) => self.effect_call("send", &[(body, "message"), (to, "node")]),
            StmtKind::Broadcast(body, to) => self.broadcast(body, to),
            StmtKind::Output(body, None) => self.effect_call("output", &[(body, "value")]),
            StmtKind::Output(body, Some(to)) => {
                self.effect_call("output_to", &[(body, "value"), (to, "caller")])
            }
            StmtKind::Start(timer) => self.start_timer(stmt.span, *timer),
            StmtKind::Countdown(timer, change) => self.countdown(*timer, change),
            StmtKind::Stop(timer) => format!("fx.disarm({});\n", self.emitter.timer(*timer)),
            StmtKind::For(pattern, source, inner) => self.for_stmt(pattern, source, inner, None),
            StmtKind::Leave(label) => self.jump(*label),
            StmtKind::Loop(_) | StmtKind::Spawn { .. } => {
                self.unsupported_stmt(stmt, "a wait that is not rewritten")
            }
            StmtKind::Assert(test, reason) => {
                let test = self.owned(test).text();
                let check = self.checked("check", &format!("{test}, {reason:?}"));
                format!("{};\n", check.text())
            }
            StmtKind::Return(Some(value)) => {
                // The code after it never runs, so only the uses in `value` decide which one is the last.
                let uses = std::mem::replace(&mut self.uses, VariableUses::of(Some(value), &[]));
                self.return_depth = Some(self.loop_depth);
                let value = self.owned(value);
                self.return_depth = None;
                let uses_in_value = std::mem::replace(&mut self.uses, uses);
                self.uses.add_emitted(&uses_in_value);
                format!("return {};\n", self.result(&value))
            }
            StmtKind::Return(None) if self.returns.in_result => "return Ok(());\n".to_owned(),
            StmtKind::Return(None) => "return;\n".to_owned(),
            StmtKind::AddPacket(_) | StmtKind::RemovePacket(_) | StmtKind::Fire(_) => {
                self.unsupported_stmt(stmt, "a statement of a network's rule")
            }
        }
    }

    /// What happens before a request waits in its node for its guard. On a network that reorders and loses
    /// packets, such a request is as good as in flight. But a transformer would take it for delivered.
    fn before_guard_wait(&mut self) -> String {
        if self.emitter.system.transformed.is_none() {
            return String::new();
        }
        format!("{};\n", self.checked("verdi_runtime::choices::put_off_request", "").text())
    }

    /// Reports a statement that cannot be emitted.
    fn unsupported_stmt(&mut self, stmt: &Stmt, what: &str) -> String {
        self.emitter.unsupported(stmt.span, what);
        String::new()
    }

    /// A call of a method of `fx`.
    fn effect_call(&mut self, method: &str, args: &[(&'a Expr, &str)]) -> String {
        let (lead, args) = self.arguments(args);
        format!("{lead}fx.{method}({});\n", args.join(", "))
    }

    fn broadcast(&mut self, body: &'a Expr, to: &'a Expr) -> String {
        let (lead, args) = if self.emitter.procs.has_effects(to) {
            self.arguments(&[(body, "message"), (to, "nodes")])
        } else {
            let (lead, mut args) = self.arguments(&[(body, "message")]);
            args.push(self.receivers(to));
            (lead, args)
        };
        format!("{lead}fx.broadcast({}, self.me);\n", args.join(", "))
    }

    /// For `xs := xs.take(n)`, the method that changes `xs` in place, and the other operands.
    fn in_place(&self, place: &Place, value: &'a Expr) -> Option<(Method, &'a [Expr])> {
        let ExprKind::Op(op, args) = &value.kind else { return None };
        let (first, others) = args.split_first()?;
        let method = in_place(*op).filter(|_| is_root(first, &place.root) && place.path.is_empty())?;
        // The operation reads `xs` before it evaluates the other operands.
        let is_changed = |other| ReadSet::of(first).is_changed_by(other, &self.emitter.procs);
        (!others.iter().any(is_changed)).then_some((method, others))
    }

    /// A `for` loop, whose body `inner` emits. `inside` is the code in it.
    pub(super) fn for_loop(
        &mut self,
        pattern: &'a Pattern,
        source: &'a Expr,
        inside: &[&'a Expr],
        inner: &mut dyn FnMut(&mut Self) -> String,
    ) -> String {
        let (iterator, item) = self.iterator(source, inside);
        self.loop_depth += 1;
        // Maps iterate over pairs of references, and not over references to pairs.
        let is_pair = matches!(source.ty, Ty::Map(..)) && item == ScrutineeKind::LoopItem;
        let (pattern, lead) = match &pattern.kind {
            PatternKind::Tuple(parts) if is_pair => {
                let patterns: Vec<_> = parts.iter().map(|part| self.pattern(part, item)).collect();
                let texts: Vec<&str> = patterns.iter().map(|part| part.text.as_str()).collect();
                let tests: Vec<String> = patterns.iter().flat_map(|part| part.tests.clone()).collect();
                let refutable = parts.iter().any(|part| self.is_refutable(part)) || !tests.is_empty();
                self.loop_pattern(format!("({})", texts.join(", ")), refutable, &tests)
            }
            _ if is_pair => {
                let (key, value) = (self.fresh("key"), self.fresh("value"));
                let pair = self.pattern(pattern, ScrutineeKind::Value).text;
                (format!("({key}, {value})"), format!("let {pair} = ({key}.clone(), {value}.clone());\n"))
            }
            _ => {
                let rust_pattern = self.pattern(pattern, item);
                let refutable = self.is_refutable(pattern) || !rust_pattern.tests.is_empty();
                self.loop_pattern(rust_pattern.text, refutable, &rust_pattern.tests)
            }
        };
        let inner = inner(self);
        self.loop_depth -= 1;
        format!("for {pattern} in {iterator} {{ {lead}{inner} }}\n")
    }

    /// The pattern of a `for` loop, and the statements at the start of its body that skip elements that do not match.
    fn loop_pattern(&mut self, pattern: String, refutable: bool, tests: &[String]) -> (String, String) {
        if !refutable {
            return (pattern, String::new());
        }
        let variable = self.fresh("element");
        let mut lead = format!("let {pattern} = {variable} else {{ continue }};\n");
        for test in tests {
            match test.strip_prefix("let ") {
                Some(binding) if !binding.starts_with("Some") => lead.push_str(&format!("let {binding};\n")),
                Some(binding) => lead.push_str(&format!("let {binding} else {{ continue }};\n")),
                None => lead.push_str(&format!("if !({test}) {{ continue; }}\n")),
            }
        }
        (variable, lead)
    }

    /// The iterator of a `for` loop, and what its items are.
    fn iterator(&mut self, source: &'a Expr, inside: &[&'a Expr]) -> (String, ScrutineeKind) {
        if let ExprKind::Nodes(kind) = &source.kind {
            return (self.nodes(*kind), ScrutineeKind::Value);
        }
        if let (true, Ty::Map(ticket, _)) = (std::mem::take(&mut self.seeks_wait), &source.ty) {
            let waits = self.iterated(source, inside);
            let ticket = self.emitter.ty(ticket);
            let offered =
                format!("verdi_runtime::choices::offered(&{waits}, |number| {ticket} {{ number }})");
            return (offered, ScrutineeKind::LoopItem);
        }
        for (op, symbol) in [(Op::Range, ".."), (Op::RangeInclusive, "..=")] {
            if let Some([a, b]) = Self::operands_of(source, op) {
                return (self.ints(symbol, a, b).text(), ScrutineeKind::Value);
            }
        }
        for (op, method) in [(Op::MapKeys, "each_key"), (Op::MapValues, "each_value")] {
            if let Some([map]) = Self::operands_of(source, op) {
                return (format!("{}.{method}()", self.iterated(map, inside)), ScrutineeKind::LoopItem);
            }
        }
        (format!("{}.iter()", self.iterated(source, inside)), ScrutineeKind::LoopItem)
    }

    /// A collection to iterate over. It is cloned if `inside`, the code in the loop, may change it.
    fn iterated(&mut self, source: &'a Expr, inside: &[&'a Expr]) -> String {
        let read_set = ReadSet::of(source);
        let expr = self.typed(source);
        let changed = inside.iter().any(|inner| read_set.is_changed_by(inner, &self.emitter.procs));
        match expr.ownership {
            Ownership::Owned => expr.operand(Precedence::Atom),
            _ if changed => format!("{}.clone()", expr.operand(Precedence::Atom)),
            Ownership::OptionalReference => self.own(expr, false).operand(Precedence::Atom),
            _ => expr.operand(Precedence::Atom),
        }
    }

    /// An iterator over the receivers of a broadcast.
    fn receivers(&mut self, to: &'a Expr) -> String {
        if let ExprKind::Nodes(kind) = &to.kind {
            return self.nodes(*kind);
        }
        let expr = self.expr(to);
        match expr.ownership {
            Ownership::Owned => expr.text(),
            _ => format!("{}.iter().copied()", expr.operand(Precedence::Atom)),
        }
    }
}

/// Whether an expression reads the whole field or variable that a place is in.
fn is_root(e: &Expr, root: &PlaceRoot) -> bool {
    match root {
        PlaceRoot::Field(field) => matches!(&e.kind, ExprKind::Field(read) if read == field),
        PlaceRoot::Local(local) => matches!(&e.kind, ExprKind::Local(read) if read == local),
        PlaceRoot::NetVar(_) => false,
    }
}
