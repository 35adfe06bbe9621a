//! Patterns.
//!
//! A Rust pattern cannot look into a `Text` or a `List`. There the Rust pattern binds a variable, and further conditions test it.

use super::Body;
use crate::data::Shape;
use crate::names::labels;
use verdi_hir::hir::{LocalId, Pattern, PatternKind};
use verdi_hir::visit::{self, TreeNode};

/// What the operand of a `match` (or `if let`, `for`) is in Rust.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ScrutineeKind {
    /// An owned value. The pattern moves its parts.
    Value,
    /// A part of a value behind a reference. The pattern binds references.
    Reference,
    /// A reference itself, as from an iterator. `&x` binds a copy, and other patterns bind references.
    LoopItem,
    /// `Option<&T>`.
    OptionalReference,
}

/// A pattern in Rust.
pub(super) struct RustPattern {
    pub(super) text: String,
    /// Further conditions, which may bind variables: `x.as_str() == "a"`, or `let Some(y) = x.get(0)`.
    pub(super) tests: Vec<String>,
    /// Whether the pattern or the tests bind variables.
    pub(super) binds: bool,
}

impl RustPattern {
    fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), tests: Vec::new(), binds: false }
    }

    /// The condition that a value matches: `let pattern = value && tests`.
    pub(super) fn condition(&self, value: &str) -> String {
        let tests: String = self.tests.iter().map(|test| format!(" && {test}")).collect();
        format!("let {} = {value}{tests}", self.text)
    }
}

