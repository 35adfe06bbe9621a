//! Core keeps the code that serves a call which nobody makes. That code never runs.

use crate::{CtorRole, Program, Rvalue, StmtKind, Ty, TyId, Value};
use std::collections::BTreeSet;

/// The requests that no statement makes and no constant has, by type and constructor. The machine makes no
/// request either.
pub(super) fn unused_requests(program: &Program) -> BTreeSet<(TyId, u32)> {
    let types = &program.types;
    let mut unused = BTreeSet::new();
    for ty in types.all() {
        let Some((_, data)) = types.as_data(ty) else { continue };
        let requests = (0_u32..).zip(&data.ctors).filter(|(_, ctor)| ctor.role == CtorRole::Request);
        unused.extend(requests.map(|(tag, _)| (ty, tag)));
    }

    for function in program.functions.values() {
        for stmt in function.body.walk() {
            if let StmtKind::Assign(local, Rvalue::Make(tag, _)) = &stmt.kind {
                unused.remove(&(function.locals[*local].ty, *tag));
            }
        }
    }

    let mut todo: Vec<(TyId, &Value)> = program.consts.values().map(|it| (it.ty, &it.value)).collect();
    while let Some((ty, value)) = todo.pop() {
        match *types.get(ty) {
            Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller => {}
            Ty::List(item) => todo.extend(value.as_list().iter().map(|it| (item, it))),
            Ty::Set(item) => todo.extend(value.as_set().iter().map(|it| (item, it))),
            Ty::Map(key, item) => {
                todo.extend(value.as_map().iter().flat_map(|it| [(key, &it.0), (item, &it.1)]))
            }
            Ty::Data(id) => {
                unused.remove(&(ty, value.tag()));
                let fields = &types.data(id).ctors[value.tag() as usize].fields;
                todo.extend(fields.iter().map(|field| field.1).zip(value.fields()));
            }
        }
    }
    unused
}
