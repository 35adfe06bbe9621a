//! Calls, waits and choices.
//!
//! This module checks their types. The later stages of a call or a wait are elsewhere:
//!
//! - The crate's `waits.rs` rewrites them into messages, fields and handlers.
//! - `lower/waits.rs` adds the rule `resume`.
//! - `check/waits/threads.rs` checks `threads(…)` in a second run of the checker, and `waits/views.rs`
//!   defines what it reads.
//! - `verdi-driver/src/trace/calls.rs` decides what reports say about them.

use crate::build;
use crate::check::Checker;
use crate::check::body::build::{error, make, unit};
use crate::check::body::cond::is_capital;
use crate::check::body::effects::EffectFree;
use crate::check::body::expr::ValueUse;
use crate::check::body::place::error_stmt;
use crate::check::body::summaries::BodyId;
use crate::check::body::taint::Taint;
use crate::check::body::{BodyChecker, Context, Env, Scope};
use crate::check::resolve::index::List;
use crate::check::resolve::owner::Owner;
use crate::hir::{
    Call, Check, CheckOrigin, Clauses, Code, CtorRef, Expr, ExprKind, Fire, KindId, LocalId, Network,
    Pattern, PatternKind, ProcId, Quorum, Stmt, StmtKind, Ty, Variant, Wait, WaitFor,
};
use crate::visit::{TreeNode, preorder};
use crate::waits::{self, Failure, HANDLER_PLACES_MAX, SYSTEM_PLACES_MAX};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// Whether a rule of a network can fire a timer.
fn fires_timers(network: &Network) -> bool {
    let mut fires = false;
    for rule in &network.rules {
        preorder(&rule.body.body, |node| {
            fires |= matches!(node, TreeNode::Stmt(Stmt { kind: StmtKind::Fire(Fire::Timeout { .. }), .. }));
        });
    }
    fires
}

impl<'a> Checker<'a> {
    /// Rewrites the systems that have calls or waits.
    pub(crate) fn rewrite_waits(&mut self) {
        // A program with errors may refer to what does not exist.
        if self.diagnostics.iter().any(Diagnostic::is_error) {
            return;
        }
        let systems: Vec<_> =
            self.declared.systems.iter().filter(|it| !it.decl.is_node).map(|it| it.id).collect();
        for system in systems {
            self.remove_unused_calls(system);
            let (span, what, places_max) = match waits::rewrite(&mut self.program, system) {
                Ok(()) => {
                    self.quote_waits(system);
                    continue;
                }
                Err(Failure::Recursion) => continue,
                Err(Failure::TooManyInHandler(span)) => (span, "a handler", HANDLER_PLACES_MAX),
                Err(Failure::TooManyInSystem(span)) => (span, "a system", SYSTEM_PLACES_MAX),
            };
            let message = format!("{what} can wait at {places_max} places at most");
            let note = "a wait in a proc counts once for each way in which a handler reaches it";
            self.report(Diagnostic::error(codes::V0419, span, message).note(note));
        }
    }

    /// The warning for a check in which no `within` or `sleep` can end by its time.
    pub(crate) fn waits_without_timeouts(&self, check: &Check) -> Option<Diagnostic> {
        let (system, network) =
            (self.program.system_of(&check.subject)?, &self.program.networks[check.network?]);
        let wait =
            waits::reached(&self.program, system, check).into_iter().find(|it| it.timeout_us.is_some())?;
        let word = if wait.until == WaitFor::Step { "sleep" } else { "within" };
        let message = format!("this `{word}` never times out: under `{}` no timer fires", network.name);
        let (place, clause) = match check.origin {
            // Without clients, the check only names a system to deploy.
            CheckOrigin::Implicit if check.clients.is_some() => return None,
            CheckOrigin::Implicit => (check.span, "--under timed"),
            CheckOrigin::Written | CheckOrigin::Replaced => {
                (Span { end: check.span.start + 5, ..check.span }, "under timed")
            }
        };
        let note = format!("to let timers fire and lose no packet, write `{clause}`");
        (!fires_timers(network) && check.clocks.is_none())
            .then(|| Diagnostic::warning(codes::V0736, place, message).note(note))
    }

    /// The number of the line in which a span begins.
    pub(crate) fn line_of(&mut self, span: Span) -> u32 {
        let line_ends = self.line_ends.entry(span.file).or_insert_with(|| {
            let source = self.sources.iter().find(|source| source.file == span.file);
            source.map_or("", |source| source.text).match_indices('\n').map(|(at, _)| at).collect()
        });
        1 + line_ends.partition_point(|end| *end < span.start as usize) as u32
    }

