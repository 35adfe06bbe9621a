//! Finds a value in a text, even if its signs are escaped for SQL, JSON, XML or a URL.

use std::ops::Range;

/// What may come before any character but the first: the quotes of SQL, CSV and lines, and backslashes.
const PADDING: [&str; 5] = ["'", "\"", "\\", "%5c", "%255c"];

/// The most pieces of padding in a row. A backslash in JSON within JSON within SQL has seven before it.
const PADDING_MAX: usize = 8;

/// The characters that have other spellings than their numbers.
const NAMED: [(char, &[&str]); 10] = [
    (' ', &["+", "%2b"]),
    ('+', &[" "]),
    ('\t', &[" ", "\\t", "%5ct"]),
    ('\n', &[" ", "\\n", "%5cn"]),
    ('\r', &[" ", "", "\\r", "%5cr"]),
    ('"', &["&quot;"]),
    ('\'', &["&apos;", "&#039;"]),
    ('&', &["&amp;"]),
    ('<', &["&lt;"]),
    ('>', &["&gt;"]),
];

/// A value, with the ways to write each of its characters.
pub(super) struct Spellings {
    pub(super) value: String,
    characters: Vec<(char, Vec<String>)>,
}

impl Spellings {
    pub(super) fn of(value: &str) -> Self {
        let characters = value.chars().map(|sign| (sign, escapes(sign))).collect();
        Self { value: value.to_owned(), characters }
    }

    /// Where a text has the value in any spelling.
    pub(super) fn occurrences(&self, text: &str) -> Vec<Range<usize>> {
        // No escape changes a word, so this rules out most texts at once.
        let mut words = self.value.split(|sign: char| !sign.is_ascii_alphanumeric());
        let lacks_escapes = || text.is_ascii() && !text.contains(['%', '\\', '&']);
        if !words.all(|word| text.contains(word)) || !self.value.is_ascii() && lacks_escapes() {
            return Vec::new();
        }

        let occurrence = |(start, _)| Some(start..end_of(&self.characters, text, start)?);
        text.char_indices().filter_map(occurrence).collect()
    }
}

/// Whether a text ends with an escape whose last character is a letter or a digit, such as `%3D` or `\n`.
pub(super) fn ends_with_escape(text: &str) -> bool {
    let has_digits_after = |mark: &str, count: usize| {
        let (before, digits) = text.split_at_checked(text.len().saturating_sub(count)).unwrap_or_default();
        before.ends_with(mark) && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
    };
    ["\\n", "\\r", "\\t"].iter().any(|escape| text.ends_with(escape))
        || [("%", 2), ("%25", 2), ("\\x", 2), ("\\u", 4)]
            .iter()
            .any(|(mark, count)| has_digits_after(mark, *count))
}

/// The end of the longest spelling that begins at `start`.
fn end_of(characters: &[(char, Vec<String>)], text: &str, start: usize) -> Option<usize> {
    let mut ends = vec![start];
    for (index, (sign, escapes)) in characters.iter().enumerate() {
        let mut next = Vec::new();
        for end in ends {
            for at in padded(text, end).take(if index == 0 { 1 } else { 1 + PADDING_MAX }) {
                let rest = &text[at..];
                next.extend(rest.starts_with(*sign).then_some(at + sign.len_utf8()));
                next.extend(escapes.iter().filter(|it| begins_with(rest, it)).map(|it| at + it.len()));
            }
        }
        if next.is_empty() {
            return None;
        }

        next.sort_unstable();
        next.dedup();
        ends = next;
    }
    ends.pop()
}

/// A position, and the end of each piece of padding that follows it.
fn padded(text: &str, position: usize) -> impl Iterator<Item = usize> {
    std::iter::successors(Some(position), |at| {
        PADDING.iter().find(|piece| begins_with(&text[*at..], piece)).map(|piece| at + piece.len())
    })
}

fn begins_with(text: &str, escape: &str) -> bool {
    text.get(..escape.len()).is_some_and(|start| start.eq_ignore_ascii_case(escape))
}

/// The ways to write a character other than as itself.
fn escapes(sign: char) -> Vec<String> {
    if sign.is_ascii_alphanumeric() {
        return Vec::new();
    }

    let number = u32::from(sign);
    let in_url: String = sign.to_string().bytes().map(|byte| format!("%{byte:02x}")).collect();
    let in_json: String = sign.to_string().encode_utf16().map(|unit| format!("\\u{unit:04x}")).collect();
    let mut escapes = vec![
        in_url.replace('%', "%25"),
        in_url.replace('%', "\\x"),
        in_url,
        in_json.replace('\\', "\\\\"),
        in_json.replace('\\', "%5c"),
        in_json,
        // A server may read a header as Latin-1.
        sign.to_string().bytes().map(char::from).collect(),
        // Python writes these.
        format!("\\x{number:02x}"),
        format!("\\U{number:08x}"),
        format!("&#{number};"),
        format!("&#x{number:x};"),
    ];

    let names = NAMED.iter().filter(|(named, _)| *named == sign).flat_map(|(_, names)| names.iter());
    escapes.extend(names.map(|name| (*name).to_owned()));

    // An entity may itself be escaped for JSON or a URL.
    let entities = Vec::from_iter(escapes.iter().filter(|it| it.ends_with(';')).cloned());
    for entity in entities {
        escapes.push(entity.replace('&', "\\u0026"));
        escapes.push(entity.replace('&', "%26").replace('#', "%23").replace(';', "%3b"));
    }
    escapes
}
