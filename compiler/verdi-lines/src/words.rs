//! A line as patterns see it: its letters without spaces and quotes, and where its words and strings begin.

use super::headers::Headers;
use super::sql::{Token, is_negative, located};
use std::cell::OnceCell;
use std::ops::Range;

/// Patterns see only so many bytes of a line.
const LINE_MAX: usize = 1 << 20;

/// A request, an answer, or a line of a log.
#[derive(Debug)]
pub struct Line {
    /// What reports show.
    pub text: String,
    pub(super) letters: Vec<Letter>,
    /// In the order of their first letters. One string may contain others: JSON in SQL does.
    pub(super) strings: Vec<Quoted>,
    pub(super) headers: Headers,
    /// The joint before each letter, once the line has been read as SQL.
    joints: OnceCell<Vec<Option<Joint>>>,
    /// A statement of SQL with the prefixes of its names, if it has any.
    pub(super) qualified: Option<Box<Line>>,
    /// In such a statement: the letters of each prefix with its dot, which a pattern may leave out.
    prefixes: Vec<Range<usize>>,
}

/// A place in SQL where a space changes nothing, although it would split a word of another protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Joint {
    /// Before or after an operator.
    Operator,
    /// Between a number and its minus sign, or any minus that touches it.
    Sign,
}

/// A character that is neither a space nor a quote.
#[derive(Clone, Copy, Debug)]
pub(super) struct Letter {
    pub(super) sign: char,
    /// Its offset in the text.
    pub(super) at: usize,
    /// Whether a space or a quote stands before it, or nothing.
    pub(super) is_apart: bool,
    /// Whether it begins a word. Each punctuation mark is a word.
    pub(super) begins_word: bool,
}

/// A string in quotes.
#[derive(Debug)]
pub(super) struct Quoted {
    pub(super) letters: Range<usize>,
    /// Its value, without escapes.
    pub(super) content: String,
}

impl Line {
    /// Splits a text into letters and strings.
    pub fn new(mut text: String) -> Self {
        text.truncate(text.floor_char_boundary(LINE_MAX));
        let mut line = Self {
            letters: letters(&text),
            strings: Vec::new(),
            headers: Headers::default(),
            joints: OnceCell::new(),
            qualified: None,
            prefixes: Vec::new(),
            text,
        };
        let mut found = Vec::new();
        for (range, content) in strings(&line.text, &['\'', '"']) {
            let inside =
                if line.text[range.start..].starts_with('\'') { &line.text[range.clone()] } else { "" };
            let nested = strings(inside, &['"']).into_iter();
            let start = range.start;
            found.push((range, content));
            found.extend(nested.map(|(inner, content)| {
                (start + inner.start..start + inner.end, content.replace("''", "'"))
            }));
        }
        let position = |offset: usize| line.letters.partition_point(|letter| letter.at < offset);
        let quoted = |(range, content): (Range<usize>, String)| Quoted {
            letters: position(range.start)..position(range.end),
            content,
        };
        line.strings = found.into_iter().map(quoted).collect();
        line
    }

    /// Adds the form of a statement that has the prefixes of its names, as in `public.users`.
    pub fn with_qualified(mut self, text: Option<String>) -> Self {
        let Some(text) = text.filter(|text| *text != self.text) else { return self };
        let mut line = Self::new(text);
        for pair in located(&line.text).windows(2) {
            if let [(start, Token::Word(_) | Token::Name(_)), (dot, Token::Sign('.'))] = pair {
                let position = |offset: usize| line.letters.partition_point(|letter| letter.at < offset);
                let letters = position(*start)..position(*dot) + 1;
                line.prefixes.push(letters);
            }
        }
        self.qualified = Some(Box::new(line));
        self
    }

    /// The line with the prefixes of its names.
    pub fn qualified(&self) -> &Self {
        self.qualified.as_deref().unwrap_or(self)
    }

    /// The letter after the prefix that begins at a letter.
    pub(super) fn after_prefix(&self, at: usize) -> Option<usize> {
        let found = self.prefixes.binary_search_by_key(&at, |prefix| prefix.start);
        found.ok().map(|position| self.prefixes[position].end)
    }

    /// The letter after the bracket that closes the one at a letter, if that is near enough.
    pub(super) fn after_brackets(&self, open: usize, length_max: usize) -> Option<usize> {
        let mut depth = 0_usize;
        let mut at = open;
        while at < self.letters.len().min(open + length_max) {
            // Brackets do not count in a string, unless the first one is in that string too.
            let string_end = self.strings_at(at).map(|it| it.letters.end).max();
            if let Some(end) = string_end.filter(|end| at > open && *end > at) {
                at = end;
                continue;
            }

            match self.letters[at].sign {
                '(' | '[' | '{' => depth += 1,
                ')' | ']' | '}' => depth = depth.saturating_sub(1),
                _ => {}
            }
            at += 1;
            if depth == 0 {
                return (at > open + 1).then_some(at);
            }
        }
        None
    }

