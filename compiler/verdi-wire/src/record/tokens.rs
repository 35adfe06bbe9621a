//! Cuts a line into words and marks, and recognizes the values that look generated.

/// A longer word is data that nobody wants to read in a rule.
const WORD_MAX: usize = 400;

/// What precedes a word that changes with each process, and that no model has.
const BEFORE_VOLATILE: [&str; 3] = ["SAVEPOINT ", " pid ", "127.0.0.1:"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Class {
    /// A space or a punctuation mark.
    Mark,
    Word,
    /// A short integer. Only its origin can show that it is an id.
    Number,
    /// A UUID, a hash or a random token.
    Random,
    /// A date, or a number that is long enough for a Unix time.
    Time,
    /// `...`, or binary data.
    Skipped,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Token<'l> {
    pub(super) text: &'l str,
    pub(super) class: Class,
    /// The part of the line before the token.
    pub(super) before: &'l str,
}

impl<'l> Token<'l> {
    /// The column, field or header whose value it is: `id` in `id = 7`, `id IN (7)` and `"id": "7"`.
    pub(super) fn label(&self) -> Option<&'l str> {
        if self.is_in_key() {
            return None;
        }
        let before = self.before.trim_end_matches([' ', '\'', '"']);
        let before = before.strip_suffix(['=', ':']).or_else(|| before.strip_suffix(" IN ("))?;
        let label = before.trim_end_matches([' ', '"']).rsplit(|sign| !is_word_sign(sign)).next()?;
        label.starts_with(|sign: char| sign.is_ascii_alphabetic()).then_some(label)
    }

    /// Whether it is a part of a key or a path, as in `order:7` and `/orders/7`.
    pub(super) fn is_in_key(&self) -> bool {
        self.before
            .strip_suffix([':', '/', '_', '-'])
            .is_some_and(|rest| rest.ends_with(char::is_alphanumeric))
    }
}

/// The tokens of a line. Together they are the whole line.
pub(super) fn tokens(line: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut at = 0;
    while at < line.len() {
        let (before, rest) = line.split_at(at);
        let (length, class) = first_token(before, rest);
        let class = if length > WORD_MAX { Class::Skipped } else { class };
        tokens.push(Token { text: &rest[..length], class, before });
        at += length;
    }
    tokens
}

/// The length and the class of the token at the start of a text that is not empty.
fn first_token(before: &str, text: &str) -> (usize, Class) {
    if text.starts_with("...") {
        return (prefix(text, |sign| sign == '.').len(), Class::Skipped);
    }
    if let Some(digits) = text.strip_prefix("\\x") {
        return ("\\x".len() + prefix(digits, |sign| sign.is_ascii_hexdigit()).len(), Class::Skipped);
    }
    if let Some(length) = date_length(text) {
        return (length, Class::Time);
    }

    // Base64 and JSON Web Tokens contain marks.
    if before.ends_with(['\'', '"']) || !before.ends_with('/') && text.starts_with(is_word_sign) {
        let encoded = prefix(text, |sign| is_word_sign(sign) || matches!(sign, '+' | '/' | '.'));
        if has_random_case(encoded) {
            return (encoded.len() + prefix(&text[encoded.len()..], |sign| sign == '=').len(), Class::Random);
        }
    }

    let word = first_word(text);
    match text.chars().next() {
        Some(sign) if sign.is_control() && !sign.is_whitespace() => (sign.len_utf8(), Class::Skipped),
        Some(sign) if word.is_empty() => (sign.len_utf8(), Class::Mark),
        _ if BEFORE_VOLATILE.iter().any(|it| before.ends_with(*it)) => (word.len(), Class::Skipped),
        _ => (word.len(), classify(word)),
    }
}

