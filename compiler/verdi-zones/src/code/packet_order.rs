//! The machine sorts packets by their instants, and a shape does not. Lowering has reported all code whose
//! result may depend on that order. What is left is a quantifier that stops before a packet on which it would
//! fault. In a program with one, code gets the packets in the machine's order, which takes comparisons.

use super::Code;
use crate::Reason;
use rustc_hash::FxHashSet;
use verdi_core::{Function, Operand, PacketStore, Program, Stmt, StmtKind, Ty, Value};

impl Code {
    /// Whether a packet has a place in a queue.
    pub(crate) fn keeps_order(&self, packet: &Value) -> bool {
        let program = self.milestones.program();
        match &program.ordered {
            Some(ordered) => ordered.declared == PacketStore::Fifo || ordered.has(packet),
            None => program.network.packets == PacketStore::Fifo,
        }
    }

    /// Sorts the packets that keep no order, regardless of their ages.
    pub(super) fn sort_packets(&self, packets: &mut [Value]) -> Result<(), Reason> {
        let is_misplaced = |one: &Value, next: &Value| -> Result<bool, Reason> {
            let are_free = !self.keeps_order(one) && !self.keeps_order(next);
            Ok(are_free && self.compare_all(&one.fields()[..3], &next.fields()[..3])?.is_gt())
        };
        for mut at in 1..packets.len() {
            while at > 0 && is_misplaced(&packets[at - 1], &packets[at])? {
                packets.swap(at - 1, at);
                at -= 1;
            }
        }
        Ok(())
    }
}

/// Whether a loop over the packets may stop early. Any of its rounds may fault, if only for lack of fuel.
pub(super) fn may_skip_packets(program: &Program) -> bool {
    let mut loops = program.functions.values().flat_map(|function| loops_over_packets(program, function));
    loops.any(may_stop_early)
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
