//! The procs of a kind: their names, which of them are called, and which have effects.

use crate::forms::Form;
use crate::names::{NameScope, snake};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::Durability;
use verdi_hir::hir::{Effect, Expr, FieldId, Kind, PlaceRoot, ProcId, Stmt};
use verdi_hir::visit::{self, TreeNode};

/// The procs of the current kind.
#[derive(Default)]
pub(crate) struct Procs {
    names: BTreeMap<ProcId, String>,
    /// The procs that emitted code calls, in the order of the first calls.
    pub(crate) called: Vec<ProcId>,
    /// The procs that have no effects.
    read_only: BTreeSet<ProcId>,
    /// The fields that deployed nodes do not have. Changing them is no effect.
    ghosts: BTreeSet<FieldId>,
}

impl Procs {
    /// The procs that are `extended` get further code, which may have effects.
    pub(crate) fn new(kind: &Kind, extended: &[ProcId], methods: &mut NameScope) -> Self {
        let mut names = BTreeMap::new();
        for (id, proc) in &kind.procs {
            names.insert(id, methods.unique(snake(proc.emitted_name.as_ref().unwrap_or(&proc.name))));
        }
        Self { names, ..Self::unnamed(kind, extended) }
    }

    /// The procs of a kind, only to ask for effects.
    pub(crate) fn unnamed(kind: &Kind, extended: &[ProcId]) -> Self {
        let ghosts = kind.fields.iter().filter(|(_, field)| field.durability == Durability::Ghost);
        let mut procs = Self { ghosts: ghosts.map(|(id, _)| id).collect(), ..Self::default() };
        // A proc has the effects of the procs that it calls, so this repeats until nothing changes.
        loop {
            let known = procs.read_only.len();
            let found = kind
                .procs
                .iter()
                .filter(|(id, proc)| !extended.contains(id) && !procs.has_effects(&proc.code.body));
            procs.read_only = found.map(|(id, _)| id).collect();
            if procs.read_only.len() == known {
                return procs;
            }
        }
    }

    /// Whether an expression changes the state of the node, or has effects outside it.
    pub(crate) fn has_effects(&self, e: &Expr) -> bool {
        let mut has_effects = false;
        visit::preorder(e, |node| {
            has_effects |= match node {
                TreeNode::Expr(e) => matches!(Form::of(e), Form::Proc(id, _) if !self.is_read_only(id)),
                TreeNode::Place(place) => {
                    matches!(place.root, PlaceRoot::Field(field) if !self.is_ghost(field))
                }
                TreeNode::Stmt(stmt) => stmt_has_effects(stmt),
                TreeNode::Pattern(_) => false,
            };
        });
        has_effects
    }

    pub(crate) fn is_ghost(&self, field: FieldId) -> bool {
        self.ghosts.contains(&field)
    }

    /// Whether a proc neither changes the state of the node nor has effects outside it.
    pub(crate) fn is_read_only(&self, id: ProcId) -> bool {
        self.read_only.contains(&id)
    }

    /// The name of a proc, for a call. Only procs that are called are emitted.
    pub(crate) fn called(&mut self, id: ProcId) -> String {
        if !self.called.contains(&id) {
            self.called.push(id);
        }
        self.names.get(&id).cloned().unwrap_or_default()
    }
}

/// Whether a statement itself has effects outside the node, apart from the expressions in it.
fn stmt_has_effects(stmt: &Stmt) -> bool {
    !matches!(stmt.kind.effect(), Effect::None | Effect::State)
}
