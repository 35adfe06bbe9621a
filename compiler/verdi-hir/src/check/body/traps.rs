//! Warnings about code that is valid, but means something else in the language from which it was copied.

use super::{BodyChecker, Context};
use crate::check::Role;
use crate::hir::{Expr, ExprKind, Pattern, PatternKind, Stmt, StmtKind, Ty};
use crate::visit::{TreeNode, preorder};
use verdi_core::Op;
use verdi_diagnostics::{Diagnostic, Span, codes};

impl BodyChecker<'_, '_> {
    pub(super) fn report_traps(&mut self, code: &Expr) {
        let text = self.checker.sources[self.env.module].text;
        let mut found = Vec::new();
        preorder(code, |node| match node {
            TreeNode::Expr(expr) => {
                found.extend(self.floor_division(expr, text));
                found.extend(self.interpolation(expr));
                found.extend(self.lone_key(expr, code.span));
                found.extend(short_range(expr, text, 1));
                found.extend(implication_in_exists(expr, text));
                if let ExprKind::Choose(rows) = &expr.kind
                    && let ExprKind::Comprehension(_, clauses) = &rows.kind
                {
                    found.extend(
                        clauses.binders.iter().filter_map(|(_, values)| short_range(values, text, 0)),
                    );
                }
            }
            TreeNode::Stmt(Stmt { kind: StmtKind::For(pattern, values, _), .. }) => {
                found.extend(count_from_one(pattern, values, text));
            }
            _ => {}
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
        let comment = slashes.strip_prefix("//")?.lines().next()?.split("//").next()?.split('#').next()?;

        let is_operand = |operand: &str| {
            let word = operand.trim_matches([' ', '\t', '(', ')']);
            let name = word.split(['.', '(']).next().unwrap_or_default();
            !word.contains(' ')
                && (word.parse::<u64>().is_ok() || word.ends_with(".len") || self.has_value(name))
        };
        // A name of the line, or a number in parentheses, may only say what the line is about.
        let is_label = text.get(..expr.span.end as usize)?.lines().next_back()?.contains(comment.trim())
            || comment.trim_start().starts_with('(') && !comment.contains(['+', '-', '*', '/']);
        let is_number = comment.trim_start().starts_with(|c: char| c.is_ascii_digit());
        if !comment.split(['+', '-', '*', '/', '%']).all(is_operand) || is_label && !is_number {
            return None;
        }

        let start = (text.len() - slashes.len()) as u32;
        let span = Span { start, end: start + "//".len() as u32, ..expr.span };
        let warning = Diagnostic::warning(codes::V0615, span, "`//` begins a comment, and does not divide");
        let warning = warning.note("if it is meant as a comment, add a word to it");
        Some(warning.fix("to divide and round towards zero, write `/`", span, "/"))
    }

    /// `"lock:{user}"`, `"lock:$user"` and `"lock:%d"`.
    fn interpolation(&self, expr: &Expr) -> Option<Diagnostic> {
        let ExprKind::Str(text) = &expr.kind else { return None };
        let is_in_name = |sign: char| sign.is_alphanumeric() || sign == '_';
        let mut names = text.split(['{', '$']).skip(1).filter_map(|rest| {
            let (name, after) = rest.split_at(rest.find(|sign| !is_in_name(sign)).unwrap_or(rest.len()));
            (!after.starts_with(':') && self.has_value(name)).then_some(name)
        });
        let has_format = text
            .split('%')
            .skip(1)
            .any(|rest| rest.strip_prefix(['d', 's']).is_some_and(|after| !after.starts_with(is_in_name)));
        let name = names.next().or(has_format.then_some("id"))?;

        let message = "strings are not interpolated, so this is always the same text";
        let note = format!(
            "use `{name}` itself as the key, a tuple such as `(\"lock\", {name})`, or a constructor such as `Lock({name})`"
        );
        let warning = Diagnostic::warning(codes::V0616, expr.span, message).note(note);
        Some(warning.note("to keep it as plain text, split it with `++`, as in `\"{\" ++ \"id}\"`"))
    }

    /// A property looks up a text that nothing else in the program has. `property` is its source.
    fn lone_key(&self, expr: &Expr, property: Span) -> Option<Diagnostic> {
        let ExprKind::Op(Op::MapGet | Op::MapGetOr, operands) = &expr.kind else {
            return None;
        };
        let (ExprKind::NodeField(..), ExprKind::Str(text)) = (&operands[0].kind, &operands[1].kind) else {
            return None;
        };
        let literal = self.checker.source_of(operands[1].span);
        let sources = || self.checker.sources.iter().filter(|it| it.role == Role::User);
        let count: usize = sources().map(|it| it.text.matches(literal).count()).sum();
        let is_lone =
            literal.starts_with('"') && count == self.checker.source_of(property).matches(literal).count();
        let joins_texts = || sources().any(|it| it.text.contains("++"));
        (is_lone && self.env.context == Context::World && !joins_texts()).then(|| {
            Diagnostic::warning(codes::V0619, operands[1].span, format!("nothing else has the key {text:?}"))
                .note("the map never has this entry, so the property does not test it. Write the key that the handlers use")
        })
    }
}

/// The ends of a range that is written with `..`.
fn ends<'e>(range: &'e Expr, text: &str) -> Option<(&'e Expr, &'e Expr)> {
    let ExprKind::Op(Op::Range, ends) = &range.kind else { return None };
    text.get(range.span.start as usize..range.span.end as usize)?.contains("..").then(|| (&ends[0], &ends[1]))
}

/// `1..2`, which has two elements in TLA+. The range begins at `least` or later.
fn short_range(range: &Expr, text: &str, least: i64) -> Option<Diagnostic> {
    let (Expr { kind: ExprKind::Int(from), .. }, Expr { kind: ExprKind::Int(to), .. }) = ends(range, text)?
    else {
        return None;
    };
    if *from < least || !matches!(to.checked_sub(*from), Some(0 | 1)) || *to == 0 {
        return None;
    }

    let fixed = format!("{from}..={to}");
    let has = if from == to { "is empty".to_owned() } else { format!("has only {from}") };
    let warning = Diagnostic::warning(codes::V0617, range.span, format!("`{from}..{to}` {has}"));
    let warning = warning.note(format!("a range excludes its end; for one value, write `[{from}]`"));
    Some(warning.fix(format!("to include {to}, write `{fixed}`"), range.span, fixed))
}

/// `for _ in 1..retries`. If only the number of rounds matters, a loop has no reason to begin at 1.
fn count_from_one(pattern: &Pattern, range: &Expr, text: &str) -> Option<Diagnostic> {
    let (from, to) = ends(range, text)?;
    let is_named = matches!(to.kind, ExprKind::Param(_) | ExprKind::Call(..) | ExprKind::Int(3..));
    if !matches!((&pattern.kind, &from.kind), (PatternKind::Wildcard, ExprKind::Int(1))) || !is_named {
        return None;
    }

    let end = text.get(to.span.start as usize..to.span.end as usize)?;
    let warning =
        Diagnostic::warning(codes::V0617, range.span, format!("this loop has one round less than `{end}`"));
    let warning = warning.note(format!("a range excludes its end. If that is meant, write `0..{end} - 1`"));
    Some(warning.fix(format!("write `0..{end}`"), from.span, "0"))
}

/// `exists t in Task: t.running ==> t.leased`.
fn implication_in_exists(expr: &Expr, text: &str) -> Option<Diagnostic> {
    let ExprKind::Quantifier(false, clauses, body) = &expr.kind else { return None };
    let ExprKind::Implies(premise, _) = &body.kind else { return None };
    let word = Span { end: expr.span.start + "exists".len() as u32, ..expr.span };
    if text.get(word.start as usize..word.end as usize)? != "exists" {
        return None;
    }

    // A left side without the variable is the same for all values.
    let mut bound = Vec::new();
    for (pattern, _) in &clauses.binders {
        preorder(pattern, |node| {
            if let TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) = node {
                bound.push(*local);
            }
        });
    }
    let mut varies = false;
    preorder(&**premise, |node| {
        varies |=
            matches!(node, TreeNode::Expr(Expr { kind: ExprKind::Local(it), .. }) if bound.contains(it));
    });

    let message = "this `exists` is true as soon as the left side of `==>` is false for one value";
    let warning = Diagnostic::warning(codes::V0618, word, message)
        .also(premise.span, "the left side")
        .note("if one value must satisfy both sides, write `&&` instead of `==>`")
        .note("if the `==>` follows the whole `exists`, write `(exists …) ==> …`");
    varies.then(|| warning.fix("if it is a claim about every value, write `forall`", word, "forall"))
}
