//! What is noted of a step of a transformed system: where handlers call those of the subject, what they do with the effects, and
//! which packets come and go.

use super::{Evaluator, Result};
use crate::bit::Bit;
use crate::value::Value;
use verdi_core::Span;
use verdi_hir::hir::{Effect, EventClass, Expr, Stmt};

/// What was noted while a step was evaluated.
#[derive(Default)]
pub(crate) struct SubjectUse {
    pub(crate) calls: Vec<Call>,
    pub(crate) loops: Vec<Loop>,
    pub(crate) copies: Vec<CopyChange>,
    /// The number of loops before the current event.
    loops_before: usize,
}

/// A call of the subject's handlers.
pub(crate) struct Call {
    pub(crate) when: Bit,
    pub(crate) class: EventClass,
    pub(crate) args: Vec<Value>,
}

/// A loop over effects of the subject.
pub(crate) struct Loop {
    pub(crate) when: Bit,
    /// The field of `S.Effects`.
    pub(crate) field: u32,
}

/// One more copy of a packet, or one less.
pub(crate) struct CopyChange {
    /// The position of the packet.
    pub(crate) position: usize,
    pub(crate) adds: bool,
    pub(crate) when: Bit,
}

impl SubjectUse {
    pub(crate) fn copy_changes(&mut self, position: usize, adds: bool, when: Bit) {
        self.copies.push(CopyChange { position, adds, when });
    }

    pub(crate) fn begin_event(&mut self) {
        self.loops_before = self.loops.len();
    }
}

impl Evaluator<'_> {
    /// `inner.message(…)` and the like.
    pub(crate) fn call_subject(&mut self, class: EventClass, args: &[Expr]) -> Result<Value> {
        let args = args.iter().map(|arg| self.expr(arg)).collect::<Result<_>>()?;
        self.subject.calls.push(Call { when: self.path, class, args });
        Ok(Value::Bool(Bit::TRUE))
    }

    /// A loop over effects. Its body is a handler of its own, which runs once for each.
    pub(crate) fn take_effects(&mut self, field: u32) {
        self.subject.loops.push(Loop { when: self.path, field });
    }

    /// The bodies of loops over effects run after the handler. So after the first of them, it may neither read nor change anything.
    pub(crate) fn refuse_after_effects(&mut self, span: Span) -> Result<()> {
        for position in self.subject.loops_before..self.subject.loops.len() {
            if self.circuit.and(self.subject.loops[position].when, self.path) != Bit::FALSE {
                return self.refuse(span, "the state after a loop over effects of the subject");
            }
        }
        Ok(())
    }
}

/// Whether a statement changes more than variables.
pub(crate) fn changes_world(stmt: &Stmt) -> bool {
    matches!(stmt.kind.effect(), Effect::State | Effect::Send(..) | Effect::Timer)
}
