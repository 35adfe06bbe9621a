//! Literals of tuples, lists, sets and maps.

use super::BodyChecker;
use super::build::make;
use crate::check::Checker;
use crate::check::waits::waiting::has_effects;
use crate::hir::{Expr, ExprKind, Ty};
use rustc_hash::FxHashMap;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl Checker<'_> {
    /// Warns about the keys of a map literal that are written twice in the same way.
    pub(crate) fn repeated_keys(&mut self, span: Span, entries: &[(Expr, Expr)]) {
        let sources = self.sources;
        let Some(source) = sources.iter().find(|source| source.root && source.file == span.file) else {
            return;
        };
        // After an effect, the same text may have another value.
        if entries.iter().any(|(key, value)| has_effects(key) || has_effects(value)) {
            return;
        }
        let mut known: FxHashMap<&str, Span> = FxHashMap::default();
        for (key, _) in entries {
            let Some(text) = source.text.get(key.span.start as usize..key.span.end as usize) else {
                continue;
            };
            if let Some(earlier) = known.insert(text, key.span) {
                let warning = Diagnostic::warning(codes::V0611, key.span, "this map has the same key twice");
                self.report(warning.also(earlier, "the value of this entry is lost"));
            }
        }
    }
}

impl BodyChecker<'_, '_> {
    /// The element type of an expected collection type.
    pub(crate) fn element_hint(&self, hint: Option<&Ty>) -> Option<Ty> {
        match self.infer.shallow(hint?) {
            Ty::List(t) | Ty::Set(t) => Some(*t),
            _ => None,
        }
    }

    /// The key and value types of an expected map type.
    pub(crate) fn entry_hints(&self, hint: Option<&Ty>) -> (Option<Ty>, Option<Ty>) {
        match hint.map(|hint| self.infer.shallow(hint)) {
            Some(Ty::Map(k, v)) => (Some(*k), Some(*v)),
            _ => (None, None),
        }
    }

    #[inline(never)]
    pub(crate) fn tuple(&mut self, span: Span, parts: &[ast::Expr], hint: Option<&Ty>) -> Expr {
        let hints = match hint.map(|hint| self.infer.shallow(hint)) {
            Some(Ty::Tuple(hints)) => hints,
            _ => Vec::new(),
        };
        let parts: Vec<Expr> =
            parts.iter().enumerate().map(|(i, part)| self.expr(part, hints.get(i))).collect();
        crate::build::tuple(span, parts)
    }

    /// The elements of a list or set, and their common type.
    fn elements(&mut self, parts: &[ast::Expr], hint: Option<Ty>) -> (Vec<Expr>, Ty) {
        let mut ty: Option<Ty> = None;
        let mut elements = Vec::new();
        for part in parts {
            let hint = hint.as_ref().or(ty.as_ref()).cloned();
            let element = self.expr(part, hint.as_ref());
            ty = Some(match ty {
                None => element.ty.clone(),
                Some(before) => self.join_elements(before, &element),
            });
            elements.push(element);
        }
        let ty = ty.unwrap_or_else(|| self.infer.fresh());
        (elements, ty)
    }

    fn join_elements(&mut self, before: Ty, element: &Expr) -> Ty {
        if let Some(ty) = self.infer.join(&before, &element.ty) {
            return ty;
        }
        let (a, b) = (self.show(&before), self.show(&element.ty));
        let message = format!("the previous elements are of type `{a}`, but this is of type `{b}`");
        self.report(
            Diagnostic::error(codes::V0301, element.span, message)
                .label("all elements must have the same type"),
        );
        Ty::Error
    }

    #[inline(never)]
    pub(crate) fn list(&mut self, span: Span, parts: &[ast::Expr], hint: Option<&Ty>) -> Expr {
        let (elements, ty) = self.elements(parts, self.element_hint(hint));
        make(span, Ty::List(Box::new(ty)), ExprKind::List(elements))
    }

    #[inline(never)]
    pub(crate) fn set(&mut self, span: Span, parts: &[ast::Expr], hint: Option<&Ty>) -> Expr {
        let (elements, ty) = self.elements(parts, self.element_hint(hint));
        make(span, Ty::Set(Box::new(ty)), ExprKind::Set(elements))
    }

    #[inline(never)]
    pub(crate) fn map(&mut self, span: Span, pairs: &[(ast::Expr, ast::Expr)], hint: Option<&Ty>) -> Expr {
        let (key_hint, value_hint) = self.entry_hints(hint);
        let mut ty: Option<(Ty, Ty)> = None;
        let mut entries = Vec::new();
        for (k, v) in pairs {
            let k = self.expr(k, key_hint.as_ref());
            let v = self.expr(v, value_hint.as_ref());
            ty = Some(match ty {
                None => (k.ty.clone(), v.ty.clone()),
                Some((key, value)) => (self.join_elements(key, &k), self.join_elements(value, &v)),
            });
            entries.push((k, v));
        }
        let (key, value) = ty.unwrap_or_else(|| (self.infer.fresh(), self.infer.fresh()));
        make(span, Ty::Map(Box::new(key), Box::new(value)), ExprKind::Map(entries))
    }
}
