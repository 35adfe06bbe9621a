//! What a program needs beyond its handlers if these wait or choose: the rules `resume` and `start`, and the messages of calls.
//!
//! The rule `start` is a hidden first step, through which a program can have several initial worlds.
//! `verdi-machine/src/machine/first_worlds.rs` counts these worlds before the step is taken.

use super::Lowering;
use super::function::FunctionBuilder;
use crate::hir::{self, Check, ClaimKind, Expr, Kind, PropertyRef, SystemId};
use verdi_core::{
    self as core, Ambient, Block, Context, CtorRole, DataRole, Fairness, FieldRole, FuncId, Op, Operand,
    RuleAction, Rvalue, Span, Stmt, StmtKind, TyId, Value,
};
use verdi_diagnostics::{Diagnostic, codes};

impl<'a> Lowering<'a> {
    /// Says which messages are those of calls, if these have a release.
    pub(super) fn define_calls(&mut self) {
        let members = self.members();
        let Some(release) = members.messages.iter().position(|it| it.role == CtorRole::Release) else {
            return;
        };
        let holds = |kind: &Kind| {
            kind.fields.values().any(|it| matches!(it.role, FieldRole::Replies | FieldRole::Crashed))
        };
        let holders = members.kinds.iter().filter(|(_, kind)| holds(kind)).map(|(id, _)| id).collect();

        let mut watched = Vec::new();
        for (caller, calling) in &self.core.nodes {
            for (watcher, watching) in &self.core.nodes {
                if members.watchers.get(&watching.kind).is_some_and(|kinds| kinds.contains(&calling.kind)) {
                    watched.push((caller.as_u32(), watcher.as_u32()));
                }
            }
        }

        let written = self.hir.systems[self.system].written.as_deref();
        self.core.calls = Some(core::Calls {
            first: members.first_request(),
            release: release as u32,
            holders,
            watched,
            has_loops: members.has_loops,
            statements: written.map(|written| written.statements.clone()).unwrap_or_default(),
        });
    }

    /// Says where the waits are in the source. Of a transformed system, only the innermost subject has any.
    pub(super) fn define_wait_spans(&mut self) {
        let systems = &self.hir.systems;
        let inner = |system: &SystemId| systems[*system].transformed.map(|(_, subject)| subject);
        let innermost = std::iter::successors(Some(self.system), inner).last().unwrap_or(self.system);
        self.core.wait_spans.clone_from(&systems[innermost].members.wait_spans);
    }

    /// A note if `on down` works as on deployed nodes, because a crash cannot reach the packets of a network.
    pub(super) fn note_numbered_processes(&self, network: &crate::hir::Network) -> Option<String> {
        let is_numbered =
            !self.members().watchers.is_empty() && crate::waits::hides_packets(self.hir, network);
        is_numbered.then(|| {
            format!(
                "`{}` keeps or makes packets, so crashes are noticed as on deployed nodes: by an announcement, \
                 and only once until the node reboots or makes a call",
                network.name
            )
        })
    }

    /// Notes whether fairness matters to a check. That of a handler does not reach through a transformer, whose steps are others.
    /// Returns a note if a user's service loses its strong fairness in this way.
    pub(super) fn note_liveness(&mut self, check: &Check) -> Option<String> {
        let properties = &self.members().properties;
        let named = check.claims.iter().filter_map(|claim| match &claim.kind {
            ClaimKind::Holds(it) | ClaimKind::Violates(it) => Some(it),
            _ => None,
        });
        let is_claimed = |at: u32| {
            named.clone().next().is_none() || named.clone().any(|it| *it == PropertyRef::Property(at))
        };
        self.has_liveness = (0..)
            .zip(properties)
            .any(|(at, it)| is_claimed(at) && !matches!(it.kind, hir::PropertyKind::Invariant { .. }));
        self.has_liveness |=
            check.claims.iter().any(|claim| matches!(claim.kind, ClaimKind::ReachesSettled(..)));

        let inner = |system: &SystemId| self.hir.systems[*system].transformed.map(|(_, subject)| subject);
        let kinds = std::iter::successors(inner(&self.system), inner)
            .flat_map(|it| self.hir.systems[it].members.kinds.values());

        // A service is written for any system, and a handler that loses its strong fairness only adds runs.
        let is_own = |handler: &hir::Handler| !self.hir.library_files.contains(&handler.span.file);
        // An unfair timer of the library stays unfair: see `fairness_of`.
        let is_optional = |handler: &hir::Handler| {
            !is_own(handler) || handler.fairness == Some(Fairness::Strong) && self.is_of_service(handler)
        };
        let handlers: Vec<&hir::Handler> = kinds.flat_map(|kind| &kind.handlers).collect();
        let weakened = handlers.iter().find(|handler| is_own(handler) && is_optional(handler));
        let declared = handlers.iter().find(|handler| handler.fairness.is_some() && !is_optional(handler));
        if let Some(handler) = declared.filter(|_| self.has_liveness) {
            let message = "the fairness of a handler has no meaning under a transformer";
            let error = Diagnostic::error(codes::V0419, handler.span, message);
            self.diagnostics.push(
                error
                    .also(check.span, "a claim of this check depends on fairness")
                    .note("declare the fairness in the network"),
            );
        }

        let weakened = weakened.filter(|_| self.has_liveness)?;
        Some(format!("`{}` loses its strong fairness under a transformer", weakened.name))
    }

