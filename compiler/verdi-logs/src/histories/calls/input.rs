//! Reads the input of an invocation.

use super::{CallBuilder, CallResult, Form, Open};
use crate::histories::answer::ctors;
use crate::histories::edn::Term;
use crate::histories::entry::{Entry, Payload};
use crate::histories::term::plain;
use serde_json::Value as Json;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::{Ctor, Program, TyId, Value};
use verdi_driver::numbers::amount;
use verdi_driver::trace::values::emitted::{from_plain, to_plain};
use verdi_driver::trace::values::{json_to_value, value_to_json};

impl CallBuilder<'_> {
    /// The machine and the input of an operation.
    pub(super) fn input(&mut self, open: &mut Open) -> CallResult<(u32, Value)> {
        let (program, entry) = (self.program, &open.entry);
        let (function, value) = match &entry.payload {
            Payload::Json(json) => return Ok((0, self.json_input(json.as_ref(), entry)?)),
            Payload::Term { function, value } => (function, value.as_ref().unwrap_or(&Term::Nil)),
        };
        let inputs = ctors(program, program.special.input);
        let named = |name: &str| inputs.iter().position(|ctor| plain(&ctor.name) == name);
        let name = plain(function);
        let drained = || named("dequeue").filter(|_| name == "drain");
        let Some(tag) = named(&name).or_else(drained) else {
            return Err(self.no_such_input(entry, format!("there is no input `{function}`")));
        };
        open.is_drain = name == "drain" && named(&name).is_none();
        let (machine, key, value) = match (self.form, &entry.key, value) {
            (Form::Ours | Form::Deployed, key, value) => (0, key.as_ref(), value),
            (Form::Independent, Some(key), value) => (self.machine(key), None, value),
            (Form::Independent, None, Term::List(pair)) if pair.len() == 2 => {
                (self.machine(&pair[0]), None, &pair[1])
            }
            (Form::Independent, ..) => {
                return Err(self.no_such_input(entry, "this is not a pair of a key and a value".into()));
            }
        };
        let is_unused = *value != Term::Nil && inputs[tag].fields.len() == key.iter().len();
        if is_unused {
            open.has_answer = open.is_drain || !self.outputs_for(tag as u32, value).is_empty();
            if !open.has_answer {
                self.losses.unused(value, entry)?;
            }
        }
        let value = if is_unused { &Term::Nil } else { value };
        let fields = fields(program, &inputs[tag], self.possible[tag].has_fields, key, value);
        let fields = fields.map_err(|label| self.no_such_input(entry, label))?;
        for ((term, value), (label, _)) in fields.iter().zip(&inputs[tag].fields) {
            self.note_spelling(label, term, value, entry)?;
        }
        Ok((machine, Value::data(tag as u32, fields.into_iter().map(|(_, value)| value).collect())))
    }

    /// The number of the independent machine with a key.
    fn machine(&mut self, key: &Term) -> u32 {
        let next = self.machines.len() as u32;
        *self.machines.entry(key.whole().map_or_else(|| key.clone(), Term::Int)).or_insert(next)
    }

    /// Notes how a field is written, if it is a string that a number or `nil` can also stand for.
    pub(super) fn note_spelling(
        &mut self,
        label: &SmolStr,
        term: &Term,
        value: &Value,
        entry: &Entry,
    ) -> CallResult<()> {
        match value {
            Value::Str(text) if text.is_empty() || text.parse::<i64>().is_ok() => {
                self.losses.spelling(label, text, term, entry)
            }
            Value::Data(_, some) if some.len() == 1 && matches!(term, Term::Int(_) | Term::Text(_)) => {
                self.note_spelling(label, term, &some[0], entry)
            }
            _ => Ok(()),
        }
    }

    fn json_input(&mut self, json: Option<&Json>, entry: &Entry) -> CallResult<Value> {
        let input = json.ok_or_else(|| "this entry has neither an `input` nor an `f`".to_owned());
        let input = input.and_then(|json| self.json(self.program.special.input, json));
        let input = input.map_err(|label| self.no_such_input(entry, label))?;
        if let Some(key) = entry.key.as_ref().filter(|key| !self.is_field_of(key, &input)) {
            self.losses.unused(key, entry)?;
        }
        Ok(input)
    }

    /// Whether a term represents one of the fields of an input.
    pub(super) fn is_field_of(&self, term: &Term, input: &Value) -> bool {
        let ctor = &ctors(self.program, self.program.special.input)[input.tag() as usize];
        let mut fields = ctor.fields.iter().zip(input.fields());
        fields.any(|((_, ty), field)| term.field(self.program, *ty).as_ref() == Ok(field))
    }

    /// The input or output that JSON represents, with all of its keys.
    pub(super) fn json(&self, ty: TyId, json: &Json) -> Result<Value, String> {
        let (value, written) = if self.form == Form::Deployed {
            let mut too_large = None;
            let mut caller = |n: u64| u32::try_from(n).inspect_err(|_| too_large = Some(n)).unwrap_or(0);
            let value = from_plain(self.program, ty, json, &mut caller)?;
            if let Some(caller) = too_large {
                return Err(format!("{caller} is too large for the number of a caller"));
            }
            let written = to_plain(self.program, ty, &value);
            (value, written)
        } else {
            let value = json_to_value(self.program, ty, json)?;
            let written = value_to_json(self.program, ty, &value);
            (value, written)
        };
        let (given, read) = (Shape::of(json), Shape::of(&written));
        match given.keys.difference(&read.keys).next() {
            Some(key) => Err(format!("there is no field `{key}`")),
            None if given.elements > read.elements => Err("a set or a map has the same element twice".into()),
            None => Ok(value),
        }
    }

    fn no_such_input(&self, entry: &Entry, label: String) -> Box<verdi_diagnostics::Diagnostic> {
        let inputs = ctors(self.program, self.program.special.input);
        let names: Vec<_> = inputs.iter().map(|ctor| format!("`{}`", ctor.name)).collect();
        Box::new(self.wrong("input", entry, label).note(format!("its inputs are {}", names.join(", "))))
    }
}

