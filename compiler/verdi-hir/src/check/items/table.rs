//! Checks with `for` or `if`. Each combination of values is an ordinary check, in which the names of `for` stand for literals and the clauses
//! with a false condition are left out. This needs values, so it begins when the rest of the program is known to have no errors.
//!
//! Two other declarations are reduced to ordinary ones. A constant becomes a function
//! (`check/items/constants.rs`), and a network with arguments becomes a copy of that network
//! (`check/items/network_arguments.rs`).

use super::lints::unused;
use crate::check::Checker;
use crate::check::body::build::make;
use crate::check::body::infer::subst;
use crate::check::body::summaries::BodyId;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::owner::Owner;
use crate::hir::{Check, Code, CtorRef, Expr, ExprKind, Program, Subject, TableRow, Ty, Variant};
use crate::lower::{Evaluate, value_of};
use crate::visit::{TreeNode, preorder};
use indexmap::IndexSet;
use smol_str::{SmolStr, format_smolstr};
use std::collections::BTreeMap;
use verdi_core::Value;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The most checks of one declaration.
const ROWS_MAX: usize = 1_000;

/// A declaration with `for` or `if`.
pub(crate) struct Table<'a> {
    pub(crate) module: usize,
    pub(crate) decl: &'a ast::CheckDecl,
    /// The number of other checks before it.
    pub(crate) position: usize,
}

/// Names with their values, as literals.
type Values = Vec<(ast::Name, Expr)>;

#[derive(Default)]
pub(crate) struct Row {
    values: Values,
    /// The places in the declaration that read a value, each with the name in `for`.
    reads: BTreeMap<Span, Span>,
}

impl Row {
    pub(crate) fn names(&self) -> impl Iterator<Item = SmolStr> {
        self.values.iter().map(|(name, _)| name.text.clone())
    }
}

