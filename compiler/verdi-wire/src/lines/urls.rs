//! Finds the passwords in URLs.

use std::ops::Range;

/// The schemes whose paths often have an `@`.
const SCHEMES_WITH_AT_IN_PATH: [&str; 8] = ["docker", "file", "http", "https", "oci", "ssh", "ws", "wss"];

/// The signs that may follow a port, in a URL or in the text around it.
const PORT_ENDS: &str = "\"'?#&,;)]}<>\\";

/// The passwords in `scheme://user:password@host`. If a URL can be read in two ways, it has two.
pub(super) fn url_passwords(text: &str) -> Vec<Range<usize>> {
    let mut passwords = Vec::new();
    for (at, scheme_end) in text.match_indices("://") {
        let start = at + scheme_end.len();
        let allows_at = SCHEMES_WITH_AT_IN_PATH.iter().any(|scheme| text[..at].ends_with(scheme));
        let with_path = if allows_at { None } else { authority_with_path(&text[start..]) };

        for reading in [authority(&text[start..]), with_path].into_iter().flatten() {
            passwords.extend(password_of(reading).map(|it| start + it.start..start + it.end));
        }
    }
    passwords
}

fn password_of(authority: &str) -> Option<Range<usize>> {
    // In JSON, the next string may have an `@` too.
    let first_at = authority.find('@')?;
    let end = first_at + string_length(&authority[first_at..]);
    let (login, _) = authority[..end].rsplit_once('@')?;
    Some(login.find(':')? + 1..login.len())
}

/// The login and the host at the start of a text. People forget to escape the slashes of a password.
fn authority(text: &str) -> Option<&str> {
    let is_end = |sign: char| sign.is_whitespace() || sign == '/';
    let first = text.split(is_end).next()?;
    if first.contains('@') || is_host(first) {
        return Some(first);
    }

    let word = first_word(text)?;
    let at = word.find('@')?;
    Some(&word[..at + word[at..].find('/').unwrap_or(word.len() - at)])
}

/// The start of a text up to its query. A database or a queue has no `@` in its name, so what looks like a
/// path in `app:12/ab@db` is the end of a password.
fn authority_with_path(text: &str) -> Option<&str> {
    let word = first_word(text)?;
    let (first, rest) = word.split_once('/')?;
    let query = rest.find('?').map_or("", |at| &rest[at..]);
    (first.contains(':') && !first.starts_with('[')).then(|| &word[..word.len() - query.len()])
}

/// The start of a text, up to a space, the next URL, or the end of its string of JSON.
fn first_word(text: &str) -> Option<&str> {
    let word = text.split("://").next()?.split(char::is_whitespace).next()?;
    Some(&word[..string_length(word)])
}

/// Whether a text begins with a host. After a colon, it needs a port or a placeholder for one.
fn is_host(text: &str) -> bool {
    let Some((name, port)) = text.split_once(':') else { return true };
    let rest = port.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let is_number = rest.len() < port.len() && rest.chars().next().is_none_or(|it| PORT_ENDS.contains(it));
    let is_drive = name.len() == 1 && port.is_empty();
    name.starts_with('[') || is_number || is_drive || port.starts_with('{') || port.starts_with("${")
}

/// The length of a text up to the end of the string of JSON in which it begins.
pub(super) fn string_length(text: &str) -> usize {
    ["\",", "\"}", "\"]"].iter().filter_map(|closing| text.find(closing)).min().unwrap_or(text.len())
}
