//! Turns the entries of a history into calls of a machine, each with an input and a recorded answer.
//!
//! This module pairs the entries of each process. `input` and `output` read what they say, and `losses` notices what
//! would be lost on the way.

mod input;
mod losses;
mod output;

use super::Failure;
use super::answer::{Answer, FAILED, Possible};
use super::edn::Term;
use super::entry::{self, Entry, HistoryFormat, Kind, Payload, Time};
use super::term::plain;
use clap::ValueEnum;
use losses::Losses;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{Program, Value};
use verdi_diagnostics::{Cause, Diagnostic, Span, codes};
use verdi_machine::Meter;

/// Reading ends after this number of errors.
const ERRORS_MAX: usize = 20;

/// The meaning of a `fail` entry without a reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Fail {
    /// The machine answered `Failed`.
    Answer,
    /// The operation did not happen.
    Nothing,
}

/// A call of the machine.
#[derive(Clone, Debug)]
pub(super) struct RecordedCall {
    /// The process, by its position in [`Calls::processes`].
    pub(super) caller: u32,
    /// The machine, if the history has several independent ones.
    pub(super) machine: u32,
    pub(super) input: Value,
    pub(super) answer: Answer,
    pub(super) invoked: u64,
    pub(super) returned: Option<u64>,
    /// Whether it takes effect after the call before it, as a part of the same operation.
    pub(super) follows: bool,
    /// Whether the entry does not say which of the machine's answers it got.
    pub(super) is_unrecorded: bool,
    /// The meaning of its `fail`, if it has one that could also mean the other.
    pub(super) fail: Option<Fail>,
    /// The entry of the invocation.
    pub(super) span: Span,
}

/// The calls in a history, in the order of their invocations.
#[derive(Debug, Default)]
pub(super) struct Calls {
    pub(super) all: Vec<RecordedCall>,
    pub(super) processes: Vec<String>,
    /// The number of further operations that did not happen.
    pub(super) failed: usize,
    /// The number of entries that are not about operations.
    pub(super) passed_over: usize,
    /// For constructors of inputs, the error that replaces a pass if unrecorded answers matter.
    pub(super) unrecorded: BTreeMap<u32, Diagnostic>,
    /// The time of each moment, and the error that the first step backwards would be; `None` if there is no such step.
    pub(super) backwards: Option<(Vec<Time>, Diagnostic)>,
}

/// The representation of inputs and outputs. The first form that fits all entries of a history is used.
#[derive(Clone, Copy, PartialEq)]
enum Form {
    /// That of traces.
    Ours,
    /// That of emitted programs.
    Deployed,
    /// That of `jepsen.independent`: each entry has the key of a machine, on its own or in a pair with the value.
    Independent,
}

/// Reads the calls of a history.
///
/// # Errors
/// An entry cannot be read, does not fit the machine or the entries before it, or leaves a doubt.
pub(super) fn calls(
    program: &Program,
    text: &str,
    format: Option<HistoryFormat>,
    fail: Option<Fail>,
    meter: &Meter,
) -> Result<Calls, Failure> {
    let format =
        format.map_or_else(|| entry::detect(text), Ok).map_err(|error| Failure::Wrong(vec![*error]))?;
    let possible = Possible::of(program);
    let mut failures: Vec<Vec<Diagnostic>> = Vec::new();
    for form in [Form::Ours, Form::Deployed, Form::Independent] {
        if form == Form::Deployed && format != HistoryFormat::Json {
            continue;
        }
        match CallBuilder::new(program, &possible, form, fail).run(text, format, meter) {
            // An entry that cannot be read is the cause of the other errors, in any form.
            Err(Failure::Wrong(mut errors)) if errors.iter().any(|error| error.code == codes::V0741) => {
                errors.retain(|error| error.code == codes::V0741);
                return Err(Failure::Wrong(errors));
            }
            Err(Failure::Wrong(errors)) => failures.push(errors),
            result => return result,
        }
    }
    let rank = |errors: &Vec<Diagnostic>| {
        let last = errors.get(ERRORS_MAX - 1).map(|error| error.primary.span.start);
        // A form in which the inputs fit is more likely the one that was meant.
        (errors.len(), std::cmp::Reverse(last), !errors.iter().all(is_foreign_output))
    };
    Err(Failure::Wrong(failures.into_iter().min_by_key(rank).unwrap_or_default()))
}

/// An operation that has not ended yet.
struct Open {
    /// Its position among the calls; `None` if its input is wrong.
    call: Option<usize>,
    entry: Entry,
    /// Whether its value is no part of the input, but may be the answer. Knossos copies answers to invocations.
    has_answer: bool,
    /// Whether it is a `drain`, which stands for several calls.
    is_drain: bool,
}

