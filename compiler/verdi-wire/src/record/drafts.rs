//! Turns what has passed into draft rules.

use super::masks::mark_secrets;
use super::names::{Confidence, Context, Name, Names, Word};
use super::scripts::Scripts;
use super::section::{Entry, Kind, Section};
use super::template::{Sample, Template};
use crate::lines::shape::{abbreviated, verb};
use crate::rules::{NodeId, Rules};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::ColdSort;
use verdi_hir::hir::Protocol;

/// The most answers that a draft spells out.
const ANSWERS_MAX: usize = 3;

/// A rule for the lines at one place of a section.
pub(super) struct Draft<'s> {
    /// The position of its section.
    pub(super) section: usize,
    pub(super) kind: &'s Kind,
    pub(super) senders: BTreeSet<NodeId>,
    pub(super) line: Template,
    pub(super) answers: Vec<Template>,
    /// Whether an earlier draft has the same pattern. Only the first rule would match, so it has all answers.
    pub(super) is_repeated: bool,
}

/// An entry whose generated values have names.
pub(super) struct NamedEntry<'s> {
    pub(super) entry: &'s Entry,
    line: Sample<'s>,
    pub(super) answer: Option<Sample<'s>>,
}

impl Draft<'_> {
    /// The node among whose rules it belongs.
    pub(super) fn node(&self) -> NodeId {
        self.kind.service.unwrap_or(self.kind.sender)
    }

    /// The names in its patterns.
    pub(super) fn names(&self) -> BTreeSet<&str> {
        self.answers.iter().chain([&self.line]).flat_map(Template::names).collect()
    }

    /// The draft with `...` for all names that are not kept.
    pub(super) fn keeping(&self, is_kept: impl Fn(&Name) -> bool + Copy) -> Self {
        Self {
            senders: self.senders.clone(),
            line: self.line.keeping(is_kept),
            answers: self.answers.iter().map(|answer| answer.keeping(is_kept)).collect(),
            ..*self
        }
    }
}

/// The drafts of all sections, in order.
pub(super) fn drafts<'s>(sections: &'s [Section], rules: &Rules) -> Vec<Draft<'s>> {
    let named = name_entries(sections, rules);

    let mut drafts: Vec<Draft<'s>> = Vec::new();
    let mut answers: BTreeMap<usize, Vec<&Sample<'s>>> = BTreeMap::new();
    let mut firsts: BTreeMap<(NodeId, String), usize> = BTreeMap::new();
    for (section, entries) in named.iter().enumerate() {
        for place in &sections[section].places {
            let own: Vec<&NamedEntry<'s>> = entries.iter().filter(|it| it.entry.place == *place).collect();
            let draft = Draft {
                section,
                kind: &place.kind,
                senders: own.iter().map(|it| it.entry.sender).collect(),
                line: Template::of(&Vec::from_iter(own.iter().map(|it| &it.line))),
                answers: Vec::new(),
                is_repeated: false,
            };

            let form = draft.line.keeping(|_| false).literal();
            let first = *firsts.entry((draft.node(), form)).or_insert(drafts.len());
            let is_repeated = first < drafts.len();
            answers.entry(first).or_default().extend(own.into_iter().filter_map(|it| it.answer.as_ref()));
            drafts.push(Draft { is_repeated, ..draft });
        }
    }
    for (at, samples) in answers {
        drafts[at].answers = answer_templates(rules.nodes[drafts[at].node()].protocol(), &samples);
    }

    let uses: Vec<&str> =
        drafts.iter().filter(|draft| !draft.is_repeated).flat_map(|draft| draft.names()).collect();
    let requests = drafts.iter().filter(|draft| draft.kind.service.is_some());
    let sent: Vec<&str> = requests.flat_map(|draft| draft.line.names()).collect();
    let is_kept = |name: &Name| {
        let is_shared = uses.iter().filter(|used| **used == name.text).count() > 1;
        !name.needs_reuse || is_shared && sent.contains(&name.text.as_str())
    };
    drafts.iter().map(|draft| draft.keeping(is_kept)).collect()
}

/// The entries of each section.
pub(super) fn name_entries<'s>(sections: &'s [Section], rules: &Rules) -> Vec<Vec<NamedEntry<'s>>> {
    let scripts = Scripts::of(sections.iter().flat_map(|it| &it.entries).map(|entry| entry.line.as_str()));
    let mut names = Names::default();
    let mut all = Vec::new();
    for section in sections {
        let mut named = Vec::new();
        for entry in &section.entries {
            let mut read = |text: &str, is_answer: bool| {
                let place = format!("{} {is_answer} {}", entry.place.occurrence, entry.place.kind.shape);
                let context =
                    Context { place: &place, request: &entry.line, is_answer, stimulus: &section.stimulus };
                let short = scripts.shorten(text, &rules.secrets);
                let mut words = names.read(&short, context);
                mark_secrets(&mut words, &short, entry, is_answer, rules);
                words
            };

            let is_query = verb(&entry.line) == "SELECT";
            let request = if is_query { abbreviated(&entry.line, "...") } else { entry.line.clone() };
            let line = Sample { line: &entry.line, words: read(&request, false) };
            let answer = entry
                .answer
                .as_deref()
                .map(|line| Sample { line, words: read(&without_message(line), true) });
            named.push(NamedEntry { entry, line, answer });
        }
        all.push(named);
    }
    all
}

/// An answer with `...` for what follows the code of an error.
fn without_message(answer: &str) -> String {
    match answer.strip_prefix("ERROR ").and_then(|rest| rest.split_once(' ')) {
        Some((code, _)) => format!("ERROR {code} ..."),
        None => answer.to_owned(),
    }
}

/// A pattern for each outcome among some answers.
pub(super) fn answer_templates(protocol: Protocol, samples: &[&Sample<'_>]) -> Vec<Template> {
    let mut groups: Vec<(String, Vec<&Sample<'_>>)> = Vec::new();
    for &sample in samples {
        let outcome = outcome(protocol, sample);
        match groups.iter_mut().find(|(known, _)| *known == outcome) {
            Some((_, group)) => group.push(sample),
            None => groups.push((outcome, vec![sample])),
        }
    }

    let mut templates: Vec<Template> =
        groups.iter().take(ANSWERS_MAX).map(|(_, group)| Template::of(group)).collect();
    // The first pattern that matches counts, and a name alone would also match `nil`.
    templates.cold_sort_by_key(|template| template.keeping(|_| false) == Template::any());
    templates.extend((groups.len() > ANSWERS_MAX).then(Template::any));
    templates
}

/// What two answers share if they differ only in their values.
pub(super) fn outcome(protocol: Protocol, answer: &Sample<'_>) -> String {
    let is_fixed = |word: &&Word| !matches!(word.name, Some((_, Confidence::Certain)));
    let fixed: String = answer.words.iter().filter(is_fixed).map(|word| word.text.as_str()).collect();
    match protocol {
        Protocol::Http => verb(answer.line),
        Protocol::Postgres => fixed.split(" (").next().unwrap_or_default().to_owned(),
        Protocol::Redis if answer.words.len() > 1 && !fixed.starts_with("ERROR") => {
            format!("{} words", answer.words.len())
        }
        Protocol::Redis => fixed,
    }
}
