//! The test of `S.reads` in every run of a model. Transformers discard the state after a read, and their proofs assume that
//! nothing is lost by that.

use super::function::FunctionBuilder;
use crate::hir::FnId;
use verdi_core::{Context, Op, Operand, Rvalue, Span, StmtKind};

const CHANGED_BY_READ: &str =
    "an input that `S.reads` calls a read has changed the state of the machine; this is a bug in verdic";

impl FunctionBuilder<'_, '_> {
    /// After a call of `S.apply`, asserts that a read has left the state unchanged. Other calls get no code.
    pub(super) fn confirm_reads(&mut self, span: Span, callee: FnId, args: &[Operand], result: Operand) {
        let &[before, input, _caller] = args else { return };
        // An assertion in a property would keep reductions from being used.
        if self.context == Context::World {
            return;
        }

        let program = self.lowering.hir;
        let bool = self.lowering.core.special.bool;
        for &read in &program.fns[callee].read_inputs {
            let is_read = self.assign(span, bool, Rvalue::Is(input, read));
            self.when(span, is_read, |builder| {
                let after = builder.assign(span, builder.operand_ty(before), Rvalue::Get(result, 0, 0));
                let is_unchanged = builder.assign(span, bool, Rvalue::Op(Op::Eq, vec![before, after]));
                builder.emit(span, StmtKind::Assert(is_unchanged, CHANGED_BY_READ.into()));
            });
        }
    }
}
