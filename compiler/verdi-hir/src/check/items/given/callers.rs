//! How a system uses the calls of an instance, as far as its text tells.

use crate::check::items::unused_procs::for_each_body;
use crate::hir::{Event, Expr, ExprKind, KindId, Members, Stmt, StmtKind, Wait, WaitFor};
use crate::visit::{TreeNode, preorder};

/// Who makes a call.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Callers {
    Nobody,
    /// Each node that makes it has one thread at a time, and makes it in one place.
    Single,
    Several,
}

/// The callers of each call of a kind, in order.
pub(super) fn of_calls(members: &mut Members, callee: KindId) -> Vec<Callers> {
    let mut found = vec![Callers::Nobody; members.calls.len()];
    let kinds: Vec<KindId> = members.kinds.keys().collect();
    for kind in kinds {
        let mut places = vec![0_usize; found.len()];
        let mut has_threads = handlers_overlap(members, kind);
        for_each_body(members, kind, |body| {
            preorder(&*body, |node| {
                has_threads |= matches!(node, TreeNode::Stmt(Stmt { kind: StmtKind::Spawn { .. }, .. }));
                if let TreeNode::Expr(Expr { kind: ExprKind::Wait(Wait { until, .. }, _), .. }) = node
                    && let WaitFor::Answer(call) | WaitFor::Answers(call, _) = until
                    && let Some(count) = places.get_mut(*call as usize)
                {
                    *count += 1;
                }
            });
        });

        for (callers, count) in found.iter_mut().zip(places).filter(|(_, count)| *count > 0) {
            let here = if count > 1 || has_threads { Callers::Several } else { Callers::Single };
            *callers = here.max(*callers);
        }
    }
    members.calls.iter().zip(found).filter(|(call, _)| call.kind == callee).map(|(_, it)| it).collect()
}

/// Whether a handler of a kind may begin while another one waits. A crash ends all threads, and a timer does
/// not fire while its handler waits.
fn handlers_overlap(members: &Members, kind: KindId) -> bool {
    let mut starts = false;
    let mut timeouts = 0_usize;
    for handler in &members.kinds[kind].handlers {
        match handler.event {
            Event::Start | Event::Reboot => starts = true,
            Event::Timeout(_) => timeouts += 1,
            Event::Input(_) | Event::Message(..) => return true,
        }
    }
    timeouts + usize::from(starts) > 1 || members.calls.iter().any(|call| call.kind == kind)
}
