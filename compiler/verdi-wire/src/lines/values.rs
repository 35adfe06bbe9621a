//! Tells the values of a line from its structure: its keywords, names and punctuation.
//!
//! Only what is known to be structure counts as such. All other text is a value, and may be secret.

use super::fill::is_json;
use super::labels::suggests_secret;
use std::ops::Range;
use verdi_hir::hir::Protocol;
use verdi_lines::lua;
use verdi_lines::sql::{Token, located};

/// The words of Redis that are neither keys nor data.
const REDIS_WORDS: &str = "NX XX GT LT CH EX PX EXAT PXAT GET KEEPTTL PERSIST LEFT RIGHT MIN MAX BYSCORE REV LIMIT \
    COUNT MATCH BLOCK GROUP STREAMS MAXLEN WITHSCORES REPLACE OK QUEUED PONG";

/// A longer word of a path or key is taken for a token.
const NAME_MAX: usize = 24;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    Request,
    Answer,
}

pub(crate) struct Value<'l> {
    /// Its place in the line, without its quotes.
    pub(crate) range: Range<usize>,
    /// Its column or field, or the word before it.
    pub(crate) label: Option<&'l str>,
    /// Whether it is a plain word in a path or a key, such as `orders` in `/orders/17`.
    pub(crate) is_name: bool,
}

impl<'l> Value<'l> {
    fn new(range: Range<usize>, label: Option<&'l str>) -> Self {
        Self { range, label, is_name: false }
    }
}

/// The values of a line without its headers, in order.
pub(crate) fn values(protocol: Protocol, direction: Direction, line: &str) -> Vec<Value<'_>> {
    match (protocol, direction) {
        (Protocol::Http, _) => in_http(direction, line),
        (_, Direction::Answer) if line.starts_with("ERROR ") => in_error(line),
        (Protocol::Postgres, Direction::Request) => in_sql(line, 0),
        (Protocol::Postgres, Direction::Answer) => in_sql(line, line.find(" (").unwrap_or(line.len())),
        (Protocol::Redis, _) => in_redis(direction, line),
    }
}

/// Whether a value is too small to be a secret.
pub(crate) fn is_trivial(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    digits.len() <= 2 && digits.bytes().all(|byte| byte.is_ascii_digit())
        || ["null", "nil", "true", "false", "t", "f"].iter().any(|word| word.eq_ignore_ascii_case(text))
}

/// Whether a part of a path or a key looks like something that a programmer has written.
pub(crate) fn is_name(text: &str) -> bool {
    let is_version = text.len() == 2 && text.starts_with('v');
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphabetic() || b"_-.".contains(&byte));
    is_version
        || is_plain && text.len() <= NAME_MAX && text.matches('.').count() <= 1 && is_pronounceable(text)
}

/// Random letters have more capitals, or fewer vowels.
fn is_pronounceable(text: &str) -> bool {
    const SHORT_MAX: usize = 8;
    let capitals = text.bytes().filter(u8::is_ascii_uppercase).count();
    let vowels = text.bytes().filter(|byte| b"aeiouy".contains(&byte.to_ascii_lowercase())).count();
    4 * capitals <= text.len() && (text.len() <= SHORT_MAX || 5 * vowels >= text.len())
}

/// Whether a word can be the name of a field. The keys of a map can be tokens too.
fn is_label(text: &str) -> bool {
    let is_sign = |sign: char| sign.is_alphanumeric() || "_-.[]$".contains(sign);
    let digits = text.bytes().filter(u8::is_ascii_digit).count();
    let is_word = text.len() <= NAME_MAX / 2 || !text.contains(char::is_lowercase) || is_pronounceable(text);
    (1..=2 * NAME_MAX).contains(&text.len()) && digits <= 3 && text.chars().all(is_sign) && is_word
}

/// An error quotes values, and has its details after a colon. One from `RAISE` may have values anywhere.
fn in_error(line: &str) -> Vec<Value<'_>> {
    let raised = line.starts_with("ERROR P0").then(|| line.match_indices(' ').nth(1)).flatten();
    let details = raised.map(|(at, _)| at + 1).or(line.find(": ").map(|at| at + 2)).unwrap_or(line.len());

    let mut values = Vec::new();
    let mut quotes = line[..details].match_indices('"').map(|(at, _)| at);
    while let Some(open) = quotes.next() {
        let range = open + 1..quotes.next().unwrap_or(details);
        // The word before the name of a table or a constraint says so.
        let before = line[..open].split_whitespace().next_back().unwrap_or_default();
        if !["column", "constraint", "database", "relation", "role", "table", "user"].contains(&before) {
            values.push(Value::new(range, None));
        }
    }
    values.extend((details < line.len()).then(|| Value::new(details..line.len(), None)));
    values
}

