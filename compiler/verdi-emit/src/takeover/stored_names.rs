//! The names by which `--rename` and `--discard` can refer to the constructors and fields of some types.

use super::types::{Constructor, Side};
use super::{Changes, Refusal};
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct StoredNames {
    types: BTreeSet<String>,
    /// For each name, the types that it applies to.
    owners: BTreeMap<String, BTreeSet<String>>,
}

impl StoredNames {
    /// The names in the types `roots`, and in the types that these consist of.
    pub(super) fn reached_from(side: &Side, roots: impl IntoIterator<Item = String>) -> Self {
        let mut names = Self { types: BTreeSet::new(), owners: BTreeMap::new() };
        let mut pending = Vec::from_iter(roots);
        while let Some(ty) = pending.pop() {
            if !names.types.insert(ty.clone()) {
                continue;
            }
            for constructor in side.declared_constructors(&ty) {
                names.add(&ty, constructor);
                pending.extend(constructor.fields.iter().flat_map(|field| field.ty.names()));
            }
        }
        names
    }

    fn add(&mut self, ty: &str, Constructor { label: constructor, fields, .. }: &Constructor) {
        let mut names = vec![constructor.clone(), format!("{ty}.{constructor}")];
        for label in fields.iter().map(|field| &field.label) {
            names.push(format!("{constructor}.{label}"));
            names.push(format!("{ty}.{constructor}.{label}"));
            names.push(format!("{ty}.{label}"));
        }

        for name in names {
            self.owners.entry(name).or_default().insert(ty.to_owned());
        }
    }

    pub(super) fn has_type(&self, ty: &str) -> bool {
        self.types.contains(ty)
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.owners.contains_key(name)
    }

    /// Whether a constructor or a field has this name, with nothing before it.
    pub(super) fn has_unqualified(&self, name: &str) -> bool {
        self.owners.keys().any(|known| known.rsplit('.').next() == Some(name))
    }

    /// How an option names a constructor of a type, or a field with its constructor.
    pub(super) fn option_name(&self, ty: &str, name: &str) -> String {
        let is_shared = self.owners.get(name).is_some_and(|owners| owners.len() > 1);
        if is_shared { format!("{ty}.{name}") } else { name.to_owned() }
    }

    /// Checks that no option applies to several types.
    pub(super) fn check_options(&self, changes: &Changes) -> Result<(), Refusal> {
        for name in changes.old_names() {
            if let Some(owners) = self.owners.get(name).filter(|owners| owners.len() > 1) {
                let choices = Vec::from_iter(owners.iter().map(|ty| format!("`{ty}.{name}`")));
                return Err(Refusal {
                    reason: format!("an option names `{name}`, which several types have"),
                    advice: vec![format!("write {}", choices.join(" or "))],
                });
            }
        }
        Ok(())
    }
}