struct CallBuilder<'a> {
    program: &'a Program,
    /// For each constructor of inputs, the outputs that can answer it.
    possible: &'a [Possible],
    form: Form,
    fail: Option<Fail>,
    calls: Calls,
    /// The number of entries about operations so far.
    moment: u64,
    open: BTreeMap<String, Open>,
    callers: BTreeMap<String, u32>,
    machines: BTreeMap<Term, u32>,
    losses: Losses,
    /// The constructors of the inputs for which some entry records an answer.
    answered: BTreeSet<u32>,
    /// Calls that did not happen, or that others stand for.
    removed: BTreeSet<usize>,
}

type CallResult<T> = Result<T, Box<Diagnostic>>;

impl<'a> CallBuilder<'a> {
    fn new(program: &'a Program, possible: &'a [Possible], form: Form, fail: Option<Fail>) -> Self {
        Self {
            program,
            possible,
            form,
            fail,
            calls: Calls::default(),
            moment: 0,
            open: BTreeMap::new(),
            callers: BTreeMap::new(),
            machines: BTreeMap::new(),
            losses: Losses::default(),
            answered: BTreeSet::new(),
            removed: BTreeSet::new(),
        }
    }

    fn run(mut self, text: &str, format: HistoryFormat, meter: &Meter) -> Result<Calls, Failure> {
        let mut errors = Vec::new();
        for entry in entry::entries(text, format) {
            meter.reserve_push(&self.calls.all)?;
            meter.reserve_push(&self.losses.times)?;
            match entry {
                Ok(Some(entry)) => errors.extend(self.entry(entry).err().map(|error| *error)),
                Ok(None) => self.calls.passed_over += 1,
                Err(error) => errors.push(*error),
            }
            if errors.len() == ERRORS_MAX {
                break;
            }
        }
        if errors.is_empty() && self.calls.all.is_empty() {
            let report = Diagnostic::error(
                codes::V0741,
                entry::rest_of_line(text, 0),
                "this history has no operations",
            );
            errors.push(report.label("no entry in this file begins an operation"));
        }
        let calls = if errors.is_empty() { self.finish().map_err(|error| vec![*error]) } else { Err(errors) };
        calls.map_err(Failure::Wrong)
    }

    fn finish(mut self) -> CallResult<Calls> {
        if let Some(drain) = self.open.values().find(|open| open.is_drain) {
            return Err(output::unanswered_drain(&drain.entry));
        }
        self.calls.backwards = self.losses.backwards()?;
        let mut positions = 0..;
        self.calls.all.retain(|_| positions.next().is_some_and(|call| !self.removed.contains(&call)));
        if !self.calls.all.is_sorted_by_key(|call| call.invoked) {
            self.calls.all.sort_by_key(|call| call.invoked);
        }
        self.settle_silent_answers();
        Ok(self.calls)
    }

    fn entry(&mut self, entry: Entry) -> CallResult<()> {
        let open = self.open.remove(&entry.process);
        if open.is_none() && entry.kind == Kind::Info {
            self.calls.passed_over += 1;
            return Ok(());
        }
        let (process, span) = (entry.process.clone(), entry.span);
        let is_in_order = self.losses.order(&entry, open.as_ref().map(|open| &open.entry));
        self.moment += 1;
        let result = match (open, entry.kind) {
            (None, Kind::Invoke) => self.invoke(entry),
            (Some(open), Kind::Invoke) => {
                let report = Diagnostic::error(codes::V0742, span, "this operation cannot begin here")
                    .label(format!("process {process} still has an open operation"))
                    .also(open.entry.span, "it began here");
                self.open.insert(process, open);
                Err(Box::new(report))
            }
            (Some(open), _) => open.call.map_or(Ok(()), |call| self.end(call, &open, &entry)),
            (None, _) => {
                let report =
                    Diagnostic::error(codes::V0742, span, "this answer does not belong to an operation");
                Err(Box::new(report.label(format!("process {process} has no open operation"))))
            }
        };
        result.and(is_in_order)
    }

    fn invoke(&mut self, entry: Entry) -> CallResult<()> {
        let mut open = Open { call: None, entry, has_answer: false, is_drain: false };
        let result = self.input(&mut open).map(|(machine, input)| {
            let process = &open.entry.process;
            let caller = *self.callers.entry(process.clone()).or_insert_with(|| {
                self.calls.processes.push(process.clone());
                self.calls.processes.len() as u32 - 1
            });
            open.call = Some(self.calls.all.len());
            self.calls.all.push(RecordedCall {
                caller,
                machine,
                input,
                answer: Answer::Any,
                invoked: self.moment - 1,
                returned: None,
                follows: false,
                is_unrecorded: false,
                fail: None,
                span: open.entry.span,
            });
        });
        self.open.insert(open.entry.process.clone(), open);
        result
    }

