//! Rust code as tokens and words.

use proc_macro2::TokenStream;

/// Code as tokens.
pub(crate) fn tokens(text: &str) -> TokenStream {
    text.parse().unwrap_or_else(|error| panic!("the emitted code is not valid Rust: {error}\n{text}"))
}

/// Whether code contains an identifier.
pub(crate) fn has_word(text: &str, word: &str) -> bool {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    text.match_indices(word)
        .any(|(at, _)| !text[..at].ends_with(is_word) && !text[at + word.len()..].starts_with(is_word))
}
