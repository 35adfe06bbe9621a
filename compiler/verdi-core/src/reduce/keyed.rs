//! Whether a machine is a product over keys: its state consists of maps, and every input reads and writes them at one
//! key, which is one of the input's fields. Then the operations on one key do not depend on those on others, and a
//! history can be searched key by key (Horn and Kroening, "Faster linearizability checking via P-compositionality",
//! 2015).

use crate::{
    Ambient, Context, FieldId, Function, LocalId, NodeAction, Op, Operand, Program, Rvalue, Stmt, StmtKind,
    Ty,
};
use std::collections::{BTreeMap, BTreeSet};

/// The field of each input that is its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keyed {
    /// By constructor of the input type; `None` for inputs that do not use the state.
    pub fields: Vec<Option<u32>>,
}

/// Where the values of a local come from, over all its assignments.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Origin {
    /// They are the input.
    Input,
    /// They are fields of the input, each given by its constructor and position.
    Part(BTreeSet<(u32, u32)>),
    /// They are this map of the state, unchanged or changed at the key.
    State(FieldId),
    /// They are no map of the state.
    Other,
    /// They may be a map of the state, or something else.
    MaybeState,
}

/// The keys of a machine; `None` if it cannot be shown to be a product over them.
pub fn keyed(program: &Program) -> Option<Keyed> {
    let (_, kind) = program.kinds.iter().next()?;
    let handler = &program.functions[kind.on_input?];
    let maps = kind.fields.values().all(|field| matches!(program.types.get(field.ty), Ty::Map(..)));
    if !maps || kind.on_start.is_some() {
        return None;
    }
    let locals = origins(handler);
    let mut keys = BTreeMap::new();
    if !handler.body.walk().all(|stmt| is_at_key(program, &locals, stmt, &mut keys)) {
        return None;
    }
    let (_, inputs) = program.types.as_data(program.special.input)?;
    Some(Keyed { fields: (0..inputs.ctors.len() as u32).map(|tag| keys.get(&tag).copied()).collect() })
}

/// Finds where the values of each local come from.
fn origins(handler: &Function) -> BTreeMap<LocalId, Origin> {
    let mut locals =
        BTreeMap::from([(LocalId::from_u32(0), Origin::Other), (LocalId::from_u32(1), Origin::Input)]);
    let mut changed = true;
    while changed {
        changed = false;
        for stmt in handler.body.walk() {
            let Some(local) = stmt.assigns() else { continue };
            let Some(new) = result(&locals, stmt) else { continue };
            let joined = match locals.get(&local) {
                None => new,
                Some(old) => join(old, &new),
            };
            changed |= locals.insert(local, joined.clone()) != Some(joined);
        }
    }
    locals
}

fn join(a: &Origin, b: &Origin) -> Origin {
    match (a, b) {
        (a, b) if a == b => a.clone(),
        (Origin::Part(a), Origin::Part(b)) => Origin::Part(a | b),
        (Origin::State(_) | Origin::MaybeState, _) | (_, Origin::State(_) | Origin::MaybeState) => {
            Origin::MaybeState
        }
        (Origin::Input | Origin::Part(_) | Origin::Other, _) => Origin::Other,
    }
}

/// Where the value comes from that a statement assigns; `None` if it depends on a local that is not known yet.
fn result(locals: &BTreeMap<LocalId, Origin>, stmt: &Stmt) -> Option<Origin> {
    let of = |operand: &Operand| match operand {
        Operand::Local(local) => locals.get(local).cloned(),
        Operand::Const(_) => Some(Origin::Other),
    };
    let StmtKind::Assign(_, value) = &stmt.kind else { return Some(Origin::Other) };
    match value {
        Rvalue::Use(operand) => of(operand),
        Rvalue::Read(Ambient::Field(field)) => Some(Origin::State(*field)),
        Rvalue::Get(operand, tag, field) => Some(match of(operand)? {
            Origin::Input => Origin::Part(BTreeSet::from([(*tag, *field)])),
            Origin::Part(_) | Origin::State(_) | Origin::Other | Origin::MaybeState => Origin::Other,
        }),
        Rvalue::Op(Op::MapInsert | Op::MapRemove, args) => of(&args[0]),
        // `is_at_key` rejects them if an operand is a map of the state.
        Rvalue::Op(..) | Rvalue::List(_) | Rvalue::Make(..) | Rvalue::Is(..) => Some(Origin::Other),
        Rvalue::Call(..) | Rvalue::Read(Ambient::SelfNode) | Rvalue::NodeIs(..) | Rvalue::Choose(_) => {
            Some(Origin::Other)
        }
        // Handlers do not read these.
        Rvalue::Read(Ambient::NodeField(..) | Ambient::Timers(_) | Ambient::Inputs(_)) => Some(Origin::Other),
        Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads) => Some(Origin::Other),
        Rvalue::Read(Ambient::Var(_) | Ambient::Trace | Ambient::Monitor(_)) => Some(Origin::Other),
    }
}

/// Whether a statement uses the maps of the state only at the key of the input. The key of each constructor is added to
/// `keys`.
fn is_at_key(
    program: &Program,
    locals: &BTreeMap<LocalId, Origin>,
    stmt: &Stmt,
    keys: &mut BTreeMap<u32, u32>,
) -> bool {
    let of = |operand: &Operand| match operand {
        Operand::Local(local) => locals.get(local).cloned().unwrap_or(Origin::MaybeState),
        Operand::Const(_) => Origin::Other,
    };
    let is_map = |operand: &Operand| matches!(of(operand), Origin::State(_) | Origin::MaybeState);
    let no_map = || !stmt.operands().iter().any(is_map);
    if let Some(callee) = stmt.callee()
        && program.functions[callee].context != Context::Pure
    {
        return false;
    }
    match &stmt.kind {
        StmtKind::Node(NodeAction::StoreField(field, value)) => of(value) == Origin::State(*field),
        StmtKind::Assign(_, Rvalue::Use(value)) => of(value) != Origin::MaybeState,
        StmtKind::Assign(local, Rvalue::Read(Ambient::Field(_))) => {
            of(&Operand::Local(*local)) != Origin::MaybeState
        }
        StmtKind::Assign(
            _,
            Rvalue::Op(
                Op::MapGet | Op::MapGetOr | Op::MapIndex | Op::MapContains | Op::MapInsert | Op::MapRemove,
                args,
            ),
        ) if is_map(&args[0]) => {
            let Origin::Part(parts) = of(&args[1]) else { return false };
            let one_each = parts.iter().all(|(tag, field)| *keys.entry(*tag).or_insert(*field) == *field);
            one_each && of(&args[0]) != Origin::MaybeState && !args[2..].iter().any(is_map)
        }
        StmtKind::Assign(..) | StmtKind::Call(..) | StmtKind::Assert(..) => no_map(),
        StmtKind::If(..) | StmtKind::For { .. } | StmtKind::Scope(..) => no_map(),
        StmtKind::Leave(_) | StmtKind::Return(_) | StmtKind::Rule(_) => no_map(),
        StmtKind::Node(NodeAction::Send { .. } | NodeAction::Output { .. }) => no_map(),
        StmtKind::Node(NodeAction::StartTimer(_) | NodeAction::StopTimer(_)) => no_map(),
    }
}
