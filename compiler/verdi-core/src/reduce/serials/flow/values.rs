//! Operands, assignments and operations.

use super::{Flow, Frame};
use crate::reduce::fold::fold;
use crate::reduce::serials::SerialPlace;
use crate::reduce::serials::places::Place;
use crate::reduce::serials::stride::{Effect, Raise};
use crate::{Ambient, Durability, LocalId, Op, Operand, Part, Rvalue, SigTy, Span, TyId, Value};

impl Flow<'_> {
    /// The value of an operand, if it is always the same.
    pub(super) fn known(&self, frame: &Frame<'_>, operand: Operand) -> Option<Value> {
        match operand {
            Operand::Local(local) => frame.known.get(&local).cloned(),
            Operand::Const(id) => Some(self.program.consts[id].value.clone()),
        }
    }

    fn ty(&self, frame: &Frame<'_>, operand: Operand) -> TyId {
        match operand {
            Operand::Local(local) => frame.function.locals[local].ty,
            Operand::Const(id) => self.program.consts[id].ty,
        }
    }

    /// The place of an operand. Each use of a constant has its own, so that constants join nothing.
    pub(super) fn operand(&mut self, frame: &Frame<'_>, operand: Operand) -> Place {
        let program = self.program;
        let value = match operand {
            Operand::Local(local) => match frame.known.get(&local) {
                Some(value) => value,
                None => return frame.locals[local],
            },
            Operand::Const(id) => &program.consts[id].value,
        };

        let place = self.typed_place(self.ty(frame, operand));
        self.places.add_constant(place, value);
        place
    }

    fn evaluate(&self, frame: &Frame<'_>, value: &Rvalue) -> Option<Value> {
        let all = |operands: &[Operand]| -> Option<Vec<Value>> {
            operands.iter().map(|operand| self.known(frame, *operand)).collect()
        };
        match value {
            Rvalue::Use(operand) => self.known(frame, *operand),
            Rvalue::Op(op, operands) => fold(*op, &all(operands)?),
            Rvalue::Make(tag, fields) if fields.is_empty() => Some(Value::unit(*tag)),
            Rvalue::Is(operand, tag) if self.unused_requests.contains(&(self.ty(frame, *operand), *tag)) => {
                Some(Value::Bool(false))
            }
            Rvalue::Is(operand, tag) => Some(Value::Bool(self.known(frame, *operand)?.tag() == *tag)),
            _ => None,
        }
    }

    pub(super) fn assign(
        &mut self,
        frame: &mut Frame<'_>,
        local: LocalId,
        value: &Rvalue,
        span: Span,
    ) -> Option<Effect> {
        let to = frame.locals[local];
        if let Some(constant) = self.evaluate(frame, value) {
            self.places.add_constant(to, &constant);
            self.origins.add_opaque(to, &[]);
            frame.learn(local, constant);
            return None;
        }

        if let Some((operand, amount)) = self.as_sum(frame, value) {
            let operand = self.operand(frame, operand);
            self.copy(to, operand);
            return (amount > 0).then(|| self.add_raise(Raise { span, operand, result: to, amount }));
        }

        match value {
            Rvalue::Use(operand) => {
                let from = self.operand(frame, *operand);
                self.copy(to, from);
            }
            Rvalue::Call(callee, args) => {
                let instance = self.call_from(frame, *callee, args);
                self.copy(to, instance.result);
                if let Some(constant) = instance.constant {
                    frame.learn(local, constant);
                }
                return Some(Effect::Call(instance.body));
            }
            Rvalue::Read(ambient) => self.read(frame, to, ambient),
            Rvalue::Op(op, operands) => self.apply(frame, to, *op, operands),
            Rvalue::List(items) => self.compose(frame, to, items, |_| Part::Items),
            Rvalue::Make(tag, fields) => self.compose(frame, to, fields, |at| Part::Field(*tag, at)),
            Rvalue::Get(whole, tag, at) => self.project(frame, to, *whole, Part::Field(*tag, *at)),
            Rvalue::Choose(list) => self.project(frame, to, *list, Part::Items),
            Rvalue::Is(..) | Rvalue::NodeIs(..) => {}
        }
        None
    }

    /// The operand and the constant that a value adds. The constant must not be negative: a number that
    /// falls could cross the floor.
    fn as_sum(&self, frame: &Frame<'_>, value: &Rvalue) -> Option<(Operand, i64)> {
        let Rvalue::Op(Op::Add, args) = value else { return None };
        [(args[0], args[1]), (args[1], args[0])].into_iter().find_map(|(operand, constant)| {
            let amount = self.known(frame, constant)?.as_int();
            (amount >= 0).then_some((operand, amount))
        })
    }

    fn add_raise(&mut self, raise: Raise) -> Effect {
        self.origins.add_sink(raise.operand);
        self.raises.push(raise);
        Effect::Raise(raise)
    }

    fn compose(&mut self, frame: &Frame<'_>, to: Place, operands: &[Operand], part: impl Fn(u32) -> Part) {
        for (at, operand) in (0..).zip(operands) {
            let place = self.operand(frame, *operand);
            self.places.join_part(to, part(at), place);
            self.origins.add_opaque(to, &[place]);
        }
    }

    fn project(&mut self, frame: &Frame<'_>, to: Place, whole: Operand, part: Part) {
        let whole = self.operand(frame, whole);
        self.places.join_part(whole, part, to);
        self.origins.add_opaque(to, &[whole]);
    }

    fn read(&mut self, frame: &Frame<'_>, to: Place, ambient: &Ambient) {
        let item = match ambient {
            Ambient::SelfNode | Ambient::Timers(_) => return,
            Ambient::Field(field) => return self.load(to, frame.own_field(*field)),
            Ambient::NodeField(_, kind, field) => {
                // A monitor reads the world after the step, in which a crash may have reset the field.
                let is_volatile = self.program.kinds[*kind].fields[*field].durability == Durability::Volatile;
                if is_volatile && !self.program.observers.is_empty() {
                    self.origins.add_opaque(to, &[]);
                }
                return self.load(to, SerialPlace::Field(*kind, *field));
            }
            Ambient::Var(var) => return self.load(to, SerialPlace::Var(*var)),
            Ambient::Inputs(_) => self.invocation(),
            Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads => self.stored(SerialPlace::Packet),
            Ambient::Trace => self.event,
            Ambient::Monitor(id) => self.stored(SerialPlace::Monitor(*id)),
        };
        self.places.join_part(to, Part::Items, item);
    }

    fn load(&mut self, to: Place, from: SerialPlace) {
        let from = self.stored(from);
        self.copy(to, from);
    }

    fn apply(&mut self, frame: &Frame<'_>, to: Place, op: Op, operands: &[Operand]) {
        let info = op.info();
        let args: Vec<Place> = operands.iter().map(|operand| self.operand(frame, *operand)).collect();
        if info.result != SigTy::Bool {
            self.origins.add_opaque(to, &args);
        }

        // The elements of a range are constants if its end is one.
        if matches!(op, Op::Range | Op::RangeInclusive)
            && let Some(end) = self.known(frame, operands[1])
        {
            self.places.pin(args[0]);
            self.places.add_constant(to, &Value::list(vec![end]));
            return;
        }

        let mut variables = [None; 2];
        for (ty, arg) in info.params.iter().zip(args) {
            self.bind(*ty, arg, &mut variables);
        }
        self.bind(info.result, to, &mut variables);
    }

    /// Matches a place with a type of an operation's signature. An operation computes with an `Int`, but only
    /// copies and compares the ints in `A` and `B`. For `take_bytes`, all ints have the same size.
    fn bind(&mut self, ty: SigTy, place: Place, variables: &mut [Option<Place>; 2]) {
        let parts = match ty {
            SigTy::Bool | SigTy::Str | SigTy::Node => return,
            SigTy::Int => return self.places.pin(place),
            SigTy::A => return self.places.join(*variables[0].get_or_insert(place), place),
            SigTy::B => return self.places.join(*variables[1].get_or_insert(place), place),
            SigTy::List(item) => vec![(Part::Items, item)],
            SigTy::Set(item) => vec![(Part::Keys, item)],
            SigTy::Map(key, item) => vec![(Part::Keys, key), (Part::Items, item)],
            SigTy::Option(item) => vec![(Part::Field(1, 0), item)],
            SigTy::Pair(first, second) => vec![(Part::Field(0, 0), first), (Part::Field(0, 1), second)],
        };

        for (part, ty) in parts {
            let inner = self.places.part(place, part);
            self.bind(*ty, inner, variables);
        }
    }
}
