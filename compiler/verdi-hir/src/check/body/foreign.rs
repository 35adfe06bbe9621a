//! Corrections for code that is written as in another language. The words are in `foreign_words`.

use super::BodyChecker;
use super::build::error;
use super::expr::ValueUse;
use super::foreign_functions::{METHOD_NOTE, is_literal};
use super::foreign_words::{self, Operands};
use super::place::error_stmt;
use crate::hir::{Expr, StmtKind, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// A reported expression, and its correction.
pub(crate) struct Correction {
    pub(crate) span: Span,
    pub(crate) text: String,
    /// The position of the error among the diagnostics.
    pub(crate) report: usize,
}

impl BodyChecker<'_, '_> {
    /// The outermost constructor of a type, as `foreign_words` names it.
    pub(crate) fn form(&self, ty: &Ty) -> &'static str {
        match ty {
            Ty::List(_) => "List",
            Ty::Set(_) => "Set",
            Ty::Map(..) => "Map",
            Ty::Str => "string",
            Ty::Int => "int",
            Ty::Bool => "bool",
            Ty::Data(id, _) if Some(*id) == self.checker.program.builtin.option => "Option",
            Ty::Error => foreign_words::ANY_FORM,
            _ => "",
        }
    }

    /// The corrected text of an operand. If its own error was the last one, it is moved to `inner`, to become part of
    /// the error for the whole call.
    fn operand_text(&mut self, span: Span, inner: &mut Vec<Diagnostic>) -> String {
        let last = self.corrections.pop_if(|last| last.span == span);
        match last {
            Some(last) if last.report + 1 == self.checker.diagnostics.len() => {
                inner.extend(self.checker.diagnostics.pop());
                last.text
            }
            Some(last) => last.text,
            None => self.checker.text_of(span).into(),
        }
    }

    /// Reports a call with its correction, and returns an expression of the type that the corrected call would have.
    /// `first` is the receiver or the first argument, already checked; this checks the others.
    pub(crate) fn foreign_call(
        &mut self,
        mut report: Diagnostic,
        span: Span,
        name: &ast::Name,
        first: Option<&Expr>,
        rest: &[ast::Arg],
        is_function: bool,
    ) -> Expr {
        let mut inner = Vec::new();
        let mut texts: Vec<String> =
            first.map(|e| self.operand_text(e.span, &mut inner)).into_iter().collect();
        let ty = first.map_or(Ty::Error, |first| self.infer.shallow(&first.ty));
        let mut function = None;
        for arg in rest {
            if is_literal(&arg.value) {
                let Some((params, body)) = self.literal_for_method(&ty, &arg.value) else {
                    self.checker.diagnostics.extend(inner);
                    self.report(if is_function { report } else { report.note(METHOD_NOTE) });
                    return error(span);
                };
                function = Some((params, self.operand_text(body, &mut inner)));
            } else {
                self.expr(&arg.value, None);
                texts.push(self.operand_text(arg.value.span, &mut inner));
            }
        }
        let operands = Operands { texts, form: self.form(&ty), function };
        let template = foreign_words::template(&name.text, &operands)
            .or_else(|| foreign_words::collection_literal(&name.text).filter(|_| is_function));
        let Some(template) = template else {
            if let Some(note) = foreign_words::note(&name.text) {
                report.fix = None;
                report.notes = vec![note.to_owned()];
            }
            self.checker.diagnostics.extend(inner);
            self.report(report);
            return error(span);
        };
        for inner in inner {
            report = report.also(inner.primary.span, inner.message);
        }
        let text = foreign_words::fill(template, &operands);
        let text = if template.contains(' ') && !template.ends_with([')', ']']) && !self.stands_alone(span) {
            format!("({text})")
        } else {
            text
        };
        report.notes.clear();
        report = report.fix(format!("write `{text}`"), span, text.as_str());
        self.corrections.push(Correction { span, text, report: self.checker.diagnostics.len() });
        self.report(report);
        Expr { ty: meant_ty(template, &ty), ..error(span) }
    }

    /// Whether there is no operator next to an expression, so that its correction needs no parentheses.
    fn stands_alone(&self, span: Span) -> bool {
        let source = self.checker.sources.iter().find(|source| source.file == span.file);
        let Some((before, after)) = source.and_then(|source| {
            source.text.get(..span.start as usize).zip(source.text.get(span.end as usize..))
        }) else {
            return false;
        };
        let before = before.trim_end();
        let compares = ["==", "!=", "<=", ">="].iter().any(|sign| before.ends_with(sign));
        let after = after.trim_start_matches([' ', '\t']).chars().next();
        before.ends_with(['=', '(', ',', '[', '{', ':'])
            && !compares
            && after.is_none_or(|c| matches!(c, '\n' | '\r' | ')' | ',' | ']' | '}' | ';'))
    }

    /// A block, or `{ e }` written for a set where one is expected.
    pub(crate) fn braces(&mut self, span: Span, block: &ast::Block, hint: Option<&Ty>) -> Expr {
        if let Some(empty) = self.empty_braces(span, block, hint) {
            return empty;
        }
        let value = self.block(block, ValueUse::Used(hint));
        let (Some(Ty::Set(element)), Some(result), []) =
            (hint.map(|hint| self.infer.shallow(hint)), &block.result, block.stmts.as_slice())
        else {
            return value;
        };
        let ty = self.infer.shallow(&value.ty);
        if matches!(ty, Ty::Error | Ty::Infer(_) | Ty::Set(_)) || !self.infer.coerce(&ty, &element) {
            return value;
        }
        let fixed = format!("set[{}]", self.checker.text_of(result.span));
        let report = Diagnostic::error(codes::V0119, span, "braces contain statements, not elements");
        self.report(report.fix(format!("write `{fixed}`"), span, fixed));
        Expr { ty: Ty::Set(element), ..error(span) }
    }

    /// `{}` where a collection is expected.
    fn empty_braces(&mut self, span: Span, block: &ast::Block, hint: Option<&Ty>) -> Option<Expr> {
        let empty = match hint.map(|hint| self.infer.shallow(hint)) {
            Some(Ty::Map(..)) => "map[]",
            Some(Ty::Set(_)) => "set[]",
            Some(Ty::List(_)) => "[]",
            _ => return None,
        };
        if !block.stmts.is_empty() || block.result.is_some() {
            return None;
        }
        let report = Diagnostic::error(codes::V0119, span, "braces contain statements, not elements");
        self.report(report.fix(format!("write `{empty}`"), span, empty));
        Some(error(span))
    }

    /// Reports `n++` or `n--` before another line, which the parser has read as the second operand.
    pub(crate) fn counted(&mut self, e: &ast::Expr) -> bool {
        let ast::ExprKind::Binary(_, at, place, next) = &e.kind else { return false };
        let source = self.checker.sources.iter().find(|source| source.file == e.span.file);
        let after =
            source.and_then(|source| source.text.get(place.span.end as usize..next.span.end as usize));
        let sign = match after.and_then(|text| text.split_once('\n')).map(|(sign, _)| sign.trim_end()) {
            Some("++") => "+",
            Some("--") => "-",
            _ => return false,
        };
        let place = self.checker.text_of(place.span);
        let span = Span { end: at.start + 2, ..*at };
        let report =
            Diagnostic::error(codes::V0119, span, format!("`{sign}{sign}` does not change a variable"));
        self.report(report.fix(
            format!("write `{place} := {place} {sign} 1`"),
            span,
            format!(" := {place} {sign} 1"),
        ));
        true
    }

    /// Reports `place *= e`, or `+=` on a collection. `ty` is that of the place, whose errors follow so many diagnostics.
    pub(crate) fn foreign_assignment(
        &mut self,
        span: Span,
        (place, ty): (&ast::Expr, Option<Ty>),
        at: Span,
        e: &ast::Expr,
        before: usize,
    ) -> StmtKind {
        let value = self.expr(e, ty.as_ref());
        let sign = self.checker.text_of(at);
        let operator = sign.trim_end_matches('=');
        let operator = match (operator, &ty) {
            ("+", Some(Ty::List(_) | Ty::Str)) => "++",
            ("+", Some(Ty::Set(_))) => "|",
            _ => operator,
        };
        let shown = self.checker.text_of(place.span);
        // An error in the place has a correction of its own.
        let shown = if self.checker.diagnostics.len() > before {
            shown.trim_start_matches("self.").trim_start_matches("this.")
        } else {
            &shown
        };
        let mut value_text = self.checker.text_of(e.span).to_string();
        let element = matches!(&ty, Some(Ty::List(_) | Ty::Set(_)))
            && !matches!(self.infer.shallow(&value.ty), Ty::List(_) | Ty::Set(_) | Ty::Error);
        let composed = matches!(e.kind, ast::ExprKind::Binary(..) | ast::ExprKind::Is(..));
        let message = match sign.as_str() {
            "+=" => "`+=` only adds numbers".to_owned(),
            _ => format!("there is no `{sign}`: a new value is assigned with `:=`"),
        };
        let report = Diagnostic::error(codes::V0119, at, message);
        let whole = Span { start: place.span.end, ..span };
        if element {
            let set = matches!(ty, Some(Ty::Set(_)));
            value_text = if set { format!("set[{value_text}]") } else { format!("[{value_text}]") };
        } else if composed {
            value_text = format!("({value_text})");
        } else {
            let sign = place.span.after().to(at);
            self.report(report.fix(
                format!("write `{shown} := {shown} {operator} {value_text}`"),
                sign,
                format!(" := {shown} {operator}"),
            ));
            return error_stmt(span);
        }
        let fixed = format!(" := {shown} {operator} {value_text}");
        self.report(report.fix(format!("write `{shown}{fixed}`"), whole, fixed));
        error_stmt(span)
    }
}

/// The type of a corrected call, if the code around it may need it.
fn meant_ty(template: &str, first: &Ty) -> Ty {
    match (template, first) {
        ("$0" | "$[$x for $x in $0 if $e]", _) => first.clone(),
        ("$[$e for $x in $0]", Ty::Set(_)) => Ty::Set(Box::new(Ty::Error)),
        ("$[$e for $x in $0]", _) => Ty::List(Box::new(Ty::Error)),
        ("$0.len()" | "count($x in $0 if $e)" | "sum(x for x in $0)", _) => Ty::Int,
        ("exists $x in $0: $e" | "forall $x in $0: $e" | "$0.contains($1)" | "$0.is_empty()", _) => Ty::Bool,
        _ => Ty::Error,
    }
}
