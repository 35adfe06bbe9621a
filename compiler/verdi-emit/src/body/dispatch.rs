//! Handlers, and the methods that choose the handler for an event.

use super::branch::{join_conditions, terms};
use super::pattern::{RustPattern, ScrutineeKind, needs_tests};
use super::uses::VariableUses;
use super::{Body, ReturnForm, Site};
use crate::Emitter;
use crate::forms::bound_variables;
use crate::logged::IS_NEWLY_LOGGED;
use crate::names::{NameScope, bare, snake};
use rustc_hash::FxHashSet;
use std::fmt::Write;
use verdi_core::Durability;
use verdi_hir::hir::{
    CtorRef, Event, EventClass, Expr, ExprKind, Handler, Kind, LocalId, Pattern, PatternKind,
};
use verdi_hir::visit::{self, TreeNode};

/// The names and types of the parameters that describe an event of this class.
fn parameters(class: EventClass) -> &'static [(&'static str, &'static str)] {
    match class {
        EventClass::Start | EventClass::Reboot => &[],
        EventClass::Input => &[("input", "Input"), ("caller", "Caller")],
        EventClass::Message => &[("message", "Message"), ("source", "Node")],
        EventClass::Timeout => &[("timer", "Timer")],
    }
}

/// The method for a handler.
struct Method<'a> {
    handler: &'a Handler,
    name: String,
    /// The variables that the pattern and the guard bind, if the handler uses them.
    params: Vec<LocalId>,
}

impl<'a> Emitter<'a> {
    /// The method that runs the first handler that accepts an event of this class, and the methods for the handlers.
    pub(crate) fn dispatch(&mut self, kind: &'a Kind, class: EventClass, methods: &mut NameScope) -> String {
        let handlers: Vec<&Handler> = kind.handlers.iter().filter(|h| h.event.class() == class).collect();
        let (name, params) = (class.name(), parameters(class));
        let methods: Vec<Method<'_>> =
            reachable(&handlers).into_iter().map(|handler| self.method(handler, class, methods)).collect();
        let cases = match class {
            _ if methods.is_empty() => "Ok(false)".to_owned(),
            EventClass::Input | EventClass::Message => self.cases_with_payload(kind, class, &methods),
            EventClass::Start | EventClass::Timeout | EventClass::Reboot => {
                self.cases_without_payload(kind, &methods)
            }
        };
        let resets = match class {
            EventClass::Start => self.reset_fields(kind, |field| field.is_chosen),
            EventClass::Reboot => self.reset_fields(kind, |field| {
                field.durability == Durability::Volatile && verdi_hir::reads_clock(&field.init.body)
            }),
            EventClass::Input | EventClass::Message | EventClass::Timeout => String::new(),
        };
        let cases = match class {
            _ if !self.has_outer_detour() => resets + &cases,
            EventClass::Start if !resets.is_empty() => {
                format!("if !{IS_NEWLY_LOGGED} {{ {resets} }}\n{cases}")
            }
            EventClass::Reboot => {
                format!("{resets}if {IS_NEWLY_LOGGED} {{ return self.start(fx); }}\n{cases}")
            }
            _ => resets + &cases,
        };
        let params: String = params
            .iter()
            .map(|(name, ty)| {
                let used = crate::tokens::has_word(&cases, name);
                format!("{}{name}: {ty}, ", if used { "" } else { "_" })
            })
            .collect();
        let fx = if crate::tokens::has_word(&cases, "fx") { "fx" } else { "_fx" };
        let mut text = format!(
            "/// Runs the first `on {name}` handler that applies, if there is one.\npub fn {name}(&mut self, {params}{fx}: &mut Effects) -> Handled {{ {cases} }}\n\n"
        );
        for method in &methods {
            text.push_str(&self.handler(kind, method));
        }
        text
    }

    fn method(&self, handler: &'a Handler, class: EventClass, methods: &mut NameScope) -> Method<'a> {
        let members = &self.system.members;
        let event = match &handler.event {
            Event::Input(pattern) | Event::Message(pattern, _) => self.ctor_name(pattern),
            Event::Timeout(timer) => timer.map(|timer| members.timers[timer as usize].name.as_str()),
            Event::Start | Event::Reboot | Event::Down(_) => None,
        };
        let name = event.map_or_else(|| class.name().to_owned(), |event| bare(&snake(event)).to_owned());
        let uses = VariableUses::of(Some(&handler.code.body), &[]);
        let mut params = Vec::new();
        if let Some(pattern) = payload(&handler.event) {
            bound_variables(pattern, &mut params);
        }
        if let Some(guard) = &handler.guard {
            visit::preorder(guard, |node| {
                if let TreeNode::Expr(Expr { kind: ExprKind::Is(_, pattern), .. }) = node {
                    bound_variables(pattern, &mut params);
                }
            });
        }
        params.extend(handler.code.params.iter().rev());
        // The alternatives of a pattern bind the same variables.
        let mut seen = FxHashSet::default();
        params.retain(|param| uses.is_used(*param) && seen.insert(*param));
        Method { handler, name: methods.unique(format!("on_{name}")), params }
    }

    /// The name of the input or message that a pattern matches, if it is only one.
    fn ctor_name(&self, pattern: &Pattern) -> Option<&'a str> {
        let members = &self.system.members;
        let PatternKind::Ctor(ctor, _) = &pattern.kind else { return None };
        match ctor {
            CtorRef::Input(at) => Some(&members.inputs[*at as usize].name),
            CtorRef::Message(at) => Some(&members.messages[*at as usize].name),
            CtorRef::Data(..)
            | CtorRef::Output(_)
            | CtorRef::Event(_)
            | CtorRef::Timer(_)
            | CtorRef::Packet
            | CtorRef::SubjectPacket => None,
        }
    }

