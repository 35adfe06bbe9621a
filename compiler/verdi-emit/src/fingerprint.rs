//! Fingerprints of emitted code.

use crate::canonical::canonical;
use crate::names::APPLY;
use crate::tokens::{has_word, tokens};
use proc_macro2::{Delimiter, TokenStream, TokenTree};
use std::collections::{BTreeMap, BTreeSet};

/// Raise this if the runtime replays a journal differently although the emitted code is unchanged.
const METHOD_VERSION: u32 = 1;

/// A number for the functions that apply inputs, with the constants that they use. `None` if there are none.
pub(crate) fn fingerprint(functions: &str, system: &str) -> Option<u64> {
    let mut all = items(functions);
    all.extend(items(system));
    reachable(&all, vec![APPLY.to_owned()]).map(|text| hash(&text))
}

/// A number for the [canonical] form of code. It is never 0, which stands for an unknown fingerprint.
pub(crate) fn canonical_fingerprint(code: &str, waits: &[String]) -> u64 {
    hash(&format!("{METHOD_VERSION} {}", canonical(code, waits))).max(1)
}

/// The text of the items `roots`, and of all items that they use. `None` if a root is missing.
pub(crate) fn reachable(all: &BTreeMap<String, String>, roots: Vec<String>) -> Option<String> {
    let mut used = BTreeSet::new();
    let mut next = roots;
    while let Some(name) = next.pop() {
        let text = all.get(&name)?;
        if used.insert(name) {
            next.extend(all.keys().filter(|other| !used.contains(*other) && has_word(text, other)).cloned());
        }
    }
    Some(used.iter().map(|name| all[name].as_str()).collect())
}

/// The FNV-1a hash of a text.
pub(crate) fn hash(text: &str) -> u64 {
    text.bytes()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

/// The functions and constants of a module by name, without comments and attributes.
pub(crate) fn items(text: &str) -> BTreeMap<String, String> {
    let spaced = |item: Vec<TokenTree>| item.iter().map(|token| format!("{token} ")).collect();
    tokens_of_items(text).into_iter().map(|(name, item)| (name, spaced(item))).collect()
}

/// The [`items`] of a module as valid code, in which no space splits a `::`.
pub(crate) fn code_of_items(text: &str) -> BTreeMap<String, String> {
    let code = |item: Vec<TokenTree>| {
        let is_constant = item.iter().any(|token| matches!(token, TokenTree::Ident(word) if word == "const"));
        let code = TokenStream::from_iter(item).to_string();
        // The tokens of a constant whose value is a struct end at its brace.
        if is_constant && !code.ends_with(';') { code + ";" } else { code }
    };
    tokens_of_items(text).into_iter().map(|(name, item)| (name, code(item))).collect()
}

fn tokens_of_items(text: &str) -> BTreeMap<String, Vec<TokenTree>> {
    let mut found = BTreeMap::new();
    let (mut item, mut name) = (Vec::new(), None);
    let mut all = tokens(text).into_iter().peekable();
    while let Some(token) = all.next() {
        match &token {
            TokenTree::Punct(mark) if mark.as_char() == '#' => {
                all.next_if(|next| matches!(next, TokenTree::Punct(mark) if mark.as_char() == '!'));
                all.next();
                continue;
            }
            TokenTree::Ident(word) if name.is_none() && (word == "fn" || word == "const") => {
                name = all.peek().map(ToString::to_string);
            }
            _ => {}
        }
        let is_end = match &token {
            TokenTree::Punct(mark) => mark.as_char() == ';',
            TokenTree::Group(group) => group.delimiter() == Delimiter::Brace,
            _ => false,
        };
        item.push(token);
        if is_end {
            let item = std::mem::take(&mut item);
            if let Some(name) = name.take() {
                found.insert(name, item);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const SYSTEM: &str = "/// A limit.\npub const MAX: i64 = 3;\npub const OTHER: i64 = 4;\nimpl P for M {\n  const PROTOCOL: u64 = 0x1f;\n  const LOGIC: &'static [u64] = &[0xa, 0xb]; }";

    #[test]
    fn a_fingerprint_is_that_of_the_functions_that_apply_inputs() {
        let with = |max: &str, helper: &str, other: &str| {
            let functions = format!(
                "use x::Y;\npub fn s_apply(state: S) -> S {{ help(state) }}\nfn help(s: S) -> S {{ {helper} }}\nfn other() {{ {other} }}"
            );
            fingerprint(&functions, &SYSTEM.replace("= 3", max)).unwrap()
        };
        let first = with("= 3", "s + MAX", "1");
        assert_eq!(first, with("= 3", "s + /* a comment */ MAX", "2"));
        assert_ne!(first, with("= 3", "s - MAX", "1"));
        assert_ne!(first, with("= 5", "s + MAX", "1"));
        assert_eq!(fingerprint("pub fn other() {}", SYSTEM), None);
    }
}