    /// The position of a call of a kind.
    pub(crate) fn call_named(&self, owner: Owner, kind: KindId, name: &str) -> Option<usize> {
        let calls = &self.members(owner)?.calls;
        self.index.all(List::Calls(owner), calls, name).into_iter().find(|&at| calls[at].kind == kind)
    }

    /// The code of `state x: T in e`.
    pub(crate) fn chosen_value(
        &mut self,
        env: Env,
        (state, e): (&ast::StateDecl, &ast::Expr),
        ty: &Ty,
        what: &str,
    ) -> Code {
        if state.durability == ast::Durability::Ghost {
            self.report(
                Diagnostic::error(codes::V0409, e.span, "ghost state cannot be chosen")
                    .note("a deployed node does not have it"),
            );
        }
        let (mut body, span, list) = (BodyChecker::new(self, env), e.span, Ty::List(Box::new(ty.clone())));
        let source = body.expr(e, Some(&list));
        let element = body.element_ty(&source, "choose from");
        let (value, binds) = build::fresh(&mut body.locals, "", span, element);
        body.locals.keys().next_back().into_iter().for_each(|it| body.info[it].exempt = true);
        body.expect(&value, ty, format_args!("{what}"));
        let all = ExprKind::Comprehension(
            Box::new(value),
            Clauses { binders: vec![(binds, source)], filter: None },
        );
        body.finish(
            BodyId::Other(Context::Const.class()),
            Vec::new(),
            make(span, ty.clone(), ExprKind::Choose(Box::new(make(span, list, all)))),
        )
    }

    /// Checks the guard and the body of `on call`.
    pub(crate) fn call_body(&mut self, module: usize, owner: Owner, kind: KindId, decl: &'a ast::Handler) {
        let ast::Event::Call { call: request, from, .. } = &decl.event else { return };
        let Some(at) = self.call_named(owner, kind, &request.name.text) else { return };
        let call = self.members(owner).map(|members| members.calls[at].clone());
        let Some(call) = call.filter(|call| call.request.span == request.name.span) else { return };
        let asker = call.asker.map_or(Ty::Node, |asker| self.kind_ty(owner, asker));
        let mut body = BodyChecker::new(self, Env::new(module, owner, Context::Handler).at_kind(kind));
        let mut params = vec![match from {
            Some(binder) => body.declare(&binder.name, asker, false),
            None => body.new_local("#asker", call.span, asker, false),
        }];
        body.asker = Some(params[0]);
        for (name, ty) in &call.request.fields {
            let span =
                request.fields.iter().find(|it| it.name.text == *name).map_or(call.span, |it| it.name.span);
            params.push(body.declare_param(name, span, ty.clone()));
        }
        let guard = decl.guard.as_ref().map(|guard| body.guard(guard));
        let expr = match &call.result {
            Some(result) => body.body_of(
                &decl.body,
                result,
                request.name.span,
                &format!("the call `{}`", call.request.name),
            ),
            None => body.block(&decl.body, ValueUse::Discarded),
        };
        body.real_value(call.span, body.effects.ghost_result, "the answer of this call");
        let id = BodyId::Other(Context::Handler.class());
        let (code, guard) = body.finish_handler(id, params, expr, guard, None);
        if let Some(members) = self.members_mut(owner) {
            (members.calls[at].guard, members.calls[at].code) = (guard, code);
        }
    }
}

impl BodyChecker<'_, '_> {
    /// A wait, if one is allowed here.
    fn wait(
        &mut self,
        span: Span,
        what: &str,
        (until, timeout): (WaitFor, Option<&ast::Expr>),
        mut operands: Vec<Expr>,
        ty: Ty,
    ) -> Expr {
        if !self.node_action(span, what, "whether the handler waits")
            || self.refuses_in_transformer(span, "wait")
        {
            return error(span);
        }
        self.effects.waits.get_or_insert(span);
        operands.extend(timeout.map(|duration| self.delay(duration)));
        let timeout_us = timeout.map(|it| if let ast::ExprKind::Duration(us) = it.kind { us } else { 0 });
        let wait = Wait { until, timeout_us, line: self.checker.line_of(span), number: 0 };
        make(span, ty, ExprKind::Wait(wait, operands))
    }

