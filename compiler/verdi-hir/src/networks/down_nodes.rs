//! Finds the variable of a network that has the nodes at which no handler runs.

use super::{Downtime, contains, writes};
use crate::hir::{
    Code, CtorRef, Expr, ExprKind, Fire, NetVar, Network, Place, PlaceRoot, Rule, Stmt, StmtKind,
};
use crate::visit::TreeNode;
use verdi_core::Op;

/// A node as a rule names it: the position of a binder, and whether it is the destination of that packet.
type Named = (usize, bool);

impl Network {
    /// The position of a set of nodes that lacks every node at the end of a step in which it runs a handler.
    ///
    /// It is empty at the start. A node enters it only by a crash, and leaves it only by a reboot, so its
    /// threads have ended or wait for that. All other events are for nodes that a guard finds outside it.
    pub fn set_of_down_nodes(&self) -> Option<usize> {
        if !matches!(Downtime::of(self), Downtime::UntilReboot) {
            return None;
        }
        self.vars.iter().position(|var| {
            let is_empty = matches!(&var.init.body.kind, ExprKind::Set(nodes) if nodes.is_empty());
            is_empty && self.rules.iter().all(|rule| crashes_or_reboots(rule, var) || avoids(rule, var))
        })
    }
}

/// Whether a rule only adds a node to a set and crashes it, or only removes it and reboots it.
fn crashes_or_reboots(rule: &Rule, var: &NetVar) -> bool {
    let ExprKind::Block(statements, None) = &rule.body.body.kind else { return false };
    let [first, second] = statements.as_slice() else { return false };

    [[first, second], [second, first]].into_iter().any(|[update, event]| {
        let StmtKind::Update(Place { root: PlaceRoot::NetVar(name), .. }, op, args) = &update.kind else {
            return false;
        };
        let node = match (op, &event.kind) {
            (Op::SetInsert, StmtKind::Fire(Fire::Crash(node)))
            | (Op::SetRemove, StmtKind::Fire(Fire::Reboot(node))) => named(&rule.body, node),
            _ => None,
        };
        *name == var.name && node.is_some() && node == named(&rule.body, &args[0])
    })
}

/// Whether a rule leaves a set alone, and runs handlers only at nodes outside it.
fn avoids(rule: &Rule, var: &NetVar) -> bool {
    let outside = Vec::from_iter(rule.guards.iter().flat_map(|guard| excluded(guard, &guard.body, var)));
    let is_unguarded = |it: TreeNode<'_>| {
        let TreeNode::Stmt(Stmt { kind: StmtKind::Fire(event), .. }) = it else { return false };
        let node = match event {
            Fire::Crash(_) => return false,
            Fire::Input { at, .. } | Fire::Timeout { at, .. } | Fire::Reboot(at) => named(&rule.body, at),
            Fire::Deliver(packet) => named(&rule.body, packet).map(|(binder, _)| (binder, true)),
        };
        node.is_none_or(|node| !outside.contains(&node))
    };
    !writes(rule, var) && !contains(&rule.body, is_unguarded)
}

/// The nodes of which a condition says `not in` a set.
fn excluded(code: &Code, condition: &Expr, var: &NetVar) -> Vec<Named> {
    match &condition.kind {
        ExprKind::And(first, second) => [excluded(code, first, var), excluded(code, second, var)].concat(),
        ExprKind::Op(Op::Not, operands)
            if let ExprKind::Op(Op::SetContains, operands) = &operands[0].kind
                && matches!(&operands[0].kind, ExprKind::NetVar(name) if *name == var.name) =>
        {
            Vec::from_iter(named(code, &operands[1]))
        }
        _ => Vec::new(),
    }
}

fn named(code: &Code, node: &Expr) -> Option<Named> {
    match &node.kind {
        ExprKind::Local(local) => Some((code.params.iter().position(|it| it == local)?, false)),
        ExprKind::Get(packet, CtorRef::Packet, 1) => Some((named(code, packet)?.0, true)),
        _ => None,
    }
}
