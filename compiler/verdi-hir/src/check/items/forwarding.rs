//! Warnings about what a transformer never passes on to or from the system that it wraps.

use crate::check::Checker;
use crate::hir::{
    Check, EventClass, Expr, ExprKind, Fire, Handler, Members, Program, Rule, Stmt, StmtKind, System,
    TransformerId, WaitFor,
};
use crate::visit::{TreeNode, preorder};
use verdi_diagnostics::{Diagnostic, Span, codes};

/// What goes through the wrapper of a node.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Traffic {
    Event(EventClass),
    Sends,
    Outputs,
}

/// Traffic that a system relies on, and a place that shows it.
type Need = (Traffic, Span);

impl Checker<'_> {
    /// The warnings for all checks. Each is given at the first check that it concerns.
    pub(crate) fn unforwarded(&self) -> Vec<Diagnostic> {
        let mut known: Vec<(TransformerId, Need)> = Vec::new();
        let mut warnings = Vec::new();
        for check in &self.program.checks {
            let Some((system, _)) = crate::elaborate::resolve(&self.program, &check.subject) else {
                continue;
            };
            let mut unmet = Vec::new();
            needs_of_system(&self.program, &self.program.systems[system], &mut unmet);
            for (transformer, need) in unmet {
                let can_happen = need.0 != Traffic::Event(EventClass::Reboot) || self.reboots(check);
                if can_happen && !known.contains(&(transformer, need)) {
                    known.push((transformer, need));
                    warnings.push(warning(check, &self.program.transformers[transformer].name, need));
                }
            }
        }
        warnings
    }

    /// Whether the network of a check can reboot a node, and the check excludes neither that nor all crashes.
    fn reboots(&self, check: &Check) -> bool {
        let Some(network) = check.network else { return false };
        let rules = &self.program.networks[network].rules;
        let mut crashes =
            rules.iter().filter(|rule| fires(rule, |it| matches!(it, Fire::Crash(_)))).peekable();
        let mut reboots = rules.iter().filter(|rule| fires(rule, |it| matches!(it, Fire::Reboot(_))));
        reboots.any(|rule| !excludes(check, rule))
            && (crashes.peek().is_none() || crashes.any(|rule| !excludes(check, rule)))
    }
}

/// Whether a rule can cause an event of some class.
fn fires(rule: &Rule, is_wanted: fn(&Fire<Expr>) -> bool) -> bool {
    let mut found = false;
    preorder(&rule.body.body, |node| {
        if let TreeNode::Stmt(Stmt { kind: StmtKind::Fire(event), .. }) = node {
            found |= is_wanted(event);
        }
    });
    found
}

/// Whether a check has `without` for a rule, or a bound that is written as 0.
fn excludes(check: &Check, rule: &Rule) -> bool {
    check.bounds.iter().any(|bound| {
        bound.rule == rule.name && bound.only.is_none() && matches!(bound.limit.body.kind, ExprKind::Int(0))
    })
}

fn warning(check: &Check, transformer: &str, (traffic, place): Need) -> Diagnostic {
    let (what, code) = match traffic {
        Traffic::Event(EventClass::Start) => ("the start to", "`inner.start()` in `on start`"),
        Traffic::Event(EventClass::Input) => ("inputs to", "`inner.input(i, c)` in `on input i from c`"),
        Traffic::Event(EventClass::Message) => ("messages to", "`inner.message(body, src)`"),
        Traffic::Event(EventClass::Timeout) => ("timeouts to", "`inner.timeout(t)` in `on timeout inner t`"),
        Traffic::Event(EventClass::Reboot) => ("reboots to", "`inner.reboot()` in `on reboot`"),
        Traffic::Sends => ("the messages of", "`effects.sends`"),
        Traffic::Outputs => ("the outputs of", "`effects.outputs`"),
    };
    let message = format!("`{transformer}` never passes on {what} its subject");
    Diagnostic::warning(codes::V0610, Span { end: check.span.start + 5, ..check.span }, message)
        .also(place, "the subject relies on that here")
        .note(format!("the transformer has no {code}"))
}

