//! The shapes of the lines that no rule maps, and a draft rule for each.

use super::line::{Field, LogLine, is_field_name};
use indexmap::IndexMap;
use serde_json::Value as Json;
use std::sync::LazyLock;
use verdi_diagnostics::render::clip;
use verdi_driver::numbers::amount;

/// The most shapes that are told apart, and the most that are drafted.
const SHAPES_MAX: usize = 1_000;
const DRAFTS_MAX: usize = 60;

/// The most bytes of a line that its shape depends on.
const LENGTH_MAX: usize = 2_000;

const HEADER: &str = "\
// Copy the rules that matter into the `program`. Write the model's name for `_`, and `input`, `output`,
// `message` or `call` before it. Write `...` for a value that the model lacks.
";

/// The words that cannot be variables.
static RESERVED: LazyLock<Vec<&str>> = LazyLock::new(verdi_syntax::reserved_words);

/// Patterns of lines, each with the names in it and the number of its lines.
#[derive(Default)]
pub(super) struct Shapes {
    shapes: IndexMap<String, (Vec<String>, u64)>,
    pub(super) count: u64,
}

/// A pattern that is being made.
#[derive(Default)]
struct Shape {
    parts: Vec<String>,
    names: Vec<String>,
}

impl Shapes {
    pub(super) fn add(&mut self, line: &LogLine) {
        self.count += 1;
        let Shape { parts, names } = match line.fields() {
            Some(fields) => Shape::of_fields(fields),
            None => Shape::of_text(&line.text),
        };

        let pattern = parts.join(" ");
        let has_room = self.shapes.len() < SHAPES_MAX || self.shapes.contains_key(&pattern);
        if has_room && !pattern.is_empty() {
            self.shapes.entry(pattern).or_insert((names, 0)).1 += 1;
        }
    }

    /// The shapes, the most frequent first.
    fn ranked(&self) -> Vec<(&String, &(Vec<String>, u64))> {
        let mut all = Vec::from_iter(&self.shapes);
        all.sort_by_key(|(_, (_, count))| std::cmp::Reverse(*count));
        all
    }

    /// The start of the most frequent shape.
    pub(super) fn commonest(&self) -> Option<String> {
        self.ranked().first().map(|(pattern, _)| clip(pattern, 70, false))
    }

    /// A rule to copy for each shape. `mapped` is the number of the other lines.
    pub(super) fn drafts(&self, mapped: u64) -> String {
        let mut out = HEADER.to_owned();
        if mapped > 0 {
            out += &format!("// The rules already map {}.\n", amount(mapped, "line"));
        }

        let ranked = self.ranked();
        for (pattern, (names, count)) in ranked.iter().take(DRAFTS_MAX) {
            let fields = if names.is_empty() { String::new() } else { format!("({})", names.join(", ")) };
            let literal = pattern.replace('\\', "\\\\").replace('"', "\\\"");
            out += &format!("_{fields} = \"{literal}\" // {}\n", amount(*count, "line"));
        }

        let drafted: u64 = ranked.iter().take(DRAFTS_MAX).map(|(_, (_, count))| count).sum();
        if drafted < self.count {
            out += &format!("// Left out: {} of rarer shapes.\n", amount(self.count - drafted, "line"));
        }
        out
    }
}

impl Shape {
    /// A word stays as it is, and any other value becomes a name.
    fn of_fields(fields: &[Field]) -> Self {
        let mut shape = Self::default();
        let is_own = |field: &&Field| {
            let is_in_array = field.path.split('.').any(|part| part.parse::<usize>().is_ok());
            !field.value.is_object() && !is_in_array && is_field_name(&field.path)
        };
        for field in fields.iter().filter(is_own) {
            let last = field.path.rsplit('.').next().unwrap_or_default();
            let is_unique = fields.iter().filter(|it| it.is_called(last)).count() == 1;
            let name = if is_unique { last } else { &field.path };
            let value = match &field.value {
                Json::String(text) if is_constant(text) => text.clone(),
                Json::String(text) if is_time(text) => continue,
                _ => shape.placeholder(name),
            };
            shape.parts.push(format!("{name}: {value};"));
        }
        shape
    }

    /// A word with a digit becomes a name if it follows `key=`, and else `...`.
    fn of_text(text: &str) -> Self {
        let mut shape = Self::default();
        let start = &text[..text.floor_char_boundary(LENGTH_MAX)];
        let cut = (start.len() < text.len()).then_some("0");
        for word in start.split_whitespace().chain(cut) {
            let core = word.trim_end_matches([',', ';']);
            let part = match core.split_once('=') {
                _ if is_constant(core) || core.is_empty() => word.to_owned(),
                Some((key, value))
                    if is_constant(key) && !value.is_empty() && !value.contains(['"', '\'']) =>
                {
                    format!("{key}={}{}", shape.placeholder(key), &word[core.len()..])
                }
                _ => "...".to_owned(),
            };
            if part != "..." || shape.parts.last() != Some(&part) {
                shape.parts.push(part);
            }
        }
        shape
    }

    /// A new name in braces, which is like a key.
    fn placeholder(&mut self, key: &str) -> String {
        let letters = key
            .chars()
            .map(|sign| if sign.is_ascii_alphanumeric() { sign.to_ascii_lowercase() } else { '_' });
        let mut name =
            String::from_iter(letters).trim_start_matches(|it: char| !it.is_ascii_lowercase()).to_owned();
        if name.is_empty() {
            name = "value".to_owned();
        }
        while self.names.contains(&name) || RESERVED.contains(&name.as_str()) {
            name.push('_');
        }
        self.names.push(name.clone());
        format!("{{{name}}}")
    }
}

/// Whether a text is likely the same in all lines of one statement, and can stand in a pattern as it is.
fn is_constant(text: &str) -> bool {
    !text.is_empty()
        && !text
            .contains(|sign: char| sign.is_ascii_digit() || sign.is_control() || "{};\"'\\".contains(sign))
}

/// Whether a text begins with a date.
fn is_time(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0'..=b'9', _, _, _, b'-', _, _, b'-', ..])
}
