//! `on call … from n: Kind`: a request from a node of another kind is a runtime error.
//!
//! The type checker lets only that kind make the call. But a transformer can give its subject any sender, and
//! a network can make packets. The handler would then store a node whose kind lacks the fields that others
//! read.

use super::function::FunctionBuilder;
use crate::hir::{Call, KindId};
use smol_str::format_smolstr;
use verdi_core::{Context, Operand, Rvalue, StmtKind};

impl FunctionBuilder<'_, '_> {
    /// Asserts that a message for the innermost system is no request from the wrong kind.
    pub(super) fn assert_caller(&mut self, source: Operand, message: Operand) {
        let lowering = &*self.lowering;
        // No packet is forged where tickets are released, and an emitted node has no such test.
        if lowering.core.calls.is_some() || lowering.keeps_requests {
            return;
        }
        let Context::Node(server) = self.context else { return };
        let members = &lowering.hir.systems[crate::innermost(lowering.hir, lowering.system)].members;
        let bool = lowering.core.special.bool;

        for (position, Call { kind, asker, span, request, .. }) in (0..).zip(&members.calls) {
            let Some(asker) = asker.filter(|_| self.wrapping_kind(*kind) == Some(server)) else { continue };
            let Some(allowed) = self.wrapping_kind(asker) else { continue };

            let is_request =
                self.assign(*span, bool, Rvalue::Is(message, members.first_request() + 2 * position));
            self.when(*span, is_request, |builder| {
                let is_allowed = builder.assign(*span, bool, Rvalue::NodeIs(source, allowed));
                let reason =
                    format_smolstr!("only `{}` can call `{}`", members.kinds[asker].name, request.name);
                builder.emit(*span, StmtKind::Assert(is_allowed, reason));
            });
        }
    }

    /// The kind that a kind of the innermost system has become.
    fn wrapping_kind(&self, innermost: KindId) -> Option<KindId> {
        let hir = self.lowering.hir;
        self.lowering.members().kinds.keys().find(|outermost| {
            let mut system = self.lowering.system;
            let mut kind = Some(*outermost);
            while let Some((_, subject)) = hir.systems[system].transformed {
                kind = kind.and_then(|kind| hir.origin_of_kind(system, kind)?.1);
                system = subject;
            }
            kind == Some(innermost)
        })
    }
}
