//! The error about a network that halts nodes but lets their threads go on.
//!
//! This is a heuristic. A variable *halts* nodes if it decides which nodes get packets, and also which nodes
//! get timeouts or inputs. Two kinds of variables are exempt:
//!
//! - A variable that changes in a crash, because no thread runs after a crash.
//! - A variable that blocks senders too and leaves timers alone, because it describes a partition.

use crate::check::Checker;
use crate::hir::{
    Code, CtorRef, Effect, Expr, ExprKind, FiredEvent, NetVar, Network, Place, PlaceRoot, Rule, Ty,
};
use crate::visit::{TreeNode, preorder};
use std::collections::BTreeSet;
use verdi_diagnostics::{Diagnostic, codes};

impl Checker<'_> {
    /// One error for each halting network that does not restrict `resume`, if a check needs that rule.
    pub(crate) fn unrestricted_resumes(&self) -> Vec<Diagnostic> {
        let mut seen = BTreeSet::new();
        let mut errors = Vec::new();
        for check in &self.program.checks {
            let Some(network) = check.network.map(|id| &self.program.networks[id]) else { continue };
            let Some((system, _)) = crate::elaborate::resolve(&self.program, &check.subject) else {
                continue;
            };
            let system = &self.program.systems[system];

            let crashes = network.rules.iter().any(|rule| fires(rule, FiredEvent::Crash));
            if (system.resume.is_some() || system.down.is_some() && crashes)
                && network.resume_guards.is_empty()
                && seen.insert(network.span)
                && let Some(var) = network.vars.iter().find(|var| halts_nodes(network, var))
            {
                errors.push(error(network, var, &system.name));
            }
        }
        errors
    }
}

fn error(network: &Network, var: &NetVar, system: &str) -> Diagnostic {
    let message = format!("`{}` halts nodes, but their threads keep running", network.name);
    Diagnostic::error(codes::V0532, network.span, message)
        .also(var.span, "this variable blocks the node's other events")
        .note(format!("`{system}` has `spawn`, `yield`, `await until` or `on down`, which need no packet, input or timeout"))
        .note("add `restrict resume(n) when …`; if the threads should keep running, write `when true`")
}

fn halts_nodes(network: &Network, var: &NetVar) -> bool {
    let rules = |event: FiredEvent| network.rules.iter().filter(move |rule| fires(rule, event));
    if rules(FiredEvent::Crash).any(|rule| writes(rule, var)) {
        return false;
    }

    let blocks_end = |end: u32| {
        let is_end = |it: &Expr| matches!(it.kind, ExprKind::Get(_, CtorRef::Packet, field) if field == end);
        rules(FiredEvent::Deliver).any(|rule| tests_together(rule, var, &is_end))
    };
    let blocks = |event: FiredEvent| rules(event).any(|rule| selects_node(rule, var));
    let [blocks_sender, blocks_receiver] = [0, 1].map(blocks_end);
    blocks_receiver && (blocks(FiredEvent::Timeout) || blocks(FiredEvent::Input) && !blocks_sender)
}

/// Whether a variable decides for which nodes a rule is enabled.
fn selects_node(rule: &Rule, var: &NetVar) -> bool {
    let is_node = |it: &Expr| it.ty == Ty::Node && matches!(it.kind, ExprKind::Local(_));
    let mut binders = rule.binders.iter().zip(&rule.domains);
    tests_together(rule, var, &is_node)
        || binders.any(|((_, ty), domain)| *ty == Ty::Node && reads(domain, var))
}

/// Whether a guard of a rule reads both a variable and an expression for which `is_match` is true.
fn tests_together(rule: &Rule, var: &NetVar, is_match: &dyn Fn(&Expr) -> bool) -> bool {
    rule.guards.iter().any(|guard| {
        reads(guard, var) && contains(guard, |node| matches!(node, TreeNode::Expr(expr) if is_match(expr)))
    })
}

fn reads(code: &Code, var: &NetVar) -> bool {
    contains(code, |node| match node {
        TreeNode::Expr(Expr { kind: ExprKind::NetVar(name), .. }) => *name == var.name,
        _ => false,
    })
}

fn writes(rule: &Rule, var: &NetVar) -> bool {
    contains(&rule.body, |node| match node {
        TreeNode::Place(Place { root: PlaceRoot::NetVar(name), .. }) => *name == var.name,
        _ => false,
    })
}

fn fires(rule: &Rule, event: FiredEvent) -> bool {
    contains(&rule.body, |node| match node {
        TreeNode::Stmt(stmt) => matches!(stmt.kind.effect(), Effect::Fire(fired) if fired == event),
        _ => false,
    })
}

fn contains(code: &Code, is_match: impl Fn(TreeNode<'_>) -> bool) -> bool {
    let mut found = false;
    preorder(&code.body, |node| found |= is_match(node));
    found
}
