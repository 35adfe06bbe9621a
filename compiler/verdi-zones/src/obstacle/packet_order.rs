//! The machine sorts packets by their instants, and a shape cannot. Lowering has reported all code whose result
//! may depend on that order. What is left is a quantifier that stops before a packet on which it would fault.

use rustc_hash::FxHashSet;
use verdi_core::{
    Ambient, FaultKind, Function, Operand, Program, Rvalue, Span, Stmt, StmtKind, Ty, UNDECIDED,
};

/// A loop over the packets that may have a runtime error in only some of their orders.
pub(super) fn fallible_loop(program: &Program) -> Option<Span> {
    program.functions.values().find_map(|function| {
        let mut loops = loops_over_packets(program, function).into_iter();
        loops.find(|it| may_stop_early(it) && may_fault(program, function, it)).map(|it| it.span)
    })
}

fn inside(stmt: &Stmt) -> impl Iterator<Item = &Stmt> {
    stmt.blocks().flat_map(|block| block.walk())
}

/// The loops over the packets, and over the lists that are made of them.
fn loops_over_packets<'f>(program: &Program, function: &'f Function) -> Vec<&'f Stmt> {
    let packets = Ty::List(program.special.packet);
    let mut derived: FxHashSet<Operand> = FxHashSet::default();
    let mut loops = Vec::new();
    for stmt in function.body.walk() {
        let is_derived = match &stmt.kind {
            StmtKind::Assign(
                _,
                Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads),
            ) => true,
            StmtKind::Assign(local, _) if *program.types.get(function.locals[*local].ty) == packets => true,
            _ => stmt.operands().iter().any(|operand| derived.contains(operand)),
        };
        if is_derived {
            let assigned = std::iter::once(stmt).chain(inside(stmt)).filter_map(Stmt::assigns);
            let lists =
                assigned.filter(|it| matches!(program.types.get(function.locals[*it].ty), Ty::List(_)));
            derived.extend(lists.map(Operand::Local));
            loops.extend(matches!(stmt.kind, StmtKind::For { .. }).then_some(stmt));
        }
    }
    loops
}

fn may_stop_early(stmt: &Stmt) -> bool {
    let mut inner_labels = Vec::new();
    inside(stmt).any(|inner| match &inner.kind {
        StmtKind::Scope(label, _) | StmtKind::For { label, .. } => {
            inner_labels.push(*label);
            false
        }
        StmtKind::Leave(label) => !inner_labels.contains(label),
        kind => matches!(kind, StmtKind::Return(_)),
    })
}

fn may_fault(program: &Program, function: &Function, stmt: &Stmt) -> bool {
    let callees = program.with_callees(inside(stmt).filter_map(Stmt::callee));
    let mut callees = callees.into_iter().map(|func| &program.functions[func]);
    has_fault(program, function, inside(stmt)) || callees.any(|it| has_fault(program, it, it.body.walk()))
}

/// Whether some statements may fault, apart from the limits on sizes and from arithmetic on times.
fn has_fault<'f>(program: &Program, function: &Function, mut stmts: impl Iterator<Item = &'f Stmt>) -> bool {
    // An operation on times begins by taking them apart.
    let mut on_times = None;
    stmts.any(|stmt| match &stmt.kind {
        StmtKind::Assign(_, Rvalue::Get(Operand::Local(whole), ..)) => {
            on_times = program.types.is_time(function.locals[*whole].ty).then_some(stmt.span);
            false
        }
        StmtKind::Assign(_, Rvalue::Op(op, _)) => {
            on_times != Some(stmt.span) && op.info().faults.iter().any(|kind| *kind != FaultKind::TooLarge)
        }
        kind => matches!(kind, StmtKind::Assert(_, reason) if reason != UNDECIDED),
    })
}