    /// Whether a handler is declared by a node at the top of a file.
    fn is_of_service(&self, handler: &hir::Handler) -> bool {
        self.hir.systems.values().filter(|system| system.is_node).any(|node| {
            let mut handlers = node.members.kinds.values().flat_map(|kind| &kind.handlers);
            handlers.any(|it| it.span == handler.span)
                || node.members.calls.iter().any(|it| it.span == handler.span)
        })
    }

    /// Reports a rule of the network that has the name of the one that was added.
    pub(super) fn refuse_second_resume(&mut self) {
        let mut rules = self.core.network.rules.values().filter(|rule| rule.name == "resume");
        if let (Some(own), Some(added)) = (rules.next(), rules.next()) {
            let error = Diagnostic::error(codes::V0419, own.span, "this rule needs another name");
            self.diagnostics.push(error.also(added.span, "the rule `resume` ends the waits of this system"));
        }
    }

    /// Adds the rule that starts the nodes, if they choose how to begin or their clocks differ; see [`core::Program::start`].
    pub(super) fn define_start(&mut self) {
        let chooses = |kind: &core::Kind| {
            kind.fields.values().any(|field| field.is_chosen)
                || kind.on_start.is_some_and(|it| self.may_choose(it))
        };
        if !self.core.kinds.values().any(chooses) && self.core.clocks.as_ref().is_none_or(|it| it.skew == 0) {
            return;
        }
        let (span, bool) = (self.hir.systems[self.system].span, self.core.special.bool);
        let init = self.constant_function(span, Context::Pure, bool, Value::Bool(false));
        let started = self.core.network.vars.push(core::Var { name: "#started".into(), ty: bool, init });
        let mut builder = FunctionBuilder::new(self, Context::Rule);
        let yes = builder.bool(true);
        builder.emit(span, StmtKind::Rule(RuleAction::StoreVar(started, yes)));
        let body = builder.finish("#start", span, None);
        self.core.start = Some(self.core.network.rules.push(core::Rule {
            name: "#start".into(),
            span,
            fairness: Fairness::Weak,
            binders: Vec::new(),
            guard: None,
            body,
            acts_on: None,
        }));
        self.core.depth_max = self.core.depth_max.map(|depth| depth.saturating_add(1));

        // Nothing is found in the world before the start.
        let parts =
            self.core.properties.values().flat_map(|property| {
                property.parts.iter().map(|part| (part.func, property.kind.is_invariant()))
            });
        let tests: Vec<(FuncId, bool)> = parts.chain(self.core.constraint.map(|func| (func, true))).collect();
        for (func, value) in tests {
            let value = Operand::Const(self.constant(bool, Value::Bool(value)));
            let function = &mut self.core.functions[func];
            let local = function.locals.push(core::Local { name: "".into(), ty: bool });
            let early = Block { stmts: vec![Stmt { span, kind: StmtKind::Return(Some(value)) }] };
            let read = StmtKind::Assign(local, Rvalue::Read(Ambient::Var(started)));
            let test = StmtKind::If(Operand::Local(local), Block::default(), early);
            function.body.stmts.splice(..0, [read, test].map(|kind| Stmt { span, kind }));
        }
    }

