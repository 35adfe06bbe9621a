//! Steps that count as progress even in a system that is stuck. A search that finds no deadlock then shows
//! nothing.

use super::rules::NetworkFault;
use verdi_core::{Fire, PacketStore, Program, RuleId, Rvalue, Selection, Selector, StmtKind};
use verdi_machine::Machine;

/// Why the rules of a program may hide a deadlock, with the remedy.
pub(super) fn what_hides_deadlocks(program: &Program) -> Option<String> {
    let rules = &program.network.rules;
    if program.clocks.iter().any(|clocks| clocks.slip.is_some() || is_bounded(program, clocks.tick)) {
        let why = "a slip or a bounded tick counts as a step in every world, which hides deadlocks: \
                   remove `bound slip` and `bound tick`";
        return Some(why.into());
    }
    let crashes = |rule: &RuleId| NetworkFault::of(program, *rule) == Some(NetworkFault::Crash);
    if rules.keys().filter(crashes).any(|rule| !is_left_out(program, rule)) {
        return Some(
            "a crash counts as a step, which hides deadlocks: leave crashes out of the check".into(),
        );
    }

    // A deadlock still shows once all packets are gone, if the network can always get rid of them.
    if Machine::has_independent_packets(program)
        || !may_block_packets(program)
        || rules.keys().any(|rule| loses_any_packet(program, rule))
    {
        return None;
    }
    let name = &rules[rules.keys().find(|rule| copies_without_end(program, *rule))?].name;
    Some(format!("copying a blocked packet counts as a step, which hides deadlocks: add `bound {name} <= 1`"))
}

/// Whether bounds leave a fault out at every node.
fn is_left_out(program: &Program, rule: RuleId) -> bool {
    let bounds =
        || program.bounds.iter().filter(|bound| bound.rule == rule && program.leaves_out_fault(bound));
    let covers =
        |only: &Selection, node: u32| matches!(only.by, Selector::Node(_)) && only.among.contains(&node);
    (0..program.nodes.len() as u32)
        .all(|node| bounds().any(|it| it.only.as_ref().is_none_or(|only| covers(only, node))))
}

fn loses_any_packet(program: &Program, rule: RuleId) -> bool {
    NetworkFault::of(program, rule) == Some(NetworkFault::Drop)
        && program.network.rules[rule].guard.is_none()
        && !is_bounded(program, rule)
        && !delivers(program, rule)
}

fn copies_without_end(program: &Program, rule: RuleId) -> bool {
    NetworkFault::of(program, rule) == Some(NetworkFault::Duplicate)
        && program.network.packets != PacketStore::Set
        && program.bounds_on(rule).all(|bound| bound.only.is_some())
        && !delivers(program, rule)
}

fn is_bounded(program: &Program, rule: RuleId) -> bool {
    program.bounds_on(rule).next().is_some()
}

fn delivers(program: &Program, rule: RuleId) -> bool {
    program.fires(rule, |fire| matches!(fire, Fire::Deliver(_)))
}

/// Whether a packet may be impossible to deliver: a guard holds it back, or its handler has nothing to
/// choose.
fn may_block_packets(program: &Program) -> bool {
    let handlers = program.with_callees(program.kinds.values().filter_map(|kind| kind.on_message));
    let mut stmts = handlers.into_iter().flat_map(|func| program.functions[func].body.walk());
    stmts.any(|stmt| matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Choose(_))))
        || program.network.rules.iter().any(|(id, rule)| rule.guard.is_some() && delivers(program, id))
}
