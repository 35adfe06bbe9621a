//! Handlers of events.

use crate::check::Checker;
use crate::check::body::effects::EffectFree;
use crate::check::body::summaries::BodyId;
use crate::check::body::taint::Taint;
use crate::check::body::usefulness::{Earlier, shadowing};
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::owner::Owner;
use crate::hir::{
    CtorRef, Event, Expr, Handler, KindId, LocalId, Pattern, PatternKind, SubjectTy, Ty, Watch,
};
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl<'a> Checker<'a> {
    pub(crate) fn handler(
        &mut self,
        module: usize,
        owner: Owner,
        kind: KindId,
        decl: &'a ast::Handler,
    ) -> Option<Handler> {
        let mut body = BodyChecker::new(self, Env::new(module, owner, Context::Handler).at_kind(kind));
        let mut params = Vec::new();
        let mut event = body.event(&decl.event, kind, &mut params)?;
        let guard = decl.guard.as_ref().map(|guard| body.guard(guard));
        let expr = body.action(&decl.body);
        if let Event::Down(_) = event {
            let head = body.checker.head_of(decl);
            body.restrict_down_handler(head, kind, decl);
        }

        let id = BodyId::Other(Context::Handler.class());
        let (code, guard) = body.finish_handler(id, params, expr, guard, event.pattern_mut());
        let (span, fairness) = (self.head_of(decl), decl.fairness.map(super::network::fairness));
        if let (Event::Start, Some(_)) = (&event, fairness) {
            self.report(Diagnostic::error(
                codes::V0419,
                span,
                "`on start` always runs, so it has no fairness",
            ));
        }
        Some(Handler { name: handler_name(&decl.event), span, fairness, event, guard, code })
    }

    /// From `on` to the end of the head of a handler.
    pub(crate) fn head_of(&self, decl: &ast::Handler) -> Span {
        self.trimmed(Span { end: decl.body.span.start.max(decl.span.start), ..decl.span })
    }

    /// A span without trailing white space.
    pub(crate) fn trimmed(&self, span: Span) -> Span {
        let text = self.source_of(span);
        Span { end: span.start + text.trim_end().len() as u32, ..span }
    }

    /// Warns about handlers that never run, because earlier ones take all their events.
    pub(crate) fn shadowed_handlers(&mut self, owner: Owner, handlers: &[Handler]) {
        self.pattern_owner = owner;
        // The handlers without a guard so far.
        let mut inputs = Earlier::default();
        let mut messages: FxHashMap<Option<KindId>, Earlier> = FxHashMap::default();
        let mut timeouts: FxHashMap<Option<u32>, usize> = FxHashMap::default();
        let (mut start, mut reboot) = (None, None);
        let mut found: Vec<(Span, Span)> = Vec::new();
        for (at, handler) in handlers.iter().enumerate() {
            let first = match &handler.event {
                Event::Input(pattern) => shadowing(self, &pattern.ty, &[&inputs], pattern),
                Event::Message(pattern, source) => {
                    let sources = std::iter::once(None).chain(source.map(Some));
                    let earlier: Vec<&Earlier> = sources.filter_map(|source| messages.get(&source)).collect();
                    shadowing(self, &pattern.ty, &earlier, pattern)
                }
                Event::Start => start,
                Event::Reboot => reboot,
                Event::Timeout(timer) => timeouts.get(timer).copied(),
                Event::Down(watch) => handlers[..at].iter().position(|it| takes_all_of(it, watch)),
            };
            match (first, &handler.event) {
                (Some(first), _) => found.push((handler.span, handlers[first].span)),
                _ if handler.guard.is_some() => {}
                (_, Event::Input(pattern)) => inputs.add(at, pattern),
                (_, Event::Message(pattern, source)) => messages.entry(*source).or_default().add(at, pattern),
                (_, Event::Start) => start = Some(at),
                (_, Event::Reboot) => reboot = Some(at),
                (_, Event::Timeout(timer)) => _ = timeouts.insert(*timer, at),
                (_, Event::Down(_)) => {}
            }
        }
        for (span, first) in found {
            self.report(
                Diagnostic::warning(codes::V0604, span, "this handler never runs")
                    .also(first, "this handler comes first and has no guard, so it accepts every such event")
                    .note(
                        "handlers are tried in order: put the more specific one first, or add a `when` to the other",
                    ),
            );
        }
    }
}

