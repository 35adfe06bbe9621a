//! Generalizes recorded lines to a pattern that matches them all.

use super::names::{Confidence, Name, Word};
use super::tokens::Class;
use verdi_hir::hir::{Hole, Piece};
use verdi_lines::{Dialect, Line, Pattern};

/// A recorded line, and the words of its short form.
pub(super) struct Sample<'l> {
    pub(super) line: &'l str,
    pub(super) words: Vec<Word>,
}

/// The pattern of a draft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Template(Vec<Part>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Named(Name),
    Any,
}

impl Template {
    /// A pattern for some lines. It is tested with the matcher of rules, and loosened until it passes.
    pub(super) fn of(samples: &[&Sample<'_>]) -> Self {
        let lines: Vec<Line> = samples.iter().map(|sample| Line::new(sample.line.to_owned())).collect();
        let mut parts = align(samples);
        loop {
            let named = Self::join(parts.iter().cloned());
            let unnamed = named.keeping(|_| false);
            if unnamed.matches(&lines) || parts.len() < 2 {
                return if named.matches(&lines) { named } else { unnamed };
            }
            parts.truncate((parts.len() - 1) * 3 / 4);
            parts.push(Part::Any);
        }
    }

    /// `...`.
    pub(super) fn any() -> Self {
        Self(vec![Part::Any])
    }

    fn join(parts: impl Iterator<Item = Part>) -> Self {
        let mut joined: Vec<Part> = Vec::new();
        for part in parts {
            match (joined.as_mut_slice(), &part) {
                ([.., Part::Text(last)], Part::Text(text)) => last.push_str(text),
                ([.., Part::Any], Part::Any) => {}
                ([.., Part::Any, Part::Text(gap)], Part::Any) if gap.trim_matches([' ', '.']).is_empty() => {
                    joined.pop();
                }
                ([.., Part::Text(last)], Part::Any) => {
                    // A point before `...` would be read as a point after it.
                    let length = last.trim_end_matches('.').len();
                    last.truncate(length);
                    joined.push(Part::Any);
                }
                _ => joined.push(part.clone()),
            }
        }
        Self(joined)
    }

    /// The pattern with `...` for all names that are not kept.
    pub(super) fn keeping(&self, is_kept: impl Fn(&Name) -> bool) -> Self {
        Self::join(self.0.iter().map(|part| match part {
            Part::Named(name) if !is_kept(name) => Part::Any,
            _ => part.clone(),
        }))
    }

    /// Its names, each once, in order.
    pub(super) fn names(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for part in &self.0 {
            if let Part::Named(name) = part
                && !names.contains(&name.text.as_str())
            {
                names.push(name.text.as_str());
            }
        }
        names
    }

    /// Whether it matches a line.
    pub(super) fn reads(&self, line: &str) -> bool {
        self.matches(&[Line::new(line.to_owned())])
    }

    /// It rises with the lines that a pattern may match. The first pattern of a rule that matches counts.
    pub(super) fn generality(&self) -> impl Ord + use<> {
        std::cmp::Reverse(self.text().replace("...", "").len())
    }

    /// The pattern without quotes and escapes, and with `...` for its names.
    pub(super) fn text(&self) -> String {
        self.0.iter().map(|part| if let Part::Text(text) = part { text } else { "..." }).collect()
    }

    fn matches(&self, lines: &[Line]) -> bool {
        let mut pieces = Vec::new();
        let mut plain = String::new();
        for part in &self.0 {
            match part {
                Part::Text(text) => plain += &without_holes(text),
                Part::Any => plain += "...",
                Part::Named(_) => {
                    pieces.extend([Piece::Text(std::mem::take(&mut plain)), Piece::Hole(Hole::Index)])
                }
            }
        }
        pieces.push(Piece::Text(plain));

        // Dialects differ in spacing and quotes, which a draft copies from its lines.
        let pattern = Pattern::new(&pieces, Dialect::Plain);
        lines.iter().all(|line| pattern.reads(line))
    }

    /// The pattern as a string of the language.
    pub(super) fn literal(&self) -> String {
        let written = |part: &Part| match part {
            Part::Text(text) => {
                without_holes(text).replace('\\', "\\\\").replace('"', "\\\"").replace(char::is_control, " ")
            }
            Part::Named(name) => format!("{{#{}}}", name.text),
            Part::Any => "...".to_owned(),
        };
        format!("\"{}\"", self.0.iter().map(written).collect::<String>())
    }
}

/// Compares lines word by word from both ends, for as long as they have the same marks.
fn align(samples: &[&Sample<'_>]) -> Vec<Part> {
    let shortest = samples.iter().map(|it| it.words.len()).min().unwrap_or(0);
    let from_start = |at: usize| generalize(&Vec::from_iter(samples.iter().map(|it| &it.words[at])));
    let from_end =
        |at: usize| generalize(&Vec::from_iter(samples.iter().map(|it| &it.words[it.words.len() - 1 - at])));

    let mut parts: Vec<Part> = (0..shortest).map_while(from_start).collect();
    if samples.iter().any(|it| it.words.len() > parts.len()) {
        let tail: Vec<Part> = (0..shortest - parts.len()).map_while(from_end).collect();
        parts.push(Part::Any);
        parts.extend(tail.into_iter().rev());
    }
    parts
}

/// What stands for the words at one position of several lines. `None` if their marks differ.
fn generalize(words: &[&Word]) -> Option<Part> {
    let first = words.first()?;
    let varies = words.iter().any(|word| word.text != first.text);
    if varies && words.iter().any(|word| word.class == Class::Mark) {
        return None;
    }

    // A number that follows an id from round to round is that id. One that stays is probably a constant.
    let needed = match words.len() {
        _ if varies => Confidence::Possible,
        1 => Confidence::Likely,
        _ => Confidence::Certain,
    };
    let named = words.iter().filter_map(|word| word.name.as_ref());
    let names: Vec<&Name> =
        named.filter(|(_, confidence)| *confidence >= needed).map(|(name, _)| name).collect();

    Some(if names.len() == words.len() && names.iter().all(|name| *name == names[0]) {
        Part::Named(names[0].clone())
    } else if varies || first.class == Class::Skipped || words.iter().any(|word| word.is_secret) {
        Part::Any
    } else {
        Part::Text(first.text.clone())
    })
}

/// A text with a space after each brace that would open a hole.
fn without_holes(text: &str) -> String {
    let is_name = |inside: &str| {
        !inside.is_empty() && inside.chars().all(|sign| sign.is_alphanumeric() || matches!(sign, '_' | '#'))
    };
    let mut parts = text.split('{');
    let mut safe = parts.next().unwrap_or_default().to_owned();
    for rest in parts {
        safe += if rest.split_once('}').is_some_and(|(inside, _)| is_name(inside)) { "{ " } else { "{" };
        safe += rest;
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::names::{Context, Names};
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    fn template(lines: [&str; 2]) -> Template {
        let mut names = Names::default();
        let context = Context { place: "", request: "", is_answer: false, stimulus: "" };
        let samples = lines.map(|line| Sample { line, words: names.read(line, context) });
        Template::of(&samples.each_ref())
    }

    #[test]
    fn only_the_values_that_vary_are_left_open() {
        for (lines, expected) in [
            (["WHERE name='a' AND (n = 1)", "WHERE name='b' AND (n = 2)"], "WHERE name='...' AND (n = ...)"),
            (["IN (1) x", "IN (1, 2) x"], "IN (1...) x"),
            (["key: 0b7e5f1a-93c2; at 12", "key: 77aa5f1a-0000; at 12"], "key: {#key}; at 12"),
            (["GET {user}.a", "GET {user}.b"], "GET { user}..."),
        ] {
            assert_eq!(template(lines).literal(), format!("\"{expected}\""));
        }
    }

    const LINE: &str = r#"([aB1 '",.:={}#\\é\x01-]|0b7e5f1a93|2024-05-01 10:30){0,12}"#;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_pattern_matches_its_lines(start in LINE, one in LINE, other in LINE) {
            let lines = [start.clone() + &one, start + &other];
            let template = template([lines[0].as_str(), lines[1].as_str()]);
            prop_assert!(template.matches(&lines.map(Line::new)));
        }
    }
}
