//! The changes between the program that stored a state and the program that reads it.

use super::changes::{Changes, Fate};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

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
    /// The stored names that several types have.
    shared: BTreeSet<String>,
    /// The options of the command that have such a name. They are not among the `given` ones.
    pub(super) ambiguous: Vec<String>,
}

impl History {
    /// A history without steps. `shared` has the stored names that several types have.
    pub(super) fn new(options: &Changes, shared: BTreeSet<String>) -> Self {
        let mut given = options.clone();
        let names = options.renamed.keys().chain(&options.discarded);
        let ambiguous = names.filter(|name| shared.contains(*name)).cloned().collect();
        given.renamed.retain(|name, _| !shared.contains(name));
        given.discarded.retain(|name| !shared.contains(name));
        Self { given, shared, ambiguous, ..Self::default() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.given.is_empty()
            && self.ambiguous.is_empty()
            && self.steps.iter().all(|step| step.changes.is_empty())
    }

    pub(crate) fn discards(&self, node: &str) -> bool {
        matches!(self.fate(&[String::new()], node, []), Fate::Discarded(_))
    }

    /// How an option names a constructor of a type, or a field with its constructor.
    pub(super) fn option_name(&self, rust_type: &str, name: &str) -> String {
        if self.shared.contains(name) { format!("{rust_type}.{name}") } else { name.to_owned() }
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
                Fate::Kept => {}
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
        for earlier in wanted {
            let is_source = match self.later_fate(prefixes, earlier) {
                Fate::Kept => earlier == name,
                Fate::Renamed(new) => new == name,
                Fate::Discarded(_) => false,
            };
            if is_source {
                sources.push(earlier);
            }
        }

        match sources[..] {
            [only] if only != name => Fate::Renamed(only.to_owned()),
            _ => Fate::Kept,
        }
    }

    /// The hash of the first value of a field, if the steps that are undone have added it.
    pub(super) fn first_value(&self, field: &str) -> Option<u64> {
        let mut undone = self.steps.iter().rev().filter(|_| self.is_going_back);
        undone.find_map(|step| step.added.get(field)).copied()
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
