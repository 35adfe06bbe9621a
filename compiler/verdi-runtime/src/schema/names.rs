//! The stored names that mean nothing, or something else, unless their type is written before them.

use super::migration::INNER;
use super::roles::spelled;
use super::{DURABLE, Form, Schema};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(super) struct StoredNames {
    /// The constructors, and the fields with their constructors, that several types have.
    shared: BTreeSet<String>,
    /// The durable fields with their kinds. A constructor may have the name of a kind.
    of_nodes: BTreeSet<String>,
}

impl StoredNames {
    pub(super) fn of(schema: &Schema) -> Self {
        let mut names = Self::default();
        let mut pending = Vec::new();
        for kind in &schema.state.parts {
            for field in kind.part(DURABLE).into_iter().flat_map(|fields| &fields.parts) {
                names.of_nodes.insert(format!(
                    "{}.{}",
                    kind.label,
                    spelled(field.label.trim_start_matches(INNER))
                ));
                pending.push(field);
            }
        }

        let mut first_owners: BTreeMap<String, &str> = BTreeMap::new();
        while let Some(ty) = pending.pop() {
            if !matches!(ty.form, Form::Enum | Form::Record(_)) {
                pending.extend(&ty.parts);
                continue;
            }

            for constructor in ty.constructors() {
                let name = constructor.constructor_name();
                let fields = constructor.labels().map(|field| format!("{name}.{field}"));
                for name in fields.chain([name.to_owned()]) {
                    // Types whose names were not stored may all be different.
                    let other = first_owners.insert(name.clone(), &ty.rust_type);
                    if other.is_some_and(|other| other.is_empty() || other != ty.rust_type) {
                        names.shared.insert(name);
                    }
                }
                pending.extend(&constructor.parts);
            }
        }
        names
    }

    pub(super) fn is_ambiguous(&self, name: &str) -> bool {
        self.shared.contains(name) && !self.is_of_node(name)
    }

    pub(super) fn is_of_node(&self, name: &str) -> bool {
        self.of_nodes.contains(name)
    }

    /// How an option names a constructor of a type, or a field with its constructor.
    pub(super) fn in_option(&self, rust_type: &str, name: &str) -> String {
        let needs_type = self.shared.contains(name) || self.is_of_node(name);
        if needs_type { format!("{rust_type}.{name}") } else { name.to_owned() }
    }
}
