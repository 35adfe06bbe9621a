//! The warning about a loop that locks the rows of a query by key, an order that no server promises.

use crate::check::Checker;
use crate::hir::{
    Code, Condition, Expr, ExprKind, Kind, KindId, LocalId, Members, Pattern, PatternKind, Stmt, StmtKind,
    Ty, WaitFor,
};
use crate::known::services::{ADVISORY_LOCKS, DATABASE, ROW_LOCKS, UNORDERED_READS};
use crate::visit::{TreeNode, preorder};
use std::collections::BTreeSet;
use verdi_core::Op;
use verdi_diagnostics::{Diagnostic, Span, codes};

impl Checker<'_> {
    /// One warning for each such loop, and for each transaction that is never committed.
    pub(crate) fn doubts_about_databases(&self) -> Vec<Diagnostic> {
        let mut found = Vec::new();
        for instance in &self.declared.instances {
            let node = &self.program.systems[instance.node];
            let is_database = node.name == DATABASE && self.program.library_files.contains(&node.span.file);
            let written = self.program.systems[instance.system].written.as_deref();
            let Some(written) = written.filter(|_| is_database) else { continue };

            let members = &written.members;
            for (id, kind) in &members.kinds {
                let client = Client { members, kind, database: instance.kind };
                let calls = members.calls.iter().filter(|call| call.kind == id).map(|call| &call.code);
                let handlers = kind.handlers.iter().map(|handler| &handler.code);
                for code in handlers.chain(calls).chain(kind.procs.values().map(|proc| &proc.code)) {
                    found.extend(client.locking_loops(code).into_iter().map(warning));
                    found.extend(client.uncommitted(code));
                }
            }
        }
        found
    }
}

fn warning(source: Span) -> Diagnostic {
    Diagnostic::warning(codes::V0755, source, "this loop locks rows as if their query had `ORDER BY`")
        .label("visited by ascending key")
        .note("a real server may answer in any order, so two such transactions can deadlock")
        .note(
            "if the query does have `ORDER BY` on the key, loop over a list: `[key for key in rows.keys()]`",
        )
}

/// A kind of node that may call a database.
pub(super) struct Client<'a> {
    pub(super) members: &'a Members,
    pub(super) kind: &'a Kind,
    pub(super) database: KindId,
}

impl Client<'_> {
    /// The sources of the loops over the rows of a query that lock rows.
    fn locking_loops(&self, code: &Code) -> Vec<Span> {
        let mut found = Vec::new();
        if self.makes(&code.body, &ADVISORY_LOCKS) {
            return found;
        }

        // The variables with the answer to a query, or with a part of it. Each is bound before it is used.
        let mut answers = BTreeSet::new();
        preorder(&code.body, |node| {
            for (pattern, value) in bindings(&node) {
                if self.is_answer(value, &answers) {
                    add_variables(pattern, &mut answers);
                }
            }
            if let TreeNode::Stmt(Stmt { kind: StmtKind::For(_, source, body), .. }) = node
                && matches!(source.ty, Ty::Map(..) | Ty::Set(_))
                && self.is_answer(source, &answers)
                && self.makes(body, &ROW_LOCKS)
            {
                found.push(source.span);
            }
        });
        found
    }

    fn is_answer(&self, value: &Expr, answers: &BTreeSet<LocalId>) -> bool {
        match &value.kind {
            ExprKind::Local(local) => answers.contains(local),
            ExprKind::Op(Op::MapKeys, args) => self.is_answer(&args[0], answers),
            _ => self.is_call(value, &UNORDERED_READS),
        }
    }

    pub(super) fn is_call(&self, expr: &Expr, names: &[&str]) -> bool {
        let ExprKind::Wait(wait, _) = &expr.kind else { return false };
        let WaitFor::Answer(call) = wait.until else { return false };
        let call = &self.members.calls[call as usize];
        call.kind == self.database && names.contains(&&*call.request.name)
    }

    /// Whether some code, or a proc that it awaits, makes one of these calls.
    pub(super) fn makes(&self, code: &Expr, names: &[&str]) -> bool {
        let mut open = vec![code];
        let mut seen = BTreeSet::new();
        let mut found = false;
        while let Some(code) = open.pop() {
            preorder(code, |node| {
                let TreeNode::Expr(expr) = node else { return };
                found |= self.is_call(expr, names);
                if let ExprKind::Wait(wait, _) = &expr.kind
                    && let WaitFor::Proc(proc) = wait.until
                    && seen.insert(proc)
                {
                    open.push(&self.kind.procs[proc].code.body);
                }
            });
        }
        found
    }
}

/// The patterns of a statement or an expression, each with the value that it takes apart.
fn bindings<'a>(node: &TreeNode<'a>) -> Vec<(&'a Pattern, &'a Expr)> {
    match node {
        TreeNode::Stmt(Stmt { kind: StmtKind::Let(pattern, value), .. }) => {
            vec![(pattern, let_else_value(value))]
        }
        TreeNode::Expr(expr) => match &expr.kind {
            ExprKind::Is(value, pattern) | ExprKind::If(Condition::Let(pattern, value), ..) => {
                vec![(pattern, value)]
            }
            ExprKind::Match(value, arms) => arms.iter().map(|arm| (&arm.pattern, &**value)).collect(),
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}

/// A `let … else` has become a `let` of an `if let`. This is the value that the latter takes apart.
fn let_else_value(value: &Expr) -> &Expr {
    match &value.kind {
        ExprKind::If(Condition::Let(_, inner), ..) => inner,
        _ => value,
    }
}

fn add_variables(pattern: &Pattern, found: &mut BTreeSet<LocalId>) {
    preorder(pattern, |node| {
        if let TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) = node {
            found.insert(*local);
        }
    });
}
