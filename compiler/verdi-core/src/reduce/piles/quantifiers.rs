//! Functions that only loop over the packets, and whose rounds do not depend on each other.

use crate::{Ambient, Block, FuncId, Function, LocalId, Operand, Program, Rvalue, Stmt, StmtKind};
use std::collections::BTreeMap;

/// Whether another copy of a packet changes neither the result of a function nor its runtime errors.
pub(super) fn ignores_copies(program: &Program, func: FuncId) -> bool {
    program.with_callees([func]).into_iter().map(|func| &program.functions[func]).all(|function| {
        function.body.walk().all(|stmt| match stmt.kind {
            StmtKind::Assign(list, Rvalue::Read(Ambient::Packets)) => is_only_looped_over(function, list),
            _ => true,
        })
    })
}

fn is_only_looped_over(function: &Function, list: LocalId) -> bool {
    let mut readers = function.body.walk().filter(|stmt| stmt.operands().contains(&Operand::Local(list)));
    readers.all(|stmt| matches!(&stmt.kind, StmtKind::For { body, .. } if !carries_values(function, body)))
}

/// Whether a round of a loop may read what an earlier one has assigned. A local is assigned before it is
/// read, so such a local also has a value from outside the loop.
fn carries_values(function: &Function, body: &Block) -> bool {
    let inside = assignments(body);
    let anywhere = assignments(&function.body);
    let is_carried = |local: LocalId| {
        let is_param = (local.as_u32() as usize) < function.params;
        inside.get(&local).is_some_and(|count| is_param || anywhere[&local] > *count)
    };
    body.walk()
        .flat_map(Stmt::operands)
        .any(|read| matches!(read, Operand::Local(local) if is_carried(local)))
}

/// How many statements of a block assign each local.
fn assignments(block: &Block) -> BTreeMap<LocalId, usize> {
    let mut counts = BTreeMap::new();
    for local in block.walk().filter_map(Stmt::assigns) {
        *counts.entry(local).or_default() += 1;
    }
    counts
}