    /// The joint before each letter of a line of SQL.
    pub(super) fn joints(&self) -> &[Option<Joint>] {
        self.joints.get_or_init(|| {
            let (offsets, tokens): (Vec<usize>, Vec<Token>) =
                located(&self.text).into_iter().filter(|(_, token)| !token.is_blank()).unzip();
            let mut joints = vec![None; self.letters.len() + 1];
            for (at, pair) in (1_usize..).zip(tokens.windows(2)) {
                let letter = self.letters.partition_point(|letter| letter.at < offsets[at]);
                let touches_minus = pair[1].is_number() && self.text[..offsets[at]].ends_with('-');
                if touches_minus || is_negative(&tokens, at) {
                    joints[letter] = Some(Joint::Sign);
                } else if is_negative(&tokens, at + 1) && !pair[0].is_operator() {
                    // A value such as `[1,-2]` goes on.
                    joints[letter] = matches!(pair[0], Token::Word(_)).then_some(Joint::Operator);
                } else if pair[0].is_operator() != pair[1].is_operator() || pair[1] == Token::Sign('-') {
                    joints[letter] = Some(Joint::Operator);
                }
            }
            joints
        })
    }

    /// The strings that begin at a letter.
    pub(super) fn strings_at(&self, at: usize) -> impl Iterator<Item = &Quoted> {
        let later = &self.strings[self.strings.partition_point(|it| it.letters.start < at)..];
        later.iter().take_while(move |it| it.letters.start == at)
    }

    /// The text of some letters, of which there is at least one.
    pub(super) fn slice(&self, letters: Range<usize>) -> &str {
        let last = self.letters[letters.end - 1];
        &self.text[self.letters[letters.start].at..last.at + last.sign.len_utf8()]
    }
}

pub(super) fn is_word_sign(sign: char) -> bool {
    sign.is_alphanumeric() || matches!(sign, '_' | '-')
}

pub(super) fn is_gap(sign: char) -> bool {
    sign.is_whitespace() || matches!(sign, '\'' | '"')
}

pub(super) fn letters(text: &str) -> Vec<Letter> {
    let mut letters = Vec::new();
    let mut is_apart = true;
    let mut is_in_word = false;
    for (at, sign) in text.char_indices() {
        if is_gap(sign) {
            is_apart = true;
            continue;
        }
        let is_digit = |c: char| c.is_ascii_digit();
        let is_decimal_point =
            sign == '.' && text[..at].ends_with(is_digit) && text[at + 1..].starts_with(is_digit);
        let is_word = is_word_sign(sign) || is_decimal_point;
        letters.push(Letter { sign, at, is_apart, begins_word: is_apart || !is_word || !is_in_word });
        is_apart = false;
        is_in_word = is_word;
    }
    letters
}

/// The outermost strings with their quotes, and their values. SQL doubles a single quote, and JSON escapes a
/// double one. An apostrophe within a word opens nothing.
pub(super) fn strings(text: &str, quotes: &[char]) -> Vec<(Range<usize>, String)> {
    let mut found = Vec::new();
    let mut quotes = quotes.to_vec();
    let mut from = 0;
    while let Some(open) = text[from..].find(&quotes[..]).map(|at| from + at) {
        let quote = char::from(text.as_bytes()[open]);
        from = open + 1;
        if text[..open].ends_with(char::is_alphanumeric) {
            continue;
        }
        let Some(length) = string_length(&text[open..], quote) else {
            // No later quote of this kind is closed either.
            quotes.retain(|other| *other != quote);
            continue;
        };
        from = open + length;
        let inside = &text[open + 1..from - 1];
        let content = match quote {
            '"' => serde_json::from_str(&text[open..from]).unwrap_or_else(|_| inside.to_owned()),
            _ => inside.replace("''", "'"),
        };
        found.push((open..from, content));
    }
    found
}

/// The length of the string at the start of a text, with both quotes.
fn string_length(text: &str, quote: char) -> Option<usize> {
    let mut signs = text.char_indices().skip(1).peekable();
    while let Some((at, sign)) = signs.next() {
        let is_doubled = sign == '\'' && signs.peek().is_some_and(|(_, next)| *next == '\'');
        if quote == '"' && sign == '\\' || quote == '\'' && is_doubled {
            signs.next();
        } else if sign == quote {
            return Some(at + 1);
        }
    }
    None
}
