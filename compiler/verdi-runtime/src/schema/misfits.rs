//! The stored values that a program cannot keep, and the advice about them.

use super::changes::Changes;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

#[derive(Debug, Default)]
pub(crate) struct Misfits {
    /// The values that do not fit, by the name that an option would give them.
    values: BTreeMap<String, Misfit>,
    /// Guesses at the new names of waits and of their variables.
    guesses: BTreeMap<String, String>,
    /// The options that may mean several types.
    pub(super) ambiguous: BTreeSet<String>,
}

#[derive(Debug)]
pub(crate) struct Misfit {
    pub(crate) reason: String,
    /// The number of values that discarding the name would lose.
    pub(crate) values: u64,
    /// A guess at the new name, or a placeholder if there are several candidates.
    pub(crate) new_name: Option<String>,
    pub(crate) remedy: Remedy,
}

/// What to do about values that were not renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Remedy {
    Discard,
    /// They are waiting handlers, which can also be discarded.
    Finish,
    /// They are requests that a transformer has promised to deliver.
    Deliver,
    /// They are functions, and their meanings are only in the earlier crate.
    Upgrade,
    /// They are the fields of a transformer that the program lacks or has changed.
    KeepTransformer,
}

/// Stands for a new name that cannot be guessed.
pub(super) const ANY_NAME: &str = "NAME";

impl Misfits {
    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty() && self.ambiguous.is_empty()
    }

    pub(crate) fn add(&mut self, name: String, misfit: Misfit) {
        match self.values.get_mut(&name) {
            Some(known) => {
                known.values += misfit.values;
                known.remedy = known.remedy.max(misfit.remedy);
            }
            None => drop(self.values.insert(name, misfit)),
        }
    }

    /// Adds the misfit of a wait, with a guess at an old name and its new one.
    pub(super) fn add_wait(&mut self, name: &str, misfit: Misfit, renaming: Option<(String, String)>) {
        self.guesses.extend(renaming);
        self.add(name.to_owned(), misfit);
    }

    /// Counts more values for a name that is known not to fit.
    pub(super) fn add_values(&mut self, name: &str, values: u64) {
        if let Some(known) = self.values.get_mut(name) {
            known.values += values;
        }
    }

    pub(crate) fn extend(&mut self, other: Self) {
        self.ambiguous.extend(other.ambiguous);
        self.guesses.extend(other.guesses);
        for (name, misfit) in other.values {
            self.add(name, misfit);
        }
    }

    /// Lists the misfits, and says how to go on. `command` has failed with the options `given`.
    pub(crate) fn advice(&self, command: &str, given: &Changes) -> String {
        let is_right = |name: &String| !self.values.contains_key(name) && !self.ambiguous.contains(name);
        let mut command = command.to_owned();
        for (old, new) in given.renamed.iter().filter(|(old, _)| is_right(old)) {
            let _ = write!(command, " --rename '{old}={new}'");
        }
        for name in given.discarded.iter().filter(|name| is_right(name)) {
            let _ = write!(command, " --discard '{name}'");
        }

        let mut reasons = Vec::new();
        for name in &self.ambiguous {
            reasons.push(format!("several types have `{name}`, so write its type and a dot before it"));
        }

        let mut renaming = String::new();
        let mut discarding = String::new();
        let mut lost = 0;
        for (name, misfit) in &self.values {
            let Misfit { reason, values, .. } = misfit;
            reasons.push(match (misfit.remedy, values) {
                (Remedy::Finish, 1) => format!("1 handler waits at `{name}`, and cannot go on: {reason}"),
                (Remedy::Finish, _) => {
                    format!("{values} handlers wait at `{name}`, and cannot go on: {reason}")
                }
                _ => format!("`{name}` ({}) does not fit: {reason}", counted(*values)),
            });
            if let Some(new) = &misfit.new_name {
                let _ = write!(renaming, " --rename '{name}={new}'");
            }
            if matches!(misfit.remedy, Remedy::Discard | Remedy::Finish) {
                let _ = write!(discarding, " --discard '{name}'");
                lost += misfit.values;
            }
        }

        for (old, new) in &self.guesses {
            let _ = write!(renaming, " --rename '{old}={new}'");
        }

        let mut advice = format!("{}. Nothing was changed", reasons.join("; "));
        if renaming.contains(&format!("={ANY_NAME}'")) {
            let _ = write!(advice, ". To keep the values under another name, use `{command}{renaming}`");
        } else if !renaming.is_empty() {
            let _ = write!(advice, ". If you have renamed this, run `{command}{renaming}`");
        }
        for (remedy, sentence) in REMEDIES {
            if self.values.values().any(|misfit| misfit.remedy == remedy) {
                let _ = write!(advice, ". {sentence}");
            }
        }
        if !discarding.is_empty() {
            let _ = write!(advice, ". To give up {}, run `{command}{discarding}`", counted(lost));
        }
        advice
    }
}

const REMEDIES: [(Remedy, &str); 4] = [
    (
        Remedy::Finish,
        "To lose no work, run the earlier program until `status` shows no handler at such a wait, or change the new \
         code so that they can go on",
    ),
    (Remedy::Deliver, "To lose no request, run the earlier program until its requests are delivered"),
    (
        Remedy::Upgrade,
        "To keep the stored functions, emit this program with `--upgrade-from` and the earlier crate",
    ),
    (
        Remedy::KeepTransformer,
        "The guarantees of a transformer depend on its fields, so keep the transformer",
    ),
];

/// `1 value` or `3 values`.
pub(crate) fn counted(values: u64) -> String {
    format!("{values} value{}", if values == 1 { "" } else { "s" })
}
