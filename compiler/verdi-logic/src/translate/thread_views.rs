//! The elements of `threads(…)`, `t.requests()` and `t.answers()`, for a quantifier or a loop.
//!
//! They are the parts that these lists would have. The lists are not made, because their lengths and orders
//! take most of the time of translating an invariant about threads. The compiler writes the functions of a
//! view, and they have neither effects nor a `return`.

use super::Translator;
use crate::logic::Term;
use crate::value::Part;
use verdi_core::Op;
use verdi_hir::hir::{Condition, Expr, ExprKind, FnId, FnRole};

impl Translator<'_> {
    pub(super) fn is_thread_view(&self, id: FnId) -> bool {
        let program = self.problem.program;
        program.fns[id].role == FnRole::ThreadPackets || program.thread_views.iter().any(|it| it.list == id)
    }

    /// The [elements](Self::elements) of the list that a function of a view returns.
    pub(super) fn elements_of_view(&mut self, id: FnId, args: &[Expr], counted: bool) -> Vec<Part> {
        let program = self.problem.program;
        let code = &program.fns[id].code;
        let args = self.exprs(args);

        let outer = std::mem::replace(&mut self.sees_calls, true);
        let mut parts = self.in_frame(code, args, Vec::new(), |this| this.listed_by(&code.body, counted));
        self.sees_calls = outer;

        parts.retain(|part| part.guard != Term::FALSE);
        parts
    }

    fn listed_by(&mut self, list: &Expr, counted: bool) -> Vec<Part> {
        match &list.kind {
            ExprKind::Comprehension(element, clauses) => {
                self.draw(clauses, counted, &|this| this.expr(element))
            }
            ExprKind::Op(Op::ListConcat, lists) => {
                lists.iter().flat_map(|list| self.listed_by(list, counted)).collect()
            }
            ExprKind::If(Condition::Expr(test), yes, Some(no)) => {
                let holds = self.test(test);
                let mut parts = Vec::new();
                for (condition, branch) in [(holds, yes), (!holds, no)] {
                    let own = self.when(condition, |this| this.listed_by(branch, counted));
                    parts.extend(own.iter().map(|part| part.only_if(condition)));
                }
                parts
            }
            _ => self.elements(list, counted),
        }
    }
}
