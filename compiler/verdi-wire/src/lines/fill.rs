//! Writes values into commands, queries and requests, so that they stay values.
//!
//! A text is first taken apart with a mark in place of each value. Only then does each mark get its value, in
//! the notation of its place.

use percent_encoding::{AsciiSet, CONTROLS, NON_ALPHANUMERIC, utf8_percent_encode};
use postgres_protocol::escape::{escape_identifier, escape_literal};
use serde_json::Value as Json;
use std::collections::VecDeque;
use std::ops::Range;
use verdi_hir::hir::{Hole, Piece};
use verdi_lines::sql::{self, Token};
use verdi_lines::term::Term;
use verdi_lines::{MARK, open_quote};

/// What is escaped in a value of a path or form.
const IN_VALUES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// A text with its values.
#[derive(Clone, Debug)]
pub(crate) struct Filled {
    text: String,
    values: Values,
}

/// Stands for a value in the default of a variable that is set. Unicode gives this code no character.
const SKIPPED: char = '\u{fffe}';

/// The values that have not been written yet.
#[derive(Clone, Debug)]
struct Values(VecDeque<Term>);

/// An HTTP request or response.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Message {
    /// The method and the target, or the status.
    pub(crate) head: String,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: String,
    /// The type of the body, unless the headers name one.
    pub(crate) content_type: &'static str,
}

impl Values {
    /// Replaces the marks of a part. `write` gets each value, and the text of the part before it.
    fn put(&mut self, part: &str, mut write: impl FnMut(&Term, &str) -> String) -> String {
        let mut out = String::new();
        for (at, sign) in part.char_indices() {
            match self.0.pop_front_if(|_| sign == MARK || sign == SKIPPED) {
                Some(_) if sign == SKIPPED => {}
                Some(value) => out.push_str(&write(&value, &part[..at])),
                None => out.push(sign),
            }
        }
        out
    }

    fn put_text(&mut self, part: &str) -> String {
        self.put(part, |value, _| value.text())
    }

    fn put_encoded(&mut self, part: &str) -> String {
        self.put(part, |value, _| utf8_percent_encode(&value.text(), IN_VALUES).to_string())
    }

    fn put_json(&mut self, part: &str) -> String {
        self.put(part, |value, before| match open_quote(before, &['"']) {
            None => json(value).to_string(),
            Some(_) => {
                let string = Json::from(value.text()).to_string();
                string[1..string.len() - 1].to_owned()
            }
        })
    }

    /// Returns an HTTP body and its content type. The text of the rule decides how values are written,
    /// together with the type that it has `declared`, in lower case. The values themselves never do.
    fn put_body(&mut self, part: &str, declared: Option<&str>) -> (String, &'static str) {
        const JSON: &str = "application/json";
        if is_json(part) || declared.is_some_and(|kind| kind.contains("json")) {
            return (self.put_json(part), JSON);
        }
        let has_field = part.split_once('=').is_some_and(|(name, _)| !name.contains([' ', '<']));
        if declared.map_or(has_field, |kind| kind.contains("urlencoded")) {
            return (self.put_encoded(part), "application/x-www-form-urlencoded");
        }

        let body = self.put(part, |value, _| match value.present() {
            _ if part.starts_with('<') => escape_markup(&value.text()),
            Some(Term::List(_) | Term::Set(_) | Term::Map(_)) => json(value).to_string(),
            _ => value.text(),
        });
        let is_valid_json = serde_json::from_str::<Json>(&body).is_ok();
        (body, if is_valid_json { JSON } else { "text/plain; charset=utf-8" })
    }

    fn put_lua(&mut self, script: &str) -> String {
        self.put(script, |value, before| {
            let escaped: String = value.text().bytes().map(|byte| format!("\\{byte:03}")).collect();
            match value.present() {
                _ if open_quote(before, &['"', '\'']).is_some() => escaped,
                None => "nil".to_owned(),
                Some(plain @ (Term::Int(_) | Term::Bool(_))) => format!("({plain})"),
                Some(_) => format!("'{escaped}'"),
            }
        })
    }

