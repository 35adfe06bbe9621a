//! What a test can expect at the end of a walk.

use crate::walk::formula::settled_words;
use crate::walk::{Path, Walkable};
use verdi_core::{ColdSort, Property, PropertyKind, Span};
use verdi_hir::hir::{Code, Expr, ExprKind, declared_name};
use verdi_hir::visit::{TreeNode, preorder};

/// The value of a property in the last world of a walk.
#[derive(Clone, Debug)]
pub struct Expectation {
    /// The name of the property.
    pub property: String,
    /// Whether it is true.
    pub holds: bool,
    /// Whether it is a claim with `reaches`.
    pub(super) is_reach: bool,
    /// What follows `expect`.
    pub(super) condition: String,
}

impl Expectation {
    /// The title of a test that ends with it.
    pub(super) fn title(&self) -> String {
        let verdict: &str = match (self.is_reach, self.holds) {
            (false, true) => "holds",
            (false, false) => "fails",
            (true, true) => "is reached",
            (true, false) => "is not reached",
        };
        format!("{} {verdict}", self.property)
    }
}

impl Walkable {
    /// The properties that a test can expect after a path. It cannot speak of liveness, of `linearizable` or
    /// of `refines`.
    ///
    /// # Errors
    /// A step is not possible.
    pub fn expectations(&self, path: &Path) -> anyhow::Result<Vec<Expectation>> {
        let run = self.follow(path)?;
        let expectations = self.machine.program().properties.iter().filter_map(|(id, property)| {
            let holds: bool = self.truth_after(id, &run, path.len())?;
            let condition: String = self.condition(property, holds)?;
            let is_reach: bool = property.kind.is_reach();
            Some(Expectation { property: property.name.to_string(), holds, is_reach, condition })
        });
        Ok(expectations.collect())
    }

    /// The expression which says that a property has a value. A test can name what its system declares, but
    /// has to repeat the claim of a check.
    fn condition(&self, property: &Property, holds: bool) -> Option<String> {
        if property.kind.is_reach() {
            let source: String = self.source_in_test(self.code_of(&property.name)?);
            // Such a claim may be false only because the world is not settled.
            return if holds {
                Some(source)
            } else {
                (!property.kind.is_settled()).then(|| format!("!({source})"))
            };
        }

        let members = self.session.program.members_of(&self.check.subject)?;
        let invariants = members.properties.iter().map(|it| &it.name);
        let mut declared = invariants.chain(members.monitors.iter().map(|it| &it.name));
        let has_name: bool =
            property.kind == PropertyKind::NoDeadlock || declared.any(|it| *it == property.name);
        has_name.then(|| format!("{}{}", if holds { "" } else { "!" }, declared_name(&property.name)))
    }

    /// The source of a claim, with values for the names that only its check has: those of `for`, and
    /// `settled`.
    fn source_in_test(&self, code: &Code) -> String {
        let files = &self.session.files;
        let mut values: Vec<(Span, &str)> =
            settled_words(code, files).into_iter().map(|it| (it, "true")).collect();
        preorder(&code.body, |node| {
            if let (TreeNode::Expr(Expr { span, kind, .. }), Some(row)) = (node, &self.check.row)
                && !matches!(kind, ExprKind::Local(_))
                && let Some((_, value)) = row.values.iter().find(|(name, _)| name == files.slice(*span))
            {
                values.push((*span, value));
            }
        });

        let whole: Span = code.body.span;
        values.retain(|(span, _)| {
            span.file == whole.file && whole.start <= span.start && span.end <= whole.end
        });
        values.cold_sort_by_key(|(span, _)| std::cmp::Reverse(span.start));
        values.dedup();

        let mut source: String = files.slice(whole).to_owned();
        for (span, value) in values {
            source
                .replace_range((span.start - whole.start) as usize..(span.end - whole.start) as usize, value);
        }
        source.strip_prefix("true && ").unwrap_or(&source).to_owned()
    }
}