/// The word at the start of a text. `1.5` is one word, and `order_17` is two.
fn first_word(text: &str) -> &str {
    let word = prefix(text, is_word_sign);
    if is_number(word.trim_start_matches('-'))
        && let Some(rest) = text[word.len()..].strip_prefix('.')
        && rest.starts_with(|sign: char| sign.is_ascii_digit())
    {
        return &text[..word.len() + 1 + prefix(rest, is_word_sign).len()];
    }

    let letters = prefix(word, |sign| sign.is_ascii_lowercase() || matches!(sign, '_' | '-'));
    let is_id = |rest: &str| is_number(rest) || is_hexadecimal(rest);
    match letters.match_indices(['_', '-']).find(|(at, _)| *at > 0 && is_id(&word[at + 1..])) {
        Some((at, _)) if !is_hexadecimal(word) => &word[..=at],
        _ => word,
    }
}

fn classify(word: &str) -> Class {
    const LENGTH_MIN: usize = 10;
    const DIGITS_MIN: usize = 4;

    let whole = word.split('.').next().unwrap_or_default();
    let is_long = whole.len() >= LENGTH_MIN;
    let has_digits = word.bytes().filter(u8::is_ascii_digit).count() >= DIGITS_MIN;
    if is_long && is_number(whole) {
        Class::Time
    } else if is_number(word) {
        Class::Number
    } else if is_long && has_digits || is_hexadecimal(word) || has_random_case(word) {
        Class::Random
    } else {
        Class::Word
    }
}

/// The length of an ISO 8601 date at the start of a text, with its time and zone.
fn date_length(text: &str) -> Option<usize> {
    const DATE: &str = "0000-00-00";
    let has_form = |at: usize, form: &str| {
        let masked = text.bytes().skip(at).map(|byte| if byte.is_ascii_digit() { b'0' } else { byte });
        masked.take(form.len()).eq(form.bytes())
    };
    if !has_form(0, DATE) {
        return None;
    }

    let mut end = DATE.len();
    while [" 00:00", "T00:00", " +00:00", " -00:00"].iter().any(|form| has_form(end, form)) {
        end += 1 + prefix(&text[end + 1..], |sign| sign.is_ascii_digit() || ":.+-Z".contains(sign)).len();
    }
    Some(end)
}

/// Whether a text mixes its cases more than a name in camel case does.
fn has_random_case(text: &str) -> bool {
    const LENGTH_MIN: usize = 16;
    let upper = text.bytes().filter(u8::is_ascii_uppercase).count();
    let lower = text.bytes().filter(u8::is_ascii_lowercase).count();
    let digits = text.bytes().filter(u8::is_ascii_digit).count();
    text.len() >= LENGTH_MIN && 8 * upper.min(lower) >= text.len() && 3 * (upper + digits) >= text.len()
}

fn is_hexadecimal(word: &str) -> bool {
    const LENGTH_MIN: usize = 8;
    word.len() >= LENGTH_MIN
        && !word.starts_with('-')
        && word.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
}

fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_word_sign(sign: char) -> bool {
    sign.is_alphanumeric() || matches!(sign, '_' | '-')
}

fn prefix(text: &str, is_part: impl Fn(char) -> bool) -> &str {
    &text[..text.find(|sign: char| !is_part(sign)).unwrap_or(text.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_values_are_whole_tokens() {
        for (line, expected) in [
            ("GET lock_0b7e5f1a-93c2-4c1d-8e55-0a1b2c3d4e5f", "0b7e5f1a-93c2-4c1d-8e55-0a1b2c3d4e5f"),
            ("at = '2024-05-01 10:30:00.123 +00:00' AND n = 12", "2024-05-01 10:30:00.123 +00:00"),
            ("ZADD due 1714559400.25 job", "1714559400.25"),
            ("{\"token\": \"q8Zr+Kd/0aXwPm3LtB==\"}", "q8Zr+Kd/0aXwPm3LtB=="),
            ("SELECT lastLoginAttemptAt FROM oauth2_provider_grant", ""),
        ] {
            let generated =
                tokens(line).into_iter().filter(|it| matches!(it.class, Class::Random | Class::Time));
            assert_eq!(generated.map(|it| it.text).collect::<Vec<_>>().join("|"), expected);
        }
    }
}
