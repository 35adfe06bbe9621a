//! Expressions, lowered to statements that leave the value in an operand.

use super::function::FunctionBuilder;
use crate::check::diverges;
use crate::hir::{Expr, ExprKind, FieldId, FoldKind, KindId, LocalId, Proof, Ty};
use smol_str::SmolStr;
use verdi_core::{Ambient, Context, Op, Operand, Rvalue, Span, Value};

impl<'a> FunctionBuilder<'_, 'a> {
    /// Computes an expression.
    pub(super) fn expr(&mut self, expr: &'a Expr) -> Operand {
        let span = expr.span;
        if self.lowering.has_clocks() {
            self.lowering.time.packet_uses.expr(expr, self.lowering.hir);
        }
        match &expr.kind {
            ExprKind::Int(int) => self.int(*int),
            ExprKind::Bool(bool) => self.bool(*bool),
            ExprKind::Str(text) => self.text(text),
            ExprKind::Duration(us) if expr.ty == Ty::Time => self.fixed_instant(span, *us),
            ExprKind::Duration(us) => self.duration(span, *us),
            ExprKind::Now(node) => self.now(span, node.as_deref()),
            ExprKind::Local(variable) => self.read_variable(span, *variable),
            ExprKind::Param(index) => Operand::Const(self.lowering.params[*index as usize]),
            ExprKind::SelfNode => self.self_node(span),
            ExprKind::FirstCaller => self.constant(self.lowering.core.special.caller, Value::Caller(0)),
            ExprKind::Nodes(kind) => Operand::Const(self.lowering.node_list(*kind)),
            ExprKind::SingleNode(kind) => self.single_node(*kind),
            ExprKind::Field(field) => self.read_field(expr, *field),
            ExprKind::NodeIs(node, kind) => self.node_is(expr, node, *kind),
            ExprKind::NetVar(name) => self.read_net_var(expr, name),
            ExprKind::NodeField(node, kind, field) => self.read_node_field(expr, node, *kind, *field),
            ExprKind::Packets => self.read_world(expr, |_| Ambient::Packets),
            ExprKind::DistinctPackets => self.read_world(expr, |_| Ambient::DistinctPackets),
            // Queues that are only there for `ordered` are not the network's.
            ExprKind::Heads
                if self
                    .lowering
                    .core
                    .ordered
                    .as_ref()
                    .is_some_and(|it| it.declared != verdi_core::PacketStore::Fifo) =>
            {
                self.read_world(expr, |_| Ambient::DistinctPackets)
            }
            ExprKind::Heads => self.read_world(expr, |_| Ambient::Heads),
            ExprKind::Queued(packets) => self.queued(expr, packets),
            ExprKind::Timers(node) => self.read_world(expr, |builder| Ambient::Timers(builder.expr(node))),
            ExprKind::Inputs(node) => self.read_world(expr, |builder| Ambient::Inputs(builder.expr(node))),
            ExprKind::Monitor(position, field) => self.read_monitor(span, *position, *field),
            ExprKind::Trace => self.read_world(expr, |_| Ambient::Trace),
            ExprKind::Tuple(elements) => self.tuple(expr, elements),
            ExprKind::List(elements) => self.list(expr, elements),
            ExprKind::Set(elements) => self.set_literal(expr, elements),
            ExprKind::Map(entries) => self.map_literal(expr, entries),
            ExprKind::Make(ctor, fields) => self.make(expr, ctor.tag(), fields),
            ExprKind::Copy(ctor, base, changes) => self.copy(span, ctor.tag(), base, changes),
            ExprKind::Get(value, ctor, field) => {
                let value = self.expr(value);
                self.get(span, value, ctor.tag(), *field)
            }
            ExprKind::Comprehension(element, clauses) => self.comprehension(expr, element, clauses),
            ExprKind::MapComprehension(key, value, clauses) => {
                self.map_comprehension(expr, (key, value), clauses)
            }
            ExprKind::Count(clauses) => self.sum(expr, clauses, |builder| builder.int(1)),
            ExprKind::Fold(FoldKind::Sum, term, clauses) => {
                self.sum(expr, clauses, |builder| builder.expr(term))
            }
            ExprKind::Fold(FoldKind::Max, term, clauses) => self.extreme(expr, Op::ListMax, term, clauses),
            ExprKind::Fold(FoldKind::Min, term, clauses) => self.extreme(expr, Op::ListMin, term, clauses),
            ExprKind::Quantifier(forall, clauses, property) => {
                self.quantifier(span, *forall, clauses, property)
            }
            ExprKind::Op(op, args) => {
                let args = self.exprs(args);
                let ty = self.ty(&expr.ty);
                self.op(span, ty, *op, args)
            }
            ExprKind::Call(id, ty_args, args) => {
                let ty_args = ty_args.iter().map(|ty| self.ty(ty)).collect();
                let args = self.exprs(args);
                let func = self.lowering.fn_instance(*id, ty_args);
                let ty = self.ty(&expr.ty);
                let result = self.assign(span, ty, Rvalue::Call(func, args.clone()));
                self.confirm_reads(span, *id, &args, result);
                result
            }
            ExprKind::CallProc(id, args) => self.call_proc(expr, *id, args),
            ExprKind::And(..) | ExprKind::Is(..) => self.condition_value(expr),
            ExprKind::Or(left, right) => self.or(span, left, right),
            ExprKind::Implies(left, right) => self.implies(span, left, right),
            ExprKind::If(condition, then, otherwise) => {
                self.if_else(expr, condition, then, otherwise.as_deref())
            }
            ExprKind::Match(value, arms) => self.match_arms(expr, value, arms),
            ExprKind::Scope(label, body) => self.labelled(span, *label, body),
            ExprKind::Block(..) if expr.ty != Ty::Tuple(Vec::new()) && diverges(expr) => {
                let (value, ty) = (self.unfitted(expr), self.ty(&expr.ty));
                self.fit(value, ty)
            }
            ExprKind::Block(..) => self.unfitted(expr),
            ExprKind::Choose(list) => self.choose(expr, list),
            ExprKind::Waiting(node) => self.waiting(span, node),
            // Waits and what only transformers have are replaced by now, and a program with errors is never lowered.
            ExprKind::Wait(..)
            | ExprKind::Apply(..)
            | ExprKind::EffectsField(..)
            | ExprKind::InnerState(_)
            | ExprKind::InnerHandler(..)
            | ExprKind::Machine(..)
            | ExprKind::Error => self.unit(),
        }
    }

    /// The value of an expression. If that jumps instead, the operand may have any type.
    pub(super) fn unfitted(&mut self, expr: &'a Expr) -> Operand {
        let ExprKind::Block(stmts, result) = &expr.kind else { return self.expr(expr) };
        for (position, stmt) in stmts.iter().enumerate() {
            self.ghost_code(expr.span, position);
            self.stmt(stmt);
        }
        self.ghost_code(expr.span, stmts.len());
        match result {
            Some(result) => self.unfitted(result),
            None => self.unit(),
        }
    }

    /// The proof of the system. Only the search for invariants lowers one, for the interpreter.
    pub(super) fn proof(&self) -> Option<&'a Proof> {
        self.lowering.hir.systems.get(self.lowering.system)?.members.proof.as_deref()
    }

    /// The ghost code of the proof that follows so many statements of a block.
    fn ghost_code(&mut self, block: Span, position: usize) {
        let all = self.proof().and_then(|proof| proof.annotations.statements.get(&block));
        for (_, stmt) in all.into_iter().flatten().filter(|it| it.0 == position) {
            self.stmt(stmt);
        }
    }

    pub(super) fn exprs(&mut self, exprs: &'a [Expr]) -> Vec<Operand> {
        exprs.iter().map(|expr| self.expr(expr)).collect()
    }

    fn text(&mut self, text: &str) -> Operand {
        let ty = self.ty(&Ty::Str);
        self.constant(ty, Value::Str(text.into()))
    }

    /// A `var` is copied: what is computed next may assign it before this value is used.
    fn read_variable(&mut self, span: Span, variable: LocalId) -> Operand {
        let local = Operand::Local(self.variable(variable));
        match self.is_mutable(variable) {
            true => self.assign(span, self.operand_ty(local), Rvalue::Use(local)),
            false => local,
        }
    }

    pub(super) fn self_node(&mut self, span: Span) -> Operand {
        self.assign(span, self.lowering.core.special.node, Rvalue::Read(Ambient::SelfNode))
    }

    fn single_node(&mut self, kind: KindId) -> Operand {
        let node = self.lowering.core.kinds[kind].nodes[0].as_u32();
        self.constant(self.lowering.core.special.node, Value::Node(node))
    }

    fn read_field(&mut self, expr: &'a Expr, field: FieldId) -> Operand {
        let ty = self.ty(&expr.ty);
        let value = match self.monitor_field(field) {
            Some(local) => Rvalue::Use(Operand::Local(local)),
            None => Rvalue::Read(Ambient::Field(field)),
        };
        self.assign(expr.span, ty, value)
    }

    fn node_is(&mut self, expr: &'a Expr, node: &'a Expr, kind: KindId) -> Operand {
        let ty = self.ty(&expr.ty);
        let node = self.expr(node);
        self.assign(expr.span, ty, Rvalue::NodeIs(node, kind))
    }

    /// In the claims of a proof, the timers of a node follow its fields.
    fn read_node_field(&mut self, expr: &'a Expr, node: &'a Expr, kind: KindId, field: FieldId) -> Operand {
        let system = self.lowering.hir.systems.get(self.lowering.system);
        let declared = system.and_then(|it| it.members.kinds.get(kind)).filter(|_| expr.ty == Ty::Bool);
        let Some(timer) = declared.and_then(|it| field.as_u32().checked_sub(it.fields.len() as u32)) else {
            return self.read_world(expr, |builder| Ambient::NodeField(builder.expr(node), kind, field));
        };

        let node = self.expr(node);
        let ty = self.ty(&Ty::List(Box::new(Ty::Timer)));
        let armed = self.assign(expr.span, ty, Rvalue::Read(Ambient::Timers(node)));
        let timer = self.timer(timer);
        self.test(expr.span, Op::ListContains, vec![armed, timer])
    }

    fn read_net_var(&mut self, expr: &'a Expr, name: &SmolStr) -> Operand {
        match self.lowering.net_var(name) {
            Some(var) => self.read_world(expr, |_| Ambient::Var(var)),
            None => {
                let ty = self.ty(&expr.ty);
                self.lowering.no_net_var(expr.span, name);
                Operand::Local(self.temp(ty))
            }
        }
    }

    /// Reads the world; reports code that runs before there is one. Rules see all of it but the state of nodes.
    fn read_world(&mut self, expr: &'a Expr, value: impl FnOnce(&mut Self) -> Ambient) -> Operand {
        let ty = self.ty(&expr.ty);
        let value = value(self);
        if self.context != Context::Rule || matches!(value, Ambient::NodeField(..)) {
            self.needs_world(expr.span);
        }
        self.assign(expr.span, ty, Rvalue::Read(value))
    }

    // ---- data ----

    fn tuple(&mut self, expr: &'a Expr, elements: &'a [Expr]) -> Operand {
        match elements {
            [] => self.unit(),
            _ => self.make(expr, 0, elements),
        }
    }

    fn make(&mut self, expr: &'a Expr, tag: u32, fields: &'a [Expr]) -> Operand {
        let ty = self.ty(&expr.ty);
        let mut fields = self.exprs(fields);
        if ty == self.lowering.core.special.packet && self.lowering.core.has_packet_ages() {
            fields.push(self.int(0));
        }
        self.assign(expr.span, ty, Rvalue::Make(tag, fields))
    }

    fn list(&mut self, expr: &'a Expr, elements: &'a [Expr]) -> Operand {
        let ty = self.ty(&expr.ty);
        let elements = self.exprs(elements);
        self.assign(expr.span, ty, Rvalue::List(elements))
    }

    fn set_literal(&mut self, expr: &'a Expr, elements: &'a [Expr]) -> Operand {
        let ty = self.ty(&expr.ty);
        let elements = self.exprs(elements);
        let list_ty = self.element_list(ty);
        let list = self.assign(expr.span, list_ty, Rvalue::List(elements));
        self.op(expr.span, ty, Op::SetOf, vec![list])
    }

    fn map_literal(&mut self, expr: &'a Expr, entries: &'a [(Expr, Expr)]) -> Operand {
        let ty = self.ty(&expr.ty);
        let list_ty = self.element_list(ty);
        let pair_ty = self.element(list_ty);
        let mut pairs = Vec::with_capacity(entries.len());
        for (key, value) in entries {
            let pair = vec![self.expr(key), self.expr(value)];
            pairs.push(self.assign(key.span.to(value.span), pair_ty, Rvalue::Make(0, pair)));
        }
        let list = self.assign(expr.span, list_ty, Rvalue::List(pairs));
        self.op(expr.span, ty, Op::MapOf, vec![list])
    }

    fn copy(&mut self, span: Span, tag: u32, base: &'a Expr, changes: &'a [(u32, Expr)]) -> Operand {
        let base = self.expr(base);
        let changes: Vec<_> = changes.iter().map(|(field, value)| (*field, self.expr(value))).collect();
        self.rebuild(span, base, tag, &changes)
    }

    /// A value of one constructor with some fields changed.
    pub(super) fn rebuild(
        &mut self,
        span: Span,
        base: Operand,
        tag: u32,
        changes: &[(u32, Operand)],
    ) -> Operand {
        let ty = self.operand_ty(base);
        let data = self.lowering.core.types.as_data(ty);
        let count =
            data.and_then(|(_, data)| data.ctors.get(tag as usize)).map_or(0, |ctor| ctor.fields.len());
        let fields = (0..count as u32)
            .map(|field| match changes.iter().rev().find(|(changed, _)| *changed == field) {
                Some((_, value)) => *value,
                None => self.get(span, base, tag, field),
            })
            .collect();
        self.assign(span, ty, Rvalue::Make(tag, fields))
    }
}
