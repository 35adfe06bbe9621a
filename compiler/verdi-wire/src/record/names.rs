//! Names for generated values. A name belongs to the place where a value first appears, so the values of all
//! rounds get the same name there, and keep it wherever they appear later.
//!
//! These are heuristics: no verdict rests on them.

use super::tokens::{Class, Token, tokens};
use crate::lines::shape::verb;
use std::collections::BTreeMap;

/// A token of a recorded line.
#[derive(Clone, Debug)]
pub(super) struct Word {
    pub(super) text: String,
    pub(super) class: Class,
    pub(super) name: Option<(Name, Confidence)>,
    /// Whether a draft must not have its text.
    pub(super) is_secret: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Name {
    pub(super) text: String,
    /// Whether it names a time or a counter, which is an id only if a request shares it with another draft.
    pub(super) needs_reuse: bool,
}

/// How sure it is that a word is a generated value, and not an equal constant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Confidence {
    /// Only the number is equal.
    Possible,
    /// The number also stands where ids do.
    Likely,
    Certain,
}

/// Where a line was seen.
#[derive(Clone, Copy)]
pub(super) struct Context<'c> {
    /// Identifies the statement of the program, in all rounds.
    pub(super) place: &'c str,
    /// The line itself, or the request that it answers.
    pub(super) request: &'c str,
    pub(super) is_answer: bool,
    /// The request of the driver. Its values are not generated.
    pub(super) stimulus: &'c str,
}

#[derive(Default)]
pub(super) struct Names {
    /// The name of each origin: a place, a stem, and the number of earlier origins with that stem in the line.
    origins: BTreeMap<(String, String, usize), Name>,
    /// The names of each value, the latest last, each with its stem. Two sequences can give the same number.
    values: BTreeMap<String, Vec<(Name, String)>>,
}

impl Names {
    /// The words of a line. Lines must come in the order in which they were seen.
    pub(super) fn read(&mut self, line: &str, context: Context<'_>) -> Vec<Word> {
        let mut stems: Vec<String> = Vec::new();
        let mut words = Vec::new();
        for token in tokens(line) {
            let name = match self.new_value(&token, context) {
                Some((stem, needs_reuse)) => {
                    let earlier = stems.iter().filter(|known| **known == stem).count();
                    let name = self.name_origin(context.place, &stem, earlier, needs_reuse);
                    self.values.entry(token.text.to_owned()).or_default().push((name.clone(), stem.clone()));
                    stems.push(stem);
                    Some((name, Confidence::Certain))
                }
                None => self.known_value(&token, context),
            };
            words.push(Word { text: token.text.to_owned(), class: token.class, name, is_secret: false });
        }
        words
    }

    /// If a token has just been generated: the stem of its name, and [`Name::needs_reuse`].
    fn new_value(&self, token: &Token<'_>, context: Context<'_>) -> Option<(String, bool)> {
        let label = token.label().map(snake_case);
        let is_known = self.values.contains_key(token.text);
        match token.class {
            Class::Random | Class::Time if is_known || context.stimulus.contains(token.text) => None,
            Class::Random => {
                Some((label.filter(|it| is_safe_name(it)).unwrap_or_else(|| "token".into()), false))
            }
            Class::Time => {
                Some((label.filter(|it| is_safe_name(it)).unwrap_or_else(|| "stamp".into()), true))
            }
            Class::Number if context.is_answer => {
                let Some(label) = label else {
                    let is_count =
                        token.before.is_empty() && token.text != "0" && increments(context.request);
                    return is_count.then(|| ("number".to_owned(), true));
                };

                let is_echo = |sent: &Token<'_>| sent.text == token.text && sent.label() == token.label();
                let is_new = is_id(&label) && !tokens(context.request).iter().any(is_echo);
                let inserts = context.request.to_uppercase().contains("INSERT INTO ");
                let stem = match label.as_str() {
                    "nextval" => "id".to_owned(),
                    _ if !is_new => return None,
                    "id" if inserts => id_of_table(context.request)?,
                    _ if inserts || !is_known && verb(context.request) == "POST" => label,
                    _ => return None,
                };
                Some((stem, false))
            }
            _ => None,
        }
    }

