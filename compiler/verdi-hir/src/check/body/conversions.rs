//! Advice for values that other languages convert silently: collections as conditions, and answers that may
//! be missing.

use super::BodyChecker;
use super::foreign_words::operand;
use crate::hir::{Expr, Ty};
use crate::known::services::{REPLY, TRANSACTION};
use verdi_diagnostics::{Diagnostic, Span};

impl BodyChecker<'_, '_> {
    /// Checks that a condition is a `bool`. `negation` is the whole `!e`, if the condition is its operand.
    pub(super) fn expect_condition(
        &mut self,
        expr: &Expr,
        negation: Option<Span>,
        what: std::fmt::Arguments<'_>,
    ) {
        if self.expect(expr, &Ty::Bool, what) {
            return;
        }

        let ty = self.infer.resolve(&expr.ty);
        let text = self.checker.text_of(expr.span);
        let [holds, fails] = match (self.form(&ty), &ty) {
            ("List" | "Set" | "Map" | "string", _) => {
                let is_empty = format!("{}.is_empty()", operand(&text));
                [format!("!{is_empty}"), is_empty]
            }
            ("Option", Ty::Data(_, parts)) if parts[0] == Ty::Bool => {
                [format!("{text} == Some(true)"), format!("{text} != Some(true)")]
            }
            ("Option", _) => [format!("{text} is Some(_)"), format!("{text} is None")],
            ("int", _) => [format!("{text} != 0"), format!("{text} == 0")],
            _ => return,
        };

        let (span, fixed) = negation.map_or((expr.span, holds), |whole| (whole, fails));
        if let Some(report) = self.checker.diagnostics.pop() {
            let report = Diagnostic { notes: Vec::new(), ..report };
            self.report(report.fix(format!("write `{fixed}`"), span, fixed));
        }
    }

    /// Whether a value of the `expected` type may be inside one of the type that was `found`.
    pub(super) fn wraps(&self, found: &Ty, expected: &Ty) -> bool {
        let Ty::Data(_, parts) = found else { return false };
        parts.first().is_some_and(|inner| inner == expected || self.wraps(inner, expected))
    }

    /// Adds how to get at a value, if it is in a `Reply` or an `Option`, or how to use a transaction. `span`
    /// is its source.
    pub(crate) fn with_unwrapping(&mut self, report: Diagnostic, ty: &Ty, span: Span) -> Diagnostic {
        let ty = self.infer.resolve(ty);
        let text = self.checker.text_of(span);
        let Ty::Data(id, parts) = &ty else { return report };
        let declared = &self.checker.program.types[*id];

        if declared.name == REPLY && self.checker.program.library_files.contains(&declared.span.file) {
            let (why, pattern) = match parts.first().map(|it| self.form(it)) {
                Some("Option") => {
                    ("the transaction may be aborted, and the row may be missing", "Ok(Some(n))")
                }
                _ => ("the transaction may be aborted", "Ok(n)"),
            };
            report.note(format!("{why}: write `let {pattern} = {text} else {{ … }}` first"))
        } else if declared.name == TRANSACTION {
            report.note(format!(
                "a transaction is an argument of the database's calls, as in `await Db.Commit({text})`"
            ))
        } else if self.form(&ty) == "Option" {
            report.note(format!(
                "it may be `None`: give a default with `{}.or(…)`, or write `let Some(x) = {text} else {{ … }}` first",
                operand(&text)
            ))
        } else {
            report
        }
    }
}