    /// The choice between handlers of events without fields, by one `if` after another.
    fn cases_without_payload(&mut self, kind: &'a Kind, methods: &[Method<'a>]) -> String {
        let mut text = String::new();
        for method in methods {
            let mut conditions = Vec::new();
            if let Event::Timeout(Some(timer)) = method.handler.event {
                conditions.push(format!("timer == {}", self.timer(timer)));
            }
            let mut args = Vec::new();
            if let Some(guard) = &method.handler.guard {
                let uses = VariableUses::of(Some(guard), &method.params);
                let mut body = Body::with_uses(self, &method.handler.code, Site::Node(kind), uses);
                conditions.extend(body.tests(guard).0);
                args.extend(method.params.iter().map(|param| body.argument(*param)));
            }
            args.push("fx".to_owned());
            let call = format!("self.{}({})?;", method.name, args.join(", "));
            if conditions.is_empty() {
                return format!("{text}{call}\nOk(true)");
            }
            let _ = writeln!(text, "if {} {{ {call} return Ok(true); }}", join_conditions(&conditions));
        }
        text + "Ok(false)"
    }

    /// The choice between handlers of inputs or messages. This is a `match`, or one `if let` after another if a condition cannot be
    /// expressed in a `match`.
    fn cases_with_payload(&mut self, kind: &'a Kind, class: EventClass, methods: &[Method<'a>]) -> String {
        let params = parameters(class);
        let event = params[0].0;
        let tests = |method: &Method<'_>| {
            let mut all = Vec::new();
            method.handler.guard.iter().for_each(|guard| terms(guard, &mut all));
            payload(&method.handler.event).is_some_and(needs_tests)
                || all.iter().any(|term| matches!(term.kind, ExprKind::Is(..)))
        };
        let sequential = methods.iter().any(tests);
        let mut text = if sequential { String::new() } else { format!("match {event} {{\n") };
        let mut covered: Vec<u32> = Vec::new();
        let mut all = false;
        for method in methods {
            let Some(pattern) = payload(&method.handler.event) else { continue };
            let scrutinee = if sequential { ScrutineeKind::Reference } else { ScrutineeKind::Value };
            let (rust_pattern, conditions, call) = self.case(kind, method, pattern, scrutinee);
            if conditions.is_empty() && !sequential {
                all |= covers(pattern, &mut covered);
            }
            if let (true, [_], true) = (all, methods, conditions.is_empty()) {
                let bind = if rust_pattern.text == "_" {
                    String::new()
                } else {
                    format!("let {} = {event};\n", rust_pattern.text)
                };
                return format!("{bind}{call}?;\nOk(true)");
            }
            let conditions = conditions.join(" && ");
            let _ = match sequential {
                false if conditions.is_empty() => writeln!(text, "{} => {call}?,", rust_pattern.text),
                false => writeln!(text, "{} if {conditions} => {call}?,", rust_pattern.text),
                true => {
                    let tests: String = rust_pattern.tests.iter().map(|test| format!(" && {test}")).collect();
                    let more =
                        if conditions.is_empty() { String::new() } else { format!(" && {conditions}") };
                    writeln!(
                        text,
                        "if let {} = &{event}{tests}{more} {{ {call}?; return Ok(true); }}",
                        rust_pattern.text
                    )
                }
            };
        }
        if sequential {
            return text + "Ok(false)";
        }
        covered.sort_unstable();
        covered.dedup();
        let members = &self.system.members;
        let variants = if class == EventClass::Input { members.inputs.len() } else { members.messages.len() };
        let has_carrier = class == EventClass::Input && self.has_carriers;
        if !all && (covered.len() < variants || has_carrier) {
            text.push_str("_ => return Ok(false),\n");
        }
        text + "}\nOk(true)"
    }

    /// The pattern of a handler, its further conditions, and its call.
    fn case(
        &mut self,
        kind: &'a Kind,
        method: &Method<'a>,
        pattern: &'a Pattern,
        scrutinee: ScrutineeKind,
    ) -> (RustPattern, Vec<String>, String) {
        let handler = method.handler;
        let uses = VariableUses::of(handler.guard.as_ref(), &method.params);
        let only_kind = self.system.members.kinds.len() == 1;
        let mut body = Body::with_uses(self, &handler.code, Site::Node(kind), uses);
        let names = parameters(handler.event.class());
        for (param, (name, _)) in handler.code.params.iter().rev().zip(names) {
            body.names.insert(*param, (*name).to_owned());
            body.borrowed_by_patterns.push(*param);
        }
        // Conditions use this parameter after the pattern has bound its variables, so these need other names.
        body.scope.extend(names.get(1).map(|(name, _)| (*name).to_owned()));
        let mut conditions = Vec::new();
        if let Event::Message(_, Some(from)) = &handler.event
            && !only_kind
        {
            conditions.push(format!("source.{}()", body.emitter.names.kinds[from].is()));
        }
        let rust_pattern = body.pattern(pattern, scrutinee);
        if let Some(guard) = &handler.guard {
            // The guard of an arm cannot move what its pattern binds. The arguments of the call are used after it anyway.
            let mut bound = Vec::new();
            bound_variables(pattern, &mut bound);
            body.borrowed_by_patterns
                .extend(bound.into_iter().filter(|local| !method.params.contains(local)));
            conditions.extend(body.tests(guard).0);
        }
        let mut args: Vec<String> = method.params.iter().map(|param| body.argument(*param)).collect();
        args.push("fx".to_owned());
        (rust_pattern, conditions, format!("self.{}({})", method.name, args.join(", ")))
    }

    fn handler(&mut self, kind: &'a Kind, method: &Method<'a>) -> String {
        let handler = method.handler;
        let mut body = Body::new(self, &handler.code, Site::Node(kind));
        body.returns = ReturnForm { has_value: false, in_result: true };
        let params: Vec<String> = method.params.iter().map(|param| body.param(*param, false)).collect();
        let code = body.function_body();
        let doc = self.doc(handler.span, &format!("`{}`", handler.name));
        crate::members::method(&doc, &method.name, &params, "()", &code, false)
    }
}

