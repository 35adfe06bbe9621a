//! What reports show of a line. People keep reports in CI, so a value appears only if the rules name or
//! compare it. `…` stands for the others.

use super::labels::suggests_secret;
use super::secrets::masked;
use super::shape::{abbreviated, shape, summary};
use super::values::{Direction, Value, is_trivial, values};
use crate::rules::{NodeId, Rules};
use std::ops::Range;
use verdi_hir::hir::{Piece, Protocol};
use verdi_lines::headers::RulePattern;
use verdi_lines::{Line, MARK, lua, marked};

/// A line of so many bytes keeps all its structure. A longer one keeps so many letters of each skipped part.
const SHORT_LINE_MAX: usize = 70;
const SKIPPED_MAX: usize = 24;

/// A pattern that may be meant for a line, with its text.
pub(crate) type Candidate<'r> = (&'r RulePattern, &'r [Piece]);

/// The rules that may be meant for a line.
struct Audience<'r> {
    rules: &'r Rules,
    node: NodeId,
    direction: Direction,
    patterns: Vec<&'r RulePattern>,
    /// Their texts, with a [`MARK`] for each hole.
    texts: Vec<String>,
}

impl Rules {
    /// A few words on what kind of request a line is.
    pub(crate) fn show_summary(&self, protocol: Protocol, line: &str) -> String {
        self.secrets.scrub(&self.condense(protocol, line, summary))
    }

    /// A request without its values.
    pub(crate) fn show_shape(&self, protocol: Protocol, line: &str) -> String {
        self.condense(protocol, line, shape)
    }

    /// Shortens a line, and masks its variables. One may span the segments of a path, so it is masked first.
    /// In SQL that could remove a quote, and turn the next string into words.
    fn condense(&self, protocol: Protocol, line: &str, shorten: fn(Protocol, &str) -> String) -> String {
        match protocol {
            Protocol::Postgres => self.secrets.without_variables(&shorten(protocol, line)),
            Protocol::Redis | Protocol::Http => shorten(protocol, &self.secrets.without_variables(line)),
        }
    }

    /// A request to a service.
    pub(crate) fn show_request(&self, service: NodeId, line: &Line) -> String {
        let candidates = self.nodes[service].calls.iter().map(|rule| rule.request_pattern());
        abbreviated(&Audience::new(self, service, Direction::Request, candidates).show(line), "…")
    }

    /// The answer to a request that has a rule, or none.
    pub(crate) fn show_answer(&self, service: NodeId, rule: Option<usize>, line: &Line) -> String {
        let candidates = rule.into_iter().flat_map(|at| self.nodes[service].calls[at].answer_patterns());
        Audience::new(self, service, Direction::Answer, candidates).show(line)
    }

    /// The response of a process to the driver.
    pub(crate) fn show_response(&self, process: NodeId, line: &Line) -> String {
        let candidates = self.nodes[process].outputs.iter().map(|rule| rule.request_pattern());
        Audience::new(self, process, Direction::Answer, candidates).show(line)
    }
}

impl<'r> Audience<'r> {
    fn new(
        rules: &'r Rules,
        node: NodeId,
        direction: Direction,
        all: impl Iterator<Item = Candidate<'r>>,
    ) -> Self {
        let (patterns, texts) = all.map(|(pattern, pieces)| (pattern, marked(pieces).0)).unzip();
        Self { rules, node, direction, patterns, texts }
    }

    fn show(&self, line: &Line) -> String {
        let matching = self.patterns.iter().copied().find(|pattern| pattern.reads(line));
        let mut text = self.show_start(line, matching.and_then(|pattern| pattern.skipped(line)));

        for (name, field) in line.headers_in_text() {
            text.extend([" ", &self.show_header(name, field)]);
        }
        // A request has its routine and secret headers only for the pattern that matches it.
        let is_named = |name: &str| match self.direction {
            Direction::Request => matching.is_some_and(|pattern| pattern.header(name).next().is_some()),
            Direction::Answer => self.patterns.iter().any(|pattern| pattern.header(name).next().is_some()),
        };
        for (name, field) in line.other_headers().filter(|(name, _)| is_named(name)) {
            text.extend([" ", &self.show_header(name, field)]);
        }
        text
    }

