//! The options `--rename` and `--discard`. They have the meaning that the runtime gives them in `migrate`.

use std::collections::{BTreeMap, BTreeSet};

/// What the user has decided about the stored names of an earlier program. A field is named with its kind or
/// its constructor, as in `Bank.fees`. A constructor may be named with its type.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// The new names, which have nothing before them.
    pub(super) renamed: BTreeMap<String, String>,
    pub(super) discarded: BTreeSet<String>,
}

/// What becomes of the values with a stored name.
#[derive(Debug, PartialEq)]
pub(super) enum Fate<'c> {
    Kept,
    Renamed(&'c str),
    Discarded,
}

impl Changes {
    /// Reads the values of the two options.
    ///
    /// # Errors
    /// What is wrong with one of them.
    pub fn parse(renamings: &[String], discarded: &[String]) -> Result<Self, String> {
        let mut changes = Self { renamed: BTreeMap::new(), discarded: discarded.iter().cloned().collect() };
        for renaming in renamings {
            let Some((old, new)) =
                renaming.split_once('=').filter(|(old, new)| !old.is_empty() && !new.is_empty())
            else {
                return Err(format!(
                    "`--rename {renaming}` needs two names: write it like `Bank.fees=charges` for a field, or \
                     `Open=Pending` for a constructor"
                ));
            };

            let owner =
                old.split_inclusive('.').next().filter(|owner| owner.ends_with('.')).unwrap_or_default();
            let new = new.strip_prefix(owner).unwrap_or(new);
            let other = changes.renamed.insert(old.to_owned(), new.to_owned());
            if other.is_some_and(|other| other != new) || changes.discarded.contains(old) {
                return Err(format!("two options say what becomes of `{old}`: remove one of them"));
            }
        }
        Ok(changes)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.renamed.is_empty() && self.discarded.is_empty()
    }

    /// The options that are about other names than some.
    pub(super) fn without(&self, is_left_out: impl Fn(&str) -> bool) -> Self {
        let mut others = self.clone();
        others.renamed.retain(|name, _| !is_left_out(name));
        others.discarded.retain(|name| !is_left_out(name));
        others
    }

    /// The names that the options mention.
    pub(super) fn old_names(&self) -> impl Iterator<Item = &String> {
        self.renamed.keys().chain(&self.discarded)
    }

    /// The fate of a name, and the name in its option. Options have one of the `owners` and a dot before it,
    /// or nothing if the owner is empty.
    pub(super) fn fate(&self, owners: &[&str], name: &str) -> (Fate<'_>, String) {
        for owner in owners {
            let qualified = if owner.is_empty() { name.to_owned() } else { format!("{owner}.{name}") };
            if self.discarded.contains(&qualified) {
                return (Fate::Discarded, qualified);
            }
            if let Some(new) = self.renamed.get(&qualified) {
                return (Fate::Renamed(new), qualified);
            }
        }
        (Fate::Kept, String::new())
    }
}
