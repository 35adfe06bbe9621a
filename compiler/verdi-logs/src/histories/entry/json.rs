//! Reads the entries of a history in JSON.

use super::{Parsed, Payload, map, span};
use crate::histories::edn::{SyntaxError, Term, TopLevel, is_space};
use serde_json::Value as Json;

/// Reads objects, in sequence or in arrays: `{"process": 0, "type": "invoke", "input": {"Get": {"key": "a"}}}`, or
/// operations in the format of Jepsen.
pub(super) fn entries(text: &str) -> impl Iterator<Item = Parsed> {
    let skip = |at: usize| Ok(text.len() - text[at..].trim_start_matches(|c| is_space(c) || c == ',').len());
    TopLevel::new(text, skip, |at| value(text, at)).map(|value| {
        let (range, mut json) = value?;
        let wrong = |why: String| (range.start, why);
        let object = json.as_object_mut().ok_or_else(|| wrong("an object was expected here".into()))?;
        let payload = (!object.contains_key("f")).then(|| {
            let field =
                if object.get("type").is_some_and(|kind| kind == "invoke") { "input" } else { "output" };
            Payload::Json(object.shift_remove(field).filter(|value| !value.is_null()))
        });
        map::entry(term(json), payload, span(range.clone())).map_err(wrong)
    })
}

/// The value at a position, and its end.
fn value(text: &str, at: usize) -> Result<(Json, usize), SyntaxError> {
    let mut values = serde_json::Deserializer::from_str(&text[at..]).into_iter();
    let json = values.next().and_then(Result::ok).ok_or((at, "this is not JSON".to_owned()))?;
    let end = at + values.byte_offset();
    if count_keys(&json) != count_colons(&text[at..end]) {
        return Err((at, "this has the same key twice".into()));
    }
    Ok((json, end))
}

/// The number of keys at any depth. Of equal keys in an object, the parser has kept one.
fn count_keys(json: &Json) -> usize {
    match json {
        Json::Array(items) => items.iter().map(count_keys).sum(),
        Json::Object(fields) => fields.values().map(|value| 1 + count_keys(value)).sum(),
        Json::Null | Json::Bool(_) | Json::Number(_) | Json::String(_) => 0,
    }
}

/// The number of colons outside of strings.
fn count_colons(json: &str) -> usize {
    let (mut colons, mut is_in_string, mut bytes) = (0, false, json.bytes());
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_in_string = !is_in_string,
            b':' if !is_in_string => colons += 1,
            _ => {}
        }
    }
    colons
}

fn term(json: Json) -> Term {
    match json {
        Json::Null => Term::Nil,
        Json::Bool(value) => Term::Bool(value),
        Json::Number(n) => n.as_i64().map_or_else(|| Term::Number(n.to_string()), Term::Int),
        Json::String(text) => Term::Text(text),
        Json::Array(items) => Term::List(items.into_iter().map(term).collect()),
        Json::Object(mut fields) => {
            fields.sort_keys();
            Term::Map(fields.into_iter().map(|(name, value)| (Term::Text(name), term(value))).collect())
        }
    }
}
