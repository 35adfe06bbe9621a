//! What to write instead of a variable that cannot be changed, or that hides another name without being used.

use super::BodyChecker;
use super::place::root_name;
use crate::check::items::lints::unused;
use crate::hir::{LocalId, Pattern, PatternKind, Ty};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// Where a variable has got its value.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Origin {
    /// From a parameter, or from a part of a pattern.
    #[default]
    Other,
    /// From the statement that begins at `word`. `original` is the stored value that it copies, if there is
    /// one.
    Declared { word: Span, original: Option<Span> },
    /// From a `for` over this list.
    Element(Span),
}

impl Origin {
    /// That of the variable of a `let` or `var`.
    pub(super) fn of_statement(statement: Span, value: &ast::Expr) -> Self {
        let word = Span { end: statement.start + "let".len() as u32, ..statement };
        Self::Declared { word, original: root_name(value).map(|_| value.span) }
    }
}

impl BodyChecker<'_, '_> {
    /// Notes the origin of a pattern's variable, if the pattern is only that variable.
    pub(super) fn set_origin(&mut self, pattern: &Pattern, origin: Origin) {
        if let PatternKind::Bind(id) = pattern.kind {
            self.info[id].origin = origin;
        }
    }

    /// The noun for what a name means here if no variable hides it.
    pub(super) fn outer_value(&self, name: &str) -> Option<&'static str> {
        let own_kind = self.env.kind.filter(|_| self.is_at_node());
        let kind = own_kind.and_then(|kind| self.checker.members(self.env.owner)?.kinds.get(kind));
        if kind.is_some_and(|kind| kind.fields.values().any(|field| field.name == name)) {
            Some("field")
        } else if self.checker.value_params(self.env.owner).iter().any(|param| param.name == name) {
            Some("parameter")
        } else {
            self.constant_named(name).map(|_| "constant")
        }
    }

    /// Reports a change of a variable that is not a `var`. `place` is what would change.
    pub(super) fn immutable(&mut self, name: &ast::Name, id: LocalId, place: Span) {
        self.info[id].used = true;
        let declaration = self.locals[id].span;
        let info = &self.info[id];
        let text = &name.text;
        let report = Diagnostic::error(codes::V0403, name.span, format!("`{text}` cannot be changed")).also(
            declaration,
            if info.parameter { "it is a parameter" } else { "it is bound here, not as a `var`" },
        );

        let path = self.checker.text_of(Span { start: name.span.end, ..place });
        let has_parts = matches!(
            self.infer.shallow(&self.locals[id].ty),
            Ty::List(_) | Ty::Set(_) | Ty::Map(..) | Ty::Data(..)
        );
        let note = match info.origin {
            _ if self.outer_value(text) == Some("field") => {
                format!("it hides the field `{text}`: give it another name, such as `new_{text}`")
            }
            Origin::Element(list) => {
                let list = self.checker.text_of(list);
                format!(
                    "`{text}` is a copy of an element. To change the list, write `for i in 0..{list}.len() {{ … }}`, \
                     and change `{list}[i]{path}` there"
                )
            }
            Origin::Declared { original: Some(original), .. } if has_parts => {
                let original = self.checker.text_of(original);
                format!("`{text}` is a copy of `{original}`. To change the original, write `{original}{path}` here")
            }
            Origin::Declared { word, .. } if self.checker.source_of(word) == "let" => {
                return self.report(report.fix("declare it with `var`", word, "var"));
            }
            _ if !has_parts => format!("declare a variable with `var {text} = {text}`, and change that"),
            _ if info.parameter => {
                "an argument is a copy, so the caller would not see a change. Change a field of the node instead, or \
                 return a new value"
                    .to_owned()
            }
            _ => format!("`{text}` is a copy. Change the value where it is stored, as in `jobs[key]{path}`. Or write \
                 `var {text} = {text}` first, and store that afterwards"),
        };
        self.report(report.note(note));
    }

    /// Keeps a warning for a new variable that has the name of a field. It is given if nothing changes the
    /// field.
    pub(super) fn suspect_hidden_field(&mut self, id: LocalId) {
        let local = &self.locals[id];
        let is_declared = matches!(self.info[id].origin, Origin::Declared { .. });
        let Some(kind) = self.env.kind.filter(|_| is_declared && self.is_at_node()) else { return };
        let Some((field, ..)) = self.checker.field_named(self.env.owner, kind, &local.name) else { return };

        // Only a property, which names the node too, would miss the change.
        if !self.checker.sources[self.env.module].text.contains(&format!(".{}", local.name)) {
            return;
        }

        let message =
            format!("this new variable hides the field `{}`, which nothing ever changes", local.name);
        let warning = Diagnostic::warning(codes::V0614, local.span, message)
            .note(format!("to change the field, write `{} := …` without `let` or `var`", local.name));
        self.checker.used.if_unchanged.push(((self.env.owner, kind, field), warning));
    }

    /// The warning about a variable that nothing reads. If it hides another name, that one was probably
    /// meant.
    pub(super) fn unused_variable(&self, id: LocalId) -> Diagnostic {
        let local = &self.locals[id];
        let info = &self.info[id];
        let name = &local.name;
        let span = local.span;
        let hidden = if info.hides_variable { Some("variable") } else { self.outer_value(name) };
        let Some(hidden) = hidden.filter(|_| !info.parameter) else {
            return unused(name, span, if info.parameter { "parameter" } else { "variable" });
        };

        let warning = |message: String| Diagnostic::warning(codes::V0601, span, message);
        match info.origin {
            Origin::Other => warning(format!(
                "this pattern matches every value, and hides the {hidden} `{name}`"
            ))
            .note(format!(
                "to compare them, write another name here, such as `given`, and test `given == {name}` with \
                     `when`, `&&` or `if`"
            ))
            .note("to accept every value, write `_`"),
            Origin::Declared { .. } | Origin::Element(_) => {
                let message = format!("this new variable hides the {hidden} `{name}`, and is never used");
                match hidden {
                    "field" | "variable" => {
                        warning(message).note(format!("to change the {hidden}, write `{name} := …`"))
                    }
                    _ => warning(message),
                }
            }
        }
    }
}
