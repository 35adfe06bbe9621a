//! The operations that code applies to places.

use super::{Place, Places};
use crate::{FuncId, Op, Operand, Part, SigTy, Value};

/// A statement `result = op(operands)`, in one instance of a function.
pub(in crate::reduce) struct Operation<'p> {
    pub(in crate::reduce) func: FuncId,
    pub(in crate::reduce) op: Op,
    pub(in crate::reduce) operands: &'p [Operand],
    /// The places of the operands.
    pub(in crate::reduce) args: Vec<Place>,
    /// The value of each operand that is always the same.
    pub(in crate::reduce) known: Vec<Option<Value>>,
    pub(in crate::reduce) result: Place,
}

impl Operation<'_> {
    /// The operand and the constant that it adds, if the constant is not negative.
    pub(in crate::reduce) fn as_sum(&self) -> Option<(Place, i64)> {
        if self.op != Op::Add {
            return None;
        }
        [(0, 1), (1, 0)].into_iter().find_map(|(operand, constant)| {
            let amount = self.known[constant].as_ref()?.as_int();
            (amount >= 0).then_some((self.args[operand], amount))
        })
    }

    /// Does what the signature says. An operation computes with an `Int` or a `Str`, which pins it, but only
    /// copies and compares what is in `A` and `B`.
    pub(in crate::reduce) fn follow_signature(&self, places: &mut Places) {
        let info = self.op.info();
        let mut variables = [None; 2];
        for (ty, arg) in info.params.iter().zip(&self.args) {
            bind(places, *ty, *arg, &mut variables);
        }
        bind(places, info.result, self.result, &mut variables);
    }
}

/// Matches a place with a type of a signature. `variables` are the places of its `A` and `B`.
fn bind(places: &mut Places, ty: SigTy, place: Place, variables: &mut [Option<Place>; 2]) {
    let parts = match ty {
        SigTy::Bool | SigTy::Node => return,
        SigTy::Int => return places.pin(place),
        SigTy::Str => return places.pin(place),
        SigTy::A => return places.join(*variables[0].get_or_insert(place), place),
        SigTy::B => return places.join(*variables[1].get_or_insert(place), place),
        SigTy::List(item) => vec![(Part::Items, item)],
        SigTy::Set(item) => vec![(Part::Keys, item)],
        SigTy::Map(key, item) => vec![(Part::Keys, key), (Part::Items, item)],
        SigTy::Option(item) => vec![(Part::Field(1, 0), item)],
        SigTy::Pair(first, second) => vec![(Part::Field(0, 0), first), (Part::Field(0, 1), second)],
    };

    for (part, ty) in parts {
        let inner = places.part(place, part);
        bind(places, *ty, inner, variables);
    }
}
