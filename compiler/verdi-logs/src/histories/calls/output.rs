//! Reads the answer of an `ok`.

use super::{CallBuilder, CallResult, Form, Open, RecordedCall, another_operation};
use crate::histories::answer::{Answer, FAILED, outputs};
use crate::histories::edn::Term;
use crate::histories::entry::{Entry, Payload};
use crate::histories::term::plain;
use verdi_core::{Program, Ty, Value};
use verdi_diagnostics::{Diagnostic, codes};

impl CallBuilder<'_> {
    /// Records the answer of a call.
    pub(super) fn answer(&mut self, call: usize, open: &Open, entry: &Entry) -> CallResult<()> {
        let tag = self.calls.all[call].input.tag();
        let strays = strays(&open.entry, entry);
        let (asked, value) = match (&open.entry.payload, &entry.payload) {
            (_, Payload::Json(Some(json))) if !open.is_drain => {
                let output = self.json(self.program.special.output, json);
                let output = output.map_err(|label| self.no_such_output(entry, label))?;
                self.calls.all[call].answer = Answer::OneOf(vec![output]);
                return Ok(());
            }
            (Payload::Term { value: asked, .. }, Payload::Term { value, .. }) => (asked, value),
            _ => return self.without_output(call, open, entry, &strays),
        };
        let possible = &self.possible[tag as usize];
        let may_deny = |(_, value): &(String, Term)| possible.can_fail && *value == Term::Bool(false);
        if strays.iter().any(|stray| is_output(self.program, stray) || may_deny(stray)) {
            return Err(Box::new(self.unrecorded(
                tag,
                entry,
                &strays,
                "the answer may be in a key other than `value`",
            )));
        }
        if value.is_none()
            && possible.has_fields
            && (possible.is_known && !strays.is_empty() || open.is_drain)
        {
            return Err(Box::new(self.unrecorded(tag, entry, &strays, "this has no `value`")));
        }
        let has_value = value.is_some();
        let (asked, value) = self.without_key(open, entry, asked.as_ref(), value.as_ref())?;
        if open.has_answer && asked != value {
            self.losses.unused(asked, &open.entry)?;
        }
        if open.is_drain {
            return self.drained(call, entry, value);
        }
        let has_place =
            possible.has_fields && matches!(asked, Term::List(terms) if terms.contains(&Term::Nil));
        let is_echo = *asked != Term::Nil && asked == value && !has_place && !open.has_answer;
        let may_answer = |(_, value): &&(String, Term)| !self.outputs_for(tag, value).is_empty();
        let is_blank =
            *value == Term::Nil && (!has_value || !possible.has_fields || strays.iter().any(may_answer));
        if possible.is_certain() && (is_echo || is_blank || only_confirms(asked, value)) {
            self.calls.all[call].answer = Answer::Done;
            return Ok(());
        }
        let new = new_part(asked, value).map_err(|label| another_operation(&open.entry, entry, label))?;
        let fitting = self.outputs_for(tag, &new);
        if is_echo || is_blank {
            let label =
                if is_echo { "this only repeats the input" } else { "this has no answer as its `value`" };
            let may_be_empty =
                is_blank && has_value && possible.done.iter().any(|tag| empty(self.program, *tag).is_some());
            self.silent(call, entry, &strays, label);
            self.calls.all[call].answer = match fitting.len() {
                0 if may_be_empty => self.one_of(tag, fitting, &new, entry)?,
                1 => Answer::OneOf(fitting),
                _ => Answer::Done,
            };
            return Ok(());
        }
        self.answered.insert(tag);
        self.calls.all[call].answer = self.one_of(tag, fitting, &new, entry)?;
        Ok(())
    }

    /// The values of an invocation and its `ok`, without the key of an independent machine.
    fn without_key<'t>(
        &self,
        open: &Open,
        entry: &Entry,
        asked: Option<&'t Term>,
        value: Option<&'t Term>,
    ) -> CallResult<(&'t Term, &'t Term)> {
        let (asked, value) = (asked.unwrap_or(&Term::Nil), value.unwrap_or(&Term::Nil));
        match (asked, value) {
            _ if self.form != Form::Independent || open.entry.key.is_some() => Ok((asked, value)),
            (Term::List(asked), Term::List(pair)) if pair.len() == 2 && pair[0] != asked[0] => {
                Err(another_operation(&open.entry, entry, format!("this has the key {}", pair[0].show())))
            }
            (Term::List(asked), Term::List(pair)) if pair.len() == 2 => Ok((&asked[1], &pair[1])),
            (Term::List(asked), _) => Ok((&asked[1], value)),
            _ => Ok((asked, value)),
        }
    }

    /// Reads an `ok` that should have an `output`, but has none.
    fn without_output(
        &mut self,
        call: usize,
        open: &Open,
        entry: &Entry,
        strays: &[&(String, Term)],
    ) -> CallResult<()> {
        let tag = self.calls.all[call].input.tag();
        let possible = &self.possible[tag as usize];
        let is_certain = possible.is_certain() && !possible.can_fail;
        let label = match open.entry.payload {
            Payload::Json(_) => "this has no `output`",
            Payload::Term { .. } => "this has no `f` for its `value`",
        };
        let has_value =
            matches!(&entry.payload, Payload::Term { value: Some(value), .. } if *value != Term::Nil);
        if open.is_drain || has_value || strays.iter().any(|stray| is_output(self.program, stray)) {
            return Err(Box::new(self.unrecorded(tag, entry, strays, label)));
        }
        if is_certain {
            self.calls.all[call].answer = Answer::Done;
        } else {
            self.silent(call, entry, strays, label);
        }
        Ok(())
    }

    /// Notes that an `ok` does not say which answer the call got.
    fn silent(&mut self, call: usize, entry: &Entry, strays: &[&(String, Term)], label: &str) {
        let tag = self.calls.all[call].input.tag();
        self.calls.all[call].is_unrecorded = true;
        if !self.calls.unrecorded.contains_key(&tag) {
            self.calls.unrecorded.insert(tag, self.unrecorded(tag, entry, strays, label));
        }
    }

    /// An echo or a missing value is an answer like any other if the history records the answers of that input
    /// elsewhere. Otherwise it says nothing.
    pub(super) fn settle_silent_answers(&mut self) {
        for call in self.calls.all.iter_mut().filter(|call| call.is_unrecorded) {
            if matches!(call.answer, Answer::OneOf(_)) {
                call.is_unrecorded = !self.answered.contains(&call.input.tag());
                if call.is_unrecorded {
                    call.answer = Answer::Done;
                }
            }
        }
    }

    fn unrecorded(&self, tag: u32, entry: &Entry, strays: &[&(String, Term)], label: &str) -> Diagnostic {
        let strays: Vec<String> = strays.iter().map(|(key, _)| format!("`{key}`")).collect();
        let label = match &strays[..] {
            [] => label.to_owned(),
            [one] => format!("{label}, and its key {one} is unknown"),
            several => format!("{label}, and its keys {} are unknown", several.join(", ")),
        };
        let report =
            Diagnostic::error(codes::V0744, entry.span, "this answer cannot be compared with the machine");
        let report = report.label(label).note(format!(
            "record the answer, which is {}, or use a machine that has only one answer besides `{FAILED}`",
            self.names(tag)
        ));
        match &entry.payload {
            Payload::Term { value: Some(value), .. } if *value != Term::Nil => {
                report.note("an answer that equals the input can be written as `[input answer]`")
            }
            _ => report,
        }
    }

    /// The names of the outputs that can answer an input.
    fn names(&self, tag: u32) -> String {
        let done = self.possible[tag as usize].done.iter();
        let names: Vec<_> =
            done.map(|tag| format!("`{}`", outputs(self.program)[*tag as usize].name)).collect();
        names.join(" or ")
    }

    /// The outputs that a term can represent as the answer to an input.
    pub(super) fn outputs_for(&self, tag: u32, term: &Term) -> Vec<Value> {
        let done = self.possible[tag as usize].done.iter();
        done.filter_map(|tag| output(self.program, *tag, term)).collect()
    }

    /// The answer that a term records. If no output fits its value, it may name one, and `nil` may be an empty value.
    fn one_of(
        &mut self,
        tag: u32,
        mut fitting: Vec<Value>,
        term: &Term,
        entry: &Entry,
    ) -> CallResult<Answer> {
        let program = self.program;
        if fitting.is_empty() && *term == Term::Nil {
            fitting.extend(self.possible[tag as usize].done.iter().filter_map(|tag| empty(program, *tag)));
        } else if fitting.is_empty() {
            let without_fields = |tag: &u32| outputs(program)[*tag as usize].fields.is_empty();
            fitting.extend(named(program, term).filter(without_fields).map(Value::unit));
        }
        if fitting.is_empty() {
            let report =
                self.no_such_output(entry, format!("{} does not fit into {}", term.show(), self.names(tag)));
            let note =
                "the value of an `ok` is the field of the output, or the name of an output without fields";
            return Err(Box::new(report.note(note)));
        }
        // A store may answer with the text of a number that it was given, and with both `nil` and `""` for nothing.
        if let [output] = &fitting[..]
            && let ([(label, _)], [field]) =
                (&outputs(program)[output.tag() as usize].fields[..], output.fields())
            && !matches!(term, Term::Text(_))
        {
            self.note_spelling(label, term, field, entry)?;
        }
        Ok(Answer::OneOf(fitting))
    }

    /// Replaces a `drain` with a `Dequeue` for each of its values, and a last one that finds nothing.
    fn drained(&mut self, call: usize, entry: &Entry, value: &Term) -> CallResult<()> {
        let Term::List(values) = value else {
            return Err(self
                .no_such_output(entry, "the value of a `drain` is the list of what it has dequeued".into()));
        };
        let drain = self.calls.all[call].clone();
        let tag = drain.input.tag();
        self.removed.insert(call);
        for (place, value) in values.iter().chain([&Term::Nil]).enumerate() {
            let answer = self.one_of(tag, self.outputs_for(tag, value), value, entry)?;
            self.calls.all.push(RecordedCall { answer, follows: place > 0, ..drain.clone() });
        }
        Ok(())
    }
}

