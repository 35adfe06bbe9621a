//! The error about a network that halts nodes but lets their threads go on.
//!
//! This is a heuristic. A variable *halts* nodes if it decides which nodes get packets, and also which nodes
//! get timeouts or inputs. Two kinds of variables are exempt:
//!
//! - A variable that changes in a crash, because a crash ends threads. `downtime` is about those that
//!   survive.
//! - A variable that blocks senders too and leaves timers alone, because it describes a partition.

use super::{contains, fires, reads, writes};
use crate::hir::{Check, CtorRef, Expr, ExprKind, FiredEvent, NetVar, Network, Program, Rule, Ty};
use crate::visit::TreeNode;
use verdi_diagnostics::{Diagnostic, codes};

/// The error for a network that halts nodes and does not restrict `resume`, if a check needs that rule.
pub fn unrestricted_resume(program: &Program, check: &Check, network: &Network) -> Option<Diagnostic> {
    let (system, _) = crate::elaborate::resolve(program, &check.subject)?;
    let system = &program.systems[system];
    let has_threads = system.resume.is_some() || system.down.is_some() && network.has_crashes();
    if !has_threads || !network.resume_guards.is_empty() {
        return None;
    }

    let var = network.vars.iter().find(|var| halts_nodes(network, var))?;
    let message = format!("`{}` halts nodes, but their threads keep running", network.name);
    let cause = format!(
        "`{}` has `spawn`, `yield`, `await until` or `on down`, which need no packet, input or timeout",
        system.name
    );
    let error = Diagnostic::error(codes::V0532, network.span, message)
        .also(var.span, "this variable blocks the node's other events")
        .note(cause)
        .note("add `restrict resume(n) when …`; if the threads should keep running, write `when true`");
    Some(error)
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
