//! A line without its values.

use super::super::line::is_field_name;
use crate::records::{Field, Origin, Record, time};
use serde_json::Value as Json;
use std::sync::LazyLock;

/// The most parts of a line that its shape has.
const PARTS_MAX: usize = 60;

/// A timestamp at the start of a line ends within so many words.
const DATE_WORDS_MAX: usize = 6;

/// The fields with the sentence of a record, and those that say little beside one.
const SENTENCES: [&str; 4] = ["msg", "message", "@m", "text"];
const ROUTINE: [&str; 9] =
    ["level", "lvl", "severity", "caller", "source", "logger", "thread", "pid", "hostname"];

/// The fields that say what has happened, and the words that only say how much that matters.
const EVENTS: [&str; 6] = ["event", "type", "action", "op", "kind", "operation"];
const LEVELS: [&str; 9] = ["trace", "debug", "info", "notice", "warn", "warning", "error", "fatal", "log"];

/// A value usually follows these words.
const PREPOSITIONS: [&str; 7] = ["to", "from", "by", "for", "on", "of", "at"];

/// These words say nothing about what follows them.
const FILLERS: [&str; 5] = ["a", "an", "the", "and", "is"];

/// The words that cannot be variables, or that have a meaning in braces.
static RESERVED: LazyLock<Vec<&str>> =
    LazyLock::new(|| [verdi_syntax::reserved_words(), vec!["from", "to", "index"]].concat());

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Shape {
    pub(super) parts: Vec<Part>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Part {
    /// The name of a field. The parts up to the next name are its value.
    Field(String),
    /// A word or a value, with the signs before and after it.
    Word { before: String, word: Option<String>, after: String },
    /// `...`
    Any,
}

impl Shape {
    pub(super) fn of(record: &Record) -> Self {
        let mut shape = Self::default();
        let own = Vec::from_iter(record.fields().iter().filter(|field| field.origin != Origin::Wrapper));
        let is_sentence =
            |field: &&Field| field.value.is_string() && SENTENCES.contains(&field.path.as_str());
        let has_sentence = own.iter().any(is_sentence);
        if record.object().is_none() && !has_sentence {
            shape.add_text(record.text());
            return shape;
        }

        // The words before an object may say what has happened.
        shape.add_text(record.text().split('{').next().unwrap_or_default());
        if !has_sentence && shape.parts.iter().filter(|part| part.is_telling()).count() > 1 {
            let is_plain = |field: &&&Field| {
                field.origin == Origin::Object && !field.path.contains('.') && !field.value.is_array()
            };
            for field in
                own.iter().filter(|field| is_drafted(field, false)).filter(is_plain).take(PARTS_MAX / 3)
            {
                shape.add(Part::Any);
                shape.parts.extend([Part::of(&format!("{}:", field.path)), Part::value()]);
            }
            shape.add(Part::Any);
            return shape;
        }

        shape.parts.clear();
        for field in own.iter().filter(|field| is_drafted(field, has_sentence)).take(PARTS_MAX) {
            let last = field.path.rsplit('.').next().unwrap_or_default();
            let is_unique = own.iter().filter(|it| it.is_called(last)).count() == 1;
            shape.parts.push(Part::Field(if is_unique { last } else { &field.path }.to_owned()));
            match &field.value {
                Json::String(text) if is_sentence(field) && !text.trim().is_empty() => shape.add_text(text),
                Json::String(text) if is_constant(text) && !text.contains(' ') => {
                    shape.parts.push(Part::of(text))
                }
                _ => shape.parts.push(Part::value()),
            }
        }
        shape
    }

    fn add_text(&mut self, text: &str) {
        let mut words = text.split_whitespace();
        // A date may have the names of a day and of a month.
        let mut start = words.clone().take(DATE_WORDS_MAX);
        if let Some(clock) = start.position(|word| time::in_text(word).is_some())
            && words
                .clone()
                .take(clock)
                .all(|word| !is_constant(word) || word.trim_matches(['[', ',']).len() == 3)
        {
            words.nth(clock);
            self.add(Part::Any);
        }

        let mut quote = None;
        for word in words.by_ref().take(PARTS_MAX) {
            // A string in quotes is one value.
            if let Some(open) = quote {
                quote = quote.filter(|_| !word.contains(open));
                continue;
            }
            quote = word.contains('"').then_some('"').filter(|_| word.matches('"').count() % 2 == 1);
            self.add(if quote.is_some() { Part::Any } else { Part::of(word) });
        }
        if words.next().is_some() {
            self.add(Part::Any);
        }
    }

    fn add(&mut self, part: Part) {
        if part != Part::Any || self.parts.last() != Some(&part) {
            self.parts.push(part);
        }
    }

    /// What the shapes have in common that differ from it in the word at a position. `None` if that word
    /// says what has happened: it is the first, or the value of a field such as `event`.
    pub(super) fn family_at(&self, at: usize) -> Option<Self> {
        self.parts.get(at)?.word()?;
        let is_event = self.label(at).is_some_and(names_event);
        let is_first = !self.parts[..at].iter().any(Part::is_telling)
            && self.parts.iter().filter(|it| it.is_telling()).count() < 4;
        if is_event || is_first && !self.is_introduced(at) {
            return None;
        }

        let mut family = self.with_value_at(at);
        for later in (at + 1..self.parts.len()).filter(|later| self.is_introduced(*later)) {
            family = family.with_value_at(later);
        }
        Some(family)
    }

    /// Whether what precedes a part announces a value.
    pub(super) fn is_introduced(&self, at: usize) -> bool {
        let is_whole_field = matches!(self.parts.get(at + 1), None | Some(Part::Field(_)));
        match (at.checked_sub(1).map(|before| &self.parts[before]), &self.parts[at]) {
            _ if self.label(at).is_some_and(|it| names_event(it) || SENTENCES.contains(&it)) => false,
            (_, Part::Word { before, .. }) if before.ends_with('=') => true,
            (Some(Part::Field(_)), _) => is_whole_field,
            (Some(before), _) => before.word().is_some_and(|word| PREPOSITIONS.contains(&word)),
            (None, _) => false,
        }
    }

    pub(super) fn with_value_at(&self, at: usize) -> Self {
        let mut shape = self.clone();
        if let Part::Word { word, .. } = &mut shape.parts[at] {
            *word = None;
        }
        shape
    }

    /// The name that the line gives a part: that of `name=`, of a field, or the word before it.
    fn label(&self, at: usize) -> Option<&str> {
        match (&self.parts[at], self.parts[..at].last()) {
            (Part::Word { before, .. }, _) if let Some((name, _)) = before.split_once('=') => Some(name),
            (_, Some(Part::Field(name))) => Some(name),
            (_, before) => before?.word().filter(|word| !PREPOSITIONS.contains(word)),
        }
    }

    /// Its pattern, and the names in that.
    pub(super) fn pattern(&self) -> (String, Vec<String>) {
        let mut names = Vec::new();
        let mut pattern = String::new();
        let mut end = "";
        for (at, part) in self.parts.iter().enumerate() {
            match part {
                Part::Field(name) => {
                    pattern += &format!("{end} {name}:");
                    end = ";";
                }
                Part::Any => pattern += " ...",
                Part::Word { before, word, after } => {
                    let word = word.clone().unwrap_or_else(|| placeholder(self.label(at), &mut names));
                    pattern += &format!(" {before}{word}{after}");
                }
            }
        }
        (format!("{}{end}", pattern.trim_start()), names)
    }
}

impl Part {
    /// A word with a digit is a value. One that a pattern cannot spell, such as a timestamp, is `...`.
    fn of(text: &str) -> Self {
        let (label, rest) =
            text.split_once('=').filter(|(label, _)| is_constant(label)).unwrap_or(("", text));
        let core = rest.trim_start_matches(['(', '[']).trim_end_matches([')', ']', ',', ':', '.']);
        let start = text.len() - rest.trim_start_matches(['(', '[']).len();
        let [before, after] = [&text[..start], &text[start + core.len()..]].map(str::to_owned);

        let is_date = matches!(core.as_bytes(), [_, _, _, _, b'-', _, _, b'-', ..]);
        let is_plain = core.chars().all(|sign| sign.is_alphanumeric() || "_-.".contains(sign)) && !is_date;
        match core {
            "" if is_constant(text) => {
                Self::Word { before: String::new(), word: Some(text.to_owned()), after: String::new() }
            }
            _ if is_constant(core) && (label.is_empty() || names_event(label)) => {
                Self::Word { before, word: Some(core.to_owned()), after }
            }
            _ if core.is_empty() || time::in_text(core).is_some() || core.contains(';') => Self::Any,
            _ if is_plain || !label.is_empty() => Self::Word { before, word: None, after },
            _ => Self::Any,
        }
    }

    fn value() -> Self {
        Self::Word { before: String::new(), word: None, after: String::new() }
    }

    /// Whether it is a word that may tell a statement from others.
    fn is_telling(&self) -> bool {
        self.word().is_some_and(|word| !LEVELS.contains(&word.to_lowercase().as_str()))
    }

    fn word(&self) -> Option<&str> {
        if let Self::Word { word, .. } = self { word.as_deref() } else { None }
    }
}

/// Whether the value with a label says what has happened, as with `event` or `MessageType`.
fn names_event(label: &str) -> bool {
    EVENTS.contains(&label) || label.ends_with("Type") || label.ends_with("_type")
}

/// Whether a field belongs in a draft.
fn is_drafted(field: &Field, has_sentence: bool) -> bool {
    let is_in_array = field.path.split('.').any(|part| part.parse::<usize>().is_ok());
    let is_time = time::FIELDS.contains(&field.path.as_str())
        || field.value.as_str().is_some_and(|it| it.len() < 40 && time::in_text(it).is_some());
    let is_routine = has_sentence && ROUTINE.contains(&field.path.as_str());
    !field.value.is_object() && !is_in_array && !is_time && !is_routine && is_field_name(&field.path)
}

/// A new name in braces, which is like a label.
fn placeholder(label: Option<&str>, names: &mut Vec<String>) -> String {
    let is_telling = |label: &&str| {
        let is_level = label.to_uppercase() == *label && LEVELS.contains(&label.to_lowercase().as_str());
        !is_level && !SENTENCES.contains(label) && !FILLERS.contains(label)
    };
    let letters = label.filter(is_telling).unwrap_or_default().chars();
    let letters =
        letters.map(|sign| if sign.is_ascii_alphanumeric() { sign.to_ascii_lowercase() } else { '_' });
    let base = String::from_iter(letters);
    let base = Some(base.trim_matches(|it: char| !it.is_ascii_lowercase()))
        .filter(|it| !it.is_empty())
        .unwrap_or("id");

    let mut name = base.to_owned();
    for number in 2.. {
        if !names.contains(&name) && !RESERVED.contains(&name.as_str()) {
            break;
        }
        name = format!("{base}{number}");
    }
    names.push(name.clone());
    format!("{{{name}}}")
}

/// Whether a text is likely the same in all lines of one statement, and can stand in a pattern as it is.
fn is_constant(text: &str) -> bool {
    !text.is_empty()
        && !text
            .contains(|sign: char| sign.is_ascii_digit() || sign.is_control() || "{};\"'\\".contains(sign))
}