    /// Reports what the nodes of a transformer cannot do, if this is one.
    pub(crate) fn refuses_in_transformer(&mut self, span: Span, action: &str) -> bool {
        if self.in_transformer() {
            let message = format!("the nodes of a transformer cannot {action}");
            let note = "its subject can: a transformer gets the requests and answers as `S.Message`";
            self.report(Diagnostic::error(codes::V0419, span, message).note(note));
        }
        self.in_transformer()
    }

    /// `sleep d`, or `yield`.
    pub(crate) fn pause(&mut self, span: Span, duration: Option<&ast::Expr>) -> StmtKind {
        let what = if duration.is_some() { "`sleep`" } else { "`yield`" };
        StmtKind::Expr(self.wait(span, what, (WaitFor::Step, duration), Vec::new(), unit()))
    }

    pub(crate) fn await_until(&mut self, span: Span, e: &ast::Expr) -> StmtKind {
        let (test, ghost) = self.tracking_ghost(|b| b.until_condition(span, e));
        self.expect(&test, &Ty::Bool, format_args!("the condition of `await until`"));
        self.real_value(e.span, ghost, "the end of this wait");
        StmtKind::Expr(self.wait(span, "`await`", (WaitFor::Condition, None), vec![test], unit()))
    }

    #[inline(never)]
    pub(crate) fn await_expr(
        &mut self,
        span: Span,
        quorum: Option<&ast::Expr>,
        call: &ast::Expr,
        within: Option<&ast::Expr>,
    ) -> Expr {
        let (callee, args) = match &call.kind {
            ast::ExprKind::Call(callee, args) => (&**callee, &args[..]),
            _ => (call, &[][..]),
        };
        if let (ast::ExprKind::Name(name), None) = (&call.kind, quorum) {
            self.checker.offer_words(name, &["majority", "all", "until"]);
        }
        match &callee.kind {
            // A name that is being written may have no letter yet.
            ast::ExprKind::Field(nodes, name)
                if is_capital(&name.text)
                    || self.checker.is_cursor(name.span)
                    || self.is_single_node(nodes) =>
            {
                let (expr, ghost) =
                    self.tracking_ghost(|b| b.await_call(span, (quorum, nodes), (name, args), within));
                self.real_value(span, ghost, "a call");
                expr
            }
            ast::ExprKind::Name(name)
                if self.find_proc(&name.text).is_some() && !std::ptr::eq(call, callee) =>
            {
                if quorum.is_some() || within.is_some() {
                    let report =
                        Diagnostic::error(codes::V0419, span, "`of` and `within` are for calls to nodes");
                    self.report(report.note(format!("give them to the waits inside `{}`", name.text)));
                }
                self.await_proc(span, call, name)
            }
            ast::ExprKind::Error => error(span),
            _ => {
                let before = self.checker.diagnostics.len();
                self.expr(call, None);
                if self.checker.diagnostics.len() == before {
                    let note = "write `await Node.Name(…)` for a call, `await name(…)` for a proc that waits, or `await until e` for a condition";
                    self.report(
                        Diagnostic::error(codes::V0419, call.span, "this cannot be awaited").note(note),
                    );
                }
                error(span)
            }
        }
    }

    /// Whether an expression is the name of a node. Only a call can be meant after `await` and that name.
    fn is_single_node(&self, e: &ast::Expr) -> bool {
        let ast::ExprKind::Name(name) = &e.kind else { return false };
        let mut kinds = self.checker.members(self.env.owner).into_iter().flat_map(|it| it.kinds.iter());
        kinds.any(|(id, kind)| kind.name == name.text && self.checker.is_single(self.env.owner, id))
    }

    fn await_proc(&mut self, span: Span, call: &ast::Expr, name: &ast::Name) -> Expr {
        let outer = self.awaited.replace(name.span);
        let Expr { ty, kind, .. } = self.expr(call, None);
        self.awaited = outer;
        let ExprKind::CallProc(id, args) = kind else { return error(span) };
        if self.proc_waits(id) == Some(false) {
            let word = Span { end: call.span.start, ..span };
            let report =
                Diagnostic::error(codes::V0419, word, format!("the proc `{}` never waits", name.text));
            self.report(report.fix("call it without `await`", word, ""));
        }
        self.wait(span, "`await`", (WaitFor::Proc(id), None), args, ty)
    }

