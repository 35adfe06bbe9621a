//! Tests and scripts: sequences of events and expectations.

use super::checks::CheckScope;
use crate::check::Checker;
use crate::check::body::BodyChecker;
use crate::check::body::build::make;
use crate::check::body::summaries::BodyId;
use crate::check::body::taint::Taint;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::scope::{ModuleScope, OwnerScope, TypeName};
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{
    Clocks, Code, CtorRef, ExprKind, NetworkId, Program, PropertyKind, Rule, Subject, Test, TestStep,
    TestStepKind, Ty, declared_name,
};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl<'a> Checker<'a> {
    pub(crate) fn test_decl(&mut self, module: usize, decl: &'a ast::TestDecl) -> Test {
        let subject = self.subject(module, Owner::Module, &decl.subject);
        let network = self.used_network(module, Owner::Module, &decl.network);
        let mut scope = self.scope(module, subject, network);
        let mut steps = &decl.steps[..];
        if let Some((first, args)) = steps.first().and_then(|it| Some((it, self.as_clocks(&scope, it)?))) {
            (scope.clocks, steps) = (Some(self.clocks(&scope, first.span, &args)), &steps[1..]);
        }
        let steps = steps.iter().filter_map(|step| self.step(&scope, step)).collect();
        Test {
            title: decl.title.0.clone(),
            span: decl.span,
            subject_text: self.text_of(decl.subject.span),
            subject: scope.subject,
            network,
            clocks: scope.clocks,
            steps,
        }
    }

    /// A checker for further code of a checked program.
    pub(crate) fn of_program(program: Program) -> Checker<'static> {
        let mut checker = Checker::new(&[]);
        let mut module = ModuleScope::default();
        for (id, ty) in
            program.types.iter().filter(|(id, _)| !program.stands_for_functions(&Ty::Data(*id, Vec::new())))
        {
            let system = ty.system.map(Owner::System);
            let scope = system.map(|owner| checker.owners.entry(owner).or_default());
            let types = scope.map_or(&mut module.types, |scope| &mut scope.types);
            types.entry(ty.name.clone()).or_insert(TypeName::Data(id));
        }
        for (id, def) in super::subject::nameable_fns(&program) {
            let system = def.system.map(Owner::System);
            let scope = system.map(|owner| checker.owners.entry(owner).or_default());
            scope.map_or(&mut module.fns, |scope| &mut scope.fns).entry(def.name.clone()).or_insert(id);
        }
        for (id, system) in &program.systems {
            let scope = checker.owners.entry(Owner::System(id)).or_default();
            scope.kinds = system.members.kinds.iter().map(|(id, kind)| (kind.name.clone(), id)).collect();
            module.systems.entry(system.name.clone()).or_insert(id);
        }
        module.networks = program.networks.iter().map(|(id, network)| (network.name.clone(), id)).collect();
        for (id, transformer) in &program.transformers {
            checker.owners.insert(Owner::Transformer(id), OwnerScope::default());
            module.transformers.insert(transformer.name.clone(), id);
        }
        (checker.program, checker.foresight.is_late) = (program, true);
        checker.modules.push(module);
        checker.index_constructors();
        checker
    }

    /// The steps of a script.
    pub(crate) fn script(
        &mut self,
        subject: &Subject,
        (network, clocks): (Option<NetworkId>, Option<&Clocks>),
        steps: &[ast::TestStep],
    ) -> Vec<TestStep> {
        let scope = CheckScope { clocks: clocks.cloned(), ..self.scope(0, subject.clone(), network) };
        steps.iter().filter_map(|step| self.step(&scope, step)).collect()
    }

    fn step(&mut self, scope: &CheckScope, step: &ast::TestStep) -> Option<TestStep> {
        // A system that was not found is reported once.
        scope.system?;
        if self.as_clocks(scope, step).is_some() {
            self.report(Diagnostic::error(
                codes::V0526,
                step.span,
                "`clocks` must be the first line of a test",
            ));
            return None;
        }

        let alternative: Option<usize> = step.choosing.last().and_then(|e| self.as_alternative(e));
        let kind = match &step.kind {
            ast::TestStepKind::Error | ast::TestStepKind::Clocks(_) => return None,
            ast::TestStepKind::Expect(e) => self.claim_step(scope, e).unwrap_or_else(|| {
                TestStepKind::Expect(self.const_code(scope.world(), e, &Ty::Bool, "an expectation"))
            }),
            ast::TestStepKind::Input { input, at, from } => {
                self.input_step(scope, step.span, input, at, from.as_ref())?
            }
            ast::TestStepKind::Packet { rule, is_answer, message, from, to } => {
                self.packet_step(scope, rule, (*is_answer, message), from, to)?
            }
            ast::TestStepKind::Timeout { timer, at } => self.timeout_step(scope, step.span, timer, at)?,
            ast::TestStepKind::Rule { rule, args } => {
                self.rule_step(scope, rule, args, alternative.is_some())?
            }
        };

        let values: &[ast::Expr] = &step.choosing[..step.choosing.len() - usize::from(alternative.is_some())];
        let choosing = values.iter().map(|e| self.chosen(scope, e)).collect();
        Some(TestStep { span: step.span, kind, choosing, alternative })
    }

    /// An expectation that is only the name of a property of worlds, or its negation.
    fn claim_step(&mut self, scope: &CheckScope, e: &ast::Expr) -> Option<TestStepKind> {
        let (operand, holds): (&ast::Expr, bool) = match &e.kind {
            ast::ExprKind::Unary(ast::UnaryOp::Not, operand) => (operand, false),
            _ => (e, true),
        };
        let ast::ExprKind::Name(name) = &operand.kind else { return None };

        let members = self.members(scope.owner())?;
        let invariants = members.properties.iter().filter(|property| {
            matches!(property.kind, PropertyKind::Invariant { .. } | PropertyKind::Settled { .. })
        });
        let mut names = invariants.map(|it| &it.name).chain(members.monitors.iter().map(|it| &it.name));
        let is_property: bool = name.text == verdi_core::PropertyKind::DEADLOCK_FREE
            || names.any(|known| declared_name(known) == name.text);
        is_property.then(|| TestStepKind::Claim { properties: self.property_refs(scope, name), holds })
    }

    /// The position that `alternative(n)` stands for, unless the program has a function of that name.
    fn as_alternative(&self, e: &ast::Expr) -> Option<usize> {
        let ast::ExprKind::Call(callee, args) = &e.kind else { return None };
        let (ast::ExprKind::Name(name), [arg]) = (&callee.kind, args.as_slice()) else { return None };
        let ast::ExprKind::Int(number) = arg.value.kind else { return None };

        let is_built_in: bool =
            name.text == "alternative" && self.program.fns.values().all(|it| it.name != name.text);
        usize::try_from(number).ok().filter(|_| is_built_in)?.checked_sub(1)
    }

    /// A value of any type that reads the world, as after `choosing`.
    pub(crate) fn chosen(&mut self, scope: &CheckScope, e: &ast::Expr) -> Code {
        let mut body = BodyChecker::new(self, scope.world());
        let expr = body.expr(e, None);
        body.finish(BodyId::Other(crate::check::body::Context::World.class()), Vec::new(), expr)
    }

    /// Whether the network has a rule of this name with a binder of this type; reports if not.
    fn needs_rule(&mut self, scope: &CheckScope, span: Span, name: &str, drawn: &Ty) -> bool {
        let Some(network) = scope.network else { return true };
        let network = &self.program.networks[network];
        if self.rule_of(scope, name).is_some_and(|rule| rule.binders.iter().any(|(_, ty)| ty == drawn)) {
            return true;
        }
        let message = format!("the network `{}` has no rule `{name}`", network.name);
        let rules: Vec<SmolStr> = network.rules.iter().map(|rule| rule.name.clone()).collect();
        let note = format!("its rules are {}", listed(rules.iter().map(SmolStr::as_str)));
        self.report(Diagnostic::error(codes::V0502, span, message).note(note));
        false
    }

    fn input_step(
        &mut self,
        scope: &CheckScope,
        span: Span,
        input: &ast::Expr,
        at: &ast::Expr,
        from: Option<&ast::Expr>,
    ) -> Option<TestStepKind> {
        let known = self.needs_rule(scope, Span { end: span.start + 5, ..span }, "input", &Ty::Invocation);
        let input = self.const_code(scope.world(), input, &Ty::Input, "an input");
        let at = self.const_code(scope.world(), at, &Ty::Node, "the receiver of the input");
        let from =
            from.map(|from| self.const_code(scope.constant(), from, &Ty::Int, "the number of the caller"));
        self.input_fits(scope, &input, &at);
        known.then_some(TestStepKind::Input { input, at, from })
    }

    /// Reports an input that the kind of the node does not declare.
    fn input_fits(&mut self, scope: &CheckScope, input: &Code, at: &Code) {
        let (ExprKind::Make(CtorRef::Input(which), _), Some((owner, kind))) =
            (&input.body.kind, self.kind_of(scope.owner(), &at.body.ty))
        else {
            return;
        };
        let Some(members) = self.members(owner) else { return };
        if members.kinds[kind].inputs.contains(which) {
            return;
        }
        let message = format!(
            "`{}` is not an input of `{}`",
            members.inputs[*which as usize].name, members.kinds[kind].name
        );
        let own: Vec<SmolStr> =
            members.kinds[kind].inputs.iter().map(|&at| members.inputs[at as usize].name.clone()).collect();
        let mut report = Diagnostic::error(codes::V0405, input.body.span, message);
        if !own.is_empty() {
            report = report.note(format!("it takes {}", listed(own.iter().map(SmolStr::as_str))));
        }
        self.report(report);
    }

    fn packet_step(
        &mut self,
        scope: &CheckScope,
        rule: &ast::Name,
        (is_answer, message): (bool, &ast::Pattern),
        from: &ast::Expr,
        to: &ast::Expr,
    ) -> Option<TestStepKind> {
        let found = self.rule_named(scope, rule, &[]);
        if let Some(found) = &found
            && !matches!(found.binders.as_slice(), [(_, Ty::Packet)])
        {
            let message = format!("the rule `{}` does not draw one packet", rule.text);
            self.report(Diagnostic::error(codes::V0509, rule.span, message).note(usage(found)));
            return None;
        }
        let from = self.const_code(scope.world(), from, &Ty::Node, "the source of a packet");
        let to = self.const_code(scope.world(), to, &Ty::Node, "the destination of a packet");
        let server =
            self.kind_of(scope.owner(), &(if is_answer { &from } else { &to }).body.ty).map(|(_, kind)| kind);
        let matches = self.packet_pattern(scope, message, (is_answer, server));
        found?;
        Some(TestStepKind::Packet { rule: rule.text.clone(), matches, from, to })
    }

    /// A function from a message to whether it matches the pattern.
    fn packet_pattern(
        &mut self,
        scope: &CheckScope,
        pattern: &ast::Pattern,
        call: (bool, Option<crate::hir::KindId>),
    ) -> Code {
        let mut body = BodyChecker::new(self, scope.world());
        let message = body.new_local("", pattern.span, Ty::Message, false);
        let mut matched = body
            .call_pattern(pattern, call)
            .unwrap_or_else(|| body.bind_pattern(pattern, &Ty::Message, Taint::default()));
        for id in body.locals.keys() {
            body.info[id].exempt = true;
        }
        matched.span = pattern.span;
        let subject = make(pattern.span, Ty::Message, ExprKind::Local(message));
        let expr = make(pattern.span, Ty::Bool, ExprKind::Is(Box::new(subject), matched));
        body.finish(BodyId::Other(crate::check::body::Context::World.class()), vec![message], expr)
    }

    fn timeout_step(
        &mut self,
        scope: &CheckScope,
        span: Span,
        timer: &ast::Name,
        at: &ast::Expr,
    ) -> Option<TestStepKind> {
        let known = self.needs_rule(scope, Span { end: span.start + 7, ..span }, "timeout", &Ty::Timer);
        let at = self.const_code(scope.world(), at, &Ty::Node, "the node of the timer");
        let kind = self.kind_of(scope.owner(), &at.body.ty).map(|(_, kind)| kind);
        self.offer_timers(timer, scope.owner(), kind);
        self.refer_to_timer(timer.span, scope.owner(), kind, &timer.text);
        let members = self.members(scope.owner())?;
        let candidates: Vec<u32> = match kind {
            Some(kind) => members.kinds[kind].timers.clone(),
            None => (0..members.timers.len() as u32).collect(),
        };
        let name_of = |at: u32| members.timers[at as usize].name.clone();
        let mut timers: Vec<u32> =
            candidates.iter().copied().filter(|&at| name_of(at) == timer.text).collect();
        if let Some(first) = timers.first().copied() {
            timers.retain(|at| *at == first || members.timers[*at as usize].ends_waits());
            return known.then_some(TestStepKind::Timeout { timers, at });
        }
        // After another error, waits have not become timers.
        if matches!(&*timer.text, "within" | "sleep") && self.diagnostics.iter().any(Diagnostic::is_error) {
            return None;
        }
        let is_named = |at: &u32| !members.timers[*at as usize].role.has_own_rule();
        let names: Vec<SmolStr> = candidates.into_iter().filter(is_named).map(name_of).collect();
        let message = format!("there is no timer `{}` there", timer.text);
        let report = Diagnostic::error(codes::V0212, timer.span, message);
        self.report(did_you_mean(report, timer.span, &timer.text, names.iter().map(SmolStr::as_str)));
        None
    }

    /// A step that `has_alternative` may leave out all values, and then matches every firing of its rule.
    fn rule_step(
        &mut self,
        scope: &CheckScope,
        name: &ast::Name,
        args: &[ast::Expr],
        has_alternative: bool,
    ) -> Option<TestStepKind> {
        if name.text == "start" && args.is_empty() && self.rule_of(scope, "start").is_none() {
            return Some(TestStepKind::Start);
        }

        let rule = self.rule_named(scope, name, &[])?;
        let has_all: bool =
            rule.binders.len() == args.len() && rule.binders.iter().all(|(_, ty)| *ty != Ty::Invocation);
        if !(has_all || has_alternative && args.is_empty()) {
            let message = format!("the rule `{}` cannot be written this way", name.text);
            self.report(Diagnostic::error(codes::V0509, name.span, message).note(usage(&rule)));
            return None;
        }
        let mut values = Vec::new();
        for (arg, (binder, ty)) in args.iter().zip(&rule.binders) {
            values.push(self.const_code(
                scope.world(),
                arg,
                ty,
                &format!("`{binder}` of the rule `{}`", name.text),
            ));
        }
        Some(TestStepKind::Rule { rule: name.text.clone(), args: values })
    }
}

/// How a rule is written as a step.
fn usage(rule: &Rule) -> String {
    let name = &rule.name;
    let has = |expected: Ty| rule.binders.iter().any(|(_, ty)| *ty == expected);
    if has(Ty::Invocation) {
        return format!("write `{name} Acquire at Client[0]`, for example");
    }
    if let [(_, Ty::Packet)] = rule.binders.as_slice() {
        return format!("write `{name} Lock from Client[0] to Server`, for example");
    }
    if rule.binders.is_empty() {
        return format!("it draws nothing: write `{name}`");
    }
    let binders: Vec<&str> = rule.binders.iter().map(|(binder, _)| binder.as_str()).collect();
    format!("it draws {}: write `{name}({})`", listed(binders.iter().copied()), binders.join(", "))
}
