//! Corrections that add what is missing: arms of a `match`, handlers of a node, and clauses of a check.

use crate::check::Checker;
use crate::check::body::infer::subst;
use crate::check::resolve::owner::Owner;
use crate::hir::{KindId, Ty, Variant};
use verdi_diagnostics::{Diagnostic, Span};
use verdi_syntax::ast::{CheckDecl, NodeItem};

/// The most parts of a value that is suggested for a domain.
const EXAMPLE_PARTS_MAX: usize = 32;

impl Checker<'_> {
    /// Suggests arms for patterns that a `match` does not cover. Each has no effect, or a value of the type that is
    /// expected.
    pub(crate) fn with_arms(
        &self,
        report: Diagnostic,
        whole: Span,
        ty: &Ty,
        missing: &[String],
    ) -> Diagnostic {
        let Some(value) = self.any_value(ty) else { return report };
        let arms: Vec<String> = missing.iter().map(|pattern| format!("{pattern} => {value}")).collect();
        match self.before_brace(whole, &arms, ", ", "\n") {
            Some((place, text)) => {
                let help = if arms.len() == 1 { "add an arm for it" } else { "add an arm for each" };
                report.fix(help, place, text)
            }
            None => report,
        }
    }

    /// Some value of a type, as it is written.
    fn any_value(&self, ty: &Ty) -> Option<&'static str> {
        Some(match ty {
            Ty::Tuple(parts) if parts.is_empty() => "{}",
            Ty::Int => "0",
            Ty::Bool => "false",
            Ty::Str => "\"\"",
            Ty::Time => "now",
            Ty::Duration => "0s",
            Ty::List(_) => "[]",
            Ty::Set(_) => "set[]",
            Ty::Map(..) => "map[]",
            Ty::Data(id, _) if Some(*id) == self.program.builtin.option => "None",
            _ => return None,
        })
    }

    /// Suggests a handler without effect for an event of a kind of node, such as `message Lock`.
    pub(crate) fn with_handler(
        &self,
        report: Diagnostic,
        owner: Owner,
        kind: KindId,
        event: &str,
    ) -> Diagnostic {
        let Some(node) = self.declared_node(owner, kind) else { return report };
        let has_handlers = node.decl.items.iter().rev().any(|item| matches!(item, NodeItem::Handler(_)));
        let line = if has_handlers { "\n\n" } else { "\n" };
        match self.before_brace(node.decl.span, &[format!("on {event} {{}}")], "; ", line) {
            Some((place, text)) => report.fix(format!("add `on {event}`"), place, text),
            None => report,
        }
    }

    /// Suggests a network for a check, as its first clause.
    pub(crate) fn with_under(&self, report: Diagnostic, decl: &CheckDecl) -> Diagnostic {
        const CLAUSE: &str = "under async";
        let before = |first: Span| {
            let source = self.sources.iter().find(|source| source.file == first.file)?;
            let line = source.text.get(..first.start as usize)?.rsplit('\n').next()?;
            let text =
                if line.trim().is_empty() { format!("{CLAUSE}\n{line}") } else { format!("{CLAUSE}; ") };
            Some((Span { end: first.start, ..first }, text))
        };
        let edit = match decl.clauses.first() {
            Some(first) => before(first.span),
            None => self.before_brace(decl.span, &[CLAUSE.to_owned()], "; ", "\n"),
        };
        match edit {
            Some((place, text)) => report.fix(format!("add `{CLAUSE}`"), place, text),
            None => report,
        }
    }

    /// Suggests a domain for a field of an input, such as `Put.key`, as the last clause of a check.
    pub(crate) fn with_domain(
        &self,
        report: Diagnostic,
        decl: &CheckDecl,
        field: &str,
        ty: &Ty,
    ) -> Diagnostic {
        let values = match ty {
            Ty::Int => Some("0, 1".to_owned()),
            Ty::Duration => Some("1s, 2s".to_owned()),
            Ty::Str => Some("\"a\", \"b\"".to_owned()),
            _ => self.example(ty),
        };
        let clause = format!("domain {field} = [{}]", values.as_deref().unwrap_or("…"));
        match values.and_then(|_| self.before_brace(decl.span, std::slice::from_ref(&clause), "; ", "\n")) {
            Some((place, text)) => report.fix(format!("add `{clause}`"), place, text),
            None => report.note(format!("add a clause such as `{clause}`")),
        }
    }

    /// Like [`Self::any_value`], also for tuples and declared types.
    fn example(&self, ty: &Ty) -> Option<String> {
        let all = |tys: Vec<Ty>| {
            Some(tys.iter().map(|ty| self.example(ty)).collect::<Option<Vec<_>>>()?.join(", "))
        };
        if !self.is_small(ty, &mut { EXAMPLE_PARTS_MAX }) {
            return None;
        }
        match ty {
            Ty::Tuple(parts) if parts.len() != 1 => Some(format!("({})", all(parts.clone())?)),
            Ty::Data(id, _) if Some(*id) != self.program.builtin.option => {
                let (name, fields) = (&self.program.types[*id].ctors.first()?.name, self.example_parts(ty));
                Some(if fields.is_empty() { name.to_string() } else { format!("{name}({})", all(fields)?) })
            }
            _ => self.any_value(ty).map(str::to_owned),
        }
    }

    /// The types of the values that an example of a type consists of.
    fn example_parts(&self, ty: &Ty) -> Vec<Ty> {
        match ty {
            Ty::Tuple(parts) => parts.clone(),
            Ty::Data(id, args) => {
                let def = &self.program.types[*id];
                let map: Vec<_> = def.params.iter().copied().zip(args.iter().cloned()).collect();
                def.ctors
                    .iter()
                    .take(1)
                    .flat_map(|ctor| &ctor.fields)
                    .map(|(_, ty)| subst(ty, &map))
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// Whether an example of a type has at most `left` parts. It counts them down.
    fn is_small(&self, ty: &Ty, left: &mut usize) -> bool {
        let Some(rest) = left.checked_sub(1) else { return false };
        *left = rest;
        self.example_parts(ty).iter().all(|part| self.is_small(part, left))
    }

    /// Where and how to add lines before the last brace of a declaration or expression: on the same line if all of it
    /// is on one.
    fn before_brace(
        &self,
        whole: Span,
        lines: &[String],
        separator: &str,
        new_line: &str,
    ) -> Option<(Span, String)> {
        let source = self.sources.iter().find(|source| source.file == whole.file)?;
        let before = source.text.get(..whole.end.checked_sub(1)? as usize)?;
        let inside = before.trim_end();
        let place = Span { start: inside.len() as u32, end: inside.len() as u32, ..whole };
        let text = if source.text.get(whole.start as usize..whole.end as usize)?.contains('\n') {
            let last_line = &before[before.rfind('\n').map_or(0, |at| at + 1)..];
            let indent = &last_line[..last_line.len() - last_line.trim_start().len()];
            lines.iter().map(|line| format!("{new_line}{indent}  {line}")).collect()
        } else {
            let lines = lines.join(separator);
            if inside.ends_with(['{', ';']) { format!(" {lines}") } else { format!("{separator}{lines}") }
        };
        Some((place, text))
    }
}

/// A pattern for any value of a constructor.
pub(crate) fn any_of(variant: &Variant) -> String {
    if variant.fields.is_empty() { variant.name.to_string() } else { format!("{}(..)", variant.name) }
}