pub(super) fn unanswered_drain(entry: &Entry) -> Box<Diagnostic> {
    let report = Diagnostic::error(codes::V0744, entry.span, "this `drain` has no answer")
        .label("it may have removed any number of values")
        .note("record its dequeues one by one, or remove it and the operations after it");
    Box::new(report)
}

/// The unknown keys of an `ok` that its invocation does not have with the same value. One of them may hold the answer.
fn strays<'e>(invoked: &Entry, entry: &'e Entry) -> Vec<&'e (String, Term)> {
    entry.unknown.iter().filter(|pair| !invoked.unknown.contains(pair)).collect()
}

/// Whether an unknown key is called `output`, or has the name of one.
fn is_output(program: &Program, (key, value): &(String, Term)) -> bool {
    key == "output"
        || match value {
            Term::Map(pairs) => pairs.iter().any(|(name, _)| named(program, name).is_some()),
            name => named(program, name).is_some(),
        }
}

/// Whether a value only says that the operation succeeded, or repeats a part of its input.
fn only_confirms(asked: &Term, value: &Term) -> bool {
    *value == Term::Bool(true)
        || matches!(value, Term::Keyword(word) | Term::Text(word) if word.eq_ignore_ascii_case("ok"))
        || matches!(asked, Term::List(parts) if parts.last() == Some(value))
}

