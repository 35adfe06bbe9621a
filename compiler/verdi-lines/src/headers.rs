//! Matches the headers of an HTTP message that its line leaves out.
//!
//! A pattern sees only the headers that it names, as `name: value;` at its end. So `200 {n}` matches whatever
//! headers a server adds, and `200 ... 7 ...` finds no 7 in a date.

use super::sql::normalized_pattern;
use super::{Captures, Dialect, Found, Line, MARK, Pattern, marked, open_quote};
use std::ops::Range;
use verdi_hir::hir::{Hole, Piece};

/// In a line, a body that cannot be decompressed. In a pattern, any compressed body.
pub const COMPRESSED: &str = "(compressed)";

/// The headers that belong to a line.
#[derive(Debug, Default)]
pub(super) struct Headers {
    /// Each name in lower case, with `name: value;`.
    fields: Vec<(String, Line)>,
    /// The line without the headers that it shows, if there are any.
    start: Option<Box<Line>>,
}

/// The pattern of a rule or of an answer.
#[derive(Debug)]
pub struct RulePattern {
    whole: Pattern,
    /// The second way to read the pattern, if it names headers.
    parts: Option<Parts>,
    /// The second way to read a pattern of SQL: normalized as statements are.
    normalized: Option<Pattern>,
}

#[derive(Debug)]
struct Parts {
    /// What stands before the headers.
    start: Pattern,
    /// Each name in lower case, with the pattern for `name: value;`.
    fields: Vec<(String, Pattern)>,
}

impl Line {
    /// The names of the headers are in lower case.
    pub fn with_headers(mut self, headers: Vec<(String, String)>) -> Self {
        for (name, value) in headers {
            let field = format!("{name}: {value};");
            self.headers.fields.push((name, Self::new(field)));
        }

        let mut start = self.text.as_str();
        while let Some(shorter) =
            self.header_texts().find_map(|field| start.strip_suffix(field)?.strip_suffix(' '))
        {
            start = shorter;
        }
        self.headers.start = (start.len() < self.text.len()).then(|| Box::new(Self::new(start.to_owned())));
        self
    }

    /// Each header as `name: value;`. Some are secret.
    pub fn header_texts(&self) -> impl Iterator<Item = &str> {
        self.headers.fields.iter().map(|(_, field)| field.text.as_str())
    }

    /// The text without the headers at its end.
    pub fn without_headers(&self) -> &str {
        self.headers.start.as_ref().map_or(&self.text, |start| &start.text)
    }

    /// The headers at the end of the text, in its order: each name, with `name: value;`.
    pub fn headers_in_text(&self) -> impl Iterator<Item = (&str, &Self)> {
        let mut rest = &self.text[self.without_headers().len()..];
        std::iter::from_fn(move || {
            let text = rest.strip_prefix(' ')?;
            let fields = self.headers.fields.iter().filter(|(_, field)| text.starts_with(&field.text));
            let (name, field) = fields.max_by_key(|(_, field)| field.text.len())?;
            rest = &text[field.text.len()..];
            Some((name.as_str(), field))
        })
    }

    /// The headers that only a pattern which names them can see.
    pub fn other_headers(&self) -> impl Iterator<Item = (&str, &Self)> {
        let is_other = |field: &Self| self.headers_in_text().all(|(_, shown)| shown.text != field.text);
        self.headers
            .fields
            .iter()
            .map(|(name, field)| (name.as_str(), field))
            .filter(move |it| is_other(it.1))
    }
}

impl RulePattern {
    /// Compiles the text of a rule.
    pub fn new(template: &[Piece], dialect: Dialect) -> Self {
        let normalized = (dialect == Dialect::Sql).then(|| normalized_pattern(template)).flatten();
        Self {
            whole: Pattern::new(template, dialect),
            parts: Parts::new(template),
            normalized: normalized.map(|pieces| Pattern::new(&pieces, dialect)),
        }
    }

    /// Its patterns for `name: value;`.
    pub fn header(&self, name: &str) -> impl Iterator<Item = &Pattern> {
        let fields = self.parts.iter().flat_map(|parts| &parts.fields);
        fields.filter(move |(known, _)| known == name).map(|(_, pattern)| pattern)
    }

