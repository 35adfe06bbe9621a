//! The kinds of the new system: those of the transformer, and its wrapper around each kind of the subject.

use super::mapper::Context;
use super::subject::any_variant;
use super::{Elaboration, Origin};
use crate::build::{and, block, define, is, read};
use crate::hir::{
    CtorRef, Event, EventClass, Expr, ExprKind, Field, Handler, Kind, KindId, LocalId, ProcId, Stmt,
    StmtKind, SubjectTy, Ty,
};
use crate::visit::VisitorMut;
use cranelift_entity::{EntityRef, PrimaryMap};
use smol_str::format_smolstr;
use verdi_core::FieldRole;

impl Elaboration<'_> {
    /// The kind of the transformer that wraps those of the subject, if there is one.
    fn wrapper(&self) -> Option<&Kind> {
        self.transformer.members.kinds.values().find(|kind| kind.wraps_subject)
    }

    /// The position of the subject's first field among those of a wrapping node.
    pub(super) fn first_field(&self) -> usize {
        self.wrapper().map_or(0, |kind| kind.fields.len())
    }

    /// The position of the subject's first proc among those of a wrapping node.
    pub(super) fn first_proc(&self) -> usize {
        self.wrapper().map_or(0, |kind| kind.procs.len())
    }

    /// The proc that runs the handlers of a wrapped node for a class of events. These procs come last, in the order of
    /// [`EventClass::ALL`].
    pub(super) fn handler_proc(&self, subject: KindId, class: EventClass) -> ProcId {
        let at = EventClass::ALL.iter().position(|known| *known == class).unwrap_or(0);
        ProcId::new(self.first_proc() + self.subject.members.kinds[subject].procs.len() + at)
    }

    /// Adds a kind: one of the transformer, or its wrapper around a kind of the subject.
    pub(super) fn node(&mut self, own: KindId, subject: Option<KindId>) {
        let t = self.transformer.members.kinds[own].clone();
        let s = subject.map(|kind| self.subject.members.kinds[kind].clone());
        let (origin, declared) = match &s {
            Some(s) => (Origin::Subject, s),
            None => (Origin::Transformer, &t),
        };
        let mut kind = Kind {
            name: declared.name.clone(),
            span: declared.span,
            count: declared.count.clone(),
            wraps_subject: false,
            invariants: Vec::new(),
            keeps_waits: declared.keeps_waits,
            strict: None,
            fields: PrimaryMap::new(),
            inputs: Vec::new(),
            outputs: Vec::new(),
            timers: t.timers.clone(),
            handlers: Vec::new(),
            procs: PrimaryMap::new(),
        };
        if let Some(count) = &mut kind.count {
            self.world_code(origin, count);
        }
        if let Some(s) = &s {
            kind.timers.extend(s.timers.iter().map(|timer| self.timers[*timer as usize]));
        }
        self.node_interface(&t, s.as_ref(), &mut kind);
        let context = Context::Transformer(subject);
        self.node_fields(&t, s.as_ref(), &context, &mut kind);
        self.node_procs(&t, s.as_ref(), &context, &mut kind);
        for handler in &t.handlers {
            self.transformer_handler(handler, s.as_ref(), &context, &mut kind.handlers);
        }
        if s.is_some() && self.transformer.hides_crashes {
            self.keep_subject(&mut kind);
        }
        self.program.systems[self.system].members.kinds.push(kind);
    }

    /// The inputs and outputs of a node. Those of the wrapped kind come first, or those of the machine that the node
    /// replicates.
    fn node_interface(&self, t: &Kind, s: Option<&Kind>, kind: &mut Kind) {
        let takes_subject_inputs = t.handlers.iter().any(|handler| {
            matches!(&handler.event, Event::Input(pattern) if pattern.ty == Ty::Subject(SubjectTy::Input))
        });
        let members = &self.subject.members;
        let machine = || members.kinds.values().next().filter(|_| self.transformer.machine);
        if let Some(declared) = s.or_else(|| machine().filter(|_| takes_subject_inputs)) {
            kind.inputs.extend(&declared.inputs);
        }
        if let Some(declared) = s.or_else(machine) {
            kind.outputs.extend(&declared.outputs);
        }
        kind.inputs.extend(t.inputs.iter().map(|at| at + members.inputs.len() as u32));
        kind.outputs.extend(t.outputs.iter().map(|at| at + members.outputs.len() as u32));
    }

    /// The fields of the transformer, then those of the wrapped kind.
    fn node_fields(&mut self, t: &Kind, s: Option<&Kind>, context: &Context, kind: &mut Kind) {
        let own = t.fields.values().map(|field| (Origin::Transformer, context.clone(), field.clone()));
        let mut fields = Vec::from_iter(own);
        for field in s.iter().flat_map(|s| s.fields.values()) {
            fields.push((Origin::Subject, Context::World, self.wrapped_field(field)));
        }

        for (origin, context, mut field) in fields {
            field.ty = self.ty(origin, &field.ty);
            self.code(origin, context, &mut field.init);
            kind.fields.push(field);
        }
    }

    /// A field of the subject, with the name, role and depth that it has in the transformed system.
    fn wrapped_field(&self, field: &Field) -> Field {
        let role = match field.role {
            FieldRole::Held(timer) => FieldRole::Held(self.timers[timer as usize]),
            FieldRole::Armed(timer) => FieldRole::Armed(self.timers[timer as usize]),
            role => role,
        };
        Field { name: format_smolstr!("inner.{}", field.name), role, depth: field.depth + 1, ..field.clone() }
    }

    /// The procs of the transformer, then those of the wrapped kind, then one for each class of its handlers.
    fn node_procs(&mut self, t: &Kind, s: Option<&Kind>, context: &Context, kind: &mut Kind) {
        for proc in t.procs.values() {
            let mut proc = proc.clone();
            proc.result = proc.result.map(|ty| self.ty(Origin::Transformer, &ty));
            self.code(Origin::Transformer, context.clone(), &mut proc.code);
            kind.procs.push(proc);
        }
        let Some(s) = s else { return };
        for proc in s.procs.values() {
            kind.procs.push(self.wrapped_proc(proc));
        }
        for class in EventClass::ALL {
            kind.procs.push(self.wrapped_handlers(s, class));
        }
    }

    /// Adds a handler of the transformer. `on timeout inner t` becomes one for each timer of the wrapped kind.
    fn transformer_handler(
        &mut self,
        handler: &Handler,
        s: Option<&Kind>,
        context: &Context,
        handlers: &mut Vec<Handler>,
    ) {
        if let Event::Timeout(None) = handler.event {
            let timers = s.iter().flat_map(|s| &s.timers);
            handlers.extend(timers.map(|timer| self.inner_timeout(handler, *timer, context)));
            return;
        }
        let mut new = handler.clone();
        let Handler { event, guard, code, .. } = &mut new;
        self.guarded_code(Origin::Transformer, context.clone(), event.pattern_mut(), guard.as_mut(), code);
        if let Event::Message(_, Some(kind)) = &mut new.event {
            *kind = self.kinds_of(*kind).first().copied().unwrap_or(*kind);
        }
        if let Some(test) = self.subject_input_test(handler) {
            new.guard = Some(match new.guard.take() {
                Some(guard) => and(test, guard),
                None => test,
            });
        }
        handlers.push(new);
    }

    /// The guard that `on input i` needs to take only inputs of the subject. `None` if there are no others.
    fn subject_input_test(&self, handler: &Handler) -> Option<Expr> {
        let Event::Input(pattern) = &handler.event else { return None };
        if pattern.ty != Ty::Subject(SubjectTy::Input) || self.transformer.members.inputs.is_empty() {
            return None;
        }
        let span = pattern.span;
        let input = *handler.code.params.get(1)?;
        let inputs = any_variant(span, &self.subject.members.inputs, CtorRef::Input, &Ty::Input);
        Some(is(read(span, input, Ty::Input), inputs))
    }

    /// `on timeout inner t` for one timer of the subject: a handler that begins with `let t = timer`.
    fn inner_timeout(&mut self, handler: &Handler, timer: u32, context: &Context) -> Handler {
        let span = handler.span;
        let (mut code, mut guard) = (handler.code.clone(), handler.guard.clone());
        self.guarded_code(Origin::Transformer, context.clone(), None, guard.as_mut(), &mut code);
        let ty = Ty::Data(self.types.timer, Vec::new());
        let value = ExprKind::Make(CtorRef::Data(self.types.timer, timer), Vec::new());
        let value = Expr { span, ty, kind: value };
        let params = std::mem::take(&mut code.params);
        if let Some(guard) = &mut guard {
            // The guard is evaluated before the body, which defines the variable.
            Substitute { locals: &params, value: &value.kind }.visit_expr(guard);
        }
        let mut stmts: Vec<Stmt> =
            params.into_iter().map(|param| define(span, param, value.clone())).collect();
        stmts.push(Stmt { span, kind: StmtKind::Expr(code.body) });
        code.body = block(span, stmts);
        let timer = self.timers[timer as usize];
        let timers = &self.program.systems[self.system].members.timers;
        Handler {
            name: format_smolstr!("on timeout {}", timers[timer as usize].name),
            event: Event::Timeout(Some(timer)),
            guard,
            code,
            ..handler.clone()
        }
    }
}

/// Replaces variables by a value.
struct Substitute<'a> {
    locals: &'a [LocalId],
    value: &'a ExprKind,
}

impl VisitorMut for Substitute<'_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        match &expr.kind {
            ExprKind::Local(local) if self.locals.contains(local) => expr.kind = self.value.clone(),
            _ => self.walk_expr(expr),
        }
    }
}
