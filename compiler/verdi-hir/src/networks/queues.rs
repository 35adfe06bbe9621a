//! Claims on the order of packets under a network that keeps no order.

use crate::hir::{Check, ClaimKind, Expr, ExprKind, NetworkId, Program, PropertyRef};
use crate::visit::{TreeNode, preorder_with_calls};
use smol_str::SmolStr;
use verdi_core::{PacketStore, Span};

/// An invariant or monitor that a check claims, and that reads `packets.queued()` without queues.
#[derive(Clone, Debug)]
pub struct UnorderedClaim {
    /// The property.
    pub property: PropertyRef,
    /// Its name.
    pub name: SmolStr,
    /// Where it reads the order.
    pub span: Span,
    /// The network whose packets it sees. For a subject, that is the one which its transformer provides.
    pub network: NetworkId,
}

/// The claims of a check that mean nothing under a network.
pub fn unordered_claims(program: &Program, check: &Check, mut network: NetworkId) -> Vec<UnorderedClaim> {
    let Some(outermost) = program.system_of(&check.subject) else { return Vec::new() };
    let mut system = outermost;
    while let Some((transformer, subject)) = program.systems[system].transformed {
        let Some(from) = program.transformers[transformer].from else { return Vec::new() };
        network = from;
        system = subject;
    }
    if program.networks[network].packets == PacketStore::Fifo || !check.ordered.is_empty() {
        return Vec::new();
    }

    let mut found = Vec::new();
    for (name, property, code) in program.systems[outermost].members.safety_properties() {
        let mut kinds = check.claims.iter().map(|claim| &claim.kind);
        if check.names_properties()
            && !kinds.any(|it| matches!(it, ClaimKind::Holds(held) if *held == property))
        {
            continue;
        }

        let mut queued = None;
        preorder_with_calls(program, [&code.body], |it| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Queued(_), span, .. }) = it {
                queued = Some(*span);
            }
        });
        found.extend(queued.map(|span| UnorderedClaim { property, name: name.clone(), span, network }));
    }
    found
}