/// The pattern for the input or message of an event.
fn payload(event: &Event) -> Option<&Pattern> {
    match event {
        Event::Input(pattern) | Event::Message(pattern, _) => Some(pattern),
        Event::Start | Event::Timeout(_) | Event::Reboot | Event::Down(_) => None,
    }
}

/// Whether a pattern matches all events. If not, adds the constructors to `covered` that it matches with any fields.
fn covers(pattern: &Pattern, covered: &mut Vec<u32>) -> bool {
    let any = |field: &Pattern| matches!(field.kind, PatternKind::Wildcard | PatternKind::Bind(_));
    match &pattern.kind {
        PatternKind::Wildcard | PatternKind::Bind(_) => true,
        PatternKind::Ctor(_, fields) => {
            covered.extend(event_ctor(pattern).filter(|_| fields.iter().all(any)));
            false
        }
        PatternKind::Or(alternatives) => alternatives.iter().filter(|one| covers(one, covered)).count() > 0,
        PatternKind::Int(_)
        | PatternKind::Bool(_)
        | PatternKind::Str(_)
        | PatternKind::Tuple(_)
        | PatternKind::List(..)
        | PatternKind::Error => false,
    }
}

/// The position of the input or message that a pattern matches, if it is a single one.
fn event_ctor(pattern: &Pattern) -> Option<u32> {
    if let PatternKind::Ctor(CtorRef::Input(at) | CtorRef::Message(at), _) = pattern.kind {
        Some(at)
    } else {
        None
    }
}

/// The handlers without those that never run because earlier ones accept all of their events.
fn reachable<'a>(handlers: &[&'a Handler]) -> Vec<&'a Handler> {
    let (mut covered, mut all) = (Vec::new(), false);
    let mut reachable = Vec::new();
    for handler in handlers {
        let Some(pattern) = payload(&handler.event) else {
            reachable.push(*handler);
            continue;
        };
        if all || event_ctor(pattern).is_some_and(|at| covered.contains(&at)) {
            continue;
        }
        reachable.push(*handler);
        if handler.guard.is_none() && !matches!(handler.event, Event::Message(_, Some(_))) {
            all = covers(pattern, &mut covered);
        }
    }
    reachable
}

impl Body<'_, '_> {
    /// The value of a variable as an argument.
    fn argument(&mut self, local: LocalId) -> String {
        let expr = self.local(local);
        let copy = self.emitter.is_copy(&self.code.locals[local].ty);
        self.own(expr, copy).text()
    }
}
