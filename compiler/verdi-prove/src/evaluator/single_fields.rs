//! Fields of single nodes that a count or a sum over other nodes reads.

use super::{Evaluator, combinations};
use crate::bit::Bit;
use crate::value::{Map, Node, Set, Value};
use std::collections::BTreeSet;
use std::rc::Rc;
use verdi_core::{KindId, Op};
use verdi_hir::hir::{Expr, ExprKind, LocalId, Pattern, PatternKind};
use verdi_hir::visit::{TreeNode, preorder};

/// The most combinations of values that are told apart.
const CASES_MAX: usize = 8;

/// A field of a single node that conditions and values read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SingleField {
    kind: KindId,
    field: usize,
    /// Whether they only look up the node that they are about, in a set or map.
    is_looked_up: bool,
}

/// The fields of single nodes that conditions and values read. `None` if they read more than these and the state of the node that they
/// are about.
pub(crate) fn single_fields_of<'e>(
    pattern: &Pattern,
    parts: impl IntoIterator<Item = &'e Expr>,
) -> Option<Vec<SingleField>> {
    let PatternKind::Bind(node) = &pattern.kind else { return None };
    let mut bound: Vec<LocalId> = vec![*node];
    let mut own = true;
    let (mut read, mut looked_up) = (Vec::new(), BTreeSet::new());
    let mut visit = |it: TreeNode<'_>| match it {
        TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) => bound.push(*local),
        TreeNode::Expr(expr) => match &expr.kind {
            ExprKind::Op(
                Op::MapGet | Op::MapGetOr | Op::MapIndex | Op::MapContains | Op::SetContains,
                args,
            ) if matches!(&args[1].kind, ExprKind::Local(local) if local == node) => {
                looked_up.insert(std::ptr::from_ref(&args[0]));
            }
            ExprKind::NodeField(of, kind, field) if matches!(of.kind, ExprKind::SingleNode(_)) => {
                let is_looked_up = looked_up.contains(&std::ptr::from_ref(expr));
                read.push(SingleField { kind: *kind, field: field.as_u32() as usize, is_looked_up });
            }
            ExprKind::NodeField(of, ..) | ExprKind::Timers(of) => {
                own &= matches!(&of.kind, ExprKind::Local(local) if local == node);
            }
            ExprKind::Local(local) => own &= bound.contains(local),
            ExprKind::NetVar(_)
            | ExprKind::Packets
            | ExprKind::DistinctPackets
            | ExprKind::Nodes(_)
            | ExprKind::SelfNode
            | ExprKind::Field(_)
            | ExprKind::Call(..) => own = false,
            _ => {}
        },
        TreeNode::Pattern(_) | TreeNode::Stmt(_) | TreeNode::Place(_) => {}
    };
    parts.into_iter().for_each(|part| preorder(part, &mut visit));
    own.then_some(read)
}

impl Evaluator<'_> {
    /// What can be said of nodes that are not considered depends on the values of these fields: each combination, and when it is the one.
    /// Empty if there are many. Of what is only looked up, the part that is about considered nodes does not matter.
    pub(crate) fn values_of_fields(&mut self, read: &[SingleField]) -> Vec<(Vec<Value>, Bit)> {
        let value = |SingleField { kind, field, is_looked_up }: &SingleField| {
            let state = self.world.node(Node { kind: *kind, at: Some(0) })?;
            let value = &state.fields[*field];
            Some(match value {
                Value::Set(Set { rest, .. }) | Value::Map(Map { rest, .. }) if *is_looked_up => {
                    let rest = Set { elements: Rc::default(), has: Vec::new(), rest: rest.clone() };
                    vec![(Value::Set(rest), Bit::TRUE)]
                }
                value => value.alternatives(),
            })
        };
        let read: Option<Vec<_>> = read.iter().map(value).collect();
        let cases = read.and_then(|read| combinations(read.iter().map(Vec::as_slice), CASES_MAX));
        let cases = cases.unwrap_or_default().into_iter().map(|case| {
            let (read, when): (Vec<Value>, Vec<Bit>) = case.into_iter().unzip();
            (read, self.circuit.all(when))
        });
        cases.collect()
    }
}