    /// The places at which nodes keep requests whose guards are false.
    fn places_of_kept_requests(&self) -> Vec<u32> {
        let written = self.hir.systems[self.system].written.as_deref();
        let Some(written) = written.filter(|_| self.keeps_requests) else { return Vec::new() };
        let is_head_of_call = |span: Span| written.members.calls.iter().any(|call| call.span == span);
        let places = (0..).zip(&self.hir.types[written.wait].ctors);
        places.filter(|(_, place)| is_head_of_call(place.span)).map(|(tag, _)| tag).collect()
    }

    fn may_choose(&self, func: FuncId) -> bool {
        let (mut seen, mut todo) = (std::collections::BTreeSet::new(), vec![func]);
        while let Some(func) = todo.pop() {
            for stmt in self.core.functions[func].body.walk() {
                if matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Choose(_))) {
                    return true;
                }
                todo.extend(stmt.callee().filter(|callee| seen.insert(*callee)));
            }
        }
        false
    }

    pub(super) fn constant_function(
        &mut self,
        span: Span,
        context: Context,
        ty: TyId,
        value: Value,
    ) -> FuncId {
        let mut builder = FunctionBuilder::new(self, context);
        let value = builder.constant(ty, value);
        builder.finish_with("#constant", span, value, ty)
    }
}

impl<'a> FunctionBuilder<'_, 'a> {
    /// Chooses the value that says how fair the handler at a position is; see [`core::FAIRNESS`].
    pub(super) fn declare_fairness(&mut self, span: Span, fairness: Fairness, position: usize) {
        let all = core::FAIRNESS;
        let int = self.lowering.core.special.int;
        let types = &mut self.lowering.core.types;
        let known = types.all_data().find(|(_, data)| data.role == DataRole::Fairness).map(|(id, _)| id);
        let ctor = |it: Fairness| core::Ctor::new(&format!("{it:?}"), &[("handler", int)]);
        let data = || core::Data {
            name: "#Fairness".into(),
            role: DataRole::Fairness,
            style: core::DataStyle::Named,
            ctors: all.map(ctor).into(),
        };
        let id = known.unwrap_or_else(|| types.add_data(data()));
        let ty = types.intern(core::Ty::Data(id));
        let tag = all.iter().take_while(|it| **it != fairness).count() as u32;
        let list = self.lowering.list_of(ty);
        let only =
            self.constant(list, Value::list(vec![Value::data(tag, vec![Value::Int(position as i64)])]));
        self.assign(span, ty, Rvalue::Choose(only));
    }

    /// `waiting(n)`.
    pub(super) fn waiting(&mut self, span: Span, node: &'a Expr) -> Operand {
        let (node, special) = (self.expr(node), self.lowering.core.special);
        let (count, none) = (self.temp(special.int), self.int(0));
        self.set(span, count, Rvalue::Use(none));
        for (id, kind) in &self.lowering.members().kinds {
            let Some(field) = kind.waits() else { continue };
            let is_of_kind = self.assign(span, special.bool, Rvalue::NodeIs(node, id));
            self.when(span, is_of_kind, |builder| {
                let ty = builder.ty(&kind.fields[field].ty);
                let waits = builder.assign(span, ty, Rvalue::Read(Ambient::NodeField(node, id, field)));
                builder.set(span, count, Rvalue::Op(Op::MapLen, vec![waits]));
                builder.subtract_kept_requests(span, count, waits);
            });
        }
        Operand::Local(count)
    }

    /// Takes the requests that a node keeps out of the count of its waits. Their handlers have not begun.
    fn subtract_kept_requests(&mut self, span: Span, count: core::LocalId, waits: Operand) {
        let core::Ty::Map(_, place) = *self.lowering.core.types.get(self.operand_ty(waits)) else { return };
        for tag in self.lowering.places_of_kept_requests() {
            let (list, bool) = (self.lowering.list_of(place), self.lowering.core.special.bool);
            let places = self.assign(span, list, Rvalue::Op(Op::MapValues, vec![waits]));
            self.for_each(span, places, |builder, place| {
                let is_kept = builder.assign(span, bool, Rvalue::Is(Operand::Local(place), tag));
                let less = Rvalue::Op(Op::Sub, vec![Operand::Local(count), builder.int(1)]);
                builder.when(span, is_kept, |builder| builder.set(span, count, less));
            });
        }
    }
}
