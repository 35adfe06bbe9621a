//! The rules of style that neither rustfmt nor Clippy has.

use serde::{Deserialize, Serialize};
use syn::visit::{self, Visit};
use syn::{Block, Expr, ExprTuple, ImplItemFn, ItemFn, Local, Pat, PatTuple, Stmt, TraitItemFn};

/// The width of rustfmt.
const COLUMNS_MAX: usize = 110;

/// The longest body that may be one paragraph.
const PARAGRAPH_LINES_MAX: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Rule {
    TupleLet,
    WideComment,
    DenseFunction,
    RelativeDoc,
}

impl Rule {
    /// What the rule counts, and what to do instead.
    pub(super) fn advice(self) -> String {
        match self {
            Self::TupleLet => "statements like `let (a, b) = (x, y)`. Write one `let` for each name.".into(),
            Self::WideComment => format!("comment lines over {COLUMNS_MAX} columns. Wrap them."),
            Self::DenseFunction => {
                format!(
                    "functions over {PARAGRAPH_LINES_MAX} lines without a blank one. Separate their steps."
                )
            }
            Self::RelativeDoc => "doc comments that begin with \"The same\". Say what the item is.".into(),
        }
    }
}

/// Each broken rule, with its line, counted from 1.
pub(super) fn check(source: &str) -> syn::Result<Vec<(Rule, usize)>> {
    let mut checker = Checker { lines: source.lines().collect(), found: Vec::new() };
    checker.check_comments();
    checker.visit_file(&syn::parse_file(source)?);
    Ok(checker.found)
}

struct Checker<'a> {
    lines: Vec<&'a str>,
    found: Vec<(Rule, usize)>,
}

impl Checker<'_> {
    fn check_comments(&mut self) {
        let mut is_in_doc = false;
        for (number, line) in (1..).zip(&self.lines) {
            let text = line.trim_start();
            if text.starts_with("//") && line.chars().count() > COLUMNS_MAX {
                self.found.push((Rule::WideComment, number));
            }
            if !is_in_doc && text.starts_with("/// The same") {
                self.found.push((Rule::RelativeDoc, number));
            }
            is_in_doc = text.starts_with("///");
        }
    }

    fn check_body(&mut self, body: &Block) {
        let first = body.brace_token.span.open().start().line;
        let last = body.brace_token.span.close().start().line;
        let inside = self.lines.get(first..last - 1).unwrap_or_default();

        let is_single_match = matches!(body.stmts[..], [Stmt::Expr(Expr::Match(_), _)]);
        let has_paragraphs = inside.iter().any(|line| line.trim().is_empty());
        if inside.len() > PARAGRAPH_LINES_MAX && !is_single_match && !has_paragraphs {
            self.found.push((Rule::DenseFunction, first));
        }
    }
}

impl Visit<'_> for Checker<'_> {
    fn visit_item_fn(&mut self, function: &ItemFn) {
        self.check_body(&function.block);
        visit::visit_item_fn(self, function);
    }

    fn visit_impl_item_fn(&mut self, function: &ImplItemFn) {
        self.check_body(&function.block);
        visit::visit_impl_item_fn(self, function);
    }

    fn visit_trait_item_fn(&mut self, function: &TraitItemFn) {
        if let Some(body) = &function.default {
            self.check_body(body);
        }
        visit::visit_trait_item_fn(self, function);
    }

    fn visit_local(&mut self, local: &Local) {
        let pattern = if let Pat::Type(typed) = &local.pat { &typed.pat } else { &local.pat };
        // With `else`, the tuple only groups values for a pattern.
        let value = local.init.as_ref().filter(|init| init.diverge.is_none()).map(|init| &*init.expr);
        if let (Pat::Tuple(names), Some(Expr::Tuple(values))) = (pattern, value)
            && !is_swap(names, values)
        {
            self.found.push((Rule::TupleLet, local.let_token.span.start().line));
        }
        visit::visit_local(self, local);
    }
}

/// Whether a value reads a name that the pattern binds before it. Separate statements would then differ.
fn is_swap(names: &PatTuple, values: &ExprTuple) -> bool {
    struct Search<'a> {
        name: &'a syn::Ident,
        is_found: bool,
    }

    impl Visit<'_> for Search<'_> {
        fn visit_path(&mut self, path: &syn::Path) {
            self.is_found |= path.is_ident(self.name);
        }
    }

    names.elems.iter().enumerate().any(|(position, pattern)| {
        let Pat::Ident(binding) = pattern else { return false };
        let mut search = Search { name: &binding.ident, is_found: false };
        for value in values.elems.iter().skip(position + 1) {
            search.visit_expr(value);
        }
        search.is_found
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_body(body: &str) -> syn::Result<Vec<(Rule, usize)>> {
        check(&format!("fn f() {{\n{body}}}"))
    }

    #[test]
    fn one_let_binds_one_thing() -> syn::Result<()> {
        for wrong in ["let (a, mut b) = (x, y);", "let (a, b): (u8, u8) =\n(a, b);"] {
            assert_eq!(check_body(wrong)?, [(Rule::TupleLet, 2)], "{wrong}");
        }
        for right in [
            "let (a, b) = (a.min(b), a.max(b));",
            "let (Some(a), Some(b)) = (x, y) else { return };",
            "let (a, b) = pair();",
            "\"let (a, b) = (x, y);\";",
        ] {
            assert_eq!(check_body(right)?, [], "{right}");
        }
        Ok(())
    }

    #[test]
    fn a_long_function_has_paragraphs_or_is_one_match() -> syn::Result<()> {
        let steps = "step();\n".repeat(PARAGRAPH_LINES_MAX);
        assert_eq!(check_body(&steps)?, []);
        assert_eq!(check_body(&format!("{steps}end();\n"))?, [(Rule::DenseFunction, 1)]);
        assert_eq!(check_body(&format!("{steps}\nend();\n"))?, []);
        assert_eq!(check_body(&format!("match x {{ _ => {{\n{steps}}} }}\n"))?, []);
        Ok(())
    }

    #[test]
    fn comments_are_narrow_and_stand_alone() -> syn::Result<()> {
        let widest = format!("//{}", "é".repeat(COLUMNS_MAX - 2));
        assert_eq!(check(&format!("{widest}\n {widest}\n"))?, [(Rule::WideComment, 2)]);
        assert_eq!(check("/// The same, sorted.\nfn f() {}")?, [(Rule::RelativeDoc, 1)]);
        assert_eq!(check("/// Shuffles.\n/// The same seed gives one order.\nfn f() {}")?, []);
        Ok(())
    }
}
