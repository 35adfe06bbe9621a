//! Shortens long lines. A script loses its middle, but keeps its keys and what distinguishes it from others.

use crate::lines::secrets::Secrets;
use std::collections::BTreeSet;
use verdi_lines::{lua, quoted};

/// The most bytes that a line keeps after the keys of its last script.
const LINE_MAX: usize = 1000;

/// A script of at most so many bytes stays whole.
const SCRIPT_MAX: usize = 120;

/// The number of words that a longer script keeps at its start, and where it differs from another.
const HEAD_WORDS: usize = 8;
const DIFFERENCE_WORDS: usize = 3;

/// The Lua scripts of a recording, each on one line.
pub(super) struct Scripts(BTreeSet<String>);

impl Scripts {
    pub(super) fn of<'l>(lines: impl Iterator<Item = &'l str>) -> Self {
        Self(lines.flat_map(lua::scripts).map(|(_, script)| single_spaced(&script)).collect())
    }

    /// A line with `...` in place of what is too long to read. It is never cut inside the value of a
    /// variable, whose start could not be masked.
    pub(super) fn shorten(&self, line: &str, secrets: &Secrets) -> String {
        let mut short = String::new();
        let mut end = 0;
        for (range, script) in lua::scripts(line) {
            short += &line[end..range.start];
            end = range.end;
            short += &quoted(&self.abbreviate(&single_spaced(&script)));
        }

        let rest = &line[end..];
        let keys_end = if end == 0 { 0 } else { keys_length(rest) };
        if rest.len() <= keys_end + LINE_MAX {
            return short + rest;
        }
        let kept = &rest[..rest.floor_char_boundary(keys_end + LINE_MAX)];
        let variables = secrets.variables_in(rest);
        let mut gaps = kept.rmatch_indices([' ', ',']).map(|(at, _)| at);
        let cut = gaps.find(|at| !variables.iter().any(|variable| variable.contains(at)));
        format!("{short}{} ...", &kept[..cut.unwrap_or(0)])
    }

    fn abbreviate(&self, script: &str) -> String {
        if script.len() <= SCRIPT_MAX {
            return script.to_owned();
        }

        let words: Vec<&str> = script.split(' ').collect();
        let mut kept: BTreeSet<usize> = (0..HEAD_WORDS).collect();
        for other in self.0.iter().filter(|other| other.as_str() != script) {
            let common = script.split(' ').zip(other.split(' ')).take_while(|(own, its)| own == its).count();
            if common >= HEAD_WORDS {
                let start = common - 1;
                let is_unique = |end: &usize| !other.contains(&words[start..*end].join(" "));
                let end = (start + DIFFERENCE_WORDS..words.len()).find(is_unique);
                kept.extend(start..end.unwrap_or(words.len()));
            }
        }

        let mut shown: Vec<&str> = words
            .iter()
            .enumerate()
            .map(|(at, word)| if kept.contains(&at) { *word } else { "..." })
            .collect();
        shown.dedup_by(|next, last| *next == "..." && *last == "...");
        shown.join(" ")
    }
}

fn single_spaced(script: &str) -> String {
    script.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The length of the first argument of a text: up to the first space outside quotes.
fn argument_length(text: &str) -> usize {
    let mut is_quoted = false;
    let end = text.bytes().position(|byte| {
        is_quoted ^= byte == b'\'';
        byte == b' ' && !is_quoted
    });
    end.unwrap_or(text.len())
}

/// The length of ` 2 key key` at the start of what follows a script.
fn keys_length(text: &str) -> usize {
    let mut rest = text.trim_start();
    let count: u16 = rest[..argument_length(rest)].parse().unwrap_or(0);
    for _ in 0..=count {
        rest = rest[argument_length(rest)..].trim_start();
    }
    text.len() - rest.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_script_keeps_all_its_keys() {
        let keys = "'a key' ".repeat(300);
        let line =
            format!("EVAL '{}end' 301 {keys}last {}", "f(''x'') ".repeat(500), "argument ".repeat(500));
        let short =
            Scripts::of([line.as_str()].into_iter()).shorten(&line, &Secrets::new(std::iter::empty()));

        assert!(short.starts_with(&format!("EVAL '{}...' 301 {keys}last ", "f(''x'') ".repeat(HEAD_WORDS))));
        assert!(short.ends_with("argument ..."));
    }

    #[test]
    fn a_line_is_not_cut_inside_a_variable() {
        let keys = "Zebra9Quux7,Kite3Heron5 Otter8Lynx2,Moose4Finch6";
        let secrets = Secrets::new([("API_KEYS".to_owned(), keys.to_owned())].into_iter());
        let start = format!("SET {}", "x".repeat(LINE_MAX - 35));

        let short = Scripts::of(std::iter::empty()).shorten(&format!("{start} {keys}"), &secrets);
        assert_eq!(short, format!("{start} ..."));
    }
}
