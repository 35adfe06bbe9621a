//! Patterns of lines: words, `...` for any words, and holes for one value each.
//!
//! Spaces and quotes do not matter, nor does case outside quotes and values. Quotes only tell the text
//! `'NULL'` from `NULL`. A value is a string in quotes, or letters without a space or an operator of SQL
//! between them, or with brackets around these. Next to `...` it must be a whole one, so that `{n} ...` does
//! not find 10 in `10:30`.

use super::words::{Joint, Line, is_gap, is_word_sign, letters};
use rustc_hash::FxHashSet;
use std::ops::Range;
use verdi_hir::hir::{Hole, Piece};

/// The most letters of a value without quotes.
const VALUE_MAX: usize = 4096;

/// Marks that may follow a whole value, and those that may precede one.
const CLOSERS: [char; 7] = [',', ';', '&', '?', ')', ']', '}'];
const OPENERS: [char; 9] = [',', ';', '&', '?', '(', '[', '{', '=', ':'];

/// A compiled pattern.
#[derive(Debug)]
pub struct Pattern {
    items: Vec<Item>,
    dialect: Dialect,
}

/// The kind of lines that a pattern is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// The statements of PostgreSQL.
    Sql,
    /// The answers of PostgreSQL.
    Rows,
    /// The answers of Redis.
    Reply,
    /// HTTP, the commands of Redis, and logs.
    Plain,
}

impl Dialect {
    /// The word for no value, if lines always have quotes around a text that is spelled like it.
    fn null_word(self) -> Option<&'static str> {
        match self {
            Self::Sql | Self::Rows => Some("null"),
            Self::Reply => Some("nil"),
            Self::Plain => None,
        }
    }
}

/// Where the reading of a pattern is.
struct Reading {
    /// Whether a space or a quote has come last, or nothing.
    is_apart: bool,
    /// The quote that is open.
    quote: Option<char>,
}

#[derive(Debug)]
struct Item {
    kind: ItemKind,
    /// Whether a word of the line has to begin here. `None` where the pattern does not tell.
    begins_word: Option<bool>,
    /// The word for no value that begins here.
    null: Option<NullWord>,
}

/// `NULL` or `nil` in a pattern.
#[derive(Clone, Copy, Debug)]
struct NullWord {
    length: usize,
    is_quoted: bool,
}

impl NullWord {
    /// Whether the line has a text at a letter where the pattern has no value, or the reverse.
    fn conflicts(self, line: &Line, at: usize) -> bool {
        let end = at + self.length;
        if !self.is_quoted {
            return line.strings_at(at).any(|it| it.letters.end == end);
        }
        line.letters.get(end).is_none_or(|next| next.is_apart || CLOSERS.contains(&next.sign))
            && !line.strings.iter().any(|it| it.letters.contains(&at))
    }
}

#[derive(Debug, PartialEq, Eq)]
enum ItemKind {
    /// In any case.
    Letter(char),
    /// A letter between quotes.
    Exact(char),
    Any,
    Hole(Hole),
}

/// What a hole matches.
#[derive(Clone, Copy, Debug)]
pub enum Found<'l> {
    /// The value of a string in quotes.
    Quoted(&'l str),
    /// Text without quotes around it.
    Bare(&'l str),
}

impl<'l> Found<'l> {
    /// The text, without its quotes.
    pub fn text(self) -> &'l str {
        let (Self::Quoted(text) | Self::Bare(text)) = self;
        text
    }
}

/// Why a line does not match a pattern.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// It would, without some words at its end.
    FurtherWords,
    /// It differs in another way.
    OtherForm,
}

/// The holes of a pattern, each with the value that it has matched.
pub type Captures<'p, 'l> = Vec<(&'p Hole, Found<'l>)>;

impl Pattern {
    /// Compiles the text of a rule.
    pub fn new(template: &[Piece], dialect: Dialect) -> Self {
        let mut pattern = Self { items: Vec::new(), dialect };
        let reading = &mut Reading { is_apart: true, quote: None };
        for piece in template {
            match piece {
                Piece::Hole(hole) => pattern.push_wildcard(ItemKind::Hole(hole.clone()), reading),
                Piece::Text(text) => {
                    for (position, words) in text.split("...").enumerate() {
                        if position > 0 {
                            pattern.push_wildcard(ItemKind::Any, reading);
                        }
                        pattern.push_words(words, reading);
                    }
                }
            }
        }

        // Any line can contain JSON.
        pattern.mark_nulls("null", false);
        if let Some(word) = dialect.null_word() {
            pattern.mark_nulls(word, false);
            pattern.mark_nulls(word, true);
        }
        pattern
    }