/// The constructor of outputs that a term names.
fn named(program: &Program, term: &Term) -> Option<u32> {
    let (Term::Keyword(name) | Term::Text(name)) = term else { return None };
    outputs(program).iter().position(|ctor| plain(&ctor.name) == plain(name)).map(|tag| tag as u32)
}

/// The output that a term represents, if it fits the constructor.
fn output(program: &Program, tag: u32, term: &Term) -> Option<Value> {
    let ctor = &outputs(program)[tag as usize];
    let fields = match &ctor.fields[..] {
        [] if *term == Term::Nil => Vec::new(),
        [] => return None,
        [(_, ty)] => vec![term.field(program, *ty).ok()?],
        _ => term.fields(program, ctor)?.ok()?,
    };
    Some(Value::data(tag, fields))
}

/// The output whose only field is an empty string or collection.
fn empty(program: &Program, tag: u32) -> Option<Value> {
    let [(_, ty)] = &outputs(program)[tag as usize].fields[..] else { return None };
    let field = match program.types.get(*ty) {
        Ty::Str => Value::text(""),
        Ty::List(_) => Value::list(Vec::new()),
        Ty::Set(_) => Value::set(Vec::new()),
        Ty::Map(..) => Value::map(Vec::new()),
        Ty::Bool | Ty::Int | Ty::Node | Ty::Caller | Ty::Data(_) => return None,
    };
    Some(Value::data(tag, vec![field]))
}

/// The part of an answer that the input does not have: what replaces a `nil`, or what follows a copy of the input.
///
/// # Errors
/// The rest differs from the input.
fn new_part(asked: &Term, value: &Term) -> Result<Term, String> {
    match (asked, value) {
        (Term::List(asked), Term::List(value))
            if asked.len() == value.len() && asked.contains(&Term::Nil) =>
        {
            let (new, old): (Vec<_>, Vec<_>) =
                asked.iter().zip(value).partition(|(asked, _)| **asked == Term::Nil);
            if let Some((asked, value)) = old.into_iter().find(|(asked, value)| asked != value) {
                return Err(format!("this has {} in place of {}", value.show(), asked.show()));
            }
            let new: Vec<Term> = new.into_iter().map(|(_, value)| value.clone()).collect();
            Ok(if let [one] = &new[..] { one.clone() } else { Term::List(new) })
        }
        (_, Term::List(pair)) if *asked != Term::Nil && pair.len() == 2 && pair[0] == *asked => {
            Ok(pair[1].clone())
        }
        _ => Ok(value.clone()),
    }
}
