//! The rules that zones accept if packets have times.
//!
//! A shape has variables for the times of each packet, so it tells apart packets that may be equal on the
//! machine. There, equal packets are one value: a rule may remove another copy than the one that it has
//! drawn, or queue a new packet next to an old one. These rules cannot see the difference:
//!
//! - One that adds, removes and delivers no packet.
//! - One that has a form of the library. It draws any one packet and sees no other, so zones also take its
//!   step with each copy that the machine may mean.
//! - A plain filter. It removes all copies of a packet, or none.

use verdi_core::{
    Ambient, Fire, FuncId, LocalId, Operand, Program, Rule, RuleAction, Rvalue, Stmt, StmtKind,
};
use verdi_machine::is_plain_filter;

/// The first rule that can fire and is none of the accepted ones.
pub(crate) fn unusual_rule(program: &Program) -> Option<&Rule> {
    for (id, rule) in &program.network.rules {
        let is_accepted = !statements(program, vec![rule.body]).any(handles_packet)
            || has_library_form(program, rule)
            || is_plain_filter(program, rule) && packet_binders(program, rule).is_empty();
        if !is_accepted && !program.never_fires(id) {
            return Some(rule);
        }
    }
    None
}

/// Whether a rule is like `deliver`, `drop` or `duplicate`. It may have a guard, branches and variables.
fn has_library_form(program: &Program, rule: &Rule) -> bool {
    let [position] = packet_binders(program, rule)[..] else { return false };
    let domain = program.functions[rule.binders[position].domain].sole_value();
    if !domain.is_some_and(reads_packets) || sees_other_packets(program, rule, position) {
        return false;
    }

    // Each action runs at most once, and takes the packet that was drawn.
    let drawn = LocalId::from_u32(position as u32);
    let mut actions: Vec<&RuleAction> = Vec::new();
    for stmt in program.functions[rule.body].body.walk() {
        match &stmt.kind {
            StmtKind::Rule(RuleAction::StoreVar(..)) => {}
            StmtKind::Rule(action) if action.packet() == Some(Operand::Local(drawn)) => actions.push(action),
            StmtKind::Rule(_) => return false,
            StmtKind::For { body, .. } if body.walk().any(handles_packet) => return false,
            _ if stmt.assigns() == Some(drawn) => return false,
            _ if statements(program, Vec::from_iter(stmt.callee())).any(handles_packet) => return false,
            _ => {}
        }
    }
    matches!(actions[..], [_] | [RuleAction::RemovePacket(_), RuleAction::Fire(Fire::Deliver(_))])
}

/// The positions of the binders whose values are packets, or contain some.
fn packet_binders(program: &Program, rule: &Rule) -> Vec<usize> {
    let mut positions = Vec::new();
    for (position, binder) in rule.binders.iter().enumerate() {
        if program.types.contains(binder.ty, |ty| ty == program.special.packet) {
            positions.push(position);
        }
    }
    positions
}

/// Whether a rule reads the packets in flight anywhere but in the domain of the binder at a position.
fn sees_other_packets(program: &Program, rule: &Rule, position: usize) -> bool {
    let mut functions: Vec<FuncId> = rule.binders.iter().map(|binder| binder.domain).collect();
    functions.remove(position);
    functions.extend(rule.guard);
    functions.push(rule.body);

    let mut stmts = statements(program, functions);
    stmts.any(|stmt| matches!(&stmt.kind, StmtKind::Assign(_, value) if reads_packets(value)))
}

fn reads_packets(value: &Rvalue) -> bool {
    matches!(value, Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads))
}

fn handles_packet(stmt: &Stmt) -> bool {
    matches!(&stmt.kind, StmtKind::Rule(action) if action.packet().is_some())
}

/// The statements of some functions, and of all that they call.
fn statements(program: &Program, functions: Vec<FuncId>) -> impl Iterator<Item = &Stmt> {
    program.with_callees(functions).into_iter().flat_map(|func| program.functions[func].body.walk())
}