/// Whether a handler takes every crash that a later one is for.
fn takes_all_of(handler: &Handler, later: &Watch) -> bool {
    let Event::Down(watch) = &handler.event else { return false };
    let has_its_calls = !later.calls.is_empty() && later.calls.iter().all(|call| watch.calls.contains(call));
    handler.guard.is_none()
        && (watch.kind.is_none() || watch.kind == later.kind)
        && (watch.calls.is_empty() || has_its_calls)
}

impl BodyChecker<'_, '_> {
    fn event(&mut self, event: &ast::Event, kind: KindId, params: &mut Vec<LocalId>) -> Option<Event> {
        Some(match event {
            ast::Event::Call { .. } => return None,
            ast::Event::Start(_) => Event::Start,
            ast::Event::Reboot(_) => Event::Reboot,
            ast::Event::Down { caller, calls } => {
                let (local, only) = self.source(Some(caller), Ty::Node);
                params.push(local);
                Event::Down(self.watch(kind, only, calls))
            }
            ast::Event::Timeout { inner: true, timer } => {
                if !self.in_transformer() {
                    self.error(codes::V0413, timer.span, "only a transformer can have `on timeout inner`");
                    return None;
                }
                params.push(self.declare_param(&timer.text, timer.span, Ty::Subject(SubjectTy::Timer)));
                Event::Timeout(None)
            }
            ast::Event::Timeout { inner: false, timer } => Event::Timeout(Some(self.timer_named(timer)?)),
            ast::Event::Input { pattern, from } => {
                params.push(self.source(from.as_ref(), Ty::Caller).0);
                let ty = self.input_ty(kind, pattern);
                Event::Input(self.event_pattern(pattern, &ty, params))
            }
            ast::Event::Message { pattern, from } => {
                let (local, source) = self.source(from.as_ref(), Ty::Node);
                params.push(local);
                Event::Message(self.event_pattern(pattern, &Ty::Message, params), source)
            }
        })
    }

    /// The type of the input. In a transformer, `on input` handles the inputs of the subject unless it names one of
    /// its own.
    fn input_ty(&self, kind: KindId, pattern: &ast::Pattern) -> Ty {
        let is_own = || {
            self.checker.members(self.env.owner).is_some_and(|members| {
                let mut inputs = members.kinds[kind].inputs.iter().map(|at| &members.inputs[*at as usize]);
                inputs.any(|input| names(pattern, &input.name))
            })
        };
        if self.in_transformer() && !is_own() { Ty::Subject(SubjectTy::Input) } else { Ty::Input }
    }

    fn event_pattern(&mut self, pattern: &ast::Pattern, ty: &Ty, params: &mut Vec<LocalId>) -> Pattern {
        let event = self.new_local("", pattern.span, ty.clone(), false);
        params.push(event);
        self.bind_pattern(pattern, ty, Taint::default())
    }

    /// The source of an event: its variable, and the kind that it must have.
    fn source(&mut self, binder: Option<&ast::Binder>, ty: Ty) -> (LocalId, Option<KindId>) {
        let Some(binder) = binder else {
            return (self.new_local("", Span::default(), ty, false), None);
        };
        let scope = self.env.types();
        let stated =
            binder.ty.as_ref().map(|written| (self.checker.resolve_type(&scope, written), written.span));
        let (ty, kind) = match stated {
            None => (ty, None),
            Some((stated, _)) if stated == ty || stated == Ty::Error => (stated, None),
            Some((stated @ (Ty::Kind(..) | Ty::Wrapper(..)), _)) if ty == Ty::Node => {
                let kind = self.checker.kind_of(self.env.owner, &stated).map(|(_, kind)| kind);
                (stated, kind)
            }
            Some((stated, span)) => {
                self.mismatch(span, &stated, &ty, format_args!("the source of this event"));
                (Ty::Error, None)
            }
        };
        (self.declare(&binder.name, ty, false), kind)
    }

    /// `when e`. It has no effects, and for a handler it does not depend on ghost state.
    pub(crate) fn guard(&mut self, guard: &ast::Expr) -> Expr {
        let (expr, ghost) = self.tracking_ghost(|b| b.without_effects(EffectFree::Guard, |b| b.cond(guard)));
        self.expect(&expr, &Ty::Bool, format_args!("a guard"));
        if self.env.context == Context::Handler {
            self.real_value(guard.span, ghost, "whether this handler runs");
        }
        expr
    }
}

