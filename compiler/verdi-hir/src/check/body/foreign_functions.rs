//! Corrections for functions as other languages write and use them: `x => e`, and `xs.map(fn(x) { e })`.

use super::BodyChecker;
use super::build::error;
use super::effects::EffectFree;
use super::taint::Taint;
use crate::hir::{Expr, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The note for a function that is passed to a method, if no correction is known.
pub(super) const METHOD_NOTE: &str = "no method takes a function: use a comprehension, such as `[x + 1 for x in xs if x > 0]`, or a `for` loop";

/// Whether an expression is a function literal, of Verdi or of another language.
pub(super) fn is_literal(e: &ast::Expr) -> bool {
    matches!(e.kind, ast::ExprKind::Lambda(..) | ast::ExprKind::Function(_))
}

impl BodyChecker<'_, '_> {
    /// Reports `x => e`, `(a, b) => e` or `|x| e` as the argument for a parameter with a function type.
    pub(crate) fn foreign_lambda(&mut self, e: &ast::Expr) -> Expr {
        let ast::ExprKind::Lambda(params, _, body) = &e.kind else { return self.function_as_value(e) };
        let params = self.checker.text_of(*params);
        let head = if params.starts_with('(') { format!("fn{params}") } else { format!("fn({params})") };

        // The body keeps its lines, which may end statements and comments.
        let source = self.checker.sources.iter().find(|source| source.file == e.span.file);
        let range = body.span.start as usize..body.span.end as usize;
        let text = source.and_then(|source| source.text.get(range)).unwrap_or_default();
        let fixed = match body.kind {
            ast::ExprKind::Block(_) => format!("{head} {text}"),
            _ => format!("{head} {{ {text} }}"),
        };

        let help = if fixed.contains('\n') {
            format!("write `{head} {{ … }}`")
        } else {
            format!("write `{fixed}`")
        };
        let report = Diagnostic::error(codes::V0119, e.span, "a function literal is written with `fn`");
        self.report(report.fix(help, e.span, fixed));
        error(e.span)
    }

    /// Reports `x => e` where no function is expected.
    pub(crate) fn function_as_value(&mut self, e: &ast::Expr) -> Expr {
        let note = "only a parameter with a function type takes one; implication is written `==>`";
        self.report(Diagnostic::error(codes::V0118, e.span, "a function cannot be passed here").note(note));
        error(e.span)
    }

    /// Checks a literal that is passed to a method of such a receiver. Returns its parameters as a pattern,
    /// and the place of its body, if a comprehension can be made of them.
    pub(super) fn literal_for_method(&mut self, receiver: &Ty, e: &ast::Expr) -> Option<(String, Span)> {
        let element = |params: usize| match receiver {
            Ty::List(element) | Ty::Set(element) if params == 1 => element.as_ref().clone(),
            _ => Ty::Error,
        };
        match &e.kind {
            ast::ExprKind::Lambda(params, names, body) => {
                let params = self.checker.text_of(*params).to_string();
                if let ast::ExprKind::Block(block) = &body.kind {
                    return Some((params, only_result(block).map_or(body.span, |result| result.span)));
                }

                self.check_body_for_method(body, |b| {
                    for name in names {
                        b.declare(name, element(names.len()), false);
                    }
                });
                Some((params, body.span))
            }
            ast::ExprKind::Function(literal) => {
                let body = only_result(&literal.body)?;
                self.check_body_for_method(body, |b| {
                    for (pattern, _) in &literal.params {
                        b.bind_pattern(pattern, &element(literal.params.len()), Taint::default());
                    }
                });

                let texts =
                    literal.params.iter().map(|(pattern, _)| self.checker.text_of(pattern.span).to_string());
                let params = texts.collect::<Vec<String>>().join(", ");
                Some((if literal.params.len() == 1 { params } else { format!("({params})") }, body.span))
            }
            _ => None,
        }
    }

    fn check_body_for_method(&mut self, body: &ast::Expr, declare_params: impl FnOnce(&mut Self)) {
        self.scoped(|b| {
            declare_params(b);
            b.without_effects(EffectFree::Literal, |b| b.expr(body, None));
        });
    }
}

/// The value of a block that has no statements.
fn only_result(block: &ast::Block) -> Option<&ast::Expr> {
    block.result.as_deref().filter(|_| block.stmts.is_empty())
}
