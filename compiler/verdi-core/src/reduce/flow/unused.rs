//! Core keeps the code that serves a call which nobody makes, or that matches a constructor which no value
//! has. That code never runs.

use super::Walk;
use crate::{CtorRole, Data, DataRole, Program, Rvalue, SpecialTypes, StmtKind, Ty, TyId, Value};
use std::collections::BTreeSet;

/// Whether only statements make the values of a type. Operations and the machine make tuples and options too.
fn is_made_by_code(program: &Program, ty: TyId, data: &Data) -> bool {
    let SpecialTypes { message, input, output, timer, event, .. } = program.special;
    let sizes = Vec::from_iter(data.ctors.iter().map(|ctor| ctor.fields.len()));
    data.role == DataRole::Plain
        && !program.types.is_time(ty)
        && !matches!(sizes[..], [_] | [0, 1])
        && ![message, input, output, timer, event].contains(&ty)
}

/// The constructors that no statement makes and no constant has, each with its type. They are requests, or
/// for [`Walk::ByUse`] also the variants of declared types. The machine makes none of these.
pub(super) fn unused_constructors(program: &Program, walk: Walk) -> BTreeSet<(TyId, u32)> {
    let types = &program.types;
    let mut unused = BTreeSet::new();
    for ty in types.all() {
        let Some((_, data)) = types.as_data(ty) else { continue };
        let has_variants = walk == Walk::ByUse && is_made_by_code(program, ty, data);
        let ctors =
            (0_u32..).zip(&data.ctors).filter(|(_, ctor)| has_variants || ctor.role == CtorRole::Request);
        unused.extend(ctors.map(|(tag, _)| (ty, tag)));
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
