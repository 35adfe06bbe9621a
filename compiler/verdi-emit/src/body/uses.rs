//! How often a body uses its variables, which decides what may be moved, borrowed or left out.

use crate::forms::Form;
use crate::procs::Procs;
use rustc_hash::FxHashSet;
use std::collections::BTreeMap;
use verdi_hir::hir::{Expr, ExprKind, LocalId, PlaceRoot};
use verdi_hir::visit::{self, TreeNode};

/// The uses of all variables in a body.
#[derive(Debug, Default)]
pub(super) struct VariableUses {
    /// The number of uses in the whole body.
    total: BTreeMap<LocalId, usize>,
    /// The number of uses in the code emitted so far.
    emitted: BTreeMap<LocalId, usize>,
    /// Variables that are assigned, as a whole or in part.
    assigned: FxHashSet<LocalId>,
    /// Variables of which only fields are read, and each field only once.
    read_by_field: FxHashSet<LocalId>,
}

impl VariableUses {
    /// Counts the uses in `e`, plus one use after it of each variable in `after`.
    pub(super) fn of(e: Option<&Expr>, after: &[LocalId]) -> Self {
        let mut uses = Self::default();
        for local in after {
            *uses.total.entry(*local).or_default() += 1;
        }
        let mut fields: BTreeMap<LocalId, Vec<u32>> = BTreeMap::new();
        let Some(e) = e else { return uses };
        visit::preorder(e, |node| match node {
            TreeNode::Expr(e) => {
                if let Form::Local(local) = Form::of(e) {
                    *uses.total.entry(local).or_default() += 1;
                }
                if let ExprKind::Get(base, _, field) = &e.kind
                    && let ExprKind::Local(local) = base.kind
                {
                    fields.entry(local).or_default().push(*field);
                }
            }
            TreeNode::Place(place) => {
                if let PlaceRoot::Local(local) = place.root {
                    uses.assigned.insert(local);
                    *uses.total.entry(local).or_default() += 1;
                }
            }
            TreeNode::Stmt(_) | TreeNode::Pattern(_) => {}
        });
        for (local, mut fields) in fields {
            let count = fields.len();
            fields.sort_unstable();
            fields.dedup();
            if fields.len() == count && uses.total.get(&local) == Some(&count) {
                uses.read_by_field.insert(local);
            }
        }
        uses
    }

    pub(super) fn is_used(&self, local: LocalId) -> bool {
        self.total.contains_key(&local)
    }

    pub(super) fn is_assigned(&self, local: LocalId) -> bool {
        self.assigned.contains(&local)
    }

    /// Counts a use in emitted code. Returns whether it is the last one of the body.
    pub(super) fn count(&mut self, local: LocalId) -> bool {
        let emitted = self.emitted.entry(local).or_default();
        *emitted += 1;
        self.total.get(&local) == Some(emitted)
    }

    /// Keeps `code`, which is emitted next, from moving variables that are still needed after it.
    pub(super) fn keep_during<'e>(&mut self, needed: &ReadSet, code: impl Iterator<Item = &'e Expr>) {
        let inside: Vec<Self> = code.map(|e| Self::of(Some(e), &[])).collect();
        for (local, total) in self.total.iter_mut().filter(|(local, _)| needed.locals.contains(local)) {
            let count: usize = inside.iter().filter_map(|uses| uses.total.get(local)).sum();
            let has_last_use = count > 0 && self.emitted.get(local).unwrap_or(&0) + count == *total;
            *total += usize::from(has_last_use);
        }
    }

    /// Adds the uses in code that was emitted separately.
    pub(super) fn add_emitted(&mut self, other: &Self) {
        for (local, emitted) in &other.emitted {
            *self.emitted.entry(*local).or_default() += emitted;
        }
    }

    /// Whether every use reads a field that no other use reads: then each field can be moved out.
    pub(super) fn is_read_by_field(&self, local: LocalId) -> bool {
        self.read_by_field.contains(&local)
    }
}

/// The variables and fields that expressions read. It shows whether a borrow of them may last while other code runs.
#[derive(Debug, Default)]
pub(super) struct ReadSet {
    locals: FxHashSet<LocalId>,
    /// Whether any field of the node is read.
    node: bool,
}

impl ReadSet {
    pub(super) fn of(e: &Expr) -> Self {
        let mut read_set = Self::default();
        read_set.add(e);
        read_set
    }

    /// The node itself, as `self` reads it.
    pub(super) fn of_node() -> Self {
        Self { node: true, ..Self::default() }
    }

    pub(super) fn add(&mut self, e: &Expr) {
        visit::preorder(e, |node| {
            let TreeNode::Expr(e) = node else { return };
            match Form::of(e) {
                Form::Local(local) => drop(self.locals.insert(local)),
                Form::Field(_) | Form::Proc(..) => self.node = true,
                Form::If(..) | Form::Match(..) | Form::Block(..) | Form::Value => {}
            }
        });
    }

    /// Whether the variable or field that contains a place is read. All fields of a node count as one.
    pub(super) fn contains(&self, root: &PlaceRoot) -> bool {
        match root {
            PlaceRoot::Local(local) => self.locals.contains(local),
            PlaceRoot::Field(_) | PlaceRoot::NetVar(_) => self.node,
        }
    }

    /// Whether `code` may change anything in the set.
    pub(super) fn is_changed_by(&self, code: &Expr, procs: &Procs) -> bool {
        let mut changed = false;
        visit::preorder(code, |node| {
            changed |= match node {
                TreeNode::Expr(e) => {
                    matches!(Form::of(e), Form::Proc(id, _) if self.node && !procs.is_read_only(id))
                }
                TreeNode::Place(place) => self.contains(&place.root),
                TreeNode::Stmt(_) | TreeNode::Pattern(_) => false,
            };
        });
        changed
    }

    pub(super) fn locals(&self) -> impl Iterator<Item = LocalId> {
        self.locals.iter().copied()
    }
}
