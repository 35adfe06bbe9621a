//! The values of `--rename` and `--discard`, and what they mean for a stored name.

use super::Schema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What the operator has decided about stored names. A field is named with its kind or its constructor, as in
/// `Bank.fees`. A constructor may be named with its type.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Changes {
    /// The fields, constructors and nodes whose values are given up.
    pub(crate) discarded: Vec<String>,
    /// The new names of fields and constructors. A new name has nothing before it.
    pub(crate) renamed: BTreeMap<String, String>,
}

/// What becomes of the values with a stored name.
#[derive(Debug, PartialEq)]
pub(super) enum Fate {
    Kept,
    Renamed(String),
    /// The operator has given them up under this name.
    Discarded(String),
}

/// All changes between the program that stored a state and the program that reads it.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    /// The options of the command. For the names that they mention, `steps` do not count.
    pub(crate) given: Changes,
    /// The changes of each program in between, from the oldest.
    pub(crate) steps: Vec<Changes>,
}

impl Changes {
    /// The options that a program was emitted with.
    pub(crate) fn new(renamed: &[(&str, &str)], discarded: &[&str]) -> Self {
        Self {
            discarded: discarded.iter().map(ToString::to_string).collect(),
            renamed: renamed.iter().map(|(old, new)| (old.to_string(), new.to_string())).collect(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.discarded.is_empty() && self.renamed.is_empty()
    }

    /// The fate of a name. Options have one of the `prefixes` before it.
    fn fate(&self, prefixes: &[String], name: &str) -> Fate {
        for prefix in prefixes {
            let qualified = format!("{prefix}{name}");
            if self.discarded.contains(&qualified) {
                return Fate::Discarded(qualified);
            }
            if let Some(new) = self.renamed.get(&qualified) {
                return Fate::Renamed(new.clone());
            }
        }
        Fate::Kept
    }

    /// The renamings that undo these changes. Constructors that were merged into one of `earlier` stay
    /// merged.
    fn inverse(&self, earlier: &Schema) -> Self {
        let mut renamed = BTreeMap::new();
        for (qualified, new) in &self.renamed {
            let (prefix, old) = qualified.split_at(qualified.find('.').map_or(0, |dot| dot + 1));
            let keeps_own_values = self.fate(&[prefix.to_owned(), String::new()], new) == Fate::Kept;
            if !(keeps_own_values && earlier.state.has_constructor(new)) {
                renamed.insert(format!("{prefix}{new}"), old.to_owned());
            }
        }
        Self { discarded: Vec::new(), renamed }
    }
}

impl History {
    pub(crate) fn is_empty(&self) -> bool {
        self.given.is_empty() && self.steps.iter().all(Changes::is_empty)
    }

    pub(crate) fn discards(&self, node: &str) -> bool {
        matches!(self.fate(&[String::new()], node), Fate::Discarded(_))
    }

    /// The fate of a name. Options have one of the `prefixes` before it, such as `Bank.`.
    pub(super) fn fate(&self, prefixes: &[String], name: &str) -> Fate {
        let mut fate = self.given.fate(prefixes, name);
        if fate != Fate::Kept {
            return fate;
        }

        for step in &self.steps {
            let current = if let Fate::Renamed(new) = &fate { new } else { name };
            match step.fate(prefixes, current) {
                Fate::Kept => {}
                renamed @ Fate::Renamed(_) => fate = renamed,
                discarded @ Fate::Discarded(_) => return discarded,
            }
        }
        fate
    }

    /// The steps that lead back to the program with the schema `earlier`.
    pub(super) fn inverse(&self, earlier: &Schema) -> Vec<Changes> {
        let mut steps = vec![self.given.inverse(earlier)];
        steps.extend(self.steps.iter().rev().map(|step| step.inverse(earlier)));
        steps.retain(|step| !step.is_empty());
        steps
    }
}

/// Reads the value of `--rename`.
#[cfg_attr(not(feature = "net"), allow(dead_code, reason = "only the command line has the option"))]
pub(crate) fn parse_renaming(text: &str) -> Result<(String, String), &'static str> {
    const FORM: &str = "write it like `Bank.fees=charges` for a field, or `Open=Pending` for a constructor";
    let (old, new) = text.split_once('=').ok_or(FORM)?;
    let new = match old.split_once('.') {
        Some((owner, _)) => new.strip_prefix(&format!("{owner}.")).unwrap_or(new),
        None if old.starts_with(char::is_uppercase) => new,
        None => return Err(FORM),
    };
    Ok((old.to_owned(), new.to_owned()))
}
