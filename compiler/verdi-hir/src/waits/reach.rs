//! The waits that a check can come to, as far as the text tells.

use crate::hir::{
    Check, CtorRef, Event, Expr, ExprKind, KindId, Members, PatternKind, ProcId, Program, SystemId, Wait,
    WaitFor,
};
use crate::visit::{TreeNode, preorder_with_calls};
use std::collections::BTreeSet;
use verdi_core::ColdSort;

/// What makes further code run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    Proc(KindId, ProcId),
    Call(u32),
    Message(u32),
}

/// The waits of a system, or of the one inside its transformers, without those that only inputs lead to which the check leaves out.
pub(crate) fn reached(program: &Program, system: SystemId, check: &Check) -> Vec<Wait> {
    let outer = &program.systems[system];
    let mut layers = std::iter::successors(Some(outer), |it| Some(&program.systems[it.transformed?.1]));
    let Some(written) = layers.find_map(|it| it.written.as_deref()) else { return Vec::new() };
    let members = &written.members;
    let offered = (0..).zip(&outer.members.inputs);
    let left_out: BTreeSet<&str> =
        offered.filter(|(at, _)| check.leaves_out(*at)).map(|(_, it)| it.name.as_str()).collect();
    let is_left_out = |input: u32| left_out.contains(members.inputs[input as usize].name.as_str());
    // A network can make packets, so only `only` is a reason to doubt that a message arrives.
    let mut open = handlers(members, |event| match named(event) {
        Some(CtorRef::Input(input)) => !is_left_out(input),
        Some(CtorRef::Message(_)) => check.only.is_none(),
        _ => true,
    });
    let (mut waits, mut known) = (Vec::new(), BTreeSet::new());
    while let Some((kind, code)) = open.pop() {
        preorder_with_calls(program, [code], |node| {
            let TreeNode::Expr(expr) = node else { return };
            if let ExprKind::Wait(wait, _) = expr.kind {
                waits.push(wait);
            }
            match cause(kind, expr).filter(|cause| known.insert(*cause)) {
                Some(Cause::Proc(kind, proc)) => {
                    open.push((kind, &members.kinds[kind].procs[proc].code.body))
                }
                Some(Cause::Call(call)) => {
                    let call = &members.calls[call as usize];
                    open.push((call.kind, &call.code.body));
                }
                Some(Cause::Message(message)) => {
                    open.extend(handlers(members, |event| named(event) == Some(CtorRef::Message(message))));
                }
                None => {}
            }
        });
    }
    waits.cold_sort_by_key(|wait| wait.line);
    waits
}

fn cause(kind: KindId, expr: &Expr) -> Option<Cause> {
    match expr.kind {
        ExprKind::CallProc(proc, _) => Some(Cause::Proc(kind, proc)),
        ExprKind::Make(CtorRef::Message(message), _) => Some(Cause::Message(message)),
        ExprKind::Wait(wait, _) => match wait.until {
            WaitFor::Answer(call) | WaitFor::Answers(call, _) => Some(Cause::Call(call)),
            WaitFor::Proc(proc) => Some(Cause::Proc(kind, proc)),
            WaitFor::Condition | WaitFor::Step => None,
        },
        _ => None,
    }
}

/// The bodies of the handlers of some events.
fn handlers(members: &Members, is_wanted: impl Fn(&Event) -> bool) -> Vec<(KindId, &Expr)> {
    let all = members.kinds.iter().flat_map(|(id, kind)| kind.handlers.iter().map(move |it| (id, it)));
    all.filter(|(_, it)| is_wanted(&it.event)).map(|(id, it)| (id, &it.code.body)).collect()
}

/// The input or message of an event, if it is only one.
fn named(event: &Event) -> Option<CtorRef> {
    let (Event::Input(pattern) | Event::Message(pattern, _)) = event else { return None };
    if let PatternKind::Ctor(ctor, _) = pattern.kind { Some(ctor) } else { None }
}
