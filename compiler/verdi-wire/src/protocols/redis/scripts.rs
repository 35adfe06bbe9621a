//! The scripts of one server. Rules match a script's text, but `EVALSHA` has only its hash.
//!
//! Redis cannot be asked for the text. If a rule may depend on a text that no client has sent yet, the
//! client is told that the server lacks the script, which makes it send the text. The report says so.

use crate::protocols::hex;
use sha1::{Digest, Sha1};
use std::collections::{BTreeMap, BTreeSet};
use verdi_hir::hir::Piece;
use verdi_lines::{Dialect, Line, Pattern};

/// The number of hexadecimal digits of a hash.
const HASH_LENGTH: usize = 40;

#[derive(Debug, Default)]
pub(crate) struct Scripts {
    /// The patterns of the server's calls that can match a script, in order.
    patterns: Vec<(Pattern, Interest)>,
    /// A recording shows the text of each script that no rule matches.
    is_recording: bool,
    /// The scripts that the server is known to have, by their hashes, with their texts if those were sent.
    loaded: BTreeMap<String, Option<String>>,
    /// The hashes of the scripts that were reported missing, although the server had not said so.
    denied: BTreeSet<String>,
}

/// What a pattern asks of a script.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Interest {
    /// `EVAL e0e1f9… 0`
    Hash,
    /// `EVAL ... 1 {key}`
    Arguments,
    /// `EVAL ... incr ...`, which may or may not be about the text.
    Words,
    /// `EVAL 'return ...`
    Text,
    /// `MULTI; EVAL ...`. Inside a transaction, it is too late to ask for a text.
    Transaction,
}

/// What to do with an `EVALSHA` whose text is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    /// No rule can match it.
    Nothing,
    /// A rule matches it without the text. It is a call only if the server has the script.
    Presence,
    Text,
}

impl Scripts {
    pub(crate) fn new<'p>(calls: impl Iterator<Item = &'p [Piece]>, is_recording: bool) -> Self {
        let patterns = calls
            .filter_map(|call| Interest::of(call).map(|it| (Pattern::new(call, Dialect::Plain), it)))
            .collect();
        Self { patterns, is_recording, ..Self::default() }
    }

    /// Records what a command does to the server's scripts.
    pub(super) fn observe(&mut self, name: &str, arguments: &[String]) {
        let text = match (name, arguments) {
            ("EVAL" | "EVAL_RO", [text, ..]) => text,
            ("SCRIPT", [verb, text]) if verb.eq_ignore_ascii_case("LOAD") => text,
            ("SCRIPT", [verb, ..]) if verb.eq_ignore_ascii_case("FLUSH") => {
                self.loaded.clear();
                return;
            }
            _ => return,
        };
        self.loaded.insert(hex(&Sha1::digest(text)), Some(text.clone()));
    }

    pub(super) fn text(&self, hash: &str) -> Option<&str> {
        self.loaded.get(&hash.to_lowercase())?.as_deref()
    }

    pub(super) fn is_loaded(&self, hash: &str) -> bool {
        self.loaded.contains_key(&hash.to_lowercase())
    }

    pub(super) fn mark_loaded(&mut self, hash: &str) {
        self.loaded.entry(hash.to_lowercase()).or_default();
    }

    /// Records that a client is told that a script is missing, unless its text is known. Returns whether so.
    pub(super) fn deny(&mut self, hash: &str) -> bool {
        let is_unknown = self.text(hash).is_none();
        if is_unknown {
            self.denied.insert(hash.to_lowercase());
        }
        is_unknown
    }

    /// Whether the text of a script may matter, whatever its arguments will be.
    pub(super) fn wants_texts(&self) -> bool {
        self.is_recording
            || self.patterns.iter().any(|(_, it)| !matches!(it, Interest::Hash | Interest::Arguments))
    }

    /// What the rules need to know about a line that has a hash in place of its script.
    pub(super) fn need(&self, line: String) -> Need {
        let line = Line::new(line);
        let is_for_transactions = self.patterns.iter().any(|(_, it)| *it == Interest::Transaction);

        let mut unmatched = if self.is_recording { Need::Text } else { Need::Nothing };
        for (pattern, interest) in &self.patterns {
            match (interest, pattern.reads(&line)) {
                (Interest::Hash, true) => return Need::Presence,
                (Interest::Hash, false) => {}
                (Interest::Arguments | Interest::Words, true) if !is_for_transactions => {
                    return Need::Presence;
                }
                // What looks like the number of keys may be the end of the text.
                (Interest::Arguments, _) => unmatched = Need::Text,
                (Interest::Words | Interest::Text | Interest::Transaction, _) => return Need::Text,
            }
        }
        unmatched
    }

    /// The hash of a script that was reported missing, and that no client has sent since.
    pub(crate) fn unsent(&self) -> Option<&String> {
        self.denied.iter().find(|hash| self.text(hash).is_none())
    }

    /// Says which answers were not those of the server.
    pub(crate) fn warning(&self, server: &str) -> Option<String> {
        let unsent = self.unsent();
        let hash = unsent.or(self.denied.first())?;
        let others = match self.denied.len() - 1 {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        let outcome = match unsent {
            Some(_) => format!(
                "the program has not sent the text, so put a rule for \"EVAL {hash} ...\" first, or use `SCRIPT LOAD` in a `reset`"
            ),
            None => "the program then sent the text; to avoid this, run `SCRIPT FLUSH` before the drive"
                .to_owned(),
        };
        Some(format!(
            "`drive` told the program that `{server}` lacks the script {hash}{others} (NOSCRIPT), in order \
             to see its text; {outcome}"
        ))
    }
}

