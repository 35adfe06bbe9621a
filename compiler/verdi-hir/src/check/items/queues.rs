//! The error about claims on the order of packets under a network that keeps no order.

use crate::check::Checker;
use crate::hir::{Check, CheckOrigin, ClaimKind, Expr, ExprKind};
use crate::visit::{TreeNode, preorder_with_calls};
use verdi_core::PacketStore;
use verdi_diagnostics::{Diagnostic, codes};

impl Checker<'_> {
    /// The error for a check that claims an invariant which reads `packets.queued()`, without queues.
    pub(crate) fn order_without_queues(&self, check: &Check) -> Option<Diagnostic> {
        // The check behind `verdic emit` has no clients, and is never searched.
        if check.origin == CheckOrigin::Implicit && check.clients.is_some() {
            return None;
        }
        let outermost = &self.program.systems[self.program.system_of(&check.subject)?];
        let (mut system, mut network) = (outermost, check.network?);
        // The invariants of a subject see the packets of the network that it is written for.
        while let Some((transformer, subject)) = system.transformed {
            network = self.program.transformers[transformer].from?;
            system = &self.program.systems[subject];
        }
        let network = &self.program.networks[network];
        if network.packets == PacketStore::Fifo || !check.ordered.is_empty() {
            return None;
        }

        let kinds = || check.claims.iter().map(|claim| &claim.kind);
        let claims_all = !kinds().any(|it| matches!(it, ClaimKind::Holds(_) | ClaimKind::Violates(_)));
        let mut queued = None;
        for (_, property, code) in outermost.members.safety_properties() {
            if claims_all || kinds().any(|it| matches!(it, ClaimKind::Holds(held) if *held == property)) {
                preorder_with_calls(&self.program, [&code.body], |it| {
                    if let TreeNode::Expr(Expr { kind: ExprKind::Queued(_), span, .. }) = it {
                        queued = Some(*span);
                    }
                });
            }
        }

        let message = format!("`{}` has no queues, so this order of packets is arbitrary", network.name);
        let note = format!(
            "check \"{}\" under a network such as `sync`, use `in_order`, or name its other properties with `holds`",
            check.title
        );
        Some(Diagnostic::error(codes::V0613, queued?, message).note(note))
    }
}
