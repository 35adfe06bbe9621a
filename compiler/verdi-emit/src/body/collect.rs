//! Comprehensions, folds and quantifiers, which become loops that compute a value.

use super::Body;
use super::branch::{join_conditions, without_parentheses};
use super::rust_expr::{Precedence, RustExpr};
use verdi_hir::hir::{Clauses, Expr, ExprKind, Ty};

impl<'a> Body<'_, 'a> {
    /// `[e for …]` or `set[e for …]`, which `ty` distinguishes.
    pub(super) fn comprehension(&mut self, ty: &Ty, element: &'a Expr, clauses: &'a Clauses) -> RustExpr {
        let (collection, add) = if matches!(ty, Ty::Set(_)) { ("Set", "insert") } else { ("List", "push") };
        self.accumulate(clauses, &[element], format!("{collection}::new()"), "all", &mut |body, all| {
            format!("{all}.{add}({});", body.owned(element).text())
        })
    }

    /// `map[k: v for …]`.
    pub(super) fn map_comprehension(
        &mut self,
        key: &'a Expr,
        value: &'a Expr,
        clauses: &'a Clauses,
    ) -> RustExpr {
        self.accumulate(clauses, &[key, value], "Map::new()".to_owned(), "all", &mut |body, all| {
            format!("{all}.insert({}, {});", body.owned(key).text(), body.owned(value).text())
        })
    }

    /// `count(…)`.
    pub(super) fn count(&mut self, clauses: &'a Clauses) -> RustExpr {
        self.accumulate(clauses, &[], "0_i64".to_owned(), "count", &mut |_, count| format!("{count} += 1;"))
    }

    /// `sum(e for …)`.
    pub(super) fn sum(&mut self, term: &'a Expr, clauses: &'a Clauses) -> RustExpr {
        let (zero, add) =
            if term.ty == Ty::Duration { ("Duration::ZERO", "Duration::plus") } else { ("0", "add") };
        self.accumulate(clauses, &[term], zero.to_owned(), "sum", &mut |body, sum| {
            let term = body.owned(term).text();
            format!("{sum} = {};", body.checked(add, &format!("{sum}, {term}")).text())
        })
    }

    /// `max(e for …)` or `min(e for …)`, which collects the terms and calls `method` on the list.
    pub(super) fn extreme(&mut self, method: &str, term: &'a Expr, clauses: &'a Clauses) -> RustExpr {
        let all = self.accumulate(clauses, &[term], "List::new()".to_owned(), "all", &mut |body, all| {
            format!("{all}.push({});", body.owned(term).text())
        });
        self.checked(&format!("{}.{method}", all.operand(Precedence::Atom)), "")
    }

    /// `{ let mut all = start; for … { … } all }`.
    fn accumulate(
        &mut self,
        clauses: &'a Clauses,
        inside: &[&'a Expr],
        start: String,
        name: &str,
        add: &mut dyn FnMut(&mut Self, &str) -> String,
    ) -> RustExpr {
        let variable = self.fresh(name);
        let loops = self.clauses(clauses, inside, 0, &mut |body| add(body, &variable));
        RustExpr::block(format!("{{ let mut {variable} = {start}; {loops} {variable} }}"))
    }

    /// `forall` or `exists`.
    pub(super) fn quantifier(&mut self, forall: bool, clauses: &'a Clauses, property: &'a Expr) -> RustExpr {
        let label = self.fresh(if forall { "holds" } else { "found" });
        let loops = self.clauses(clauses, &[property], 0, &mut |body| {
            if let (true, ExprKind::Op(..)) = (forall, &property.kind) {
                return format!(
                    "if {} {{ break '{label} false; }}",
                    without_parentheses(&body.not(property).before_block(Precedence::Block))
                );
            }
            let (all, binds) = body.in_pattern_scope(|body| body.tests(property));
            match (forall, binds) {
                (false, _) => format!("if {} {{ break '{label} true; }}", join_conditions(&all)),
                (true, true) => format!("if {} {{}} else {{ break '{label} false; }}", all.join(" && ")),
                (true, false) => {
                    let all = RustExpr::conjunction(&all).operand(Precedence::Unary);
                    format!("if !{all} {{ break '{label} false; }}")
                }
            }
        });
        RustExpr::block(format!("'{label}: {{ {loops} {forall} }}"))
    }

    /// The loops of the clauses from position `at` on, and the filter. `inner` emits what runs for each combination, of which `inside` is
    /// the code.
    fn clauses(
        &mut self,
        clauses: &'a Clauses,
        inside: &[&'a Expr],
        at: usize,
        inner: &mut dyn FnMut(&mut Self) -> String,
    ) -> String {
        let Some((pattern, source)) = clauses.binders.get(at) else {
            return match &clauses.filter {
                None => inner(self),
                Some(filter) => self.in_pattern_scope(|body| {
                    let (all, _) = body.tests(filter);
                    format!("if {} {{ {} }}", join_conditions(&all), inner(body))
                }),
            };
        };
        self.for_loop(pattern, source, inside, &mut |body| body.clauses(clauses, inside, at + 1, inner))
    }
}
