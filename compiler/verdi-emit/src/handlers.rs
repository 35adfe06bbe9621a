//! The fingerprint of the code that nodes run, apart from their machine.
//!
//! A data folder is a log of events, and other handlers would reach another state from it. In a system with a
//! machine, the fingerprint is made from the source, so that it does not depend on the form in which a
//! version of `verdic` emits it. In any other system it is made from the emitted code, types included,
//! because it alone decides whether a journal is replayed.
//!
//! `canonical.rs` brings emitted code into the form that is hashed, and `shortcuts.rs` says what fingerprints
//! leave out. `first_state.rs` has the fingerprint of a machine's first state, and `meanings.rs` has the
//! fingerprints of the functions in requests.

use crate::Emitter;
use crate::body::UNHANDLED;
use crate::fingerprint::{canonical_fingerprint, code_of_items, hash};
use crate::tokens::has_word;
use std::collections::BTreeSet;
use std::fmt::Write;
use verdi_core::{DataRole, Durability};
use verdi_diagnostics::{Files, Span};
use verdi_hir::Replicated;
use verdi_hir::hir::{CtorRef, Delay, Event, ExprKind, FnId, PatternKind, Program, System};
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

    /// The outermost pieces of source, in the order in which they were found. They lack the parts that are `left_out`.
    fn text(&self, files: &Files, left_out: &[Span]) -> String {
        let mut pieces: Vec<Span> = Vec::new();
        for span in &self.spans {
            if !pieces.iter().any(|piece| piece.file == span.file && piece.to(*span) == *piece) {
                pieces.push(*span);
            }
        }
        pieces.iter().map(|piece| without_layout(&without_parts(files, *piece, left_out)) + ";").collect()
    }
}

impl Emitter<'_> {
    /// The fingerprint of a system without a machine, whose kinds have been emitted. `declarations` is the
    /// code for its nodes and timers.
    pub(crate) fn handlers_without_machine(&mut self, parameters: &str, declarations: &str) -> u64 {
        let mut code = self.types_module();
        code.push_str(declarations);
        code.push_str(&self.functions_text());
        code.push_str(&self.fingerprinted.replace(UNHANDLED, ""));

        // A parameter may serve only properties, and a comment may mention it.
        let uncommented: String =
            code.split_inclusive('\n').filter(|it| !it.trim().starts_with("//")).collect();
        for (name, parameter) in code_of_items(parameters) {
            if has_word(&uncommented, &name) {
                code.push_str(&parameter);
            }
        }

        let waits = self.program.types.iter().filter(|(_, def)| def.role == DataRole::Wait);
        let waits: Vec<String> = waits.map(|(id, _)| self.data_name_of(id)).collect();
        canonical_fingerprint(&code, &waits)
    }

    /// The fingerprint of a system with a machine. `None` for any other system.
    pub(crate) fn handlers(&self) -> Option<u64> {
        let machine = Replicated::outermost(self.program, self.applied.system)?.machine;
        let handlers = Handlers::of(self.program, self.system);
        let mut left_out = self.shortcuts.spans.clone();
        left_out.extend(self.program.left_out.get(&self.applied.system).into_iter().flatten());
        let mut text = handlers.text(self.source.files, &left_out) + &handlers.names;
        // The timers of a machine decide its states.
        for timer in &self.program.systems[machine].members.timers {
            let _ = write!(text, "{} {}", timer.name, timer.every);
            if let Some([Delay::Fixed(us), _]) = timer.delays {
                let _ = write!(text, " {us};");
            }
        }
        for (param, value) in handlers.params.iter().map(|at| self.param(*at)) {
            let _ = write!(text, "{}={value:?};", param.name);
        }
        Some(hash(&text))
    }
}

/// The source of a piece without some parts, and without the comma after each.
fn without_parts(files: &Files, piece: Span, parts: &[Span]) -> String {
    let mut parts: Vec<&Span> =
        parts.iter().filter(|part| part.file == piece.file && piece.to(**part) == piece).collect();
    parts.sort_by_key(|part| part.start);
    let (mut text, mut start) = (String::new(), piece.start);
    for part in parts {
        text += files.slice(Span { start, end: part.start.max(start), ..piece });
        let has_comma = files.slice(Span { start: part.end, ..piece }).starts_with(',');
        start = start.max(part.end + u32::from(has_comma));
    }
    text + files.slice(Span { start, ..piece })
}

/// Source without comments and white space.
pub(crate) fn without_layout(source: &str) -> String {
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