fn in_sql(line: &str, from: usize) -> Vec<Value<'_>> {
    let tokens = located(&line[from..]);
    let mut values = Vec::new();
    let mut label = None;
    for (at, (offset, token)) in tokens.iter().enumerate() {
        let start = from + offset;
        let end = tokens.get(at + 1).map_or(line.len(), |(next, _)| from + next);
        match token {
            Token::Word(word) if word.starts_with(|sign: char| sign.is_ascii_digit() || sign == '.') => {
                values.push(Value::new(start..end, label));
            }
            Token::Text(_) | Token::Body(_) | Token::Comment(_) => {
                values.push(Value::new(unquoted(line, start..end), label))
            }
            // The name of a column in a row has no quotes, so one inside it may be taken for the start of a
            // name.
            Token::Name(name) if name.contains(" = ") => values.push(Value::new(start..end, None)),
            // A function or an operator stands between a column and its value.
            Token::Word(_) if line[end..].starts_with('(') || token.is_among("IN LIKE ANY") => {}
            Token::Word(_) | Token::Name(_) => label = Some(line[start..end].trim_matches('"')),
            _ => {}
        }
    }
    values
}

fn unquoted(line: &str, range: Range<usize>) -> Range<usize> {
    let text = &line[range.clone()];
    let is_quoted =
        text.len() >= 2 && ['\'', '"'].iter().any(|quote| text.starts_with(*quote) && text.ends_with(*quote));
    if is_quoted { range.start + 1..range.end - 1 } else { range }
}

/// The pieces of a part of a line between separators that are outside single quotes.
fn pieces(line: &str, part: Range<usize>, separators: &str) -> Vec<Range<usize>> {
    let mut pieces = Vec::new();
    let mut start = part.start;
    let mut is_quoted = false;
    for (at, sign) in line[part.clone()].char_indices() {
        is_quoted ^= sign == '\'';
        if !is_quoted && separators.contains(sign) {
            pieces.push(start..part.start + at);
            start = part.start + at + 1;
        }
    }
    pieces.push(start..part.end);
    pieces.retain(|piece| !piece.is_empty());
    pieces
}

/// Adds the parts of a path or a key.
fn add_segments<'l>(values: &mut Vec<Value<'l>>, line: &'l str, part: Range<usize>, separators: &str) {
    let mut label = None;
    for range in pieces(line, part, separators) {
        let range = unquoted(line, range);
        let text = &line[range.clone()];
        values.push(Value { range, label, is_name: is_name(text) });
        label = Some(text);
    }
}

fn in_redis(direction: Direction, line: &str) -> Vec<Value<'_>> {
    let is_request = direction == Direction::Request;
    let is_transaction = is_request && line.starts_with("MULTI; ");
    let scripts = lua::scripts(line);
    let mut values = Vec::new();
    let mut label = None;
    // The position of a word in its command, and those of the command's keys.
    let mut position = 0;
    let mut keys = 1..2;
    let mut has_fields = false;
    let mut is_in_error = false;

    for mut range in pieces(line, 0..line.len(), if is_request { " " } else { " ,[]" }) {
        let ends_command = is_transaction && line[range.clone()].ends_with(';');
        range.end -= usize::from(ends_command);
        let text = &line[range.clone()];

        if is_in_error || !is_request && line[range.start..].starts_with("ERROR ") {
            is_in_error = line[range.end..].starts_with(' ') && !text.ends_with(':');
        } else if is_request && position == 0 {
            has_fields = text.starts_with('H');
            keys = if text.starts_with("EVAL") || text.starts_with("FCALL") { 0..0 } else { 1..2 };
        } else if is_request && keys == (0..0) && position == 2 {
            keys = 3..3 + text.parse::<usize>().unwrap_or(0).min(line.len());
        } else if is_request && keys.contains(&position) {
            add_segments(&mut values, line, range, ":{}");
        } else {
            let is_script = is_request
                && position == 1
                && (scripts.iter().any(|it| it.0 == range) || !text.starts_with('\''));
            if !is_script && !REDIS_WORDS.split_whitespace().any(|word| word.eq_ignore_ascii_case(text)) {
                let is_field = has_fields && position % 2 == 0 && is_name(text);
                values.push(Value { range: unquoted(line, range), label, is_name: is_field });
            }
        }
        label = (position > 0 || !is_request).then_some(text);
        position = if ends_command { 0 } else { position + 1 };
    }
    values
}

fn in_http(direction: Direction, line: &str) -> Vec<Value<'_>> {
    let words = pieces(line, 0..line.len(), " ");
    let mut values = Vec::new();
    if let (Direction::Request, Some(target)) = (direction, words.get(1)) {
        let query = line[target.clone()].find('?').map_or(target.end, |at| target.start + at);
        add_segments(&mut values, line, target.start..query, "/");
        add_fields(&mut values, line, (query + 1).min(target.end)..target.end);
    }

    let head_words = if direction == Direction::Request { 2 } else { 1 };
    let Some(first) = words.get(head_words) else { return values };
    let body = first.start..line.len();
    if is_json(&line[body.clone()]) {
        add_json(&mut values, line, body);
    } else if words.len() == head_words + 1 {
        add_fields(&mut values, line, body);
    } else {
        values.push(Value::new(body, None));
    }
    values
}

