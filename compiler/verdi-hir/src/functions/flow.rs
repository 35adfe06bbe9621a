//! Which closures can reach each function parameter of a call or proc.

use super::Failure;
use crate::check::cycles;
use crate::hir::{
    Code, Expr, ExprKind, FnId, FnTy, KindId, LocalId, Members, ProcId, Span, Ty, Wait, WaitFor,
};
use crate::visit::{TreeNode, preorder};
use cranelift_entity::{PrimaryMap, SecondaryMap, entity_impl};
use indexmap::IndexMap;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::ColdSort;

/// A [`Slot`].
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct SlotId(u32);
entity_impl!(SlotId, "slot");

/// Code of a node.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Routine {
    /// By its position in [`Members::calls`].
    Call(u32),
    Proc(KindId, ProcId),
    /// Any other handler. It has no function parameters.
    Handler,
}

/// A function parameter of a call or proc.
pub(super) struct Slot {
    /// The names of its kind, of its call or proc, and its own.
    pub(super) path: [SmolStr; 3],
    pub(super) span: Span,
    pub(super) ty: FnTy,
    /// What can reach it, as positions in [`Flow::closures`].
    pub(super) closures: BTreeSet<usize>,
}

/// A literal or declared function that is passed to a slot.
pub(super) struct Closure {
    /// The names of the kind and the code that first pass it, and of the parameter that gets it.
    pub(super) path: [SmolStr; 3],
    pub(super) span: Span,
    pub(super) captures: Vec<Captured>,
}

/// What a closure holds.
pub(super) enum Captured {
    Data(Ty),
    /// The value of a function parameter.
    Function(SlotId),
}

/// The slots of a system or transformer, and what reaches them.
#[derive(Default)]
pub(super) struct Flow {
    pub(super) slots: PrimaryMap<SlotId, Slot>,
    /// By function and type arguments, in source order.
    pub(super) closures: IndexMap<(FnId, Vec<Ty>), Closure>,
    /// The slots of each call and proc in order, with their variables.
    params: FxHashMap<Routine, Vec<(LocalId, SlotId)>>,
}

/// A routine with its names.
struct Body<'m> {
    routine: Routine,
    kind: KindId,
    name: &'m str,
    code: &'m Code,
}

impl Flow {
    pub(super) fn of(members: &Members) -> Result<Self, Failure> {
        let mut flow = Self::default();
        let bodies = bodies(members);
        let path = |body: &Body<'_>, param: &SmolStr| {
            [members.kinds[body.kind].name.clone(), body.name.into(), param.clone()]
        };

        for body in &bodies {
            for &param in &body.code.params {
                let local = &body.code.locals[param];
                let Ty::Fn(ty) = &local.ty else { continue };
                let path = path(body, &local.name);
                let slot = Slot { path, span: local.span, ty: FnTy::clone(ty), closures: BTreeSet::new() };
                flow.params.entry(body.routine).or_default().push((param, flow.slots.push(slot)));
            }
        }

        let mut passed_on: SecondaryMap<SlotId, Vec<SlotId>> = SecondaryMap::new();
        let mut arrivals: Vec<(SlotId, usize)> = Vec::new();
        for body in &bodies {
            for (slot, argument) in flow.arguments_in(body) {
                if let Some(source) = flow.slot_of(body.routine, &argument) {
                    passed_on[source].push(slot);
                } else if let ExprKind::Call(function, type_args, captures) = argument.kind {
                    let captures = captures.iter().map(|value| flow.captured(body.routine, value)).collect();
                    let path = path(body, &flow.slots[slot].path[2]);
                    let entry = flow.closures.entry((function, type_args));
                    arrivals.push((slot, entry.index()));
                    entry.or_insert(Closure { path, span: argument.span, captures });
                }
            }
        }

        while let Some((slot, closure)) = arrivals.pop() {
            if flow.slots[slot].closures.insert(closure) {
                arrivals.extend(passed_on[slot].iter().map(|next| (*next, closure)));
            }
        }
        flow.self_capture().map_or(Ok(flow), |span| Err(Failure::CapturesItself(span)))
    }

    /// The slots of a call or proc in order, with their variables.
    pub(super) fn params_of(&self, routine: Routine) -> &[(LocalId, SlotId)] {
        self.params.get(&routine).map_or(&[], Vec::as_slice)
    }

    /// The slot that an expression in a routine reads, if it is one.
    pub(super) fn slot_of(&self, routine: Routine, expr: &Expr) -> Option<SlotId> {
        let ExprKind::Local(local) = expr.kind else { return None };
        self.params_of(routine).iter().find(|(param, _)| *param == local).map(|(_, slot)| *slot)
    }

    fn captured(&self, routine: Routine, value: &Expr) -> Captured {
        self.slot_of(routine, value).map_or_else(|| Captured::Data(value.ty.clone()), Captured::Function)
    }

    /// The functions that a body passes to slots, in source order.
    fn arguments_in(&self, body: &Body<'_>) -> Vec<(SlotId, Expr)> {
        let mut found: Vec<(SlotId, Expr)> = Vec::new();
        preorder(&body.code.body, |node| {
            if let TreeNode::Expr(expr) = node
                && let Some(callee) = callee(body.kind, expr)
                && let ExprKind::CallProc(_, operands) | ExprKind::Wait(_, operands) = &expr.kind
            {
                let slots = self.params_of(callee).iter().map(|(_, slot)| *slot);
                found.extend(slots.zip(operands.iter().filter(|it| it.ty.is_function()).cloned()));
            }
        });
        found.cold_sort_by_key(|(_, argument)| argument.span);
        found
    }

    /// A literal that would make the type of a slot recursive.
    fn self_capture(&self) -> Option<Span> {
        let contained = |slot: SlotId| {
            let mut edges = Vec::new();
            for closure in self.slots[slot].closures.iter().map(|at| &self.closures[*at]) {
                for captured in &closure.captures {
                    if let Captured::Function(inner) = captured {
                        edges.push((*inner, closure.span));
                    }
                }
            }
            edges
        };
        cycles(&Vec::from_iter(self.slots.keys()), contained).first().map(|(_, span)| *span)
    }
}

/// The call or proc that an expression in the code of a kind invokes.
pub(super) fn callee(kind: KindId, expr: &Expr) -> Option<Routine> {
    match expr.kind {
        ExprKind::CallProc(proc, _) | ExprKind::Wait(Wait { until: WaitFor::Proc(proc), .. }, _) => {
            Some(Routine::Proc(kind, proc))
        }
        ExprKind::Wait(Wait { until: WaitFor::Answer(call) | WaitFor::Answers(call, _), .. }, _) => {
            Some(Routine::Call(call))
        }
        _ => None,
    }
}

/// All code of nodes, by kind and then in source order.
fn bodies(members: &Members) -> Vec<Body<'_>> {
    let mut bodies = Vec::new();
    for (at, call) in (0..).zip(&members.calls) {
        bodies.push(Body {
            routine: Routine::Call(at),
            kind: call.kind,
            name: &call.request.name,
            code: &call.code,
        });
    }
    for (kind, declared) in &members.kinds {
        for (id, proc) in &declared.procs {
            bodies.push(Body { routine: Routine::Proc(kind, id), kind, name: &proc.name, code: &proc.code });
        }
        for handler in &declared.handlers {
            // `Buy` of `on input Buy`, and `start` of `on start`.
            let name = handler.name.splitn(3, ' ').last().unwrap_or_default();
            bodies.push(Body { routine: Routine::Handler, kind, name, code: &handler.code });
        }
    }
    bodies.cold_sort_by_key(|body| (body.kind, body.code.body.span));
    bodies
}