    /// Ends an operation with an `ok`, a `fail` or an `info`.
    fn end(&mut self, call: usize, open: &Open, entry: &Entry) -> CallResult<()> {
        same_operation(&open.entry, entry)?;
        if entry.kind == Kind::Info {
            return if open.is_drain { Err(output::unanswered_drain(entry)) } else { Ok(()) };
        }
        self.calls.all[call].returned = Some(self.moment - 1);
        self.late_key(call, open, entry)?;
        let has_answer =
            entry.kind == Kind::Ok || !entry.has_reason && matches!(entry.payload, Payload::Json(Some(_)));
        if has_answer { self.answer(call, open, entry) } else { self.failure(call, open, entry) }
    }

    /// Drops a key that only the end of an operation has, unless it repeats a part of the invocation.
    fn late_key(&mut self, call: usize, open: &Open, entry: &Entry) -> CallResult<()> {
        match (&entry.key, &open.entry.payload) {
            (Some(key), Payload::Term { value: Some(Term::List(parts)), .. }) if parts.contains(key) => {
                Ok(())
            }
            (Some(key), _)
                if open.entry.key.is_none() && !self.is_field_of(key, &self.calls.all[call].input) =>
            {
                self.losses.unused(key, entry)
            }
            _ => Ok(()),
        }
    }

    /// Reads a `fail`: an answer of the machine, or an error that prevented the operation.
    fn failure(&mut self, call: usize, open: &Open, entry: &Entry) -> CallResult<()> {
        let has_reason = entry.has_reason
            || matches!(&entry.payload, Payload::Term { value: Some(value @ Term::Keyword(_)), .. }
                if !matches!(&open.entry.payload, Payload::Term { value: Some(asked), .. } if asked == value));
        let can_fail = self.possible[self.calls.all[call].input.tag() as usize].can_fail && !open.is_drain;
        // With `input` and `output`, a history has a clear way to say `Failed`.
        let (meaning, is_guess) = match (&open.entry.payload, self.fail) {
            _ if has_reason => (Fail::Nothing, false),
            (_, Some(Fail::Answer)) if !can_fail => {
                return Err(
                    self.no_such_output(entry, format!("the machine never answers this with `{FAILED}`"))
                );
            }
            (_, Some(meaning)) => (meaning, false),
            (Payload::Term { function, .. }, None) if can_fail => {
                let is_answer = entry.is_of_porcupine && plain(function) == "cas";
                (if is_answer { Fail::Answer } else { Fail::Nothing }, true)
            }
            (_, None) => (Fail::Nothing, false),
        };
        if meaning == Fail::Nothing && !is_guess {
            self.removed.insert(call);
            self.calls.failed += 1;
        } else {
            self.calls.all[call].answer = Answer::Failed;
            self.calls.all[call].fail = is_guess.then_some(meaning);
        }
        Ok(())
    }

    fn no_such_output(&self, entry: &Entry, label: String) -> Box<Diagnostic> {
        let mut error = self.wrong("output", entry, label);
        error.cause = Some(Cause::ForeignOutput);
        error
    }

    fn wrong(&self, what: &str, entry: &Entry, label: String) -> Box<Diagnostic> {
        let message = format!("the machine `{}` has no such {what}", self.program.name);
        Box::new(Diagnostic::error(codes::V0742, entry.span, message).label(label))
    }
}

/// Whether an error says that a recorded answer is none of the machine's outputs.
pub fn is_foreign_output(error: &Diagnostic) -> bool {
    error.cause == Some(Cause::ForeignOutput)
}

/// Checks that an entry ends the operation that its process has begun.
fn same_operation(invoked: &Entry, entry: &Entry) -> CallResult<()> {
    let label = match (&invoked.payload, &entry.payload, &entry.key) {
        (Payload::Term { function: begun, .. }, Payload::Term { function, .. }, _)
            if begun != function && plain(begun) != plain(function) =>
        {
            format!("this ends a `{function}`")
        }
        (.., Some(key)) if invoked.key.as_ref().is_some_and(|begun| begun != key) => {
            format!("this has the key {}", key.show())
        }
        _ => return Ok(()),
    };
    Err(another_operation(invoked, entry, label))
}

fn another_operation(invoked: &Entry, entry: &Entry, label: String) -> Box<Diagnostic> {
    let report = Diagnostic::error(codes::V0742, entry.span, "this answer belongs to another operation");
    Box::new(
        report.label(label).also(invoked.span, format!("process {} began this operation", entry.process)),
    )
}
