//! Comparisons that a program makes itself: what they say is often what a proof needs.

use super::{Name, Vocabulary, written};
use std::collections::BTreeSet;
use verdi_core::{KindId, Op};
use verdi_hir::hir::{self, Expr, ExprKind, Ty};
use verdi_hir::visit::{TreeNode, preorder};

/// Stands for a number in a comparison.
const NUMBER: char = '\u{1}';

impl Vocabulary<'_> {
    /// Comparisons that the handlers of a kind make about their own state, and properties about a node, such as
    /// `votes.len() * 2 > voters`. A zero byte stands for the node.
    pub(crate) fn guards(&self, kind: KindId) -> Vec<String> {
        self.comparisons(kind).into_iter().filter(|guard| !guard.contains(NUMBER)).collect()
    }

    /// Those about what a map of a node has for a number, such as `votes[term].len() * 2 > voters`: for each number among some names.
    pub(super) fn guards_about_numbers(&self, kind: KindId, node: &str, names: &[Name]) -> Vec<String> {
        let numbers: Vec<&Name> =
            names.iter().filter(|name| name.node.is_none() && name.ty == Ty::Int).collect();
        let guards = self.comparisons(kind).into_iter().filter(|guard| guard.contains(NUMBER));
        let about = |guard: String| {
            let guard = guard.replace('\0', node);
            numbers.iter().map(|number| guard.replace(NUMBER, &number.text)).collect::<Vec<_>>()
        };
        guards.flat_map(about).collect()
    }

    /// All of them. [`NUMBER`] stands for a number that is a key of a map.
    fn comparisons(&self, kind: KindId) -> Vec<String> {
        let declared = &self.system.members.kinds[kind];
        let mut found = Vec::new();
        let mut visit = |it: TreeNode<'_>| {
            let TreeNode::Expr(expr) = it else { return };
            let compares = match &expr.kind {
                ExprKind::Op(op, _) => matches!(op, Op::Lt | Op::Le | Op::Gt | Op::Ge | Op::Eq),
                ExprKind::Call(..) => expr.ty == Ty::Bool,
                _ => false,
            };
            let (mut sizes, mut variables) = (false, BTreeSet::new());
            let (mut numbers, mut keys) = (BTreeSet::new(), BTreeSet::new());
            preorder(expr, |it| {
                if let TreeNode::Expr(inner) = it {
                    if let ExprKind::Local(local) = inner.kind {
                        if inner.ty == Ty::Int { &mut numbers } else { &mut variables }.insert(local);
                    }
                    if let ExprKind::Op(Op::MapIndex | Op::MapGet | Op::MapGetOr, args) = &inner.kind
                        && let ExprKind::Local(key) = args[1].kind
                        && args[1].ty == Ty::Int
                    {
                        keys.insert(key);
                    }
                    sizes |=
                        matches!(inner.kind, ExprKind::Op(Op::SetLen | Op::MapLen, _) | ExprKind::Call(..));
                }
            });
            let is_simple = variables.len() <= 1 && numbers.len() <= 1 && numbers == keys;
            if let (true, Some(text)) = (compares && sizes && is_simple, self.text(declared, expr))
                && text.contains('\0')
                && !found.contains(&text)
            {
                found.push(text);
            }
        };
        for handler in &declared.handlers {
            if let Some(guard) = &handler.guard {
                preorder(guard, &mut visit);
            }
            preorder(&handler.code.body, &mut visit);
        }
        declared.procs.values().for_each(|procedure| preorder(&procedure.code.body, &mut visit));
        for property in &self.system.members.properties {
            if let hir::PropertyKind::Invariant { code, .. } = &property.kind {
                preorder(&code.body, &mut visit);
            }
        }
        found
    }

    /// An expression as a property says it, if it reads nothing but the state of a node, parameters and a number.
    fn text(&self, kind: &hir::Kind, expr: &Expr) -> Option<String> {
        Some(match &expr.kind {
            ExprKind::Int(value) => value.to_string(),
            ExprKind::Bool(value) => value.to_string(),
            ExprKind::Param(position) => self.system.params.get(*position as usize)?.name.to_string(),
            ExprKind::Local(_) if expr.ty == Ty::Int => NUMBER.to_string(),
            ExprKind::SelfNode => "\0".to_owned(),
            ExprKind::Set(parts) if parts.is_empty() => "set[]".to_owned(),
            // A property may not fault.
            ExprKind::Op(Op::MapIndex, args) if matches!(expr.ty, Ty::Set(_)) => {
                format!("{}.get({}, set[])", self.text(kind, &args[0])?, self.text(kind, &args[1])?)
            }
            ExprKind::Field(field) => format!("\0.{}", kind.fields[*field].name),
            ExprKind::NodeField(node, of, field)
                if matches!(node.kind, ExprKind::Local(_))
                    && std::ptr::eq(&self.system.members.kinds[*of], kind) =>
            {
                format!("\0.{}", kind.fields[*field].name)
            }
            ExprKind::Call(function, types, args)
                if types.is_empty() && !self.program.fns[*function].of_node =>
            {
                let args: Option<Vec<String>> = args.iter().map(|arg| self.text(kind, arg)).collect();
                format!("{}({})", self.program.fns[*function].name, args?.join(", "))
            }
            // A property cannot call a function of a node.
            ExprKind::Call(function, _, args) if args.is_empty() => {
                let ExprKind::Block(stmts, Some(result)) = &self.program.fns[*function].code.body.kind else {
                    return None;
                };
                format!("({})", self.text(kind, result).filter(|_| stmts.is_empty())?)
            }
            ExprKind::Op(op, args) => written(*op, args, |arg| self.text(kind, arg))?,
            _ => return None,
        })
    }
}
