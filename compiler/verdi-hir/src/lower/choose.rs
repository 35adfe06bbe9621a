//! Choices, including the choice of the wait that `resume` ends.
//!
//! HIR lists the waits whose conditions are true, and chooses one. A runtime error in one condition would
//! then stop all threads of the node. So if a condition may fail, Core chooses among all waits, and tests
//! only the chosen one. Both forms have the same steps in a state where no condition fails.
//!
//! Proofs cover both forms: they never exclude a step because of an error inside a comprehension.

use super::function::FunctionBuilder;
use crate::hir::{Expr, ExprKind, Pattern};
use verdi_core::reduce::may_fault;
use verdi_core::{Block, FuncId, FunctionRole, Op, Operand, Rvalue, Stmt, Ty};

impl<'a> FunctionBuilder<'_, 'a> {
    /// Lowers `choice`, which chooses an element of `list`.
    pub(super) fn choose(&mut self, choice: &'a Expr, list: &'a Expr) -> Operand {
        let mut candidates = None;
        let listing = self.block(|builder| candidates = Some(builder.expr(list)));
        let Some(candidates) = candidates else { unreachable!("the block was written") };

        if !self.lowering.tests_all_conditions
            && self.calls_fallible_condition(&listing)
            && let ExprKind::Comprehension(_, clauses) = &list.kind
            && let ([waits], Some(is_ready)) = (clauses.binders.as_slice(), &clauses.filter)
        {
            return self.choose_wait_then_test(choice, waits, is_ready);
        }

        for stmt in listing.stmts {
            self.emit(stmt.span, stmt.kind);
        }
        let ty = self.ty(&choice.ty);
        self.assign(choice.span, ty, Rvalue::Choose(candidates))
    }

    /// Whether a block tests the condition of an `await until` that may have a runtime error. The
    /// library's conditions have none, although the analysis cannot show that.
    fn calls_fallible_condition(&self, block: &Block) -> bool {
        let program = &self.lowering.core;
        let is_condition = |func: &FuncId| {
            let function = &program.functions[*func];
            function.role == FunctionRole::WaitCondition
                && !self.lowering.hir.library_files.contains(&function.span.file)
        };
        block.walk().filter_map(Stmt::callee).filter(is_condition).any(|func| may_fault(program, func))
    }

    /// Chooses any ticket of the map `waits`, and disables the step unless its entry passes `is_ready`.
    fn choose_wait_then_test(
        &mut self,
        choice: &'a Expr,
        (pattern, waits): &'a (Pattern, Expr),
        is_ready: &'a Expr,
    ) -> Operand {
        let span = choice.span;
        let waits = self.expr(waits);
        let Ty::Map(ticket_ty, wait_ty) = *self.lowering.core.types.get(self.operand_ty(waits)) else {
            unreachable!("a node keeps its waits in a map")
        };

        let set_ty = self.lowering.core.types.intern(Ty::Set(ticket_ty));
        let list_ty = self.lowering.list_of(ticket_ty);
        let tickets = self.assign(span, set_ty, Rvalue::Op(Op::MapKeys, vec![waits]));
        let tickets = self.assign(span, list_ty, Rvalue::Op(Op::SetToList, vec![tickets]));
        let ticket = self.assign(span, ticket_ty, Rvalue::Choose(tickets));

        let entry_ty = self.ty(&pattern.ty);
        let wait = self.assign(span, wait_ty, Rvalue::Op(Op::MapIndex, vec![waits, ticket]));
        let entry = self.assign(span, entry_ty, Rvalue::Make(0, vec![ticket, wait]));
        self.pattern(pattern, entry, None);

        let is_ready = self.expr(is_ready);
        self.unless(span, is_ready, |builder| builder.disable_step(span));
        ticket
    }
}
