//! A line of a log as text or as JSON fields, and the patterns for both.

use anyhow::bail;
use serde_json::Value as Json;
use std::cell::OnceCell;
use verdi_hir::hir::{Hole, Piece};
use verdi_lines::{Dialect, Found, Line, MARK, Pattern, marked, open_quote};

/// So many braces of a line are tried as the start of its JSON.
const STARTS_MAX: usize = 4;

pub(super) struct LogLine {
    pub(super) text: String,
    words: OnceCell<Line>,
    fields: OnceCell<Option<Vec<Field>>>,
}

/// A value inside the JSON of a line.
pub(super) struct Field {
    /// Such as `changes.0.nid`.
    pub(super) path: String,
    pub(super) value: Json,
}

/// The text that a hole has matched.
#[derive(Clone, Debug)]
pub(super) struct Captured {
    pub(super) hole: Hole,
    pub(super) text: String,
    is_quoted: bool,
    /// Whether it is JSON's `null`, which is never a string.
    pub(super) is_null: bool,
}

pub(super) struct LinePattern {
    text: Pattern,
    /// Each name with the pattern for its value, if the pattern has the form `name: value; …`.
    fields: Option<Vec<(String, ValuePattern)>>,
}

enum ValuePattern {
    /// A hole alone, which takes a value of any size.
    Whole(Hole),
    Words(Pattern),
}

impl LogLine {
    pub(super) fn new(text: String) -> Self {
        Self { text, words: OnceCell::new(), fields: OnceCell::new() }
    }

    /// All values inside its JSON object, if it has one. Other text may stand around that.
    pub(super) fn fields(&self) -> Option<&[Field]> {
        let object_at = |(at, _): (usize, &str)| {
            serde_json::Deserializer::from_str(&self.text[at..]).into_iter::<Json>().next()?.ok()
        };
        let read = || {
            // An object inside a line that was cut off is not the line's own.
            let is_outermost = |(at, _): &(usize, &str)| !self.text[..*at].contains("{\"");
            let starts = self.text.match_indices('{').take(STARTS_MAX).take_while(is_outermost);
            let mut fields = Vec::new();
            add_fields(
                "",
                &starts.filter_map(object_at).find(|it| it.as_object().is_some_and(|it| !it.is_empty()))?,
                &mut fields,
            );
            Some(fields)
        };
        self.fields.get_or_init(read).as_deref()
    }
}

fn add_fields(parent: &str, json: &Json, fields: &mut Vec<Field>) {
    let mut add = |name: &str, value: &Json| {
        let path = if parent.is_empty() { name.to_owned() } else { format!("{parent}.{name}") };
        add_fields(&path, value, fields);
        fields.push(Field { path, value: value.clone() });
    };
    match json {
        Json::Object(entries) => entries.iter().for_each(|(name, value)| add(name, value)),
        Json::Array(items) => items.iter().enumerate().for_each(|(at, value)| add(&at.to_string(), value)),
        _ => {}
    }
}

impl Field {
    /// Whether a name is the end of its path.
    pub(super) fn is_called(&self, name: &str) -> bool {
        self.path.strip_suffix(name).is_some_and(|before| before.is_empty() || before.ends_with('.'))
    }
}

impl Captured {
    fn new(hole: &Hole, found: Found<'_>) -> Self {
        Self {
            hole: hole.clone(),
            text: found.text().to_owned(),
            is_null: false,
            is_quoted: matches!(found, Found::Quoted(_)),
        }
    }

    pub(super) fn found(&self) -> Found<'_> {
        if self.is_quoted { Found::Quoted(&self.text) } else { Found::Bare(&self.text) }
    }
}

impl LinePattern {
    pub(super) fn new(template: &[Piece]) -> Self {
        Self { text: Pattern::new(template, Dialect::Plain), fields: field_patterns(template) }
    }

    /// What its holes match, if a line has its form.
    ///
    /// # Errors
    /// A name fits two fields of a line that would match otherwise.
    pub(super) fn captures(&self, line: &LogLine) -> anyhow::Result<Option<Vec<Captured>>> {
        let Some((patterns, fields)) = self.fields.as_ref().and_then(|it| Some((it, line.fields()?))) else {
            return Ok(all_captures(&self.text, line.words.get_or_init(|| Line::new(line.text.clone()))));
        };

        let mut captures = Vec::new();
        let mut ambiguous = None;
        for (name, pattern) in patterns {
            let mut named = fields.iter().filter(|field| field.is_called(name));
            let field = match (fields.iter().find(|field| field.path == *name), named.next(), named.next()) {
                (Some(field), ..) | (None, Some(field), None) => field,
                (None, Some(one), Some(other)) => {
                    ambiguous = Some((name, one, other));
                    continue;
                }
                (None, None, _) => return Ok(None),
            };
            let Some(found) = pattern.captures(&field.value) else { return Ok(None) };
            captures.extend(found);
        }

        if let Some((name, one, other)) = ambiguous {
            bail!("`{name}` could be `{}` or `{}`; write more of its path in the rule", one.path, other.path);
        }
        Ok(Some(captures))
    }
}

impl ValuePattern {
    fn captures(&self, value: &Json) -> Option<Vec<Captured>> {
        match (self, value) {
            (Self::Whole(hole), Json::String(text)) => Some(vec![Captured::new(hole, Found::Quoted(text))]),
            (Self::Whole(hole), _) => {
                // JSON writes a large float with an exponent.
                let whole = value.as_f64().filter(|it| value.is_f64() && it.fract() == 0.0);
                let text = whole.map_or_else(|| value.to_string(), |it| format!("{it:.0}"));
                Some(vec![Captured { is_null: value.is_null(), ..Captured::new(hole, Found::Bare(&text)) }])
            }
            (Self::Words(pattern), _) => all_captures(pattern, &Line::new(value.to_string())),
        }
    }
}

fn all_captures(pattern: &Pattern, line: &Line) -> Option<Vec<Captured>> {
    let captures = pattern.captures(line, &|_, _| true)?;
    Some(captures.into_iter().map(|(hole, found)| Captured::new(hole, found)).collect())
}

/// Whether a pattern can name a field in this way.
pub(super) fn is_field_name(name: &str) -> bool {
    let is_name_sign = |sign: char| sign.is_alphanumeric() || "_-.@$/".contains(sign);
    !name.is_empty() && !name.contains("...") && name.chars().all(is_name_sign)
}

/// The parts of a pattern such as `name: Send...; state.term: {t};`. `None` if it has another form.
fn field_patterns(template: &[Piece]) -> Option<Vec<(String, ValuePattern)>> {
    let (text, holes) = marked(template);
    let mut holes = holes.into_iter();
    let mut fields = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let mut ends = rest.match_indices(';').map(|(at, _)| at);
        let end = ends.find(|at| open_quote(&rest[..*at], &['"']).is_none())?;
        let (name, value) = rest[..end].split_once(':')?;
        if !is_field_name(name) {
            return None;
        }

        let pattern = if value.trim().chars().eq([MARK]) {
            ValuePattern::Whole(holes.next()?)
        } else {
            let mut pieces = Vec::new();
            for (position, words) in value.split(MARK).enumerate() {
                pieces.extend((position > 0).then(|| holes.next()).flatten().map(Piece::Hole));
                pieces.push(Piece::Text(words.to_owned()));
            }
            ValuePattern::Words(Pattern::new(&pieces, Dialect::Plain))
        };
        fields.push((name.to_owned(), pattern));
        rest = rest[end + 1..].trim_start();
    }
    Some(fields).filter(|fields| !fields.is_empty())
}
