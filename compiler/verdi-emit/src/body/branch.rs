//! Conditions, `if`, `match` and blocks.

use super::pattern::{ScrutineeKind, binds_whole, needs_tests};
use super::rust_expr::{Ownership, Precedence, RustExpr};
use super::uses::ReadSet;
use super::{Body, UNHANDLED};
use crate::forms::{Form, bound_variables, is_empty};
use proc_macro2::{Delimiter, TokenTree};
use std::fmt::Write;
use verdi_hir::hir::{Arm, Condition, Expr, ExprKind, Pattern, PatternKind, Stmt, StmtKind, Ty};

/// Collects the operands of `a && b && …`.
pub(super) fn terms<'a>(e: &'a Expr, into: &mut Vec<&'a Expr>) {
    if let ExprKind::And(a, b) = &e.kind {
        terms(a, into);
        terms(b, into);
    } else {
        into.push(e);
    }
}

/// The operand of a `match` or `if let`.
pub(super) struct Scrutinee {
    text: String,
    kind: ScrutineeKind,
}

impl<'a> Body<'_, 'a> {
    /// Emits a value to match. It is borrowed unless `inner`, the code that runs while its parts are bound, may change it. `whole` is
    /// whether a pattern binds a variable to the whole value.
    pub(super) fn scrutinee(&mut self, value: &'a Expr, whole: bool, inner: &[&'a Expr]) -> Scrutinee {
        let copy = self.emitter.is_copy(&value.ty);
        let read_set = ReadSet::of(value);
        let expr = self.expr(value);
        let changed = inner.iter().any(|inner| read_set.is_changed_by(inner, &self.emitter.procs));
        let scrutinee = |expr: &RustExpr, kind| Scrutinee { text: expr.scrutinee(), kind };
        if expr.ownership == Ownership::OptionalReference && !changed && !whole {
            return scrutinee(&expr, ScrutineeKind::OptionalReference);
        }
        if matches!(expr.ownership, Ownership::Owned | Ownership::OptionalReference)
            || copy
            || changed
            || expr.movable
        {
            let owned = self.own(expr, copy);
            return scrutinee(&owned, ScrutineeKind::Value);
        }
        self.borrowed_by_patterns.extend(read_set.locals());
        let text = match expr.ownership {
            Ownership::Reference => expr.before_block(Precedence::Compare),
            _ => format!("&{}", expr.operand(Precedence::Unary)),
        };
        Scrutinee { text, kind: ScrutineeKind::Reference }
    }

    /// The terms of a condition, and whether any of them binds variables.
    pub(super) fn tests(&mut self, e: &'a Expr) -> (Vec<String>, bool) {
        let mut all = Vec::new();
        terms(e, &mut all);
        let all: Vec<String> = all.iter().map(|term| self.term(term)).collect();
        let binds = all.iter().any(|term| term.starts_with("let "));
        (all, binds)
    }

    /// Emits code whose patterns borrow variables only until its end.
    pub(super) fn in_pattern_scope<T>(&mut self, emit: impl FnOnce(&mut Self) -> T) -> T {
        let len = self.borrowed_by_patterns.len();
        let emitted = emit(self);
        self.borrowed_by_patterns.truncate(len);
        emitted
    }

    /// A term of a condition: an expression, or a `let`.
    pub(super) fn term(&mut self, e: &'a Expr) -> String {
        if let ExprKind::Is(value, pattern) = &e.kind {
            return self.is_match(value, pattern);
        }
        self.owned(e).before_block(Precedence::Compare)
    }

    fn is_match(&mut self, value: &'a Expr, pattern: &'a Pattern) -> String {
        if let (true, PatternKind::Ctor(_, fields)) = (self.is_option(&value.ty), &pattern.kind) {
            let is_unused =
                |p: &Pattern| matches!(p.kind, PatternKind::Bind(local) if !self.uses.is_used(local));
            let any = |p: &Pattern| matches!(p.kind, PatternKind::Wildcard) || is_unused(p);
            match fields.as_slice() {
                [] => return format!("{}.is_none()", self.receiver_of_option(value)),
                [inner] if any(inner) => return format!("{}.is_some()", self.receiver_of_option(value)),
                _ => {}
            }
        }
        let scrutinee = self.scrutinee(value, binds_whole(pattern), &[]);
        let rust_pattern = self.pattern(pattern, scrutinee.kind);
        if rust_pattern.binds || !rust_pattern.tests.is_empty() {
            return rust_pattern.condition(&scrutinee.text);
        }
        let text = scrutinee.text.strip_prefix('&').filter(|_| scrutinee.kind == ScrutineeKind::Reference);
        format!("matches!({}, {})", text.unwrap_or(&scrutinee.text), rust_pattern.text)
    }

    /// The receiver of `is_some` or `is_none`, which accept an `Option<&T>` as well.
    pub(super) fn receiver_of_option(&mut self, e: &'a Expr) -> String {
        self.expr(e).operand(Precedence::Atom)
    }

    /// The terms of the condition of an `if`.
    fn condition(&mut self, condition: &'a Condition, then: &'a Expr) -> Vec<String> {
        match condition {
            Condition::Expr(test) => {
                let mut all = Vec::new();
                terms(test, &mut all);
                // A `let` borrows its operand until the end of the block.
                let term_text = |term: &&'a Expr| {
                    if let ExprKind::Is(value, pattern) = &term.kind
                        && self.binds(pattern)
                    {
                        return self.let_condition(pattern, value, &[then]);
                    }
                    self.term(term)
                };
                all.iter().map(term_text).collect()
            }
            Condition::Let(pattern, value) if !self.binds(pattern) => vec![self.is_match(value, pattern)],
            Condition::Let(pattern, value) => vec![self.let_condition(pattern, value, &[then])],
        }
    }

    /// Whether a pattern binds a variable that is used.
    fn binds(&self, pattern: &Pattern) -> bool {
        let mut found = Vec::new();
        bound_variables(pattern, &mut found);
        found.iter().any(|local| self.uses.is_used(*local))
    }

    fn let_condition(&mut self, pattern: &'a Pattern, value: &'a Expr, inner: &[&'a Expr]) -> String {
        let scrutinee = self.scrutinee(value, binds_whole(pattern), inner);
        self.pattern(pattern, scrutinee.kind).condition(&scrutinee.text)
    }

    /// An `if`, `match` or block with a value.
    pub(super) fn branch_value(&mut self, e: &'a Expr) -> RustExpr {
        RustExpr::block(self.branches(e, &mut |body, branch| body.block_value(branch)))
    }

    /// The inside of a block that ends with the value of `e`.
    fn block_value(&mut self, e: &'a Expr) -> String {
        match Form::of(e) {
            Form::Block(stmts, result) => {
                let mut text = self.stmts(stmts);
                if let Some(result) = result {
                    text.push_str(&self.block_value(result));
                }
                text
            }
            Form::If(..) | Form::Match(..) => self.branches(e, &mut |body, branch| body.block_value(branch)),
            Form::Local(_) | Form::Field(_) | Form::Proc(..) | Form::Value => self.owned(e).text(),
        }
    }

    /// An `if`, `match` or block. `end` emits the inside of each branch.
    pub(super) fn branches(
        &mut self,
        e: &'a Expr,
        end: &mut dyn FnMut(&mut Self, &'a Expr) -> String,
    ) -> String {
        match Form::of(e) {
            Form::If(condition, mut then, otherwise) => {
                let (tests, then) = self.in_pattern_scope(|body| {
                    let mut tests = body.condition(condition, then);
                    // `if a { if b { … } }` becomes `if a && b { … }`.
                    while let (None, Some((condition, inner))) = (otherwise, only_if(then)) {
                        tests.extend(body.condition(condition, inner));
                        then = inner;
                    }
                    (tests, end(body, then))
                });
                let mut text = format!("if {} {{ {then} }}", join_conditions(&tests));
                if let Some(otherwise) = otherwise {
                    let inner = end(self, otherwise);
                    let is_if = inner.starts_with("if ") && is_one_if(otherwise);
                    text.push_str(&if is_if {
                        format!(" else {inner}")
                    } else {
                        format!(" else {{ {inner} }}")
                    });
                }
                text
            }
            Form::Match(value, arms) => self.arms(value, arms, end),
            Form::Block(..) | Form::Local(_) | Form::Field(_) | Form::Proc(..) | Form::Value => {
                format!("{{ {} }}", end(self, e))
            }
        }
    }

    fn arms(
        &mut self,
        value: &'a Expr,
        arms: &'a [Arm],
        end: &mut dyn FnMut(&mut Self, &'a Expr) -> String,
    ) -> String {
        let bodies: Vec<&Expr> = arms.iter().map(|arm| &arm.body).collect();
        if value.ty == Ty::Str {
            return self.match_text(value, arms, end);
        }
        if arms.iter().any(|arm| needs_tests(&arm.pattern)) {
            return self.if_let_chain(value, arms, end);
        }
        let whole = arms.iter().any(|arm| binds_whole(&arm.pattern));
        let len = self.borrowed_by_patterns.len();
        let scrutinee = self.scrutinee(value, whole, &bodies);
        let mut all = Vec::new();
        for arm in arms {
            let rust_pattern = self.pattern(&arm.pattern, scrutinee.kind);
            let body = end(self, &arm.body);
            all.push((rust_pattern, body));
        }
        self.borrowed_by_patterns.truncate(len);
        if let [(rust_pattern, body), (_, nothing)] = all.as_slice()
            && nothing.is_empty()
            && matches!(arms[1].pattern.kind, PatternKind::Wildcard)
        {
            return format!("if let {} = {} {{ {body} }}", rust_pattern.text, scrutinee.text);
        }

        // After `await until`, a single arm takes apart a value that is known to match.
        // No code sees the carriers of inputs and outputs.
        let is_partial = arms.len() == 1 && self.is_refutable(&arms[0].pattern)
            || self.emitter.has_carriers && has_interface(&value.ty);
        let rest = is_partial.then(|| "_ => unreachable!(\"the pattern is known to match\"),".to_owned());
        let arms: Vec<String> = all
            .into_iter()
            .map(|(rust_pattern, body)| format!("{} => {{ {body} }}", rust_pattern.text))
            .chain(rest)
            .collect();
        format!("match {} {{ {} }}", without_parentheses(&scrutinee.text), arms.join("\n"))
    }

    /// A `match` as `if let … else if let …`, for patterns with [tests](super::pattern::RustPattern::tests).
    fn if_let_chain(
        &mut self,
        value: &'a Expr,
        arms: &'a [Arm],
        end: &mut dyn FnMut(&mut Self, &'a Expr) -> String,
    ) -> String {
        let owned = self.owned(value);
        let variable = self.fresh("value");
        let mut text = format!("{{ let {variable} = &{};\n", owned.operand(Precedence::Unary));
        for arm in arms {
            let condition = self.pattern(&arm.pattern, ScrutineeKind::Reference).condition(&variable);
            let body = end(self, &arm.body);
            let _ = write!(text, "if {condition} {{ {body} }} else ");
        }
        text + "{ unreachable!(\"one of the patterns matches\") } }"
    }

    /// A `match` of a `Text`, by its `&str`.
    fn match_text(
        &mut self,
        value: &'a Expr,
        arms: &'a [Arm],
        end: &mut dyn FnMut(&mut Self, &'a Expr) -> String,
    ) -> String {
        let text = self.owned(value);
        let variable = self.fresh("text");
        let mut all = format!("let {variable} = {};\nmatch {variable}.as_str() {{\n", text.text());
        for arm in arms {
            if let PatternKind::Bind(local) = arm.pattern.kind
                && self.uses.is_used(local)
            {
                let name = self.bind(local);
                let body = end(self, &arm.body);
                let _ = writeln!(all, "_ => {{ let {name} = {variable}.clone(); {body} }}");
                continue;
            }
            let pattern = super::pattern::text(&arm.pattern);
            let body = end(self, &arm.body);
            let _ = writeln!(all, "{pattern} => {{ {body} }}");
        }
        format!("{{ {all} }} }}")
    }

    /// The inside of a function, or of a block at its end, whose value the function returns.
    pub(super) fn tail(&mut self, e: &'a Expr) -> String {
        let form = Form::of(e);
        if let Form::Block(stmts, result) = form {
            return self.tail_block(stmts, result);
        }
        if !self.returns.has_value {
            let text = self.effect(e);
            return self.with_unit_result(text);
        }
        if let Form::If(_, _, Some(_)) | Form::Match(..) = form {
            return self.branches(e, &mut |body, branch| body.tail(branch));
        }
        let value = self.owned(e);
        self.result(&value)
    }

    fn tail_block(&mut self, stmts: &'a [Stmt], result: Option<&'a Expr>) -> String {
        match (stmts.split_last(), result) {
            // `let x = value; x` becomes `value`.
            (Some((Stmt { kind: StmtKind::Let(pattern, value), .. }, before)), Some(result)) if matches!((&pattern.kind, &result.kind), (PatternKind::Bind(a), ExprKind::Local(b)) if a == b) =>
            {
                let before = self.stmts(before);
                before + &self.tail(value)
            }
            (Some((last, before)), Some(_)) if returns(last) => {
                // The last statement always returns, so the result is never evaluated.
                let before = self.stmts(before);
                before + &self.tail_block(std::slice::from_ref(last), None)
            }
            (_, Some(result)) => {
                let before = self.stmts(stmts);
                let is_unhandled = self.unhandled_result.is_some_and(|it| std::ptr::eq(it, result));
                before + if is_unhandled { UNHANDLED } else { "" } + &self.tail(result)
            }
            (Some((Stmt { kind: StmtKind::Return(value), .. }, before)), None) => {
                let before = self.stmts(before);
                match value {
                    Some(value) => before + &self.tail(value),
                    None => self.with_unit_result(before),
                }
            }
            (Some((Stmt { kind: StmtKind::Expr(last), .. }, before)), None)
                if self.returns.has_value || ends_with_return(last) =>
            {
                let before = self.stmts(before);
                before + &self.tail(last)
            }
            _ => {
                let text = self.stmts(stmts);
                if self.returns.has_value { text } else { self.with_unit_result(text) }
            }
        }
    }

    /// A value as the function returns it.
    pub(super) fn result(&self, value: &RustExpr) -> String {
        match value.as_result() {
            _ if !self.returns.in_result => value.text(),
            Some(result) => result.to_owned(),
            None => format!("Ok({})", value.text()),
        }
    }

    /// Code at the end of a function that returns no value.
    fn with_unit_result(&self, text: String) -> String {
        if self.returns.in_result { text + "\nOk(())" } else { text }
    }

    /// An expression as a statement.
    pub(super) fn effect(&mut self, e: &'a Expr) -> String {
        if let ExprKind::Scope(label, body) = &e.kind {
            return self.labelled(*label, body);
        }
        match Form::of(e) {
            Form::Block(stmts, result) => {
                let mut text = self.stmts(stmts);
                if let Some(result) = result.filter(|result| !is_empty(result)) {
                    text.push_str(&self.effect(result));
                }
                text
            }
            Form::If(..) | Form::Match(..) => {
                self.branches(e, &mut |body, branch| body.effect(branch)) + "\n"
            }
            Form::Proc(id, args) => {
                let (lead, call) = self.proc(id, args);
                format!("{lead}{};\n", call.text())
            }
            Form::Local(_) | Form::Field(_) | Form::Value if is_empty(e) => String::new(),
            Form::Local(_) | Form::Field(_) | Form::Value => {
                let (ty, expr) = (self.annotation(e), self.expr(e).text());
                if e.ty == Ty::Tuple(Vec::new()) {
                    format!("{expr};\n")
                } else {
                    format!("let _{ty} = {expr};\n")
                }
            }
        }
    }
}

/// Whether an expression is a block whose last statement returns.
fn has_interface(ty: &Ty) -> bool {
    matches!(ty, Ty::Input | Ty::Output) || ty.parts().any(has_interface)
}

fn ends_with_return(e: &Expr) -> bool {
    matches!(Form::of(e), Form::Block([.., last], None) if returns(last))
}

/// A condition with these terms, each of which has the parentheses that `&&` requires.
pub(super) fn join_conditions(parts: &[String]) -> String {
    if let [only] = parts { without_parentheses(only) } else { parts.join(" && ") }
}

/// An expression in front of a block, without parentheses around it. They remain if a brace inside could be read as the start of the block.
pub(super) fn without_parentheses(text: &str) -> String {
    let inner = text.strip_prefix('(').and_then(|text| text.strip_suffix(')'));
    inner.filter(|inner| is_redundant(text, inner)).unwrap_or(text).to_owned()
}

/// Whether `text` is `inner` in a single pair of parentheses, which can be removed in front of a block.
fn is_redundant(text: &str, inner: &str) -> bool {
    let mut tokens = crate::tokens::tokens(text).into_iter();
    let (Some(TokenTree::Group(whole)), None) = (tokens.next(), tokens.next()) else { return false };
    let is_block = ["if ", "match ", "'", "{"].iter().any(|start| inner.starts_with(start));
    let mut parts = whole.stream().into_iter().peekable();
    // Parentheses around nothing, or with a comma, are a tuple.
    parts.peek().is_some()
        && parts.all(|part| match part {
            TokenTree::Group(group) => is_block || group.delimiter() != Delimiter::Brace,
            TokenTree::Punct(sign) => sign.as_char() != ',',
            _ => true,
        })
}

/// The condition and the branch of an `if` without `else`. It may be the only content of a block.
fn only_if(e: &Expr) -> Option<(&Condition, &Expr)> {
    match Form::of(e) {
        Form::If(condition, then, None) => Some((condition, then)),
        Form::Block(stmts, result) => only_if(only_expr(stmts, result)?),
        Form::If(..) | Form::Match(..) | Form::Local(_) | Form::Field(_) | Form::Proc(..) | Form::Value => {
            None
        }
    }
}

/// Whether an expression is an `if`, or a block that contains only an `if`.
fn is_one_if(e: &Expr) -> bool {
    match Form::of(e) {
        Form::If(..) => true,
        Form::Block(stmts, result) => only_expr(stmts, result).is_some_and(is_one_if),
        Form::Match(..) | Form::Local(_) | Form::Field(_) | Form::Proc(..) | Form::Value => false,
    }
}

/// The expression of a block that contains nothing else.
fn only_expr<'e>(stmts: &'e [Stmt], result: Option<&'e Expr>) -> Option<&'e Expr> {
    match (stmts, result) {
        ([Stmt { kind: StmtKind::Expr(e), .. }], None) => Some(e),
        ([], result) => result,
        ([_, ..], _) => None,
    }
}

/// Whether a statement always returns from the function.
fn returns(stmt: &Stmt) -> bool {
    match &stmt.kind {
        StmtKind::Return(_) => true,
        StmtKind::Expr(Expr { kind: ExprKind::Block(stmts, _), .. }) => stmts.last().is_some_and(returns),
        StmtKind::Let(..)
        | StmtKind::Assign(..)
        | StmtKind::Update(..)
        | StmtKind::Expr(_)
        | StmtKind::Send(..)
        | StmtKind::Broadcast(..)
        | StmtKind::Output(..)
        | StmtKind::Start(_)
        | StmtKind::Stop(_)
        | StmtKind::Countdown(..)
        | StmtKind::For(..)
        | StmtKind::Loop(_)
        | StmtKind::Leave(_)
        | StmtKind::Spawn { .. }
        | StmtKind::Assert(..)
        | StmtKind::AddPacket(_)
        | StmtKind::RemovePacket(_)
        | StmtKind::Fire(_) => false,
    }
}
