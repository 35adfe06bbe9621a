//! The names of the earlier program that the new one lacks, and that no option mentions.

use crate::takeover::Refusal;
use std::collections::BTreeMap;

/// Stands for a new name that cannot be guessed.
const ANY_NAME: &str = "NAME";

#[derive(Default)]
pub(super) struct Losses(BTreeMap<String, Loss>);

struct Loss {
    /// The new names that it may have.
    candidates: Vec<String>,
    /// No option is advised for what belongs to a transformer.
    is_users: bool,
}

impl Losses {
    pub(super) fn add(&mut self, name: String, candidates: Vec<String>, is_users: bool) {
        let known = self.0.entry(name).or_insert(Loss { candidates, is_users });
        known.is_users &= is_users;
    }

    pub(super) fn has_part_of_transformer(&self) -> bool {
        self.0.values().any(|loss| !loss.is_users)
    }

    /// Refuses the upgrade if there are any.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        let names: Vec<String> = self.0.keys().map(|name| format!("`{name}`")).collect();
        let reason = match &names[..] {
            [] => return Ok(()),
            [name] => format!("{name} was removed, but stored data may contain it"),
            _ => format!("{} were removed, but stored data may contain them", names.join(", ")),
        };

        let mut renamings = Vec::new();
        let mut discards = Vec::new();
        for (name, loss) in self.0.iter().filter(|(_, loss)| loss.is_users) {
            match &loss.candidates[..] {
                [] => {}
                [only] => renamings.push(format!("--rename '{name}={only}'")),
                _ => renamings.push(format!("--rename '{name}={ANY_NAME}'")),
            }
            discards.push(format!("--discard '{name}'"));
        }

        let mut advice = Vec::new();
        if !renamings.is_empty() {
            advice.push(format!("to keep the values under a new name, add `{}`", renamings.join(" ")));
        }
        if !discards.is_empty() {
            advice.push(format!("to give up the values, add `{}`", discards.join(" ")));
        }
        if discards.len() < names.len() {
            advice.push(
                "the guarantees of a transformer depend on its fields, so keep the transformer".to_owned(),
            );
        }
        Err(Refusal { reason, advice })
    }
}
