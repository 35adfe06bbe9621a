//! What the runtime needs to know about a node that has lost its data folder.

use crate::Emitter;
use crate::members::{field_names, fields};
use std::fmt::Write;
use verdi_core::{Durability, FieldRole};
use verdi_hir::hir::{Field, Kind};
use verdi_hir::known;

impl Emitter<'_> {
    /// The method that says which nodes may come back with an empty folder, if there are any.
    pub(crate) fn keeps_state(&self) -> String {
        let mut tests = Vec::new();
        for (kind, names) in self.system.members.kinds.values().zip(self.names.kinds.values()) {
            // The fields of an extern node are only a model, unlike those of its transformers.
            let is_real =
                |field: &Field| !self.is_extern_kind(kind) || (field.depth as usize) < self.transformers();
            let has_data = |field: &Field| match field.role {
                FieldRole::Plain | FieldRole::Internal | FieldRole::Waits | FieldRole::Armed(_) => {
                    is_real(field)
                }
                _ => false,
            };
            if !fields(kind, Durability::Durable).into_iter().any(has_data) {
                tests.push(format!("!node.{}()", names.is()));
            }
        }

        let has_machine = verdi_hir::Replicated::outermost(self.program, self.applied.system).is_some();
        if tests.is_empty() || has_machine {
            return String::new();
        }
        format!("\nfn keeps_state(node: Node) -> bool {{ {} }}\n", tests.join(" && "))
    }

    /// The items through which the library's transformers rebuild their fields from other nodes.
    pub(crate) fn recover_from(&self) -> String {
        let mut recovered = Vec::new();
        let mut code = String::new();
        let mut prefix = String::new();
        let mut layer = self.applied.system;
        while let Some((_, subject)) = self.program.systems[layer].transformed {
            let (names, steps): (&[&str], String) = match self.library_transformer(layer) {
                Some((known::RELIABLE_DURABLE, _)) => {
                    (&known::CHANNEL_FIELDS, self.recover_channels(&prefix))
                }
                Some((known::PRIMARY_BACKUP_DURABLE, _)) => {
                    (&known::REPLICA_FIELDS, self.recover_machine(&prefix))
                }
                _ => (&[], String::new()),
            };
            recovered.extend(names.iter().map(|name| format!("{prefix}{name}")));
            code += &steps;
            prefix += "inner.";
            layer = subject;
        }

        if code.is_empty() {
            return code;
        }
        format!(
            "\nconst RECOVERED: &'static [&'static str] = &{recovered:?};\n\n\
             #[allow(unused_mut, reason = \"only some transformers can find that messages are missing\")]\n\
             fn recover_from(&mut self, other: &Self) -> bool {{ let mut is_whole = true; {code} is_whole }}\n"
        )
    }

    /// A node goes on after the last number that the other node has had. It has had all numbers that the
    /// other node has given and no longer keeps.
    fn recover_channels(&self, prefix: &str) -> String {
        let [next, unacked, had] = known::CHANNEL_FIELDS;
        let theirs = self.durable_parts("other", "&", prefix, &[next, unacked, had]);
        let own = self.durable_parts("self", "&mut ", prefix, &[next, had]);
        format!(
            "let (them, their_next, unacked, their_had) = {theirs};\n\
             let (me, next, had) = {own};\n\
             if let Some(seen) = their_had.get(&me) {{\n\
                 next.insert(them, seen.beyond.iter().max().map_or(seen.below, |last| last + 1));\n\
                 is_whole &= seen.beyond.is_empty();\n\
             }}\n\
             if let Some(&given) = their_next.get(&me) {{\n\
                 let kept = unacked.iter().map(|(key, _)| key).filter(|(to, _)| *to == me);\n\
                 let below = kept.map(|(_, number)| *number).min().unwrap_or(given);\n\
                 let beyond = (below..given).filter(|number| !unacked.contains(&(me, *number))).collect();\n\
                 had.insert(them, super::types::{} {{ below, beyond }});\n\
             }}\n",
            self.had_type(&format!("{prefix}{had}"))
        )
    }

    /// The Rust type of the values of a field that is a map.
    fn had_type(&self, label: &str) -> String {
        let mut all = self.system.members.kinds.values().flat_map(|kind| kind.fields.values());
        match all.find(|field| field.name == label).and_then(|field| field.ty.parts().last()) {
            Some(verdi_hir::hir::Ty::Data(id, _)) => self.data_name_of(*id),
            _ => String::new(),
        }
    }

    /// The other node of a pair has applied every input that was answered.
    fn recover_machine(&self, prefix: &str) -> String {
        let [machine, applied, _] = known::REPLICA_FIELDS;
        let theirs = self.durable_parts("other", "&", prefix, &[machine, applied]);
        let own = self.durable_parts("self", "&mut ", prefix, &[machine, applied]);
        format!(
            "let (_, their_machine, their_count) = {theirs};\n\
             let (_, machine, count) = {own};\n\
             machine.clone_from(their_machine);\n\
             *count = *their_count;\n"
        )
    }

    /// An expression for the identity of a member, and references to some of its durable fields.
    fn durable_parts(&self, member: &str, reference: &str, prefix: &str, labels: &[&str]) -> String {
        let mut arms = String::new();
        for (kind, names) in self.system.members.kinds.values().zip(self.names.kinds.values()) {
            let mut parts = String::new();
            for label in labels {
                let _ =
                    write!(parts, ", {reference}state.{}", durable_name(kind, &format!("{prefix}{label}")));
            }
            let _ = writeln!(
                arms,
                "Self::{}(node) => {{ let state = {reference}*node.durable; (node.me{parts}) }}",
                names.ty
            );
        }
        format!("match {member} {{ {arms} }}")
    }
}

/// The name in Rust of the durable field with a label.
fn durable_name(kind: &Kind, label: &str) -> String {
    let durable = fields(kind, Durability::Durable);
    let position = durable.iter().position(|field| field.name == label);
    position.map(|at| field_names(&durable).swap_remove(at)).unwrap_or_default()
}
