//! Reads EDN, the data notation of Clojure (EDN format specification, 2014), including the extensions of Clojure's
//! printer. Tags are ignored: an operation that was printed as a record is read as a map.

use std::ops::Range;

/// The maximum nesting of values.
const DEPTH_MAX: usize = 200;

/// A value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Term {
    Nil,
    Bool(bool),
    Int(i64),
    /// A number that does not fit an `i64`, as text.
    Number(String),
    /// A string, a character or a symbol.
    Text(String),
    /// `:name`, without the colon.
    Keyword(String),
    /// A vector or a list.
    List(Vec<Term>),
    /// The elements, sorted.
    Set(Vec<Term>),
    /// The pairs, sorted by their keys, which are distinct.
    Map(Vec<(Term, Term)>),
}

/// A syntax error: its position and a message.
pub(super) type SyntaxError = (usize, String);

/// Whether a character separates words. Files that were joined have byte-order marks in between.
pub(super) fn is_space(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\u{feff}' | '\u{200b}' | '\u{1a}')
}

/// The top-level values of a text, one at a time, with their positions. Brackets around them are ignored. The first
/// error is the last item.
pub(super) struct TopLevel<'a, S, V> {
    text: &'a str,
    /// The end of the space at a position.
    skip: S,
    /// The value at a position, and its end.
    value: V,
    at: usize,
    /// The positions of the open brackets.
    open: Vec<usize>,
}

impl<'a, T, S, V> TopLevel<'a, S, V>
where
    S: Fn(usize) -> Result<usize, SyntaxError>,
    V: Fn(usize) -> Result<(T, usize), SyntaxError>,
{
    pub(super) fn new(text: &'a str, skip: S, value: V) -> Self {
        Self { text, skip, value, at: 0, open: Vec::new() }
    }

    fn read(&mut self) -> Result<Option<(Range<usize>, T)>, SyntaxError> {
        loop {
            let start = (self.skip)(self.at)?;
            self.at = start;
            match self.text.as_bytes().get(start) {
                None => {
                    return self.open.pop().map_or(Ok(None), |at| Err((at, "this is never closed".into())));
                }
                Some(b'[' | b'(') if self.open.len() == DEPTH_MAX => {
                    return Err((start, "this is nested too deeply".into()));
                }
                Some(b'[' | b'(') => self.open.push(start),
                Some(b']' | b')') if self.open.pop().is_some() => {}
                Some(_) => {
                    let (value, end) = (self.value)(start)?;
                    self.at = end;
                    return Ok(Some((start..end, value)));
                }
            }
            self.at += 1;
        }
    }
}

impl<T, S, V> Iterator for TopLevel<'_, S, V>
where
    S: Fn(usize) -> Result<usize, SyntaxError>,
    V: Fn(usize) -> Result<(T, usize), SyntaxError>,
{
    type Item = Result<(Range<usize>, T), SyntaxError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().inspect_err(|_| (self.at, self.open) = (self.text.len(), Vec::new())).transpose()
    }
}

/// The top-level values of a text in EDN.
pub(super) fn values(text: &str) -> impl Iterator<Item = Result<(Range<usize>, Term), SyntaxError>> {
    let skip = move |at| {
        let mut reader = Reader { text, at };
        reader.space(0).map(|()| reader.at)
    };
    TopLevel::new(text, skip, move |at| {
        let mut reader = Reader { text, at };
        reader.term(0).map(|term| (term, reader.at))
    })
}

