//! Reads the entries of recorded histories, in all supported formats.

mod json;
mod log;
mod map;
mod time;

pub(super) use time::Time;

use super::edn::{self, SyntaxError, Term, is_space};
use clap::ValueEnum;
use serde_json::Value as Json;
use std::ops::Range;
use verdi_diagnostics::{Diagnostic, FileId, Span, codes};

/// The format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum HistoryFormat {
    /// JSON objects, in sequence or in an array.
    Json,
    /// A log of Jepsen or its `history.txt`, with lines such as `PROCESS :invoke :read nil`.
    Jepsen,
    /// EDN maps, in sequence or in a vector, as in Jepsen's `history.edn`.
    Edn,
}

/// The beginning or the end of an operation.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) process: String,
    pub(super) kind: Kind,
    pub(super) key: Option<Term>,
    pub(super) payload: Payload,
    /// Whether the entry gives a reason for a failure.
    pub(super) has_reason: bool,
    /// Whether it is written as in the test suite of Porcupine, where the `fail` of a `cas` is an answer.
    pub(super) is_of_porcupine: bool,
    /// The position that it claims to have in the history.
    pub(super) index: Option<i64>,
    pub(super) time: Option<Time>,
    /// The keys that have no meaning here, with their values.
    pub(super) unknown: Vec<(String, Term)>,
    /// Its place in the file.
    pub(super) span: Span,
}

/// The kind of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// The operation begins.
    Invoke,
    /// It ends with an answer.
    Ok,
    /// It did not happen, or the answer was a refusal.
    Fail,
    /// It is unknown whether it happened or still will.
    Info,
}

/// The input or output in an entry. A value is `None` if the entry has none.
#[derive(Clone, Debug)]
pub(super) enum Payload {
    /// In the form of the machine's inputs and outputs.
    Json(Option<Json>),
    /// As a function with a value.
    Term { function: String, value: Option<Term> },
}

impl Kind {
    fn of(name: &str) -> Option<Self> {
        match name {
            "invoke" => Some(Self::Invoke),
            "ok" => Some(Self::Ok),
            "fail" => Some(Self::Fail),
            "info" => Some(Self::Info),
            _ => None,
        }
    }
}

const KINDS: &str = "its type is not `invoke`, `ok`, `fail` or `info`";

/// The process that injects faults.
const NEMESIS: &str = "nemesis";

/// An entry, or `None` for a line or a value that is not about an operation.
type Parsed = Result<Option<Entry>, SyntaxError>;

/// The span of a part of the text. Its file is filled in when a diagnostic is reported.
fn span(range: Range<usize>) -> Span {
    Span::new(FileId::default(), range.start as u32, range.end as u32)
}

/// The span from a position to the end of its line.
pub(super) fn rest_of_line(text: &str, at: usize) -> Span {
    let at = text.floor_char_boundary(at);
    span(at..text[at..].find('\n').map_or(text.len(), |rest| at + rest))
}

/// Detects the format of a text.
///
/// # Errors
/// It is in no known format.
pub(super) fn detect(text: &str) -> Result<HistoryFormat, Box<Diagnostic>> {
    let mut lines = text.lines().map(|line| line.trim_start_matches(|c| is_space(c) || "[(,".contains(c)));
    let begin = lines.find(|line| !line.is_empty() && !line.starts_with(';')).unwrap_or_default();
    if let Some(inside) = begin.strip_prefix('{') {
        let first = std::iter::once(inside).chain(lines).flat_map(str::chars).find(|c| !is_space(*c));
        return Ok(if matches!(first, Some('"' | '}')) { HistoryFormat::Json } else { HistoryFormat::Edn });
    }
    let is_record = begin.starts_with('#') && begin.contains('{');
    if !is_record && text.lines().any(log::has_operation) {
        Ok(HistoryFormat::Jepsen)
    } else if begin.starts_with('#') {
        Ok(HistoryFormat::Edn)
    } else if text.chars().all(is_space) {
        let report = Diagnostic::error(codes::V0741, rest_of_line(text, 0), "the history is empty")
            .note("check that your test wrote to this file");
        Err(Box::new(report))
    } else {
        let report = Diagnostic::error(codes::V0741, rest_of_line(text, 0), "this is not a history")
            .label("no known format begins like this")
            .note("the known formats are JSON, EDN, and logs of Jepsen: see `verdic explain V0741`");
        Err(Box::new(report))
    }
}

/// The entries of a history, one at a time. `None` stands for a line or a value that is not about an operation.
pub(super) fn entries(
    text: &str,
    format: HistoryFormat,
) -> impl Iterator<Item = Result<Option<Entry>, Box<Diagnostic>>> {
    let parsed: Box<dyn Iterator<Item = Parsed>> = match format {
        HistoryFormat::Jepsen => Box::new(log::entries(text)),
        HistoryFormat::Edn => Box::new(edn::values(text).map(|value| {
            let (range, term) = value?;
            map::entry(term, None, span(range.clone())).map_err(|why| (range.start, why))
        })),
        HistoryFormat::Json => Box::new(json::entries(text)),
    };
    let wrong = |(at, label): SyntaxError| {
        Box::new(
            Diagnostic::error(codes::V0741, rest_of_line(text, at), "this entry cannot be read").label(label),
        )
    };
    parsed.map(move |entry| entry.map_err(wrong))
}
