//! The fingerprint of the code that nodes run around their machine.
//!
//! A data folder is a log of events, and other handlers would reach another state from it. The fingerprint is made from the source, so
//! that it does not depend on the form in which a version of `verdic` emits it.

use crate::Emitter;
use crate::fingerprint::hash;
use std::collections::BTreeSet;
use std::fmt::Write;
use verdi_core::Durability;
use verdi_diagnostics::{Files, Span};
use verdi_hir::Replicated;
use verdi_hir::hir::{CtorRef, Event, ExprKind, FnId, PatternKind, Program, System};
use verdi_hir::visit::{self, TreeNode};

/// What the handlers of a system consist of, without its machine.
#[derive(Default)]
pub(crate) struct Handlers {
    /// The parameters that they read.
    pub(crate) params: BTreeSet<u32>,
    functions: BTreeSet<FnId>,
    spans: Vec<Span>,
    /// What the spans do not show: fields, events, and the inputs that `S.reads` stands for.
    names: String,
}

impl Handlers {
    pub(crate) fn of(program: &Program, system: &System) -> Self {
        let mut all = Self::default();
        for kind in system.members.kinds.values() {
            for field in kind.fields.values().filter(|field| field.durability != Durability::Ghost) {
                let _ = write!(all.names, "{} {};", field.name, field.durability == Durability::Durable);
                all.add(program, system, (&field.init.body).into());
            }
            for handler in &kind.handlers {
                let _ = write!(all.names, "{};", handler.name);
                if let Event::Input(pattern) | Event::Message(pattern, _) = &handler.event {
                    all.add(program, system, pattern.into());
                }
                for code in handler.guard.iter().chain([&handler.code.body]) {
                    all.add(program, system, code.into());
                }
            }
            kind.procs.values().for_each(|proc| all.add(program, system, (&proc.code.body).into()));
        }
        all
    }

    /// Adds code, and the functions that it calls.
    fn add(&mut self, program: &Program, system: &System, code: TreeNode<'_>) {
        visit::preorder(code, |node| match node {
            TreeNode::Expr(e) => {
                self.spans.push(e.span);
                if let ExprKind::Param(at) = e.kind {
                    self.params.insert(at);
                } else if let ExprKind::Call(id, ..) = e.kind
                    && program.fns[id].machine_op.is_none()
                    && self.functions.insert(id)
                {
                    self.add(program, system, (&program.fns[id].code.body).into());
                }
            }
            TreeNode::Pattern(pattern) => {
                self.spans.push(pattern.span);
                if let PatternKind::Ctor(CtorRef::Input(at), _) = pattern.kind {
                    let _ = write!(self.names, "{};", system.members.inputs[at as usize].name);
                }
            }
            TreeNode::Stmt(stmt) => self.spans.push(stmt.span),
            TreeNode::Place(_) => {}
        });
    }

    /// The outermost pieces of source, in the order in which they were found.
    fn text(&self, files: &Files) -> String {
        let mut pieces: Vec<Span> = Vec::new();
        for span in &self.spans {
            if !pieces.iter().any(|piece| piece.file == span.file && piece.to(*span) == *piece) {
                pieces.push(*span);
            }
        }
        pieces.iter().map(|piece| without_layout(files.slice(*piece)) + ";").collect()
    }
}

impl Emitter<'_> {
    /// The fingerprint. `None` without a machine: then no program could take over from this one.
    pub(crate) fn handlers(&self) -> Option<u64> {
        Replicated::outermost(self.program, self.applied.system)?;
        let handlers = Handlers::of(self.program, self.system);
        let mut text = handlers.text(self.source.files) + &handlers.names;
        for (param, value) in handlers.params.iter().map(|at| self.param(*at)) {
            let _ = write!(text, "{}={value:?};", param.name);
        }
        Some(hash(&text))
    }
}

/// Source without comments and white space.
fn without_layout(source: &str) -> String {
    let mut text = String::new();
    for line in source.lines() {
        let (mut in_string, mut is_escaped) = (false, false);
        for (at, c) in line.char_indices() {
            if !in_string && line[at..].starts_with("//") {
                break;
            }
            in_string ^= c == '"' && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
            if in_string || !c.is_whitespace() {
                text.push(c);
            }
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn layout_is_removed_outside_of_strings() {
        assert_eq!(without_layout("f( a, // \"\n  \"b \\\" // c\" ) // d"), "f(a,\"b \\\" // c\")");
    }
}
