//! The special types, and the values of constants.

use super::Verifier;
use crate::{Ctor, Program, Ty, TyId, Value};

impl Verifier<'_> {
    pub(super) fn special_types(&mut self) {
        let special = self.program.special;
        for (name, ty, wanted) in [
            ("bool", special.bool, Ty::Bool),
            ("int", special.int, Ty::Int),
            ("node", special.node, Ty::Node),
            ("caller", special.caller, Ty::Caller),
        ] {
            self.check(*self.program.types.get(ty) == wanted, || {
                format!("the special type `{name}` is another")
            });
        }
        let (node, caller, message) = (special.node, special.caller, special.message);
        for (name, ty) in [("message", message), ("input", special.input), ("output", special.output)] {
            self.check(self.program.types.as_data(ty).is_some(), || {
                format!("the {name} type is no data type")
            });
        }
        let packet = [node, node, special.message, special.int];
        self.shape("packet", special.packet, &[&packet[..3 + usize::from(self.program.has_packet_ages())]]);
        self.shape("invocation", special.invocation, &[&[caller, special.input]]);
        self.shape(
            "event",
            special.event,
            &[&[node, caller, special.input], &[node, caller, special.output]],
        );
        self.shape("timer", special.timer, &vec![&[] as &[TyId]; self.program.timers.len()]);
    }

    /// Checks that a data type has constructors with fields of these types.
    fn shape(&mut self, name: &str, ty: TyId, wanted: &[&[TyId]]) {
        let tys = |ctor: &Ctor| ctor.fields.iter().map(|(_, ty)| *ty).collect::<Vec<_>>();
        let found =
            self.program.types.as_data(ty).map(|(_, data)| data.ctors.iter().map(tys).collect::<Vec<_>>());
        let fits = found.is_some_and(|found| found.iter().map(Vec::as_slice).eq(wanted.iter().copied()));
        self.check(fits, || format!("the {name} type has not the shape that the machine needs"));
    }

    pub(super) fn constants(&mut self) {
        for (id, constant) in &self.program.consts {
            let fits = fits(self.program, constant.ty, &constant.value);
            self.check(fits, || format!("the value of {id} is not of its type: {:?}", constant.value));
        }
    }
}

/// Whether a value is a canonical value of a type.
fn fits(program: &Program, ty: TyId, value: &Value) -> bool {
    let all = |ty: TyId, items: &[Value]| items.iter().all(|item| fits(program, ty, item));
    let entry = |key: TyId, ty: TyId, (k, v): &(Value, Value)| fits(program, key, k) && fits(program, ty, v);
    match program.types.get(ty) {
        Ty::Bool => matches!(value, Value::Bool(_)),
        Ty::Int => matches!(value, Value::Int(_)),
        Ty::Str => matches!(value, Value::Str(_)),
        Ty::Caller => matches!(value, Value::Caller(_)),
        Ty::Node => matches!(value, Value::Node(node) if (*node as usize) < program.nodes.len()),
        Ty::List(item) => matches!(value, Value::List(items) if all(*item, items)),
        Ty::Set(item) => {
            matches!(value, Value::Set(items) if all(*item, items) && items.is_sorted_by(|a, b| a < b))
        }
        Ty::Map(key, item) => {
            let Value::Map(entries) = value else { return false };
            entries.iter().all(|pair| entry(*key, *item, pair))
                && entries.is_sorted_by(|(a, _), (b, _)| a < b)
        }
        Ty::Data(id) => {
            let Value::Data(tag, fields) = value else { return false };
            let ctor = program.types.data(*id).ctors.get(*tag as usize);
            ctor.is_some_and(|ctor| {
                ctor.fields.len() == fields.len()
                    && ctor.fields.iter().zip(fields.iter()).all(|((_, ty), field)| fits(program, *ty, field))
            })
        }
    }
}