    fn name_origin(&mut self, place: &str, stem: &str, earlier: usize, needs_reuse: bool) -> Name {
        let namesakes = self.origins.keys().filter(|(_, known, _)| known == stem).count();
        let text = if namesakes == 0 { stem.to_owned() } else { format!("{stem}{}", namesakes + 1) };
        let origin = (place.to_owned(), stem.to_owned(), earlier);
        self.origins.entry(origin).or_insert(Name { text, needs_reuse }).clone()
    }

    /// The name of a token that repeats a generated value.
    fn known_value(&self, token: &Token<'_>, context: Context<'_>) -> Option<(Name, Confidence)> {
        let known = self.values.get(token.text)?;
        let latest = known.last()?.0.clone();
        if token.class != Class::Number {
            return Some((latest, Confidence::Certain));
        }

        // `order_id = 7`, `orders WHERE id = 7` and `order:7` all say whose id the number is.
        let label = token.label().map(snake_case);
        let owner = match label.as_deref() {
            Some("id") => id_of_table(context.request),
            Some(label) if is_id(label) => Some(label.to_owned()),
            Some(label) => Some(id_of(label)),
            None if token.is_in_key() => {
                token.before.rsplit(|sign: char| !sign.is_alphanumeric()).nth(1).map(id_of)
            }
            None => None,
        };
        let is_owner =
            |stem: &str| owner.as_ref().is_some_and(|it| it.replace('_', "") == stem.replace('_', ""));
        if let Some((name, _)) = known.iter().rfind(|(_, stem)| is_owner(stem)) {
            return Some((name.clone(), Confidence::Certain));
        }

        match label.as_deref() {
            Some("id") if owner.is_none() => Some((latest, Confidence::Likely)),
            // Fixtures and new sequences both begin at 1.
            Some(label) if label.ends_with("_id") && token.text != "1" => Some((latest, Confidence::Likely)),
            Some(label) => is_id(label).then_some((latest, Confidence::Possible)),
            None if token.is_in_key() => Some((latest, Confidence::Likely)),
            // A status, a number of rows, or the length of a list.
            None if context.is_answer && !token.before.contains('[') => None,
            None => Some((latest, Confidence::Possible)),
        }
    }
}

/// Whether a command of Redis may answer with the next value of a counter.
fn increments(request: &str) -> bool {
    matches!(verb(request).as_str(), "INCR" | "INCRBY" | "HINCRBY" | "EVAL")
        && request.to_uppercase().contains("INCR")
}

/// `order_id` for a statement about the table `shop_orders`.
fn id_of_table(statement: &str) -> Option<String> {
    let is_before_table =
        |word: &str| ["INTO", "FROM", "UPDATE"].iter().any(|it| it.eq_ignore_ascii_case(word));
    statement.split([' ', '(']).skip_while(|word| !is_before_table(word)).nth(1).map(id_of)
}

fn id_of(things: &str) -> String {
    let things = snake_case(things);
    let last = things.rsplit('_').find(|part| part.starts_with(char::is_alphabetic)).unwrap_or("row");
    let singular = last.strip_suffix('s').filter(|rest| !rest.is_empty() && !rest.ends_with('s'));
    format!("{}_id", singular.unwrap_or(last))
}

fn is_id(label: &str) -> bool {
    label == "id" || label.ends_with("_id")
}

/// Whether a label is certainly no keyword of the language.
fn is_safe_name(label: &str) -> bool {
    label.contains('_')
        || ["id", "key", "uuid", "code", "nonce", "session", "created", "expires"].contains(&label)
}

pub(super) fn snake_case(label: &str) -> String {
    let mut name = String::new();
    for (at, sign) in label.char_indices() {
        if sign.is_ascii_uppercase() && label[..at].ends_with(char::is_lowercase) {
            name.push('_');
        }
        name.push(if sign.is_ascii_alphanumeric() { sign.to_ascii_lowercase() } else { '_' });
    }
    name
}