/// What a system needs of a transformer around it. Adds to `unmet` what its own transformers keep from their
/// subjects, once for each kind of traffic.
fn needs_of_system(program: &Program, system: &System, unmet: &mut Vec<(TransformerId, Need)>) -> Vec<Need> {
    let wrapping = system.transformed.filter(|(transformer, _)| !program.transformers[*transformer].machine);
    let Some((transformer, subject)) = wrapping else {
        return needs_of_members(system.written.as_deref().map_or(&system.members, |it| &it.members));
    };
    let (mut forwarded, mut reported) = (Vec::new(), Vec::new());
    let members = &program.transformers[transformer].members;
    let fns = program.fns.values().filter(|def| def.transformer == Some(transformer));
    for body in bodies(members).chain(fns.map(|def| &def.code.body)) {
        forwarded.extend(forwarded_by(body));
    }
    if program.transformers[transformer].hides_crashes {
        forwarded.push(Traffic::Event(EventClass::Reboot));
    }

    let mut needs = Vec::new();
    for need in needs_of_system(program, &program.systems[subject], unmet) {
        if forwarded.contains(&need.0) {
            needs.push(need);
        } else if !reported.contains(&need.0) {
            reported.push(need.0);
            unmet.push((transformer, need));
        }
    }
    needs.extend(needs_of_members(members));
    needs
}

/// What the code of a system or transformer needs for itself. A handler that passes its event on needs it
/// only for the subject.
fn needs_of_members(members: &Members) -> Vec<Need> {
    let event = |handler: &Handler| Traffic::Event(handler.event.class());
    let handlers = members.kinds.values().flat_map(|kind| &kind.handlers);
    let own = handlers.filter(|handler| !forwarded_by(&handler.code.body).contains(&event(handler)));
    let mut needs: Vec<Need> = own.map(|handler| (event(handler), handler.span)).collect();
    for call in &members.calls {
        needs.extend([(Traffic::Event(EventClass::Message), call.span), (Traffic::Sends, call.span)]);
    }
    needs.extend(members.messages.iter().map(|message| (Traffic::Sends, message.span)));
    needs.extend(members.outputs.iter().map(|output| (Traffic::Outputs, output.span)));
    for body in bodies(members) {
        preorder(body, |node| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Wait(wait, _), span, .. }) = node
                && (wait.timeout_us.is_some() || matches!(wait.until, WaitFor::Condition | WaitFor::Step))
            {
                needs.push((Traffic::Event(EventClass::Timeout), *span));
            }
            if let TreeNode::Stmt(Stmt { kind: StmtKind::Spawn { .. }, span }) = node {
                needs.push((Traffic::Event(EventClass::Timeout), *span));
            }
        });
    }
    needs
}

/// The code of all handlers, procs and calls.
fn bodies(members: &Members) -> impl Iterator<Item = &Expr> {
    let handlers = members.kinds.values().flat_map(|kind| &kind.handlers).map(|handler| &handler.code);
    let procs = members.kinds.values().flat_map(|kind| kind.procs.values()).map(|proc| &proc.code);
    handlers.chain(procs).chain(members.calls.iter().map(|call| &call.code)).map(|code| &code.body)
}

/// The events that some code of a transformer gives to its subject, and the effects that it reads.
fn forwarded_by(body: &Expr) -> Vec<Traffic> {
    let mut found = Vec::new();
    preorder(body, |node| {
        let TreeNode::Expr(expr) = node else { return };
        match expr.kind {
            ExprKind::InnerHandler(class, _) => found.push(Traffic::Event(class)),
            ExprKind::EffectsField(_, 0) => found.push(Traffic::Sends),
            ExprKind::EffectsField(..) => found.push(Traffic::Outputs),
            _ => {}
        }
    });
    found
}