/// The first value of a text, and the rest of the text.
pub(super) fn first(text: &str) -> Result<(Term, &str), SyntaxError> {
    let mut reader = Reader { text, at: 0 };
    let term = reader.term(0)?;
    Ok((term, &text[reader.at..]))
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Reader<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    /// Skips everything up to a character for which `until` is true. Returns the skipped text.
    fn pass(&mut self, until: impl Fn(char) -> bool) -> &'a str {
        let rest = self.rest();
        let passed = &rest[..rest.find(until).unwrap_or(rest.len())];
        self.at += passed.len();
        passed
    }

    /// Skips spaces, comments, and values that `#_` discards.
    fn space(&mut self, depth: usize) -> Result<(), SyntaxError> {
        loop {
            self.pass(|c| !is_space(c) && c != ',');
            if self.rest().starts_with(';') {
                self.pass(|c| matches!(c, '\n' | '\u{85}' | '\u{2028}' | '\u{2029}'));
            } else if self.rest().starts_with("#_") {
                self.at += 2;
                self.term(depth + 1)?;
            } else {
                return Ok(());
            }
        }
    }

    fn term(&mut self, depth: usize) -> Result<Term, SyntaxError> {
        if depth > DEPTH_MAX {
            return Err((self.at, "this is nested too deeply".into()));
        }
        self.space(depth)?;
        let start = self.at;
        match self.peek() {
            None => Err((start, "a value was expected here".into())),
            Some('"') => self.text().map(Term::Text),
            Some('\\') => self.character(),
            Some('[') => self.items(1, ']', depth).map(Term::List),
            Some('(') => self.items(1, ')', depth).map(Term::List),
            Some('{') => {
                let mut items = self.items(1, '}', depth)?.into_iter();
                let mut pairs = Vec::new();
                while let Some(key) = items.next() {
                    let value = items.next().ok_or((start, "a key of this map has no value".into()))?;
                    pairs.push((key, value));
                }
                pairs.sort_unstable();
                match pairs.windows(2).find(|two| two[0].0 == two[1].0) {
                    Some(two) => Err((start, format!("this has the key {} twice", two[0].0.show()))),
                    None => Ok(Term::Map(pairs)),
                }
            }
            Some('#') => self.tagged(depth),
            Some(_) => self.word(),
        }
    }

    /// Reads `#{1 2}`, `#inst "2026-01-05"`, `#jepsen.history.Op{:index 0}`, `##NaN`, `#"pattern"`, `#object[Thing 0x1
    /// "it"]`, and `#<Thing it>` of old printers.
    fn tagged(&mut self, depth: usize) -> Result<Term, SyntaxError> {
        let start = self.at;
        match self.rest()[1..].chars().next() {
            Some('{') => {
                let mut items = self.items(2, '}', depth)?;
                items.sort_unstable();
                Ok(Term::Set(items))
            }
            Some('#') => Ok(Term::Number(self.pass(ends_word).into())),
            Some('<') => {
                let mut open = 0;
                for (at, c) in self.rest().char_indices() {
                    open += i32::from(c == '<') - i32::from(c == '>');
                    if c == '>' && open == 0 {
                        let text = &self.rest()[..=at];
                        self.at += text.len();
                        return Ok(Term::Text(text.into()));
                    }
                }
                Err((start, "this is never closed".into()))
            }
            _ => {
                self.at += 1;
                self.pass(ends_word);
                self.term(depth + 1)
            }
        }
    }

    /// Reads the values up to a closing bracket. `open` is the length of the opening bracket.
    fn items(&mut self, open: usize, close: char, depth: usize) -> Result<Vec<Term>, SyntaxError> {
        let start = self.at;
        self.at += open;
        let mut items = Vec::new();
        loop {
            self.space(depth)?;
            match self.peek() {
                None => return Err((start, format!("the `{close}` for this is missing"))),
                Some(c) if c == close => {
                    self.at += 1;
                    return Ok(items);
                }
                Some(_) => items.push(self.term(depth + 1)?),
            }
        }
    }

    fn text(&mut self) -> Result<String, SyntaxError> {
        let start = self.at;
        self.at += 1;
        let mut text = String::new();
        loop {
            text += self.pass(|c| c == '"' || c == '\\');
            let escape = self.at;
            match self.peek() {
                None => return Err((start, "this string does not end".into())),
                Some('"') => {
                    self.at += 1;
                    return Ok(text);
                }
                Some(_) => {
                    self.at += 1;
                    let c = self.escaped().ok_or((escape, "this escape sequence is unknown".into()))?;
                    text.push(c);
                }
            }
        }
    }

    /// Reads what follows a backslash in a string.
    fn escaped(&mut self) -> Option<char> {
        let c = self.peek()?;
        if c.is_digit(8) {
            let digits = self.rest().chars().take(3).take_while(|c| c.is_digit(8)).count();
            return self.code(digits, 8);
        }
        self.at += c.len_utf8();
        match c {
            'n' => Some('\n'),
            't' => Some('\t'),
            'r' => Some('\r'),
            'b' => Some('\u{8}'),
            'f' => Some('\u{c}'),
            '"' | '\\' => Some(c),
            'u' => self.unit(),
            _ => None,
        }
    }

    /// Reads four hexadecimal digits, and the second half of a surrogate pair if they are the first.
    fn unit(&mut self) -> Option<char> {
        let digits = |reader: &mut Self| {
            let unit = u16::from_str_radix(reader.rest().get(..4)?, 16).ok()?;
            reader.at += 4;
            Some(unit)
        };
        let first = digits(self)?;
        let second = match first {
            0xd800..=0xdbff if self.rest().starts_with("\\u") => {
                self.at += 2;
                Some(digits(self)?)
            }
            _ => None,
        };
        char::decode_utf16([Some(first), second].into_iter().flatten()).next()?.ok()
    }

    fn code(&mut self, digits: usize, radix: u32) -> Option<char> {
        let code = u32::from_str_radix(self.rest().get(..digits)?, radix).ok()?;
        self.at += digits;
        char::from_u32(code)
    }

    /// Reads `\a`, `\newline` or `\u0041`.
    fn character(&mut self) -> Result<Term, SyntaxError> {
        let start = self.at;
        self.at += 1;
        let first = self.peek().map_or(0, char::len_utf8);
        self.at += first;
        self.pass(ends_word);
        let name = &self.text[start + 1..self.at];
        let code = |digits: &str, radix| u32::from_str_radix(digits, radix).ok().and_then(char::from_u32);
        let found = match name {
            "newline" => Some('\n'),
            "space" => Some(' '),
            "tab" => Some('\t'),
            "return" => Some('\r'),
            "backspace" => Some('\u{8}'),
            "formfeed" => Some('\u{c}'),
            _ if name.len() == first => name.chars().next(),
            _ => match name.split_at(first) {
                ("u", digits) => code(digits, 16),
                ("o", digits) => code(digits, 8),
                _ => None,
            },
        };
        found.map(|c| Term::Text(c.into())).ok_or((start, "this character is unknown".into()))
    }

    fn word(&mut self) -> Result<Term, SyntaxError> {
        let start = self.at;
        let word = self.pass(ends_word);
        let digits = word.strip_prefix(['+', '-']).unwrap_or(word);
        match word {
            "" => Err((start, "this closing bracket has no opening bracket".into())),
            "nil" => Ok(Term::Nil),
            "true" => Ok(Term::Bool(true)),
            "false" => Ok(Term::Bool(false)),
            _ if digits.starts_with(|c: char| c.is_ascii_digit()) => {
                let int = word.strip_suffix('N').unwrap_or(word).parse();
                Ok(int.map_or_else(|_| Term::Number(word.into()), Term::Int))
            }
            _ => match word.strip_prefix(':') {
                Some("") => Err((start, "this keyword has no name".into())),
                Some(name) => Ok(Term::Keyword(name.into())),
                None => Ok(Term::Text(word.into())),
            },
        }
    }
}

