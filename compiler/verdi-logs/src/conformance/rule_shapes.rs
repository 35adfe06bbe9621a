//! What the text of a network's rule shows about its steps.

use verdi_core::{Fire, FuncId, Operand, Program, Rule, RuleAction, Rvalue, StmtKind, Ty};
use verdi_machine::Footprint;

/// The domains, the guard and the body of a rule.
pub(super) fn functions_of(rule: &Rule) -> impl Iterator<Item = FuncId> {
    rule.binders.iter().map(|binder| binder.domain).chain(rule.guard).chain([rule.body])
}

/// Whether a rule moves no packet, or always delivers, loses or copies the one that it has drawn.
pub(super) fn moves_plainly(program: &Program, rule: &Rule) -> bool {
    if !Footprint::of(program, rule.body).moves_packets {
        return true;
    }

    let mut actions = Vec::new();
    for stmt in &program.functions[rule.body].body.stmts {
        match &stmt.kind {
            StmtKind::Rule(RuleAction::StoreVar(..)) | StmtKind::Assign(..) | StmtKind::Return(_) => {}
            StmtKind::Rule(action) => actions.push(action),
            _ => return false,
        }
    }
    let packet = match actions[..] {
        [RuleAction::AddPacket(packet) | RuleAction::RemovePacket(packet)] => packet,
        [RuleAction::RemovePacket(packet), RuleAction::Fire(Fire::Deliver(delivered))]
            if packet == delivered =>
        {
            packet
        }
        _ => return false,
    };
    is_in_flight(program, rule, packet)
}

/// Whether a rule may deliver a packet that it has not drawn from those in flight.
pub(super) fn delivers_indirectly(program: &Program, rule: &Rule) -> bool {
    let mut fires = program.functions[rule.body].body.fires();
    fires.any(|fire| matches!(fire, Fire::Deliver(packet) if !is_in_flight(program, rule, packet)))
}

/// Whether an operand of a rule is a binder that is drawn from the packets in flight.
fn is_in_flight(program: &Program, rule: &Rule, packet: &Operand) -> bool {
    let Operand::Local(local) = packet else { return false };
    let binder = rule.binders.get(local.as_u32() as usize);
    binder.is_some_and(|binder| program.functions[binder.domain].lists_packets())
}

/// Whether only the packets in flight decide when a rule can fire.
pub(super) fn is_unguarded(program: &Program, rule: &Rule) -> bool {
    rule.guard.is_none() && rule.binders.iter().all(|it| reads_only_packets(program, it.domain))
}

fn reads_only_packets(program: &Program, func: FuncId) -> bool {
    let footprint = Footprint::of(program, func);
    !footprint.reads_vars && !footprint.reads_trace && footprint.states.is_empty()
}

/// Whether a rule reads any packet but the one that it delivers, loses or copies.
pub(super) fn looks_at_packets(program: &Program, rule: &Rule) -> bool {
    let reads = |func: &FuncId| Footprint::of(program, *func).reads_packets;
    let only_delivers = program.functions[rule.body].body.fires().all(|it| matches!(it, Fire::Deliver(_)));
    let mut drawing = rule.binders.iter().filter(|binder| reads(&binder.domain));
    let draws_own =
        drawing.next().is_none_or(|binder| only_delivers && program.functions[binder.domain].lists_packets());
    !draws_own || drawing.next().is_some() || rule.guard.iter().chain([&rule.body]).any(reads)
}

/// Whether a rule does more with `inputs(n)` than draw the input that it gives.
pub(super) fn looks_at_inputs(program: &Program, rule: &Rule) -> bool {
    let invocation = program.special.invocation;
    let gives_input = program.functions[rule.body].body.fires().any(|it| matches!(it, Fire::Input { .. }));
    let drawn = rule.binders.iter().filter(|binder| binder.ty == invocation).count();
    if drawn > usize::from(gives_input) {
        return true;
    }

    for function in functions_of(rule).map(|func| &program.functions[func]) {
        let is_list_of_inputs = |operand: &Operand| match operand {
            Operand::Local(local) => *program.types.get(function.locals[*local].ty) == Ty::List(invocation),
            Operand::Const(_) => false,
        };

        for stmt in function.body.walk() {
            let only_passes_on =
                matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Use(_)) | StmtKind::Return(_));
            if !only_passes_on && stmt.operands().iter().any(is_list_of_inputs) {
                return true;
            }
        }
    }
    false
}
