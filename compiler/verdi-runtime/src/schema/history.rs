//! The changes between the program that stored a state and the program that reads it.

use super::changes::{Changes, Fate};
use super::migration::INNER;
use super::names::StoredNames;
use crate::pairing::Renames;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The way from one program to the next. A folder records its steps, so that earlier programs can take it
/// back.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Step {
    /// The [`HANDLERS`](crate::Process::HANDLERS) of the earlier program.
    pub(super) from: u64,
    #[serde(default, skip_serializing_if = "Changes::is_empty")]
    pub(super) changes: Changes,
    /// For each field that the step has added, a hash of its initial value or its default.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) added: BTreeMap<String, u64>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    /// The options of the command. For the names that they mention, `steps` do not count.
    pub(super) given: Changes,
    /// From the earlier of the two programs to the later one.
    pub(super) steps: Vec<Step>,
    /// Whether the reader is the earlier program.
    pub(super) is_going_back: bool,
    /// The steps of the folder that lead to the earlier program.
    pub(super) past: Vec<Step>,
    pub(super) names: StoredNames,
    /// The options of the command that may mean several types. They are not among the `given` ones.
    pub(super) ambiguous: Vec<String>,
}

impl History {
    /// A history without steps.
    pub(super) fn new(options: &Changes, names: StoredNames) -> Self {
        let mut given = options.clone();
        let mentioned = options.renamed.keys().chain(&options.discarded);
        let ambiguous = mentioned.filter(|name| names.is_ambiguous(name)).cloned().collect();
        given.renamed.retain(|name, _| !names.is_ambiguous(name));
        given.discarded.retain(|name| !names.is_ambiguous(name));
        Self { given, names, ambiguous, ..Self::default() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.given.is_empty()
            && self.ambiguous.is_empty()
            && self.steps.iter().all(|step| step.changes.is_empty())
    }

    pub(crate) fn discards(&self, node: &str) -> bool {
        matches!(self.fate(&[String::new()], node, []), Fate::Discarded(_))
    }

    /// The options for waits. The name of a wait may mean another one in each program, so those of a step
    /// count only between its own two programs.
    pub(super) fn renames_of_waits(&self) -> Renames {
        let mut renames = Renames::default();
        if let [only] = &self.steps[..] {
            let direction = if self.is_going_back { &mut renames.backward } else { &mut renames.forward };
            direction.clone_from(&only.changes.renamed);
        }
        renames.forward.extend(self.given.renamed.clone());
        renames
    }

    /// Whether the operator has given up the waits with a stored name.
    pub(super) fn discards_wait(&self, name: &str) -> bool {
        let first = self.steps.first().filter(|_| !self.is_going_back).map(|step| &step.changes);
        first.into_iter().chain([&self.given]).any(|changes| changes.discarded.iter().any(|it| it == name))
    }

    /// The fate of a stored name. Options have one of the `prefixes` before it, such as `Bank.`. The reader
    /// has the names `wanted` in its place.
    pub(super) fn fate<'n>(
        &self,
        prefixes: &[String],
        name: &str,
        wanted: impl IntoIterator<Item = &'n str>,
    ) -> Fate {
        match self.given.fate(prefixes, name) {
            Fate::Kept if self.is_going_back => self.earlier_fate(prefixes, name, wanted),
            Fate::Kept => self.later_fate(prefixes, name),
            named => named,
        }
    }

    /// What the steps make of a name of the earlier program.
    fn later_fate(&self, prefixes: &[String], name: &str) -> Fate {
        let mut fate = Fate::Kept;
        for step in &self.steps {
            let current = if let Fate::Renamed(new) = &fate { new } else { name };
            match step.changes.fate(prefixes, current) {
                Fate::Kept | Fate::Unknown => {}
                renamed @ Fate::Renamed(_) => fate = renamed,
                discarded @ Fate::Discarded(_) => return discarded,
            }
        }
        fate
    }

    /// Gives a name back to the one that the steps have turned into it. Merged constructors stay merged.
    fn earlier_fate<'n>(
        &self,
        prefixes: &[String],
        name: &str,
        wanted: impl IntoIterator<Item = &'n str>,
    ) -> Fate {
        let mut sources = Vec::new();
        let mut is_reused = false;
        for earlier in wanted {
            match self.later_fate(prefixes, earlier) {
                Fate::Kept if earlier == name => sources.push(earlier),
                Fate::Renamed(new) if new == name => sources.push(earlier),
                Fate::Renamed(_) => is_reused |= earlier == name,
                _ => {}
            }
        }

        match sources[..] {
            [only] if only != name => Fate::Renamed(only.to_owned()),
            [] if is_reused => Fate::Unknown,
            _ => Fate::Kept,
        }
    }

    /// The hash of the first value of a field, if the steps that are undone have added it. Options and
    /// [`Step::added`] have one of the `prefixes` before it.
    pub(super) fn first_value(&self, prefixes: &[String], label: &str) -> Option<u64> {
        let (inner, mut name) = label.split_at(label.len() - label.trim_start_matches(INNER).len());
        for step in self.steps.iter().rev().filter(|_| self.is_going_back) {
            let added = prefixes.iter().find_map(|prefix| step.added.get(&format!("{prefix}{inner}{name}")));
            if added.is_some() {
                return added.copied();
            }

            let mut sources = step.changes.renamed.iter().filter(|(_, new)| *new == name);
            let old =
                sources.find_map(|(old, _)| prefixes.iter().find_map(|it| old.strip_prefix(it.as_str())));
            name = old.unwrap_or(name);
        }
        None
    }

    /// The steps of a folder after a migration from the program with the handlers `from`.
    pub(super) fn lineage(&self, from: u64, added: BTreeMap<String, u64>) -> Vec<Step> {
        let mut lineage = self.past.clone();
        if self.is_going_back {
            return lineage;
        }

        let mut steps = self.steps.clone();
        if steps.is_empty() {
            steps.push(Step::default());
        }
        steps[0].from = from;
        steps[0].changes.overrule(&self.given);

        let last = steps.len() - 1;
        steps[last].added = added;
        lineage.extend(steps);
        lineage
    }
}