impl<'a> Body<'_, 'a> {
    pub(super) fn pattern(&mut self, pattern: &'a Pattern, scrutinee: ScrutineeKind) -> RustPattern {
        match &pattern.kind {
            PatternKind::Bind(local) => self.variable(*local, scrutinee),
            PatternKind::Int(value) => RustPattern::new(value.to_string()),
            PatternKind::Bool(value) => RustPattern::new(value.to_string()),
            PatternKind::Str(text) => {
                let name = self.fresh("text");
                let tests = vec![format!("{name}.as_str() == {text:?}")];
                RustPattern { tests, ..RustPattern::new(name) }
            }
            PatternKind::Ctor(ctor, fields) => {
                let (name, variant, is_struct) = match self.emitter.shape(*ctor) {
                    Shape::Option => return self.option(fields, scrutinee),
                    Shape::Struct(name, variant) => (name, variant, true),
                    Shape::Variant(name, variant) => (name, variant, false),
                    Shape::Foreign => {
                        self.emitter.unsupported(pattern.span, "a pattern of a network or property");
                        return RustPattern::new("_");
                    }
                };
                let mut whole = RustPattern::new("");
                let mut parts = Vec::new();
                for ((field, (_, ty)), label) in
                    fields.iter().zip(&variant.fields).zip(labels(&variant.fields))
                {
                    let inner = self.pattern(field, inside(scrutinee));
                    if self.emitter.recursion.is_boxed(*ctor, ty) {
                        self.open_box(field);
                    }
                    if inner.text != "_" {
                        parts.push(match inner.text == label {
                            true => label,
                            false => format!("{label}: {}", inner.text),
                        });
                    }
                    whole.binds |= inner.binds;
                    whole.tests.extend(inner.tests);
                }
                if parts.len() < variant.fields.len() {
                    parts.push("..".to_owned());
                }
                let plain = parts.is_empty() && !is_struct;
                let fields = if plain { String::new() } else { format!(" {{ {} }}", parts.join(", ")) };
                RustPattern { text: name + &fields, ..whole }
            }
            PatternKind::Tuple(parts) => {
                let mut whole = RustPattern::new("");
                let mut texts = Vec::new();
                for part in parts {
                    let inner = self.pattern(part, inside(scrutinee));
                    texts.push(inner.text);
                    whole.binds |= inner.binds;
                    whole.tests.extend(inner.tests);
                }
                let comma = if texts.len() == 1 { "," } else { "" };
                RustPattern { text: format!("({}{comma})", texts.join(", ")), ..whole }
            }
            PatternKind::List(front, rest) => self.list(front, *rest),
            PatternKind::Or(alternatives) => self.alternatives(alternatives, scrutinee),
            PatternKind::Wildcard | PatternKind::Error => RustPattern::new("_"),
        }
    }

    /// Records that the variable of a pattern holds a box.
    fn open_box(&mut self, pattern: &Pattern) {
        match &pattern.kind {
            PatternKind::Bind(local) => {
                self.boxes.insert(*local);
            }
            PatternKind::Wildcard | PatternKind::Error => {}
            PatternKind::Int(_)
            | PatternKind::Bool(_)
            | PatternKind::Str(_)
            | PatternKind::Ctor(..)
            | PatternKind::Tuple(_)
            | PatternKind::List(..)
            | PatternKind::Or(_) => {
                self.emitter.unsupported(
                    pattern.span,
                    "a pattern inside an input, output or message that another one carries",
                );
            }
        }
    }

    /// Whether a pattern may not match.
    pub(super) fn is_refutable(&mut self, pattern: &Pattern) -> bool {
        match &pattern.kind {
            PatternKind::Wildcard | PatternKind::Bind(_) | PatternKind::Error => false,
            PatternKind::Tuple(parts) => parts.iter().any(|part| self.is_refutable(part)),
            PatternKind::Ctor(ctor, parts) => match self.emitter.shape(*ctor) {
                Shape::Struct(..) => parts.iter().any(|part| self.is_refutable(part)),
                Shape::Option | Shape::Variant(..) | Shape::Foreign => true,
            },
            PatternKind::Int(_)
            | PatternKind::Bool(_)
            | PatternKind::Str(_)
            | PatternKind::List(..)
            | PatternKind::Or(_) => true,
        }
    }

    fn variable(&mut self, local: LocalId, scrutinee: ScrutineeKind) -> RustPattern {
        if !self.uses.is_used(local) {
            return RustPattern::new("_");
        }
        let copy = self.emitter.is_copy(&self.code.locals[local].ty);
        let name = self.bind(local);
        let text = match scrutinee {
            ScrutineeKind::Value | ScrutineeKind::OptionalReference => {
                format!("{}{name}", self.mutable(local))
            }
            ScrutineeKind::LoopItem if copy => format!("&{name}"),
            ScrutineeKind::LoopItem | ScrutineeKind::Reference => {
                self.references.insert(local);
                name
            }
        };
        RustPattern { binds: true, ..RustPattern::new(text) }
    }

    fn option(&mut self, fields: &'a [Pattern], scrutinee: ScrutineeKind) -> RustPattern {
        let Some(inner) = fields.first() else { return RustPattern::new("None") };
        let scrutinee = if scrutinee == ScrutineeKind::OptionalReference {
            ScrutineeKind::LoopItem
        } else {
            inside(scrutinee)
        };
        let inner = self.pattern(inner, scrutinee);
        RustPattern { text: format!("Some({})", inner.text), ..inner }
    }

    fn list(&mut self, front: &'a [Pattern], rest: Option<Option<LocalId>>) -> RustPattern {
        let items = self.fresh("items");
        let op = if rest.is_some() { ">=" } else { "==" };
        let mut tests = match (front.len(), rest) {
            (0, None) => vec![format!("{items}.is_empty()")],
            (0, Some(_)) => Vec::new(),
            (1, Some(_)) => vec![format!("!{items}.is_empty()")],
            (len, _) => vec![format!("{items}.len() {op} {len}")],
        };
        for (at, element) in front.iter().enumerate() {
            let inner = self.pattern(element, ScrutineeKind::LoopItem);
            if inner.text != "_" {
                tests.push(format!("let Some({}) = {items}.get({at})", inner.text));
                tests.extend(inner.tests);
            }
        }
        if let Some(Some(rest)) = rest
            && self.uses.is_used(rest)
        {
            let name = self.bind(rest);
            tests.push(format!("let {}{name} = {items}.drop({})", self.mutable(rest), front.len()));
        }
        RustPattern { tests, binds: true, ..RustPattern::new(items) }
    }

    fn alternatives(&mut self, alternatives: &'a [Pattern], scrutinee: ScrutineeKind) -> RustPattern {
        let all: Vec<RustPattern> =
            alternatives.iter().map(|alternative| self.pattern(alternative, scrutinee)).collect();
        let binds = all.iter().any(|alternative| alternative.binds);
        let texts: Vec<&str> = all.iter().map(|alternative| alternative.text.as_str()).collect();
        if all.iter().all(|alternative| alternative.tests.is_empty()) {
            return RustPattern { binds, ..RustPattern::new(texts.join(" | ")) };
        }
        let value = self.fresh("value");
        let reference = if scrutinee == ScrutineeKind::Value { format!("&{value}") } else { value.clone() };
        let conditions = all.iter().map(|alternative| alternative.condition(&reference));
        let mut bound = Vec::new();
        crate::forms::bound_variables(&alternatives[0], &mut bound);
        bound.retain(|local| self.uses.is_used(*local));
        if bound.is_empty() {
            let any: Vec<String> =
                conditions.map(|it| format!("(if {it} {{ true }} else {{ false }})")).collect();
            return RustPattern {
                tests: vec![format!("({})", any.join(" || "))],
                binds,
                ..RustPattern::new(value)
            };
        }
        // The variables of the alternative that matches are passed out of it as a tuple.
        let names: Vec<String> = bound.iter().map(|local| format!("{},", self.name(*local))).collect();
        let values: Vec<String> = bound
            .iter()
            .map(|local| {
                let (name, copy) = (self.name(*local), self.emitter.is_copy(&self.code.locals[*local].ty));
                match (copy, self.references.contains(local)) {
                    (true, true) => format!("*{name},"),
                    (true, false) => format!("{name},"),
                    (false, _) => format!("{name}.clone(),"),
                }
            })
            .collect();
        self.references.retain(|local| !bound.contains(local));
        let values = values.concat();
        let each: String = conditions.map(|it| format!("if {it} {{ Some(({values})) }} else ")).collect();
        let test = format!("let Some(({})) = ({each}{{ None }})", names.concat());
        RustPattern { tests: vec![test], binds: true, ..RustPattern::new(value) }
    }
}

