//! Warnings about code that is valid, but means something else in the language from which it was copied.

use super::BodyChecker;
use crate::hir::{Expr, ExprKind, Ty};
use crate::visit::{TreeNode, preorder};
use verdi_core::Op;
use verdi_diagnostics::{Diagnostic, Span, codes};

impl BodyChecker<'_, '_> {
    pub(super) fn report_traps(&mut self, code: &Expr) {
        let text = self.checker.sources[self.env.module].text;
        let mut found = Vec::new();
        preorder(code, |node| {
            let TreeNode::Expr(expr) = node else { return };
            found.extend(self.floor_division(expr, text));
            found.extend(self.interpolation(expr));
            found.extend(short_range(expr, text));
            found.extend(implication_in_exists(expr, text));
        });
        found.dedup_by_key(|it| it.primary.span);
        self.checker.diagnostics.extend(found);
    }

    /// Whether a value of this name is declared in the body, or can be read from it.
    fn has_value(&self, name: &str) -> bool {
        name == "self" || self.locals.values().any(|it| it.name == name) || self.outer_value(name).is_some()
    }

    /// `members // 2`. After a literal, such a comment explains the number.
    fn floor_division(&self, expr: &Expr, text: &str) -> Option<Diagnostic> {
        if expr.ty != Ty::Int || matches!(expr.kind, ExprKind::Int(_)) {
            return None;
        }
        let rest = text.get(expr.span.end as usize..)?;
        let slashes = rest.trim_start_matches([' ', '\t', ')']);
        let comment = slashes.strip_prefix("//")?.lines().next()?;

        let is_operand = |operand: &str| {
            let word = operand.trim_matches([' ', '\t', '(', ')']);
            let name = word.split(['.', '(']).next().unwrap_or_default();
            !word.contains(' ') && (word.parse::<u64>().is_ok() || self.has_value(name))
        };
        // A name alone may only say what the line is about.
        let is_label = text.get(..expr.span.end as usize)?.lines().next_back()?.contains(comment.trim());
        let is_number = comment.trim_start().starts_with(|c: char| c.is_ascii_digit());
        if !comment.split(['+', '-', '*', '/', '%']).all(is_operand) || is_label && !is_number {
            return None;
        }

        let start = (text.len() - slashes.len()) as u32;
        let span = Span { start, end: start + "//".len() as u32, ..expr.span };
        let warning = Diagnostic::warning(codes::V0615, span, "`//` begins a comment, and does not divide");
        Some(warning.fix("to divide and round towards zero, write `/`", span, "/"))
    }

    /// `"lock:{user}"` and `"lock:${user}"`.
    fn interpolation(&self, expr: &Expr) -> Option<Diagnostic> {
        let ExprKind::Str(text) = &expr.kind else { return None };
        let mut holes = text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
        let hole = holes.find(|hole| self.has_value(hole.split(['.', '[']).next().unwrap_or_default()))?;

        let message = format!("`{{{hole}}}` is plain text here, so this string is always the same");
        let note = format!(
            "use `{hole}` itself as the key, a tuple such as `(\"lock\", {hole})`, or a constructor such as `Lock({hole})`"
        );
        Some(Diagnostic::warning(codes::V0616, expr.span, message).note(note))
    }
}

/// `1..2`, which has two elements in TLA+.
fn short_range(expr: &Expr, text: &str) -> Option<Diagnostic> {
    let ExprKind::Op(Op::Range, ends) = &expr.kind else { return None };
    let [Expr { kind: ExprKind::Int(from), .. }, Expr { kind: ExprKind::Int(to), .. }] = ends.as_slice()
    else {
        return None;
    };
    let is_written = text.get(expr.span.start as usize..expr.span.end as usize)?.contains("..");
    if *from == 0 || from.checked_add(1) != Some(*to) || !is_written {
        return None;
    }

    let fixed = format!("{from}..={to}");
    let warning = Diagnostic::warning(codes::V0617, expr.span, format!("`{from}..{to}` has only {from}"));
    let warning = warning.note(format!("a range excludes its end; for one value, write `[{from}]`"));
    Some(warning.fix(format!("to include {to}, write `{fixed}`"), expr.span, fixed))
}

/// `exists t in Task: t.running ==> t.leased`.
fn implication_in_exists(expr: &Expr, text: &str) -> Option<Diagnostic> {
    let ExprKind::Quantifier(false, _, body) = &expr.kind else { return None };
    let ExprKind::Implies(premise, _) = &body.kind else { return None };
    let word = Span { end: expr.span.start + "exists".len() as u32, ..expr.span };
    if text.get(word.start as usize..word.end as usize)? != "exists" {
        return None;
    }

    let message = "this `exists` is true as soon as the left side of `==>` is false for one value";
    let warning = Diagnostic::warning(codes::V0618, word, message)
        .also(premise.span, "the left side")
        .note("if one value must satisfy both sides, write `&&` instead of `==>`")
        .note("if the `==>` follows the whole `exists`, write `(exists …) ==> …`");
    Some(warning.fix("if it is a claim about every value, write `forall`", word, "forall"))
}
