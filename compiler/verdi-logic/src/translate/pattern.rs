//! Patterns.

use super::Translator;
use super::types::string;
use crate::logic::{Term, all, give_up};
use crate::value::Value;
use verdi_hir::hir::{LocalId, Pattern, PatternKind};

type Bindings = Vec<(LocalId, Value)>;

impl Translator<'_> {
    /// Whether a value matches a pattern. Unless it cannot, the variables of the pattern get their values.
    pub(super) fn bind(&mut self, pattern: &Pattern, value: &Value) -> Term {
        let mut bindings = Bindings::new();
        let holds = matches(pattern, value, &mut bindings);
        for (local, value) in bindings {
            self.frame.locals[local.as_u32() as usize] = Some(value);
        }
        holds
    }
}

fn matches(pattern: &Pattern, value: &Value, bindings: &mut Bindings) -> Term {
    let mut constructor = |tag: u32, fields: &[Pattern]| {
        let Some(case) = value.case(tag) else { return Term::FALSE };
        case.when
            & all(fields.iter().zip(&case.fields).map(|(pattern, field)| matches(pattern, field, bindings)))
    };
    match &pattern.kind {
        PatternKind::Wildcard => Term::TRUE,
        PatternKind::Int(number) => value.term().equals(Term::int(*number)),
        PatternKind::Bool(truth) => value.term().equals(Term::bool(*truth)),
        PatternKind::Str(text) => value.equals(&string(text)),
        PatternKind::Ctor(ctor, fields) => constructor(ctor.tag(), fields),
        PatternKind::Tuple(fields) => constructor(0, fields),
        PatternKind::Bind(local) => {
            bindings.push((*local, value.clone()));
            Term::TRUE
        }
        PatternKind::List(first, rest) => {
            let (list, len) = (value.list(), Term::int(first.len() as i64));
            bindings.extend(
                rest.flatten().map(|local| (local, list.between(list.clamped(len), list.end()).into())),
            );
            let fits = if rest.is_some() { len.at_most(list.len()) } else { len.equals(list.len()) };
            fits & all((0..)
                .zip(first)
                .map(|(at, pattern)| matches(pattern, &list.nth(Term::int(at)), bindings)))
        }
        PatternKind::Or(alternatives) => {
            let (mut any, mut merged) = (Term::FALSE, Bindings::new());
            for alternative in alternatives.iter().rev() {
                let mut own = Bindings::new();
                let holds = matches(alternative, value, &mut own);
                if holds == Term::FALSE {
                    continue;
                }
                for (local, value) in &mut own {
                    if let Some((_, later)) = merged.iter().find(|(other, _)| other == local) {
                        *value = Value::select(holds, value, later);
                    }
                }
                (any, merged) = (holds | any, own);
            }
            bindings.extend(merged);
            any
        }
        PatternKind::Error => give_up("a program with errors"),
    }
}
