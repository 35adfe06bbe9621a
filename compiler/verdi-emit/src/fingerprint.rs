//! Fingerprints of emitted code.

use crate::names::APPLY;
use crate::tokens::{has_word, tokens};
use proc_macro2::{Delimiter, TokenStream, TokenTree};
use std::collections::{BTreeMap, BTreeSet};

/// A number for the functions that apply inputs, with the constants that they use. `None` if there are none.
pub(crate) fn fingerprint(functions: &str, system: &str) -> Option<u64> {
    let mut all = items(functions);
    all.extend(items(system));
    let (mut used, mut next) = (BTreeSet::new(), vec![APPLY.to_owned()]);
    while let Some(name) = next.pop() {
        let text = all.get(&name)?;
        if used.insert(name) {
            next.extend(all.keys().filter(|other| !used.contains(*other) && has_word(text, other)).cloned());
        }
    }
    let text: String = used.iter().map(|name| all[name].as_str()).collect();
    Some(hash(&text))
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

/// The same as code, in which no space splits a `::`.
pub(crate) fn code_of_items(text: &str) -> String {
    tokens_of_items(text).into_values().flatten().collect::<TokenStream>().to_string()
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
