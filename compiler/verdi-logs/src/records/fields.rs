//! The named values of a record: those of its JSON, of JSON in its strings, of logfmt, and of its wrapper.

use super::Line;
use super::entries::{begins_object, first_value};
use serde_json::Value as Json;

/// Where a field comes from. If a name fits several fields, only those of the first origin count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    Object,
    /// A pair `name=value`.
    Pair,
    /// JSON inside a string.
    String,
    Wrapper,
}

pub(crate) struct Field {
    /// Such as `changes.0.nid`.
    pub(crate) path: String,
    pub(crate) value: Json,
    /// Whether it is a text without quotes, which may spell any value.
    pub(crate) is_bare: bool,
    pub(crate) origin: Origin,
}

impl Field {
    /// Whether a name is the end of its path.
    pub(crate) fn is_called(&self, name: &str) -> bool {
        self.path.strip_suffix(name).is_some_and(|before| before.is_empty() || before.ends_with('.'))
    }
}

pub(super) fn of(line: &Line) -> Vec<Field> {
    let mut fields = Vec::new();
    match &line.object {
        Some((object, bytes)) => {
            add_parts("", object, Origin::Object, &mut fields);
            add_pairs(&line.text[..bytes.start], &mut fields);
            add_pairs(&line.text[bytes.end..], &mut fields);
        }
        None => add_pairs(&line.text, &mut fields),
    }
    if let Some(wrapper) = &line.wrapper {
        add_parts("", &wrapper.fields, Origin::Wrapper, &mut fields);
    }
    fields
}

fn add_parts(parent: &str, json: &Json, origin: Origin, fields: &mut Vec<Field>) {
    let mut add = |name: &str, value: &Json| {
        let path = if parent.is_empty() { name.to_owned() } else { format!("{parent}.{name}") };
        add_parts(&path, value, origin, fields);
        fields.push(Field { path, value: value.clone(), is_bare: false, origin });
    };
    match json {
        Json::Object(entries) => entries.iter().for_each(|(name, value)| add(name, value)),
        Json::Array(items) => items.iter().enumerate().for_each(|(at, value)| add(&at.to_string(), value)),
        Json::String(text) => {
            let start = text.find('{').filter(|at| begins_object(&text[*at..]));
            if let Some(Ok((object, _))) = start.map(|at| first_value(&text[at..])) {
                add_parts(parent, &object, origin.max(Origin::String), fields);
            }
        }
        _ => {}
    }
}

/// Adds the pairs of logfmt, such as `n=1 msg="a b"`. Other words may stand between them.
fn add_pairs(text: &str, fields: &mut Vec<Field>) {
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let word = rest.split(char::is_whitespace).next().unwrap_or(rest);
        let mut length = word.len();
        if let Some((name, bare)) = word.split_once('=').filter(|(name, _)| !name.is_empty()) {
            let quoted = quoted_text(&rest[name.len() + 1..]);
            length = quoted.as_ref().map_or(length, |(_, quoted)| name.len() + 1 + quoted);

            let is_bare = quoted.is_none();
            let value = Json::String(quoted.map_or_else(|| bare.to_owned(), |(text, _)| text));
            add_parts(name, &value, Origin::Pair, fields);
            fields.push(Field { path: name.to_owned(), value, is_bare, origin: Origin::Pair });
        }
        rest = rest[length..].trim_start();
    }
}

/// The content of the string at the start of a text, and its length with the quotes.
fn quoted_text(text: &str) -> Option<(String, usize)> {
    let inside = text.strip_prefix('"')?;
    let mut is_escaped = false;
    let end = inside.find(|sign| {
        let is_end = sign == '"' && !is_escaped;
        is_escaped = sign == '\\' && !is_escaped;
        is_end
    })?;

    // Go has escapes that JSON lacks, such as `\x00`.
    let content = serde_json::from_str(&text[..end + 2]).unwrap_or_else(|_| inside[..end].to_owned());
    Some((content, end + 2))
}
