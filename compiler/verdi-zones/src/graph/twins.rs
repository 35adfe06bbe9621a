//! *Twins* are packets that differ only in their variables. The machine sorts them by age, and cannot tell
//! them apart if their times are equal. Zones apply only if a rule treats them alike.

use super::Builder;
use crate::code::term::may_be_equal;
use verdi_core::{Ambient, Block, Operand, Program, RuleAction, RuleId, Rvalue, Stmt, StmtKind, Value};
use verdi_machine::{PacketMove, Step, World};

impl Builder<'_, '_, '_> {
    /// Whether the machine might take a twin of a packet that a step takes. `is_drawn` says whether the rule
    /// also draws some other values.
    pub(super) fn may_confuse_twins(&self, step: &Step<World>, is_drawn: &dyn Fn(&[Value]) -> bool) -> bool {
        let program = self.graph.program;
        let packets = &self.instance.world.packets;
        let drawn = step.choice.drawn(program);
        let moved = step.moved.iter().map(|(PacketMove::Added(packet) | PacketMove::Removed(packet))| packet);

        // For each move of a packet, whether it is added.
        let moves = |packet: &Value| -> Vec<bool> {
            let own = step.moved.iter().zip(moved.clone()).filter(|(_, it)| *it == packet);
            own.map(|(how, _)| matches!(how, PacketMove::Added(_))).collect()
        };
        let confuses = |taken: &Value, twin: &Value, is_ahead: bool| {
            // The machine removes the first of equal packets from a queue. Elsewhere, lowering has ruled out
            // that the order of instants matters, but not that of ages.
            let may_be_taken = if self.graph.code.keeps_order(taken) {
                is_ahead
            } else {
                taken.fields()[..3] == twin.fields()[..3]
            };
            let swapped: Vec<Value> =
                drawn.iter().map(|it| if it == taken { twin } else { it }).cloned().collect();
            let is_treated_alike = match drawn.contains(taken) {
                true => is_drawn(&swapped) && (moves(twin).is_empty() || moves(twin) == moves(taken)),
                false => !moves(twin).is_empty() && moves(twin) == moves(taken),
            };
            may_be_taken && !is_treated_alike || !takes_packets_singly(program, step.choice.rule)
        };

        packets.iter().enumerate().any(|(position, taken)| {
            let mut twins =
                packets.iter().enumerate().filter(|(_, it)| *it != taken && may_be_equal(taken, it));
            step.choice.packets(program).chain(moved.clone()).any(|it| it == taken)
                && twins.any(|(at, twin)| confuses(taken, twin, at < position))
        })
    }
}

/// Whether a rule draws at most one packet, and removes none twice. The second removal might hit a twin.
fn takes_packets_singly(program: &Program, rule: RuleId) -> bool {
    let rule = &program.network.rules[rule];
    let has_packet = |ty| program.types.contains(ty, |part| part == program.special.packet);
    let removed = |stmt: &Stmt| match stmt.kind {
        StmtKind::Rule(RuleAction::RemovePacket(packet)) => Some(packet),
        _ => None,
    };
    let body = &program.functions[rule.body].body;
    let repeats_removal = |stmt: &Stmt| match &stmt.kind {
        StmtKind::For { body: round, .. } => {
            round.walk().filter_map(removed).any(|it| !is_filtered_in(body, stmt, it))
        }
        _ => false,
    };

    // Several filters may follow each other, since each removes all twins or none.
    let is_element = |packet: Operand| body.walk().any(|it| is_filtered_in(body, it, packet));
    rule.binders.iter().filter(|binder| has_packet(binder.ty)).count() <= 1
        && (body.walk().filter_map(removed).count() <= 1 || body.walk().filter_map(removed).all(is_element))
        && !body.walk().any(repeats_removal)
}

/// Whether a statement of a body is a loop over all packets, and an operand is a copy of its element.
fn is_filtered_in(body: &Block, stmt: &Stmt, packet: Operand) -> bool {
    let StmtKind::For { element, list, .. } = stmt.kind else { return false };
    let is_only_assigned = |operand: Operand, value: Rvalue| {
        let Operand::Local(local) = operand else { return false };
        let assignments = body.walk().filter(|it| it.assigns() == Some(local)).map(|it| &it.kind);
        assignments.eq([&StmtKind::Assign(local, value)])
    };
    is_only_assigned(list, Rvalue::Read(Ambient::Packets))
        && is_only_assigned(packet, Rvalue::Use(Operand::Local(element)))
}
