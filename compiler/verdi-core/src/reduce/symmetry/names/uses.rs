//! What a program does with its ints and strings, and which of them must remain as they are.

use super::Numbering;
use super::kinds::Kinds;
use crate::reduce::flow::{Flow, Operation, Place, Places, WorldPlace};
use crate::{ConstId, Op, Operand, Part, Program, Value};

/// The uses that names allow. Any other use pins its place.
#[derive(Default)]
pub(super) struct Uses {
    /// The results of `index`.
    pub(super) sources: Vec<(Place, Numbering)>,
    pub(super) shifts: Vec<Shift>,
    /// The ints that are positions in constant lists.
    pub(super) positions: Vec<Place>,
}

/// `to = from + by`.
#[derive(Clone, Copy)]
pub(super) struct Shift {
    pub(super) from: Place,
    pub(super) to: Place,
    pub(super) by: i64,
}

impl Uses {
    /// Follows all uses, after which the classes and their pins are complete.
    pub(super) fn follow(flow: &mut Flow<'_>) -> Self {
        let kinds = Kinds::of(flow.program);
        let mut uses = Self::default();
        for operation in &flow.operations {
            uses.follow_operation(flow.program, &kinds, operation, &mut flow.places);
        }

        // Shifting a large number may overflow, and shifting a name never does.
        for (place, constant) in &flow.constants {
            if !is_small(constant) {
                flow.places.pin(*place);
            }
        }

        pin_external_values(flow);
        uses
    }

    fn follow_operation(
        &mut self,
        program: &Program,
        kinds: &Kinds,
        operation: &Operation<'_>,
        places: &mut Places,
    ) {
        let Operation { func, op, operands, ref args, result, .. } = *operation;
        match NameOp::of(program, op, operands) {
            Some(NameOp::Index) => {
                let kind = kinds.only(func, operands[0]);
                match kind.and_then(|kind| Numbering::of(program, kind)) {
                    Some(numbering) => self.sources.push((result, numbering)),
                    None => places.pin(result),
                }
            }
            Some(NameOp::Shift { operand, by }) => {
                self.shifts.push(Shift { from: args[operand], to: result, by })
            }
            Some(NameOp::Lookup(_)) => {
                places.join_part(args[0], Part::Items, result);
                self.positions.push(args[1]);
            }
            Some(NameOp::Compare { .. }) => {}
            None => {
                operation.follow_signature(places);

                // Names are not an ordered type, and have other sizes than numbers.
                if op.info().ordered || op == Op::ListTakeBytes {
                    places.pin(args[0]);
                }
            }
        }
    }
}

/// Pins the values that are used outside of the program's functions.
fn pin_external_values(flow: &mut Flow<'_>) {
    let program = flow.program;
    let mut tys = Vec::new();
    // A specification is another program, which has numbers.
    if program.limits_operations() {
        tys.extend([program.special.input, program.special.output]);
    }
    // Notes on fairness show inputs.
    if program.properties.values().any(|property| property.kind.needs_graph()) {
        tys.push(program.special.input);
    }
    for ty in tys {
        let place = flow.typed_place(ty);
        flow.places.pin(place);
    }

    // Searches do not rename the states of monitors.
    for (holder, state) in &flow.world {
        if matches!(holder, WorldPlace::Monitor(_)) {
            flow.places.pin(*state);
        }
    }
}

/// An operation on ints that has a counterpart for names.
#[derive(Clone, Copy)]
pub(super) enum NameOp {
    /// The `index` of a node.
    Index,
    /// The operand at this position, plus a constant.
    Shift { operand: usize, by: i64 },
    /// An element of this constant list, as in `Worker[id]`.
    Lookup(ConstId),
    /// An inequality between the operand at this position and a constant, as in `owner >= 0`.
    Compare { op: Op, operand: usize, limit: i64 },
}

impl NameOp {
    pub(super) fn of(program: &Program, op: Op, operands: &[Operand]) -> Option<Self> {
        let int = |at: usize| {
            let Operand::Const(id) = operands.get(at)? else { return None };
            let Value::Int(int) = program.consts[*id].value else { return None };
            i32::try_from(int).ok().map(i64::from)
        };
        Some(match (op, int(0), int(1)) {
            (Op::NodeIndex, ..) => Self::Index,
            (Op::Add, _, Some(by)) => Self::Shift { operand: 0, by },
            (Op::Add, Some(by), _) => Self::Shift { operand: 1, by },
            (Op::Sub, _, Some(by)) => Self::Shift { operand: 0, by: -by },
            (Op::Lt | Op::Le | Op::Gt | Op::Ge, _, Some(limit)) => Self::Compare { op, operand: 0, limit },
            (Op::Lt | Op::Le | Op::Gt | Op::Ge, Some(limit), _) => Self::Compare { op, operand: 1, limit },
            (Op::ListIndex, ..) if let Operand::Const(list) = operands[0] => Self::Lookup(list),
            _ => return None,
        })
    }
}

/// Whether all ints in a value fit into 32 bits.
fn is_small(value: &Value) -> bool {
    match value {
        Value::Int(int) => i32::try_from(*int).is_ok(),
        Value::List(items) | Value::Set(items) => items.iter().all(is_small),
        Value::Map(entries) => entries.iter().all(|(key, item)| is_small(key) && is_small(item)),
        Value::Data(_, fields) => fields.iter().all(is_small),
        Value::Bool(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => true,
    }
}
