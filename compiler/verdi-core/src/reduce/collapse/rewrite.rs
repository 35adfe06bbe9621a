//! The program without the rules that are left out.

use super::{Collapse, Collapsed, Replay};
use crate::*;
use cranelift_entity::EntityRef;
use smol_str::{SmolStr, format_smolstr};
use std::sync::Arc;

/// Leaves out rules. `copy` is the rule that copies packets, if that is what is left out.
pub(super) fn without(original: &Program, which: Collapse, vanished: Vec<RuleId>, copy: RuleId) -> Collapsed {
    let mut program = original.clone();
    let nothing = empty_domain(&mut program);
    for rule in &vanished {
        program.network.rules[*rule].binders[0].domain = nothing;
    }
    let replay = match which {
        Collapse::Drops => Replay::AsItIs,
        Collapse::Duplicates => {
            program.network.packets = PacketStore::Set;
            let remaining = original.network.rules.keys().filter(|id| !vanished.contains(id));
            let rules = remaining.map(|id| (id, keep_packets(id, &mut program)));
            Replay::CopyFirst { copy, rules: rules.filter(|(_, removed)| !removed.is_empty()).collect() }
        }
    };
    Collapsed { program: Arc::new(program), vanished, replay }
}

/// Makes a rule leave packets in flight that it would remove. Returns the positions of the binders that are these
/// packets.
fn keep_packets(id: RuleId, program: &mut Program) -> Vec<usize> {
    let mut function = program.functions[program.network.rules[id].body].clone();
    let mut removed = Vec::new();
    let mut blocks = vec![&mut function.body];
    while let Some(block) = blocks.pop() {
        block.stmts.retain(|stmt| {
            let StmtKind::Rule(RuleAction::RemovePacket(Operand::Local(local))) = stmt.kind else {
                return true;
            };
            removed.push(local.index());
            false
        });
        blocks.extend(block.stmts.iter_mut().flat_map(Stmt::blocks_mut));
    }
    removed.sort_unstable();
    if !removed.is_empty() {
        function.name = unused(program, &format!("{} kept", function.name));
        program.network.rules[id].body = program.functions.push(function);
    }
    removed
}

/// A domain of packets that is always empty.
fn empty_domain(program: &mut Program) -> FuncId {
    let ty = program.types.intern(Ty::List(program.special.packet));
    let name = unused(program, "nothing");
    let mut body = FunctionBuilder::new(&name, Context::Pure, &[], Some(ty), Span::default());
    let none = program.constant(ty, Value::list(Vec::new()));
    body.ret(none);
    body.finish(program)
}

/// A name that no function has yet.
fn unused(program: &Program, name: &str) -> SmolStr {
    let taken = |name: &str| program.functions.values().any(|function| function.name == name);
    let mut found = SmolStr::new(name);
    let mut count = 1;
    while taken(&found) {
        count += 1;
        found = format_smolstr!("{name}#{count}");
    }
    found
}