    fn put_sql(&mut self, text: &str) -> String {
        let written = |token: Token| match token {
            Token::Space => " ".to_owned(),
            Token::Comment(comment) => self.put(&comment, |_, _| String::new()),
            Token::Sign(sign) => sign.to_string(),
            Token::Name(name) => escape_identifier(&self.put_text(&name)),
            Token::Text(text) => escape_literal(&self.put_text(&text)),
            Token::Body(code) => escape_literal(&self.put_sql(&code)),
            Token::Parameter(number) => format!("${number}"),
            Token::Cast => "::".to_owned(),
            // A mark is a letter in SQL, like every character outside ASCII.
            Token::Word(word) => self.put(&word, |value, _| match value.present() {
                None => "NULL".to_owned(),
                Some(Term::Int(number)) if *number < 0 => format!("({number})"),
                Some(plain @ (Term::Int(_) | Term::Bool(_))) => plain.text(),
                Some(other) => escape_literal(&other.text()),
            }),
        };
        if text.contains(MARK) {
            sql::tokens(text).into_iter().map(written).collect()
        } else {
            text.to_owned()
        }
    }
}

impl Filled {
    pub(crate) fn new(template: &[Piece], mut value_of: impl FnMut(&Hole) -> Term) -> Self {
        let mut filled = Self { text: String::new(), values: Values(VecDeque::new()) };
        for piece in template {
            match piece {
                Piece::Text(text) => filled.text.extend(text.chars().filter(|sign| *sign != MARK)),
                Piece::Hole(hole) => {
                    filled.text.push(MARK);
                    filled.values.0.push_back(value_of(hole));
                }
            }
        }
        filled
    }

    /// The text with its values as they are.
    pub(crate) fn plain(&self) -> String {
        self.values.clone().put_text(&self.text)
    }

    /// Like [`Self::plain`], for reports: the headers of a request may be secret.
    pub(crate) fn without_headers(&self) -> String {
        self.values.clone().put_text(split_headers(&self.text).0)
    }

    /// Like [`Self::plain`], with `$NAME` replaced if that variable is set. Values are not searched for these.
    pub(crate) fn expanded(&self) -> String {
        self.values.clone().put_text(&with_variables(&self.text).0)
    }