    /// `None` if the proc is part of a cycle, or has an error.
    pub(crate) fn proc_waits(&self, id: ProcId) -> Option<bool> {
        let waits = self.checker.effects.procs.get(&(self.env.owner, self.env.kind?, id))?.waits.is_some();
        (waits || !self.checker.diagnostics.iter().any(Diagnostic::is_error)).then_some(waits)
    }

    fn await_call(
        &mut self,
        span: Span,
        (quorum, nodes): (Option<&ast::Expr>, &ast::Expr),
        (name, args): (&ast::Name, &[ast::Arg]),
        within: Option<&ast::Expr>,
    ) -> Expr {
        let mut operands = Vec::new();
        let quorum = quorum.map(|quorum| match &quorum.kind {
            ast::ExprKind::Name(word) if word.text == "majority" && !self.is_value(word) => Quorum::Majority,
            ast::ExprKind::Name(word) if word.text == "all" && !self.is_value(word) => Quorum::All,
            _ => {
                operands.push(self.check(quorum, &Ty::Int, format_args!("the number of answers")));
                Quorum::Count
            }
        });
        let nodes = self.expr(nodes, None);
        self.offer_calls(name, &nodes.ty);
        let Some((kind, at)) = self.called(&nodes, quorum.is_some(), name) else {
            return self.failed(span, args);
        };
        let Some(call) = self.checker.members(self.env.owner).map(|members| &members.calls[at]) else {
            return error(span);
        };
        let (request, asker, result) =
            (call.request.clone(), call.asker, call.result.clone().unwrap_or_else(unit));
        if asker.is_some() && asker != self.env.kind {
            let report = Diagnostic::error(
                codes::V0419,
                name.span,
                format!("`{}` is for another kind of node", name.text),
            );
            self.report(report.also(request.span, "this declaration restricts who can call it"));
        }
        if let Some(report) = self.wrong_twin(&kind, &request, (name, args)) {
            self.report(report);
            return self.failed(span, args);
        }
        self.checker.refer(name.span, request.span);
        self.callee = request.span;
        let Some(args) = self.call_args(&format!("the call `{}`", name.text), span, &request.fields, args)
        else {
            return error(span);
        };
        operands.extend(std::iter::once(nodes).chain(args));
        let (until, ty) = match quorum {
            Some(quorum) => (WaitFor::Answers(at as u32, quorum), Ty::Map(Box::new(kind), Box::new(result))),
            None => (WaitFor::Answer(at as u32), result),
        };
        let ty = if within.is_some() { self.checker.option_of(ty) } else { ty };
        self.wait(span, "`await`", (until, within), operands, ty)
    }

    /// The type of the nodes that are asked, and the position of their call; reports if there is none.
    fn called(&mut self, nodes: &Expr, are_several: bool, name: &ast::Name) -> Option<(Ty, usize)> {
        let (ty, is_collection) = match self.infer.resolve(&nodes.ty) {
            Ty::List(ty) | Ty::Set(ty) => (*ty, true),
            ty => (ty, false),
        };
        let text = self.checker.text_of(nodes.span);
        let report = match ty {
            Ty::Error => return None,
            Ty::Kind(..) if is_collection && !are_several => {
                let fixed = format!("all of {text}");
                Diagnostic::error(codes::V0419, nodes.span, "these are several nodes").fix(
                    format!("write `await {fixed}`, or `majority of`, or select one"),
                    nodes.span,
                    fixed,
                )
            }
            Ty::Kind(..) if are_several && !is_collection => Diagnostic::error(
                codes::V0419,
                nodes.span,
                "`of` needs a list or set of nodes, but this is a single node",
            ),
            Ty::Kind(_, kind) => {
                if let Some(at) = self.checker.call_named(self.env.owner, kind, &name.text) {
                    return Some((ty, at));
                }
                self.no_such_call(kind, name)?
            }
            other => {
                let message = format!(
                    "a call needs a node of a known kind, but this is of type `{}`",
                    self.show(&other)
                );
                self.with_unwrapping(Diagnostic::error(codes::V0419, nodes.span, message), &other, nodes.span)
            }
        };
        self.report(report);
        None
    }

