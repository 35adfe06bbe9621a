//! Decides which constructor or field of the new program stands for one of the earlier program.

use super::losses::Losses;
use crate::takeover::Refusal;
use crate::takeover::changes::{Changes, Fate};
use crate::takeover::types::{Constructor, Field, Type};
use std::collections::BTreeSet;

pub(super) struct Pairing<'c> {
    changes: &'c Changes,
    /// The old names in the options that have had an effect.
    used: BTreeSet<String>,
    pub(super) losses: Losses,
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
    pub(super) fn new(changes: &'c Changes) -> Self {
        Self { changes, used: BTreeSet::new(), losses: Losses::default() }
    }

    /// The counterpart of a constructor. `types` are its type in the earlier program and in the new one.
    pub(super) fn constructor(
        &mut self,
        old: &Constructor,
        news: &[Constructor],
        types: [&Type; 2],
    ) -> Counterpart {
        let (fate, option) = self.changes.fate(&["", &types[0].name, &types[1].name], &old.label);
        let labelled = |label: &str| news.iter().position(|new| new.label == label);
        let renamed = if let Fate::Renamed(new) = fate { labelled(new) } else { None };

        // The first releases do not name the constructor of a struct, so then the fields decide.
        let mut alike = (0..news.len()).filter(|at| news[*at].is_struct() || news[*at].has_labels_of(old));
        let of_struct = alike.next().filter(|_| old.is_struct() && alike.next().is_none());

        let counterpart = match renamed.or_else(|| labelled(&old.label)).or(of_struct) {
            Some(at) => Counterpart::At(at),
            None if fate == Fate::Discarded => Counterpart::Discarded,
            None => Counterpart::Missing,
        };
        if renamed.is_some() || counterpart == Counterpart::Discarded {
            self.used.insert(option);
        }
        counterpart
    }

    /// The counterpart of each field of a constructor. Options name a field after one of the `owners`.
    pub(super) fn fields(
        &mut self,
        olds: &[Field],
        news: &[Field],
        owners: &[&str],
    ) -> Result<Vec<Counterpart>, Refusal> {
        let labelled = |label: &str| news.iter().position(|new| new.label == label);
        let mut counterparts = Vec::new();
        for old in olds {
            let (fate, option) = self.changes.fate(owners, &old.label);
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

    /// Notes a field that is missing. It may have become one of the `news` that is no field's counterpart.
    pub(super) fn note_missing(
        &mut self,
        name: String,
        old: &Field,
        news: &[Field],
        counterparts: &[Counterpart],
        is_users: bool,
    ) {
        let mut candidates = Vec::new();
        for (at, new) in news.iter().enumerate() {
            if !counterparts.contains(&Counterpart::At(at)) && new.ty.is_similar(&old.ty) {
                candidates.push(new.label.clone());
            }
        }
        self.losses.add(name, candidates, is_users);
    }

    /// Checks that nothing is lost unless an option names it, and that each option has had an effect.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        match self.changes.old_names().find(|name| !self.used.contains(*name)) {
            Some(unused) => Err(Refusal::unknown_name(unused)),
            None => self.losses.check(),
        }
    }
}