impl Interest {
    /// `None` if the pattern is for another command.
    fn of(pattern: &[Piece]) -> Option<Self> {
        let pieces = pattern.iter().map(|piece| match piece {
            Piece::Text(text) => text.as_str(),
            Piece::Hole(_) => "{}",
        });
        let text = pieces.collect::<String>().to_lowercase();
        let text = text.replace(|sign: char| sign.is_whitespace() || matches!(sign, '\'' | '"'), "");

        if text.starts_with("multi") {
            return (text.contains("eval") || text.contains("...")).then_some(Self::Transaction);
        }
        let Some(script) = text.strip_prefix("eval") else {
            let is_open = text.starts_with("...") || text.starts_with('{');
            return is_open.then_some(if text.ends_with("exec") { Self::Transaction } else { Self::Words });
        };

        let script = script.trim_start_matches("_ro");
        Some(match script.strip_prefix("...") {
            Some(rest) if rest.chars().next().is_none_or(|sign| sign.is_ascii_digit()) => Self::Arguments,
            Some(_) => Self::Words,
            None if script.bytes().take_while(u8::is_ascii_hexdigit).count() >= HASH_LENGTH => Self::Hash,
            None => Self::Text,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_needed_if_it_could_change_which_rule_matches() {
        let hash = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
        for (calls, expected) in [
            ("GET k", Need::Nothing),
            ("EVAL HASH 1 other", Need::Nothing),
            ("EVAL HASH ... | EVAL ... incr ...", Need::Presence),
            ("EVAL ... 1 other | EVAL ... 1 k", Need::Presence),
            ("EVAL ... incr ... | EVAL ... 1 k", Need::Text),
            ("EVAL 'return 1' 1 k", Need::Text),
            ("EVAL ... 1 1 k", Need::Text),
            ("... return ...", Need::Text),
            ("EVAL ... | MULTI; EVAL ...", Need::Text),
        ] {
            let pieces: Vec<Piece> =
                calls.split(" | ").map(|call| Piece::Text(call.replace("HASH", hash))).collect();
            let scripts = Scripts::new(pieces.chunks(1), false);
            assert_eq!(scripts.need(format!("EVAL {hash} 1 k")), expected, "{calls}");
        }
    }
}
