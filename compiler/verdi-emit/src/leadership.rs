//! The method that tells the runtime who leads. Any system may have some of the fields that `raft` uses.

use crate::Emitter;
use crate::replicated_log::place;
use crate::system::is_node;
use std::fmt::Write;
use verdi_core::Durability;
use verdi_hir::hir::{CtorRef, Field, Kind, Ty};
use verdi_hir::known::raft::{JOINING, LEADER, LEADING, ROLE, TERM};

const TYPE: &str = "verdi_runtime::process::Leadership";

impl Emitter<'_> {
    /// The method `leadership`, if a kind has a field for it.
    pub(crate) fn leadership(&mut self) -> String {
        let kinds = &self.system.members.kinds;
        let has_any = |kind| [ROLE, TERM, LEADER, JOINING].iter().any(|name| field(kind, name).is_some());
        if !kinds.values().any(has_any) {
            return String::new();
        }

        let mut arms = String::new();
        for (id, kind) in kinds.iter() {
            let (binding, parts) = self.leadership_of(kind);
            let _ = writeln!(arms, "Self::{}({binding}) => {TYPE} {{ {parts} }},", self.names.kinds[&id].ty);
        }
        format!("\nfn leadership(&self) -> {TYPE}<Node> {{ match self {{ {arms} }} }}\n")
    }

    /// The pattern for a node of a kind, and the fields of its `Leadership`.
    fn leadership_of(&mut self, kind: &Kind) -> (&'static str, String) {
        let mut binding = "_";
        let mut read = |field: &Field| {
            binding = "node";
            place(kind, field)
        };

        let role = field(kind, ROLE).filter(|role| self.is_short(&role.ty));
        let is_leader = role.map(|role| match self.leading(&role.ty).map(|ctor| self.variant_path(ctor)) {
            Some(Some(leading)) => format!("Some({} == {leading})", read(role)),
            // The type has no other constructor.
            Some(None) => "Some(true)".to_owned(),
            None => "Some(false)".to_owned(),
        });
        let term =
            field(kind, TERM).filter(|term| term.ty == Ty::Int).map(|term| format!("Some({})", read(term)));
        let [leader, joining] = [LEADER, JOINING]
            .map(|name| field(kind, name).filter(|field| self.is_optional_node(&field.ty)).map(&mut read));

        let [is_leader, term, leader, joining] =
            [is_leader, term, leader, joining].map(|value| value.unwrap_or_else(|| "None".to_owned()));
        (binding, format!("is_leader: {is_leader}, term: {term}, leader: {leader}, joining: {joining}"))
    }

    /// The constructor for a leader, in the type of roles.
    fn leading(&self, roles: &Ty) -> Option<CtorRef> {
        let Ty::Data(id, _) = roles else { return None };
        let (index, _) = (0..).zip(&self.program.types[*id].ctors).find(|(_, ctor)| ctor.name == LEADING)?;
        Some(CtorRef::Data(*id, index))
    }

    fn is_optional_node(&self, ty: &Ty) -> bool {
        matches!(ty, Ty::Data(id, args) if self.program.builtin.option == Some(*id) && args.iter().all(is_node))
    }
}

/// A field that deployed nodes have.
fn field<'a>(kind: &'a Kind, name: &str) -> Option<&'a Field> {
    kind.fields.values().find(|field| field.name == name && field.durability != Durability::Ghost)
}