/// The scrutinee for patterns of the parts of a value.
fn inside(scrutinee: ScrutineeKind) -> ScrutineeKind {
    if scrutinee == ScrutineeKind::LoopItem { ScrutineeKind::Reference } else { scrutinee }
}

/// Whether a pattern has [tests](RustPattern::tests).
pub(super) fn needs_tests(pattern: &Pattern) -> bool {
    let mut needs = false;
    visit::preorder(pattern, |node| {
        if let TreeNode::Pattern(p) = node {
            needs |= matches!(p.kind, PatternKind::Str(_) | PatternKind::List(..));
        }
    });
    needs
}

/// Whether a pattern can bind a variable to the whole value.
pub(super) fn binds_whole(pattern: &Pattern) -> bool {
    match &pattern.kind {
        PatternKind::Bind(_) => true,
        PatternKind::Or(all) => all.iter().any(binds_whole),
        PatternKind::Wildcard
        | PatternKind::Int(_)
        | PatternKind::Bool(_)
        | PatternKind::Str(_)
        | PatternKind::Ctor(..)
        | PatternKind::Tuple(_)
        | PatternKind::List(..)
        | PatternKind::Error => false,
    }
}

/// A pattern for the `&str` of a `Text`.
pub(super) fn text(pattern: &Pattern) -> String {
    match &pattern.kind {
        PatternKind::Str(text) => format!("{text:?}"),
        PatternKind::Or(all) => all.iter().map(text).collect::<Vec<_>>().join(" | "),
        // No other pattern is of this type.
        PatternKind::Wildcard
        | PatternKind::Bind(_)
        | PatternKind::Int(_)
        | PatternKind::Bool(_)
        | PatternKind::Ctor(..)
        | PatternKind::Tuple(_)
        | PatternKind::List(..)
        | PatternKind::Error => "_".to_owned(),
    }
}
