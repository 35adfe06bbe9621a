//! The values of `--rename` and `--discard`, and what they mean for a stored name.

use crate::outline::is_spawn;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What the operator has decided about stored names. A field is named with its kind or its constructor, as in
/// `Bank.fees`. A constructor may be named with its type, and must be if several types have it.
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
    /// The earlier program that takes the state back has this name for something else.
    Unknown,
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
    pub(super) fn fate(&self, prefixes: &[String], name: &str) -> Fate {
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

    /// Replaces what these changes say about the names that some others mention.
    pub(super) fn overrule(&mut self, others: &Self) {
        self.discarded.retain(|name| !others.renamed.contains_key(name));
        self.discarded.extend(others.discarded.iter().cloned());
        self.renamed.extend(others.renamed.clone());
    }
}

/// Reads the value of `--rename`.
#[cfg_attr(not(feature = "net"), allow(dead_code, reason = "only the command line has the option"))]
pub(crate) fn parse_renaming(text: &str) -> Result<(String, String), &'static str> {
    const FORM: &str = "write it like `Bank.fees=charges` for a field, or `Open=Pending` for a constructor";
    let (old, new) = text.split_once('=').ok_or(FORM)?;
    let new = match old.split_once('.') {
        Some((owner, _)) => new.strip_prefix(&format!("{owner}.")).unwrap_or(new),
        None if old.starts_with(char::is_uppercase) || is_spawn(old) => new,
        None => return Err(FORM),
    };
    Ok((old.to_owned(), new.to_owned()))
}