    /// A command for the shell, and the variables of the environment in which it finds its values.
    pub(crate) fn command(&self) -> (String, Vec<(String, String)>) {
        let mut variables = Vec::new();
        let command = self.values.clone().put(&self.text, |value, before| {
            let text = value.text();
            if !text.is_empty()
                && text.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | ':' | '-' | '_'))
            {
                return text;
            }
            let name = format!("VERDI_VALUE_{}", variables.len());
            let reference = match open_quote(before, &['"', '\'']) {
                None => format!("\"${{{name}}}\""),
                Some('"') => format!("${{{name}}}"),
                Some(_) => format!("'\"${{{name}}}\"'"),
            };
            variables.push((name, text));
            reference
        });
        (command, variables)
    }

    pub(crate) fn sql(&self) -> String {
        self.values.clone().put_sql(&self.text)
    }

    /// The arguments of a command for Redis, which is written as for `redis-cli`.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let mut words = Vec::new();
        let mut word: Option<String> = None;
        let mut quote = None;
        let mut signs = self.text.chars();
        while let Some(sign) = signs.next() {
            match (quote, sign) {
                (None, _) if sign.is_whitespace() => words.extend(word.take()),
                (None, '"' | '\'') if word.is_none() => (quote, word) = (Some(sign), Some(String::new())),
                (Some(open), _) if open == sign => quote = None,
                (Some('"'), '\\') => word.get_or_insert_default().extend(signs.next()),
                _ => word.get_or_insert_default().push(sign),
            }
        }
        let mut values = self.values.clone();
        words.extend(word);
        let has_script = words
            .first()
            .is_some_and(|command| ["EVAL", "EVAL_RO"].contains(&command.to_uppercase().as_str()));
        let argument = |(at, word): (usize, &String)| {
            if has_script && at == 1 { values.put_lua(word) } else { values.put_text(word) }
        };
        words.iter().enumerate().map(argument).collect()
    }

    /// The text with a value for each `${NAME}` that is set or has a default.
    fn with_environment(&self) -> Self {
        let mut filled = self.clone();
        for (place, _) in braced_variables(&self.text).into_iter().rev() {
            let (value, unset) = with_variables(&self.text[place.clone()]);
            if unset.is_empty() {
                // JSON is to have a number if there are no quotes.
                let number = value.parse().ok().filter(|number: &i64| number.to_string() == value);
                let earlier = self.text[..place.start].matches(MARK).count();
                filled.values.0.insert(earlier, number.map_or(Term::Str(value), Term::Int));
                filled.text.replace_range(place, MARK.encode_utf8(&mut [0; 4]));
            }
        }
        filled
    }

    /// The name of each `$NAME` and `${NAME}`.
    pub(crate) fn variables(&self) -> impl Iterator<Item = &str> {
        let is_end = |sign: char| !sign.is_ascii_alphanumeric() && sign != '_';
        let names = self.text.split('$').skip(1).map(|rest| rest.trim_start_matches('{'));
        names.filter_map(move |rest| rest.split(is_end).next()).filter(|name| !name.is_empty())
    }

    /// The first `${NAME}` that is not set, and has no default.
    pub(crate) fn unset_variable(&self) -> Option<&str> {
        let is_unset = |place: &Range<usize>| !with_variables(&self.text[place.clone()]).1.is_empty();
        braced_variables(&self.text).into_iter().find(|(place, _)| is_unset(place)).map(|(_, name)| name)
    }

    /// `POST /path body name: value;` if `head_words` is 2, or `200 body name: value;` if it is 1. Headers can
    /// take their secrets from the environment, and so can all parts with `${NAME}`.
    pub(crate) fn message(&self, head_words: usize) -> Message {
        const IN_TARGETS: &AsciiSet = &CONTROLS.add(b'"');
        let Self { text, mut values } = self.with_environment();
        let mut words = text.splitn(head_words + 1, ' ');
        let head = values.put_encoded(&words.by_ref().take(head_words).collect::<Vec<_>>().join(" "));
        let (body, headers) = split_headers(words.next().unwrap_or_default().trim());

        let declared = headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
        let declared = declared.map(|(_, kind)| kind.to_lowercase());
        let (body, content_type) = values.put_body(body, declared.as_deref());

        let header = |(name, value): (&str, &str)| {
            (
                name.to_owned(),
                values.put_text(&with_variables(value).0).replace(|c: char| c.is_ascii_control(), " "),
            )
        };
        Message {
            head: utf8_percent_encode(&head, IN_TARGETS).to_string(),
            body,
            content_type,
            headers: headers.into_iter().map(header).collect(),
        }
    }
}

/// Each `${NAME}` and `${NAME:-default}` whose name begins with a capital, with that name.
fn braced_variables(text: &str) -> Vec<(Range<usize>, &str)> {
    let mut found = Vec::new();
    for (start, opening) in text.match_indices("${") {
        let Some((inside, _)) = text[start + opening.len()..].split_once('}') else { break };
        let name = inside.split(":-").next().unwrap_or_default();
        let is_name = name.starts_with(|sign: char| sign.is_ascii_uppercase())
            && name.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_');
        if is_name && !inside.contains([MARK, '$']) {
            found.push((start..start + "${}".len() + inside.len(), name));
        }
    }
    found
}

pub(crate) fn is_json(body: &str) -> bool {
    body.starts_with(['{', '[', '"'])
}

/// A text for XML or HTML.
fn escape_markup(text: &str) -> String {
    let entities = [('&', "&amp;"), ('<', "&lt;"), ('>', "&gt;"), ('"', "&quot;"), ('\'', "&#39;")];
    entities.into_iter().fold(text.to_owned(), |text, (sign, entity)| text.replace(sign, entity))
}

fn json(value: &Term) -> Json {
    match value.present() {
        None => Json::Null,
        Some(Term::Bool(it)) => (*it).into(),
        Some(Term::Int(it)) => (*it).into(),
        Some(Term::List(items) | Term::Set(items)) => items.iter().map(json).collect(),
        Some(Term::Map(entries)) => entries.iter().map(|(key, value)| (key.text(), json(value))).collect(),
        Some(other) => other.text().into(),
    }
}

