//! What the model of a database does at a `COMMIT`, as its source shows.

use crate::rules::{Rule, first_reading};
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_hir::hir::{Event, ExprKind, KindId, Place, PlaceRoot, System, Wait, WaitFor};
use verdi_hir::visit::{TreeNode, preorder};
use verdi_lines::Line;

const COMMITS: [&str; 3] = ["COMMIT", "END", "COMMIT PREPARED 'a'"];

/// The calls that rules map to a `COMMIT`.
pub(crate) struct CommitCalls {
    /// The fields that their code uses, unless it changes none. A write that changes only these may be a
    /// draft until the commit.
    pub(crate) fields: BTreeSet<SmolStr>,
    /// Whether the node has `on down`, in which it can undo the writes of a caller that has crashed.
    pub(crate) notices_crashes: bool,
}

impl CommitCalls {
    /// `None` if none of the rules of a kind maps a `COMMIT`.
    pub(crate) fn of(system: &System, kind_id: KindId, rules: &[Rule]) -> Option<Self> {
        let members = system.written.as_ref().map_or(&system.members, |written| &written.members);
        let kind = &members.kinds[kind_id];
        let mapped = COMMITS.iter().filter_map(|it| first_reading(rules, &Line::new((*it).to_owned())));
        let names: Vec<&SmolStr> = mapped.map(|at| &rules[at].source.name).collect();
        if names.is_empty() {
            return None;
        }

        let calls = members.calls.iter().filter(|it| it.kind == kind_id && names.contains(&&it.request.name));
        let mut pending = Vec::from_iter(calls.map(|call| &call.code.body));
        let mut procs = BTreeSet::new();
        let mut fields = BTreeSet::new();
        let mut changes_any = false;
        while let Some(code) = pending.pop() {
            preorder(code, |node| {
                let (field, proc) = match node {
                    TreeNode::Expr(expr) => match &expr.kind {
                        ExprKind::Field(field) => (Some(*field), None),
                        ExprKind::CallProc(proc, _) => (None, Some(*proc)),
                        ExprKind::Wait(Wait { until: WaitFor::Proc(proc), .. }, _) => (None, Some(*proc)),
                        _ => (None, None),
                    },
                    TreeNode::Place(Place { root: PlaceRoot::Field(field), .. }) => (Some(*field), None),
                    TreeNode::Place(_) | TreeNode::Stmt(_) | TreeNode::Pattern(_) => (None, None),
                };
                changes_any |= field.is_some() && matches!(node, TreeNode::Place(_));
                fields.extend(field.map(|id| kind.fields[id].name.clone()));
                pending.extend(proc.filter(|id| procs.insert(*id)).map(|id| &kind.procs[id].code.body));
            });
        }

        fields.retain(|_| changes_any);
        let notices_crashes = kind.handlers.iter().any(|handler| matches!(handler.event, Event::Down(_)));
        Some(Self { fields, notices_crashes })
    }
}