/// The keys of the objects in JSON, and the number of elements of its arrays.
#[derive(Default)]
struct Shape<'a> {
    keys: BTreeSet<&'a str>,
    elements: usize,
}

impl<'a> Shape<'a> {
    fn of(json: &'a Json) -> Self {
        let (mut shape, mut parts) = (Self::default(), vec![json]);
        while let Some(part) = parts.pop() {
            if let Json::Array(items) = part {
                shape.elements += items.len();
                parts.extend(items);
            } else if let Json::Object(fields) = part {
                shape.keys.extend(fields.keys().map(String::as_str));
                parts.extend(fields.values());
            }
        }
        shape
    }
}

/// The fields of an input, with their terms. They are the key, if the entry has one, followed by the value as a whole or
/// by its parts. The last part may be a list of further parts: `[key [from to]]`. A part that is `nil` may stand for no
/// value, or for the answer if that `has_fields`.
fn fields<'t>(
    program: &Program,
    ctor: &Ctor,
    has_fields: bool,
    key: Option<&'t Term>,
    value: &'t Term,
) -> Result<Vec<(&'t Term, Value)>, String> {
    let parts: Vec<&Term> = match value {
        Term::Nil => Vec::new(),
        Term::List(terms) => terms.iter().collect(),
        term => vec![term],
    };
    let known = has_fields.then(|| parts.iter().copied().filter(|term| **term != Term::Nil).collect());
    let flat = match parts.split_last() {
        Some((Term::List(last), before)) => Some(before.iter().copied().chain(last).collect()),
        _ => None,
    };
    let given = key.iter().len() + parts.len();
    let mut wrong = None;
    for terms in [Some(parts), Some(vec![value]), known, flat].into_iter().flatten() {
        if key.iter().len() + terms.len() == ctor.fields.len() {
            let fields = key.into_iter().chain(terms).zip(&ctor.fields).map(|(term, (label, ty))| {
                Ok((term, term.field(program, *ty).map_err(|text| format!("`{label}`: {text}"))?))
            });
            match fields.collect::<Result<_, String>>() {
                Ok(fields) => return Ok(fields),
                Err(text) => wrong = wrong.or(Some(text)),
            }
        }
    }
    let count = || {
        format!(
            "`{}` has {}, but this entry gives {given}",
            ctor.name,
            amount(ctor.fields.len() as u64, "field")
        )
    };
    Err(wrong.unwrap_or_else(count))
}
