use super::Binding;
use std::collections::BTreeMap;
use verdi_core::{Block, Function, LocalId, Operand, Rvalue, StmtKind, Value};

/// The variables of the source that an element of a loop is bound to: the loop's local if it has a name,
/// otherwise the variables that the body destructures it into. Patterns are compiled to such copies and
/// projections.
pub(super) fn bindings(function: &Function, element: LocalId, value: Value) -> Vec<Binding> {
    let mut values = BTreeMap::from([(element, value)]);
    let mut named = Vec::new();
    name(function, element, &values, &mut named);
    if !named.is_empty() {
        return named;
    }
    let Some(body) = loop_body(&function.body, element) else { return named };
    let mut blocks = vec![body.stmts.iter()];
    while let Some(stmts) = blocks.last_mut() {
        match stmts.next().map(|stmt| &stmt.kind) {
            Some(StmtKind::Assign(local, value)) if !values.contains_key(local) => {
                if let Some(part) = part(value, &values) {
                    values.insert(*local, part);
                    name(function, *local, &values, &mut named);
                }
            }
            Some(StmtKind::Scope(_, block)) => blocks.push(block.stmts.iter()),
            Some(StmtKind::Assign(..) | StmtKind::Call(..) | StmtKind::If(..) | StmtKind::For { .. }) => {}
            Some(StmtKind::Leave(_) | StmtKind::Return(_) | StmtKind::Assert(..)) => {}
            Some(StmtKind::Node(_) | StmtKind::Rule(_)) => {}
            None => drop(blocks.pop()),
        }
    }
    named
}

fn name(function: &Function, local: LocalId, values: &BTreeMap<LocalId, Value>, named: &mut Vec<Binding>) {
    let info = &function.locals[local];
    if !info.name.is_empty() {
        named.push(Binding { name: info.name.clone(), ty: info.ty, value: values[&local].clone() });
    }
}

/// The value of a copy or of a projection of a known value.
fn part(value: &Rvalue, values: &BTreeMap<LocalId, Value>) -> Option<Value> {
    match value {
        Rvalue::Use(Operand::Local(local)) => values.get(local).cloned(),
        Rvalue::Get(Operand::Local(local), tag, field) => {
            let whole = values.get(local).filter(|whole| whole.tag() == *tag)?;
            whole.fields().get(*field as usize).cloned()
        }
        _ => None,
    }
}

/// The body of the loop whose elements are bound to this local.
fn loop_body(body: &Block, element: LocalId) -> Option<&Block> {
    body.walk().find_map(|stmt| match &stmt.kind {
        StmtKind::For { element: own, body, .. } if *own == element => Some(body),
        _ => None,
    })
}
