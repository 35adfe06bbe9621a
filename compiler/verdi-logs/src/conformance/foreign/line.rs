//! The patterns of rules, for the text of a record or for its fields.

use crate::records::{Field, Record};
use anyhow::bail;
use serde_json::Value as Json;
use std::cell::OnceCell;
use verdi_hir::hir::{Hole, Piece};
use verdi_lines::{Dialect, Found, Line, MARK, Mismatch, Pattern, marked, open_quote};

/// A record, with its words once a pattern has needed them.
pub(super) struct LogLine {
    pub(super) record: Record,
    words: OnceCell<Line>,
    /// Those of the first field that a pattern has read, with its position.
    field_words: OnceCell<(usize, Line)>,
}

/// What the holes of a pattern match, or why a line does not have its form.
pub(super) type Fit = Result<Vec<Captured>, Unfit>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unfit {
    /// It would match without its last words.
    FurtherWords,
    /// The fields that say what has happened match, but one for a placeholder is missing.
    MissingField,
    OtherForm,
}

/// The value of such a field says nothing about what has happened.
const LEVELS: [&str; 3] = ["level", "lvl", "severity"];

/// The text that a hole has matched.
#[derive(Clone, Debug)]
pub(super) struct Captured {
    pub(super) hole: Hole,
    pub(super) text: String,
    pub(super) is_quoted: bool,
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
    pub(super) fn new(record: Record) -> Self {
        Self { record, words: OnceCell::new(), field_words: OnceCell::new() }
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

    /// The fields that it reads, if it has the form `name: value; …`.
    pub(super) fn field_names(&self) -> impl Iterator<Item = &str> {
        self.fields.iter().flatten().map(|(name, _)| name.as_str())
    }

    /// Only the fields count if the line has JSON. In a line of text, such a pattern may also be words.
    ///
    /// # Errors
    /// A name fits two fields of a line that would match otherwise.
    pub(super) fn fit(&self, line: &LogLine) -> anyhow::Result<Fit> {
        let of_text =
            || fit_words(&self.text, line.words.get_or_init(|| Line::new(line.record.text().to_owned())));
        let Some(patterns) = &self.fields else { return Ok(of_text()) };

        let of_fields = fit_fields(patterns, line)?;
        if line.record.object().is_some() || of_fields.is_ok() {
            return Ok(of_fields);
        }
        Ok(match of_text() {
            Err(Unfit::OtherForm) => of_fields,
            fit => fit,
        })
    }
}

fn fit_fields(patterns: &[(String, ValuePattern)], line: &LogLine) -> anyhow::Result<Fit> {
    let fields = line.record.fields();
    let mut captures = Vec::new();
    let mut ambiguous = None;
    let mut unfit = None;
    let mut is_recognized = false;
    for (name, pattern) in patterns {
        let named = || fields.iter().enumerate().filter(|(_, field)| field.is_called(name));
        let Some(origin) = named().map(|(_, field)| field.origin).min() else {
            if matches!(pattern, ValuePattern::Words(_)) {
                return Ok(Err(Unfit::OtherForm));
            }
            unfit = Some(Unfit::MissingField);
            continue;
        };
        is_recognized |= matches!(pattern, ValuePattern::Words(_)) && !LEVELS.contains(&name.as_str());

        let mut nearest = named().filter(|(_, field)| field.origin == origin);
        let whole = nearest.clone().find(|(_, field)| field.path == *name);
        let (position, field) = match (whole, nearest.next(), nearest.next()) {
            (Some(found), ..) | (None, Some(found), None) => found,
            (None, one, other) => {
                ambiguous = one.zip(other).map(|((_, one), (_, other))| (name, one, other));
                continue;
            }
        };
        match pattern.fit(line, position, field) {
            Ok(found) => captures.extend(found),
            Err(Unfit::FurtherWords) if unfit.is_none() => unfit = Some(Unfit::FurtherWords),
            Err(_) => return Ok(Err(Unfit::OtherForm)),
        }
    }

    match ambiguous {
        _ if unfit == Some(Unfit::MissingField) && !is_recognized => Ok(Err(Unfit::OtherForm)),
        _ if let Some(unfit) = unfit => Ok(Err(unfit)),
        Some((name, one, other)) => {
            bail!("`{name}` could be `{}` or `{}`; write more of its path in the rule", one.path, other.path)
        }
        None => Ok(Ok(captures)),
    }
}

impl ValuePattern {
    /// `position` is that of the field in its line.
    fn fit(&self, line: &LogLine, position: usize, field: &Field) -> Fit {
        let pattern = match self {
            Self::Whole(hole) => return Ok(vec![whole_value(hole, field)]),
            Self::Words(pattern) => pattern,
        };

        let words = || match &field.value {
            // Only its quotes tell this text from `null`.
            Json::String(text) if field.is_bare || text != "null" => Line::new(text.clone()),
            value => Line::new(value.to_string()),
        };
        match line.field_words.get_or_init(|| (position, words())) {
            (known, words) if *known == position => fit_words(pattern, words),
            _ => fit_words(pattern, &words()),
        }
    }
}

fn whole_value(hole: &Hole, field: &Field) -> Captured {
    match &field.value {
        Json::String(text) if field.is_bare => Captured::new(hole, Found::Bare(text)),
        Json::String(text) => Captured::new(hole, Found::Quoted(text)),
        value => {
            // JSON writes a large float with an exponent.
            let whole = value.as_f64().filter(|it| value.is_f64() && it.fract() == 0.0);
            let text = whole.map_or_else(|| value.to_string(), |it| format!("{it:.0}"));
            Captured { is_null: value.is_null(), ..Captured::new(hole, Found::Bare(&text)) }
        }
    }
}

fn fit_words(pattern: &Pattern, line: &Line) -> Fit {
    match pattern.fit(line) {
        Ok(captures) => Ok(captures.into_iter().map(|(hole, found)| Captured::new(hole, found)).collect()),
        Err(Mismatch::FurtherWords) => Err(Unfit::FurtherWords),
        Err(Mismatch::OtherForm) => Err(Unfit::OtherForm),
    }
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

        let pattern = if value.trim().trim_matches('"').chars().eq([MARK]) {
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