    /// The line without its headers. `skipped` has the parts under a `...` of the pattern that matches it.
    fn show_start(&self, line: &Line, skipped: Option<Vec<Range<usize>>>) -> String {
        let text = line.without_headers();
        let values = values(self.rules.nodes[self.node].protocol(), self.direction, text);

        // A variable may span several values, such as the segments of a path.
        let mut hidden = self.rules.secrets.variables_in(text);
        for value in &values {
            let own = &text[value.range.clone()];
            if self.rules.secrets.is_in(own) {
                hidden.push(value.range.clone());
            } else if !value.is_name && !is_trivial(own) {
                match &skipped {
                    Some(skipped) => hidden.extend(skipped.iter().map(|part| overlap(part, &value.range))),
                    None if self.is_wanted(value, own, values.len()) => {}
                    None => hidden.push(value.range.clone()),
                }
            }
        }

        // Reports shorten a script themselves, and need all of it to find its comments.
        if text.len() > SHORT_LINE_MAX && lua::scripts(text).is_empty() {
            // What is skipped at the end does not keep a reader from seeing the rest.
            let is_in_the_way = |part: &Range<usize>| {
                let letters =
                    |range: Range<usize>| text[range].chars().filter(|it| !" '\"".contains(*it)).count();
                part.end < text.len()
                    && letters(part.end..text.len()) > 0
                    && letters(part.clone()) > SKIPPED_MAX
            };
            hidden.extend(
                skipped.into_iter().flatten().filter(is_in_the_way).map(|part| with_quotes(text, part)),
            );
        }
        masked(text, hidden)
    }

    /// `field` is `name: value;`.
    fn show_header(&self, name: &str, field: &Line) -> String {
        let value = name.len() + ": ".len()..field.text.len() - ";".len();
        let own = field.text.get(value.clone()).unwrap_or_default();
        let mut patterns = self.patterns.iter().flat_map(|pattern| pattern.header(name));

        let hidden = match patterns.find_map(|pattern| pattern.skipped(field)) {
            _ if own.is_empty() || self.rules.secrets.is_in(own) => return format!("{name}: …;"),
            Some(skipped) => skipped.iter().map(|part| overlap(part, &value)).collect(),
            None if is_trivial(own) || self.compares(name) => Vec::new(),
            None => vec![value],
        };
        masked(&field.text, hidden)
    }

    /// Whether the rules are about a value of a line that none of them matches. The line has `count` values.
    fn is_wanted(&self, value: &Value<'_>, text: &str, count: usize) -> bool {
        let is_plain = !text.contains([' ', '=', '"']);
        match value.label {
            _ if self.texts.iter().any(|pattern| after_word(pattern, text).next().is_some()) => true,
            Some(label) => self.compares(label),
            // A pattern that skips nothing compares all of an answer.
            None => {
                let is_whole = |pattern: &String| !pattern.contains("...");
                self.direction == Direction::Answer
                    && count == 1
                    && is_plain
                    && self.texts.iter().any(is_whole)
            }
        }
    }

    /// Whether a pattern has a whole value for a column, a field or a header whose name is harmless.
    fn compares(&self, label: &str) -> bool {
        let is_redis = self.rules.nodes[self.node].protocol() == Protocol::Redis;
        let has_value = |rest: &str| {
            let value = rest.trim_start_matches([' ', '"']).strip_prefix(['=', ':', '<', '>']);
            let value = value.or_else(|| rest.strip_prefix(' ').filter(|_| is_redis));
            let value = value.map(|it| it.trim_start_matches(['=', '>', ' ']));
            value.and_then(first_value).is_some_and(|value| !value.contains("..."))
        };
        let is_harmless = !suggests_secret(label) && !label.eq_ignore_ascii_case("key");
        is_harmless && self.texts.iter().any(|pattern| after_word(pattern, label).any(has_value))
    }
}

fn overlap(one: &Range<usize>, other: &Range<usize>) -> Range<usize> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// A part of a text, with the quote at either end that belongs to a quote inside.
fn with_quotes(text: &str, mut part: Range<usize>) -> Range<usize> {
    for quote in ['\'', '"'] {
        let is_open = |end: usize| text[..end].matches(quote).count() % 2 == 1;
        if text[part.clone()].contains(quote) {
            part.start -= usize::from(is_open(part.start) && text[..part.start].ends_with(quote));
            part.end += usize::from(is_open(part.end) && text[part.end..].starts_with(quote));
        }
    }
    part
}

/// What follows each occurrence of a word in a pattern.
fn after_word<'p>(pattern: &'p str, word: &str) -> impl Iterator<Item = &'p str> {
    let is_word_sign = |sign: char| sign.is_alphanumeric() || sign == '_' || sign == '-';
    pattern.match_indices(word).filter_map(move |(at, found)| {
        let rest = &pattern[at + found.len()..];
        (!pattern[..at].ends_with(is_word_sign) && !rest.starts_with(is_word_sign)).then_some(rest)
    })
}

/// The value at the start of a pattern's text. `None` for a nested one, which has fields of its own.
fn first_value(text: &str) -> Option<&str> {
    match text.chars().next()? {
        quote @ ('\'' | '"') => text[1..].split(quote).next(),
        '{' | '[' => None,
        MARK => Some(""),
        _ => text.split([' ', ',', ';', '&', ')', '}']).next(),
    }
}