/// Adds the fields of a query or a form.
fn add_fields<'l>(values: &mut Vec<Value<'l>>, line: &'l str, part: Range<usize>) {
    for field in pieces(line, part, "&") {
        // Base64 ends with `=`.
        let pair = line[field.clone()]
            .split_once('=')
            .filter(|(name, value)| is_label(name) && !["", "="].contains(value));
        values.push(match pair {
            Some((name, _)) => {
                Value::new(unquoted(line, field.start + name.len() + 1..field.end), Some(name))
            }
            None => Value::new(field, None),
        });
    }
}

fn add_json<'l>(values: &mut Vec<Value<'l>>, line: &'l str, body: Range<usize>) {
    const MARKS: [char; 8] = ['{', '}', '[', ']', ',', ':', ' ', '"'];
    let mut label = None;
    // The labels of the objects around a value. The outermost that suggests a secret stands for all inside.
    let mut outer: Vec<Option<&str>> = Vec::new();
    let mut at = body.start;
    while let Some(first) = line[at..].chars().next() {
        let rest = &line[at..];
        let length = match first {
            '"' => json_string_length(rest),
            _ => rest.find(MARKS).unwrap_or(rest.len()),
        };
        let range = unquoted(line, at..at + length);
        at += length.max(1);

        let text = &line[range.clone()];
        if first == '"' && line[at..].trim_start().starts_with(':') && is_label(text) {
            label = Some(text);
        } else if first == '{' {
            outer.push(label);
        } else if first == '}' {
            label = outer.pop().flatten();
        } else if length > 0 {
            let secret = outer.iter().flatten().copied().find(|name| suggests_secret(name));
            values.push(Value::new(range, secret.or(label)));
        }
    }
}

/// The length of the string at the start of a text, with its quotes. One that is not closed takes the rest.
fn json_string_length(text: &str) -> usize {
    let mut signs = text.char_indices().skip(1);
    while let Some((at, sign)) = signs.next() {
        match sign {
            '\\' => _ = signs.next(),
            '"' => return at + 1,
            _ => {}
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use Direction::{Answer, Request};
    use Protocol::{Http, Postgres, Redis};
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    #[test]
    fn values_are_found_with_their_labels() {
        for (protocol, direction, line, expected) in [
            (Postgres, Request, "UPDATE t2 SET a = crypt('x y') WHERE b IN (300)", "a=x y|b=300"),
            (Postgres, Answer, "SELECT 300 (a = 'it''s', b = 5)", "a=it''s|b=5"),
            (Postgres, Answer, "ERROR 22P02 invalid input: \"x\"", "=\"x\""),
            (Redis, Request, "MULTI; HSET u:A7 pin 'a; b'; SET k v NX; EXEC", "u=A7|pin=a; b|k=v"),
            (Redis, Request, "EVAL 'return 1' 1 lock owner", "lock=owner"),
            (Postgres, Answer, "ERROR 22003 value \"300\" does not fit column \"a\"", "=300"),
            (Postgres, Answer, "ERROR P0001 bad token a", "=bad token a"),
            (Redis, Answer, "[a, 'b, c']", "=a|a=b, c"),
            (Redis, Answer, "[ERROR ERR no such: x, b]", "such:=x|x=b"),
            (Http, Request, "POST /v1/bots/X9z?key=a&b c='d e'&YWJj==", "bots=X9z|key=a|=b|c=d e|=YWJj=="),
            (Http, Answer, r#"200 {"a": ["b\"", 1], "k12345": x}"#, r#"a=b\"|a=1|a=k12345|a=x"#),
            (Http, Answer, "200 <a>b=c d</a>", "=<a>b=c d</a>"),
        ] {
            let found = values(protocol, direction, line).into_iter().filter(|value| !value.is_name);
            let texts =
                found.map(|value| format!("{}={}", value.label.unwrap_or_default(), &line[value.range]));
            assert_eq!(texts.collect::<Vec<_>>().join("|"), expected, "{line}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 2000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn values_are_ordered_parts_of_any_line(line in r#"(MULTI; |EVAL |[aé1 '"\\:;=&?/{\[,(]){0,16}"#) {
            for protocol in [Postgres, Redis, Http] {
                for direction in [Request, Answer] {
                    let mut end = 0;
                    for value in values(protocol, direction, &line) {
                        prop_assert!(value.range.start >= end && line.get(value.range.clone()).is_some());
                        end = value.range.end;
                    }
                }
            }
        }
    }
}