    /// Whether the line has this form, whatever its values are.
    pub fn reads(&self, line: &Line) -> bool {
        self.captures(line, &|_, _| true).is_some()
    }

    /// The first way to match the line and its headers in which each hole `accepts` its value.
    pub fn captures<'p, 'l>(
        &'p self,
        line: &'l Line,
        accepts: &dyn Fn(&Hole, Found<'_>) -> bool,
    ) -> Option<Captures<'p, 'l>> {
        self.whole
            .captures(line, accepts)
            .or_else(|| self.parts.as_ref()?.captures(line, accepts))
            .or_else(|| self.normalized.as_ref()?.captures(line.qualified(), accepts))
    }

    /// Like [`Pattern::skipped`]. `None` also if only the normal form of the pattern matches.
    pub fn skipped(&self, line: &Line) -> Option<Vec<Range<usize>>> {
        self.whole.skipped(line).or_else(|| {
            let pattern = &self.parts.as_ref()?.start;
            let mut starts = line.headers.start.as_deref().into_iter().chain([line]);
            starts.find_map(|start| pattern.skipped(start))
        })
    }
}

impl Parts {
    fn new(template: &[Piece]) -> Option<Self> {
        let (mut text, mut holes) = marked(template);

        let mut fields = Vec::new();
        if text.contains(COMPRESSED) {
            text = text.replace(COMPRESSED, "...");
            fields.push(("content-encoding".to_owned(), compile("...", &mut holes)));
        } else {
            while let Some((at, name)) = last_header(&text) {
                fields.push((name, compile(&text[at..], &mut holes)));
                text.truncate(at);
            }
        }
        (!fields.is_empty()).then(|| Self { start: compile(&text, &mut holes), fields })
    }

