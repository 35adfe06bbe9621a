//! Reads an entry that is a map of EDN or an object of JSON.

use super::{Entry, KINDS, Kind, NEMESIS, Payload, Time};
use crate::histories::edn::Term;
use verdi_diagnostics::Span;

/// The keys under which logs record the time.
const TIMES: [&str; 4] = ["time", "at", "timestamp", "ts"];

/// The pairs of a map that are not used yet.
struct Pairs(Vec<(Term, Term)>);

impl Pairs {
    fn take(&mut self, field: &str) -> Option<Term> {
        let is_named = |key: &Term| matches!(key, Term::Keyword(name) | Term::Text(name) if name == field);
        let at = self.0.iter().position(|(key, _)| is_named(key))?;
        Some(self.0.remove(at).1)
    }

    /// The same, but `nil` is no value.
    fn given(&mut self, field: &str) -> Option<Term> {
        self.take(field).filter(|value| *value != Term::Nil)
    }

    fn name(&mut self, field: &str) -> Result<String, String> {
        let term = self.given(field).ok_or_else(|| format!("this has no `{field}`"))?;
        term.name()
            .ok_or_else(|| format!("its `{field}` is {}, which is not a name or a whole number", term.show()))
    }
}

/// Reads `{:process 0, :type :invoke, :f :put, :key "0", :value "x"}`. With a `payload`, it needs no `:f`.
pub(super) fn entry(term: Term, payload: Option<Payload>, span: Span) -> Result<Option<Entry>, String> {
    let Term::Map(pairs) = term else { return Err("a map was expected here".into()) };
    let mut pairs = Pairs(pairs);
    let kind = Kind::of(&pairs.name("type")?).ok_or(KINDS)?;
    let process = pairs.name("process")?;
    if process == NEMESIS {
        return Ok(None);
    }
    let payload = match payload {
        Some(payload) => payload,
        None => Payload::Term { function: pairs.name("f")?, value: pairs.take("value") },
    };
    let (key, has_reason) = (pairs.given("key"), pairs.given("error").is_some());
    let index = pairs.given("index").and_then(|index| index.whole().or_else(|| index.name()?.parse().ok()));
    let time = TIMES.iter().find_map(|field| Time::of(&pairs.given(field)?));
    let unknown = pairs.0.into_iter().filter(|(_, value)| *value != Term::Nil);
    let unknown = unknown.map(|(key, value)| (key.name().unwrap_or_else(|| key.show()), value)).collect();
    Ok(Some(Entry {
        process,
        kind,
        key,
        payload,
        has_reason,
        is_of_porcupine: false,
        index,
        time,
        unknown,
        span,
    }))
}