/// A body, and the headers that follow it as `name: value;`.
fn split_headers(text: &str) -> (&str, Vec<(&str, &str)>) {
    let name_at = |at: usize| {
        let name = text[at..].split_once(": ")?.0;
        (!name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_')))
            .then_some(name)
    };
    let words = std::iter::once(0).chain(text.match_indices(' ').map(|(at, _)| at + 1));
    let mut named = words.filter(|at| name_at(*at).is_some() && text.ends_with(';'));
    let Some(first) = named.find(|at| open_quote(&text[..*at], &['"']).is_none()) else {
        return (text, Vec::new());
    };
    let mut starts = vec![first];
    starts.extend(named.filter(|at| text[..*at].ends_with("; ")));
    starts.push(text.len());
    let headers = starts
        .windows(2)
        .filter_map(|pair| text[pair[0]..pair[1]].trim_end().strip_suffix(';')?.split_once(": "));
    (text[..first].trim_end(), headers.collect())
}

/// A text with `$NAME`, `${NAME}` and `${NAME:-default}` replaced from the environment, and the names that
/// are not set. These stay.
pub(crate) fn with_variables(text: &str) -> (String, Vec<&str>) {
    with_escaped_variables(text, str::to_owned)
}

/// Like [`with_variables`], for the user and password of a URL.
pub(crate) fn with_encoded_variables(text: &str) -> (String, Vec<&str>) {
    with_escaped_variables(text, |value| utf8_percent_encode(value, IN_VALUES).to_string())
}

fn with_escaped_variables(text: &str, escape: fn(&str) -> String) -> (String, Vec<&str>) {
    let mut parts = text.split('$');
    let mut out = parts.next().unwrap_or_default().to_owned();
    let mut unset = Vec::new();
    for part in parts {
        let braced = part.strip_prefix('{').and_then(|rest| rest.split_once('}'));
        let end = part.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(part.len());
        let (name, rest) = braced.unwrap_or_else(|| part.split_at(end));
        let (name, default) = name.split_once(":-").map_or((name, None), |(name, it)| (name, Some(it)));
        let value = std::env::var(name).ok().filter(|value| default.is_none() || !value.is_empty());
        match (value, default) {
            // The default may have values, whose marks must stay in step with them.
            (Some(value), _) => {
                let skipped = default.unwrap_or_default().matches(MARK).map(|_| SKIPPED);
                out += &escape(&value);
                out.extend(skipped);
                out += rest;
            }
            (None, Some(default)) => out.extend([default, rest]),
            (None, None) => {
                unset.extend(Some(name).filter(|name| !name.is_empty()));
                out.extend(["$", part]);
            }
        }
    }
    (out, unset)
}

#[cfg(test)]
mod tests {
    use super::*;

    const AWKWARD: &str = "a' \"b\"; $(exit 1) `c` \\ & d=1\r\nx: y";

    /// `%` is a hole for [`AWKWARD`].
    fn filled(text: &str) -> Filled {
        let pieces =
            text.split('%').flat_map(|text| [Piece::Hole(Hole::Index), Piece::Text(text.to_owned())]);
        Filled::new(&pieces.skip(1).collect::<Vec<_>>(), |_| Term::Str(AWKWARD.to_owned()))
    }

    #[test]
    fn the_shell_gets_a_value_as_one_word_in_any_quotes() {
        let (command, variables) = filled("printf \"$FORMAT\" % \"<%>\" '<%>'").command();
        let mut shell = std::process::Command::new("sh");
        let output = shell.args(["-c", &command]).envs(variables).env("FORMAT", "%s|").output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("{AWKWARD}|<{AWKWARD}>|<{AWKWARD}>|"));
    }

    #[test]
    fn a_variable_may_have_a_default_with_a_value() {
        assert_eq!(filled("${VERDI_NOT_SET:-<%>}!").expanded(), format!("<{AWKWARD}>!"));
        let path = std::env::var("PATH").unwrap();
        assert_eq!(filled("${PATH:-%} %").expanded(), format!("{path} {AWKWARD}"));
    }

    #[test]
    fn a_request_gets_a_variable_in_the_notation_of_its_place() {
        let request = filled(
            r#"POST /${NOT_SET:-a b}/% {"a": ${NOT_SET:-7}, "b": %, "c": "${PATH}", "$ref": "$PATH"}"#,
        );
        let Message { head, body, .. } = request.message(2);
        assert!(head.starts_with("POST /a%20b/a%27"), "{head}");
        let expected =
            serde_json::json!({ "a": 7, "b": AWKWARD, "c": std::env::var("PATH").unwrap(), "$ref": "$PATH" });
        assert_eq!(serde_json::from_str::<Json>(&body).unwrap(), expected);

        assert_eq!(request.unset_variable(), None);
        assert_eq!(filled("GET /${NOT_SET}").unset_variable(), Some("NOT_SET"));
    }

    #[test]
    fn sql_gets_a_value_as_a_string() {
        let strings: Vec<Token> = sql::tokens(&filled("SELECT %, '<%>'").sql())
            .into_iter()
            .filter(|it| *it != Token::Space)
            .collect();
        let expected = [Token::Text(AWKWARD.into()), Token::Sign(','), Token::Text(format!("<{AWKWARD}>"))];
        assert_eq!(strings[1..], expected);
    }

    #[test]
    fn redis_gets_a_value_as_one_argument() {
        assert_eq!(
            filled(r#"EVAL "return 'a \"b'" 1 k:% ''"#).arguments(),
            ["EVAL", "return 'a \"b'", "1", &format!("k:{AWKWARD}"), ""]
        );
    }

    #[test]
    fn a_value_in_a_comment_or_a_script_is_no_code() {
        let mut values = ["*/ a", "b"].into_iter().map(|text| Term::Str(text.to_owned()));
        let template = [
            Piece::Text("SELECT /* ".into()),
            Piece::Hole(Hole::Index),
            Piece::Text(" */ ".into()),
            Piece::Hole(Hole::Index),
        ];
        assert_eq!(Filled::new(&template, |_| values.next().unwrap()).sql(), "SELECT /*  */ 'b'");
        let script = &filled("EVAL \"return %, '%'\" 0").arguments()[1];
        assert!(script.starts_with("return '\\097\\039") && script.matches('\'').count() == 4, "{script}");
    }

    #[test]
    fn a_body_of_text_gets_a_value_as_it_is() {
        let text = filled("200 %").message(1);
        assert_eq!((text.body.as_str(), text.content_type), (AWKWARD, "text/plain; charset=utf-8"));
        assert_eq!(filled("200 a=% Content-Type: text/plain;").message(1).body, format!("a={AWKWARD}"));
        assert!(filled("200 <a b='%'/>").message(1).body.starts_with("<a b='a&#39; &quot;b"));

        let declared = filled("200 % content-type: application/json;").message(1);
        assert_eq!(serde_json::from_str::<String>(&declared.body).unwrap(), AWKWARD);
    }

    #[test]
    fn http_gets_a_value_in_the_notation_of_its_place() {
        let request = filled(r#"POST /a/% {"a": %, "b": "x: %;"} x-key: %; cookie: a=1; b=2;"#).message(2);
        assert_eq!(request.head.split(' ').count(), 2);
        let body: Json = serde_json::from_str(&request.body).unwrap();
        assert_eq!(body, serde_json::json!({ "a": AWKWARD, "b": format!("x: {AWKWARD};") }));
        let headers = [("x-key".into(), AWKWARD.replace("\r\n", "  ")), ("cookie".into(), "a=1; b=2".into())];
        assert_eq!(request.headers, headers);

        let form = filled("POST / a=%&b=1").message(2).body;
        let fields: Vec<_> = url::form_urlencoded::parse(form.as_bytes()).into_owned().collect();
        assert_eq!(fields, [("a".into(), AWKWARD.into()), ("b".into(), "1".into())]);
    }
}