    /// Marks where the pattern has a word for no value: alone in quotes, or outside quotes.
    fn mark_nulls(&mut self, word: &str, is_quoted: bool) {
        let spells = |item: &Item, wanted: char| match item.kind {
            ItemKind::Letter(sign) => !is_quoted && sign.eq_ignore_ascii_case(&wanted),
            ItemKind::Exact(sign) => is_quoted && sign.eq_ignore_ascii_case(&wanted),
            ItemKind::Any | ItemKind::Hole(_) => false,
        };
        let is_exact = |item: &Item| matches!(item.kind, ItemKind::Exact(_));
        for end in word.len()..=self.items.len() {
            let start = end - word.len();
            let is_word = self.items[start].begins_word == Some(true)
                && self.items[start..end].iter().zip(word.chars()).all(|(item, sign)| spells(item, sign));
            let has_more_text =
                self.items[..start].last().is_some_and(is_exact) || self.items.get(end).is_some_and(is_exact);
            if is_word && !(is_quoted && has_more_text) {
                self.items[start].null = Some(NullWord { length: word.len(), is_quoted });
            }
        }
    }

    fn push_wildcard(&mut self, kind: ItemKind, reading: &mut Reading) {
        self.items.push(Item {
            kind,
            begins_word: std::mem::take(&mut reading.is_apart).then_some(true),
            null: None,
        });
    }

    fn push_words(&mut self, words: &str, reading: &mut Reading) {
        let mut end = 0;
        for letter in letters(words) {
            reading.pass(&words[end..letter.at]);
            end = letter.at;
            let touches_wildcard = letter.at == 0 && !reading.is_apart;
            let is_known = is_word_sign(letter.sign) && !touches_wildcard;
            let kind = if reading.quote.is_some() {
                ItemKind::Exact(letter.sign)
            } else {
                ItemKind::Letter(letter.sign)
            };
            self.items.push(Item { kind, begins_word: is_known.then_some(letter.begins_word), null: None });
        }
        reading.pass(&words[end..]);
        reading.is_apart = words.chars().next_back().map_or(reading.is_apart, is_gap);
    }

    /// Whether the line has this form, whatever its values are.
    pub fn reads(&self, line: &Line) -> bool {
        self.captures(line, &|_, _| true).is_some()
    }

    /// The first way to match the line in which each hole `accepts` its value.
    pub fn captures<'p, 'l>(
        &'p self,
        line: &'l Line,
        accepts: &dyn Fn(&Hole, Found<'_>) -> bool,
    ) -> Option<Captures<'p, 'l>> {
        self.search(line, accepts).ok().map(|search| search.captures)
    }

    /// The first way to match the line, whatever its values are.
    ///
    /// # Errors
    /// How the line differs.
    pub fn fit<'p, 'l>(&'p self, line: &'l Line) -> Result<Captures<'p, 'l>, Mismatch> {
        self.search(line, &|_, _| true).map(|search| search.captures)
    }

    /// The bytes that `...` skips, in a line that has this form.
    pub fn skipped(&self, line: &Line) -> Option<Vec<Range<usize>>> {
        let mut parts = Vec::new();
        for letters in self.search(line, &|_, _| true).ok()?.skipped.into_iter().filter(|it| !it.is_empty()) {
            let start = line.letters[letters.start].at;
            parts.push(start..start + line.slice(letters).len());
        }
        Some(parts)
    }

    fn search<'p, 'l, 'a>(
        &'p self,
        line: &'l Line,
        accepts: &'a dyn Fn(&Hole, Found<'_>) -> bool,
    ) -> Result<Search<'p, 'l, 'a>, Mismatch> {
        let mut search = Search {
            items: &self.items,
            line,
            joints: if self.dialect == Dialect::Sql { line.joints() } else { &[] },
            accepts,
            captures: Vec::new(),
            skipped: Vec::new(),
            mismatch: Mismatch::OtherForm,
            failed: FxHashSet::default(),
            hopeless_from: vec![line.letters.len() + 1; self.items.len()],
        };
        if search.matches(0, 0) { Ok(search) } else { Err(search.mismatch) }
    }
}

/// Whether two characters differ at most in case.
fn is_same_letter(one: char, other: char) -> bool {
    if one.is_ascii() && other.is_ascii() {
        return one.eq_ignore_ascii_case(&other);
    }
    one.to_lowercase().eq(other.to_lowercase())
}

impl Reading {
    fn pass(&mut self, text: &str) {
        for quote in text.chars().filter(|sign| matches!(sign, '\'' | '"')) {
            self.quote = self.quote.map_or(Some(quote), |open| (open != quote).then_some(open));
        }
    }
}

