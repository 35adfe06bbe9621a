//! Decides which constructor or field of the new program stands for one of the earlier program.
//!
//! For a machine, `--rename` and `--discard` take effect here, in the emitted code. For any other system they
//! take effect when a node starts, in `verdi-runtime/src/schema/encoding.rs`.

use super::losses::Losses;
use crate::takeover::Refusal;
use crate::takeover::changes::{Changes, Fate};
use crate::takeover::stored_names::StoredNames;
use crate::takeover::types::{Constructor, Field, Type};
use std::collections::BTreeSet;

pub(super) struct Pairing<'c> {
    changes: &'c Changes,
    /// The names in the earlier machine's state, inputs and outputs. All others belong to transformers.
    users: StoredNames,
    /// The old names in the options that have had an effect.
    used: BTreeSet<String>,
    losses: Losses,
}

/// What becomes of a constructor or a field of the earlier program.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Counterpart {
    /// The one at this position in the new program.
    At(usize),
    Discarded,
    /// The new program lacks it, and no option names it.
    Missing,
}

impl<'c> Pairing<'c> {
    pub(super) fn new(changes: &'c Changes, users: StoredNames) -> Result<Self, Refusal> {
        users.check_options(changes)?;
        Ok(Self { changes, users, used: BTreeSet::new(), losses: Losses::default() })
    }

    /// Whether the earlier machine has a type or a constructor with a name.
    pub(super) fn is_users_name(&self, name: &str) -> bool {
        self.users.has_type(name) || self.users.has(name)
    }

    /// The fate of a name in the earlier type `ty`, and the name in its option. If the user and a transformer
    /// have a name, an option means the user's.
    fn fate(&self, ty: &Type, owners: &[&str], name: &str) -> (Fate<'c>, String) {
        let (fate, option) = self.changes.fate(owners, name);
        if !self.users.has_type(&ty.name) && self.users.has(&option) {
            return (Fate::Kept, String::new());
        }
        (fate, option)
    }

    /// The counterpart of a constructor. `types` are its type in the earlier program and in the new one.
    pub(super) fn constructor(
        &mut self,
        old: &Constructor,
        news: &[Constructor],
        types: [&Type; 2],
    ) -> Counterpart {
        let (fate, option) = self.fate(types[0], &[&types[0].name, &types[1].name, ""], &old.label);
        let labelled = |label: &str| news.iter().position(|new| new.label == label);
        let renamed = if let Fate::Renamed(new) = fate { labelled(new) } else { None };

        // The first releases do not name the constructor of a struct, so then the fields decide.
        let mut alike = (0..news.len()).filter(|at| news[*at].is_struct() || news[*at].has_labels_of(old));
        let of_struct = alike.next().filter(|_| old.is_struct() && alike.next().is_none());

        let counterpart = match renamed.or_else(|| labelled(&old.label)).or(of_struct) {
            Some(at) => Counterpart::At(at),
            // A log must not lose entries.
            None if fate == Fate::Discarded && self.users.has_type(&types[0].name) => Counterpart::Discarded,
            None => Counterpart::Missing,
        };
        if renamed.is_some() || counterpart == Counterpart::Discarded {
            self.used.insert(option);
        }
        counterpart
    }

    /// The counterpart of each field of a constructor of the earlier type `ty`. Options name a field after
    /// one of the `owners`.
    pub(super) fn fields(
        &mut self,
        ty: &Type,
        olds: &[Field],
        news: &[Field],
        owners: &[&str],
    ) -> Result<Vec<Counterpart>, Refusal> {
        let labelled = |label: &str| news.iter().position(|new| new.label == label);
        let mut counterparts = Vec::new();
        for old in olds {
            let (fate, option) = self.fate(ty, owners, &old.label);
            let counterpart = match fate {
                Fate::Discarded => Counterpart::Discarded,
                Fate::Renamed(new) => {
                    Counterpart::At(labelled(new).ok_or_else(|| Refusal::unknown_new_name(&option, new))?)
                }
                Fate::Kept => labelled(&old.label).map_or(Counterpart::Missing, Counterpart::At),
            };
            if let Counterpart::At(at) = counterpart
                && counterparts.contains(&counterpart)
            {
                return Err(format!("two fields of `{}` would become `{}`", owners[0], news[at].label).into());
            }

            self.used.insert(option);
            counterparts.push(counterpart);
        }
        Ok(counterparts)
    }

    /// Notes that the new program lacks a constructor or a field of the earlier type `ty`. It may have
    /// become one of the `candidates`.
    pub(super) fn note_missing(&mut self, ty: &Type, name: &str, candidates: Vec<String>) {
        let is_users = self.users.has_type(&ty.name);
        self.losses.add(self.users.option_name(&ty.name, name), candidates, is_users);
    }

    /// Whether the new program lacks something of a transformer.
    pub(super) fn lacks_part_of_transformer(&self) -> bool {
        self.losses.has_part_of_transformer()
    }

    /// Checks that nothing is lost unless an option names it, and that each option has had an effect.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        match self.changes.old_names().find(|name| !self.used.contains(*name)) {
            Some(unused) => Err(Refusal::unknown_name(unused)),
            None => self.losses.check(),
        }
    }
}

/// The names that a missing field may have: those of the similar `news` that are no field's counterpart.
pub(super) fn candidates(old: &Field, news: &[Field], counterparts: &[Counterpart]) -> Vec<String> {
    let mut candidates = Vec::new();
    for (at, new) in news.iter().enumerate() {
        if !counterparts.contains(&Counterpart::At(at)) && new.ty.is_similar(&old.ty) {
            candidates.push(new.label.clone());
        }
    }
    candidates
}