fn ends_word(c: char) -> bool {
    is_space(c) || matches!(c, ',' | ';' | '"' | '(' | ')' | '[' | ']' | '{' | '}')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(text: &str) -> Term {
        Term::Text(text.into())
    }

    fn all(text: &str) -> Result<Vec<Term>, SyntaxError> {
        values(text).map(|value| Ok(value?.1)).collect()
    }

    #[test]
    fn reads_what_clojure_prints() {
        for (written, read) in [
            (
                "[nil true -7 +7 7N]",
                Term::List(vec![Term::Nil, Term::Bool(true), Term::Int(-7), Term::Int(7), Term::Int(7)]),
            ),
            ("1/3", Term::Number("1/3".into())),
            ("2.50M", Term::Number("2.50M".into())),
            ("99999999999999999999", Term::Number("99999999999999999999".into())),
            ("##NaN", Term::Number("##NaN".into())),
            (r#""a\"\\\n\u00e9\ud83d\ude00\101""#, text("a\"\\\né😀A")),
            (r"(\a \newline \u0041 \( \;)", Term::List(["a", "\n", "A", "(", ";"].map(text).into())),
            ("java.net.SocketInputStream", text("java.net.SocketInputStream")),
            ("#{:a}", Term::Set(vec![Term::Keyword("a".into())])),
            ("#inst \"2026-01-05\"", text("2026-01-05")),
            ("#jepsen.history.Op{:index 0}", Term::Map(vec![(Term::Keyword("index".into()), Term::Int(0))])),
            (
                "#object[Thing 0x1f \"it\"]",
                Term::List(vec![text("Thing"), Term::Number("0x1f".into()), text("it")]),
            ),
            ("#<Thing <it>>", text("#<Thing <it>>")),
            ("#_ {:a #_ 1 2} #_#_ 1 2 ; not this\n 3", Term::Int(3)),
        ] {
            assert_eq!(
                all(written),
                Ok(match read {
                    Term::List(items) if written.starts_with(['[', '(']) => items,
                    read => vec![read],
                }),
                "{written}"
            );
        }
    }

    #[test]
    fn says_where_a_text_is_wrong() {
        for (written, at) in [
            ("1 {:a", 2),
            ("[1", 0),
            ("\"a", 0),
            ("\"a\\q\"", 2),
            ("1 ]", 2),
            ("{:a}", 0),
            ("#inst", 5),
            ("#_", 2),
            (":", 0),
            ("\\éa", 0),
            ("1 {:a 1 :a 2}", 2),
        ] {
            assert_eq!(all(written).map_err(|(at, _)| at), Err(at), "{written}");
        }
        for deep in ["#a ", "#_", "["] {
            assert!(all(&deep.repeat(100_000)).is_err());
        }
        assert!(all(&format!("1{}", "{".repeat(100_000))).is_err());
    }
}