    /// In a step of a test: the pattern for the request or the answer of a call of `server`, if it names one. Without fields, it matches all.
    pub(crate) fn call_pattern(
        &mut self,
        pattern: &ast::Pattern,
        (is_answer, server): (bool, Option<KindId>),
    ) -> Option<Pattern> {
        if let ast::PatternKind::Bind(name) | ast::PatternKind::Constructor { qualifier: None, name, .. } =
            &pattern.kind
        {
            self.checker.offer_call_names(name, self.env.owner, server);
            if !is_answer && self.checker.members(self.env.owner).is_some_and(|it| !it.calls.is_empty()) {
                self.checker.offer_words(name, &["answer"]);
            }
        }
        let ast::PatternKind::Constructor { qualifier: None, name, args, rest } = &pattern.kind else {
            return None;
        };
        let (members, span) = (self.checker.members(self.env.owner)?, pattern.span);
        let is_meant =
            |call: &Call| call.request.name == name.text && server.is_none_or(|kind| kind == call.kind);
        let Some(call) = members.calls.iter().position(is_meant) else {
            is_answer.then(|| {
                self.error(codes::V0420, name.span, format!("that node has no call `{}`", name.text))
            })?;
            return Some(build::wildcard(span, Ty::Message));
        };
        let message = members.first_request() + 2 * call as u32 + u32::from(is_answer);
        let declaration = members.calls[call].request.span;
        let variant = members.messages.get(message as usize).cloned();
        self.checker.refer(name.span, declaration);
        // An answer has only the built-in label `value`.
        if !is_answer {
            for label in args.iter().flatten().filter_map(|arg| arg.label.as_ref()) {
                self.checker.refer_to_label(label.span, declaration, &label.text);
            }
        }
        // A program with errors is not rewritten.
        let Some(variant) = variant else { return Some(build::wildcard(span, Ty::Message)) };
        let mut declared = variant;
        declared.fields.retain(|(label, _)| !verdi_core::is_hidden(label));
        let fields = self.fields_of_call(span, &declared, args.as_deref().unwrap_or_default(), *rest);
        let own =
            Pattern { span, ty: Ty::Message, kind: PatternKind::Ctor(CtorRef::Message(message), fields) };
        // A message may have the same name.
        let before = self.checker.diagnostics.len();
        let namesake = self.checker.events_named(self.env.owner, &name.text)[0].filter(|_| !is_answer);
        let namesake = namesake.map(|_| self.bind_pattern(pattern, &Ty::Message, Taint::default()));
        let namesake = namesake.filter(|_| self.checker.diagnostics.drain(before..).next().is_none());
        Some(Pattern {
            span,
            ty: Ty::Message,
            kind: PatternKind::Or(std::iter::once(own).chain(namesake).collect()),
        })
    }

    /// The patterns for the declared fields of a request or an answer, and one for any ticket.
    pub(crate) fn fields_of_call(
        &mut self,
        span: Span,
        variant: &Variant,
        args: &[ast::PatternArg],
        rest: bool,
    ) -> Vec<Pattern> {
        let declared = &variant.fields;
        let ty_of = |ty: &Ty| if ty.is_function() { unit() } else { ty.clone() };
        let mut fields = Vec::from_iter(
            declared.iter().map(|(_, ty)| ty_of(ty)).chain([unit()]).map(|ty| build::wildcard(span, ty)),
        );
        let is_whole = rest
            || args.is_empty()
            || args.len() == declared.len()
            || args.iter().any(|arg| arg.label.is_some());
        for (position, arg) in args.iter().enumerate() {
            let at = arg
                .label
                .as_ref()
                .map_or(Some(position), |label| declared.iter().position(|(it, _)| *it == label.text));
            let Some(at) = at.filter(|at| *at < declared.len() && is_whole) else {
                let message =
                    format!("`{}` has {}", variant.name, crate::check::body::args::arguments(declared.len()));
                self.report(
                    Diagnostic::error(codes::V0303, span, message)
                        .note("omit the parentheses to match any arguments"),
                );
                break;
            };
            fields[at] = self.bind_pattern(&arg.pattern, &declared[at].1, Taint::default());
        }
        fields
    }

