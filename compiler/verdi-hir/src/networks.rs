//! What the text of a network says about halted nodes, crashed nodes and the order of packets.
//!
//! A command may replace the network of a check, so these questions are asked when the check runs.

mod down_nodes;
mod downtime;
mod halting;
mod queues;

pub(crate) use downtime::Downtime;
pub use halting::unrestricted_resume;
pub use queues::{UnorderedClaim, unordered_claims};

use crate::hir::{
    Code, Effect, Expr, ExprKind, FiredEvent, NetVar, Network, Place, PlaceRoot, Rule, Stmt, StmtKind,
};
use crate::visit::{TreeNode, preorder};

impl Network {
    /// Whether some rule crashes nodes.
    pub(crate) fn has_crashes(&self) -> bool {
        self.rules.iter().any(|rule| fires(rule, FiredEvent::Crash))
    }
}

impl Rule {
    /// Whether it draws a packet, and does nothing but add a copy of it.
    pub fn only_copies(&self) -> bool {
        let ExprKind::Block(stmts, None) = &self.body.body.kind else { return false };
        let [Stmt { kind: StmtKind::AddPacket(packet), .. }] = stmts.as_slice() else { return false };
        matches!((&packet.kind, self.body.params.as_slice()), (ExprKind::Local(it), [drawn]) if it == drawn)
    }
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