impl<'a> Checker<'a> {
    pub(crate) fn tables(&mut self, tables: &[Table<'a>], evaluate: Evaluate<'_>) {
        if self.has_errors_since(0) {
            return;
        }
        let checks: Vec<Vec<Check>> =
            tables.iter().map(|table| self.table(table, evaluate).unwrap_or_default()).collect();
        for (table, checks) in tables.iter().zip(checks).rev() {
            self.program.checks.splice(table.position..table.position, checks);
        }
        self.row = Row::default();
    }

    fn has_errors_since(&self, count: usize) -> bool {
        self.diagnostics[count..].iter().any(Diagnostic::is_error)
    }

    /// `None` after an error.
    fn table(&mut self, table: &Table<'a>, evaluate: Evaluate<'_>) -> Option<Vec<Check>> {
        let mut checks = Vec::new();
        self.row = Row::default();
        for values in self.rows(table, evaluate)? {
            self.row.values = values;
            checks.push(self.check_of_row(table, evaluate)?);
        }
        for (name, _) in &self.row.values {
            if !name.text.starts_with('_') && !self.row.reads.values().any(|it| *it == name.span) {
                self.diagnostics.push(unused(&name.text, name.span, "variable"));
            }
        }
        Some(checks)
    }

    /// All combinations of values. The last varies fastest.
    fn rows(&mut self, table: &Table<'a>, evaluate: Evaluate<'_>) -> Option<Vec<Values>> {
        let mut rows = vec![Values::new()];
        for (pattern, domain) in &table.decl.binders {
            for before in std::mem::take(&mut rows) {
                self.row.values.clone_from(&before);
                for value in self.elements(table.module, domain, evaluate)? {
                    rows.push(before.clone());
                    self.bind(pattern, value, rows.last_mut()?)?;
                }
                if rows.len() > ROWS_MAX {
                    let message = format!("this makes more than {ROWS_MAX} checks");
                    self.report(
                        Diagnostic::error(codes::V0524, domain.span, message).note("try fewer values"),
                    );
                    return None;
                }
            }
            if rows.is_empty() {
                self.report(Diagnostic::error(
                    codes::V0524,
                    domain.span,
                    "there are no values here, so nothing would be checked",
                ));
                return None;
            }
        }
        Some(rows)
    }

    /// The different elements of a collection, but at most one more than a table can have.
    fn elements(&mut self, module: usize, domain: &ast::Expr, evaluate: Evaluate<'_>) -> Option<Vec<Expr>> {
        let before = self.diagnostics.len();
        let mut body = BodyChecker::new(self, Env::new(module, Owner::Module, Context::Const));
        let expr = body.expr(domain, None);
        body.element_ty(&expr, "draw from");
        let code = body.finish(BodyId::Other(Context::Const.class()), Vec::new(), expr);
        let (values, ty): (Vec<Value>, Ty) = match (self.value(None, &code, before, evaluate)?, &code.body.ty)
        {
            (Value::List(values) | Value::Set(values), Ty::List(ty) | Ty::Set(ty)) => {
                (values.to_vec(), Ty::clone(ty))
            }
            (Value::Map(entries), Ty::Map(key, value)) => {
                let pairs =
                    entries.iter().map(|(key, value)| Value::Data(0, [key.clone(), value.clone()].into()));
                (pairs.collect(), Ty::Tuple(vec![Ty::clone(key), Ty::clone(value)]))
            }
            _ => unreachable!("anything else is a type error"),
        };
        let values = IndexSet::<Value>::from_iter(values);
        Some(
            values
                .iter()
                .take(ROWS_MAX + 1)
                .map(|value| literal(&self.program, value, &ty, domain.span))
                .collect(),
        )
    }

    /// The value of code, unless it has an error that follows so many diagnostics, or will get one for reading the world.
    fn value(
        &mut self,
        system: Option<(&Subject, &SmolStr)>,
        code: &Code,
        before: usize,
        evaluate: Evaluate<'_>,
    ) -> Option<Value> {
        let mut is_wrong = self.has_errors_since(before);
        preorder(&code.body, |node| {
            is_wrong |= matches!(node, TreeNode::Expr(Expr { kind: ExprKind::Call(id, ..), .. }) if self.program.fns[*id].reads_world);
        });
        let value = (!is_wrong).then(|| value_of(&self.program, system, code, evaluate))?;
        value.map_err(|errors| self.diagnostics.extend(errors)).ok()
    }

    fn bind(&mut self, pattern: &ast::Pattern, value: Expr, values: &mut Values) -> Option<()> {
        match (&pattern.kind, &value.kind) {
            (ast::PatternKind::Bind(name), _) => {
                let known =
                    values.iter().find(|(known, _)| known.text == name.text).map(|(known, _)| known.span);
                self.is_new(known, name, "variable").then(|| values.push((name.clone(), value)))
            }
            (ast::PatternKind::Tuple(patterns), ExprKind::Tuple(parts)) if patterns.len() == parts.len() => {
                patterns
                    .iter()
                    .zip(parts)
                    .try_for_each(|(pattern, part)| self.bind(pattern, part.clone(), values))
            }
            _ => {
                let message = format!("a check needs a name for a value of type `{}`", self.show(&value.ty));
                self.report(
                    Diagnostic::error(codes::V0524, pattern.span, message)
                        .note("for a tuple, it can also have a name for each part"),
                );
                None
            }
        }
    }

    fn check_of_row(
        &mut self,
        &Table { module, decl, .. }: &Table<'a>,
        evaluate: Evaluate<'_>,
    ) -> Option<Check> {
        let before = self.diagnostics.len();
        let subject = self.subject(module, Owner::Module, &decl.subject);
        let (scope, name) = (self.scope(module, subject, None), self.text_with_values(decl.subject.span));
        // A transformer is not applied after an error in another check.
        scope.system?;
        let mut clauses = Vec::new();
        for clause in &decl.clauses {
            if let Some(condition) = &clause.condition {
                let code =
                    self.const_code(scope.constant(), condition, &Ty::Bool, "the condition of a clause");
                if self.value(Some((&scope.subject, &name)), &code, before, evaluate)? == Value::Bool(false) {
                    continue;
                }
            }
            clauses.push(clause);
        }
        let mut check = self.check_decl(module, decl, scope.subject, &clauses);
        let values = Vec::from_iter(
            self.row
                .values
                .iter()
                .map(|(name, value)| (name.text.clone(), written(&self.program, value).into())),
        );
        if !values.is_empty() {
            let named: Vec<String> = values.iter().map(|(name, value)| format!("{name}: {value}")).collect();
            let named = named.join(", ");
            for error in self.diagnostics[before..]
                .iter_mut()
                .filter(|it| it.is_error() && DEPEND_ON_ROW.contains(&it.code))
            {
                error.notes.push(format!("in the check with `{named}`"));
            }
            let row = TableRow {
                title: check.title.clone(),
                subject_text: self.text_of(decl.subject.span),
                values,
            };
            (check.title, check.row) = (format_smolstr!("{} ({named})", check.title), Some(row));
        }
        (!self.has_errors_since(before)).then_some(check)
    }

    /// The value of a name of `for`, if it is one.
    pub(crate) fn row_value(&mut self, name: &ast::Name) -> Option<Expr> {
        let (declared, value) = self.row.values.iter().find(|(known, _)| known.text == name.text)?.clone();
        self.row.reads.insert(name.span, declared.span);
        self.refer(name.span, declared.span);
        Some(Expr { span: name.span, ..value })
    }

    /// Source text on one line, with values in the place of the names of `for`.
    pub(crate) fn text_with_values(&self, span: Span) -> SmolStr {
        let Some(source) = self.sources.iter().find(|source| source.file == span.file) else {
            return SmolStr::default();
        };
        let on_one_line = |from: u32, to: u32| {
            let padded = format!("<{}>", &source.text[from as usize..to as usize]);
            let line = padded.split_whitespace().collect::<Vec<_>>().join(" ");
            line[1..line.len() - 1].to_owned()
        };
        let (mut text, mut from) = (String::new(), span.start);
        for (read, declared) in self
            .row
            .reads
            .iter()
            .filter(|(it, _)| it.file == span.file && span.start <= it.start && it.end <= span.end)
        {
            let value = self.row.values.iter().find(|(name, _)| name.span == *declared);
            text.push_str(&on_one_line(from, read.start));
            text.extend(value.map(|(_, value)| written(&self.program, value)));
            from = read.end;
        }
        (text + &on_one_line(from, span.end)).into()
    }
}

/// Errors that depend on which clauses apply.
const DEPEND_ON_ROW: &[verdi_diagnostics::Code] =
    &[codes::V0502, codes::V0503, codes::V0506, codes::V0507, codes::V0508];

/// An expression for a value of a type that a file declares.
fn literal(program: &Program, value: &Value, ty: &Ty, span: Span) -> Expr {
    let of = |value: &Value, ty: &Ty| literal(program, value, ty, span);
    let kind = match (value, ty) {
        (_, Ty::Duration) => ExprKind::Duration(verdi_core::Micros::of(value).us),
        (Value::Bool(value), _) => ExprKind::Bool(*value),
        (Value::Int(value), _) => ExprKind::Int(*value),
        (Value::Str(text), _) => ExprKind::Str(text.as_ref().into()),
        (Value::List(values), Ty::List(ty)) => ExprKind::List(values.iter().map(|it| of(it, ty)).collect()),
        (Value::Set(values), Ty::Set(ty)) => ExprKind::Set(values.iter().map(|it| of(it, ty)).collect()),
        (Value::Map(entries), Ty::Map(k, v)) => {
            ExprKind::Map(entries.iter().map(|it| (of(&it.0, k), of(&it.1, v))).collect())
        }
        (Value::Data(_, parts), Ty::Tuple(tys)) => {
            ExprKind::Tuple(parts.iter().zip(tys).map(|(it, ty)| of(it, ty)).collect())
        }
        (Value::Data(tag, fields), Ty::Data(id, args)) => {
            let def = &program.types[*id];
            let args: Vec<_> = def.params.iter().copied().zip(args.iter().cloned()).collect();
            let fields = fields.iter().zip(&def.ctors[*tag as usize].fields);
            ExprKind::Make(
                CtorRef::Data(*id, *tag),
                fields.map(|(it, (_, ty))| of(it, &subst(ty, &args))).collect(),
            )
        }
        _ => unreachable!("outside of systems, there are no nodes, callers, instants or events"),
    };
    make(span, ty.clone(), kind)
}

/// A [`literal`] as a program writes it.
fn written(program: &Program, literal: &Expr) -> String {
    let all = |parts: &[Expr]| parts.iter().map(|it| written(program, it)).collect::<Vec<_>>().join(", ");
    match &literal.kind {
        ExprKind::Bool(value) => value.to_string(),
        ExprKind::Int(value) => value.to_string(),
        ExprKind::Duration(us) => verdi_core::Micros::exact(*us).to_string(),
        ExprKind::Str(text) => format!("{text:?}"),
        ExprKind::List(parts) => format!("[{}]", all(parts)),
        ExprKind::Set(parts) => format!("set[{}]", all(parts)),
        ExprKind::Map(entries) => {
            let entry = |(key, value): &(Expr, Expr)| {
                format!("{}: {}", written(program, key), written(program, value))
            };
            format!("map[{}]", entries.iter().map(entry).collect::<Vec<_>>().join(", "))
        }
        ExprKind::Tuple(parts) => format!("({}{})", all(parts), if parts.len() == 1 { "," } else { "" }),
        ExprKind::Make(CtorRef::Data(id, tag), fields) => {
            let Variant { name, .. } = &program.types[*id].ctors[*tag as usize];
            if fields.is_empty() { name.to_string() } else { format!("{name}({})", all(fields)) }
        }
        _ => unreachable!("it is no literal"),
    }
}
