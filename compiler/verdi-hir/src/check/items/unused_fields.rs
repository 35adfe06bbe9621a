//! Removes the internal fields that only the removed code of an instance used.
//!
//! Snapshots of the releases have their fields by position, so an instance must not gain a field for a
//! feature that it does without. Only the last fields go, and so no other field gets a new id.

use super::unused_procs::for_each_body;
use crate::check::Checker;
use crate::check::resolve::index::List;
use crate::check::resolve::owner::Owner;
use crate::hir::{Expr, ExprKind, FieldId, KindId, Place, PlaceRoot, SystemId};
use crate::visit::{TreeNode, preorder};
use rustc_hash::FxHashSet;
use verdi_core::FieldRole;

impl Checker<'_> {
    /// Shortens the state of the instances whose nodes use `is_given` or `is_called`.
    pub(super) fn remove_unused_fields(&mut self, system: SystemId) {
        let instances = self.declared.instances.iter().filter(|it| it.system == system);
        let kinds: Vec<KindId> =
            instances.filter(|it| self.uses_is_given(it.node)).map(|it| it.kind).collect();

        for kind in kinds {
            let members = &mut self.program.systems[system].members;
            let mut in_code: FxHashSet<FieldId> = FxHashSet::default();
            for_each_body(members, kind, |body| add_fields(body, &mut in_code));

            let fields = std::mem::take(&mut members.kinds[kind].fields);
            let mut kept = 0;
            for (id, field) in fields.iter() {
                let is_observed = self.used.fields.contains(&(Owner::System(system), kind, id.as_u32()));
                if field.role != FieldRole::Internal || is_observed || in_code.contains(&id) {
                    kept = id.as_u32() as usize + 1;
                }
            }
            for (_, field) in fields.into_iter().take(kept) {
                members.kinds[kind].fields.push(field);
            }
            self.index.forget(List::Fields(Owner::System(system), kind));
        }
    }
}

fn add_fields(body: &Expr, found: &mut FxHashSet<FieldId>) {
    preorder(body, |node| {
        if let TreeNode::Expr(Expr { kind: ExprKind::Field(field), .. })
        | TreeNode::Place(Place { root: PlaceRoot::Field(field), .. }) = node
        {
            found.insert(*field);
        }
    });
}
