//! Statements of the library that only save time. They are not part of any fingerprint, so a program opens
//! the journals that it wrote before they were added.

use rustc_hash::FxHashMap;
use verdi_diagnostics::{FileId, Span};
use verdi_hir::hir::{ExprKind, FnId, Program};
use verdi_hir::known;

#[derive(Clone, Default)]
pub(crate) struct Shortcuts {
    /// For each function with a shortcut, a copy without it.
    pub(crate) plain_copies: FxHashMap<FnId, FnId>,
    pub(crate) spans: Vec<Span>,
}

impl Shortcuts {
    /// Finds the shortcuts, and adds the copies to the program.
    pub(crate) fn extract(program: &mut Program, library: &[FileId]) -> Self {
        let mut shortcuts = Self::default();
        for id in Vec::from_iter(program.fns.keys()) {
            let def = &program.fns[id];
            if def.name != known::WITH_NUMBER || !library.contains(&def.span.file) {
                continue;
            }

            let mut copy = def.clone();
            if let ExprKind::Block(stmts, _) = &mut copy.code.body.kind
                && known::SHORTCUT_POSITION < stmts.len()
            {
                shortcuts.spans.push(stmts.remove(known::SHORTCUT_POSITION).span);
                shortcuts.plain_copies.insert(id, program.fns.push(copy));
            }
        }
        shortcuts
    }
}
