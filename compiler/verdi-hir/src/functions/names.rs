//! The names of the constructors for closures. Stored data has them, so none depends on a line or a body.

use super::flow::Flow;
use crate::hir::{FnId, FnRole, Program};
use rustc_hash::FxHashMap;
use smol_str::{SmolStr, format_smolstr};

/// Names that differ from each other.
#[derive(Default)]
pub(super) struct UniqueNames {
    /// Each name, with the last number that was tried after it.
    taken: FxHashMap<SmolStr, u32>,
}

impl UniqueNames {
    /// `wanted`, with a number from 2 on if it is taken.
    pub(super) fn add(&mut self, wanted: &str) -> SmolStr {
        let mut name = SmolStr::new(wanted);
        while self.taken.contains_key(&name) {
            let number = self.taken.entry(wanted.into()).or_insert(1);
            *number += 1;
            name = format_smolstr!("{wanted}{number}");
        }
        self.taken.insert(name.clone(), 1);
        name
    }
}

/// The constructor's name for each function that is passed to a slot.
pub(super) fn constructor_names(program: &Program, flow: &Flow) -> FxHashMap<FnId, SmolStr> {
    let mut taken = UniqueNames::default();
    let mut names = FxHashMap::default();

    // A declared name stays as it is, also in several instances of a library node.
    for (id, _) in flow.closures.keys() {
        let def = &program.fns[*id];
        if def.role == (FnRole::Literal { is_named: true }) {
            taken.add(&def.name);
            names.insert(*id, def.name.clone());
        }
    }

    for ((id, _), closure) in &flow.closures {
        let def = &program.fns[*id];
        let is_literal = matches!(def.role, FnRole::Literal { .. });
        let words = if is_literal { &closure.path[..] } else { std::slice::from_ref(&def.name) };
        names.entry(*id).or_insert_with(|| taken.add(&camel_case(words)));
    }
    names
}

/// `WebIsOpen` for `Web` and `is_open`.
pub(super) fn camel_case(names: &[SmolStr]) -> String {
    let mut joined = String::new();
    for word in names.iter().flat_map(|name| name.split(|c: char| !c.is_alphanumeric())) {
        let mut letters = word.chars();
        joined.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        joined.extend(letters);
    }
    joined
}
