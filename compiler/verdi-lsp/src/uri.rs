//! The addresses of files (RFC 8089).
//!
//! Editors spell the address of a file in many ways, some of which are no valid URI. Within the server a file has one
//! address, that of [`normal`], and [`Spellings`] translates.

use lsp_types::Uri;
use rustc_hash::FxHashMap;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use url::Url;

/// The path of a document. One that is not a file, such as `untitled:Untitled-1`, has its address as a path.
pub(crate) fn to_path(uri: &Uri) -> PathBuf {
    file(uri.as_str()).unwrap_or_else(|| PathBuf::from(uri.as_str()))
}

fn file(address: &str) -> Option<PathBuf> {
    // A file has no query and no fragment: these are part of its name.
    let url = Url::parse(&escaped(address).replace('?', "%3F").replace('#', "%23")).ok()?;
    url.to_file_path().ok().filter(|_| url.scheme() == "file")
}

/// The address of a path; `None` if it has none.
pub(crate) fn from_path(path: &Path) -> Option<Uri> {
    match Url::from_file_path(path) {
        // Parsing removes `..`, which the path of a used file may have.
        Ok(url) => Uri::from_str(Url::parse(&escaped(url.as_str())).ok()?.as_str()).ok(),
        Err(()) => Uri::from_str(path.to_str()?).ok().filter(|uri| uri.scheme().is_some()),
    }
}

/// The server's address for one that the editor wrote.
pub(crate) fn normal(address: &str) -> Option<Uri> {
    match file(address) {
        Some(path) => from_path(&path),
        None => Uri::from_str(address).or_else(|_| Uri::from_str(&escaped(address))).ok(),
    }
}

/// An address with every byte escaped that RFC 3986 does not allow in it. `url` leaves some, such as brackets.
fn escaped(address: &str) -> String {
    let bytes = address.as_bytes();
    let is_allowed = |at: usize| match bytes[at] {
        b'%' => bytes.get(at + 1..at + 3).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit)),
        byte => byte.is_ascii_alphanumeric() || b"-._~:/?#@!$&'()*+,;=".contains(&byte),
    };
    let written =
        |at: usize| if is_allowed(at) { char::from(bytes[at]).into() } else { format!("%{:02X}", bytes[at]) };
    (0..bytes.len()).map(written).collect()
}

/// How the editor spells the addresses of its documents. It may not recognise them in any other spelling.
#[derive(Default)]
pub(crate) struct Spellings(FxHashMap<String, String>);

impl Spellings {
    /// Replaces the addresses in a message of the editor by the server's.
    pub(crate) fn incoming(&mut self, params: &mut Value) {
        for_addresses(params, &mut |address| {
            if let Some(uri) = normal(address) {
                let spelled = std::mem::replace(address, uri.as_str().to_owned());
                self.0.insert(address.clone(), spelled);
            }
        });
    }

    /// Replaces the addresses in a message of the server by the editor's.
    pub(crate) fn outgoing(&self, value: &mut Value) {
        for_addresses(value, &mut |address| {
            if let Some(spelled) = self.0.get(address) {
                address.clone_from(spelled);
            }
        });
    }
}

/// Calls `f` for each address: the value of a field `uri`, or a key of the `changes` of an edit.
fn for_addresses(value: &mut Value, f: &mut impl FnMut(&mut String)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| for_addresses(item, f)),
        Value::Object(fields) => {
            for (name, field) in fields {
                match (name.as_str(), field) {
                    ("uri", Value::String(address)) => f(address),
                    ("changes", Value::Object(changes)) => {
                        for (mut address, edits) in std::mem::take(changes) {
                            f(&mut address);
                            changes.insert(address, edits);
                        }
                    }
                    (_, field) => for_addresses(field, f),
                }
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(unix)]
    fn paths_with_any_characters_have_an_address() {
        for path in ["/a b/c#d/é%20.verdi", "/plain/lock_server.verdi", "/[v2]/a^b|c?\\d 100%"] {
            let uri = from_path(Path::new(path)).unwrap();
            assert_eq!(to_path(&uri), Path::new(path), "{}", uri.as_str());
        }
        // Some editors escape more than they have to.
        let uri = Uri::from_str("file:///home%2Fa%3Ab.verdi").unwrap();
        assert_eq!(to_path(&uri), Path::new("/home/a:b.verdi"));
    }

    #[test]
    #[cfg(unix)]
    fn all_spellings_of_a_file_have_one_address() {
        let spellings = [
            "file:///[v2]/é b.verdi",
            "file:///%5bv2%5d/%c3%a9%20b.verdi",
            "file://localhost/[v2]/é%20b.verdi",
            "FILE:/[v2]/x/../é b.verdi",
        ];
        let expected = from_path(Path::new("/[v2]/y/../é b.verdi")).unwrap();
        assert_eq!(expected.as_str(), "file:///%5Bv2%5D/%C3%A9%20b.verdi");
        for spelling in spellings {
            assert_eq!(normal(spelling).unwrap(), expected, "{spelling}");
        }
        assert_eq!(normal("untitled:[a] é").unwrap().as_str(), "untitled:%5Ba%5D%20%C3%A9");
    }

    #[test]
    fn a_document_without_a_file_keeps_its_address() {
        let uri = Uri::from_str("untitled:Untitled-1").unwrap();
        assert_eq!(from_path(&to_path(&uri)).unwrap(), uri);
        assert_eq!(from_path(Path::new("stdlib/network.verdi")), None);
    }
}