    /// Reports `Kind.Name` without `await`, if that is a call.
    pub(crate) fn lacks_await(&mut self, span: Span, receiver: &ast::Expr, name: &ast::Name) -> bool {
        let ast::ExprKind::Name(kind) = &receiver.kind else { return false };
        let kind = self.checker.owner(self.env.owner).and_then(|scope| scope.kinds.get(&kind.text));
        let is_call =
            kind.is_some_and(|kind| self.checker.call_named(self.env.owner, *kind, &name.text).is_some());
        if is_call && !self.is_at_node() {
            let report = Diagnostic::error(codes::V0419, span, "only a handler or a proc can make a call");
            self.report(report.note(
                "a property reads the state of a node, such as `Db.rows.get(key)` or `Redis.entries.get(key)`",
            ));
        } else if is_call {
            let report = Diagnostic::error(
                codes::V0419,
                span,
                format!("`{}` is a remote call, so it must be awaited", name.text),
            );
            self.report(report.fix("write `await` before it", Span { end: span.start, ..span }, "await "));
        }
        is_call
    }

    /// Whether a name is that of a variable, field, parameter or constant.
    pub(crate) fn is_value(&mut self, name: &ast::Name) -> bool {
        let before = self.checker.diagnostics.len();
        let is_known = !matches!(self.name(name, None).kind, ExprKind::Error);
        self.checker.diagnostics.truncate(before);
        is_known
    }

    /// `choose p in e if c` binds the variables of `p` to one of the rows that a comprehension makes of them.
    pub(crate) fn choose(
        &mut self,
        span: Span,
        pattern: &ast::Pattern,
        e: &ast::Expr,
        filter: Option<&ast::Expr>,
    ) -> StmtKind {
        let is_allowed = self.node_action(span, "`choose`", "whether a value is chosen");
        let ((source, element), ghost) = self.tracking_ghost(|b| {
            let source = b.expr(e, None);
            let element = b.element_ty(&source, "choose from");
            (source, element)
        });
        self.scopes.push(Scope::default());
        let pattern = self.bind_inferred(pattern, &element, Taint::default(), true);
        let bound: Vec<LocalId> = self.scopes.last().into_iter().flat_map(Scope::values).copied().collect();
        let (filter, read) = self.tracking_ghost(|b| {
            filter.map(|filter| b.without_effects(EffectFree::Choose, |b| b.cond(filter)))
        });
        filter
            .iter()
            .for_each(|filter| _ = self.expect(filter, &Ty::Bool, format_args!("the condition of `choose`")));
        self.scopes.pop();
        self.real_value(span, ghost.or(read), "what can be chosen");
        let (mut values, mut patterns) = (Vec::new(), Vec::new());
        for inner in bound {
            let local = self.locals[inner].clone();
            let outer = self.new_local(&local.name, local.span, local.ty.clone(), false);
            self.name_local(&local.name, outer);
            (self.info[outer].used, self.info[inner].exempt) = (self.info[inner].used, true);
            values.push(build::read(local.span, inner, local.ty.clone()));
            patterns.push(build::bind(local.span, outer, local.ty));
        }
        if !is_allowed {
            return error_stmt(span);
        }
        let (row, binds) = match values.len() {
            1 => (values.remove(0), patterns.remove(0)),
            _ => {
                let row = build::tuple(span, values);
                let binds = Pattern { span, ty: row.ty.clone(), kind: PatternKind::Tuple(patterns) };
                (row, binds)
            }
        };
        let (ty, mut stmts) = (row.ty.clone(), Vec::new());
        // The source may have effects, which a comprehension does not.
        let source = match has_effects(&source) {
            true => build::named(&mut self.locals, &mut stmts, "#source", source),
            false => source,
        };
        self.locals
            .keys()
            .next_back()
            .into_iter()
            .filter(|_| !stmts.is_empty())
            .for_each(|it| self.info[it].exempt = true);
        let clauses = Clauses { binders: vec![(pattern, source)], filter: filter.map(Box::new) };
        let rows =
            make(span, Ty::List(Box::new(ty.clone())), ExprKind::Comprehension(Box::new(row), clauses));
        let chosen = make(span, ty, ExprKind::Choose(Box::new(rows)));
        StmtKind::Let(binds, if stmts.is_empty() { chosen } else { build::block_with(span, stmts, chosen) })
    }
}

/// Whether evaluating an expression waits, chooses, calls a proc or leaves a loop.
pub(crate) fn has_effects(expr: &Expr) -> bool {
    let mut found = false;
    preorder(expr, |node| {
        found |= matches!(
            node,
            TreeNode::Expr(Expr {
                kind: ExprKind::Wait(..) | ExprKind::CallProc(..) | ExprKind::Choose(_),
                ..
            }) | TreeNode::Stmt(Stmt { kind: StmtKind::Leave(_), .. })
        );
    });
    found
}
