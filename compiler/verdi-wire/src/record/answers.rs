//! The answers of a recorded call, as values of a model.

use super::drafts::outcome;
use super::names::{Confidence, Name, Word};
use super::template::{Sample, Template};
use super::tokens::Class;
use indexmap::IndexMap;
use verdi_core::ColdSort;
use verdi_hir::hir::Protocol;

/// How much of an answer a handler needs to know.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Grain {
    /// Its kind, such as whether there is a row.
    Outcome,
    /// Also the values that no program has generated.
    Values,
}

impl Grain {
    /// What two answers share if the handler need not tell them apart.
    pub(super) fn key(self, protocol: Protocol, answer: &Sample<'_>) -> String {
        match self {
            Self::Outcome => outcome(protocol, answer),
            Self::Values => answer.words.iter().map(fixed_text).collect(),
        }
    }
}

fn fixed_text(word: &Word) -> &str {
    if word.is_secret || matches!(word.class, Class::Random | Class::Time | Class::Skipped) {
        ""
    } else {
        &word.text
    }
}

/// The answers of a call on which a handler branches.
pub(super) struct Answers {
    pub(super) ty: &'static str,
    /// The value for each key.
    pub(super) values: IndexMap<String, String>,
    /// The answers of its rule, such as `true = "OK"`.
    pub(super) rules: Vec<String>,
}

impl Answers {
    /// A number if the answers differ only in that. Otherwise a `bool` if one of two is negative, or else
    /// their positions.
    pub(super) fn of(protocol: Protocol, grain: Grain, samples: &[&Sample<'_>]) -> Self {
        let mut groups: IndexMap<String, Vec<Sample<'_>>> = IndexMap::new();
        for sample in samples {
            let mut words = sample.words.clone();
            words.iter_mut().filter(|word| word.class == Class::Number).for_each(|word| word.name = None);
            groups.entry(grain.key(protocol, sample)).or_default().push(Sample { line: sample.line, words });
        }
        if let Some(answers) = Self::of_numbers(&groups) {
            return answers;
        }

        let negatives = groups.values().filter(|group| is_negative(group[0].line)).count();
        let is_flag = groups.len() == 2 && negatives == 1;
        let mut values = IndexMap::new();
        let mut rules = Vec::new();
        for (number, (key, group)) in (1..).zip(groups) {
            let value = if is_flag { (!is_negative(group[0].line)).to_string() } else { format!("{number}") };
            rules.push((Template::of(&Vec::from_iter(&group)).keeping(|_| false), value.clone()));
            values.insert(key, value);
        }

        rules.cold_sort_by_key(|(template, _)| template.generality());
        let rules =
            rules.iter().map(|(template, value)| format!("{value} = {}", template.literal())).collect();
        Self { ty: if is_flag { "bool" } else { "int" }, values, rules }
    }

    fn of_numbers(groups: &IndexMap<String, Vec<Sample<'_>>>) -> Option<Self> {
        let all = Vec::from_iter(groups.values().flatten());
        let first = &all.first()?.words;
        if all.iter().any(|it| it.words.len() != first.len()) {
            return None;
        }
        let varies = |at: &usize| all.iter().any(|it| fixed_text(&it.words[*at]) != fixed_text(&first[*at]));
        let [at] = Vec::from_iter((0..first.len()).filter(varies))[..] else { return None };

        let mut values = IndexMap::new();
        for (key, group) in groups {
            let number: u32 = group[0].words[at].text.parse().ok()?;
            let is_constant = group.iter().all(|it| it.words[at].text == group[0].words[at].text);
            values.insert(key.clone(), is_constant.then(|| number.to_string())?);
        }

        let name = Name { text: "n".to_owned(), needs_reuse: false };
        let named = Vec::from_iter(all.iter().map(|sample| {
            let mut words = sample.words.clone();
            words[at].name = Some((name.clone(), Confidence::Certain));
            Sample { line: sample.line, words }
        }));
        let pattern = Template::of(&Vec::from_iter(&named)).keeping(|it| *it == name).literal();
        let rule = pattern.contains("{#n}").then(|| format!("n = {}", pattern.replace("{#n}", "{n}")))?;
        Some(Self { ty: "int", values, rules: vec![rule] })
    }
}

/// Whether an answer says that nothing was found or done.
fn is_negative(line: &str) -> bool {
    let is_refusal =
        line.starts_with(['4', '5']) && line.split(' ').next().is_some_and(|status| status.len() == 3);
    matches!(line, "nil" | "0" | "[]") || line.ends_with(" 0") || line.starts_with("ERROR") || is_refusal
}