/// Backtracking that tries nothing twice.
struct Search<'p, 'l, 'a> {
    items: &'p [Item],
    line: &'l Line,
    /// Empty unless the line is SQL.
    joints: &'l [Option<Joint>],
    accepts: &'a dyn Fn(&Hole, Found<'_>) -> bool,
    captures: Captures<'p, 'l>,
    /// The letters of each `...`, once the line has matched.
    skipped: Vec<Range<usize>>,
    /// What to say if the line does not match.
    mismatch: Mismatch,
    /// Holes, and letters at which they have led to no match.
    failed: FxHashSet<(usize, usize)>,
    /// For each `...`, the letter from which on it leads to no match.
    hopeless_from: Vec<usize>,
}

impl<'p, 'l> Search<'p, 'l, '_> {
    /// Whether the items from `item` on match the letters from `at` on.
    fn matches(&mut self, mut item: usize, mut at: usize) -> bool {
        while let Some(Item { kind, begins_word, null }) = self.items.get(item) {
            if self.line.after_prefix(at).is_some_and(|after| self.matches(item, after)) {
                return true;
            }

            let letter = self.line.letters.get(at);
            if begins_word.is_some_and(|wanted| wanted != letter.is_none_or(|letter| letter.begins_word))
                && !self.ignores_spacing(item, at)
            {
                return false;
            }
            match kind {
                ItemKind::Any => return self.skips(item, at),
                ItemKind::Hole(hole) => return self.fills(hole, item, at),
                ItemKind::Letter(sign) if letter.is_some_and(|it| is_same_letter(it.sign, *sign)) => {}
                ItemKind::Exact(sign) if letter.is_some_and(|it| it.sign == *sign) => {}
                ItemKind::Letter(_) | ItemKind::Exact(_) => return false,
            }
            if null.is_some_and(|null| null.conflicts(self.line, at)) {
                return false;
            }
            item += 1;
            at += 1;
        }

        let Some(next) = self.line.letters.get(at) else { return true };
        if next.is_apart || CLOSERS.contains(&next.sign) {
            self.mismatch = Mismatch::FurtherWords;
        }
        false
    }

    fn joint(&self, at: usize) -> Option<Joint> {
        self.joints.get(at).copied().flatten()
    }

    /// Whether an item can begin at a letter with or without a space before it.
    fn ignores_spacing(&self, item: usize, at: usize) -> bool {
        self.joint(at).is_some_and(|joint| match joint {
            Joint::Operator => true,
            // No wildcard takes the sign away from a number.
            Joint::Sign => self.items[..item].last().is_some_and(|it| it.kind == ItemKind::Letter('-')),
        })
    }

    /// A quick test that an item does not already fail at its first letter.
    fn may_begin(&self, item: usize, at: usize) -> bool {
        match (self.items.get(item).map(|it| &it.kind), self.line.letters.get(at)) {
            (None, letter) => letter.is_none(),
            (Some(ItemKind::Letter(sign)), Some(letter)) => {
                is_same_letter(letter.sign, *sign) || self.line.after_prefix(at).is_some()
            }
            _ => true,
        }
    }

    /// Matches `...`, which never skips the sign of a number without its digits.
    fn skips(&mut self, item: usize, at: usize) -> bool {
        let found = (at..self.hopeless_from[item]).find(|end| {
            self.may_begin(item + 1, *end)
                && (*end == at || self.joint(*end) != Some(Joint::Sign))
                && self.matches(item + 1, *end)
        });
        self.hopeless_from[item] = self.hopeless_from[item].min(at);
        self.skipped.extend(found.map(|end| at..end));
        found.is_some()
    }

    fn fills(&mut self, hole: &'p Hole, item: usize, at: usize) -> bool {
        if !self.failed.insert((item, at)) {
            return false;
        }
        for (end, value) in self.values(item, at) {
            self.captures.push((hole, value));
            if (self.accepts)(hole, value) && self.matches(item + 1, end) {
                return true;
            }
            self.captures.pop();
        }
        false
    }

    /// The end of a value with brackets at a letter, such as `[1, 2]` or `Row("a", 1)`.
    fn bracketed_end(&self, at: usize) -> Option<usize> {
        let letters = &self.line.letters;
        let is_in_name = |position: &usize| {
            let letter = letters[*position];
            (letter.sign.is_alphanumeric() || letter.sign == '_') && (*position == at || !letter.is_apart)
        };
        let open = (at..letters.len().min(at + VALUE_MAX)).find(|position| !is_in_name(position))?;
        self.line.after_brackets(open, VALUE_MAX).filter(|_| open == at || !letters[open].is_apart)
    }

    /// The values that a hole can take at a letter, each with the letter after it.
    fn values(&self, item: usize, at: usize) -> Vec<(usize, Found<'l>)> {
        let line = self.line;
        let letters = &line.letters;
        let mut values: Vec<(usize, Found<'l>)> =
            line.strings_at(at).map(|it| (it.letters.end, Found::Quoted(&it.content))).collect();
        let strings_here = values.len();

        let is_at_operator = |at: usize| self.joint(at) == Some(Joint::Operator);
        let is_any = |item: Option<usize>| {
            item.and_then(|item| self.items.get(item)).is_some_and(|it| it.kind == ItemKind::Any)
        };
        let must_close = is_any(Some(item + 1));
        let is_inside = letters.get(at).is_none_or(|letter| {
            !letter.is_apart && !is_at_operator(at) && !OPENERS.contains(&letters[at - 1].sign)
        });
        if must_close && !values.is_empty() || is_any(item.checked_sub(1)) && is_inside {
            return values;
        }

        if let Some(end) = self.bracketed_end(at).filter(|end| values.iter().all(|it| it.0 != *end))
            && (!must_close || letters.get(end).is_none_or(|it| it.is_apart || CLOSERS.contains(&it.sign)))
        {
            values.push((end, Found::Bare(line.slice(at..end))));
        }

        // A generated value can be an expression, such as `1700000000+60`.
        let is_generated = matches!(self.items[item].kind, ItemKind::Hole(Hole::Generated(..)));
        for end in at + 1..=letters.len().min(at + VALUE_MAX) {
            // `n {change}` finds -1 in `n -1`.
            let is_sign = end == at + 1 && matches!(letters[at].sign, '+' | '-');
            let next = letters
                .get(end)
                .filter(|next| !next.is_apart && (is_sign || is_generated || !is_at_operator(end)));
            let is_string = values[..strings_here].iter().any(|(known, _)| *known == end);
            if !is_string && (!must_close || next.is_none_or(|next| CLOSERS.contains(&next.sign))) {
                values.push((end, Found::Bare(self.line.slice(at..end))));
            }
            if next.is_none() {
                break;
            }
        }
        values
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{as_value, quoted};
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    fn pattern(text: &str) -> Pattern {
        pattern_in(Dialect::Plain, text)
    }

    /// `%` is a hole.
    fn pattern_in(dialect: Dialect, text: &str) -> Pattern {
        let pieces =
            text.split('%').flat_map(|text| [Piece::Hole(Hole::Index), Piece::Text(text.to_owned())]);
        Pattern::new(&pieces.skip(1).collect::<Vec<_>>(), dialect)
    }

    fn has(text: &str, line: &str, value: &str) -> bool {
        pattern(text).captures(&Line::new(line.to_owned()), &|_, found| found.text() == value).is_some()
    }

    fn sql_has(text: &str, sql: &str, value: &str) -> bool {
        let line = Line::new(crate::sql::statements(sql, &[]).concat());
        pattern_in(Dialect::Sql, text).captures(&line, &|_, found| found.text() == value).is_some()
    }

    /// A text with and without a space at each `~`.
    fn spacings(text: &str) -> Vec<String> {
        let Some((first, rest)) = text.split_once('~') else { return vec![text.to_owned()] };
        spacings(rest).iter().flat_map(|rest| [format!("{first}{rest}"), format!("{first} {rest}")]).collect()
    }

    #[test]
    fn the_spacing_of_sql_does_not_matter() {
        for (text, sql, value, expected) in [
            ("n~=~n~-~1", "n~=~n~-~1", "", true),
            ("n~-~%", "n~-~1", "1", true),
            ("n~-~%", "n~- -~1", "-1", true),
            ("n~=~-~1", "n~=~-~1", "", true),
            ("n~=~%", "n~=~-~1", "-1", true),
            ("SELECT %", "SELECT~-~1", "-1", true),
            ("... %", "a~>=~1", "1", true),
            ("% ...", "1~||~y", "1", true),
            ("a~->>~%", "a~->>~'k'", "k", true),
            ("... 1", "n~=~-~1", "", false),
            ("... %", "n~=~-~1", "1", false),
            ("... %", "n~-1", "1", false),
            ("... %", "n~-1", "-1", true),
            ("... %", "n~- 1", "1", true),
            ("n = % ...", "n~=~1~+~n", "1", true),
            ("n = %", "n~=~n~-~1", "n-1", false),
            ("a = 'x - y'", "a~=~'x-y'", "", false),
            ("a = % ...", "a~=~'2000-01-02'", "2000", false),
            ("a = 2000-01-%", "a~=~'2000-01-02'", "02", true),
            ("a = ARRAY%", "a~=~ARRAY[1,-2]", "[1,-2]", true),
            ("LISTEN user:%", "LISTEN~\"user:0b-7e\"", "0b-7e", true),
        ] {
            for text in spacings(text) {
                for sql in spacings(sql) {
                    assert_eq!(sql_has(&text, &sql, value), expected, "{text} on {sql}");
                }
            }
        }
    }

    #[test]
    fn a_negated_parameter_keeps_its_sign() {
        let line = Line::new("n = - 1".to_owned());
        assert!(!pattern_in(Dialect::Sql, "... 1").reads(&line));
    }

    #[test]
    fn quoted_text_is_a_value() {
        for (dialect, text, line, expected) in [
            (Dialect::Reply, "nil", "'nil'", false),
            (Dialect::Reply, "'nil'", "nil", false),
            (Dialect::Reply, "[nil, 'nil', 'a:nil']", "[nil, 'nil', a:nil]", true),
            (Dialect::Rows, "(a = NULL)", "(a = 'null')", false),
            (Dialect::Rows, "... b: null ...", r#"(a = '{"b": null}')"#, true),
            (Dialect::Sql, "a = 'NULL'", "a = NULL", false),
            (Dialect::Plain, "200 {a: null}", r#"200 {"a": "null"}"#, false),
            (Dialect::Plain, "SET k nil", "SET k 'nil'", true),
        ] {
            assert_eq!(
                pattern_in(dialect, text).reads(&Line::new(line.to_owned())),
                expected,
                "{text} on {line}"
            );
        }
    }

    #[test]
    fn words_match_in_any_case_and_spacing() {
        for (text, line, expected) in [
            ("SELECT ... FROM users ...", "select a, b from \"users\"", true),
            ("SELECT ... FROM users ...", "SELECT a FROM users_old", false),
            ("SELECT ... FROM users", "SELECT a FROM users WHERE b", false),
            ("SELECT 1 ...", "SELECT 10 (a = 1)", false),
            ("a=1", "a = 1", true),
            ("ab", "a b", false),
            ("... n = 5 ...", "n = 5.5", false),
            ("... 5", "-5", false),
            ("... key: ...", "idempotency-key: 1", false),
            ("GET user_...", "GET user_17", true),
            ("...", "", true),
            ("SET a = 'paid'", "set A = 'paid'", true),
            ("SET a = 'paid'", "SET a = 'PAID'", false),
        ] {
            assert_eq!(pattern(text).reads(&Line::new(line.to_owned())), expected, "{text} on {line}");
        }
    }

    #[test]
    fn a_hole_takes_a_whole_value() {
        assert!(has("name = % ...", "name = 'a b' AND c", "a b"));
        assert!(!has("name = % ...", "name = 'a b' AND c", "a"));
        assert!(!has("at = % ...", "at = 10:30", "10"));
        assert!(!has("... % EX", "SET a@b EX", "b"));
        assert!(has("ids: % ...", r#"ids: ["a b", "]"], n: [2]"#, r#"["a b", "]"]"#));
        assert!(has("GET lock_%", "GET lock_7", "7"));
        assert!(has("GET 'user:%:name'", "GET user:7:name", "7"));
        assert!(has("(name = %)", "(name = '')", ""));
        assert!(has("... id: % ...", r#"'{"id": "it''s \"x\"", "n": 1}'"#, "it's \"x\""));
    }

    #[test]
    fn skipped_parts_leave_out_what_the_pattern_is_about() {
        let line = Line::new("SELECT 1 (é = 1, is_closed = 'f', n = 1)".to_owned());
        let parts = pattern("SELECT 1 (... is_closed = % ...)").skipped(&line).unwrap();
        assert_eq!(Vec::from_iter(parts.into_iter().map(|part| &line.text[part])), [", n = 1", "é = 1,"]);
    }

    #[test]
    fn many_wildcards_take_no_long_time() {
        let line = Line::new("a ".repeat(20_000));
        assert!(!pattern("... a ... a ... % ... a ... b").reads(&line));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn any_text_is_found_again_as_a_value(text in r#"[a-c1 '",;.(){}\\é]{0,8}"#) {
            let in_sql = format!("SELECT a WHERE name = {} AND b = 'x'", quoted(&text));
            prop_assert!(has("SELECT ... name = % AND ...", &in_sql, &text));
            let in_redis = format!("SET {} 1", as_value(&text));
            prop_assert!(has("SET % 1", &in_redis, &text));
        }
    }
}
