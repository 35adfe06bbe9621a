//! Effects and ghost state. Ghost state exists for properties only, so nothing that a deployed node does may depend
//! on it. Everything that is not ghost is called *real*.

use super::summaries::ContextClass;
use super::taint::Taint;
use super::{BodyChecker, Context};
use crate::check::functions::literals::PURE_NOTE;
use crate::check::proofs::ghost_code::GHOST_NOTE;
use crate::hir::{KindId, ProcId};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// How to correct a requirement that is about more than parameters.
pub(crate) const REQUIREMENT_NOTE: &str = "a requirement is about the parameters and is checked before the initial world; \
     write an `invariant` for what must hold in every world";

/// A place that only computes a value, even in a handler.
#[derive(Clone, Copy, Debug)]
pub(crate) enum EffectFree {
    /// A comprehension, a quantifier or the like, with the collections that it draws from.
    Clauses,
    Guard,
    /// The condition of `await until`.
    Until,
    /// The condition of `choose`.
    Choose,
    Literal,
    GhostCode,
}

impl EffectFree {
    /// Says in the error about an effect where it stands, and where it belongs.
    fn explain(self, error: Diagnostic) -> Diagnostic {
        let (label, note) = match self {
            Self::Clauses => (
                "in a comprehension or a quantifier",
                "do this before it, and keep the result with `let`; to do it for each element, write a `for` loop",
            ),
            Self::Guard => {
                ("in a guard", "a guard only computes a value; do this in the block of the handler")
            }
            Self::Until => (
                "in the condition of `await until`",
                "the condition is tested again and again; do this before it, or write a `while` loop",
            ),
            Self::Choose => {
                ("in the condition of `choose`", "do this before it, and keep the result with `let`")
            }
            Self::Literal => ("in a function literal", PURE_NOTE),
            Self::GhostCode => ("in ghost code", GHOST_NOTE),
        };
        error.label(label).note(note)
    }
}

impl Context {
    pub(crate) fn class(self) -> ContextClass {
        match self {
            Self::Const => ContextClass::Const,
            Self::Requirement => ContextClass::Requirement,
            Self::Handler | Self::Proc(_) => ContextClass::Node,
            Self::Rule => ContextClass::Rule,
            Self::Fn | Self::World | Self::Monitor | Self::RefinementMapping => ContextClass::World,
        }
    }
}

impl BodyChecker<'_, '_> {
    /// Records a real effect; reports if ghost state decides whether it happens.
    pub(crate) fn real_effect(&mut self, span: Span, what: &str) {
        self.effects.real.get_or_insert(span);
        if let Some(ghost) = self.ghost_control.value {
            self.ghost_decides(span, ghost, what);
        }
    }

    fn ghost_decides(&mut self, span: Span, ghost: Span, what: &str) {
        self.report(
            Diagnostic::error(codes::V0409, span, format!("{what} depends on ghost state"))
                .also(ghost, "ghost state is read here")
                .note("only properties can use ghost state: a deployed node does not have it, so its behaviour must \
                       not depend on it"),
        );
    }

    /// Reports ghost state that flows into something real.
    pub(crate) fn real_value(&mut self, span: Span, ghost: Taint, what: &str) {
        let Some(ghost) = ghost.value else { return };
        let mut report = Diagnostic::error(codes::V0409, span, format!("{what} depends on ghost state"))
            .note("only properties can use ghost state: a deployed node does not have it, so its behaviour must not \
                   depend on it");
        if ghost != span {
            report = report.also(ghost, "ghost state is read here");
        }
        self.report(report);
    }

    /// Records a call of a proc. If its arguments are ghost, or ghost state decides whether it is called, it may only
    /// have ghost effects.
    pub(crate) fn proc_call_effects(&mut self, name: &ast::Name, kind: KindId, id: ProcId, ghost: Taint) {
        self.effects.proc_calls.push((name.span, id));
        // A proc without a summary is part of a cycle, which is reported.
        let known = self.checker.effects.procs.get(&(self.env.owner, kind, id));
        let (real, ghost_result) = match known {
            Some(effects) => (effects.real, effects.ghost_result),
            None => (Some(name.span), Taint::default()),
        };
        if let Some(real) = real {
            self.effects.real.get_or_insert(name.span);
            if let Some(ghost) = ghost.or(self.ghost_control).value {
                self.report(
                    Diagnostic::error(
                        codes::V0409,
                        name.span,
                        format!("what `{}` does depends on ghost state", name.text),
                    )
                    .also(ghost, "ghost state is read here")
                    .also(real, "this affects a deployed node"),
                );
            }
        }
        self.taint = self.taint.or(ghost_result.or(ghost).moved_to(name.span));
    }

    /// Whether an action of a node is allowed here; reports if not, or if ghost state decides `effect`.
    pub(crate) fn node_action(&mut self, span: Span, what: &str, effect: &str) -> bool {
        let allowed = self.node_statement(span, what);
        if allowed {
            self.real_effect(span, effect);
        }
        allowed
    }

    /// Whether a statement of nodes is allowed here; reports if not. `what` names it in the message, such as "`send`".
    pub(crate) fn node_statement(&mut self, span: Span, what: &str) -> bool {
        let ok =
            matches!(self.env.context, Context::Handler | Context::Proc(_)) && self.effect_free.is_empty();
        if ok {
            return true;
        }
        let report = Diagnostic::error(codes::V0401, span, format!("{what} is not allowed here"));
        self.report(match self.env.context {
            _ if self.is_in_literal() => EffectFree::Literal.explain(report),
            _ if self.ghost.is_current => EffectFree::GhostCode.explain(report),
            Context::Fn => report.label("in a function").note(
                "a function only computes a value; the actions of a node belong in a handler or a `proc`",
            ),
            Context::World | Context::Monitor => {
                report.label("in a property").note("a property observes the world and cannot change it")
            }
            Context::Rule => report.label("in a network").note(
                "a network decides which events happen; the handlers of the nodes define what they do then",
            ),
            Context::Handler | Context::Proc(_) => self.effect_free[0].explain(report),
            Context::Const | Context::Requirement | Context::RefinementMapping => {
                report.note("only handlers and procs can have effects")
            }
        });
        false
    }

    /// Reports that a requirement reads something that exists only during a run.
    pub(crate) fn read_by_requirement(&mut self, span: Span, what: &str) {
        let message = format!("a requirement cannot read {what}");
        self.report(Diagnostic::error(codes::V0417, span, message).note(REQUIREMENT_NOTE));
    }

    /// Whether a statement of rules is allowed here; reports if not.
    pub(crate) fn rule_statement(&mut self, span: Span, what: &str) -> bool {
        if self.env.context == Context::Rule && self.effect_free.is_empty() {
            return true;
        }
        self.report(
            Diagnostic::error(codes::V0402, span, format!("{what} is not allowed here"))
                .note("only the rules of a network can make events happen"),
        );
        false
    }
}