    fn captures<'p, 'l>(
        &'p self,
        line: &'l Line,
        accepts: &dyn Fn(&Hole, Found<'_>) -> bool,
    ) -> Option<Captures<'p, 'l>> {
        let mut captures = Vec::new();
        for (name, pattern) in &self.fields {
            let mut named = line.headers.fields.iter().filter(|(known, _)| known == name);
            captures.extend(named.find_map(|(_, field)| pattern.captures(field, accepts))?);
        }

        // A pattern that names only headers which a request shows must account for all of these.
        let is_shown =
            |(name, _): &(String, Pattern)| name != "location" && line.text.contains(&format!(" {name}: "));
        let start = line.headers.start.as_deref().filter(|_| !self.fields.iter().all(is_shown));
        let mut starts = start.into_iter().chain([line]);
        captures.extend(starts.find_map(|start| self.start.captures(start, accepts))?);
        Some(captures)
    }
}

/// The offset and the name of the header with which a pattern ends, apart from a `...`.
fn last_header(text: &str) -> Option<(usize, String)> {
    let text = text.trim_end().trim_end_matches("...").trim_end().strip_suffix(';')?;
    text.rmatch_indices(':').find_map(|(colon, _)| {
        let before =
            text[..colon].trim_end_matches(|c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_');
        let name = &text[before.len()..colon];
        let is_word = before.ends_with([' ', ';']) || before.ends_with("...");
        // Values have colons too, as in `location: http://a` and `10:30`.
        let is_in_value = before.trim_end().ends_with(':')
            || !name.starts_with(char::is_alphabetic)
            || open_quote(before, &['"']).is_some();
        (is_word && !is_in_value).then(|| (before.len(), name.to_lowercase()))
    })
}

/// The pattern for the end of a text. Its marks take the last of the holes.
fn compile(text: &str, holes: &mut Vec<Hole>) -> Pattern {
    let mut own = holes.split_off(holes.len() - text.matches(MARK).count()).into_iter();
    let mut pieces = Vec::new();
    for words in text.split(MARK) {
        pieces.push(Piece::Text(words.to_owned()));
        pieces.extend(own.next().map(Piece::Hole));
    }
    Pattern::new(&pieces, Dialect::Plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `%` is a hole.
    fn pattern(text: &str) -> RulePattern {
        let pieces =
            text.split('%').flat_map(|text| [Piece::Hole(Hole::Index), Piece::Text(text.to_owned())]);
        RulePattern::new(&pieces.skip(1).collect::<Vec<_>>(), Dialect::Plain)
    }

    fn response(text: &str) -> Line {
        let headers = [
            ("etag", "\"3\""),
            ("age", "5"),
            ("location", "http://a/b"),
            ("set-cookie", "a=1; Path=/"),
            ("set-cookie", "b=2; Path=/"),
            ("content-encoding", "gzip"),
        ];
        let headers = headers.map(|(name, value)| (name.to_owned(), value.to_owned()));
        Line::new(text.to_owned()).with_headers(headers.to_vec())
    }

    #[test]
    fn a_pattern_sees_only_the_headers_that_it_names() {
        for (text, line, expected) in [
            ("200 %", "200 7", true),
            ("200 ... 7", "200 7", true),
            ("200 ... 5 ...", "200 7", false),
            ("200 ... age: % ...", "200 7", false),
            ("200 ... etag: %; ...", "200 7", true),
            ("200 % Age: 5; ... ETag:3;", "200 7", true),
            ("200 % etag: 3; age: 6;", "200 7", false),
            ("200 etag: 3;", "200 7", false),
            ("200 ... expires: ...;", "200 7", false),
            ("200 { n: % } etag: %;", "200 {\"n\": 7}", true),
            ("200 set-cookie: b=%; ...", "200", true),
            ("201 location: http://a/%;", "201", true),
            ("302", "302 location: http://a/b;", false),
            ("302 location: http://a/b;", "302 location: http://a/b;", true),
            ("302 location: http://a/b;", "302 moved location: http://a/b;", false),
            ("302 age: 5; location: http://a/b;", "302 location: http://a/b;", true),
            ("200 color: red;", "200 color: red;", true),
            ("200 (compressed)", "200 7", true),
        ] {
            assert_eq!(pattern(text).reads(&response(line)), expected, "{text} on {line}");
        }
        assert!(!pattern("200 (compressed)").reads(&Line::new("200 7".to_owned())));
    }

    #[test]
    fn a_pattern_sees_the_hidden_headers_of_a_request() {
        let headers = [("authorization", "Bearer 7"), ("x-a", "1"), ("x-b", "2")];
        let headers = headers.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let line = Line::new("GET / x-a: 1; x-b: 2;".to_owned()).with_headers(headers.to_vec());
        for (text, expected) in [
            ("GET / authorization: Bearer %;", true),
            ("GET / x-a: 1; authorization: Bearer 7;", true),
            ("GET / authorization: Bearer 8;", false),
            ("GET / ... cookie: ...;", false),
            ("GET / x-a: 1;", false),
        ] {
            assert_eq!(pattern(text).reads(&line), expected, "{text}");
        }
    }

    #[test]
    fn a_pattern_of_sql_is_normalized_and_may_name_prefixes() {
        let upsert = r#"INSERT INTO "b".t (n) VALUES (1::int) ON CONFLICT (k) DO UPDATE SET n = excluded.n"#;
        let line = Line::new(crate::sql::statements(upsert, &[]).concat())
            .with_qualified(Some(crate::sql::qualified_statements(upsert, &[]).concat()));
        for (text, expected) in [
            (upsert, true),
            ("INSERT INTO t (n = %) ... SET n = n", true),
            ("INSERT INTO t (n) VALUES (%::int) ... SET n = excluded.n", true),
            ("INSERT INTO %.t ...", true),
            ("INSERT INTO b.t ... SET n = n", true),
            ("INSERT INTO a.t ...", false),
            ("... SET n = t.n", false),
            ("... SET t.n = excluded.n", false),
        ] {
            let pieces =
                text.split('%').flat_map(|text| [Piece::Hole(Hole::Index), Piece::Text(text.to_owned())]);
            let pattern = RulePattern::new(&Vec::from_iter(pieces.skip(1)), Dialect::Sql);
            assert_eq!(pattern.reads(&line), expected, "{text}");
        }
    }

    #[test]
    fn a_line_tells_its_headers_from_its_start() {
        let line = response("302 moved location: http://a/b;");
        assert_eq!(line.without_headers(), "302 moved");
        assert_eq!(Vec::from_iter(line.headers_in_text().map(|(name, _)| name)), ["location"]);
        assert_eq!(line.other_headers().count(), 5);
    }
}
