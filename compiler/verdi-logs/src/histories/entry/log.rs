//! Reads the entries of a log of Jepsen. Other lines are skipped, unless they may be operations.

use super::{Entry, KINDS, Kind, NEMESIS, Parsed, Payload, Time, map, span};
use crate::histories::edn::{self, SyntaxError, Term, is_space};
use std::ops::Range;

/// Reads the lines of a log.
pub(super) fn entries(text: &str) -> impl Iterator<Item = Parsed> {
    let mut start = 0;
    text.split_inclusive('\n').filter_map(move |line| {
        let (begin, written) = (start, line.trim_end_matches(is_space));
        start += line.len();
        let entry = || entry(written, begin..begin + written.len()).map_err(|(at, why)| (begin + at, why));
        (!written.is_empty()).then(entry)
    })
}

/// Whether a line looks like an operation.
pub(super) fn has_operation(line: &str) -> bool {
    operation(line).is_some()
}

/// The position of the process in a line such as `INFO [2026-01-05] jepsen worker 4 - jepsen.util 4 :invoke :read nil`.
/// Words that only resemble an operation are found too, such as `p4 :ok :read` and `4 :okay :read`.
fn operation(line: &str) -> Option<usize> {
    if line.trim_start_matches(is_space).starts_with([';', '#']) {
        return None;
    }
    let mut words = line.split(is_space).filter(|word| !word.is_empty());
    let (mut process, mut kind) = (words.next()?, words.next()?);
    for function in words {
        let (before, is_keyword) = (&line[..offset(line, process)], function.starts_with(':'));
        let is_operation = match (is_process(process), kind.strip_prefix(':').map(Kind::of)) {
            (true, Some(Some(_))) => is_keyword || is_logger(before),
            (true, Some(None)) => is_keyword && is_logger(before),
            (true, None) => Kind::of(kind).is_some() && (is_keyword || before.is_empty()),
            (false, Some(Some(kind))) => is_keyword && kind != Kind::Info && !process.contains(':'),
            (false, _) => false,
        };
        if is_operation {
            return Some(before.len());
        }
        (process, kind) = (kind, function);
    }
    None
}

/// The position of a part of a line.
fn offset(line: &str, part: &str) -> usize {
    part.as_ptr().addr() - line.as_ptr().addr()
}

fn is_process(word: &str) -> bool {
    word.strip_suffix(".0").unwrap_or(word).parse::<u64>().is_ok() || word.strip_prefix(':') == Some(NEMESIS)
}

/// Whether operations follow this text. The logger depends on the version of Jepsen, and `history.txt` has none.
fn is_logger(before: &str) -> bool {
    let last = before.split(is_space).rfind(|word| !word.is_empty());
    last.is_none_or(|last| last.contains("jepsen") || last == "-" && before.contains("jepsen"))
}

/// Reads `4 :fail :cas [2 4] :timed-out` in a line of a log.
fn entry(line: &str, place: Range<usize>) -> Parsed {
    let Some(begin) = operation(line) else { return noise(line) };
    let (before, mut rest) = line.split_at(begin);
    let wrong = |why: &str| (begin, why.to_owned());
    if !rest.split(is_space).next().is_some_and(is_process) {
        return Err(wrong("this looks like an operation, but its process is not a number"));
    }
    if !before.chars().all(is_space) && !before.contains("jepsen") {
        return Err(wrong(
            "this looks like an operation, but Jepsen did not log it: remove the text before it",
        ));
    }
    let mut next = || -> Result<Term, SyntaxError> {
        let at = line.len() - rest.len();
        let (term, after) = edn::first(rest).map_err(|(within, why)| (at + within, why))?;
        rest = after;
        Ok(term)
    };
    let process = next()?.name().ok_or_else(|| wrong("this does not begin with a process"))?;
    if process == NEMESIS {
        return Ok(None);
    }
    let kind = next()?.name().and_then(|name| Kind::of(&name)).ok_or_else(|| wrong(KINDS))?;
    let function = next()?.name().ok_or_else(|| wrong("this does not name a function such as `:read`"))?;
    let value = Some(next()?);
    let rest = rest.trim_start_matches(is_space);
    let has_reason = !rest.is_empty() && !rest.starts_with(';');
    let is_one_keyword = rest.starts_with(':') && !rest.contains(is_space);
    let may_have_reason = matches!(kind, Kind::Fail | Kind::Info) || is_one_keyword;
    if has_reason && (!may_have_reason || has_operation(rest)) {
        let why =
            "this follows the value: a line has one operation, and several values are written as `[1 2]`";
        return Err((line.len() - rest.len(), why.into()));
    }
    Ok(Some(Entry {
        process,
        kind,
        key: None,
        payload: Payload::Term { function, value },
        has_reason,
        is_of_porcupine: before.split(is_space).filter(|word| !word.is_empty()).eq([
            "INFO",
            "jepsen.util",
            "-",
        ]),
        index: None,
        time: Time::in_text(before),
        unknown: Vec::new(),
        span: span(place),
    }))
}

/// Skips a line without an operation. An invocation in another format is an error.
fn noise(line: &str) -> Parsed {
    let term = line.starts_with('{').then(|| edn::first(line).ok()).flatten();
    let entry = term.and_then(|(term, _)| map::entry(term, None, span(0..0)).ok().flatten());
    let is_json = line.starts_with("{\"") && line.contains("\"invoke\"");
    if is_json || entry.is_some_and(|entry| entry.kind == Kind::Invoke) {
        return Err((0, "this operation's format differs from the rest of the log".into()));
    }
    Ok(None)
}