/// How reports refer to a handler: `on message Lock`.
fn handler_name(event: &ast::Event) -> SmolStr {
    match event {
        ast::Event::Call { call, .. } => format!("on call {}", call.name.text).into(),
        ast::Event::Start(_) => "on start".into(),
        ast::Event::Reboot(_) => "on reboot".into(),
        ast::Event::Down { .. } => "on down".into(),
        ast::Event::Timeout { inner: false, timer } => format!("on timeout {}", timer.text).into(),
        ast::Event::Timeout { inner: true, .. } => "on timeout inner".into(),
        ast::Event::Input { pattern, .. } => format!("on input {}", pattern_name(pattern)).into(),
        ast::Event::Message { pattern, .. } => format!("on message {}", pattern_name(pattern)).into(),
    }
}

/// Whether a pattern, or the first of its alternatives, names this constructor.
fn names(pattern: &ast::Pattern, name: &str) -> bool {
    match &pattern.kind {
        ast::PatternKind::Constructor { name: known, .. } => known.text == name,
        ast::PatternKind::Or(alternatives) => alternatives.first().is_some_and(|first| names(first, name)),
        ast::PatternKind::Wildcard
        | ast::PatternKind::Bind(_)
        | ast::PatternKind::Int(_)
        | ast::PatternKind::Bool(_)
        | ast::PatternKind::Str(_)
        | ast::PatternKind::Tuple(_)
        | ast::PatternKind::List { .. }
        | ast::PatternKind::Error => false,
    }
}

fn pattern_name(pattern: &ast::Pattern) -> String {
    match &pattern.kind {
        ast::PatternKind::Constructor { name, .. } | ast::PatternKind::Bind(name) => name.text.to_string(),
        ast::PatternKind::Or(alternatives) => {
            alternatives.iter().map(pattern_name).collect::<Vec<_>>().join(" | ")
        }
        ast::PatternKind::Wildcard
        | ast::PatternKind::Int(_)
        | ast::PatternKind::Bool(_)
        | ast::PatternKind::Str(_)
        | ast::PatternKind::Tuple(_)
        | ast::PatternKind::List { .. }
        | ast::PatternKind::Error => "_".into(),
    }
}

/// The events for which some nodes may have a handler.
#[derive(Default)]
pub(crate) struct Handled {
    ctors: FxHashSet<CtorRef>,
    every_message: bool,
    every_input: bool,
    timers: FxHashSet<u32>,
}

impl Handled {
    pub(crate) fn by<'h>(handlers: impl IntoIterator<Item = &'h Handler>) -> Self {
        let mut handled = Self::default();
        for handler in handlers {
            match &handler.event {
                Event::Message(pattern, _) => handled.every_message |= handled.add(pattern),
                Event::Input(pattern) => handled.every_input |= handled.add(pattern),
                Event::Timeout(timer) => handled.timers.extend(timer),
                Event::Start | Event::Reboot | Event::Down(_) => {}
            }
        }
        handled
    }

    /// Adds the constructors that a pattern names. Returns whether it may match others too.
    fn add(&mut self, pattern: &Pattern) -> bool {
        match &pattern.kind {
            PatternKind::Ctor(ctor, _) => {
                self.ctors.insert(*ctor);
                false
            }
            PatternKind::Or(alternatives) => alternatives.iter().any(|pattern| self.add(pattern)),
            PatternKind::Wildcard
            | PatternKind::Bind(_)
            | PatternKind::Int(_)
            | PatternKind::Bool(_)
            | PatternKind::Str(_)
            | PatternKind::Tuple(_)
            | PatternKind::List(..)
            | PatternKind::Error => true,
        }
    }

    pub(crate) fn message(&self, message: u32) -> bool {
        self.every_message || self.ctors.contains(&CtorRef::Message(message))
    }

    pub(crate) fn input(&self, input: u32) -> bool {
        self.every_input || self.ctors.contains(&CtorRef::Input(input))
    }

    pub(crate) fn timer(&self, timer: u32) -> bool {
        self.timers.contains(&timer)
    }
}
